/* SPDX-License-Identifier: MIT */
#ifndef SERVICE_OPS_KEY_VIEW_H
#define SERVICE_OPS_KEY_VIEW_H

#include "model/model.h"

/* A key of the cluster's registry as clients read it. Windows keeps the cluster's objects there,
 * and programs look them up: ClusterName in the root, FOLDER\ID (object_folder()) with their
 * properties as values, Resources\ID\Parameters with the private ones. Here these are made from the
 * model when they are read. All other keys and values are the model's own.
 *
 * A program's value that has the name of a property is shown as "NAME (program)". */

struct key_view {
    const struct registry_key *key;
    struct registry_key made; /* the target of `key` if the key shows an object or a folder */
    struct map *own_subkeys;
    struct registry_value *own_values;
    size_t own_count;
    const char *only; /* the one property that the view has, or NULL for all */
};

/* Makes the view of a key, with the values of secrets if `secrets` is set. Returns a Win32 code,
 * ERROR_FILE_NOT_FOUND if there is no such key. The caller calls key_view_fini() also after a
 * failure. */
uint32_t key_view_init(struct key_view *v, const struct model *m, const char *path, bool secrets);
/* Finds one value of a key, without a view of the others. Returns as above, and
 * ERROR_FILE_NOT_FOUND also if there is no such value. */
uint32_t key_view_find(struct key_view *v, const struct model *m, const char *path,
                       const char *name, bool secrets, const struct registry_value **ret);
void key_view_fini(struct key_view *v);

/* Returns the size of a value, or 0 for a secret unless `secrets` is set. */
static inline size_t visible_value_size(const struct registry_value *value, bool secrets)
{
    return secrets || !name_is_secret(value->name) ? value->size : 0;
}

/* The properties that a program sets by writing values of a key. */
struct key_properties {
    const struct object *object; /* NULL if the key shows no properties that can be set */
    bool is_private;
    struct property_table known;       /* the current properties */
    const struct registry_key *stored; /* values of programs at the same path, or NULL */
};

/* Returns a Win32 code. The caller calls key_properties_fini() also after a failure. */
uint32_t key_properties_init(struct key_properties *k, const struct model *m, const char *path);
void key_properties_fini(struct key_properties *k);
/* Returns whether such a value sets a property. A private property may be new. */
bool key_properties_have(const struct key_properties *k, const char *name);
/* Adds to `values` the property that a value of the REG_* `type` sets. Without data the property
 * gets its default. Returns a Win32 code. */
uint32_t key_properties_add(const struct key_properties *k, const char *name, uint32_t type,
                            const void *data, size_t size, struct property_table *values);

#endif
