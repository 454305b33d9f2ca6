/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <poll.h>
#include <sys/socket.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "raw_client.h"
#include "rpc/pdu.h"
#include "rpc/rpc_interface.h"
#include "rpc/transport.h"
#include "support/connect.h"
#include "support/rounds.h"
#include "support/test.h"

static void expect_nak(struct rpc_transport *t, const struct buffer *bind)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_header h;

    say(t, bind);
    assert_int_equal(hear(t, &b, &h), PDU_BIND_NAK);
    assert_int_equal(hear(t, &b, &h), -1);
}

static void test_transfer_syntaxes(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = a_bind(0);
    struct pdu_bind_ack ack;
    struct pdu_header h;
    static const uint8_t features[] = {0x2c, 0x1c, 0xb7, 0x6c, 0x12, 0x98, 0x40, 0x45, 3, 0,
                                       0,    0,    0,    0,    0,    0,    1,    0,    0, 0};

    /* Context 0 is unchanged, 1 has the syntax of features, 2 an unknown syntax, and 3 an unknown interface. */
    bind.contexts[2] = bind.contexts[3] = bind.contexts[1] = bind.contexts[0];
    bind.contexts[3].uuid[0] ^= 1;
    bind.count = 4;
    pdu_bind_encode(&b, 1, &bind);
    memcpy(b.data + 28 + 44 + 24, features, sizeof(features));
    memset(b.data + 28 + 2 * 44 + 24, 0x33, 16);
    say(f->raw, &b);
    assert_int_equal(hear(f->raw, &b, &h), PDU_BIND_ACK);
    assert_int_equal(pdu_bind_ack_decode(b.data, &h, &ack), 0);
    assert_int_equal(ack.count, 4);
    assert_int_equal(ack.results[0].result, PDU_ACCEPTED);
    assert_int_equal(ack.results[1].result, PDU_NEGOTIATED);
    assert_int_equal(ack.results[1].reason, 0);
    assert_int_equal(ack.results[2].result, PDU_REJECTED);
    assert_int_equal(ack.results[2].reason, PDU_REASON_TRANSFER);
    assert_int_equal(ack.results[3].result, PDU_REJECTED);
    assert_int_equal(ack.results[3].reason, PDU_REASON_INTERFACE);
    assert_int_equal(ack.max_sent, 5840);
    assert_int_not_equal(ack.group, 0);
}

/* A client may offer NDR64 too. NDR32 must be found before and after a syntax that the server does not know. */
static void test_several_syntaxes_in_one_context(void **state)
{
    struct fixture *f = *state;
    enum { COUNT_AT = 30, SYNTAX_AT = 52, SYNTAX_SIZE = 20 };

    for (size_t unknown = 0; unknown < 2; unknown++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct pdu_bind bind = a_bind(0);
        struct pdu_bind_ack ack;
        struct pdu_header h;
        struct rpc_transport *t;
        uint8_t ndr32[SYNTAX_SIZE];

        bind.count = 1;
        pdu_bind_encode(&b, 1, &bind);
        memcpy(ndr32, b.data + SYNTAX_AT, sizeof(ndr32));
        buffer_append(&b, ndr32, sizeof(ndr32));
        b.data[8] = (uint8_t)b.size;
        b.data[COUNT_AT] = 2;
        b.data[SYNTAX_AT + unknown * SYNTAX_SIZE] ^= 1;
        assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &t), 0);
        say(t, &b);
        assert_int_equal(hear(t, &b, &h), PDU_BIND_ACK);
        assert_int_equal(pdu_bind_ack_decode(b.data, &h, &ack), 0);
        assert_int_equal(ack.results[0].result, PDU_ACCEPTED);
        /* The answer ends with its one result, which names the accepted syntax. */
        assert_int_equal(h.fragment_size, 36 + SYNTAX_SIZE);
        assert_memory_equal(b.data + 36, ndr32, SYNTAX_SIZE);
        t->methods->destroy(t);
    }
}

