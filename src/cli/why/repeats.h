/* SPDX-License-Identifier: MIT */
#ifndef CLI_WHY_REPEATS_H
#define CLI_WHY_REPEATS_H

#include <jansson.h>

/* Condenses the rows of incident_timeline() for display. A single row replaces the attempts that
 * repeat the steps above it. A long text that recurs is shortened, and refers to the time of its
 * first occurrence. */
json_t *fold_repeated_steps(const json_t *rows);

#endif
