/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/obstacle/survey.h"

#include "pacemaker-adapter/obstacle/internal.h"

static bool is_needed(const GArray *needs, const xmlNode *primitive)
{
    for (guint i = 0; i < needs->len; i++)
        if (g_array_index(needs, struct obstacle_need, i).resource.xml == primitive)
            return true;
    return false;
}

static void add_primitives(const struct obstacle_search *s, const xmlNode *element,
                           struct obstacle_need need, GArray *needs)
{
    if (!cib_is(element, "primitive")) {
        CIB_FOREACH (part, element, NULL) {
            add_primitives(s, part, need, needs);
            /* Without a schema a clone can have several resources, and only the first one
             * counts. */
            if (obstacle_has_instances(element) &&
                (cib_is(part, "primitive") || cib_is(part, "group")))
                break;
        }
    } else if (!is_needed(needs, element)) {
        need.resource = obstacle_resource_of(s, element);
        if (need.resource.part != CIB_PART_ANCHOR) /* its bans count for each member */
            g_array_append_val(needs, need);
    }
}

void obstacle_add_need(const struct cluster_state *state, const xmlNode *cib,
                       const xmlNode *primitive, bool is_promoted, GArray *needs)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, NULL);
    add_primitives(&s, primitive, (struct obstacle_need){.is_promoted = is_promoted}, needs);
}

void obstacle_add_partners(const struct cluster_state *state, const xmlNode *cib, GArray *needs)
{
    for (guint i = 0; i < needs->len; i++) {
        const struct cib_resource r = g_array_index(needs, struct obstacle_need, i).resource;
        if (r.orphan)
            continue;
        struct obstacle_search s = obstacle_search_for(state, cib, &r);
        g_autoptr(GArray) ties = obstacle_find_ties(&s);
        s.ties = ties;
        TIES_FOREACH (t, &s) {
            const bool runs = obstacle_count_partners(&s, t, NULL) > 0;
            const struct obstacle_need need = {.is_promoted = t->role == CIB_PROMOTED,
                                               .needed_by =
                                                   runs ? NULL : obstacle_resource_name(&r),
                                               .is_order = t->kind == TIE_AFTER};
            if (t->kind == TIE_WITH || (t->kind == TIE_AFTER && !runs))
                add_primitives(&s, t->other, need, needs);
        }
    }
}

static bool has_obstacle(const GArray *found, const struct obstacle *o)
{
    for (guint i = 0; i < found->len; i++) {
        const struct obstacle *other = &g_array_index(found, struct obstacle, i);
        if (other->kind == o->kind && other->subject == o->subject)
            return true;
    }
    return false;
}

GArray *obstacle_list_own(const struct cluster_state *state, const xmlNode *cib,
                          const struct obstacle_need *need, const struct cib_node *n)
{
    GArray *found = g_array_new(FALSE, FALSE, sizeof(struct obstacle));
    struct obstacle_search s = obstacle_search_for(state, cib, &need->resource);
    s.node = n;
    s.lifted = found;
    s.is_for_promotion = need->is_promoted;
    struct obstacle o = obstacle_find_node_trouble(&s);
    if (o.kind)
        g_array_append_val(found, o);
    if (o.kind == OBSTACLE_PAUSED && n->maintenance)
        g_array_append_vals(found, &(struct obstacle){.kind = OBSTACLE_MAINTENANCE}, 1);
    while ((o = obstacle_find_ban(&s)).kind && !has_obstacle(found, &o))
        g_array_append_val(found, o);
    o = obstacle_find_failures_with_parts(&s);
    if (o.kind && !o.may_pass)
        g_array_append_val(found, o);
    return found;
}

bool obstacle_excludes_node(const struct cluster_state *state, const xmlNode *cib,
                            const struct obstacle_need *need, const struct cib_node *n)
{
    g_autoptr(GArray) found = obstacle_list_own(state, cib, need, n);
    for (guint i = 0; i < found->len; i++) {
        const struct obstacle *o = &g_array_index(found, struct obstacle, i);
        if (o->kind == OBSTACLE_NO_OWNER || o->kind == OBSTACLE_NOT_CHOSEN)
            return true;
        if (o->kind == OBSTACLE_CONSTRAINT && !(o->subject && obstacle_is_leftover(o->subject)))
            return true;
    }
    return false;
}

const char *obstacle_read_meta(const struct cluster_state *state, const xmlNode *cib,
                               const struct cib_resource *r, const char *name)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, r);
    return obstacle_meta(&s, obstacle_element_of(&s, r), name);
}
