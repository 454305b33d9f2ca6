/* SPDX-License-Identifier: MIT */
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"
#include "rpc/ndr.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "rpc/transport.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/threads.h"

/* These tests check the errors that a program gets when the service misbehaves. Whether it repeats a request depends on the
 * error. The answers of each connection are written before the client asks. */

#define WATCHED 0 /* the first connection carries no calls */
#define CALLS 1

static struct {
    struct buffer answers;
    bool is_closed;    /* by the service, before it has read anything */
    unsigned can_send; /* number of sends before the connection breaks, or 0 for no limit */
    int service;       /* its end */
    int error;         /* result of connecting */
} script[70];
static _Atomic unsigned connections, made;
static struct rpc_client *client;

static struct rpc_transport_methods breaking;
static unsigned sends_left;

static ssize_t send_and_break(struct rpc_transport *, const void *, size_t size, int)
{
    if (sends_left == 0)
        return -EPIPE;
    sends_left--;
    return (ssize_t)MIN(size, (size_t)200); /* all of a bind, not all of a request */
}

static int connect_scripted(const char *, unsigned timeout_ms, int, struct rpc_transport **ret)
{
    const struct timeval limit = {.tv_usec = (long)timeout_ms * 1000};
    int ends[2];
    if (script[connections].error != 0)
        return script[connections].error;
    const unsigned i = connections++;
    assert_in_range(i, 0, ARRAY_SIZE(script) - 1);
    assert_return_code(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends), errno);
    const struct buffer *b = &script[i].answers;
    assert_int_equal(write(ends[1], b->data, b->size), b->size);
    setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof(limit));
    script[i].service = ends[1];
    if (script[i].is_closed)
        cleanup_close(&script[i].service);
    *ret = rpc_transport_unix(ends[0], NULL);
    if (!*ret)
        return -ENOMEM;
    if (script[i].can_send > 0) {
        sends_left = script[i].can_send;
        breaking = *(*ret)->methods;
        breaking.send = send_and_break;
        (*ret)->methods = &breaking;
    }
    made++;
    return 0;
}

static const struct rpc_transport_type scripted[] = {
    {.family = AF_UNIX, .prefix = "", .connect = connect_scripted}, {0}};

/* Replaces all answers of a connection. */
static void answer_bind(unsigned connection, const struct pdu_bind_ack *ack)
{
    buffer_clear(&script[connection].answers);
    pdu_bind_ack_encode(&script[connection].answers, PDU_BIND_ACK, 1, ack);
}

/* Each connection is accepted, and the service says no more. */
static int set_up(void **)
{
    const struct pdu_bind_ack ack = {
        .max_sent = 5840, .max_received = 5840, .group = 1, .count = 2};
    memset(script, 0, sizeof(script));
    for (unsigned i = 0; i < ARRAY_SIZE(script); i++) {
        script[i].service = -1;
        answer_bind(i, &ack);
    }
    connections = made = 0;
    return 0;
}

static int tear_down(void **)
{
    rpc_client_unref(TAKE_PTR(client));
    for (unsigned i = 0; i < ARRAY_SIZE(script); i++) {
        buffer_fini(&script[i].answers);
        cleanup_close(&script[i].service);
    }
    return 0;
}

static void reset_script(void)
{
    tear_down(NULL);
    set_up(NULL);
}

static uint32_t try_connect(char *refusal)
{
    return rpc_client_connect(&(struct rpc_client_options){.path = "scripted",
                                                           .timeout_ms = 20,
                                                           .cancel_fd = -1,
                                                           .refusal = refusal,
                                                           .transports = scripted},
                              &client);
}

static void connect_client(void)
{
    assert_int_equal(try_connect(NULL), 0);
}

static uint32_t ask_name(void)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName a = {0};
    uint32_t error = rpc_client_call(client, &rpc_cmrp, &cmrp_op_GetClusterName, &a, &arena);
    if (error == 0)
        assert_string_equal(a.cluster_name, "cluster");
    return error;
}

