/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_WHY_REPEATS_H
#define CLI_COMMANDS_WHY_REPEATS_H

#include <jansson.h>

/* Returns the rows of incident_timeline() for a screen. One row stands for the attempts that repeat
 * the steps above it, and a long text that comes again refers to its first time. */
json_t *fold_repeated_steps(const json_t *rows);

#endif
