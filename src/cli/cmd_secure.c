#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/base64.h"
#include "base/mem.h"
#include "cli/cli.h"
#include "cli/cli_layout.h"
#include "cli/cli_login.h"
#include "cli/cli_password.h"
#include "cli/cli_paste.h"
#include "cli/cli_profile.h"
#include "cli/cli_say.h"
#include "cli/cmd.h"
#include "config/config.h"
#include "tls/issue.h"

/*
 * dlog secure: all that a secure cluster needs, in one directory.
 *
 *     ca.key, ca.pem       the CA
 *     admin.properties     the first user and its password, for Kafka's tools
 *     cluster              what a later run has to know; written last
 *     node-1/              ca.pem, node.pem, and dlogd.properties or step-1.properties to step-3
 *
 * All files are made in memory first, and written only if none of them is there already: a mistake
 * leaves nothing behind and replaces nothing. Only --renew replaces a file, node.pem.
 */
enum {
    NODE_DAYS = 825, /* the most that Apple's systems accept */
    CA_DAYS = 20 * 365,
    FILES_MAX = 5 * CLI_LAYOUT_NODES_MAX + 3,
    CA_MARK_SIZE = 8,
};

static const char ADMIN_LETTERS[] =
    "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-_.@";

struct file {
    const char *path;
    struct buf bytes;
    bool is_secret;
};

struct work {
    struct cli *cli;
    const char *dir;
    struct cli_layout layout;
    bool is_first; /* the directory has no cluster yet */
    bool is_running;
    bool is_renewal;
    int64_t days;
    struct buf ca; /* the certificate */
    struct buf ca_key;
    char password[CLI_PASSWORD_SIZE];
    const char *first_users;
    struct file files[FILES_MAX];
    size_t file_count;
    struct report report;
};

#define TEXT(w, ...) cli_pairs_text(&(w)->layout.kept, __VA_ARGS__)

static const char *option_or(const struct work *w, const char *name, const char *otherwise)
{
    const char *value = cli_args_get(w->cli->args, name);

    return value != NULL ? value : otherwise;
}

static const char *kept_or(const struct work *w, const char *name, const char *otherwise)
{
    const char *value = cli_pairs_get(&w->layout.kept, name);

    return value != NULL ? value : otherwise;
}

static const char *path_of(struct work *w, const char *name)
{
    return TEXT(w, "%s/%s", w->dir, name);
}

static const char *node_path(struct work *w, const struct cli_node *node, const char *name)
{
    return TEXT(w, "%s/node-%d%s%s", w->dir, (int)node->id, name[0] != 0 ? "/" : "", name);
}

static bool exists(const char *path)
{
    struct stat status;

    return lstat(path, &status) == 0;
}

static enum err refuse(struct work *w, const char *complaint)
{
    report_set(&w->report, "%s", complaint);
    return E_INVAL;
}

/* ---- what is wanted ---- */

static enum err earlier_read(struct work *w)
{
    static const char *const FIRST_ONLY[] = {"running", "admin", "save"};
    const char *path = path_of(w, "cluster");
    enum err e;

    for (size_t i = 0; i < sizeof(FIRST_ONLY) / sizeof(FIRST_ONLY[0]); i++) {
        if (!cli_args_has(w->cli->args, FIRST_ONLY[i]))
            continue;
        report_set(&w->report,
                   "%s has a cluster already, and --%s is for a new one: pass another --dir",
                   w->dir, FIRST_ONLY[i]);
        return E_EXISTS;
    }
    e = cli_pairs_read(&w->layout.kept, path, &w->report);
    if (e != E_OK)
        return e;
    e = cli_layout_recall(&w->layout, &w->report);
    if (e != E_OK)
        report_prefix(&w->report, "%s", path);
    return e;
}

static enum err first_check(struct work *w)
{
    const char *admin = option_or(w, "admin", "admin");
    enum err e;

    if (w->is_renewal) {
        report_set(&w->report, "%s has no cluster to renew: pass the --dir of the first run",
                   w->dir);
        return E_NOT_FOUND;
    }
    if (admin[0] == 0 || strspn(admin, ADMIN_LETTERS) != strlen(admin) ||
        strcmp(admin, "ANONYMOUS") == 0)
        return refuse(w, "--admin: must be a name of letters, digits and - _ . @");
    cli_pairs_set(&w->layout.kept, "admin", admin);
    if (w->cli->profiles->path[0] == 0)
        return E_OK;
    e = cli_profiles_check_new(w->cli->profiles, option_or(w, "save", "secure"), &w->report);
    if (e == E_EXISTS)
        report_append(&w->report, ", and --save NAME takes another name");
    return e;
}

