#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "meta/image.h"

/*
 * Survey: may a replica that the controller made leader lead already? The pure half; time comes in.
 *
 * A log that was opened may lack records that were acknowledged: recovery cut them behind a flipped
 * bit, the disk lost its end, or an old image of it was put back. The metadata know nothing of
 * that. So before a replica leads for the first time since its log was opened, it asks the others
 * what they have. The most complete log wins, as in an election of Raft (paper, section 5.4.1): the
 * larger last epoch, then the larger end. What is missing here is copied first, from whoever has
 * it.
 *
 *   ask --all answered, or enough and time is up--> lead
 *    ^ \--somebody has more--> copy --its end is reached--> ask
 *
 * Invariant: a replica that answered lately and has more than we is copied before we lead, unless
 * copying has made no progress for SURVEY_LOSS_MS.
 */
enum {
    SURVEY_ALONE_MS = 1000,     /* wait for replicas that were not in sync */
    SURVEY_MOST_MS = 3000,      /* wait for the last ones when one that was in sync has answered */
    SURVEY_FEW_MS = 6000,       /* wait for those that were in sync, when none of them answers */
    SURVEY_LOSS_MS = 60 * 1000, /* the same when our own log is known to have lost records */
    SURVEY_FRESH_MS = 3000,     /* an answer counts for this long */
};

/* How complete a log is: the epoch of its last batch, -1 without one, and its synced end. */
struct survey_log {
    int32_t epoch;
    int64_t end;
};

struct survey_member {
    int32_t id;
    bool is_eligible; /* it may have acknowledged what we lack */
    int64_t spent_ms; /* when it last did not give what it has; INT64_MIN: never */
    int64_t heard_ms; /* INT64_MIN: never */
    struct survey_log log;
};

struct survey {
    int32_t leader_epoch; /* that we are to lead in */
    int64_t began_ms;
    int64_t stalled_ms; /* since when nothing is copied, though there is more; INT64_MAX: it is */
    int32_t count;
    struct survey_member members[META_REPLICAS_MAX];
};

/* What the metadata say of the partition; sets as in struct meta_partition. */
struct survey_state {
    int32_t self;
    int32_t leader_epoch;
    struct meta_ids replicas;
    struct meta_ids isr;
    struct meta_ids eligible;
};

void survey_begin(struct survey *s, const struct survey_state *state, int64_t now_ms);

/* Newer metadata. Answers of another leader epoch are forgotten. */
void survey_apply(struct survey *s, const struct survey_state *state);

/* A replica said what it has. Ignored when it is none. */
void survey_answered(struct survey *s, int32_t id, const struct survey_log *log, int64_t now_ms);

/*
 * We copy from that replica, and it gives no more, though it has: it is slow, or its log is damaged
 * there. Others are tried before it.
 */
void survey_spent(struct survey *s, int32_t id, int64_t now_ms);

/* Copying has moved our end. */
void survey_moved(struct survey *s);

enum survey_verdict {
    SURVEY_ASK,  /* go on asking */
    SURVEY_COPY, /* from *id_out, which has more */
    SURVEY_LEAD,
};

/* `has_lost`: recovery found that our own log had lost records. */
enum survey_verdict survey_decide(const struct survey *s, const struct survey_log *own,
                                  bool has_lost, int64_t now_ms, int32_t *id_out);

/* Have all others answered? Then *end_out is the largest of their ends. */
bool survey_is_complete(const struct survey *s, int64_t now_ms, int64_t *end_out);
