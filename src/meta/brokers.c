#include "base/writer.h"
#include "meta/control_priv.h"
#include "meta/level_priv.h"
#include "meta/liveness.h"
#include "meta/plan_priv.h"
#include "meta/policy.h"
#include "wire/broker_heartbeat.h"
#include "wire/broker_registration_change_record.h"
#include "wire/metadata_record.h"
#include "wire/unregister_broker.h"
#include "wire/unregister_broker_record.h"

/*
 * The life of a broker, as the active controller sees it:
 *
 *     registered            fenced: keeps its replicas, leads nothing, is in no ISR
 *      | has applied its own registration
 *     unfenced <----------+ leads and is in sync
 *      | wants to stop    |
 *     in controlled shutdown: leads nothing any more; waits until the others know that
 *      | they do
 *     fenced, and may stop
 *
 * From every state silence leads to fenced.
 */

/* How it is written: see BrokerRegistrationChangeRecord. */
enum { FENCE = 1, UNFENCE = -1, STOPPING = 1 };

static enum err add_change(struct meta_control *control,
                           const struct wire_broker_registration_change_record *m)
{
    enum { FIRST_WITH_DIRECTORIES = 2 };
    int16_t version = meta_has_directories(control->image) ? FIRST_WITH_DIRECTORIES : 1;
    struct writer w = writer_init(&control->records->bytes);

    meta_record_begin(&w, WIRE_METADATA_BROKER_REGISTRATION_CHANGE_RECORD, version);
    wire_broker_registration_change_record_encode(&w, version, m);
    return meta_record_end(control, &w);
}

enum err meta_add_fencing(struct meta_control *control, int32_t broker_id, int64_t epoch,
                          bool is_fenced)
{
    struct wire_broker_registration_change_record m;

    wire_broker_registration_change_record_init(&m);
    m.broker_id = broker_id;
    m.broker_epoch = epoch;
    m.fenced = is_fenced ? FENCE : UNFENCE;
    return add_change(control, &m);
}

/* Is the broker's replica of the partition among what departs? */
static bool is_departing(const struct meta_image *image, const struct meta_departure *departure,
                         const struct meta_partition *p)
{
    struct meta_ids replicas = meta_partition_ids(p, META_REPLICAS);

    if (departure->directory_count == 0)
        return true;
    for (int32_t i = 0; i < replicas.count; i++) {
        if (replicas.at[i] != departure->broker_id)
            continue;
        for (int32_t j = 0; j < departure->directory_count; j++) {
            if (uuid_equal(meta_partition_directory(image, p, i), departure->directories[j]))
                return true;
        }
    }
    return false;
}

/* Will the broker's replica be in a directory that it does not have any more? */
static bool is_homeless(const struct meta_image *image, const struct meta_departure *departure,
                        const struct meta_partition *p)
{
    const struct meta_broker back = {.log_dirs = departure->kept,
                                     .log_dir_count = departure->kept_count};
    struct meta_ids replicas = meta_partition_ids(p, META_REPLICAS);

    for (int32_t i = 0; departure->kept_count > 0 && i < replicas.count; i++) {
        if (replicas.at[i] == departure->broker_id)
            return !meta_broker_has_directory(&back, meta_partition_directory(image, p, i));
    }
    return false;
}

/* Can records be committed without it? */
static bool has_enough_others(const struct meta_control *control, const struct meta_topic *topic,
                              const struct meta_partition *p, int32_t id)
{
    struct meta_ids isr = meta_partition_ids(p, META_ISR);

    return isr.count - meta_ids_have(isr, id) >=
           meta_partition_min_isr(control->image, control->config, topic->name, p);
}