static void test_big_endian_is_refused(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = a_bind(0);

    pdu_bind_encode(&b, 1, &bind);
    b.data[4] = 0;
    b.data[9] = b.data[8];
    b.data[8] = 0;
    expect_nak(f->raw, &b);
}

static void test_unknown_group_is_refused(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct pdu_bind bind = a_bind(12345);

    pdu_bind_encode(&b, 1, &bind);
    expect_nak(f->raw, &b);
}

static void test_group_of_another_process_is_refused(void **state)
{
    struct fixture *f = *state;
    struct pdu_bind bind = a_bind(0);
    int status;
    pid_t child;

    bind.group = do_bind(f->raw, &bind);
    child = fork();
    if (child == 0) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct rpc_transport *t;
        struct pdu_header h;

        if (rpc_transport_unix_connect(f->server.path, 0, -1, &t) < 0)
            _exit(2);
        pdu_bind_encode(&b, 1, &bind);
        say(t, &b);
        _exit(hear(t, &b, &h) == PDU_BIND_NAK ? 0 : 1);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
}

static void test_protocol_errors_end_the_connection(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer answer = {0};
    struct pdu_bind bind = a_bind(0);
    struct pdu_header h;

    for (unsigned i = 0; i < 7; i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct rpc_transport *t;

        assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &t), 0);
        if (i > 0)
            do_bind(t, &bind);
        if (i <= 1)
            pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
        else
            pdu_bind_encode(&b, 2, &bind);
        if (i == 1)
            b.data[3] = PDU_LAST; /* of a request that never began */
        else if (i == 2)
            b.data[0] = 4; /* another protocol; 0: nothing was bound */
        else if (i == 3)
            b.data[8] = 15; /* shorter than its header; 4: bound twice */
        else if (i == 5)
            b.data[2] = PDU_SHUTDOWN; /* a server's word */
        if (i == 6) {                 /* the end of another request than the one that has begun */
            buffer_clear(&b);
            pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
            b.data[3] = PDU_FIRST;
            const size_t second = b.size;
            pdu_request_encode(&b, 5840, 3, 7, CMRP_OPNUM_GetClusterName, NULL, 0);
            b.data[second + 3] = PDU_LAST;
        }
        say(t, &b);
        assert_int_equal(hear(t, &answer, &h), -1);
        t->methods->destroy(t);
    }
    do_bind(f->raw, &bind); /* other clients were not disturbed */
}

static void test_small_fragments_and_alter_context(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0}, stub = {0}, whole = {0};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct pdu_bind bind = a_bind(0);
    struct private_ReadJournal a = {.max_bytes = 10000};
    struct pdu_stub part;
    struct pdu_header h;
    unsigned fragments = 0;

    bind.count = 1;
    bind.max_received = PDU_MIN_FRAGMENT;
    do_bind(f->raw, &bind);
    bind = a_bind(0);
    pdu_bind_encode(&b, 2, &bind);
    b.data[2] = PDU_ALTER_CONTEXT;
    say(f->raw, &b);
    assert_int_equal(hear(f->raw, &b, &h), PDU_ALTER_CONTEXT_RESPONSE);

    assert_int_equal(ndr_encode(&private_op_ReadJournal, RPC_IN, &a, &stub), 0);
    for (unsigned i = 0; i < 2; i++) { /* the request itself in two parts, and a cancel between */
        buffer_clear(&b);
        pdu_request_encode(&b, 5840, 3, 8, PRIVATE_OPNUM_ReadJournal, stub.data + 8 * i,
                           i == 0 ? 8 : stub.size - 8);
        b.data[3] = i == 0 ? PDU_FIRST : PDU_LAST;
        say(f->raw, &b);
        buffer_clear(&b);
        pdu_fault_encode(&b, 3, 0, 0);
        b.data[2] = PDU_CANCEL;
        say(f->raw, &b);
    }
    do {
        assert_int_equal(hear(f->raw, &b, &h), PDU_RESPONSE);
        assert_int_equal(h.call_id, 3);
        assert_true(h.fragment_size <= PDU_MIN_FRAGMENT);
        assert_int_equal(pdu_stub_decode(b.data, &h, &part), 0);
        buffer_append(&whole, part.data, part.size);
        fragments++;
    } while (!(h.flags & PDU_LAST));
    assert_true(fragments > 7);
    assert_int_equal(
        ndr_decode(&private_op_ReadJournal, RPC_OUT, whole.data, whole.size, &arena, &a), 0);
    assert_int_equal(a.changes.size, 10000);
}

