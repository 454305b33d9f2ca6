/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

#include <stdio.h>

static void one_online(struct fixture *f)
{
    failover_start(f);
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "R"), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(f);
    forget_log(f);
}

static void a_group_with_one_resource_goes_online_and_offline(void **state)
{
    (void)state;
    struct fixture f;
    failover_start(&f);
    assert_int_equal(create_group(&f, "G"), 0);
    assert_int_equal(create_resource(&f, "G", "R"), 0);
    EXPECT(&f, "group.added G ->9999 request", "resource.added R ->Offline request",
           "group.resource-gained G ->'r-2' request");
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_START, 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_SUCCESS);
    EXPECT(&f, "resource.state R Offline>OnlinePending request",
           "group.state G Offline>Pending request", "resource.state R OnlinePending>Online request",
           "group.state G Pending>Online request");
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "R"), ERR_RESOURCE_ONLINE);
    assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_STOP, 0);
    EXPECT(&f, "resource.state R Online>OfflinePending request",
           "group.state G Online>Pending request",
           "resource.state R OfflinePending>Offline request",
           "group.state G Pending>Offline request");
    assert_int_equal(request(&f, COMMAND_DELETE_GROUP, "G"), ERR_DIR_NOT_EMPTY);
    assert_int_equal(request(&f, COMMAND_DELETE_RESOURCE, "R"), 0);
    assert_int_equal(request(&f, COMMAND_DELETE_GROUP, "G"), 0);
    EXPECT(&f, "resource.deleted R Offline>- request", "group.resource-lost G ->'r-2' request",
           "group.deleted G Offline>- request");
    failover_fini(&f);
}

static void providers_come_first_and_go_last(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "P"), ERR_IO_PENDING);
    EXPECT(&f, "resource.state D Online>OfflinePending dependency",
           "group.state G Online>Pending dependency",
           "resource.state P Online>OfflinePending request");
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "D"), ERR_INVALID_STATE);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_INVALID_STATE);
    assert_int_equal(request(&f, COMMAND_MOVE_GROUP, "G"), ERR_INVALID_STATE);
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "D", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_STOP, 0);
    EXPECT(&f, "resource.state D OfflinePending>Offline dependency",
           "resource.state P OfflinePending>Offline request",
           "group.state G Pending>Offline request");
    assert_int_equal(pending_timers(&f), 0);

    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    assert_false(is_pending(&f, "D", OPERATION_START));
    finish(&f, "P", OPERATION_START, 0);
    finish(&f, "D", OPERATION_START, 0);
    EXPECT(&f, "resource.state P Offline>OnlinePending request",
           "group.state G Offline>Pending request",
           "resource.state D Offline>OnlinePending request",
           "resource.state P OnlinePending>Online request",
           "resource.state D OnlinePending>Online request", "group.state G Pending>Online request");
    failover_fini(&f);
}

static void a_failed_provider_is_restarted_with_its_dependents(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    fire_next(&f); /* D, made first, was online last: P is looked at first */
    finish(&f, "P", OPERATION_LOOKS_ALIVE, 7);
    finish(&f, "P", OPERATION_IS_ALIVE, 7);
    EXPECT(&f, "resource.state P Online>Failed failure", "group.state G Online>Failed failure",
           "resource.state D Online>OfflinePending dependency");
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "D", OPERATION_STOP, 0);
    EXPECT(&f, "resource.state D OfflinePending>Offline dependency");
    finish(&f, "P", OPERATION_STOP, 0);
    expect_nothing(&f);
    int64_t before = f.now_ns;
    fire_next(&f);
    assert_int_equal(f.now_ns - before, 500 * MS);
    EXPECT(&f, "resource.state P Failed>OnlinePending failover",
           "group.state G Failed>Pending failover",
           "resource.state D Offline>OnlinePending dependency");
    finish(&f, "P", OPERATION_START, 0);
    finish(&f, "D", OPERATION_START, 0);
    EXPECT(&f, "resource.state P OnlinePending>Online failover",
           "resource.state D OnlinePending>Online dependency",
           "group.state G Pending>Online dependency");
    failover_fini(&f);
}

