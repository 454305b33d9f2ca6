/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/macro.h"
#include "journal/entries.h"
#include "nodes_assert.h"
#include "replication/corosync/internal.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "unit/journal/fixture.h"

/* Checks when a node leaves the group, and how it returns. Requests are static, because a node may still hold one when a case
 * fails. */

static struct test_request first;

static void a_node_with_a_failing_disk_returns_ever_later(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    nodes_pass_ms(SECOND); /* it applies all entries, so that only the test write decides */
    nodes_settle();
    n->write_error = n->test_error = -EIO;
    node_write(leader, 10);
    AWAIT(!n->group);
    const unsigned joins = n->joins;
    assert_away(n, "the disk of this node");
    n->test_error = 0;
    n->is_full = true;
    nodes_pass_ms(SECOND);
    assert_int_equal(n->joins, joins);
    n->is_full = false;
    nodes_pass_ms(SECOND);
    for (unsigned seconds = 2; seconds <= 32; seconds *= 2) {
        AWAIT(!n->group);
        assert_return(n, MIN(seconds, 16u));
    }
    AWAIT(!n->group);
    node_write(leader, 10);
    n->write_error = 0;
    nodes_pass_ms(16 * SECOND);
    nodes_await_leader();
    assert_int_equal(n->revision, 2);
    node_move(n, 1);
    assert_away(n, "waits for");
}

static void a_node_that_fails_rarely_returns_soon(void **)
{
    static const struct {
        unsigned seconds_between_failures, seconds_out;
    } cases[] = {{2, 1}, {63, 2}, {63, 4}, {64, 1}, {2, 2}};
    struct test_node *n = node_after(nodes_start(3));
    uint64_t failed_us = frozen_clock_us();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        failed_us += cases[i].seconds_between_failures * 1000000ull;
        nodes_pass_ms((failed_us - frozen_clock_us()) / 1000);
        interrupt(n);
        assert_return(n, cases[i].seconds_out);
        nodes_await_leader();
    }
}

/* The node starts over from its journal, which no job may be writing then. */
static void a_node_returns_only_when_its_disk_is_idle(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    nodes_settle();
    pthread_mutex_lock(&n->disk);
    node_write(leader, 10);
    interrupt(n);
    clock_run_ms(SECOND);
    n->write_error = -EIO; /* a second error does not lengthen the wait */
    pthread_mutex_unlock(&n->disk);
    nodes_settle();
    n->write_error = 0;
    assert_return(n, 1);
    assert_int_equal(nodes_await_leader()->revision, 1);

    n->room_error = -ENOSPC;
    node_write(leader, 10);
    AWAIT(!n->group);
}

/* The service of nodes.c checks the order, and that a large batch is applied before it is published. */
static void a_slow_node_publishes_each_entry_once(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    nodes_settle();
    pthread_mutex_lock(&n->disk);
    for (int i = 0; i < 5; i++)
        node_write(leader, i == 3 ? 33000 : 10);
    pthread_mutex_unlock(&n->disk);
    AWAIT(n->revision == 5);

    /* A node that has left returns only when it has applied the entry that it has published. */
    nodes_pass_ms(SECOND);
    node_request(n, 10, &first);
    nodes_settle();
    assert_true(n->revision == 6 && node_applied_revision(n) == 5);
    interrupt(n);
    n->write_error = -EIO;
    nodes_pass_ms(SECOND);
    n->write_error = 0;
    assert_return(n, 1);
    node_write(nodes_await_leader(), 10);
    assert_int_equal(nodes_await_leader()->revision, 7);
}

static void a_node_joins_again_when_corosync_is_back(void **)
{
    struct test_node *n = nodes_start(3);
    const unsigned joins = n->joins;
    n->join_error = -ECONNREFUSED;
    node_lose_corosync(n);
    AWAIT(n->joins == joins + 1);
    node_write(n, 10);
    assert_int_equal(nodes_await_leader()->revision, 1);
}

