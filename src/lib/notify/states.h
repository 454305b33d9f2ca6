/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_STATES_H
#define LIB_NOTIFY_STATES_H

#include "lib/notify/port.h"

/* Returns whether ClusportGetState() would not wait. The port must have `states`. */
bool notify_states_ready_locked(const struct notify_port *p);
/* Ends the thread and the turn of a closed port, if it is a state port. It waits for a short time.
 * The caller holds no lock. */
void notify_states_close(struct notify_port *p);
void notify_states_destroy(struct notify_states *s); /* accepts NULL */

#endif
