/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_FENCE_QUERY_H
#define PACEMAKER_ADAPTER_WATCH_FENCE_QUERY_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Asks this node's fencer for the hosts of each device, if the CIB does not say them. The fencer
 * then runs the device's agent, and a device does one thing at a time. So there is one question at
 * a time, seldom, and none while a node waits for its fencing. */
struct fence_query;

/* changed() is called from the main loop, when the answers are complete and have changed. */
struct fence_query *fence_query_create(const struct cluster_snapshot *snapshot,
                                       struct cib_connection *connection,
                                       void (*changed)(void *context), void *context);
void fence_query_destroy(struct fence_query *q);

/* Follows a change of the devices or nodes. The answers then stay current until
 * fence_query_pause(). */
void fence_query_update(struct fence_query *q);
void fence_query_pause(struct fence_query *q);

/* Returns whether the first answer about a device is still to come. */
bool fence_query_is_awaited(const struct fence_query *q);
/* Returns risk_view.fencer_answers. */
const json_t *fence_query_answers(const struct fence_query *q);

#endif
