/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>

#include "base/clock.h"
#include "base/error.h"
#include "echo_server.h"
#include "rpc/transport.h"
#include "support/connect.h"

/* A real client and a real server, over a real socket. */

static struct rpc_client *client;
static struct rpc_arena arena; /* for the main thread */

static void start_server_and_client(struct echo_options server)
{
    echo_server_start(server);
    const struct rpc_client_options options = {
        .path = echo.path, .cancel_fd = -1, .transports = server.transports};
    assert_int_equal(rpc_client_connect(&options, &client), 0);
}

static int set_up(void **)
{
    start_server_and_client((struct echo_options){0});
    return 0;
}

/* ---- a transport that signs and seals, if badly ---- */

#define SUM_SIZE 4

static struct rpc_transport_methods sealing_methods;

static uint32_t sum_of(const uint8_t *data, size_t size)
{
    uint32_t sum = 0;

    for (size_t i = 0; i < size; i++)
        sum = sum * 31 + data[i] + 1;
    return sum;
}

static void scramble(uint8_t *data, size_t size)
{
    for (size_t i = 0; i < size; i++)
        data[i] ^= (uint8_t)(0x5a + i);
}

static void set_fragment_size(uint8_t *fragment, size_t size)
{
    const uint16_t wire = htole16((uint16_t)size);

    memcpy(fragment + 8, &wire, sizeof(wire));
}

static int seal(struct rpc_transport *, const uint8_t *fragment, size_t size, struct buffer *out)
{
    const size_t start = out->size;

    buffer_append(out, fragment, size);
    buffer_append_u32(out, sum_of(fragment, size));
    if (buffer_failed(out))
        return -ENOMEM;
    scramble(out->data + start + PDU_HEADER_SIZE, size + SUM_SIZE - PDU_HEADER_SIZE);
    set_fragment_size(out->data + start, size + SUM_SIZE);
    return 0;
}

static int unseal(struct rpc_transport *, uint8_t *fragment, size_t size)
{
    struct reader sum;

    if (size < PDU_HEADER_SIZE + SUM_SIZE)
        return -EBADMSG;
    scramble(fragment + PDU_HEADER_SIZE, size - PDU_HEADER_SIZE);
    size -= SUM_SIZE;
    set_fragment_size(fragment, size);
    sum = reader_over(fragment + size, SUM_SIZE);
    return reader_u32(&sum) == sum_of(fragment, size) ? 0 : -EBADMSG;
}

static struct rpc_transport *accept_sealing(int fd, rpc_dispose_fn dispose)
{
    struct rpc_transport *t = rpc_transport_unix(fd, dispose);

    if (t)
        t->methods = &sealing_methods;
    return t;
}

static int connect_sealing(const char *address, unsigned timeout_ms, int cancel_fd,
                           struct rpc_transport **ret)
{
    int r = rpc_transport_unix_connect(address, timeout_ms, cancel_fd, ret);

    if (r == 0)
        (*ret)->methods = &sealing_methods;
    return r;
}

static const struct rpc_transport_type sealing_transports[] = {
    {AF_UNIX, "", accept_sealing, connect_sealing}, {0}};

static int set_up_sealing(void **)
{
    struct rpc_transport *plain = rpc_transport_unix(open("/dev/null", O_RDONLY), NULL);

    sealing_methods = *plain->methods;
    sealing_methods.protect = seal;
    sealing_methods.unprotect = unseal;
    sealing_methods.growth = SUM_SIZE;
    plain->methods->destroy(plain);
    start_server_and_client((struct echo_options){.transports = sealing_transports});
    return 0;
}

static int tear_down(void **state)
{
    rpc_arena_fini(&arena);
    rpc_client_unref(TAKE_PTR(client));
    return echo_server_stop(state);
}

#define CALL(client, arena, name, args)                                                            \
    rpc_client_call((client), &rpc_cmrp, &cmrp_op_##name, (args), (arena))

static struct rpc_context open_resource(struct rpc_client *c, const char *name)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena own = {0};
    struct cmrp_OpenResource a = {.name = (char *)name};

    assert_int_equal(CALL(c, &own, OpenResource, &a), 0);
    assert_int_equal(a.status, 0);
    return a.resource;
}

static uint32_t get_id(struct rpc_client *c, struct rpc_context resource, const char *expected)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena own = {0};
    struct cmrp_GetResourceId a = {.resource = resource};
    uint32_t error = CALL(c, &own, GetResourceId, &a);

    if (error == 0)
        assert_string_equal(a.id, expected);
    return error;
}

