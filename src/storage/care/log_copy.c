#include "storage/care/log_copy.h"

#include "storage/care/log_pack.h"

enum { PIECE_BYTES = 4 << 20 };

void log_copy_init(struct log_copy *c, const struct log_view *view)
{
    *c = (struct log_copy){.view = view};
}

void log_copy_release(struct log_copy *c)
{
    if (c->is_walking)
        log_walk_release(&c->walk);
    c->is_walking = false;
    c->has_item = false;
}

/* Make the item the first one that reaches past `offset`. */
static enum err seek(struct log_copy *c, int64_t offset)
{
    enum err e = E_OK;

    if (!c->has_item || c->item.offset > offset)
        log_copy_release(c);
    if (!c->is_walking) {
        e = log_walk_init(&c->walk, c->view, log_view_find(c->view, offset));
        c->is_walking = e == E_OK;
    }
    while (e == E_OK && (!c->has_item || c->item.offset_end <= offset)) {
        e = log_walk_next(&c->walk, &c->item);
        c->has_item = e == E_OK;
    }
    return e;
}

static enum err copy_read(void *ctx, int64_t offset, int64_t end, struct buf *out)
{
    struct log_copy *c = ctx;
    enum err e = seek(c, offset);

    while (e == E_OK && c->item.kind == LOG_WALK_BATCH && c->item.offset < end &&
           out->size < PIECE_BYTES) {
        e = log_walk_read(&c->walk, &c->item, out);
        if (e == E_OK)
            e = seek(c, c->item.offset_end);
    }
    if (e == E_NOT_FOUND && out->size > 0)
        return E_OK; /* that was the last batch */
    if (e == E_OK && out->size == 0 && (c->item.kind != LOG_WALK_BATCH || !c->view->has_gaps))
        return E_NOT_FOUND;
    return e;
}

struct log_repair_source log_copy_source(struct log_copy *copy)
{
    static const struct log_pack BY_DEFAULT = {.batch_bytes = LOG_PACK_BYTES_DEFAULT, .codec = -1};

    return (struct log_repair_source){.read = copy_read, .ctx = copy, .pack = &BY_DEFAULT};
}
