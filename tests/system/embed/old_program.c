/*
 * Built with the header of release 0.1, and run with today's library. Each structure is followed
 * by bytes that the library must neither write nor take for options.
 */
#include <dlog.h>
#include <stdio.h>
#include <string.h>

enum { FENCE = 0xa5, FENCE_SIZE = 64, COUNT = 100 };

#define FENCED(type)                     \
    struct {                             \
        type it;                         \
        unsigned char fence[FENCE_SIZE]; \
    }

static int failures;

static void check(int is_right, const char *what)
{
    if (!is_right)
        printf("wrong: %s\n", what);
    failures += !is_right;
}

static int is_whole(const unsigned char *fence)
{
    return fence[0] == FENCE && memcmp(fence, fence + 1, FENCE_SIZE - 1) == 0;
}

static void use(struct dlog *log)
{
    FENCED(struct dlog_reader_options) options;
    FENCED(struct dlog_stats) stats;
    FENCED(struct dlog_record) record;
    struct dlog_reader *reader = NULL;
    int count = 0;

    memset(&options, FENCE, sizeof(options));
    memset(&stats, FENCE, sizeof(stats));
    memset(&record, FENCE, sizeof(record));
    memset(&record.it, 0, sizeof(record.it));
    record.it.value = "old";
    record.it.value_size = 3;
    record.it.timestamp_ms = 5; /* is stored as it is */
    for (int i = 0; i < COUNT; i++)
        check(dlog_append(log, &record.it, NULL) == DLOG_OK, "append");
    dlog_reader_options_init(&options.it, sizeof(options.it));
    check(dlog_reader_open(log, DLOG_FROM_START, &options.it, &reader) == DLOG_OK, "reader");
    while (dlog_reader_next(reader, 0, &record.it) == DLOG_OK && record.it.timestamp_ms == 5)
        count++;
    dlog_reader_close(reader);
    stats.it.size = sizeof(stats.it);
    check(dlog_stats(log, &stats.it) == DLOG_OK && stats.it.end_offset == COUNT, "stats");
    check(count == COUNT, "records");
    check(is_whole(options.fence) && is_whole(stats.fence) && is_whole(record.fence), "fences");
}

int main(void)
{
    FENCED(struct dlog_env_options) env_options;
    FENCED(struct dlog_options) options;
    struct dlog_env *env;
    struct dlog *log;

    memset(&env_options, FENCE, sizeof(env_options));
    memset(&options, FENCE, sizeof(options));
    dlog_env_options_init(&env_options.it, sizeof(env_options.it));
    dlog_options_init(&options.it, sizeof(options.it));
    options.it.durability = DLOG_DURABILITY_OS;
    if (dlog_env_open("root", &env_options.it, &env) != DLOG_OK ||
        dlog_open(env, "log", &options.it, &log) != DLOG_OK)
        return 1;
    use(log);
    check(dlog_set_options(log, &options.it) == DLOG_OK, "options");
    check(dlog_env_close(env) == DLOG_E_BUSY, "the environment is closed before its log");
    check(dlog_close(log) == DLOG_OK, "close");
    check(dlog_delete(env, "log") == DLOG_OK, "the environment is used after that");
    check(dlog_env_close(env) == DLOG_OK, "the environment is closed again");
    check(is_whole(env_options.fence) && is_whole(options.fence), "fences of options");
    return failures > 0;
}
