/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_HEARTBEAT_H
#define PACEMAKER_ADAPTER_WATCH_HEARTBEAT_H

#include "pacemaker-adapter/io/cib_connection.h"
#include "pacemaker-adapter/io/output.h"

/* The adapter and its service watch each other: the adapter sends a heartbeat every second, and the
 * service answers. A hung service is killed, because only that takes it out of Corosync's group, so
 * that the other nodes take over. */

struct service_heartbeat;

/* Sends the first heartbeat, if the service has asked for them. Otherwise this part does
 * nothing. */
struct service_heartbeat *service_heartbeat_create(struct cib_connection *connection,
                                                   struct report_output *output);
void service_heartbeat_destroy(struct service_heartbeat *h);
void service_heartbeat_answered(struct service_heartbeat *h);

#endif
