/* SPDX-License-Identifier: MIT */
#include "base/clock.h"
#include "base/macro.h"
#include "capture.h"
#include "cli/commands/node_drain.h"
#include "cli/commands/watch_position.h"
#include "cli/requests/deadline.h"
#include "cli/status/cluster_status.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"

/* These tests check waits that take many seconds with a real cluster, and failures that it cannot be made to have. They
 * simulate the cluster and the clock. tests/system/cli checks drains and --once-per-cluster with a real service. */

static struct cli cli;

static void deadlines_count_down_to_zero(void **state)
{
    const struct deadline never = deadline_after(INFINITE), soon = deadline_after(5);
    clock_run_ms(3);
    assert_int_equal(deadline_left(&soon), 2);
    clock_run_ms(3);
    assert_int_equal(deadline_left(&soon), 0);
    assert_int_equal(deadline_left(&never), INFINITE);
}

/* ---- a drain ---- */

static struct drain_case {
    DWORD timeout_ms, port_error, wait_error, status_error;
    int exit_code;
    const char *messages;
} drain;
static int64_t drain_began_ms;

static void add_row(struct status_rows *rows, const char *name, const char *state,
                    const char *owner)
{
    *status_add_row(rows) =
        (struct status_row){.name = name, .state = state, .owner = owner, .type = "", .health = ""};
}

/* The resources leave the node after 8, 9, 10 and 20 seconds, and their group runs elsewhere after 22. */
WRAP(struct cluster_status *, cluster_status, HCLUSTER cluster, DWORD *ret_error)
{
    static const struct {
        const char *name;
        int leaves_ms;
    } all[] = {{"a", 8000}, {"b", 9000}, {"c", 10000}, {"d", 20000}};
    const int64_t ms = clock_now_ms(CLOCK_MONOTONIC) - drain_began_ms;
    *ret_error = drain.status_error;
    if (drain.status_error)
        return NULL;
    struct cluster_status *s = status_create();
    for (size_t i = 0; i < ARRAY_SIZE(all); i++)
        add_row(&s->resources, all[i].name, "Online", ms < all[i].leaves_ms ? "n1" : "n2");
    add_row(&s->groups, "web", ms < 22000 ? "Pending" : "Online", "");
    return s;
}

/* The port is never created, so each wait for an event lasts until its timeout. */
WRAP(DWORD, ClusportCreatePort, HCLUSTER cluster, const CLUSPORT_FILTER *filters, DWORD count,
     const CLUSPORT_OPTIONS *options, HCHANGE *ret)
{
    assert_string_equal(filters->pszKinds, "node.state,resource.state,group.state");
    return drain.port_error;
}

WRAP(DWORD, ClusportGetNotification, HCHANGE port, DWORD ms, CLUSPORT_NOTIFICATION **ret)
{
    clock_run_ms(ms);
    return drain.wait_error ? drain.wait_error : WAIT_TIMEOUT;
}

#define RUNNING(names) "clusport: still running there: " names "\n"
#define TOO_LATE(why) "clusport: 'n1' is not drained in time; " why "\n"
#define BROKEN "The connection to the cluster service broke during the call. (error 1726)"

static void a_drain_reports_only_news_and_not_too_often(void **state)
{
    static const struct drain_case cases[] = {
        {.timeout_ms = 60000,
         .exit_code = EXIT_DONE,
         .messages = RUNNING("a, b, c, d") RUNNING("b, c, d")
             RUNNING("d") "clusport: not yet running elsewhere: web\n"},
        {.timeout_ms = 1001,
         .exit_code = EXIT_TIMED_OUT,
         .messages = RUNNING("a, b, c, d") TOO_LATE("still running there: a, b, c, d")},
        {.timeout_ms = 1000,
         .exit_code = EXIT_TIMED_OUT,
         .messages = TOO_LATE("still running there: a, b, c, d")},
        {.timeout_ms = 13000,
         .exit_code = EXIT_TIMED_OUT,
         .messages = RUNNING("a, b, c, d") RUNNING("b, c, d") TOO_LATE("still running there: d")},
        {.timeout_ms = 1500,
         .status_error = RPC_S_CALL_FAILED,
         .exit_code = EXIT_TIMED_OUT,
         .messages = "clusport: " BROKEN "\n" TOO_LATE(BROKEN)},
        {.timeout_ms = 60000,
         .wait_error = 54321,
         .exit_code = EXIT_ERROR,
         .messages = "clusport: cannot continue waiting: error 54321\n"},
        {.timeout_ms = 60000,
         .status_error = 54321,
         .exit_code = EXIT_ERROR,
         .messages = "clusport: cannot read which resources run on the node: error 54321\n"},
        {.timeout_ms = 60000,
         .port_error = 54321,
         .exit_code = EXIT_ERROR,
         .messages = "clusport: cannot wait: error 54321\n"}};
    _cleanup_status_ struct cluster_status *before = status_create();
    add_row(&before->groups, "web", "Online", "n1");
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        drain = cases[i];
        drain_began_ms = clock_now_ms(CLOCK_MONOTONIC);
        const struct capture c = capture_begin(STDERR_FILENO);
        const int exit_code = wait_for_drain(&cli, "n1", before, drain.timeout_ms);
        char *messages = capture_end(c);
        if (exit_code != drain.exit_code || strcmp(messages, drain.messages) != 0)
            fail_msg("case %zu exits with %d after:\n%s", i, exit_code, messages);
        free(messages);
    }
}

static void a_pause_fails_without_a_status(void **state)
{
    drain.status_error = ERROR_ACCESS_DENIED;
    assert_null(read_drain_status(&cli));
    assert_int_equal(print_paused_node(&cli, "n1"), EXIT_ERROR);
}

