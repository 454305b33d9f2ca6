/* SPDX-License-Identifier: MIT */
#include "cli/apply/plan.h"

#include <errno.h>

#include "base/array.h"
#include "base/error.h"
#include "base/expression_text.h"
#include "base/quote.h"
#include "base/text.h"
#include "change/object_limits.h"
#include "change/progress.h"
#include "cli/objects/object.h"
#include "cli/text/text.h"

void plan_list_append(struct plan_list *l, struct plan_object *o)
{
    l->items = or_exit(ARRAY_RESERVE(l->items, l->capacity, l->count + 1) ? l->items : NULL);
    l->items[l->count++] = o;
}

size_t plan_clause_end(const struct plan_object *o, size_t first)
{
    size_t end = first + 1;
    while (end < o->link_count && o->links[end].is_alternative)
        end++;
    return end;
}

char *plan_expression(const struct plan_object *r, bool (*keeps)(const struct plan_object *))
{
    _cleanup_(buffer_fini) struct buffer b = {};
    for (size_t first = 0, end; first < r->link_count; first = end) {
        end = plan_clause_end(r, first);
        bool is_kept = !keeps;
        for (size_t i = first; i < end && !is_kept; i++)
            is_kept = keeps(r->links[i].provider);
        for (size_t i = first; i < end && is_kept; i++)
            buffer_printf(&b, "%s[%s]%s",
                          i > first ? " or "
                          : b.size  ? " and ("
                                    : "(",
                          r->links[i].provider->name, i + 1 == end ? ")" : "");
    }
    return or_exit(buffer_append(&b, "", 1) == 0 ? buffer_take(&b, &(size_t){}) : NULL);
}

void plan_add_detail(struct plan_object *o, json_t *detail)
{
    if (!o->details)
        o->details = or_exit(json_array());
    json_push(o->details, detail);
}

struct place plan_place(const struct plan_object *o)
{
    return o->wanted ? o->wanted->place : NO_PLACE;
}

/* ---- renames ---- */

static const char *find_name_after_renames(const struct plan *p, enum cli_object_type kind,
                                           const char *name)
{
    const char *new = map_get(p->new_names[kind == CLI_GROUP], name);
    return new ? new : name;
}

struct plan_object *plan_find_present(const struct plan *p, enum cli_object_type kind,
                                      const char *name)
{
    return map_get(kind == CLI_GROUP ? p->groups_by_name : p->resources_by_name,
                   find_name_after_renames(p, kind, name));
}

static void put_plan_name(struct map *m, const char *name, const void *value)
{
    or_exit(map_put(m, name, (void *)value) == -ENOMEM ? NULL : m);
}

/* A line acts if its old name exists and its new one does not. Lines may form a chain. `after` gets
 * the cluster's objects by their names after the renames. */
static void choose_renames(struct plan *p, enum cli_object_type kind, struct map *after)
{
    const struct map *now =
        kind == CLI_GROUP ? p->present.groups_by_name : p->present.resources_by_name;
    _cleanup_(map_destroyp) struct map *lines = or_exit(map_create());
    for (size_t i = 0; i < p->wanted->rename_count; i++)
        if (p->wanted->renames[i].kind == kind)
            put_plan_name(lines, p->wanted->renames[i].old_name, p->wanted->renames[i].new_name);
    for (struct map_entry *e = map_first(now); e; e = map_next(now, e)) {
        const char *name = e->key;
        bool is_taken = false;
        for (const char *new; (new = map_get(lines, name)) && strcmp(new, name) != 0; name = new)
            is_taken |= !text_equal(new, e->key) && (map_get(now, new) || map_get(after, new));
        if (is_taken)
            name = e->key;
        if (name != e->key)
            put_plan_name(p->new_names[kind == CLI_GROUP], e->key, name);
        put_plan_name(after, name, e->value);
    }
}

/* ---- pairs ---- */

static struct plan_object *add_plan_object(struct plan *p, struct plan_object *group,
                                           const char *name,
                                           const struct configured_object *present)
{
    const struct wanted_object *w = map_get(group ? p->wanted->resources : p->wanted->groups, name);
    struct plan_object *o = or_exit(malloc(sizeof(*o)));
    *o = (struct plan_object){.kind = group ? CLI_RESOURCE : CLI_GROUP,
                              .name = name,
                              .wanted = w && w->is_created ? w : NULL,
                              .present = present,
                              .group = group};
    o->is_leftover = group ? !o->wanted : w && w->is_deleted;
    if (group)
        plan_list_append(&group->members, o);
    return or_exit(map_put(group ? p->resources_by_name : p->groups_by_name, name, o) == 0 ? o
                                                                                           : NULL);
}

