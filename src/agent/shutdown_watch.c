/* SPDX-License-Identifier: MIT */
#include "agent/shutdown_watch.h"

#include <errno.h>
#include <string.h>

#include "agent/operation.h"
#include "base/macro.h"

#define POLL_US 1000000
#define ACCURACY_US 10000

struct shutdown_watch {
    sd_event_source *poll;
    sd_bus *bus;
    sd_bus_slot *call;
    void (*cancelled)(void *context);
    void *context;
};

int machine_state_ask(sd_bus *bus, sd_bus_slot **ret_call, sd_bus_message_handler_t on_reply,
                      void *userdata)
{
    const int r = sd_bus_call_method_async(bus, ret_call, SYSTEMD, SYSTEMD_PATH,
                                           "org.freedesktop.DBus.Properties", "Get", on_reply,
                                           userdata, "ss", SYSTEMD_MANAGER, "SystemState");
    return MIN(r, 0);
}

int machine_state_is_stopping(sd_bus_message *reply)
{
    const char *state;

    if (sd_bus_message_is_method_error(reply, NULL) ||
        sd_bus_message_read(reply, "v", "s", &state) <= 0)
        return -EBADMSG;
    return strcmp(state, "stopping") == 0;
}

static void shutdown_watch_disconnect(struct shutdown_watch *w)
{
    w->call = sd_bus_slot_unref(w->call);
    if (w->bus)
        sd_bus_detach_event(w->bus);
    sd_bus_close_unref(TAKE_PTR(w->bus));
}

/* Without an answer the shutdown counts as going on, because it also stops the bus. */
static int on_shutdown_state(sd_bus_message *m, void *userdata, sd_bus_error *)
{
    struct shutdown_watch *w = userdata;

    w->call = sd_bus_slot_unref(w->call);
    if (machine_state_is_stopping(m) == 0)
        w->cancelled(w->context);
    return 0;
}

static int on_shutdown_poll(sd_event_source *source, uint64_t, void *userdata)
{
    struct shutdown_watch *w = userdata;

    sd_event_source_set_time_relative(source, POLL_US);
    sd_event_source_set_enabled(source, SD_EVENT_ONESHOT);
    if (w->call)
        return 0;
    int r = w->bus ? 0 : sd_bus_open_system(&w->bus);
    if (r >= 0 && !sd_bus_get_event(w->bus))
        r = sd_bus_attach_event(w->bus, sd_event_source_get_event(source),
                                SD_EVENT_PRIORITY_NORMAL);
    if (r >= 0)
        r = machine_state_ask(w->bus, &w->call, on_shutdown_state, w);
    if (r < 0)
        shutdown_watch_disconnect(w);
    return 0;
}

struct shutdown_watch *shutdown_watch_create(sd_event *loop, void (*cancelled)(void *context),
                                             void *context)
{
    struct shutdown_watch *w = calloc(1, sizeof(*w));

    if (!w)
        return NULL;
    w->cancelled = cancelled;
    w->context = context;
    if (sd_event_add_time_relative(loop, &w->poll, CLOCK_MONOTONIC, POLL_US, ACCURACY_US,
                                   on_shutdown_poll, w) >= 0)
        return w;
    free(w);
    return NULL;
}

void shutdown_watch_destroy(struct shutdown_watch *w)
{
    if (!w)
        return;
    sd_event_source_disable_unref(w->poll);
    shutdown_watch_disconnect(w);
    free(w);
}
