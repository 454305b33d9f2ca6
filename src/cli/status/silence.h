/* SPDX-License-Identifier: MIT */
#ifndef CLI_STATUS_SILENCE_H
#define CLI_STATUS_SILENCE_H

#include <clusapi.h>
#include <jansson.h>

/* Returns "until", "by" and "reason" of the last `clusport-notify silence`, or NULL unless it still
 * holds. */
json_t *silence_read(HCLUSTER cluster);

#endif
