#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include "base/buf.h"
#include "base/mem.h"
#include "config/config.h"
#include "config/explain.h"
#include "config/kafka_env.h"
#include "config/reference.h"
#include "main/node.h"
#include "os/dir.h"
#include "os/os.h"
#include "os/process.h"
#include "sasl/first.h"
#include "tls/guard.h"
#include "trace/trace.h"

/*
 * dlogd [--kafka-env] [FILE.properties] [--set name=value]...
 * dlogd --check FILE.properties [--set name=value]...
 *
 * Exit codes: 0 done, 1 failed, 2 usage or a bad setting.
 */
enum { EXIT_DONE = 0, EXIT_FAILED = 1, EXIT_USAGE = 2, TEXT_MAX = 256 * 1024 };

static const char USAGE[] =
    "usage: dlogd [--kafka-env] [FILE.properties] [--set name=value]...\n"
    "       dlogd --check FILE.properties [--set name=value]...\n"
    "       dlogd --help | --settings | --version\n"
    "\n"
    "Starts a DistributedLog broker; needs no configuration. Settings come from the\n"
    "file, then from the environment (DLOG_LOG_RETENTION_MS is log.retention.ms),\n"
    "then from --set. --settings lists all of them. --check starts nothing: it says\n"
    "what each line of the file will do, and ends with 2 if dlogd would not start.\n"
    "--kafka-env also reads the KAFKA_ variables of Kafka's container images, and\n"
    "listens on every address as they do.\n";

/* What Testcontainers and Quarkus wait for in the output of Kafka. Each counts one such line. */
static const char KAFKA_READY[] = "[KafkaServer id=%d] started; Kafka Server started; Kafka broker "
                                  "started; Transitioning from RECOVERY to RUNNING\n";

static void say(int stream, const char *text)
{
    os_print(stream, slice_of_text(text));
}

/* "dlogd: TEXT". */
static int fail(const char *text, int code)
{
    say(OS_STDERR, "dlogd: ");
    say(OS_STDERR, text);
    say(OS_STDERR, "\n");
    return code;
}

/* A process and how it was called. */
struct program {
    struct os *os;
    char **argv;
    char **envp;
    const char *notify_path; /* of the service manager; NULL: none */
    bool is_check;           /* --check */
    bool is_kafka_env;       /* --kafka-env */
    int trace_stream;
    int audit_stream; /* OS_NO_STREAM: audit.log.file is not set */
};

static void trace_write(void *ctx, const char *line, size_t size)
{
    const struct program *program = ctx;

    os_print(program->trace_stream, slice_of(line, size));
}

static void audit_write(void *ctx, const char *line, size_t size)
{
    const struct program *program = ctx;

    os_print(program->audit_stream, slice_of(line, size));
}

static int64_t trace_wall_ms(void *ctx)
{
    const struct program *program = ctx;

    return os_wall_ms(program->os);
}

/* Read FILE, which is DIR/NAME. */
static enum err file_read(struct os *os, const char *path, struct buf *text, struct report *report)
{
    const char *slash = strrchr(path, '/');
    const char *name = slash == NULL ? path : slash + 1;
    char folder[NODE_DATA_PATH_SIZE];
    struct os_dir *dir = NULL;
    enum err e;

    slice_to_text(slash == NULL ? slice_of_text(".") : slice_of(path, (size_t)(slash - path) + 1),
                  folder, sizeof(folder));
    e = os_dir_open(os, folder, false, &dir);
    if (e == E_OK)
        e = os_dir_read_file(dir, name, text);
    if (e != E_OK)
        report_set(report, "read %s: %s", path, e == E_INVAL ? "it is no file" : err_text(e));
    os_dir_close(dir);
    return e;
}

