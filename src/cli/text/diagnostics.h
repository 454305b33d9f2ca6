/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_DIAGNOSTICS_H
#define CLI_TEXT_DIAGNOSTICS_H

#include <clusapi.h>

#include "cli/cli.h"

/* These functions print messages on standard error. */

/* Chooses whether each message is a JSON object: {"error": ..., "command": ..., "code": ...,
 * "hint": ...}. */
void complain_as_json(bool as_json);
/* From now on, messages do not wait for a reader that has stalled, and may be dropped. This is for
 * daemons. */
void complain_without_waiting(void);

/* A line of a file that the user has given. */
struct place {
    const char *file;
    unsigned line;
};
#define NO_PLACE ((struct place){})
/* From now on, messages begin with FILE:LINE, and have no hint about the command line. */
void complain_about(struct place place);
bool is_complaint_about_file(void);

/* Each of these prints an error and returns the exit code for it. */
int cli_usage(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
int cli_bad_argument(const struct cli *cli, const char *argument);
int cli_fail(const struct cli *cli, DWORD error, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Prints a message that is not an error. `cli` may be NULL. */
void cli_note(const struct cli *cli, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns whether standard error is a terminal or systemd's journal. Only those get notes about a
 * healthy run, because cron mails any output. */
bool wants_routine_notes(void);
/* Returns why this thread's last call failed, as a malloc'ed text for people. */
char *error_text(DWORD error);
/* Prints an error whose text already contains the reason. */
void cli_print_error(const struct cli *cli, DWORD error, const char *text);
/* Returns the CLUSTER_ENUM_* type of the object that does not exist, or 0 if the error means
 * something else. */
DWORD missing_object_type(DWORD error);

#endif
