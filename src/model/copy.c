/* SPDX-License-Identifier: MIT */
#include "model/copy.h"

#include "model/internal.h"

static int copy_model_object(struct model *to, const struct object *o)
{
    _cleanup_(buffer_fini) struct buffer json = {};
    const int r = model_object_encode(o, &json);
    return r < 0 ? r : model_load_object(to, o->type, o->id, (const char *)json.data, json.size);
}

static int copy_model_objects(struct model *to, const struct model *from)
{
    static const enum object_type types[] = {
        OBJECT_NODE,          OBJECT_NETWORK, OBJECT_NETWORK_INTERFACE,
        OBJECT_RESOURCE_TYPE, OBJECT_GROUP,   OBJECT_RESOURCE};
    int r = copy_model_object(to, &from->cluster->o);
    if (r == 0)
        r = copy_model_object(to, &from->root->o);
    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        const struct map *all = model_objects(from, types[i]);
        for (const struct map_entry *e = map_first(all); e && r == 0; e = map_next(all, e))
            r = copy_model_object(to, e->value);
    }
    return r < 0 ? r : model_load_done(to, model_revision(from), model_time(from));
}

struct model *model_copy(const struct model *m)
{
    PRE(m->cluster);
    struct model *copy = model_create();
    if (copy && copy_model_objects(copy, m) == 0)
        return copy;
    model_destroy(copy);
    return NULL;
}
