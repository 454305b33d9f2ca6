/* SPDX-License-Identifier: MIT */
#include "replay/restart.h"

#include "pacemaker-adapter/cib/xml.h"

#define PROBING_S 3600 /* the next file has the results of the probes within this time */

enum probing { NOT_PROBED, FOUND_STOPPED, FOUND_RUNNING };

static bool was_active_on(const struct cluster_snapshot *snapshot, const xmlNode *history,
                          const xmlNode *node)
{
    RESOURCES_FOREACH(r, snapshot)
    {
        if (r->owner && r->role != CIB_STOPPED && cib_has(node, "id", r->owner->id) &&
            cib_has(history, "id", r->id))
            return true;
    }
    return false;
}

/* Reads the node with this id, of which only what ran there counts; or all of them for NULL. */
static enum probing read_probes(const struct neighbours *pair, const xmlNode *cib, const char *id)
{
    enum probing found = NOT_PROBED;
    CIB_FOREACH (node, cib_first(cib, "status"), "node_state") {
        CIB_FOREACH (history, cib_first(cib_first(node, "lrm"), "lrm_resources"), "lrm_resource") {
            if (id && !(cib_has(node, "id", id) && was_active_on(pair->snapshot, history, node)))
                continue;
            CIB_FOREACH (record, history, "lrm_rsc_op") {
                if (cib_has(record, "operation", "monitor") && cib_has(record, "interval", "0") &&
                    (cib_has(record, "rc-code", "0") || cib_has(record, "rc-code", "8")))
                    return FOUND_RUNNING;
                found = cib_has(record, "op-status", "-1") && id ? found : FOUND_STOPPED;
            }
        }
    }
    return found;
}

static enum probing await_probes(const struct neighbours *pair, const char *id)
{
    const int64_t until = sequence_at(pair->sequence, pair->index)->input->time + PROBING_S;
    enum probing found = NOT_PROBED;
    for (guint k = pair->index + 1; !found && k < pair->sequence->links->len; k++) {
        const struct link *next = sequence_at(pair->sequence, k);
        if (next->follows_hole || next->input->time > until)
            break;
        if (!input_has_history(next->input))
            continue;
        xmlDoc *doc = inputs_parse(pair->in, next->input);
        found = doc ? read_probes(pair, xmlDocGetRootElement(doc), id) : FOUND_RUNNING;
        xmlFreeDoc(doc);
    }
    return found;
}

/* `n` may be NULL for any node. */
static bool has_active_resource(const struct cluster_snapshot *snapshot, const struct cib_node *n)
{
    RESOURCES_FOREACH(r, snapshot)
    {
        if (r->node_count > 0 && (!n || r->owner == n))
            return true;
    }
    return false;
}

/* Where the probes cannot tell, the count of updates does, which begins anew with Pacemaker. */
bool restart_of_all_nodes(const struct neighbours *pair)
{
    const struct input *before = pair->earlier,
                       *i = sequence_at(pair->sequence, pair->index)->input;
    const bool counts_anew = i->epoch == before->epoch && i->updates < before->updates;
    if (input_has_history(i) || !input_has_history(before))
        return false;
    const enum probing found = await_probes(pair, NULL);
    return found != FOUND_RUNNING &&
           (counts_anew || (found == FOUND_STOPPED && has_active_resource(pair->snapshot, NULL)));
}

bool restart_of_one_node(const struct neighbours *pair)
{
    const struct cluster_state *s = pair->snapshot->state;
    const struct input *i = sequence_at(pair->sequence, pair->index)->input;
    for (size_t k = 0; s && k < s->node_count; k++) {
        const struct cib_node *n = &s->nodes[k];
        const struct input_node *later = input_find_node(i, g_intern_string(n->id));
        if (later && later->is_member && !later->is_dismissed && !later->has_history && n->online &&
            !n->unclean && !n->stopping && has_active_resource(pair->snapshot, n) &&
            await_probes(pair, n->id) == FOUND_STOPPED)
            return true;
    }
    return false;
}