static void a_node_with_an_old_version_stays_out(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    _cleanup_(buffer_fini) struct buffer out = {0};
    struct journal *reader = open_journal(n->path, &(struct journal_options){.read_only = true});
    struct journal_place place;
    struct entry e = {.head.format = REPLICATION_FORMAT + 1};
    node_write(n, 10);
    assert_int_equal(journal_get_place(reader, &place), 0);
    message_encode(
        &(struct message){
            .type = MESSAGE_ENTRY, .epoch = place.followed, .number = place.last, .entries = &e},
        &out);
    journal_place_fini(&place);
    journal_close(reader);
    node_inject(n, leader, &out);
    AWAIT(!n->group);
    assert_away(n, "install the newer version");
    nodes_pass_ms(60 * SECOND);
    assert_null(n->group);
    assert_recover(n, RECOVER_JOIN, ERR_INVALID_STATE, "not agreed");
}

static void a_node_with_a_damaged_or_longer_journal_stays_out(void **)
{
    struct test_node *n = &nodes[0];
    configured_count = 1;
    for (unsigned is_damaged = 0; is_damaged <= 1; is_damaged++) {
        failing_function = "journal_read_tail";
        failing_error = is_damaged ? -EUCLEAN : -ENOTRECOVERABLE;
        node_start(n);
        nodes_pass_ms(60 * SECOND);
        assert_true(!n->group && n->joins == 1 + is_damaged);
        assert_int_equal(n->fatal_error, is_damaged ? -EUCLEAN : 0);
        if (!is_damaged)
            assert_contains(n->away, "has changes that the other lacks");
        node_stop(n);
    }
}

static void a_failed_sync_ends_the_service(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader), *other = node_after(n);
    n->write_error = -ENOTRECOVERABLE;
    node_write(leader, 10);
    AWAIT(n->fatal_error == -ENOTRECOVERABLE);
    node_stop(n);
    other->write_error = -EIO;
    other->test_error = -ENOTRECOVERABLE;
    node_request(leader, 10, &first);
    AWAIT(!other->group);
    nodes_pass_ms(SECOND);
    assert_int_equal(other->fatal_error, -ENOTRECOVERABLE);
}

static void unknown_messages_are_skipped_and_damaged_ones_interrupt(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    _cleanup_(buffer_fini) struct buffer later = {0};
    const unsigned joins = n->joins;
    buffer_append_u32(&later, 99);
    node_inject(n, leader, &later);
    node_write(n, 10);
    assert_int_equal(n->joins, joins);
    AWAIT(node_applied_revision(n) == 1);
    interrupt(n);
    assert_return(n, 1);
    nodes_await_leader();
    node_write(n, 10);
    assert_int_equal(n->revision, 2);
}

static void a_refused_copy_is_requested_again(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    const unsigned restarts = n->restarts;
    node_stop(n);
    leader->row_type = OBJECT_GROUP;
    leader->row_size = 400000; /* the copy is larger than what may be on its way */
    for (int i = 0; i < 8; i++)
        node_write(leader, 90000);
    leader->row_size = 0;
    const unsigned joins = n->joins;
    n->import_error = -ESTALE;
    node_start(n);
    nodes_await_leader();
    assert_int_equal(n->import_error, 0);
    assert_int_equal(n->revision, 8);
    assert_int_equal(n->joins, joins + 1);
    assert_int_equal(n->restarts, restarts);
    node_write(n, 10);

    /* After an error of the disk the node first leaves the group. */
    for (int has_disk_error = 0; has_disk_error <= 1; has_disk_error++) {
        node_stop(n);
        for (int i = 0; i < 2; i++)
            node_write(nodes_await_leader(), 10);
        n->import_error = has_disk_error ? -EIO : -EINVAL;
        node_start(n);
        if (has_disk_error) {
            AWAIT(n->import_error == 0 && !n->group);
            assert_return(n, 1);
        }
        nodes_await_leader();
        assert_int_equal(n->import_error, 0);
    }
    assert_false(n->r->methods->leave(n->r));
    AWAIT(!n->group);
    assert_away(n, "Corosync is not running");
}

