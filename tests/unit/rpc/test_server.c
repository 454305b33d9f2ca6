/* SPDX-License-Identifier: MIT */
/* A server on the test's own thread. Its handlers only keep their calls, so the test decides when and how each one ends,
 * and sees the quotas at any moment. */

#include <fcntl.h>
#include <poll.h>
#include <sys/resource.h>

#include "base/error.h"
#include "base/map.h"
#include "raw_client.h"
#include "rpc/server_internal.h"
#include "support/no_memory.h"
#include "support/threads.h"

static struct {
    sd_event *loop;
    struct rpc_server *server;
    struct rpc_call *calls[100];
    unsigned call_count, descriptors;
    /* This has a letter for each object that was closed, and for each call whose client is gone. */
    char closed[100];
    bool is_refusing;
} f;

static void keep_call(struct rpc_call *call, void *)
{
    f.calls[f.call_count++] = call;
}

static void note_closed(void *letter)
{
    strcat(f.closed, letter);
}

static void on_gone(struct rpc_call *call, void *letter)
{
    note_closed(letter);
    rpc_reply(call);
}

static bool admits(void *context, const struct principal *, char refusal[RPC_REFUSAL_SIZE])
{
    strcpy(refusal, context);
    return !f.is_refusing;
}

static unsigned open_descriptors(void)
{
    unsigned count = 0;
    for (int fd = 0; fd < 100; fd++)
        count += fcntl(fd, F_GETFD) >= 0;
    return count;
}

static void settle(void)
{
    while (sd_event_run(f.loop, 0) > 0)
        ;
}

static int start_server(const uint64_t max[RPC_LIMIT_COUNT])
{
    static rpc_handler_fn handlers[CMRP_OPNUM_COUNT];
    static const struct rpc_service services[] = {{&rpc_cmrp, handlers}, {&rpc_private, handlers}};
    memset(&f, 0, sizeof(f));
    for (size_t i = 0; i < ARRAY_SIZE(handlers); i++)
        handlers[i] = keep_call;
    f.descriptors = open_descriptors();
    assert_true(sd_event_new(&f.loop) >= 0);
    struct rpc_server_options o = {f.loop, services, 2, "not now", .admits = admits};
    memcpy(o.max, max, sizeof(o.max));
    int r = rpc_server_create(&o, &f.server);
    if (r < 0)
        return r;
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    /* The kernel chooses an abstract name. */
    raw_server = (struct raw_server){{AF_UNIX}, sizeof(raw_server.address), settle};
    assert_int_equal(
        bind(fd, (struct sockaddr *)&raw_server.address, sizeof(sa_family_t)) |
            getsockname(fd, (struct sockaddr *)&raw_server.address, &raw_server.address_size) |
            listen(fd, 8),
        0);
    return rpc_server_listen(f.server, fd);
}

static int set_up(void **)
{
    return start_server((uint64_t[RPC_LIMIT_COUNT]){0});
}

static uint64_t used(enum rpc_limit limit)
{
    return f.server->account->of[limit].used;
}

/* Checks that all is given back, after the test has closed its connections and answered its calls. */
static int tear_down(void **)
{
    settle();
    for (unsigned i = 0; f.server && i < RPC_LIMIT_COUNT; i++)
        assert_int_equal(used(i), 0);
    assert_true(!f.server || (f.server->account->references == 1 && !f.server->connections &&
                              map_count(f.server->associations) == 0));
    rpc_server_destroy(f.server);
    sd_event_unref(f.loop);
    WAIT_WHILE(open_descriptors() >
               f.descriptors); /* a thread closes connections with unread bytes */
    return 0;
}

/* ---- clients ---- */

/* Returns the call that the handler gets, or NULL. */
static struct rpc_call *ask(int fd, uint16_t opnum, const struct rpc_context *context)
{
    const unsigned before = f.call_count;
    send_request(fd, 100 + before, opnum, context, context ? RPC_CONTEXT_SIZE : 0);
    settle();
    return f.call_count > before ? f.calls[before] : NULL;
}

static struct rpc_call *ask_name(int fd)
{
    return ask(fd, CMRP_OPNUM_GetClusterName, NULL);
}

static void expect_reply(int fd, struct rpc_call *call)
{
    const uint32_t id = call->id;
    rpc_reply(call);
    assert_int_equal(hear(fd), PDU_RESPONSE);
    assert_true(heard.header.call_id == id && heard.stub.context_id == CONTEXT_ID);
}