static void answer_name(unsigned connection, uint16_t fragment, uint32_t call)
{
    struct cmrp_GetClusterName a = {.cluster_name = "cluster", .node_name = "node"};
    struct buffer stub = {0};
    assert_int_equal(ndr_encode(&cmrp_op_GetClusterName, RPC_OUT, &a, &stub), 0);
    pdu_response_encode(&script[connection].answers, fragment, call, 0, stub.data, stub.size);
    buffer_fini(&stub);
}

static void test_refusals(void **)
{
    char long_text[400], refusal[RPC_REFUSAL_SIZE + 1];
    const struct {
        const char *text, *shown;
    } cases[] = {{"not you\033[1m, nor\nothers\177", "not you [1m, nor others "},
                 {"a\302\237b\302\240c\377", "a ?b\302\240c?"},
                 {long_text, NULL}};
    memset(long_text, 'x', sizeof(long_text) - 1);
    long_text[sizeof(long_text) - 1] = '\0';
    for (unsigned i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
        buffer_clear(&script[WATCHED].answers);
        pdu_bind_nak_encode(&script[WATCHED].answers, 1, PDU_NAK_REASON_NOT_SPECIFIED,
                            cases[i / 2].text);
        script[WATCHED].is_closed = i % 2; /* the service may also close the connection at once */
        connections = 0;
        refusal[RPC_REFUSAL_SIZE] = '!';
        assert_int_equal(try_connect(refusal), ERR_ACCESS_DENIED);
        assert_int_equal(refusal[RPC_REFUSAL_SIZE], '!');
        if (cases[i / 2].shown)
            assert_string_equal(refusal, cases[i / 2].shown);
        else
            assert_int_equal(strlen(refusal), RPC_REFUSAL_SIZE - 1);
        cleanup_close(&script[WATCHED].service);
    }
}

static void test_no_connection(void **)
{
    struct pdu_bind_ack ack = {.max_sent = 5840, .max_received = PDU_MIN_FRAGMENT - 1, .count = 2};
    buffer_clear(&script[0].answers);
    script[0].is_closed = true;
    assert_int_equal(try_connect(NULL), ERR_RPC_S_SERVER_UNAVAILABLE);
    buffer_clear(&script[1].answers);
    assert_int_equal(try_connect(NULL), ERR_TIMEOUT);
    answer_bind(2, &ack);
    assert_int_equal(try_connect(NULL), ERR_RPC_S_PROTOCOL_ERROR);
    ack.max_received = PDU_MIN_FRAGMENT;
    answer_bind(3, &ack);
    connect_client();
    rpc_client_unref(TAKE_PTR(client));
    ack.results[0].result = PDU_REJECTED;
    answer_bind(4, &ack);
    assert_int_equal(try_connect(NULL), ERR_RPC_S_PROTOCOL_ERROR);
}

static void test_answer_in_pieces(void **)
{
    answer_name(CALLS, PDU_RESPONSE_HEADER_SIZE + 8, 2);
    answer_name(CALLS, 5840, 3);
    connect_client();
    assert_int_equal(ask_name(), 0);
    assert_int_equal(ask_name(), 0); /* by the same connection */
    assert_int_equal(connections, 2);
}

/* ERROR_... SERVER_UNAVAILABLE says that the service got nothing of the request, CALL_FAILED that it may have carried it out. */
static void test_broken_connections(void **)
{
    static const struct {
        bool is_closed;
        unsigned can_send;
        uint32_t error;
    } cases[] = {{true, 0, ERR_RPC_S_SERVER_UNAVAILABLE},
                 {false, 1, ERR_RPC_S_SERVER_UNAVAILABLE},
                 {false, 2, ERR_RPC_S_CALL_FAILED}};
    struct cmrp_ResourceControl a = {.input = {.data = (uint8_t[1000]){0}, .size = 1000}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        script[CALLS].is_closed = cases[i].is_closed;
        script[CALLS].can_send = cases[i].can_send;
        connect_client();
        assert_false(rpc_client_broken(client));
        assert_int_equal(rpc_client_call(client, &rpc_cmrp, &cmrp_op_ResourceControl, &a, NULL),
                         cases[i].error);
        assert_true(rpc_client_broken(client));
        reset_script();
    }
}

