/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/probe.h"
#include "pacemaker-adapter/report/internal.h"

/* Tells what Pacemaker knows of a resource, and whether it is at work. */

/* A probe that is under way says nothing yet. */
static bool has_finished_operation(const xmlNode *history)
{
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        if (cib_number(cib_attribute(op, "op-status"), 0) != -1)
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
    return has_finished_operation(report_find_history(cib, n, resource));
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

/* The DC writes the history of each node that joins it, even an empty one. Without fencing such a
 * node does not count as pending, so this reads the attribute. */
static bool lacks_history_of_node(const struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const char *controller = cib_attribute(n->state, "crmd");
        const bool has_controller =
            cib_has(n->state, "crmd", "online") || cib_number(controller, 0) > 0;
        if (n->kind == CIB_NODE_MEMBER && has_controller && !n->unclean && !report_is_lost(b, n) &&
            !(n->online && cib_first(n->state, "lrm")))
            return true;
    }
    return false;
}

/* Counts the resources with a result on the node. An id other than NULL limits that to one
 * primitive and its numbered instances. */
static size_t count_results(const struct cib_node *n, const char *id)
{
    const size_t length = id ? strlen(id) : 0;
    size_t count = 0;
    CIB_FOREACH (r, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
        const char *own = cib_attribute(r, "id");
        const bool is_meant =
            !id || (own && strncmp(own, id, length) == 0 && (!own[length] || own[length] == ':'));
        count += is_meant && has_finished_operation(r);
    }
    return count;
}

static bool lacks_probe_below(const struct report_builder *b, const struct cib_node *n,
                              const xmlNode *parent)
{
    if (cib_is(parent, "primitive"))
        return count_results(n, cib_attribute(parent, "id")) == 0 &&
               obstacle_allows_probe(b->state, b->cib, parent, n);
    CIB_FOREACH (child, parent, NULL) {
        if (lacks_probe_below(b, n, child))
            return true;
    }
    return false;
}

enum probe_progress { PROBES_DONE, PROBES_BEGUN, PROBES_NOT_BEGUN };

/* Returns the progress of the node that is furthest behind. */
static enum probe_progress find_probe_progress(const struct report_builder *b)
{
    const struct cluster_state *s = b->state;
    const xmlNode *resources = cib_first(cib_first(b->cib, "configuration"), "resources");
    enum probe_progress progress = PROBES_DONE;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (n->kind != CIB_NODE_MEMBER || !n->online || report_is_lost(b, n) ||
            !lacks_probe_below(b, n, resources))
            continue;
        if (count_results(n, NULL) == 0)
            return PROBES_NOT_BEGUN;
        progress = PROBES_BEGUN;
    }
    return progress;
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
                           (s->resource_count > 0 && count_results(n, NULL) == 0);
    }
}

/* A new CIB calls everything stopped. It learns what runs on other nodes when they have joined the
 * DC, which writes its own name last. Resources that have outlived Pacemaker need a probe too. */
void report_follow_start(struct report_builder *b, struct reported_object *cluster)
{
    struct reported_objects *all = b->all;
    const struct cluster_state *s = b->state;
    const bool is_first = !cluster->last, has_dc = cib_attribute(b->cib, "dc-uuid") != NULL;
    if (!is_first && !all->is_probing)
        return;
    if (is_first)
        all->joining_ms = report_is_joining(s) ? b->now_ms : 0;
    if (all->joining_ms)
        note_joined_nodes(b);
    const bool awaits_join =
        report_is_joining(s) || (has_dc ? lacks_history_of_node(b) : !is_first);
    /* An adapter that starts beside a running Pacemaker has no last states to hold, and a cleanup
     * may just have erased histories. */
    const bool may_have_survivors = all->has_reconnected || s->maintenance || !all->joining_ms;
    const enum probe_progress progress = may_have_survivors && (has_dc || all->has_reconnected)
                                             ? find_probe_progress(b)
                                             : PROBES_DONE;
    all->is_probing = awaits_join || progress != PROBES_DONE;
    all->is_overdue = false;
    /* Without quorum the other nodes may be started much later. */
    const bool lacks_quorum = b->external->cluster && !b->external->is_quorate;
    size_t result_count = 0;
    for (size_t n = 0; n < s->node_count; n++)
        result_count += count_results(&s->nodes[n], NULL);
    if (lacks_quorum || result_count != all->result_count || report_has_pending_operation(s, NULL))
        cluster->held_until = 0;
    all->result_count = result_count;
    if (all->is_probing && !lacks_quorum && !report_hold(b, cluster, PROBE_MS))
        /* A scheduler that has probed on each node and then rests has left out the others. */
        all->is_probing = all->is_overdue = awaits_join || progress == PROBES_NOT_BEGUN;
    /* The service has skipped the reports, and must see what is stopped before it starts. */
    all->is_whole = all->is_whole || !all->is_probing;
}
