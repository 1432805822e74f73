#include "console/page/records_priv.h"

/*
 * The records of a topic that fit a filter, newest or oldest first, as events.
 *
 * A round reads a window of each partition. Logs can be read upwards only, so for the newest the
 * window lies below the place and the last matches in it are kept. Windows grow while little is
 * found. The search pauses after the round in which it has a page, and a cursor resumes it.
 */

enum {
    WINDOW_MAX = 200 * 1000,
    ROUND_RECORDS = 2000, /* of all partitions, at first */
    PROGRESS_MS = 200,
    SEARCH_MS_MAX = 5 * 60 * 1000,
};

struct search {
    struct console_walk walk;
    struct console_view view;
    bool is_backward;
    int64_t window;
    int64_t scanned;
    int64_t found;
    int64_t told_ms;

    struct console_lane *lane; /* of the window that is being read, like all that follows */
    int64_t first_ms;          /* the time of its first record */
    size_t match_count;        /* `matches` is a ring */
    struct match {
        struct buf json;
        int64_t offset;
        int64_t time_ms;
    } matches[CONSOLE_PAGE_SIZE];
};

static bool take(struct console_walk *walk, const struct record_view *record)
{
    struct search *s = LIST_ENTRY(walk, struct search, walk);
    struct match *m = &s->matches[s->match_count % CONSOLE_PAGE_SIZE];
    struct jsonw j = jsonw_init(&m->json);

    if (s->first_ms == INT64_MIN)
        s->first_ms = record->timestamp_ms;
    if (!s->is_backward)
        s->lane->seen_ms = record->timestamp_ms;
    if (!console_filter_fits(&s->view.filter, record))
        return true;
    buf_clear(&m->json);
    console_record_write(&j, &s->view, s->lane->partition, record, CONSOLE_SHOWN_BYTES_MAX);
    if (j.err != E_OK)
        s->view.job->json.err = j.err;
    m->offset = record->offset;
    m->time_ms = record->timestamp_ms;
    return ++s->match_count < CONSOLE_PAGE_SIZE || s->is_backward;
}

static int64_t left_of(const struct search *s, const struct console_lane *lane)
{
    return s->is_backward ? lane->next - lane->start : lane->end - lane->next;
}

static enum err window_read(struct search *s, struct console_lane *lane)
{
    struct console_job *job = s->view.job;
    int64_t size = left_of(s, lane) < s->window ? left_of(s, lane) : s->window;
    int64_t from = s->is_backward ? lane->next - size : lane->next;
    int64_t left = left_of(s, lane);
    enum err e;

    s->walk =
        (struct console_walk){.view = &s->view, .next = from, .end = from + size, .take = take};
    s->lane = lane;
    s->first_ms = INT64_MIN;
    s->match_count = 0;
    e = console_walk_lane(&s->walk, lane);
    lane->next = s->is_backward ? from : s->walk.next;
    if (s->is_backward && s->match_count > CONSOLE_PAGE_SIZE) { /* older ones come again */
        lane->next = s->matches[s->match_count % CONSOLE_PAGE_SIZE].offset;
        lane->seen_ms = s->matches[s->match_count % CONSOLE_PAGE_SIZE].time_ms;
    } else if (s->is_backward && s->first_ms != INT64_MIN) {
        lane->seen_ms = s->first_ms;
    }
    s->scanned += left - left_of(s, lane);
    for (size_t i = 0; i < s->match_count && i < CONSOLE_PAGE_SIZE; i++, s->found++) {
        console_event_begin(job, "record", NULL);
        jsonw_raw(&job->json, buf_slice(&s->matches[i].json));
        console_event_end(job);
    }
    return e;
}

/*
 * `horizon` is the time up to which all partitions have been read. A record beyond it may yet get
 * neighbours from another partition, so a viewer that merges by time holds it back.
 */
static enum err progress_send(struct search *s, const char *event)
{
    struct console_job *job = s->view.job;
    const char *cursor = console_view_cursor(&s->view);
    struct jsonw *j = &job->json;
    int64_t horizon = -1, left = 0;

