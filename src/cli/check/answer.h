/* SPDX-License-Identifier: MIT */
#ifndef CLI_CHECK_ANSWER_H
#define CLI_CHECK_ANSWER_H

#include <clusapi.h>
#include <jansson.h>

/* Builds the object that `check --format json` prints from `forecast`, the result of
 * fetch_forecast(), and releases `forecast`. Returns NULL if `forecast` is NULL. `only` limits the
 * result to the group with that name, or is NULL. The lists may still be folded. */
json_t *complete_check(HCLUSTER cluster, json_t *forecast, const char *only);

#endif
