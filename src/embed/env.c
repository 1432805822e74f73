#include <stdio.h>
#include <string.h>

#include "base/mem.h"
#include "embed/embed_priv.h"
#include "os/dir.h"
#include "os/file.h"
#include "os/fork.h"
#include "os/os.h"
#include "os/thread.h"

/*
 * An environment, and the calls on its root as a whole.
 *
 * dlog_env_close() with a log open is DLOG_E_BUSY, and the handle stays valid. A C++ destructor
 * cannot act on that, so the root is also closed after its last user, which frees the lock and
 * ends the flusher. A program that goes on with the handle gets the root opened again.
 */
static const char LOCK_NAME[] = ".lock";
enum {
    DELETE_TOGETHER = 1024 /* logs that share a sync: what is kept of each meanwhile has an end */
};

bool embed_is_forked(const struct dlog_env *env)
{
    return os_fork_mark_is_child(env->mark);
}

void embed_env_ref(struct dlog_env *env)
{
    atomic_fetch_add(&env->refs, 1);
}

void embed_env_unref(struct dlog_env *env)
{
    if (atomic_fetch_sub(&env->refs, 1) > 1)
        return;
    os_fork_mark_close(env->mark);
    mem_free(env);
}

static struct dlog_env *env_new(const struct dlog_env_options *options)
{
    struct dlog_env *env = mem_alloc_zero(sizeof(*env));

    if (env == NULL)
        return NULL;
    if (os_fork_mark_open(&env->mark) != E_OK) {
        mem_free(env);
        return NULL;
    }
    atomic_init(&env->refs, 1);
    env->trace = options->trace;
    env->trace_ctx = options->trace_ctx;
    env->trace_level = options->trace_level;
    env->maintain_ms = options->maintain_ms;
    env->disk_limits = (struct log_disk_limits){
        .warn_percent = (int32_t)options->disk_warn_percent,
        .throttle_percent = (int32_t)options->disk_throttle_percent,
        .reserve_bytes = options->disk_reserve_bytes,
    };
    atomic_init(&env->disk_level, LOG_DISK_OK);
    os_mutex_init(&env->life);
    os_mutex_init(&env->lock);
    os_cond_init(&env->wake);
    os_cond_init(&env->left);
    map_slice_init_borrowing(&env->names, 0);
    embed_closed_init(env);
    heap_init(&env->due);
    return env;
}

static void close_root(struct dlog_env *env)
{
    if (env->flusher != NULL) {
        os_mutex_lock(&env->lock);
        env->is_closing = true;
        os_cond_signal(&env->wake);
        os_mutex_unlock(&env->lock);
        os_thread_join(env->flusher);
        env->flusher = NULL;
        env->is_closing = false;
    }
    embed_finish_closed(env, SIZE_MAX);
    log_root_close(env->root);
    env->root = NULL;
}

void embed_env_close(struct dlog_env *env)
{
    if (env == NULL)
        return;
    close_root(env);
    mem_free(env->path);
    map_slice_release(&env->closed);
    map_slice_release(&env->closing);
    map_slice_release(&env->names);
    os_lock_release(env->outer_lock);
    os_close(env->os);
    os_cond_release(&env->wake);
    os_cond_release(&env->left);
    os_mutex_release(&env->lock);
    os_mutex_release(&env->life);
    embed_env_unref(env);
}

/* Open the root; with `must_exist` nothing is created. */
static enum err open_root(struct dlog_env *env, const char *path, bool must_exist,
                          struct report *report)
{
    enum err e = env->os == NULL ? os_open(&env->os) : E_OK;
    struct os_dir *dir;

    if (e != E_OK)
        return e;
    if (must_exist) {
        e = os_dir_open(env->os, path, false, &dir);
        if (e != E_OK) {
            report_set(report, "%s: %s", path, err_text(e));
            return e;
        }
        os_dir_close(dir);
    }
    e = log_root_open(env->os, path, &env->root, report);
    if (e == E_BUSY)
        report_set(report,
                   "log directory %s is open in another process, or in this one through an "
                   "environment or log that was not closed: it holds the lock on %s/%s",
                   path, path, LOCK_NAME);
    if (e == E_OK) {
        embed_disk_guard(env);
        embed_files_init(env);
    }
    return e;
}

/* What a crash left of deleted logs goes. */
static bool ignore(void *ctx, const char *name)
{
    return true;
}

static enum err start(struct dlog_env *env, struct report *report)
{
    enum err e = os_thread_start(env->os, "dlog-flusher", embed_flusher_main, env, &env->flusher);

    if (e != E_OK)
        report_set(report, "start the flusher thread: %s", err_text(e));
    return e;
}

static enum err keep_path(struct dlog_env *env, const char *path)
{
    char resolved[OS_PATH_SIZE];
    const char *kept = os_path_resolve(path, resolved) == E_OK ? resolved : path;
    size_t size = strlen(kept) + 1;

