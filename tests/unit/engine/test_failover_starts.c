/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

/* Checks what the failover manager does when the service or the machine starts, and the order in which groups start. */

static void what_runs_stays_online_over_a_restart(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    failover_restart(&f, SAME_BOOT);
    assert_false(model_resource(f.m, "P")->verified);
    finish(&f, "D", OPERATION_PROBE, 0);
    assert_false(model_resource(f.m, "P")->verified);
    finish(&f, "P", OPERATION_PROBE, 0);
    assert_true(model_resource(f.m, "P")->verified);
    expect_nothing(&f);
    assert_int_equal(pending_timers(&f), 4);
    assert_int_equal(f.manager->pending_count, 4);
    failover_fini(&f);
}

static void one_failed_check_after_a_restart_is_no_failure(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 1);
    assert_false(model_resource(f.m, "P")->verified);
    finish(&f, "P", OPERATION_PROBE, 0);
    assert_true(model_resource(f.m, "P")->verified);
    expect_nothing(&f);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, AGENT_TIMED_OUT);
    assert_int_equal(resource_state(&f, "P"), RESOURCE_FAILED);
    failover_fini(&f);
}

static void a_failed_check_after_a_restart_is_a_failure(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_PROBE, 7);
    EXPECT(&f, "resource.state P Online>Failed failure", "group.state G Online>Failed failure",
           "resource.state D Online>OfflinePending dependency");
    finish_all(&f);
    fire_next(&f);
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "P", "RestartAction", RESTART_NOT), 0);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_PROBE, 7);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "P"), RESOURCE_FAILED);
    assert_int_equal(pending_timers(&f), 0);
    failover_fini(&f);
}

static void pending_ones_are_taken_up_after_a_restart(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    forget_log(&f);
    uint64_t old_operation = f.manager->pending[f.manager->pending_count - 1].id;
    failover_restart(&f, SAME_BOOT);
    answer_id(&f, ACTION_OPERATION, old_operation, 0);
    expect_nothing(&f);
    finish(&f, "P", OPERATION_PROBE, 0);
    finish(&f, "D", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_STOP, 0);
    EXPECT(&f, "resource.state D OfflinePending>Offline engine",
           "resource.state P OfflinePending>Offline engine",
           "group.state G Pending>Offline engine");
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    forget_log(&f);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "D", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_PROBE, 0);
    finish(&f, "D", OPERATION_START, 0);
    EXPECT(&f, "resource.state P OnlinePending>Online engine",
           "resource.state D OnlinePending>Online engine", "group.state G Pending>Online engine");
    failover_fini(&f);
}

static void what_runs_without_its_provider_is_stopped_first(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    failover_restart(&f, SAME_BOOT);
    forget_log(&f);
    finish(&f, "D", OPERATION_PROBE, 0);
    finish(&f, "P", OPERATION_PROBE, 7);
    EXPECT(&f, "resource.state D OnlinePending>Online engine",
           "resource.state D Online>OfflinePending dependency");
    assert_false(is_pending(&f, "P", OPERATION_START));
    finish(&f, "D", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_START, 0);
    finish(&f, "D", OPERATION_START, 0);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    failover_fini(&f);
}

static void a_restart_that_was_due_is_not_forgotten(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "P"), RESOURCE_FAILED);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 7);
    fire_next(&f);
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    failover_fini(&f);
}

static void what_goes_down_during_a_restart_comes_back_with_its_provider(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE_PENDING);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "D", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_PROBE, 7);
    fire_next(&f);
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    failover_fini(&f);
}

static void what_waits_for_a_dependents_probe_is_woken_by_it(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "D"), 0);
    finish_all(&f);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 7);
    finish(&f, "P", OPERATION_PROBE, 7);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "D", OPERATION_PROBE, 7);
    assert_true(is_pending(&f, "P", OPERATION_STOP));
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    failover_fini(&f);
}

/* M runs, though the disk below it does not: it stops, and D does not start on it meanwhile. */
static void nothing_starts_on_what_has_to_stop(void **state)
{
    (void)state;
    struct fixture f;
    failover_start(&f);
    assert_int_equal(create_group(&f, "G"), 0);
    assert_int_equal(create_resource(&f, "G", "P"), 0);
    assert_int_equal(create_resource(&f, "G", "M"), 0);
    assert_int_equal(create_resource(&f, "G", "D"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "M", "P"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "D", "M"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    failover_restart(&f, SAME_BOOT);
    finish(&f, "P", OPERATION_PROBE, 7);
    finish(&f, "D", OPERATION_PROBE, 7);
    finish(&f, "M", OPERATION_PROBE, 0);
    assert_false(is_pending(&f, "D", OPERATION_START));
    finish(&f, "M", OPERATION_STOP, 0);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_ONLINE);
    failover_fini(&f);
}

/* This includes resources that are starting or would restart. They come back with the machine. */
static void everything_goes_offline_with_the_machine(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(create_resource(&f, "G", "S"), 0);
    assert_int_equal(create_resource(&f, "G", "X"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "S"), ERR_IO_PENDING);
    forget_log(&f);
    shut_down(&f);
    finish(&f, "S", OPERATION_START, 0);
    finish(&f, "S", OPERATION_STOP, 0);
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "D", OPERATION_STOP, 0);
    assert_false(failover_is_at_rest(f.manager->failover));
    finish(&f, "P", OPERATION_STOP, 0);
    assert_true(failover_is_at_rest(f.manager->failover));
    assert_int_equal(f.manager->pending_count, 0);
    failover_restart(&f, "boot-1");
    finish_all(&f);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_ONLINE);
    assert_int_equal(resource_state(&f, "S"), RESOURCE_ONLINE);
    assert_int_equal(resource_state(&f, "X"), RESOURCE_OFFLINE);
    failover_fini(&f);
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
    (void)state;
    struct fixture f;
    failover_start(&f);
    add_group(&f, "None", 0, "N");
    add_group(&f, "Low", 1000, "L");
    add_group(&f, "Medium", 2000, "M");
    add_group(&f, "High", 3000, "H");
    assert_int_equal(create_resource(&f, "Low", "L2"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "Low"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request2(&f, COMMAND_ADD_START_ORDER, "High", "Low"), 0);
    forget_log(&f);
    failover_restart(&f, "boot-1");
    finish(&f, "N", OPERATION_STOP, 0); /* systemd may have started it */
    assert_int_equal(resource_state(&f, "N"), RESOURCE_OFFLINE);
    finish(&f, "L", OPERATION_PROBE, 7);
    assert_false(is_pending(&f, "L", OPERATION_START));
    finish(&f, "H", OPERATION_PROBE, 7);
    finish(&f, "L2", OPERATION_PROBE, 7);
    finish(&f, "M", OPERATION_PROBE, 7);
    assert_false(is_pending(&f, "L", OPERATION_START));
    /* The high one waits for the low one, which waits for the others. */
    finish(&f, "M", OPERATION_START, 1);
    assert_true(is_pending(&f, "L", OPERATION_START));
    assert_true(is_pending(&f, "L2", OPERATION_START));
    assert_false(is_pending(&f, "H", OPERATION_START));
    finish_all(&f);
    assert_int_equal(group_state(&f, "High"), GROUP_ONLINE);
    failover_restart(&f, SAME_BOOT);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "N"), RESOURCE_OFFLINE);
    failover_fini(&f);
}

