/* SPDX-License-Identifier: MIT */
/* Which addresses a session tries, which calls it repeats, and how long it waits, when a service fails at a given step. */

#include "base/clock.h"
#include "base/error.h"
#include "base/release.h"
#include "clusport.h"
#include "scripted_nodes.h"
#include "support/count.h"
#include "support/test.h"
#include "support/threads.h"

#define UNAVAILABLE ERR_RPC_S_SERVER_UNAVAILABLE
#define CALL_FAILED ERR_RPC_S_CALL_FAILED
#define ALWAYS 1000

#define expect_transcript(t, expected)                                                             \
    do {                                                                                           \
        assert_string_equal(script.t.text, expected);                                              \
        script.t = (struct transcript){0};                                                         \
    } while (0)

static size_t descriptors_before;

static void reset_script(void)
{
    script = (struct script){.nodes = "1111",
                             .first_addresses = "a:b",
                             .later_addresses = "c",
                             .principal = "alice",
                             .head = 10};
    /* The first pause ends in the next second. */
    clock_run_ms(1998 - frozen_clock_us() / 1000 % 1000);
    setenv("CLUSPORT_SOCKET", "d", 1);
    unsetenv("CLUSPORT_CLUSTER");
    unsetenv("CLUSPORT_CALL_TIMEOUT");
}

static int begin_test(void **)
{
    clock_freeze_system(0, 0);
    reset_script();
    descriptors_before = count_descriptors();
    return 0;
}

static int end_test(void **)
{
    session_unref(script.session);
    return script.clients == 0 && count_descriptors() == descriptors_before ? 0 : -1;
}

/* Replaces the test's session. Any name is that of a remote cluster. */
static struct session *open_session(const char *name, const char *sockets)
{
    session_unref(script.session);
    assert_int_equal(script.clients, 0);
    reset_script();
    setenv("CLUSPORT_SOCKET", sockets, 1);
    assert_int_equal(session_open(name, &script.session), 0);
    script.steps = (struct transcript){0};
    return script.session;
}

/* ---- connecting ---- */

static uint32_t reconnect(struct session *s, const char *nodes, uint64_t later_ms)
{
    _cleanup_(session_client_unrefp) struct rpc_client *client = NULL;

    script.nodes = nodes;
    clock_run_ms(later_ms);
    rpc_client_close(s->client);
    return session_attach(s, &client, &(uint64_t){0});
}

struct attempt {
    const char *nodes, *steps;
    uint32_t error;
    const char *result; /* the connected address, or else the reason */
};

static void expect_attempts(struct session *s, const struct attempt *a)
{
    for (char address[SESSION_ADDRESS_SIZE]; a->nodes; a++) {
        const uint32_t error = reconnect(s, a->nodes, 0);
        expect_transcript(steps, a->steps);
        assert_int_equal(error, a->error);
        assert_string_equal(ClusportGetReason(), error != 0 ? a->result : "");
        assert_int_equal(script.clients, error == 0);
        assert_int_equal(session_unresponsive(s), error == ERR_TIMEOUT);
        if (error != 0)
            continue;
        assert_int_equal(s->client->node, a->result[0]);
        session_address(s, address);
        assert_string_equal(address, s->remote ? a->result : "");
    }
}

static void test_sockets_are_tried_from_the_last_good_one_on(void **)
{
    static const struct attempt attempts[] = {
        {"-11", "a*2 b IsAway ", 0, "b"},
        {"111", "b IsAway ", 0, "b"},
        {"1-1", "b*2 c IsAway ", 0, "c"},
        {"1ww", "c IsAway a IsAway ", 0, "a"},
        {"www", "a IsAway b IsAway c IsAway ", 0, "a"},
        {"2w-", "a b IsAway c*2 ", 0, "b"},
        {"-dt", "b c a*2 ", ERR_ACCESS_DENIED, "b fails"},
        {"--t", "b*2 c a*2 b*2 c a*2 ", ERR_TIMEOUT, "c fails"},
        {"-q-", "b*2 c*2 a*2 ", UNAVAILABLE, "c fails"},
        {"232", "b c a ", UNAVAILABLE, ""},
        {"122", "b c a IsAway ", 0, "a"},
        {0},
    };
    expect_attempts(open_session(NULL, "a:b:c"), attempts);
}

