/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

/* Checks what scenarios/ does not show of the starts of the service, of the machine and of groups. */

static void a_probe_that_times_out_is_not_repeated(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    failover_restart(f, SAME_BOOT);
    finish(f, "P", OPERATION_PROBE, AGENT_TIMED_OUT);
    assert_int_equal(resource_state(f, "P"), RESOURCE_FAILED);
}

static void an_answer_for_the_last_service_does_not_count(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    forget_log(f);
    uint64_t old_operation = f->manager->pending[f->manager->pending_count - 1].id;
    failover_restart(f, SAME_BOOT);
    answer_id(f, ACTION_OPERATION, old_operation, 0);
    expect_nothing(f);
    assert_true(is_pending(f, "D", OPERATION_PROBE));
}

static void what_goes_down_during_a_restart_comes_back_with_its_provider(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "P"), 0);
    assert_int_equal(resource_state(f, "D"), RESOURCE_OFFLINE_PENDING);
    failover_restart(f, SAME_BOOT);
    finish(f, "D", OPERATION_PROBE, 7);
    finish(f, "P", OPERATION_PROBE, 7);
    fire_next(f);
    finish_all(f);
    assert_int_equal(group_state(f, "G"), GROUP_ONLINE);
}

static void what_waits_for_a_dependents_probe_is_woken_by_it(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "D"), 0);
    finish_all(f);
    failover_restart(f, SAME_BOOT);
    finish(f, "P", OPERATION_PROBE, 7);
    finish(f, "P", OPERATION_PROBE, 7);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish(f, "D", OPERATION_PROBE, 7);
    assert_true(is_pending(f, "P", OPERATION_STOP));
    finish_all(f);
    assert_int_equal(group_state(f, "G"), GROUP_ONLINE);
}

/* M runs, though the disk below it does not: it stops, and D does not start on it meanwhile. */
static void nothing_starts_on_what_has_to_stop(void **state)
{
    struct fixture *f = *state;
    create_chain(f);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    failover_restart(f, SAME_BOOT);
    finish(f, "P", OPERATION_PROBE, 7);
    finish(f, "D", OPERATION_PROBE, 7);
    finish(f, "M", OPERATION_PROBE, 0);
    assert_false(is_pending(f, "D", OPERATION_START));
    finish(f, "M", OPERATION_STOP, 0);
    finish_all(f);
    assert_int_equal(resource_state(f, "D"), RESOURCE_ONLINE);
}

static void add_group(struct fixture *f, const char *group, uint32_t priority, const char *resource)
{
    assert_int_equal(create_group(f, group), 0);
    assert_int_equal(create_resource(f, group, resource), 0);
    assert_int_equal(set_dword(f, OBJECT_GROUP, group, "Priority", priority), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, group), ERR_IO_PENDING);
    finish_all(f);
}

