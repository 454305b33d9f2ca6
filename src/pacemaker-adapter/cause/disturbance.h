/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_DISTURBANCE_H
#define PACEMAKER_ADAPTER_CAUSE_DISTURBANCE_H

#include "pacemaker-adapter/cause/outage.h"

/* Tracks the groups through the `state` reports, so it has the same view as the service. A
 * disturbance begins when a group changes its node, or one of its resources stops being online or
 * promoted. It lasts until all wanted resources of the group run. If a later report in that time
 * shows another such event or a failed operation, it begins a nested disturbance. */

struct disturbance {
    char *group;         /* XML id */
    GHashTable *members; /* XML ids of its resources, with its anchor and the parts of a bundle */
    /* The report that showed the disturbance covers the timeline entries after `since`, up to
     * `position`. */
    uint64_t since, position;
    int64_t report;             /* number of that report */
    int64_t time;               /* when it began, in seconds since 1970 */
    int64_t began_ms, ended_ms; /* ended_ms is 0 until the group is online again */
    struct outage *outage;      /* outage of its node, if lost or to be fenced; else NULL */
    bool is_over, is_of_clone, has_failure, has_lost_primary;
    bool is_after_gap; /* it began while there was no connection to Pacemaker */
};

struct disturbances;

struct disturbances *disturbances_create(void);
void disturbances_destroy(struct disturbances *all);

/* Processes a `state` report and its operations. Call it after outages_note_state(). `now` is the
 * template for new disturbances: its fields from `since` to `began_ms` describe this report. */
void disturbances_note_state(struct disturbances *all, const struct cluster_snapshot *snapshot,
                             const json_t *report, const struct outages *outages,
                             const struct disturbance *now);

/* Returns the latest disturbance of the group with this id in the reports, or NULL. */
struct disturbance *disturbances_find(const struct disturbances *all, const char *id);
/* Returns the group's disturbance, nested or not, that began in the report with this number, or
 * NULL. If `report` is 0, returns the most recent one. */
struct disturbance *disturbances_find_in_report(const struct disturbances *all, const char *id,
                                                int64_t report);
/* Returns the group's latest disturbance if it began at `since_ms` or later. Otherwise returns the
 * first disturbance nested in it that did, or NULL. */
struct disturbance *disturbances_find_since(const struct disturbances *all, const char *id,
                                            int64_t since_ms);
/* Returns the group's disturbance that began at about `began_ms`, or NULL. */
struct disturbance *disturbances_find_at(const struct disturbances *all, const char *id,
                                         int64_t began_ms);
/* Returns the group's most recent disturbance with a failed operation, or NULL. */
struct disturbance *disturbances_find_failure(const struct disturbances *all, const char *id);
/* Returns the set of the XML ids of the groups that are disturbed now. The caller frees it; the ids
 * belong to `all`. */
GHashTable *disturbances_list_groups(const struct disturbances *all);
struct disturbance *disturbance_ref(struct disturbance *d);
void disturbance_unref(struct disturbance *d); /* accepts NULL */

/* These return the id in the reports for the XML id of a group, and for the `name` of a struct
 * cib_resource; or NULL. */
const char *disturbances_find_group_id(const struct disturbances *all, const char *group);
const char *disturbances_find_resource_id(const struct disturbances *all, const char *name);

#endif
