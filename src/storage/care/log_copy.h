#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "storage/care/log_repair.h"
#include "storage/care/log_view.h"

/*
 * Copy: another copy of a log, only looked at, as the source of a repair.
 *
 * Thread: one. Lifetime: within that of its view.
 */
struct log_copy {
    const struct log_view *view;
    struct log_walk walk;
    struct log_walk_item item; /* the next one, when has_item */
    bool is_walking;
    bool has_item;
};

void log_copy_init(struct log_copy *copy, const struct log_view *view);
void log_copy_release(struct log_copy *copy);

/* Asked for rising offsets it walks over the copy once. `pack` is libdlog's default. */
struct log_repair_source log_copy_source(struct log_copy *copy);
