/* SPDX-License-Identifier: MIT */
#include "journal/entries.h"
#include "replication/corosync/internal.h"
#include "support/test.h"

/* Checks jobs.c and membership.c step by step. The test replaces all their neighbours, and compares the calls that these get. So it
 * reaches the orders of events that depend on the speed of the disk in test_nodes.c. */

#define SELF 2u
#define LARGE (32u << 10)

static struct corosync_replication c;
static struct {
    char calls[2048];
    const char *failing; /* calls that begin with this text return `error` */
    int error;
    uint64_t now_usec, own_entry;
    bool needs_copy, may_propose, has_no_ack, is_busy, is_apply_timer_on;
    int configured_count;
    unsigned live_entries, live_batches;
    sd_event_time_handler_t on_apply, on_retry;
} the;

static int note_call(const char *format, ...) _printf_(1, 2);

static int note_call(const char *format, ...)
{
    char text[100];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    const size_t used = strlen(the.calls);
    snprintf(the.calls + used, sizeof(the.calls) - used, "%s%s", used ? ", " : "", text);
    return the.failing && strncmp(text, the.failing, strlen(the.failing)) == 0 ? the.error : 0;
}

#define EXPECT(text)                                                                               \
    do {                                                                                           \
        assert_string_equal(the.calls, text);                                                      \
        the.calls[0] = '\0';                                                                       \
    } while (0)
#define FAIL_AT(text, code) (the.failing = (text), the.error = (code))
#define LEAVES "channel 0, retry in 1000 ms"

/* ---- the neighbours ---- */

#pragma GCC diagnostic ignored "-Wunused-parameter"

int sd_event_now(sd_event *e, clockid_t clock, uint64_t *ret)
{
    *ret = the.now_usec;
    return 0;
}

int sd_event_source_get_enabled(sd_event_source *source, int *ret)
{
    return *ret = the.is_apply_timer_on;
}

sd_event_source *sd_event_source_disable_unref(sd_event_source *source)
{
    note_call("free %s", (const char *)source);
    return NULL;
}

/* A timer is its name. */
int corosync_add_timer(struct corosync_replication *r, sd_event_time_handler_t handler,
                       sd_event_source **ret)
{
    const bool is_retry = ret == &c.membership.retry;
    *(is_retry ? &the.on_retry : &the.on_apply) = handler;
    *ret = (sd_event_source *)(is_retry ? "retry" : "apply");
    return note_call("add %s", (const char *)*ret);
}

void corosync_start_timer(sd_event_source *timer, uint64_t after_usec)
{
    the.is_apply_timer_on |= timer == c.jobs.apply_soon;
    note_call("%s in %g ms", (const char *)timer, (double)after_usec / 1000);
}

void corosync_step(struct corosync_replication *r)
{
    note_call("step");
}

int corosync_create_replica(struct corosync_replication *r)
{
    const int error = note_call("create");
    c.replica = error ? NULL : (struct replica *)&the;
    return error;
}

int corosync_write(struct journal *j, uint64_t apply, const struct replica_write *w)
{
    return note_call("%s to %d", w ? "write and apply" : "apply", (int)apply);
}

int corosync_test_disk(struct journal *j)
{
    return note_call("test disk");
}

int worker_create(sd_event *loop, const char *name, size_t max_threads, struct worker **ret)
{
    return note_call("%zu thread", max_threads);
}

void worker_submit(struct worker *w, struct worker_job *job)
{
    assert_ptr_equal(job, &c.jobs.job.base);
}

int journal_make_room(struct journal *j)
{
    return note_call("room");
}

enum journal_room journal_room(const struct journal *j)
{
    return JOURNAL_DISK_IS_FULL;
}

int journal_copy_import(struct journal *j, const void *part, size_t size)
{
    return note_call("import %.*s", (int)size, (const char *)part);
}

/* The revision of a batch is its size. */
int journal_batch_decode(const void *data, size_t size, struct journal_batch *ret)
{
    if (the.failing && strcmp(the.failing, "decode") == 0)
        return the.error;
    ret->last_revision = size;
    the.live_batches++;
    return 0;
}

void journal_batch_fini(struct journal_batch *b)
{
    the.live_batches -= b->last_revision != 0;
}

void entries_free(struct entry *e)
{
    for (struct entry *next; e; e = next, the.live_entries--) {
        next = e->next;
        free(e);
    }
}

int replica_acknowledge(const struct replica_write *w, struct buffer *ret)
{
    return the.has_no_ack ? 0 : buffer_append(ret, "a", 1);
}

