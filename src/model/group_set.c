/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/guid.h"
#include "model/internal.h"
#include "model/size_limits.h"

/* Groups start after other groups and sets of groups, and sets start after other sets. Sets are no
 * objects of the model, and make no changes: only the engine uses them. Their lists have ids, and
 * ids of deleted groups are skipped, so that nothing has to be updated when a group is deleted. */

#define MAX_LIST_SIZE (MAX_LISTED_GROUPS * GUID_TEXT_SIZE)

#define MEMBERS "Groups"
#define STARTS_AFTER "StartsAfter"

static const struct {
    const char *name;
    uint32_t number, min, max;
} settings[] = {
    {"IsGlobal", 0, 0, 1},
    {"StartupCount", UINT32_MAX, 0, UINT32_MAX},
    {"StartupDelay", 20, 0, UINT32_MAX},
    {"StartupSetting", GROUP_SET_DELAYS, GROUP_SET_DELAYS, 4},
};

void group_set_fini(struct group_set *s)
{
    free(s->id);
    free(s->name);
    property_table_fini(&s->values);
}

/* ---- reading ---- */

const struct group_set *model_group_set(const struct model *m, const char *id_or_name)
{
    const struct cluster *c = m->cluster;
    for (size_t i = 0; c && i < c->set_count; i++)
        if (text_equal(c->sets[i].id, id_or_name) || text_equal(c->sets[i].name, id_or_name))
            return &c->sets[i];
    return NULL;
}

uint32_t group_set_number(const struct group_set *s, const char *name)
{
    const struct property *p = property_find(&s->values, name);
    for (size_t i = 0; !p && i < ARRAY_SIZE(settings); i++)
        if (strcmp(settings[i].name, name) == 0)
            return settings[i].number;
    return p ? (uint32_t)p->number : 0;
}

int group_set_properties(const struct group_set *s, struct property_table *ret)
{
    int r = 0;
    for (size_t i = 0; i < ARRAY_SIZE(settings) && r == 0; i++)
        r = property_set_dword(ret, settings[i].name, group_set_number(s, settings[i].name));
    return r;
}

const struct property *group_set_members(const struct group_set *s)
{
    return property_find(&s->values, MEMBERS);
}

const struct property *group_set_starts_after(const struct group_set *s)
{
    return property_find(&s->values, STARTS_AFTER);
}

const struct property *group_starts_after(const struct group *g)
{
    return property_find(&g->o.common, STARTS_AFTER);
}

bool model_has_start_order(const struct model *m)
{
    return m->cluster && (m->cluster->set_count > 0 || m->cluster->has_start_order);
}

static bool is_global(const struct group_set *s)
{
    return group_set_number(s, "IsGlobal") != 0;
}

/* ---- the index ---- */

/* Lets a walk over the start order find sets without a search. Each change of the sets drops it. */
struct set_index {
    struct map *by_id, *by_member;
    struct pointer_list globals;
};

void group_set_drop_index(struct cluster *c)
{
    struct set_index *x = TAKE_PTR(c->set_index);
    if (!x)
        return;
    map_destroy(x->by_id);
    map_destroy(x->by_member);
    list_fini(&x->globals);
    free(x);
}

static int set_index_add(struct set_index *x, struct group_set *s)
{
    const struct property *members = group_set_members(s);
    int r = map_put(x->by_id, s->id, s);
    for (const char *id = NULL; r != -ENOMEM && (id = id_list_next(members, id));)
        r = map_put(x->by_member, id, s);
    return r == -ENOMEM ? r : is_global(s) ? list_append(&x->globals, s) : 0;
}

/* Builds the index if there is none. Returns 0 or -ENOMEM. */
static int set_index_build(struct cluster *c)
{
    if (c->set_index)
        return 0;
    struct set_index *x = c->set_index = calloc(1, sizeof(*x));
    int r = x && (x->by_id = map_create()) && (x->by_member = map_create()) ? 0 : -ENOMEM;
    for (size_t i = 0; i < c->set_count && r == 0; i++)
        r = set_index_add(x, &c->sets[i]);
    if (r < 0)
        group_set_drop_index(c);
    return r;
}

int group_set_of(const struct model *m, const struct group *g, const struct group_set **ret)
{
    const int r = set_index_build(m->cluster);
    if (r == 0)
        *ret = map_get(m->cluster->set_index->by_member, g->o.id);
    return r;
}

/* ---- the groups and sets before a group ---- */

static int order_list_add(struct pointer_list *l, const void *item)
{
    return item ? list_append_once(l, (void *)item) : 0;
}

