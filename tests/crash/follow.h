#pragma once

#include "model.h"
#include "os/machine.h"

/*
 * Follower: a reader in another process (storage/care/log_tail.h), held against the model.
 *
 *   1. it gives the frames of the model, in order, and passes over none
 *   2. it reports records as gone only below the start, and as taken back only after a truncate
 *   3. it does not go on from a frame that a truncate has removed
 *
 * The trial checks the rest: that no crash loses what a durable follower gave.
 */
struct follower {
    struct os os;
    struct log_tail *tail; /* NULL: the log is not there yet */
    bool sees_written;
    int64_t offset;    /* the next to read */
    int64_t given_end; /* of what it gave and no truncate has touched since */
    int32_t given_epoch;
    bool is_slow;     /* it does not read after every change */
    bool may_be_cut;  /* a truncate below `offset` has begun */
    bool loses_given; /* below `given_end` */
    bool is_cut;      /* and has ended */
};

void follower_init(struct follower *f, struct disk *disk, bool sees_written);
void follower_release(struct follower *f);

/* For one that does not read now: a truncate may be running. */
void follower_note(struct follower *f, const struct model *m);

/* Read all that there is. False: it broke a promise, which `text` tells. */
bool follower_read(struct follower *f, const struct model *m, char text[200]);