int replica_written(struct replica *r, bool has_acknowledged)
{
    return note_call("written %d", has_acknowledged);
}

void replica_hold(struct replica *r)
{
    note_call("hold");
}

int replica_release(struct replica *r)
{
    return note_call("release");
}

bool replica_needs_copy(const struct replica *r)
{
    return the.needs_copy;
}

bool replica_may_propose(const struct replica *r)
{
    return the.may_propose;
}

void replica_destroy(struct replica *r)
{
    note_call("destroy %d", r != NULL);
}

void replica_set_configured(struct replica *r, const uint32_t *nodes, size_t count)
{
    note_call("%zu configured: %u to %u", count, nodes[0], nodes[count - 1]);
}

int replica_members(struct replica *r, const uint32_t *nodes, size_t count)
{
    return note_call("members %zu", count);
}

int replica_set_peer_ended(struct replica *r, uint32_t node, bool has_ended)
{
    return note_call("%s %u", has_ended ? "ended" : "runs", node);
}

bool channel_send_now(struct channel *channel, const struct buffer *message)
{
    note_call("ack");
    return !the.is_busy;
}

void channel_set_on(struct channel *channel, bool is_on)
{
    note_call("channel %d", is_on);
}

uint32_t channel_self(const struct channel *channel)
{
    return SELF;
}

int channel_configured(struct channel *channel, struct group_node *nodes, size_t max)
{
    for (int i = 0; i < MIN(the.configured_count, (int)max); i++)
        nodes[i].id = (uint32_t)i + 1;
    return the.configured_count;
}

void calls_members(struct calls *calls, uint32_t self, const uint32_t *nodes, size_t count)
{
    note_call("calls of %u to %zu", self, count);
}

void catch_up_cancel(struct corosync_replication *r)
{
    note_call("cancel copy");
}

int catch_up_imported(struct corosync_replication *r, bool is_last)
{
    return note_call("imported %d", is_last);
}

void leader_update_offer(struct corosync_replication *r)
{
    assert_int_equal(c.jobs.room, JOURNAL_DISK_IS_FULL);
    note_call("offer");
}

void leader_end_epoch(struct corosync_replication *r)
{
    note_call("end epoch");
}

bool leader_finish_batch(struct corosync_replication *r, uint64_t entry)
{
    return entry == the.own_entry;
}

int requests_committed(struct requests *r, const struct journal_batch *b)
{
    return note_call("answers %d", (int)b->last_revision);
}

int requests_loaded(struct requests *r, struct journal *j)
{
    return note_call("stored answers");
}

static void on_model_load(void *context)
{
    note_call("load");
}

static void on_batch_published(void *context, const struct journal_batch *b)
{
    note_call("publish %d", (int)b->last_revision);
}

static void on_node_met(void *context, uint32_t node)
{
    note_call("met %u", node);
}

static void on_service_end(void *context, int error, enum replication_end end)
{
    assert_int_equal(error, -ENOTRECOVERABLE);
    assert_int_equal(end, END_SERVICE);
    note_call("end service");
}

/* ---- steps ---- */

static const struct replica_write plain_write, cutting_write = {.cut = true};
static struct received_part copy_part = {.data = {.data = (uint8_t *)"part", .size = 4}};

/* Begins with a node that has applied and published entry 10. */
static void begin_node(void)
{
    jobs_forget_replica(&c);
    assert_int_equal(the.live_entries + the.live_batches, 0);
    memset(&the, 0, sizeof(the));
    the.configured_count = 3;
    c = (struct corosync_replication){.replica = (struct replica *)&the,
                                      .host = {.load = on_model_load,
                                               .committed = on_batch_published,
                                               .met = on_node_met,
                                               .ended = on_service_end}};
    assert_int_equal(jobs_init(&c), 0);
    assert_int_equal(membership_init(&c), 0);
    EXPECT("1 thread, add apply, add retry");
    jobs_continue_after(&c, 10);
}

static void commit_sized(uint64_t number, size_t size)
{
    struct entry *e = calloc(1, sizeof(*e));
    *e = (struct entry){.number = number, .batch.size = size};
    the.live_entries++;
    jobs_on_commit(&c, e);
}

static void publish_up_to(uint64_t number)
{
    commit_sized(number, 1);
    jobs_publish(&c);
    the.calls[0] = '\0';
}

static void run_started_job(void)
{
    assert_true(has_running_job(&c));
    c.jobs.job.base.run(&c.jobs.job.base);
    c.jobs.job.base.done(&c.jobs.job.base);
    assert_false(has_running_job(&c));
}