static bool has_controller(const struct cli_layout *l)
{
    for (size_t i = 0; i < l->old_count; i++) {
        if (l->nodes[i].controller_at[0] != 0)
            return true;
    }
    return false;
}

static enum err nodes_read(struct work *w)
{
    int count = cli_args_word_count(w->cli->args);
    enum err e = E_OK;

    if (count > 0 && (w->is_running || w->is_renewal))
        return refuse(w, "--running and --renew are about all nodes, and take no NODE");
    if (w->is_running)
        return cli_layout_ask(&w->layout, w->cli, &w->report);
    if (count == 0)
        return w->is_first ? cli_layout_add(&w->layout, "localhost", &w->report) : E_OK;
    if (!w->is_first && !has_controller(&w->layout)) {
        report_set(&w->report,
                   "a new node could not join: give node %d a listener %s, and write its "
                   "HOST:PORT behind %d.controller= in %s",
                   (int)w->layout.nodes[0].id, w->layout.controller_name,
                   (int)w->layout.nodes[0].id, path_of(w, "cluster"));
        return E_NOT_FOUND;
    }
    for (int i = 0; e == E_OK && i < count; i++)
        e = cli_layout_add(&w->layout, cli_args_word(w->cli->args, i), &w->report);
    return e;
}

/* The first node that gets files in this run; all behind it do, too. */
static struct cli_node *first_concerned(struct work *w)
{
    return w->layout.nodes + (w->is_renewal ? 0 : w->layout.old_count);
}

static void aliases_take(struct work *w)
{
    const char *alias;

    for (size_t at = 0; (alias = cli_args_next(w->cli->args, "alias", &at)) != NULL;) {
        for (struct cli_node *n = first_concerned(w); n < w->layout.nodes + w->layout.count; n++) {
            if (!config_list_has(n->hosts, slice_of_text(alias)))
                n->hosts = TEXT(w, "%s,%s", n->hosts, alias);
        }
    }
}

static enum err wishes_read(struct work *w)
{
    const struct cli_args *args = w->cli->args;
    const char *folder = cli_args_get(args, "install-dir");
    enum err e = cli_args_i64(args, "days", (struct cli_range){1, CA_DAYS}, &w->days, &w->report);

    if (w->dir[0] == 0 || (folder != NULL && folder[0] != '/'))
        return refuse(w, "--dir must not be empty, and --install-dir must begin with /");
    if (e == E_OK)
        e = w->is_first ? first_check(w) : earlier_read(w);
    if (e == E_OK)
        e = nodes_read(w);
    if (e != E_OK)
        return e;
    if (folder == NULL)
        folder = kept_or(w, "install.dir", cli_layout_is_local(&w->layout) ? NULL : "/etc/dlog");
    cli_pairs_set(&w->layout.kept, "install.dir", folder);
    aliases_take(w);
    cli_layout_keep(&w->layout);
    return E_OK;
}

/* ---- the files, in memory ---- */

static struct buf *file_add(struct work *w, const char *path, bool is_secret)
{
    struct file *file = &w->files[w->file_count++];

    *file = (struct file){.path = path, .is_secret = is_secret};
    buf_init(&file->bytes, CLI_FILE_SIZE_MAX);
    return &file->bytes;
}

static enum err authority_make(struct work *w)
{
    struct tls_issue wanted = {.now_s = time(NULL), .days = CA_DAYS};
    char mark[CLI_PASSWORD_SIZE]; /* so that one trust store can hold those of two clusters */
    enum err e = cli_password_make(mark);

    wanted.name = TEXT(w, "DistributedLog CA %.*s", CA_MARK_SIZE, e == E_OK ? mark : "");
    if (e == E_OK)
        e = tls_issue_authority(&wanted, &w->ca_key, &w->ca);
    if (e == E_OK)
        e = buf_append(file_add(w, path_of(w, "ca.key"), true), w->ca_key.at, w->ca_key.size);
    return e == E_OK ? buf_append(file_add(w, path_of(w, "ca.pem"), false), w->ca.at, w->ca.size)
                     : e;
}

static enum err authority_read(struct work *w)
{
    enum err e = cli_file_read(path_of(w, "ca.key"), &w->ca_key, &w->report);

    if (e == E_OK)
        e = cli_file_read(path_of(w, "ca.pem"), &w->ca, &w->report);
    if (e != E_OK)
        report_append(&w->report, "; new certificates need the CA: put it back from your copy");
    return e;
}

static const char *base64_of(struct work *w, const uint8_t *at, size_t size)
{
    char text[BASE64_SIZE(SASL_SALT_SIZE_MAX)];

    return TEXT(w, "%.*s", (int)base64_encode(slice_of(at, size), text), text);
}

