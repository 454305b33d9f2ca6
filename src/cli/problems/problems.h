/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_PROBLEMS_H
#define CLI_PROBLEMS_PROBLEMS_H

#include <stdbool.h>
#include <stdint.h>

#include <jansson.h>

/* Derives what is wrong now, without I/O. A problem is the conditions and states that share a root.
 * clusport-status(1) describes the result.
 *
 *   parse.c       reads the JSON into the structs of view.h
 *   sentences.c   reads what a service says only in words
 *   roots.c       traces a group's trouble to its root
 *   problems.c    raises the problems of the cluster, its nodes and its links
 *   groups.c      raises those of the groups
 *   conditions.c  raises those of the conditions, by the table conditions.def
 *   list.c        rates, words and sorts them */

/* All but the status may be NULL. */
struct problem_facts {
    const json_t *status, *forecast;
    const json_t *history; /* the open "incidents", "outages" and "gaps" */
    const json_t *causes;  /* for the name of a group, the incident that has caused its open one */
    const json_t *properties; /* PersistentState and StatusInformation, by the objects' ids */
    int64_t now_ms;
    bool is_from_files; /* clusport would act on another cluster, so no advice may run it */
};

json_t *problems_derive(const struct problem_facts *facts);

/* These two are for services up to release 1.3. The first returns the malloc'ed state with which
 * the advice of an open incident begins, which may be "". */
char *state_in_advice(const char *advice);
bool note_has_failed_fencing(const char *note);

#endif
