/* SPDX-License-Identifier: MIT */
#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include "agent/operation.h"
#include "agent/unit_facts.h"
#include "agent/unit_order.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/text.h"

/* Controls units through systemd's manager on the system bus, and never blocks for an answer. A start or stop is a
 * job, whose end comes as a signal. A monitor reads the unit's ActiveState. A stop ends only when the
 * unit's parts have stopped too: unit_facts.h. */

#define NO_SUCH_UNIT SYSTEMD ".NoSuchUnit"
#define SPAWN_ERRORS "org.freedesktop.DBus.Error.Spawn."
#define BROKEN "the connection to systemd broke"

struct unit_operation {
    struct operation o;
    char *unit;
    char *path;      /* path of the unit's object; an alias has that of its unit */
    char *job;       /* path of the latest job, once it is known */
    char *part;      /* the part that a stop has turned to, or NULL for the unit itself */
    json_t *stopped; /* its keys are the units that a stop has handled */
    sd_bus_slot *call;
    struct unit_order order;
    struct unit_walk walk;
    struct unit_operation *next, **at; /* on the link's list */
};

struct systemd_link {
    sd_bus *bus;
    sd_bus_slot *jobs, *lost;
    struct unit_operation *operations;
};

static struct unit_operation *unit_operation_of(struct operation *o)
{
    return container_of(o, struct unit_operation, o);
}

void systemd_link_free(struct systemd_link *l)
{
    if (!l)
        return;
    PRE(!l->operations);
    sd_bus_slot_unref(l->jobs);
    sd_bus_slot_unref(l->lost);
    if (l->bus)
        sd_bus_detach_event(l->bus);
    sd_bus_close_unref(l->bus);
    free(l);
}

static void systemd_link_freep(struct systemd_link **l)
{
    systemd_link_free(*l);
}

/* Returns whether the call did not reach systemd: it is not on the bus, or there is no bus. */
static bool is_systemd_unreachable(const sd_bus_error *e)
{
    static const char *const names[] = {
        "org.freedesktop.DBus.Error.ServiceUnknown",
        "org.freedesktop.DBus.Error.NameHasNoOwner",
        "org.freedesktop.DBus.Error.NoServer",
        "org.freedesktop.DBus.Error.FileNotFound",
    };

    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (sd_bus_error_has_name(e, names[i]))
            return true;
    /* The bus tried to start systemd on demand. */
    return e->name && strncmp(e->name, SPAWN_ERRORS, strlen(SPAWN_ERRORS)) == 0;
}

/* Asks again later, unless this machine has no systemd, as in a container. */
static void retry_without_answer(struct operation *o, const char *detail)
{
    o->lacks_systemd = !getenv("DBUS_SYSTEM_BUS_ADDRESS") && sd_booted() == 0;
    operation_retry(
        o, o->lacks_systemd ? "systemd is not running on this machine, and units need it" : detail);
}

/* Handles an error of a call. A start that may have reached systemd fails, so that a stop follows. All other
 * operations are tried again. */
static void handle_bus_error(struct unit_operation *u, const sd_bus_error *e)
{
    bool is_start = u->o.kind == OPERATION_START;
    char detail[512];

    if (sd_bus_error_has_name(e, NO_SUCH_UNIT)) {
        /* A unit that does not exist does not run, so a stop has nothing to do. */
        snprintf(detail, sizeof(detail), "there is no unit %s", u->unit);
        operation_done(&u->o,
                       u->o.kind == OPERATION_STOP ? AGENT_OK
                       : is_start                  ? AGENT_NOT_RUN
                                                   : AGENT_NOT_RUNNING,
                       detail);
        return;
    }
    snprintf(detail, sizeof(detail), "%s: %s",
             is_systemd_unreachable(e) ? "systemd does not answer" : u->unit,
             e->message ? e->message : e->name);
    if (is_systemd_unreachable(e))
        retry_without_answer(&u->o, detail);
    else if (is_start)
        operation_done(&u->o, AGENT_GENERIC, detail);
    else
        operation_retry(&u->o, detail);
}

