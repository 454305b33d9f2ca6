/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "replication/replication.h"
#include "support/test.h"
#include "support/wrap.h"
#include "unit/journal/fixture.h"

/* Checks what the service of a single node sees of replication.h. */

#define PATIENCE_USEC 30000000u

struct request {
    struct replication_request base;
    uint64_t number;
    uint32_t code, error;
    bool has_reason;
};

static struct {
    sd_event *loop;
    struct journal *journal;
    struct replication *r;
    struct journal_batch batch;
    struct request requests[3], *asking;
    bool is_storing, keeps_storing;
    int result;
    enum journal_room room;
    unsigned loads, ends;
    bool seeks_room, is_full;
    int commit_error, test_error;
} the;

WRAP(int, journal_commit, struct journal *j, const struct journal_batch *b)
{
    return the.commit_error ? the.commit_error : __real_journal_commit(j, b);
}

WRAP(int, journal_test_disk, struct journal *j)
{
    return the.test_error ? the.test_error : __real_journal_test_disk(j);
}

WRAP(enum journal_room, journal_room, const struct journal *j)
{
    return the.is_full ? JOURNAL_DISK_IS_FULL : __real_journal_room(j);
}

static void store_changes(uint64_t first, uint64_t count)
{
    journal_batch_fini(&the.batch);
    if (count > 0)
        make_batch(&the.batch, first, count, 10);
    the.is_storing = true;
    the.r->methods->store(the.r, &the.batch, the.seeks_room);
}

static void on_stored(void *, int result, enum journal_room room)
{
    the.room = room;
    the.is_storing = false;
    the.result = result;
    if (result == 0)
        assert_true(journal_last_revision(the.journal) >= the.batch.last_revision);
    if (the.keeps_storing)
        store_changes(the.batch.last_revision + 1, 1);
}

static void on_load(void *)
{
    assert_false(the.is_storing);
    the.loads++;
}

static void on_ended(void *, int error, enum replication_end end)
{
    assert_true(error == -ENOTRECOVERABLE && end == END_SERVICE);
    the.ends++;
}

static void on_execute(void *, uint64_t number, const struct model_command *)
{
    the.asking->number = number;
}

static void on_answered(struct replication_request *base, uint32_t code, const char *reason)
{
    struct request *q = container_of(base, struct request, base);
    q->code = code;
    q->has_reason = strcmp(reason, "why") == 0;
}

static void on_failed(struct replication_request *base, uint32_t error, const char *)
{
    container_of(base, struct request, base)->error = error;
}

/* The engine answers at once with `code`, unless that is 0. */
static struct request *ask(size_t i, uint32_t code)
{
    struct request *q = the.asking = &the.requests[i];
    *q = (struct request){.base = {.answered = on_answered, .failed = on_failed}};
    assert_int_equal(the.r->methods->request(the.r, NULL, &q->base), 0);
    if (code)
        the.r->methods->answer(the.r, q->number, code, "why");
    return q;
}

static void run_loop(void)
{
    assert_true(sd_event_run(the.loop, PATIENCE_USEC) > 0);
}

static void await_stored(void)
{
    while (the.is_storing)
        run_loop();
}

static void answers_come_with_their_batch(void **)
{
    const struct request *late = ask(0, 0), *first = ask(1, 11);
    store_changes(1, 1);
    assert_false(the.r->methods->has_answers(the.r));
    the.r->methods->answer(the.r, 0, 99, NULL); /* the engine's own request */
    the.r->methods->answer(the.r, late->number, 12, NULL);
    assert_int_equal(first->code, 0);
    await_stored();
    assert_true(first->code == 11 && first->has_reason && late->code == 0);
    assert_true(the.r->methods->has_answers(the.r));
    store_changes(0, 0);
    assert_true(late->code == 12 && !late->has_reason);
    assert_int_equal(sd_event_run(the.loop, 0), 0);
}

static void a_reload_waits_for_the_commit_and_fails_the_rest(void **)
{
    const struct request *stored = ask(0, 11);
    store_changes(1, 1);
    const struct request *answered = ask(1, 12), *open = ask(2, 0);
    the.r->methods->reload(the.r, ERR_NOT_ENOUGH_MEMORY);
    while (the.loads == 0)
        run_loop();
    assert_int_equal(stored->code, 11);
    assert_int_equal(answered->error, ERR_NOT_ENOUGH_MEMORY);
    assert_int_equal(open->error, ERR_RPC_S_CALL_FAILED);
    stored = ask(0, 13);
    store_changes(0, 0);
    assert_int_equal(stored->code, 13);
    assert_int_equal(sd_event_run(the.loop, 0), 0);
    assert_int_equal(the.loads, 1);
}

