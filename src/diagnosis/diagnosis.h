#pragma once

#include <stdbool.h>
#include <stdint.h>

#include "base/buf.h"
#include "base/jsonw.h"
#include "base/vec.h"
#include "diagnosis/quorum.h"
#include "diagnosis/troubles.h"

struct wire_describe_cluster_response;
struct wire_describe_log_dirs_response;
struct wire_metadata_response;

/*
 * Diagnosis: what is wrong with a cluster and what to do about it, from the answers of its nodes.
 * Pure: dlog cluster status and the console each ask in their own way.
 */
struct diagnosis_broker {
    const struct wire_describe_log_dirs_response *says; /* NULL: it does not answer */
    const char *why_silent;
};

struct diagnosis_facts {
    const struct wire_describe_cluster_response *cluster; /* with the fenced brokers */
    const struct diagnosis_broker *brokers;               /* one for each of them */
    const struct wire_metadata_response *metadata;        /* of all topics */
    bool has_quorum;                                      /* DescribeQuorum is served */
    struct diagnosis_quorum quorum;

    /* Does a controller that is no broker listen there? NULL: it is taken to. */
    bool (*reaches)(struct slice host, int32_t port);
};

enum { DIAGNOSIS_NO_CONTROLLER = -1, DIAGNOSIS_TEXT_SIZE = 1024 };

/* `what` quotes paths and names as nodes told them: a terminal needs them escaped. */
struct diagnosis_problem {
    char what[DIAGNOSIS_TEXT_SIZE];
    const char *advice;
};

struct diagnosis {
    const struct diagnosis_facts *facts; /* borrowed */
    bool is_well;
    struct vec problems; /* of struct diagnosis_problem */
    struct buf receipts; /* what was lost, a line each: past, but good to know */
    int32_t controller;
    int32_t voters;
    int32_t voters_silent;
    int64_t partitions;
    int64_t offline;
    int64_t under_replicated;
    int64_t fenced;
    int64_t unreachable;
    int64_t full;       /* disks past 80 %, or where producers are slowed */
    int64_t refusing;   /* of them, those that take no records */
    int64_t hanging;    /* directories where no write finishes */
    int64_t clocks_off; /* brokers whose clock differs from the others' */
    int64_t silent;     /* brokers that do not say how they are */
    int64_t refusals;   /* errors that clients go on getting, by broker */
    int64_t failed_dirs;
    int64_t unopened; /* replicas whose log cannot be opened */
    int64_t waiting;  /* replicas whose log is yet to be opened */
    struct diagnosis_troubles troubles;
    int64_t lost; /* records, in unclean elections */
};

void diagnosis_init(struct diagnosis *d, const struct diagnosis_facts *facts);
void diagnosis_release(struct diagnosis *d);

/* One object: the numbers, "well" and "problems". */
void diagnosis_write(const struct diagnosis *d, struct jsonw *j);