static int start_order_add_ids(const struct model *m, const struct property *list,
                               struct start_order *o)
{
    int r = set_index_build(m->cluster);
    for (const char *id = NULL; r == 0 && (id = id_list_next(list, id));) {
        const struct group *g = object_find(m, OBJECT_GROUP, id);
        r = g ? order_list_add(&o->groups, g)
              : order_list_add(&o->sets, map_get(m->cluster->set_index->by_id, id));
    }
    return r;
}

/* Adds the sets that start before s. Global sets start before all others. */
static int start_order_add_before_set(const struct model *m, const struct group_set *s,
                                      struct start_order *o)
{
    int r = start_order_add_ids(m, group_set_starts_after(s), o);
    if (r < 0 || is_global(s))
        return r;
    const struct pointer_list *globals = &m->cluster->set_index->globals;
    for (size_t i = 0; i < globals->count && r == 0; i++)
        r = order_list_add(&o->sets, globals->items[i]);
    return r;
}

/* Adds what starts directly before g. Skips what starts before g's set if that is in `done`, and
 * adds it there. */
static int start_order_add_before_group(const struct model *m, const struct group *g,
                                        struct pointer_list *done, struct start_order *o)
{
    const struct group_set *own = NULL;
    int r = start_order_add_ids(m, group_starts_after(g), o);
    if (r == 0)
        r = group_set_of(m, g, &own);
    if (r < 0 || !own || list_contains(done, own))
        return r;
    r = order_list_add(done, own);
    return r < 0 ? r : start_order_add_before_set(m, own, o);
}

int start_order_of(const struct model *m, const struct group *g, struct start_order *ret)
{
    _cleanup_(list_fini) struct pointer_list done = {0};
    return start_order_add_before_group(m, g, &done, ret);
}

/* Adds all groups and sets that start before those in o. */
static int start_order_add_earlier(const struct model *m, struct start_order *o)
{
    _cleanup_(list_fini) struct pointer_list done = {0};
    int r = 0;
    for (size_t i = 0, k = 0; r == 0 && (i < o->groups.count || k < o->sets.count);)
        r = i < o->groups.count ? start_order_add_before_group(m, o->groups.items[i++], &done, o)
                                : start_order_add_ids(m, group_set_members(o->sets.items[k++]), o);
    return r;
}

int start_order_closure(const struct model *m, const struct group *g, struct start_order *ret)
{
    int r = start_order_of(m, g, ret);
    return r < 0 ? r : start_order_add_earlier(m, ret);
}

void start_order_fini(struct start_order *o)
{
    list_fini(&o->groups);
    list_fini(&o->sets);
}

/* ---- changing the order ---- */

static bool starts_after_itself(struct model *m, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    check_result(m, start_order_closure(m, g, &before));
    return list_contains(&before.groups, g);
}

static bool group_set_has_any(const struct model *m, const struct group_set *s,
                              const struct pointer_list *groups)
{
    bool found = false;
    for (const char *id = NULL; !found && (id = id_list_next(group_set_members(s), id));)
        found = list_contains(groups, object_find(m, OBJECT_GROUP, id));
    return found;
}

/* Returns whether a set would start after itself. One check is enough, because all its groups start
 * after the same others. */
static bool set_starts_after_itself(struct model *m, const struct group_set *s)
{
    const struct cluster *c = m->cluster;
    _cleanup_(start_order_fini) struct start_order before = {0}, before_others = {0};
    check_result(m, start_order_add_before_set(m, s, &before));
    check_result(m, start_order_add_earlier(m, &before));
    bool found = group_set_has_any(m, s, &before.groups);
    if (found || !is_global(s))
        return found;
    check_result(m, order_list_add(&before_others.sets, s));
    check_result(m, start_order_add_earlier(m, &before_others));
    for (size_t i = 0; i < c->set_count && !found; i++)
        found = !is_global(&c->sets[i]) && group_set_has_any(m, &c->sets[i], &before_others.groups);
    return found;
}

/* The owner of a list of ids: a group or a set. */
struct order_list_owner {
    struct group *group;
    struct group_set *set;
};

static struct order_list_owner find_order_list_owner(const struct model *m, const char *id)
{
    struct order_list_owner o = {.set = (struct group_set *)model_group_set(m, id)};
    if (!o.set)
        o.group = object_find(m, OBJECT_GROUP, id);
    return o;
}

static int set_order_list(struct property_table *t, const char *name, const struct buffer *ids)
{
    return property_set_multi(t, name, ids->size > 0 ? (const char *)ids->data : "", ids->size);
}

/* Stores a list unless that would close a circle. `member` is a group that joins or leaves the set,
 * or NULL. */
