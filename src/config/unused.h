#pragma once

#include "base/err.h"
#include "base/report.h"
#include "base/slice.h"
#include "config/table.h"

/*
 * Config_unused: settings that Kafka has or had and dlogd does not use, and what comes of that.
 * Constant; any thread.
 */
enum config_use {
    CONFIG_TUNES,    /* only Kafka itself, or means nothing while another unused one is off */
    CONFIG_GONE,     /* from Kafka, too */
    CONFIG_PROMISES, /* data, safety or limits, which dlogd does not give */
    CONFIG_UNKNOWN,  /* to Kafka, too; an error unless config_tolerate_unknown */
    CONFIG_USE_COUNT,
};

struct config_unused {
    const char *name; /* one that ends in '.' stands for all that begin so */
    enum config_use use;
    unsigned scope; /* CONFIG_BROKER or CONFIG_TOPIC; with CONFIG_DYNAMIC clients may set it */
    enum config_type type; /* of one that clients may set */
    const char *off;       /* a value that promises nothing, like the empty one; NULL: none */
    const char *text;      /* of a promise: what is missing; else what to use now, or NULL */
};

/* `scope`: CONFIG_BROKER or CONFIG_TOPIC. NULL: Kafka does not know it either. */
const struct config_unused *config_unused_find(struct slice name, enum config_scope scope);

/* With this value, does it promise what dlogd does not give? */
bool config_unused_promises(const struct config_unused *unused, struct slice value);

/*
 * May a client set it?
 *
 *   E_INVAL   not a value of the type, or a promise; the report says which
 *   E_DENIED  it cannot change while the broker runs
 *   E_TOO_BIG, E_NOMEM  as config_value_parse
 */
NODISCARD enum err config_unused_check(const struct config_unused *unused, struct slice name,
                                       struct slice value, struct report *report);
