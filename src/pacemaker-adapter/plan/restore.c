/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/restore.h"

#include <inttypes.h>

#include "pacemaker-adapter/report/altered.h"

/* An update cannot remove attributes, so a weakened constraint is replaced. Those of an
 * administrator have other ids, and stay. */

static void remove_own_constraints(struct plan *p, const char *prefix, const char *attribute,
                                   const char *id)
{
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        if (cib_id_has_prefix(n, prefix) && cib_has(n, attribute, id))
            cib_edit_remove(&p->edit, n);
    }
}

static void restore_colocation(struct plan *p, const char *id, const char *anchor)
{
    remove_own_constraints(p, "clusapi-with-", "rsc", id);
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_colocation",
                              "clusapi-with-%s", id);
    cib_edit_attribute(&p->edit, n, "rsc", id);
    cib_edit_attribute(&p->edit, n, "with-rsc", anchor);
    cib_edit_attribute(&p->edit, n, "score", "INFINITY");
}

static void add_restored_order(struct plan *p, const char *name, const char *first,
                               const char *then)
{
    xmlNode *n =
        cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_order", "%s", name);
    cib_edit_attribute(&p->edit, n, "first", first);
    cib_edit_attribute(&p->edit, n, "then", then);
}

static void restore_order(struct plan *p, const char *id, const char *anchor)
{
    g_autofree char *name = g_strconcat("clusapi-after-", id, NULL);
    remove_own_constraints(p, "clusapi-after-", "then", id);
    add_restored_order(p, name, anchor, id);
}

static void restore_dependencies(struct plan *p, const char *id)
{
    CIB_FOREACH (n, plan_constraints(p), "rsc_order") {
        if (!cib_id_has_prefix(n, ALTERED_DEPENDENCY_PREFIX) || !cib_has(n, "then", id) ||
            altered_is_binding(n))
            continue;
        cib_edit_remove(&p->edit, n);
        add_restored_order(p, cib_attribute(n, "id"), cib_attribute(n, "first"), id);
    }
}

static void restore_stop(struct plan *p, const xmlNode *member)
{
    const xmlNode *start = altered_find_operation(member, "start");
    xmlNode *op = cib_edit_new(&p->edit, cib_edit_existing(&p->edit, start->parent), "op",
                               "%s-stop", cib_attribute(member, "id"));
    cib_edit_attribute(&p->edit, op, "name", "stop");
    cib_edit_attribute(&p->edit, op, "interval", "0s");
    cib_edit_attribute(&p->edit, op, "timeout", cib_attribute(start, "timeout"));
}

void plan_restore(struct plan *p, const xmlNode *present, xmlNode *update)
{
    if (p->edit.code || !json_is_true(json_object_get(p->in, "restore")))
        return;
    const char *id = cib_attribute(present, "id"), *anchor = plan_anchor_of(p, present);
    g_autoptr(GHashTable) all = altered_find(p->snapshot->tree, p->snapshot->state);
    const unsigned parts = GPOINTER_TO_UINT(g_hash_table_lookup(all, id));
    g_autofree char *priority = g_strdup_printf("%" PRId64, altered_due_priority(present));
    if (anchor && parts & ALTERED_COLOCATION)
        restore_colocation(p, id, anchor);
    if (anchor && parts & ALTERED_ORDER)
        restore_order(p, id, anchor);
    if (parts & ALTERED_DEPENDENCY)
        restore_dependencies(p, id);
    if (parts & ALTERED_STOP)
        restore_stop(p, present);
    if (parts & ALTERED_PRIORITY)
        cib_edit_option(&p->edit, update, META, "priority", priority);
    if (parts & ALTERED_STICKINESS)
        cib_edit_option(&p->edit, update, META, "resource-stickiness",
                        altered_due_stickiness(present));
}
