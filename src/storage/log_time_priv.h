#pragma once

#include "segment/frame.h"
#include "storage/log_priv.h"

/* Answer the query from one segment, whose file and indexes are open. E_CORRUPT, E_IO, E_NOMEM */
NODISCARD enum err log_time_search(struct segment *s, struct frame_query *query);
