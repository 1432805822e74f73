#include "storage/log_position.h"

#include "base/mem.h"
#include "os/dir.h"
#include "os/file.h"
#include "storage/text_priv.h"

/*
 * The file has two slots of a sector each, which are written in turn and in place. So a commit
 * is one write, a process that reads meanwhile finds one slot whole, and a flipped bit costs one
 * commit instead of the position.
 */
#define TITLE "dlog.position"
static const char FORMAT[] = TITLE " 1\nsequence %020lld\noffset %020lld\n";

enum {
    SLOT_BYTES = 512,
    SLOTS = 2,
    READ_TRIES = 3, /* a busy reader may write both slots during one read */
    FILE_NAME_SIZE = LOG_POSITION_NAME_MAX + sizeof(LOG_POSITION_SUFFIX)
};

struct log_position {
    struct os_dir *dir;
    struct os_lock *lock;
    struct os_file *file;
    struct buf slot;
    int64_t offset;
    int64_t sequence;
    bool is_broken;
    char file_name[FILE_NAME_SIZE];
};

/* Append a slot to `out`: text, then zeroes. */
static enum err encode(int64_t sequence, int64_t offset, struct buf *out)
{
    static const uint8_t zeroes[SLOT_BYTES];
    enum err e = buf_printf(out, FORMAT, (long long)sequence, (long long)offset);

    if (e == E_OK)
        e = text_add_crc(out);
    return e == E_OK ? buf_append(out, zeroes, SLOT_BYTES - out->size) : e;
}

static bool decode_slot(struct slice slot, int64_t *sequence_out, int64_t *offset_out)
{
    struct slice text = text_until(&slot, 0);
    int64_t version;

    return text_check_crc(&text) && text_number(&text, TITLE, &version) && version == 1 &&
           text_number(&text, "sequence", sequence_out) &&
           text_number(&text, "offset", offset_out) && text.size == 0 && *offset_out >= 0 &&
           *sequence_out >= 0 && *sequence_out < INT64_MAX / 2;
}

int64_t log_position_decode(struct slice bytes, int64_t *sequence_out)
{
    int64_t best = bytes.size == 0 ? LOG_POSITION_NONE : LOG_POSITION_DAMAGED;

    *sequence_out = -1;
    for (size_t i = 0; i < SLOTS && (i + 1) * SLOT_BYTES <= bytes.size; i++) {
        int64_t sequence, offset;

        if (decode_slot(slice_of(bytes.at + i * SLOT_BYTES, SLOT_BYTES), &sequence, &offset) &&
            sequence > *sequence_out) {
            *sequence_out = sequence;
            best = offset;
        }
    }
    return best;
}

static enum err read_file(struct os_file *file, int64_t *offset_out, int64_t *sequence_out)
{
    uint8_t bytes[SLOTS * SLOT_BYTES];
    enum err e = E_OK;

    *offset_out = LOG_POSITION_DAMAGED;
    for (int i = 0; i < READ_TRIES && e == E_OK && *offset_out == LOG_POSITION_DAMAGED; i++) {
        size_t size;

        e = os_file_read(file, 0, bytes, sizeof(bytes), &size);
        if (e == E_OK)
            *offset_out = log_position_decode(slice_of(bytes, size), sequence_out);
    }
    return e;
}

static bool name_file(const char *name, char file_name_out[FILE_NAME_SIZE])
{
    return snprintf(file_name_out, FILE_NAME_SIZE, "%s" LOG_POSITION_SUFFIX, name) < FILE_NAME_SIZE;
}

enum err log_position_open(struct os_dir *dir, const char *name, struct log_position **position_out)
{
    struct log_position *p = mem_alloc_zero(sizeof(*p));
    enum err e;

    if (p == NULL)
        return E_NOMEM;
    p->dir = dir;
    buf_init(&p->slot, SLOTS * SLOT_BYTES);
    e = name_file(name, p->file_name) ? os_dir_lock(dir, p->file_name, &p->lock) : E_INVAL;
    if (e == E_OK)
        e = os_file_open(dir, p->file_name, OS_FILE_WRITE, &p->file);
    if (e == E_OK)
        e = read_file(p->file, &p->offset, &p->sequence);
    if (e == E_OK && p->offset == LOG_POSITION_DAMAGED)
        e = E_CORRUPT;
    if (e != E_OK) {
        log_position_close(p);
        return e;
    }
    *position_out = p;
    return E_OK;
}

void log_position_close(struct log_position *p)
{
    if (p == NULL)
        return;
    os_file_unref(p->file);
    os_lock_release(p->lock);
    buf_release(&p->slot);
    mem_free(p);
}

int64_t log_position_offset(const struct log_position *p)
{
    return p->offset;
}