static struct rpc_context create_notify(struct rpc_client *c)
{
    struct cmrp_CreateNotify a = {0};

    assert_int_equal(CALL(c, NULL, CreateNotify, &a), 0);
    assert_int_equal(a.status, 0);
    return a.notify;
}

static void test_call(void **)
{
    struct cmrp_GetClusterName a = {0};
    struct cmrp_GetClusterVersion unbuilt = {0};

    assert_int_equal(CALL(client, &arena, GetClusterName, &a), 0);
    assert_int_equal(a.result, 0);
    assert_string_equal(a.cluster_name, "Gr\xc3\xbc\xc3\x9f");
    assert_string_equal(a.node_name, "test_rpc"); /* the transport identifies the caller */
    assert_int_equal(CALL(client, &arena, GetClusterVersion, &unbuilt), 0);
    assert_int_equal(unbuilt.result, ERR_CALL_NOT_IMPLEMENTED);

    /* A call returns the quota that it takes, so a program that runs for long is not refused. */
    for (unsigned i = 0; i < 200; i++) {
        assert_int_equal(CALL(client, &arena, GetClusterName, &a), 0);
        assert_int_equal(a.result, 0);
    }
}

static void test_faults(void **)
{
    struct rpc_op op = cmrp_op_GetClusterName;
    struct cmrp_GetClusterName a = {0};

    op.opnum = 80;
    assert_int_equal(rpc_client_call(client, &rpc_cmrp, &op, &a, &arena),
                     ERR_RPC_S_PROCNUM_OUT_OF_RANGE);
    op.opnum = 9999;
    assert_int_equal(rpc_client_call(client, &rpc_cmrp, &op, &a, &arena),
                     ERR_RPC_S_PROCNUM_OUT_OF_RANGE);
    op.opnum = CMRP_OPNUM_OpenResource; /* which wants a name */
    assert_int_equal(rpc_client_call(client, &rpc_cmrp, &op, &a, &arena), ERR_RPC_X_BAD_STUB_DATA);
    assert_int_equal(CALL(client, &arena, GetClusterName, &a), 0);
    assert_false(rpc_client_broken(client));
}

static void test_contexts(void **)
{
    struct rpc_context a = open_resource(client, "A"), b = open_resource(client, "B");
    struct cmrp_CloseResource closing = {.resource = a};
    struct cmrp_OpenCluster cluster = {0};
    struct rpc_context none = {0};
    struct rpc_client *other;

    assert_int_equal(get_id(client, a, "A"), 0);
    assert_int_equal(get_id(client, b, "B"), 0);
    assert_int_equal(CALL(client, NULL, CloseResource, &closing), 0);
    assert_memory_equal(closing.resource.wire, none.wire, sizeof(none.wire));
    echo_server_expect('c');
    assert_int_equal(get_id(client, a, "A"), ERR_INVALID_HANDLE); /* stale */
    closing.resource = a;
    assert_int_equal(CALL(client, NULL, CloseResource, &closing), ERR_INVALID_HANDLE);
    assert_int_equal(get_id(client, none, ""), ERR_INVALID_HANDLE);
    assert_int_equal(CALL(client, NULL, OpenCluster, &cluster), 0);
    assert_int_equal(get_id(client, cluster.cluster, ""), ERR_INVALID_HANDLE); /* wrong kind */

    assert_int_equal(connect_unix(echo.path, &other), 0);
    open_resource(other, "C");
    assert_int_equal(get_id(other, b, "B"), ERR_INVALID_HANDLE); /* another's */
    rpc_client_unref(other);
    echo_server_expect('c'); /* C ended with its association */
    assert_int_equal(get_id(client, b, "B"), 0);
}

static void test_any_kind(void **)
{
    struct cmrp_AddNotifyV2 a = {.notify = create_notify(client),
                                 .object = open_resource(client, "A")};

    assert_int_equal(CALL(client, NULL, AddNotifyV2, &a), 0);
    assert_int_equal(a.result, RPC_CONTEXT_RESOURCE);
}

/* A process gets a quarter of the contexts. */
static void test_too_many_contexts(void **)
{
    struct cmrp_OpenCluster a = {0};

    start_server_and_client((struct echo_options){.max_contexts = 12});
    for (int i = 0; i <= 3; i++) {
        assert_int_equal(CALL(client, NULL, OpenCluster, &a), 0);
        assert_int_equal(a.status, i < 3 ? 0 : ERR_NOT_ENOUGH_MEMORY);
    }
}

