/* SPDX-License-Identifier: MIT */
#include "model/internal.h"

#include <errno.h>
#include <strings.h>

#include "change/parameters.h"

/* Objects have keys in the registry, FOLDER\ID, as on Windows. The service shows their properties
 * there (src/service/ops/key_view.c), and sets the properties when programs write these values.
 * Other values and subkeys of programs are stored as in any key, and are deleted with the object.
 *
 * In version 0.2.0 only Groups and Resources were such folders. Programs made keys of their own in
 * the others, also at paths where an object's key is now, and keep these keys. */

#define CLUSTER_NAME "ClusterName"

static enum object_type find_object_folder(const char *path, size_t length)
{
    for (enum object_type t = OBJECT_GROUP; t <= OBJECT_NODE; t++)
        if (strncasecmp(path, object_folder(t), length) == 0 && !object_folder(t)[length])
            return t;
    return OBJECT_NONE;
}

struct key_place model_key_place(const struct model *m, const char *path)
{
    size_t length = strcspn(path, "\\");
    struct key_place place = {.folder =
                                  length > 0 ? find_object_folder(path, length) : OBJECT_NONE};
    char id[MAX_KEY_ID + 1];
    if (place.folder == OBJECT_NONE || !path[length])
        return place;
    place.id = path + length + 1;
    length = strcspn(place.id, "\\");
    if (length > MAX_KEY_ID)
        return place;
    memcpy(id, place.id, length);
    id[length] = 0;
    place.object = map_get(m->by_id[place.folder], id);
    place.rest = place.id + length + (place.id[length] != 0);
    place.is_parameters = place.object && strcasecmp(place.rest, PARAMETERS) == 0;
    return place;
}

bool model_key_exists(const struct model *m, const char *path)
{
    const struct key_place place = model_key_place(m, path);
    const bool is_folder = place.folder != OBJECT_NONE && !place.id;
    const bool is_objects = place.object && (!*place.rest || place.is_parameters);
    return is_folder || is_objects || registry_find(m, path);
}

/* Adds the ids of a group's resources. */
static int add_group_contents(const struct group *g, struct property_table *t)
{
    _cleanup_(buffer_fini) struct buffer ids = {0};
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        buffer_append(&ids, r->o.id, strlen(r->o.id) + 1);
    }
    return buffer_failed(&ids) ? -ENOMEM
                               : property_set_multi(t, "Contains", (char *)ids.data, ids.size);
}

int model_key_properties(const struct model *m, const struct object *o, struct property_table *ret)
{
    if (o->type == OBJECT_CLUSTER)
        return property_set_text(ret, CLUSTER_NAME, o->name);
    int r = model_properties(m, o, PROPERTIES_COMMON_READ_ONLY, ret);
    if (r == 0)
        r = model_properties(m, o, PROPERTIES_COMMON, ret);
    return r == 0 && o->type == OBJECT_GROUP ? add_group_contents((const struct group *)o, ret) : r;
}

/* Returns ERROR_ACCESS_DENIED if the value shows a property of the object. */
static uint32_t check_no_property_value(const struct model *m, const struct object *o,
                                        const char *value)
{
    _cleanup_(property_table_fini) struct property_table shown = {0};
    if (model_key_properties(m, o, &shown) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return property_find(&shown, value) ? ERR_ACCESS_DENIED : ERR_SUCCESS;
}

/* Returns whether programs may make keys in a folder, beside those of objects. */
static bool may_have_own_keys(enum object_type folder)
{
    return folder != OBJECT_GROUP && folder != OBJECT_RESOURCE;
}

/* Returns whether programs may write a value at or below "Parameters", or the key if `value` is
 * NULL. The key shows private properties, so programs own only the values and subkeys that they
 * have had there since version 0.2.0. */
static bool is_in_own_parameters(const struct model *m, const char *path, bool is_parameters,
                                 const char *value)
{
    const struct registry_key *k = registry_find(m, path);
    if (!k && !is_parameters)
        k = registry_parent(m, path);
    return k && (!is_parameters || !value || map_get(k->values, value));
}

uint32_t object_key_check(const struct model *m, const char *path, const char *value)
{
    const struct key_place place = model_key_place(m, path);
    if (place.folder != OBJECT_NONE && !place.object)
        return may_have_own_keys(place.folder) && (place.id || value) ? ERR_SUCCESS
                                                                      : ERR_ACCESS_DENIED;
    if (place.object && text_path_within(place.rest, PARAMETERS))
        return is_in_own_parameters(m, path, place.is_parameters, value) ? ERR_SUCCESS
                                                                         : ERR_ACCESS_DENIED;
    const bool is_objects = place.object ? !*place.rest : !*path;
    const struct object *o = place.object ? place.object : &m->cluster->o;
    if (!is_objects)
        return ERR_SUCCESS;
    return value ? check_no_property_value(m, o, value) : ERR_ACCESS_DENIED;
}

void object_key_remove(struct model *m, const struct object *o)
{
    _cleanup_free_ char *path =
        check_memory(m, text_format("%s\\%s", object_folder(o->type), o->id));
    struct registry_key *k = path ? registry_find(m, path) : NULL;
    if (k)
        registry_delete(m, k);
}
