/* SPDX-License-Identifier: MIT */
#ifndef BASE_EXIT_NOTE_H
#define BASE_EXIT_NOTE_H

#include "base/failure.h"

/* An agent gives its reason only as text, so these functions have to read its words. */

#define EXIT_NOTE_SIZE 40

/* Returns the text that follows an agent's reason, such as " (exit code 5)", or "" if it would add
 * nothing. Together they always name an exit code: `clusport watch` up to release 1.6 gives the
 * first one to alert agents. */
const char *exit_note_format(const char *reason, int exit_code, char buffer[EXIT_NOTE_SIZE]);
/* Returns whether the reason says how the agent's application has ended. */
bool exit_note_names_end(const char *reason);
/* Adds how the application has ended, if the reason of one of our own agents begins with that. The
 * application's output comes only later in such a reason, and so decides nothing. */
void exit_note_read_end(const char *reason, struct failure *f);

#endif
