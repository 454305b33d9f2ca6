/* SPDX-License-Identifier: MIT */
/* The call that clusport-remote shares among its followers. The test plays the service, and reads the clients' output
 * without a seal. */
#include <poll.h>
#include <sys/un.h>

#include "base/error.h"
#include "change/change.h"
#include "remote/connection.h"
#include "rpc/rpc_interface.h"
#include "support/test.h"

#define CLIENTS 300 /* more than two rounds of delivery */
#define CREDIT (256u << 10)

static struct remote remote;
static struct remote_connection clients[CLIENTS];
static struct sockaddr_un address = {.sun_family = AF_UNIX};
static int listener, service;
static unsigned continued;

int seal_fragment(struct seal *s, const uint8_t *fragment, size_t size, struct buffer *out)
{
    return s->token_size > 0 ? -EIO : buffer_append(out, fragment, size);
}

static void count_resumption(struct remote_connection *)
{
    continued++;
}

int admission_encode_request(const struct remote_connection *, uint32_t, struct buffer *)
{
    return 0;
}

static int begin_test(void **)
{
    char folder[] = "/tmp/followers-XXXXXX";

    assert_non_null(mkdtemp(folder));
    snprintf(address.sun_path, sizeof(address.sun_path), "%s/s", folder);
    listener = socket(AF_UNIX, SOCK_STREAM | SOCK_NONBLOCK, 0);
    assert_return_code(bind(listener, (struct sockaddr *)&address, sizeof(address)), errno);
    assert_return_code(listen(listener, 4), errno);
    service = -1;
    remote = (struct remote){.options.socket_path = address.sun_path,
                             .connections = map_create(),
                             .associations = map_create()};
    assert_true(sd_event_new(&remote.loop) >= 0);
    assert_int_equal(stream_set_init(&remote.streams, remote.loop), 0);
    assert_int_equal(followers_init(&remote), 0);
    for (unsigned i = 0; i < CLIENTS; i++)
        clients[i] = (struct remote_connection){.remote = &remote,
                                                .state = REMOTE_OPEN,
                                                .resume = count_resumption,
                                                .max_sent = PDU_MAX_FRAGMENT};
    return map_put(remote.connections, "client", clients);
}

static int end_test(void **)
{
    for (unsigned i = 0; i < CLIENTS; i++)
        buffer_fini(&clients[i].client.output);
    followers_fini(&remote);
    const size_t associations = map_count(remote.associations);
    stream_set_fini(&remote.streams);
    sd_event_unref(remote.loop);
    map_destroy(remote.connections);
    map_destroy(remote.associations);
    cleanup_close(&service);
    close(listener);
    unlink(address.sun_path);
    *strrchr(address.sun_path, '/') = '\0';
    return rmdir(address.sun_path) < 0 || associations > 0 ? -1 : 0;
}

static void run_until_idle(void)
{
    for (unsigned rounds = 0; sd_event_run(remote.loop, 0) > 0; rounds++)
        assert_true(rounds < 100);
}

/* ---- the service's side ---- */

static void encode_answer(const struct rpc_op *op, const void *args, uint32_t call_id,
                          struct buffer *out)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};

    assert_int_equal(ndr_encode(op, RPC_OUT, args, &stub), 0);
    assert_int_equal(
        pdu_response_encode(out, PDU_MAX_FRAGMENT, call_id, CONTEXT_PRIVATE, stub.data, stub.size),
        0);
}

/* Sends the last byte separately, as a socket may. */
static void send_answer(const struct rpc_op *op, const void *args, uint32_t call_id)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};

    encode_answer(op, args, call_id, &pdu);
    assert_int_equal(send(service, pdu.data, pdu.size - 1, MSG_NOSIGNAL), pdu.size - 1);
    run_until_idle();
    assert_int_equal(send(service, pdu.data + pdu.size - 1, 1, MSG_NOSIGNAL), 1);
    run_until_idle();
}

/* Returns the id of the call. */
static uint32_t receive_request(const struct rpc_op *op, void *args)
{
    uint8_t data[256];
    struct pdu_header h;
    struct pdu_stub stub;
    const ssize_t size = recv(service, data, sizeof(data), MSG_DONTWAIT);

    assert_true(size >= PDU_HEADER_SIZE);
    assert_int_equal(pdu_header_decode(data, &h), 0);
    assert_int_equal(h.fragment_size, size);
    assert_int_equal(pdu_stub_decode(data, &h, &stub), 0);
    assert_int_equal(stub.opnum, op->opnum);
    assert_int_equal(ndr_decode(op, RPC_IN, stub.data, stub.size, NULL, args), 0);
    return h.call_id;
}

static uint32_t expect_shared_call(int64_t from, bool has_quorum)
{
    struct private_FollowJournal a = {0};
    const uint32_t call_id = receive_request(&private_op_FollowJournal, &a);

    assert_int_equal(a.from, from);
    assert_int_equal(a.quorate, has_quorum);
    assert_int_equal(a.max_wait, SHARED_WAIT_MS);
    assert_int_equal(a.max_bytes, SHARED_MAX_BYTES);
    return call_id;
}

