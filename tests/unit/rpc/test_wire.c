/* SPDX-License-Identifier: MIT */
/* A server in another process, and clients that use the protocol as our own client never does. */
#include <sys/wait.h>

#include "echo_server.h"
#include "support/rounds.h"

#define UNKNOWN_OPNUM 80

static void test_transfer_syntaxes(void **)
{
    static const uint8_t features[20] = {0x2c, 0x1c, 0xb7, 0x6c, 0x12,
                                         0x98, 0x40, 0x45, 3,    [16] = 1};
    static const uint16_t results[][2] = {{PDU_ACCEPTED, 0},
                                          {PDU_NEGOTIATED, 0},
                                          {PDU_REJECTED, PDU_REASON_TRANSFER},
                                          {PDU_REJECTED, PDU_REASON_INTERFACE}};
    _cleanup_close_ int fd = connect_only();
    struct pdu_bind bind = bind_of(&rpc_cmrp, 0);
    struct buffer *b = pdu();

    /* Context 0 is unchanged, 1 has the syntax of features, 2 an unknown syntax, and 3 an unknown interface. */
    bind.contexts[2] = bind.contexts[3] = bind.contexts[1] = bind.contexts[0];
    bind.contexts[3].uuid[0] ^= 1;
    bind.count = 4;
    pdu_bind_encode(b, 1, &bind);
    memcpy(b->data + 28 + 44 + 24, features, sizeof(features));
    memset(b->data + 28 + 2 * 44 + 24, 0x33, 16);
    send_pdu(fd, b);
    assert_int_equal(hear(fd), PDU_BIND_ACK);
    assert_int_equal(heard.ack.count, 4);
    for (size_t i = 0; i < ARRAY_SIZE(results); i++) {
        assert_int_equal(heard.ack.results[i].result, results[i][0]);
        assert_int_equal(heard.ack.results[i].reason, results[i][1]);
    }
}

static bool is_group_refused(uint32_t group)
{
    _cleanup_close_ int fd = connect_only();
    return send_bind(fd, bind_of(&rpc_cmrp, group), PDU_BIND) == PDU_BIND_NAK && hear(fd) == ENDED;
}

static void test_only_its_own_process_joins_a_group(void **)
{
    const int fd = connect_client(0);
    const uint32_t group = heard.ack.group;
    int status;

    assert_true(is_group_refused(12345));
    assert_false(is_group_refused(group));
    const pid_t child = fork();
    if (child == 0)
        _exit(!is_group_refused(group));
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_int_equal(status, 0);
    close(fd);
}

static void test_small_fragments_and_alter_context(void **)
{
    _cleanup_(buffer_fini) struct buffer stub = {0}, whole = {0};
    _cleanup_close_ int fd = connect_only();
    struct pdu_bind bind = bind_of(&rpc_cmrp, 0);
    struct private_ReadJournal a = {.max_bytes = 10000};

    bind.max_received = PDU_MIN_FRAGMENT;
    assert_int_equal(send_bind(fd, bind, PDU_BIND), PDU_BIND_ACK);
    assert_int_equal(send_bind(fd, bind_of(&rpc_private, 0), PDU_ALTER_CONTEXT),
                     PDU_ALTER_CONTEXT_RESPONSE);

    assert_int_equal(ndr_encode(&private_op_ReadJournal, RPC_IN, &a, &stub), 0);
    for (unsigned i = 0; i < 2; i++) { /* the request has two parts, and a cancel follows each */
        struct buffer *b = pdu();
        pdu_request_encode(b, 5000, 3, CONTEXT_ID, PRIVATE_OPNUM_ReadJournal, stub.data + 8 * i,
                           i == 0 ? 8 : stub.size - 8);
        b->data[PDU_FLAGS_OFFSET] = i == 0 ? PDU_FIRST : PDU_LAST;
        buffer_append(b, (uint8_t[16]){5, 0, PDU_CANCEL, 3, 0x10, [8] = 16, [12] = 3}, 16);
        send_pdu(fd, b);
    }
    do {
        assert_int_equal(hear(fd), PDU_RESPONSE);
        assert_int_equal(heard.header.call_id, 3);
        assert_true(heard.header.fragment_size <= PDU_MIN_FRAGMENT);
        buffer_append(&whole, heard.stub.data, heard.stub.size);
    } while (!(heard.header.flags & PDU_LAST));
    assert_int_equal(ndr_decode(&private_op_ReadJournal, RPC_OUT, whole.data, whole.size, NULL, &a),
                     0);
    assert_int_equal(a.changes.size, 10000);
}