/* A connection has so many contexts and no more. Those that it has can be negotiated again. */
static void test_most_contexts(void **state)
{
    struct fixture *f = *state;
    struct pdu_bind bind = a_bind(0);
    struct pdu_bind_ack ack;
    struct pdu_header h;
    for (uint16_t i = 0; i < PDU_MAX_CONTEXTS; i++) {
        bind.contexts[i] = bind.contexts[0];
        bind.contexts[i].id = i;
    }
    bind.count = PDU_MAX_CONTEXTS;
    do_bind(f->raw, &bind);
    bind.count = 3;
    bind.contexts[1].id = PDU_MAX_CONTEXTS;
    bind.contexts[2].id = PDU_MAX_CONTEXTS - 1;
    _cleanup_(buffer_fini) struct buffer b = {0};
    pdu_bind_encode(&b, 2, &bind);
    b.data[2] = PDU_ALTER_CONTEXT;
    say(f->raw, &b);
    assert_int_equal(hear(f->raw, &b, &h), PDU_ALTER_CONTEXT_RESPONSE);
    assert_int_equal(pdu_bind_ack_decode(b.data, &h, &ack), 0);
    assert_int_equal(ack.results[0].result, PDU_ACCEPTED);
    assert_int_equal(ack.results[1].result, PDU_REJECTED);
    assert_int_equal(ack.results[2].result, PDU_ACCEPTED);
}

/* The stub of a call that waits. */
static void make_port(struct rpc_transport *t, struct buffer *ret_stub)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateNotify create = {0};
    struct cmrp_GetNotify wait = {0};
    struct pdu_stub part;
    struct pdu_header h;

    pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_CreateNotify, NULL, 0);
    say(t, &b);
    assert_int_equal(hear(t, &b, &h), PDU_RESPONSE);
    assert_int_equal(pdu_stub_decode(b.data, &h, &part), 0);
    assert_int_equal(
        ndr_decode(&cmrp_op_CreateNotify, RPC_OUT, part.data, part.size, &arena, &create), 0);
    wait.notify = create.notify;
    assert_int_equal(ndr_encode(&cmrp_op_GetNotify, RPC_IN, &wait, ret_stub), 0);
}

#define CALLS 64u /* that the server takes of one connection */

/* The server does nothing for `raw`, though it has served another client meanwhile. */
static void expect_nothing(struct fixture *f)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetClusterName name = {0};
    struct pollfd events = {.fd = f->server.events, .events = POLLIN};
    struct rpc_client *other;

    assert_int_equal(connect_unix(f->server.path, &other), 0);
    for (unsigned i = 0; i < 10; i++)
        assert_int_equal(rpc_client_call(other, &rpc_cmrp, &cmrp_op_GetClusterName, &name, &arena),
                         0);
    rpc_client_unref(other);
    assert_int_equal(poll(&events, 1, 0), 0);
}

/* The server has read one call more than it takes, and must still notice that the client is gone. */
static void test_gone_with_calls_under_way(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0}, stub = {0};
    struct pdu_bind bind = a_bind(0);

    do_bind(f->raw, &bind);
    make_port(f->raw, &stub);
    for (uint32_t i = 0; i < CALLS - 1; i++) {
        buffer_clear(&b);
        pdu_request_encode(&b, 5840, 3 + i, 7, CMRP_OPNUM_GetNotify, stub.data, stub.size);
        say(f->raw, &b);
        echo_server_expect(&f->server, 'w');
    }
    buffer_clear(&b);
    for (uint32_t i = CALLS - 1; i < CALLS + 1; i++)
        pdu_request_encode(&b, 5840, 3 + i, 7, CMRP_OPNUM_GetNotify, stub.data, stub.size);
    say(f->raw, &b);
    echo_server_expect(&f->server, 'w');
    expect_nothing(f);
    f->raw->methods->destroy(f->raw);
    assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &f->raw), 0);
    for (uint32_t i = 0; i < CALLS; i++)
        echo_server_expect(&f->server, 'g');
}

