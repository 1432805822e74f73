#include "meta/rights.h"

#include "base/address.h"
#include "meta/image.h"

static bool is_user(const struct meta_acl *acl, const struct meta_user *user)
{
    return slice_equal(acl->principal, user->principal) ||
           slice_equal_text(acl->principal, "User:*");
}

static bool is_from(const struct meta_acl *acl, const struct meta_user *user)
{
    struct address_range range, address;

    if (slice_equal_text(acl->host, "*") || slice_equal(acl->host, user->host))
        return true;
    /* One address has many spellings: for Java, ::1 is 0:0:0:0:0:0:0:1. */
    return address_parse(acl->host, &range) == E_OK &&
           address_parse(user->host, &address) == E_OK && address_has(&range, &address);
}

/* Rule (3). */
static bool is_about(const struct meta_acl *acl, enum meta_acl_operation operation)
{
    if (acl->operation == META_ACL_ALL || acl->operation == (int8_t)operation)
        return true;
    if (acl->permission != META_ACL_ALLOW)
        return false;
    if (operation == META_ACL_DESCRIBE_CONFIGS)
        return acl->operation == META_ACL_ALTER_CONFIGS;
    return operation == META_ACL_DESCRIBE &&
           (acl->operation == META_ACL_READ || acl->operation == META_ACL_WRITE ||
            acl->operation == META_ACL_DELETE || acl->operation == META_ACL_ALTER);
}

/* What the entries about a resource say of a user and an operation. */
struct weighed {
    const struct meta_user *user;
    enum meta_acl_operation operation;
    bool is_known; /* there are entries, of whomever */
    bool is_allowed;
    bool is_denied;
};

static void weigh(struct weighed *w, const struct meta_acls *acls)
{
    for (size_t i = 0; acls != NULL && i < acls->count && !w->is_denied; i++) {
        const struct meta_acl *acl = &acls->at[i];

        w->is_known = true;
        if (!is_about(acl, w->operation) || !is_user(acl, w->user) || !is_from(acl, w->user))
            continue;
        if (acl->permission == META_ACL_ALLOW)
            w->is_allowed = true;
        else
            w->is_denied = true;
    }
}

/* Entries about all names that begin as this one does. */
static void weigh_prefixes(struct weighed *w, const struct meta_image *image,
                           enum meta_acl_resource resource, struct slice name)
{
    size_t longest = meta_image_acl_prefix_max(image, (int8_t)resource);

    for (size_t size = 1; size <= name.size && size <= longest && !w->is_denied; size++)
        weigh(w,
              meta_image_acls(image, (int8_t)resource, META_ACL_PREFIXED, slice_of(name.at, size)));
}

enum meta_verdict meta_judge(const struct meta_image *image, const struct meta_user *user,
                             enum meta_acl_operation operation, enum meta_acl_resource resource,
                             struct slice name)
{
    struct weighed w = {.user = user, .operation = operation};

    weigh(&w, meta_image_acls(image, (int8_t)resource, META_ACL_LITERAL, name));
    weigh(&w, meta_image_acls(image, (int8_t)resource, META_ACL_LITERAL, slice_of_text("*")));
    weigh_prefixes(&w, image, resource, name);
    if (!w.is_known)
        return META_NO_ACL;
    return w.is_allowed && !w.is_denied ? META_ALLOWED : META_DENIED;
}

/* Do these entries allow it for some name that no others deny? */
static bool allows_some(const struct meta_image *image, struct weighed w,
                        const struct meta_acls *acls)
{
    const struct meta_acl *first = &acls->at[0];

    w.is_allowed = w.is_denied = false;
    weigh(&w, acls);
    if (!w.is_allowed)
        return false;
    weigh_prefixes(&w, image, (enum meta_acl_resource)first->resource, acls->name);
    return !w.is_denied;
}

bool meta_judge_any(const struct meta_image *image, const struct meta_user *user,
                    enum meta_acl_operation operation, enum meta_acl_resource resource,
                    bool if_no_acl)
{
    struct weighed all = {.user = user, .operation = operation};
    struct meta_acl_iter it = {.resource = (int8_t)resource, .pattern = META_ACL_LITERAL};
    const struct meta_acls *acls;

    weigh(&all, meta_image_acls(image, (int8_t)resource, META_ACL_LITERAL, slice_of_text("*")));
    if (all.is_denied || all.is_allowed)
        return !all.is_denied;
    if (!all.is_known && if_no_acl)
        return true;
    while ((acls = meta_image_next_acls(image, &it)) != NULL && it.resource == (int8_t)resource) {
        if (allows_some(image, all, acls))
            return true;
    }
    return false;
}
