#include "config/config.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/buf.h"
#include "base/mem.h"
#include "base/parse.h"
#include "config/config_priv.h"
#include "config/encoding.h"
#include "config/kafka_env.h"
#include "config/listener.h"
#include "config/notes.h"
#include "config/properties.h"
#include "config/scoped.h"
#include "config/unit.h"

enum { NAME_SIZE_MAX = 256, NUMBER_SIZE = 24 };

struct setting {
    struct config_value values[CONFIG_SOURCE_COUNT]; /* text NULL: not set there */
    enum config_source source;                       /* of the value that counts */
    struct config_value stand_in;                    /* counts when no source has one */
    char stand_in_text[NUMBER_SIZE];                 /* of a number */
};

struct config {
    struct setting settings[CONFIG_TOPIC_FIRST];
    struct config_scoped scoped;
    struct config_notes notes;
    bool is_tolerant; /* of unknown names */
};

/*
 * What an unset setting takes instead, times a factor; 0: the text as it is. `least`, unless 0: it
 * is never less. In this order.
 */
static const struct {
    enum config_id id;
    enum config_id from;
    int64_t factor;
    int64_t least;
} STAND_INS[] = {
    {CONFIG_LOG_DIRS, CONFIG_LOG_DIR, 0, 0},
    {CONFIG_BROKER_SESSION_MS, CONFIG_BROKER_HEARTBEAT_MS, 5, 1500},
    {CONFIG_LOG_FLUSH_MS, CONFIG_LOG_FLUSH_SCHEDULER_MS, 1, 0},
    {CONFIG_LOG_ROLL_MS, CONFIG_LOG_ROLL_HOURS, 3600000, 0},
    {CONFIG_LOG_ROLL_JITTER_MS, CONFIG_LOG_ROLL_JITTER_HOURS, 3600000, 0},
    {CONFIG_LOG_RETENTION_MINUTES, CONFIG_LOG_RETENTION_HOURS, 60, 0},
    {CONFIG_LOG_RETENTION_MS, CONFIG_LOG_RETENTION_MINUTES, 60000, 0},
};

const struct config_value *config_current(const struct config *c, enum config_id id)
{
    const struct setting *s;

    assert(id < CONFIG_TOPIC_FIRST);
    s = &c->settings[id];
    if (s->stand_in.text != NULL)
        return &s->stand_in;
    return &s->values[s->source];
}

static void stand_in(struct config *c, enum config_id id, enum config_id from, int64_t factor,
                     int64_t least)
{
    struct setting *s = &c->settings[id];
    const struct config_value *other = config_current(c, from);

    s->stand_in = (struct config_value){0};
    if (s->values[s->source].text != NULL || other->text == NULL)
        return;
    s->source = c->settings[from].source;
    s->stand_in = *other; /* borrows its text */
    if (factor == 0)
        return;
    s->stand_in.number = other->number < 0 ? -1 : other->number * factor;
    if (least > 0 && s->stand_in.number < least)
        s->stand_in.number = least;
    snprintf(s->stand_in_text, sizeof(s->stand_in_text), "%lld", (long long)s->stand_in.number);
    s->stand_in.text = s->stand_in_text;
}

/* Find again which source counts. */
static void refresh(struct config *c)
{
    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST; id++) {
        struct setting *s = &c->settings[id];

        s->source = CONFIG_SOURCE_COUNT - 1;
        while (s->source > CONFIG_SOURCE_DEFAULT && s->values[s->source].text == NULL)
            s->source--;
    }
    for (size_t i = 0; i < sizeof(STAND_INS) / sizeof(STAND_INS[0]); i++)
        stand_in(c, STAND_INS[i].id, STAND_INS[i].from, STAND_INS[i].factor, STAND_INS[i].least);
}

struct config *config_new(void)
{
    struct config *c = mem_alloc_zero(sizeof(*c));

    if (c == NULL)
        return NULL;
    config_notes_init(&c->notes);
    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST; id++) {
        struct config_entry entry = config_entry(id);
        struct config_value *v = &c->settings[id].values[CONFIG_SOURCE_DEFAULT];
        enum err e = E_OK;

        if (entry.text != NULL)
            e = config_value_parse(&entry, slice_of_text(entry.text), v, NULL);
        assert(e == E_OK || e == E_NOMEM);
        if (e != E_OK) {
            config_free(c);
            return NULL;
        }
    }
    refresh(c);
    return c;
}