/* Arguments and environment into settings; `file_out`: the file among them, or NULL. */
static enum err arguments_load(const struct program *program, struct config *config,
                               const char **file_out, struct report *report)
{
    char **argv = program->argv;
    char **envp = program->envp;
    enum err e = E_OK;

    *file_out = NULL;
    for (int i = program->is_check || program->is_kafka_env ? 2 : 1; e == E_OK && argv[i] != NULL;
         i++) {
        if (strcmp(argv[i], "--set") == 0) {
            e = config_set_argument(config, slice_of_text(argv[i + 1] == NULL ? "" : argv[++i]),
                                    report);
        } else if (strncmp(argv[i], "--set=", 6) == 0) {
            e = config_set_argument(config, slice_of_text(argv[i] + 6), report);
        } else if (argv[i][0] == '-' || *file_out != NULL) {
            report_set(report, "unexpected argument '%s'; see dlogd --help", argv[i]);
            e = E_INVAL;
        } else {
            *file_out = argv[i];
        }
    }
    if (e == E_OK && program->is_kafka_env)
        e = config_set_kafka_env(config, envp, report);
    for (size_t i = 0; e == E_OK && envp[i] != NULL; i++)
        e = config_set_env(config, slice_of_text(envp[i]), report);
    return e;
}

/* Arguments, environment and the file into settings. */
static enum err settings_load(const struct program *program, struct config *config,
                              struct report *report)
{
    const char *file;
    struct buf text;
    enum err e = arguments_load(program, config, &file, report);

    buf_init(&text, CONFIG_FILE_SIZE_MAX);
    if (e == E_OK && file != NULL)
        e = file_read(program->os, file, &text, report);
    if (e == E_OK && file != NULL)
        e = config_parse_properties(config, buf_slice(&text), file, report);
    if (e == E_OK && program->is_kafka_env)
        e = config_complete_as_kafka(config, program->envp, report);
    if (e == E_OK)
        e = config_check(config, report);
    buf_release(&text);
    return e;
}

/* The dlog beside this dlogd, called as this dlogd was called. */
static void client_name(const char *program, char *name_out, size_t size)
{
    const char *slash = strrchr(program, '/');
    struct slice folder = slice_of(program, slash == NULL ? 0 : (size_t)(slash - program) + 1);

    if (folder.size + sizeof("dlog") > size)
        folder.size = 0;
    slice_to_text(folder, name_out, size);
    memcpy(name_out + folder.size, "dlog", sizeof("dlog"));
}

static void on_ready(void *ctx, struct node *node)
{
    const struct program *program = ctx;
    char client[NODE_DATA_PATH_SIZE];
    struct buf text;
    enum err e;

    os_notify(program->notify_path, slice_of_text("READY=1"));
    client_name(program->argv[0], client, sizeof(client));
    buf_init(&text, TEXT_MAX);
    e = node_describe(node, client, &text);
    if (e == E_OK && program->is_kafka_env)
        e = buf_printf(&text, KAFKA_READY, (int)node_id(node));
    if (e == E_OK)
        os_print(OS_STDOUT, buf_slice(&text));
    buf_release(&text);
}

static bool must_stop(void *ctx)
{
    (void)ctx;
    return os_signal_is_pending();
}

static enum err stream_open(const struct config *config, enum config_id id, int *stream,
                            struct report *report)
{
    const char *path = config_text(config, id);
    int opened = *stream == OS_STDERR ? OS_NO_STREAM : *stream;
    enum err e;

    if (path == NULL || path[0] == '\0')
        return E_OK;
    e = os_stream_open(path, &opened);
    if (e != E_OK)
        report_set(report, "setting %s: open %s: %s", config_entry(id).name, path, err_text(e));
    else if (*stream != opened) /* only at the start: other threads read it later */
        *stream = opened;
    return e;
}

static enum err trace_file_open(struct program *program, const struct config *config,
                                struct report *report)
{
    enum err e = stream_open(config, CONFIG_TRACE_FILE, &program->trace_stream, report);

    return e == E_OK ? stream_open(config, CONFIG_AUDIT_FILE, &program->audit_stream, report) : e;
}

/*
 * SIGHUP: read the settings as a start would; what may change does, of the rest is told that it
 * needs a restart. With a fault in them everything stays as it is.
 */
static void reload(struct program *program, struct node *node, struct trace *trace,
                   const struct config *config)
{
    struct report report = {0};
    struct report restart = {0};
    struct config *fresh = config_new();
    struct config *old = NULL;
    enum err e = fresh == NULL ? E_NOMEM : settings_load(program, fresh, &report);

    if (e == E_OK)
        e = config_copy(config, &old);
    if (e == E_OK)
        e = config_reload(old, fresh, &restart); /* only to know what is left over */
    if (e == E_OK)
        e = node_reload(node, fresh);
    if (e == E_OK)
        e = trace_file_open(program, config, &report);
    if (e != E_OK)
        trace_event(trace, TRACE_ERROR, TRACE_CONFIG, "settings_not_reloaded",
                    TRACE_FIELDS(trace_error(e), trace_text("text", report.text)));
    else
        trace_event(trace, TRACE_INFO, TRACE_CONFIG, "settings_reloaded",
                    TRACE_FIELDS(trace_text("need_restart", restart.text)));
    config_free(old);
    config_free(fresh);
}