static void test_nodes_are_tried_from_the_first_on_unless_the_kdc_was_silent(void **)
{
    static const struct attempt attempts[] = {
        {"-11", "a b IsAway learn ", 0, "b"},          {"111", "a IsAway learn ", 0, "a"},
        {"k11", "a ", UNAVAILABLE, "a fails"},         {"k11", "b IsAway learn ", 0, "b"},
        {"--1", "a b dns c IsAway learn ", 0, "c"},    {"-k1", "a b ", UNAVAILABLE, "b fails"},
        {"---", "c a b dns ", UNAVAILABLE, "c fails"}, {"1-k", "c ", UNAVAILABLE, "c fails"},
        {"w--", "a IsAway b c dns learn ", 0, "a"},    {0},
    };
    struct session *s = open_session("far", "d");
    expect_attempts(s, attempts);
    script.lacks_descriptors = true;
    assert_int_equal(reconnect(s, "---", 0), ERR_TOO_MANY_OPEN_FILES);
}

#define UPGRADE_SERVICE(release)                                                                   \
    "clusportd runs release " release ", and this library needs " RELEASE_OLDEST                   \
    " or later; upgrade and restart clusportd on the node first"

static void test_a_release_that_does_not_fit_gets_one_message(void **)
{
    static const struct attempt attempts[] = {
        {"o-", "a b*2 ", ERR_CLUSTER_OLD_VERSION, UPGRADE_SERVICE("1.6.0")},
        {"n-", "a b*2 ", ERR_CLUSTER_OLD_VERSION,
         "this program has libclusapi " VERSION ", and clusportd needs 1.99.0 or later; upgrade "
         "the library first, and restart the program"},
        {"o1", "a b IsAway ", 0, "b"},
        {0},
    };
    expect_attempts(open_session(NULL, "a:b"), attempts);

    struct session *s = open_session(NULL, "a");
    script.failure = (struct scripted_failure){&private_op_GetRelease, FAILURE_OF_CALL,
                                               ERR_RPC_S_PROCNUM_OUT_OF_RANGE, 1};
    expect_attempts(
        s, (struct attempt[]){
               {"1", "a ", ERR_CLUSTER_OLD_VERSION, UPGRADE_SERVICE("0.2.0 or older")}, {0}});
}

static void test_a_service_that_does_not_tell_its_history_is_not_used(void **)
{
    struct session *s = open_session(NULL, "a");
    script.failure =
        (struct scripted_failure){&private_op_Identify, FAILURE_OF_CALL, CALL_FAILED, 2};
    expect_attempts(s, (struct attempt[]){{"1", "a*2 ", UNAVAILABLE, ""}, {0}});
    script.failure =
        (struct scripted_failure){&private_op_Identify, FAILURE_OF_OPERATION, ERR_IO_DEVICE, 1};
    expect_attempts(s,
                    (struct attempt[]){{"1", "a ", ERR_IO_DEVICE, ""}, {"w", "a ", 0, "a"}, {0}});
}

static void test_another_history_must_be_alone_for_a_time(void **)
{
    static const struct {
        const char *nodes;
        uint64_t later_ms;
        const char *history; /* NULL if the attempt fails */
    } attempts[] = {
        {"22", 0, NULL},     {"22", 9999, NULL}, {"33", 1, NULL},     {"--", 9999, NULL},
        {"33", 1, NULL},     {"11", 9999, "1"},  {"33", 1, NULL},     {"33", 9999, NULL},
        {"32", 1, "3"},      {"2-", 0, NULL},    {"2-", 59999, NULL}, {"2-", 1, "2"},
        {"22", 100000, "2"},
    };
    static const char histories[] = "11322";
    struct session *s = open_session(NULL, "a:b");
    for (size_t i = 0; i < ARRAY_SIZE(attempts); i++) {
        assert_int_equal(reconnect(s, attempts[i].nodes, attempts[i].later_ms),
                         attempts[i].history ? 0 : UNAVAILABLE);
        if (attempts[i].history)
            assert_string_equal(session_history(s), attempts[i].history);
    }
    assert_int_equal(session_generation(s), strlen(histories));
    for (size_t i = 0; histories[i]; i++)
        assert_int_equal(*session_history_of(s, i + 1), histories[i]);
    assert_ptr_equal(session_history_of(s, 4), session_history(s));
}

