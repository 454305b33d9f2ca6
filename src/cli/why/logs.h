/* SPDX-License-Identifier: MIT */
#ifndef CLI_WHY_LOGS_H
#define CLI_WHY_LOGS_H

#include <jansson.h>

#include "cli/cli.h"
#include "cli/session/incident.h"

/* Returns the object `evidence` of clusport-why(1), or NULL if clusport-replay does not answer. */
json_t *fetch_evidence(struct cli *cli, const json_t *row);
/* Prints the evidence. If `evidence` is NULL, prints how to get it instead. */
void print_evidence(const struct cli *cli, const struct incident_info *incident,
                    const json_t *evidence);

#endif