/* A node that returns gets only what it lacks, and does not restart for it. */
static void a_copy_has_only_the_missing_entries(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    node_write(n, 50000);
    AWAIT(node_applied_revision(n) == 1);
    node_stop(n);
    node_write(nodes_await_leader(), 10);
    AWAIT(node_applied_revision(leader) == 2 && node_applied_revision(node_after(n)) == 2);
    n->copied = 0;
    n->copy_wishes = 0;
    const unsigned loads = n->loads, restarts = n->restarts;
    node_start(n);
    nodes_await_leader();
    assert_in_range(n->copied, 1, 40000);
    assert_int_equal(n->copy_wishes, 1);
    assert_int_equal(n->loads, loads + 1);
    assert_int_equal(n->restarts, restarts);
}

/* A copy replaces the tail. The test queues the part itself, because a node asks for a copy only when it is idle. */
static void an_import_waits_until_all_entries_are_written_and_applied(void **)
{
    struct test_node *n = nodes_start(1);
    struct corosync_replication *c = corosync_of(n->r);
    node_write(n, 10);
    pthread_mutex_lock(&n->disk);
    AWAIT(has_running_job(c)); /* it applies the first entry */
    node_request(n, 10, &first);
    AWAIT(c->jobs.next_write);
    c->catch_up.parts = calloc(1, sizeof(*c->catch_up.parts));
    c->catch_up.parts_end = &c->catch_up.parts->next;
    n->import_error = -ESTALE;
    pthread_mutex_unlock(&n->disk);
    nodes_settle();
    assert_int_equal(n->copied_at, 2);
}

static void a_node_without_a_thread_does_not_start(void **)
{
    failing_function = "worker_create";
    failing_error = -EAGAIN;
    assert_int_equal(node_try_start(&nodes[0]), -EAGAIN);
}

static void a_node_needs_the_configuration_only_once(void **)
{
    struct test_node *n = &nodes[0];
    configured_count = 1;
    n->configuration_error = -EIO;
    node_start(n);
    AWAIT(n->joins == 1 && !n->group);
    n->configuration_error = 0;
    nodes_pass_ms(SECOND);
    nodes_await_leader();
    n->configuration_error = -EIO;
    n->row_type = OBJECT_NODE;
    n->row_size = 10;
    node_write(n, 10);
    assert_true(n->joins == 2 && node_describes(n, "\"leader\":\"node1\""));
}

/* The service learns of a full disk with each batch. A leader without peers has no node to yield to. */
static void a_lone_node_reports_its_disk_and_reloads_by_a_restart(void **)
{
    struct test_node *n = nodes_start(1);
    node_write(n, 10);
    AWAIT(node_applied_revision(n) == 1);
    assert_int_equal(n->room, JOURNAL_HAS_ROOM);
    const unsigned acks = n->acks;
    n->is_full = true;
    node_write(n, 10);
    node_write(n, 10);
    assert_true(n->room == JOURNAL_DISK_IS_FULL && n->joins == 1);
    assert_int_equal(n->acks, acks + 2); /* one for each entry */
    n->r->methods->reload(n->r, ERR_NOT_ENOUGH_MEMORY);
    assert_true(n->must_restart && n->fatal_error == 0);
}

/* Only the primary announces that it leads. */
static void another_node_cannot_claim_the_lead(void **)
{
    struct test_node *n = nodes_start(3);
    _cleanup_(buffer_fini) struct buffer leads = {0};
    node_move(n, 1);
    nodes_pass_ms(SECOND);
    buffer_append_u32(&leads, MESSAGE_LEADS);
    node_inject(n, n, &leads);
    node_move(n, 1);
    nodes_settle();
    assert_true(clock_has_timer(9 * SECOND)); /* new members do not begin the wait again */
    assert_int_equal(node_request(n, 10, &first), ERR_CLUSTER_NODE_NOT_READY);
}

