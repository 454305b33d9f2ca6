/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_READING_H
#define CLI_OBJECTS_READING_H

#include <clusport.h>
#include <jansson.h>

/* Reads objects as JSON, through ClusportReadObjects(). On failure these functions return NULL, and
 * the last error says why. `name` is a name or an id, or NULL for all objects of the type. */

/* An array of these ends with an entry without a key. The row has the keys in this order. */
struct keyed_part {
    const char *key; /* a second part with the same key adds its properties to those of the first */
    DWORD part;      /* 0 keeps a place for the caller, with JSON null */
    /* In JSON 64-bit numbers are signed, and many readers round them. If the properties have any,
     * this key gets them as strings of digits. */
    const char *digits_key;
};

json_t *read_object_rows(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name,
                         const struct keyed_part *parts);
json_t *read_object_row(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name,
                        const struct keyed_part *parts);
json_t *read_object_part(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name, DWORD part);
/* Returns the names of all objects of these CLUSTER_ENUM_* types. */
json_t *read_object_names(HCLUSTER cluster, DWORD types);

/* Returns a string, an array of names, or an object with properties. */
json_t *part_to_json(DWORD part, const char *text);

#endif
