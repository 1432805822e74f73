#include "cli/cli_repack.h"

#include "record/rebuild.h"

enum err cli_repack_read(struct cli_frame *f, struct log_walk *walk,
                         const struct log_walk_item *item, bool *is_repacked_out)
{
    struct batch_recompress to = {.codec = (enum codec_id)batch_codec(&item->header),
                                  .level = CODEC_LEVEL_DEFAULT};
    bool is_portable = true;
    enum err e;

    buf_clear(&f->bytes);
    buf_clear(&f->unpack);
    e = log_walk_read(walk, item, &f->bytes);
    if (e == E_OK && to.codec != CODEC_NONE)
        e = codec_decompress_look(
            (int)to.codec,
            slice_of(f->bytes.at + BATCH_HEADER_SIZE, f->bytes.size - BATCH_HEADER_SIZE),
            &f->unpack, &is_portable);
    if (e == E_OK && !is_portable) {
        buf_clear(&f->bytes);
        e = batch_recompress(&item->header, buf_slice(&f->unpack), &to, &f->bytes);
    }
    if (e == E_OK)
        *is_repacked_out = !is_portable;
    return e;
}

enum err cli_repack_is_needed(struct cli_frame *f, const struct log_view *view, bool *is_needed_out)
{
    struct log_walk_item item;
    struct log_walk walk;
    bool is_needed = false;
    enum err e = log_walk_init(&walk, view, 0);

    if (e != E_OK)
        return e;
    while (!is_needed && (e == E_OK || cli_frame_is_wrong(e))) {
        e = log_walk_next(&walk, &item);
        if (e != E_OK)
            break;
        if (item.kind == LOG_WALK_BATCH)
            e = cli_repack_read(f, &walk, &item, &is_needed);
    }
    log_walk_release(&walk);
    if (e != E_OK && e != E_NOT_FOUND)
        return e;
    *is_needed_out = is_needed;
    return E_OK;
}