static int open_context(struct rpc_call *call, char *letter)
{
    return rpc_context_open(rpc_call_association(call), RPC_CONTEXT_CLUSTER, letter, note_closed,
                            &((struct cmrp_OpenCluster *)call->args)->cluster);
}

/* ---- binds ---- */

static void test_default_limits(void **)
{
    static const uint64_t max[] = {20480, 262144, 1 << 30, 16384, 1024, 128};
    for (size_t i = 0; i < ARRAY_SIZE(max); i++)
        assert_int_equal(f.server->account->of[i].max, max[i]);
    assert_int_equal(rpc_server_listen(f.server, socket(AF_INET, SOCK_STREAM, 0)), -EAFNOSUPPORT);
    assert_int_equal(rpc_server_listen(f.server, open("/dev/null", O_RDONLY)), -EAFNOSUPPORT);
}

static void test_sizes_and_versions(void **)
{
    /* clusport-remote offers less than each client must accept, so that it can seal the fragments. */
    static const struct {
        uint16_t sent, received, major, minor;
        int type;
        uint16_t result, ack_sent, ack_received;
    } cases[] = {
        {5000, 1304, 1, 1, PDU_BIND_ACK, PDU_ACCEPTED, 1304, 5000},
        {65535, 65535, 1, 0, PDU_BIND_ACK, PDU_ACCEPTED, 65528, 65528},
        {5000, 6000, 1, 2, PDU_BIND_ACK, PDU_REJECTED, 6000, 5000},
        {5000, 6000, 2, 0, PDU_BIND_ACK, PDU_REJECTED, 6000, 5000},
        {5000, 6000, 0, 0, PDU_BIND_ACK, PDU_REJECTED, 6000, 5000},
        {5000, 1303, 1, 1, PDU_BIND_NAK},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_close_ int fd = connect_only();
        struct pdu_bind bind = bind_of(&rpc_private, 0);
        bind.max_sent = cases[i].sent;
        bind.max_received = cases[i].received;
        bind.contexts[0].major = cases[i].major;
        bind.contexts[0].minor = cases[i].minor;
        assert_int_equal(send_bind(fd, bind, PDU_BIND), cases[i].type);
        assert_int_equal(heard.header.call_id, 9);
        if (cases[i].type == PDU_BIND_NAK)
            continue;
        assert_int_equal(heard.ack.results[0].result, cases[i].result);
        assert_int_equal(heard.ack.max_sent, cases[i].ack_sent);
        assert_int_equal(heard.ack.max_received, cases[i].ack_received);
    }
}

static void test_a_context_can_change_its_interface(void **)
{
    _cleanup_close_ int fd = connect_only(), unbound = connect_only();
    struct pdu_bind bind = bind_of(&rpc_private, 0);
    assert_int_equal(send_bind(unbound, bind, PDU_ALTER_CONTEXT), ENDED);
    bind.count = 2;
    bind.contexts[1] = bind.contexts[0];
    bind.contexts[1].id = CONTEXT_ID + 1;
    assert_int_equal(send_bind(fd, bind, PDU_BIND), PDU_BIND_ACK);
    assert_int_equal(send_bind(fd, bind_of(&rpc_cmrp, 0), PDU_ALTER_CONTEXT),
                     PDU_ALTER_CONTEXT_RESPONSE);
    struct rpc_call *call = ask_name(fd);
    assert_ptr_equal(rpc_call_op(call), &cmrp_op_GetClusterName);
    assert_string_equal(rpc_call_context(call), "not now");
    assert_true(rpc_call_has_own_client(call));
    expect_reply(fd, call);
    for (uint16_t id = CONTEXT_ID + 1; id <= CONTEXT_ID + 2; id++) {
        struct buffer *b = pdu();
        pdu_request_encode(b, 5000, 5, id, 999, NULL, 0);
        send_pdu(fd, b);
        expect_fault(fd, id == CONTEXT_ID + 1 ? NCA_OP_RANGE_ERROR : NCA_UNKNOWN_INTERFACE);
        assert_int_equal(heard.stub.context_id, id);
    }
}