static void run_next_job(const struct replica_write *w)
{
    if (w)
        jobs_on_write(&c, w);
    assert_true(jobs_start_next(&c));
    run_started_job();
}

static void expire_retry(void)
{
    assert_int_equal(the.on_retry(c.membership.retry, 0, &c), 0);
}

/* ---- jobs ---- */

#define WRITES(to) "room, write and apply to " #to ", ack, offer, written 1, step"
#define APPLIES(to) "room, apply to " #to ", offer, step"

static void entries_are_applied_together(void **state)
{
    begin_node();
    commit_sized(11, 5);
    commit_sized(12, 0);
    EXPECT("apply in 20 ms");
    jobs_publish(&c);
    EXPECT("publish 5, answers 5, answers 0");
    assert_false(jobs_start_next(&c));
    publish_up_to(73);
    run_next_job(&plain_write);
    EXPECT(WRITES(10));
    publish_up_to(74);
    run_next_job(&plain_write);
    EXPECT(WRITES(74));
    publish_up_to(75);
    run_next_job(&cutting_write);
    EXPECT(WRITES(75));

    publish_up_to(76);
    assert_int_equal(the.on_apply(c.jobs.apply_soon, 0, &c), 0);
    EXPECT("step");
    jobs_on_write(&c, &plain_write);
    assert_true(jobs_start_next(&c));
    publish_up_to(77); /* it arrives during the job, and is applied next */
    run_started_job();
    EXPECT(WRITES(76));
    run_next_job(NULL);
    EXPECT(APPLIES(77));
    publish_up_to(78);
    assert_false(jobs_start_next(&c));
}

static void some_work_needs_the_applied_entries(void **state)
{
    begin_node();
    the.needs_copy = true;
    assert_false(jobs_start_next(&c));
    publish_up_to(11);
    run_next_job(NULL);
    EXPECT(APPLIES(11));
    the.needs_copy = false;
    the.may_propose = true;
    publish_up_to(12);
    c.leader.role = ROLE_LEADER;
    assert_false(jobs_start_next(&c));
    c.leader.role = ROLE_FOLLOWER;
    run_next_job(NULL);
    EXPECT(APPLIES(12));
    the.may_propose = false;

    publish_up_to(13);
    jobs_reload_model_later(&c);
    run_next_job(&plain_write);
    EXPECT(APPLIES(13));
    run_next_job(NULL);
    EXPECT("load, stored answers, " WRITES(13));
    publish_up_to(14);
    jobs_reload_model_later(&c);
    run_next_job(NULL);
    FAIL_AT("stored answers", -EIO);
    assert_false(jobs_start_next(&c));
    EXPECT(APPLIES(14) ", load, stored answers, " LEAVES);
}

static void a_large_batch_is_applied_before_it_is_published(void **state)
{
    begin_node();
    commit_sized(11, LARGE - 1);
    commit_sized(12, LARGE);
    jobs_publish(&c);
    EXPECT("apply in 20 ms, publish 32767, answers 32767");
    assert_true(jobs_start_next(&c));
    commit_sized(13, 3);
    commit_sized(14, LARGE);
    run_started_job();
    jobs_publish(&c);
    EXPECT(APPLIES(12) ", publish 32768, answers 32768, publish 3, answers 3");
}

static void the_service_gets_each_entry_once(void **state)
{
    begin_node();
    the.own_entry = 12;
    commit_sized(11, 1);
    commit_sized(12, 2);
    jobs_publish(&c);
    EXPECT("apply in 20 ms, publish 1, answers 1");
    for (uint64_t own = 0; own <= 11; own += 11) { /* a new replica commits the tail again */
        the.own_entry = own;
        jobs_continue_after(&c, 10);
        commit_sized(11, 1);
        commit_sized(12, 2);
        jobs_publish(&c);
        EXPECT(own ? "answers 2" : "answers 1, answers 2");
    }
    jobs_continue_after(&c, 20);
    jobs_apply_now(&c);
    assert_false(jobs_start_next(&c));
    commit_sized(21, 1);
    jobs_publish(&c);
    EXPECT("publish 1, answers 1");
    jobs_continue_after_copy(&c, 5); /* the copy of a recovered history has fewer entries */
    assert_false(jobs_start_next(&c));
    run_next_job(&plain_write);
    commit_sized(6, 6);
    jobs_publish(&c);
    EXPECT(WRITES(5) ", publish 6, answers 6");
}

