/* SPDX-License-Identifier: MIT */
#include <sched.h>
#include <sys/mount.h>
#include <sys/stat.h>

#include "agent/watch.h"
#include "base/macro.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/test.h"
#include "systemd_fixture.h"

#define LOG_HINT "; for its log: journalctl -u web.service"

static void test_start_and_stop(void **state)
{
    struct agent_fixture *f = *state;

    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
    assert_string_equal(manager->last_call, "StartUnit web.service replace");
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    assert_string_equal(manager->last_call, "StopUnit web.service replace");
    manager->job_result = "failed";
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_GENERIC,
               "the start job of web.service ended: failed" LOG_HINT);
    manager->job_result = "canceled";
    EXPECT_RUN(f, OPERATION_STOP, UNIT, AGENT_GENERIC,
               "the stop job of web.service ended: canceled");
}

/* Its start job is "done", but nothing runs. */
static void test_unit_that_does_not_run(void **state)
{
    struct agent_fixture *f = *state;

    manager->active_state = "inactive";
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_GENERIC,
               "web.service is inactive after its start: it has already exited" LOG_HINT);
    manager->active_state = "failed";
    manager->trigger = -1;
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_GENERIC,
               "web.service is failed after its start: ConditionHost=|web is not met");
    manager->active_state = "inactive";
    manager->condition = -1;
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_GENERIC,
               "web.service is inactive after its start: "
               "ConditionPathExists=!/srv/web/off is not met");
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
}

static void test_unit_from_property(void **state)
{
    struct agent_fixture *f = *state;
    const char *type = "{\"agent\": \"systemd:\", \"properties\": [{\"name\": \"ServiceName\","
                       " \"format\": \"sz\", \"parameter\": \"unit\"}]}";

    EXPECT_RUN(f, OPERATION_START, type, AGENT_NOT_RUN, "no unit is named");
    property_set_text(&f->properties, "ServiceName", "../../../tmp/web"); /* would be a path */
    EXPECT_RUN(f, OPERATION_START, type, AGENT_NOT_RUN,
               "no unit can have the name '../../../tmp/web'");
    property_set_text(&f->properties, "ServiceName", "data.mount");
    assert_int_equal(run(f, OPERATION_START, type), AGENT_OK);
    assert_string_equal(manager->last_call, "StartUnit data.mount replace");
    await_watched(f, "unit data.mount");
    property_set_text(&f->properties, "ServiceName", "a:b-c_d\\x2d@e.f");
    assert_int_equal(run(f, OPERATION_STOP, type), AGENT_OK);
    assert_string_equal(manager->last_call, "StopUnit a:b-c_d\\x2d@e.f.service replace");
    assert_null(agent_describe_watch(f->runner, RESOURCE_ID));
}

/* It is asked again until its time limit. */
static void no_answer(struct agent_fixture *f, enum operation_kind kind, const char *why)
{
    assert_int_equal(begin(f, kind, UNIT, 2700), 0);
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUN);
    assert_non_null(strstr(f->detail, why));
}

static void test_monitor(void **state)
{
    static const struct {
        const char *active_state;
        int monitor, probe;
    } expected[] = {
        {"active", AGENT_OK, AGENT_OK},
        {"reloading", AGENT_OK, AGENT_OK},
        {"refreshing", AGENT_OK, AGENT_OK},
        {"inactive", AGENT_NOT_RUNNING, AGENT_NOT_RUNNING},
        {"failed", AGENT_GENERIC, AGENT_NOT_RUNNING},
    };
    struct agent_fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
        manager->active_state = expected[i].active_state;
        assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, UNIT), expected[i].monitor);
        assert_int_equal(run(f, OPERATION_IS_ALIVE, UNIT), expected[i].monitor);
        assert_int_equal(run(f, OPERATION_PROBE, UNIT), expected[i].probe);
    }
    assert_string_equal(f->detail, "web.service is failed" LOG_HINT);
    manager->active_state = "activating";
    no_answer(f, OPERATION_IS_ALIVE, "web.service is activating");
}

