/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REQUEST_REQUEST_INQUIRY_H
#define PACEMAKER_ADAPTER_REQUEST_REQUEST_INQUIRY_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Finds out whether Pacemaker has nothing left to do, so that a request does not wait for a move or
 * stop that will never come. */
struct request_inquiry;

typedef void request_inquiry_idle(void *context);

/* Asks at intervals until it is cancelled, the first time after a whole interval. on_idle() is
 * called from the main loop, and may cancel the inquiry. */
struct request_inquiry *request_inquiry_start(const struct cluster_snapshot *snapshot,
                                              const struct cib_connection *connection,
                                              request_inquiry_idle *on_idle, void *context);
/* Frees the inquiry. Accepts NULL. */
void request_inquiry_cancel(struct request_inquiry *q);

#endif
