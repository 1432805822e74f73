#include "storage/log_priv.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "os/dir.h"
#include "os/file.h"
#include "os/os.h"
#include "storage/log_checkpoint_priv.h"
#include "storage/log_foreign_priv.h"

enum {
    ASIDE_DIGITS = 16,
    ASIDE_KAFKA_DIGITS = 32,
    FILE_NAME_SIZE_MAX = 255,
    INDEX_SIZE_MAX = 11 /* "-2147483647", of a partition */
};

static char *text_copy(const char *text)
{
    size_t size = strlen(text) + 1;
    char *copy = mem_alloc(size);

    if (copy != NULL)
        memcpy(copy, text, size);
    return copy;
}

enum err log_root_open(struct os *os, const char *path, struct log_root **root_out,
                       struct report *report)
{
    struct log_root *root = mem_alloc_zero(sizeof(*root));
    enum err e = E_NOMEM;

    if (root == NULL)
        goto out;
    root->os = os;
    log_guard_init(&root->guard);
    log_pulse_init(&root->pulse);
    atomic_init(&root->is_broken, false);
    atomic_init(&root->made_count, 0);
    atomic_init(&root->durable_count, 0);
    atomic_init(&root->settled_count, 0);
    atomic_init(&root->loose_count, 0);
    atomic_init(&root->shared_begun, 0);
    atomic_init(&root->shared_done, 0);
    atomic_init(&root->closed_alone, 0);
    root->path = text_copy(path);
    if (root->path == NULL)
        goto out;
    e = os_dir_open(os, path, true, &root->dir);
    if (e == E_OK)
        e = os_dir_lock(root->dir, LOG_LOCK_NAME, &root->lock);
    if (e == E_OK)
        e = log_foreign_take_over(root->dir);
out:
    if (e != E_OK) {
        if (e == E_BUSY)
            report_set(report, "another process has it open and holds the lock on %s/%s", path,
                       LOG_LOCK_NAME);
        else if (e == E_DENIED)
            report_set(report, "this process may not write there: the directory must belong to the "
                               "user that runs it, and its file system must not be read-only");
        else if (e == E_NO_SPACE)
            report_set(report, "there is no space left on its disk");
        else
            report_set(report, "%s", e == E_INVAL ? "it is no directory" : err_text(e));
        report_prefix(report, "log directory %s", path);
        log_root_close(root);
        return e;
    }
    *root_out = root;
    return E_OK;
}

void log_root_close(struct log_root *root)
{
    if (root == NULL)
        return;
    os_file_unref(atomic_load(&root->readers));
    os_lock_release(root->lock);
    os_dir_close(root->dir);
    mem_free(root->path);
    mem_free(root);
}

struct os_dir *log_root_dir(struct log_root *root)
{
    return root->dir;
}

const char *log_root_path(const struct log_root *root)
{
    return root->path;
}

bool log_root_is_broken(const struct log_root *root)
{
    return atomic_load_explicit(&root->is_broken, memory_order_relaxed);
}

/* The names are collected first: nothing changes under the walk. */
struct listing {
    struct vec names; /* of char *, owned */
    enum err err;
};

/*
 * How many hex digits are between the last dot of "orders-0.0123456789abcdef-delete" and `suffix`;
 * 0: it is no such name. `*base_out` is what stands before the dot.
 */
static size_t aside_digits(const char *name, const char *suffix, size_t *base_out)
{
    size_t size = strlen(name), end_size = strlen(suffix);
    size_t digits;

    if (size < end_size || strcmp(name + size - end_size, suffix) != 0)
        return 0;
    size -= end_size;
    for (digits = 0; digits < size && strchr("0123456789abcdef", name[size - digits - 1]) != NULL;)
        digits++;
    if (size <= digits + 1 || name[size - digits - 1] != '.')
        return 0;
    *base_out = size - digits - 1;
    return digits;
}