static void test_a_call_leaves_a_node_without_quorum(void **)
{
    static const struct {
        const char *nodes;
        uint64_t later_ms;
        const char *steps;
        char node;
    } checks[] = {
        {"w11", 999, "", 'a'},
        {"111", 1, "IsAway ", 'a'},
        {"ww-", 1000, "IsAway b IsAway c*2 ", 'a'},
        {"ww-", 1000, "IsAway b IsAway c*2 ", 'a'},
        {"ww1", 1999, "", 'a'},
        {"ww1", 1, "IsAway b IsAway c IsAway ", 'c'},
        /* Another history must be the only one with quorum for a minute. */
        {"2ww", 1000, "IsAway a IsAway b IsAway ", 'c'},
        {"2w1", 30000, "IsAway ", 'c'},
        {"2ww", 30000, "IsAway a IsAway b IsAway ", 'c'},
        {"2ww", 60000, "IsAway a IsAway b IsAway FindRestore ", 'a'},
    };
    struct session *s = open_session(NULL, "a:b:c");
    for (size_t i = 0; i < ARRAY_SIZE(checks); i++) {
        script.nodes = checks[i].nodes;
        clock_run_ms(checks[i].later_ms);
        assert_int_equal(session_majority_check(s), 0);
        expect_transcript(steps, checks[i].steps);
        assert_int_equal(s->client->node, checks[i].node);
        assert_int_equal(script.clients, 1);
    }
}

static void test_a_node_that_has_hung_is_tried_last(void **)
{
    struct session *s = open_session(NULL, "a:b");
    s->client->is_unresponsive = true;
    expect_attempts(s, (struct attempt[]){{"1-", "b*2 a IsAway ", 0, "a"}, {0}});
}

static struct latecomer {
    pthread_t thread;
    uint32_t error;
    bool has_reason;
} latecomers[2];

static void *attach_late(void *argument)
{
    _cleanup_(session_client_unrefp) struct rpc_client *client = NULL;
    struct latecomer *l = argument;

    l->error = session_attach(script.session, &client, &(uint64_t){0});
    l->has_reason = strcmp(ClusportGetReason(), "a fails") == 0;
    return NULL;
}

static void start_latecomers(void)
{
    for (size_t i = 0; i < ARRAY_SIZE(latecomers); i++)
        assert_int_equal(pthread_create(&latecomers[i].thread, NULL, attach_late, &latecomers[i]),
                         0);
    WAIT_WHILE(script.waiting_threads < (int)ARRAY_SIZE(latecomers));
}

/* A refusal that began before a thread's call may be out of date, so one of the threads tries again. */
static void test_threads_share_the_result_of_an_attempt(void **)
{
    static const struct attempt attempts[] = {
        {"t", "a ", ERR_TIMEOUT, ""}, {"d", "a*2 ", ERR_ACCESS_DENIED, ""}, {"1", "a ", 0, ""}};
    for (const struct attempt *a = attempts; a < attempts + ARRAY_SIZE(attempts); a++) {
        struct session *s = open_session(NULL, "a");
        script.on_connect = start_latecomers;
        assert_int_equal(reconnect(s, a->nodes, 0), a->error);
        for (size_t i = 0; i < ARRAY_SIZE(latecomers); i++) {
            assert_int_equal(pthread_join(latecomers[i].thread, NULL), 0);
            assert_int_equal(latecomers[i].error, a->error);
            assert_int_equal(latecomers[i].has_reason, a->error != 0);
        }
        expect_transcript(steps, a->steps);
    }
}

/* ---- opening ---- */