static void test_pdus_that_are_not_served(void **)
{
    static const struct {
        bool is_bound;
        uint8_t bytes[72];
        size_t size;
        int answer, then;
        uint8_t reason;
    } cases[] = {
        /* These have authentication, are big-endian, too long, and without effect. */
        {false, {5, 0, PDU_BIND, 3, 0x10, [8] = 72, 0, 1, [24] = 1}, 72, PDU_BIND_NAK, ENDED, 8},
        {true, {5, 0, PDU_REQUEST, 3, 0, [9] = 24}, 24, PDU_FAULT, ENDED},
        {true, {5, 0, PDU_REQUEST, 3, 0x10, [8] = 0xf9, 0xff}, 16, ENDED, ENDED},
        {true, {5, 0, PDU_AUTH3, 3, 0x10, [8] = 16}, 16, SILENT, SILENT},
        {true, {5, 0, PDU_ORPHANED, 3, 0x10, [8] = 16}, 16, SILENT, SILENT},
        /* A bind is big-endian. */
        {false, {5, 0, PDU_BIND, 3, 0, [9] = 72}, 72, PDU_BIND_NAK, ENDED},
        /* A request comes before the bind, or lacks its beginning. */
        {false, {5, 0, PDU_REQUEST, 3, 0x10, [8] = 24}, 24, ENDED, ENDED},
        {true, {5, 0, PDU_REQUEST, PDU_LAST, 0x10, [8] = 24}, 24, ENDED, ENDED},
        /* These have another protocol, are shorter than a header, and shorter than a request. */
        {true, {4, 0, PDU_REQUEST, 3, 0x10, [8] = 24}, 24, ENDED, ENDED},
        {true, {5, 0, PDU_REQUEST, 3, 0x10, [8] = 15}, 24, ENDED, ENDED},
        {true, {5, 0, PDU_REQUEST, 3, 0x10, [8] = 16}, 16, ENDED, ENDED},
        /* A client must not bind twice, nor send what only a server may. */
        {true,
         {5, 0, PDU_BIND, 3, 0x10, [8] = 72, [19] = 16, [24] = 1, [30] = 1},
         72,
         ENDED,
         ENDED},
        {true, {5, 0, PDU_SHUTDOWN, 3, 0x10, [8] = 16}, 16, ENDED, ENDED},
        /* Another request ends than the one that has begun. */
        {true,
         {5, 0, 0, 1, 0x10, [8] = 24, [24] = 5, 0, 0, 2, 0x10, [32] = 24, [36] = 1},
         48,
         ENDED,
         ENDED},
        /* A second request begins within the first. */
        {true, {5, 0, 0, 1, 0x10, [8] = 24, [24] = 5, 0, 0, 1, 0x10, [32] = 24}, 48, ENDED, ENDED},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_close_ int fd = cases[i].is_bound ? connect_client(0) : connect_only();
        send(fd, cases[i].bytes, cases[i].size, 0);
        if (hear(fd) != cases[i].answer)
            fail_msg("case %zu has another answer", i);
        assert_true(cases[i].answer != PDU_BIND_NAK || heard.bytes[16] == cases[i].reason);
        assert_int_equal(hear(fd), cases[i].then);
    }
}

static void test_a_refused_client_gets_the_reason_and_no_account(void **)
{
    _cleanup_close_ int fd = connect_only();
    const char *text = NULL;
    f.is_refusing = true;
    assert_int_equal(hear(fd), PDU_BIND_NAK);
    assert_int_equal(heard.header.call_id, 1);
    assert_int_equal(pdu_bind_nak_text(heard.bytes, &heard.header, &text), strlen("not now"));
    assert_int_equal(hear(fd), ENDED);
}

static void count_association(struct rpc_association *a, const struct principal *client, void *sum)
{
    assert_ptr_equal(client, a->principal);
    *(uint64_t *)sum += a->group;
}

static void test_numbers_of_associations_are_unique_and_never_0(void **)
{
    uint64_t sum = 0;
    f.server->last_group = UINT32_MAX;
    _cleanup_close_ int first = connect_client(0);
    assert_int_equal(heard.ack.group, 1);
    f.server->last_group = UINT32_MAX;
    _cleanup_close_ int second = connect_client(0), third = connect_client(2);
    assert_int_equal(heard.ack.group, 2);
    rpc_server_each_association(f.server, count_association, &sum);
    assert_int_equal(sum, 1 + 2);
    assert_true(first >= 0 && third >= 0);
    cleanup_close(&second);
    expect_reply(third, ask_name(third));
}

/* ---- calls ---- */

