/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_LOGS_EVIDENCE_H
#define REPLAY_LOGS_EVIDENCE_H

#include "replay/logs/spool.h"
#include "replay/sequence.h"

/* Returns the object `evidence` of clusport-why(1) for the JSON of an incident or outage. It may
 * change TZ. */
json_t *evidence_collect(struct spool *logs, const struct inputs *in,
                         const struct sequence *sequence, const json_t *incident);

#endif
