#pragma once

#include <stdatomic.h>

#include "base/buf.h"
#include "base/rng.h"
#include "base/vec.h"
#include "client/client.h"
#include "quorum/quorum.h"
#include "quorum/serve.h"
#include "storage/log.h"

struct os_dir;
struct os_file;

enum {
    QUORUM_CHUNK_SIZE = 256 * 1024, /* of the log, that is read at once */
    QUORUM_READ_SIZE_MAX = 1 << 30,
    QUORUM_BOOTSTRAP_MAX = 16,
};

extern const char quorum_topic_name[]; /* "__cluster_metadata" */
extern const struct uuid quorum_topic_id;

struct quorum_peer {
    struct list_node node;
    int32_t id; /* below -1: a bootstrap server */
    struct client *lines[QUORUM_LINES];
};

/* Snapshots of the metadata log: which there are, and when the next one is due. */
struct quorum_snapshots {
    struct raft_snapshot_id newest; /* end_offset -1: none */
    struct raft_snapshot_id before; /* the log begins there; end_offset -1: none */
    int64_t bytes_max;              /* that the log may grow by until the next one */
    int64_t interval_ms;            /* that may pass until the next one; 0: any time */
    int64_t log_bytes;              /* the log's size when the newest was taken */
    int64_t due_ms;                 /* for its age; 0: nothing is new */
    struct loop_timer timer;
    struct os_file *incoming;   /* of one that is being fetched; NULL: none, or it failed */
    struct raft_voters *voters; /* of the one that was installed last */
};

struct quorum {
    struct loop *loop;
    struct os_pool *pool;
    struct trace *trace;
    struct tls_guard *guard; /* for connections to others; NULL: plain */
    struct rng rng;
    struct quorum_identity identity;
    struct replica_roots *roots; /* in the order of the identity's directories */
    struct log_root *root;       /* the one that has the metadata log */
    void (*changed)(void *ctx);  /* quorum_options */
    void *ctx;
    bool has_changed;  /* and is to be told at the end of the turn */
    bool is_suspended; /* nothing is appended or voted until the disk answers */
    bool is_broken;    /* a write failed: nothing is appended or voted any more */

    struct log *log; /* journal.c */
    struct os_dir *dir;
    struct vec batches;   /* of struct raft_batch: that were appended last */
    struct os_file *copy; /* of the log; NULL: it could not be written. mend.c */
    int64_t copy_size;

    struct raft *raft; /* host.c */
    struct raft_update update;
    struct raft_status status;
    bool can_vote; /* process.roles */
    bool is_stepping;
    bool is_closing;
    struct raft_voters *voters; /* of the settings */
    struct net_endpoint bootstrap[QUORUM_BOOTSTRAP_MAX];
    int32_t bootstrap_count;
    struct net_endpoint own_at; /* where our controller is reached; port 0: nowhere */
    struct buf incoming;        /* what an answer brought: records, or a piece of a snapshot */
    struct list_node peers;     /* peer.c */
    struct list_node unsent;    /* message.c: to nodes that nobody knows the way to */
    struct list_node requests;  /* that raft has not answered: serve.c */
    struct list_node answered;  /* and those whose sender is to be told */
    struct list_node changes;   /* of the voters that raft has answered, as well */
    int32_t known_id;           /* peer.c: a leader that said where it is, in that epoch */
    int32_t known_epoch;
    struct net_endpoint known_at;
    bool is_double;          /* others say that our id leads, and it is not us */
    _Atomic bool is_waiting; /* waiting.c */
    struct loop_timer waiting_timer;
    struct loop_timer tick;
    struct loop_hook hook;

    struct quorum_snapshots snapshots; /* snapshots.c */
};

/* identity.c */

/* Another voter from now on. quorum_identity_keep() makes it last. */
void quorum_identity_change_voter(struct quorum_identity *identity, struct os *os);

/*
 * What the text of one meta.properties says must agree with `identity`, whose unknown parts
 * (cluster id "", node id -1) it fills. *directory_id_out is left as it is when the text has none.
 *
 *   E_INVAL    another version, another cluster or node; the report says which
 *   E_CORRUPT  a value is missing or senseless
 *   E_NOMEM, E_TOO_BIG
 */
NODISCARD enum err quorum_identity_decode(struct quorum_identity *identity, struct slice text,
                                          struct uuid *directory_id_out, struct report *report);