static void test_too_many_connections(void **)
{
    struct rpc_client *other;

    start_server_and_client((struct echo_options){.max_connections = 1});
    assert_int_equal(connect_unix(echo.path, &other), ERR_RPC_S_SERVER_UNAVAILABLE);
}

/* Starts a process of that user, which keeps up to `count` connections. Returns how many it has got. */
static int take_connections(pid_t *child, uid_t uid, int count)
{
    struct rpc_client *kept;
    int ends[2];
    unsigned char taken = 0;

    assert_int_equal(pipe2(ends, O_CLOEXEC), 0);
    *child = fork();
    if (*child == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        if (setresuid(uid, uid, uid) < 0)
            _exit(1);
        while (taken < count && connect_unix(echo.path, &kept) == 0)
            taken++;
        if (write(ends[1], &taken, 1) == 1)
            pause();
        _exit(1);
    }
    close(ends[1]);
    assert_int_equal(read(ends[0], &taken, 1), 1);
    close(ends[0]);
    return taken;
}

static void let_go(pid_t child)
{
    kill(child, SIGKILL);
    assert_int_equal(waitpid(child, NULL, 0), child);
}

/* The server gives a process 8 of its 32 connections, a user 16, and all users but root 28. Root gets the rest. */
static void test_connections_are_shared_out(void **)
{
    pid_t children[8];
    static const struct {
        uid_t uid;
        int taken;
    } takers[] = {{65534, 8}, {65534, 8}, {65534, 0}, {65533, 8}, {65532, 4}, {65531, 0}, {0, 4}};

    if (geteuid() != 0) {
        print_message("only root can become other users\n");
        skip();
    }
    echo_server_start((struct echo_options){.max_connections = 32});
    assert_return_code(chmod(echo.directory, 0755), 0);
    assert_return_code(chmod(echo.path, 0666), 0);
    for (size_t i = 0; i < ARRAY_SIZE(takers); i++)
        assert_int_equal(take_connections(&children[i], takers[i].uid, 9), takers[i].taken);
    for (size_t i = 0; i < ARRAY_SIZE(takers); i++)
        let_go(children[i]);
    assert_int_equal(echo_server_stop(NULL), 0);

    echo_server_start((struct echo_options){.max_connections = 32});
    for (size_t i = 0; i < 5; i++) /* one process's limit is root's too */
        assert_int_equal(take_connections(&children[i], 0, 9), i < 4 ? 8 : 0);
    for (size_t i = 0; i < 5; i++)
        let_go(children[i]);
}

static void test_fragments(void **)
{
    const uint32_t size = 1 << 20;
    _cleanup_free_ uint8_t *data = malloc(size);
    struct cmrp_ResourceControl a = {.resource = open_resource(client, "A"),
                                     .input = {.data = data, .size = size},
                                     .output = {.capacity = size}};

    for (uint32_t i = 0; i < size; i++)
        data[i] = (uint8_t)(i * 2654435761u >> 24);
    assert_int_equal(CALL(client, &arena, ResourceControl, &a), 0);
    assert_int_equal(a.result, 0);
    assert_int_equal(a.output.size, size);
    assert_memory_equal(a.output.data, data, size);

    a.output.capacity = 100;
    assert_int_equal(CALL(client, &arena, ResourceControl, &a), 0);
    assert_int_equal(a.result, ERR_MORE_DATA);
    assert_int_equal(a.required, size);
    assert_int_equal(a.output.size, 100);
}

static void test_sizes_at_the_limits(void **)
{
    _cleanup_free_ uint8_t *data = calloc(1, RPC_MAX_REQUEST);
    struct cmrp_ResourceControl a = {.resource = open_resource(client, "A"),
                                     .input = {.data = data, .size = RPC_MAX_REQUEST}};
    struct private_ReadJournal read = {.max_bytes = RPC_MAX_BYTES};

    assert_int_equal(CALL(client, &arena, ResourceControl, &a), ERR_INVALID_PARAMETER);
    assert_int_equal(get_id(client, a.resource, "A"), 0);
    assert_int_equal(rpc_client_call(client, &rpc_private, &private_op_ReadJournal, &read, &arena),
                     0);
    assert_int_equal(read.changes.size, RPC_MAX_BYTES);
    assert_int_equal(((char *)read.changes.data)[RPC_MAX_BYTES - 1], 'j');
    read.max_bytes = RPC_MAX_REPLY;
    assert_int_equal(rpc_client_call(client, &rpc_private, &private_op_ReadJournal, &read, &arena),
                     ERR_NOT_ENOUGH_MEMORY);
}

