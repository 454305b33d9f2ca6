/* SPDX-License-Identifier: MIT */
#include "service/shutdown.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-bus.h>
#include <systemd/sd-daemon.h>

#include "base/log.h"

#define ANSWER_LIMIT_USEC 5000000
/* This interval is shorter than any sensible stop timeout of a unit. */
#define HOLD_EVERY_USEC 5000000
#define HOLD "EXTEND_TIMEOUT_USEC=30000000"
#define SYSTEMD_PATH "/org/freedesktop/systemd1"
#define POLL_EVERY_USEC 250000
/* Pacemaker's stop must begin within this many polls. A local order of units may make it wait for
 * this service. */
#define MAX_POLLS_BEFORE_STOP 20

struct shutdown {
    sd_event *loop;
    sd_bus *bus;
    sd_event_source *hold, *poll;
    unsigned polls;
    void (*answer)(void *context, bool shuts_down);
    void (*done)(void *context);
    void *context;
};

static int ask_for_state(struct shutdown *s, const char *path, const char *interface,
                         const char *property, sd_bus_message_handler_t on_reply)
{
    return sd_bus_call_method_async(s->bus, NULL, "org.freedesktop.systemd1", path,
                                    "org.freedesktop.DBus.Properties", "Get", on_reply, s, "ss",
                                    interface, property);
}

/* Returns "" for an error. */
static const char *read_state_reply(sd_bus_message *m)
{
    const char *state = "";
    if (sd_bus_message_is_method_error(m, NULL))
        log_debug("machine_state_unknown error=%s",
                  log_quote(sd_bus_message_get_error(m)->message));
    else
        sd_bus_message_read(m, "v", "s", &state);
    return state;
}

static int on_system_state(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    const struct shutdown *s = userdata;
    s->answer(s->context, strcmp(read_state_reply(m), "stopping") == 0);
    return 0;
}

int shutdown_ask(sd_event *loop, void (*answer)(void *context, bool shuts_down), void *context,
                 struct shutdown **ret)
{
    struct shutdown *s = calloc(1, sizeof(*s));
    if (!s)
        return -ENOMEM;
    *s = (struct shutdown){.loop = loop, .answer = answer, .context = context};
    int r = sd_bus_open_system(&s->bus);
    if (r >= 0)
        r = sd_bus_set_method_call_timeout(s->bus, ANSWER_LIMIT_USEC);
    if (r >= 0)
        r = ask_for_state(s, SYSTEMD_PATH, "org.freedesktop.systemd1.Manager", "SystemState",
                          on_system_state);
    if (r >= 0)
        r = sd_bus_attach_event(s->bus, loop, SD_EVENT_PRIORITY_NORMAL);
    if (r < 0) {
        shutdown_free(s);
        return r;
    }
    *ret = s;
    return 0;
}

static int on_hold_due(sd_event_source *source, uint64_t, void *)
{
    sd_notify(0, HOLD);
    sd_event_source_set_time_relative(source, HOLD_EVERY_USEC);
    sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
    return 0;
}

void shutdown_hold(struct shutdown *s)
{
    sd_event_add_time_relative(s->loop, &s->hold, CLOCK_MONOTONIC, 0, 0, on_hold_due, s);
}

static int on_pacemaker_unit_state(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct shutdown *s = userdata;
    const char *state = read_state_reply(m);
    if (strcmp(state, "deactivating") == 0 ||
        (strcmp(state, "active") == 0 && s->polls++ < MAX_POLLS_BEFORE_STOP)) {
        sd_event_source_set_time_relative(s->poll, POLL_EVERY_USEC);
        sd_event_source_set_enabled(s->poll, SD_EVENT_ONESHOT);
    } else {
        s->done(s->context);
    }
    return 0;
}

static int on_pacemaker_poll_due(sd_event_source *, uint64_t, void *context)
{
    struct shutdown *s = context;
    if (ask_for_state(s, SYSTEMD_PATH "/unit/pacemaker_2eservice", "org.freedesktop.systemd1.Unit",
                      "ActiveState", on_pacemaker_unit_state) < 0)
        s->done(s->context);
    return 0;
}

void shutdown_await_pacemaker(struct shutdown *s, void (*done)(void *context))
{
    s->done = done;
    if (sd_event_add_time_relative(s->loop, &s->poll, CLOCK_MONOTONIC, 0, 1, on_pacemaker_poll_due,
                                   s) < 0)
        done(s->context);
}

void shutdown_free(struct shutdown *s)
{
    if (!s)
        return;
    sd_event_source_disable_unref(s->poll);
    sd_event_source_disable_unref(s->hold);
    if (s->bus)
        sd_bus_detach_event(s->bus);
    sd_bus_close_unref(s->bus);
    free(s);
}