/*
 * Read meta.properties of every root, or make it; of a node that is new in its cluster,
 * quorum_identity_keep() does that later. E_INVAL: they contradict each other or us.
 * `voters`: those of the settings, of which a new cluster's id is made; NULL: a random one.
 */
NODISCARD enum err quorum_identity_open(struct quorum_identity *identity,
                                        const struct raft_voters *voters,
                                        const struct quorum_options *options,
                                        struct report *report);

NODISCARD enum err quorum_identity_keep(const struct quorum_identity *identity,
                                        struct replica_roots *roots, struct report *report);

/* settings.c */

/* "1@host:9093,2@host:9093"; NULL when there are none. E_INVAL, E_TOO_BIG: the report says which */
NODISCARD enum err quorum_voters_parse(const char *text, struct raft_voters **voters_out,
                                       struct report *report);

/* q->voters and q->bootstrap. */
NODISCARD enum err quorum_settings_read(struct quorum *q, const struct quorum_options *options,
                                        struct report *report);

/* q->own_at; the identity is known. */
void quorum_settings_find_own(struct quorum *q, const struct config *config);

/* Is there to be any other node? */
bool quorum_settings_name_others(const struct quorum *q);

/* Look for a leader at the voters of the settings, as at bootstrap servers; false: there is none.
 */
bool quorum_settings_seek(struct quorum *q);

/* copy.c: second copies of small files */

/* Add the text of the copy of file `name`. E_NOT_FOUND; E_CORRUPT; errors of os_dir_read_file. */
NODISCARD enum err quorum_copy_read(struct os_dir *dir, const char *name, struct buf *text_out);

/* Durable on return. */
NODISCARD enum err quorum_copy_write(struct os_dir *dir, const char *name, struct slice text);

/* Do they differ in one bit? Nobody writes such a change. */
bool quorum_copy_is_flip(struct slice a, struct slice b);

/* state.c: the file quorum-state */

/* E_CORRUPT, E_UNSUPPORTED (a later version) */
NODISCARD enum err quorum_state_decode(struct slice text, struct raft_state *state_out);
NODISCARD enum err quorum_state_encode(const struct raft_state *state, struct buf *text);

/*
 * Of two copies that may be damaged or older. As raft wants it when there are none. *is_mended_out:
 * they did not say the same, and do now. E_CORRUPT: neither can be read.
 */
NODISCARD enum err quorum_state_read(struct os_dir *dir, struct raft_state *state_out,
                                     bool *is_mended_out, struct report *report);

/* Durable on return. */
NODISCARD enum err quorum_state_write(struct os_dir *dir, const struct raft_state *state);

/* mend.c: the second copy of the metadata log */

struct quorum_mended {
    int32_t batches;   /* that were put back from the copy */
    bool is_damaged;   /* there are bytes that neither is a batch nor does the copy know; or torn */
    int64_t copy_size; /* -1: it is not the same as the log, up to its end */
    int64_t end_offset; /* of the log */
};

/* Before the log in `dir` is opened. Errors of os/. */
NODISCARD enum err quorum_log_mend(struct os_dir *dir, struct quorum_mended *result_out);

/* Go on with the copy that is there, if it is the same as the log; else make it anew. */
void quorum_log_copy_open(struct quorum *q, const struct quorum_mended *found);
void quorum_log_copy_add(struct quorum *q, struct slice bytes);

/* After the log was cut. */
void quorum_log_copy_renew(struct quorum *q);
void quorum_log_copy_close(struct quorum *q);

/* journal.c: the log on disk */

NODISCARD enum err quorum_journal_open(struct quorum *q, const struct quorum_options *options,
                                       struct report *report);
void quorum_journal_close(struct quorum *q);

/*
 * The metadata here cannot be read, and other nodes have them: set them aside, and come back as
 * another voter, as after a lost disk. What we voted and confirmed may be forgotten.
 */
NODISCARD enum err quorum_journal_begin_anew(const struct quorum_options *options,
                                             struct quorum_identity *identity,
                                             struct report *report);

/*
 * Append whole batches, as leader (offsets and epoch are written into them) or as they came.
 * q->batches describes them then; empty after an error of log_append.
 */
NODISCARD enum err quorum_journal_append(struct quorum *q, struct buf *bytes, bool is_replica);

