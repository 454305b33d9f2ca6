/* SPDX-License-Identifier: MIT */
#include "cli/apply/compare.h"

#include <errno.h>

#include "base/quote.h"
#include "base/text.h"
#include "cli/apply/values.h"
#include "cli/objects/last_error.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/objects/type_definition.h"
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

static char *word_planned_links(const struct plan_object *o)
{
    if (o->link_count == 0)
        return NULL;
    _cleanup_free_ const char **names = or_exit(calloc(o->link_count, sizeof(*names)));
    _cleanup_free_ struct name_list *terms = or_exit(calloc(o->link_count, sizeof(*terms)));
    size_t count = 0;
    for (size_t i = 0; i < o->link_count; i++) {
        names[i] = o->links[i].provider->name;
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
    const bool has_owners = o->present && o->present->has_owners;
    char *old = has_owners && o->present->owners.count == 0
                    ? or_exit(strdup("no node"))
                    : word_owners(p, o, has_owners ? o->present->owners : (struct name_list){});
    o->changes_owners = note_changed_part(o, "owners", old, word_owners(p, o, o->owners));
    for (size_t i = 0; o->group && !*o->wanted->owners && i < p->present.nodes.count; i++)
        add_owner_once(&o->owners, p->present.nodes.items[i]);
    return 0;
}

/* ---- resources that take another's place ---- */

/* Returns a malloc'ed text that is equal for resources that stand for the same thing: their type
 * with its required values, or with all values if it requires none. It is NULL if nothing tells.
 * `items` maps names to values. */
static char *word_resource_identity(struct cli *cli, struct map *definitions, const char *type,
                                    const json_t *items)
{
    json_t *definition = map_get(definitions, type);
    if (!definition) {
        definition = read_type_definition(cli, type);
        definition = definition ? definition : json_null();
        or_exit(map_put(definitions, type, definition) == 0 ? definition : NULL);
    }
    json_auto_t *required = or_exit(json_object());
    json_auto_t *declared = or_exit(json_object());
    JSON_FOREACH (entry, json_object_get(definition, "properties")) {
        const char *name = json_text_field(entry, "name");
        json_t *value = (json_t *)find_property_of(items, name);
        if (value)
            json_object_set(json_is_set(entry, "required") ? required : declared, name, value);
    }
    const json_t *telling = json_object_size(required) > 0 ? required : declared;
    if (json_object_size(telling) == 0 && strncmp(type, "systemd:", strlen("systemd:")) != 0)
        return NULL;
    _cleanup_free_ char *values = json_text(telling, JSON_COMPACT);
    _cleanup_(buffer_fini) struct buffer exact = {}; /* a map ignores case */
    for (const char *c = values; *c; c++)
        buffer_printf(&exact, "%02x", (unsigned char)*c);
    return formatted_text("%s %.*s", type, (int)exact.size, (char *)exact.data);
}

static char *word_present_identity(struct plan *p, struct map *definitions,
                                   const struct plan_object *r)
{
    _cleanup_(object_settings_fini) struct object_settings settings = {};
    json_auto_t *items = or_exit(json_object());
    const char *type = present_resource(r)->type;
    settings_of_private(&p->present.types, type, r->present->private_list, &settings);
    for (size_t i = 0; i < settings.count; i++) {
        _cleanup_(buffer_fini) struct buffer value = {};
        append_setting_value(&value, &settings.items[i].property);
        if (value.size > 0)
            json_put(items, settings.items[i].property.name,
                     json_stringn((char *)value.data, value.size));
    }
    return word_resource_identity(p->cli, definitions, type, items);
}

static char *word_wanted_identity(struct plan *p, struct map *definitions,
                                  const struct wanted_object *w)
{
    json_auto_t *items = or_exit(json_object());
    for (const struct wanted_value *v = w->values; v && v < w->values + w->value_count; v++) {
        _cleanup_free_ char *name = or_exit(strndup(v->item, strcspn(v->item, "=")));
        if (!v->is_unset && v->item[strlen(name) + 1])
            json_put(items, name, json_string(v->item + strlen(name) + 1));
    }
    return word_resource_identity(p->cli, definitions, w->type, items);
}

/* Both would run at once, and the stop of the old one would take the address, unit or disk away
 * from the other. Returns 0 or an exit code. */
static int note_successor(const struct plan *p, const struct plan_object *r,
                          struct plan_object *old)
{
    complain_about(plan_place(r));
    if (old->is_leftover && !r->present)
        return cli_fail(p->cli, 0,
                        "the new resource '%s' is the same as '%s', which the files lack; to "
                        "rename it: clusport resource rename %s%s %s",
                        r->name, old->name, *old->name == '-' || *r->name == '-' ? "-- " : "",
                        shell_word(old->name), shell_word(r->name));
    if (old->is_leftover && old->is_up && !p->prunes)
        return cli_fail(p->cli, 0,
                        "'%s' would be the same as '%s', which runs and which the files lack; "
                        "--prune stops that first",
                        r->name, old->name);
    /* On Pacemaker its mere creation would do that: a probe finds it running, and it is stopped. */
    if (old->is_up && !r->present)
        return cli_fail(p->cli, 0,
                        "the new resource '%s' is the same as '%s' is now, which runs; apply the "
                        "change of '%s' first, and then add '%s'",
                        r->name, old->name, old->name, r->name);
    old->has_successor = true;
    return 0;
}

/* Returns the malloc'ed identity that the plan takes from a resource, or gives it; or NULL. */
static char *word_changed_identity(struct plan *p, struct map *definitions,
                                   const struct plan_object *r, bool is_taken)
{
    if ((!r->is_leftover && r->present && !r->own.list) || (is_taken ? !r->present : !r->wanted))
        return NULL;
    _cleanup_free_ char *old = r->present ? word_present_identity(p, definitions, r) : NULL;
    _cleanup_free_ char *new = r->wanted ? word_wanted_identity(p, definitions, r->wanted) : NULL;
    return old && new && text_equal(old, new) ? NULL : is_taken ? TAKE_PTR(old) : TAKE_PTR(new);
}

/* Between resources that stay, the service orders the restarts. */
static bool creates_or_leaves_resources(const struct plan *p)
{
    PLAN_FOREACH (r, p->resources)
        if (r->is_leftover || !r->present)
            return true;
    return false;
}

static int find_successors(struct plan *p)
{
    _cleanup_(map_destroyp) struct map *taken = or_exit(map_create());
    _cleanup_(map_destroyp) struct map *definitions = or_exit(map_create());
    int exit_code = 0;
    PLAN_FOREACH (r, p->resources) {
        _cleanup_free_ char *identity = word_changed_identity(p, definitions, r, true);
        or_exit(identity && map_put(taken, identity, r) == -ENOMEM ? NULL : r);
    }
    PLAN_FOREACH (r, p->resources) {
        _cleanup_free_ char *identity = exit_code == 0 && map_count(taken) > 0
                                            ? word_changed_identity(p, definitions, r, false)
                                            : NULL;
        struct plan_object *old = identity ? map_get(taken, identity) : NULL;
        exit_code = old ? note_successor(p, r, old) : exit_code;
    }
    for (struct map_entry *e = map_first(definitions); e; e = map_next(definitions, e))
        json_decref(e->value);
    return exit_code;
}

/* ---- all objects ---- */

static int compare_declared_object(struct value_comparison *values, struct plan_object *o)
{
    complain_about(plan_place(o));
    int exit_code = compare_object_values(values, o);
    if (exit_code == 0 && o->wanted->owners)
        exit_code = compare_owners(values->plan, o);
    o->changes_links =
        note_changed_part(o, "dependencies", word_present_links(o), word_planned_links(o));
    o->needs_restart =
        o->group && o->present && present_resource(o)->status & CLUSPORT_STATUS_NEEDS_RESTART;
    if (o->needs_restart && !o->own.list) /* the new ones may be those that it runs with */
        plan_add_detail(o, json_pack("{s:s}", "part", "restart"));
    return exit_code;
}

int plan_compare(struct plan *p)
{
    _cleanup_(value_comparison_fini) struct value_comparison values = {p, or_exit(map_create())};
    int exit_code = 0;
    PLAN_FOREACH (g, p->groups)
        exit_code = exit_code || !g->wanted ? exit_code : compare_declared_object(&values, g);
    PLAN_FOREACH (r, p->resources)
        exit_code = exit_code || !r->wanted ? exit_code : compare_declared_object(&values, r);
    if (exit_code == 0 && creates_or_leaves_resources(p))
        exit_code = find_successors(p);
    complain_about(NO_PLACE);
    return exit_code == 0 && p->present.types.error
               ? cli_fail(p->cli, p->present.types.error, "cannot read a resource type")
               : exit_code;
}
