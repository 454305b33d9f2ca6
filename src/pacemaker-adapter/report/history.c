/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/xml.h"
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

bool report_has_all_histories(const xmlNode *cib, const struct cib_node *n, const xmlNode *parent)
{
    if (cib_is(parent, "primitive") && cib_attribute(parent, "id"))
        return report_has_history(cib, n, cib_attribute(parent, "id"));
    CIB_FOREACH (child, parent, NULL) {
        if (!cib_is(child, "bundle") && !report_has_all_histories(cib, n, child))
            return false;
    }
    return true;
}

/* The next transition waits for the operations of this one. A name of NULL stands for any. */
bool report_has_pending_operation(const struct cluster_state *s, const char *name)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->pending_operation && (!name || strcmp(r->pending_operation, name) == 0))
            return true;
    return false;
}
