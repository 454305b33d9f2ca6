/* SPDX-License-Identifier: MIT */
#ifndef CLI_RECONSTRUCTION_H
#define CLI_RECONSTRUCTION_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

#include "cli/cli.h"

/* Tells the user what a cluster from --from rests on, and what it cannot say. For a live cluster these functions change and print
 * nothing. */

/* Keeps the answer of clusport-replay, which src/replay/README.md describes, and adopts the cluster's zone unless TZ is set.
 * `name` selects among its failures, and may be NULL. */
void reconstruction_begin(const struct cli *cli, json_t *answer, const char *name);
/* Returns the listed failures as the steps of an incident that begins with the last of them, or NULL. */
json_t *latest_recorded_failures(void);
/* Returns the answer, or NULL for a live cluster. */
const json_t *reconstruction(void);
/* Returns what a suggested command needs to read the same files, as in " --from report.tar.bz2", or "". */
const char *same_files(void);

/* Prints the lines that come before a command's text. `shows_past` is false for a command that shows only the last state. */
void print_reconstruction(const struct cli *cli, bool shows_past);
/* Adds the field "reconstructed" to a command's JSON, and returns that. */
json_t *with_reconstruction(json_t *result);
/* Returns 0 if the files can say something about this period, in which 0 is no limit. Otherwise returns an exit code.
 * It also limits the shown failures to the period. */
int check_reconstructed_period(const struct cli *cli, int64_t since_ns, int64_t until_ns);
/* Returns "began" or "ended" of the files, in milliseconds since 1970. */
int64_t reconstructed_ms(const char *key);
/* Appends to a malloc'ed sentence that says "no incidents" how little that may mean, or replaces it. */
void qualify_lack_of_incidents(char **text);
/* Removes the advice to run clusport from an answer of the library: such a command would act on another cluster, or on none. */
void drop_live_advice(json_t *answer);

/* Returns a malloc'ed text for an element of `unfenced`, or NULL if that wait is over and was not during the incident, which may be
 * NULL. */
char *describe_fencing_wait(const json_t *wait, const json_t *incident);

#endif
