/* SPDX-License-Identifier: MIT */
#ifndef AGENT_SHUTDOWN_WATCH_H
#define AGENT_SHUTDOWN_WATCH_H

#include <systemd/sd-bus.h>
#include <systemd/sd-event.h>

/* Notices when a shutdown of the machine is cancelled. systemd sends no signal for that, so the
 * watch asks every second. */

struct shutdown_watch;

/* Asks systemd for the machine's state. Returns 0 or -errno. */
int machine_state_ask(sd_bus *bus, sd_bus_slot **ret_call, sd_bus_message_handler_t on_reply,
                      void *userdata);
/* Returns 1 if the reply says that the machine shuts down, 0 if it does not, or -errno. */
int machine_state_is_stopping(sd_bus_message *reply);

/* cancelled() may destroy the watch. Returns NULL if out of memory. */
struct shutdown_watch *shutdown_watch_create(sd_event *loop, void (*cancelled)(void *context),
                                             void *context);
void shutdown_watch_destroy(struct shutdown_watch *w); /* accepts NULL */

#endif
