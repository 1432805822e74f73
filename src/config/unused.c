#include "config/unused.h"

#include <stddef.h>
#include <string.h>

#include "config/value.h"

/*
 * What is in Kafka 4.2, and what was before. Those of brokers:
 *
 *   T  only tunes Kafka, or means nothing while another one of these is off
 *   D  the same, and a client may set it
 *   S  the same for mechanisms and classes of SASL that dlogd does not have
 *   N  the same for what dlogd does not have; the text says what
 *   G  gone from Kafka, too
 *   P  promises data, safety or limits; PD: and a client might set it
 */
/* clang-format off */
#define B                        CONFIG_BROKER
#define T(name_)                 {name_, CONFIG_TUNES, B, CONFIG_STRING, NULL, NULL}
#define D(name_, type_)          {name_, CONFIG_TUNES, B | CONFIG_DYNAMIC, type_, NULL, NULL}
#define S(name_)                 {name_, CONFIG_TUNES, B, CONFIG_STRING, NULL, NO_SASL}
#define N(name_, text_)          {name_, CONFIG_TUNES, B, CONFIG_STRING, NULL, text_}
#define G(name_, text_)          {name_, CONFIG_GONE, B, CONFIG_STRING, NULL, text_}
#define P(name_, off_, text_)    {name_, CONFIG_PROMISES, B, CONFIG_STRING, off_, text_}
#define PD(name_, off_, type_, text_) \
    {name_, CONFIG_PROMISES, B | CONFIG_DYNAMIC, type_, off_, text_}
/* clang-format on */

#define ANY_COUNT      "2147483647"
#define ANY_NUMBER     "9223372036854775807"
#define NO_CALLBACK    "dlogd has no Java classes; quotas are those of kafka-configs.sh"
#define NO_METADATA    "the metadata log is in the first of log.dirs"
#define NO_OVERRIDES   "max.connections.per.ip counts for every address"
#define NO_POLICY      "dlogd has no Java classes, so no policy is asked"
#define NO_RATE        "it limits nothing: use the quota connection_creation_rate of addresses"
#define NO_REAUTH      "a login lasts as long as its connection"
#define NO_SASL        "logins are PLAIN and SCRAM, without Java classes"
#define NO_SHARES      "it tunes share groups, which dlogd does not have"
#define NO_STREAMS     "it tunes groups of the streams protocol, which dlogd does not have"
#define NO_TIERS       "there is no tiered storage: all records stay on the disks of log.dirs"
#define NO_TWO_PHASES  "there is no two-phase commit"
#define USE_ADVERTISED "use advertised.listeners=PLAINTEXT://host:port"
#define USE_LISTENERS  "use listeners=PLAINTEXT://host:port"
#define USE_QUOTAS     "it limits nothing: use kafka-configs.sh --entity-type clients"
#define USE_TIMES      "it limits nothing: use log.message.timestamp.before.max.ms, .after.max.ms"