static sd_bus *bus_of_operation(const struct unit_operation *u)
{
    return (*runner_systemd(u->o.runner))->bus;
}

static void finish_with_remark(struct unit_operation *u, const char *remark)
{
    u->o.has_remark = remark != NULL;
    operation_done(&u->o, AGENT_OK, remark ? remark : "");
}

/* The unit runs, whether or not these further questions get an answer. */
static void on_running_unit_read(struct unit_walk *w, const sd_bus_error *error)
{
    _cleanup_free_ char *note =
        !error && units_hide_crash(w->units) ? units_explain_hidden_crash(w->units) : NULL;

    finish_with_remark(container_of(w, struct unit_operation, walk), note);
}

/* Ends a start or check that has found the unit running. */
static void report_running_unit(struct unit_operation *u)
{
    if (unit_walk_begin(&u->walk, bus_of_operation(u), u->unit, &unit_query_monitor,
                        on_running_unit_read) < 0)
        operation_done(&u->o, AGENT_OK, "");
}

/* ---- stops ---- */

static int call_manager(struct systemd_link *l, struct unit_operation *u);

static const char *unit_of_job(const struct unit_operation *u)
{
    return u->part ? u->part : u->unit;
}

static void finish_unit_stop(struct unit_operation *u)
{
    const char *trigger = units_find_active_trigger(u->walk.units);
    _cleanup_free_ char *remark = trigger
                                      ? text_format("%s was left active, and can start %s again; "
                                                    "'clusport check' says whether it has",
                                                    trigger, u->unit)
                                      : NULL;

    finish_with_remark(u, remark);
}

/* systemd stops the parts too, but no job of the unit waits for them. A second request for a part
 * joins its job. At shutdown that request also frees the job from systemd's order. */
static void on_units_to_stop_read(struct unit_walk *w, const sd_bus_error *error)
{
    struct unit_operation *u = container_of(w, struct unit_operation, walk);

    if (error && u->stopped) {
        handle_bus_error(u, error);
        return;
    }
    const char *next = error ? u->unit : units_choose_stop(w->units, u->stopped);
    if (!next) {
        finish_unit_stop(u);
        return;
    }
    const bool is_part = strcmp(next, u->unit) != 0;
    free(u->part);
    u->part = is_part ? strdup(next) : NULL;
    if (is_part && !u->part)
        operation_retry(&u->o, strerror(ENOMEM));
    else if (call_manager(*runner_systemd(u->o.runner), u) < 0)
        operation_retry(&u->o, BROKEN);
}

static int read_units_to_stop(struct unit_operation *u)
{
    return unit_walk_begin(&u->walk, bus_of_operation(u), u->unit, &unit_query_stop,
                           on_units_to_stop_read);
}

static void continue_unit_stop(struct unit_operation *u)
{
    if (!u->stopped)
        u->stopped = json_object();
    if (json_object_set_new(u->stopped, unit_of_job(u), json_true()) < 0)
        operation_retry(&u->o, strerror(ENOMEM));
    else if (read_units_to_stop(u) < 0)
        operation_retry(&u->o, BROKEN);
}

/* A part can have RefuseManualStop=yes. The job that systemd has given it will stop it, but at
 * shutdown that job may wait for the service. */
static void handle_refused_part(struct unit_operation *u, const sd_bus_error *e)
{
    char detail[512];

    snprintf(detail, sizeof(detail), "%s, which belongs to %s, has not stopped", u->part, u->unit);
    if (sd_bus_error_has_name(e, NO_SUCH_UNIT) || runner_is_shutting_down(u->o.runner))
        continue_unit_stop(u);
    else
        operation_retry(&u->o, detail);
}

/* ---- starts, jobs and checks ---- */

