/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/parking.h"

#include "pacemaker-adapter/plan/new_group.h"

static const xmlNode *find_parking_ban(const struct plan *p, const char *id)
{
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (cib_id_has_prefix(n, CIB_NEW) && cib_has(n, "rsc", id))
            return n;
    }
    return NULL;
}

void plan_park(struct plan *p, const char *id)
{
    if (p->edit.code || find_parking_ban(p, id))
        return;
    xmlNode *ban = plan_add_score_everywhere(p, CIB_NEW, id, "-INFINITY");
    cib_edit_attribute(&p->edit, ban, "resource-discovery", "never");
}

void plan_unpark(struct plan *p, const struct cib_resource *r)
{
    const xmlNode *ban = find_parking_ban(p, r->id);
    if (plan_lists_resource(p, "incomplete", r))
        return;
    if (ban)
        cib_edit_remove(&p->edit, ban);
    plan_place_group(p, r->in);
}

void plan_warn_of_incomplete(struct plan *p)
{
    const char *warning = plan_text(p, "warning");
    if (!*warning)
        return;
    if (p->warning)
        g_string_append_printf(p->warning, "; %s", warning);
    else
        p->warning = g_string_new(warning);
}

void plan_unpark_object(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    if (o && o->resource->wanted)
        plan_unpark(p, o->resource);
}
