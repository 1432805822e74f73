#include <inttypes.h>
#include <string.h>

#include "base/parse.h"
#include "os/dir.h"
#include "quorum/quorum_priv.h"

/*
 * quorum-state, as Kafka keeps it beside the metadata log: who was voted for in which epoch. One
 * flat JSON object (version 0 also has an array, which says nothing that we need):
 *
 *     {"leaderId":1,"leaderEpoch":2,"votedId":-1,"votedDirectoryId":"AAAAAAAAAAAAAAAAAAAAAA",
 *      "data_version":1}
 */
static const char file_name[] = "quorum-state";

enum { FILE_SIZE_MAX = 64 * 1024 };

static bool is_blank(uint8_t c)
{
    return c == ' ' || c == '\t' || c == '\n' || c == '\r';
}

/* What stands behind `"name":`, up to the comma or bracket that ends it; NULL: no such field. */
static struct slice field(struct slice text, const char *name)
{
    size_t name_size = strlen(name);

    for (size_t i = 0; i + name_size + 3 <= text.size; i++) {
        size_t at = i + name_size + 2;
        size_t end;

        if (text.at[i] != '"' || memcmp(text.at + i + 1, name, name_size) != 0 ||
            text.at[at - 1] != '"')
            continue;
        while (at < text.size && is_blank(text.at[at]))
            at++;
        if (at == text.size || text.at[at++] != ':')
            continue;
        while (at < text.size && is_blank(text.at[at]))
            at++;
        end = at;
        while (end < text.size && text.at[end] != ',' && text.at[end] != '}' &&
               !is_blank(text.at[end]))
            end++;
        return slice_of(text.at + at, end - at);
    }
    return (struct slice){0};
}

static bool number(struct slice text, const char *name, int32_t *number_out)
{
    int64_t value;

    if (parse_i64(field(text, name), &value) != E_OK || value < -1 || value > INT32_MAX)
        return false;
    *number_out = (int32_t)value;
    return true;
}

enum err quorum_state_decode(struct slice text, struct raft_state *state_out)
{
    struct raft_state state = {0};
    struct slice directory = field(text, "votedDirectoryId");
    int32_t version;

    if (!number(text, "data_version", &version) || !number(text, "leaderId", &state.leader_id) ||
        !number(text, "leaderEpoch", &state.epoch) || !number(text, "votedId", &state.voted.id))
        return E_CORRUPT;
    if (version > 1)
        return E_UNSUPPORTED;
    if (version == 1 &&
        (directory.size < 2 || uuid_parse(slice_of(directory.at + 1, directory.size - 2),
                                          &state.voted.directory_id) != E_OK))
        return E_CORRUPT;
    *state_out = state;
    return E_OK;
}

enum err quorum_state_encode(const struct raft_state *state, struct buf *text)
{
    char id[UUID_TEXT_SIZE];

    uuid_to_text(state->voted.directory_id, id);
    return buf_printf(text,
                      "{\"leaderId\":%" PRId32 ",\"leaderEpoch\":%" PRId32 ",\"votedId\":%" PRId32
                      ",\"votedDirectoryId\":\"%s\",\"data_version\":1}",
                      state->leader_id, state->epoch, state->voted.id, id);
}

enum err quorum_state_write(struct os_dir *dir, const struct raft_state *state)
{
    struct buf text;
    enum err e;

    buf_init(&text, FILE_SIZE_MAX);
    e = quorum_state_encode(state, &text);
    if (e == E_OK)
        e = quorum_copy_write(dir, file_name, buf_slice(&text));
    if (e == E_OK)
        e = os_dir_replace_file(dir, file_name, buf_slice(&text));
    buf_release(&text);
    return e;
}

static enum err read_one(struct os_dir *dir, bool is_copy, struct raft_state *state_out)
{
    struct buf text;
    enum err e;

    buf_init(&text, FILE_SIZE_MAX);
    e = is_copy ? quorum_copy_read(dir, file_name, &text) : os_dir_read_file(dir, file_name, &text);
    if (e == E_OK)
        e = quorum_state_decode(buf_slice(&text), state_out);
    buf_release(&text);
    return e;
}

/* Does the file differ from its copy by one bit? Then no later version wrote it, whatever it says.
 */
static bool is_flipped(struct os_dir *dir)
{
    struct buf file, copy;
    bool is_flip;

    buf_init(&file, FILE_SIZE_MAX);
    buf_init(&copy, FILE_SIZE_MAX);
    is_flip = os_dir_read_file(dir, file_name, &file) == E_OK &&
              quorum_copy_read(dir, file_name, &copy) == E_OK &&
              quorum_copy_is_flip(buf_slice(&file), buf_slice(&copy));
    buf_release(&copy);
    buf_release(&file);
    return is_flip;
}

static bool is_equal(const struct raft_state *a, const struct raft_state *b)
{
    return a->epoch == b->epoch && a->leader_id == b->leader_id &&
           raft_replica_equal(a->voted, b->voted);
}

/*
 * Both can be read. The later epoch counts: Kafka and older versions write the file alone, a crash
 * comes between the two, and a flipped digit that makes an epoch larger takes no vote back. In one
 * epoch a vote and a leader are only ever added, and the copy has a checksum.
 */
static struct raft_state merge(const struct raft_state *file, const struct raft_state *copy)
{
    struct raft_state state = *copy;

    if (file->epoch != copy->epoch)
        return file->epoch > copy->epoch ? *file : *copy;
    if (state.voted.id < 0)
        state.voted = file->voted;
    if (state.leader_id < 0)
        state.leader_id = file->leader_id;
    return state;
}

enum err quorum_state_read(struct os_dir *dir, struct raft_state *state_out, bool *is_mended_out,
                           struct report *report)
{
    static const struct raft_state NONE = {.epoch = -1, .leader_id = -1, .voted.id = -1};
    struct raft_state file = NONE, copy = NONE;
    enum err e = read_one(dir, false, &file);
    enum err copy_e = read_one(dir, true, &copy);

    *is_mended_out = false;
    if (e == E_UNSUPPORTED && is_flipped(dir))
        e = E_CORRUPT;
    if (e == E_UNSUPPORTED || (e != E_OK && copy_e != E_OK)) {
        if (e == E_NOT_FOUND && copy_e == E_NOT_FOUND) {
            *state_out = NONE;
            return E_OK;
        }
        report_set(report, "%s: %s", file_name, err_text(e));
        return e == E_NOT_FOUND ? E_CORRUPT : e;
    }
    *state_out = e != E_OK ? copy : copy_e != E_OK ? file : merge(&file, &copy);
    if (e == E_OK && copy_e == E_OK && is_equal(&file, &copy))
        return E_OK;
    *is_mended_out = e != E_OK || copy_e != E_NOT_FOUND;
    e = quorum_state_write(dir, state_out);
    if (e != E_OK)
        report_set(report, "write %s: %s", file_name, err_text(e));
    return e;
}
