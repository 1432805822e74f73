#include "replica/survey.h"

static struct survey_member *find(struct survey *s, int32_t id)
{
    for (int32_t i = 0; i < s->count; i++) {
        if (s->members[i].id == id)
            return &s->members[i];
    }
    return NULL;
}

static void note_members(struct survey *s, const struct survey_state *state)
{
    const struct survey before = *s;

    s->count = 0;
    for (int32_t i = 0; i < state->replicas.count; i++) {
        int32_t id = state->replicas.at[i];
        struct survey_member *member = &s->members[s->count];

        if (id == state->self)
            continue;
        *member = (struct survey_member){.id = id, .spent_ms = INT64_MIN, .heard_ms = INT64_MIN};
        for (int32_t k = 0; k < before.count; k++) {
            if (before.members[k].id == id && before.leader_epoch == state->leader_epoch)
                *member = before.members[k];
        }
        member->is_eligible = meta_ids_have(state->isr, id) || meta_ids_have(state->eligible, id);
        s->count++;
    }
    s->leader_epoch = state->leader_epoch;
}

void survey_begin(struct survey *s, const struct survey_state *state, int64_t now_ms)
{
    *s = (struct survey){
        .leader_epoch = state->leader_epoch, .began_ms = now_ms, .stalled_ms = INT64_MAX};
    note_members(s, state);
}

void survey_apply(struct survey *s, const struct survey_state *state)
{
    note_members(s, state);
}

void survey_answered(struct survey *s, int32_t id, const struct survey_log *log, int64_t now_ms)
{
    struct survey_member *member = find(s, id);

    if (member == NULL)
        return;
    member->log = *log;
    member->heard_ms = now_ms;
}

void survey_spent(struct survey *s, int32_t id, int64_t now_ms)
{
    struct survey_member *member = find(s, id);

    if (member != NULL)
        member->spent_ms = now_ms;
    if (now_ms < s->stalled_ms)
        s->stalled_ms = now_ms;
}

void survey_moved(struct survey *s)
{
    s->stalled_ms = INT64_MAX;
}

/*
 * A log without a batch says no epoch: then the ends tell alone. Both may be empty behind what
 * retention took.
 */
static bool has_more(const struct survey_log *a, const struct survey_log *b)
{
    if (a->epoch != b->epoch && a->epoch >= 0 && b->epoch >= 0)
        return a->epoch > b->epoch;
    return a->end > b->end;
}

static bool is_missing(const struct survey_member *member, int64_t now_ms)
{
    return member->heard_ms == INT64_MIN || now_ms - member->heard_ms > SURVEY_FRESH_MS;
}

/* How long to wait for those that are missing. */
static int64_t patience_ms(const struct survey *s, bool has_lost, int64_t now_ms)
{
    int32_t answered = 0, eligible = 0;
    bool is_alone = true;

    for (int32_t i = 0; i < s->count; i++) {
        const struct survey_member *member = &s->members[i];
        bool has_answered = !is_missing(member, now_ms);

        answered += has_answered;
        eligible += has_answered && member->is_eligible;
        is_alone = is_alone && (has_answered || !member->is_eligible);
    }
    if (answered == s->count)
        return 0;
    if (eligible > 0)
        return SURVEY_MOST_MS;
    if (has_lost)
        return SURVEY_LOSS_MS;
    return is_alone ? SURVEY_ALONE_MS : SURVEY_FEW_MS;
}

enum survey_verdict survey_decide(const struct survey *s, const struct survey_log *own,
                                  bool has_lost, int64_t now_ms, int32_t *id_out)
{
    bool gives_up = s->stalled_ms <= now_ms - SURVEY_LOSS_MS;
    const struct survey_member *best = NULL;

    for (int32_t i = 0; i < s->count; i++) {
        const struct survey_member *member = &s->members[i];

        if (is_missing(member, now_ms) || !has_more(&member->log, own) ||
            (gives_up && member->spent_ms != INT64_MIN))
            continue;
        if (best == NULL || member->spent_ms < best->spent_ms ||
            (member->spent_ms == best->spent_ms && has_more(&member->log, &best->log)))
            best = member;
    }
    if (best != NULL) {
        *id_out = best->id;
        return SURVEY_COPY;
    }
    return now_ms - s->began_ms >= patience_ms(s, has_lost, now_ms) ? SURVEY_LEAD : SURVEY_ASK;
}

bool survey_is_complete(const struct survey *s, int64_t now_ms, int64_t *end_out)
{
    int64_t end = 0;

    for (int32_t i = 0; i < s->count; i++) {
        if (is_missing(&s->members[i], now_ms))
            return false;
        end = s->members[i].log.end > end ? s->members[i].log.end : end;
    }
    *end_out = end;
    return true;
}
