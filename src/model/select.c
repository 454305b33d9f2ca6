/* SPDX-License-Identifier: MIT */
#include "model/select.h"

#include <stdlib.h>

#include "model/disk.h"
#include "model/internal.h"

struct search {
    const struct model *m;
    const struct selection *selection;
    enum object_type type;
    bool is_by_groups_alone; /* the other lists of the selection do not count */
    struct pointer_list *found;
    int result; /* the first failure */
};

bool model_is_selected(const struct model *m, const struct selection *s, const struct object *o)
{
    if (!s)
        return true;
    struct selection_object facts = {.type = o->type, .id = o->id, .name = o->name};
    if (o->type == OBJECT_RESOURCE) {
        const struct resource *r = (const struct resource *)o;
        facts.group_id = r->group->o.id;
        facts.group_name = r->group->o.name;
        facts.type_name = resource_shown_type(m, r)->o.name;
    }
    return selection_matches(s, &facts);
}

static void search_try_object(struct search *s, struct object *o)
{
    const bool matches = s->is_by_groups_alone
                             ? selection_matches_group(s->selection, o->id, o->name)
                             : model_is_selected(s->m, s->selection, o);
    if (matches && s->result == 0)
        s->result = list_append(s->found, o);
}

/* Tries an object that was looked up, or the resources of a group when those are wanted. */
static void search_try_named(struct search *s, struct object *o)
{
    if (o->type == s->type) {
        search_try_object(s, o);
        return;
    }
    const struct pointer_list *resources = &((struct group *)o)->resources;
    for (size_t i = 0; i < resources->count; i++)
        search_try_object(s, resources->items[i]);
}

static int compare_by_creation(const void *a, const void *b)
{
    const struct object *x = *(void *const *)a, *y = *(void *const *)b;
    return x->created < y->created ? -1 : x->created > y->created;
}

static void search_by_names(struct search *s, const struct map *names, enum object_type named_type)
{
    for (struct map_entry *e = map_first(names); e; e = map_next(names, e)) {
        struct object *with_id = map_get(s->m->by_id[named_type], e->key);
        struct object *with_name = map_get(s->m->by_name[named_type], e->key);
        if (with_id)
            search_try_named(s, with_id);
        if (with_name && !map_get(names, with_name->id)) /* or else its id finds it */
            search_try_named(s, with_name);
    }
    if (s->found->count > 1)
        qsort(s->found->items, s->found->count, sizeof(void *), compare_by_creation);
}

static int search_find_objects(struct search *s, const struct map *exact_objects)
{
    const struct map *all = s->m->by_id[s->type];
    const struct map *exact_groups = selection_exact_groups(s->selection);
    if (exact_objects)
        search_by_names(s, exact_objects, s->type);
    else if (exact_groups)
        search_by_names(s, exact_groups, OBJECT_GROUP);
    else
        for (struct map_entry *e = map_first(all); e; e = map_next(all, e))
            search_try_object(s, e->value);
    return s->result;
}

int model_select(const struct model *m, const struct selection *selection, enum object_type type,
                 struct pointer_list *ret)
{
    struct search s = {.m = m, .selection = selection, .type = type, .found = ret};
    if (type == OBJECT_CLUSTER && m->cluster)
        search_try_object(&s, &m->cluster->o);
    if (!m->by_id[type] || !selection_admits_type(selection, type))
        return s.result;
    return search_find_objects(&s, selection_exact_objects(selection, type));
}

int model_select_groups(const struct model *m, const struct selection *selection,
                        struct pointer_list *ret)
{
    struct search s = {.m = m,
                       .selection = selection,
                       .type = OBJECT_GROUP,
                       .is_by_groups_alone = true,
                       .found = ret};
    return selection_has_groups(selection) ? search_find_objects(&s, NULL) : 0;
}

/* ---- reading ahead ---- */

constexpr size_t CACHE_LINE = 64;
constexpr size_t LOOK_AHEAD = 4; /* the objects that a walk reads while memory answers */

/* The type is not known before the object is read, so this covers the largest usual one. */
static void prefetch_object(const void *o)
{
    for (size_t at = 0; at < sizeof(struct resource) + CACHE_LINE; at += CACHE_LINE)
        __builtin_prefetch((const void *)((uintptr_t)o + at));
}

static const struct group *group_or_null(const struct object *o)
{
    return o->type == OBJECT_GROUP ? (const struct group *)o : NULL;
}

static void prefetch_object_fields(const struct object *o)
{
    __builtin_prefetch(o->name);
    __builtin_prefetch(o->id);
    if (group_or_null(o))
        __builtin_prefetch(group_or_null(o)->resources.items);
    if (o->type == OBJECT_RESOURCE) {
        __builtin_prefetch(((const struct resource *)o)->failure);
        __builtin_prefetch(((const struct resource *)o)->group);
    }
}

void model_prefetch(const struct pointer_list *objects, size_t at)
{
    if (at + 3 * LOOK_AHEAD >= objects->count)
        return;
    prefetch_object(objects->items[at + 3 * LOOK_AHEAD]);
    prefetch_object_fields(objects->items[at + 2 * LOOK_AHEAD]);
    const struct group *g = group_or_null(objects->items[at + LOOK_AHEAD]);
    for (size_t i = 0; g && i < MIN(g->resources.count, 2 * LOOK_AHEAD); i++)
        prefetch_object(g->resources.items[i]);
}