static const struct config_unused OF_BROKERS[] = {
    T("add.partitions.to.txn.retry.backoff.max.ms"),
    T("add.partitions.to.txn.retry.backoff.ms"),
    G("advertised.host.name", USE_ADVERTISED),
    G("advertised.port", USE_ADVERTISED),
    P("alter.config.policy.class.name", NULL, NO_POLICY),
    T("alter.log.dirs.replication.quota.window.num"),
    T("alter.log.dirs.replication.quota.window.size.seconds"),
    G("auto.include.jmx.reporter", NULL),
    D("background.threads", CONFIG_INT),
    G("broker.id.generation.enable", NULL),
    G("brokerid", "use node.id"),
    P("client.quota.callback.class", NULL, NO_CALLBACK),
    D("config.providers", CONFIG_LIST),
    P("connections.max.reauth.ms", "0", NO_REAUTH),
    G("control.plane.listener.name", "use controller.listener.names"),
    T("controlled.shutdown.enable"),
    G("controlled.shutdown.max.retries", NULL),
    G("controlled.shutdown.retry.backoff.ms", NULL),
    G("controller.message.queue.size", NULL),
    T("controller.performance.always.log.threshold.ms"),
    T("controller.performance.sample.period.ms"),
    T("controller.quorum.append.linger.ms"),
    T("controller.quorum.election.backoff.max.ms"),
    T("controller.quorum.fetch.snapshot.max.bytes"),
    T("controller.quorum.retry.backoff.ms"),
    T("controller.quota.window.num"),
    T("controller.quota.window.size.seconds"),
    T("controller.socket.timeout.ms"),
    P("create.topic.policy.class.name", NULL, NO_POLICY),
    T("delegation.token.expiry.check.interval.ms"),
    T("delegation.token.expiry.time.ms"),
    T("delegation.token.master.key"),
    T("delegation.token.max.lifetime.ms"),
    T("delegation.token.secret.key"),
    T("delete.records.purgatory.purge.interval.requests"),
    T("early.start.listeners"),
    T("eligible.leader.replicas.enable"),
    G("enable.zookeeper", NULL),
    T("fetch.purgatory.purge.interval.requests"),
    T("group.coordinator.append.linger.ms"),
    T("group.coordinator.append.max.buffer.size"),
    T("group.coordinator.cached.buffer.max.bytes"),
    G("group.coordinator.new.enable", NULL),
    T("group.coordinator.rebalance.protocols"),
    T("group.coordinator.threads"),
    G("host.name", USE_LISTENERS),
    G("hostname", USE_LISTENERS),
    T("initial.broker.registration.timeout.ms"),
    G("inter.broker.protocol.version", "use kafka-features.sh"),
    T("kafka.metrics.polling.interval.secs"),
    T("kafka.metrics.reporters"),
    T("leader.imbalance.per.broker.percentage"),
    D("log.cleaner.io.buffer.load.factor", CONFIG_DOUBLE),
    D("log.cleaner.io.buffer.size", CONFIG_INT),
    G("log.cleanup.interval.mins", "use log.retention.check.interval.ms"),
    G("log.default.flush.interval.ms", "use log.flush.interval.ms"),
    G("log.default.flush.scheduler.interval.ms", "use log.flush.interval.ms"),
    G("log.delete.delay.ms", "use log.segment.delete.delay.ms"),
    T("log.dir.failure.timeout.ms"),
    G("log.file.size", "use log.segment.bytes"),
    G("log.flush.interval", "use log.flush.interval.messages"),
    G("log.flush.interval.ms.per.topic", "use flush.ms of the topic"),
    T("log.flush.offset.checkpoint.interval.ms"),
    T("log.flush.start.offset.checkpoint.interval.ms"),
    T("log.initial.task.delay.ms"),
    D("log.local.retention.bytes", CONFIG_LONG),
    D("log.local.retention.ms", CONFIG_LONG),
    G("log.message.downconversion.enable", NULL),
    G("log.message.format.version", NULL),
    P("log.message.timestamp.difference.max.ms", ANY_NUMBER, USE_TIMES),
    G("log.retention.bytes.per.topic", "use retention.bytes of the topic"),
    G("log.retention.hours.per.topic", "use retention.ms of the topic"),
    G("log.retention.size", "use log.retention.bytes"),
    G("log.roll.hours.per.topic", "use segment.ms of the topic"),
    G("log.segment.bytes.per.topic", "use segment.bytes of the topic"),
    PD("max.connection.creation.rate", ANY_COUNT, CONFIG_INT, NO_RATE),
    PD("max.connections.per.ip.overrides", NULL, CONFIG_STRING, NO_OVERRIDES),
    G("max.socket.request.bytes", "use socket.request.max.bytes"),
    P("metadata.log.dir", NULL, NO_METADATA),
    T("metadata.log.segment.bytes"),
    T("metadata.log.segment.min.bytes"),
    T("metadata.log.segment.ms"),
    T("metadata.max.idle.interval.ms"),
    T("metadata.max.retention.bytes"),
    T("metadata.max.retention.ms"),
    D("metric.reporters", CONFIG_LIST),
    T("metrics.num.samples"),
    T("metrics.recording.level"),
    T("metrics.sample.window.ms"),
    D("num.io.threads", CONFIG_INT),
    D("num.network.threads", CONFIG_INT),
    T("num.replica.alter.log.dirs.threads"),
    D("num.replica.fetchers", CONFIG_INT),
    G("num.threads", NULL),
    G("offsets.commit.required.acks", NULL),
    T("offsets.commit.timeout.ms"),
    T("offsets.load.buffer.size"),
    T("offsets.topic.compression.codec"),
    G("port", USE_LISTENERS),
    D("principal.builder.class", CONFIG_STRING),
    T("producer.id.expiration.check.interval.ms"),
    T("producer.purgatory.purge.interval.requests"),
    T("queued.max.requests"),
    P("quota.consumer.default", ANY_NUMBER, USE_QUOTAS),
    P("quota.producer.default", ANY_NUMBER, USE_QUOTAS),
    T("quota.window.num"),
    T("quota.window.size.seconds"),
    D("remote.fetch.max.wait.ms", CONFIG_INT),
    D("remote.list.offsets.request.timeout.ms", CONFIG_LONG),
    D("remote.log.index.file.cache.total.size.bytes", CONFIG_LONG),
    D("remote.log.manager.copier.thread.pool.size", CONFIG_INT),
    D("remote.log.manager.copy.max.bytes.per.second", CONFIG_LONG),
    D("remote.log.manager.expiration.thread.pool.size", CONFIG_INT),
    D("remote.log.manager.fetch.max.bytes.per.second", CONFIG_LONG),
    D("remote.log.manager.follower.thread.pool.size", CONFIG_INT),
    D("remote.log.reader.threads", CONFIG_INT),
    P("remote.log.storage.system.enable", "false", NO_TIERS),
    T("replica.fetch.min.bytes"),
    T("replica.high.watermark.checkpoint.interval.ms"),
    G("replica.lag.max.messages", "use replica.lag.time.max.ms"),
    T("replica.socket.receive.buffer.bytes"),
    T("replica.socket.timeout.ms"),
    T("replication.quota.window.num"),
    T("replication.quota.window.size.seconds"),
    T("request.timeout.ms"),
    G("reserved.broker.max.id", NULL),
    T("security.providers"),
    T("server.max.startup.time.ms"),
    T("socket.connection.setup.timeout.max.ms"),
    T("socket.connection.setup.timeout.ms"),
    T("socket.listen.backlog.size"),
    G("socket.receive.buffer", NULL),
    T("socket.receive.buffer.bytes"),
    G("socket.send.buffer", NULL),
    T("socket.send.buffer.bytes"),
    T("ssl.allow.dn.changes"),
    T("ssl.allow.san.changes"),
    T("ssl.engine.factory.class"),
    T("ssl.keymanager.algorithm"),
    T("ssl.provider"),
    T("ssl.secure.random.implementation"),
    T("ssl.trustmanager.algorithm"),
    T("telemetry.max.bytes"),
    G("topic.partition.count.map", NULL),
    T("transaction.abort.timed.out.transaction.cleanup.interval.ms"),
    D("transaction.partition.verification.enable", CONFIG_BOOL),
    T("transaction.state.log.load.buffer.size"),
    P("transaction.two.phase.commit.enable", "false", NO_TWO_PHASES),
    T("unclean.leader.election.interval.ms"),
    T("unstable.api.versions.enable"),
    T("unstable.feature.versions.enable"),
    /* All that begin so; the names above come first. */
    G("confluent.", NULL),
    N("group.share.", NO_SHARES),
    N("group.streams.", NO_STREAMS),
    T("internal.metadata."),
    G("kafka.csv.metrics.", "use http.listeners"),
    S("listener.name."),
    G("password.encoder.", NULL),
    T("remote.log."),
    T("rlmm.config."),
    T("rsm.config."),
    S("sasl."),
    N("share.", NO_SHARES),
    G("zk.", NULL),
    G("zookeeper.", "use controller.quorum.voters"),
};