/* Nodes get the salted password only. */
static enum err first_user_add(struct work *w, enum sasl_mechanism mechanism)
{
    struct cli_salted s;
    enum err e = cli_login_salt(mechanism, 0, w->password, &s);

    if (e == E_OK)
        w->first_users = TEXT(w, "%s%s%s=[name=%s,iterations=%d,salt=\"%s\",saltedpassword=\"%s\"]",
                              w->first_users == NULL ? "" : w->first_users,
                              w->first_users == NULL ? "" : ";", sasl_mechanism_name(mechanism),
                              kept_or(w, "admin", ""), (int)s.credential.iterations,
                              base64_of(w, s.credential.salt, s.credential.salt_size),
                              base64_of(w, s.password, s.password_size));
    return e;
}

static const char *ca_text(struct work *w)
{
    return TEXT(w, "%.*s", (int)w->ca.size, (const char *)w->ca.at);
}

static enum err admin_make(struct work *w)
{
    struct cli_paste login = {cli_layout_bootstrap(&w->layout), kept_or(w, "admin", ""),
                              w->password};
    struct cli_pairs pairs;
    enum err e = cli_password_make(w->password);

    if (e == E_OK)
        e = first_user_add(w, SASL_SCRAM_SHA_256);
    if (e == E_OK)
        e = first_user_add(w, SASL_SCRAM_SHA_512);
    cli_pairs_init(&pairs);
    cli_paste_java(&login, &pairs);
    cli_pairs_set(&pairs, "ssl.truststore.certificates", ca_text(w));
    if (e == E_OK)
        e = cli_pairs_print(&pairs, file_add(w, path_of(w, "admin.properties"), true));
    cli_pairs_release(&pairs);
    return e;
}

/* Where the node finds its files. dlogd needs an absolute path: it may start anywhere. */
static const char *folder_of(struct work *w, const struct cli_node *node)
{
    char here[CLI_FILE_PATH_SIZE];

    if (kept_or(w, "install.dir", NULL) != NULL || w->dir[0] == '/' ||
        getcwd(here, sizeof(here)) == NULL)
        return kept_or(w, "install.dir", node_path(w, node, ""));
    return TEXT(w, "%s/%s", here, node_path(w, node, ""));
}

static enum err settings_make(struct work *w, const struct cli_node *node, enum cli_step step)
{
    static const char *const COMMENTS[] = {
        [CLI_STEP_NEW] =
            "Add your own settings below; of two lines with one name the later counts.",
        [CLI_STEP_OFFER] = "Step 1 of 3: the node offers TLS and logins beside its open listener.",
        [CLI_STEP_SWITCH] = "Step 2 of 3: the node connects to the others with TLS.",
        [CLI_STEP_CLOSE] = "Step 3 of 3: the node has no open listener any more.",
    };
    struct cli_node_settings wanted = {step, folder_of(w, node), kept_or(w, "admin", "admin"),
                                       w->first_users};
    const char *name =
        step == CLI_STEP_NEW ? "dlogd.properties" : TEXT(w, "step-%d.properties", (int)step);
    struct buf *out = file_add(w, node_path(w, node, name), true);
    struct cli_pairs pairs;
    enum err e;

    cli_pairs_init(&pairs);
    cli_layout_settings(&w->layout, node, &wanted, &pairs);
    /* Two nodes on one machine must not share the default. */
    if (step == CLI_STEP_NEW && w->layout.count > 1 && kept_or(w, "install.dir", NULL) == NULL)
        cli_pairs_set(&pairs, "log.dirs", TEXT(w, "%s/data", wanted.folder));
    /* The first line end is for a file that lacks its last, and gets this one appended. */
    e = buf_printf(out, "\n# Node %d, by dlog secure. %s\n", (int)node->id, COMMENTS[step]);
    if (e == E_OK)
        e = cli_pairs_print(&pairs, out);
    cli_pairs_release(&pairs);
    return e;
}

static enum err node_make(struct work *w, const struct cli_node *node)
{
    struct tls_issue wanted = {CLI_LAYOUT_NODE_NAME, node->hosts, time(NULL), (int32_t)w->days};
    const char *authority =
        TEXT(w, "%.*s\n%s", (int)w->ca_key.size, (const char *)w->ca_key.at, ca_text(w));
    enum err e = tls_issue_node(slice_of_text(authority), &wanted,
                                file_add(w, node_path(w, node, "node.pem"), true), &w->report);

