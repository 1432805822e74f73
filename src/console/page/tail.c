#include "console/page/records_priv.h"

#include "wire/error.h"

/*
 * New records of a topic as they come, as events. Nobody reads more than a few dozen a second, so
 * past that rate the tail jumps to the end and says how many it skipped. The id of its events is
 * the cursor: a browser that lost the connection sends it back, and misses nothing.
 */

enum {
    RECORDS_PER_S = 50,
    RECORDS_BURST = 200,
    FETCH_BYTES = 256 * 1024,
    WAIT_MS = 500,
    WAIT_MS_MANY = 40, /* of several leaders: the answer of one waits for the others */
    PAUSE_MS = 250,
    BEAT_MS = 1000, /* only a write tells that the viewer has gone */
};

struct tail {
    struct console_walk walk;
    struct console_view view;
    struct console_lane *lane;
    int64_t allowed; /* records, in thousandths */
    int64_t allowed_ms;
    int64_t skipped;
    int64_t told_ms;
    bool must_pause;
};

static bool take(struct console_walk *walk, const struct record_view *record)
{
    struct tail *t = LIST_ENTRY(walk, struct tail, walk);
    struct console_job *job = t->view.job;

    if (!console_filter_fits(&t->view.filter, record))
        return true;
    if (t->allowed < 1000)
        return false;
    t->allowed -= 1000;
    console_event_begin(job, "record", NULL);
    console_record_write(&job->json, &t->view, t->lane->partition, record, CONSOLE_SHOWN_BYTES_MAX);
    console_event_end(job);
    return true;
}

static enum err partition_take(struct tail *t, struct wire_fetch_response_partition_data *data)
{
    struct console_lane *lane = t->view.lanes;
    enum err e;

    while (lane + 1 < t->view.lanes + t->view.lane_count &&
           lane->partition != data->partition_index)
        lane++;
    if (data->error_code == WIRE_ERROR_NOT_LEADER_OR_FOLLOWER) {
        t->must_pause = true;
        return E_OK;
    }
    t->lane = lane;
    t->walk =
        (struct console_walk){.view = &t->view, .next = lane->next, .end = INT64_MAX, .take = take};
    e = console_check(t->view.job, data->error_code, slice_of(NULL, 0));
    if (e == E_OK)
        e = console_walk_answer(&t->walk, data);
    lane->next = t->walk.next;
    if (t->walk.is_stopped) {
        t->skipped += 1 + data->last_stable_offset - lane->next;
        lane->next = data->last_stable_offset;
        t->must_pause = true;
    }
    return e;
}

/* A fetch for each leader, as they are now. */
static enum err calls_make(struct tail *t, struct console_call *calls, size_t *count_out)
{
    struct console_view *v = &t->view;
    struct console_place *places = console_items(v->job, v->lane_count, sizeof(*places));
    struct wire_fetch_request **requests = console_items(v->job, v->lane_count, sizeof(void *));
    size_t count = 0;
    enum err e = places == NULL || requests == NULL ? E_NOMEM : E_OK;

    for (size_t i = 0; i < v->lane_count && e == E_OK; i++)
        places[i] = (struct console_place){.name = v->topic, .partition = v->lanes[i].partition};
    if (e == E_OK)
        e = console_locate(v->job, places, v->lane_count);
    for (size_t i = 0; i < v->lane_count && e == E_OK; i++) {
        size_t k = 0;

        while (k < count && calls[k].node_id != places[i].node_id)
            k++;
        if (k == count) {
            requests[k] = console_fetch_new(v, v->lane_count);
            if (requests[k] == NULL)
                return E_NOMEM;
            calls[count] = CONSOLE_CALL(FETCH, CONSOLE_FETCH_VERSION, requests[k]);
            calls[count++].node_id = places[i].node_id;
        }
        console_fetch_add(requests[k], places[i].partition, v->lanes[i].next, FETCH_BYTES);
    }
    for (size_t k = 0; k < count; k++) {
        requests[k]->max_wait_ms = count == 1 ? WAIT_MS : WAIT_MS_MANY;
        calls[k].waits = true;
    }
    *count_out = count;
    return e;
}

static enum err round_read(struct tail *t)
{
    struct console_job *job = t->view.job;
    struct console_call *calls = console_items(job, t->view.lane_count, sizeof(*calls));
    size_t count = 0;
    enum err e = calls == NULL ? E_NOMEM : calls_make(t, calls, &count);

    if (e == E_OK)
        e = console_ask_each(job, calls, count);
    t->allowed += (console_now_ms(job) - t->allowed_ms) * RECORDS_PER_S;
    t->allowed_ms = console_now_ms(job);
    if (t->allowed > RECORDS_BURST * INT64_C(1000))
        t->allowed = RECORDS_BURST * INT64_C(1000);
    for (size_t k = 0; k < count && e == E_OK; k++) {
        const struct wire_fetch_response *out = calls[k].response;

        if (calls[k].err == E_CLOSED)
            return E_CLOSED;
        if (calls[k].err != E_OK || out->responses_count != 1 || out->throttle_time_ms > 0)
            t->must_pause = true; /* another leader will be known soon, or the quota allows more */
        for (int32_t i = 0; calls[k].err == E_OK && out->responses_count == 1 &&
                            i < out->responses[0].partitions_count && e == E_OK;
             i++)
            e = partition_take(t, &out->responses[0].partitions[i]);
    }
    return e;
}

static enum err place_send(struct tail *t)
{
    struct console_job *job = t->view.job;
    const char *cursor = console_view_cursor(&t->view);

    if (cursor == NULL)
        return E_NOMEM;
    console_event_begin(job, "live", cursor);
    jsonw_open(&job->json, '{');
    jsonw_put_i64(&job->json, "skipped", t->skipped);
    jsonw_close(&job->json, '}');
    console_event_end(job);
    t->told_ms = console_now_ms(job);
    return console_events_send(job);
}

enum err console_page_tail(struct console_job *job)
{
    struct tail t = {.allowed = RECORDS_BURST * INT64_C(1000), .allowed_ms = console_now_ms(job)};
    struct slice cursor = job->resume_id;
    enum err e = console_view_open(job, &t.view);

    if (e == E_OK && cursor.size == 0)
        e = console_text(job, "cursor", &cursor);
    if (e == E_OK)
        e = console_view_resume(&t.view, cursor);
    if (e == E_OK)
        e = place_send(&t);
    while (e == E_OK) {
        arena_clear(&job->arena);
        t.must_pause = false;
        e = round_read(&t);
        if (e == E_OK && (job->body.size > 0 || console_now_ms(job) - t.told_ms >= BEAT_MS))
            e = place_send(&t);
        if (e == E_OK && t.must_pause)
            e = console_sleep(job, PAUSE_MS);
    }
    console_view_release(&t.view);
    return e;
}
