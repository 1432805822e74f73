#include <string.h>

#include "base/parse.h"
#include "meta/apply_priv.h"
#include "meta/scram.h"
#include "wire/access_control_entry_record.h"
#include "wire/client_quota_record.h"
#include "wire/config_record.h"
#include "wire/delegation_token_record.h"
#include "wire/feature_level_record.h"
#include "wire/metadata_record.h"
#include "wire/producer_ids_record.h"
#include "wire/remove_access_control_entry_record.h"
#include "wire/remove_delegation_token_record.h"
#include "wire/remove_user_scram_credential_record.h"
#include "wire/user_scram_credential_record.h"
#include "wire/zk_migration_state_record.h"

/* What is not about topics and nodes. */

/* Settings */

enum err meta_apply_note_config(const struct meta_image *image, struct meta_delta *delta,
                                int8_t type, struct slice name)
{
    struct meta_change change = {
        .kind = META_CONFIG_CHANGED, .broker_id = -1, .resource_type = type};
    const struct meta_topic *topic;
    int64_t id = -1;

    if (delta == NULL)
        return E_OK;
    if (type == META_RESOURCE_TOPIC) {
        topic = meta_image_topic(image, name);
        if (topic == NULL)
            return E_OK; /* nobody has to know */
        change.topic_id = topic->id;
    } else if (type == META_RESOURCE_BROKER) {
        if (name.size > 0 && (parse_i64(name, &id) != E_OK || id < 0 || id > INT32_MAX))
            return E_OK;
        change.broker_id = (int32_t)id;
    } else {
        change.name = arena_copy(&delta->names, name);
        if (change.name.at == NULL)
            return E_NOMEM;
    }
    return vec_push(&delta->changes, &change);
}

enum err meta_apply_config(struct meta_apply *a)
{
    struct wire_config_record m;
    enum err e = wire_config_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e == E_OK)
        e = meta_apply_note_config(a->image, a->delta, m.resource_type, m.resource_name);
    if (e != E_OK)
        return e;
    return meta_image_set_config(a->image, m.resource_type, m.resource_name, m.name, m.value);
}

enum err meta_apply_quota(struct meta_apply *a)
{
    struct wire_client_quota_record m;
    struct meta_quota_part parts[META_QUOTA_PARTS_MAX];
    struct meta_quota_value value;
    enum err e = wire_client_quota_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e != E_OK)
        return e;
    if (m.entity_count < 1 || m.entity_count > META_QUOTA_PARTS_MAX)
        return meta_apply_refuse(a, "a quota of nobody, or of too many at once");
    for (int32_t i = 0; i < m.entity_count; i++)
        parts[i] = (struct meta_quota_part){m.entity[i].entity_type, m.entity[i].entity_name};
    value = (struct meta_quota_value){.key = m.key, .value = m.value};
    e = meta_apply_changed(a, (struct meta_change){.kind = META_QUOTA_CHANGED});
    if (e == E_OK)
        e = m.remove ? meta_image_unset_quota(a->image, parts, m.entity_count, m.key)
                     : meta_image_set_quota(a->image, parts, m.entity_count, &value);
    if (e == E_CORRUPT)
        return meta_apply_refuse(a, "a quota of an entity that names a type twice");
    return e;
}

enum err meta_apply_feature_level(struct meta_apply *a)
{
    struct wire_feature_level_record m;
    enum err e = wire_feature_level_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e == E_OK && m.feature_level < 0)
        return meta_apply_refuse(a, "a negative feature level");
    if (e == E_OK)
        e = meta_apply_changed(a, (struct meta_change){.kind = META_FEATURE_CHANGED});
    return e != E_OK ? e : meta_image_set_feature(a->image, m.name, m.feature_level);
}

enum err meta_apply_producer_ids(struct meta_apply *a)
{
    struct wire_producer_ids_record m;
    enum err e = wire_producer_ids_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e == E_OK && m.next_producer_id < a->image->next_producer_id)
        return meta_apply_refuse(a, "producer ids go back");
    if (e == E_OK)
        e = meta_apply_changed(a, (struct meta_change){.kind = META_PRODUCER_IDS_CHANGED});
    if (e == E_OK)
        a->image->next_producer_id = m.next_producer_id;
    return e;
}

enum err meta_apply_zk_migration_state(struct meta_apply *a)
{
    struct wire_zk_migration_state_record m;
    enum err e = wire_zk_migration_state_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e == E_OK)
        a->image->zk_migration_state = m.zk_migration_state;
    return e;
}

/* What is kept as it came. The record's own key tells the listener what changed. */

static enum err kept_changed(struct meta_apply *a, int16_t key)
{
    return meta_apply_changed(a,
                              (struct meta_change){.kind = META_KEPT_CHANGED, .record_key = key});
}

