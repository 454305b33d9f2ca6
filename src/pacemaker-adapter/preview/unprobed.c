/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/unprobed.h"

#include "pacemaker-adapter/cause/scope.h"

/* Returns a table: XML id of a group → name of a wanted part of it that may run unseen. */
static GHashTable *index_unprobed_groups(const struct cluster_snapshot *snapshot)
{
    const struct cluster_state *s = snapshot->state;
    GHashTable *unprobed = g_hash_table_new(g_str_hash, g_str_equal);
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++)
        if ((g->wanted || g->awaits_instances) && objects_has_unprobed_clone(snapshot->objects, g))
            g_hash_table_insert(unprobed, (char *)g->id, (char *)g->id);
    RESOURCES_FOREACH (r, snapshot) {
        if (r->part == CIB_PART_RESOURCE && r->in && r->wanted &&
            cluster_snapshot_is_unprobed(snapshot, r))
            g_hash_table_insert(unprobed, (char *)r->in->id, (char *)r->name);
    }
    return unprobed;
}

static void add_group_of_object(const struct plan *p, const json_t *id, GHashTable *set)
{
    const struct cib_object *o = id ? plan_named(p, id) : NULL;
    const struct cib_group *g = !o ? NULL : o->resource ? o->resource->in : o->group;
    if (g)
        g_hash_table_add(set, (char *)g->id);
}

const char *unprobed_find_affected(const struct plan *p, bool is_drain)
{
    const struct cluster_state *s = p->snapshot->state;
    g_autoptr(GHashTable) unprobed = index_unprobed_groups(p->snapshot);
    if (g_hash_table_size(unprobed) == 0)
        return NULL;

    g_autoptr(GHashTable) named = g_hash_table_new(g_str_hash, g_str_equal);
    const json_t *objects = json_object_get(p->in, "objects");
    for (size_t i = 0; i < json_array_size(objects); i++)
        add_group_of_object(p, json_array_get(objects, i), named);
    const json_t *parts = json_object_get(p->in, "parts");
    for (size_t i = 0; i < json_array_size(parts); i++)
        add_group_of_object(p, json_object_get(json_array_get(parts, i), "object"), named);
    add_group_of_object(p, json_object_get(p->in, "object"), named);
    add_group_of_object(p, json_object_get(p->in, "group"), named);
    g_autoptr(GHashTable) all = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->group_count; i++)
        g_hash_table_add(all, (char *)s->groups[i].id);

    struct scope scope = {.cib = p->snapshot->tree, .state = p->snapshot->state};
    const char *found = NULL;
    scope_index(&scope);
    for (size_t i = 0; !found && i < s->group_count; i++) {
        const char *id = s->groups[i].id, *name = g_hash_table_lookup(unprobed, id);
        if (name && (is_drain || g_hash_table_contains(named, id) ||
                     scope_find_tie(&scope, NULL, id, all, named).group))
            found = name;
    }
    g_hash_table_destroy(scope.groups);
    return found;
}