static void test_orphaned_call(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0}, stub = {0};
    struct pdu_bind bind = a_bind(0);
    struct pdu_stub part;
    struct pdu_header h;

    do_bind(f->raw, &bind);
    make_port(f->raw, &stub);
    pdu_request_encode(&b, 5840, 3, 7, CMRP_OPNUM_GetNotify, stub.data, stub.size);
    say(f->raw, &b);
    echo_server_expect(&f->server, 'w');
    b.data[2] = PDU_ORPHANED;
    say(f->raw, &b);
    echo_server_expect(&f->server, 'g');
    buffer_clear(&b);
    pdu_request_encode(&b, 5840, 4, 7, 80, NULL, 0); /* the connection still works */
    say(f->raw, &b);
    assert_int_equal(hear(f->raw, &b, &h), PDU_FAULT);
    assert_int_equal(h.call_id, 4);
    assert_int_equal(pdu_stub_decode(b.data, &h, &part), 0);
    assert_int_equal(part.status, NCA_OP_RANGE_ERROR);
}

static void test_slow_reader(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0}, stub = {0};
    struct pdu_bind bind = a_bind(0);
    struct private_ReadJournal a = {.max_bytes = 4 << 20};
    struct cmrp_GetClusterName name = {0};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct rpc_client *other;
    struct pdu_header h;
    ssize_t n;
    unsigned sent = 0;

    do_bind(f->raw, &bind);
    ndr_encode(&private_op_ReadJournal, RPC_IN, &a, &stub);
    pdu_request_encode(&b, 5840, 2, 8, PRIVATE_OPNUM_ReadJournal, stub.data, stub.size);
    fcntl(f->raw->methods->fd(f->raw), F_SETFL, O_NONBLOCK);
    assert_int_equal(connect_unix(f->server.path, &other), 0);
    /* It asks and asks, until the server no longer reads, however much it does for others meanwhile. */
    for (unsigned refused = 0; refused < 200;) {
        n = f->raw->methods->send(f->raw, b.data, b.size, -1);
        assert_in_range(sent, 0, 20000);
        if (n >= 0) {
            refused = 0;
            sent++;
            continue;
        }
        refused++;
        assert_int_equal(n, -EAGAIN);
        assert_int_equal(rpc_client_call(other, &rpc_cmrp, &cmrp_op_GetClusterName, &name, &arena),
                         0);
    }
    rpc_client_unref(other);

    for (unsigned replies = 0; replies < 3;) { /* and what it asked for is still all there */
        assert_int_equal(hear(f->raw, &b, &h), PDU_RESPONSE);
        if (h.flags & PDU_LAST)
            replies++;
    }
}

/* Our own client never sends such a request. */
static void test_request_that_is_too_long(void **state)
{
    struct fixture *f = *state;
    _cleanup_(buffer_fini) struct buffer b = {0};
    _cleanup_free_ uint8_t *stub = calloc(1, RPC_MAX_REQUEST + 1);
    struct pdu_bind bind = a_bind(0);
    struct pdu_stub part;
    struct pdu_header h;

    do_bind(f->raw, &bind);
    pdu_request_encode(&b, 5840, 2, 7, CMRP_OPNUM_ResourceControl, stub, RPC_MAX_REQUEST + 1);
    for (size_t at = 0, n; at < b.size; at += n) {
        n = (size_t)f->raw->methods->send(f->raw, b.data + at, b.size - at, -1);
        assert_in_range(n, 1, b.size);
    }
    assert_int_equal(hear(f->raw, &b, &h), PDU_FAULT);
    assert_int_equal(pdu_stub_decode(b.data, &h, &part), 0);
    assert_int_equal(part.status, NCA_REMOTE_NO_MEMORY);
    buffer_clear(&b);
    pdu_request_encode(&b, 5840, 3, 7, CMRP_OPNUM_GetClusterName, NULL,
                       0); /* the connection still works */
    assert_int_equal(f->raw->methods->send(f->raw, b.data, b.size, -1), b.size);
    assert_int_equal(hear(f->raw, &b, &h), PDU_RESPONSE);
}

