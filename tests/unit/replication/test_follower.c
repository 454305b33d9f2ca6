/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "steps.h"
#include "support/no_memory.h"
#include "support/test.h"

/* Checks what node 1 tells and accepts while node 2 leads, and the limits of the messages. */

#define NEW_EPOCH (EPOCH + 1)

static struct node n;

static struct entry entry_of(uint64_t epoch, struct entry *next)
{
    return (struct entry){.next = next, .head = {epoch, 1, voters_of(3)}};
}

static int tell_follow(uint32_t from, uint64_t epoch, uint64_t after, struct entry *entries)
{
    return tell(&n, from,
                (struct message){.type = MESSAGE_FOLLOW,
                                 .epoch = epoch,
                                 .number = after,
                                 .followed = EPOCH,
                                 .format = 1,
                                 .entries = entries});
}

static int tell_entry(uint32_t from, uint64_t epoch, uint64_t after, struct entry *e)
{
    return tell(
        &n, from,
        (struct message){.type = MESSAGE_ENTRY, .epoch = epoch, .number = after, .entries = e});
}

/* Starts with two pending entries after the published ones. */
static int set_up(void **state)
{
    struct replica_disk disk = {.journal = 11,
                                .history = HISTORY,
                                .promised = EPOCH,
                                .followed = EPOCH,
                                .published = PUBLISHED,
                                .revision = 77,
                                .head = {EPOCH - 1, 1, voters_of(2)}};
    struct entry **end = &disk.pending;
    *state = &n;
    for (uint64_t i = 1; i <= 2; i++, end = &(*end)->next) {
        *end = malloc(sizeof(**end));
        **end = entry_of(EPOCH, NULL);
        (*end)->number = PUBLISHED + i;
    }
    start_with_disk(&n, &disk);
    return 0;
}

static void elect_node_2(void)
{
    MEET(&n, 1, 2, 3);
    say_state(&n, 2, PUBLISHED + 9, 3);
    hear_itself(&n);
    finish_write(&n);
    hear_itself(&n);
}

static void begin_epoch_of_node_2(void)
{
    elect_node_2();
    say_promise(&n, 2, NEW_EPOCH);
}

static void assert_info(const char *expected)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    const struct replica_info i = info_of(&n);
    buffer_printf(
        &text, "primary %u in %d, %d of %d, promised %d, format %u, %zu voters:", i.primary,
        (int)i.epoch, (int)i.published, (int)i.number, (int)i.promised, i.format, i.voter_count);
    for (const struct replica_member *m = i.members; m < i.members + i.member_count; m++)
        buffer_printf(&text, " %u%s%s%s%s@%d", m->node, m->is_voter ? "v" : "",
                      m->is_member ? "m" : "", m->is_known ? "k" : "",
                      m->has_other_history ? "o" : "", (int)m->number);
    buffer_append(&text, "", 1);
    assert_string_equal((char *)text.data, expected);
    assert_false(i.awaits_fencing || i.is_foreign || i.misses_journal);
}

static void assert_state(uint64_t promised, uint64_t followed, uint64_t last, uint64_t revision,
                         size_t voters)
{
    struct message m;
    n.heard = n.sent_count;
    MEET(&n, 1);
    assert_int_equal(message_decode(n.sent[n.heard].data, n.sent[n.heard].size, &m), 0);
    assert_true(m.type == MESSAGE_STATE && m.journal == 11 && m.history == HISTORY &&
                m.format == 1);
    assert_true(m.formed && m.can_lead && !m.misses_journal);
    assert_int_equal(m.epoch, promised);
    assert_int_equal(m.followed, followed);
    assert_int_equal(m.number, last);
    assert_int_equal(m.revision, revision);
    assert_int_equal(m.voters.count, voters);
}

static void test_state_has_the_pending_entries(void **)
{
    assert_state(EPOCH, EPOCH, PUBLISHED + 2, 77, 3);
}

static void test_pending_entries_are_replaced(void **)
{
    begin_epoch_of_node_2();
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, NULL), 0);
    assert_true(n.write->cut && !n.write->entries && n.write->promised == NEW_EPOCH);
    finish_write(&n);
    assert_state(NEW_EPOCH, NEW_EPOCH, PUBLISHED, 77, 2);
}

