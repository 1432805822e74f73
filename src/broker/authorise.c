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
                                    .super_users = config_text(config, CONFIG_SUPER_USERS)};
}

/* Names are separated by ';', because those of certificates have commas. */
static bool is_super(const struct authorise_rules *rules, struct slice principal)
{
    const char *at = rules->super_users;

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

static bool judge(const struct request *req, const struct meta_user *user, int operation,
                  enum authorise_resource resource, struct slice name)
{
    const struct authorise_rules *rules = &req->shard->broker->rules;
    enum meta_verdict verdict =
        meta_judge(req->shard->image, user, (enum meta_acl_operation)operation,
                   (enum meta_acl_resource)resource, name);

    return verdict == META_ALLOWED || (verdict == META_NO_ACL && rules->allows_if_no_acl);
}

bool authorise(const struct request *req, enum authorise_operation operation,
               enum authorise_resource resource, struct slice name)
{
    const struct authorise_rules *rules = &req->shard->broker->rules;
    struct meta_user user;

    audit_note(req->audit, operation, resource, name);
    if (!rules->is_on)
        return true;
    user = user_of(req);
    return is_super(rules, user.principal) || judge(req, &user, (int)operation, resource, name);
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
    return is_super(rules, user.principal) ||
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
    if (is_super(rules, user.principal))
        return ALL[resource];
    for (int operation = META_ACL_READ; operation < META_ACL_OPERATIONS; operation++) {
        if ((ALL[resource] & 1 << operation) != 0 && judge(req, &user, operation, resource, name))
            allowed |= 1 << operation;
    }
    return allowed;
}
