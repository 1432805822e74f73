#include "follow.h"

#include <stdio.h>
#include <string.h>

#include "segment/frame.h"
#include "storage/care/log_tail.h"

enum { TEXT_SIZE = 200, READ_SIZE = 5000, BYTES_MAX = 1 << 20 };

void follower_init(struct follower *f, struct disk *disk, bool sees_written)
{
    *f = (struct follower){.os = {disk}, .sees_written = sees_written};
}

void follower_release(struct follower *f)
{
    log_tail_close(f->tail);
    f->tail = NULL;
}

static bool broken(const struct follower *f, const char *what, char *text)
{
    snprintf(text, TEXT_SIZE, "a follower of what is %s, at %lld: %s",
             f->sees_written ? "written" : "durable", (long long)f->offset, what);
    return false;
}

/* Is it the first of `frames` at or after `offset`? */
static bool is_next(const struct model_frames *frames, int64_t offset, struct slice bytes)
{
    int at = model_find(frames, offset);

    return at < frames->count &&
           slice_equal(bytes, slice_of(frames->at[at].bytes, frames->at[at].size));
}

static bool take(struct follower *f, const struct model *m, struct frame_iter it, char *text)
{
    struct batch_view view;

    while (frame_iter_next(&it, &view)) {
        if (!is_next(&m->stored, f->offset, view.bytes) &&
            !(m->is_compacting && is_next(&m->next, f->offset, view.bytes)))
            return broken(f, "a frame that is not next", text);
        f->offset = f->given_end = batch_next_offset(&view.header);
        f->given_epoch = view.header.leader_epoch;
        f->loses_given &= m->cut >= 0;
    }
    return true;
}

/* After an error that the model allows it begins again, as a program would. */
static bool begin_again(struct follower *f, const struct model *m, enum err e, char *text)
{
    bool is_gone = e == E_OUT_OF_RANGE && (f->offset < m->start_next || f->may_be_cut);
    struct log_tail_bounds bounds;

    if (!is_gone && !(e == E_FENCED && f->may_be_cut))
        return broken(f, err_name(e), text);
    e = log_tail_bounds(f->tail, &bounds);
    if (e != E_OK)
        return broken(f, err_name(e), text);
    log_tail_forget(f->tail);
    f->offset = bounds.start_offset;
    f->given_end = 0;
    f->may_be_cut = f->loses_given = f->is_cut = false;
    return true;
}

/*
 * Have other records of the same epoch taken the place of what it gave? No broker does that, and
 * only a follower that saw the truncate itself can tell it from a compaction.
 */
static bool is_disguised(const struct follower *f, const struct model *m)
{
    int at = model_find(&m->stored, f->given_end - 1);

    return at < m->stored.count && m->stored.at[at].leader_epoch == f->given_epoch;
}

void follower_note(struct follower *f, const struct model *m)
{
    f->is_cut = f->loses_given && m->cut < 0 && f->given_end > m->start &&
                !(f->is_slow && is_disguised(f, m));
    f->loses_given |= m->cut >= 0 && m->cut < f->given_end;
    f->may_be_cut |= m->cut >= 0 && m->cut < f->offset;
}

bool follower_read(struct follower *f, const struct model *m, char text[200])
{
    const struct log_tail_open open = {"data/t-0", "data", "t-0", f->sees_written};
    bool is_right = true;
    struct buf bytes;
    enum err e = f->tail == NULL ? log_tail_open(&f->os, &open, &f->tail, NULL) : E_OK;

    if (e != E_OK) /* a new log may lack any of its files */
        return m->presence != MODEL_PRESENT || broken(f, err_name(e), text);
    buf_init(&bytes, BYTES_MAX);
    while (is_right) {
        struct log_tail_frames frames;

        follower_note(f, m);
        e = log_tail_read(f->tail, f->offset, READ_SIZE, &bytes, &frames);
        if (e == E_AGAIN && m->presence != MODEL_PRESENT)
            break;
        if (e != E_OK)
            is_right = begin_again(f, m, e, text);
        else if (f->is_cut)
            is_right = broken(f, "it missed a truncate", text);
        else if (bytes.size == 0)
            break;
        else
            is_right = take(
                f, m, frame_iter_init(frames.format, buf_slice(&bytes), frames.base_offset), text);
    }
    if (f->loses_given && m->cut < 0) /* it could not tell, and has forgotten that frame */
        f->given_end = 0;
    buf_release(&bytes);
    return is_right;
}