void config_free(struct config *c)
{
    if (c == NULL)
        return;
    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST; id++) {
        for (size_t source = 0; source < CONFIG_SOURCE_COUNT; source++)
            config_value_release(&c->settings[id].values[source]);
    }
    config_scoped_release(&c->scoped);
    config_notes_release(&c->notes);
    mem_free(c);
}

static enum err copy_value(struct config_value *to, const struct config_value *from)
{
    size_t size = from->text == NULL ? 0 : strlen(from->text) + 1;
    char *text = size == 0 ? NULL : mem_alloc(size);

    if (size > 0 && text == NULL)
        return E_NOMEM;
    config_value_release(to);
    *to = *from;
    to->text = text;
    if (text != NULL)
        memcpy(text, from->text, size);
    return E_OK;
}

enum err config_copy(const struct config *c, struct config **copy_out)
{
    struct config *copy = config_new();
    enum err e = copy == NULL ? E_NOMEM : E_OK;

    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST && e == E_OK; id++) {
        for (size_t source = 0; source < CONFIG_SOURCE_COUNT && e == E_OK; source++)
            e = copy_value(&copy->settings[id].values[source], &c->settings[id].values[source]);
    }
    if (e == E_OK)
        e = config_scoped_copy(&copy->scoped, &c->scoped);
    if (e != E_OK) {
        config_free(copy);
        return e;
    }
    refresh(copy);
    *copy_out = copy;
    return E_OK;
}

/* ---- setting ---- */

/* A setting that only a start reads. Often another one, which it stands in for, may change. */
static enum err refuse_change(struct slice name, enum config_id id, struct report *report)
{
    enum config_id other = id;

    if ((config_entry(id).scope & CONFIG_DYNAMIC) != 0) { /* as in Kafka */
        report_set(report,
                   "setting %.*s can change in the cluster for one listener only: set "
                   "listener.name.NAME.%.*s",
                   (int)name.size, (const char *)name.at, (int)name.size, (const char *)name.at);
        return E_DENIED;
    }
    report_set(report, "setting %.*s cannot change while the broker runs", (int)name.size,
               (const char *)name.at);
    for (size_t i = 0; i < sizeof(STAND_INS) / sizeof(STAND_INS[0]); i++)
        other = STAND_INS[i].from == other ? STAND_INS[i].id : other;
    if ((config_entry(other).scope & CONFIG_DYNAMIC) != 0)
        report_append(report, ": use %s", config_entry(other).name);
    return E_DENIED;
}

enum err config_refuse_name(struct slice name, enum config_scope scope, struct report *report)
{
    const char *nearest = config_nearest(name, scope);
    char shown[CONFIG_SHOW_SIZE];

    config_show(name, shown);
    report_set(report, "unknown setting '%s'", shown);
    if (nearest != NULL)
        report_append(report, ", did you mean '%s'?", nearest);
    return E_INVAL;
}

/*
 * Of a name that is not ours. In a file of settings it may be a mistake; what a client sets is kept
 * for whoever may read it, as Kafka does for its plug-ins.
 */
static enum err set_unused(struct config *c, struct slice name, struct slice value,
                           enum config_source source, struct report *report)
{
    static const struct config_unused UNKNOWN = {.use = CONFIG_UNKNOWN};
    const struct config_unused *unused = config_unused_find(name, CONFIG_BROKER);
    bool is_client = source >= CONFIG_SOURCE_DYNAMIC_DEFAULT;

    if (unused == NULL && !is_client && c->is_tolerant && !config_sounds_protective(name))
        unused = &UNKNOWN;
    if (name.size == 0 || name.size > NAME_SIZE_MAX || (unused == NULL && !is_client))
        return config_refuse_name(name, CONFIG_BROKER, report);
    if (is_client)
        return unused == NULL ? E_OK : config_unused_check(unused, name, value, report);
    if (unused->use == CONFIG_PROMISES && !config_unused_promises(unused, value))
        return E_OK;
    return config_notes_add(&c->notes, unused, name);
}

void config_tolerate_unknown(struct config *c)
{
    c->is_tolerant = true;
}

/* As config_set, for names that only dlogd reads: there an unknown one is always a mistake. */
static enum err set_strictly(struct config *c, struct slice name, struct slice value,
                             enum config_source source, struct report *report)
{
    bool was_tolerant = c->is_tolerant;
    enum err e;

