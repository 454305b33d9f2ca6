/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/macro.h"
#include "cli/watch/alert.h"
#include "support/test.h"

/* These tests check the variables that agents for Pacemaker's alerts get for events on a Pacemaker cluster. */

static const char *variable(const char *name)
{
    const char *value = getenv(name);
    return value ? value : "-";
}

/* Returns "rsc task node rc status" of the alert, or "" if there is none. */
static const char *alert_of(struct alert *a, const char *event)
{
    static char text[512];
    static const char *const names[] = {"CRM_alert_kind", "CRM_alert_rsc", "CRM_alert_task",
                                        "CRM_alert_node", "CRM_alert_rc",  "CRM_alert_status"};
    char *json = strdup(event);
    for (char *at = json; (at = strchr(at, '\'')); at++)
        *at = '"';
    json_t *j = json_loads(json, 0, NULL);
    assert_non_null(j);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        unsetenv(names[i]);
    alert_read_event(a, j);
    alert_set_variables(a, j);
    *text = '\0';
    if (getenv("CRM_alert_kind"))
        snprintf(text, sizeof(text), "%s %s %s %s %s", variable(names[1]), variable(names[2]),
                 variable(names[3]), variable(names[4]), variable(names[5]));
    json_decref(j);
    free(json);
    return text;
}

#define INSTANCE(kind, from, to)                                                                   \
    "{'kind':'" kind "','id':'1','name':'db@node1','old':'" from "','new':'" to "'"
#define STATE(from, to, more) INSTANCE("resource.state", from, to) ",'owner':'node1'" more "}"
#define ROLE(from, to) INSTANCE("resource.role", from, to) ",'owner':'node1'}"
#define NODE(from, to) "{'kind':'node.state','name':'node1','old':'" from "','new':'" to "'}"

static void each_operation_has_one_alert(void **)
{
    static const char *const cases[][2] = {
        {STATE("Offline", "OnlinePending", ""), ""},
        {STATE("OnlinePending", "Online", ""), "db start node1 0 0"},
        {STATE("Online", "OnlinePending", ""), ""}, /* it is promoted */
        {STATE("OnlinePending", "Online", ",'detail':'promoted'"), ""},
        {ROLE("Unpromoted", "Promoted"), "db promote node1 0 0"},
        {ROLE("Promoted", "Unpromoted"), "db demote node1 0 0"},
        {STATE("Online", "Online", ""), ""},
        {STATE("Online", "OfflinePending", ""), ""},
        {STATE("OfflinePending", "Offline", ""), "db stop node1 0 0"},
        {STATE("OnlinePending", "Online", ""), "db start node1 0 0"},
        /* Nothing stopped it: its node is lost. */
        {STATE("Online", "Offline", ",'actor':{'reason':'failover'}"), ""},
        {STATE("OnlinePending", "Online", ""), "db start node1 0 0"},
        {NODE("Up", "Down"), "- - node1 - -"},
        {STATE("Online", "Offline", ""), ""},
        {NODE("Down", "Up"), "- - node1 - -"},
        {STATE("OnlinePending", "Online", ""), "db start node1 0 0"},
        /* Its group is elsewhere by now. */
        {INSTANCE("resource.state", "Online", "Offline") ",'owner':'node2'}", "db stop node1 0 0"},
        {STATE("Offline", "Offline", ""), ""},
        {STATE("Failed", "Failed", ""), ""},
        {STATE("Online", "Failed", ""), "db monitor node1 1 4"},
        {STATE("OfflinePending", "Failed", ""), "db stop node1 1 4"},
        /* It ran before the watch began. */
        {STATE("OnlinePending", "Online", ",'detail':'promoted by hand'"), ""},
        {STATE("Online", "Failed", ",'actor':{'reason':'failover'}"), "db monitor node1 1 4"},
        {STATE("Failed", "Online", ",'detail':'start on node2 timed out'"), "db start node1 0 0"},
        {"{'kind':'resource.state','id':'2','name':'a@b','owner':'node2',"
         "'old':'Offline','new':'Online'}",
         "a@b start node2 0 0"},
        {"{'kind':'resource.state','id':'3','name':'a@b@node2','owner':'node2',"
         "'old':'Offline','new':'Online'}",
         "a@b start node2 0 0"},
        /* It has changed its node unseen, and then after the loss of that node. */
        {INSTANCE("resource.state", "Online", "Online") ",'owner':'node2'}",
         "db@node1 start node2 0 0"},
        {STATE("OnlinePending", "Online", ""), "db start node1 0 0"},
        /* Its stop was undone in time. */
        {"{'kind':'resource.state','id':'5','owner':'node2','old':'OfflinePending','new':'Online'}",
         ""},
        {"{'kind':'group.state','id':'4','name':'g','old':'Offline','new':'Online'}", ""},
        {"{'kind':'network.state','name':'node1','old':'Up','new':'Down'}", ""},
        {NODE("Up", "Paused"), ""},
        {ROLE("Promoted", "Unpromoted"), "db demote node1 0 0"},
        {NODE("Up", "Down"), "- - node1 - -"},
        {ROLE("Promoted", "Unpromoted"), ""},
    };
    struct alert a = {0};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const char *alert = alert_of(&a, cases[i][0]);
        if (strcmp(alert, cases[i][1]) != 0)
            fail_msg("step %zu, %s, gives '%s'", i, cases[i][0], alert);
    }
    alert_fini(&a);
}

