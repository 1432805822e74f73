#include <pthread.h>
#include <stdio.h>

#include "base/jsonw.h"
#include "cli/cli.h"
#include "cli/cli_cluster.h"
#include "cli/cli_quorum.h"
#include "cli/cli_show.h"
#include "cli/cmd.h"
#include "diagnosis/diagnosis.h"
#include "wire/describe_cluster.h"
#include "wire/describe_log_dirs.h"
#include "wire/describe_quorum.h"
#include "wire/metadata.h"

/*
 * dlog cluster status: what is wrong with the cluster, and what to do. It is asked most when nodes
 * do not answer, so each broker is visited by a thread of its own, and none is waited for long.
 */
enum { OUTPUT_MAX = 1 << 24 };

/* One broker. Who started it reads the answers after its thread has ended. */
struct visit {
    const struct cli *cli;
    const struct wire_describe_cluster_response_describe_cluster_broker *broker;
    pthread_t thread;
    struct cli_link *link; /* NULL: no answer, the report says why */
    struct report report;
    struct wire_describe_log_dirs_response dirs;
};

struct status {
    struct cli *cli;
    struct cli_link *link;
    struct wire_describe_cluster_response cluster;
    struct visit *visits; /* of each of its brokers */
    struct diagnosis_facts facts;
};

static void *visit_run(void *ctx)
{
    struct visit *v = ctx;
    struct wire_describe_log_dirs_request in;
    enum err e = cli_link_open_soon(v->cli, v->broker->host, v->broker->port, &v->link, &v->report);

    wire_describe_log_dirs_request_init(&in);
    in.topics_count = -1; /* all */
    if (e == E_OK && cli_link_serves(v->link, WIRE_DESCRIBE_LOG_DIRS_KEY))
        e = CLI_LINK_CALL(v->link, describe_log_dirs, DESCRIBE_LOG_DIRS, &in, &v->dirs, &v->report);
    if (e != E_OK) {
        cli_link_close(v->link);
        v->link = NULL;
    }
    return NULL;
}

static enum err visits_begin(struct status *s)
{
    size_t count = (size_t)s->cluster.brokers_count;

    s->visits = arena_alloc_array(cli_link_arena(s->link), count + 1, sizeof(*s->visits));
    if (s->visits == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < count; i++) {
        struct visit *v = &s->visits[i];

        v->cli = s->cli;
        v->broker = &s->cluster.brokers[i];
        if (pthread_create(&v->thread, NULL, visit_run, v) != 0) {
            visit_run(v); /* no more threads: then one after the other */
            v->thread = pthread_self();
        }
    }
    return E_OK;
}

static void visits_join(struct status *s)
{
    for (int32_t i = 0; s->visits != NULL && i < s->cluster.brokers_count; i++) {
        if (!pthread_equal(s->visits[i].thread, pthread_self()))
            pthread_join(s->visits[i].thread, NULL);
    }
}

/* That nobody leads is a finding; that this user may not ask is an error. */
static enum err controller_ask(struct status *s, struct report *report)
{
    struct report why = {0};
    enum err e = cli_quorum_ask(s->link, &s->facts.quorum, &why);

    if (e != E_OK)
        s->facts.quorum.log = NULL;
    if (e != E_DENIED)
        return E_OK;
    *report = why;
    return e;
}

static enum err facts_take(struct status *s, struct report *report)
{
    struct diagnosis_broker *brokers;
    enum err e = cli_cluster_describe(s->link, &s->cluster, report);

    s->facts.cluster = &s->cluster;
    s->facts.has_quorum = cli_link_serves(s->link, WIRE_DESCRIBE_QUORUM_KEY);
    s->facts.reaches = cli_link_reaches;
    if (e == E_OK)
        e = visits_begin(s);
    if (e == E_OK)
        e = cli_cluster_metadata(s->link, NULL, 0, &s->facts.metadata, report);
    if (e == E_OK && s->facts.has_quorum)
        e = controller_ask(s, report);
    visits_join(s);
    if (e != E_OK)
        return e;
    brokers = arena_alloc_array(cli_link_arena(s->link), (size_t)s->cluster.brokers_count + 1,
                                sizeof(*brokers));
    for (int32_t i = 0; brokers != NULL && i < s->cluster.brokers_count; i++)
        brokers[i] = (struct diagnosis_broker){
            s->visits[i].link == NULL ? NULL : &s->visits[i].dirs, s->visits[i].report.text};
    s->facts.brokers = brokers;
    return brokers == NULL ? E_NOMEM : E_OK;
}