    c->is_tolerant = false;
    e = config_set(c, name, value, source, report);
    c->is_tolerant = was_tolerant;
    return e;
}

enum err config_set(struct config *c, struct slice name, struct slice value,
                    enum config_source source, struct report *report)
{
    enum config_id id = config_find(name, CONFIG_BROKER);
    char plain[CONFIG_PLAIN_SIZE];
    bool is_scoped = false;
    struct config_entry entry;
    struct config_value v;
    struct slice listener;
    enum err e;

    assert(source > CONFIG_SOURCE_DEFAULT && source < CONFIG_SOURCE_COUNT);
    if (id == CONFIG_NONE)
        is_scoped = config_scoped_split(name, &listener, &id);
    if (id == CONFIG_NONE)
        return set_unused(c, name, value, source, report);
    entry = config_entry(id);
    if (source >= CONFIG_SOURCE_DYNAMIC_DEFAULT &&
        ((entry.scope & CONFIG_DYNAMIC) == 0 ||
         (!is_scoped && (entry.scope & CONFIG_LISTENER) != 0)))
        return refuse_change(name, id, report);
    if (source < CONFIG_SOURCE_DYNAMIC_DEFAULT && /* clients send plain numbers, as to Kafka */
        config_plain(name, config_trim(value), plain, &value, report) != E_OK)
        return E_INVAL;
    if (is_scoped)
        return config_scoped_set(&c->scoped, name, value, source, report);
    e = config_value_parse(&entry, value, &v, report);
    if (e != E_OK)
        return e;
    config_value_release(&c->settings[id].values[source]);
    c->settings[id].values[source] = v;
    refresh(c);
    return E_OK;
}

void config_unset(struct config *c, struct slice name, enum config_source source)
{
    enum config_id id = config_find(name, CONFIG_BROKER);

    assert(source > CONFIG_SOURCE_DEFAULT && source < CONFIG_SOURCE_COUNT);
    config_scoped_unset(&c->scoped, name, source);
    if (id == CONFIG_NONE)
        return;
    config_value_release(&c->settings[id].values[source]);
    refresh(c);
}

void config_unset_all(struct config *c, enum config_source source)
{
    assert(source > CONFIG_SOURCE_DEFAULT && source < CONFIG_SOURCE_COUNT);
    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST; id++)
        config_value_release(&c->settings[id].values[source]);
    config_scoped_unset_all(&c->scoped, source);
    refresh(c);
}

enum err config_file_text(struct slice file, const char *file_name, struct buf *room,
                          struct slice *text_out, struct report *report)
{
    enum err e;

    if (file.size > CONFIG_FILE_SIZE_MAX) {
        report_set(report, "%s: more than %d bytes", file_name, CONFIG_FILE_SIZE_MAX);
        return E_TOO_BIG;
    }
    e = config_encoding_undo(file, room, text_out);
    if (e == E_INVAL)
        report_set(report, "%s: the UTF-16 in it is damaged; save it as UTF-8", file_name);
    else if (e != E_OK)
        report_set(report, "%s: %s", file_name, err_text(e));
    return e;
}

const char *config_syntax_fault(enum err e)
{
    return e == E_INVAL ? "broken \\u escape; a backslash itself is written twice" : err_text(e);
}

enum err config_parse_properties(struct config *c, struct slice text, const char *file_name,
                                 struct report *report)
{
    struct config_properties p;
    struct buf room;
    struct buf name;
    struct buf value;
    enum err e;

    buf_init(&room, 3 * CONFIG_FILE_SIZE_MAX);
    buf_init(&name, CONFIG_VALUE_SIZE_MAX);
    buf_init(&value, 2 * CONFIG_VALUE_SIZE_MAX);
    e = config_file_text(text, file_name, &room, &text, report);
    if (e != E_OK)
        goto out;
    p = config_properties_init(text);
    while ((e = config_properties_next(&p, &name, &value)) == E_OK) {
        e = config_set(c, buf_slice(&name), buf_slice(&value), CONFIG_SOURCE_FILE, report);
        if (e != E_OK) {
            report_append(report, " (from %s line %zu)", file_name, p.line);
            goto out;
        }
    }
    if (e == E_NOT_FOUND)
        e = E_OK;
    else
        report_set(report, "%s line %zu: %s", file_name, p.line, config_syntax_fault(e));
out:
    buf_release(&room);
    buf_release(&name);
    buf_release(&value);
    return e;
}

