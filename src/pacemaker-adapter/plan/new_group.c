/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/new_group.h"

#include "pacemaker-adapter/report/config.h"

void plan_mark_new_group(struct plan *p, xmlNode *anchor)
{
    const struct cib_object *asked = plan_named(p, json_object_get(p->in, "node"));
    if (asked && asked->node)
        cib_edit_option(&p->edit, anchor, META, CIB_CREATED_ON, asked->node->name);
}

void plan_place_group(struct plan *p, const struct cib_group *g)
{
    const xmlNode *mark = g ? config_find_new_group_mark(g) : NULL;
    if (mark)
        cib_edit_remove(&p->edit, mark);
}

bool plan_is_anchor_online(const struct plan *p, const struct cib_group *g)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        if (r->in == g && r->part == CIB_PART_ANCHOR)
            return r->condition == CIB_ONLINE;
    }
    return false;
}

const xmlNode *new_group_find_leftover(const struct cluster_snapshot *snapshot)
{
    const struct cluster_state *s = snapshot->state;
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++)
        if (g->condition != CIB_OFFLINE && config_find_new_group_mark(g))
            return config_find_new_group_mark(g);
    return NULL;
}