#define REQUESTS 100u

/* Whatever pieces they come in, many in one or one in many, each is answered, in order. */
static void test_requests_in_pieces(void **state)
{
    struct fixture *f = *state;
    struct pdu_bind bind = a_bind(0);
    struct test_random random = random_of(1);
    static const uint8_t stub[4000];
    uint32_t last = 1;

    do_bind(f->raw, &bind);
    for (unsigned round = 0; round < 14; round++) {
        _cleanup_(buffer_fini) struct buffer all = {0}, b = {0};
        const uint32_t first = last + 1, longest = round == 0 ? UINT32_MAX : 1u << (round % 13);
        struct pdu_header h;

        while (last < first + REQUESTS - 1)
            pdu_request_encode(&all, 1432, ++last, 7, 80, stub,
                               round % 2 ? 0 : random_below(&random, sizeof(stub)));
        for (size_t at = 0, n; at < all.size; at += n) {
            n = (size_t)random_below(&random, longest) + 1;
            n = MIN(n, all.size - at);
            assert_int_equal(f->raw->methods->send(f->raw, all.data + at, n, -1), n);
        }
        for (uint32_t id = first; id <= last; id++) {
            assert_int_equal(hear(f->raw, &b, &h), PDU_FAULT);
            assert_int_equal(h.call_id, id);
        }
    }
}

static void test_damaged_requests(void **state)
{
    struct fixture *f = *state;
    struct pdu_bind bind = a_bind(0);
    uint32_t seed = 1;
    struct cmrp_GetClusterName name = {0};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct rpc_client *other;

    for (unsigned i = 0; i < 300; i++) {
        _cleanup_(buffer_fini) struct buffer b = {0};
        struct rpc_transport *t;
        uint8_t stub[64];

        assert_int_equal(rpc_transport_unix_connect(f->server.path, 0, -1, &t), 0);
        if (i % 3 > 0)
            do_bind(t, &bind);
        for (unsigned k = 0; k < sizeof(stub); k++)
            stub[k] = (uint8_t)((seed = seed * 1664525 + 1013904223) >> 24);
        if (i % 3 < 2)
            pdu_bind_encode(&b, 1, &bind);
        else
            pdu_request_encode(&b, 5840, 2, 7, (uint16_t)(i % 186), stub, sizeof(stub));
        for (unsigned k = 0; k < 3; k++)
            b.data[stub[k] % b.size] = stub[k + 3];
        t->methods->send(t, b.data, b.size, -1);
        t->methods->destroy(t);
    }
    assert_int_equal(connect_unix(f->server.path, &other), 0);
    assert_int_equal(rpc_client_call(other, &rpc_cmrp, &cmrp_op_GetClusterName, &name, &arena), 0);
    rpc_client_unref(other);
}

#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(test_transfer_syntaxes),
        CASE(test_several_syntaxes_in_one_context),
        CASE(test_big_endian_is_refused),
        CASE(test_unknown_group_is_refused),
        CASE(test_group_of_another_process_is_refused),
        CASE(test_protocol_errors_end_the_connection),
        CASE(test_most_contexts),
        CASE(test_small_fragments_and_alter_context),
        CASE(test_gone_with_calls_under_way),
        CASE(test_orphaned_call),
        CASE(test_slow_reader),
        CASE(test_request_that_is_too_long),
        CASE(test_requests_in_pieces),
        CASE(test_damaged_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
