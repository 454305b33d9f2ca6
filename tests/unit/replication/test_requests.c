/* SPDX-License-Identifier: MIT */
#include "journal/entries.h"
#include "replication/corosync/internal.h"
#include "support/no_memory.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unit/journal/fixture.h"

/* Checks that each request is carried out once: node 1 leads, node 2 asks, and the test carries the messages and
 * batches. The last cases check what the protocol keeps in a journal. */

#define COUNT 20

static struct {
    struct journal *journal;
    struct requests *leader, *asker;
    struct buffer sent[2 * COUNT];
    size_t sent_count;
    uint64_t numbers[2 * COUNT]; /* of the requests that were carried out */
    char ids[2 * COUNT][64];
    size_t executed;
    struct journal_batch batch;
    uint64_t batch_count;
    struct test_request {
        struct replication_request base;
        uint32_t code, error;
        char reason[16];
    } requests[COUNT];
    bool has_synced;
} the;

WRAP(int, journal_write, struct journal *j, const struct journal_write *w)
{
    the.has_synced = w->sync;
    return __real_journal_write(j, w);
}

static void on_send(void *, struct buffer *message)
{
    assert_true(the.sent_count < ARRAY_SIZE(the.sent));
    the.sent[the.sent_count++] = *message;
    *message = (struct buffer){0};
}

static void on_execute(void *, uint64_t number, const struct model_command *command)
{
    assert_string_equal(command->object_id, "g");
    snprintf(the.ids[the.executed], sizeof(the.ids[0]), "%s", command->request_id);
    the.numbers[the.executed++] = number;
}

static void on_answered(struct replication_request *base, uint32_t code, const char *reason)
{
    struct test_request *q = container_of(base, struct test_request, base);
    assert_int_equal(q->code, 0);
    q->code = code;
    snprintf(q->reason, sizeof(q->reason), "%s", reason);
}

static void on_failed(struct replication_request *base, uint32_t error, const char *reason)
{
    assert_string_equal(reason, "");
    container_of(base, struct test_request, base)->error = error;
}

static struct requests *create_requests(uint32_t node)
{
    static const struct replication_host host = {.execute = on_execute};
    struct requests *r;
    assert_int_equal(requests_create(&(struct requests_options){&host, on_send, NULL, 70}, &r), 0);
    requests_set_self(r, node);
    return r;
}

static int ask(struct requests *r, size_t i, bool has_leader)
{
    the.requests[i] = (struct test_request){
        .base = {.answered = on_answered, .failed = on_failed, .next = &the.requests[i].base}};
    return requests_add(r, &(struct model_command){.kind = COMMAND_ONLINE_GROUP, .object_id = "g"},
                        &the.requests[i].base, has_leader);
}

static int deliver(size_t i)
{
    return requests_receive(the.leader, 2, the.sent[i].data, the.sent[i].size);
}

static void ask_and_deliver(size_t i)
{
    assert_int_equal(ask(the.asker, i, true), 0);
    assert_int_equal(deliver(the.sent_count - 1), 0);
}

static void make_answers(void)
{
    journal_batch_fini(&the.batch);
    assert_true(requests_have_answers(the.leader));
    assert_int_equal(requests_put_answers(the.leader, &the.batch, ++the.batch_count), 0);
    assert_false(requests_have_answers(the.leader));
}

/* Compares the row of node 2 from its floor on. */
static void assert_row(const char *expected)
{
    make_answers();
    assert_int_equal(the.batch.row_count, 1);
    assert_string_equal(the.batch.rows[0].key, "2");
    assert_string_equal(strstr(the.batch.rows[0].json, "\"floor\""), expected);
}