static void test_only_the_primary_is_followed(void **)
{
    struct entry e = entry_of(NEW_EPOCH, NULL);
    elect_node_2();
    say_promise(&n, 3, NEW_EPOCH); /* before its STATE */
    say_promise(&n, 2, EPOCH);
    say_state(&n, 4, 0, 0); /* no member */
    say_state(&n, 2, 0, 3); /* its first STATE counts */
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, NULL),
                     0); /* before a majority has promised */
    say_promise(&n, 2, NEW_EPOCH);
    say_ack(&n, 2, NEW_EPOCH, 1);
    assert_int_equal(tell_entry(2, NEW_EPOCH, 0, &e), 0);
    assert_int_equal(tell_follow(3, NEW_EPOCH, PUBLISHED, NULL), 0);
    assert_int_equal(tell_follow(2, EPOCH, PUBLISHED, NULL), 0);
    assert_null(n.write);
    assert_info("primary 0 in 0, 5 of 0, promised 4, format 1, 3 voters: 1vmk@7 2vmk@14 3vm@0");

    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, NULL), 0);
    finish_write(&n);
    say_ack(&n, 3, NEW_EPOCH, PUBLISHED);
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, &e), 0);
    assert_int_equal(tell_entry(3, NEW_EPOCH, PUBLISHED, &e), 0);
    assert_int_equal(tell_entry(2, EPOCH, PUBLISHED, &e), 0);
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED, NULL), 0);
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED + 1, &e), -EBADMSG);
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED - 1, &e), -EBADMSG);
    assert_true(!n.write && !replica_may_propose(n.replica));
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED, &e), 0);
    assert_true(!n.write->cut && n.write->entries->number == PUBLISHED + 1);
    finish_write(&n);
    hear_itself(&n);
    say_ack(&n, 2, NEW_EPOCH, PUBLISHED + 1);
    say(&n, 3,
        (struct message){
            .type = MESSAGE_STATE, .journal = 33, .history = 1, .number = 2, .formed = true});
    assert_info("primary 2 in 4, 6 of 6, promised 4, format 1, 3 voters: 1vmk@6 2vmk@6 3mko@2");
    MEET(&n, 1, 4);
    assert_info("primary 0 in 0, 6 of 0, promised 4, format 1, 3 voters: 1vm@0 2v@0 3v@0 4m@0");
}

static void elect_node_2_without_node_1(void)
{
    for (uint32_t node = 2; node <= 3; node++)
        say_state(&n, node, PUBLISHED + 9, 3);
    for (uint32_t node = 2; node <= 3; node++)
        say_promise(&n, node, NEW_EPOCH);
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, NULL), 0);
}

static void test_no_leader_is_followed_beside_an_old_release(void **)
{
    const uint32_t members[] = {1, 2, 3};
    const struct message old = {.type = MESSAGE_HELLO};
    assert_int_equal(replica_members(n.replica, members, 3), 0);
    elect_node_2_without_node_1();
    say(&n, 3, old);
    assert_true(info_of(&n).must_rejoin);

    assert_int_equal(replica_members(n.replica, NULL, 0), 0);
    assert_int_equal(replica_members(n.replica, members, 3), 0);
    say(&n, 1, (struct message){.type = MESSAGE_HELLO, .keeps_leader = true});
    elect_node_2_without_node_1();
    assert_false(info_of(&n).must_rejoin || info_of(&n).primary || n.sent_count > 0);

    say(&n, 3, (struct message){.type = MESSAGE_HELLO, .keeps_leader = true}); /* it is upgraded */
    assert_true(info_of(&n).must_rejoin);
}

static void test_newer_formats_are_refused(void **)
{
    struct entry newer = entry_of(EPOCH, NULL), first = entry_of(EPOCH, &newer);
    newer.head.format = REPLICATION_FORMAT + 1;
    begin_epoch_of_node_2();
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED, &first), -EPROTONOSUPPORT);
    assert_int_equal(tell(&n, 2,
                          (struct message){.type = MESSAGE_FOLLOW,
                                           .epoch = NEW_EPOCH,
                                           .format = REPLICATION_FORMAT + 1}),
                     -EPROTONOSUPPORT);
    assert_null(n.write);
}

/* The primary has published an entry that is pending here. */
static void test_known_entry_needs_no_copy(void **)
{
    begin_epoch_of_node_2();
    replica_hold(n.replica);
    assert_int_equal(tell_follow(2, NEW_EPOCH, PUBLISHED + 1, NULL), 0);
    assert_true(n.published == PUBLISHED && !replica_needs_copy(n.replica));
    assert_int_equal(replica_release(n.replica), 0);
    assert_true(n.published == PUBLISHED + 1 && n.write->cut);
}

