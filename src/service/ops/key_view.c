/* SPDX-License-Identifier: MIT */
#include "service/ops/key_view.h"

#include <errno.h>
#include <string.h>

#include "base/error.h"
#include "base/text.h"
#include "change/parameters.h"

#define HIDDEN " (program)"

static const struct registry_key listed = {.o.type = OBJECT_REGISTRY}; /* stands for a subkey */

static enum property_format format_of_registry_type(uint32_t type)
{
    static const enum property_format formats[] = {
        [1] = PROPERTY_SZ,    [2] = PROPERTY_EXPAND_SZ, [3] = PROPERTY_BINARY,
        [4] = PROPERTY_DWORD, [7] = PROPERTY_MULTI_SZ,  [11] = PROPERTY_ULARGE_INTEGER,
    };
    return type < ARRAY_SIZE(formats) && formats[type] ? formats[type] : PROPERTY_BINARY;
}

void key_view_fini(struct key_view *v)
{
    for (size_t i = 0; i < v->own_count; i++) {
        free(v->own_values[i].name);
        free(v->own_values[i].data);
    }
    free(v->own_values);
    map_destroy(v->own_subkeys);
    map_destroy(v->made.values);
    *v = (struct key_view){0};
}

/* Begins a view with room for this many values of its own, beside those of a stored key. */
static int key_view_begin(struct key_view *v, size_t own_values)
{
    v->key = &v->made;
    v->made.o.type = OBJECT_REGISTRY;
    v->made.subkeys = v->own_subkeys = map_create();
    v->made.values = map_create();
    v->own_values = calloc(own_values + 1, sizeof(*v->own_values));
    return v->made.subkeys && v->made.values && v->own_values ? 0 : -ENOMEM;
}

static int add_property_value(struct key_view *v, const struct property *p)
{
    _cleanup_(buffer_fini) struct buffer data = {0};
    int r = property_value_encode(p, &data);
    if (r < 0)
        return r;
    struct registry_value *value = &v->own_values[v->own_count++];
    value->name = strdup(p->name);
    value->type = parameters_value_type(p->format);
    value->data = buffer_take(&data, &value->size);
    return value->name ? map_put(v->made.values, value->name, value) : -ENOMEM;
}

/* Adds subkeys. A name that `to` already has means the same key, whose parts are merged when it is
 * opened. */
static int copy_subkeys(struct map *to, const struct map *from)
{
    for (struct map_entry *e = map_first(from); e; e = map_next(from, e))
        if (map_put(to, e->key, e->value) == -ENOMEM)
            return -ENOMEM;
    return 0;
}

/* Adds a program's value, under another name if a property has its name. */
static int put_stored_value(struct map *to, const char *name, void *value)
{
    int r = map_put(to, name, value);
    if (r != -EEXIST)
        return r;
    _cleanup_free_ char *other = text_format("%s" HIDDEN, name);
    return other ? put_stored_value(to, other, value) : -ENOMEM;
}

/* Adds what programs keep under the path; `stored` may be NULL. */
static int show_stored(struct key_view *v, const struct registry_key *stored)
{
    int r = 0;
    if (!stored)
        return 0;
    v->made.written_ns = stored->written_ns;
    v->made.security = stored->security;
    v->made.security_size = stored->security_size;
    if (v->made.subkeys == v->own_subkeys)
        r = copy_subkeys(v->own_subkeys, stored->subkeys);
    for (struct map_entry *e = map_first(stored->values); e && r == 0;
         e = map_next(stored->values, e))
        r = put_stored_value(v->made.values, e->key, e->value);
    return r;
}

static int show_properties(struct key_view *v, const struct property_table *t)
{
    int r = key_view_begin(v, t->count);
    for (size_t i = 0; i < t->count && r == 0; i++)
        if (!v->only || text_equal(v->only, t->items[i].name))
            r = add_property_value(v, &t->items[i]);
    return r;
}

static int show_object(struct key_view *v, const struct model *m, const struct object *o,
                       const struct registry_key *stored, bool secrets)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    int r = model_key_properties(m, o, &t);
    if (!secrets)
        model_blank_secrets(o, &t);
    if (r == 0)
        r = show_properties(v, &t);
    if (r == 0 && o->type != OBJECT_CLUSTER)
        r = map_put(v->made.subkeys, PARAMETERS, (void *)&listed);
    for (enum object_type f = OBJECT_GROUP; f <= OBJECT_NODE && o->type == OBJECT_CLUSTER; f++)
        r = r == 0 ? map_put(v->made.subkeys, object_folder(f), (void *)&listed) : r;
    return r == 0 ? show_stored(v, stored) : r;
}

