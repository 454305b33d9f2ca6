/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/busy.h"

#include <string.h>

#include "pacemaker-adapter/cause/scope.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"

static void add_groups_at_work(const struct scope *s, GHashTable *worked_on, GHashTable *set)
{
    g_autoptr(GList) ids = g_hash_table_get_keys(worked_on);
    for (const GList *id = ids; id; id = id->next) {
        g_autofree char *primitive = g_strndup(id->data, strcspn(id->data, ":"));
        scope_add_named(s, primitive, set);
    }
}

/* Any agent may set the attribute that a rule tests. */
static void add_groups_with_rules(const struct scope *s, GHashTable *set)
{
    CIB_FOREACH (c, cib_first(cib_first(s->cib, "configuration"), "constraints"), "rsc_location") {
        if (cib_first(c, "rule") && !cib_id_has_prefix(c, "clusapi-"))
            scope_add_configured(s, c, set);
    }
}

/* Adds the groups that have not fully started, and that the work may still allow to. */
static void add_waiting_groups(const struct scope *s, GHashTable *worked_on, GHashTable *set)
{
    const struct cib_group *groups = s->state->groups, *end = groups + s->state->group_count;
    g_autoptr(GHashTable) all = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) roots = g_hash_table_new(g_str_hash, g_str_equal);
    add_groups_at_work(s, worked_on, roots);
    add_groups_with_rules(s, roots);
    for (const struct cib_group *g = groups; g < end; g++)
        g_hash_table_add(all, (char *)g->id);
    for (const struct cib_group *g = groups; g < end; g++) {
        if (g->condition == CIB_ONLINE || !(g->wanted || g->awaits_instances))
            continue;
        if (g_hash_table_contains(roots, g->id) || scope_find_tie(s, NULL, g->id, all, roots).group)
            g_hash_table_add(set, (char *)g->id);
    }
}

json_t *busy_list_objects(const struct cluster_snapshot *snapshot, GHashTable *worked_on)
{
    const struct cluster_state *s = snapshot->state;
    struct scope scope = {.cib = snapshot->tree, .state = snapshot->state};
    g_autoptr(GHashTable) groups = g_hash_table_new(g_str_hash, g_str_equal);
    json_t *busy = json_must(json_object());
    scope_index(&scope);
    add_groups_at_work(&scope, worked_on, groups);
    add_waiting_groups(&scope, worked_on, groups);
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++)
        if (g_hash_table_contains(groups, g->id))
            json_set_value(busy, objects_group_id(snapshot->objects, s, g), json_true());
    RESOURCES_FOREACH (r, snapshot) {
        const bool is_missing = r->wanted && r->condition != CIB_ONLINE;
        if (g_hash_table_contains(worked_on, r->id) ||
            (is_missing && g_hash_table_contains(groups, r->group)))
            json_set_value(busy, objects_resource_id(snapshot->objects, s, r), json_true());
    }
    g_hash_table_destroy(scope.groups);
    return busy;
}
