/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_COROSYNC_H
#define PACEMAKER_ADAPTER_COROSYNC_H

#include "pacemaker-adapter/adapter.h"

/* Follows the membership, the quorum and the links, which Corosync knows before the CIB does. Fills in a->external. */
struct corosync_monitor *corosync_monitor_create(struct adapter *a);
void corosync_monitor_destroy(struct corosync_monitor *c);

#endif
