/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_RECONSTRUCTION_H
#define CLI_SESSION_RECONSTRUCTION_H

#include <stdint.h>

#include <jansson.h>

#include "cli/cli.h"

/* These functions tell the user which files a cluster from --from is based on, and what those files
 * cannot show. For a live cluster they change and print nothing. */

/* Stores the answer of clusport-replay, which src/replay/README.md describes, and switches to the
 * cluster's time zone unless TZ is set. Unless `name` is NULL, only the failures of that group,
 * resource or node are selected. */
void reconstruction_begin(const struct cli *cli, json_t *answer, const char *name);
/* Returns an incident whose steps are the most recent selected failures, or NULL if there are none.
 * The incident begins at the time of the last failure. */
json_t *latest_recorded_failures(void);
/* Returns the answer of clusport-replay, or NULL for a live cluster. */
const json_t *reconstruction(void);
/* Returns what a suggested command needs to read the same files, as in " --from report.tar.bz2", or
 * "". */
const char *same_files(void);

/* Prints the lines that come before a command's text. `shows_past` is false for a command that
 * shows only the last state. */
void print_reconstruction(const struct cli *cli, bool shows_past);
/* Adds the field "reconstructed" to a command's JSON result. Returns `result`. */
json_t *with_reconstruction(json_t *result);
/* Limits the selected failures to a period; a bound of 0 means no limit. Returns 0 if the files
 * have information about that period, or else an exit code after printing the error. */
int check_reconstructed_period(const struct cli *cli, int64_t since_ns, int64_t until_ns);
/* Returns the start (`key` is "began") or the end ("ended") of the period that the files cover, in
 * milliseconds since 1970. */
int64_t reconstructed_ms(const char *key);
/* Extends or replaces *text, a malloc'ed "no incidents" message, to warn that the files may not
 * show every incident. */
void qualify_lack_of_incidents(char **text);
/* Removes the advice to run clusport from an answer of the library: such a command would act on
 * another cluster, or on none. */
void drop_live_advice(json_t *answer);
/* Returns the text without the sentences and clauses that give such advice, also for a live
 * cluster. That may leave JSON null, unless it must stay a text. */
json_t *without_live_advice(const char *text, bool stays_text);

/* Returns a malloc'ed description of a wait for fencing, an element of `unfenced`. Returns NULL if
 * the wait has ended, unless it overlaps `incident`. `incident` may be NULL. */
char *describe_fencing_wait(const json_t *wait, const json_t *incident);

#endif