/* A connection has so many contexts and no more. Those that it has can be negotiated again. */
static void test_most_contexts(void **)
{
    _cleanup_close_ int fd = connect_only();
    struct pdu_bind bind = bind_of(&rpc_cmrp, 0);

    for (uint16_t i = 0; i < PDU_MAX_CONTEXTS; i++) {
        bind.contexts[i] = bind.contexts[0];
        bind.contexts[i].id = i;
    }
    bind.count = PDU_MAX_CONTEXTS;
    assert_int_equal(send_bind(fd, bind, PDU_BIND), PDU_BIND_ACK);
    assert_int_equal(heard.ack.count, PDU_MAX_CONTEXTS);
    bind.count = 3;
    bind.contexts[1].id = PDU_MAX_CONTEXTS;
    bind.contexts[2].id = PDU_MAX_CONTEXTS - 1;
    assert_int_equal(send_bind(fd, bind, PDU_ALTER_CONTEXT), PDU_ALTER_CONTEXT_RESPONSE);
    for (size_t i = 0; i < 3; i++)
        assert_int_equal(heard.ack.results[i].result, i == 1 ? PDU_REJECTED : PDU_ACCEPTED);
}

static void test_slow_reader(void **)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    _cleanup_close_ int fd = connect_only();
    const struct private_ReadJournal a = {.max_bytes = 4 << 20};

    assert_int_equal(send_bind(fd, bind_of(&rpc_private, 0), PDU_BIND), PDU_BIND_ACK);
    ndr_encode(&private_op_ReadJournal, RPC_IN, &a, &stub);
    struct buffer *b = pdu();
    pdu_request_encode(b, 5000, 2, CONTEXT_ID, PRIVATE_OPNUM_ReadJournal, stub.data, stub.size);
    /* The client asks until the server no longer reads, however much it does for others meanwhile. */
    for (unsigned sent = 0, refused = 0; refused < 200;) {
        if (send(fd, b->data, b->size, MSG_DONTWAIT) >= 0) {
            refused = 0;
            assert_in_range(++sent, 0, 20000);
        } else {
            assert_int_equal(errno, EAGAIN);
            refused++;
            expect_served();
        }
    }
    for (unsigned replies = 0; replies < 3; replies += !!(heard.header.flags & PDU_LAST))
        assert_int_equal(hear(fd), PDU_RESPONSE);
}

static void test_request_that_is_too_long(void **)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    _cleanup_free_ uint8_t *stub = calloc(1, RPC_MAX_REQUEST + 1);
    _cleanup_close_ int fd = connect_client(0);

    pdu_request_encode(&b, 5000, 2, CONTEXT_ID, CMRP_OPNUM_ResourceControl, stub,
                       RPC_MAX_REQUEST + 1);
    send_pdu(fd, &b);
    expect_fault(fd, NCA_REMOTE_NO_MEMORY);
    send_request(fd, 3, CMRP_OPNUM_GetClusterName, NULL, 0);
    assert_int_equal(hear(fd), PDU_RESPONSE); /* the connection still works */
}

/* Whatever pieces they come in, many in one or one in many, each is answered, in order. */
static void test_requests_in_pieces(void **)
{
    static const uint8_t stub[4000];
    _cleanup_close_ int fd = connect_client(0);
    struct test_random random = random_of(1);

    for (unsigned round = 0; round < 14; round++) {
        _cleanup_(buffer_fini) struct buffer all = {0};
        const uint32_t first = 2 + 100 * round, end = first + 100;
        const uint32_t longest = round == 0 ? UINT32_MAX : 1u << (round % 13);

        for (uint32_t id = first; id < end; id++)
            pdu_request_encode(&all, 1432, id, CONTEXT_ID, UNKNOWN_OPNUM, stub,
                               round % 2 ? 0 : random_below(&random, sizeof(stub)));
        for (size_t at = 0, n; at < all.size; at += n) {
            n = (size_t)random_below(&random, longest) + 1;
            n = MIN(n, all.size - at);
            assert_int_equal(send(fd, all.data + at, n, 0), n);
        }
        for (uint32_t id = first; id < end; id++) {
            expect_fault(fd, NCA_OP_RANGE_ERROR);
            assert_int_equal(heard.header.call_id, id);
        }
    }
}

static void test_damaged_requests(void **)
{
    const struct pdu_bind bind = bind_of(&rpc_cmrp, 0);
    struct test_random random = random_of(1);

    for (unsigned i = 0; i < 300; i++) {
        _cleanup_close_ int fd = i % 3 > 0 ? connect_client(0) : connect_only();
        struct buffer *b = pdu();
        uint8_t stub[64];

        for (unsigned k = 0; k < sizeof(stub); k++)
            stub[k] = (uint8_t)random_below(&random, 256);
        if (i % 3 < 2)
            pdu_bind_encode(b, 1, &bind);
        else
            pdu_request_encode(b, 5000, 2, CONTEXT_ID, (uint16_t)(i % 186), stub, sizeof(stub));
        for (unsigned k = 0; k < 3; k++)
            b->data[stub[k] % b->size] = stub[k + 3];
        send_pdu(fd, b);
    }
    expect_served();
}

static int set_up(void **)
{
    echo_server_start((struct echo_options){0});
    return 0;
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, echo_server_stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_transfer_syntaxes),  TEST(test_only_its_own_process_joins_a_group),
        TEST(test_most_contexts),      TEST(test_small_fragments_and_alter_context),
        TEST(test_slow_reader),        TEST(test_request_that_is_too_long),
        TEST(test_requests_in_pieces), TEST(test_damaged_requests),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
