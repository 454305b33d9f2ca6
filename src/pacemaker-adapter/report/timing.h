/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_TIMING_H
#define PACEMAKER_ADAPTER_REPORT_TIMING_H

#include "pacemaker-adapter/report/external.h"

/* Returns Corosync's times together with those that the CIB sets. */
struct cluster_timing timing_derive(const struct cluster_state *s, const xmlNode *cib,
                                    const struct external_state *external);

#endif