/* Describes the first condition of a unit that is not met, as its file has it. */
static int read_unmet_condition(sd_bus_message *m, char *ret, size_t size)
{
    const char *type, *value;
    int is_trigger, is_negated, state, r;

    r = sd_bus_message_enter_container(m, 'v', "a(sbbsi)");
    if (r >= 0)
        r = sd_bus_message_enter_container(m, 'a', "(sbbsi)");
    while (r >= 0 && (r = sd_bus_message_read(m, "(sbbsi)", &type, &is_trigger, &is_negated, &value,
                                              &state)) > 0)
        if (state < 0 && !ret[0])
            snprintf(ret, size, "%s=%s%s%s is not met", type, is_trigger ? "|" : "",
                     is_negated ? "!" : "", value);
    if (r >= 0)
        r = sd_bus_message_exit_container(m);
    return r < 0 ? r : sd_bus_message_exit_container(m);
}

/* Reads the unit's state and unmet condition after its start job. The state is "" if systemd does not send it. */
static void read_started_unit(sd_bus_message *m, const char **ret_state, char *ret_condition,
                              size_t size)
{
    const char *name;

    *ret_state = "";
    if (sd_bus_message_enter_container(m, 'a', "{sv}") < 0)
        return;
    while (sd_bus_message_enter_container(m, 'e', "sv") > 0) {
        int r = sd_bus_message_read(m, "s", &name);
        if (r >= 0 && strcmp(name, "ActiveState") == 0)
            r = sd_bus_message_read(m, "v", "s", ret_state);
        else if (r >= 0 && strcmp(name, "Conditions") == 0)
            r = read_unmet_condition(m, ret_condition, size);
        else if (r >= 0)
            r = sd_bus_message_skip(m, "v");
        if (r < 0 || sd_bus_message_exit_container(m) < 0)
            return;
    }
}

static int on_started_unit(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct unit_operation *u = userdata;
    const char *state;
    char condition[192] = "", detail[512];

    (void)error;
    u->call = sd_bus_slot_unref(u->call);
    if (sd_bus_message_is_method_error(m, NULL)) {
        handle_bus_error(u, sd_bus_message_get_error(m));
        return 0;
    }
    read_started_unit(m, &state, condition, sizeof(condition));
    if (strcmp(state, "inactive") != 0 && strcmp(state, "failed") != 0) {
        report_running_unit(u);
        return 0;
    }
    snprintf(detail, sizeof(detail), "%s is %s after its start: %s", u->unit, state,
             condition[0] ? condition : "it has already exited");
    operation_done(&u->o, AGENT_GENERIC, detail);
    return 0;
}

/* A start job is "done" too if the unit's conditions are not met, and then nothing runs. */
static void check_started_unit(sd_bus *bus, struct unit_operation *u)
{
    if (!u->path ||
        sd_bus_call_method_async(bus, &u->call, SYSTEMD, u->path, "org.freedesktop.DBus.Properties",
                                 "GetAll", on_started_unit, u, "s", SYSTEMD_UNIT) < 0)
        operation_done(&u->o, AGENT_GENERIC, BROKEN);
}

static void handle_job_result(struct unit_operation *u, const char *unit, const char *result)
{
    char detail[256];

    if (strcmp(result, "done") != 0) {
        snprintf(detail, sizeof(detail), "the %s job of %s ended: %s", u->o.name, unit, result);
        operation_done(&u->o, AGENT_GENERIC, detail);
    } else if (u->o.kind == OPERATION_START) {
        sd_bus_path_encode(SYSTEMD_PATH "/unit", unit, &u->path);
        check_started_unit(bus_of_operation(u), u);
    } else {
        continue_unit_stop(u);
    }
}

/* Two operations wait for one job if a part of a unit is a resource too. */
static int on_job_removed(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct systemd_link *l = userdata;
    struct unit_operation *next;
    const char *job, *unit, *result;

    (void)error;
    if (sd_bus_message_read(m, "uoss", NULL, &job, &unit, &result) < 0)
        return 0;
    for (struct unit_operation *u = l->operations; u; u = next) {
        next = u->next;
        if (u->job && strcmp(u->job, job) == 0)
            handle_job_result(u, unit, result);
    }
    return 0;
}

