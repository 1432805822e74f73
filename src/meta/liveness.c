#include "meta/liveness.h"

#include "base/mem.h"

struct session {
    int64_t heard_ms;
    int64_t offset;      /* of the metadata that the broker has applied; -1: not told */
    int64_t stop_offset; /* that the others must reach before it stops; -1: does not want to */
    bool is_full;
    bool has_clock;
    int64_t clock_ms; /* its wall clock minus our monotonic one; our wall clock may jump */
};

static struct session *session_of(const struct meta_liveness *liveness, int32_t broker_id)
{
    return map_u64_find(&liveness->sessions, (uint32_t)broker_id);
}

void meta_liveness_init(struct meta_liveness *liveness, int64_t session_ms, uint64_t seed)
{
    map_u64_init(&liveness->sessions, seed);
    liveness->session_ms = session_ms;
}

void meta_liveness_release(struct meta_liveness *liveness)
{
    struct map_iter it = {0};
    struct session *session;

    while ((session = map_u64_next(&liveness->sessions, &it, NULL)) != NULL)
        mem_free(session);
    map_u64_release(&liveness->sessions);
}

enum err meta_liveness_start(struct meta_liveness *liveness, const struct meta_image *image,
                             int64_t now_ms)
{
    enum err e = E_OK;

    meta_liveness_release(liveness);
    for (size_t i = 0; i < meta_image_broker_count(image) && e == E_OK; i++) {
        int32_t id = meta_image_broker_at(image, i)->id;

        e = meta_liveness_hear(liveness, id, -1, now_ms);
        meta_liveness_doubt(liveness, id, now_ms);
    }
    return e;
}

enum err meta_liveness_hear(struct meta_liveness *liveness, int32_t broker_id, int64_t offset,
                            int64_t now_ms)
{
    struct session *session = session_of(liveness, broker_id);
    enum err e;

    if (session == NULL) {
        session = mem_alloc(sizeof(*session));
        if (session == NULL)
            return E_NOMEM;
        *session = (struct session){.offset = -1, .stop_offset = -1};
        e = map_u64_put(&liveness->sessions, (uint32_t)broker_id, session);
        if (e != E_OK) {
            mem_free(session);
            return e;
        }
    }
    session->heard_ms = now_ms;
    session->offset = offset;
    return E_OK;
}

void meta_liveness_set_full(struct meta_liveness *liveness, int32_t broker_id, bool is_full)
{
    struct session *session = session_of(liveness, broker_id);

    if (session != NULL)
        session->is_full = is_full;
}

bool meta_liveness_is_full(const struct meta_liveness *liveness, int32_t broker_id)
{
    const struct session *session = session_of(liveness, broker_id);

    return session != NULL && session->is_full;
}

void meta_liveness_set_clock(struct meta_liveness *liveness, int32_t broker_id, int64_t wall_ms,
                             int64_t now_ms)
{
    struct session *session = session_of(liveness, broker_id);

    if (session != NULL) {
        session->has_clock = true;
        session->clock_ms = wall_ms - now_ms;
    }
}

/* Does its clock count? */
static bool is_clock(const struct meta_liveness *liveness, const struct session *session,
                     int64_t now_ms)
{
    return session->has_clock && session->heard_ms + liveness->session_ms >= now_ms;
}

/* How many clocks are behind this one; of equal ones, those that come before it. */
static size_t rank_of(const struct meta_liveness *liveness, const struct session *session,
                      int64_t now_ms)
{
    struct map_iter it = {0};
    const struct session *other;
    bool is_before = true;
    size_t rank = 0;

    while ((other = map_u64_next(&liveness->sessions, &it, NULL)) != NULL) {
        if (other == session)
            is_before = false;
        else if (is_clock(liveness, other, now_ms))
            rank += other->clock_ms < session->clock_ms ||
                    (other->clock_ms == session->clock_ms && is_before);
    }
    return rank;
}

