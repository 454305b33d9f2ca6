/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_STATUS_JSON_H
#define CLI_STATUS_STATUS_JSON_H

#include <stdio.h>

#include "cli/objects/status.h"

/* Writes what `status --format json` prints. */
void status_write_json(const struct cluster_status *s, FILE *file);

#endif