static void test_wrong_answers(void **)
{
    for (unsigned i = 0; i < 4; i++) {
        struct buffer *b = &script[CALLS].answers;
        const size_t begin = b->size;
        answer_name(CALLS, 5840, i == 0 ? 3 : 2);
        if (i == 1)
            b->data[begin + 3] = PDU_LAST; /* its beginning is missing */
        else if (i == 2)
            b->data[begin + 2] = PDU_BIND_ACK;
        else if (i == 3)
            b->data[begin] = 4; /* another protocol */
        connect_client();
        assert_int_equal(ask_name(), ERR_RPC_S_PROTOCOL_ERROR);
        assert_true(rpc_client_broken(client));
        assert_int_equal(ask_name(), ERR_RPC_S_SERVER_UNAVAILABLE);
        rpc_client_close(client);
        reset_script();
    }
}

/* A service that hangs for long, and then answers again on another connection. */
static void test_time_limit(void **)
{
    const unsigned hangs = ARRAY_SIZE(script) - 2;
    answer_name(CALLS + hangs, 5840, 2);
    connect_client();
    for (unsigned i = 0; i < hangs; i++)
        assert_int_equal(ask_name(), ERR_TIMEOUT);
    assert_true(rpc_client_unresponsive(client));
    assert_false(rpc_client_broken(client));
    assert_int_equal(ask_name(), 0);
    assert_false(rpc_client_unresponsive(client));
}

static void *ask_in_thread(void *)
{
    return (void *)(uintptr_t)ask_name();
}

/* A client has 64 connections for calls. Further threads wait until a call gives up or the client is closed. */
static void test_more_threads_than_connections(void **)
{
    for (unsigned is_closed = 0; is_closed < 2; is_closed++) {
        const struct rpc_client_options o = {
            .path = "", .timeout_ms = is_closed ? 0 : 100, .cancel_fd = -1, .transports = scripted};
        pthread_t threads[67];
        assert_int_equal(rpc_client_connect(&o, &client), 0);
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
            assert_int_equal(pthread_create(&threads[i], NULL, ask_in_thread, NULL), 0);
        WAIT_WHILE(connections < 1 + 64);
        if (is_closed)
            rpc_client_close(client);
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++) {
            void *result;
            pthread_join(threads[i], &result);
            assert_non_null(result);
            assert_int_equal((uintptr_t)result == ERR_TIMEOUT, !is_closed);
        }
        assert_int_equal(connections, 1 + (is_closed ? 64 : ARRAY_SIZE(threads)));
        reset_script();
    }
}

static void test_idle_connections_are_used_again(void **)
{
    const struct rpc_client_options o = {.path = "", .cancel_fd = -1, .transports = scripted};
    assert_int_equal(rpc_client_connect(&o, &client), 0);
    for (uint32_t call = 2; call <= 3; call++) {
        pthread_t threads[2];
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
            assert_int_equal(pthread_create(&threads[i], NULL, ask_in_thread, NULL), 0);
        WAIT_WHILE(made < 3);
        for (unsigned i = 1; i < 3; i++) { /* both threads have asked before one gets its answer */
            uint8_t got[1000];
            for (ssize_t n = 0; n < 24 || got[n - 24 + 2] != PDU_REQUEST || got[n - 24] != 5;)
                n = read(script[i].service, got, sizeof(got));
        }
        for (unsigned i = 1; i < 3; i++) {
            struct buffer *b = &script[i].answers;
            buffer_clear(b);
            answer_name(i, 5840, call);
            assert_int_equal(write(script[i].service, b->data, b->size), b->size);
        }
        for (size_t i = 0; i < ARRAY_SIZE(threads); i++) {
            void *result;
            pthread_join(threads[i], &result);
            assert_null(result);
        }
    }
    assert_int_equal(connections, 3);
}

