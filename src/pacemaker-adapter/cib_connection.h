/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_CONNECTION_H
#define PACEMAKER_ADAPTER_CIB_CONNECTION_H

#include "pacemaker-adapter/adapter.h"

/* The connection to Pacemaker's CIB. It keeps a->tree, a->state and a->objects up to date, reports what changed, and carries
 * out the writes. */
struct cib_connection *cib_connection_create(struct adapter *a);
void cib_connection_destroy(struct cib_connection *l);

/* Returns a sentence that says why there is no a->tree. */
const char *cib_connection_trouble(const struct cib_connection *l);

/* Schedules a report after a change outside the CIB. */
void cib_connection_refresh(struct cib_connection *l);
/* Schedules a whole report, or repeats that Pacemaker does not answer. */
void cib_connection_repeat(struct cib_connection *l);
/* Sends a scheduled report now, so that a->state is up to date. */
void cib_connection_update(struct cib_connection *l);

#endif
