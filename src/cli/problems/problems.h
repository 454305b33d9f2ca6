/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_PROBLEMS_H
#define CLI_PROBLEMS_PROBLEMS_H

#include <stdint.h>

#include <jansson.h>

/* Derives what is wrong now, without I/O. Each symptom is traced to its root, and each root is one problem. clusport-status(1)
 * describes the result. */

/* All but the status may be NULL. */
struct problem_facts {
    const json_t *status, *forecast;
    const json_t *history; /* the open "incidents", "outages" and "gaps" */
    const json_t *causes;  /* for the name of a group, the incident that has caused its open one */
    const json_t *properties; /* PersistentState and StatusInformation, by the objects' ids */
    int64_t now_ms;
};

json_t *problems_derive(const struct problem_facts *facts);

#endif