static uint32_t store_order_list(struct model *m, const struct order_list_owner *o,
                                 const char *name, const struct buffer *ids,
                                 const struct group *member)
{
    const struct group *g = o->group ? o->group : member;
    struct property_table *t = o->set ? &o->set->values : &o->group->o.common;
    const struct property *present = property_find(t, name);
    const bool is_first = !present;
    _cleanup_(buffer_fini) struct buffer before = {0};
    buffer_append(&before, present ? present->data : "", present ? present->size : 0);
    if (buffer_failed(&before) || buffer_failed(ids) || set_order_list(t, name, ids) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (member)
        group_set_drop_index(m->cluster);
    const bool circular = g ? starts_after_itself(m, g) : set_starts_after_itself(m, o->set);
    if (circular || m->checking) {
        if (member)
            group_set_drop_index(m->cluster);
        if (is_first)
            property_remove(t, name);
        else
            check_result(m, set_order_list(t, name, &before));
        return circular ? ERR_CIRCULAR_DEPENDENCY : ERR_SUCCESS;
    }
    if (o->group)
        object_touch(m, &o->group->o);
    if (o->set || !m->cluster->has_start_order)
        object_touch(m, &m->cluster->o);
    m->cluster->has_start_order = true;
    return ERR_SUCCESS;
}

static uint32_t change_start_order(struct model *m, const struct model_command *in, bool add)
{
    const struct order_list_owner o = find_order_list_owner(m, in->object_id),
                                  provider = find_order_list_owner(m, in->parent_id);
    if (!o.group && !o.set)
        return ERR_GROUPSET_NOT_FOUND;
    if ((!provider.group && !provider.set) || (o.set && provider.group))
        return provider.group ? ERR_INVALID_PARAMETER : ERR_GROUPSET_NOT_FOUND;
    const struct property *list =
        o.set ? group_set_starts_after(o.set) : group_starts_after(o.group);
    const char *id = provider.set ? provider.set->id : provider.group->o.id;
    if (id_list_has(list, id) == add)
        return add ? ERR_DEPENDENCY_ALREADY_EXISTS : ERR_DEPENDENCY_NOT_FOUND;
    if (o.set && o.set == provider.set)
        return ERR_CIRCULAR_DEPENDENCY;
    _cleanup_(buffer_fini) struct buffer ids = {0};
    id_list_copy(list, id, add, &ids);
    return ids.size > MAX_LIST_SIZE ? ERR_DEPENDENCY_TREE_TOO_COMPLEX
                                    : store_order_list(m, &o, STARTS_AFTER, &ids, NULL);
}

uint32_t handle_add_start_order(struct model *m, const struct model_command *in)
{
    return change_start_order(m, in, true);
}

uint32_t handle_remove_start_order(struct model *m, const struct model_command *in)
{
    return change_start_order(m, in, false);
}

static void *find_set_id(const struct model *m, const char *name)
{
    const struct group_set *s = model_group_set(m, name);
    return s ? s->id : NULL;
}

static void *find_provider_id(const struct model *m, const char *name)
{
    const struct group *g = object_find(m, OBJECT_GROUP, name);
    return g ? g->o.id : find_set_id(m, name);
}

uint32_t handle_set_start_order(struct model *m, const struct model_command *in)
{
    const struct order_list_owner o = find_order_list_owner(m, in->object_id);
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    _cleanup_(buffer_fini) struct buffer ids = {0};
    if (!o.group && !o.set)
        return ERR_GROUPSET_NOT_FOUND;
    uint32_t code =
        expression_read(m, o.set ? find_set_id : find_provider_id, in->data, in->size, &d);
    if (code == ERR_RESOURCE_NOT_FOUND)
        return o.set ? ERR_GROUPSET_NOT_FOUND : ERR_GROUP_NOT_FOUND;
    if (code == ERR_SUCCESS && d.alternatives.count > 0)
        return ERR_INVALID_PARAMETER;
    for (size_t i = 0; i < d.providers.count; i++) {
        const char *id = d.providers.items[i];
        if (o.set && strcmp(id, o.set->id) == 0)
            return ERR_CIRCULAR_DEPENDENCY;
        buffer_append(&ids, id, strlen(id) + 1);
    }
    if (code == ERR_SUCCESS && ids.size > MAX_LIST_SIZE)
        code = ERR_DEPENDENCY_TREE_TOO_COMPLEX;
    return code ? code : store_order_list(m, &o, STARTS_AFTER, &ids, NULL);
}

/* ---- sets ---- */

uint32_t handle_create_group_set(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    uint32_t code = name_check(m, &c->o, OBJECT_CLUSTER, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!in->new_id || !*in->new_id)
        return ERR_INVALID_PARAMETER;
    if (model_group_set(m, in->name) || model_group_set(m, in->new_id))
        return ERR_OBJECT_ALREADY_EXISTS;
    if (c->set_count >= MAX_SETS)
        return ERR_NOT_ENOUGH_QUOTA;
    CHECKED(m);
    group_set_drop_index(c);
    struct group_set *sets =
        check_memory(m, reallocarray(c->sets, c->set_count + 1, sizeof(*sets)));
    if (!sets)
        return ERR_NOT_ENOUGH_MEMORY;
    c->sets = sets;
    struct group_set s = {.id = text_copy(m, in->new_id), .name = text_copy(m, in->name)};
    if (!s.id || !s.name) {
        group_set_fini(&s);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    sets[c->set_count++] = s;
    object_touch(m, &c->o);
    return ERR_SUCCESS;
}

uint32_t handle_delete_group_set(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    struct group_set *s = (struct group_set *)model_group_set(m, in->object_id);
    if (!s)
        return ERR_GROUPSET_NOT_FOUND;
    CHECKED(m);
    group_set_drop_index(c);
    group_set_fini(s);
    const size_t at = (size_t)(s - c->sets);
    memmove(s, s + 1, (--c->set_count - at) * sizeof(*s));
    object_touch(m, &c->o);
    return ERR_SUCCESS;
}

/* Checks a value, and replaces an empty one by the default. */
static uint32_t resolve_group_set_property(struct property *p)
{
    for (size_t i = 0; i < ARRAY_SIZE(settings); i++) {
        if (!text_equal(settings[i].name, p->name))
            continue;
        if (property_asks_for_default(p)) {
            p->format = PROPERTY_DWORD;
            p->number = settings[i].number;
        }
        return p->format == PROPERTY_DWORD && p->number >= settings[i].min &&
                       p->number <= settings[i].max
                   ? ERR_SUCCESS
                   : ERR_INVALID_PARAMETER;
    }
    return ERR_INVALID_PARAMETER;
}

/* Returns whether the set can change IsGlobal: all other sets start after a global one. */
static uint32_t check_is_global(struct model *m, struct group_set *s, const struct property *wanted)
{
    const bool was_global = is_global(s);
    if (!wanted || (wanted->number != 0) == was_global)
        return ERR_SUCCESS;
    if (property_set(&s->values, wanted) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    group_set_drop_index(m->cluster);
    const bool circular = set_starts_after_itself(m, s);
    group_set_drop_index(m->cluster);
    check_result(m, property_set_dword(&s->values, "IsGlobal", was_global));
    return circular ? ERR_CIRCULAR_DEPENDENCY : ERR_SUCCESS;
}

uint32_t handle_set_group_set(struct model *m, const struct model_command *in)
{
    struct group_set *s = (struct group_set *)model_group_set(m, in->object_id);
    _cleanup_(property_table_fini) struct property_table values = {0};
    if (!s)
        return ERR_GROUPSET_NOT_FOUND;
    int r = property_list_decode(in->data, in->size, &values);
    if (r < 0)
        return r == -ENOMEM    ? ERR_NOT_ENOUGH_MEMORY
               : r == -ENOBUFS ? ERR_INSUFFICIENT_BUFFER
                               : ERR_INVALID_DATA;
    for (size_t i = 0; i < values.count; i++) {
        uint32_t code = resolve_group_set_property(&values.items[i]);
        if (code != ERR_SUCCESS)
            return code;
    }
    uint32_t code = check_is_global(m, s, property_find(&values, "IsGlobal"));
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    group_set_drop_index(m->cluster);
    for (size_t i = 0; i < values.count; i++)
        check_result(m, property_set(&s->values, &values.items[i]));
    object_touch(m, &m->cluster->o);
    return ERR_SUCCESS;
}

/* Adds a group to a set, or removes it. A group is in one set at most. */
uint32_t handle_join_group_set(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    const struct group *g = object_find(m, OBJECT_GROUP, in->object_id);
    struct order_list_owner from = {0}, to = {0};
    const bool leaves = !in->parent_id || !*in->parent_id;
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    for (size_t i = 0; i < c->set_count; i++)
        if (id_list_has(group_set_members(&c->sets[i]), g->o.id))
            from.set = &c->sets[i];
    if (!leaves)
        to.set = (struct group_set *)model_group_set(m, in->parent_id);
    if (leaves ? !from.set : !to.set)
        return ERR_GROUPSET_NOT_FOUND;
    if (!leaves && from.set)
        return ERR_OBJECT_IN_LIST;
    const struct order_list_owner *o = leaves ? &from : &to;
    _cleanup_(buffer_fini) struct buffer ids = {0};
    id_list_copy(group_set_members(o->set), g->o.id, !leaves, &ids);
    return ids.size > MAX_LIST_SIZE ? ERR_NOT_ENOUGH_QUOTA
                                    : store_order_list(m, o, MEMBERS, &ids, g);
}