static void test_a_failed_open_names_the_likeliest_cause(void **)
{
    static const struct {
        const char *name, *nodes, *addresses, *principal;
        uint32_t error;
        const char *reason;
    } cases[] = {
        {"localhost", "111-", "a", "alice", UNAVAILABLE, "d fails"},
        {"far", "111-", "", "alice", UNAVAILABLE, "unknown name"},
        {"far", "1111", "", NULL, UNAVAILABLE, "unknown name"},
        {"far", "1111", "a", NULL, ERR_ACCESS_DENIED, "no ticket"},
        {"far", "t1-d", "a", "alice", ERR_TIMEOUT, "a fails"},
        {"far", "111d", "", "alice", ERR_ACCESS_DENIED, "d fails"},
        {"no host", "111d", "a", "alice", ERR_ACCESS_DENIED, "d fails"},
        {"no host", "111-", "a", "alice", UNAVAILABLE, ""},
        {"far", "111d", "a", "alice", 0, ""},
        {"HERE", "---1", "", NULL, 0, ""},
        {"Node", "---1", "", NULL, 0, ""},
    };
    for (size_t i = 0; i < 2 * ARRAY_SIZE(cases); i++) {
        const size_t k = i / 2;
        struct session *s = NULL;
        script.nodes = cases[k].nodes;
        script.first_addresses = cases[k].addresses;
        script.principal = cases[k].principal;
        setenv("CLUSPORT_CLUSTER", i % 2 ? cases[k].name : "localhost", 1);
        assert_int_equal(session_open(i % 2 ? "" : cases[k].name, &s), cases[k].error);
        assert_string_equal(ClusportGetReason(), cases[k].reason);
        session_unref(s);
    }
    expect_transcript(pauses, ""); /* a service that never answered is not waited for */
    script.lacks_descriptors = true;
    assert_int_equal(session_open("far", &script.session), ERR_TOO_MANY_OPEN_FILES);
    assert_int_equal(session_open_local("far", &script.session), UNAVAILABLE);
    assert_int_equal(session_open_local("localhost", &script.session), 0);
}

static bool shares_session(const char *name)
{
    struct session *s = NULL;

    assert_int_equal(session_open(name, &s), 0);
    const bool shares = s == script.session;
    assert_string_equal(session_cluster_name(s), "here");
    session_unref(s);
    return shares;
}

static void test_a_remote_session_is_shared_by_name_port_and_user(void **)
{
    open_session("far", "d");
    assert_true(shares_session("FAR:1"));
    assert_false(shares_session("far:2") || shares_session("other") || shares_session(NULL));
    script.principal = "bob";
    assert_false(shares_session("far"));
}

static void test_a_new_handle_does_not_share_a_session_that_loses_its_service(void **)
{
    open_session(NULL, "a");
    script.failure =
        (struct scripted_failure){&cmrp_op_GetClusterName, FAILURE_OF_CALL, ERR_TIMEOUT, 1};
    assert_int_equal(session_open(NULL, &(struct session *){NULL}), ERR_TIMEOUT);
    script.nodes = "2";
    script.failure =
        (struct scripted_failure){&cmrp_op_GetClusterName, FAILURE_OF_CONNECTION, UNAVAILABLE, 1};
    assert_false(shares_session(NULL));

    rpc_client_close(open_session(NULL, "a")->client);
    assert_int_equal(session_generation(script.session), 0);
    assert_null(session_present_client(script.session));
    assert_false(shares_session(NULL));
}

/* ---- calls ---- */

static uint32_t call_operation(const struct rpc_op *op, bool once)
{
    _cleanup_free_ void *args = calloc(1, op->args_size);
    return session_call(
        script.session,
        &(struct session_call){.interface = &rpc_private, .op = op, .args = args, .once = once});
}

