#include "storage/log_create_priv.h"

#include "os/dir.h"
#include "storage/log_checkpoint_priv.h"
#include "storage/text_priv.h"

/*
 * Creation costs no sync. A log is *fresh* as long as it never had a byte: its directory, its empty
 * first segment, dlog.checkpoint, partition.metadata, dlog.format and leader-epoch-checkpoint are
 * made and not synced. After a crash any of them may be missing or senseless, and then the log is
 * fresh again. Before the first byte is written they are made durable, in one of two ways:
 *
 *     alone        the root synced, dlog.checkpoint replaced by one with the topic id
 *     many logs    one sync of the file system, for all that were made before it
 *
 * So a directory with records has a checkpoint and says whose they are, and its own name is
 * durable.
 */
enum {
    METADATA_FILE_MAX = 4096,
    SHARE_MIN = 8,              /* logs that are worth a sync of the file system */
    SHARE_DIRTY_BYTES = 1 << 20 /* what others may have to write meanwhile, for each of them */
};

static bool is_settled(const struct log *log)
{
    return atomic_load(&log->root->settled_count) >= log->made_number;
}

void log_begin_fresh(struct log *log)
{
    log->is_fresh = true;
    log->has_loose_epochs = log->epochs.entries.count > 0;
    log_note_loose(log);
}

void log_note_loose(struct log *log)
{
    if (!log->is_fresh)
        return;
    if (is_settled(log))
        atomic_fetch_add(&log->root->loose_count, 1);
    log->made_number = atomic_fetch_add(&log->root->made_count, 1) + 1;
}

void log_end_fresh(struct log *log)
{
    if (log->is_fresh && !is_settled(log))
        atomic_fetch_sub(&log->root->loose_count, 1);
    log->is_fresh = false;
}

static void raise_to(atomic_uint_fast64_t *count, uint64_t to)
{
    uint64_t now = atomic_load(count);

    while (now < to && !atomic_compare_exchange_weak(count, &now, to))
        ;
}

bool log_root_sync_all(struct log_root *root, int64_t count)
{
    uint64_t made = atomic_load(&root->made_count);
    uint64_t number = atomic_fetch_add(&root->shared_begun, 1) + 1;

    if (os_dir_sync_all(root->dir, count * SHARE_DIRTY_BYTES) != E_OK)
        return false;
    raise_to(&root->shared_done, number);
    atomic_store(&root->closed_alone, 0);
    raise_to(&root->durable_count, made);
    raise_to(&root->settled_count, made);
    atomic_store(&root->loose_count, 0);
    return true;
}

bool log_is_worth_sharing(int64_t count)
{
    return count >= SHARE_MIN;
}

/* Is all of the log durable with one sync for many? */
static bool settle_with_others(struct log *log)
{
    int64_t waiting = atomic_load(&log->root->loose_count);

    if (log->is_elsewhere)
        return false;
    return is_settled(log) ||
           (log_is_worth_sharing(waiting) && log_root_sync_all(log->root, waiting));
}

static enum err sync_root(struct log *log)
{
    struct log_root *root = log->root;
    uint64_t made = atomic_load(&root->made_count);
    enum err e;

    if (atomic_load(&root->durable_count) >= log->made_number)
        return E_OK;
    e = os_dir_sync(root->dir);
    if (e != E_OK)
        return log_break(log, e);
    raise_to(&root->durable_count, made);
    return E_OK;
}

static enum err settle_alone(struct log *log)
{
    struct os_dir *dir;
    enum err e = sync_root(log);

    if (e == E_OK)
        e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    log->is_fresh = false; /* the files are replaced durably */
    if (log->format != LOG_FORMAT_BATCH)
        e = log_write_format(log, dir);
    if (e == E_OK)
        e = log_checkpoint_rewrite(log, dir);
    os_dir_close(dir);
    log->is_fresh = true;
    if (e == E_OK)
        log_end_fresh(log);
    return e == E_IO ? log_break(log, e) : e;
}

/*
 * A process that was killed while it settled the log left a checkpoint that says it is, in the page
 * cache, and names that a power cut still takes away.
 */
static enum err settle_again(struct log *log)
{
    struct os_dir *dir;
    enum err e = log_dir_open(log, &dir);

    if (e != E_OK)
        return e;
    e = os_dir_sync(dir);
    os_dir_close(dir);
    if (e != E_OK)
        return log_break(log, e);
    log->has_loose_names = false;
    return E_OK;
}