/* The pending entry has the same number, but another epoch. The copy is ahead of the messages. */
static void test_other_entry_needs_a_copy(void **)
{
    struct entry e = entry_of(NEW_EPOCH, NULL);
    begin_epoch_of_node_2();
    assert_int_equal(tell(&n, 2,
                          (struct message){.type = MESSAGE_FOLLOW,
                                           .epoch = NEW_EPOCH,
                                           .format = 1,
                                           .number = PUBLISHED + 1,
                                           .followed = EPOCH - 1,
                                           .entries = &e}),
                     0);
    assert_true(n.published == PUBLISHED && !n.write && replica_needs_copy(n.replica));
    replica_hold(n.replica);
    n.published = PUBLISHED + 3;
    assert_int_equal(replica_copied(n.replica, HISTORY, n.published, 88, &e.head), 0);
    assert_null(n.write->entries);
    finish_write(&n);
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED + 2, &e), 0);
    assert_null(n.write);
    assert_int_equal(tell_entry(2, NEW_EPOCH, PUBLISHED + 3, &e), 0);
    assert_int_equal(n.write->entries->number, PUBLISHED + 4);
    const size_t sent = n.sent_count;
    n.write = NULL;
    assert_int_equal(replica_written(n.replica, true), 0);
    assert_int_equal(n.sent_count, sent); /* the host has sent the ACK */
    assert_state(NEW_EPOCH, NEW_EPOCH, PUBLISHED + 4, 88, 3);
}

/* A STATE that could not be made is sent with the next event. */
static void test_state_without_memory(void **)
{
    const struct message hello = {.type = MESSAGE_HELLO, .keeps_leader = true};
    _cleanup_(buffer_fini) struct buffer last = {0};
    assert_int_equal(message_encode(&hello, &last), 0);
    assert_int_equal(replica_members(n.replica, (uint32_t[]){1, 2}, 2), 0);
    say(&n, 2, hello);
    fail_allocation(1);
    assert_int_equal(replica_message(n.replica, 1, last.data, last.size), -ENOMEM);
    assert_true(allocation_has_failed() && n.sent_count == 0);
    say_state(&n, 2, PUBLISHED, 3);
    hear_itself(&n);
    assert_int_equal(n.write->promised, NEW_EPOCH);
}

static int decode_encoded(const struct message *m, size_t cut, struct message *ret)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    assert_int_equal(message_encode(m, &b), 0);
    const int r = message_decode(b.data, b.size - cut, ret);
    if (r == 0)
        message_fini(ret);
    return r;
}

static void test_limits_of_messages(void **)
{
    struct entry *entries = calloc(1025, sizeof(*entries));
    struct message m = {.type = MESSAGE_STATE,
                        .voters = voters_of(MAX_VOTERS),
                        .misses_journal = true},
                   got;
    _cleanup_(buffer_fini) struct buffer b = {0};
    struct entry_head head;
    assert_int_equal(decode_encoded(&m, 0, &got), 0);
    assert_true(got.voters.count == MAX_VOTERS && got.misses_journal && !got.formed &&
                !got.can_lead);
    assert_int_equal(decode_encoded(&m, 1, &got), -EBADMSG);
    assert_int_equal(decode_encoded(&(struct message){0}, 0, &got), -EBADMSG);
    assert_int_equal(decode_encoded(&(struct message){.type = MESSAGE_OTHER}, 0, &got), -EBADMSG);
    for (size_t i = 0; i < 1024; i++)
        entries[i].next = &entries[i + 1];
    m = (struct message){.type = MESSAGE_FOLLOW, .entries = entries};
    assert_int_equal(decode_encoded(&m, 0, &got), -EBADMSG);
    m.entries++;
    assert_int_equal(decode_encoded(&m, 0, &got), 0);
    entries[1024].batch = (struct buffer){.data = (uint8_t *)"batch", .size = 5};
    m.entries = &entries[1024];
    assert_int_equal(decode_encoded(&m, 1, &got), -EBADMSG);
    assert_int_equal(message_encode(&m, &b), 0);
    for (unsigned i = 1; i <= 2; i++) {
        fail_allocation(i);
        assert_int_equal(message_decode(b.data, b.size, &got), -ENOMEM);
    }
    free(entries);

    buffer_clear(&b);
    assert_int_equal(head_encode(&(struct entry_head){.voters = voters_of(MAX_VOTERS)}, &b), 0);
    assert_int_equal(head_decode(b.data, b.size - 1, &head), -EBADMSG);
    assert_true(head_decode(b.data, b.size, &head) == 0 && head.voters.count == MAX_VOTERS);
    b.data[20]++; /* the number of voters */
    buffer_append_zero(&b, 16);
    assert_int_equal(head_decode(b.data, b.size, &head), -EBADMSG);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, node_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_no_leader_is_followed_beside_an_old_release),
        CASE(test_state_has_the_pending_entries),
        CASE(test_pending_entries_are_replaced),
        CASE(test_only_the_primary_is_followed),
        CASE(test_newer_formats_are_refused),
        CASE(test_known_entry_needs_no_copy),
        CASE(test_other_entry_needs_a_copy),
        CASE(test_state_without_memory),
        cmocka_unit_test(test_limits_of_messages),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
