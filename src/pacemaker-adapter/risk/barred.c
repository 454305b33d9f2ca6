/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/barred.h"

#include <string.h>

#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/text.h"

/* The forecast names a barred node only when no other is left. This file finds all of them. */

/* Returns the record of the last failure in a <lrm_resource>, or NULL. */
static const xmlNode *find_failure_record(const xmlNode *history)
{
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        const char *id = cib_attribute(op, "id");
        if (id && g_str_has_suffix(id, "_last_failure_0"))
            return op;
    }
    return NULL;
}

/* The state has only the last failure of all nodes, which may be a later one elsewhere. */
static char *describe_failure_record(const xmlNode *op, const struct cib_node *n)
{
    struct cib_resource failed = {.failed_node = n};
    cib_record_read_failure(op, &failed);
    /* Immediate recovery reports a real crash with the same record as a test does. */
    return failure_is_simulated(&failed) ? g_strdup("") : text_of_failure(&failed);
}

/* Returns the resource, if it exists, and then its partners. */
static GArray *list_with_partners(const struct risk_view *view, const char *id)
{
    const struct cluster_state *s = view->state;
    const xmlNode *resources = cib_first(cib_first(view->cib, "configuration"), "resources");
    GArray *needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    obstacle_add_need(s, view->cib, cib_find_primitive(resources, id), false, needs);
    /* The implicit resources of a bundle have no <primitive>. */
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (needs->len == 0 && r->is_instance && !r->orphan && g_str_equal(r->id, id))
            g_array_append_vals(needs, &(struct obstacle_need){.resource = *r}, 1);
    obstacle_add_partners(s, view->cib, needs);
    return needs;
}

/* Returns the obstacle that failures have raised, if any. With on-fail=standby it is a pause. */
static struct obstacle find_bar(const struct risk_view *view, const struct obstacle_need *need,
                                const struct cib_node *n)
{
    g_autoptr(GArray) own = obstacle_list_own(view->state, view->cib, need, n);
    for (guint i = 0; i < own->len; i++) {
        const struct obstacle o = g_array_index(own, struct obstacle, i);
        if (o.kind == OBSTACLE_FAILURES || o.kind == OBSTACLE_AGENT)
            return o;
    }
    const char *cause = n->on_fail == ON_FAIL_STANDBY ? n->failed_resource : NULL;
    g_autofree char *id = cause ? g_strndup(cause, strcspn(cause, ":")) : NULL;
    return (struct obstacle){.kind = g_strcmp0(id, need->resource.id) == 0 ? OBSTACLE_PAUSED
                                                                           : OBSTACLE_NONE};
}

static void add_barred_note(const struct risk_view *view, const char *id, const struct cib_node *n,
                            const xmlNode *record, json_t *notes)
{
    g_autoptr(GArray) needs = list_with_partners(view, id);
    if (needs->len == 0)
        return;
    const struct obstacle_need *own = &g_array_index(needs, struct obstacle_need, 0);
    const struct cib_resource *r = &own->resource;
    const struct obstacle bar = find_bar(view, own, n);
    if (!bar.kind || !r->wanted || obstacle_is_fence_device(r))
        return;
    bool may_promote = false;
    NEEDS_FOREACH (need, needs) {
        /* A probe finds nothing installed on a node that is not meant to run the resource. */
        if (!need->is_order && !n->internal &&
            obstacle_excludes_node(view->state, view->cib, need, n))
            return;
        /* The resource may be all that keeps a replica with old data from being promoted. */
        may_promote |= need->needed_by && need->is_promoted;
    }

    json_auto_t *reasons = json_must(json_array());
    reason_add_obstacle(reasons, view, r, n, &bar);
    const json_t *reason = json_array_get(reasons, 0);
    const char *remedy = json_text_field(reason, "remedy");
    g_autofree char *failure = describe_failure_record(record, n);
    const struct cib_failures f = cib_read_failures(n->state, id);
    g_autofree char *count = f.count > 1 && f.count < CIB_INFINITY
                                 ? g_strdup_printf(" %d times", (int)f.count)
                                 : g_strdup("");
    reason_add(notes,
               (struct risk_reason){.kind = "barred",
                                    .subject = id,
                                    .node = n,
                                    .time = f.last_time,
                                    .remedy = *remedy && !may_promote ? remedy : NULL,
                                    .group = r->in},
               "%s failed%s, and is barred from this node%s%s%s", id, count,
               r->failure_timeout_ms > 0 ? " until its failure-timeout expires" : "",
               *failure ? ": " : "", failure);
}

void barred_add_notes(const struct risk_view *view, json_t *notes)
{
    const struct cluster_state *s = view->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        /* Pacemaker forgets the failures of a node that rejoins. The node inside a bundle's
         * container has the name of its replica, and the failures of the resource there. */
        if (!n->online)
            continue;
        CIB_FOREACH (h, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
            const char *name = cib_attribute(h, "id");
            g_autofree char *id = name ? g_strndup(name, strcspn(name, ":")) : NULL;
            const xmlNode *record = find_failure_record(h);
            if (id && (record || cib_read_failures(n->state, id).count > 0))
                add_barred_note(view, id, n, record, notes);
        }
    }
}
