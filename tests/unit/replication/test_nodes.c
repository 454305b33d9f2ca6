/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/macro.h"
#include "journal/entries.h"
#include "nodes.h"
#include "replication/corosync/internal.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "unit/journal/fixture.h"

/* Checks what the service of a cluster's node sees of replication.h. Requests are static, because a node may still hold one
 * when a case fails. */

#define RECOVER_DO_IT 1u
#define RECOVER_JOIN 2u
#define SECOND 1000u

static struct test_request first, second, third;

static void assert_contains(const char *text, const char *part)
{
    if (!text || !strstr(text, part))
        fail_msg("'%s' is not in '%s'", part, text ? text : "(NULL)");
}

static void assert_recover(struct test_node *n, uint32_t flags, uint32_t code, const char *part)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    uint32_t result;
    AWAIT((buffer_clear(&text), result = n->r->methods->recover(n->r, flags, &text),
           !memmem(text.data, text.size, "busy", 4)));
    buffer_append(&text, "", 1);
    assert_contains((char *)text.data, part);
    assert_int_equal(result, code);
}

static void assert_needed(struct test_node *leader, uint32_t node, const char *part)
{
    _cleanup_free_ char *text = leader->r->methods->needs(leader->r, node);
    if (part)
        assert_contains(text, part);
    else
        assert_null(text);
}

/* The service learns why there is no leader after a second. */
static void assert_away(const struct test_node *n, const char *part)
{
    nodes_pass_ms(SECOND);
    assert_contains(n->away, part);
}

/* Makes a node leave the group, by a message that has only its type. */
static void interrupt(struct test_node *n)
{
    _cleanup_(buffer_fini) struct buffer damaged = {0};
    buffer_append_u32(&damaged, MESSAGE_ENTRY);
    node_inject(n, node_after(n), &damaged);
    AWAIT(!n->group);
}

/* Checks that a node which has just left joins again after exactly this time. */
static void assert_return(struct test_node *n, unsigned seconds)
{
    const unsigned joins = n->joins;
    nodes_pass_ms(seconds * SECOND - 1);
    assert_int_equal(n->joins, joins);
    nodes_pass_ms(1);
    assert_int_equal(n->joins, joins + 1);
}

/* ---- requests ---- */

static void each_node_publishes_before_it_answers(void **state)
{
    struct test_node *leader = nodes_start(3);
    (void)state;
    assert_int_equal(leader->r->methods->leader(leader->r), leader->id);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(nodes[i].met, 14u & ~(2u << i));
        assert_int_equal(node_request(&nodes[i], 10, &first), 0);
        assert_int_equal(node_request(&nodes[i], 0, &second), 0);
        AWAIT(first.is_answered && second.is_answered);
        assert_int_equal(first.revision, i + 1);
    }
    assert_int_equal(leader->executed, 6);
    assert_false(leader->r->methods->has_answers(leader->r));
    for (size_t i = 0; i < 3; i++)
        AWAIT(node_applied_revision(&nodes[i]) == 3);
}

/* A backup and readers that are behind see only the journal's tables. */
static void entries_are_applied_after_64_others_or_20_ms(void **state)
{
    struct test_node *n = nodes_start(1);
    (void)state;
    nodes_pass_ms(SECOND);
    nodes_settle();
    for (uint64_t i = 1; i <= 65; i++) {
        node_request(n, 10, &first);
        nodes_settle();
        assert_true(first.is_answered);
        assert_int_equal(node_applied_revision(n), i <= 64 ? 0 : 64);
    }
    assert_true(clock_has_timer(20));
    AWAIT(node_applied_revision(n) == 65);
    node_write(n, 10);
    assert_int_equal(node_applied_revision(n), 65);
    AWAIT(node_applied_revision(n) == 66);
}

static void an_answer_waits_for_its_own_batch(void **state)
{
    struct test_node *leader = nodes_start(3);
    (void)state;
    node_request(leader, SIZE_HELD, &third);
    node_request(leader, 10, &first);
    AWAIT(leader->is_storing);
    node_request(leader, 10, &second);
    AWAIT(second.is_answered);
    assert_int_equal(first.revision, 1);
    assert_int_equal(second.revision, 2);
    assert_false(third.is_answered);
    leader->r->methods->answer(leader->r, 0, 7, NULL); /* a request of the engine itself */
    assert_false(leader->r->methods->has_answers(leader->r));
    leader->r->methods->answer(leader->r, leader->held_number, 7, NULL);
    AWAIT(third.is_answered);
    assert_int_equal(third.code, 7);
    assert_string_equal(third.reason, "");
}

