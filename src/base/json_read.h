/* SPDX-License-Identifier: MIT */
#ifndef BASE_JSON_READ_H
#define BASE_JSON_READ_H

#include <jansson.h>

/* These are inline, because the library links this module and does not need jansson. The object may
 * be NULL. The text belongs to the object. */

/* Returns the text of a field, or NULL if the field is missing or is no text. */
static inline const char *json_text_or_null(const json_t *object, const char *key)
{
    return json_string_value(json_object_get(object, key));
}

/* Returns the same, with "" in place of NULL. */
static inline const char *json_text_field(const json_t *object, const char *key)
{
    const char *text = json_text_or_null(object, key);
    return text ? text : "";
}

#endif
