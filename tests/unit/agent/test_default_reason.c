/* SPDX-License-Identifier: MIT */
#include "agent/default_reason.h"
#include "base/macro.h"
#include "support/test.h"

/* Checks the reasons for agents that fail without a message, also those from the table of stock agents. */

static void test_what_stock_agents_miss(void **)
{
    static const char *const cases[][3] = {
        {"heartbeat:Filesystem", "directory", "X is not mounted"},
        {"pacemaker:Dummy", "state", "X is gone"}};
    static const char *const meanings[] = {
        "0 and no reason", "1: the agent reported an unspecified error", "2: a parameter is wrong",
        "3: the agent does not support this operation", "4: the agent has insufficient privileges"};
    char reason[OUTPUT_LINE_SIZE];
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        struct operation o = {.name = "monitor", .spec = (char *)cases[i][0]};
        parameters_add(&o.parameters, cases[i][1], "X");
        default_reason_explain(&o, AGENT_NOT_RUNNING, reason);
        assert_string_equal(reason, cases[i][2]);
        parameters_fini(&o.parameters);
    }
    for (size_t i = 0; i < ARRAY_SIZE(meanings); i++) {
        default_reason_explain(&(struct operation){.name = "stop", .spec = "a:b"}, (int)i, reason);
        assert_string_equal(reason + strlen("stop gave exit code "), meanings[i]);
    }
}

static void test_reasons_of_silent_agents(void **)
{
    struct operation o = {.name = "monitor", .spec = "heartbeat:IPaddr2"};
    char reason[OUTPUT_LINE_SIZE];
    default_reason_explain(&o, AGENT_NOT_RUNNING, reason);
    assert_string_equal(reason,
                        "monitor gave exit code 7: the agent reports that it is not running");
    default_reason_explain(&o, 8, reason);
    assert_string_equal(reason, "monitor gave exit code 8 and no reason");
    snprintf(reason, sizeof(reason), "[findif] failed");
    default_reason_from_log(&o, "x ERROR: first\nx ERROR: Unable to find nic\nmore", reason);
    assert_string_equal(reason, "Unable to find nic");
    parameters_add(&o.parameters, "ip", "192.0.2.1");
    default_reason_explain(&o, AGENT_NOT_RUNNING, reason);
    assert_string_equal(reason, "this machine does not have the address 192.0.2.1");
    default_reason_explain(&o, AGENT_ARGUMENTS, reason);
    assert_string_equal(reason, "monitor gave exit code 2: a parameter is wrong");
    o.parameters.items[0].secret = true;
    default_reason_explain(&o, AGENT_NOT_RUNNING, reason);
    assert_null(strstr(reason, "192.0.2.1"));
    static const char *const cases[][3] = {
        {"[findif] failed", " ERROR: Unable to find nic",
         "no interface of this machine has a network for 192.0.2.1"},
        {"[findif] failed", " ERROR: other", "other"},
        {"[findif] failed", "nothing", "[findif] failed"},
        {"a[1] failed", " ERROR: other", "a[1] failed"},
        {"[a] has failed", " ERROR: other", "[a] has failed"}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        snprintf(reason, sizeof(reason), "%s", cases[i][0]);
        default_reason_from_log(&o, cases[i][1], reason);
        assert_string_equal(reason, cases[i][2]);
    }
    parameters_fini(&o.parameters);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_what_stock_agents_miss),
        cmocka_unit_test(test_reasons_of_silent_agents),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