/* Neither the requests nor the stored answers grow while an older request waits. */
static void answers_are_forgotten(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    size_t request_size = 0;
    (void)state;
    for (int i = 0; i < 24; i++) {
        if (i == 12)
            node_request(n, SIZE_HELD, &first);
        node_write(n, 10);
        request_size = i == 14 ? n->sent_size : request_size;
        assert_int_equal(leader->batch.row_count, 1);
        const char *answer = strstr(leader->batch.rows[0].json, ANSWER_REASON);
        assert_true(answer && !strstr(answer + 1, ANSWER_REASON));
    }
    assert_int_equal(n->sent_size, request_size);
}

static void large_batches_arrive_although_the_group_is_busy(void **state)
{
    struct test_node *leader = nodes_start(3);
    const unsigned joins = leader->joins;
    (void)state;
    leader->send_error = -EAGAIN;
    node_write(node_after(leader), 1100000);
    node_write(leader, 33000);
    assert_ptr_equal(nodes_await_leader(), leader);
    assert_int_equal(leader->joins, joins);
    leader->send_error = -ENOTCONN; /* the others must not see a gap */
    node_write(leader, 10);
    assert_int_equal(nodes_await_leader()->revision, 3);
    assert_int_equal(leader->joins, joins + 1);
}

/* The node that asks misses the answer, and gets it with a copy from the next leader. */
static void a_new_leader_repeats_only_unanswered_requests(void **state)
{
    struct test_node *leader = nodes_start(3), *asker = node_after(leader),
                     *next = node_after(asker);
    (void)state;
    next->executed = 0;
    node_request(asker, SIZE_HELD, &second);
    node_request(asker, 10, &first);
    asker->side = 1; /* no node has noticed it yet */
    AWAIT(next->revision == 1);
    node_move(asker, 1);
    node_stop(leader);
    node_move(asker, 0);
    AWAIT(first.is_answered && next->held_number);
    assert_ptr_equal(nodes_await_leader(), next);
    assert_int_equal(next->executed, 1);
    assert_int_equal(next->revision, 1);
    char name[16];
    snprintf(name, sizeof(name), "node%u", leader->id);
    assert_string_equal(next->gone, name);
    node_stop(asker);
    assert_true(second.has_failed);
    assert_int_equal(second.code, ERR_CLUSTER_NODE_SHUTTING_DOWN);
    node_start(asker); /* its tokens start over */
    node_write(asker, 10);
    assert_int_equal(asker->revision, 2);
}

/* ---- the leader ---- */

static void requests_wait_for_a_leader_and_then_fail(void **state)
{
    struct test_node *n = nodes_start(3);
    (void)state;
    const unsigned loads = n->loads;
    node_move(n, 1);
    AWAIT(!n->leads);
    assert_int_equal(node_request(n, 10, &first), 0);
    assert_recover(n, 0, ERR_INVALID_STATE, "has a leader");
    assert_away(n, "because a majority of the nodes");
    assert_true(node_describes(n, "\"leader\":\"\",\"away\":\"this node waits for node"));
    assert_int_equal(node_request(n, 10, &second), ERR_CLUSTER_NODE_NOT_READY);
    assert_false(first.has_failed);
    nodes_pass_ms(9 * SECOND);
    assert_true(first.has_failed);
    assert_int_equal(first.code, ERR_RPC_S_CALL_FAILED);
    assert_string_equal(first.reason, n->away);
    assert_int_equal(n->loads, loads + 1); /* its model may have had uncommitted changes */
    node_move(n, 0);
    nodes_await_leader();
    nodes_pass_ms(20);
    assert_int_equal(clock_next_timer_ms(), UINT64_MAX);
    node_write(n, 10);
    assert_int_equal(n->revision, 1);
}