static void a_false_alarm_is_cleared_by_is_alive(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    fire_next(&f);
    finish(&f, "R", OPERATION_LOOKS_ALIVE, 1);
    finish(&f, "R", OPERATION_IS_ALIVE, 0);
    expect_nothing(&f);
    assert_null(model_resource(f.m, "R")->failure);
    assert_int_equal(resource_state(&f, "R"), RESOURCE_ONLINE);
    failover_fini(&f);
}

static void fail_once(struct fixture *f)
{
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "R"), 0);
    finish(f, "R", OPERATION_STOP, 0);
}

/* Its process is there, so the quick check is content. */
static void a_hung_application_is_found_by_is_alive(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    int64_t begun = f.now_ns;
    while (!is_pending(&f, "R", OPERATION_IS_ALIVE)) {
        fire_next(&f);
        if (is_pending(&f, "R", OPERATION_LOOKS_ALIVE))
            finish(&f, "R", OPERATION_LOOKS_ALIVE, 0);
        assert_true(f.now_ns - begun <= 60000 * MS);
    }
    assert_int_equal(f.now_ns - begun, 60000 * MS);
    finish(&f, "R", OPERATION_IS_ALIVE, 1);
    EXPECT(&f, "resource.state R Online>Failed failure", "group.state G Online>Failed failure");
    failover_fini(&f);
}

static void what_lost_its_support_is_checked_at_once(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    check_now(&f, "R");
    finish(&f, "R", OPERATION_IS_ALIVE, 0);
    fire_next(&f);
    check_now(&f, "R");
    finish(&f, "R", OPERATION_LOOKS_ALIVE, 0); /* it may have looked before */
    finish(&f, "R", OPERATION_IS_ALIVE, 7);
    EXPECT(&f, "resource.state R Online>Failed failure", "group.state G Online>Failed failure");
    check_now(&f, "R");
    finish(&f, "R", OPERATION_STOP, 0);

    /* Polling is off: a person works on it. */
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "LooksAlivePollInterval", 0), 0);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "IsAlivePollInterval", 0), 0);
    fire_next(&f);
    finish(&f, "R", OPERATION_START, 0);
    check_now(&f, "R");
    assert_false(is_pending(&f, "R", OPERATION_IS_ALIVE));
    failover_fini(&f);
}

static uint32_t set_maintenance(struct fixture *f, uint32_t on, uint32_t size)
{
    const uint32_t info[4] = {on, 2}; /* MaintenanceModeTypeOfflineResource, if that long */
    struct model_command in = {
        .kind = COMMAND_SET_MAINTENANCE, .object_id = "R", .data = info, .size = size};
    return fixture_step(f, &in);
}

static void nothing_is_checked_in_maintenance(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(set_maintenance(&f, 1, 3), ERR_INVALID_PARAMETER);
    assert_int_equal(set_maintenance(&f, 1, 16), ERR_CALL_NOT_IMPLEMENTED);
    fire_next(&f);
    assert_int_equal(set_maintenance(&f, 1, 4), 0);
    finish(&f, "R", OPERATION_LOOKS_ALIVE, 7); /* it began before */
    assert_false(is_pending(&f, "R", OPERATION_IS_ALIVE));
    assert_int_equal(pending_timers(&f), 0);
    check_now(&f, "R");
    assert_false(is_pending(&f, "R", OPERATION_IS_ALIVE));
    failover_restart(&f, SAME_BOOT);
    assert_false(is_pending(&f, "R", OPERATION_PROBE));
    assert_int_equal(resource_state(&f, "R"), RESOURCE_ONLINE);

    assert_int_equal(set_maintenance(&f, 0, 4), 0);
    finish(&f, "R", OPERATION_IS_ALIVE, 0);
    assert_int_equal(set_maintenance(&f, 1, 4), 0);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_STOP, 0);
    assert_int_equal(set_maintenance(&f, 1, 4), ERR_INVALID_STATE);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_START, 0);
    assert_int_equal(pending_timers(&f), 2); /* the mode has ended */
    failover_fini(&f);
}

