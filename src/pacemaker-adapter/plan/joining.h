/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_JOINING_H
#define PACEMAKER_ADAPTER_PLAN_JOINING_H

#include "pacemaker-adapter/plan/plan.h"

/* A stopped member of a <group> stops everything that is colocated with the group or ordered after
 * it, and crmsh moves a member's ban to the whole group when it regroups. So a new member is
 * "joining" until it runs: it is a primitive outside the <group>, with constraints ("ties") that
 * make it act like the group's last member. Programs see it as that member. Moving it into the
 * <group> while both are running restarts nothing. */

/* `member` is a new primitive of the update. */
void joining_tie_to_group(struct plan *p, xmlNode *member, const struct cib_group *g);
/* Ties a joining member to its group again, if pcs has deleted the ties when it regrouped. The
 * member would otherwise start on any node. */
void joining_restore_ties(struct plan *p, const struct cib_resource *r);
/* Returns the parent of `xml`, which is the element of `r`. For a joining member, returns the
 * <group> that it will enter. */
const xmlNode *joining_parent_of(const struct cib_resource *r, const xmlNode *xml);

/* Returns a member that can enter its <group> now, or NULL. */
const struct cib_resource *joining_find_ready(const struct cluster_snapshot *snapshot);
/* Returns a CIB patch that moves the member into its <group> and removes its ties. The patch does
 * not apply if the configuration has changed since the snapshot. */
xmlDoc *joining_create_patch(const struct cluster_snapshot *snapshot,
                             const struct cib_resource *member);
/* Looks for a joining member that an administrator has moved into a <group>, and returns one of its
 * ties, or else the meta attribute that marks it as joining. Returns NULL if there is none. Such a
 * tie would order the member after itself. */
const xmlNode *joining_find_leftover(const struct cluster_snapshot *snapshot);

#endif