static void test_descriptors(void **)
{
    _cleanup_close_ int received = -1;
    struct private_OpenFeed feed = {0};
    char text[5] = "";

    assert_int_equal(
        rpc_client_call_fd(client, &rpc_private, &private_op_OpenFeed, &feed, &arena, &received),
        0);
    assert_int_equal(feed.head_revision, 1ll << 40);
    assert_int_equal(pread(received, text, 4, 0), 4);
    assert_string_equal(text, "feed");
}

struct waiter {
    struct rpc_client *client;
    struct rpc_context notify;
    pthread_t thread;
    uint32_t error;
};

static void *wait_for_notify(void *data)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena own = {0};
    struct waiter *w = data;
    struct cmrp_GetNotify a = {.notify = w->notify};

    w->error = CALL(w->client, &own, GetNotify, &a);
    return NULL;
}

static void start_waiter(struct waiter *w, struct rpc_client *c)
{
    w->client = c;
    w->notify = create_notify(c);
    assert_int_equal(pthread_create(&w->thread, NULL, wait_for_notify, w), 0);
    echo_server_expect('w');
}

static void test_waiting_call(void **)
{
    struct waiter w;
    struct cmrp_UnblockGetNotifyCall unblock;

    start_waiter(&w, client);
    assert_int_equal(get_id(client, open_resource(client, "A"), "A"), 0);
    /* The same handle, over another connection of the association. */
    unblock = (struct cmrp_UnblockGetNotifyCall){.notify = w.notify};
    assert_int_equal(CALL(client, NULL, UnblockGetNotifyCall, &unblock), 0);
    pthread_join(w.thread, NULL);
    assert_int_equal(w.error, 0);
}

/* The time limit is each call's, however old its connection is. */
static void test_old_connection(void **)
{
    const struct rpc_client_options options = {
        .path = echo.path, .timeout_ms = 2000, .cancel_fd = -1};
    struct cmrp_OpenCluster a = {0};
    struct rpc_client *limited;

    assert_int_equal(rpc_client_connect(&options, &limited), 0);
    assert_int_equal(CALL(limited, NULL, OpenCluster, &a), 0);
    nanosleep(&(struct timespec){.tv_sec = 2, .tv_nsec = 1000000}, NULL);
    for (int i = 0; i < 20; i++)
        assert_int_equal(CALL(limited, NULL, OpenCluster, &a), 0);
    rpc_client_unref(limited);
}

static void test_caller_gone(void **)
{
    struct rpc_client *other;
    struct waiter w;

    assert_int_equal(connect_unix(echo.path, &other), 0);
    start_waiter(&w, other);
    rpc_client_close(other);
    pthread_join(w.thread, NULL);
    assert_int_equal(w.error, ERR_RPC_S_CALL_FAILED);
    assert_true(rpc_client_broken(other));
    assert_int_equal(get_id(other, w.notify, ""), ERR_RPC_S_SERVER_UNAVAILABLE);
    rpc_client_unref(other);
    echo_server_expect('g');
    echo_server_expect('c');
    assert_int_equal(get_id(client, open_resource(client, "A"), "A"), 0);
}