    if (e != E_OK)
        report_prefix(&w->report, "%s", w->dir);
    if (e != E_OK || w->is_renewal)
        return e;
    e = buf_append(file_add(w, node_path(w, node, "ca.pem"), false), w->ca.at, w->ca.size);
    if (e == E_OK && !w->is_running)
        return settings_make(w, node, CLI_STEP_NEW);
    for (enum cli_step step = CLI_STEP_OFFER; e == E_OK && step <= CLI_STEP_CLOSE; step++)
        e = settings_make(w, node, step);
    return e;
}

static enum err files_make(struct work *w)
{
    enum err e = w->is_first ? authority_make(w) : authority_read(w);

    if (e == E_OK && w->is_first)
        e = admin_make(w);
    for (const struct cli_node *node = first_concerned(w);
         e == E_OK && node < w->layout.nodes + w->layout.count; node++)
        e = node_make(w, node);
    return e == E_OK ? w->layout.kept.err : e;
}

/* ---- writing ---- */

static enum err files_write(struct work *w)
{
    enum err e = E_OK;

    for (size_t i = 0; !w->is_renewal && i < w->file_count; i++) {
        if (!exists(w->files[i].path))
            continue;
        report_set(&w->report,
                   "%s exists already, and nothing was changed: move it away, or pass "
                   "another --dir",
                   w->files[i].path);
        return E_EXISTS;
    }
    for (const struct file *f = w->files; e == E_OK && f < w->files + w->file_count; f++)
        e = cli_file_write(f->path, buf_slice(&f->bytes), f->is_secret, &w->report);
    return e == E_OK ? cli_pairs_write(
                           &w->layout.kept,
                           "# What `dlog secure` needs to add nodes and renew certificates.\n",
                           path_of(w, "cluster"), &w->report)
                     : e;
}

/* It holds the CA itself, so that the directory can go to a safe place. NULL: it is not saved. */
static const char *profile_save(struct work *w)
{
    const char *name = option_or(w, "save", "secure");
    struct cli_profiles *p = w->cli->profiles;
    const struct cli_pair properties[] = {
        {CLI_PROFILE_BROKER, cli_layout_bootstrap(&w->layout)},
        {"security.protocol", "SASL_SSL"},
        {"sasl.username", kept_or(w, "admin", "")},
        {"sasl.password", w->password},
        {"ssl.ca.pem", ca_text(w)},
    };

    for (size_t i = 0; i < sizeof(properties) / sizeof(properties[0]); i++)
        cli_profiles_set(p, name, properties[i]);
    /* A running cluster does not have that listener yet. */
    if (!w->is_running && cli_pairs_get(&p->pairs, CLI_PROFILE_DEFAULT) == NULL)
        cli_pairs_set(&p->pairs, CLI_PROFILE_DEFAULT, name);
    if (cli_profiles_write(p, &w->report) == E_OK)
        return name;
    report_append(&w->report, "; the password is in %s", path_of(w, "admin.properties"));
    cli_warn(w->cli, &w->report);
    return NULL;
}

/* ---- what to do next ---- */

static void start_tell(struct work *w, FILE *out)
{
    const char *folder = kept_or(w, "install.dir", NULL);

    if (folder != NULL)
        fprintf(out,
                "\nCopy %s to the machine of each node, and there:\n"
                "    sudo install -D -m 640 -g dlog -t %s node-ID/%s\n",
                path_of(w, "node-ID"), folder,
                w->is_renewal   ? "node.pem"
                : w->is_running ? "*.pem"
                                : "*");
    if (w->is_renewal) {
        fprintf(out, "Nodes use a new certificate within five seconds, without a restart.\n");
    } else if (w->is_running) {
        fprintf(
            out,
            "\nOne node after the other: append node-ID/step-1.properties to its settings file,\n"
            "restart it, and wait until `dlog cluster status` finds nothing wrong. Then add users\n"
            "and rights, and move the clients. Then do the same with step 2, and with step 3,\n"
            "which closes the open listeners.\n");
    } else if (folder != NULL) {
        fprintf(out, "    sudo systemctl restart dlogd      # or: dlogd %s/dlogd.properties\n",
                folder);
    } else {
        fprintf(out, "\nStart with:\n");
        for (struct cli_node *n = first_concerned(w); n < w->layout.nodes + w->layout.count; n++)
            fprintf(out, "    dlogd %s\n", node_path(w, n, "dlogd.properties"));
    }
}