static void publishing_ends_at_an_error(void **state)
{
    for (int decodes = 0; decodes < 2; decodes++) {
        begin_node();
        commit_sized(11, 1);
        commit_sized(12, 2);
        FAIL_AT(decodes ? "answers" : "decode", -ENOMEM);
        jobs_publish(&c);
        EXPECT(decodes ? "apply in 20 ms, publish 1, answers 1, " LEAVES
                       : "apply in 20 ms, " LEAVES);
        FAIL_AT(NULL, 0);
        jobs_on_write(&c, &plain_write);
        expire_retry();
        EXPECT("test disk, destroy 1, channel 1");
        assert_null(c.replica);
        assert_int_equal(the.live_entries, 0);
        jobs_continue_after(&c, 10);
        assert_false(jobs_start_next(&c)); /* the write was the old replica's */
        commit_sized(11, 1);
        jobs_publish(&c);
        EXPECT(decodes ? "load, stored answers, answers 1"
                       : "load, stored answers, publish 1, answers 1");
    }
}

static void each_result_of_a_job_has_its_consequence(void **state)
{
    static const struct {
        const char *failing;
        int error;
        bool imports;
        const char *calls;
    } cases[] = {
        {"room", -ENOSPC, false, "room, offer, " LEAVES ", step"},
        {"write", -EIO, false, "room, write and apply to 10, offer, " LEAVES ", step"},
        {"write", -ENOTRECOVERABLE, false, "room, write and apply to 10, end service"},
        {"written", -ENOMEM, false,
         "room, write and apply to 10, ack, offer, written 1, " LEAVES ", step"},
        {NULL, 0, true, "hold, room, import part, offer, imported 0, step"},
        {"import ", 1, true, "hold, room, import part, offer, imported 1, step"},
        {"import ", -ESTALE, true, "hold, room, import part, offer, cancel copy, release, step"},
        {"import ", -EINVAL, true, "hold, room, import part, offer, cancel copy, release, step"},
        {"import ", -EIO, true, "hold, room, import part, offer, " LEAVES ", step"},
        {"room", -ENOSPC, true, "hold, room, offer, " LEAVES ", step"},
        {"imported", -EIO, true, "hold, room, import part, offer, imported 0, " LEAVES ", step"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        begin_node();
        FAIL_AT(cases[i].failing, cases[i].error);
        c.catch_up.parts = &copy_part;
        run_next_job(cases[i].imports ? NULL : &plain_write);
        EXPECT(cases[i].calls);
    }
    begin_node();
    c.catch_up.parts = &copy_part;
    publish_up_to(11);
    run_next_job(NULL);
    EXPECT(APPLIES(11));
    the.is_busy = true;
    run_next_job(&plain_write);
    EXPECT("room, write and apply to 11, ack, offer, written 0, step");
    the.has_no_ack = true;
    run_next_job(&plain_write);
    EXPECT("room, write and apply to 11, offer, written 0, step");
    membership_close(&c);
    run_next_job(&plain_write);
    EXPECT("free retry, room, write and apply to 11");
    assert_null(c.membership.retry);
    FAIL_AT("1 thread", -EAGAIN);
    assert_int_equal(jobs_init(&c), -EAGAIN);
}

/* ---- membership ---- */

static void the_first_error_decides_whether_a_node_returns(void **state)
{
    static const int cases[][2] = {{-EPROTONOSUPPORT, NODE_OUT_OUTDATED},
                                   {-ENOTRECOVERABLE, NODE_OUT_AHEAD},
                                   {-EBADMSG, NODE_OUT_UNTIL_RETRY}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        begin_node();
        leave_group_on_error(&c, 0);
        leave_group_on_error(&c, 1);
        EXPECT("");
        leave_group_on_error(&c, cases[i][0]);
        leave_group(&c, -EIO);
        EXPECT(i == 2 ? LEAVES : "channel 0");
        membership_on_members(&c, (uint32_t[]){SELF}, 1, NULL, 0);
        assert_int_equal(c.membership.participation, cases[i][1]);
    }
}

static void a_node_that_soon_fails_again_waits_longer(void **state)
{
    static const unsigned cases[][2] = {{0, 1000},  {63, 2000}, {63, 4000}, {0, 8000},
                                        {1, 16000}, {1, 16000}, {64, 1000}, {1, 2000}};
    char calls[100];
    begin_node();
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        the.now_usec += cases[i][0] * 1000000ull;
        leave_group(&c, -EIO);
        expire_retry();
        snprintf(calls, sizeof(calls),
                 "channel 0, retry in %u ms, test disk, destroy %d, channel 1", cases[i][1],
                 i == 0);
        EXPECT(calls);
    }
}