static void after_the_threshold_comes_the_retry_period(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "RestartDelay", 700), 0); /* no backoff */
    for (int i = 0; i < 3; i++) {
        fail_once(&f);
        int64_t before = f.now_ns;
        fire_next(&f);
        assert_int_equal(f.now_ns - before, 700 * MS);
        finish(&f, "R", OPERATION_START, 0);
    }
    forget_log(&f);
    fail_once(&f);
    EXPECT(&f, "resource.state R Online>Failed request", "group.state G Online>Failed request");
    int64_t before = f.now_ns;
    fire_next(&f);
    assert_int_equal(f.now_ns - before, 3600000 * MS);
    finish(&f, "R", OPERATION_START, 1);
    assert_string_equal(model_resource(f.m, "R")->failure, "it did not start: a test");
    EXPECT(&f, "resource.state R Failed>OnlinePending failover",
           "group.state G Failed>Pending failover", "resource.state R OnlinePending>Failed failure",
           "group.state G Pending>Failed failure");
    finish(&f, "R", OPERATION_STOP, 0);
    before = f.now_ns;
    fire_next(&f); /* the period has expired, and the count starts over */
    assert_int_equal(f.now_ns - before, 700 * MS);
    failover_fini(&f);
}

/* RestartPeriod is 15 minutes: of the failures in one, each is answered. */
static void rare_failures_do_not_add_up(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "RestartDelay", 700), 0); /* no backoff */
    for (int i = 0; i < 10; i++) {
        fail_once(&f);
        int64_t before = f.now_ns;
        fire_next(&f);
        assert_int_equal(f.now_ns - before, 700 * MS);
        finish(&f, "R", OPERATION_START, 0);
        f.now_ns += 400000 * MS;
    }
    failover_fini(&f);
}

/* A prerequisite can be back before the failed resource has stopped. */
static void a_prerequisite_ends_the_delay_once(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "R"), 0);
    prerequisite_back(&f, "R");
    assert_int_equal(pending_timers(&f), 0);
    finish(&f, "R", OPERATION_STOP, 0);
    int64_t before = f.now_ns;
    fire_next(&f);
    assert_int_equal(f.now_ns, before);
    finish(&f, "R", OPERATION_START, 1);
    finish(&f, "R", OPERATION_STOP, 0);
    fire_next(&f);
    assert_int_equal(f.now_ns - before, 500 * MS);

    finish(&f, "R", OPERATION_START, 1);
    finish(&f, "R", OPERATION_STOP, 1); /* it may still run */
    prerequisite_back(&f, "R");
    assert_int_equal(pending_timers(&f), 0);
    failover_fini(&f);
}

static void restart_action_0_leaves_it_failed(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "RestartAction", RESTART_NOT), 0);
    EXPECT(&f, "resource.common-property R RestartAction=2>RestartAction=0 request");
    fail_once(&f);
    assert_int_equal(pending_timers(&f), 0);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "R"), ERR_INVALID_STATE);
    failover_restart(&f, SAME_BOOT); /* the next service knows that it is stopped */
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), 0);
    EXPECT(&f, "resource.state R Failed>Offline request", "group.state G Failed>Offline request");
    failover_fini(&f);
}

static void what_could_not_be_stopped_is_not_started(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "R"), 0);
    finish(&f, "R", OPERATION_STOP, 198);
    assert_int_equal(pending_timers(&f), 0);
    assert_int_equal(f.manager->pending_count, 0);
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    assert_false(is_pending(&f, "R", OPERATION_START));
    finish(&f, "R", OPERATION_STOP, 0);
    finish(&f, "R", OPERATION_START, 0);
    EXPECT(&f, "resource.state R Failed>OnlinePending request",
           "group.state G Failed>Pending request", "resource.state R OnlinePending>Online request",
           "group.state G Pending>Online request");
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_STOP, 1);
    assert_int_equal(resource_state(&f, "R"), RESOURCE_FAILED);
    assert_int_equal(f.manager->pending_count, 0);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(&f, "R", OPERATION_STOP, 0);
    assert_int_equal(resource_state(&f, "R"), RESOURCE_OFFLINE);
    failover_fini(&f);
}

