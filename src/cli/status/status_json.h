/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_STATUS_JSON_H
#define CLI_STATUS_STATUS_JSON_H

#include "cli/objects/status.h"

/* Returns what `status --format json` prints, with its last line break, malloc'ed. */
char *status_json_text(const struct cluster_status *s);

#endif