static enum err keep(struct meta_apply *a, enum meta_kept_kind kind, struct slice key)
{
    enum err e = kept_changed(a, a->key);

    return e != E_OK ? e : meta_image_keep(a->image, kind, key, a->record);
}

/* `record_key` is that of the records which were kept. */
static enum err forget(struct meta_apply *a, enum meta_kept_kind kind, struct slice key,
                       int16_t record_key)
{
    enum err e = kept_changed(a, record_key);

    if (e != E_OK)
        return e;
    if (!meta_image_forget(a->image, kind, key))
        return meta_apply_refuse(a, "there is no such thing to remove");
    return E_OK;
}

static enum err acl_decode(struct meta_apply *a, struct reader *r, int16_t version,
                           struct meta_acl *acl_out)
{
    struct wire_access_control_entry_record m;
    enum err e = wire_access_control_entry_record_decode(r, version, &a->arena, &m);

    if (e != E_OK)
        return e;
    *acl_out = (struct meta_acl){.id = m.id,
                                 .resource = m.resource_type,
                                 .pattern = m.pattern_type,
                                 .operation = m.operation,
                                 .permission = m.permission_type,
                                 .resource_name = m.resource_name,
                                 .principal = m.principal,
                                 .host = m.host};
    return E_OK;
}

enum err meta_apply_acl(struct meta_apply *a)
{
    struct meta_acl acl;
    struct slice key;
    enum err e = acl_decode(a, &a->reader, a->version, &acl);

    if (e != E_OK)
        return e;
    key = slice_of(acl.id.bytes, sizeof(acl.id.bytes));
    if (meta_image_kept(a->image, META_KEPT_ACL, key).at != NULL)
        return meta_apply_refuse(a, "there is an access control entry of that id");
    e = meta_image_add_acl(a->image, &acl);
    if (e != E_OK)
        return e;
    e = keep(a, META_KEPT_ACL, key);
    if (e != E_OK)
        meta_image_remove_acl(a->image, &acl);
    return e;
}

enum err meta_apply_remove_acl(struct meta_apply *a)
{
    struct wire_remove_access_control_entry_record m;
    struct wire_metadata_frame frame;
    struct meta_acl acl = {0};
    struct slice key, record;
    struct reader r;
    enum err e =
        wire_remove_access_control_entry_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e != E_OK)
        return e;
    key = slice_of(m.id.bytes, sizeof(m.id.bytes));
    record = meta_image_kept(a->image, META_KEPT_ACL, key);
    r = reader_init(record.at, record.size);
    if (record.at != NULL) {
        e = wire_metadata_frame_decode(&r, &frame);
        if (e == E_OK)
            e = acl_decode(a, &r, frame.version, &acl);
    }
    if (e == E_OK)
        meta_image_remove_acl(a->image, &acl); /* it borrows the record */
    return e != E_OK ? e : forget(a, META_KEPT_ACL, key, WIRE_METADATA_ACCESS_CONTROL_ENTRY_RECORD);
}

enum err meta_apply_scram(struct meta_apply *a)
{
    struct wire_user_scram_credential_record m;
    enum err e = wire_user_scram_credential_record_decode(&a->reader, a->version, &a->arena, &m);
    struct slice key;

    if (e != E_OK)
        return e;
    key = meta_scram_key(&a->arena, m.mechanism, m.name);
    return key.at == NULL ? E_NOMEM : keep(a, META_KEPT_SCRAM, key);
}

enum err meta_apply_remove_scram(struct meta_apply *a)
{
    struct wire_remove_user_scram_credential_record m;
    enum err e =
        wire_remove_user_scram_credential_record_decode(&a->reader, a->version, &a->arena, &m);
    struct slice key;

    if (e != E_OK)
        return e;
    key = meta_scram_key(&a->arena, m.mechanism, m.name);
    return key.at == NULL
               ? E_NOMEM
               : forget(a, META_KEPT_SCRAM, key, WIRE_METADATA_USER_SCRAM_CREDENTIAL_RECORD);
}

enum err meta_apply_token(struct meta_apply *a)
{
    struct wire_delegation_token_record m;
    enum err e = wire_delegation_token_record_decode(&a->reader, a->version, &a->arena, &m);

    return e != E_OK ? e : keep(a, META_KEPT_TOKEN, m.token_id);
}

enum err meta_apply_remove_token(struct meta_apply *a)
{
    struct wire_remove_delegation_token_record m;
    enum err e = wire_remove_delegation_token_record_decode(&a->reader, a->version, &a->arena, &m);

    if (e == E_OK)
        e = kept_changed(a, WIRE_METADATA_DELEGATION_TOKEN_RECORD);
    if (e == E_OK)
        meta_image_forget(a->image, META_KEPT_TOKEN, m.token_id); /* one that expired may be gone */
    return e;
}