static void await_flag(struct agent_fixture *f, const bool *flag)
{
    while (!*flag)
        assert_true(sd_event_run(f->loop, 20000000) > 0);
}

/* Neither a restart by hand nor one by Restart= is a failure. What comes of it can be one. */
static void test_unit_that_restarts(void **state)
{
    struct agent_fixture *f = *state;

    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
    manager->was_asked = false;
    await_flag(f, &manager->was_asked); /* by the watch, which waits for signals by then */
    change_unit("deactivating", "stop-sigterm", 5);
    change_unit("inactive", "dead", 5);
    change_unit("activating", "start", 5);
    change_unit("active", "running", 0);
    change_unit("failed", "failed-before-auto-restart", 0);
    change_unit("activating", "auto-restart", 0);
    change_unit("active", "running", 0);
    assert_true(sd_bus_emit_signal(manager->bus, UNIT_PATH, "org.freedesktop.DBus.Properties",
                                   "PropertiesChanged", "sa{sv}as", "another.Interface", 1,
                                   "ActiveState", "s", "failed", 0) >= 0);
    change_unit("inactive", "dead", 6);
    exchange_messages();
    assert_int_equal(f->checks, 0);
    change_unit("failed", "failed", 0);
    await_check(f, 0);
    change_unit("failed", "failed", 0);
    change_unit("activating", "start", 0); /* it has not been active since */
    change_unit("failed", "failed", 0);
    exchange_messages();
    assert_int_equal(run(f, OPERATION_IS_ALIVE, UNIT), AGENT_GENERIC);
    assert_int_equal(f->checks, 1);
}

/* It ends before the watch has subscribed to its signals. */
static void test_unit_that_is_down_at_once(void **state)
{
    struct agent_fixture *f = *state;

    assert_int_equal(run(f, OPERATION_IS_ALIVE, UNIT), AGENT_OK);
    manager->active_state = "inactive";
    await_check(f, 0);
}

static void count_check(void *fixture, const char *resource_id, const char *what)
{
    assert_string_equal(resource_id, "r");
    assert_true(strcmp(what, "unit web.service ended") == 0 ||
                strcmp(what, "unit alias.service ended") == 0);
    ((struct agent_fixture *)fixture)->checks++;
}

/* Watches a resource without the runner. */
static struct watch *watch_unit_of(struct agent_fixture *f, const char *agent)
{
    const struct watch_options options = {f->loop, f->folder, .check = count_check, .context = f};
    struct watch *watch = NULL;

    assert_int_equal(watch_create(&options, &watch), 0);
    watch_begin(watch, &(struct watched_resource){.id = "r", .agent = agent});
    return watch;
}

/* Pacemaker has classes for them. On Debian the scripts have systemd do the work. */
static void test_unit_of_an_init_script(void **state)
{
    static const char *const agents[] = {"service:web", "lsb:web"};
    struct agent_fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(agents); i++) {
        manager->active_state = "active";
        manager->was_asked = false;
        struct watch *watch = watch_unit_of(f, agents[i]);
        await_flag(f, &manager->was_asked);
        change_unit("failed", "failed", 0);
        await_check(f, i);
        assert_null(watch_describe(watch, "r"));
        watch_destroy(watch);
    }
}

static void on_observed_unit(void *changes, const char *, const struct watch_loss *loss)
{
    strcat(changes, !loss ? "back " : loss->is_orderly ? "stopped " : "died ");
}

/* Each state lasts until the watch has read it. */
static void observe_unit(const char *agent, const char *first_state, const char *expected)
{
    static const struct {
        const char *state;
        uint32_t job;
    } steps[] = {{"active", 0}, {"deactivating", 7}, {"failed", 0},  {"active", 8},
                 {"active", 0}, {"deactivating", 0}, {"inactive", 0}};
    struct agent_fixture *f = manager->f;
    struct watch *watch = NULL;
    char changes[128] = "";

    change_unit(first_state, first_state, 0);
    manager->was_asked = false;
    assert_int_equal(
        watch_create(&(struct watch_options){f->loop, f->folder, .observe = on_observed_unit,
                                             .context = changes},
                     &watch),
        0);
    watch_begin(watch, &(struct watched_resource){.id = "r", .agent = agent});
    await_flag(f, &manager->was_asked);
    for (size_t i = 0; i <= ARRAY_SIZE(steps); i++) {
        exchange_messages();
        if (i < ARRAY_SIZE(steps))
            change_unit(steps[i].state, steps[i].state, steps[i].job);
    }
    assert_string_equal(changes, expected);
    watch_destroy(watch);
}