/* Nothing else than ours and Kafka's, for it is removed and the root may hold more than logs. */
static bool is_deleted_name(const char *name)
{
    size_t base;
    size_t digits = aside_digits(name, LOG_DELETED_SUFFIX, &base);

    return digits == ASIDE_DIGITS || digits == ASIDE_KAFKA_DIGITS;
}

/* How much of a log's name fits before the dot. */
static size_t aside_room(const char *suffix)
{
    return FILE_NAME_SIZE_MAX - 1 - ASIDE_DIGITS - strlen(suffix);
}

bool log_is_replaced(const char *name, char *base_out)
{
    size_t size = strlen(name), base;
    const char *plus = strrchr(name, '+');

    if (aside_digits(name, LOG_REPLACED_SUFFIX, &base) == ASIDE_DIGITS) {
        memcpy(base_out, name, base);
        base_out[base] = 0;
        return true;
    }
    if (size <= aside_room(LOG_REPLACED_SUFFIX) || plus == NULL || plus[1] == 0 ||
        strspn(plus + 1, "0123456789") != strlen(plus + 1))
        return false;
    memcpy(base_out, name, size + 1);
    base_out[plus - name] = '-';
    return true;
}

static bool collect(void *ctx, const char *name, bool is_dir)
{
    struct listing *l = ctx;
    char *copy;

    if (!is_dir || name[0] == '.' || strcmp(name, "lost+found") == 0)
        return true;
    copy = text_copy(name);
    l->err = copy == NULL ? E_NOMEM : vec_push(&l->names, &copy);
    if (l->err != E_OK)
        mem_free(copy);
    return l->err == E_OK;
}

enum err log_root_sync(struct log_root *root)
{
    enum err e = E_BROKEN;

    if (!log_root_is_broken(root)) {
        log_root_work_begins(root, LOG_WORK_SYNC);
        e = os_dir_sync(root->dir);
        log_root_work_ends(root, LOG_WORK_SYNC);
    }
    if (e != E_OK)
        atomic_store_explicit(&root->is_broken, true, memory_order_relaxed);
    return e;
}

enum err log_root_list(struct log_root *root, bool (*each)(void *ctx, const char *name), void *ctx)
{
    struct listing l = {.err = E_OK};
    bool is_wanted = true;
    bool is_synced = false;
    enum err e;

    vec_init(&l.names, sizeof(char *), LOG_SEGMENTS_MAX);
    e = os_dir_list(root->dir, collect, &l);
    if (e == E_OK)
        e = l.err;
    for (size_t i = 0; i < l.names.count; i++) {
        char *name = *(char **)vec_at(&l.names, i);

        if (e == E_OK && is_deleted_name(name)) {
            if (!is_synced) /* whoever deleted it may have been killed before */
                e = log_root_sync(root);
            is_synced = true;
            if (e == E_OK)
                e = os_dir_remove_tree(root->dir, name);
            if (e == E_NOT_FOUND)
                e = E_OK;
        } else if (e == E_OK && is_wanted) {
            is_wanted = each(ctx, name);
        }
        mem_free(name);
    }
    vec_release(&l.names);
    return e;
}

/* A log that lost its segments has its checkpoint, and goes on where it was. */
static bool see_log(void *ctx, const char *name, bool is_dir)
{
    bool *has = ctx;
    int64_t base_offset;

    *has |= !is_dir && (segment_parse_name(name, ".log", &base_offset) ||
                        strcmp(name, LOG_CHECKPOINT_NAME) == 0);
    return !*has;
}

enum err log_root_has_log(struct log_root *root, const char *name, bool *has_out)
{
    bool has = false;
    struct os_dir *dir;
    enum err e = os_dir_open_in(root->dir, name, false, &dir);

    if (e == E_OK) {
        e = os_dir_list(dir, see_log, &has);
        os_dir_close(dir);
    }
    if (e == E_NOT_FOUND || e == E_INVAL) /* nothing, or a file */
        e = E_OK;
    if (e == E_OK)
        *has_out = has;
    return e;
}

