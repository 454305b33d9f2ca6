/* SPDX-License-Identifier: MIT */
#include "systemd_fixture.h"

#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>
#include <systemd/sd-login.h>

#include "agent/dpkg_lock.h"
#include "base/macro.h"
#include "support/frozen_clock.h"
#include "support/log_record.h"
#include "support/test.h"

struct manager *manager;

/* Replaces the function of libsystemd, which would name the unit that runs the tests. */
int sd_pid_get_unit(pid_t, char **ret)
{
    if (!manager->own_unit)
        return -ENODATA;
    *ret = strdup(manager->own_unit);
    return 0;
}

static int on_reload(sd_bus_message *m, void *, sd_bus_error *)
{
    manager->reloads++;
    return sd_bus_reply_method_return(m, NULL);
}

/* Gives "Id" and "Before". Each name is an alias of web.service, which comes after late.target. */
static int on_names(sd_bus *, const char *path, const char *, const char *property,
                    sd_bus_message *reply, void *, sd_bus_error *)
{
    manager->was_asked_by_id |= strcmp(path, UNIT_PATH) == 0;
    if (strcmp(property, "Id") == 0)
        return sd_bus_message_append(reply, "s", "web.service");
    if (strstr(path, "/late_2etarget"))
        return sd_bus_message_append(reply, "as", 1, "web.service");
    return sd_bus_message_append(reply, "as", 1,
                                 manager->is_late ? "late.target" : "shutdown.target");
}

static int on_subscribe(sd_bus_message *m, void *, sd_bus_error *)
{
    manager->subscribed = true;
    return sd_bus_reply_method_return(m, NULL);
}

static int on_job(sd_bus_message *m, void *, sd_bus_error *error)
{
    const char *unit, *mode;
    int r;

    if (manager->refusal)
        return sd_bus_error_set(error, manager->refusal, "as the test wants");
    assert_true(sd_bus_message_read(m, "ss", &unit, &mode) >= 0);
    snprintf(manager->last_call, sizeof(manager->last_call), "%s %s %s",
             sd_bus_message_get_member(m), unit, mode);
    manager->jobs++;
    r = sd_bus_reply_method_return(m, "o", JOB_PATH);
    if (r >= 0 && manager->job_result && manager->subscribed)
        r = sd_bus_emit_signal(manager->bus, MANAGER_PATH, "org.freedesktop.systemd1.Manager",
                               "JobRemoved", "uoss", 7, JOB_PATH, unit, manager->job_result);
    return r;
}

static int on_load(sd_bus_message *m, void *, sd_bus_error *error)
{
    const char *unit;

    if (manager->refusal)
        return sd_bus_error_set(error, manager->refusal, "as the test wants");
    assert_true(sd_bus_message_read(m, "s", &unit) >= 0);
    assert_string_equal(unit, "web.service");
    return sd_bus_reply_method_return(m, "o", UNIT_PATH);
}

static int on_active_state(sd_bus *, const char *, const char *, const char *,
                           sd_bus_message *reply, void *, sd_bus_error *error)
{
    if (!manager->active_state)
        return sd_bus_error_set(error, SD_BUS_ERROR_ACCESS_DENIED, "the state is hidden");
    return sd_bus_message_append(reply, "s", manager->active_state);
}

static int on_sub_state(sd_bus *, const char *, const char *, const char *, sd_bus_message *reply,
                        void *, sd_bus_error *)
{
    manager->was_asked = true;
    return sd_bus_message_append(reply, "s", manager->sub_state);
}

static int on_job_of_unit(sd_bus *, const char *, const char *, const char *, sd_bus_message *reply,
                          void *, sd_bus_error *)
{
    return sd_bus_message_append(reply, "(uo)", manager->job, manager->job ? JOB_PATH : "/");
}

static int on_conditions(sd_bus *, const char *, const char *, const char *, sd_bus_message *reply,
                         void *, sd_bus_error *)
{
    return sd_bus_message_append(reply, "a(sbbsi)", 3, "ConditionUser", false, false, "root", 1,
                                 "ConditionPathExists", false, true, "/srv/web/off",
                                 manager->condition, "ConditionHost", true, false, "web",
                                 manager->trigger);
}

static const sd_bus_vtable manager_vtable[] = {
    SD_BUS_VTABLE_START(0),
    SD_BUS_METHOD("Subscribe", "", "", on_subscribe, SD_BUS_VTABLE_UNPRIVILEGED),
    SD_BUS_METHOD("Reload", "", "", on_reload, SD_BUS_VTABLE_UNPRIVILEGED),
    SD_BUS_METHOD("StartUnit", "ss", "o", on_job, SD_BUS_VTABLE_UNPRIVILEGED),
    SD_BUS_METHOD("StopUnit", "ss", "o", on_job, SD_BUS_VTABLE_UNPRIVILEGED),
    SD_BUS_METHOD("LoadUnit", "s", "o", on_load, SD_BUS_VTABLE_UNPRIVILEGED),
    SD_BUS_SIGNAL("JobRemoved", "uoss", 0),
    SD_BUS_VTABLE_END,
};

