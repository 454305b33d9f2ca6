/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_WATCH_RUNNING_H
#define PACEMAKER_ADAPTER_WATCH_RUNNING_H

#include "pacemaker-adapter/io/cib_connection.h"

/* Reports the resources that run on this node. The service watches what each resource relies on (a
 * process, a unit, an address, a mount), and sends `lost` when one of these disappears. loss.h then
 * decides what to do, from the facts that this module keeps. */

struct running;

struct running *running_create(const struct cluster_snapshot *snapshot,
                               struct cib_connection *connection, struct report_output *output);
void running_destroy(struct running *r); /* accepts NULL */

/* These note that the CIB was read again, or is changed by this patch. */
void running_reread(struct running *r);
void running_touch(struct running *r, const xmlNode *patch);
/* Reports what is new. PRE: the state is up to date. */
void running_update(struct running *r);
/* These handle the service's commands `lost` and `back`. */
void running_lost(struct running *r, const char *instance, int64_t stay, const char *what,
                  const char *brief, bool wants_recovery);
void running_back(struct running *r, const char *instance);

#endif
