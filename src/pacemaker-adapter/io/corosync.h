/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_COROSYNC_H
#define PACEMAKER_ADAPTER_IO_COROSYNC_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/io/output.h"
#include "pacemaker-adapter/report/external.h"

/* Follows the membership, the quorum and the links, which Corosync knows before the CIB does. */
struct corosync_monitor;

/* Fills in `external`, and calls changed() after each change of it, perhaps before this function
 * returns. */
struct corosync_monitor *corosync_monitor_create(struct external_state *external,
                                                 struct report_output *output,
                                                 void (*changed)(void *context), void *context);
void corosync_monitor_destroy(struct corosync_monitor *c); /* accepts NULL */

#endif