static void test_an_object_outlasts_the_calls_that_use_it(void **)
{
    _cleanup_close_ int fd = connect_client(0);
    struct rpc_call *call = ask(fd, CMRP_OPNUM_OpenCluster, NULL);
    struct rpc_association *a = rpc_call_association(call);
    rpc_association_set_data(a, "d", note_closed);
    assert_int_equal(open_context(call, "a"), 0);
    const struct rpc_context handle = ((struct cmrp_OpenCluster *)call->args)->cluster;
    expect_reply(fd, call);
    for (size_t i = 0; i < RPC_CONTEXT_SIZE; i++) {
        struct rpc_context wrong = handle;
        wrong.wire[i] ^= 0x40;
        assert_null(ask(fd, CMRP_OPNUM_CloseCluster, &wrong));
        expect_fault(fd, NCA_CONTEXT_MISMATCH);
    }

    /* A call that fails closes the handle that it has opened, and not the one that it was given. */
    call = ask(fd, CMRP_OPNUM_OpenCluster, NULL);
    assert_int_equal(open_context(call, "b"), 0);
    rpc_fault(call, NCA_ACCESS_DENIED);
    expect_fault(fd, NCA_ACCESS_DENIED);
    rpc_fault(ask(fd, CMRP_OPNUM_CloseCluster, &handle), NCA_ACCESS_DENIED);
    expect_fault(fd, NCA_ACCESS_DENIED);
    assert_string_equal(f.closed, "b");

    struct rpc_call *user = ask(fd, CMRP_OPNUM_CreateGroupSetEnum, &handle);
    call = ask(fd, CMRP_OPNUM_CloseCluster, &handle);
    rpc_context_close(a, &((struct cmrp_CloseCluster *)call->args)->cluster);
    expect_reply(fd, call);
    assert_string_equal(f.closed, "b");
    expect_reply(fd, user);
    assert_string_equal(f.closed, "ba");

    call = ask(fd, CMRP_OPNUM_OpenCluster, NULL);
    assert_int_equal(open_context(call, "c"), 0);
    expect_reply(fd, call);
    call = ask_name(fd);
    assert_false(rpc_association_is_disconnected(a));
    cleanup_close(&fd);
    settle();
    assert_true(rpc_association_is_disconnected(a));
    assert_string_equal(rpc_association_data(a), "d");
    assert_int_equal(rpc_try_reply(call), NCA_UNSPECIFIED);
    assert_string_equal(f.closed, "ba");
    rpc_reply(call);
    assert_string_equal(f.closed, "bacd");
}

/* Sends the first fragment of a request, with a stub of 8 bytes. */
static void begin_request(int fd, uint8_t id)
{
    send(fd, (uint8_t[32]){5, 0, PDU_REQUEST, PDU_FIRST, 0x10, [8] = 32, [12] = id}, 32, 0);
}

static void give_up_call(int fd, uint8_t id)
{
    send(fd, (uint8_t[16]){5, 0, PDU_ORPHANED, 3, 0x10, [8] = 16, [12] = id}, 16, 0);
}

static void test_calls_end_in_any_order(void **)
{
    static char *const letters[] = {"0", "1", "2", "3", "4"};
    _cleanup_close_ int fd = connect_client(0);
    for (size_t i = 0; i < ARRAY_SIZE(letters); i++)
        rpc_call_on_gone(ask_name(fd), on_gone, letters[i]);
    expect_reply(fd, f.calls[2]);
    expect_reply(fd, f.calls[1]);
    expect_reply(fd, f.calls[4]);

    /* The client gives up a request of which it has sent only a part. */
    begin_request(fd, 5);
    settle();
    const uint64_t memory = used(RPC_MEMORY);
    give_up_call(fd, 5);
    assert_int_equal(hear(fd), SILENT);
    assert_int_equal(used(RPC_MEMORY), memory - 8);
    give_up_call(fd, 6); /* unknown */
    give_up_call(fd, 100);
    expect_reply(fd, ask_name(fd));
    assert_string_equal(f.closed, "0");
    cleanup_close(&fd);
    settle();
    assert_string_equal(f.closed, "03");
}

static void test_a_call_is_given_up_within_another_request(void **)
{
    _cleanup_close_ int fd = connect_client(0);
    rpc_call_on_gone(ask_name(fd), on_gone, "0");
    rpc_call_on_gone(ask_name(fd), on_gone, "1");
    begin_request(fd, 5);
    give_up_call(fd, 100);
    settle();
    assert_string_equal(f.closed, "0");
    cleanup_close(&fd);
    settle();
    assert_string_equal(f.closed, "01");
}

