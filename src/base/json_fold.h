/* SPDX-License-Identifier: MIT */
#ifndef BASE_JSON_FOLD_H
#define BASE_JSON_FOLD_H

#include <jansson.h>

/* In a list of the forecast, an entry whose "name" and "id" are arrays is folded: it stands for
 * that many entries in a row, which differ in nothing else. These functions accept plain entries
 * too. They are inline for the same reason as those of json_read.h. */

static inline size_t json_fold_count(const json_t *entry)
{
    const json_t *ids = json_object_get(entry, "id");
    return json_is_array(ids) ? json_array_size(ids) : 1;
}

/* `key` is "name" or "id". The result is borrowed. */
static inline json_t *json_fold_get(const json_t *entry, const char *key, size_t index)
{
    json_t *value = json_object_get(entry, key);
    return json_is_array(value) ? json_array_get(value, index) : value;
}

/* Returns 0, or -1 if out of memory. */
static inline int json_unfold_entry(json_t *entry, json_t *plain)
{
    if (!json_is_array(json_object_get(entry, "id")))
        return json_array_append(plain, entry);
    for (size_t i = 0; i < json_fold_count(entry); i++) {
        json_t *one = json_object();
        if (json_array_append_new(plain, one) < 0 || json_object_update(one, entry) < 0 ||
            json_object_set(one, "name", json_fold_get(entry, "name", i)) < 0 ||
            json_object_set(one, "id", json_fold_get(entry, "id", i)) < 0)
            return -1;
    }
    return 0;
}

/* Makes all entries of the object's list `key` plain. Returns 0, or -1 if out of memory. */
static inline int json_unfold(json_t *object, const char *key)
{
    json_t *folded = json_object_get(object, key);
    json_auto_t *plain = json_array();
    for (size_t i = 0; i < json_array_size(folded); i++) {
        if (json_unfold_entry(json_array_get(folded, i), plain) < 0)
            return -1;
    }
    return folded ? json_object_set(object, key, plain) : 0;
}

#endif