/* Add the batches from `offset` on, below `limit`; the last one may be cut. Errors of log_read. */
NODISCARD enum err quorum_journal_read(struct quorum *q, int64_t offset, int64_t limit,
                                       size_t size_max, struct buf *bytes);

/* Describe whole batches, of which the last may be cut: *size_out bytes are whole. */
NODISCARD enum err quorum_batches_describe(struct slice bytes, struct vec *batches,
                                           size_t *size_out);
/* The last VotersRecord of a control batch takes the place of *voters; without one it stays. */
NODISCARD enum err quorum_batch_voters(struct slice batch, struct raft_voters **voters);
void quorum_batches_init(struct vec *batches);
void quorum_batches_clear(struct vec *batches);

/* snapshots.c: taking, finding, sending and installing snapshots */

void quorum_snapshots_init(struct quorum *q, const struct config *config);
void quorum_snapshots_release(struct quorum *q);

/*
 * Find the newest whole one and tell raft; the log is begun anew if a crash left it behind that.
 * E_CORRUPT: the log begins after all of them
 */
NODISCARD enum err quorum_snapshots_open(struct quorum *q, struct report *report);

/* Take one of `image`, if one is due; NULL: the image is not that of `committed`. True: there is.
 */
bool quorum_snapshot_take(struct quorum *q, struct meta_image *image, int64_t committed);

/*
 * For another node: fill `bytes` to its capacity with the file from `position` on.
 * E_NOT_FOUND; E_OUT_OF_RANGE: it ends before
 */
NODISCARD enum err quorum_snapshot_read(struct quorum *q, struct raft_snapshot_id id,
                                        int64_t position, struct buf *bytes, int64_t *size_out);

/* Raft wants the bytes in q->incoming kept, and after the last ones the snapshot installed. The
 * event says what became of it. */
void quorum_snapshot_receive(struct quorum *q, const struct raft_answer *answer);
struct raft_event quorum_snapshot_install(struct quorum *q, struct raft_snapshot_id id);

/* snapshot.c: reading one */

/*
 * Is it whole and undamaged? *voters_out are those that it names, NULL: none. E_CORRUPT, E_NOMEM
 */
NODISCARD enum err quorum_snapshot_check(struct slice bytes, struct raft_voters **voters_out);

/* host.c: raft and what it wants done */

NODISCARD enum err quorum_host_open(struct quorum *q, const struct quorum_options *options,
                                    struct report *report);
void quorum_host_close(struct quorum *q);

/* Give raft an event and do what it asks for. Not from inside of itself. */
void quorum_step(struct quorum *q, const struct raft_event *event);

/* peer.c */

void quorum_peers_close(struct quorum *q);
bool quorum_peer_find(const struct quorum *q, int32_t id, struct net_endpoint *out);

/* Somebody says where the leader of an epoch is. */
struct quorum_leader {
    int32_t leader_id;
    int32_t epoch;
};
void quorum_peer_learn(struct quorum *q, struct quorum_leader leader, struct slice host,
                       int32_t port);

/* message.c: to another node; its answer becomes an event, which `step` is given. */
void quorum_message_send(struct quorum *q, const struct raft_message *raft,
                         void (*step)(struct quorum *q, const struct raft_event *event));

void quorum_messages_close(struct quorum *q);

/* waiting.c: after each step */
void quorum_waiting_follow(struct quorum *q);

/* records.c: what lies in the log */

/* Add the values of a batch that is no control batch; `unpack` is room for it. */
NODISCARD enum err quorum_batch_values(struct slice batch, struct buf *unpack,
                                       struct meta_records *records);

/* Append one batch of those records to `bytes`. */
NODISCARD enum err quorum_build_batch(struct quorum *quorum, const struct meta_records *records,
                                      struct buf *bytes);

/* Append the control batch that raft wants: a LeaderChangeMessage, a VotersRecord, or both. */
NODISCARD enum err quorum_build_control(struct quorum *quorum, const struct raft_update *update,
                                        struct buf *bytes);

/*
 * Append `image` as a snapshot of the log up to `id`. E_AGAIN: a metadata transaction is under way
 */
NODISCARD enum err quorum_build_snapshot(struct quorum *quorum, struct raft_snapshot_id id,
                                         struct meta_image *image, struct buf *bytes);

/* check.c: E_UNSUPPORTED: a newer version wrote something in the log or its snapshot that we do not
 * know. */
NODISCARD enum err quorum_check_log(struct quorum *quorum, struct report *report);
