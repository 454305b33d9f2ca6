/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/reach.h"

#include "pacemaker-adapter/cause/scope.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

/* Returns false if the id names no group or member of one. */
static bool add_reached_group(const struct cluster_snapshot *snapshot, const char *id,
                              GHashTable *set)
{
    const struct cib_object *o = id ? cluster_snapshot_find(snapshot, id) : NULL;
    const struct cib_group *g = !o ? NULL : o->resource ? o->resource->in : o->group;
    if (g)
        g_hash_table_add(set, (char *)g->id);
    return g != NULL;
}

static bool add_reached_groups(const struct cluster_snapshot *snapshot, const json_t *in,
                               GHashTable *set)
{
    static const char *const singles[] = {"object", "group"};
    static const char *const lists[] = {"objects", "groups"};
    bool knows_all = true;
    for (size_t k = 0; k < ARRAY_SIZE(singles); k++) {
        const json_t *id = json_object_get(in, singles[k]);
        size_t i;
        knows_all &= !id || add_reached_group(snapshot, json_string_value(id), set);
        json_array_foreach (json_object_get(in, lists[k]), i, id) {
            knows_all &= add_reached_group(snapshot, json_string_value(id), set);
        }
    }
    return knows_all;
}

/* Pacemaker spreads resources over the nodes, so any request may displace one that has no
 * stickiness, and with it the groups that are placed after it. In a set that may be any member. */
static void add_following_groups(const struct scope *s, GHashTable *set)
{
    const xmlNode *constraints = cib_first(cib_first(s->cib, "configuration"), "constraints");
    CIB_FOREACH (colocation, constraints, "rsc_colocation") {
        if (cib_attribute(colocation, "rsc"))
            scope_add_named(s, cib_attribute(colocation, "rsc"), set);
        else
            scope_add_configured(s, colocation, set);
    }
}

static bool is_replica_tied(const struct scope *s, GHashTable *named)
{
    g_autoptr(GHashTable) all = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) following = g_hash_table_new(g_str_hash, g_str_equal);
    add_following_groups(s, following);
    for (size_t i = 0; i < s->state->group_count; i++) {
        if (scope_needs_capacity(s, s->state->groups[i].id)) /* such groups displace each other */
            return true;
        g_hash_table_add(all, (char *)s->state->groups[i].id);
    }
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (r->role != CIB_PROMOTED && r->role != CIB_UNPROMOTED)
            continue;
        /* The resources that carry a remote or guest node are tied to it by no constraint. */
        if (r->owner && r->owner->kind != CIB_NODE_MEMBER)
            return true;
        if (g_hash_table_add(seen, (char *)r->group) &&
            (g_hash_table_contains(named, r->group) || g_hash_table_contains(following, r->group) ||
             scope_find_tie(s, NULL, r->group, all, named).group))
            return true;
    }
    return false;
}

bool reach_includes_replica(const struct cluster_snapshot *snapshot, const json_t *in)
{
    static const char *const confined[] = {"online", "restart", "cleanup", "move",
                                           "prefer", "exclude", "allow",   NULL};
    g_autoptr(GHashTable) named = g_hash_table_new(g_str_hash, g_str_equal);
    if (!g_strv_contains(confined, json_text_field(in, "command")) ||
        !add_reached_groups(snapshot, in, named))
        return true;
    struct scope scope = {.cib = snapshot->tree, .state = snapshot->state};
    scope_index(&scope);
    const bool is_tied = is_replica_tied(&scope, named);
    g_hash_table_destroy(scope.groups);
    return is_tied;
}
