/* SPDX-License-Identifier: MIT */
#include "failover_fixture.h"

/* Checks what scenarios/ does not show of the failover manager: the events of groups, and rare orders of operations. */

static void one_online(struct fixture *f)
{
    assert_int_equal(create_group(f, "G"), 0);
    assert_int_equal(create_resource(f, "G", "R"), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(f);
    forget_log(f);
}

static void providers_come_first_and_go_last(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "P"), ERR_IO_PENDING);
    EXPECT(f, "resource.state D Online>OfflinePending dependency",
           "group.state G Online>Pending dependency",
           "resource.state P Online>OfflinePending request");
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_INVALID_STATE);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "G"), ERR_INVALID_STATE);
    assert_int_equal(request(f, COMMAND_MOVE_GROUP, "G"), ERR_INVALID_STATE);
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish(f, "D", OPERATION_STOP, 0);
    finish(f, "P", OPERATION_STOP, 0);
    EXPECT(f, "resource.state D OfflinePending>Offline dependency",
           "resource.state P OfflinePending>Offline request",
           "group.state G Pending>Offline request");
    assert_int_equal(pending_timers(f), 0);

    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    assert_false(is_pending(f, "D", OPERATION_START));
    finish(f, "P", OPERATION_START, 0);
    finish(f, "D", OPERATION_START, 0);
    EXPECT(f, "resource.state P Offline>OnlinePending request",
           "group.state G Offline>Pending request",
           "resource.state D Offline>OnlinePending request",
           "resource.state P OnlinePending>Online request",
           "resource.state D OnlinePending>Online request", "group.state G Pending>Online request");
}

static void a_failed_provider_is_restarted_with_its_dependents(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    fire_next(f); /* D, made first, was online last: P is looked at first */
    finish(f, "P", OPERATION_LOOKS_ALIVE, 7);
    finish(f, "P", OPERATION_IS_ALIVE, 7);
    EXPECT(f, "resource.state P Online>Failed failure", "group.state G Online>Failed failure",
           "resource.state D Online>OfflinePending dependency");
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish(f, "D", OPERATION_STOP, 0);
    EXPECT(f, "resource.state D OfflinePending>Offline dependency");
    finish(f, "P", OPERATION_STOP, 0);
    expect_nothing(f);
    int64_t before = f->now_ns;
    fire_next(f);
    assert_int_equal(f->now_ns - before, 500 * MS);
    EXPECT(f, "resource.state P Failed>OnlinePending failover",
           "group.state G Failed>Pending failover",
           "resource.state D Offline>OnlinePending dependency");
    finish(f, "P", OPERATION_START, 0);
    finish(f, "D", OPERATION_START, 0);
    EXPECT(f, "resource.state P OnlinePending>Online failover",
           "resource.state D OnlinePending>Online dependency",
           "group.state G Pending>Online dependency");
}

static void fail_once(struct fixture *f)
{
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "R"), 0);
    finish(f, "R", OPERATION_STOP, 0);
}

static void maintenance_ends_when_the_resource_goes_offline(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    STEP(f, 0, SET_MAINTENANCE, .object_id = "R", .data = &(uint32_t){1}, .size = 4);
    assert_int_equal(pending_timers(f), 0);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(f, "R", OPERATION_STOP, 0);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish(f, "R", OPERATION_START, 0);
    assert_int_equal(pending_timers(f), 2);
}

/* A prerequisite can be back before the failed resource has stopped. */
static void a_prerequisite_ends_the_delay_once(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "R"), 0);
    prerequisite_back(f, "R");
    fire_next(f); /* it only changes the note */
    assert_int_equal(pending_timers(f), 0);
    finish(f, "R", OPERATION_STOP, 0);
    int64_t before = f->now_ns;
    fire_next(f);
    assert_int_equal(f->now_ns, before);
    finish(f, "R", OPERATION_START, 1);
    finish(f, "R", OPERATION_STOP, 0);
    fire_next(f);
    assert_int_equal(f->now_ns - before, 500 * MS);

    finish(f, "R", OPERATION_START, 1);
    finish(f, "R", OPERATION_STOP, 1); /* it may still run */
    prerequisite_back(f, "R");
    assert_int_equal(pending_timers(f), 0);
}

