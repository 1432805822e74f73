#include "diagnosis/troubles.h"

#include <stdio.h>

#include "wire/trouble.h"

enum { NAMED_MAX = 3, NAMES_BYTES_MAX = 1024 };

static const struct {
    enum wire_trouble bit;
    const char *text; /* behind the names of partitions */
    const char *advice;
} KINDS[DIAGNOSIS_TROUBLES] = {
    [DIAGNOSIS_TROUBLE_FEW_IN_SYNC] =
        {WIRE_TROUBLE_FEW_IN_SYNC,
         "acks=all is refused, since fewer replicas are in sync than "
         "min.insync.replicas",
         "start the brokers that are down (dlog cluster brokers), or have "
         "others take their replicas: dlog cluster spread --without ID"},
    [DIAGNOSIS_TROUBLE_NOT_LEADING] =
        {WIRE_TROUBLE_NOT_LEADING,
         "the leader takes no requests until it reaches the other replicas, "
         "which may have records that it lacks",
         "start the brokers that hold them: dlog topic describe shows "
         "which"},
    [DIAGNOSIS_TROUBLE_HELD_UP] =
        {WIRE_TROUBLE_HELD_UP,
         "readers of committed records wait for a transaction that nobody ends",
         "dlog txn list --longer-than 900 shows it, dlog txn abort ID ends it"},
    [DIAGNOSIS_TROUBLE_DAMAGED] =
        {WIRE_TROUBLE_DAMAGED, "some records are damaged, and who reads them gets an error",
         "with replicas it is repaired by itself; else dlog log verify says "
         "how much it is, and dlog log repair mends it from a copy"},
    [DIAGNOSIS_TROUBLE_COORDINATOR] =
        {WIRE_TROUBLE_COORDINATOR,
         "groups or transactions there get no answer from their coordinator",
         "coordinator_failed in the log of its leader says why; dlog topic "
         "describe shows who that is. It tries again by itself"},
    [DIAGNOSIS_TROUBLE_ENDING_LATE] =
        {WIRE_TROUBLE_ENDING_LATE,
         "a transaction has ended, and not every partition could be told: "
         "there readers of committed records wait",
         "dlog txn list --state PrepareCommit --state PrepareAbort shows "
         "it, dlog txn describe ID its partitions: start their leaders"},
};

void diagnosis_troubles_init(struct diagnosis_troubles *troubles)
{
    for (int i = 0; i < DIAGNOSIS_TROUBLES; i++) {
        troubles->of[i].count = 0;
        buf_init(&troubles->of[i].names, NAMES_BYTES_MAX);
    }
}

void diagnosis_troubles_release(struct diagnosis_troubles *troubles)
{
    for (int i = 0; i < DIAGNOSIS_TROUBLES; i++)
        buf_release(&troubles->of[i].names);
}

void diagnosis_troubles_add(struct diagnosis_troubles *troubles, struct slice topic,
                            int32_t partition, int32_t bits)
{
    for (int i = 0; i < DIAGNOSIS_TROUBLES; i++) {
        enum err e = E_OK;

        if ((bits & (int32_t)KINDS[i].bit) == 0)
            continue;
        if (troubles->of[i].count++ < NAMED_MAX)
            e = buf_printf(&troubles->of[i].names, "%s%.*s:%d",
                           troubles->of[i].count > 1 ? ", " : "", (int)topic.size,
                           (const char *)topic.at, (int)partition);
        (void)e; /* out of memory: the count still tells */
    }
}

bool diagnosis_troubles_say(const struct diagnosis_troubles *troubles,
                            enum diagnosis_trouble trouble, struct diagnosis_trouble_said *said_out)
{
    const struct buf *names = &troubles->of[trouble].names;
    int64_t more = troubles->of[trouble].count - NAMED_MAX;
    char rest[64] = "";

    if (troubles->of[trouble].count == 0)
        return false;
    if (more > 0)
        snprintf(rest, sizeof(rest), " and %lld more", (long long)more);
    snprintf(said_out->text, sizeof(said_out->text), "%.*s%s: %s", (int)names->size,
             (const char *)names->at, rest, KINDS[trouble].text);
    said_out->advice = KINDS[trouble].advice;
    return true;
}