static void expect_closed_connection(void)
{
    assert_int_equal(remote.followers.state, SHARED_CLOSED);
    assert_int_equal(map_count(remote.associations), 0);
    /* The hang-up may come a moment after close(). */
    assert_int_equal(poll(&(struct pollfd){.fd = service, .events = POLLRDHUP}, 1, 20000), 1);
    cleanup_close(&service);
}

/* The changes are valid until the next call. */
static struct private_FollowJournal answer_of(uint64_t from, unsigned count, bool has_quorum)
{
    static struct buffer changes;

    changes.size = 0;
    for (uint64_t r = from; r < from + count; r++)
        change_encode(&(struct change){.revision = r, .kind = CHANGE_GROUP_ADDED}, &changes);
    return (struct private_FollowJournal){.changes = {changes.data, (uint32_t)changes.size},
                                          .quorate = has_quorum};
}

/* ---- the clients' side ---- */

static bool offer_call(unsigned client, struct private_FollowJournal a)
{
    _cleanup_(buffer_fini) struct buffer stub = {0}, pdu = {0};

    assert_int_equal(ndr_encode(&private_op_FollowJournal, RPC_IN, &a, &stub), 0);
    pdu_request_encode(&pdu, PDU_MAX_FRAGMENT, 100 + client, CONTEXT_PRIVATE,
                       PRIVATE_OPNUM_FollowJournal, stub.data, stub.size);
    return followers_take_call(&clients[client], pdu.data, 100 + client);
}

static bool follow(unsigned client, int64_t from, bool has_quorum, uint32_t credit)
{
    return offer_call(client, (struct private_FollowJournal){.from = from,
                                                             .max_bytes = credit,
                                                             .max_wait = SHARED_WAIT_MS,
                                                             .quorate = has_quorum});
}

static void expect_answer(unsigned client, struct private_FollowJournal a, bool is_last)
{
    _cleanup_(buffer_fini) struct buffer pdu = {0};
    struct buffer *output = &clients[client].client.output;

    encode_answer(&private_op_FollowJournal, &a, 100 + client, &pdu);
    if (!is_last)
        pdu.data[PDU_FLAGS_OFFSET] |= PDU_ANOTHER_ANSWER;
    assert_int_equal(output->size, pdu.size);
    assert_memory_equal(output->data, pdu.data, pdu.size);
    assert_int_equal(!clients[client].follower.link, is_last);
    buffer_fini(output);
}

/* Returns the id of the shared call, which asks for revision 11. */
static uint32_t begin_sharing(bool has_quorum)
{
    remote.followers.retry_us = 0;
    assert_false(follow(0, 11, has_quorum, CREDIT));
    service = accept(listener, NULL, NULL);
    assert_return_code(service, errno);
    send_answer(&private_op_SpeakFor, &(struct private_SpeakFor){0}, SPEAK_FOR_CALL_ID);
    assert_false(follow(0, (int64_t)remote.followers.next, remote.followers.has_quorum, CREDIT));
    send_answer(&private_op_FeedHead,
                &(struct private_FeedHead){.revision = 10, .quorate = has_quorum},
                receive_request(&private_op_FeedHead, &(struct private_FeedHead){0}));
    return expect_shared_call(11, has_quorum);
}

/* ---- the tests ---- */

static void test_only_an_equal_call_is_shared(void **)
{
    begin_sharing(true);
    assert_false(follow(0, 10, true, CREDIT) || follow(0, 12, true, CREDIT));
    assert_false(follow(0, 11, false, CREDIT));
    assert_false(follow(0, 11, true, SHARED_MAX_BYTES - 1));
    assert_false(offer_call(
        0, (struct private_FollowJournal){
               .from = 11, .max_bytes = CREDIT, .max_wait = SHARED_WAIT_MS - 1, .quorate = true}));
    clients[1].max_sent--;
    assert_false(follow(1, 11, true, CREDIT));
    assert_true(follow(0, 11, true, SHARED_MAX_BYTES));
    assert_false(follow(0, 11, true, CREDIT)); /* it has such a call already */
    assert_int_equal(accept(listener, NULL, NULL), -1);
}

static void test_each_follower_gets_each_answer(void **)
{
    const uint32_t call_id = begin_sharing(true);

    for (unsigned i = 0; i < CLIENTS; i++)
        assert_true(follow(i, 11, true, CREDIT));
    follower_unlink(&clients[1].follower);
    follower_unlink(&clients[0].follower);
    follower_unlink(&clients[1].follower);
    for (unsigned round = 0, from = 11; round < 3; round++) {
        const struct private_FollowJournal a = answer_of(from, 2 - round, round != 1);
        continued = 0;
        send_answer(&private_op_FollowJournal, &a, call_id);
        assert_int_equal(continued, CLIENTS - 2);
        for (unsigned i = 2; i < CLIENTS; i++)
            expect_answer(i, a, false);
        from += 2 - round;
        expect_shared_call(from, a.quorate);
    }
}

static size_t continued_at_input;

static void on_other_input(struct stream *s, bool has_input)
{
    if (has_input && continued > 0 && stream_receive(s) == 0)
        continued_at_input = continued;
}