/* Those of topics: a client may set each of them. */
/* clang-format off */
#define TOPIC(name_, use_, type_, off_, text_) \
    {name_, use_, CONFIG_TOPIC | CONFIG_DYNAMIC, type_, off_, text_}
/* clang-format on */

static const struct config_unused OF_TOPICS[] = {
    TOPIC("local.retention.bytes", CONFIG_TUNES, CONFIG_LONG, NULL, NULL),
    TOPIC("local.retention.ms", CONFIG_TUNES, CONFIG_LONG, NULL, NULL),
    TOPIC("message.downconversion.enable", CONFIG_GONE, CONFIG_BOOL, NULL, NULL),
    TOPIC("message.format.version", CONFIG_GONE, CONFIG_STRING, NULL, NULL),
    TOPIC("message.timestamp.difference.max.ms", CONFIG_PROMISES, CONFIG_LONG, ANY_NUMBER,
          "it limits nothing: use message.timestamp.before.max.ms, .after.max.ms"),
    TOPIC("remote.log.copy.disable", CONFIG_TUNES, CONFIG_BOOL, NULL, NULL),
    TOPIC("remote.log.delete.on.disable", CONFIG_TUNES, CONFIG_BOOL, NULL, NULL),
    TOPIC("remote.storage.enable", CONFIG_PROMISES, CONFIG_BOOL, "false", NO_TIERS),
};