    env->path = mem_alloc(size);
    if (env->path == NULL)
        return E_NOMEM;
    memcpy(env->path, kept, size);
    return E_OK;
}

enum err embed_env_enter(struct dlog_env *env, struct report *report)
{
    enum err e = E_OK;

    os_mutex_lock(&env->life);
    if (env->root == NULL) {
        e = open_root(env, env->path, true, report);
        if (e == E_OK)
            e = start(env, report);
        if (e != E_OK)
            close_root(env);
    }
    if (e == E_OK) {
        env->users++;
        env->wants_close = false;
    }
    os_mutex_unlock(&env->life);
    return e;
}

void embed_env_leave(struct dlog_env *env)
{
    os_mutex_lock(&env->life);
    if (--env->users == 0 && env->wants_close)
        close_root(env);
    os_mutex_unlock(&env->life);
}

int dlog_env_open(const char *path, const struct dlog_env_options *options,
                  struct dlog_env **env_out)
{
    struct report report = {0};
    struct dlog_env_options o;
    struct dlog_env *env = NULL;
    enum err e;

    if (path == NULL || env_out == NULL)
        return DLOG_E_INVAL;
    e = embed_env_options(options, &o, &report);
    if (e != E_OK)
        return embed_tell_env_early(options, e, &report);
    env = env_new(&o);
    e = env == NULL ? E_NOMEM : open_root(env, path, o.must_exist, &report);
    if (e == E_OK) {
        e = log_root_list(env->root, ignore, NULL);
        if (e != E_OK)
            report_set(&report, "look into %s: %s", path, err_text(e));
    }
    if (e == E_OK)
        e = keep_path(env, path);
    if (e == E_OK)
        e = start(env, &report);
    if (e != E_OK) {
        embed_env_close(env);
        return embed_tell(o.report, o.report_size, e, &report);
    }
    *env_out = env;
    return embed_tell(o.report, o.report_size, E_OK, &report);
}

/*
 * The directory may lie in the root of somebody who would open this log, too: then there is a lock
 * beside it.
 */
static enum err lock_outer(struct dlog_env *env, const char *path, struct report *report)
{
    char above[OS_PATH_SIZE];
    struct os_file *file;
    struct os_dir *dir;
    enum err e;

    if (snprintf(above, sizeof(above), "%s/..", path) >= (int)sizeof(above))
        return E_INVAL;
    if (os_dir_open(env->os, above, false, &dir) != E_OK)
        return E_OK; /* may not be looked into, so no root of ours */
    e = os_file_open(dir, LOCK_NAME, OS_FILE_READ, &file);
    if (e == E_OK) {
        os_file_unref(file);
        e = os_dir_lock(dir, LOCK_NAME, &env->outer_lock);
        if (e == E_BUSY)
            report_set(report, "%s: another process has the root around it open (%s/%s)", path,
                       above, LOCK_NAME);
    }
    os_dir_close(dir);
    return e == E_BUSY ? E_BUSY : E_OK;
}

enum err embed_env_open_dir(const char *dir, const struct dlog_options *options,
                            struct dlog_env **env_out, struct report *report)
{
    struct dlog_env_options o;
    struct dlog_env *env = NULL;
    enum err e = embed_env_options(NULL, &o, report);

    if (e != E_OK)
        return e;
    env = env_new(&o);
    e = env == NULL ? E_NOMEM : open_root(env, dir, options->create == DLOG_CREATE_NEVER, report);
    if (e == E_OK)
        e = lock_outer(env, dir, report);
    if (e == E_OK)
        e = keep_path(env, dir);
    if (e == E_OK)
        e = start(env, report);
    if (e != E_OK) {
        embed_env_close(env);
        return e;
    }
    *env_out = env;
    return E_OK;
}

int dlog_env_close(struct dlog_env *env)
{
    bool is_used;

    if (env == NULL)
        return DLOG_OK;
    if (embed_is_forked(env))
        return DLOG_E_FORKED;
    os_mutex_lock(&env->life);
    is_used = env->users > 0;
    env->wants_close = is_used;
    if (is_used)
        embed_trace(env, DLOG_LEVEL_WARN,
                    "dlog_env_close of %s: a log is still open; close the logs first. The "
                    "directory is unlocked when the last one is closed",
                    env->path);
    os_mutex_unlock(&env->life);
    if (is_used)
        return DLOG_E_BUSY;
    embed_env_close(env);
    return DLOG_OK;
}

enum err embed_claim(struct dlog_env *env, const char *name, void *user)
{
    struct slice key = slice_of_text(name);
    const void *other;
    enum err e;

