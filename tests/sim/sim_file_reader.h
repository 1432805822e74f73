#pragma once

#include "sim_broker_check.h"

/*
 * File reader: a program on a broker's machine that follows the partitions t0-0, t1-0, ... through
 * their files (storage/care/log_tail.h). What it gets counts as served, as a consumer's records
 * do: no later leader may lack it.
 */
struct file_reader {
    struct check *check;
    int topic_count;
    bool is_disk_damaged; /* then errors are expected, and it begins again */
    int64_t offsets[CHECK_TOPICS];
    struct file_reader_run *run; /* in the machine's memory */
};

/* On the machine; it reads from the start. */
void file_reader_start(struct file_reader *reader, struct os *os);
void file_reader_stop(struct file_reader *reader);
