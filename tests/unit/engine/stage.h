/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_ENGINE_STAGE_H
#define TESTS_UNIT_ENGINE_STAGE_H

#include <stdbool.h>

/* Runs the embedded engine on a real model, under a frozen clock. The test is its service and its agents.
 * scenes/README.md lists the steps, and explains what is reported of them. */

void stage_open(void);
void stage_close(void);
/* Plays one step, and returns its report, which is valid until the next step. If failing_allocation is not 0, the
 * engine's allocation with that number fails. */
const char *stage_play(const char *step, unsigned failing_allocation);
bool stage_is_broken(void); /* the engine has reported that it ran out of memory */

#endif