/* DLOG_LOG_RETENTION_MS as log.retention.ms, into `name_out` of NAME_SIZE_MAX bytes. */
static struct slice env_name(struct slice name, uint8_t *name_out)
{
    for (size_t i = 0; i < name.size; i++) {
        uint8_t c = name.at[i];

        if (c >= 'A' && c <= 'Z')
            c = (uint8_t)(c - 'A' + 'a');
        name_out[i] = c == '_' ? '.' : c;
    }
    return slice_of(name_out, name.size);
}

/* Is `prefix` at the front of `s`? */
static bool has_prefix(struct slice s, const char *prefix)
{
    size_t size = strlen(prefix);

    return s.size >= size && memcmp(s.at, prefix, size) == 0;
}

/* Split at the first '='; false when there is none. */
static bool split(struct slice text, struct slice *name_out, struct slice *value_out)
{
    const uint8_t *equals = text.size == 0 ? NULL : memchr(text.at, '=', text.size);

    if (equals == NULL)
        return false;
    *name_out = slice_of(text.at, (size_t)(equals - text.at));
    *value_out = slice_of(equals + 1, text.size - name_out->size - 1);
    return true;
}

/* Variables of the tests, and of dlog. */
static bool is_of_others(struct slice entry)
{
    return has_prefix(entry, "DLOG_TEST_") || has_prefix(entry, "DLOG_BROKER=") ||
           has_prefix(entry, "DLOG_PROFILE=") || has_prefix(entry, "DLOG_PASSWORD=");
}

enum err config_set_env(struct config *c, struct slice entry, struct report *report)
{
    uint8_t bytes[NAME_SIZE_MAX];
    char shown[CONFIG_SHOW_SIZE];
    struct slice name;
    struct slice value;
    enum err e;

    if (!has_prefix(entry, "DLOG_") || is_of_others(entry) || !split(entry, &name, &value))
        return E_OK;
    config_show(name, shown);
    name = slice_of(name.at + 5, name.size - 5);
    if (name.size > sizeof(bytes))
        e = config_refuse_name(name, CONFIG_BROKER, report);
    else
        e = set_strictly(c, env_name(name, bytes), value, CONFIG_SOURCE_ENV, report);
    if (e != E_OK)
        report_append(report, " (from environment %s)", shown);
    return e;
}

enum err config_set_argument(struct config *c, struct slice text, struct report *report)
{
    struct slice name;
    struct slice value;
    enum err e;

    if (!split(text, &name, &value)) {
        report_set(report, "--set wants name=value");
        return E_INVAL;
    }
    e = set_strictly(c, config_trim(name), value, CONFIG_SOURCE_ARGUMENT, report);
    if (e != E_OK)
        report_append(report, " (from --set)");
    return e;
}

/* ---- again ---- */

static bool is_same(const struct config_value *a, const struct config_value *b)
{
    if (a->text == NULL || b->text == NULL)
        return a->text == b->text;
    return strcmp(a->text, b->text) == 0;
}

enum err config_reload(struct config *c, const struct config *from, struct report *restart)
{
    enum err e = E_OK;

    for (enum config_id id = 0; id < CONFIG_TOPIC_FIRST && e == E_OK; id++) {
        struct config_entry entry = config_entry(id);
        bool is_told = false;

        for (size_t s = CONFIG_SOURCE_FILE; s <= CONFIG_SOURCE_ARGUMENT && e == E_OK; s++) {
            struct config_value *to = &c->settings[id].values[s];
            const struct config_value *value = &from->settings[id].values[s];

            if (is_same(to, value))
                continue;
            if ((entry.scope & CONFIG_DYNAMIC) != 0)
                e = copy_value(to, value);
            else if (!is_told)
                report_append(restart, "%s%s", restart != NULL && restart->text[0] != 0 ? ", " : "",
                              entry.name);
            is_told = true;
        }
    }
    if (e == E_OK)
        e = config_scoped_reload(&c->scoped, &from->scoped);
    refresh(c);
    return e;
}

/* ---- reading ---- */

const char *config_warning(const struct config *c, enum config_use use)
{
    return config_notes_text(&c->notes, use);
}

bool config_bool(const struct config *c, enum config_id id)
{
    assert(config_entry(id).type == CONFIG_BOOL);
    return config_current(c, id)->number != 0;
}

