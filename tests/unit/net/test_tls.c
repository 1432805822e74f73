/* TLS below a connection: the protocol notices nothing, and strangers cost little. */
#include <semaphore.h>

#include "base/buf.h"
#include "config/config.h"
#include "lib/certificate.h"
#include "lib/folder.h"
#include "net/conn.h"
#include "os/dir.h"
#include "os/file.h"
#include "os/thread.h"
#include "rig.h"
#include "tls/guard.h"
#include "trace/trace.h"
#include "unit.h"

enum { LINES_SIZE = 20000 };

static const char BEGIN[] = "\x16\3\1\2\0\1"; /* of a ClientHello */

struct lab {
    struct rig *rig;
    struct config *config;
    struct tls_guards *guards;
    struct trace *trace;
    char lines[LINES_SIZE]; /* of the trace */
    struct rig_conn *far;   /* that connects */
    struct os_pool *pool;   /* NULL: the loop does the handshakes */
    struct os_job blocker;  /* keeps the pool busy */
    sem_t unblocked;
};

static void note(void *ctx, const char *line, size_t size)
{
    struct lab *lab = ctx;
    size_t used = strlen(lab->lines);

    assert_true(used + size < LINES_SIZE);
    slice_to_text(slice_of(line, size), lab->lines + used, LINES_SIZE - used);
}

static int64_t no_time(void *ctx)
{
    return 0;
}

static void set(struct lab *lab, const char *name, const char *value)
{
    assert_int_equal(config_set(lab->config, slice_of_text(name), slice_of_text(value),
                                CONFIG_SOURCE_FILE, NULL),
                     E_OK);
}

/* Byte i of what is sent is i % 251. */
static size_t checks(struct conn *conn, void *ctx, uint8_t *at, size_t size)
{
    struct rig_conn *rc = ctx;

    for (size_t i = 0; i < size; i++) {
        if (at[i] != (rc->received + i) % 251)
            fail_msg("byte %zu is another one", rc->received + i);
    }
    rc->received += size;
    return size;
}

static void fill(uint8_t *at, size_t size)
{
    for (size_t i = 0; i < size; i++)
        at[i] = (uint8_t)(i % 251);
}

static int setup(void **state)
{
    static const char *const SAME[] = {"ssl.truststore.certificates",
                                       "ssl.keystore.certificate.chain"};
    struct lab *lab = mem_must_alloc(sizeof(*lab));
    struct test_certificate certificate;
    struct report report = {0};

    rig_setup((void **)&lab->rig);
    test_certificate_make("here", "DNS:localhost,IP:127.0.0.1", 1, &certificate);
    lab->config = config_new();
    set(lab, "listeners", "SSL://127.0.0.1:1,PLAINTEXT://127.0.0.1:2");
    set(lab, "ssl.keystore.key", certificate.key);
    for (size_t i = 0; i < 2; i++)
        set(lab, SAME[i], certificate.certificate);
    lab->trace = trace_new((struct trace_outside){note, no_time, lab}, TRACE_LOGFMT);
    assert_int_equal(tls_guards_open(lab->rig->os, lab->config, lab->trace, &lab->guards, &report),
                     E_OK);
    lab->rig->options.guard = tls_guards_find(lab->guards, "SSL");
    lab->far = &lab->rig->conns[RIG_CONNS_MAX - 1];
    lab->far->rig = lab->rig;
    *state = lab;
    return 0;
}

static int setup_with_pool(void **state)
{
    struct lab *lab;

    setup(state);
    lab = *state;
    assert_int_equal(os_pool_open_background(lab->rig->os, 1, &lab->pool), E_OK);
    loop_lend_handshakes(lab->rig->loop, lab->pool);
    return 0;
}

static int teardown(void **state)
{
    struct lab *lab = *state;

    os_pool_close(lab->pool);
    loop_lend_handshakes(lab->rig->loop, NULL);
    if (lab->far->conn != NULL) {
        conn_close(lab->far->conn);
        loop_turn(lab->rig->loop);
    }
    rig_teardown((void **)&lab->rig);
    tls_guards_close(lab->guards);
    trace_free(lab->trace);
    config_free(lab->config);
    mem_free(lab);
    return 0;
}

/* The far end connects as `host`. */
static void dial(struct lab *lab, const char *host, const struct conn_events *events)
{
    struct net_endpoint to = {.host = "127.0.0.1", .port = listener_port(lab->rig->listener)};
    struct conn_options options = lab->rig->options;

    options.host = host;
    assert_int_equal(conn_connect(lab->rig->loop, &to, &options,
                                  (struct conn_handler){events, lab->far}, &lab->far->conn),
                     E_OK);
}