static void test_answers_stay_until_they_are_confirmed(void **)
{
    for (size_t i = 0; i < 3; i++)
        ask_and_deliver(i);
    requests_answer(the.leader, the.numbers[1], 11, "why");
    requests_answer(the.leader, the.numbers[1], 99, "twice");
    assert_row("\"floor\":1,\"answers\":[[2,11,\"why\"]]}");
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    assert_true(the.requests[0].code == 0 && the.requests[1].code == 11 &&
                the.requests[2].code == 0);
    assert_string_equal(the.requests[1].reason, "why");
    assert_true(deliver(0) == 0 && deliver(1) == 0 && the.executed == 3);

    ask_and_deliver(1); /* confirms the second answer */
    requests_answer(the.leader, the.numbers[0], 10, NULL);
    assert_row("\"floor\":1,\"answers\":[[1,10,\"\"]]}");
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    ask_and_deliver(0);
    requests_answer(the.leader, the.numbers[2], 12, "");
    assert_row("\"floor\":3,\"answers\":[[3,12,\"\"]]}");
    assert_true(deliver(0) == 0 && deliver(1) == 0 && the.executed == 5);
}

static void test_next_leader_adopts_a_request(void **)
{
    ask_and_deliver(0);
    ask_and_deliver(1);
    assert_int_equal(requests_put_answers(the.leader, &the.batch, ++the.batch_count), 0);
    assert_int_equal(journal_commit(the.journal, &the.batch), 0);
    assert_int_equal(requests_lead(the.leader, the.journal), 0);
    requests_answer(the.leader, requests_adopt(the.leader, "2/0/2"), 99, NULL); /* an earlier run */
    requests_answer(the.leader, requests_adopt(the.leader, the.ids[0]), 10, NULL);
    assert_true(deliver(0) == 0 && the.executed == 2);
    assert_true(deliver(1) == 0 && the.executed == 3); /* this one had not begun */
    assert_string_equal(the.ids[2], the.ids[1]);
    assert_row("\"floor\":1,\"answers\":[[1,10,\"\"]]}");
}

static void test_next_leader_knows_the_answers(void **)
{
    ask_and_deliver(0);
    requests_answer(the.leader, the.numbers[0], 10, NULL);
    make_answers();
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    for (size_t i = 1; i < COUNT; i++) {
        ask_and_deliver(i);
        if (i > 1)
            requests_answer(the.leader, the.numbers[i], 10 + (uint32_t)i, "why");
    }
    make_answers();
    put_row(&the.batch, (enum object_type)(JOURNAL_PROTOCOL_TYPES + 1), "2",
            "{}"); /* of a later version */
    assert_int_equal(journal_commit(the.journal, &the.batch), 0);
    assert_int_equal(requests_lead(the.leader, the.journal), 0);
    assert_false(requests_have_answers(the.leader));
    assert_int_equal(requests_send_again(the.asker), 0);
    assert_int_equal(deliver(0), 0);
    for (size_t i = COUNT; i < 2 * COUNT - 1; i++)
        assert_int_equal(deliver(i), 0);
    assert_int_equal(the.executed, COUNT + 1);
    assert_int_equal(requests_loaded(the.asker, the.journal), 0);
    assert_true(the.requests[1].code == 0 && the.requests[COUNT - 1].code == 10 + COUNT - 1);
}

/* The tokens of a service that has started again begin at 1. */
static void test_answers_are_for_one_run_of_one_node(void **)
{
    for (size_t i = 0; i < 2; i++) {
        ask_and_deliver(i);
        requests_answer(the.leader, the.numbers[i], 10, NULL);
        make_answers();
        the.batch.rows[0].key[0] = '3';
        assert_int_equal(requests_committed(the.asker, &the.batch), 0);
        assert_int_equal(the.requests[i].code, 0);
        the.batch.rows[0].key[0] = '2';
        requests_give_up(the.asker, 7, NULL);
        assert_int_equal(the.requests[i].error, 7);
    }
    requests_destroy(the.asker);
    the.asker = create_requests(2);
    ask_and_deliver(0);
    ask_and_deliver(1);
    assert_int_equal(the.executed, 4);
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    assert_true(the.requests[0].code == 0 && the.requests[1].code == 0);
}