static void offline_awaits_a_start_under_way(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(create_resource(&f, "G", "S"), 0);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "S", "R"), 0);
    assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    EXPECT(&f, "resource.state S OnlinePending>Offline dependency",
           "resource.state R OnlinePending>OfflinePending request");
    finish(&f, "R", OPERATION_START, 0);
    expect_nothing(&f);
    finish(&f, "R", OPERATION_STOP, 0);
    EXPECT(&f, "resource.state R OfflinePending>Offline request",
           "group.state G Pending>Offline request");
    failover_fini(&f);
}

static void a_paused_node_starts_nothing(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request(&f, COMMAND_RESUME_NODE, "n1"), ERR_CLUSTER_NODE_NOT_PAUSED);
    assert_int_equal(request(&f, COMMAND_EVICT_NODE, "n1"), ERR_CANT_EVICT_ACTIVE_NODE);
    assert_int_equal(request(&f, COMMAND_PAUSE_NODE, "n1"), 0);
    assert_int_equal(request(&f, COMMAND_PAUSE_NODE, "n1"), 0);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_SHARING_PAUSED);
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_NODE_STOPPED, "1"), 0);
    failover_restart(&f, SAME_BOOT);
    assert_int_equal(request(&f, COMMAND_RESUME_NODE, "1"), 0);
    EXPECT(&f, "node.state n1 Paused>Down engine", "node.state n1 Down>Paused engine",
           "node.state n1 Paused>Up request");
    failover_fini(&f);
}

static void a_dependent_is_cleaned_up_before_its_provider(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish(&f, "D", OPERATION_STOP, 1);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish(&f, "P", OPERATION_STOP, 1);
    forget_log(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    assert_true(is_pending(&f, "D", OPERATION_STOP));
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    failover_fini(&f);
}

/* M failed between the disk P and the application D, whose stop it awaits. It still uses the disk. */
static void a_disk_stays_until_what_failed_on_it_is_stopped(void **state)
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
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "M"), 0);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "D", OPERATION_STOP, 0);
    assert_false(is_pending(&f, "P", OPERATION_STOP));
    finish(&f, "M", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_STOP, 0);
    failover_fini(&f);
}

static void without_the_dependency_it_need_not_wait(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "P", "RestartAction", RESTART_NOT), 0);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE);
    forget_log(&f);
    assert_int_equal(request2(&f, COMMAND_REMOVE_DEPENDENCY, "D", "P"), 0);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_ONLINE);
    failover_fini(&f);
}

static void offline_reaches_what_failed_behind_what_is_offline(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(create_resource(&f, "G", "E"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "E"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, "E", "D"), 0);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "E", "RestartAction", RESTART_NOT), 0);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "E"), 0);
    assert_int_equal(request(&f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE);
    assert_int_equal(resource_state(&f, "E"), RESOURCE_FAILED);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "P"), 0);
    assert_int_equal(group_state(&f, "G"), GROUP_OFFLINE);
    assert_int_equal(pending_timers(&f), 0);
    failover_fini(&f);
}

static void a_request_for_the_group_forgets_earlier_failures(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    for (int i = 0; i < 3; i++) {
        fail_once(&f);
        fire_next(&f);
        finish(&f, "R", OPERATION_START, 0);
    }
    fail_once(&f); /* the fourth: nothing before RetryPeriodOnFailure */
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(&f);
    fail_once(&f);
    int64_t before = f.now_ns;
    fire_next(&f);
    assert_int_equal(f.now_ns - before, 500 * MS);
    failover_fini(&f);
}

static uint32_t set_setting(struct fixture *f, const char *resource, const char *value)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(property_set_text(&t, "Setting", value), 0);
    assert_int_equal(property_list_encode(&t, &list), 0);
    return fixture_step(f, &(struct model_command){.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                                   .object_type = OBJECT_RESOURCE,
                                                   .object_id = resource,
                                                   .data = list.data,
                                                   .size = list.size});
}