/* Starts a call that waits for its answer, and two whose connections are refused. */
static void start_refused_calls(pthread_t threads[3])
{
    const struct rpc_client_options o = {.path = "", .cancel_fd = -1, .transports = scripted};
    assert_int_equal(rpc_client_connect(&o, &client), 0);
    script[CALLS + 1].error = -EACCES;
    for (size_t i = 0; i < 3; i++) {
        threads[i] = start_pthread(ask_in_thread, NULL);
        await_sleep_of_other_threads();
    }
}

static void test_refused_calls_share_a_connection(void **)
{
    struct buffer *b = &script[CALLS].answers;
    pthread_t threads[3];
    start_refused_calls(threads);
    buffer_clear(b);
    for (uint32_t call = 2; call <= 4; call++)
        answer_name(CALLS, 5840, call);
    assert_int_equal(write(script[CALLS].service, b->data, b->size), b->size);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_null(join_pthread(threads[i]));
}

static void test_refused_calls_end_with_the_service(void **)
{
    pthread_t threads[3];
    start_refused_calls(threads);
    cleanup_close(&script[CALLS].service);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_int_equal((uintptr_t)join_pthread(threads[i]),
                         i == 0 ? ERR_RPC_S_CALL_FAILED : ERR_RPC_S_SERVER_UNAVAILABLE);
}

/* The only connection is closed when its call times out. */
static void test_refused_calls_fail_without_a_connection(void **)
{
    script[CALLS + 1].error = -EACCES;
    connect_client();
    const pthread_t first = start_pthread(ask_in_thread, NULL);
    WAIT_WHILE(made < 2);
    assert_int_equal(ask_name(), ERR_ACCESS_DENIED);
    assert_int_equal((uintptr_t)join_pthread(first), ERR_TIMEOUT);
    assert_int_equal(ask_name(), ERR_ACCESS_DENIED);
}

static void test_faults(void **)
{
    static const uint32_t faults[][2] = {
        {NCA_CONTEXT_MISMATCH, ERR_INVALID_HANDLE},
        {NCA_OP_RANGE_ERROR, ERR_RPC_S_PROCNUM_OUT_OF_RANGE},
        {NCA_UNKNOWN_INTERFACE, ERR_RPC_S_PROCNUM_OUT_OF_RANGE},
        {NCA_REMOTE_NO_MEMORY, ERR_NOT_ENOUGH_MEMORY},
        {NCA_BAD_STUB_DATA, ERR_RPC_X_BAD_STUB_DATA},
        {ERR_ACCESS_DENIED, ERR_ACCESS_DENIED},
        {NCA_UNSPECIFIED, ERR_RPC_S_CALL_FAILED},
        {0, ERR_RPC_S_CALL_FAILED},
    };
    for (uint32_t i = 0; i < ARRAY_SIZE(faults); i++)
        pdu_fault_encode(&script[CALLS].answers, i + 2, 0, faults[i][0]);
    connect_client();
    for (size_t i = 0; i < ARRAY_SIZE(faults); i++)
        assert_int_equal(ask_name(), faults[i][1]);
    assert_false(rpc_client_broken(client));
}