static void test_own_requests_of_the_leader(void **)
{
    assert_int_equal(ask(the.leader, 0, false), 0);
    assert_int_equal(the.executed, 0);
    assert_int_equal(requests_send_again(the.leader), 0);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(ask(the.leader, i + 1, true), 0);
        requests_answer(the.leader, the.numbers[i], 10, "why");
        if (i < 2)
            make_answers();
    }
    for (uint64_t batch = 1; batch <= 3; batch++) {
        requests_own_committed(the.leader, batch);
        for (size_t i = 0; i < 4; i++)
            assert_int_equal(the.requests[i].code, i < MIN(batch, 2u) ? 10 : 0);
    }
    assert_int_equal(the.sent_count, 0);
    requests_stop_leading(the.leader);
    assert_int_equal(requests_send_again(the.leader), 0);
    assert_true(the.sent_count == 2 && !requests_have_answers(the.leader));
}

static void test_damaged_messages_and_rows(void **)
{
    assert_int_equal(ask(the.asker, 0, true), 0);
    assert_int_equal(requests_receive(the.leader, 2, the.sent[0].data, 31), -EBADMSG);
    assert_int_equal(requests_receive(the.leader, 2, the.sent[0].data, 34), 0);
    assert_row("\"floor\":1,\"answers\":[[1,87,\"\"]]}");
    assert_int_equal(the.executed, 0);
    journal_batch_fini(&the.batch);
    put_row(&the.batch, OBJECT_NODE, "2", "{}");
    assert_int_equal(
        journal_batch_put(&the.batch, (enum object_type)JOURNAL_PROTOCOL_TYPES, "2", NULL, 0), 0);
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    put_row(&the.batch, (enum object_type)JOURNAL_PROTOCOL_TYPES, "2", "{}");
    put_row(&the.batch, OBJECT_NODE, "3", "{}");
    assert_int_equal(requests_committed(the.asker, &the.batch), -EBADMSG);
}

/* A request that could not be taken is not sent later. One that the leader cannot note is not carried out. */
static void test_requests_without_memory(void **)
{
    int r = -ENOMEM;
    for (unsigned n = 1; r < 0; n++) {
        fail_allocation(n);
        r = ask(the.asker, 0, true);
        assert_int_equal(r, allocation_has_failed() ? -ENOMEM : 0);
        assert_int_equal(requests_send_again(the.asker), 0);
        assert_int_equal(the.sent_count, r < 0 ? 0 : 2);
    }
    for (unsigned n = 1; the.executed == 0; n++) {
        requests_stop_leading(the.leader);
        fail_allocation(n);
        r = deliver(0);
        assert_int_equal(r, allocation_has_failed() ? -ENOMEM : 0);
        assert_int_equal(the.executed, r == 0);
    }
    requests_answer(the.leader, the.numbers[0], 10, NULL);
    for (unsigned n = 1; the.batch.row_count == 0; n++) {
        journal_batch_fini(&the.batch);
        fail_allocation(n);
        r = requests_put_answers(the.leader, &the.batch, 1);
        assert_int_equal(r, allocation_has_failed() ? -ENOMEM : 0);
    }
    fail_allocation(1);
    assert_int_equal(requests_committed(the.asker, &the.batch), -ENOMEM);
    assert_int_equal(requests_committed(the.asker, &the.batch), 0);
    assert_int_equal(the.requests[0].code, 10);
}

/* ---- the disk ---- */