bool meta_liveness_time(const struct meta_liveness *liveness, int64_t now_ms, int64_t *early_out,
                        int64_t *late_out)
{
    struct map_iter it = {0};
    const struct session *session;
    size_t count = 0;

    while ((session = map_u64_next(&liveness->sessions, &it, NULL)) != NULL)
        count += is_clock(liveness, session, now_ms);
    if (count < 2)
        return false;
    it = (struct map_iter){0};
    while ((session = map_u64_next(&liveness->sessions, &it, NULL)) != NULL) {
        size_t rank =
            is_clock(liveness, session, now_ms) ? rank_of(liveness, session, now_ms) : count;

        if (rank == (count - 1) / 2)
            *early_out = now_ms + session->clock_ms;
        if (rank == count / 2)
            *late_out = now_ms + session->clock_ms;
    }
    return true;
}

void meta_liveness_doubt(struct meta_liveness *liveness, int32_t broker_id, int64_t now_ms)
{
    struct session *session = session_of(liveness, broker_id);

    if (session != NULL && session->heard_ms > now_ms - liveness->session_ms / 2)
        session->heard_ms = now_ms - liveness->session_ms / 2;
}

void meta_liveness_bury(struct meta_liveness *liveness, int32_t broker_id, int64_t since_ms,
                        int64_t now_ms)
{
    struct session *session = session_of(liveness, broker_id);

    if (session != NULL && session->heard_ms < since_ms)
        session->heard_ms = now_ms - liveness->session_ms - 1;
}

void meta_liveness_forget(struct meta_liveness *liveness, int32_t broker_id)
{
    mem_free(map_u64_remove(&liveness->sessions, (uint32_t)broker_id));
}

/* When the session of an unfenced broker ends; one that was never heard of has none. */
static int64_t end_of(const struct meta_liveness *liveness, const struct meta_broker *broker)
{
    const struct session *session = session_of(liveness, broker->id);

    return session == NULL ? INT64_MIN : session->heard_ms + liveness->session_ms;
}

bool meta_liveness_is_heard(const struct meta_liveness *liveness, int32_t broker_id, int64_t now_ms)
{
    const struct session *session = session_of(liveness, broker_id);

    return session != NULL && session->heard_ms + liveness->session_ms >= now_ms;
}

bool meta_liveness_has_session(const struct meta_liveness *liveness, const struct meta_image *image,
                               int32_t broker_id, int64_t now_ms)
{
    const struct meta_broker *broker = meta_image_broker(image, broker_id);

    return broker != NULL && !broker->is_fenced && end_of(liveness, broker) >= now_ms;
}

/* The unfenced broker whose session ends first; NULL: none. */
static const struct meta_broker *first_to_end(const struct meta_liveness *liveness,
                                              const struct meta_image *image)
{
    const struct meta_broker *first = NULL;

    for (size_t i = 0; i < meta_image_broker_count(image); i++) {
        const struct meta_broker *broker = meta_image_broker_at(image, i);

        if (!broker->is_fenced &&
            (first == NULL || end_of(liveness, broker) < end_of(liveness, first)))
            first = broker;
    }
    return first;
}

int32_t meta_liveness_expired(const struct meta_liveness *liveness, const struct meta_image *image,
                              int64_t now_ms)
{
    const struct meta_broker *first = first_to_end(liveness, image);

    return first != NULL && end_of(liveness, first) < now_ms ? first->id : -1;
}

int64_t meta_liveness_deadline(const struct meta_liveness *liveness, const struct meta_image *image)
{
    const struct meta_broker *first = first_to_end(liveness, image);

    return first == NULL ? INT64_MAX : end_of(liveness, first);
}

bool meta_liveness_may_stop(struct meta_liveness *liveness, const struct meta_image *image,
                            int32_t broker_id, int64_t offset)
{
    struct session *stopping = session_of(liveness, broker_id);

    if (stopping == NULL)
        return true;
    if (stopping->stop_offset < 0)
        stopping->stop_offset = offset;
    for (size_t i = 0; i < meta_image_broker_count(image); i++) {
        const struct meta_broker *broker = meta_image_broker_at(image, i);
        const struct session *session = session_of(liveness, broker->id);

        if (broker->id != broker_id && meta_broker_is_active(broker) && session != NULL &&
            session->offset < stopping->stop_offset)
            return false;
    }
    return true;
}
