/* SPDX-License-Identifier: MIT */
#include "replay/restart.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

#define PROBING_S 3600 /* the next file has the results of the probes within this time */

enum probing { NOT_PROBED, FOUND_STOPPED, FOUND_RUNNING };

/* A refresh stops a fence device. `n` may be NULL for any node. */
static bool is_witness(const struct cib_resource *r, const struct cib_node *n)
{
    return r->node_count > 0 && (!n || (r->owner == n && !g_str_has_prefix(r->type, "stonith:")));
}

static unsigned count_witnesses(const struct cluster_snapshot *snapshot, const struct cib_node *n,
                                const xmlNode *history)
{
    unsigned count = 0;
    RESOURCES_FOREACH (r, snapshot) {
        count += is_witness(r, n) && (!history || cib_has(history, "id", r->id));
    }
    return count;
}

static enum probing find_probe_result(const xmlNode *history)
{
    enum probing found = NOT_PROBED;
    CIB_FOREACH (record, history, "lrm_rsc_op") {
        if (cib_has(record, "operation", "monitor") && cib_has(record, "interval", "0") &&
            (cib_has(record, "rc-code", "0") || cib_has(record, "rc-code", "8")))
            return FOUND_RUNNING;
        found = cib_has(record, "op-status", "-1") ? found : FOUND_STOPPED;
    }
    return found;
}

/* Returns whether the DC that has planned an operation had planned one in the earlier file. A key
 * ends with the id of its term. */
static bool is_of_same_term(const struct neighbours *pair, const xmlNode *record)
{
    const char *key = cib_attribute(record, "transition-key"),
               *term = key ? strrchr(key, ':') : NULL;
    CIB_FOREACH (node, term ? cib_first(pair->snapshot->tree, "status") : NULL, "node_state") {
        CIB_FOREACH (history, cib_first(cib_first(node, "lrm"), "lrm_resources"), "lrm_resource") {
            key = cib_attribute(cib_first(history, "lrm_rsc_op"), "transition-key");
            if (key && g_str_has_suffix(key, term))
                return true;
        }
    }
    return false;
}

/* One node must have been probed for all that ran there. For NULL, the first results of any node
 * decide. */
static enum probing read_probes(const struct neighbours *pair, const xmlNode *cib,
                                const struct cib_node *n)
{
    const bool includes_dc = !n || cib_has(cib, "dc-uuid", n->id);
    unsigned stopped = 0;
    CIB_FOREACH (node, cib_first(cib, "status"), "node_state") {
        if (n && !cib_has(node, "id", n->id))
            continue;
        CIB_FOREACH (history, cib_first(cib_first(node, "lrm"), "lrm_resources"), "lrm_resource") {
            const enum probing found = find_probe_result(history);
            if (found == FOUND_RUNNING ||
                (includes_dc && is_of_same_term(pair, cib_first(history, "lrm_rsc_op"))))
                return FOUND_RUNNING;
            stopped += n && found ? count_witnesses(pair->snapshot, n, history) : 0;
        }
    }
    return !n || stopped >= count_witnesses(pair->snapshot, n, NULL) ? FOUND_STOPPED : NOT_PROBED;
}

static enum probing await_probes(const struct neighbours *pair, const struct cib_node *n)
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
        found = doc ? read_probes(pair, xmlDocGetRootElement(doc), n) : FOUND_RUNNING;
        xmlFreeDoc(doc);
    }
    return found;
}

/* Where the probes cannot tell, the count of updates does, which starts over with Pacemaker. */
bool restart_of_all_nodes(const struct neighbours *pair)
{
    const struct input *before = pair->earlier,
                       *i = sequence_at(pair->sequence, pair->index)->input;
    const bool counts_anew = i->epoch == before->epoch && i->updates < before->updates;
    if (input_has_history(i) || !input_has_history(before))
        return false;
    const enum probing found = await_probes(pair, NULL);
    return found != FOUND_RUNNING &&
           (counts_anew || (found == FOUND_STOPPED && pair->snapshot->state &&
                            count_witnesses(pair->snapshot, NULL, NULL) > 0));
}

bool restart_of_one_node(const struct neighbours *pair)
{
    const struct cluster_state *s = pair->snapshot->state;
    const struct input *i = sequence_at(pair->sequence, pair->index)->input;
    /* A node that returns can replace all histories. So does a refresh, which may well find one
     * resource dead. */
    const unsigned needed = input_has_history(i) ? 1 : 2;
    for (size_t k = 0; s && k < s->node_count; k++) {
        const struct cib_node *n = &s->nodes[k];
        const struct input_node *later = input_find_node(i, g_intern_string(n->id));
        if (later && later->is_member && !later->is_dismissed && !later->has_history && n->online &&
            !n->unclean && !n->stopping && count_witnesses(pair->snapshot, n, NULL) >= needed &&
            !fencings_find(pair->sequence->fencings, n->name, pair->earlier->time * 1000,
                           i->time * 1000) &&
            await_probes(pair, n) == FOUND_STOPPED)
            return true;
    }
    return false;
}
