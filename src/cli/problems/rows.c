/* SPDX-License-Identifier: MIT */
#include "cli/problems/rows.h"

static const struct status_row *find_node_row(const struct cluster_view *v, const char *name)
{
    STATUS_FOREACH (n, v->status->nodes) {
        if (is_same_string(n->name, name))
            return n;
    }
    return NULL;
}

bool has_node_state(const struct cluster_view *v, const char *node, const char *state)
{
    const struct status_row *n = find_node_row(v, node);
    return n && has_actual_state(n, state);
}

bool is_clone_instance(const struct cluster_view *v, const struct status_row *r)
{
    const char *at = strrchr(r->name, '@');
    return at && find_node_row(v, at + 1);
}

/* A stopped instance has its group's owner, but keeps its name, RESOURCE@NODE. */
const char *member_node(const struct cluster_view *v, const struct status_row *r)
{
    return is_clone_instance(v, r) ? strrchr(r->name, '@') + 1 : r->owner;
}

bool is_online_with(const struct status_row *r, uint64_t bit)
{
    return (r->status_information & bit) && has_actual_state(r, "Online");
}

/* A resource whose process is gone has the status bit of a degraded one. Administrators take a
 * resource out of Pacemaker's hands in order to stop it themselves. */
bool has_member_crashed(const struct cluster_view *v, const struct status_row *r)
{
    return is_online_with(r, CLUSPORT_STATUS_DEGRADED) &&
           json_is_set(json_object_get(v->crashed, r->name), "managed");
}

bool has_member_failed(const struct cluster_view *v, const struct status_row *r)
{
    return has_actual_state(r, "Failed") || has_member_crashed(v, r);
}

bool is_member_degraded(const struct cluster_view *v, const struct status_row *r)
{
    return is_online_with(r, CLUSPORT_STATUS_DEGRADED) && !json_object_get(v->crashed, r->name);
}

bool is_member_missing(const struct status_row *r)
{
    return has_actual_state(r, "Failed") ||
           (r->is_wanted == KNOWN_TRUE && !has_actual_state(r, "Online"));
}