enum err log_settle(struct log *log)
{
    if (log->has_loose_names)
        return settle_again(log);
    if (log->is_fresh && !settle_with_others(log))
        return settle_alone(log);
    log_end_fresh(log);
    return E_OK;
}

enum err log_write_format(const struct log *log, struct os_dir *dir)
{
    struct buf text;
    enum err e;

    buf_init(&text, METADATA_FILE_MAX);
    e = buf_printf(&text, "%s\n", log_format_text(log->format));
    if (e == E_OK)
        e = log_put_file(log, dir, LOG_FORMAT_NAME, buf_slice(&text));
    buf_release(&text);
    return e;
}

/* Whose it is */

struct uuid log_decode_topic_id(struct slice text)
{
    struct uuid found = {{0}}, id;

    while (text.size > 0) {
        struct slice line = text_line(&text);

        if (!slice_equal_text(text_word(&line), "topic_id:"))
            continue;
        while (line.size > 0 && line.at[0] == ' ')
            text_word(&line);
        if (uuid_parse(line, &id) == E_OK)
            found = id;
    }
    return found;
}

struct uuid log_topic_id(const struct log *log)
{
    return log->topic_id;
}

static enum err write_metadata(const struct log *log, struct os_dir *dir, struct uuid topic_id)
{
    char text[UUID_TEXT_SIZE];
    struct buf file;
    enum err e;

    buf_init(&file, METADATA_FILE_MAX);
    uuid_to_text(topic_id, text);
    e = buf_printf(&file, "version: 0\ntopic_id: %s\n", text);
    if (e == E_OK)
        e = log_put_file(log, dir, LOG_METADATA_NAME, buf_slice(&file));
    buf_release(&file);
    return e;
}

enum err log_set_topic_id(struct log *log, struct uuid topic_id)
{
    struct uuid before = log->topic_id;
    struct os_dir *dir;
    enum err e;

    if (uuid_equal(before, topic_id))
        return E_OK;
    if (log_refuses(log))
        return E_BROKEN;
    e = log_dir_open(log, &dir);
    if (e != E_OK)
        return e;
    e = write_metadata(log, dir, topic_id);
    if (e == E_OK) {
        log->topic_id = topic_id;
        log_note_loose(log);
    }
    /* The checkpoint goes before partition.metadata; until it is written the old id counts. */
    if (e == E_OK && !log->is_fresh && !uuid_is_zero(before)) {
        e = log_checkpoint_rewrite(log, dir);
        if (e != E_OK)
            log->topic_id = before;
    }
    os_dir_close(dir);
    return e;
}

/* Zero when there is no such file, or no id in it. */
static struct uuid metadata_id(struct os_dir *dir)
{
    struct uuid id = {{0}};
    struct buf text;

    buf_init(&text, METADATA_FILE_MAX);
    if (os_dir_read_file(dir, LOG_METADATA_NAME, &text) == E_OK)
        id = log_decode_topic_id(buf_slice(&text));
    buf_release(&text);
    return id;
}

static struct uuid checkpoint_id(struct os_dir *dir)
{
    struct uuid id = {{0}};
    struct log_checkpoint c;
    struct buf text;

    buf_init(&text, LOG_SMALL_FILE_MAX);
    log_checkpoint_init(&c);
    if (os_dir_read_file(dir, LOG_CHECKPOINT_NAME, &text) == E_OK &&
        log_checkpoint_decode(&c, buf_slice(&text)) == E_OK)
        id = c.topic_id;
    log_checkpoint_release(&c);
    buf_release(&text);
    return id;
}

enum err log_restore_metadata(const struct log *log, struct os_dir *dir)
{
    if (uuid_is_zero(log->topic_id) || !uuid_is_zero(metadata_id(dir)))
        return E_OK;
    return write_metadata(log, dir, log->topic_id);
}

struct uuid log_dir_topic_id(struct os_dir *dir)
{
    struct uuid id = checkpoint_id(dir);

    return uuid_is_zero(id) ? metadata_id(dir) : id;
}

struct uuid log_root_topic_id(struct log_root *root, const char *name)
{
    struct uuid id = {{0}};
    struct os_dir *dir;

    if (os_dir_open_in(root->dir, name, false, &dir) != E_OK)
        return id;
    id = log_dir_topic_id(dir);
    os_dir_close(dir);
    return id;
}