static void assert_disk(const char *expected)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    struct replica_disk d;
    assert_int_equal(corosync_read_disk(the.journal, &d), 0);
    assert_true(d.journal != 0 && d.history == journal_history(the.journal));
    buffer_printf(&text,
                  "%llx/%llx, entry %d of %llx, revision %d:", (unsigned long long)d.promised,
                  (unsigned long long)d.followed, (int)d.published,
                  (unsigned long long)d.head.epoch, (int)d.revision);
    for (const struct entry *e = d.pending; e; e = e->next) {
        const struct voters *v = &e->head.voters;
        buffer_printf(&text, " %d of %llx%s", (int)e->number, (unsigned long long)e->head.epoch,
                      e->batch.size ? " with a batch" : "");
        if (v->count == 1 && v->items[0].journal == d.journal)
            buffer_printf(&text, " by node %u since %d in format %u/%u", v->items[0].node,
                          (int)v->since, e->head.format, v->items[0].format);
    }
    entries_free(d.pending);
    buffer_append(&text, "", 1);
    assert_string_equal((char *)text.data, expected);
}

static void test_disk_has_what_was_written(void **)
{
    struct entry third = {.number = 3, .head.epoch = 4},
                 second = {.next = &third, .number = 2, .head = {3, 1, {.count = 2}}},
                 first = {.next = &second, .number = 1, .head.epoch = 2};
    const uint64_t history = journal_history(the.journal);
    make_batch(&the.batch, 1, 7, 10);
    assert_int_equal(journal_batch_encode(&the.batch, &first.batch), 0);
    assert_int_equal(corosync_write(the.journal, 0, &(struct replica_write){5, 4, false, &first}),
                     0);
    buffer_fini(&first.batch);
    assert_true(the.has_synced);
    assert_disk("5/4, entry 0 of 0, revision 0: 1 of 2 with a batch 2 of 3 3 of 4");
    assert_int_equal(corosync_write(the.journal, 1, NULL), 0);
    assert_false(the.has_synced); /* the entry is on disk already */
    assert_disk("5/4, entry 1 of 2, revision 7: 2 of 3 3 of 4");
    second.next = NULL;
    assert_int_equal(corosync_write(the.journal, 1, &(struct replica_write){6, 6, true, &second}),
                     0);
    assert_disk("6/6, entry 1 of 2, revision 7: 2 of 3");
    for (unsigned n = 1; n <= 2; n++) {
        fail_allocation(n);
        assert_int_equal(
            corosync_write(the.journal, 1, &(struct replica_write){7, 7, true, &second}), -ENOMEM);
    }

    assert_int_equal(corosync_begin_history(the.journal, 9, 2ull << RECOVERIES_SHIFT, 0), 0);
    assert_true(the.has_synced && journal_history(the.journal) != history);
    assert_int_equal(corosync_begin_history(the.journal, 8, 0, 0), 0);
    assert_disk("40000000000/40000000000, entry 1 of 2, revision 7: 2 of 3 3 of 30000000000 by "
                "node 9 since 3 in "
                "format 1/1 4 of 40000000000 by node 8 since 4 in format 1/1");
}

static int set_up(void **state)
{
    memset(&the, 0, sizeof(the));
    scratch_setup(state);
    the.journal = open_journal(((struct scratch *)*state)->path, NULL);
    the.leader = create_requests(1);
    the.asker = create_requests(2);
    return requests_lead(the.leader, the.journal);
}

static int tear_down(void **state)
{
    requests_give_up(the.asker, 1, NULL);
    requests_give_up(the.leader, 1, NULL);
    requests_destroy(the.asker);
    requests_destroy(the.leader);
    for (size_t i = 0; i < the.sent_count; i++)
        buffer_fini(&the.sent[i]);
    journal_batch_fini(&the.batch);
    journal_close(the.journal);
    return scratch_teardown(state);
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        CASE(test_answers_stay_until_they_are_confirmed),
        CASE(test_next_leader_adopts_a_request),
        CASE(test_next_leader_knows_the_answers),
        CASE(test_answers_are_for_one_run_of_one_node),
        CASE(test_own_requests_of_the_leader),
        CASE(test_damaged_messages_and_rows),
        CASE(test_requests_without_memory),
        CASE(test_disk_has_what_was_written),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
