/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_DISTURBANCE_H
#define PACEMAKER_ADAPTER_CAUSE_DISTURBANCE_H

#include "pacemaker-adapter/cause/outage.h"

/* Follows the groups through the `state` reports, and so sees what the service sees. A disturbance begins when a group changes
 * its node, or one of its resources stops being online or promoted. It lasts until all that is wanted of the group runs. Each further report in
 * which that happens, or an operation fails, is a disturbance of its own within the first. */

struct disturbance {
    char *group;         /* XML id */
    GHashTable *members; /* XML ids of its resources, with its anchor and the parts of a bundle */
    /* The report that showed it covers the entries of the timeline after `since`, up to `position`. */
    uint64_t since, position;
    int64_t report;             /* its number */
    int64_t time;               /* when it began, in seconds since 1970 */
    int64_t began_ms, ended_ms; /* ended_ms is 0 until the group is online again */
    struct outage *outage;      /* its node was lost or is to be fenced; or NULL */
    bool is_over, is_of_clone, has_failure, has_lost_primary;
    bool is_after_gap; /* it began while there was no connection to Pacemaker */
};

struct disturbances;

struct disturbances *disturbances_create(void);
void disturbances_destroy(struct disturbances *all);

/* Reads a `state` report with its operations, after `outages` has. The fields of `now` from `since` to `began_ms` describe the present. */
void disturbances_note_state(struct disturbances *all, const struct cluster_snapshot *snapshot,
                             const json_t *report, const struct outages *outages,
                             const struct disturbance *now);

/* Returns the latest disturbance of the group with this id in the reports, or NULL. */
struct disturbance *disturbances_find(const struct disturbances *all, const char *id);
/* Returns the one that the report with this number has shown, even within another one; or NULL. The number 0 stands
 * for the last such report. */
struct disturbance *disturbances_find_in_report(const struct disturbances *all, const char *id,
                                                int64_t report);
/* Returns the latest disturbance, or if that is older than this time, the first one within it that is not; or NULL. */
struct disturbance *disturbances_find_since(const struct disturbances *all, const char *id,
                                            int64_t since_ms);
/* Returns the one that began at about this time, or NULL. */
struct disturbance *disturbances_find_at(const struct disturbances *all, const char *id,
                                         int64_t began_ms);
/* Returns the last one in which an operation has failed, or NULL. */
struct disturbance *disturbances_find_failure(const struct disturbances *all, const char *id);
/* Returns the set of the XML ids of the groups that are disturbed now. The caller frees it; the ids belong to `all`. */
GHashTable *disturbances_list_groups(const struct disturbances *all);
struct disturbance *disturbance_ref(struct disturbance *d);
void disturbance_unref(struct disturbance *d); /* accepts NULL */

/* These return the id in the reports for the XML id of a group, and for the `name` of a struct cib_resource; or NULL. */
const char *disturbances_find_group_id(const struct disturbances *all, const char *group);
const char *disturbances_find_resource_id(const struct disturbances *all, const char *name);

#endif
