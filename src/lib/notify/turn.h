/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_TURN_H
#define LIB_NOTIFY_TURN_H

#include "lib/notify/port.h"

/* A port of a named reader delivers only during its turn. port/turn.h has the rules. Except for
 * the first three, these functions need a port with a `turn`. */

struct notify_turn_options {
    const char *name;
    uint32_t limit_ms; /* 0 for the default */
    bool has_snapshot; /* each turn begins with one */
    uint64_t since;    /* where a new reader begins */
};

/* Makes a new port one of a reader, and waits for the answer to its first claim. Returns a Win32
 * code if that has failed for a lasting reason. The caller holds no lock. */
uint32_t notify_turn_begin(struct notify_port *p, const struct notify_turn_options *o);
/* Releases the reader of a closed port, if any. It waits for a short time. The caller holds no
 * lock. */
void notify_turn_close(struct notify_port *p);
void notify_turn_destroy(struct notify_turn *t); /* accepts NULL */

/* Sets the thread's reason if a disk is why the port has no turn. The caller holds no lock. */
void notify_turn_explain_wait(struct notify_port *p);

/* Begins a peek. Returns whether the port may look for an event; otherwise *ret_result is its
 * result, as of notify_port_peek_locked(). */
bool notify_turn_admits_locked(struct notify_port *p, struct port_notification *ret,
                               enum port_result *ret_result, uint32_t *ret_error);
/* Ends a peek. It holds an event back until the leader knows that the port works. */
enum port_result notify_turn_offer_locked(struct notify_port *p, enum port_result result,
                                          const struct port_notification *n);
/* Must come before port_consume(). */
void notify_turn_note_delivery_locked(struct notify_port *p);

/* Returns the number of the port's turn, or 0. */
uint64_t notify_turn_number_locked(const struct notify_port *p);
/* Returns when the confirmation of the turn ends, by CLOCK_MONOTONIC, or INT64_MAX without one. */
int64_t notify_turn_lease_end_ns_locked(const struct notify_port *p);
/* Returns whether an event is held back until then, so that even a call without time waits. */
bool notify_turn_holds_event_locked(const struct notify_port *p);

static inline uint64_t notify_turn_of_event_locked(const struct notify_port *p,
                                                   const struct port_notification *n)
{
    const bool is_stale = n->change.kind == CHANGE_NONE && n->currency == PORT_STALE;
    return p->turn && !is_stale ? notify_turn_number_locked(p) : 0;
}

#endif
