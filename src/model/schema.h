/* SPDX-License-Identifier: MIT */
#ifndef MODEL_SCHEMA_H
#define MODEL_SCHEMA_H

#include "model/internal.h"

/* has the value of want_online, and is not stored itself */
#define PERSISTENT_STATE "PersistentState"

#define RESOURCE_TYPE_NAME "Type" /* has the resource's type, and is not stored itself */

/* A common property. Texts and lists are empty by default. */
struct property_schema {
    const char *name; /* NULL ends a table */
    /* ANY_FORMAT: the property only keeps a value, and is missing before that. */
    enum property_format format;
    uint64_t number;   /* the default */
    uint64_t min, max; /* limits for all values except the default */
    bool read_only;
};

#define ANY_FORMAT 0

/* A list of texts with operations of its own, for example owners. COMMAND_SET_LIST sets it. Lists
 * are stored in `common`, but no control code shows or sets them. */
struct list_schema {
    const char *name; /* NULL ends the table */
    enum object_type type;
    enum change_kind change; /* has the old and the new list as values */
};

extern const struct list_schema schema_lists[];

/* Returns NULL for a type without common properties. */
const struct property_schema *schema_common(enum object_type type);
const struct property_schema *schema_find(enum object_type type, const char *name);

/* properties.c: the values that hold for an object, whether they are set or not. The properties
 * borrow their data. */
bool schema_is_number(const struct property_schema *s);
struct property property_default_common(const struct object *o, const struct property_schema *s);
struct property property_effective_common(const struct object *o, const struct property_schema *s);
const struct property_table *object_private_schema(const struct object *o); /* or NULL */
/* Returns a private property or its default, or NULL if it is neither set nor in the schema. */
const struct property *property_effective_private(const struct object *o, const char *name);
/* Returns whether the type's agent is known not to read the private property. */
bool property_is_label(const struct resource_type *t, const struct property *p);
/* Visits the private properties, including defaults, until the result is not 0. Returns that. */
typedef int property_visitor(const struct property *p, void *context);
int property_visit_private(const struct object *o, property_visitor *visit, void *context);
uint64_t resource_status_bits(const struct resource *r); /* its StatusInformation */

#endif