static enum err depart_from(struct meta_control *control, const struct meta_departure *departure,
                            const struct meta_topic *topic, int32_t index)
{
    const struct meta_partition *p = meta_topic_partition(topic, index);
    int32_t id = departure->broker_id;
    struct meta_plan plan;
    bool concerns, is_moved;

    if (p == NULL)
        return E_OK;
    is_moved = is_homeless(control->image, departure, p);
    concerns = is_moved || p->leader == id || meta_ids_have(meta_partition_ids(p, META_ISR), id) ||
               (departure->is_lost && meta_ids_have(meta_partition_ids(p, META_ELR), id));
    if (!concerns || !is_departing(control->image, departure, p) ||
        (departure->is_full && !has_enough_others(control, topic, p, id)))
        return E_OK;
    meta_plan_init(&plan, control, topic, index);
    meta_plan_remove(&plan, META_ISR, id);
    plan.leaving = id;
    plan.lost = departure->is_lost || is_moved ? id : -1;
    if (is_moved) {
        plan.moved = id;
        plan.directory =
            departure->kept_count == 1 ? departure->kept[0] : meta_directory_unassigned;
    }
    return meta_plan_add(&plan);
}

enum err meta_depart(struct meta_control *control, const struct meta_departure *departure)
{
    const struct meta_topic *topic;
    struct map_iter it = {0};
    enum err e = E_OK;

    while (e == E_OK &&
           (topic = meta_image_next_hosted(control->image, departure->broker_id, &it)) != NULL) {
        for (int32_t i = 0; i < topic->partition_count && e == E_OK; i++)
            e = depart_from(control, departure, topic, i);
    }
    return e;
}

static enum err fence(struct meta_control *control, const struct meta_broker *broker)
{
    struct meta_departure departure = {.broker_id = broker->id};
    enum err e = meta_depart(control, &departure);

    return e != E_OK ? e : meta_add_fencing(control, broker->id, broker->epoch, true);
}

/* And what nobody leads, it leads if it may. */
static enum err unfence(struct meta_control *control, const struct meta_broker *broker)
{
    const struct meta_topic *topic;
    struct map_iter it = {0};
    enum err e = meta_add_fencing(control, broker->id, broker->epoch, false);

    while (e == E_OK && (topic = meta_image_next_hosted(control->image, broker->id, &it)) != NULL) {
        for (int32_t i = 0; topic->tally.leaderless > 0 && i < topic->partition_count; i++) {
            const struct meta_partition *p = meta_topic_partition(topic, i);
            struct meta_plan plan;

            if (e != E_OK || p == NULL || p->leader != META_NO_LEADER)
                continue;
            meta_plan_init(&plan, control, topic, i);
            plan.coming = broker;
            e = meta_plan_add(&plan);
        }
    }
    return e;
}

/* Controlled shutdown: others lead at once, and the broker joins no ISR any more (KIP-841). */
static enum err relieve(struct meta_control *control, const struct meta_broker *broker)
{
    struct meta_departure departure = {.broker_id = broker->id};
    struct wire_broker_registration_change_record m;
    enum err e;

    wire_broker_registration_change_record_init(&m);
    m.broker_id = broker->id;
    m.broker_epoch = broker->epoch;
    m.in_controlled_shutdown = STOPPING;
    e = add_change(control, &m);
    return e != E_OK ? e : meta_depart(control, &departure);
}

/* Do all that matter know the metadata up to the end of this decision? */
static bool may_stop(struct meta_control *control, const struct meta_broker *broker, size_t before)
{
    int64_t end = control->next_offset + (int64_t)(meta_records_count(control->records) - before);

    return control->liveness == NULL ||
           meta_liveness_may_stop(control->liveness, control->image, broker->id, end - 1);
}

/*
 * A full disk: others lead, and commit without it, where there are enough of them. When the disks
 * of all get full, each partition keeps a leader that can be read from.
 */
static enum err spare(struct meta_control *control, const struct meta_broker *broker)
{
    const struct meta_departure departure = {.broker_id = broker->id, .is_full = true};

    return meta_depart(control, &departure);
}

/* The next state of an unfenced broker, and what the answer says. */
static enum err step_unfenced(struct meta_control *control, const struct meta_broker *broker,
                              const struct wire_broker_heartbeat_request *request,
                              struct wire_broker_heartbeat_response *response)
{
    size_t before = meta_records_count(control->records);
    enum err e;

