#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/err.h"
#include "base/map.h"
#include "meta/image.h"

/*
 * Liveness: when the active controller last heard of each broker, and how far their metadata are.
 * Soft state: it is in no record, and a controller that becomes active begins anew: it doubts
 * everybody. Whether a broker is fenced is in the image, and only there.
 *
 * Owner: the host of the controller; its thread. Time comes in, in ms of a clock that never goes
 * back.
 */
struct meta_liveness {
    struct map_u64 sessions; /* key: broker id */
    int64_t session_ms;      /* broker.session.timeout.ms */
};

void meta_liveness_init(struct meta_liveness *liveness, int64_t session_ms, uint64_t seed);
void meta_liveness_release(struct meta_liveness *liveness);

/*
 * We are the active controller from now on. All brokers are in doubt: whoever lives makes itself
 * known at once, and who fell with the controller before should not lead for long. E_NOMEM.
 */
NODISCARD enum err meta_liveness_start(struct meta_liveness *liveness,
                                       const struct meta_image *image, int64_t now_ms);

/* The broker lives, and has applied the metadata up to `offset`; -1: not told. E_NOMEM. */
NODISCARD enum err meta_liveness_hear(struct meta_liveness *liveness, int32_t broker_id,
                                      int64_t offset, int64_t now_ms);

/* Is its disk full, as it says itself? Then it can copy nothing, and gets into no ISR. */
void meta_liveness_set_full(struct meta_liveness *liveness, int32_t broker_id, bool is_full);
bool meta_liveness_is_full(const struct meta_liveness *liveness, int32_t broker_id);

/* What the broker's wall clock says now. */
void meta_liveness_set_clock(struct meta_liveness *liveness, int32_t broker_id, int64_t wall_ms,
                             int64_t now_ms);

/*
 * The time by the clocks of most brokers that were heard in time: their median, twice, or of an
 * even number the two in the middle. False: fewer than two have told.
 */
bool meta_liveness_time(const struct meta_liveness *liveness, int64_t now_ms, int64_t *early_out,
                        int64_t *late_out);

/* Something speaks against the broker: it has half a session to prove that it lives. */
void meta_liveness_doubt(struct meta_liveness *liveness, int32_t broker_id, int64_t now_ms);

/* It is dead: its session is over, unless it was heard since then. */
void meta_liveness_bury(struct meta_liveness *liveness, int32_t broker_id, int64_t since_ms,
                        int64_t now_ms);

/* Another incarnation begins, or nobody of that id is there any more. */
void meta_liveness_forget(struct meta_liveness *liveness, int32_t broker_id);

/* Did it register, or was it heard, within a session's time? Fenced or not. */
bool meta_liveness_is_heard(const struct meta_liveness *liveness, int32_t broker_id,
                            int64_t now_ms);

/* Is it unfenced, and was it heard in time? */
bool meta_liveness_has_session(const struct meta_liveness *liveness, const struct meta_image *image,
                               int32_t broker_id, int64_t now_ms);

/* An unfenced broker whose session is over, the one silent for longest first; -1: none. */
int32_t meta_liveness_expired(const struct meta_liveness *liveness, const struct meta_image *image,
                              int64_t now_ms);

/* When the next session is over; INT64_MAX: never. */
int64_t meta_liveness_deadline(const struct meta_liveness *liveness,
                               const struct meta_image *image);

/*
 * A broker that wants to stop may when every active one knows who leads in its place: has applied
 * the metadata up to `offset`. The first call sets that offset.
 */
bool meta_liveness_may_stop(struct meta_liveness *liveness, const struct meta_image *image,
                            int32_t broker_id, int64_t offset);