static void bytes_and_files_arrive_as_they_are(void **state)
{
    enum { SIZE = 900000, RANGE = 200000 };
    static const struct conn_events events = {
        .on_data = checks, .on_connected = rig_connected, .on_close = rig_closed};
    struct lab *lab = *state;
    uint8_t *bytes = mem_must_alloc(SIZE);
    char folder[TEST_FOLDER_SIZE];
    struct os_dir *dir;
    struct os_file *file;

    fill(bytes, SIZE);
    assert_true(test_folder_make("tls", folder, sizeof(folder)));
    assert_int_equal(os_dir_open(lab->rig->os, folder, false, &dir), E_OK);
    assert_int_equal(os_file_open(dir, "f", OS_FILE_NEW, &file), E_OK);
    assert_int_equal(os_file_write(file, 0, bytes, SIZE), E_OK);

    dial(lab, NULL, &events);
    conn_send_copy(lab->far->conn, slice_of(bytes, SIZE)); /* and comes back */
    RIG_UNTIL(lab->rig, lab->far->received == SIZE);
    assert_int_equal(lab->far->connected, 1);
    assert_int_equal(lab->rig->conns[0].connected, 0);

    lab->far->received = 0; /* a file in pieces, large and small, with bytes between them */
    for (size_t at = 0; at < SIZE;) {
        size_t size = at % 2 == 0 ? RANGE + 1 : 3000;

        size = size < SIZE - at ? size : SIZE - at;
        if (at % 3 == 0)
            conn_send_copy(lab->rig->conns[0].conn, slice_of(bytes + at, size));
        else
            conn_send_file(lab->rig->conns[0].conn, file, (int64_t)at, size);
        at += size;
    }
    RIG_UNTIL(lab->rig, lab->far->received == SIZE);

    conn_close_when_sent(lab->rig->conns[0].conn);
    RIG_UNTIL(lab->rig, lab->far->is_closed);
    assert_int_equal(lab->far->why, E_CLOSED);
    assert_string_equal(lab->lines, "");
    os_file_unref(file);
    os_dir_close(dir);
    test_folder_remove(folder);
    mem_free(bytes);
}

/* Takes a little at a time, and then wants to be asked again. */
static size_t sips(struct conn *conn, void *ctx, uint8_t *at, size_t size)
{
    size = size < 1000 ? size : 1000;
    checks(conn, ctx, at, size);
    conn_pause(conn);
    return size;
}

/* Bytes that TLS has opened already are nothing to epoll: they must come all the same. */
static void nothing_is_left_behind_by_a_pause(void **state)
{
    enum { SIZE = 200000 };
    struct lab *lab = *state;
    uint8_t *bytes = mem_must_alloc(SIZE);

    fill(bytes, SIZE);
    lab->rig->events.on_data = sips;
    dial(lab, NULL, &lab->rig->events);
    conn_send_copy(lab->far->conn, slice_of(bytes, SIZE));
    RIG_UNTIL(lab->rig, lab->rig->count == 1);
    while (lab->rig->conns[0].received < SIZE) {
        size_t before = lab->rig->conns[0].received;

        conn_resume(lab->rig->conns[0].conn);
        RIG_UNTIL(lab->rig, lab->rig->conns[0].received > before);
    }
    mem_free(bytes);
}

static void a_peer_with_another_name_is_refused(void **state)
{
    struct lab *lab = *state;

    dial(lab, "elsewhere", &lab->rig->events);
    RIG_UNTIL(lab->rig, lab->far->is_closed);
    assert_int_equal(lab->far->why, E_DENIED);
    assert_int_equal(lab->far->connected, 0);
    assert_non_null(strstr(lab->lines, "its certificate is not accepted: hostname mismatch"));
}