/* ---- a reader of the cluster ---- */

static struct simulated_reader {
    ULONGLONG saved; /* 0 for a new reader */
    ULONGLONG port_revision;
    DWORD claim_errors[5]; /* results of the next claims, up to ERROR_SUCCESS */
    DWORD save_error, position_error, revision_error;
    int failed_claims;
} reader;

WRAP(void, Sleep, DWORD ms)
{
    clock_run_ms(ms);
}

WRAP(DWORD, ClusportGetRevision, HCLUSTER cluster, ULONGLONG *ret)
{
    *ret = 50;
    return reader.revision_error;
}

WRAP(DWORD, ClusportGetPosition, HCHANGE port, CLUSPORT_POSITION *ret)
{
    ret->ullRevision = reader.port_revision;
    return reader.position_error;
}

WRAP(DWORD, ClusportClaimReader, HCLUSTER cluster, LPCWSTR name, ULONGLONG since, ULONGLONG *ret)
{
    if (reader.claim_errors[reader.failed_claims] != ERROR_SUCCESS)
        return reader.claim_errors[reader.failed_claims++];
    *ret = reader.saved ? reader.saved : since;
    return ERROR_SUCCESS;
}

WRAP(DWORD, ClusportSaveReader, HCLUSTER cluster, LPCWSTR name, ULONGLONG revision)
{
    if (reader.save_error == ERROR_SUCCESS)
        reader.saved = revision;
    return reader.save_error;
}

static void a_claim_waits_for_the_other_holder_and_for_a_leader(void **state)
{
    struct position p = {.fd = -1, .reader = "r", .is_lost = true};
    const struct deadline never = deadline_after(INFINITE);
    CLUSPORT_OPTIONS port = {0};
    reader = (struct simulated_reader){
        .saved = 40,
        .claim_errors = {ERROR_SHARING_VIOLATION, RPC_S_SERVER_UNAVAILABLE,
                         ERROR_CLUSTER_NODE_NOT_READY, RPC_S_CALL_FAILED}};
    const uint64_t began_us = frozen_clock_us();
    assert_int_equal(position_claim(&cli, &p, &never, &port), EXIT_DONE);
    assert_int_equal(frozen_clock_us() - began_us, 4 * 500000);
    assert_true(port.fSince && port.ullSince == 40 && p.at.ullRevision == 40 && !p.is_lost);

    reader = (struct simulated_reader){0};
    assert_int_equal(position_claim(&cli, &p, &never, &(CLUSPORT_OPTIONS){0}), EXIT_DONE);
    assert_int_equal(p.at.ullRevision, 50); /* a new reader begins at the cluster's revision */

    reader = (struct simulated_reader){.claim_errors = {ERROR_ACCESS_DENIED}};
    assert_int_equal(position_claim(&cli, &p, &never, &port), EXIT_ERROR);
    reader = (struct simulated_reader){.revision_error = ERROR_INVALID_HANDLE};
    assert_int_equal(position_claim(&cli, &p, &never, &(CLUSPORT_OPTIONS){0}), EXIT_ERROR);
}

static void only_the_holder_handles_events_and_only_new_ones(void **state)
{
    struct position p = {.fd = -1, .reader = "r", .at.ullRevision = 40};
    reader = (struct simulated_reader){.saved = 41, .claim_errors = {ERROR_SHARING_VIOLATION}};
    assert_true(!position_owns(&cli, &p, 42) && p.is_lost);
    assert_true(!position_owns(&cli, &p, 41) && !p.is_lost);
    assert_true(position_owns(&cli, &p, 42));
    assert_true(position_owns(&cli, &p, 0)); /* an event of the port itself */
}

static void only_a_new_position_is_saved(void **state)
{
    struct position p = {.fd = -1, .reader = "r", .at.ullRevision = 40};
    reader = (struct simulated_reader){.port_revision = 41};
    assert_int_equal(position_save(&cli, &p, NULL), EXIT_DONE);
    assert_int_equal(reader.saved, 41);

    reader.save_error = ERROR_SHARING_VIOLATION;
    assert_int_equal(position_save(&cli, &p, NULL), EXIT_DONE);
    reader.port_revision = 42;
    reader.position_error = ERROR_INVALID_STATE;
    assert_true(position_save(&cli, &p, NULL) == EXIT_DONE && !p.is_lost);
    reader.position_error = ERROR_SUCCESS;
    assert_true(position_save(&cli, &p, NULL) == EXIT_ERROR && p.is_lost);
}

static void a_position_that_only_skips_events_is_optional(void **state)
{
    struct position p = {.fd = -1, .reader = "r", .at.ullRevision = 40};
    reader = (struct simulated_reader){.port_revision = 41, .save_error = ERROR_IO_DEVICE};
    assert_true(position_skip(&cli, &p, NULL) == EXIT_DONE && !p.is_lost);
    reader.save_error = ERROR_SUCCESS;
    assert_true(position_skip(&cli, &p, NULL) == EXIT_DONE && reader.saved == 41);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deadlines_count_down_to_zero),
        cmocka_unit_test(a_drain_reports_only_news_and_not_too_often),
        cmocka_unit_test(a_pause_fails_without_a_status),
        cmocka_unit_test(a_claim_waits_for_the_other_holder_and_for_a_leader),
        cmocka_unit_test(only_the_holder_handles_events_and_only_new_ones),
        cmocka_unit_test(only_a_new_position_is_saved),
        cmocka_unit_test(a_position_that_only_skips_events_is_optional),
    };
    clock_freeze_system(0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