static void test_other_input_is_served_during_a_delivery(void **)
{
    struct stream other;
    int ends[2];

    begin_sharing(true);
    for (unsigned i = 0; i < CLIENTS; i++)
        assert_true(follow(i, 11, true, CREDIT));
    assert_int_equal(socketpair(AF_UNIX, SOCK_STREAM, 0, ends), 0);
    assert_int_equal(stream_open(&other, &remote.streams, ends[0], on_other_input), 0);
    assert_int_equal(write(ends[1], "", 1), 1);
    continued = 0;
    remote.followers.deliver(&remote.followers);
    run_until_idle();
    assert_in_range(continued_at_input, 1, CLIENTS - 1);
    for (unsigned i = 0; i < CLIENTS; i++)
        expect_answer(i, (struct private_FollowJournal){.quorate = true}, true);
    stream_close(&other);
    close(ends[1]);
}

static void test_the_call_of_a_slow_follower_ends(void **)
{
    const uint32_t call_id = begin_sharing(true);
    const struct private_FollowJournal a = answer_of(11, 1, true);
    _cleanup_(buffer_fini) struct buffer stub = {0};

    ndr_encode(&private_op_FollowJournal, RPC_OUT, &a, &stub);
    const uint32_t enough = (uint32_t)(SHARED_MAX_BYTES + stub.size + PDU_MAX_PROTECTION);
    for (unsigned i = 0; i < 4; i++)
        assert_true(follow(i, 11, true, enough - (i == 1)));
    buffer_append_zero(&clients[2].client.output, 1); /* it has not read the last answer */
    clients[3].seal.token_size = 1;                   /* sealing fails */
    send_answer(&private_op_FollowJournal, &a, call_id);
    buffer_drop(&clients[2].client.output, 1);
    for (unsigned i = 0; i < 3; i++) {
        expect_answer(i, a, i > 0);
        assert_int_equal(clients[i].state, REMOTE_OPEN);
    }
    assert_int_equal(clients[3].state, REMOTE_ENDED);
}

static void test_followers_are_dismissed_with_the_quorum_that_they_know(void **)
{
    enum { GAP, REPEAT, CUT, TOO_LARGE, REFUSAL, HANG_UP, FAILURES };

    for (unsigned i = 0; i < 2 * FAILURES; i++) {
        const unsigned failure = i / 2;
        const bool has_quorum = i % 2;
        const uint32_t call_id = begin_sharing(!has_quorum);
        struct private_FollowJournal a = answer_of(11, 0, has_quorum);

        assert_true(follow(0, 11, !has_quorum, CREDIT));
        send_answer(&private_op_FollowJournal, &a, call_id);
        expect_answer(0, a, false);
        expect_shared_call(11, has_quorum);
        assert_true(follow(1, 11, has_quorum, CREDIT));

        const unsigned too_many = SHARED_MAX_BYTES / answer_of(1, 1, true).changes.size + 1;
        a = answer_of(11 + (failure == GAP) - (failure == REPEAT),
                      failure == TOO_LARGE ? too_many : 2, !has_quorum);
        a.changes.size -= failure == CUT ? CHANGE_ALIGNMENT : 0;
        a.result = failure == REFUSAL ? ERR_IO_DEVICE : 0;
        if (failure == HANG_UP)
            shutdown(service, SHUT_WR);
        else
            send_answer(&private_op_FollowJournal, &a, call_id);
        run_until_idle();
        expect_answer(0, (struct private_FollowJournal){.quorate = has_quorum}, true);
        expect_answer(1, (struct private_FollowJournal){.quorate = has_quorum}, true);
        expect_closed_connection();
    }
}

static void test_a_refused_connection_is_not_opened_again_at_once(void **)
{
    uint64_t now_us = 0;

    run_until_idle();
    sd_event_now(remote.loop, CLOCK_MONOTONIC, &now_us);
    assert_false(follow(0, 11, true, CREDIT));
    assert_int_equal(remote.followers.retry_us, now_us + 1000000);
    service = accept(listener, NULL, NULL);
    send_answer(&private_op_SpeakFor, &(struct private_SpeakFor){.result = ERR_ACCESS_DENIED},
                SPEAK_FOR_CALL_ID);
    expect_closed_connection();
    remote.followers.retry_us = UINT64_MAX;
    assert_false(follow(0, 11, true, CREDIT));
    assert_int_equal(accept(listener, NULL, NULL), -1);
}

static void test_sharing_ends_with_the_last_client(void **)
{
    const uint32_t call_id = begin_sharing(true);
    const struct private_FollowJournal a = answer_of(11, 1, true);

    map_remove(remote.connections, "client");
    send_answer(&private_op_FollowJournal, &a, call_id);
    expect_closed_connection();
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_only_an_equal_call_is_shared),
        TEST(test_each_follower_gets_each_answer),
        TEST(test_other_input_is_served_during_a_delivery),
        TEST(test_the_call_of_a_slow_follower_ends),
        TEST(test_followers_are_dismissed_with_the_quorum_that_they_know),
        TEST(test_a_refused_connection_is_not_opened_again_at_once),
        TEST(test_sharing_ends_with_the_last_client),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