static void test_which_calls_are_repeated(void **)
{
    const struct rpc_op *query = &private_op_Sync, *command = &private_op_Recover;
    const struct {
        struct scripted_failure failure;
        bool once;
        uint32_t error;
        const char *steps, *pauses;
    } cases[] = {
        {{query, FAILURE_OF_CONNECTION, CALL_FAILED, 2}, false, 0, "Sync a Sync a Sync ", "5 10 "},
        {{query, FAILURE_OF_CALL, CALL_FAILED, 3}, false, CALL_FAILED, "Sync*3 ", "5 10 "},
        {{query, FAILURE_OF_CALL, UNAVAILABLE, 4}, false, 0, "Sync*5 ", "5 10 20 40 "},
        {{query, FAILURE_OF_CALL, UNAVAILABLE, 1}, true, UNAVAILABLE, "Sync ", ""},
        {{query, FAILURE_OF_CALL, ERR_TIMEOUT, 1}, false, ERR_TIMEOUT, "Sync ", ""},
        {{query, FAILURE_OF_OPERATION, ERR_IO_DEVICE, 1}, false, 0, "Sync*2 ", "5 "},
        {{query, FAILURE_OF_OPERATION, ERR_IO_DEVICE, 1}, true, ERR_IO_DEVICE, "Sync ", ""},
        {{query, FAILURE_OF_OPERATION, ERR_DISK_FULL, ALWAYS},
         false,
         ERR_DISK_FULL,
         "Sync*31 ",
         "5 10 20 40 80 160 200*24 "},
        {{command, FAILURE_OF_CONNECTION, CALL_FAILED, 1}, false, CALL_FAILED, "Recover ", ""},
        {{command, FAILURE_OF_CONNECTION, UNAVAILABLE, 1}, false, 0, "Recover a Recover ", "5 "},
        {{command, FAILURE_OF_OPERATION, ERR_DISK_FULL, 1}, false, ERR_DISK_FULL, "Recover ", ""},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        open_session(NULL, "a");
        clock_run_ms(100000);
        script.failure = cases[i].failure;
        reason_set("of an earlier call");
        assert_int_equal(call_operation(script.failure.op, cases[i].once), cases[i].error);
        if (script.failure.op == command && cases[i].error == CALL_FAILED)
            assert_non_null(strstr(ClusportGetReason(), "may have been carried out"));
        else
            assert_string_equal(ClusportGetReason(), "");
        expect_transcript(steps, cases[i].steps);
        expect_transcript(pauses, cases[i].pauses);
    }
}

static void test_calls_wait_for_five_seconds_after_the_loss(void **)
{
    struct session *s = open_session(NULL, "a");
    rpc_client_close(s->client);
    script.nodes = "-";
    assert_int_equal(call_operation(&private_op_Sync, false), UNAVAILABLE);
    expect_transcript(pauses, "5 10 20 40 80 160 200*24 ");
    assert_int_equal(call_operation(&private_op_Sync, false), UNAVAILABLE);
    expect_transcript(pauses, "");
    assert_int_equal(reconnect(s, "1", 0), 0);
    session_detach(s, 1); /* that connection is gone already */
    assert_int_equal(session_generation(s), 2);
    session_detach(s, 2);
    script.nodes = "-";
    clock_run_ms(4995);
    assert_int_equal(call_operation(&private_op_Sync, false), UNAVAILABLE);
    expect_transcript(pauses, "5 ");
}

/* ---- the copy of the feed ---- */

typeof(pthread_cond_timedwait) __real_pthread_cond_timedwait;

/* The other tests only note the pauses. By the wall clock, the end of each would be long past. */
static void test_a_pause_lasts_until_its_monotonic_time(void **)
{
    struct session *s = open_session(NULL, "a");
    clock_thaw_system();
    const struct timespec until = clock_deadline(50 * NS_PER_MS);
    pthread_mutex_lock(&s->lock);
    while (__real_pthread_cond_timedwait(&s->settled, &s->lock, &until) == 0)
        ;
    pthread_mutex_unlock(&s->lock);
    assert_true(clock_now_ns(CLOCK_MONOTONIC) >= timespec_to_ns(&until));
}

static void expect_feed(uint64_t generation, const char *steps)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    uint64_t found = 0;

    assert_int_equal(session_feed(script.session, &feed, &found), 0);
    expect_transcript(steps, steps);
    assert_int_equal(found, generation);
    assert_int_equal(feed_head_revision(feed), script.head);
    assert_int_equal(feed_has_quorum(feed), !script.lacks_quorum);
}