static void who_mixes_up_tls_and_plaintext_is_told_apart(void **state)
{
    static const struct {
        const char *listener;
        const char *bytes;
        size_t size;
        const char *reason;
    } CASES[] = {
        {"SSL", "GET / HTTP/1.1\r\n\r\n", 18, "use https://"},
        {"SSL", "PRI * HTTP/2.0\r\n", 16, "speaks gRPC without TLS"},
        {"SSL", "\0\0\0\x20\0\x12\0\3", 8, "set security.protocol=SSL"},
        {"SSL", "SSH-2.0-x", 9, "does not speak TLS"},
        {"PLAINTEXT", "\x16\3\1\2\0\1\0\1\xfc\3\3", 11, "set security.protocol=PLAINTEXT"},
    };
    struct lab *lab = *state;

    for (size_t i = 0; i < sizeof(CASES) / sizeof(CASES[0]); i++) {
        int fd;

        lab->lines[0] = '\0';
        lab->rig->options.guard = tls_guards_find(lab->guards, CASES[i].listener);
        fd = rig_dial(lab->rig);
        rig_say(fd, CASES[i].bytes, CASES[i].size);
        rig_hear_end(lab->rig, fd);
        assert_non_null(strstr(lab->lines, CASES[i].reason));
        assert_non_null(strstr(lab->lines, "peer=127.0.0.1:"));
        assert_int_equal(lab->rig->conns[i].received, 0);
        close(fd);
    }
}

static void who_only_looks_whether_somebody_listens_is_no_news(void **state)
{
    struct lab *lab = *state;
    int fd = rig_dial(lab->rig);

    close(fd);
    RIG_UNTIL(lab->rig, lab->rig->conns[0].is_closed);
    assert_string_equal(lab->lines, "");
}

/* Many begin a handshake and say no more: they hold a bounded number of sessions, and others get
 * in. */
static void half_open_handshakes_give_way(void **state)
{
    enum { MANY = 600, MOST = 256 };
    struct lab *lab = *state;
    int fds[MANY];

    for (int i = 0; i < MANY; i++) {
        fds[i] = rig_dial(lab->rig);
        rig_say(fds[i], BEGIN, sizeof(BEGIN) - 1);
        assert_true(lab->rig->loop->shakes.count <= MOST);
    }
    dial(lab, NULL, &lab->rig->events);
    RIG_UNTIL(lab->rig, lab->far->connected == 1);
    assert_true(lab->rig->loop->shakes.count <= MOST);
    for (int i = 0; i < MANY; i++)
        close(fds[i]);
}

static void block(struct os_job *job)
{
    sem_wait(&LIST_ENTRY(job, struct lab, blocker)->unblocked);
}

static void blocked(struct os_job *job)
{
}

/* A client whose handshake waits for a pool that is busy. */
static int dial_and_stall(struct lab *lab)
{
    int fd = rig_dial(lab->rig);

    sem_init(&lab->unblocked, 0, 0);
    lab->blocker = (struct os_job){.run = block, .done = blocked};
    os_pool_submit(lab->pool, &lab->blocker);
    rig_say(fd, BEGIN, sizeof(BEGIN) - 1);
    RIG_UNTIL(lab->rig, lab->rig->loop->shakes.lent != NULL);
    return fd;
}

static void others_are_served_while_a_handshake_is_computed(void **state)
{
    struct lab *lab = *state;
    int stalled;

    dial(lab, NULL, &lab->rig->events);
    RIG_UNTIL(lab->rig, lab->far->connected == 1);
    conn_send_copy(lab->far->conn, slice_of_text("a"));
    RIG_UNTIL(lab->rig, lab->far->received > 0); /* it goes to and fro from here on */
    stalled = dial_and_stall(lab);
    lab->far->received = 0;
    RIG_UNTIL(lab->rig, lab->far->received >= 100);
    assert_non_null(lab->rig->loop->shakes.lent);
    sem_post(&lab->unblocked);
    close(stalled);
}

static void a_socket_that_the_pool_has_is_closed_when_it_is_back(void **state)
{
    struct lab *lab = *state;
    int fd = dial_and_stall(lab);
    char byte;

    conn_close(lab->rig->conns[0].conn);
    RIG_UNTIL(lab->rig, lab->rig->conns[0].is_closed);
    assert_int_equal(recv(fd, &byte, 1, MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN);
    sem_post(&lab->unblocked);
    rig_hear_end(lab->rig, fd);
    close(fd);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, setup, teardown), WITH_POOL(name)
#define WITH_POOL(name)                                        \
    {                                                          \
#name " (pool)", name, setup_with_pool, teardown, NULL \
    }

TESTS(test_tls, CASE(bytes_and_files_arrive_as_they_are), CASE(nothing_is_left_behind_by_a_pause),
      CASE(a_peer_with_another_name_is_refused), CASE(who_mixes_up_tls_and_plaintext_is_told_apart),
      CASE(who_only_looks_whether_somebody_listens_is_no_news), CASE(half_open_handshakes_give_way),
      WITH_POOL(others_are_served_while_a_handshake_is_computed),
      WITH_POOL(a_socket_that_the_pool_has_is_closed_when_it_is_back));
