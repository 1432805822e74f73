#include "broker/authorise_priv.h"

#include <string.h>

#include "broker/audit_priv.h"
#include "broker/broker_priv.h"
#include "broker/request_priv.h"
#include "broker/session_priv.h"
#include "config/config.h"

static const char CLUSTER[] = "kafka-cluster";

struct authorise_rules authorise_rules_of(const struct config *config)
{
    return (struct authorise_rules){.is_on = config_text(config, CONFIG_AUTHORIZER)[0] != 0,
                                    .allows_if_no_acl = config_bool(config, CONFIG_ALLOW_IF_NO_ACL),
                                    .super_users = config_text(config, CONFIG_SUPER_USERS),
                                    .metrics_users = config_text(config, CONFIG_METRICS_USERS)};
}

/* Names are separated by ';', because those of certificates have commas. */
static bool is_among(const char *at, struct slice principal)
{
    while (*at != 0) {
        size_t size = strcspn(at, ";");
        size_t blanks = strspn(at, " ");
        struct slice name = slice_of(at + blanks, size > blanks ? size - blanks : 0);

        while (name.size > 0 && name.at[name.size - 1] == ' ')
            name.size--;
        if (slice_equal(name, principal))
            return true;
        at += size + (at[size] == ';');
    }
    return false;
}

/* "127.0.0.1:53412" without its port, "[::1]:53412" without its brackets, too. */
static struct slice host_of(const char *peer)
{
    const char *colon = strrchr(peer, ':');
    size_t size = colon == NULL ? strlen(peer) : (size_t)(colon - peer);

    return size > 2 && peer[0] == '[' ? slice_of(peer + 1, size - 2) : slice_of(peer, size);
}

static struct meta_user user_of(const struct request *req)
{
    return (struct meta_user){.principal = slice_of_text(session_principal(req->session)),
                              .host = host_of(session_peer(req->session))};
}

static bool judge(const struct broker_shard *shard, const struct meta_user *user, int operation,
                  enum authorise_resource resource, struct slice name)
{
    const struct authorise_rules *rules = &shard->broker->rules;
    enum meta_verdict verdict = meta_judge(shard->image, user, (enum meta_acl_operation)operation,
                                           (enum meta_acl_resource)resource, name);

    return verdict == META_ALLOWED || (verdict == META_NO_ACL && rules->allows_if_no_acl);
}

bool authorise_quietly(const struct request *req, enum authorise_operation operation,
                       enum authorise_resource resource, struct slice name)
{
    const struct authorise_rules *rules = &req->shard->broker->rules;
    struct meta_user user;

    audit_note(req->audit, operation, resource, name);
    if (!rules->is_on)
        return true;
    user = user_of(req);
    return is_among(rules->super_users, user.principal) ||
           judge(req->shard, &user, (int)operation, resource, name);
}

/* Returns false. */
static bool deny(const struct request *req, enum authorise_operation operation,
                 enum authorise_resource resource, struct slice name)
{
    audit_denial(req->shard, &(struct audit_denial){.peer = session_peer(req->session),
                                                    .principal = session_principal(req->session),
                                                    .api = req->api->name,
                                                    .operation = operation,
                                                    .resource = resource,
                                                    .name = name});
    return false;
}

bool authorise(const struct request *req, enum authorise_operation operation,
               enum authorise_resource resource, struct slice name)
{
    return authorise_quietly(req, operation, resource, name) ||
           deny(req, operation, resource, name);
}

bool authorise_cluster_quietly(const struct request *req, enum authorise_operation operation)
{
    return authorise_quietly(req, operation, AUTHORISE_CLUSTER, slice_of_text(CLUSTER));
}

bool authorise_either(const struct request *req, enum authorise_operation operation,
                      struct slice topic)
{
    return authorise_quietly(req, operation, AUTHORISE_TOPIC, topic) ||
           authorise_cluster_quietly(req, operation) ||
           deny(req, operation, AUTHORISE_TOPIC, topic);
}

bool authorise_cluster(const struct request *req, enum authorise_operation operation)
{
    return authorise(req, operation, AUTHORISE_CLUSTER, slice_of_text(CLUSTER));
}

bool authorise_any(const struct request *req, enum authorise_operation operation,
                   enum authorise_resource resource)
{
    const struct authorise_rules *rules = &req->shard->broker->rules;
    struct meta_user user;

    if (!rules->is_on)
        return true;
    user = user_of(req);
    return is_among(rules->super_users, user.principal) ||
           meta_judge_any(req->shard->image, &user, (enum meta_acl_operation)operation,
                          (enum meta_acl_resource)resource, rules->allows_if_no_acl);
}

int32_t authorise_operations(const struct request *req, enum authorise_resource resource,
                             struct slice name)
{
    /* What each kind of resource has, as a set; that is Kafka's answer when nothing is enforced. */
    static const int32_t ALL[META_ACL_RESOURCES] = {
        [AUTHORISE_TOPIC] = 3576, [AUTHORISE_GROUP] = 3400, [AUTHORISE_CLUSTER] = 8096};
    const struct authorise_rules *rules = &req->shard->broker->rules;
    struct meta_user user;
    int32_t allowed = 0;

    if (!rules->is_on)
        return ALL[resource];
    user = user_of(req);
    if (is_among(rules->super_users, user.principal))
        return ALL[resource];
    for (int operation = META_ACL_READ; operation < META_ACL_OPERATIONS; operation++) {
        if ((ALL[resource] & 1 << operation) != 0 &&
            judge(req->shard, &user, operation, resource, name))
            allowed |= 1 << operation;
    }
    return allowed;
}

bool broker_enforces_rights(const struct broker *broker)
{
    return broker->rules.is_on;
}

bool broker_may_watch(const struct broker *broker, int shard, const char *principal,
                      const char *peer, const char *api)
{
    const struct authorise_rules *rules = &broker->rules;
    const struct meta_user user = {.principal = slice_of_text(principal), .host = host_of(peer)};
    const struct audit_denial denial = {.peer = peer,
                                        .principal = principal,
                                        .api = api,
                                        .operation = AUTHORISE_DESCRIBE,
                                        .resource = AUTHORISE_CLUSTER,
                                        .name = slice_of_text(CLUSTER)};
    struct broker_shard *at = &broker->shards[shard];

    if (!rules->is_on || is_among(rules->super_users, user.principal) ||
        is_among(rules->metrics_users, user.principal) ||
        (at->is_caught_up && judge(at, &user, AUTHORISE_DESCRIBE, AUTHORISE_CLUSTER, denial.name)))
        return true;
    audit_denial(at, &denial);
    return false;
}