static void test_a_copy_catches_up(void **)
{
    struct session *s = open_session(NULL, "a");
    expect_feed(1, "OpenFeed FeedHead ");
    assert_int_equal(feed_incarnation_revision(s->feed), 11);
    script.lacks_quorum = true;
    expect_feed(1, "FeedHead ");
    script.head = 15;
    expect_feed(1, "FeedHead FollowJournal*3 ");
    assert_int_equal(script.interruptions, 3); /* a waiting thread must look at each part */
    const uint32_t ticket = feed_ticket(s->feed);
    assert_true(feed_has_supply(s->feed));

    script.head = 17;
    script.lacks_quorum = false;
    expect_feed(1, "FeedHead FollowJournal ");
    assert_int_not_equal(feed_ticket(s->feed), ticket);

    script.head = script.first_kept = 19; /* the journal has lost one change */
    expect_feed(2, "FeedHead FollowJournal a OpenFeed FeedHead ");
    assert_int_equal(script.clients, 1);
}

static void test_the_feed_after_a_loss_at_each_step(void **)
{
    static const struct {
        struct scripted_failure failure;
        uint32_t error, error_at_once;
        const char *steps, *steps_at_once;
    } cases[] = {
        {{&private_op_OpenFeed, FAILURE_OF_CONNECTION, UNAVAILABLE, 1},
         0,
         UNAVAILABLE,
         "OpenFeed a OpenFeed FeedHead ",
         "OpenFeed "},
        {{&private_op_OpenFeed, FAILURE_AFTER_ANSWER, 0, 1},
         0,
         UNAVAILABLE,
         "OpenFeed a OpenFeed FeedHead ",
         "OpenFeed "},
        {{&private_op_FeedHead, FAILURE_OF_CONNECTION, UNAVAILABLE, 1},
         0,
         UNAVAILABLE,
         "OpenFeed FeedHead a OpenFeed FeedHead ",
         "OpenFeed FeedHead "},
        {{&private_op_FeedHead, FAILURE_OF_CALL, CALL_FAILED, ALWAYS},
         CALL_FAILED,
         CALL_FAILED,
         "OpenFeed FeedHead*3 ",
         "OpenFeed FeedHead "},
        {{&private_op_FeedHead, FAILURE_OF_CALL, ERR_TIMEOUT, 1},
         ERR_TIMEOUT,
         ERR_TIMEOUT,
         "OpenFeed FeedHead ",
         "OpenFeed FeedHead "},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        for (int once = 0; once < 2; once++) {
            _cleanup_(feed_unrefp) struct feed *feed = NULL;
            struct session *s = open_session(NULL, "a");
            script.failure = cases[i].failure;
            assert_int_equal((once ? session_feed_now : session_feed)(s, &feed, NULL),
                             once ? cases[i].error_at_once : cases[i].error);
            expect_transcript(steps, once ? cases[i].steps_at_once : cases[i].steps);
        }
    open_session(NULL, "a")->client->is_unresponsive = true;
    assert_int_equal(session_feed_now(script.session, &(struct feed *){NULL}, NULL), ERR_TIMEOUT);
    expect_transcript(steps, "");
}

static void test_the_follower_keeps_the_connection_only_after_a_passing_error(void **)
{
    static const uint32_t errors[] = {ERR_IO_DEVICE, ERR_NOT_ENOUGH_MEMORY, ERR_ACCESS_DENIED};
    for (size_t i = 0; i < ARRAY_SIZE(errors); i++) {
        struct session *s = open_session(NULL, "a");
        s->timeout_ms = i == 0 ? 10000 : s->timeout_ms;
        expect_feed(1, "OpenFeed FeedHead ");
        script.head = 14;
        script.lacks_quorum = true;
        script.follows = 2;
        script.follow_error = errors[i];
        session_follow_copy(s, 2); /* that connection has no copy */
        expect_transcript(steps, "");
        session_follow_copy(s, 1);
        assert_int_equal(script.follow_wait_ms, i == 0 ? 5000 : 20000);
        assert_int_equal(feed_head_revision(s->feed), 14);
        assert_int_equal(session_generation(s), errors[i] != ERR_ACCESS_DENIED);

        script.head = 15;
        script.lacks_quorum = false; /* only the follower may report that */
        session_catch_up(s, 1);
        assert_false(feed_has_quorum(s->feed));
    }
}

/* The follower gets the changes 11 to 14, and then an error. A transaction has 12 to 17. */
static struct session *copy_half_of_a_transaction(void)
{
    struct session *s = open_session(NULL, "a");
    expect_feed(1, "OpenFeed FeedHead ");
    script.long_first = 12;
    script.head = script.long_last = 17;
    script.follows = 2;
    script.follow_error = ERR_IO_DEVICE;
    session_follow_copy(s, 1);
    expect_transcript(steps, "FollowJournal*2 ");
    assert_int_equal(feed_head_revision(s->feed), 11);
    return s;
}

static void test_the_rest_of_a_transaction_is_copied_once(void **)
{
    struct session *s = copy_half_of_a_transaction();
    script.follows = 1;
    session_follow_copy(s, 1);
    assert_int_equal(feed_head_revision(s->feed), 11);
    expect_feed(1, "FollowJournal FeedHead FollowJournal ");

    _cleanup_(buffer_fini) struct buffer chunk = {0};
    struct feed_cursor cursor;
    assert_int_equal(feed_seek(s->feed, 11, &cursor), 0);
    assert_int_equal(feed_read(s->feed, &cursor, NULL, 4096, &chunk), FEED_RECORD);
    assert_int_equal(cursor.revision, 18);
}

static void test_half_of_a_transaction_ends_with_its_connection(void **)
{
    for (int has_gap = 0; has_gap < 2; has_gap++) {
        struct session *s = copy_half_of_a_transaction();
        _cleanup_(feed_unrefp) struct feed *old = feed_ref(s->feed);
        if (has_gap)
            script.first_kept = 17;
        else
            script.failure = (struct scripted_failure){&private_op_FollowJournal,
                                                       FAILURE_OF_CONNECTION, UNAVAILABLE, 1};
        expect_feed(2, "FeedHead FollowJournal a OpenFeed FeedHead ");
        assert_int_equal(feed_head_revision(old), 11);
    }
}

static void test_the_head_of_a_remote_cluster_needs_no_copy(void **)
{
    for (int i = 0; i < 4; i++) {
        struct session *s = open_session(i < 2 ? "far" : NULL, "d");
        uint64_t revision = 0;
        bool has_quorum = script.lacks_quorum = i % 2;
        assert_int_equal(session_read_head(s, &revision, &has_quorum), 0);
        assert_int_equal(revision, 10);
        assert_int_equal(has_quorum, !script.lacks_quorum);
        expect_transcript(steps, i < 2 ? "FeedHead " : "OpenFeed FeedHead ");
    }
}

/* ---- the session's threads ---- */

static void on_read_done(struct session_read *)
{
    sem_post(&thread_is_done);
}

static void test_reading_the_journal(void **)
{
    static const struct {
        enum failure_kind kind;
        uint32_t failure, error;
        const char *steps;
    } cases[] = {
        {FAILURE_OF_CALL, ERR_TIMEOUT, 0, "ReadJournal*2 "},
        {FAILURE_OF_OPERATION, ERR_IO_DEVICE, ERR_IO_DEVICE, "ReadJournal "},
        {FAILURE_OF_CALL, 0, UNAVAILABLE, ""}, /* it asks for another history */
        {FAILURE_OF_CONNECTION, CALL_FAILED, UNAVAILABLE, "ReadJournal "},
        {FAILURE_OF_CALL, 0, UNAVAILABLE, ""}, /* it does not reconnect */
    };
    struct session *s = open_session(NULL, "a");
    script.first_kept = 5;
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct session_read r = {.from = 7,
                                 .history = i == 2 ? "2" : session_history(s),
                                 .max_bytes = 3,
                                 .done = on_read_done};
        script.failure =
            (struct scripted_failure){&private_op_ReadJournal, cases[i].kind, cases[i].failure, 1};
        assert_int_equal(session_read_journal(s, &r), 0);
        sem_wait(&thread_is_done);
        expect_transcript(steps, cases[i].steps);
        assert_int_equal(r.error, cases[i].error);
        assert_int_equal(r.records.size, r.error == 0 ? 3 : 0);
        assert_true(r.error != 0 || (r.first == 5 && r.records.data[2] == 7));
        buffer_fini(&r.records);
    }
}