/* Ends or retries the operations that wait for a job, because they would wait forever. Running calls end with an
 * error of their own. */
static int on_bus_lost(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct systemd_link *l = userdata;
    struct unit_operation *next;

    (void)m;
    (void)error;
    for (struct unit_operation *u = l->operations; u; u = next) {
        next = u->next;
        if (u->job && u->o.kind == OPERATION_START)
            operation_done(&u->o, AGENT_GENERIC, BROKEN);
        else if (u->job)
            operation_retry(&u->o, BROKEN);
    }
    return 0;
}

static int systemd_link_open(sd_event *loop, struct systemd_link **ret)
{
    _cleanup_(systemd_link_freep) struct systemd_link *l = calloc(1, sizeof(*l));
    int r;

    if (!l)
        return -ENOMEM;
    r = sd_bus_open_system(&l->bus);
    if (r < 0)
        return r;
    r = sd_bus_match_signal_async(l->bus, &l->jobs, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                  "JobRemoved", on_job_removed, NULL, l);
    if (r >= 0)
        r = sd_bus_match_signal_async(l->bus, &l->lost, "org.freedesktop.DBus.Local",
                                      "/org/freedesktop/DBus/Local", "org.freedesktop.DBus.Local",
                                      "Disconnected", on_bus_lost, NULL, l);
    /* Without this call the manager sends no signals. */
    if (r >= 0)
        r = sd_bus_call_method_async(l->bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                     "Subscribe", NULL, NULL, NULL);
    if (r >= 0)
        r = sd_bus_attach_event(l->bus, loop, SD_EVENT_PRIORITY_NORMAL);
    if (r < 0)
        return r;
    *ret = TAKE_PTR(l);
    return 0;
}

/* Returns the open link in *ret. Opens a new one if the bus has gone away. */
static int systemd_link_get(struct agent_runner *runner, struct systemd_link **ret)
{
    struct systemd_link **l = runner_systemd(runner);
    int r;

    if (*l && sd_bus_is_open((*l)->bus) <= 0 && !(*l)->operations) {
        systemd_link_free(*l);
        *l = NULL;
    }
    if (!*l) {
        r = systemd_link_open(runner_loop(runner), l);
        if (r < 0)
            return r;
    }
    *ret = *l;
    return 0;
}

static int on_job_created(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct unit_operation *u = userdata;
    const char *job;

    (void)error;
    u->call = sd_bus_slot_unref(u->call);
    if (sd_bus_message_is_method_error(m, NULL)) {
        if (u->part)
            handle_refused_part(u, sd_bus_message_get_error(m));
        else
            handle_bus_error(u, sd_bus_message_get_error(m));
        return 0;
    }
    free(TAKE_PTR(u->job));
    if (sd_bus_message_read(m, "o", &job) >= 0)
        u->job = strdup(job);
    if (!u->job)
        operation_done(&u->o, AGENT_GENERIC, "systemd's reply cannot be parsed");
    return 0;
}

static void on_unit_ordered(struct unit_order *order)
{
    struct unit_operation *u = container_of(order, struct unit_operation, order);

    if (u->o.kind == OPERATION_PROBE)
        report_running_unit(u);
    else if (call_manager(*runner_systemd(u->o.runner), u) < 0)
        operation_retry(&u->o, BROKEN);
}

/* Orders the unit to stop after the service. Returns true if on_unit_ordered() continues the operation. */
static bool order_unit(struct unit_operation *u)
{
    u->order.unit = u->unit;
    u->order.done = on_unit_ordered;
    return unit_order_begin(&u->order, bus_of_operation(u)) > 0;
}