/* Either the first commit has not begun at the end, or the one that follows it. */
static void the_end_reports_no_batch_that_is_not_stored(void **)
{
    the.keeps_storing = true;
    store_changes(1, 1);
    const struct request *answered = ask(0, 11), *open = ask(1, 0);
    the.r->methods->free(the.r);
    the.r = NULL;
    assert_true(answered->code == 0 && answered->error != 0);
    assert_int_equal(open->error, ERR_RPC_S_CALL_FAILED);
}

static void a_failed_commit_fails_its_requests(void **)
{
    static const struct {
        int commit_error, test_error;
        bool seeks_room;
        uint32_t error;
    } cases[] = {{-ENOSPC, 0, false, ERR_DISK_FULL},         {-EDQUOT, 0, true, ERR_DISK_FULL},
                 {-ENOMEM, 0, false, ERR_NOT_ENOUGH_MEMORY}, {-EIO, 0, false, ERR_IO_DEVICE},
                 {0, -ENOSPC, true, ERR_DISK_FULL},          {0, -ENOSPC, false, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct request *q = ask(0, 11);
        the.commit_error = cases[i].commit_error;
        the.test_error = cases[i].test_error;
        the.seeks_room = cases[i].seeks_room;
        the.is_full = i % 2;
        store_changes(1, 1);
        await_stored();
        assert_int_equal(q->error, cases[i].error);
        assert_int_equal(q->code, cases[i].error ? 0 : 11);
        assert_int_equal(the.result < 0, cases[i].error != 0);
        assert_int_equal(the.room, i % 2 ? JOURNAL_DISK_IS_FULL : JOURNAL_HAS_ROOM);
    }
}

/* It is unknown whether the batch is on disk. */
static void a_failed_sync_ends_the_service(void **)
{
    const struct request *q = ask(0, 11);
    the.commit_error = -ENOTRECOVERABLE;
    store_changes(1, 1);
    const struct request *next = ask(1, 12);
    while (the.ends == 0)
        run_loop();
    assert_true(the.is_storing && q->code == 0 && q->error == 0);
    the.r->methods->free(the.r);
    the.r = NULL;
    assert_int_equal(q->error, ERR_IO_DEVICE);
    assert_int_equal(next->error, ERR_CLUSTER_NODE_SHUTTING_DOWN);
}

static void a_batch_with_only_a_row_is_stored(void **)
{
    put_row(&the.batch, OBJECT_GROUP, "g", "{}");
    the.is_storing = true;
    the.r->methods->store(the.r, &the.batch, false);
    assert_true(the.is_storing);
    await_stored();
    assert_int_equal(the.result, 0);
}

static void there_are_no_other_nodes(void **)
{
    const struct replication_methods *m = the.r->methods;
    _cleanup_(buffer_fini) struct buffer text = {0};
    const uint64_t history = journal_history(the.journal);
    m->fenced(the.r, 2, true);
    m->set_able(the.r, false);
    assert_int_equal(m->call(the.r, 2, "", 0, NULL), ERR_HOST_NODE_NOT_AVAILABLE);
    assert_true(m->leader(the.r) == 0 && !m->needs(the.r, 1) && m->leave(the.r));
    assert_int_equal(m->describe(the.r, "", &text), 0);
    assert_int_equal(m->recover(the.r, 1, &text), ERR_CALL_NOT_IMPLEMENTED);
    assert_int_equal(m->restore(the.r, the.journal, false, &text), ERR_SUCCESS);
    assert_true(journal_history(the.journal) != history); /* ports must not continue in a backup */
    buffer_append(&text, "", 1);
    assert_string_equal((char *)text.data,
                        "{\"nodes\":[],\"leader\":\"\",\"away\":\"\"}this cluster has one node, "
                        "which waits for no other; there is nothing to recover");
}

static int set_up(void **state)
{
    static const struct replication_host host = {
        .stored = on_stored, .load = on_load, .execute = on_execute, .ended = on_ended};
    memset(&the, 0, sizeof(the));
    scratch_setup(state);
    the.journal = open_journal(((struct scratch *)*state)->path, NULL);
    assert_true(sd_event_new(&the.loop) >= 0);
    return replication_local_create(the.loop, the.journal, &host, &the.r);
}

static int tear_down(void **state)
{
    if (the.r)
        the.r->methods->free(the.r);
    journal_batch_fini(&the.batch);
    journal_close(the.journal);
    sd_event_unref(the.loop);
    return scratch_teardown(state);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(answers_come_with_their_batch),
        CASE(a_reload_waits_for_the_commit_and_fails_the_rest),
        CASE(a_failed_commit_fails_its_requests),
        CASE(a_failed_sync_ends_the_service),
        CASE(a_batch_with_only_a_row_is_stored),
        CASE(there_are_no_other_nodes),
        CASE(the_end_reports_no_batch_that_is_not_stored),
    };
    return cmocka_run_group_tests_name("replication-local", tests, NULL, NULL);
}