static void summary_print(FILE *out, const struct diagnosis *d)
{
    const struct wire_describe_cluster_response *cluster = d->facts->cluster;

    fprintf(out, "cluster     %.*s\n", (int)cluster->cluster_id.size,
            (const char *)cluster->cluster_id.at);
    if (d->controller == DIAGNOSIS_NO_CONTROLLER)
        fprintf(out, "controller  none\n");
    else
        fprintf(out, "controller  %d\n", (int)d->controller);
    if (d->voters > 0)
        fprintf(out, "voters      %d, %d silent\n", (int)d->voters, (int)d->voters_silent);
    fprintf(out, "brokers     %d, %lld fenced, %lld out of reach\n", (int)cluster->brokers_count,
            (long long)d->fenced, (long long)d->unreachable);
    fprintf(out, "topics      %d\npartitions  %lld, %lld without a leader, %lld under-replicated\n",
            (int)d->facts->metadata->topics_count, (long long)d->partitions, (long long)d->offline,
            (long long)d->under_replicated);
}

static enum err findings_write(const struct diagnosis *d, struct buf *text)
{
    enum err e = E_OK;

    if (d->receipts.size > 0)
        e = buf_printf(text, "\nUnclean elections, since the brokers started:\n");
    if (e == E_OK)
        e = cli_show_append(buf_slice(&d->receipts), true, text);
    if (e == E_OK)
        e = buf_printf(text, "\n%s",
                       d->is_well ? "All is well." : "What is wrong, and what to do:");
    for (size_t i = 0; i < d->problems.count && e == E_OK; i++) {
        const struct diagnosis_problem *p = vec_at(&d->problems, i);

        e = cli_show_printf(text, "\n  %s\n      %s", p->what, p->advice);
    }
    return e;
}

static enum err status_print(const struct status *s, int *code_out)
{
    struct diagnosis d;
    struct buf text;
    struct jsonw j = jsonw_init(&text);
    enum err e;

    buf_init(&text, OUTPUT_MAX);
    diagnosis_init(&d, &s->facts);
    if (cli_args_has(s->cli->args, "json")) {
        diagnosis_write(&d, &j);
        e = jsonw_done(&j);
    } else {
        summary_print(s->cli->out, &d);
        e = findings_write(&d, &text);
    }
    if (e == E_OK)
        fprintf(s->cli->out, "%.*s\n", (int)text.size, (const char *)text.at);
    *code_out = d.is_well ? CLI_DONE : CLI_FAILED;
    diagnosis_release(&d);
    buf_release(&text);
    return e;
}

static int status_run(struct cli *cli)
{
    struct status s = {.cli = cli};
    struct report report = {0};
    enum err e = cli_link_open(cli, &s.link, &report);
    int code = CLI_DONE;

    if (e == E_OK)
        e = facts_take(&s, &report);
    if (e == E_OK)
        e = status_print(&s, &code);
    for (int32_t i = 0; s.visits != NULL && i < s.cluster.brokers_count; i++)
        cli_link_close(s.visits[i].link);
    cli_link_close(s.link);
    return e == E_OK ? code : cli_failed(cli, e, &report);
}

static const struct cli_option JSON_OPTIONS[] = {
    {"json", 'j', NULL, "one JSON object"},
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_cluster_status = {
    .noun = "cluster",
    .verb = "status",
    .arguments = "",
    .summary = "show what is wrong and what to do about it",
    .notes = "Exit codes: 0 all is well, 1 something is wrong or nobody answers.\n\n"
             "Examples:\n"
             "  dlog cluster status\n",
    .options = JSON_OPTIONS,
    .run = status_run,
};
