/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/report/internal.h"

/* Tells what Pacemaker knows of a resource, and whether it is at work. */

/* A probe that is under way says nothing yet. */
bool report_has_result(const xmlNode *history)
{
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        if (cib_number(cib_attribute(op, "op-status"), 0) != CIB_STATUS_PENDING)
            return true;
    }
    return false;
}

const xmlNode *report_find_history(const xmlNode *cib, const struct cib_node *n,
                                   const char *resource)
{
    CIB_FOREACH (state, cib_first(cib, "status"), "node_state") {
        const char *id = cib_attribute(state, "id");
        if (!id || strcmp(id, n->id) != 0)
            continue;
        CIB_FOREACH (r, cib_first(cib_first(state, "lrm"), "lrm_resources"), "lrm_resource") {
            id = cib_attribute(r, "id");
            if (id && strcmp(id, resource) == 0)
                return r;
        }
    }
    return NULL;
}

bool report_has_history(const xmlNode *cib, const struct cib_node *n, const char *resource)
{
    return report_has_result(report_find_history(cib, n, resource));
}

/* The next transition waits for the operations of this one. A name of NULL stands for any. */
bool report_has_pending_operation(const struct cluster_state *s, const char *name)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->pending_operation && (!name || strcmp(r->pending_operation, name) == 0))
            return true;
    return false;
}

/* ---- a Pacemaker that has just started ---- */

bool report_is_joining(const struct cluster_state *s)
{
    for (size_t n = 0; n < s->node_count; n++)
        if (s->nodes[n].online)
            return false;
    return true;
}

/* Without fencing a node that joins does not count as pending, so this reads the attribute. */
bool report_has_controller(const struct report_builder *b, const struct cib_node *n)
{
    const char *controller = cib_attribute(n->state, "crmd");
    return (cib_has(n->state, "crmd", "online") || cib_number(controller, 0) > 0) &&
           n->kind == CIB_NODE_MEMBER && !n->unclean && !report_is_lost(b, n);
}

static bool has_joining_node(const struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (report_has_controller(b, n) && !n->online)
            return true;
    return false;
}

static bool has_any_result(const struct cib_node *n)
{
    CIB_FOREACH (r, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
        if (report_has_result(r))
            return true;
    }
    return false;
}

/* A new CIB calls all nodes down. When one has joined, its history shows whether that was true. */
static void note_joined_nodes(struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        struct reported_object *e =
            n->kind == CIB_NODE_MEMBER ? g_hash_table_lookup(b->all->by_id, n->id) : NULL;
        if (!e || e->join.ended_ms || !n->online || !cib_first(n->state, "lrm"))
            continue;
        e->join.began_ms = b->all->joining_ms;
        e->join.ended_ms = b->now_ms;
        e->join.was_down = g_strcmp0(n->id, b->external->local) == 0 ||
                           (s->resource_count > 0 && !has_any_result(n));
    }
}

/* A new CIB calls everything stopped. It learns what runs on other nodes when they have joined the
 * DC, which writes its own name last. */
void report_follow_start(struct report_builder *b, struct reported_object *cluster)
{
    struct reported_objects *all = b->all;
    const struct cluster_state *s = b->state;
    const bool is_first = !cluster->last, has_dc = cib_attribute(b->cib, "dc-uuid") != NULL;
    if (!is_first && !all->is_probing && !all->missing_probes)
        return;
    if (is_first)
        all->joining_ms = report_is_joining(s) ? b->now_ms : 0;
    if (all->joining_ms)
        note_joined_nodes(b);
    if (is_first || all->is_probing) {
        all->is_probing = report_is_joining(s) || (has_dc ? has_joining_node(b) : !is_first);
        /* The service has skipped the reports, and must see what is stopped before it starts. */
        all->is_whole = all->is_whole || !all->is_probing;
    }
    /* Without quorum the other nodes may be started much later. */
    const bool lacks_quorum = b->external->cluster && !b->external->is_quorate;
    if (lacks_quorum)
        cluster->held_until = 0;
    all->is_overdue = all->is_probing && !lacks_quorum && !report_hold(b, cluster, PROBE_MS);
    if (!all->is_probing && !b->external->is_replayed &&
        (has_dc || all->has_reconnected || all->missing_probes))
        report_follow_first_probes(b);
}