static void after_a_boot_groups_start_by_priority(void **state)
{
    struct fixture *f = *state;
    add_group(f, "None", 0, "N");
    add_group(f, "Low", 1000, "L");
    add_group(f, "Medium", 2000, "M");
    add_group(f, "High", 3000, "H");
    assert_int_equal(create_resource(f, "Low", "L2"), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "Low"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(request2(f, COMMAND_ADD_START_ORDER, "High", "Low"), 0);
    forget_log(f);
    failover_restart(f, "boot-1");
    finish(f, "N", OPERATION_STOP, 0); /* systemd may have started it */
    assert_int_equal(resource_state(f, "N"), RESOURCE_OFFLINE);
    finish(f, "L", OPERATION_PROBE, 7);
    assert_false(is_pending(f, "L", OPERATION_START));
    finish(f, "H", OPERATION_PROBE, 7);
    finish(f, "L2", OPERATION_PROBE, 7);
    finish(f, "M", OPERATION_PROBE, 7);
    assert_false(is_pending(f, "L", OPERATION_START));
    /* The high one waits for the low one, which waits for the others. */
    finish(f, "M", OPERATION_START, 1);
    assert_true(is_pending(f, "L", OPERATION_START));
    assert_true(is_pending(f, "L2", OPERATION_START));
    assert_false(is_pending(f, "H", OPERATION_START));
    finish_all(f);
    assert_int_equal(group_state(f, "High"), GROUP_ONLINE);
    failover_restart(f, SAME_BOOT);
    finish_all(f);
    assert_int_equal(resource_state(f, "N"), RESOURCE_OFFLINE);
}

/* The groups went online in another order than they are listed, 10 seconds after each other. */
static void a_set_is_ready_when_enough_were_online_for_its_delay(void **state)
{
    static const char *const names[] = {"A", "B", "C"}, *const resources[] = {"a", "b", "c"};
    static const struct {
        uint32_t count, wait_s;
    } cases[] = {{1, 5}, {2, 15}, {3, 25}};
    const struct model_command change = {.kind = COMMAND_SET_GROUP_SET, .object_id = "set"};
    struct fixture *f = *state;
    STEP(f, 0, CREATE_GROUP_SET, .new_id = "set", .name = "Set");
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        assert_int_equal(create_group(f, names[i]), 0);
        assert_int_equal(create_resource(f, names[i], resources[i]), 0);
        assert_int_equal(request2(f, COMMAND_JOIN_GROUP_SET, names[i], "set"), 0);
    }
    assert_int_equal(create_group(f, "Last"), 0);
    assert_int_equal(create_resource(f, "Last", "L"), 0);
    assert_int_equal(request2(f, COMMAND_ADD_START_ORDER, "Last", "set"), 0);
    for (size_t i = ARRAY_SIZE(names); i-- > 0; f->now_ns += 10000 * MS) {
        assert_int_equal(request(f, COMMAND_ONLINE_GROUP, names[i]), ERR_IO_PENDING);
        finish_all(f);
    }
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        const struct property list[] = {DWORD_PROPERTY("StartupCount", cases[i].count),
                                        DWORD_PROPERTY("StartupDelay", 35)};
        assert_int_equal(step_with_list(f, change, list, ARRAY_SIZE(list)), 0);
        assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "Last"), ERR_IO_PENDING);
        assert_false(is_pending(f, "L", OPERATION_START));
        const struct pending *last = &f->manager->pending[f->manager->pending_count - 1];
        assert_int_equal(last->begun, f->steps);
        assert_int_equal(last->delay_ms, cases[i].wait_s * 1000);
        assert_int_equal(request(f, COMMAND_OFFLINE_GROUP, "Last"), 0);
    }
}

static void a_person_need_not_wait_for_higher_priorities(void **state)
{
    struct fixture *f = *state;
    add_group(f, "Low", 1000, "L");
    add_group(f, "High", 3000, "H");
    assert_int_equal(create_group(f, "Other"), 0);
    assert_int_equal(create_resource(f, "Other", "O"), 0);
    assert_int_equal(set_dword(f, OBJECT_GROUP, "Other", "Priority", 1000), 0);
    failover_restart(f, "boot-1");
    finish(f, "L", OPERATION_PROBE, 7);
    finish(f, "H", OPERATION_PROBE, 7);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "Other"), ERR_IO_PENDING);
    assert_true(is_pending(f, "O", OPERATION_START));
    assert_false(is_pending(f, "L", OPERATION_START));
}

/* No probe is needed then, so the resources could start before the priorities are known. */
static void priorities_count_after_an_orderly_shutdown(void **state)
{
    struct fixture *f = *state;
    add_group(f, "Low", 1000, "L");
    add_group(f, "High", 3000, "H");
    shut_down(f);
    finish_all(f);
    failover_restart(f, "boot-1");
    assert_false(is_pending(f, "L", OPERATION_START));
    finish(f, "H", OPERATION_START, 0);
    assert_true(is_pending(f, "L", OPERATION_START));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FAILOVER_TEST(a_probe_that_times_out_is_not_repeated),
        FAILOVER_TEST(an_answer_for_the_last_service_does_not_count),
        FAILOVER_TEST(what_goes_down_during_a_restart_comes_back_with_its_provider),
        FAILOVER_TEST(what_waits_for_a_dependents_probe_is_woken_by_it),
        FAILOVER_TEST(nothing_starts_on_what_has_to_stop),
        FAILOVER_TEST(after_a_boot_groups_start_by_priority),
        FAILOVER_TEST(a_person_need_not_wait_for_higher_priorities),
        FAILOVER_TEST(priorities_count_after_an_orderly_shutdown),
        FAILOVER_TEST(a_set_is_ready_when_enough_were_online_for_its_delay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