/* listener.name.NAME.max.connections and its like. */
static const struct config_unused LISTENER_LIMIT = {
    "listener.name.", CONFIG_PROMISES, CONFIG_BROKER,
    CONFIG_STRING,    ANY_COUNT,       "no listener has a limit of its own: use max.connections"};

static bool is_listener_limit(struct slice name)
{
    static const char *const LIMITS[] = {".max.connections", ".max.connection.creation.rate"};
    size_t front = strlen(LISTENER_LIMIT.name);

    for (size_t i = 0; i < sizeof(LIMITS) / sizeof(LIMITS[0]); i++) {
        size_t size = strlen(LIMITS[i]);

        if (name.size > front + size && memcmp(name.at, LISTENER_LIMIT.name, front) == 0 &&
            memcmp(name.at + name.size - size, LIMITS[i], size) == 0)
            return true;
    }
    return false;
}

static const struct config_unused *find(const struct config_unused *table, size_t count,
                                        struct slice name)
{
    for (size_t i = 0; i < count; i++) {
        struct slice known = slice_of_text(table[i].name);
        struct slice front = name;

        if (known.at[known.size - 1] == '.' && name.size > known.size)
            front.size = known.size;
        if (slice_equal(front, known))
            return &table[i];
    }
    return NULL;
}

const struct config_unused *config_unused_find(struct slice name, enum config_scope scope)
{
    const struct config_unused *found =
        find(OF_TOPICS, sizeof(OF_TOPICS) / sizeof(OF_TOPICS[0]), name);

    if (found != NULL || scope != CONFIG_BROKER) /* in the file of a broker they do no harm */
        return scope == CONFIG_BROKER || scope == CONFIG_TOPIC ? found : NULL;
    if (is_listener_limit(name))
        return &LISTENER_LIMIT;
    return find(OF_BROKERS, sizeof(OF_BROKERS) / sizeof(OF_BROKERS[0]), name);
}

/* In whatever case: "False" is false. */
static bool is_off(const struct config_unused *unused, struct slice value)
{
    return value.size == 0 || (unused->off != NULL && config_is_word(value, unused->off));
}

bool config_unused_promises(const struct config_unused *unused, struct slice value)
{
    return unused->use == CONFIG_PROMISES && !is_off(unused, config_trim(value));
}

enum err config_unused_check(const struct config_unused *unused, struct slice name,
                             struct slice value, struct report *report)
{
    char shown[CONFIG_SHOW_SIZE];
    struct config_entry entry = {
        .name = shown,
        .type = unused->type,
        .min = unused->type == CONFIG_INT ? INT32_MIN : INT64_MIN,
        .max = unused->type == CONFIG_INT ? INT32_MAX : INT64_MAX,
    };
    enum err e;

    config_show(name, shown);
    e = config_value_parse(&entry, value, NULL, report);
    if (e != E_OK)
        return e;
    if (config_unused_promises(unused, value)) {
        report_set(report, "setting %s: %s", shown, unused->text);
        return E_INVAL;
    }
    if (unused->use != CONFIG_TUNES || (unused->scope & CONFIG_DYNAMIC) != 0)
        return E_OK;
    report_set(report, "setting %s cannot change while the broker runs", shown);
    if (unused->text != NULL)
        report_append(report, "; %s", unused->text);
    return E_DENIED;
}
