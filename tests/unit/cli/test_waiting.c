/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "cli/cli.h"
#include "cli/cluster_status.h"
#include "cli/commands.h"
#include "cli/commands/node_drain.h"
#include "cli/commands/watch_position.h"
#include "cli/deadline.h"
#include "cli/diagnostics.h"
#include "cli/output.h"
#include "support/test.h"

/* Checks two parts that take seconds with a real cluster: the reports during a drain, and the position of --once-per-cluster. The
 * test replaces the cluster and the clock. */

static struct cli cli = {.command = &command_node};
static char calls[1024];
static uint64_t now_ms;

#define NOTE(...) snprintf(calls + strlen(calls), sizeof(calls) - strlen(calls), __VA_ARGS__)

static void assert_cluster_calls(const char *expected)
{
    assert_string_equal(calls, expected);
    calls[0] = '\0';
}

/* The linker's option --wrap leads the calls here. */
#pragma GCC diagnostic ignored "-Wunused-parameter"
#define WRAP(type, name, ...)                                                                      \
    type __wrap_##name(__VA_ARGS__);                                                               \
    type __wrap_##name(__VA_ARGS__)

static void note_message(const char *format, va_list args) _printf_(1, 0);

static void note_message(const char *format, va_list args)
{
    char text[200];
    vsnprintf(text, sizeof(text), format, args);
    NOTE("%u: %s\n", (unsigned)now_ms, text);
}

WRAP(_printf_(2, 3) void, cli_note, const struct cli *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    note_message(format, args);
    va_end(args);
}

WRAP(_printf_(3, 4) int, cli_fail, const struct cli *c, DWORD error, const char *format, ...)
{
    va_list args;
    NOTE("error %u at ", (unsigned)error);
    va_start(args, format);
    note_message(format, args);
    va_end(args);
    return EXIT_ERROR;
}

WRAP(int, print_done, struct cli *c, const char *done, const char *name)
{
    NOTE("%u: %s %s\n", (unsigned)now_ms, name, done);
    return EXIT_DONE;
}

WRAP(struct deadline, deadline_after, DWORD ms)
{
    return (struct deadline){.at_ms = now_ms + ms};
}

WRAP(DWORD, deadline_left, const struct deadline *d)
{
    return d->at_ms > now_ms ? (DWORD)(d->at_ms - now_ms) : 0;
}

/* ---- a drain ---- */

static struct {
    DWORD port_error, wait_error, status_error;
    int open_ports;
} drain;

/* The resources leave the node after 8, 9 and 20 seconds, and their group runs elsewhere after 22. */
WRAP(json_t *, cluster_status, HCLUSTER cluster, DWORD *ret_error)
{
    static const unsigned leaves_ms[] = {8000, 9000, 20000};
    *ret_error = drain.status_error;
    if (drain.status_error)
        return NULL;
    json_t *resources = json_array();
    for (size_t i = 0; i < ARRAY_SIZE(leaves_ms); i++)
        json_array_append_new(resources,
                              json_pack("{s:s#, s:s, s:s}", "name", &"abc"[i], 1, "state", "Online",
                                        "owner", now_ms < leaves_ms[i] ? "n1" : "n2"));
    return json_pack("{s:o, s:[{s:s, s:s}]}", "resources", resources, "groups", "name", "web",
                     "state", now_ms < 22000 ? "Pending" : "Online");
}

WRAP(DWORD, ClusportCreatePort, HCLUSTER cluster, const CLUSPORT_FILTER *filters, DWORD count,
     const CLUSPORT_OPTIONS *options, HCHANGE *ret)
{
    assert_int_equal(count, 1);
    assert_string_equal(filters->pszKinds, "resource.state,group.state");
    if (drain.port_error)
        return drain.port_error;
    drain.open_ports++;
    *ret = (HCHANGE)&drain;
    return ERROR_SUCCESS;
}

WRAP(BOOL, CloseClusterNotifyPort, HCHANGE port)
{
    drain.open_ports--;
    return TRUE;
}

WRAP(DWORD, ClusportGetNotification, HCHANGE port, DWORD ms, CLUSPORT_NOTIFICATION **ret)
{
    assert_in_range(ms, 1, 1000);
    now_ms += ms;
    return drain.wait_error ? drain.wait_error : WAIT_TIMEOUT;
}

static void assert_drain(DWORD timeout_ms, int exit_code, const char *messages)
{
    json_t *groups = json_pack("[s]", "web");
    now_ms = 0;
    assert_int_equal(wait_for_drain(&cli, "n1", groups, timeout_ms), exit_code);
    json_decref(groups);
    assert_cluster_calls(messages);
    assert_int_equal(drain.open_ports, 0);
}

