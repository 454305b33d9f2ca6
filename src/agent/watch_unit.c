/* SPDX-License-Identifier: MIT */
#include "agent/watch_unit.h"

#include <errno.h>
#include <string.h>
#include <systemd/sd-bus.h>

#include "agent/operation.h"
#include "agent/unit_facts.h"
#include "base/clock.h"
#include "base/macro.h"

#define PROPERTIES "org.freedesktop.DBus.Properties"

struct unit_link {
    sd_event *loop;
    sd_bus *bus; /* NULL until it is needed */
};

struct watched_unit {
    char *name, *path;
    sd_bus_slot *signals, *question;
    struct unit_state state;
    struct unit_course course;
    bool is_reported;
    void (*changed)(void *context, enum watched_change change);
    void *context;
};

/* A service that restarts automatically is "failed" or "inactive" for a moment, before it is
 * "activating". */
static void report_unit_change(struct watched_unit *u)
{
    const bool is_down = unit_state_is_down(&u->state);
    const bool is_active = strcmp(u->state.active, "active") == 0;
    const bool restarts = unit_state_awaits_restart(&u->state);

    unit_course_follow(&u->course, &u->state, clock_now_ms(CLOCK_MONOTONIC));
    if (u->state.job != 0 || restarts || (!is_down && !is_active) || is_down == u->is_reported)
        return;
    const bool is_orderly = !unit_course_has_died(&u->course);
    u->is_reported = is_down;
    if (u->changed)
        u->changed(u->context, is_active    ? WATCHED_BACK
                               : is_orderly ? WATCHED_STOPPED
                                            : WATCHED_DIED);
}

static int on_unit_change(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct watched_unit *u = userdata;
    const char *interface;

    if (sd_bus_message_read(m, "s", &interface) < 0)
        return 0;
    if (strcmp(interface, SYSTEMD ".Service") == 0) /* this signal comes first, and has "Result" */
        unit_state_read(&u->state, m);
    if (strcmp(interface, SYSTEMD_UNIT) != 0)
        return 0;
    unit_state_read(&u->state, m);
    report_unit_change(u);
    return 0;
}

static int watch_unit_path(sd_bus *bus, struct watched_unit *u, const char *name);

static int on_unit_state(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct watched_unit *u = userdata;
    _cleanup_free_ char *path = NULL;

    u->question = sd_bus_slot_unref(u->question);
    if (sd_bus_message_is_method_error(m, NULL))
        return 0;
    unit_state_read(&u->state, m);
    const char *id = u->state.id;
    /* Signals come from the path of the unit's own name, and none from that of an alias. */
    if (*id && sd_bus_path_encode(SYSTEMD_PATH "/unit", id, &path) >= 0 &&
        strcmp(path, u->path) != 0)
        watch_unit_path(sd_bus_message_get_bus(m), u, id);
    else
        report_unit_change(u);
    return 0;
}

/* Subscribes to the signals before it asks for the state, so that no change is missed. */
static int watch_unit_path(sd_bus *bus, struct watched_unit *u, const char *name)
{
    free(TAKE_PTR(u->path));
    u->signals = sd_bus_slot_unref(u->signals);
    int r = sd_bus_path_encode(SYSTEMD_PATH "/unit", name, &u->path);
    if (r >= 0)
        r = sd_bus_match_signal_async(bus, &u->signals, SYSTEMD, u->path, PROPERTIES,
                                      "PropertiesChanged", on_unit_change, NULL, u);
    if (r >= 0)
        r = sd_bus_call_method_async(bus, &u->question, SYSTEMD, u->path, PROPERTIES, "GetAll",
                                     on_unit_state, u, "s", SYSTEMD_UNIT);
    return r;
}

static void unit_link_close(struct unit_link *l)
{
    if (l->bus)
        sd_bus_detach_event(l->bus);
    sd_bus_close_unref(TAKE_PTR(l->bus));
}

/* Opens the connection, or opens it again after the message bus has ended. */
static int unit_link_open(struct unit_link *l)
{
    if (l->bus && sd_bus_is_open(l->bus) > 0)
        return 0;
    unit_link_close(l);
    int r = sd_bus_open_system(&l->bus);
    /* Without this call the manager sends no signals. */
    if (r >= 0)
        r = sd_bus_call_method_async(l->bus, NULL, SYSTEMD, SYSTEMD_PATH, SYSTEMD_MANAGER,
                                     "Subscribe", NULL, NULL, NULL);
    return r < 0 ? r : sd_bus_attach_event(l->bus, l->loop, SD_EVENT_PRIORITY_NORMAL);
}

struct watched_unit *watched_unit_create(struct unit_link *l, const char *name, bool is_guess,
                                         void (*changed)(void *context, enum watched_change change),
                                         void *context)
{
    struct watched_unit *u = calloc(1, sizeof(*u));

    if (!u)
        return NULL;
    u->is_reported = is_guess;
    u->changed = changed;
    u->context = context;
    u->name = systemd_unit_name(name);
    if (u->name && unit_link_open(l) >= 0 && watch_unit_path(l->bus, u, u->name) >= 0)
        return u;
    watched_unit_destroy(u);
    return NULL;
}

void watched_unit_destroy(struct watched_unit *u)
{
    if (!u)
        return;
    sd_bus_slot_unref(u->signals);
    sd_bus_slot_unref(u->question);
    free(u->name);
    free(u->path);
    free(u);
}

const char *watched_unit_name(const struct watched_unit *u)
{
    return u->name;
}

bool watched_unit_is_down(const struct watched_unit *u)
{
    return u->is_reported;
}

bool watched_unit_is_connected(const struct watched_unit *u)
{
    return u->signals && sd_bus_is_open(sd_bus_slot_get_bus(u->signals)) > 0;
}

const struct unit_course *watched_unit_course(const struct watched_unit *u)
{
    static const struct unit_course unknown;

    return u && watched_unit_is_connected(u) ? &u->course : &unknown;
}

struct unit_link *unit_link_create(sd_event *loop)
{
    struct unit_link *l = calloc(1, sizeof(*l));
    if (l)
        l->loop = sd_event_ref(loop);
    return l;
}

void unit_link_destroy(struct unit_link *l)
{
    if (!l)
        return;
    unit_link_close(l);
    sd_event_unref(l->loop);
    free(l);
}
