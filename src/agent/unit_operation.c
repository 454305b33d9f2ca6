/* SPDX-License-Identifier: MIT */
#include "agent/unit_operation.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <systemd/sd-daemon.h>

#include "base/macro.h"

/* Asks for the state of an operation's unit, and ends an operation that has failed. */

#define SPAWN_ERRORS "org.freedesktop.DBus.Error.Spawn."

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
void retry_without_answer(struct operation *o, const char *detail)
{
    o->lacks_systemd = !getenv("DBUS_SYSTEM_BUS_ADDRESS") && sd_booted() == 0;
    operation_retry(
        o, o->lacks_systemd ? "systemd is not running on this machine, and units need it" : detail);
}

/* A start that is left to others keeps waiting although systemd does not answer, as during a
 * daemon-reexec. */
static bool resume_start_wait(struct unit_operation *u, const char *reason)
{
    return is_left_to_others(&u->o) && operation_wait(&u->o, u->o.wait_ms, reason);
}

/* Handles an error of a call. A start that may have reached systemd fails, so that a stop follows.
 * All other operations are tried again. */
void handle_bus_error(struct unit_operation *u, const sd_bus_error *e)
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
    if (is_start && resume_start_wait(u, detail))
        return;
    if (is_systemd_unreachable(e))
        retry_without_answer(&u->o, detail);
    else if (is_start)
        operation_done(&u->o, AGENT_GENERIC, detail);
    else
        operation_retry(&u->o, detail);
}

/* Reads all properties at one moment. That costs systemd more, so a healthy poll does without. */
int ask_for_unit_state(struct unit_operation *u, sd_bus_message_handler_t on_reply)
{
    return sd_bus_call_method_async(u->bus, &u->call, SYSTEMD, u->path,
                                    "org.freedesktop.DBus.Properties", "GetAll", on_reply, u, "s",
                                    "");
}

void finish_with_explanation(struct unit_operation *u, int exit_code, const struct unit_state *s,
                             const char *what)
{
    char detail[DETAIL_SIZE];

    unit_state_explain(s, u->unit, what, detail, sizeof(detail));
    unit_state_read_end(s, &u->o.failure);
    operation_done(&u->o, exit_code, detail);
}

void finish_with_looping_unit(struct unit_operation *u, const struct unit_state *failure)
{
    char what[DETAIL_SIZE];

    snprintf(what, sizeof(what), "%s keeps failing, and systemd keeps restarting it", u->unit);
    finish_with_explanation(u, AGENT_LOOPING, failure, what);
}