static void a_drain_reports_only_news_and_not_too_often(void **state)
{
    assert_drain(60000, EXIT_DONE,
                 "1000: still running there: a, b, c\n8000: still running there: b, c\n"
                 "13000: still running there: c\n20000: not yet running elsewhere: web\n"
                 "22000: n1 drained\n");
    assert_drain(1500, EXIT_TIMED_OUT,
                 "1000: still running there: a, b, c\n"
                 "error 0 at 1500: 'n1' is not drained in time; still running there: a, b, c\n");
    drain.status_error = RPC_S_CALL_FAILED;
    assert_drain(1500, EXIT_TIMED_OUT,
                 "1000: The connection to the cluster service broke during the call. (error 1726)\n"
                 "error 0 at 1500: 'n1' is not drained in time; The connection to the cluster "
                 "service broke during the call. (error 1726)\n");
    drain.status_error = ERROR_SUCCESS;
    drain.wait_error = 6;
    assert_drain(60000, EXIT_ERROR, "error 6 at 1000: cannot continue waiting\n");
    drain.status_error = 7;
    assert_drain(60000, EXIT_ERROR, "error 7 at 0: cannot read which resources run on the node\n");
    assert_null(groups_to_drain(&cli, "n1"));
    assert_int_equal(print_paused_node(&cli, "n1"), EXIT_ERROR);
    calls[0] = '\0';
    drain.port_error = 8;
    assert_drain(60000, EXIT_ERROR, "error 8 at 0: cannot wait\n");
}

/* ---- a reader of the cluster ---- */

static struct {
    ULONGLONG saved, port_revision;
    const DWORD *claim_results; /* the results of the next claims, up to ERROR_SUCCESS */
    DWORD save_error, position_error, revision_error;
} reader;

WRAP(void, Sleep, DWORD ms)
{
    NOTE("sleep %u, ", (unsigned)ms);
}

WRAP(DWORD, ClusportGetRevision, HCLUSTER cluster, ULONGLONG *ret)
{
    *ret = 50;
    return reader.revision_error;
}

WRAP(DWORD, ClusportGetPosition, HCHANGE port, CLUSPORT_POSITION *ret)
{
    assert_int_equal(ret->cbSize, sizeof(*ret));
    ret->ullRevision = reader.port_revision;
    return reader.position_error;
}

WRAP(DWORD, ClusportClaimReader, HCLUSTER cluster, LPCWSTR name, ULONGLONG since, ULONGLONG *ret)
{
    NOTE("claim %ls %u, ", name, (unsigned)since);
    if (*reader.claim_results != ERROR_SUCCESS)
        return *reader.claim_results++;
    *ret = reader.saved;
    return ERROR_SUCCESS;
}

WRAP(DWORD, ClusportSaveReader, HCLUSTER cluster, LPCWSTR name, ULONGLONG revision)
{
    NOTE("save %ls %u, ", name, (unsigned)revision);
    return reader.save_error;
}

static void a_claim_waits_for_the_other_holder_and_for_a_leader(void **state)
{
    static const DWORD results[] = {ERROR_SHARING_VIOLATION,
                                    RPC_S_SERVER_UNAVAILABLE,
                                    ERROR_CLUSTER_NODE_NOT_READY,
                                    RPC_S_CALL_FAILED,
                                    ERROR_SUCCESS,
                                    ERROR_ACCESS_DENIED};
    struct position p = {.fd = -1, .reader = "r", .is_lost = true};
    CLUSPORT_OPTIONS port = {0};
    now_ms = 0;
    reader.saved = 40;
    reader.claim_results = results;
    assert_int_equal(position_claim(&cli, &p, &port), EXIT_DONE);
    assert_cluster_calls("claim r 50, sleep 500, claim r 50, sleep 500, claim r 50, sleep 500, "
                         "claim r 50, sleep 500, claim r 50, ");
    assert_true(port.fSince && port.ullSince == 40 && !p.is_lost);
    reader.port_revision = 40;
    assert_int_equal(position_save(&cli, &p, NULL), EXIT_DONE);
    reader.claim_results++;
    assert_int_equal(position_claim(&cli, &p, &port), EXIT_ERROR);
    assert_cluster_calls(
        "claim r 40, error 5 at 0: cannot claim the name 'r' of --once-per-cluster\n");
    reader.revision_error = 6;
    port.fSince = FALSE;
    assert_int_equal(position_claim(&cli, &p, &port), EXIT_ERROR);
    assert_cluster_calls("error 6 at 0: cannot claim the name 'r' of --once-per-cluster\n");
}

static void each_position_is_saved_once(void **state)
{
    static const DWORD results[] = {ERROR_SHARING_VIOLATION, ERROR_SUCCESS};
    struct position p = {.fd = -1, .reader = "r", .at.ullRevision = 40};
    reader.saved = reader.port_revision = 41;
    for (int i = 0; i < 2; i++)
        assert_int_equal(position_save(&cli, &p, NULL), EXIT_DONE);
    assert_cluster_calls("save r 41, ");
    reader.claim_results = results;
    assert_true(!position_owns(&cli, &p, 42) && p.is_lost);
    assert_true(!position_owns(&cli, &p, 41) && !p.is_lost);
    assert_true(position_owns(&cli, &p, 42));
    assert_true(position_owns(&cli, &p, 0)); /* an event of the port itself */
    assert_cluster_calls("claim r 41, claim r 41, claim r 41, claim r 41, ");
    reader.port_revision = 42;
    reader.position_error = ERROR_INVALID_STATE;
    assert_int_equal(position_save(&cli, &p, NULL), EXIT_DONE);
    assert_false(p.is_lost);
    reader.position_error = ERROR_SUCCESS;
    reader.save_error = ERROR_SHARING_VIOLATION;
    assert_int_equal(position_save(&cli, &p, NULL), EXIT_ERROR);
    assert_true(p.is_lost);
    assert_cluster_calls("save r 42, ");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_drain_reports_only_news_and_not_too_often),
        cmocka_unit_test(a_claim_waits_for_the_other_holder_and_for_a_leader),
        cmocka_unit_test(each_position_is_saved_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