static void next_tell(struct work *w, const char *profile)
{
    const char *chosen = cli_pairs_get(&w->cli->profiles->pairs, CLI_PROFILE_DEFAULT);
    FILE *out = w->cli->out;

    if (w->is_first)
        fprintf(out, "Keep %s secret: it has the key of the CA, and the password of %s.\n", w->dir,
                kept_or(w, "admin", ""));
    if (w->file_count > 0)
        start_tell(w, out);
    if (w->file_count > 0 && !w->is_first)
        return;
    fprintf(out, "\nAdd a user for each application:\n");
    if (profile != NULL && (chosen == NULL || strcmp(chosen, profile) != 0))
        fprintf(out, "    dlog profile use %s\n", profile);
    fprintf(out,
            "    dlog user add alice --generate\n"
            "    dlog acl add alice --producer --consumer --topic orders --group billing\n"
            "\nGive it a copy of %s, and these lines with its password.\n",
            path_of(w, "ca.pem"));
    cli_paste_print(out,
                    &(struct cli_paste){cli_layout_bootstrap(&w->layout), "alice", "PASSWORD"});
}

static void tell(struct work *w, const char *profile)
{
    const char *done = w->is_renewal ? "renewed" : "made";

    for (struct cli_node *n = first_concerned(w); n < w->layout.nodes + w->layout.count; n++) {
        const char *path = node_path(w, n, "");

        cli_say(w->cli,
                CLI_FIELDS({"done", done}, {"node", NULL, n->id}, {"directory", path},
                           {"broker", n->clients_at}),
                "%s %s for %s", done, path,
                n->clients_at[0] != 0 ? n->clients_at : n->controller_at);
    }
    if (profile != NULL)
        cli_say(w->cli, CLI_FIELDS({"done", "added"}, {"profile", profile}),
                "added profile %s, with which dlog logs in as %s", profile,
                kept_or(w, "admin", ""));
    if (!cli_args_has(w->cli->args, "json"))
        next_tell(w, profile);
}

static int run(struct cli *cli)
{
    struct work *w = mem_must_alloc(sizeof(*w));
    int code = CLI_DONE;
    enum err e;

    w->cli = cli;
    w->dir = option_or(w, "dir", "dlog-secure");
    w->days = NODE_DAYS;
    w->is_running = cli_args_has(cli->args, "running");
    w->is_renewal = cli_args_has(cli->args, "renew");
    cli_layout_init(&w->layout);
    buf_init(&w->ca, CLI_FILE_SIZE_MAX);
    buf_init(&w->ca_key, CLI_FILE_SIZE_MAX);
    w->is_first = !exists(path_of(w, "cluster"));
    e = wishes_read(w);
    if (e == E_OK && first_concerned(w) < w->layout.nodes + w->layout.count)
        e = files_make(w);
    if (e == E_OK && w->file_count > 0)
        e = files_write(w);
    if (e == E_OK)
        tell(w, w->is_first ? profile_save(w) : NULL);
    else
        code = cli_failed(cli, e, &w->report);
    for (size_t i = 0; i < w->file_count; i++)
        buf_release(&w->files[i].bytes);
    buf_release(&w->ca);
    buf_release(&w->ca_key);
    cli_layout_release(&w->layout);
    mem_free(w);
    return code;
}

static const struct cli_option OPTIONS[] = {
    {"dir", 'd', "DIR", "where to write (default dlog-secure)"},
    {"running", 0, NULL, "for the open cluster at --broker, in three rolling steps"},
    {"renew", 0, NULL, "new certificates for all nodes, from the same CA"},
    {"admin", 0, "NAME", "the first user, who may do everything (default admin)"},
    {"save", 0, "NAME", "the profile for that user (default secure)"},
    {"alias", 0, "HOST", "another name or address for the certificates; may repeat"},
    {"days", 0, "N", "how long the certificates of nodes are valid (default 825)"},
    {"install-dir", 0, "DIR", "where nodes have their files (default /etc/dlog; loopback: --dir)"},
    CLI_SAY_OPTION,
    {NULL, 0, NULL, NULL},
};

const struct cli_command cli_secure = {
    .verb = "secure",
    .arguments = "[NODE...]",
    .words_max = CLI_LAYOUT_NODES_MAX,
    .summary = "make certificates, a first user and settings for a cluster",
    .notes =
        "NODE is [ID=]HOST[:PORT], as clients reach it; the default is one node, localhost:9092.\n"
        "A node uses PORT to PORT+3, and PORT+552 for HTTP. If DIR has a cluster already, the\n"
        "nodes are added to it; without NODE the lines for clients are printed again.\n\n"
        "Examples:\n"
        "  dlog secure\n"
        "  dlog secure a.example.com b.example.com c.example.com\n"
        "  dlog secure --running --broker a.example.com:9092\n"
        "  dlog secure --renew\n",
    .options = OPTIONS,
    .run = run,
    .ignores_profile = true,
};