    if (cursor == NULL)
        return E_NOMEM;
    for (size_t i = 0; i < s->view.lane_count; i++) {
        const struct console_lane *lane = &s->view.lanes[i];

        left += left_of(s, lane);
        if (left_of(s, lane) > 0 && lane->seen_ms >= 0 &&
            (horizon < 0 || s->is_backward == (lane->seen_ms > horizon)))
            horizon = lane->seen_ms;
    }
    console_event_begin(job, event, NULL);
    jsonw_open(j, '{');
    jsonw_put_i64(j, "scanned", s->scanned);
    jsonw_put_i64(j, "left", left);
    jsonw_put_i64(j, "found", s->found);
    console_put_known(j, "horizon", horizon);
    jsonw_put_i64(j, "partitions_left_out", s->view.left_out);
    jsonw_put_text(j, "cursor", cursor);
    jsonw_close(j, '}');
    console_event_end(job);
    s->told_ms = console_now_ms(job);
    return console_events_send(job);
}

/* The parameters order, time, offset and cursor. */
static enum err search_place(struct search *s)
{
    struct console_job *job = s->view.job;
    int64_t time_ms = -1, offset = -1;
    struct slice order, cursor;
    enum err e = console_text(job, "order", &order);

    if (e == E_OK)
        e = console_text(job, "cursor", &cursor);
    if (e == E_OK)
        e = console_number(job, "time", INT64_MAX - 1, &time_ms);
    if (e == E_OK)
        e = console_number(job, "offset", INT64_MAX - 1, &offset);
    if (e != E_OK)
        return e;
    s->is_backward = !slice_equal_text(order, "oldest");
    for (size_t i = 0; i < s->view.lane_count; i++) {
        struct console_lane *lane = &s->view.lanes[i];
        int64_t next = offset + s->is_backward; /* that offset is the first in both orders */

        if (offset < 0)
            next = s->is_backward ? lane->end : lane->start;
        lane->next = next < lane->start ? lane->start : next > lane->end ? lane->end : next;
    }
    if (time_ms >= 0 && cursor.size == 0)
        return console_view_seek(&s->view, time_ms + s->is_backward);
    return console_view_resume(&s->view, cursor);
}

static enum err search_run(struct search *s)
{
    struct console_job *job = s->view.job;
    int64_t until_ms = console_now_ms(job) + SEARCH_MS_MAX;
    int64_t before = -1;
    enum err e = E_OK;

    s->told_ms = console_now_ms(job);
    s->window = ROUND_RECORDS / (int64_t)s->view.lane_count;
    if (s->window > CONSOLE_PAGE_SIZE && console_filter_is_empty(&s->view.filter))
        s->window = CONSOLE_PAGE_SIZE;
    while (e == E_OK && s->scanned > before && s->found < CONSOLE_PAGE_SIZE &&
           console_now_ms(job) < until_ms) {
        before = s->scanned;
        for (size_t i = 0; i < s->view.lane_count && e == E_OK; i++) {
            e = window_read(s, &s->view.lanes[i]);
            if (e == E_OK &&
                (job->body.size > CONSOLE_PAGE_SIZE * (size_t)CONSOLE_SHOWN_BYTES_MAX ||
                 console_now_ms(job) - s->told_ms > PROGRESS_MS))
                e = progress_send(s, "progress");
        }
        s->window = 4 * s->window < WINDOW_MAX ? 4 * s->window : WINDOW_MAX;
    }
    return e == E_OK ? progress_send(s, "done") : e;
}

enum err console_page_messages(struct console_job *job)
{
    struct search s = {0};
    enum err e = console_view_open(job, &s.view);

    for (size_t i = 0; i < CONSOLE_PAGE_SIZE; i++)
        buf_init(&s.matches[i].json, job->body.max);
    if (e == E_OK)
        e = search_place(&s);
    if (e == E_OK)
        e = search_run(&s);
    for (size_t i = 0; i < CONSOLE_PAGE_SIZE; i++)
        buf_release(&s.matches[i].json);
    console_view_release(&s.view);
    return e;
}
