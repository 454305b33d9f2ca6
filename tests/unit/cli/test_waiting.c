/* SPDX-License-Identifier: MIT */
#include "base/clock.h"
#include "base/macro.h"
#include "capture.h"
#include "cli/requests/deadline.h"
#include "cli/requests/drain.h"
#include "cli/status/cluster_status.h"
#include "support/frozen_clock.h"
#include "support/test.h"
#include "support/wrap.h"

/* These tests check waits that take many seconds with a real cluster, and failures that it cannot be made to have. They
 * simulate the cluster and the clock. tests/system/cli checks drains with a real service. */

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

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(deadlines_count_down_to_zero),
        cmocka_unit_test(a_drain_reports_only_news_and_not_too_often),
        cmocka_unit_test(a_pause_fails_without_a_status),
    };
    clock_freeze_system(0, 0);
    return cmocka_run_group_tests(tests, NULL, NULL);
}
