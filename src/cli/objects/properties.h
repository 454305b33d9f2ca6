/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_PROPERTIES_H
#define CLI_OBJECTS_PROPERTIES_H

#include <clusapi.h>
#include <jansson.h>

struct property_table;

/* Properties are the members of a JSON object. The service keeps each name in the letter case in
 * which it was set. */

/* Converts a property list of the API. The object is empty if the list is malformed. */
json_t *properties_to_json(const void *list, DWORD size);
/* These return a malloc'ed property list of the API. The second one has a value of the registry, of
 * a REG_* type for a text or number. Without data it stands for the property's default. */
void *make_property_list(const struct property_table *table, DWORD *ret_size);
void *make_list_of_value(const char *name, DWORD type, const void *data, DWORD size,
                         DWORD *ret_size);
/* Returns the answer to a *_FMTS code, whose values are CLUSPROP_FORMAT_* numbers. The object is
 * empty on failure. */
json_t *ask_formats(void *handle, DWORD code);
/* Returns the value for the NAME of `item`, ignoring case, or NULL. `item` is NAME or
 * NAME=VALUE. */
const json_t *find_property_of(const json_t *properties, const char *item);
const char *property_text(const json_t *properties, const char *name); /* "" if there is none */

#endif