    if (request->want_shut_down && !request->want_fence) {
        if (!broker->is_in_controlled_shutdown &&
            meta_image_load(control->image, broker->id).leaders > 0) {
            e = relieve(control, broker);
            may_stop(control, broker, before);
            return e;
        }
        if (broker->is_in_controlled_shutdown && !may_stop(control, broker, before))
            return E_OK;
    } else if (!request->want_fence) {
        return request->is_disk_full ? spare(control, broker) : E_OK;
    }
    response->is_fenced = true;
    response->should_shut_down = request->want_shut_down;
    return fence(control, broker);
}

static bool is_offline(const struct wire_broker_heartbeat_request *request, struct uuid directory)
{
    for (int32_t i = 0; i < request->offline_log_dirs_count; i++) {
        if (uuid_equal(directory, request->offline_log_dirs[i]))
            return true;
    }
    return false;
}

/* Is no directory left to it? */
static bool is_diskless(const struct meta_broker *broker,
                        const struct wire_broker_heartbeat_request *request)
{
    int32_t offline = 0;

    while (offline < broker->log_dir_count && is_offline(request, broker->log_dirs[offline]))
        offline++;
    return broker->log_dir_count > 0 && offline == broker->log_dir_count;
}

/*
 * Directories that are offline from now on (KIP-858): what was in them is led by others. A broker
 * without any directory is as good as gone.
 */
static enum err lose_directories(struct meta_control *control, const struct meta_broker *broker,
                                 const struct wire_broker_heartbeat_request *request,
                                 bool *has_lost_out)
{
    size_t count = (size_t)broker->log_dir_count + 1;
    struct uuid *lost = arena_alloc_array(control->arena, count, sizeof(*lost));
    struct uuid *left = arena_alloc_array(control->arena, count, sizeof(*left));
    struct meta_departure departure = {.broker_id = broker->id, .directories = lost};
    struct wire_broker_registration_change_record m;
    enum err e;

    if (lost == NULL || left == NULL)
        return E_NOMEM;
    wire_broker_registration_change_record_init(&m);
    m.broker_id = broker->id;
    m.broker_epoch = broker->epoch;
    m.log_dirs = left;
    for (int32_t i = 0; i < broker->log_dir_count; i++) {
        if (is_offline(request, broker->log_dirs[i]))
            lost[departure.directory_count++] = broker->log_dirs[i];
        else
            left[m.log_dirs_count++] = broker->log_dirs[i];
    }
    *has_lost_out = departure.directory_count > 0 && (m.log_dirs_count > 0 || !broker->is_fenced);
    if (!*has_lost_out)
        return E_OK;
    if (m.log_dirs_count == 0)
        return fence(control, broker);
    e = meta_depart(control, &departure);
    return e != E_OK ? e : add_change(control, &m);
}

static enum err note_edition(struct meta_control *control, const struct meta_broker *broker,
                             int64_t edition)
{
    struct wire_broker_registration_change_record m;

    wire_broker_registration_change_record_init(&m);
    m.broker_id = broker->id;
    m.broker_epoch = broker->epoch;
    m.disk_edition = edition;
    return add_change(control, &m);
}

/* One change at a time: what is wanted beside it is wanted still by the next heartbeat. */
static enum err step(struct meta_control *control, const struct meta_broker *broker,
                     const struct wire_broker_heartbeat_request *request,
                     struct wire_broker_heartbeat_response *response)
{
    bool has_lost = false;
    enum err e = lose_directories(control, broker, request, &has_lost);

    if (e != E_OK || has_lost)
        return e;
    if (request->disk_edition > broker->disk_edition)
        e = note_edition(control, broker, request->disk_edition);
    if (e != E_OK)
        return e;
    if (!broker->is_fenced)
        return step_unfenced(control, broker, request, response);
    response->should_shut_down = request->want_shut_down;
    /* Who wanted to stop does not come back but by registering again. */
    if (request->want_shut_down || request->want_fence || !response->is_caught_up ||
        broker->is_in_controlled_shutdown || is_diskless(broker, request))
        return E_OK;
    response->is_fenced = false;
    return unfence(control, broker);
}