/* Else a stop would look for the application where it is to run next. */
static void what_runs_is_stopped_with_the_settings_that_it_was_started_with(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(set_setting(&f, "R", "old"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(&f, "R")->setting, "old");
    finish_all(&f);
    assert_int_equal(set_setting(&f, "R", "new"), ERR_RESOURCE_PROPERTIES_STORED);
    failover_restart(&f, SAME_BOOT);
    assert_string_equal(pending_operation(&f, "R")->setting, "old");
    finish(&f, "R", OPERATION_PROBE, 0);
    assert_int_equal(request(&f, COMMAND_RESTART_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(&f, "R")->setting, "old");
    finish(&f, "R", OPERATION_STOP, 0);
    assert_string_equal(pending_operation(&f, "R")->setting, "new");
    failover_fini(&f);
}

static void some_settings_take_effect_at_once(void **state)
{
    (void)state;
    struct fixture f;
    char type[200];
    one_online(&f);
    snprintf(type, sizeof(type),
             "{\"name\": \"%s\", \"properties\": [{\"name\": \"Setting\", \"format\": \"sz\", "
             "\"at_once\": true}]}",
             model_resource(f.m, "R")->resource_type->o.name);
    assert_int_equal(fixture_step(&f, &(struct model_command){.kind = COMMAND_DEFINE_TYPE,
                                                              .data = type,
                                                              .size = strlen(type)}),
                     0);
    assert_int_equal(set_setting(&f, "R", "new"), 0);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(&f, "R")->setting, "new");
    failover_fini(&f);
}

static void operations_have_the_time_that_was_set_for_them(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    check_now(&f, "R");
    assert_int_equal(pending_operation(&f, "R")->timeout_ms, 0); /* the agent's own */
    finish_all(&f);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "PendingTimeout", 70000), 0);
    assert_int_equal(set_dword(&f, OBJECT_RESOURCE, "R", "DeadlockTimeout", 50000), 0);
    check_now(&f, "R");
    assert_int_equal(pending_operation(&f, "R")->timeout_ms, 50000);
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_RESTART_RESOURCE, "R"), ERR_IO_PENDING);
    assert_int_equal(pending_operation(&f, "R")->timeout_ms, 70000);
    finish(&f, "R", OPERATION_STOP, 0);
    assert_int_equal(pending_operation(&f, "R")->timeout_ms, 70000);
    failover_fini(&f);
}

/* Its agent has a remark. That counts until the agent has none, or the resource is started again. */
static void a_degraded_resource_is_shown_so_as_long_as_it_is(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    const struct resource *r = model_resource(f.m, "R");
    for (int i = 0; i < 3; i++) {
        check_now(&f, "R");
        finish(&f, "R", OPERATION_IS_ALIVE, AGENT_DEGRADED);
        assert_true(r->degraded);
        assert_int_equal(r->o.state, RESOURCE_ONLINE);
        if (i == 0) { /* the quick check has something new to say: the thorough one decides */
            fire_next(&f);
            finish(&f, "R", OPERATION_LOOKS_ALIVE, 0);
            finish(&f, "R", OPERATION_IS_ALIVE, 0);
        } else if (i == 1) {
            assert_int_equal(request(&f, COMMAND_RESTART_RESOURCE, "R"), ERR_IO_PENDING);
            finish(&f, "R", OPERATION_STOP, 0);
            finish(&f, "R", OPERATION_START, 0);
        } else {
            assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
        }
        assert_false(r->degraded);
    }
    failover_fini(&f);
}

static void a_group_moves_only_to_where_it_is(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request2(&f, COMMAND_ONLINE_GROUP, "G", "n1"), 0);
    assert_int_equal(request2(&f, COMMAND_ONLINE_GROUP, "G", "n2"), ERR_CLUSTER_NODE_NOT_FOUND);
    assert_int_equal(request2(&f, COMMAND_MOVE_GROUP, "G", "n1"), 0);
    assert_int_equal(request(&f, COMMAND_MOVE_GROUP, "G"), ERR_HOST_NODE_NOT_AVAILABLE);
    assert_int_equal(request2(&f, COMMAND_MOVE_GROUP, "G", "n2"), ERR_CLUSTER_NODE_NOT_FOUND);
    expect_nothing(&f);
    failover_fini(&f);
}