static void the_survivor_of_two_continues_after_fencing(void **state)
{
    struct test_node *n = nodes_start(2), *other = node_after(n);
    (void)state;
    assert_needed(n, other->id, "its clusportd still runs");
    node_write(n, 10);
    node_move(other, 1);
    assert_away(n, "to come back or to be fenced");
    n->r->methods->fenced(n->r, other->id, true);
    assert_ptr_equal(nodes_await_leader(), n);
    node_write(n, 10);
    node_move(other, 0);
    nodes_await_leader();
    node_write(other, 10);
    node_stop(n); /* a service that has ended needs no fencing */
    assert_ptr_equal(nodes_await_leader(), other);
}

static void the_survivor_of_two_continues_if_corosync_has_the_other(void **state)
{
    struct test_node *n = nodes_start(2);
    (void)state;
    node_write(n, 10);
    node_move(node_after(n), 1);
    nodes_pass_ms(SECOND);
    node_report_ring(n);
    assert_ptr_equal(nodes_await_leader(), n);
}

static void set_able(struct test_node *n, bool is_able)
{
    n->r->methods->set_able(n->r, is_able);
}

static void a_node_that_cannot_work_leads_only_if_none_can(void **state)
{
    struct test_node *a = nodes_start(2), *b = node_after(a);
    (void)state;
    set_able(a, false);
    AWAIT(b->leads);
    assert_ptr_equal(nodes_await_leader(), b);
    unsigned joins = b->joins;
    b->is_full = true;
    node_write(a, 10);
    AWAIT(b->joins > joins);
    set_able(b, false);
    b->is_full = false;
    node_write(a, 10);
    /* The longer journal would win, so the next election waits until both are equal. */
    AWAIT(node_applied_revision(a) == 2 && node_applied_revision(b) == 2);
    struct test_node *unable = nodes_await_leader(), *able = node_after(unable);
    set_able(able, true);
    AWAIT(able->leads);
    nodes_await_leader();
    joins = able->joins;
    set_able(unable, true); /* a leader that can work stays */
    node_write(unable, 10);
    assert_ptr_equal(nodes_await_leader(), able);
    assert_int_equal(able->joins, joins);
}

/* ---- a node leaves the group ---- */

static void a_node_with_a_failing_disk_returns_ever_later(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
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

static void a_node_that_fails_rarely_returns_soon(void **state)
{
    static const struct {
        unsigned seconds_between_failures, seconds_out;
    } cases[] = {{2, 1}, {63, 2}, {63, 4}, {64, 1}, {2, 2}};
    struct test_node *n = node_after(nodes_start(3));
    uint64_t failed_us = frozen_clock_us();
    (void)state;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        failed_us += cases[i].seconds_between_failures * 1000000ull;
        nodes_pass_ms((failed_us - frozen_clock_us()) / 1000);
        interrupt(n);
        assert_return(n, cases[i].seconds_out);
        nodes_await_leader();
    }
}

