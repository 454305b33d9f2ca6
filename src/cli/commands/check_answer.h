/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_CHECK_ANSWER_H
#define CLI_COMMANDS_CHECK_ANSWER_H

#include <clusapi.h>
#include <jansson.h>

/* Takes the result of fetch_forecast(), and returns the object that `check --format json` prints, or NULL if `forecast` is.
 * `only` is the name of a group, or NULL. */
json_t *complete_check(HCLUSTER cluster, json_t *forecast, const char *only);

#endif
