/* SPDX-License-Identifier: MIT */
#ifndef CLI_PROBLEMS_ROOTS_H
#define CLI_PROBLEMS_ROOTS_H

#include "cli/problems/list.h"

/* A diagnosis describes the current fault of a group. All pointers but `group` may be NULL. */
struct diagnosis {
    const struct view_group *group;
    const struct view_record *incident, *origin; /* those of the group, if they explain it */
    enum incident_cause cause;                   /* that of `origin`, or CAUSE_UNKNOWN */
    const struct view_resource *failed;          /* it has failed, and not just lost its node */
    const char *down_node;                       /* it is down, and had one of the resources */
    bool is_fence_device, is_down, is_degraded;
    bool has_old_failure; /* a member had failed before the incident; `failed` is then NULL */
    bool is_stuck;        /* no start is coming */
    struct root root;     /* known if the group is down or degraded */
};

struct diagnosis diagnose_group(const struct cluster_view *v, const struct view_group *g);
/* Returns the root of what the forecast says about the group. */
struct root trace_forecast(const struct cluster_view *v, const struct view_group *g);
/* Returns whether the forecast is not current, and no other problem explains that. */
bool is_forecast_a_problem(const struct cluster_view *v);
const struct view_reason *find_group_reason(const struct view_group *g, enum view_obstacle kind);
bool has_member_failed(const struct view_resource *r);
bool is_member_missing(const struct view_resource *r);
/* Returns whether the reason keeps all groups away from its node. */
bool reason_closes_node(const struct view_reason *reason);

#endif