static void failures_have_their_exit_code_and_node(void **)
{
    static const char *const cases[][2] = {
        {"monitor on node2 failed: not running (exit code 7)", "db monitor node2 7 4"},
        {"failed too often on node1; promote on node3 failed: no peer (exit code 1)",
         "db promote node3 1 4"},
        {"start on node2 timed out", "db start node2 1 2"},
        {"Online gave exit code 5: no such program", "db start node1 5 4"},
        {"it did not start: the application ended with exit code 0", "db start node1 7 4"},
        {"monitor on node2 failed: the application ended with exit code 0", "db monitor node2 7 4"},
        {"", "db start node1 1 4"},
        {"stop on node2 failed", "db stop node2 1 4"},
        {"demote on node2 failed", "db demote node2 1 4"},
        {"asyncmon on node2 failed", "db monitor node2 1 4"},
        {"migrate_to on node2 timed out", "db migrate_to node2 1 2"},
        {"migrate_from on node2 failed", "db migrate_from node2 1 4"},
        {"stop on node2 is pending", "db start node1 1 4"},
        {"stop on node2 failed; monitor on node3 timed out", "db stop node2 1 4"},
        {"cannot run on node3: no disk; stop on node2 failed: a: b (exit code 5)",
         "db stop node2 5 4"},
        {"waits for a node: failed too often on node2; node3 is down; monitor on node2 timed out",
         "db monitor node2 1 2"},
        {"start on node2 failed: exit code 3: no port", "db start node2 3 4"},
        {"it did not start: it was not ready within PendingTimeout: CheckCommand failed with exit "
         "code 4: no answer",
         "db start node1 4 4"},
        /* The application's output decides nothing. */
        {"it did not start: it ended with exit code 3: stop on db7 timed out",
         "db start node1 3 4"},
        {"it did not start: it ended with exit code 3: a; stop on db7 failed (exit code 9)",
         "db start node1 3 4"},
        {"it did not start: it ended by signal 9: a child ended with exit code 3",
         "db start node1 1 4"},
        {"monitor on node2 failed: it ended by signal 9: a child is gone (exit code 3)",
         "db monitor node2 7 4"},
        {"monitor on node2 failed: it ended by signal 9 (exit code 7)", "db monitor node2 7 4"},
        {"it did not start: start did not finish within 9 ms; last output: retry (exit code 3)",
         "db start node1 1 4"},
        {"its check has failed: CheckCommand did not finish within 9 ms: retry (exit code 3)",
         "db start node1 1 4"},
        {"it did not start: its program exited immediately: bad (exit code 3)",
         "db start node1 1 4"},
        {"start on node2 timed out: a child ended with exit code 3", "db start node2 1 2"},
        {"start on node2 failed: retry after exit code 3 (exit code 5)", "db start node2 5 4"},
    };
    struct alert a = {0};
    char event[512];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        snprintf(event, sizeof(event), STATE("OnlinePending", "Failed", ",'detail':'%s'"),
                 cases[i][0]);
        assert_string_equal(alert_of(&a, event), cases[i][1]);
        assert_string_equal(getenv("CRM_alert_desc"), cases[i][0]);
    }
    alert_fini(&a);
}

static void times_are_local(void **)
{
    struct alert a = {0};
    setenv("TZ", "Europe/Berlin", 1);
    tzset();
    unsetenv("CRM_alert_timestamp_epoch");
    alert_of(&a, "{'kind':'node.state','name':'n','new':'Up','time':null}");
    assert_string_equal(variable("CRM_alert_timestamp_epoch"), "-");
    alert_of(&a,
             "{'kind':'node.state','name':'n','new':'Up','time':'2026-12-23T14:00:01.123456789Z'}");
    assert_string_equal(variable("CRM_alert_timestamp_epoch"), "1798034401");
    assert_string_equal(variable("CRM_alert_timestamp"), "15:00:01.123456");
    alert_fini(&a);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_operation_has_one_alert),
        cmocka_unit_test(failures_have_their_exit_code_and_node),
        cmocka_unit_test(times_are_local),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
