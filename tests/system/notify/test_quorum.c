/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <sys/stat.h>

#include "support/events.h"
#include "support/threads.h"

/* A node of a Pacemaker cluster loses and regains quorum: its programs learn it at once, though nothing
 * is written to the history. */

static int reports; /* of the adapter: see pacemaker_node */
static char folder[] = "/tmp/clusport-quorum-XXXXXX", pipe_path[64], requests_path[64];

static void report(const char *line)
{
    assert_int_equal(write(reports, line, strlen(line)), (ssize_t)strlen(line));
}

#define LOST "{\"report\": \"quorum\", \"quorate\": false}\n"
#define REGAINED "{\"report\": \"quorum\", \"quorate\": true}\n"
#define GROUP(name)                                                                                \
    "{\"report\": \"state\", \"groups\": [{\"id\": \"" name "\", \"name\": \"" name                \
    "\", \"state\": \"Offline\"}]}\n"

/* Expects an event and polls for it: a wake-up would give the service time to do more first. */
static void poll_own(HCHANGE port, const char *kind)
{
    CLUSPORT_NOTIFICATION *n;
    DWORD r;
    const int64_t end_ms =
        clock_now_ms(CLOCK_MONOTONIC) + EVENT_WAIT_MS; /* WAIT_WHILE() would yield */
    while ((r = ClusportGetNotification(port, 0, &n)) == WAIT_TIMEOUT)
        assert_true(clock_now_ms(CLOCK_MONOTONIC) < end_ms);
    assert_ok(r);
    assert_string_equal(n->pszKind, kind);
    ClusportFreeNotification(n);
}

static bool has_quorum(void)
{
    BOOL quorate = -1;
    assert_ok(ClusportGetQuorum(cluster, &quorate));
    assert_true(quorate == TRUE || quorate == FALSE);
    return quorate;
}

static void every_port_learns_it(void **state)
{
    HCHANGE v1 = watch(CLUSTER_CHANGE_QUORUM_STATE, 7);
    HCHANGE v2 = watch_v2(ALL(QUORUM));
    HCHANGE own = watch_kinds(NULL, NULL, NULL), other = watch_kinds("group.*", NULL, NULL);
    assert_true(has_quorum());
    report(LOST);
    expect_event(v1, CLUSTER_CHANGE_QUORUM_STATE, 7, L"prod");
    expect_v2(v2, QUORUM, QUORUM_STATE, L"", NULL, L"prod", NULL);
    expect_kind(own, "port.quorum-lost", NULL);
    assert_false(has_quorum());

    HCHANGE late = watch(CLUSTER_CHANGE_QUORUM_STATE | CLUSTER_CHANGE_GROUP_ADDED, 8);
    expect_event(late, CLUSTER_CHANGE_QUORUM_STATE, 8, L"prod");
    report(REGAINED);
    expect_event(late, CLUSTER_CHANGE_QUORUM_STATE, 8, L"prod");
    expect_kind(own, "port.quorum-regained", NULL);
    assert_true(has_quorum());
    expect_event(v1, CLUSTER_CHANGE_QUORUM_STATE, 7, L"prod");
    expect_nothing(v1);

    report(GROUP("marker"));
    expect_kind(other, "group.added", NULL);
}

/* A loss of quorum that has ended before the program looked contradicts nothing that it sees. */
static void what_is_over_is_not_delivered(void **state)
{
    HCHANGE port = watch_kinds("quorum.state,group.added", NULL, NULL),
            other = watch_kinds("group.added", NULL, NULL);
    for (int i = 0; i < 20; i++) {
        char lines[512];
        snprintf(lines, sizeof(lines), LOST REGAINED GROUP("after%d"), i, i);
        report(lines);
        poll_own(other, "group.added");
        expect_kind(port, "group.added", NULL);
    }
    report(LOST REGAINED LOST GROUP("again"));
    expect_kind(other, "group.added", NULL);
    expect_kind(port, "port.quorum-lost", NULL);
    expect_kind(port, "group.added", NULL);
    report(REGAINED);
    expect_kind(port, "port.quorum-regained", NULL);
}