static bool has_core_group_type(const struct plan *p, const struct configured_group *g)
{
    json_auto_t *facts =
        read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_GROUP, g->id, ClusportPartReadOnly);
    return json_number_field(facts, "GroupType") == ClusGroupTypeCoreCluster;
}

static bool is_group_in_scope(const struct plan *p, const struct plan_object *g)
{
    const struct configured_group *present = present_group(g);
    if (!p->options.scope || !selection_matches_group(p->options.scope, "", g->name))
        return false;
    return !present || (!present->is_foreign && !has_core_group_type(p, present));
}

/* `w` is NULL if no line has the group's name. */
static int check_owned_group(const struct plan *p, const struct plan_object *g,
                             const struct wanted_object *w)
{
    const struct configured_group *present = present_group(g);
    if (!w)
        return 0;
    complain_about(w->place);
    if (!w->is_created && !w->is_deleted)
        return cli_fail(p->cli, 0, "the group '%s' is in the scope, but no line creates it",
                        g->name);
    if (present && present->is_foreign)
        return cli_fail(p->cli, 0, "Pacemaker's own tools have configured the group '%s'", g->name);
    if (g->is_leftover && has_core_group_type(p, present))
        return cli_fail(p->cli, 0, "'%s' is the cluster's own group, and cannot be deleted",
                        g->name);
    if (p->options.scope && !is_group_in_scope(p, g))
        return cli_fail(p->cli, 0, "the group '%s' is outside the scope", g->name);
    if (p->options.scope && present &&
        !selection_matches_group(p->options.scope, "", present->o.name))
        return cli_fail(p->cli, 0, "the group '%s' is outside the scope, so it is not renamed",
                        present->o.name);
    if (g->is_leftover && present->resource_count > 0 && !w->is_recursive)
        return cli_fail(p->cli, 0, "deleting a group with resources needs --recursive");
    return 0;
}

static int pair_present_group(struct plan *p, const struct configured_group *present)
{
    const char *name = find_name_after_renames(p, CLI_GROUP, present->o.name);
    struct plan_object *g = add_plan_object(p, NULL, name, &present->o);
    g->is_leftover = g->is_leftover || (!g->wanted && is_group_in_scope(p, g));
    if (!g->wanted && !g->is_leftover)
        return 0;
    for (size_t i = 0; i < present->resource_count; i++) {
        const struct configured_object *r = &present->resources[i].o;
        add_plan_object(p, g, find_name_after_renames(p, CLI_RESOURCE, r->name), r);
    }
    return check_owned_group(p, g, map_get(p->wanted->groups, name));
}

static bool is_being_removed(const struct plan *p, const char *name)
{
    json_auto_t *detail =
        read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_RESOURCE, name, ClusportPartDetail);
    return detail && strstr(json_string_value(detail), "no longer configured");
}

/* `r` is NULL for a new resource. */
static int pair_wanted_resource(struct plan *p, const struct wanted_object *w,
                                const struct configured_resource *r)
{
    struct plan_object *g = map_get(p->groups_by_name, w->group->name);
    complain_about(w->place);
    if (!r) {
        add_plan_object(p, g, w->name, NULL);
        return 0;
    }
    if (r->group->is_foreign && is_being_removed(p, r->o.name))
        return cli_fail(p->cli, 0,
                        "resource '%s' has been deleted, and Pacemaker has yet to stop it; run "
                        "this again when 'clusport status' no longer lists it",
                        w->name);
    if (!text_equal(r->type, w->type))
        return cli_fail(p->cli, 0,
                        "resource '%s' exists with the type '%s', not '%s'; a type cannot be "
                        "changed, so delete the resource first, or choose another name",
                        w->name, r->type, w->type);
    const char *old = r->group->o.name;
    if (!g->present && r->group->is_foreign)
        return cli_fail(p->cli, 0,
                        "resource '%s' exists, but its group '%s' does not; if another tool has "
                        "deleted the group, 'clusport status' says how to restore it; otherwise "
                        "create it and use `clusport resource move`",
                        w->name, g->name);
    if (!g->present)
        return cli_fail(p->cli, 0,
                        "resource '%s' exists in group '%s', not in '%s'; add the line `clusport "
                        "group rename %s %s`, or create the new group and use `clusport resource "
                        "move`",
                        w->name, old, g->name, shell_word(old), shell_word(g->name));
    if (g->present != &r->group->o)
        return cli_fail(p->cli, 0,
                        "resource '%s' exists in group '%s', not in '%s'; take it offline if the "
                        "groups are on different nodes, and move it: clusport resource move "
                        "--group=%s %s",
                        w->name, old, g->name, shell_word(g->present->name),
                        shell_name(r->o.name, ""));
    return 0;
}

