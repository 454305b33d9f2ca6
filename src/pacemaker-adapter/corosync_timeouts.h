/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_COROSYNC_TIMEOUTS_H
#define PACEMAKER_ADAPTER_COROSYNC_TIMEOUTS_H

#include <stdbool.h>
#include <stdint.h>

/* Returns how long a node had been silent when Corosync gave it up, or 0 if that is unknown. `had_link` says whether a link to
 * the node was shown as up at that time. */
int64_t corosync_estimate_silence_ms(bool had_link);

#endif