static uint32_t set_dependencies(struct fixture *f, const char *resource, const char *expression)
{
    return fixture_step(f, &(struct model_command){.kind = COMMAND_SET_DEPENDENCIES,
                                                   .actor = f->actor,
                                                   .object_id = resource,
                                                   .data = expression,
                                                   .size = strlen(expression)});
}

/* D needs A, and B or C. */
static void of_alternatives_one_is_enough(void **state)
{
    (void)state;
    struct fixture f;
    failover_start(&f);
    assert_int_equal(create_group(&f, "G"), 0);
    const char *const names[] = {"D", "A", "B", "C"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        assert_int_equal(create_resource(&f, "G", names[i]), 0);
    assert_int_equal(set_dependencies(&f, "D", "[A] and ([B] or [C])"), 0);
    _cleanup_free_ char *text = dependency_expression(model_resource(f.m, "D"));
    assert_string_equal(text, "([A]) and ([B] or [C])");
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish(&f, "A", OPERATION_START, 0);
    finish(&f, "B", OPERATION_START, 0);
    assert_false(is_pending(&f, "D", OPERATION_START)); /* C is on its way */
    finish(&f, "C", OPERATION_START, 1);
    finish(&f, "D", OPERATION_START, 0);
    finish(&f, "C", OPERATION_STOP, 0);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_ONLINE);
    assert_int_equal(resource_state(&f, "C"), RESOURCE_FAILED);

    fire_next(&f); /* C starts again */
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "B"), ERR_IO_PENDING);
    finish(&f, "B", OPERATION_STOP, 0);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_ONLINE);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "C"), ERR_IO_PENDING);
    finish(&f, "D", OPERATION_STOP, 0);
    finish(&f, "C", OPERATION_STOP, 0);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE);
    assert_int_equal(resource_state(&f, "A"), RESOURCE_ONLINE);
    failover_fini(&f);
}