static void offline_awaits_a_start_under_way(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    assert_int_equal(create_resource(f, "G", "S"), 0);
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "S", "R"), 0);
    assert_int_equal(request(f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    forget_log(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_GROUP, "G"), ERR_IO_PENDING);
    EXPECT(f, "resource.state S OnlinePending>Offline dependency",
           "resource.state R OnlinePending>OfflinePending request");
    finish(f, "R", OPERATION_START, 0);
    expect_nothing(f);
    finish(f, "R", OPERATION_STOP, 0);
    EXPECT(f, "resource.state R OfflinePending>Offline request",
           "group.state G Pending>Offline request");
}

static void a_dependent_is_cleaned_up_before_its_provider(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish(f, "D", OPERATION_STOP, 1);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish(f, "P", OPERATION_STOP, 1);
    forget_log(f);
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    assert_true(is_pending(f, "D", OPERATION_STOP));
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish_all(f);
    assert_int_equal(group_state(f, "G"), GROUP_ONLINE);
}

/* M failed between the disk P and the application D, whose stop it awaits. It still uses the disk. */
static void a_disk_stays_until_what_failed_on_it_is_stopped(void **state)
{
    struct fixture *f = *state;
    create_chain(f);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "D"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "M"), 0);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "P"), 0);
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish(f, "D", OPERATION_STOP, 0);
    assert_false(is_pending(f, "P", OPERATION_STOP));
    finish(f, "M", OPERATION_STOP, 0);
    finish(f, "P", OPERATION_STOP, 0);
}

static void without_the_dependency_it_need_not_wait(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "P", "RestartAction", RESTART_NOT), 0);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish_all(f);
    assert_int_equal(resource_state(f, "D"), RESOURCE_OFFLINE);
    forget_log(f);
    assert_int_equal(request2(f, COMMAND_REMOVE_DEPENDENCY, "D", "P"), 0);
    finish_all(f);
    assert_int_equal(resource_state(f, "D"), RESOURCE_ONLINE);
}

static void offline_reaches_what_failed_behind_what_is_offline(void **state)
{
    struct fixture *f = *state;
    pair_online(f);
    assert_int_equal(create_resource(f, "G", "E"), 0);
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "E"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, "E", "D"), 0);
    assert_int_equal(set_dword(f, OBJECT_RESOURCE, "E", "RestartAction", RESTART_NOT), 0);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "E"), 0);
    assert_int_equal(request(f, COMMAND_FAIL_RESOURCE, "P"), 0);
    finish_all(f);
    assert_int_equal(resource_state(f, "D"), RESOURCE_OFFLINE);
    assert_int_equal(resource_state(f, "E"), RESOURCE_FAILED);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "P"), 0);
    assert_int_equal(group_state(f, "G"), GROUP_OFFLINE);
    assert_int_equal(pending_timers(f), 0);
}

static void a_request_for_the_group_forgets_earlier_failures(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    for (int i = 0; i < 3; i++) {
        fail_once(f);
        fire_next(f);
        finish(f, "R", OPERATION_START, 0);
    }
    fail_once(f); /* the fourth: nothing before RetryPeriodOnFailure */
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(f);
    fail_once(f);
    int64_t before = f->now_ns;
    fire_next(f);
    assert_int_equal(f->now_ns - before, 500 * MS);
}

