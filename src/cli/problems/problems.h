/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_PROBLEMS_H
#define CLI_PROBLEMS_PROBLEMS_H

#include <stdint.h>

#include <jansson.h>

#include "cli/objects/status.h"

/* Derives what is wrong now, without I/O. A problem groups the conditions and states that have the
 * same root cause. clusport-status(1) describes the result.
 *
 *   parse.c       reads the service's JSON into the structs of view.h
 *   rows.c        says what a row of the status means
 *   roots.c       traces a group's trouble to its root
 *   problems.c    raises the problems of the cluster, its nodes and its links
 *   groups.c      raises those of the groups
 *   conditions.c  raises those of the conditions, by the table conditions.def
 *   list.c        rates, formats and sorts the problems */

/* All but the status may be NULL. */
struct problem_facts {
    const struct cluster_status *status;
    const json_t *history; /* the open "incidents", "outages" and "gaps" */
    /* maps a group's name to the first incident with the same cause as its open incident */
    const json_t *causes;
    int64_t now_ms;
    /* With --from, no advice may suggest running clusport, which would act on another cluster. */
    bool is_from_files;
    /* maps a group's name to the incident that its open incident has superseded */
    const json_t *superseded;
    const json_t *warnings; /* the parts of the status's "warning" */
};

json_t *problems_derive(const struct problem_facts *facts);

#endif