static int pair_plan_objects(struct plan *p)
{
    const struct map *groups = p->wanted->groups, *resources = p->wanted->resources;
    size_t total = p->present.answer->cObjects;
    _cleanup_(map_destroyp) struct map *present_groups = or_exit(map_create());
    _cleanup_(map_destroyp) struct map *present_resources = or_exit(map_create());
    choose_renames(p, CLI_GROUP, present_groups);
    choose_renames(p, CLI_RESOURCE, present_resources);
    int exit_code = 0;
    for (size_t i = 0; i < p->present.group_count && exit_code == 0; i++)
        exit_code = pair_present_group(p, &p->present.groups[i]);
    for (struct map_entry *e = map_first(groups); e && exit_code == 0; e = map_next(groups, e)) {
        const struct wanted_object *w = e->value;
        if (!w->is_created || map_get(present_groups, w->name))
            continue;
        exit_code = check_owned_group(p, add_plan_object(p, NULL, w->name, NULL), w);
        total++;
    }
    for (struct map_entry *e = map_first(resources); e && !exit_code; e = map_next(resources, e)) {
        const struct wanted_object *w = e->value;
        total += w->is_created && !map_get(p->resources_by_name, w->name);
        exit_code =
            w->is_created ? pair_wanted_resource(p, w, map_get(present_resources, w->name)) : 0;
    }
    complain_about(NO_PLACE);
    return exit_code == 0 && total > MAX_OBJECTS
               ? cli_fail(p->cli, 0, "a cluster has at most %d objects", MAX_OBJECTS)
               : exit_code;
}

/* ---- links ---- */

/* The files own an order only if they name both groups. */
static void *find_present_provider(const void *plan, const char *name)
{
    return plan_find_present(plan, CLI_RESOURCE, name);
}

/* Gives a leftover the links of its expression. Returns whether it has one. */
static bool link_present_alternatives(const struct plan *p, struct plan_object *r)
{
    const char *text = r->group && !r->wanted ? present_resource(r)->expression : NULL;
    _cleanup_(expression_terms_fini) struct expression_terms terms = {};
    if (!text ||
        expression_text_read(text, strlen(text), find_present_provider, p, &terms) != ERR_SUCCESS ||
        terms.count != r->present->providers.count)
        return false;
    for (size_t i = 0; i < terms.count; i++)
        r->links[r->link_count++] =
            (struct plan_link){terms.items[i].object, terms.items[i].is_alternative};
    return true;
}

static int link_plan_object(struct plan *p, struct plan_object *o)
{
    const struct map *all = o->group ? p->resources_by_name : p->groups_by_name;
    const size_t declared = o->wanted ? o->wanted->link_count : 0;
    const struct name_list now = o->present ? o->present->providers : (struct name_list){};
    o->links = or_exit(calloc(declared + now.count + 1, sizeof(*o->links)));
    if (link_present_alternatives(p, o))
        return 0;
    for (size_t i = 0; i < declared; i++) {
        const struct wanted_link *l = &o->wanted->links[i];
        struct plan_object *provider = map_get(all, l->provider->name);
        if (!provider) {
            complain_about(l->place);
            return cli_fail(p->cli, 0, "the group '%s' does not exist, and no line creates it",
                            l->provider->name);
        }
        o->links[o->link_count++] = (struct plan_link){provider, l->is_alternative};
    }
    for (size_t i = 0; i < now.count; i++) {
        struct plan_object *provider = plan_find_present(p, o->kind, now.items[i]);
        bool is_kept = provider && (!o->wanted || (!o->group && !provider->wanted &&
                                                   !(provider->is_leftover && p->options.prunes)));
        for (size_t k = 0; k < declared && is_kept; k++)
            is_kept = o->links[k].provider != provider;
        if (is_kept)
            o->links[o->link_count++] = (struct plan_link){.provider = provider};
    }
    return 0;
}

constexpr unsigned IS_VISITED = UINT32_MAX; /* in place of the depth */

/* Appends the object after all that it depends on. Returns 0 or an exit code. */
static int sort_plan_object(struct plan *p, struct plan_object *o, struct plan_list *sorted)
{
    if (o->depth != 0)
        return 0;
    unsigned deepest = 0;
    int exit_code = link_plan_object(p, o);
    o->depth = IS_VISITED;
    for (size_t i = 0; i < o->link_count && exit_code == 0; i++) {
        struct plan_object *provider = o->links[i].provider;
        if (provider->depth == IS_VISITED) {
            complain_about(o->wanted && i < o->wanted->link_count ? o->wanted->links[i].place
                                                                  : plan_place(provider));
            return cli_usage(p->cli, "'%s' cannot depend on '%s', which would be a cycle", o->name,
                             provider->name);
        }
        exit_code = sort_plan_object(p, provider, sorted);
        deepest = MAX(deepest, provider->depth);
    }
    o->depth = deepest + 1;
    if (exit_code == 0 && o->group && o->depth > MAX_DEPTH) {
        complain_about(plan_place(o));
        return cli_usage(p->cli, "a chain of dependencies has at most %d resources", MAX_DEPTH);
    }
    plan_list_append(sorted, o);
    return exit_code;
}

