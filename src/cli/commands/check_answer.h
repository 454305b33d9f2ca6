/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_CHECK_ANSWER_H
#define CLI_COMMANDS_CHECK_ANSWER_H

#include <clusapi.h>
#include <jansson.h>

/* Returns the object that `check --format json` prints. `only` is the name of a group, or NULL. On failure it returns NULL and
 * sets *ret_error. */
json_t *read_check(HCLUSTER cluster, const char *only, DWORD timeout_ms, DWORD *ret_error);

#endif