static void test_observer_learns_how_a_unit_ended(void **)
{
    observe_unit("systemd:web", "failed", "stopped back stopped back died ");
    observe_unit("lsb:web", "inactive", "stopped back died ");
}

/* The signals come from the path of the unit's own name. A unit that ends again is reported again. */
static void test_alias(void **state)
{
    struct agent_fixture *f = *state;
    struct watch *watch = watch_unit_of(f, "systemd:alias");

    await_flag(f, &manager->was_asked_by_id);
    for (unsigned i = 0; i < 2; i++) {
        change_unit("active", "running", 0);
        change_unit("inactive", "dead", 0);
        await_check(f, i);
    }
    watch_destroy(watch);
}

static void await_jobs(struct agent_fixture *f, unsigned count)
{
    while (manager->jobs < count)
        assert_true(sd_event_run(f->loop, 20000000) > 0);
    exchange_messages();
}

/* Begins an operation whose job does not end by itself, and returns when the runner knows the job. */
static void begin_job(struct agent_fixture *f, enum operation_kind kind, uint32_t timeout_ms)
{
    const unsigned before = manager->jobs;

    manager->job_result = NULL;
    assert_int_equal(begin(f, kind, UNIT, timeout_ms), 0);
    await_jobs(f, before + 1);
}

/* An ordinary stop would wait for the service, and its time limit would have systemd kill the unit. */
static void test_stops_at_shutdown(void **state)
{
    struct agent_fixture *f = *state;

    begin_job(f, OPERATION_STOP, 7000);
    begin_job(f, OPERATION_START, 7000);
    agent_runner_shut_down(f->runner);
    await_jobs(f, 3);
    assert_string_equal(manager->last_call, "StopUnit web.service ignore-dependencies");
    clock_run_ms(7000);
    assert_true(f->results == 1 && f->result_id == f->last_id); /* only the start is given up */
    end_job(JOB_PATH, "done");
    await_result(f);
    assert_int_equal(manager->jobs, 3);
    manager->job_result = "done";
    manager->last_call[0] = '\0';
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    assert_string_equal(manager->last_call, "StopUnit web.service ignore-dependencies");
}

static void test_machine_without_systemd(void **state)
{
    struct agent_fixture *f = *state;

    /* The bus exists, but systemd is not on it. The runner keeps its connection without the variable. */
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    leave_bus();
    unsetenv("DBUS_SYSTEM_BUS_ADDRESS");
    manager->has_booted = true;
    no_answer(f, OPERATION_STOP, "systemd does not answer");
    manager->has_booted = false;
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    assert_int_equal(run(f, OPERATION_PROBE, UNIT), AGENT_NOT_RUNNING);
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_NOT_RUN);
    assert_non_null(strstr(f->detail, "systemd is not running on this machine"));
}

#define ORDER_FILE "/run/systemd/system/web.service.d/50-clusport.conf"

static int find_unit(const char *spec)
{
    _cleanup_free_ char *path = NULL, *obstacle = NULL;

    return agent_find(&(struct agent_options){0}, spec, &path, &obstacle);
}