/* Compare the clocks: the answer says what most of them have. */
static void compare_clocks(struct meta_control *control,
                           const struct wire_broker_heartbeat_request *request,
                           struct wire_broker_heartbeat_response *response)
{
    if (request->wall_clock_ms > 0)
        meta_liveness_set_clock(control->liveness, request->broker_id, request->wall_clock_ms,
                                control->now_ms);
    meta_liveness_time(control->liveness, control->now_ms, &response->wall_clock_ms,
                       &response->late_clock_ms);
}

enum err meta_heartbeat(struct meta_control *control,
                        const struct wire_broker_heartbeat_request *request,
                        struct wire_broker_heartbeat_response *response_out)
{
    const struct meta_broker *broker = meta_image_broker(control->image, request->broker_id);
    size_t before = meta_records_count(control->records);
    struct wire_broker_heartbeat_response response;
    enum err e = E_OK;

    wire_broker_heartbeat_response_init(&response);
    response.error_code =
        (int16_t)meta_check_epoch(control->image, request->broker_id, request->broker_epoch);
    if (response.error_code != WIRE_ERROR_NONE) {
        *response_out = response;
        return E_OK;
    }
    response.is_caught_up = request->current_metadata_offset >= broker->epoch;
    response.is_fenced = broker->is_fenced;
    if (control->liveness != NULL)
        e = meta_liveness_hear(control->liveness, broker->id, request->current_metadata_offset,
                               control->now_ms);
    if (control->liveness != NULL) {
        meta_liveness_set_full(control->liveness, broker->id, request->is_disk_full);
        compare_clocks(control, request, &response);
    }
    if (e == E_OK)
        e = step(control, broker, request, &response);
    if (e != E_OK)
        meta_records_cut(control->records, before);
    else
        *response_out = response;
    return e;
}

enum err meta_fence_expired(struct meta_control *control, int32_t *broker_id_out)
{
    size_t before = meta_records_count(control->records);
    int32_t id = meta_liveness_expired(control->liveness, control->image, control->now_ms);
    enum err e = id < 0 ? E_OK : fence(control, meta_image_broker(control->image, id));

    if (e != E_OK)
        meta_records_cut(control->records, before);
    else
        *broker_id_out = id;
    return e;
}

/* Is it up, and no other? */
static bool is_last(const struct meta_image *image, const struct meta_broker *broker)
{
    for (size_t i = 0; i < meta_image_broker_count(image); i++) {
        const struct meta_broker *other = meta_image_broker_at(image, i);

        if (other != broker && meta_broker_is_active(other))
            return false;
    }
    return meta_broker_is_active(broker);
}

enum err meta_unregister_broker(struct meta_control *control,
                                const struct wire_unregister_broker_request *request,
                                struct wire_unregister_broker_response *response_out)
{
    const struct meta_broker *broker = meta_image_broker(control->image, request->broker_id);
    struct meta_departure departure = {.broker_id = request->broker_id, .is_lost = true};
    size_t before = meta_records_count(control->records);
    struct wire_unregister_broker_record m;
    struct writer w;
    enum err e;

    wire_unregister_broker_response_init(response_out);
    if (broker == NULL || is_last(control->image, broker)) {
        struct meta_result result =
            broker == NULL
                ? meta_refuse(control, WIRE_ERROR_BROKER_ID_NOT_REGISTERED,
                              "Broker ID %d is not currently registered", (int)request->broker_id)
                : meta_refuse(
                      control, WIRE_ERROR_INVALID_REQUEST,
                      "Broker ID %d is the only one that is up: it serves all that there is",
                      (int)request->broker_id);

        response_out->error_code = (int16_t)result.error;
        response_out->error_message = slice_of_text(result.message);
        return E_OK;
    }
    e = meta_depart(control, &departure);
    if (e == E_OK) {
        m = (struct wire_unregister_broker_record){broker->id, broker->epoch};
        w = writer_init(&control->records->bytes);
        meta_record_begin(&w, WIRE_METADATA_UNREGISTER_BROKER_RECORD, 0);
        wire_unregister_broker_record_encode(&w, 0, &m);
        e = meta_record_end(control, &w);
    }
    if (e != E_OK)
        meta_records_cut(control->records, before);
    else if (control->liveness != NULL)
        meta_liveness_forget(control->liveness, request->broker_id);
    return e;
}
