/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_ALARM_H
#define LIB_NOTIFY_ALARM_H

#include "lib/notify/port.h"
#include "lib/read_state.h"

/* An alarm is the port of events behind a state port. It says when the state of a query may have
 * changed, whether the node is current, and whose turn it is. The caller of these functions may
 * hold the lock of the state port, except where they wait. */

constexpr size_t ALARM_REASON_SIZE = 32;

struct alarm_signal {
    enum { ALARM_CHANGE, ALARM_CURRENT, ALARM_STALE, ALARM_LOSS } kind;
    uint64_t turn;
    char reason[ALARM_REASON_SIZE]; /* for ALARM_STALE */
};

/* Creates an alarm, and returns a Win32 code. `given` is the program's form of the query's
 * selection, and `reader` may be NULL. The caller closes and releases the port. */
uint32_t alarm_create(struct api_object *cluster, const struct state_query *q,
                      const CLUSPORT_SELECTION *given, const char *reader, uint32_t limit_ms,
                      struct notify_port **ret);
/* Waits for the next signal. The results are those of notify_port_wait_and_lock(). */
uint32_t alarm_wait(struct notify_port *alarm, DWORD milliseconds, struct alarm_signal *ret);
/* Makes the alarm say again whether it is current. With a reader it does that only when the leader
 * knows that the program works, as for any event. */
void alarm_ask_again(struct notify_port *alarm);
/* Returns whether the alarm is current in this turn now, whatever signals are unread. */
bool alarm_is_current(struct notify_port *alarm, uint64_t turn);
/* Returns the group_bits with which a thread may wait on a bound alarm: see feed/feed.h. */
uint32_t alarm_group_bits_locked(const struct notify_port *alarm);

#endif