static void test_the_next_request_is_read_when_a_call_ends(void **)
{
    _cleanup_close_ int fd = connect_client(0);
    for (uint32_t i = 0; i < 66; i++)
        send_request(fd, i, CMRP_OPNUM_GetClusterName, NULL, 0);
    assert_int_equal(sd_event_run(f.loop, 0), 1);
    assert_in_range(f.call_count, 1, 16); /* then other connections have their turn */
    settle();
    for (unsigned i = 0; i < 66; i++) {
        assert_int_equal(f.call_count, MIN(64 + i, 66u));
        expect_reply(fd, f.calls[i]);
    }
}

/* The server has read one call more than it takes, and must still notice that the client is gone. */
static void test_a_client_goes_with_calls_under_way(void **)
{
    const int fd = connect_client(0);
    for (unsigned i = 0; i < 63; i++)
        rpc_call_on_gone(ask_name(fd), on_gone, "g");
    send_request(fd, 1, CMRP_OPNUM_GetClusterName, NULL, 0);
    rpc_call_on_gone(ask_name(fd), on_gone, "g");
    assert_int_equal(f.call_count, 64);
    close(fd);
    settle();
    assert_int_equal(strlen(f.closed), 64);
}

static void test_the_connection_that_has_waited_longest_is_first(void **)
{
    for (unsigned first = 0; first < 2; first++) {
        const int fds[] = {connect_client(0), connect_client(0)};
        expect_reply(fds[first], ask_name(fds[first]));
        expect_reply(fds[!first], ask_name(fds[!first]));
        f.call_count = 0;
        send_request(fds[!first], 2, CMRP_OPNUM_GetClusterName, NULL, 0);
        send_request(fds[first], 1, CMRP_OPNUM_GetClusterName, NULL, 0);
        settle();
        assert_true(f.calls[0]->association->account->busy_ns > 0);
        expect_reply(fds[first], f.calls[0]);
        expect_reply(fds[!first], f.calls[1]);
        close(fds[0]);
        close(fds[1]);
    }
}

static void test_a_reply_that_cannot_be_made(void **)
{
    _cleanup_close_ int fd = connect_client(0);
    struct rpc_call *call = ask_name(fd);
    ((struct cmrp_GetClusterName *)call->args)->node_name = "\xff";
    rpc_reply(call);
    expect_fault(fd, NCA_UNSPECIFIED);

    /* The client has used up its memory. The fault is sent anyway. */
    for (int has_changed = 0; has_changed < 2; has_changed++) {
        struct rpc_association *a = rpc_call_association(call = ask_name(fd));
        const struct quota *q = &a->account->of[RPC_MEMORY];
        const uint64_t rest = q->max - q->used;
        assert_false(rpc_association_take(a, RPC_MEMORY, rest + 1));
        assert_true(rpc_association_take(a, RPC_MEMORY, rest));
        if (has_changed)
            rpc_call_changed(call);
        rpc_reply(call);
        expect_fault(fd, has_changed ? NCA_UNSPECIFIED : NCA_REMOTE_NO_MEMORY);
        rpc_association_give(a, RPC_MEMORY, rest);
    }
    call = ask_name(fd);
    assert_null(rpc_arena_alloc(rpc_call_arena(call), 128u << 20));
    assert_true(rpc_call_take_question(call) && rpc_call_take_question(call));
    assert_int_equal(used(RPC_QUESTIONS), 1);
    rpc_call_explain(call, "");
    expect_reply(fd, call);
    assert_int_equal(heard.stub.size, 12);
}

/* Returns a call whose client has not read a reply that is too long for the socket. */
static struct rpc_call *ask_without_reading(int fd)
{
    struct rpc_call *call = ask_name(fd), *next = ask_name(fd);
    setsockopt(call->connection->transport->methods->fd(call->connection->transport), SOL_SOCKET,
               SO_SNDBUF, &(int){1}, sizeof(int));
    char *name = memset(rpc_arena_alloc(rpc_call_arena(call), 60001), 'x', 60000);
    ((struct cmrp_GetClusterName *)call->args)->node_name = name;
    rpc_reply(call);
    assert_non_null(next->connection->output);
    return next;
}