static void test_errors_of_connecting(void **)
{
    static const int errors[][2] = {
        {EACCES, ERR_ACCESS_DENIED},           {EPERM, ERR_ACCESS_DENIED},
        {ENOMEM, ERR_NOT_ENOUGH_MEMORY},       {EMFILE, ERR_TOO_MANY_OPEN_FILES},
        {ENFILE, ERR_TOO_MANY_OPEN_FILES},     {EAGAIN, ERR_TIMEOUT},
        {ENOENT, ERR_RPC_S_SERVER_UNAVAILABLE}};
    char refusal[RPC_REFUSAL_SIZE] = "old";
    for (size_t i = 0; i < ARRAY_SIZE(errors); i++) {
        script[WATCHED].error = -errors[i][0];
        assert_int_equal(try_connect(refusal), errors[i][1]);
        assert_string_equal(refusal, "");
    }
    script[WATCHED].error = 0;
    connect_client();
    script[CALLS].error = -EMFILE;
    for (size_t i = 0; i < ARRAY_SIZE(script); i++) /* failed connections do not count */
        assert_int_equal(ask_name(), ERR_TOO_MANY_OPEN_FILES);
    assert_false(rpc_client_broken(client));
    rpc_client_unref(TAKE_PTR(client));

    _cleanup_close_ int cancel = eventfd(1, 0);
    const struct rpc_client_options o = {.path = "", .cancel_fd = cancel, .transports = scripted};
    script[1].error = 0;
    buffer_clear(&script[1].answers);
    assert_int_equal(rpc_client_connect(&o, &client), ERR_RPC_S_SERVER_UNAVAILABLE);
}

/* Reads the next fragment that the client has sent. */
static struct pdu_header read_fragment(unsigned connection, uint8_t *fragment)
{
    const int fd = script[connection].service;
    struct pdu_header h;
    assert_int_equal(recv(fd, fragment, PDU_HEADER_SIZE, MSG_DONTWAIT), PDU_HEADER_SIZE);
    assert_int_equal(pdu_header_decode(fragment, &h), 0);
    assert_int_equal(recv(fd, fragment + PDU_HEADER_SIZE, h.fragment_size - PDU_HEADER_SIZE, 0),
                     h.fragment_size - PDU_HEADER_SIZE);
    return h;
}

static void test_what_a_client_sends(void **)
{
    static uint8_t fragment[PDU_MAX_FRAGMENT];
    struct cmrp_ResourceControl a = {.input = {.data = fragment, .size = 2500}};
    struct pdu_bind_ack ack = {.max_sent = 5840, .max_received = 2000, .count = 2};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct pdu_bind bind;
    struct pdu_header h;
    ack.results[1].result = PDU_REJECTED;
    answer_bind(CALLS, &ack);
    pdu_response_encode(&script[CALLS].answers, 5840, 2, 0, "bad", 3);
    connect_client();
    assert_int_equal(rpc_client_call(client, &rpc_private, &private_op_OpenFeed,
                                     &(struct private_OpenFeed){0}, NULL),
                     ERR_RPC_S_PROCNUM_OUT_OF_RANGE);
    assert_int_equal(rpc_client_call(client, &rpc_cmrp, &cmrp_op_ResourceControl, &a, &arena),
                     ERR_RPC_X_BAD_STUB_DATA);
    assert_int_equal(
        rpc_client_call(client, &rpc_cmrp, &cmrp_op_OpenGroup, &(struct cmrp_OpenGroup){0}, NULL),
        ERR_INVALID_PARAMETER);
    for (unsigned i = WATCHED; i <= CALLS; i++) {
        h = read_fragment(i, fragment);
        assert_int_equal(pdu_bind_decode(fragment, &h, &bind), 0);
        assert_int_equal(bind.group, i == CALLS); /* it joins the first one's association */
        assert_int_equal(bind.max_sent, PDU_MAX_FRAGMENT);
        assert_int_equal(bind.max_received, PDU_MAX_FRAGMENT);
        assert_int_equal(bind.count, 2);
        for (unsigned k = 0; k < bind.count; k++) {
            const struct rpc_interface *offered = k == 0 ? &rpc_cmrp : &rpc_private;
            assert_int_equal(bind.contexts[k].id, k);
            assert_memory_equal(bind.contexts[k].uuid, offered->uuid, 16);
            assert_int_equal(bind.contexts[k].major, offered->major);
            assert_int_equal(bind.contexts[k].minor, offered->minor);
        }
    }
    assert_int_equal(read_fragment(CALLS, fragment).fragment_size, 2000);
    assert_int_equal(read_fragment(CALLS, fragment).flags, PDU_LAST);

    rpc_client_close(client);
    assert_true(rpc_client_broken(client));
    for (unsigned i = WATCHED; i <= CALLS; i++)
        assert_int_equal(recv(script[i].service, fragment, 1, MSG_DONTWAIT), 0);
}