static void a_node_returns_when_its_disk_is_idle_and_works(void **state)
{
    begin_node();
    jobs_on_write(&c, &plain_write);
    assert_true(jobs_start_next(&c));
    leave_group(&c, -EIO);
    expire_retry();
    EXPECT(LEAVES ", retry in 1000 ms");
    run_started_job();
    EXPECT(WRITES(10));
    FAIL_AT("test disk", -ENOSPC);
    expire_retry();
    EXPECT("test disk, retry in 1000 ms");
    FAIL_AT("test disk", -ENOTRECOVERABLE);
    expire_retry();
    EXPECT("test disk, end service");
    FAIL_AT(NULL, 0);
    expire_retry();
    membership_on_members(&c, NULL, 0, NULL, 0);
    membership_on_ring(&c, (uint32_t[]){1}, 1);
    EXPECT("test disk, destroy 1, channel 1, end epoch, calls of 2 to 0, step");
    assert_int_equal(c.membership.participation, NODE_REJOINS);
    membership_on_members(&c, (uint32_t[]){SELF}, 1, NULL, 0);
    EXPECT("end epoch, calls of 2 to 1, create, 3 configured: 1 to 3, members 1, step");
    assert_int_equal(c.membership.participation, NODE_TAKES_PART);
}

#define MEETS "end epoch, calls of 2 to 3, 3 configured: 1 to 3, met 1, met 5, members 3"

static void the_replica_learns_of_members_and_of_ended_services(void **state)
{
    static const uint32_t nodes[] = {1, SELF, 5}, ended[] = {3, 4};
    static const char *const cases[][2] = {
        {"members", MEETS ", " LEAVES ", ended 3, ended 4, step"},
        {"ended 4", MEETS ", ended 3, ended 4, " LEAVES ", step"},
        {NULL, MEETS ", ended 3, ended 4, step"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        begin_node();
        FAIL_AT(cases[i][0], -ENOMEM);
        membership_on_members(&c, nodes, 3, ended, 2);
        EXPECT(cases[i][1]);
    }
    for (uint32_t id = 0; id < 7; id++)
        assert_int_equal(membership_has_node(&c, id), id == 1 || id == SELF || id == 5);
    membership_on_members(&c, nodes, 0, NULL, 0);
    EXPECT("end epoch, calls of 2 to 0, members 0, step");
    assert_false(membership_has_node(&c, 1));
    FAIL_AT("ended 4", -ENOMEM);
    membership_on_ring(&c, ended, 2);
    EXPECT("ended 3, ended 4, " LEAVES ", step");

    begin_node();
    c.replica = NULL;
    FAIL_AT("create", -EIO);
    membership_on_members(&c, nodes, 3, ended, 2);
    EXPECT("end epoch, calls of 2 to 3, create, " LEAVES);
}

static void too_many_nodes_are_cut(void **state)
{
    uint32_t nodes[MAX_VOTERS + 1];
    for (size_t i = 0; i < ARRAY_SIZE(nodes); i++)
        nodes[i] = SELF;
    begin_node();
    the.configured_count = GROUP_MAX_NODES + 1;
    membership_on_members(&c, nodes, ARRAY_SIZE(nodes), NULL, 0);
    EXPECT("end epoch, calls of 2 to 65, 128 configured: 1 to 128, members 64, step");
    the.configured_count = -EIO;
    membership_read_configuration(&c);
    EXPECT("");
    assert_int_equal(c.membership.configured_count, GROUP_MAX_NODES);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(entries_are_applied_together),
        cmocka_unit_test(some_work_needs_the_applied_entries),
        cmocka_unit_test(a_large_batch_is_applied_before_it_is_published),
        cmocka_unit_test(the_service_gets_each_entry_once),
        cmocka_unit_test(publishing_ends_at_an_error),
        cmocka_unit_test(each_result_of_a_job_has_its_consequence),
        cmocka_unit_test(the_first_error_decides_whether_a_node_returns),
        cmocka_unit_test(a_node_that_soon_fails_again_waits_longer),
        cmocka_unit_test(a_node_returns_when_its_disk_is_idle_and_works),
        cmocka_unit_test(the_replica_learns_of_members_and_of_ended_services),
        cmocka_unit_test(too_many_nodes_are_cut),
    };
    return cmocka_run_group_tests_name("replication-jobs", tests, NULL, NULL);
}
