/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_NETWORKS_H
#define PACEMAKER_ADAPTER_REPORT_NETWORKS_H

#include "pacemaker-adapter/report/internal.h"

/* Reports Corosync's links as networks and interfaces. PRE: the nodes are reported. */
void report_networks(struct report_builder *b);

#endif