/* The service ends while committed entries wait for the disk, and the next one finds them. */
static void a_node_stops_with_a_large_batch_on_its_way(void **)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    node_request(leader, 200000, &first);
    AWAIT(corosync_of(n->r)->jobs.unpublished);
    node_stop(n);
    node_start(n);
    AWAIT(first.is_answered);
    assert_int_equal(nodes_await_leader()->revision, 1);
}

static void a_node_without_corosync_says_so(void **)
{
    struct test_node *n = &nodes[0];
    configured_count = 1;
    n->join_error = -ECONNREFUSED;
    n->lacks_corosync = true;
    node_start(n);
    n->r->methods->fenced(n->r, 2, true);
    assert_away(n, "Corosync is not running");
    n->lacks_corosync = false;
    nodes_await_leader();
}

static void await_return_after_error(struct test_node *n, unsigned seconds)
{
    AWAIT(!failing_function && !n->group);
    assert_return(n, seconds);
}

/* After each error the node leaves, and starts over from its journal. */
static void a_node_that_cannot_read_its_journal_or_encode_tries_again(void **)
{
    struct test_node *n = &nodes[0];
    configured_count = 1;
    failing_function = "journal_read_tail";
    node_start(n);
    AWAIT(n->group);
    node_report_ring(n); /* it has no replica then */
    await_return_after_error(n, 1);
    failing_function = "journal_load_protocol";
    await_return_after_error(n, 2);
    nodes_await_leader();
    failing_function = "journal_batch_encode";
    node_request(n, 10, &first);
    await_return_after_error(n, 4);
    AWAIT(first.is_answered);
    assert_int_equal(n->revision, 1);
}

/* Its service gets the batch that it has missed, once, with the journal. */
static void a_follower_that_cannot_decode_a_batch_tries_again(void **)
{
    struct test_node *leader = nodes_start(3);
    failing_function = "journal_batch_decode";
    node_write(leader, 10);
    struct test_node *a = node_after(leader), *b = node_after(a);
    AWAIT(!a->group || !b->group);
    await_return_after_error(a->group ? b : a, 1);
    node_write(nodes_await_leader(), 10);
    assert_int_equal(nodes_await_leader()->revision, 2);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(a_node_with_a_failing_disk_returns_ever_later),
        CASE(a_node_that_fails_rarely_returns_soon),
        CASE(a_node_returns_only_when_its_disk_is_idle),
        CASE(a_slow_node_publishes_each_entry_once),
        CASE(a_node_joins_again_when_corosync_is_back),
        CASE(a_node_with_an_old_version_stays_out),
        CASE(a_node_with_a_damaged_or_longer_journal_stays_out),
        CASE(a_failed_sync_ends_the_service),
        CASE(unknown_messages_are_skipped_and_damaged_ones_interrupt),
        CASE(a_refused_copy_is_requested_again),
        CASE(a_copy_has_only_the_missing_entries),
        CASE(an_import_waits_until_all_entries_are_written_and_applied),
        CASE(a_node_without_a_thread_does_not_start),
        CASE(a_node_needs_the_configuration_only_once),
        CASE(a_lone_node_reports_its_disk_and_reloads_by_a_restart),
        CASE(another_node_cannot_claim_the_lead),
        CASE(a_node_stops_with_a_large_batch_on_its_way),
        CASE(a_node_without_corosync_says_so),
        CASE(a_node_that_cannot_read_its_journal_or_encode_tries_again),
        CASE(a_follower_that_cannot_decode_a_batch_tries_again),
    };
    return cmocka_run_group_tests_name("replication-leaving", tests, NULL, NULL);
}
