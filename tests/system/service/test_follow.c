/* SPDX-License-Identifier: MIT */
#include <sched.h>

#include "support/wire_peer.h"

/* The operations with which a program on another machine keeps its copy of the feed. */

static int setup(void **state)
{
    return client_setup_with(state, (const char *const[]){"--feed-size", "64K", NULL});
}

static int64_t feed_head(struct client *client)
{
    struct private_FeedHead a = PRIVATE_REPLY_OF(client, FeedHead);
    assert_int_equal(a.result, 0);
    assert_int_equal(a.quorate, 1);
    return a.revision;
}

static void store_value(struct client *client, struct rpc_context key, size_t size)
{
    static uint8_t data[40000];
    data[0]++;
    assert_int_equal(set_binary(client, key, "v", data, size), 0);
}

/* Checks that the changes begin at `from` without a gap, and returns the revision after them. */
static int64_t revision_after(const struct rpc_bytes *changes, int64_t from)
{
    const uint8_t *data = changes->data;
    for (size_t at = 0; at < changes->size; at += change_size(data + at))
        assert_int_equal(change_peek_revision(data + at), from++);
    return from;
}

/* The oldest changes and the large one are only in the journal. */
static void changes_come_from_feed_and_journal_without_a_gap(void **state)
{
    const struct rpc_context key = root_key(*state);
    for (unsigned i = 0; i < 100; i++)
        store_value(*state, key, i == 90 ? 40000 : 500);
    const int64_t head = feed_head(*state);
    for (uint32_t max_bytes = 1; max_bytes <= 1000000; max_bytes *= 100) {
        for (int64_t from = 1; from <= head;) {
            struct private_FollowJournal a = {.from = from, .max_bytes = max_bytes, .quorate = 1};
            CALL_PRIVATE(*state, FollowJournal, &a);
            assert_int_equal(a.result, 0);
            assert_true(a.changes.size > 0);
            assert_true(a.changes.size <= MAX(max_bytes, change_size(a.changes.data)));
            from = revision_after(&a.changes, from);
        }
    }
}

static uint32_t begin_to_follow(struct peer *p, int64_t from, uint32_t max_bytes)
{
    struct private_FollowJournal a = {
        .from = from, .max_bytes = max_bytes, .max_wait = 600000, .quorate = 1};
    uint32_t call = peer_begin(p, &rpc_private, &private_op_FollowJournal, &a);
    /* The reply to a later call shows that the first one waits. */
    peer_call(p, &rpc_private, &private_op_FeedHead, &(struct private_FeedHead){0});
    return call;
}

/* Returns the revision after the changes of the reply. */
static int64_t end_following(struct peer *p, uint32_t call, int64_t from)
{
    struct private_FollowJournal a = {0};
    struct answer answer = peer_hear(p);
    assert_int_equal(answer.call, call);
    assert_int_equal(ndr_decode(&private_op_FollowJournal, RPC_OUT, answer.stub.data,
                                answer.stub.size, &p->arena, &a),
                     0);
    buffer_fini(&answer.stub);
    assert_int_equal(a.result, 0);
    return revision_after(&a.changes, from);
}

/* Creating a resource makes several changes in one commit. */
static void each_follower_gets_what_it_asked_for(void **state)
{
    static const struct {
        int64_t skipped;
        uint32_t max_bytes;
    } cases[] = {{0, 65536}, {0, 65536}, {1, 65536}, {0, 65536}, {0, 1}, {0, 65536}, {0, 65536}};
    const struct rpc_context group = create_group(*state, "followed");
    const int64_t next = feed_head(*state) + 1;
    struct peer peers[ARRAY_SIZE(cases)];
    uint32_t calls[ARRAY_SIZE(cases)];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        peer_connect(&peers[i], service_socket(((struct client *)*state)->service));
        calls[i] = begin_to_follow(&peers[i], next + cases[i].skipped, cases[i].max_bytes);
    }
    peer_close(&peers[5]); /* a follower may end while it waits */
    create_resource(*state, group, "followed", DUMMY);
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        if (i == 5)
            continue;
        const int64_t after = end_following(&peers[i], calls[i], next + cases[i].skipped);
        assert_true(cases[i].max_bytes == 1 ? after == next + 1 : after > next + 1);
        peer_close(&peers[i]);
    }
}

static void a_follower_waits_only_for_its_time_or_another_quorum(void **state)
{
    struct private_FollowJournal a = {.from = INT64_MAX, .max_wait = 1, .quorate = 1};
    CALL_PRIVATE(*state, FollowJournal, &a);
    assert_int_equal(a.result, 0);
    assert_int_equal(a.changes.size, 0);
    a = (struct private_FollowJournal){.from = INT64_MAX, .max_wait = UINT32_MAX, .quorate = 0};
    CALL_PRIVATE(*state, FollowJournal, &a);
    assert_int_equal(a.result, 0);
    assert_int_equal(a.quorate, 1);
}

/* The network of this process is its own from here on. */
static void a_node_lists_the_addresses_that_others_can_reach(void **state)
{
    if (unshare(CLONE_NEWNET) < 0) {
        print_message("skipped: a network of its own needs root\n");
        skip();
    }
    const char *script =
        "set -e; ip link set lo up; n=0;"
        "for address in 10.1.0.1/24 169.254.1.1/16 169.253.1.1/16 fd00::1/64 fe80::1/64; do n=$((n "
        "+ 1));"
        " ip link add link$n type veth peer name peer$n; ip link set link$n addrgenmode none up;"
        " ip address add $address dev link$n; done";
    _cleanup_free_ char *out = NULL, *error = NULL;
    assert_int_equal(
        run_program((const char *const[]){"/bin/sh", "-c", script, NULL}, &out, &error), 0);
    struct client client =
        client_of(service_start((const char *const[]){"--networks", "lo link*", NULL}));
    struct private_ListNodeAddresses a = PRIVATE_REPLY_OF(&client, ListNodeAddresses);
    assert_int_equal(a.result, 0);
    assert_string_equal(a.nodes, "node1 10.1.0.1 169.253.1.1 fd00::1\n");
    client_stop(&client);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(changes_come_from_feed_and_journal_without_a_gap),
        cmocka_unit_test(each_follower_gets_what_it_asked_for),
        cmocka_unit_test(a_follower_waits_only_for_its_time_or_another_quorum),
        cmocka_unit_test(a_node_lists_the_addresses_that_others_can_reach),
    };
    return cmocka_run_group_tests(tests, setup, client_teardown);
}