    os_mutex_lock(&env->lock);
    other = map_slice_find(&env->names, key);
    if (other != NULL)
        e = other == user ? E_EXISTS : E_BUSY;
    else
        e = map_slice_put(&env->names, key, user);
    os_mutex_unlock(&env->lock);
    return e;
}

void embed_unclaim(struct dlog_env *env, const char *name)
{
    os_mutex_lock(&env->lock);
    map_slice_remove(&env->names, slice_of_text(name));
    os_mutex_unlock(&env->lock);
}

/* The names are collected first: `each` may do what it likes to the root. */
struct names {
    struct buf text; /* NUL after each */
    enum err err;
};

static bool collect(void *ctx, const char *name)
{
    struct names *names = ctx;

    if (embed_is_name(name))
        names->err = buf_append(&names->text, name, strlen(name) + 1);
    return names->err == E_OK;
}

int dlog_list(struct dlog_env *env, bool (*each)(void *ctx, const char *name), void *ctx)
{
    struct names names = {.err = E_OK};
    enum err e;

    if (env == NULL || each == NULL)
        return DLOG_E_INVAL;
    if (embed_is_forked(env))
        return DLOG_E_FORKED;
    e = embed_env_enter(env, NULL);
    if (e != E_OK)
        return embed_err(e);
    buf_init(&names.text, SIZE_MAX);
    e = log_root_list(env->root, collect, &names);
    if (e == E_OK)
        e = names.err;
    for (size_t at = 0; e == E_OK && at < names.text.size;) {
        const char *name = (const char *)names.text.at + at;
        bool has_log = false;

        e = log_root_has_log(env->root, name, &has_log);
        if (e == E_OK && has_log && !each(ctx, name))
            break;
        at += strlen(name) + 1;
    }
    buf_release(&names.text);
    embed_env_leave(env);
    return embed_err(e);
}

/* It is claimed. One that was just closed need not be left clean first. */
static enum err delete_claimed(struct dlog_env *env, const char *name, struct list_node *removals)
{
    struct log *engine = embed_take_closed(env, name);
    bool has_log;
    enum err e = log_root_has_log(env->root, name, &has_log);

    if (e == E_OK && !has_log)
        e = E_NOT_FOUND;
    if (e == E_OK && engine == NULL)
        return log_root_delete_soon(env->root, name, removals);
    if (e == E_OK)
        e = log_delete_soon(engine, removals);
    if (e != E_OK)
        log_close(engine);
    return e;
}

/* Its name stays claimed if there is no error: a crash may bring the log back until the sync. */
static int delete_soon(struct dlog_env *env, const char *name, struct list_node *removals)
{
    enum err e;

    if (name == NULL || !embed_is_name(name))
        return DLOG_E_INVAL;
    if (log_root_is_broken(env->root))
        return DLOG_E_BROKEN;
    e = embed_claim(env, name, removals);
    if (e == E_EXISTS) /* the same name again */
        return DLOG_E_NOT_FOUND;
    if (e != E_OK)
        return embed_err(e);
    e = delete_claimed(env, name, removals);
    if (e != E_OK)
        embed_unclaim(env, name);
    return embed_err(e);
}

/* Logs that share a sync. */
static void delete_together(struct dlog_env *env, const char *const *names, size_t count, int *errs)
{
    struct list_node removals;
    int err = embed_is_forked(env) ? DLOG_E_FORKED : embed_err(embed_env_enter(env, NULL));

    if (err != DLOG_OK) {
        for (size_t i = 0; i < count; i++)
            errs[i] = err;
        return;
    }
    list_init(&removals);
    for (size_t i = 0; i < count; i++)
        errs[i] = delete_soon(env, names[i], &removals);
    err = embed_err(log_remove_deleted(&removals));
    for (size_t i = 0; i < count; i++) {
        if (errs[i] != DLOG_OK)
            continue;
        errs[i] = err;
        embed_unclaim(env, names[i]);
        if (err == DLOG_OK)
            embed_trace(env, DLOG_LEVEL_INFO, "log %s: deleted", names[i]);
    }
    embed_env_leave(env);
}

int dlog_delete_many(struct dlog_env *env, const char *const *names, size_t count, int *errs)
{
    int first = DLOG_OK;

    if (env == NULL || (names == NULL && count > 0))
        return DLOG_E_INVAL;
    for (size_t at = 0; at < count; at += DELETE_TOGETHER) {
        size_t together = count - at < DELETE_TOGETHER ? count - at : DELETE_TOGETHER;
        int own[DELETE_TOGETHER];
        int *here = errs == NULL ? own : errs + at;

        delete_together(env, names + at, together, here);
        for (size_t i = 0; i < together && first == DLOG_OK; i++)
            first = here[i];
    }
    return first;
}

int dlog_delete(struct dlog_env *env, const char *name)
{
    return dlog_delete_many(env, &name, 1, NULL);
}