static void test_descriptors_of_unread_replies_count(void **)
{
    assert_int_equal(start_server((uint64_t[RPC_LIMIT_COUNT]){[RPC_DESCRIPTORS] = 4}), 0);
    int fd = connect_client(0);
    struct rpc_call *call = ask_without_reading(fd);
    for (uint64_t count = 1; count <= 3; count++) {
        rpc_reply_fd(call, STDIN_FILENO);
        rpc_reply_fd(call, STDOUT_FILENO);
        if (count == 3) /* a process has a quarter, and may exceed it once */
            break;
        assert_int_equal(rpc_try_reply(call), 0);
        assert_int_equal(used(RPC_DESCRIPTORS), count);
        call = ask_name(fd);
    }
    assert_int_equal(rpc_try_reply(call), NCA_REMOTE_NO_MEMORY);
    const int refused = connect_only();
    assert_int_equal(hear(refused), ENDED);
    close(refused);

    /* A fault that exceeds the quota does not wait behind other output. */
    struct rpc_association *a = rpc_call_association(call);
    const uint64_t rest = a->account->of[RPC_MEMORY].max - a->account->of[RPC_MEMORY].used;
    assert_true(rpc_association_take(a, RPC_MEMORY, rest));
    rpc_reply(call);
    rpc_association_give(a, RPC_MEMORY, rest);
    assert_true(f.server->connections->is_broken);
    close(fd);
}

/* ---- clients on other machines ---- */

static int speak_for(struct rpc_call *call, uint8_t user, uint8_t process, uint32_t number)
{
    struct principal *p = principal_create(0);
    if (!p)
        return -ENOMEM;
    p->user.bytes[0] = user;
    p->process.bytes[0] = process;
    const int r = rpc_call_speak_for(call, p, number);
    principal_unref(p);
    return r;
}

static void test_a_connection_is_given_to_another_client(void **)
{
    assert_int_equal(start_server((uint64_t[RPC_LIMIT_COUNT]){[RPC_CONNECTIONS] = 8}), 0);
    int fds[3];
    struct rpc_call *calls[3];
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        fds[i] = connect_client(0);
        const uint32_t group = heard.ack.group;
        calls[i] = ask_name(fds[i]);
        struct rpc_call *other = ask_name(fds[i]);
        assert_int_equal(speak_for(calls[i], 1, 1, 5), -EBUSY);
        expect_reply(fds[i], other);
        if (i > 0)
            assert_int_equal(speak_for(calls[i], 1, 2, 5), -EEXIST);
        assert_int_equal(speak_for(calls[i], 1, 1, 5), i < 2 ? 0 : -ENOSPC);
        if (i == 2) /* a local client's number is free for a remote one */
            assert_int_equal(speak_for(calls[i], 1, 2, group), 0);
        expect_reply(fds[i], calls[i]);
        assert_int_equal(used(RPC_CONNECTIONS), i + 1);
    }
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++)
        calls[i] = ask_name(fds[i]);
    assert_ptr_equal(rpc_call_association(calls[0]), rpc_call_association(calls[1]));
    assert_ptr_not_equal(rpc_call_association(calls[0]), rpc_call_association(calls[2]));
    assert_false(rpc_call_principal(calls[0])->local);
    assert_ptr_equal(calls[0]->connection->transport->account, calls[0]->association->account);
    rpc_reply_fd(calls[0], STDOUT_FILENO);
    assert_int_equal(calls[0]->reply_fd, -1);
    expect_reply(fds[0], calls[0]);
    assert_int_equal(speak_for(calls[0] = ask_without_reading(fds[0]), 1, 3, 6), -EBUSY);
    for (size_t i = 0; i < ARRAY_SIZE(fds); i++) {
        close(fds[i]);
        settle();
        assert_int_equal(speak_for(calls[i], 1, 3, 6), -ENOTCONN);
        rpc_reply(calls[i]);
    }
}

