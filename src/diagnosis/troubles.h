#pragma once

#include <stddef.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/slice.h"

/*
 * Troubles: partitions whose leaders refuse clients that do nothing wrong, as brokers tell of them
 * (wire/trouble.h), in one line for each reason.
 */
enum diagnosis_trouble {
    DIAGNOSIS_TROUBLE_FEW_IN_SYNC,
    DIAGNOSIS_TROUBLE_NOT_LEADING,
    DIAGNOSIS_TROUBLE_HELD_UP,
    DIAGNOSIS_TROUBLE_DAMAGED,
    DIAGNOSIS_TROUBLE_COORDINATOR,
    DIAGNOSIS_TROUBLE_ENDING_LATE,
    DIAGNOSIS_TROUBLES,
};

struct diagnosis_troubles {
    struct {
        int64_t count;
        struct buf names; /* of the first partitions */
    } of[DIAGNOSIS_TROUBLES];
};

void diagnosis_troubles_init(struct diagnosis_troubles *troubles);
void diagnosis_troubles_release(struct diagnosis_troubles *troubles);

/* `bits` are of enum wire_trouble; those of a later version are left out. */
void diagnosis_troubles_add(struct diagnosis_troubles *troubles, struct slice topic,
                            int32_t partition, int32_t bits);

/* What is wrong, and what to do; both static or in `text`. False: no partition has that. */
struct diagnosis_trouble_said {
    char text[1024];
    const char *advice;
};
bool diagnosis_troubles_say(const struct diagnosis_troubles *troubles,
                            enum diagnosis_trouble trouble,
                            struct diagnosis_trouble_said *said_out);