/* Reads have failed meanwhile, even if the program did not look at its port. */
static void reconnect_comes_when_the_node_answers_again(void **state)
{
    HCHANGE v1 = watch(CLUSTER_CHANGE_CLUSTER_RECONNECT, 7), unread = watch_v2(ALL(CLUSTER));
    HCHANGE own = watch_kinds("quorum.state", NULL, NULL);
    report(LOST);
    expect_kind(own, "port.quorum-lost", NULL);
    expect_nothing(v1);
    HCHANGE late = watch(CLUSTER_CHANGE_CLUSTER_RECONNECT, 8);
    report(REGAINED);
    expect_event(v1, CLUSTER_CHANGE_CLUSTER_RECONNECT, 7, L"prod");
    assert_true(has_quorum());
    expect_nothing(v1);
    expect_event(late, CLUSTER_CHANGE_CLUSTER_RECONNECT, 8, L"prod");
    expect_v2(unread, CLUSTER, CLUSTER_RECONNECT, L"", NULL, L"prod", NULL);
    expect_nothing(watch(CLUSTER_CHANGE_CLUSTER_RECONNECT, 9));
}

static void a_port_is_stale_without_quorum(void **state)
{
    HCHANGE port = watch_kinds("group.added,port.*", NULL, NULL);
    HCHANGE witness = watch_kinds("quorum.state", NULL, NULL);
    expect_kind(port, "port.current", NULL);
    report(GROUP("unread") LOST);
    expect_kind(witness, "port.quorum-lost", NULL);
    assert_wide_equal(expect_kind(port, "port.stale", NULL)->NewValue.pData, L"no-quorum");
    expect_kind(port, "group.added", L"unread");
    expect_no_notification(port);

    HCHANGE late = watch_kinds("cluster.*,port.*", NULL, &(CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    assert_wide_equal(expect_kind(late, "port.stale", NULL)->NewValue.pData, L"no-quorum");
    assert_true(next_notification(late)->fInitial);
    expect_no_notification(late);
    report(REGAINED);
    expect_kind(port, "port.current", NULL);
    expect_kind(late, "port.current", NULL);
}

static void a_snapshot_waits_for_quorum(void **state)
{
    HCHANGE witness = watch_kinds("quorum.state,group.added", NULL, NULL);
    report(LOST);
    expect_kind(witness, "port.quorum-lost", NULL);
    HCHANGE port =
        watch_kinds("group.added,quorum.state", NULL, &(CLUSPORT_OPTIONS){.fSnapshot = TRUE});
    HCHANGE display = watch_kinds("group.added", NULL,
                                  &(CLUSPORT_OPTIONS){.fSnapshot = CLUSPORT_SNAPSHOT_LAST_KNOWN});
    assert_true(next_notification(display)->fInitial);
    const CLUSPORT_SELECTION group = {sizeof(group), .ppszGroups = (const char *[]){"mean*", NULL}};
    const CLUSPORT_FILTER filter = {sizeof(filter), "group.owner-node", .pSelection = &group};
    const CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSnapshot = TRUE};
    HCHANGE values;
    assert_ok(ClusportCreatePort(cluster, &filter, 1, &options, &values));
    close_after_test(values);
    report(GROUP("meanwhile"));
    expect_kind(witness, "group.added", L"meanwhile");
    expect_no_notification(port);
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    assert_int_equal(ClusportGetPosition(port, &position), ERROR_IO_PENDING);

    int fd;
    assert_ok(ClusportGetFd(port, &fd));
    assert_false(is_readable(fd, 0));
    report(REGAINED);
    assert_true(is_readable(fd, EVENT_WAIT_MS));
    assert_true(expect_kind(values, "group.owner-node", L"meanwhile")->fInitial);
    report(GROUP("afterwards"));
    const CLUSPORT_NOTIFICATION *n;
    unsigned found = 0;
    while ((n = next_notification(port))->fInitial)
        found += lstrcmpi(n->pszName, L"meanwhile") == 0;
    assert_int_equal(found, 1);
    assert_wide_equal(n->pszName, L"afterwards");
    expect_no_notification(values);
}

#define NODE(id, state) "{\"id\": \"" id "\", \"name\": \"node" id "\", \"state\": \"" state "\"}"

/* An open brings along the answer to the question that the previous handle was asked. */
static void no_earlier_answer_counts_without_quorum(void **state)
{
    HCHANGE port = watch(CLUSTER_CHANGE_QUORUM_STATE, 0);
    for (int i = 0; i < 10; i++) { /* the answer counts for 10 ms, which may pass anyway */
        assert_int_equal(GetClusterNodeState(OpenClusterNode(cluster, L"node1")), ClusterNodeUp);
        HNODE node = OpenClusterNode(cluster, L"node1");
        report(LOST);
        expect_event(port, CLUSTER_CHANGE_QUORUM_STATE, 0, L"prod");
        assert_int_equal(GetClusterNodeState(node), ClusterNodeStateUnknown);
        assert_int_equal(GetLastError(), ERROR_CLUSTER_NODE_NOT_READY);
        report(REGAINED);
        expect_event(port, CLUSTER_CHANGE_QUORUM_STATE, 0, L"prod");
    }
}

static void expect_vote(DWORD code, LPCWSTR node, DWORD wanted)
{
    DWORD lost = 7;
    assert_ok(
        control(cluster, code, (void *)node, size_of_string(node), &lost, sizeof(lost), NULL));
    assert_int_equal(lost, wanted);
}

/* Three of four nodes are up. Two of four are too few, and two of the three that are left after an eviction are enough. */
static void the_loss_of_a_voter_is_foretold(void **state)
{
    HCHANGE port = watch_kinds("node.added", NULL, NULL);
    report("{\"report\": \"state\", \"nodes\": [" NODE("2", "Up") ", " NODE("3", "Up") ", " NODE(
        "4", "Down") "]}\n");
    for (int i = 0; i < 3; i++)
        expect_kind(port, "node.added", NULL);
    expect_vote(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, L"2", CLUSTER_QUORUM_LOST);
    expect_vote(CLUSCTL_CLUSTER_CHECK_VOTER_EVICT, L"2", CLUSTER_QUORUM_MAINTAINED);
    expect_vote(CLUSCTL_CLUSTER_CHECK_VOTER_DOWN, L"4", CLUSTER_QUORUM_MAINTAINED);
}

/* A service that was started again has the word of Corosync again. */
static void a_restart_keeps_nothing_wrong(void **state)
{
    HCHANGE port = watch_kinds("quorum.state", NULL, NULL);
    report(LOST);
    expect_kind(port, "port.quorum-lost", NULL);
    service_restart(service);
    expect_kind(port, "port.quorum-regained", NULL);
}

/* The busy program's port finds the return of quorum only after the loss of the service. */
static void quorum_of_a_lost_service_is_no_reconnect(void **state)
{
    HCHANGE witness = watch(CLUSTER_CHANGE_CLUSTER_STATE, 8);
    HCHANGE busy = watch(CLUSTER_CHANGE_CLUSTER_RECONNECT | CLUSTER_CHANGE_CLUSTER_STATE, 7);
    HCHANGE own = watch_kinds("quorum.state", NULL, NULL);
    report(LOST);
    expect_kind(own, "port.quorum-lost", NULL);
    report(REGAINED);
    expect_kind(own, "port.quorum-regained", NULL);
    service_kill(service);
    /* The library tells the newest port first, and so the busy one before this one. */
    expect_event(witness, CLUSTER_CHANGE_CLUSTER_STATE, 8, L"prod");
    expect_event(busy, CLUSTER_CHANGE_CLUSTER_STATE, 7, L"prod");
    expect_nothing(busy);
    service_again(service);
    expect_event(busy, CLUSTER_CHANGE_CLUSTER_RECONNECT, 7, L"prod");
}

static int setup(void **state)
{
    static char variable[96], second[96];
    static const char *const variables[] = {variable, second, NULL};
    if (!mkdtemp(folder))
        return -1;
    snprintf(pipe_path, sizeof(pipe_path), "%s/reports", folder);
    snprintf(variable, sizeof(variable), "TEST_REPORTS=%s", pipe_path);
    snprintf(requests_path, sizeof(requests_path), "%s/requests", folder);
    snprintf(second, sizeof(second), "TEST_REQUESTS=%s", requests_path);
    if (mkfifo(pipe_path, 0600) < 0)
        return -1;
    reports = open(pipe_path, O_RDWR | O_CLOEXEC);
    if (reports < 0)
        return -1;
    service_environment(variables);
    cluster_start((const char *[]){"--engine", "pacemaker", "--adapter",
                                   source_path("tests/support/single_node_adapter"), "--corosync",
                                   built_path("tests/support/lone-group.so"), NULL});
    return 0;
}

static int teardown(void **state)
{
    cluster_stop();
    close(reports);
    unlink(pipe_path);
    unlink(requests_path);
    return rmdir(folder);
}

/* ---- calls that need a second node ---- */

/* Checks that Pacemaker got a request with this text, or got none. */
static void expect_request(const char *part, bool has_come)
{
    char all[4096] = "";
    FILE *file = fopen(requests_path, "a+e");

    assert_true(fread(all, 1, sizeof(all) - 1, file) < sizeof(all) - 1);
    fclose(file);
    if ((strstr(all, part) != NULL) != has_come)
        fail_msg("%s %s in: %s", part, has_come ? "is not" : "is", all);
}

static void expect_cluster_state(LPCWSTR node, DWORD expected)
{
    DWORD state = 99;

    assert_ok(GetNodeClusterState(node, &state));
    assert_int_equal(state, expected);
}

static void test_calls_about_other_nodes(void **state)
{
    HCHANGE port = watch_kinds("group.added", NULL, NULL);
    HRESULT cleanup = -1;

    report(
        "{\"report\": \"state\", \"nodes\": [{\"id\": \"21\", \"name\": \"up\", \"state\": \"Up\"},"
        "{\"id\": \"22\", \"name\": \"paused\", \"state\": \"Paused\"}, {\"id\": \"23\", \"name\": "
        "\"down\", \"state\": \"Down\"}],"
        "\"groups\": [{\"id\": \"web\", \"name\": \"web\", \"state\": \"Offline\", \"owner\": "
        "\"1\", \"kind\": \"clusport\"}]}\n");
    expect_kind(port, "group.added", NULL);
    assert_true(CloseClusterNotifyPort(port));
    expect_cluster_state(L"up", ClusterStateRunning);
    expect_cluster_state(L"paused", ClusterStateRunning);
    expect_cluster_state(L"down", ClusterStateNotRunning);

    HNODE own = OpenClusterNode(cluster, L"node1"), up = OpenClusterNodeById(cluster, 21),
          down = OpenClusterNode(cluster, L"down");
    HGROUP group = OpenClusterGroup(cluster, L"web");
    OnlineClusterGroup(group, own);
    expect_request("\"move\"", false);
    OnlineClusterGroup(group, up);
    expect_request("\"group\":\"web\",\"node\":\"21\"", true);

    assert_ok(PauseClusterNodeEx(up, FALSE, 0, NULL));
    expect_request("\"drain\":true", false);
    PauseClusterNodeEx(up, TRUE, 0, NULL);
    expect_request("\"drain\":true", true);
    PauseClusterNodeEx(up, TRUE, 0, own);
    expect_request("\"to\":\"1\"", true);

    assert_int_equal(EvictClusterNodeEx(NULL, 0, &cleanup), ERROR_INVALID_HANDLE);
    assert_true(cleanup == -1);
    const DWORD error = EvictClusterNodeEx(down, 0, &cleanup);
    assert_int_equal((DWORD)cleanup, error ? 0x80070000 | ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP : 0);
    expect_request("\"evict\"", true);
    assert_ok(EvictClusterNode(down));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        CLUSTER_TEST(every_port_learns_it),
        CLUSTER_TEST(what_is_over_is_not_delivered),
        CLUSTER_TEST(reconnect_comes_when_the_node_answers_again),
        CLUSTER_TEST(a_port_is_stale_without_quorum),
        CLUSTER_TEST(a_snapshot_waits_for_quorum),
        CLUSTER_TEST(no_earlier_answer_counts_without_quorum),
        CLUSTER_TEST(the_loss_of_a_voter_is_foretold),
        CLUSTER_TEST(a_restart_keeps_nothing_wrong),
        CLUSTER_TEST(quorum_of_a_lost_service_is_no_reconnect),
        CLUSTER_TEST(test_calls_about_other_nodes),
    };
    return cmocka_run_group_tests_name("quorum", tests, setup, teardown);
}