static int run(struct program *program, struct config *config, struct trace *trace,
               const char *data_default)
{
    struct report report = {0};
    struct node_options options = {
        .os = program->os,
        .config = config,
        .trace = trace,
        .data_default = data_default,
        .on_ready = on_ready,
        .must_stop = must_stop,
        .ctx = program,
    };
    struct node *node = NULL;
    enum err e;

    os_signals_block();
    e = node_open(&options, &node, &report);
    if (e == E_AGAIN && os_signal_is_pending()) { /* it waited for its cluster */
        os_notify(program->notify_path, slice_of_text("STOPPING=1"));
        trace_event(trace, TRACE_INFO, TRACE_MAIN, "stopping", TRACE_NO_FIELDS);
        return EXIT_DONE;
    }
    if (e != E_OK)
        return fail(report.text, EXIT_FAILED);
    e = node_start(node, &report);
    if (e != E_OK)
        return fail(report.text, EXIT_FAILED); /* threads run: the process ends without closing */
    while (os_signal_wait() == OS_SIGNAL_RELOAD)
        reload(program, node, trace, config);
    os_notify(program->notify_path, slice_of_text("STOPPING=1"));
    node_stop(node);
    node_wait(node);
    node_close(node);
    return EXIT_DONE;
}

static const char *env_find(char **envp, const char *name)
{
    size_t size = strlen(name);

    for (size_t i = 0; envp[i] != NULL; i++) {
        if (strncmp(envp[i], name, size) == 0 && envp[i][size] == '=')
            return envp[i] + size + 1;
    }
    return NULL;
}

static int settings_print(void)
{
    struct buf text;
    enum err e;

    buf_init(&text, TEXT_MAX);
    e = config_print_help(&text);
    if (e == E_OK)
        os_print(OS_STDOUT, buf_slice(&text));
    buf_release(&text);
    return e == E_OK ? EXIT_DONE : EXIT_FAILED;
}

static enum err levels_set(struct trace *trace, const struct config *config, struct report *report)
{
    const char *components = config_text(config, CONFIG_TRACE_COMPONENTS);
    enum err e = E_OK;

    trace_set_level(trace, (enum trace_level)config_choice(config, CONFIG_TRACE_LEVEL));
    if (components != NULL)
        e = trace_set_levels(trace, slice_of_text(components), report);
    if (e != E_OK)
        report_prefix(report, "setting trace.component.levels");
    return e;
}

/* Can the certificates and the first users be used that the settings name? */
static enum err security_check(struct os *os, const struct config *config, struct report *report)
{
    struct tls_guards *guards = NULL;
    enum err e = tls_guards_open(os, config, NULL, &guards, report);

    tls_guards_close(guards);
    return e == E_OK ? sasl_first_check(slice_of_text(config_text(config, CONFIG_SASL_FIRST_USERS)),
                                        report)
                     : e;
}

/* What only the trace knows, and what only the files tell. */
static enum err check_more(void *ctx, const struct config *config, struct report *report)
{
    struct trace *trace = trace_new((struct trace_outside){0}, TRACE_LOGFMT);
    enum err e = trace == NULL ? E_NOMEM : levels_set(trace, config, report);

    trace_free(trace);
    return e == E_OK ? security_check(ctx, config, report) : e;
}

