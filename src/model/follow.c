/* SPDX-License-Identifier: MIT */
#include "model/store.h"

#include <errno.h>

/* Updates a model from the rows of another node's model. Each row has the current state of an
 * object, so only the last row of each object counts. First the deleted objects are removed, then
 * load.c creates or updates the others. An object that referred to a deleted one has changed too,
 * so it also has a row. */

static struct object *find_present(const struct model *m, enum object_type type, const char *key)
{
    if (type == OBJECT_CLUSTER)
        return m->cluster && text_equal(m->cluster->o.id, key) ? &m->cluster->o : NULL;
    if (type == OBJECT_REGISTRY) {
        struct registry_key *k = registry_find(m, key);
        return k ? &k->o : NULL;
    }
    if (type == MODEL_ROW_REGISTRY_PART)
        return NULL;
    return model_objects(m, type) ? map_get(model_objects(m, type), key) : NULL;
}

/* Prepares a row. Adds an object to `gone` if the row deletes it, or replaces it by a new one with
 * the same key. */
static int prepare_followed_row(struct model *m, const struct model_row *row,
                                struct pointer_list *gone)
{
    if (row->type == MODEL_ROW_REGISTRY_PART && !row->json)
        registry_part_delete(m, row->key);
    struct object *o = find_present(m, row->type, row->key);
    struct loading *l = NULL;
    int r = row->json ? load_prepare(m, row->type, row->key, row->json, row->size, &l) : 0;
    if (r < 0 || !o)
        return r;
    if (!l || l->created != o->created)
        return list_append(gone, o);
    l->present = o;
    return 0;
}

/* Prepares the last row of each object, by going from the last to the first. */
static int prepare_followed_rows(struct model *m, const struct model_row *rows, size_t count,
                                 struct pointer_list *gone)
{
    _cleanup_(map_destroyp) struct map *seen = map_create();
    int r = seen ? 0 : -ENOMEM;
    for (size_t i = count; i > 0 && r == 0; i--) {
        const struct model_row *row = &rows[i - 1];
        if (row->type >= MODEL_ROW_TYPES)
            continue;
        _cleanup_free_ char *name = text_format("%d %s", (int)row->type, row->key);
        r = name ? map_put(seen, name, m) : -ENOMEM;
        r = r == -EEXIST ? 0 : r < 0 ? r : prepare_followed_row(m, row, gone);
    }
    return r;
}

static int remove_followed_object(struct model *m, struct object *o)
{
    switch (o->type) {
    case OBJECT_CLUSTER:
        return -EBADMSG;
    case OBJECT_REGISTRY:
        if (!((struct registry_key *)o)->parent)
            return -EBADMSG;
        registry_remove(m, (struct registry_key *)o);
        return m->failed ? -ENOMEM : 0;
    case OBJECT_GROUP:
        if (((struct group *)o)->owner)
            list_remove(&((struct group *)o)->owner->groups, o);
        break;
    case OBJECT_RESOURCE: {
        const struct resource *r = (struct resource *)o;
        list_remove(&r->group->resources, o);
        for (size_t i = 0; i < r->providers.count; i++)
            list_remove(&((struct resource *)r->providers.items[i])->dependents, o);
        break;
    }
    case OBJECT_NETWORK_INTERFACE:
        list_remove(&((struct netinterface *)o)->network->interfaces, o);
        break;
    default:
        break;
    }
    object_remove(m, o);
    return m->failed ? -ENOMEM : 0;
}

/* Removes the names of the present objects from the map, because objects may have exchanged their
 * names. */
static void release_present_names(struct model *m)
{
    for (size_t i = 0; i < m->loading.count; i++) {
        const struct object *o = ((const struct loading *)m->loading.items[i])->present;
        if (o && model_objects(m, o->type))
            map_remove(m->by_name[o->type], o->name);
    }
}

/* Returns whether another object refers to a node or type. They have no lists of such objects,
 * because they are rarely removed. */
static bool is_node_or_type_used(const struct model *m, const struct object *o)
{
    const struct map *resources = m->by_id[OBJECT_RESOURCE];
    const struct map *interfaces = m->by_id[OBJECT_NETWORK_INTERFACE];
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (&r->resource_type->o == o || (r->node && &r->node->o == o))
            return true;
    }
    for (struct map_entry *e = map_first(interfaces); e; e = map_next(interfaces, e)) {
        const struct netinterface *i = e->value;
        if (i->node && &i->node->o == o)
            return true;
    }
    return false;
}

static bool has_no_references(const struct model *m, const struct object *o)
{
    switch (o->type) {
    case OBJECT_GROUP:
        return ((const struct group *)o)->resources.count == 0;
    case OBJECT_RESOURCE:
        return ((const struct resource *)o)->dependents.count == 0;
    case OBJECT_NETWORK:
        return ((const struct network *)o)->interfaces.count == 0;
    case OBJECT_REGISTRY:
        return map_count(((const struct registry_key *)o)->subkeys) == 0;
    case OBJECT_NODE:
        return ((const struct node *)o)->groups.count == 0 && !is_node_or_type_used(m, o);
    case OBJECT_RESOURCE_TYPE:
        return !is_node_or_type_used(m, o);
    default:
        return true;
    }
}

int model_follow(struct model *m, const struct model_row *rows, size_t count, uint64_t revision,
                 int64_t time_ns)
{
    PRE(!m->out);
    _cleanup_(list_fini) struct pointer_list gone = {0};
    objects_free_removed(m);
    int r = prepare_followed_rows(m, rows, count, &gone);
    for (size_t i = 0; i < count && r == 0; i++)
        if (rows[i].type == MODEL_ROW_NOTE)
            r = note_set(m, rows[i].key, rows[i].json, rows[i].size);
    for (size_t i = 0; i < gone.count && r == 0; i++)
        r = remove_followed_object(m, gone.items[i]);
    if (r < 0)
        return r;
    release_present_names(m);
    r = load_all(m);
    for (size_t i = 0; i < m->removed.count && r == 0; i++)
        r = has_no_references(m, m->removed.items[i]) ? 0 : -EBADMSG;
    m->revision = revision;
    m->time_ns = time_ns;
    return r;
}
