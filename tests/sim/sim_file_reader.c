#include "sim_file_reader.h"

#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "net/loop.h"
#include "os/thread.h"
#include "record/batch.h"
#include "record/record.h"
#include "storage/care/log_tail.h"

enum { LOOK_MS = 40, READ_SIZE = 16 << 10, BYTES_MAX = 1 << 22, PATH_SIZE = 32 };

struct file_reader_run {
    struct file_reader *reader;
    struct loop *loop;
    struct os_thread *thread;
    struct loop_timer timer;
    struct log_tail *tails[CHECK_TOPICS];
    struct buf bytes;
    struct buf unpack;
};

static enum err take(struct file_reader_run *run, int topic)
{
    struct file_reader *r = run->reader;
    struct batch_iter batches = batch_iter_init(buf_slice(&run->bytes));
    struct batch_view batch;
    enum err e = E_OK;

    while (e == E_OK && batch_iter_next(&batches, &batch)) {
        struct record_view record;
        struct record_iter it;

        e = record_iter_init(&it, batch.bytes, &run->unpack);
        while (e == E_OK && record_iter_next(&it, &record)) {
            if (record.offset != r->offsets[topic]++)
                check_fail(r->check, "partition %d: a reader of files got offset %lld out of turn",
                           topic, (long long)record.offset);
            check_served(r->check, check_view(r->check), topic * CHECK_TOPIC_PARTITIONS,
                         record.offset, record.value);
        }
    }
    return e;
}

static enum err read_on(struct file_reader_run *run, int topic)
{
    char path[PATH_SIZE];
    const struct log_tail_open open = {path, "/data", path + strlen("/data/"), false};
    struct log_tail_frames frames;
    enum err e = E_OK;

    snprintf(path, sizeof(path), "/data/t%d-0", topic);
    if (run->tails[topic] == NULL)
        e = log_tail_open(loop_os(run->loop), &open, &run->tails[topic], NULL);
    while (e == E_OK) {
        e = log_tail_read(run->tails[topic], run->reader->offsets[topic], READ_SIZE, &run->bytes,
                          &frames);
        if (e != E_OK || run->bytes.size == 0)
            break;
        e = take(run, topic);
    }
    return e;
}

static void on_timer(struct loop_timer *timer)
{
    struct file_reader_run *run = LIST_ENTRY(timer, struct file_reader_run, timer);
    struct file_reader *r = run->reader;

    for (int topic = 0; topic < r->topic_count; topic++) {
        enum err e = read_on(run, topic);

        if (e == E_OK)
            continue;
        if (!r->is_disk_damaged && r->offsets[topic] > 0)
            check_fail(r->check, "partition %d: a reader of files got %s at offset %lld", topic,
                       err_name(e), (long long)r->offsets[topic]);
        log_tail_close(run->tails[topic]);
        run->tails[topic] = NULL;
        r->offsets[topic] = 0;
    }
    loop_timer_start(run->loop, timer, loop_now_ms(run->loop) + LOOK_MS);
}

static void run_loop(void *ctx)
{
    struct file_reader_run *run = ctx;

    loop_timer_start(run->loop, &run->timer, loop_now_ms(run->loop));
    loop_run(run->loop);
    loop_timer_stop(run->loop, &run->timer);
}

void file_reader_start(struct file_reader *reader, struct os *os)
{
    struct file_reader_run *run = mem_must_alloc(sizeof(*run));

    *run = (struct file_reader_run){.reader = reader, .timer.fire = on_timer};
    buf_init(&run->bytes, BYTES_MAX);
    buf_init(&run->unpack, BYTES_MAX);
    memset(reader->offsets, 0, sizeof(reader->offsets));
    reader->run = run;
    if (loop_open(os, &run->loop) != E_OK ||
        os_thread_start(os, "file-reader", run_loop, run, &run->thread) != E_OK)
        check_fail(reader->check, "a reader of files does not start");
}

void file_reader_stop(struct file_reader *reader)
{
    struct file_reader_run *run = reader->run;

    loop_stop(run->loop);
    os_thread_join(run->thread);
    for (int topic = 0; topic < reader->topic_count; topic++)
        log_tail_close(run->tails[topic]);
    loop_close(run->loop);
    buf_release(&run->bytes);
    buf_release(&run->unpack);
    mem_free(run);
}
