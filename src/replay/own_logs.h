/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_OWN_LOGS_H
#define REPLAY_OWN_LOGS_H

#include <jansson.h>

/* Returns the object `evidence` of clusport-why(1) from the logs of this node, for an incident of
 * its running cluster. */
json_t *own_logs_quote(const json_t *incident);

#endif