static int show_parameters(struct key_view *v, const struct model *m, const struct object *o,
                           const struct registry_key *stored, bool secrets)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    int r = model_properties(m, o, PROPERTIES_PRIVATE, &t);
    if (!secrets)
        model_blank_secrets(o, &t);
    if (r == 0)
        r = show_properties(v, &t);
    return r == 0 ? show_stored(v, stored) : r;
}

static bool has_own_keys(const struct map *objects, const struct registry_key *stored)
{
    for (struct map_entry *e = stored ? map_first(stored->subkeys) : NULL; e;
         e = map_next(stored->subkeys, e))
        if (!map_get(objects, e->key))
            return true;
    return false;
}

static int show_folder(struct key_view *v, const struct map *objects,
                       const struct registry_key *stored)
{
    int r = key_view_begin(v, 0);
    if (r == 0 && has_own_keys(objects, stored))
        r = copy_subkeys(v->own_subkeys, objects);
    else
        v->made.subkeys = (struct map *)objects; /* not copied: a cluster may have thousands */
    return r == 0 ? show_stored(v, stored) : r;
}

/* Makes the view of a path. `stored` is the model's key at that path; with NULL the view has only
 * what comes from objects. `only` is the name of the one wanted property, or NULL for all. */
static uint32_t key_view_make(struct key_view *v, const struct model *m, const char *path,
                              const struct registry_key *stored, const char *only, bool secrets)
{
    const struct key_place place = model_key_place(m, path);
    int r = 0;
    *v = (struct key_view){.only = only};
    if (!*path)
        r = show_object(v, m, &model_cluster(m)->o, stored, secrets);
    else if (place.folder != OBJECT_NONE && !place.id)
        r = show_folder(v, model_objects(m, place.folder), stored);
    else if (place.is_parameters)
        r = show_parameters(v, m, place.object, stored, secrets);
    else if (place.object && !*place.rest)
        r = show_object(v, m, place.object, stored, secrets);
    else
        v->key = stored;
    if (r == 0 && !v->key)
        return ERR_FILE_NOT_FOUND;
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

uint32_t key_view_init(struct key_view *v, const struct model *m, const char *path, bool secrets)
{
    return key_view_make(v, m, path, model_key(m, path), NULL, secrets);
}

uint32_t key_view_find(struct key_view *v, const struct model *m, const char *path,
                       const char *name, bool secrets, const struct registry_value **ret)
{
    const struct registry_key *stored = model_key(m, path);
    uint32_t code = key_view_make(v, m, path, NULL, name, secrets);
    if (code && code != ERR_FILE_NOT_FOUND)
        return code;
    *ret = v->key && v->key->values ? map_get(v->key->values, name) : NULL;
    if (!*ret && stored)
        *ret = map_get(stored->values, name);
    if (!*ret && stored && strstr(name, HIDDEN)) {
        key_view_fini(v);
        code = key_view_init(v, m, path, secrets);
        *ret = code ? NULL : map_get(v->key->values, name);
    }
    return *ret ? ERR_SUCCESS : code ? code : ERR_FILE_NOT_FOUND;
}

uint32_t key_properties_init(struct key_properties *k, const struct model *m, const char *path)
{
    const struct key_place place = model_key_place(m, path);
    *k = (struct key_properties){.is_private = place.is_parameters, .stored = model_key(m, path)};
    if (!place.object || (*place.rest && !place.is_parameters))
        return ERR_SUCCESS;
    k->object = place.object;
    int r = model_properties(m, k->object, k->is_private ? PROPERTIES_PRIVATE : PROPERTIES_COMMON,
                             &k->known);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

void key_properties_fini(struct key_properties *k)
{
    property_table_fini(&k->known);
}

bool key_properties_have(const struct key_properties *k, const char *name)
{
    const bool is_stored = k->stored && map_get(k->stored->values, name);
    return k->object && (property_find(&k->known, name) || (k->is_private && !is_stored));
}

uint32_t key_properties_add(const struct key_properties *k, const char *name, uint32_t type,
                            const void *data, size_t size, struct property_table *values)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    _cleanup_(property_table_fini) struct property_table one = {0};
    const struct property *known = property_find(&k->known, name);
    const enum property_format format = known && parameters_value_type(known->format) == type
                                            ? known->format
                                            : format_of_registry_type(type);
    int r = property_list_encode_one(name, format, data, size, &list);
    if (r == 0)
        r = property_list_decode(list.data, list.size, &one);
    if (r == 0)
        r = property_set(values, &one.items[0]);
    return r == 0 ? ERR_SUCCESS : r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_DATA;
}