static unsigned refused_connections, back_ms;

static void on_lost(struct session *)
{
    transcript_add(&script.pauses, "lost");
}

static void on_given_up(struct session *)
{
    transcript_add(&script.pauses, "given_up");
}

static bool on_back(struct session *)
{
    transcript_add(&script.pauses, "back");
    clock_skip_to_us(frozen_clock_us() + 1000ull * back_ms);
    return refused_connections++ >= 2;
}

static void test_the_watch_reports_a_long_loss_once(void **)
{
    static const struct session_watch watch = {on_lost, on_given_up, on_back};
    static const struct {
        const char *name;
        unsigned quiet_looks;
        uint64_t down_ms;
        const char *pauses;
        unsigned back_ms;
    } cases[] = {
        {NULL, 10, 0, "4 8 16 32 64 128 256 512 1024*2 lost back 5 back 10 back "},
        {NULL, 0, 6000, "lost 5 10 20 40 80 160 200*24 given_up 200*5 back 5 back 10 back "},
        {NULL, 0, 0, "lost back 5 back given_up 10 back ", 3000},
        {"far", 0, 6000, "lost 2499 5 2499 given_up 10 2499 back 5 back 10 back "},
    };
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct session *s = open_session(cases[i].name, "d");
        refused_connections = 0;
        back_ms = cases[i].back_ms;
        script.quiet_looks = cases[i].quiet_looks;
        script.hangs_up = true;
        script.down_until_us = frozen_clock_us() + 1000 * cases[i].down_ms;
        assert_int_equal(session_watch_start(s, &watch), 0);
        sem_wait(&thread_is_done);
        assert_int_equal(session_watch_start(s, &watch), 0);
        expect_transcript(pauses, cases[i].pauses);
        assert_int_equal(session_generation(s), 2);
    }
}