/* Say what a file of settings will do. */
static int check(const struct program *program)
{
    const struct config_more more = {.check = check_more, .ctx = program->os};
    struct config *config = config_new();
    struct report report = {0};
    const char *file = NULL;
    bool is_right = false;
    struct buf text;
    struct buf out;
    enum err e = config == NULL ? E_NOMEM : arguments_load(program, config, &file, &report);

    buf_init(&text, CONFIG_FILE_SIZE_MAX);
    buf_init(&out, 4 * CONFIG_FILE_SIZE_MAX);
    if (e == E_OK && file == NULL) {
        report_set(&report, "--check wants the file of settings");
        e = E_INVAL;
    }
    if (e == E_OK)
        e = file_read(program->os, file, &text, &report);
    if (e == E_OK)
        e = config_explain(config, buf_slice(&text), &more, &out, &is_right);
    if (e == E_OK)
        os_print(OS_STDOUT, buf_slice(&out));
    else
        fail(report.text[0] != '\0' ? report.text : err_text(e), EXIT_USAGE);
    buf_release(&out);
    buf_release(&text);
    config_free(config);
    return is_right ? EXIT_DONE : EXIT_USAGE;
}

/* Name what is in the settings and not used, once. */
static void settings_warn(const struct config *config, struct trace *trace)
{
    const char *ignored = config_warning(config, CONFIG_TUNES);
    const char *obsolete = config_warning(config, CONFIG_GONE);
    const char *not_kept = config_warning(config, CONFIG_PROMISES);
    const char *unknown = config_warning(config, CONFIG_UNKNOWN);

    if (ignored[0] != '\0')
        trace_event(trace, TRACE_WARN, TRACE_CONFIG, "settings_ignored",
                    TRACE_FIELDS(trace_text("text", ignored)));
    if (obsolete[0] != '\0')
        trace_event(trace, TRACE_WARN, TRACE_CONFIG, "settings_obsolete",
                    TRACE_FIELDS(trace_text("text", obsolete)));
    if (not_kept[0] != '\0')
        trace_event(trace, TRACE_WARN, TRACE_CONFIG, "settings_not_kept",
                    TRACE_FIELDS(trace_text("text", not_kept)));
    if (unknown[0] != '\0')
        trace_event(trace, TRACE_WARN, TRACE_CONFIG, "settings_unknown",
                    TRACE_FIELDS(trace_text("text", unknown)));
}

static int start(struct program *program)
{
    struct report report = {0};
    struct trace_outside outside = {.write = trace_write, .wall_ms = trace_wall_ms, .ctx = program};
    struct config *config = config_new();
    const char *data_default = env_find(program->envp, "STATE_DIRECTORY");
    struct trace *trace;
    int code;

    if (config == NULL)
        return fail("out of memory", EXIT_FAILED);
    if (settings_load(program, config, &report) != E_OK) {
        config_free(config);
        return fail(report.text, EXIT_USAGE);
    }
    trace = trace_new(outside, (enum trace_format)config_choice(config, CONFIG_TRACE_FORMAT));
    if (trace == NULL || levels_set(trace, config, &report) != E_OK ||
        trace_file_open(program, config, &report) != E_OK ||
        security_check(program->os, config, &report) != E_OK) {
        trace_free(trace);
        config_free(config);
        return fail(report.text, EXIT_USAGE);
    }
    if (program->audit_stream != OS_NO_STREAM)
        trace_set_audit(trace, audit_write);
    settings_warn(config, trace);
    code = run(program, config, trace, data_default != NULL ? data_default : "./dlog-data");
    trace_free(trace);
    config_free(config);
    return code;
}

int main(int argc, char **argv, char **envp)
{
    struct program program = {
        .argv = argv, .envp = envp, .trace_stream = OS_STDERR, .audit_stream = OS_NO_STREAM};
    int code;

    os_streams_hold();
    if (argc == 2 && (strcmp(argv[1], "--help") == 0 || strcmp(argv[1], "-h") == 0)) {
        say(OS_STDOUT, USAGE);
        return EXIT_DONE;
    }
    if (argc == 2 && strcmp(argv[1], "--version") == 0) {
        say(OS_STDOUT, "dlogd " DLOG_VERSION "\n");
        return EXIT_DONE;
    }
    if (argc == 2 && strcmp(argv[1], "--settings") == 0)
        return settings_print();
    if (os_open(&program.os) != E_OK)
        return fail("cannot start: out of memory", EXIT_FAILED);
    program.notify_path = env_find(envp, "NOTIFY_SOCKET");
    program.is_check = argc > 1 && strcmp(argv[1], "--check") == 0;
    program.is_kafka_env = argc > 1 && strcmp(argv[1], "--kafka-env") == 0;
    code = program.is_check ? check(&program) : start(&program);
    os_close(program.os);
    return code;
}