static int sort_plan_objects(struct plan *p)
{
    const struct map *all = p->groups_by_name;
    int exit_code = 0;
    for (struct map_entry *e = map_first(all); e && exit_code == 0; e = map_next(all, e))
        exit_code = sort_plan_object(p, e->value, &p->groups);
    PLAN_FOREACH (g, p->groups) {
        const size_t first = p->resources.count;
        PLAN_FOREACH (r, g->members)
            exit_code = exit_code ? exit_code : sort_plan_object(p, r, &p->resources);
        for (size_t i = 0; exit_code == 0 && i < g->members.count; i++)
            g->members.items[i] = p->resources.items[first + i];
    }
    complain_about(NO_PLACE);
    return exit_code;
}

/* ---- the cluster ---- */

static bool read_plan_states(struct plan *p)
{
    enum { NAME, STATE, PROGRESS, NODE, DETAIL, PART_COUNT };
    static const DWORD parts[] = {ClusportPartName, ClusportPartState, ClusportPartToOnline,
                                  ClusportPartOwner, ClusportPartDetail};
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(
        p->cli->cluster,
        (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                         .pdwParts = parts,
                         .cParts = PART_COUNT});
    for (size_t i = 0; all && i < all->cObjects; i++) {
        const char *const *row = all->ppszParts + i * PART_COUNT;
        struct plan_object *r = plan_find_present(p, CLI_RESOURCE, row[NAME]);
        if (!r || !r->present)
            continue;
        r->node = or_exit(strdup(row[NODE]));
        r->is_unmanaged =
            has_text_prefix(row[DETAIL], "unmanaged") || strstr(row[DETAIL], DETAIL_IN_MAINTENANCE);
        r->has_recovered = strstr(row[DETAIL], "last failure at");
        r->is_online = strcmp(row[STATE], "Online") == 0;
        r->is_up = strcmp(row[STATE], "Offline") != 0 && strcmp(row[STATE], "Failed") != 0;
        r->has_failed = has_text_prefix(row[PROGRESS], PROGRESS_FAILED);
        r->is_settling = r->is_online && has_text_prefix(row[PROGRESS], PROGRESS_CHECKING) &&
                         !(present_resource(r)->status & CLUSPORT_STATUS_BEING_CHECKED);
    }
    return all;
}

int plan_read(struct plan *p)
{
    p->groups_by_name = or_exit(map_create());
    p->resources_by_name = or_exit(map_create());
    p->new_names[false] = or_exit(map_create());
    p->new_names[true] = or_exit(map_create());
    p->not_compared = or_exit(json_array());
    p->kept = or_exit(json_array());
    p->other_actions = or_exit(json_array());
    /* A node without a majority may have an old configuration, and so may one that is behind. */
    const DWORD r = ClusportSync(p->cli->cluster, NULL);
    if (r != ERROR_SUCCESS || !configuration_read(p->cli, NULL, true, &p->present))
        return cli_fail(p->cli, r ? r : GetLastError(), "cannot read the configuration");
    const char *stale = p->present.answer->szStale;
    if (*stale && strcmp(stale, "checking") != 0)
        return cli_fail(p->cli, 0,
                        "only the last state of the cluster is known (%s); see 'clusport status'",
                        stale);
    int exit_code = pair_plan_objects(p);
    if (exit_code == 0)
        exit_code = sort_plan_objects(p);
    if (exit_code == 0 && !read_plan_states(p))
        return cli_fail(p->cli, GetLastError(), "cannot read the states");
    return exit_code;
}

static void free_plan_objects(struct map *all)
{
    for (struct map_entry *e = all ? map_first(all) : NULL; e; e = map_next(all, e)) {
        struct plan_object *o = e->value;
        free(o->members.items);
        free(o->links);
        free(o->node);
        free(o->owners.items);
        free(o->common.list);
        free(o->own.list);
        free(o->whole.list);
        json_decref(o->details);
        free(o);
    }
    map_destroy(all);
}

void apply_plan_fini(struct plan *p)
{
    free_plan_objects(p->groups_by_name);
    free_plan_objects(p->resources_by_name);
    map_destroy(p->new_names[false]);
    map_destroy(p->new_names[true]);
    free(p->steps);
    free(p->groups.items);
    free(p->resources.items);
    json_decref(p->not_compared);
    json_decref(p->kept);
    json_decref(p->other_actions);
    configuration_fini(&p->present);
}