/* A unit that is "activating" or "deactivating" is neither running nor failed. */
static void report_unit_state(struct unit_operation *u, const char *state)
{
    bool runs = strcmp(state, "active") == 0 || strcmp(state, "reloading") == 0 ||
                strcmp(state, "refreshing") == 0;
    bool failed = strcmp(state, "failed") == 0;
    char detail[256];

    snprintf(detail, sizeof(detail), "%s is %s", u->unit, state);
    if (runs && u->o.kind == OPERATION_PROBE &&
        order_unit(u)) /* the service has not started the unit itself */
        return;
    if (runs)
        report_running_unit(u);
    else if (failed && u->o.kind != OPERATION_PROBE)
        operation_done(&u->o, AGENT_GENERIC, detail);
    else if (failed || strcmp(state, "inactive") == 0)
        operation_done(&u->o, AGENT_NOT_RUNNING, detail);
    else
        operation_retry(&u->o, detail);
}

static int on_active_state(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct unit_operation *u = userdata;
    const char *state;

    (void)error;
    u->call = sd_bus_slot_unref(u->call);
    if (sd_bus_message_is_method_error(m, NULL))
        handle_bus_error(u, sd_bus_message_get_error(m));
    else if (sd_bus_message_read(m, "v", "s", &state) >= 0)
        report_unit_state(u, state);
    else
        operation_done(&u->o, AGENT_GENERIC, "systemd's reply cannot be parsed");
    return 0;
}

static int on_unit_loaded(sd_bus_message *m, void *userdata, sd_bus_error *error)
{
    struct unit_operation *u = userdata;
    const char *path;
    int r;

    (void)error;
    u->call = sd_bus_slot_unref(u->call);
    if (sd_bus_message_is_method_error(m, NULL)) {
        handle_bus_error(u, sd_bus_message_get_error(m));
        return 0;
    }
    r = sd_bus_message_read(m, "o", &path);
    if (r >= 0) {
        u->path = strdup(path);
        r = sd_bus_call_method_async(sd_bus_message_get_bus(m), &u->call, SYSTEMD, path,
                                     "org.freedesktop.DBus.Properties", "Get", on_active_state, u,
                                     "ss", SYSTEMD_UNIT, "ActiveState");
    }
    if (r < 0)
        operation_done(&u->o, AGENT_GENERIC, "systemd's reply cannot be parsed");
    return 0;
}

static int call_manager(struct systemd_link *l, struct unit_operation *u)
{
    bool is_start = u->o.kind == OPERATION_START;
    if (is_start || u->o.kind == OPERATION_STOP)
        return sd_bus_call_method_async(
            l->bus, &u->call, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
            is_start ? "StartUnit" : "StopUnit", on_job_created, u, "ss", unit_of_job(u),
            runner_is_shutting_down(u->o.runner) ? "ignore-dependencies" : "replace");
    return sd_bus_call_method_async(l->bus, &u->call, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                    "LoadUnit", on_unit_loaded, u, "s", u->unit);
}

/* At shutdown units are ordered to stop after the service: unit_order.h. An ordinary job for one would wait for the service,
 * which waits for the job. So the service asks for jobs without dependencies, also in place of those that wait already. */
void systemd_shut_down(struct systemd_link *l)
{
    for (const struct unit_operation *u = l ? l->operations : NULL; u; u = u->next)
        if (u->o.kind == OPERATION_STOP)
            sd_bus_call_method_async(l->bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                     "StopUnit", NULL, NULL, "ss", unit_of_job(u),
                                     "ignore-dependencies");
}

/* Returns whether the name is valid. It becomes part of a path. */
static bool can_be_unit(const char *name)
{
    const char *c = name;
    while (isalnum((unsigned char)*c) || (*c && strchr(":-_.\\@", *c)))
        c++;
    return *name && !*c && c - name <= 255;
}

static void link_add_operation(struct systemd_link *l, struct unit_operation *u)
{
    u->next = l->operations;
    u->at = &l->operations;
    if (u->next)
        u->next->at = &u->next;
    l->operations = u;
}