/*
 * A crash must not leave half of a new file, which would pass for damage. So a whole one replaces
 * the empty one that the lock has made, and is locked in its turn.
 */
static enum err create(struct log_position *p)
{
    uint8_t bytes[SLOTS * SLOT_BYTES];
    struct os_lock *lock;
    enum err e;

    for (size_t i = 0; i < SLOTS; i++)
        memcpy(bytes + i * SLOT_BYTES, p->slot.at, SLOT_BYTES);
    e = os_dir_replace_file(p->dir, p->file_name, slice_of(bytes, sizeof(bytes)));
    if (e == E_OK)
        e = os_dir_lock(p->dir, p->file_name, &lock);
    if (e != E_OK)
        return e;
    os_lock_release(p->lock);
    p->lock = lock;
    os_file_unref(p->file);
    p->file = NULL;
    return os_file_open(p->dir, p->file_name, OS_FILE_WRITE, &p->file);
}

enum err log_position_write(struct log_position *p, int64_t offset, bool syncs)
{
    bool is_new = p->offset == LOG_POSITION_NONE;
    int64_t sequence = p->sequence + 1;
    enum err e;

    if (p->is_broken)
        return E_BROKEN;
    buf_clear(&p->slot);
    e = encode(sequence, offset, &p->slot);
    if (e != E_OK)
        return e;
    if (is_new)
        e = create(p);
    else
        e = os_file_write(p->file, sequence % SLOTS * SLOT_BYTES, p->slot.at, SLOT_BYTES);
    if (e == E_NO_SPACE && !is_new) /* the other slot stands */
        return e;
    if (e == E_OK && syncs && !is_new)
        e = os_file_sync(p->file);
    p->is_broken = e != E_OK;
    if (e == E_OK) {
        p->offset = offset;
        p->sequence = sequence;
    }
    return e;
}

enum err log_position_delete(struct os_dir *dir, const char *name)
{
    char file_name[FILE_NAME_SIZE];
    struct os_lock *lock = NULL;
    int64_t size;
    enum err e = name_file(name, file_name) ? os_dir_file_size(dir, file_name, &size) : E_INVAL;

    if (e == E_OK)
        e = os_dir_lock(dir, file_name, &lock);
    if (e == E_OK)
        e = os_dir_remove_file(dir, file_name);
    os_lock_release(lock);
    return e == E_OK ? os_dir_sync(dir) : e;
}

struct listing {
    struct os_dir *dir;
    log_position_fn *each;
    void *ctx;
};

static bool see(void *ctx, const char *file_name, bool is_dir)
{
    const size_t size = strlen(file_name), suffix_size = strlen(LOG_POSITION_SUFFIX);
    const struct listing *l = ctx;
    char name[LOG_POSITION_NAME_MAX + 1];
    struct os_file *file = NULL;
    int64_t offset, sequence;
    enum err e;

    if (is_dir || size <= suffix_size || size >= FILE_NAME_SIZE ||
        strcmp(file_name + size - suffix_size, LOG_POSITION_SUFFIX) != 0)
        return true;
    slice_to_text(slice_of(file_name, size - suffix_size), name, sizeof(name));
    e = os_file_open(l->dir, file_name, OS_FILE_READ, &file);
    if (e == E_OK)
        e = read_file(file, &offset, &sequence);
    os_file_unref(file);
    if (e == E_NOT_FOUND || (e == E_OK && offset == LOG_POSITION_NONE))
        return true;
    return l->each(l->ctx, name, e == E_OK ? offset : LOG_POSITION_DAMAGED);
}

enum err log_positions_list(struct os_dir *dir, log_position_fn *each, void *ctx)
{
    return os_dir_list(dir, see, &(struct listing){dir, each, ctx});
}

struct lowering {
    struct os_dir *dir;
    int64_t end_offset;
    enum err err;
};

static bool lower(void *ctx, const char *name, int64_t offset)
{
    struct lowering *l = ctx;
    struct log_position *p = NULL;
    enum err e;

    if (offset <= l->end_offset)
        return true;
    e = log_position_open(l->dir, name, &p);
    for (int i = 0; i < SLOTS && e == E_OK; i++) /* the older slot must not come back either */
        e = log_position_write(p, l->end_offset, i + 1 == SLOTS);
    log_position_close(p);
    if (e != E_BUSY && e != E_DENIED && e != E_NO_SPACE && e != E_CORRUPT)
        l->err = e;
    return l->err == E_OK;
}

enum err log_positions_lower(struct os_dir *dir, int64_t end_offset)
{
    struct lowering l = {.dir = dir, .end_offset = end_offset};
    enum err e = log_positions_list(dir, lower, &l);

    return e == E_OK ? l.err : e;
}