/* StartupCount groups of the set must have been online for StartupDelay. */
static void set_readiness(struct fixture *f, uint32_t count, uint32_t delay_s)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_dword(&t, "StartupCount", count), 0);
    assert_int_equal(property_set_dword(&t, "StartupDelay", delay_s), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    assert_int_equal(fixture_step(f, &(struct model_command){.kind = COMMAND_SET_GROUP_SET,
                                                             .object_id = "set",
                                                             .data = list.data,
                                                             .size = list.size}),
                     0);
}

/* The groups went online in another order than they are listed, 10 seconds after each other. */
static void a_set_is_ready_when_enough_were_online_for_its_delay(void **state)
{
    static const char *const names[] = {"A", "B", "C"}, *const resources[] = {"a", "b", "c"};
    static const struct {
        uint32_t count, wait_s;
    } cases[] = {{1, 5}, {2, 15}, {3, 25}};
    (void)state;
    struct fixture f;
    failover_start(&f);
    assert_int_equal(fixture_step(&f, &(struct model_command){.kind = COMMAND_CREATE_GROUP_SET,
                                                              .new_id = "set",
                                                              .name = "Set"}),
                     0);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        assert_int_equal(create_group(&f, names[i]), 0);
        assert_int_equal(create_resource(&f, names[i], resources[i]), 0);
        assert_int_equal(request2(&f, COMMAND_JOIN_GROUP_SET, names[i], "set"), 0);
    }
    assert_int_equal(create_group(&f, "Last"), 0);
    assert_int_equal(create_resource(&f, "Last", "L"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_START_ORDER, "Last", "set"), 0);
    for (size_t i = ARRAY_SIZE(names); i-- > 0; f.now_ns += 10000 * MS) {
        assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, names[i]), ERR_IO_PENDING);
        finish_all(&f);
    }
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++) {
        set_readiness(&f, cases[i].count, 35);
        assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "Last"), ERR_IO_PENDING);
        assert_false(is_pending(&f, "L", OPERATION_START));
        const struct pending *last = &f.manager->pending[f.manager->pending_count - 1];
        assert_int_equal(last->begun, f.steps);
        assert_int_equal(last->delay_ms, cases[i].wait_s * 1000);
        assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "Last"), 0);
    }
    failover_fini(&f);
}

static void a_person_need_not_wait_for_higher_priorities(void **state)
{
    (void)state;
    struct fixture f;
    failover_start(&f);
    add_group(&f, "Low", 1000, "L");
    add_group(&f, "High", 3000, "H");
    assert_int_equal(create_group(&f, "Other"), 0);
    assert_int_equal(create_resource(&f, "Other", "O"), 0);
    assert_int_equal(set_dword(&f, OBJECT_GROUP, "Other", "Priority", 1000), 0);
    failover_restart(&f, "boot-1");
    finish(&f, "L", OPERATION_PROBE, 7);
    finish(&f, "H", OPERATION_PROBE, 7);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "Other"), ERR_IO_PENDING);
    assert_true(is_pending(&f, "O", OPERATION_START));
    assert_false(is_pending(&f, "L", OPERATION_START));
    failover_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(what_runs_stays_online_over_a_restart),
        cmocka_unit_test(one_failed_check_after_a_restart_is_no_failure),
        cmocka_unit_test(a_failed_check_after_a_restart_is_a_failure),
        cmocka_unit_test(pending_ones_are_taken_up_after_a_restart),
        cmocka_unit_test(what_runs_without_its_provider_is_stopped_first),
        cmocka_unit_test(a_restart_that_was_due_is_not_forgotten),
        cmocka_unit_test(what_goes_down_during_a_restart_comes_back_with_its_provider),
        cmocka_unit_test(what_waits_for_a_dependents_probe_is_woken_by_it),
        cmocka_unit_test(nothing_starts_on_what_has_to_stop),
        cmocka_unit_test(everything_goes_offline_with_the_machine),
        cmocka_unit_test(after_a_boot_groups_start_by_priority),
        cmocka_unit_test(a_person_need_not_wait_for_higher_priorities),
        cmocka_unit_test(a_set_is_ready_when_enough_were_online_for_its_delay),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