/* The node starts over from its journal, which no job may be writing then. */
static void a_node_returns_only_when_its_disk_is_idle(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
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
static void a_slow_node_publishes_each_entry_once(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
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

static void a_node_joins_again_when_corosync_is_back(void **state)
{
    struct test_node *n = nodes_start(3);
    const unsigned joins = n->joins;
    (void)state;
    n->join_error = -ECONNREFUSED;
    node_lose_corosync(n);
    AWAIT(n->joins == joins + 1);
    node_write(n, 10);
    assert_int_equal(nodes_await_leader()->revision, 1);
}

static void a_node_with_an_old_version_stays_out(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    _cleanup_(buffer_fini) struct buffer out = {0};
    struct journal *reader = open_journal(n->path, &(struct journal_options){.read_only = true});
    struct journal_place place;
    struct entry e = {.head.format = REPLICATION_FORMAT + 1};
    (void)state;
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

static void a_node_with_a_damaged_or_longer_journal_stays_out(void **state)
{
    struct test_node *n = &nodes[0];
    (void)state;
    configured_count = 1;
    for (unsigned is_damaged = 0; is_damaged <= 1; is_damaged++) {
        failing_function = "journal_read_tail";
        failing_error = is_damaged ? -EUCLEAN : -ENOTRECOVERABLE;
        node_start(n);
        nodes_pass_ms(60 * SECOND);
        assert_true(!n->group && n->joins == 1 + is_damaged);
        assert_int_equal(n->fatal_error, is_damaged ? -EUCLEAN : 0);
        if (!is_damaged)
            assert_contains(n->away, "has changes that the cluster's lacks");
        node_stop(n);
    }
}

static void a_failed_sync_ends_the_service(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader), *other = node_after(n);
    (void)state;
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

static void unknown_messages_are_skipped_and_damaged_ones_interrupt(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    _cleanup_(buffer_fini) struct buffer later = {0};
    const unsigned joins = n->joins;
    (void)state;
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

static void a_refused_copy_is_requested_again(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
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
static void a_copy_has_only_the_missing_entries(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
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
static void an_import_waits_until_all_entries_are_written_and_applied(void **state)
{
    struct test_node *n = nodes_start(1);
    struct corosync_replication *c = corosync_of(n->r);
    (void)state;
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

static void a_node_without_a_thread_does_not_start(void **state)
{
    (void)state;
    failing_function = "worker_create";
    failing_error = -EAGAIN;
    assert_int_equal(node_try_start(&nodes[0]), -EAGAIN);
}

static void a_node_needs_the_configuration_only_once(void **state)
{
    struct test_node *n = &nodes[0];
    (void)state;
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
static void a_lone_node_reports_its_disk_and_reloads_by_a_restart(void **state)
{
    struct test_node *n = nodes_start(1);
    (void)state;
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
static void another_node_cannot_claim_the_lead(void **state)
{
    struct test_node *n = nodes_start(3);
    _cleanup_(buffer_fini) struct buffer leads = {0};
    (void)state;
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
static void a_node_stops_with_a_large_batch_on_its_way(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
    node_request(leader, 200000, &first);
    AWAIT(corosync_of(n->r)->jobs.unpublished);
    node_stop(n);
    node_start(n);
    AWAIT(first.is_answered);
    assert_int_equal(nodes_await_leader()->revision, 1);
}

static void a_node_without_corosync_says_so(void **state)
{
    struct test_node *n = &nodes[0];
    (void)state;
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
static void a_node_that_cannot_read_its_journal_or_encode_tries_again(void **state)
{
    struct test_node *n = &nodes[0];
    (void)state;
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
static void a_follower_that_cannot_decode_a_batch_tries_again(void **state)
{
    struct test_node *leader = nodes_start(3);
    (void)state;
    failing_function = "journal_batch_decode";
    node_write(leader, 10);
    struct test_node *a = node_after(leader), *b = node_after(a);
    AWAIT(!a->group || !b->group);
    await_return_after_error(a->group ? b : a, 1);
    node_write(nodes_await_leader(), 10);
    assert_int_equal(nodes_await_leader()->revision, 2);
}

/* ---- the administrator ---- */

static void the_first_start_waits_for_a_majority(void **state)
{
    struct test_node *n = &nodes[0];
    (void)state;
    configured_count = 3;
    node_start(n);
    AWAIT(node_describes(n, "\"node1\",\"state\":\"catching up\""));
    assert_away(n, "waits for node2 and node3, because a majority of the configured");
    assert_true(node_describes(n, "{\"name\":\"node3\",\"state\":\"absent\"}]"));
    node_start(&nodes[1]);
    struct test_node *leader = nodes_await_leader();
    assert_needed(leader, 2, "lose its quorum; first start clusportd on node3");
    assert_needed(leader, 3, NULL);
    node_start(&nodes[2]);
    leader = nodes_await_leader();
    assert_int_equal(nodes[2].restarts, 1); /* it has taken the cluster's history */
    assert_needed(leader, 2, "disable --now clusportd' on node2");
}

static void a_removed_node_loses_its_vote(void **state)
{
    (void)state;
    nodes_start(3);
    node_stop(&nodes[2]);
    struct test_node *leader = nodes_await_leader();
    node_write(leader, 10);
    configured_count = 2;
    leader->row_type = OBJECT_GROUP;
    leader->row_size = 10;
    node_write(leader, 10);
    assert_true(node_describes(leader, "\"node3\",\"state\":\"absent\"}"));
    leader->row_type = OBJECT_NODE;
    node_write(leader, 10);
    AWAIT(!node_describes(leader, "absent"));
}

static void too_many_nodes_are_cut(void **state)
{
    struct test_node *n = nodes_start(1);
    uint32_t members[MAX_VOTERS + 1];
    struct replica_info info;
    (void)state;
    for (uint32_t i = 0; i < ARRAY_SIZE(members); i++)
        members[i] = i + 1;
    configured_count = GROUP_MAX_NODES + 1;
    membership_on_members(corosync_of(n->r), members, ARRAY_SIZE(members), NULL, 0);
    replica_get_info(corosync_of(n->r)->replica, &info);
    assert_int_equal(info.member_count, MAX_VOTERS);
    assert_int_equal(corosync_of(n->r)->membership.configured_count, GROUP_MAX_NODES);
}

static void new_disks_wait_for_the_last_journal(void **state)
{
    struct test_node *old = &nodes[0], *n = &nodes[1];
    (void)state;
    node_write(nodes_start(3), 10);
    nodes_await_leader();
    for (size_t i = 0; i < 3; i++)
        node_stop(&nodes[i]);
    for (size_t i = 0; i < 3; i++) {
        nodes[i].path[strlen(nodes[i].path) - 1] += i > 0;
        node_start(&nodes[i]);
        AWAIT(nodes[i].group);
    }
    AWAIT(node_describes(old, "\"node3\",\"state\":\"catching up"));
    assert_away(old, "node2's former journal and node3's former journal");
    AWAIT(node_describes(n, "takes the journal of node1"));
    assert_recover(n, 0, ERR_INVALID_STATE, "node1 has a better journal");
    node_stop(old);
    AWAIT(node_describes(n, "waits for node1, because the cluster's journal is there"));
    assert_false(n->leads);
}

static void a_recovered_history_replaces_the_old_one(void **state)
{
    struct test_node *leader = nodes_start(3), *n = node_after(leader);
    (void)state;
    node_write(n, 10);
    AWAIT(node_applied_revision(n) == 1);
    assert_recover(n, RECOVER_JOIN, ERR_INVALID_STATE, "nothing to do");
    node_move(n, 1);
    nodes_pass_ms(SECOND);
    assert_recover(n, RECOVER_JOIN, ERR_INVALID_STATE, "not agreed");
    assert_recover(n, 0, ERR_SUCCESS, "alone from revision 1,");
    assert_false(n->must_restart);
    assert_recover(n, RECOVER_DO_IT, ERR_SUCCESS, "new history");
    AWAIT(n->leads);
    node_move(n, 0);
    AWAIT(!leader->leads && n->leads && node_describes(n, "other history") &&
          leader->r->methods->leader(leader->r) == n->id);
    assert_away(leader, "belongs to another history");
    assert_recover(leader, 0, ERR_INVALID_STATE, "recover --join");
    assert_recover(leader, RECOVER_JOIN, ERR_SUCCESS, "sets its journal aside");
    assert_int_equal(leader->empty_starts, 0);
    assert_recover(leader, RECOVER_JOIN | RECOVER_DO_IT, ERR_SUCCESS, "sets its journal aside");
    assert_int_equal(leader->empty_starts, 1);

    /* A backup from before the recovery must not lose against the recovered history. */
    _cleanup_(buffer_fini) struct buffer text = {0};
    struct journal *backup = open_journal(((struct scratch *)*state)->path, NULL);
    struct journal_place place;
    const uint64_t history = journal_history(backup);
    assert_int_equal(n->r->methods->restore(n->r, backup, false, &text), ERR_CLUSTER_NODE_UP);
    assert_int_equal(n->r->methods->restore(n->r, backup, true, &text), ERR_SUCCESS);
    assert_int_equal(journal_get_place(backup, &place), 0);
    assert_int_equal(place.followed, 2ull << RECOVERIES_SHIFT);
    assert_int_not_equal(place.history, history);
    n->r->methods->leave(n->r);
    AWAIT(!n->group);
    assert_int_equal(n->r->methods->restore(n->r, backup, true, &text), ERR_CLUSTER_NODE_NOT_READY);
    journal_place_fini(&place);
    journal_close(backup);
}

/* ---- questions ---- */

static struct test_call {
    struct replication_call base;
    unsigned answers;
    uint32_t code;
    size_t size;
} calls[257];

static void on_call_answered(struct replication_call *base, uint32_t code, const void *answer,
                             size_t size)
{
    struct test_call *q = container_of(base, struct test_call, base);
    (void)answer;
    q->answers++;
    q->code = code;
    q->size = size;
}

static const char zeroes[REPLICATION_CALL_MAX + 1];

static uint32_t ask(uint32_t node, size_t size, struct test_call *q)
{
    *q = (struct test_call){.base.answered = on_call_answered};
    return nodes[0].r->methods->call(nodes[0].r, node, zeroes, size, &q->base);
}

static void questions_reach_one_node_within_limits(void **state)
{
    struct test_node *n = &nodes[1];
    (void)state;
    nodes_start(3);
    assert_int_equal(ask(4, 1, calls), ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(ask(2, REPLICATION_CALL_MAX + 1, calls), ERR_NOT_ENOUGH_QUOTA);
    assert_int_equal(ask(2, REPLICATION_CALL_MAX, &calls[0]), 0);
    AWAIT(n->question_size == REPLICATION_CALL_MAX);
    const uint64_t older = n->question;
    assert_int_equal(ask(2, 5, &calls[1]), 0);
    AWAIT(n->question_size == 5);
    assert_int_equal(nodes[2].question, 0);
    nodes[2].r->methods->reply(nodes[2].r, n->question, 1, "", 0); /* it was not asked */
    n->r->methods->reply(n->r, n->question, 9, zeroes, REPLICATION_CALL_MAX);
    n->r->methods->reply(n->r, older, 9, zeroes, REPLICATION_CALL_MAX + 1);
    AWAIT(calls[0].answers);
    assert_true(calls[0].code == ERR_NOT_ENOUGH_QUOTA && calls[0].size == 0);
    assert_true(calls[1].code == 9 && calls[1].size == REPLICATION_CALL_MAX);
    for (size_t i = 0; i < 256; i++)
        assert_int_equal(ask(2 + i % 2, 1, &calls[i]), 0);
    assert_int_equal(ask(2, 1, &calls[256]), ERR_NOT_ENOUGH_QUOTA);
    node_stop(n);
    AWAIT(calls[254].answers);
    assert_int_equal(calls[0].code, ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(calls[1].answers, 0);
    node_stop(&nodes[0]);
    assert_int_equal(calls[255].code, ERR_CLUSTER_NODE_SHUTTING_DOWN);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, nodes_setup, nodes_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(each_node_publishes_before_it_answers),
        CASE(an_answer_waits_for_its_own_batch),
        CASE(large_batches_arrive_although_the_group_is_busy),
        CASE(a_new_leader_repeats_only_unanswered_requests),
        CASE(requests_wait_for_a_leader_and_then_fail),
        CASE(the_survivor_of_two_continues_after_fencing),
        CASE(a_node_that_cannot_work_leads_only_if_none_can),
        CASE(a_node_with_a_failing_disk_returns_ever_later),
        CASE(a_failed_sync_ends_the_service),
        CASE(unknown_messages_are_skipped_and_damaged_ones_interrupt),
        CASE(a_refused_copy_is_requested_again),
        CASE(the_first_start_waits_for_a_majority),
        CASE(a_recovered_history_replaces_the_old_one),
        CASE(questions_reach_one_node_within_limits),
        CASE(answers_are_forgotten),
        CASE(entries_are_applied_after_64_others_or_20_ms),
        CASE(the_survivor_of_two_continues_if_corosync_has_the_other),
        CASE(a_node_that_fails_rarely_returns_soon),
        CASE(a_node_returns_only_when_its_disk_is_idle),
        CASE(a_node_with_a_damaged_or_longer_journal_stays_out),
        CASE(too_many_nodes_are_cut),
        CASE(a_slow_node_publishes_each_entry_once),
        CASE(a_node_joins_again_when_corosync_is_back),
        CASE(a_node_with_an_old_version_stays_out),
        CASE(a_removed_node_loses_its_vote),
        CASE(a_copy_has_only_the_missing_entries),
        CASE(an_import_waits_until_all_entries_are_written_and_applied),
        CASE(a_node_without_a_thread_does_not_start),
        CASE(a_node_needs_the_configuration_only_once),
        CASE(a_lone_node_reports_its_disk_and_reloads_by_a_restart),
        CASE(a_node_stops_with_a_large_batch_on_its_way),
        CASE(a_node_without_corosync_says_so),
        CASE(a_node_that_cannot_read_its_journal_or_encode_tries_again),
        CASE(a_follower_that_cannot_decode_a_batch_tries_again),
        CASE(another_node_cannot_claim_the_lead),
        CASE(new_disks_wait_for_the_last_journal),
    };
    return cmocka_run_group_tests_name("replication-nodes", tests, NULL, NULL);
}
