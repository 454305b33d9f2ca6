/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/copies.h"

#include "pacemaker-adapter/cib/option.h"

void plan_detach_copy(struct plan *p, const xmlNode *primitive)
{
    if (p->edit.code || !objects_is_copy(p->snapshot->objects, primitive))
        return;
    xmlNode *n = cib_edit_existing(&p->edit, primitive);
    cib_edit_option(&p->edit, n, META, "clusapi-id", NULL);
    if (!plan_anchor_of(p, primitive))
        cib_edit_option(&p->edit, n, META, "clusapi-group", NULL);
}

void plan_detach_copies_of(struct plan *p, const xmlNode *original)
{
    const char *id = cib_plain_meta(original, "clusapi-id");
    if (!id || objects_is_copy(p->snapshot->objects, original))
        return;
    RESOURCES_FOREACH (r, p->snapshot) {
        const xmlNode *xml = r->part == CIB_PART_ANCHOR && r->in ? r->in->xml : r->xml;
        if (!objects_is_copy(p->snapshot->objects, xml) ||
            g_strcmp0(cib_plain_meta(xml, "clusapi-id"), id) != 0)
            continue;
        plan_detach_copy(p, xml);
        cib_edit_option(&p->edit, cib_edit_existing(&p->edit, xml), META, "clusapi-name", NULL);
    }
}
