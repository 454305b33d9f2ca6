/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_FOLDED_H
#define CLI_SESSION_FOLDED_H

#include <jansson.h>

/* In a list of the forecast, an entry whose "name" and "id" are arrays is folded: it stands for
 * that many entries in a row, which differ in nothing else. These functions accept plain entries
 * too. */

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

#endif