int64_t config_i64(const struct config *c, enum config_id id)
{
    const struct config_value *v = config_current(c, id);

    assert(config_entry(id).type == CONFIG_INT || config_entry(id).type == CONFIG_LONG);
    assert(v->text != NULL);
    return v->number;
}

double config_f64(const struct config *c, enum config_id id)
{
    assert(config_entry(id).type == CONFIG_DOUBLE);
    return config_current(c, id)->real;
}

const char *config_text(const struct config *c, enum config_id id)
{
    return config_current(c, id)->text;
}

const char *config_text_at(const struct config *c, const char *listener, enum config_id id)
{
    const struct config_value *own = config_scoped_find(&c->scoped, listener, id);

    return own != NULL ? own->text : config_text(c, id);
}

unsigned config_choice_at(const struct config *c, const char *listener, enum config_id id)
{
    const struct config_value *own = config_scoped_find(&c->scoped, listener, id);

    assert(config_entry(id).choices != NULL);
    return own != NULL ? (unsigned)own->number : config_choice(c, id);
}

unsigned config_choice(const struct config *c, enum config_id id)
{
    assert(config_entry(id).choices != NULL);
    return (unsigned)config_current(c, id)->number;
}

enum config_source config_source(const struct config *c, enum config_id id)
{
    assert(id < CONFIG_TOPIC_FIRST);
    return c->settings[id].source;
}

const char *config_source_text(const struct config *c, enum config_id id, enum config_source source)
{
    assert(id < CONFIG_TOPIC_FIRST && source < CONFIG_SOURCE_COUNT);
    return c->settings[id].values[source].text;
}

/* CONFIG_PROTOCOL_COUNT: it is none. */
static enum config_protocol protocol_find(struct slice name)
{
    static const char *const NAMES[] = {"PLAINTEXT", "SSL", "SASL_PLAINTEXT", "SASL_SSL"};
    enum config_protocol protocol = CONFIG_PLAINTEXT;

    if (config_is_word(name, "HTTPS"))
        return CONFIG_SSL;
    while (protocol < CONFIG_PROTOCOL_COUNT && !config_is_word(name, NAMES[protocol]))
        protocol++;
    return protocol;
}

enum config_protocol config_listener_protocol(const struct config *config, const char *name)
{
    const char *map = config_text(config, CONFIG_LISTENER_PROTOCOLS);
    enum config_protocol protocol = protocol_find(slice_of_text(name));
    size_t size = strlen(name);
    struct slice item;
    size_t pos = 0;

    while (config_list_next(map, &pos, &item)) {
        if (item.size > size && item.at[size] == ':' &&
            config_is_word(slice_of(item.at, size), name))
            return protocol_find(config_trim(slice_of(item.at + size + 1, item.size - size - 1)));
    }
    return protocol == CONFIG_PROTOCOL_COUNT ? CONFIG_PLAINTEXT : protocol;
}

unsigned config_listener_client_auth(const struct config *config, const char *name)
{
    if (config_protocol_has_login(config_listener_protocol(config, name)) &&
        config_scoped_find(&config->scoped, name, CONFIG_SSL_CLIENT_AUTH) == NULL)
        return CONFIG_CLIENT_AUTH_NONE;
    return config_choice_at(config, name, CONFIG_SSL_CLIENT_AUTH);
}

void config_own_host(const struct config *config, char host_out[CONFIG_LISTENER_HOST_SIZE])
{
    const char *voters = config_text(config, CONFIG_QUORUM_VOTERS);
    struct config_listener at;
    struct slice item;
    size_t pos = 0;

    while (config_list_next(voters, &pos, &item)) { /* id@host:port */
        const uint8_t *sign = memchr(item.at, '@', item.size);
        size_t id_size = sign == NULL ? 0 : (size_t)(sign - item.at);
        int64_t id;

        if (parse_i64(slice_of(item.at, id_size), &id) == E_OK &&
            id == config_i64(config, CONFIG_NODE_ID) &&
            config_listener_parse(slice_of(sign + 1, item.size - id_size - 1), &at, NULL) == E_OK &&
            !config_host_is_any(at.host)) {
            memcpy(host_out, at.host, sizeof(at.host));
            return;
        }
    }
    memcpy(host_out, "localhost", sizeof("localhost"));
}
