/* SPDX-License-Identifier: MIT */
#ifndef PORT_PORT_INTERNAL_H
#define PORT_PORT_INTERNAL_H

#include "port/port.h"

/* port.c and delivery.c keep these rules together.
 *
 * `revision` is the port's position in the history. The change there is delivered to one
 * registration after the other; `next_registration` is the next one to try. All other notifications
 * come before the change, in this order:
 *
 *   1. the snapshot's records
 *   2. a lost range        to each registration that asks for losses
 *   3. synthetic events    of this revision or earlier ones: HANDLE_CLOSE, RECONNECT,
 *                          CLUSTER_STATE, QUORUM_STATE
 *   4. the change itself   to each registration that matches
 *
 * A registration on the key that shows an object's private properties gets their change as one
 * notification for each value. `next_registration` moves on with the first of them, and
 * `values_left` counts the rest.
 *
 * port_peek() finds the next notification and remembers in `peeked` which of the four it is.
 * port_consume() moves past it. A reader whose buffer was too small peeks again, and must get the
 * same notification although a handle was closed or the connection came back in between. So a new
 * synthetic event is placed after what was peeked (next_moment()), and one that was peeked goes
 * before all others (peeked_registration, peeked_event).
 *
 * A registration ends in two steps. When its handle is closed, `until` is set to the current end of
 * the history. It is removed when the port has passed that revision and HANDLE_CLOSE is delivered.
 * While disconnected the end of the history is unknown, and `until` is PORT_UNRESOLVED. If the
 * changes before `until` do not come, port_cut_closes() lowers it to `revision`, behind a loss.
 *
 * A pending QUORUM_STATE means that the last state that the registration got is outdated. So when
 * quorum changes back, the event is cancelled. If the program has peeked at it, it stays, and says
 * the current state.
 *
 * RECONNECT and CLUSTER_STATE each have one place, so the order of the two may be outdated when the
 * program reads them. After an outdated one the port repeats the other (repeat_true_event()).
 *
 * PORT_STALE comes before all that is unread, and PORT_CURRENT after it. Neither is ever pending:
 * port_peek() derives them from the facts, so each is true when it is delivered.
 *
 * (1) Every change before `revision` was delivered to all matching registrations, or reported as
 *     lost.
 * (2) The registrations before `next_registration` have got the change at `revision`, except for
 *     `values_left`, or do not match it.
 * (3) Registrations leave the list only when `next_registration` is 0, so (2) keeps its meaning.
 * (4) pending_count, closed_count and unresolved_count are sums over `registrations`. */

/* Removes ended registrations without pending events, as (3) allows. A registration that must still
 * get a report of a loss stays. */
void port_remove_ended(struct port *p);

void port_forget_trace(struct port *p);

/* Makes `revision` the position, with nothing of its change delivered. */
static inline void port_set_revision(struct port *p, uint64_t revision)
{
    p->revision = revision;
    p->next_registration = 0;
    p->values_left = 0;
    buffer_fini(&p->values);
}

#endif