/* Else a stop would look for the application where it is to run next. */
static void what_runs_is_stopped_with_the_settings_that_it_was_started_with(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    finish_all(f);
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "R", TEXT_PROPERTY("Setting", "old"));
    assert_int_equal(request(f, COMMAND_ONLINE_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(f, "R")->setting, "old");
    finish_all(f);
    SET(f, ERR_RESOURCE_PROPERTIES_STORED, SET_PRIVATE_PROPERTIES, RESOURCE, "R",
        TEXT_PROPERTY("Setting", "new"));
    failover_restart(f, SAME_BOOT);
    assert_string_equal(pending_operation(f, "R")->setting, "old");
    finish(f, "R", OPERATION_PROBE, 0);
    assert_int_equal(request(f, COMMAND_RESTART_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(f, "R")->setting, "old");
    finish(f, "R", OPERATION_STOP, 0);
    assert_string_equal(pending_operation(f, "R")->setting, "new");
    finish_all(f);

    /* Its type may say that a setting takes effect at once. */
    STEP(f, 0, DEFINE_TYPE,
         DATA("{\"name\": \"Dummy\", \"properties\": [{\"name\": \"Setting\", "
              "\"format\": \"sz\", \"at_once\": true}]}"));
    SET(f, 0, SET_PRIVATE_PROPERTIES, RESOURCE, "R", TEXT_PROPERTY("Setting", "newer"));
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
    assert_string_equal(pending_operation(f, "R")->setting, "newer");
}

/* Its agent has a remark. That counts until the agent has none, or the resource is started again. */
static void a_degraded_resource_is_shown_so_as_long_as_it_is(void **state)
{
    struct fixture *f = *state;
    one_online(f);
    const struct resource *r = model_resource(f->m, "R");
    for (int i = 0; i < 3; i++) {
        check_now(f, "R");
        finish(f, "R", OPERATION_IS_ALIVE, AGENT_DEGRADED);
        assert_true(r->degraded);
        assert_int_equal(r->o.state, RESOURCE_ONLINE);
        if (i == 0) { /* the quick check has something new to say: the thorough one decides */
            fire_next(f);
            finish(f, "R", OPERATION_LOOKS_ALIVE, 0);
            finish(f, "R", OPERATION_IS_ALIVE, 0);
        } else if (i == 1) {
            assert_int_equal(request(f, COMMAND_RESTART_RESOURCE, "R"), ERR_IO_PENDING);
            finish(f, "R", OPERATION_STOP, 0);
            finish(f, "R", OPERATION_START, 0);
        } else {
            assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "R"), ERR_IO_PENDING);
        }
        assert_false(r->degraded);
    }
}

/* As deep as dependencies may be, and with as many ways through them. */
static void the_deepest_tree_goes_online_and_offline(void **state)
{
    struct fixture *f = *state;
    assert_int_equal(create_group(f, "G"), 0);
    char names[200][8];
    for (int i = 0; i < 200; i++) {
        snprintf(names[i], sizeof(names[i]), "R%d", i);
        assert_int_equal(create_resource(f, "G", names[i]), 0);
        for (int p = i / 2 * 2 - 2; p >= 0 && p < i / 2 * 2; p++)
            assert_int_equal(request2(f, COMMAND_ADD_DEPENDENCY, names[i], names[p]), 0);
    }
    assert_int_equal(request(f, COMMAND_ONLINE_GROUP, "G"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(group_state(f, "G"), GROUP_ONLINE);
    assert_int_equal(request(f, COMMAND_OFFLINE_RESOURCE, "R0"), ERR_IO_PENDING);
    finish_all(f);
    assert_int_equal(resource_state(f, "R199"), RESOURCE_OFFLINE);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FAILOVER_TEST(providers_come_first_and_go_last),
        FAILOVER_TEST(a_failed_provider_is_restarted_with_its_dependents),
        FAILOVER_TEST(maintenance_ends_when_the_resource_goes_offline),
        FAILOVER_TEST(a_prerequisite_ends_the_delay_once),
        FAILOVER_TEST(offline_awaits_a_start_under_way),
        FAILOVER_TEST(a_dependent_is_cleaned_up_before_its_provider),
        FAILOVER_TEST(a_disk_stays_until_what_failed_on_it_is_stopped),
        FAILOVER_TEST(without_the_dependency_it_need_not_wait),
        FAILOVER_TEST(offline_reaches_what_failed_behind_what_is_offline),
        FAILOVER_TEST(a_request_for_the_group_forgets_earlier_failures),
        FAILOVER_TEST(what_runs_is_stopped_with_the_settings_that_it_was_started_with),
        FAILOVER_TEST(a_degraded_resource_is_shown_so_as_long_as_it_is),
        FAILOVER_TEST(the_deepest_tree_goes_online_and_offline),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
