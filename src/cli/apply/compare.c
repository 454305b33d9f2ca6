/* SPDX-License-Identifier: MIT */
#include "cli/apply/compare.h"

#include "base/text.h"
#include "cli/apply/effects.h"
#include "cli/apply/values.h"
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/object.h"
#include "cli/text/text.h"

/* Takes both values, of which NULL means none. Returns whether they differ. */
static bool note_changed_part(struct plan_object *o, const char *part, char *old, char *new)
{
    const bool differs = strcmp(old ? old : "", new ? new : "") != 0;
    if (differs)
        plan_add_detail(o, json_pack("{s:s, s:s?, s:s?}", "part", part, "old", old, "new", new));
    free(old);
    free(new);
    return differs;
}

/* ---- dependencies ---- */

static char *word_present_links(const struct plan_object *o)
{
    const struct name_list now = o->present ? o->present->providers : (struct name_list){};
    if (now.count == 0)
        return NULL;
    if (o->group && present_resource(o)->expression)
        return or_exit(strdup(present_resource(o)->expression));
    _cleanup_free_ struct name_list *terms = or_exit(calloc(now.count, sizeof(*terms)));
    for (size_t i = 0; i < now.count; i++)
        terms[i] = (struct name_list){now.items + i, 1};
    return expression_of_terms(terms, now.count);
}

/* A rename changes no link, so this has the names before the renames. */
static char *word_planned_links(const struct plan_object *o)
{
    if (o->link_count == 0)
        return NULL;
    _cleanup_free_ const char **names = or_exit(calloc(o->link_count, sizeof(*names)));
    _cleanup_free_ struct name_list *terms = or_exit(calloc(o->link_count, sizeof(*terms)));
    size_t count = 0;
    for (size_t i = 0; i < o->link_count; i++) {
        const struct plan_object *provider = o->links[i].provider;
        names[i] = provider->present ? provider->present->name : provider->name;
        if (!o->links[i].is_alternative)
            terms[count++].items = names + i;
        terms[count - 1].count++;
    }
    return expression_of_terms(terms, count);
}

/* ---- owners ---- */

static int compare_owner_names(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

static void add_owner_once(struct name_list *owners, const char *node)
{
    for (size_t i = 0; i < owners->count; i++)
        if (owners->items[i] == node)
            return;
    owners->items[owners->count++] = node;
}

/* `given` may be an id. Returns NULL after a message. */
static const char *find_owner_name(const struct plan *p, const char *given)
{
    const struct name_list *nodes = &p->present.nodes;
    for (size_t i = 0; i < nodes->count; i++)
        if (text_equal(nodes->items[i], given))
            return nodes->items[i];
    json_auto_t *name =
        read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_NODE, given, ClusportPartName);
    for (size_t i = 0; name && i < nodes->count; i++)
        if (text_equal(nodes->items[i], json_string_value(name)))
            return nodes->items[i];
    SetLastError(ERROR_CLUSTER_NODE_NOT_FOUND);
    cli_last_error(p->cli, "cannot use node", given);
    return NULL;
}

/* Words the owners as the service stores them, which appends the other nodes to preferred ones.
 * Returns NULL if all nodes are equal. */
static char *word_owners(const struct plan *p, const struct plan_object *o, struct name_list given)
{
    const struct name_list *nodes = &p->present.nodes;
    if (given.count == 0 || (o->group && given.count == nodes->count))
        return NULL;
    _cleanup_free_ const char **items = or_exit(calloc(given.count + nodes->count, sizeof(*items)));
    size_t count = given.count;
    memcpy(items, given.items, count * sizeof(*items));
    for (size_t i = 0; !o->group && i < nodes->count; i++) {
        bool is_listed = false;
        for (size_t k = 0; k < given.count; k++)
            is_listed |= strcmp(items[k], nodes->items[i]) == 0;
        if (!is_listed)
            items[count++] = nodes->items[i];
    }
    if (o->group)
        qsort(items, count, sizeof(*items), compare_owner_names);
    return join_arguments((int)count, (char **)items);
}

/* Another tool's ban also takes the node from the possible owners, and has to stay. */
static void leave_out_banned_owners(struct plan_object *r)
{
    const char *constraints = find_listed_text(r->present->private_list, PACEMAKER_CONSTRAINTS);
    size_t count = 0;
    for (size_t i = 0; constraints && i < r->owners.count; i++) {
        _cleanup_free_ char *ban = formatted_text("not on %s (-INFINITY)", r->owners.items[i]);
        if (!strstr(constraints, ban))
            r->owners.items[count++] = r->owners.items[i];
    }
    r->owners.count = count > 0 ? count : r->owners.count;
}

static int compare_owners(const struct plan *p, struct plan_object *o)
{
    complain_about(o->wanted->owners_place);
    o->owners.items = or_exit(calloc(p->present.nodes.count + 1, sizeof(*o->owners.items)));
    for (char **given = o->wanted->owners; *given; given++) {
        const char *node = find_owner_name(p, *given);
        if (!node)
            return EXIT_ERROR;
        add_owner_once(&o->owners, node);
    }
    for (size_t i = 0; o->group && !*o->wanted->owners && i < p->present.nodes.count; i++)
        add_owner_once(&o->owners, p->present.nodes.items[i]);
    if (o->group && o->present && o->present->has_owners)
        leave_out_banned_owners(o);
    const bool has_owners = o->present && o->present->has_owners;
    char *old = has_owners && o->present->owners.count == 0
                    ? or_exit(strdup("no node"))
                    : word_owners(p, o, has_owners ? o->present->owners : (struct name_list){});
    o->changes_owners = note_changed_part(o, "owners", old, word_owners(p, o, o->owners));
    return 0;
}

/* ---- all objects ---- */

static int compare_declared_object(struct value_comparison *values, struct plan_object *o)
{
    complain_about(plan_place(o));
    if (is_renamed(o))
        note_changed_part(o, "name", or_exit(strdup(o->present->name)), or_exit(strdup(o->name)));
    int exit_code = compare_object_values(values, o);
    if (exit_code == 0 && o->wanted->owners)
        exit_code = compare_owners(values->plan, o);
    o->changes_links =
        note_changed_part(o, "dependencies", word_present_links(o), word_planned_links(o));
    o->needs_restart =
        o->group && o->present && present_resource(o)->status & CLUSPORT_STATUS_NEEDS_RESTART;
    return exit_code;
}

static int compare_declared_objects(struct plan *p)
{
    _cleanup_(value_comparison_fini) struct value_comparison values = {p, or_exit(map_create())};
    int exit_code = 0;
    PLAN_FOREACH (g, p->groups)
        exit_code = exit_code || !g->wanted ? exit_code : compare_declared_object(&values, g);
    PLAN_FOREACH (r, p->resources)
        exit_code = exit_code || !r->wanted ? exit_code : compare_declared_object(&values, r);
    complain_about(NO_PLACE);
    return exit_code == 0 && p->present.types.error
               ? cli_fail(p->cli, p->present.types.error, "cannot read a resource type")
               : exit_code;
}

int plan_find_differences(struct plan *p)
{
    int exit_code = plan_read(p);
    if (exit_code == 0)
        exit_code = compare_declared_objects(p);
    return exit_code ? exit_code : plan_starts_and_stops(p);
}
