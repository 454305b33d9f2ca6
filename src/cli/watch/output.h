/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_OUTPUT_H
#define CLI_WATCH_OUTPUT_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/events/actor.h"

/* A watch without a hook prints its events. They stay in the buffer of stdout until the caller
 * flushes it, so that a burst needs few system calls. */

/* Prepares stdout, and returns the dwFormat that the port needs. */
DWORD watch_output_begin(const struct cli *cli);
void watch_output_print(const struct cli *cli, const CLUSPORT_NOTIFICATION *n,
                        const struct actor_context *actors);
/* Makes the program end when the reader of its output has ended, as the next write would. */
void watch_output_end_with_reader(void);
bool watch_output_is_pending(void);
bool watch_output_is_full(void);

#endif