void log_aside_name(struct log_root *root, const char *name, const char *suffix,
                    char name_out[LOG_ASIDE_SIZE])
{
    const char *index = strrchr(name, '-');
    size_t size, room;
    uint64_t number;

    if (index == NULL || strlen(index) > INDEX_SIZE_MAX)
        index = name + strlen(name);
    size = (size_t)(index - name);
    room = aside_room(suffix) - strlen(index);
    os_random(root->os, &number, sizeof(number));
    snprintf(name_out, LOG_ASIDE_SIZE, "%.*s%s.%016llx%s", (int)(size < room ? size : room), name,
             index, (unsigned long long)number, suffix);
}

void log_replaced_name(struct log_root *root, const char *name, char name_out[LOG_ASIDE_SIZE])
{
    char *index;

    if (strlen(name) <= aside_room(LOG_REPLACED_SUFFIX)) {
        log_aside_name(root, name, LOG_REPLACED_SUFFIX, name_out);
        return;
    }
    snprintf(name_out, LOG_ASIDE_SIZE, "%s", name);
    index = strrchr(name_out, '-');
    assert(index != NULL);
    *index = '+';
}

enum err log_root_rename(struct log_root *root, const char *from, const char *to)
{
    enum err e = os_dir_rename(root->dir, from, to);
    enum err back;

    if (e != E_OK)
        return e;
    e = log_root_sync(root);
    if (e == E_OK)
        return E_OK;
    back = os_dir_rename(root->dir, to, from);
    (void)back; /* reads of the log go on if they can */
    return e;
}

enum err log_root_set_aside(struct log_root *root, const char *name)
{
    char to[LOG_ASIDE_SIZE];

    log_aside_name(root, name, LOG_STRAY_SUFFIX, to);
    return log_root_rename(root, name, to);
}

enum err log_root_delete(struct log_root *root, const char *name)
{
    char to[LOG_ASIDE_SIZE];
    enum err e;

    log_aside_name(root, name, LOG_DELETED_SUFFIX, to);
    e = log_root_rename(root, name, to);
    if (e != E_OK)
        return e;
    e = os_dir_remove_tree(root->dir, to);
    (void)e; /* what is left is log_root_list's */
    return E_OK;
}

/* A directory whose log is deleted. */
struct removal {
    struct list_node node;
    struct log_root *root;
    char name[LOG_ASIDE_SIZE];
};

enum err log_root_delete_soon(struct log_root *root, const char *name, struct list_node *removals)
{
    struct removal *r = mem_alloc(sizeof(*r));
    enum err e;

    if (r == NULL)
        return E_NOMEM;
    *r = (struct removal){.root = root};
    log_aside_name(root, name, LOG_DELETED_SUFFIX, r->name);
    e = os_dir_rename(root->dir, name, r->name);
    if (e != E_OK) {
        mem_free(r);
        return e;
    }
    list_push_back(removals, &r->node);
    return E_OK;
}

/* The names of one root, with one sync for all. */
static enum err remove_in(struct log_root *root, struct list_node *removals)
{
    enum err e = log_root_sync(root);
    struct list_node *next;

    for (struct list_node *n = removals->next; n != removals; n = next) {
        struct removal *r = LIST_ENTRY(n, struct removal, node);

        next = n->next;
        if (r->root != root)
            continue;
        if (e == E_OK) {
            enum err left = os_dir_remove_tree(root->dir, r->name);

            (void)left; /* is log_root_list's */
        }
        list_remove(n);
        mem_free(r);
    }
    return e;
}

enum err log_remove_deleted(struct list_node *removals)
{
    enum err first = E_OK;

    while (!list_is_empty(removals)) {
        enum err e = remove_in(LIST_ENTRY(removals->next, struct removal, node)->root, removals);

        if (first == E_OK)
            first = e;
    }
    return first;
}