static void test_ports_have_the_events_of_a_command_when_it_returns(void **)
{
    static const struct session_watch watch = {on_lost, on_given_up, on_back};
    struct session *s = open_session(NULL, "a");
    expect_feed(1, "OpenFeed FeedHead ");
    assert_int_equal(call_operation(&private_op_Recover, false), 0);
    expect_transcript(steps, "Recover "); /* the session has no port yet */
    script.follow_error = ERR_IO_DEVICE;
    assert_int_equal(session_watch_start(s, &watch), 0);
    sem_wait(&thread_is_done);
    script.head++;
    assert_int_equal(call_operation(&private_op_JournalStatus, false), 0);
    assert_int_equal(call_operation(&private_op_Recover, false), 0);
    assert_int_equal(call_operation(&private_op_Sync, false), 0);
    expect_transcript(steps, "JournalStatus Recover FeedHead FollowJournal Sync FeedHead ");
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, begin_test, end_test)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_sockets_are_tried_from_the_last_good_one_on),
        TEST(test_nodes_are_tried_from_the_first_on_unless_the_kdc_was_silent),
        TEST(test_a_release_that_does_not_fit_gets_one_message),
        TEST(test_a_service_that_does_not_tell_its_history_is_not_used),
        TEST(test_another_history_must_be_alone_for_a_time),
        TEST(test_a_call_leaves_a_node_without_quorum),
        TEST(test_a_node_that_has_hung_is_tried_last),
        TEST(test_threads_share_the_result_of_an_attempt),
        TEST(test_a_failed_open_names_the_likeliest_cause),
        TEST(test_a_remote_session_is_shared_by_name_port_and_user),
        TEST(test_a_new_handle_does_not_share_a_session_that_loses_its_service),
        TEST(test_which_calls_are_repeated),
        TEST(test_calls_wait_for_five_seconds_after_the_loss),
        TEST(test_a_pause_lasts_until_its_monotonic_time),
        TEST(test_a_copy_catches_up),
        TEST(test_the_feed_after_a_loss_at_each_step),
        TEST(test_the_follower_keeps_the_connection_only_after_a_passing_error),
        TEST(test_the_rest_of_a_transaction_is_copied_once),
        TEST(test_half_of_a_transaction_ends_with_its_connection),
        TEST(test_the_head_of_a_remote_cluster_needs_no_copy),
        TEST(test_reading_the_journal),
        TEST(test_the_watch_reports_a_long_loss_once),
        TEST(test_ports_have_the_events_of_a_command_when_it_returns),
    };
    sem_init(&thread_is_done, 0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