static unsigned answers_taken;

static uint32_t take_name(void *args)
{
    assert_string_equal(((struct cmrp_GetClusterName *)args)->cluster_name, "cluster");
    return answers_taken++ == 0 ? 0 : ERR_INVALID_DATA;
}

static void test_following_on_this_machine(void **)
{
    static const uint32_t results[] = {0, ERR_INVALID_DATA, ERR_INVALID_HANDLE};
    answer_name(CALLS, 5840, 2);
    answer_name(CALLS, 5840, 3);
    pdu_fault_encode(&script[CALLS].answers, 4, 0, NCA_CONTEXT_MISMATCH);
    connect_client();
    assert_false(rpc_client_is_remote(client));
    for (size_t i = 0; i < ARRAY_SIZE(results); i++)
        assert_int_equal(rpc_client_follow(client, &rpc_cmrp, &cmrp_op_GetClusterName,
                                           &(struct cmrp_GetClusterName){0}, take_name),
                         results[i]);
    assert_int_equal(answers_taken, 2);
    assert_false(rpc_client_broken(client));
}

/* The other end of the socket pair shows whether the client still has the descriptor. */
static void test_unwanted_descriptors_are_closed(void **)
{
    struct buffer *b = &script[CALLS].answers;
    answer_name(CALLS, 5840, 2);
    connect_client();
    assert_int_equal(ask_name(), 0);
    struct rpc_transport *service = rpc_transport_unix(TAKE_FD(script[CALLS].service), NULL);
    for (uint32_t call = 3; call <= 4; call++) {
        struct cmrp_GetClusterName a = {0};
        int ends[2];
        assert_return_code(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), errno);
        buffer_clear(b);
        answer_name(CALLS, 5840, call);
        assert_int_equal(service->methods->send(service, b->data, b->size, ends[0]), b->size);
        close(ends[0]);
        answers_taken = 0;
        assert_int_equal(call == 3 ? ask_name()
                                   : rpc_client_follow(client, &rpc_cmrp, &cmrp_op_GetClusterName,
                                                       &a, take_name),
                         0);
        assert_int_equal(recv(ends[1], &(char){0}, 1, MSG_DONTWAIT), 0);
        close(ends[1]);
    }
    service->methods->destroy(service);
}

static void test_the_last_reference_ends_the_connections(void **)
{
    uint8_t got[1000];
    answer_name(CALLS, 5840, 2);
    connect_client();
    rpc_client_ref(client);
    rpc_client_unref(client);
    assert_int_equal(ask_name(), 0);
    rpc_client_unref(TAKE_PTR(client));
    for (unsigned i = WATCHED; i <= CALLS; i++) {
        assert_true(recv(script[i].service, got, sizeof(got), MSG_DONTWAIT) > 0);
        assert_int_equal(recv(script[i].service, got, sizeof(got), MSG_DONTWAIT), 0);
    }
}

static void test_the_address_chooses_the_transport(void **)
{
    static const struct rpc_transport_type types[] = {
        {.prefix = "first:"}, {.prefix = "s:", .connect = connect_scripted}, {0}};
    struct rpc_client_options o = {.path = "s", .cancel_fd = -1, .transports = types};
    assert_int_equal(rpc_client_connect(&o, &client), ERR_RPC_S_SERVER_UNAVAILABLE);
    o.path = "s:first:";
    assert_int_equal(rpc_client_connect(&o, &client), 0);
    assert_false(rpc_client_broken(client) || rpc_client_unresponsive(client));
    cleanup_close(&script[WATCHED].service);
    assert_true(rpc_client_broken(client));
}