static const sd_bus_vtable unit_vtable[] = {
    SD_BUS_VTABLE_START(0),
    SD_BUS_PROPERTY("ActiveState", "s", on_active_state, 0, SD_BUS_VTABLE_PROPERTY_EMITS_CHANGE),
    SD_BUS_PROPERTY("SubState", "s", on_sub_state, 0, SD_BUS_VTABLE_PROPERTY_EMITS_CHANGE),
    SD_BUS_PROPERTY("Job", "(uo)", on_job_of_unit, 0, SD_BUS_VTABLE_PROPERTY_EMITS_CHANGE),
    SD_BUS_PROPERTY("Id", "s", on_names, 0, 0),
    SD_BUS_PROPERTY("Before", "as", on_names, 0, 0),
    SD_BUS_PROPERTY("Conditions", "a(sbbsi)", on_conditions, 0, 0),
    SD_BUS_VTABLE_END,
};

/* Returns when the daemon has printed its address: then it can be reached. */
static pid_t start_bus(const char *address)
{
    char argument[256], line[512];
    int fds[2];
    pid_t pid;

    snprintf(argument, sizeof(argument), "--address=%s", address);
    assert_int_equal(pipe(fds), 0);
    pid = fork();
    assert_true(pid >= 0);
    if (pid == 0) {
        prctl(PR_SET_PDEATHSIG, SIGKILL);
        dup2(fds[1], STDOUT_FILENO);
        execlp("dbus-daemon", "dbus-daemon", "--session", "--nofork", "--nopidfile",
               "--print-address", argument, NULL);
        _exit(127);
    }
    close(fds[1]);
    assert_true(read(fds[0], line, sizeof(line)) > 0);
    close(fds[0]);
    return pid;
}

void open_bus(void)
{
    char address[128];

    snprintf(address, sizeof(address), "%s/bus", manager->f->folder);
    unlink(address);
    snprintf(address, sizeof(address), "unix:path=%s/bus", manager->f->folder);
    setenv("DBUS_SYSTEM_BUS_ADDRESS", address, 1);
    manager->daemon = start_bus(address);
    assert_true(sd_bus_open_system(&manager->bus) >= 0);
    assert_true(sd_bus_add_object_vtable(manager->bus, NULL, MANAGER_PATH,
                                         "org.freedesktop.systemd1.Manager", manager_vtable,
                                         NULL) >= 0);
    assert_true(sd_bus_add_fallback_vtable(manager->bus, NULL, MANAGER_PATH "/unit",
                                           "org.freedesktop.systemd1.Unit", unit_vtable, NULL,
                                           NULL) >= 0);
    assert_true(sd_bus_request_name(manager->bus, "org.freedesktop.systemd1", 0) >= 0);
    assert_true(sd_bus_attach_event(manager->bus, manager->f->loop, 0) >= 0);
}

static bool skip_retry_delay(void)
{
    const bool retries = clock_has_timer(500);
    if (retries)
        clock_run_ms(500);
    return retries;
}

int systemd_setup(void **state)
{
    manager = calloc(1, sizeof(*manager));
    assert_non_null(manager);
    agent_fixture_setup((void **)&manager->f);
    manager->f->pass_time = skip_retry_delay;
    log_take();
    open_bus();
    manager->active_state = "active";
    manager->sub_state = "running";
    manager->job_result = "done";
    *state = manager->f;
    return 0;
}

void stop_bus(void)
{
    if (manager->daemon > 0) {
        kill(manager->daemon, SIGKILL);
        waitpid(manager->daemon, NULL, 0);
    }
    manager->daemon = 0;
}

void leave_bus(void)
{
    if (manager->bus)
        sd_bus_detach_event(manager->bus);
    manager->bus = sd_bus_flush_close_unref(manager->bus);
}

int systemd_teardown(void **)
{
    leave_bus();
    stop_bus();
    agent_fixture_teardown((void **)&manager->f);
    free(manager);
    return 0;
}

/* Replaces the function of libsystemd, which would tell of the machine that runs the tests. */
int sd_booted(void)
{
    return manager->has_booted;
}

/* Replaces the agent's function for the same reason. */
bool dpkg_lock_is_held(void)
{
    return manager->runs_dpkg;
}

void change_unit(const char *active_state, const char *sub_state, uint32_t job)
{
    manager->active_state = active_state;
    manager->sub_state = sub_state;
    manager->job = job;
    assert_true(sd_bus_emit_properties_changed(manager->bus, UNIT_PATH,
                                               "org.freedesktop.systemd1.Unit", "ActiveState",
                                               "SubState", "Job", NULL) >= 0);
}

void end_job(const char *path, const char *result)
{
    assert_true(sd_bus_emit_signal(manager->bus, MANAGER_PATH, "org.freedesktop.systemd1.Manager",
                                   "JobRemoved", "uoss", 7, path, "web.service", result) >= 0);
}

/* The bus answers a call after it has passed on the caller's earlier messages. */
void exchange_messages(void)
{
    assert_true(sd_bus_call_method(manager->bus, "org.freedesktop.DBus", "/",
                                   "org.freedesktop.DBus", "GetId", NULL, NULL, NULL) >= 0);
    while (sd_event_run(manager->f->loop, 0) > 0)
        ;
}