static void link_remove_operation(struct unit_operation *u)
{
    if (!u->at)
        return;
    *u->at = u->next;
    if (u->next)
        u->next->at = u->at;
}

static int systemd_start(struct operation *o)
{
    struct unit_operation *u = unit_operation_of(o);
    struct systemd_link *l;
    const char *name = o->spec[0] ? o->spec : parameters_find(&o->parameters, "unit");
    char detail[256];

    if (!name) {
        operation_retry(o, "no unit is named");
        return 0;
    }
    if (!can_be_unit(name)) {
        snprintf(detail, sizeof(detail), "no unit can have the name '%s'", name);
        operation_retry(o, detail);
        return 0;
    }
    u->unit = systemd_unit_name(name);
    if (!u->unit)
        return -ENOMEM;
    int r = systemd_link_get(o->runner, &l);
    if (r >= 0) {
        link_add_operation(l, u);
        /* A job that ignores dependencies does not wait for the parts that stop first. */
        if (o->kind == OPERATION_STOP && runner_is_shutting_down(o->runner))
            r = read_units_to_stop(u);
        else if (o->kind != OPERATION_START || !order_unit(u))
            r = call_manager(l, u);
    }
    if (r < 0) {
        snprintf(detail, sizeof(detail), "systemd does not answer: %s", strerror(-r));
        retry_without_answer(o, detail);
    }
    return 0;
}

/* While the machine shuts down, systemd's own limit for the unit counts, because a unit that is not awaited is
 * killed. */
static void systemd_expire(struct operation *o)
{
    if (o->kind != OPERATION_STOP || !unit_operation_of(o)->job ||
        !runner_is_shutting_down(o->runner))
        operation_done(o, AGENT_TIMED_OUT, "");
}

static void systemd_init(struct operation *o)
{
    (void)o; /* zeroes are enough */
}

static void systemd_fini(struct operation *o)
{
    struct unit_operation *u = unit_operation_of(o);

    link_remove_operation(u);
    sd_bus_slot_unref(u->call);
    unit_order_fini(&u->order);
    unit_walk_fini(&u->walk);
    json_decref(u->stopped);
    free(u->part);
    free(u->unit);
    free(u->path);
    free(u->job);
}

static bool unit_exists(const char *name)
{
    static const char *const folders[] = {
        "/etc/systemd/system",           "/run/systemd/system",     "/run/systemd/generator",
        "/usr/local/lib/systemd/system", "/usr/lib/systemd/system", "/lib/systemd/system",
    };
    struct stat st;

    for (size_t i = 0; i < ARRAY_SIZE(folders); i++) {
        _cleanup_free_ char *path = text_format("%s/%s", folders[i], name);

        if (path && stat(path, &st) == 0)
            return true;
    }
    return false;
}

/* An instance is found by its template: a@b.service by a@.service. */
static int systemd_find(const char *ocf_path, const char *spec, char **ret_path,
                        char **ret_obstacle)
{
    _cleanup_free_ char *unit = systemd_unit_name(spec), *template = NULL;
    const char *at, *suffix;

    (void)ocf_path, (void)ret_path, (void)ret_obstacle;
    if (!can_be_unit(spec))
        return -EINVAL;
    if (!unit)
        return -ENOMEM;
    if (unit_exists(unit))
        return 0;
    at = strchr(unit, '@');
    suffix = strrchr(unit, '.');
    if (!at || suffix < at)
        return -ENOENT;
    template = text_format("%.*s@%s", (int)(at - unit), unit, suffix);
    return !template ? -ENOMEM : unit_exists(template) ? 0 : -ENOENT;
}

const struct agent_class agent_class_systemd = {
    .prefix = "systemd:",
    .object_size = sizeof(struct unit_operation),
    .init = systemd_init,
    .start = systemd_start,
    .expire = systemd_expire,
    .fini = systemd_fini,
    .find = systemd_find,
};