static void a_resource_runs_only_where_it_may(void **state)
{
    (void)state;
    struct fixture f;
    one_online(&f);
    assert_int_equal(request2(&f, COMMAND_ADD_POSSIBLE_OWNER, "R", "n1"), ERR_OBJECT_IN_LIST);
    assert_int_equal(request2(&f, COMMAND_REMOVE_POSSIBLE_OWNER, "R", "n1"), ERR_INVALID_STATE);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(&f);
    forget_log(&f);
    assert_int_equal(request2(&f, COMMAND_REMOVE_POSSIBLE_OWNER, "R", "n1"), 0);
    EXPECT(&f, "resource.possible-owners R 1> request");
    assert_int_equal(request2(&f, COMMAND_REMOVE_POSSIBLE_OWNER, "R", "n1"),
                     ERR_CLUSTER_NODE_NOT_FOUND);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_HOST_NODE_NOT_RESOURCE_OWNER);
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_HOST_NODE_NOT_RESOURCE_OWNER);
    failover_reload(&f);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_HOST_NODE_NOT_RESOURCE_OWNER);
    assert_int_equal(request2(&f, COMMAND_ADD_POSSIBLE_OWNER, "R", "n1"), 0);
    assert_int_equal(request(&f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    failover_fini(&f);
}

static void a_restart_takes_its_dependents_along(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(request(&f, COMMAND_RESTART_RESOURCE, "P"), ERR_IO_PENDING);
    finish(&f, "D", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_STOP, 0);
    finish(&f, "P", OPERATION_START, 0);
    finish(&f, "D", OPERATION_START, 0);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(request(&f, COMMAND_RESTART_RESOURCE, "D"), 0);
    assert_int_equal(resource_state(&f, "D"), RESOURCE_OFFLINE);
    failover_fini(&f);
}

static uint32_t destroy_group(struct fixture *f, uint32_t is_continued)
{
    return fixture_step(f, &(struct model_command){.kind = COMMAND_DESTROY_GROUP,
                                                   .actor = f->actor,
                                                   .object_id = "G",
                                                   .number = is_continued});
}

static void a_destroyed_group_stops_first(void **state)
{
    (void)state;
    struct fixture f;
    pair_online(&f);
    assert_int_equal(destroy_group(&f, 0), ERR_IO_PENDING);
    finish(&f, "D", OPERATION_STOP, 0);
    assert_int_equal(destroy_group(&f, 1), ERR_IO_PENDING);
    finish(&f, "P", OPERATION_STOP, 1);
    assert_int_equal(destroy_group(&f, 1), ERR_RESOURCE_FAILED);
    assert_non_null(model_resource(f.m, "D"));
    assert_int_equal(destroy_group(&f, 0), ERR_IO_PENDING);
    finish(&f, "P", OPERATION_STOP, 0);
    assert_int_equal(destroy_group(&f, 1), 0);
    assert_null(model_resource(f.m, "P"));
    assert_null(model_group(f.m, "G"));
    failover_fini(&f);
}

/* As deep as dependencies may be, and with as many ways through them. */
static void the_deepest_tree_goes_online_and_offline(void **state)
{
    (void)state;
    struct fixture f;
    failover_start(&f);
    assert_int_equal(create_group(&f, "G"), 0);
    char names[200][8];
    for (int i = 0; i < 200; i++) {
        snprintf(names[i], sizeof(names[i]), "R%d", i);
        assert_int_equal(create_resource(&f, "G", names[i]), 0);
        for (int p = i / 2 * 2 - 2; p >= 0 && p < i / 2 * 2; p++)
            assert_int_equal(request2(&f, COMMAND_ADD_DEPENDENCY, names[i], names[p]), 0);
    }
    assert_int_equal(request(&f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(group_state(&f, "G"), GROUP_ONLINE);
    assert_int_equal(request(&f, COMMAND_OFFLINE_RESOURCE, "R0"), ERR_IO_PENDING);
    finish_all(&f);
    assert_int_equal(resource_state(&f, "R199"), RESOURCE_OFFLINE);
    failover_fini(&f);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_group_with_one_resource_goes_online_and_offline),
        cmocka_unit_test(providers_come_first_and_go_last),
        cmocka_unit_test(a_failed_provider_is_restarted_with_its_dependents),
        cmocka_unit_test(a_false_alarm_is_cleared_by_is_alive),
        cmocka_unit_test(a_hung_application_is_found_by_is_alive),
        cmocka_unit_test(what_lost_its_support_is_checked_at_once),
        cmocka_unit_test(nothing_is_checked_in_maintenance),
        cmocka_unit_test(after_the_threshold_comes_the_retry_period),
        cmocka_unit_test(rare_failures_do_not_add_up),
        cmocka_unit_test(a_prerequisite_ends_the_delay_once),
        cmocka_unit_test(restart_action_0_leaves_it_failed),
        cmocka_unit_test(what_could_not_be_stopped_is_not_started),
        cmocka_unit_test(offline_awaits_a_start_under_way),
        cmocka_unit_test(a_paused_node_starts_nothing),
        cmocka_unit_test(a_dependent_is_cleaned_up_before_its_provider),
        cmocka_unit_test(a_disk_stays_until_what_failed_on_it_is_stopped),
        cmocka_unit_test(without_the_dependency_it_need_not_wait),
        cmocka_unit_test(offline_reaches_what_failed_behind_what_is_offline),
        cmocka_unit_test(a_request_for_the_group_forgets_earlier_failures),
        cmocka_unit_test(what_runs_is_stopped_with_the_settings_that_it_was_started_with),
        cmocka_unit_test(some_settings_take_effect_at_once),
        cmocka_unit_test(operations_have_the_time_that_was_set_for_them),
        cmocka_unit_test(a_degraded_resource_is_shown_so_as_long_as_it_is),
        cmocka_unit_test(a_group_moves_only_to_where_it_is),
        cmocka_unit_test(of_alternatives_one_is_enough),
        cmocka_unit_test(a_resource_runs_only_where_it_may),
        cmocka_unit_test(a_restart_takes_its_dependents_along),
        cmocka_unit_test(a_destroyed_group_stops_first),
        cmocka_unit_test(the_deepest_tree_goes_online_and_offline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