static void test_only_our_own_client_gets_a_reason(void **)
{
    static const struct {
        int minor; /* of our own interface; -1 if it is not bound */
        bool is_spoken_for, gets_reason;
    } cases[] = {
        {-1, false, false}, {0, false, true}, {1, false, true}, {0, true, false}, {1, true, true}};
    for (uint32_t i = 0; i < ARRAY_SIZE(cases); i++) {
        _cleanup_close_ int fd = connect_client(0);
        struct pdu_bind own = bind_of(&rpc_private, 0);
        own.contexts[0].id++;
        own.contexts[0].minor = (uint16_t)cases[i].minor;
        if (cases[i].minor >= 0)
            assert_int_equal(send_bind(fd, own, PDU_ALTER_CONTEXT), PDU_ALTER_CONTEXT_RESPONSE);
        struct rpc_call *call = ask_name(fd);
        if (cases[i].is_spoken_for)
            assert_int_equal(speak_for(call, 1, 1, 5), 0);
        rpc_call_explain(call, "why");
        expect_reply(fd, call);
        assert_int_equal(heard.stub.size, cases[i].gets_reason ? 12 + strlen("why") + 8 : 12);
    }
}

/* ---- without memory ---- */

/* Returns whether the client gets its answer. Otherwise it learns that memory is short, or loses the connection. It is
 * never refused, and never told that nothing was done after the handler has changed something. */
static bool converse(int fd)
{
    static const uint8_t stub[8000];
    int type = send_bind(fd, bind_of(&rpc_cmrp, 0), PDU_BIND);
    if (type == SILENT &&
        poll(&(struct pollfd){fd, POLLIN}, 1, 20000) == 1) /* a thread closes it */
        type = hear(fd);
    if (type == ENDED)
        return false;
    assert_int_equal(type, PDU_BIND_ACK);
    send_request(fd, 1, CMRP_OPNUM_OpenCluster, stub, sizeof(stub));
    settle();
    struct rpc_call *call = f.calls[0];
    int r = 0;
    if (call) {
        r = open_context(call, "a");
        r = r < 0 ? r : speak_for(call, 1, 1, 5);
        assert_true(r == 0 || r == -ENOMEM);
        rpc_call_changed(call);
        rpc_reply(call);
    }
    type = hear(fd);
    if (type == PDU_FAULT)
        assert_int_equal(heard.stub.status, call ? NCA_UNSPECIFIED : NCA_REMOTE_NO_MEMORY);
    else
        assert_true(type == ENDED || (call && type == PDU_RESPONSE));
    return type == PDU_RESPONSE && r == 0;
}

static void test_a_server_needs_descriptors(void **)
{
    struct rpc_server *server = NULL;
    struct rlimit usual;
    getrlimit(RLIMIT_NOFILE, &usual);
    for (rlim_t limit = 0; !server; limit++) {
        setrlimit(RLIMIT_NOFILE, &(struct rlimit){limit, usual.rlim_max});
        const int r = rpc_server_create(&(struct rpc_server_options){.loop = f.loop}, &server);
        setrlimit(RLIMIT_NOFILE, &usual);
        assert_int_equal(r, server ? 0 : -EMFILE);
    }
    assert_true(server->poller.fd >= 0);
    rpc_server_destroy(server);
}

static void test_each_allocation_may_fail(void **state)
{
    bool has_failed = true;
    for (unsigned n = 1; has_failed; n++) {
        fail_allocation(n);
        const int r = start_server((uint64_t[RPC_LIMIT_COUNT]){0});
        const int fd = r == 0 ? connect_only() : -1;
        const bool is_served = r == 0 && converse(fd);
        has_failed = allocation_has_failed();
        assert_true(r == 0 || r == -ENOMEM);
        assert_int_equal(is_served, !has_failed);
        close(fd);
        tear_down(state);
    }
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_default_limits),
        CASE(test_sizes_and_versions),
        CASE(test_a_context_can_change_its_interface),
        CASE(test_pdus_that_are_not_served),
        CASE(test_a_refused_client_gets_the_reason_and_no_account),
        CASE(test_numbers_of_associations_are_unique_and_never_0),
        CASE(test_an_object_outlasts_the_calls_that_use_it),
        CASE(test_calls_end_in_any_order),
        CASE(test_a_call_is_given_up_within_another_request),
        CASE(test_the_next_request_is_read_when_a_call_ends),
        CASE(test_a_client_goes_with_calls_under_way),
        CASE(test_the_connection_that_has_waited_longest_is_first),
        CASE(test_a_reply_that_cannot_be_made),
        cmocka_unit_test_teardown(test_descriptors_of_unread_replies_count, tear_down),
        cmocka_unit_test_teardown(test_a_connection_is_given_to_another_client, tear_down),
        CASE(test_only_our_own_client_gets_a_reason),
        CASE(test_a_server_needs_descriptors),
        cmocka_unit_test(test_each_allocation_may_fail),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