/* This case comes last, because the process keeps its own /run. */
static void test_unit_stops_after_the_service(void **state)
{
    struct agent_fixture *f = *state;
    char text[100] = "";

    if (unshare(CLONE_NEWNS) < 0) {
        print_message("skipped: a mount namespace needs root\n");
        skip();
    }
    assert_return_code(mount(NULL, "/", NULL, MS_REC | MS_PRIVATE, NULL), errno);
    assert_return_code(mount("none", "/run", "tmpfs", 0, NULL), errno);
    assert_true(mkdir("/run/systemd", 0755) == 0 && mkdir("/run/systemd/system", 0755) == 0);
    manager->own_unit = "session-1.scope";
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
    manager->own_unit = "clusportd.service";
    manager->is_late = true; /* the order would be a cycle */
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
    assert_string_equal(
        log_take(), "warning: unit_not_ordered unit=\"web.service\" reason=\"the unit is ordered "
                    "after the cluster service\" consequence=\"systemd stops it on its own when "
                    "the machine shuts down\"\n");
    manager->is_late = false;
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    assert_int_equal(run(f, OPERATION_IS_ALIVE, UNIT), AGENT_OK);
    assert_true(manager->reloads == 0 && access(ORDER_FILE, F_OK) < 0);
    for (int i = 0; i < 2; i++) {
        manager->last_call[0] = '\0';
        assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
        assert_string_equal(manager->last_call, "StartUnit web.service replace");
        assert_int_equal(manager->reloads, 1);
    }
    assert_return_code(unlink(ORDER_FILE), errno);
    assert_int_equal(run(f, OPERATION_PROBE, UNIT), AGENT_OK);
    assert_int_equal(manager->reloads, 2);
    FILE *file = fopen(ORDER_FILE, "re");
    assert_true(file && fread(text, 1, sizeof(text) - 1, file) > 0);
    fclose(file);
    assert_non_null(strstr(text, "[Unit]\nBefore=clusportd.service\n"));
    assert_string_equal(log_take(), "");

    /* A unit that cannot be ordered starts all the same. */
    assert_int_equal(find_unit("systemd:own@a"), -ENOENT);
    assert_return_code(mkdir("/run/systemd/system/own@.service", 0755), errno);
    assert_return_code(mkdir("/run/systemd/system/own.timer", 0755), errno);
    assert_return_code(unlink(ORDER_FILE), errno);
    assert_return_code(mount(NULL, "/run", NULL, MS_REMOUNT | MS_RDONLY, NULL), errno);
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_OK);
    assert_non_null(strstr(log_take(), "reason=\"Read-only file system\""));
    assert_int_equal(manager->reloads, 2);

    /* An instance is found by its template. */
    assert_int_equal(find_unit("systemd:own@a.b"), 0);
    assert_int_equal(find_unit("systemd:own.timer"), 0);
    assert_int_equal(find_unit("systemd:own@a.timer"), -ENOENT);
    assert_int_equal(find_unit("systemd:own"), -ENOENT);
}

static void test_no_such_unit(void **state)
{
    struct agent_fixture *f = *state;

    manager->refusal = "org.freedesktop.systemd1.NoSuchUnit";
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_NOT_RUN, "there is no unit web.service");
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
    assert_int_equal(run(f, OPERATION_LOOKS_ALIVE, UNIT), AGENT_NOT_RUNNING);
    manager->refusal = "org.freedesktop.DBus.Error.AccessDenied";
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_GENERIC);
    no_answer(f, OPERATION_LOOKS_ALIVE, "web.service: as the test wants");
    manager->refusal = manager->active_state = NULL;
    no_answer(f, OPERATION_LOOKS_ALIVE, "web.service: the state is hidden");
    EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_GENERIC, "web.service: the state is hidden");
}

static void test_job_without_end(void **state)
{
    struct agent_fixture *f = *state;

    begin_job(f, OPERATION_START, 200);
    begin_job(f, OPERATION_STOP, 300);
    begin_job(f, OPERATION_STOP, 100);
    end_job(MANAGER_PATH "/job/8", "done"); /* the job of another program */
    exchange_messages();
    for (unsigned i = 1; i <= 3; i++) {
        assert_int_equal(f->results, i - 1);
        clock_run_ms(100);
        assert_int_equal(f->exit_code, AGENT_TIMED_OUT);
    }
    assert_string_equal(f->detail, "stop did not finish within 300 ms");
    begin_job(f, OPERATION_STOP, 100);
    begin_job(f, OPERATION_STOP, 200);
    begin_job(f, OPERATION_STOP, 100);
    clock_run_ms(100);
    end_job(JOB_PATH, "done");
    await_result(f);
    assert_true(f->exit_code == AGENT_OK && f->result_id == f->last_id - 1);
}

