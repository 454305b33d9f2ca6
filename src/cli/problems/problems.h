/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_PROBLEMS_H
#define CLI_PROBLEMS_PROBLEMS_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

/* Derives what is wrong now, without I/O. A problem groups the conditions and states that have the
 * same root cause. clusport-status(1) describes the result.
 *
 *   parse.c       reads the JSON into the structs of view.h
 *   sentences.c   parses the facts that a service reports only in messages
 *   roots.c       traces a group's trouble to its root
 *   problems.c    raises the problems of the cluster, its nodes and its links
 *   groups.c      raises those of the groups
 *   conditions.c  raises those of the conditions, by the table conditions.def
 *   list.c        rates, formats and sorts the problems */

/* All but the status may be NULL. */
struct problem_facts {
    const json_t *status, *forecast;
    const json_t *history; /* the open "incidents", "outages" and "gaps" */
    /* maps a group's name to the first incident with the same cause as its open incident */
    const json_t *causes;
    const json_t *properties; /* PersistentState and StatusInformation, by the objects' ids */
    int64_t now_ms;
    /* With --from, no advice may suggest running clusport, which would act on another cluster. */
    bool is_from_files;
};

json_t *problems_derive(const struct problem_facts *facts);

/* These two functions parse the messages of services up to release 1.3. The advice of an open
 * incident may begin with a resource's state; state_in_advice() returns that part malloc'ed, or
 * "". */
char *state_in_advice(const char *advice);
bool note_has_failed_fencing(const char *note);

#endif
