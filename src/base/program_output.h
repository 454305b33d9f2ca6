/* SPDX-License-Identifier: MIT */
#ifndef BASE_PROGRAM_OUTPUT_H
#define BASE_PROGRAM_OUTPUT_H

#include <stddef.h>
#include <string.h>

/* A program's output is for administrators, because no pattern finds every password in it. Others
 * get our own words, and a usual cause from a fixed list.
 *
 * Pacemaker carries only an agent's exit reason between nodes. So our agents that run the user's
 * programs end their reason with the program's line, in one of two forms:
 *
 *   the application ended with exit code 1: LINE
 *   the application ended with exit code 0; ADVICE; last output: LINE */

#define PROGRAM_OUTPUT_MARKER "; last output: "
#define PROGRAM_OUTPUT_LINES 20 /* number of last lines in which a cause counts */
/* `attend` begins a line with these words if it is too old to explain the program's end. */
#define PROGRAM_OUTPUT_IS_OLD "its last output was "

/* Returns whether an agent of the provider "clusport" has such reasons. Accepts NULL. */
static inline bool program_output_is_quoted_by(const char *agent)
{
    return agent &&
           (strcmp(agent, "generic-application") == 0 || strcmp(agent, "generic-script") == 0);
}

/* Returns the program's line in such a reason, or "". The reason must not be masked yet, because a
 * mask can replace our own words too. */
const char *program_output_find(const char *reason);
/* Replaces the line in such a reason with its cause, if it shows one. */
void program_output_withhold(char *reason, size_t size);

/* Returns the cause that the last lines of the output show, as a static string, or NULL. */
const char *program_output_name_cause(const char *output);
/* Appends the cause in parentheses, unless it is NULL. */
void program_output_append_cause(char *text, size_t size, const char *cause);

#endif