static void test_service_killed(void **)
{
    struct pollfd watch = {.fd = rpc_client_watch_fd(client)};
    struct rpc_client *again;
    struct waiter w;

    start_waiter(&w, client);
    assert_int_equal(poll(&watch, 1, 0), 0);
    echo_server_kill();
    pthread_join(w.thread, NULL);
    assert_int_equal(w.error, ERR_RPC_S_CALL_FAILED);
    assert_int_equal(poll(&watch, 1, 10000), 1);
    assert_true(watch.revents & POLLHUP);
    assert_true(rpc_client_broken(client));
    assert_int_equal(get_id(client, w.notify, ""), ERR_RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(connect_unix(echo.path, &again), ERR_RPC_S_SERVER_UNAVAILABLE);
}

static atomic_uint right;

static void *call_often(void *)
{
    struct rpc_context resource = open_resource(client, "A");

    for (int i = 0; i < 20; i++)
        right += get_id(client, resource, "A") == 0;
    return NULL;
}

static void test_many_threads(void **)
{
    pthread_t threads[100];

    for (unsigned i = 0; i < ARRAY_SIZE(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, call_often, NULL), 0);
    for (unsigned i = 0; i < ARRAY_SIZE(threads); i++)
        pthread_join(threads[i], NULL);
    assert_int_equal(right, 2000);
    right = 0;
}

static int64_t turns(struct rpc_client *c)
{
    struct private_ServiceInfo a = {0};

    assert_int_equal(rpc_client_call(c, &rpc_private, &private_op_ServiceInfo, &a, &arena), 0);
    return a.last_revision;
}

/* Returns the server's previous limit. */
static rlim_t limit_descriptors(rlim_t max)
{
    struct rlimit old;

    assert_return_code(prlimit(echo.pid, RLIMIT_NOFILE, NULL, &old), 0);
    assert_return_code(prlimit(echo.pid, RLIMIT_NOFILE, &(struct rlimit){max, old.rlim_max}, NULL),
                       0);
    return old.rlim_cur;
}

/* The server can neither accept nor refuse a waiting client. It must not poll all the time, and must serve its other
 * clients. */
static void test_no_descriptor_to_accept(void **)
{
    enum { CALLS = 500, MIN_PAUSE_MS = 100 };
    struct rpc_client_options options = {.path = echo.path, .timeout_ms = 30000, .cancel_fd = -1};
    struct rpc_client *other;
    char byte;

    turns(client); /* its connection for calls is there */
    const rlim_t before = limit_descriptors(1);
    const int waiting = connect_only();
    int64_t begun_ms = clock_now_ms(CLOCK_MONOTONIC), first = turns(client), last = first;
    for (int i = 0; i < CALLS; i++)
        last = turns(client);
    /* One for each call, and two for each pause; had it looked in vain, two for each call. */
    int64_t pauses = (clock_now_ms(CLOCK_MONOTONIC) - begun_ms) / MIN_PAUSE_MS + 1;
    assert_in_range(last - first, CALLS, CALLS + 2 * pauses);
    assert_int_equal(recv(waiting, &byte, 1, MSG_DONTWAIT), -1);
    assert_int_equal(errno, EAGAIN); /* it was not turned away */

    limit_descriptors(before);
    assert_int_equal(rpc_client_connect(&options, &other), 0);
    assert_true(turns(other) > last);
    rpc_client_unref(other);
    close(waiting);
}

/* The server refuses a client with its spare descriptor, and needs no other. */
static void test_refusals_end_no_other_connection(void **)
{
    enum { LIMIT = 64, MORE = 20 };
    struct rpc_client *clients[LIMIT + MORE];
    unsigned count = 0;

    turns(client);
    const rlim_t before = limit_descriptors(LIMIT);
    while (count < LIMIT && connect_unix(echo.path, &clients[count]) == 0)
        count++;
    assert_in_range(count, 1, LIMIT - 1);
    for (int i = 0; i < MORE; i++)
        if (connect_unix(echo.path, &clients[count]) == 0)
            count++;
    for (unsigned i = 0; i < count; i++)
        assert_false(rpc_client_broken(clients[i]));
    limit_descriptors(before);
    for (unsigned i = 0; i < count; i++) {
        turns(clients[i]);
        rpc_client_unref(clients[i]);
    }
}

/* A request that is not sealed gets no answer. */
static void test_unsealed(void **)
{
    struct rpc_client *plain;

    assert_int_equal(connect_unix(echo.path, &plain), ERR_RPC_S_SERVER_UNAVAILABLE);
    assert_int_equal(get_id(client, open_resource(client, "A"), "A"), 0);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
#define SEALED_CASE(f) {#f " (sealed)", f, set_up_sealing, tear_down, NULL}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_call),
        CASE(test_faults),
        CASE(test_contexts),
        CASE(test_any_kind),
        cmocka_unit_test_teardown(test_too_many_contexts, tear_down),
        cmocka_unit_test_teardown(test_too_many_connections, tear_down),
        cmocka_unit_test_teardown(test_connections_are_shared_out, tear_down),
        CASE(test_fragments),
        CASE(test_sizes_at_the_limits),
        CASE(test_descriptors),
        CASE(test_waiting_call),
        CASE(test_old_connection),
        CASE(test_caller_gone),
        CASE(test_service_killed),
        CASE(test_many_threads),
        CASE(test_no_descriptor_to_accept),
        CASE(test_refusals_end_no_other_connection),
        SEALED_CASE(test_unsealed),
        SEALED_CASE(test_call),
        SEALED_CASE(test_faults),
        SEALED_CASE(test_fragments),
        SEALED_CASE(test_descriptors),
        SEALED_CASE(test_waiting_call),
        SEALED_CASE(test_many_threads),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
