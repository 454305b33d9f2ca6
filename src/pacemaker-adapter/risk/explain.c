/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/explain.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/risk/agents.h"

/* Returns the <primitive> of a resource in the copy. */
static const xmlNode *find_simulated_primitive(const struct risk_view *after,
                                               const struct cib_resource *r)
{
    const xmlNode *resources = cib_first(cib_first(after->cib, "configuration"), "resources");
    return r->xml ? cib_find_primitive(resources, cib_attribute(r->xml, "id")) : NULL;
}

static bool has_instance_on(const struct cluster_state *s, const struct cib_resource *like,
                            const struct cib_node *n)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->xml == like->xml && r->owner == n && r->role != CIB_STOPPED)
            return true;
    return false;
}

static void explain_promotion(const struct risk_view *after, const struct cib_resource *r,
                              const struct cib_node *n, json_t *reasons)
{
    g_autofree char *attribute = g_strconcat("master-", r->id, NULL);
    if (has_instance_on(after->state, r, n) && !cib_is(r->xml->parent, "bundle") &&
        cib_number(cib_node_attribute(n, attribute), -1) < 0)
        reason_add(
            reasons, (struct risk_reason){.kind = "promotion", .node = n},
            "the agent of %s does not offer this instance for promotion (%s); its data may be old",
            r->id, attribute);
}

/* An obstacle that depends on the places of other resources counts only if nothing but maintenance rules out the node. Maintenance
 * leaves them all where they are, so the same obstacle is there when it ends. */
static void explain_one_node(const struct risk_view *after, const GArray *needs,
                             const struct cib_node *n, json_t *reasons)
{
    bool is_ruled_out = false;
    NEEDS_FOREACH(need, needs)
    {
        g_autoptr(GArray) own = obstacle_list_own(after->state, after->cib, need, n);
        for (guint i = 0; i < own->len; i++) {
            const struct obstacle *o = &g_array_index(own, struct obstacle, i);
            reason_add_obstacle(reasons, after, &need->resource, n, o);
            is_ruled_out = is_ruled_out || o->kind != OBSTACLE_MAINTENANCE;
        }
    }
    const size_t known = json_array_size(reasons);
    NEEDS_FOREACH(need, needs)
    {
        const struct cib_resource *r = &need->resource;
        if (is_ruled_out || json_array_size(reasons) > known)
            return;
        if (need->is_promoted)
            explain_promotion(after, r, n, reasons);
        if (has_instance_on(after->state, r, n) || (r->role != CIB_STOPPED && need->needed_by))
            continue;
        const struct obstacle o = obstacle_among_others(after->state, after->cib, r, n);
        if (o.kind != OBSTACLE_AWAY || !(o.may_pass || n->maintenance)) /* a partner could follow */
            reason_add_obstacle(reasons, after, r, n, &o);
    }
}

static void explain_stale_data(const struct risk_loss *loss, const GArray *needs,
                               const struct cib_node *n, json_t *reasons)
{
    const struct cluster_state *s = loss->before->state;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        if (!agents_has_stale_data(r) || strcmp(r->nodes[0]->name, n->name) != 0)
            continue;
        NEEDS_FOREACH(need, needs)
        {
            if (need->is_promoted && strcmp(need->resource.id, r->id) == 0)
                reason_add(reasons, (struct risk_reason){.kind = "promotion", .node = n},
                           "the data of %s is not up to date there; the resync has to finish",
                           r->id);
        }
    }
}

static bool is_other_node(const struct risk_loss *loss, const struct cib_node *n)
{
    const struct cluster_state *s = loss->before->state;
    for (const struct cib_node *same = s->nodes; same < s->nodes + s->node_count; same++)
        if (strcmp(same->name, n->name) == 0 && same != loss->node)
            return !n->internal && !node_is_removed(loss->external, n);
    return false;
}

/* A guest that is lost with its host comes back only if its container can run elsewhere. */
static void explain_lost_guests(const struct risk_loss *loss, const GPtrArray *members,
                                GArray *needs)
{
    const struct cluster_state *s = loss->before->state;
    const struct cib_node *guest = ((const struct cib_resource *)members->pdata[0])->owner;
    if (!guest || guest->kind != CIB_NODE_GUEST)
        return;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        const char *name =
            r->xml ? obstacle_read_meta(s, loss->before->cib, r, "remote-node") : NULL;
        if (g_strcmp0(name, guest->name) == 0)
            obstacle_add_need(loss->after->state, loss->after->cib,
                              find_simulated_primitive(loss->after, r), false, needs);
    }
}

void explain_other_nodes(const struct risk_loss *loss, const GPtrArray *members, bool is_promoted,
                         json_t *reasons)
{
    const struct risk_view *after = loss->after;
    const struct cluster_state *s = after->state;
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    bool has_other_node = false;
    for (guint i = 0; i < members->len; i++)
        obstacle_add_need(s, after->cib, find_simulated_primitive(after, members->pdata[i]),
                          is_promoted, needs);
    explain_lost_guests(loss, members, needs);
    obstacle_add_partners(s, after->cib, needs);
    if (s->stops_all)
        reason_add(
            reasons,
            (struct risk_reason){.kind = "maintenance",
                                 .remedy = "crm_attribute --name stop-all-resources --delete"},
            "the cluster's property stop-all-resources is set");
    NEEDS_FOREACH(need, needs)
    {
        if (!loss->node && !need->resource.managed && !need->resource.blocked)
            reason_add_unmanaged(reasons, after, &need->resource);
        if (need->needed_by)
            reason_add(reasons, (struct risk_reason){.kind = "dependency"},
                       "%s must %s %s, which would not %s", need->needed_by,
                       need->is_order ? "start after" : "run with",
                       obstacle_resource_name(&need->resource),
                       need->is_promoted ? "be promoted" : "run");
    }
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (!is_other_node(loss, n))
            continue;
        has_other_node = true;
        explain_one_node(after, needs, n, reasons);
        explain_stale_data(loss, needs, n, reasons);
    }
    if (!has_other_node)
        reason_add(reasons, (struct risk_reason){.kind = "down"}, "there is no other node");
    NEEDS_FOREACH(need, needs)
    {
        const bool is_open = json_array_size(reasons) == 0 && need->resource.role == CIB_STOPPED;
        _cleanup_free_ char *text =
            is_open ? obstacle_explain(s, after->cib, &need->resource) : NULL;
        if (text)
            reason_add(reasons, (struct risk_reason){.kind = "other"}, "%s: %s",
                       obstacle_resource_name(&need->resource), text);
    }
}