/* A start that has not reached systemd has started nothing. */
static void test_errors_of_the_bus(void **state)
{
    static const char *const names[] = {
        SD_BUS_ERROR_SERVICE_UNKNOWN, SD_BUS_ERROR_NAME_HAS_NO_OWNER, SD_BUS_ERROR_NO_SERVER,
        SD_BUS_ERROR_FILE_NOT_FOUND, "org.freedesktop.DBus.Error.Spawn.ChildExited"};
    struct agent_fixture *f = *state;

    for (size_t i = 0; i < ARRAY_SIZE(names); i++) {
        manager->refusal = names[i];
        EXPECT_RUN(f, OPERATION_START, UNIT, AGENT_NOT_RUN,
                   "systemd does not answer: as the test wants");
    }
}

static void test_job_outlasts_an_earlier_operation(void **state)
{
    struct agent_fixture *f = *state;

    manager->job_result = NULL;
    assert_int_equal(begin(f, OPERATION_IS_ALIVE, UNIT, 20000), 0);
    assert_int_equal(begin(f, OPERATION_STOP, UNIT, 20000), 0);
    await_result(f);
    assert_int_equal(f->result_id, f->last_id - 1);
    end_job(JOB_PATH, "done");
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_OK);
}

static void test_no_systemd_on_the_bus(void **state)
{
    struct agent_fixture *f = *state;

    leave_bus();
    assert_int_equal(run(f, OPERATION_START, UNIT), AGENT_NOT_RUN);
    assert_non_null(strstr(f->detail, "systemd does not answer"));
    no_answer(f, OPERATION_LOOKS_ALIVE, "systemd does not answer");
}

static void test_bus_goes_away(void **state)
{
    struct agent_fixture *f = *state;

    begin_job(f, OPERATION_STOP, 700);
    begin_job(f, OPERATION_START, 20000);
    stop_bus();
    await_result(f);
    assert_true(f->result_id == f->last_id && f->exit_code == AGENT_GENERIC);
    assert_string_equal(f->detail, "the connection to systemd broke");
    await_result(f);
    assert_int_equal(f->exit_code, AGENT_NOT_RUN);
    no_answer(f, OPERATION_STOP, "systemd does not answer");
    leave_bus();
    open_bus();
    manager->job_result = "done";
    assert_int_equal(run(f, OPERATION_STOP, UNIT), AGENT_OK);
}

static void test_watch_continues_on_a_new_bus(void **state)
{
    struct agent_fixture *f = *state;

    for (unsigned i = 0; i < 2; i++) {
        manager->active_state = "active";
        manager->was_asked = false;
        assert_int_equal(run(f, OPERATION_IS_ALIVE, UNIT), AGENT_OK);
        manager->subscribed = false; /* the watch has a connection of its own */
        await_flag(f, &manager->was_asked);
        assert_true(manager->subscribed);
        change_unit("failed", "failed", 0);
        await_check(f, i);
        leave_bus();
        stop_bus();
        take_events(f);
        open_bus();
    }
}

int main(void)
{
#define CASE(f) cmocka_unit_test_setup_teardown(f, systemd_setup, systemd_teardown)
    const struct CMUnitTest tests[] = {
        CASE(test_start_and_stop),
        CASE(test_unit_that_does_not_run),
        CASE(test_unit_from_property),
        CASE(test_monitor),
        CASE(test_unit_that_restarts),
        CASE(test_unit_of_an_init_script),
        CASE(test_no_such_unit),
        CASE(test_job_without_end),
        CASE(test_no_systemd_on_the_bus),
        CASE(test_bus_goes_away),
        CASE(test_observer_learns_how_a_unit_ended),
        CASE(test_alias),
        CASE(test_machine_without_systemd),
        CASE(test_job_outlasts_an_earlier_operation),
        CASE(test_unit_that_is_down_at_once),
        CASE(test_errors_of_the_bus),
        CASE(test_watch_continues_on_a_new_bus),
        CASE(test_stops_at_shutdown),
        CASE(test_unit_stops_after_the_service),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