static struct buffer endless; /* the fragment that a service repeats for ever */
static size_t endless_sent, endless_piece;

static ssize_t receive_endlessly(struct rpc_transport *, void *data, size_t size)
{
    const size_t at = endless_sent % endless.size;
    size = MIN(MIN(size, endless_piece), endless.size - at);
    memcpy(data, endless.data + at, size);
    endless_sent += size;
    assert_true(endless_sent < RPC_MAX_REPLY + (1u << 20));
    return (ssize_t)size;
}

static ssize_t send_one_byte(struct rpc_transport *, const void *, size_t, int)
{
    return 1;
}

static int no_descriptor(struct rpc_transport *)
{
    return -1;
}

static void test_endless_and_trickling_services(void **)
{
    static const struct rpc_transport_methods methods = {
        .receive = receive_endlessly, .send = send_one_byte, .take_descriptor = no_descriptor};
    static const uint8_t stub[4096];
    struct client_connection c = {.transport = &(struct rpc_transport){.methods = &methods}};
    struct client_answer answer = {.fd = -1};
    struct pdu_header h;
    bool sent = false;
    pdu_response_encode(&endless, PDU_MAX_FRAGMENT, 1, 0, stub, sizeof(stub));
    endless.data[3] = PDU_FIRST;
    assert_int_equal(client_send(&c, &endless, 0, &sent), -EAGAIN);
    assert_true(sent);
    assert_int_equal(client_send(&c, &endless, INT64_MAX, &sent), 0);
    endless_piece = 1;
    assert_int_equal(client_receive_fragment(&c, 0, &h), -EAGAIN);

    endless_piece = SIZE_MAX;
    int r = 0;
    while (r == 0) {
        assert_int_equal(client_receive_fragment(&c, INT64_MAX, &h), 0);
        r = client_add_fragment(&c, &h, &answer);
        client_drop_fragment(&c);
    }
    assert_int_equal(r, -EBADMSG);
    assert_int_equal(answer.stub.size, RPC_MAX_REPLY);
    buffer_fini(&answer.stub);
    buffer_fini(&c.input);
    buffer_fini(&endless);
}

/* NOT_ENOUGH_MEMORY promises that the service has not got the request. */
static void test_without_memory(void **)
{
    for (unsigned n = 1;; n++) {
        uint8_t got[1000];
        answer_name(CALLS, 5840, 2);
        fail_allocation(n);
        uint32_t error = try_connect(NULL);
        if (error == 0)
            error = ask_name();
        const bool has_failed = allocation_has_failed();
        const ssize_t size = recv(script[CALLS].service, got, sizeof(got), MSG_DONTWAIT);
        const bool has_asked = size > PDU_HEADER_SIZE && size > got[8]; /* more than the bind */
        if (client && !has_asked)
            assert_false(rpc_client_broken(client));
        assert_int_equal(error, !has_failed ? 0
                                : has_asked ? ERR_RPC_S_CALL_FAILED
                                            : ERR_NOT_ENOUGH_MEMORY);
        if (!has_failed)
            return;
        reset_script();
    }
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_refusals),
        CASE(test_no_connection),
        CASE(test_answer_in_pieces),
        CASE(test_broken_connections),
        CASE(test_wrong_answers),
        CASE(test_time_limit),
        CASE(test_faults),
        CASE(test_idle_connections_are_used_again),
        CASE(test_more_threads_than_connections),
        CASE(test_refused_calls_share_a_connection),
        CASE(test_refused_calls_end_with_the_service),
        CASE(test_refused_calls_fail_without_a_connection),
        CASE(test_errors_of_connecting),
        CASE(test_what_a_client_sends),
        CASE(test_following_on_this_machine),
        CASE(test_unwanted_descriptors_are_closed),
        CASE(test_the_last_reference_ends_the_connections),
        CASE(test_the_address_chooses_the_transport),
        CASE(test_endless_and_trickling_services),
        CASE(test_without_memory),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
