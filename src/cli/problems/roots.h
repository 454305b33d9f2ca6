/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_ROOTS_H
#define CLI_PROBLEMS_ROOTS_H

#include "cli/problems/list.h"
#include "cli/problems/rows.h"

/* A diagnosis describes the current fault of a group. All pointers but `group` may be NULL. */
struct diagnosis {
    const struct view_group *group;
    /* the group's records, if they explain its fault */
    const struct view_record *incident, *origin;
    enum incident_cause cause; /* cause of `origin`, or CAUSE_UNKNOWN */
    /* a member that has failed itself, rather than lost its node */
    const struct status_row *failed;
    const char *down_node; /* a node that is down and hosted one of the missing members */
    bool is_fence_device, is_down, is_degraded;
    bool has_old_failure; /* a member had failed before the incident; `failed` is then NULL */
    bool is_upgrade;      /* a package has stopped a member; `failed` is NULL then too */
    bool is_stuck;        /* the cluster is not going to start the group */
    struct root root;     /* known if the group is down or degraded */
};

struct diagnosis diagnose_group(const struct cluster_view *v, const struct view_group *g);
/* Returns the root cause of the risk or obstacle that the forecast reports for the group. */
struct root trace_forecast(const struct cluster_view *v, const struct view_group *g);
/* Returns whether the forecast is not current, and no other problem explains that. */
bool is_forecast_a_problem(const struct cluster_view *v);
const struct view_reason *find_group_reason(const struct view_group *g, enum view_obstacle kind);
/* Returns whether the reason keeps all groups away from its node. */
bool reason_closes_node(const struct view_reason *reason);

#endif
