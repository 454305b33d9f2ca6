/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/properties.h"

#include <errno.h>
#include <string.h>

#include "agent/definition.h"
#include "agent/source.h"
#include "base/error.h"
#include "base/json_text.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/text.h"
#include "engine/pacemaker/property_text.h"
#include "model/creation.h"
#include "model/schema.h"

#define CLASS_NAMES "AntiAffinityClassNames"

/* Turns properties into fields of a request. properties_show.c reads them from a report. */

/* Puts a value into an object of the request, and takes the reference. A value of NULL means out of
 * memory. */
static int put_request_value(json_t *request, const char *field, const char *name, json_t *value)
{
    if (!json_object_get(request, field))
        json_object_set_new(request, field, json_object());
    return json_object_set_new(json_object_get(request, field), name, value) < 0 ? -ENOMEM : 0;
}

/* A text of NULL removes the value. */
static int put_request_text(json_t *request, const char *field, const char *name, const char *text)
{
    return put_request_value(request, field, name, text ? json_string(text) : json_null());
}

static int put_property(json_t *request, const char *field, const struct property *p, bool tagged)
{
    if (p->size == 0 && !property_text_is_number(p->format))
        return put_request_text(request, field, p->name, NULL);
    _cleanup_free_ char *text = tagged ? property_text_encode_tagged(p) : property_text_encode(p);
    return text ? put_request_text(request, field, p->name, text) : -ENOMEM;
}

/* Returns whether the property only describes the object and cannot be set. */
static bool is_only_shown(const struct property *p)
{
    static const char *const names[] = {SETTING "constraints", SETTING "operations", SETTING "id",
                                        SETTING "kind", SETTING_ALTERED};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (text_equal(p->name, names[i]))
            return true;
    return false;
}

static int put_setting(json_t *request, const struct property *p)
{
    _cleanup_free_ char *text = p->size > 0 ? property_text_encode(p) : NULL;
    if (p->size > 0 && !text)
        return -ENOMEM;
    return put_request_text(request, "settings", p->name + strlen(SETTING), text);
}

static int put_parameters(json_t *request, const struct parameters *before,
                          const struct parameters *after)
{
    int r = 0;
    for (size_t i = 0; i < before->count && r == 0; i++)
        if (!parameters_find(after, before->items[i].name))
            r = put_request_text(request, "parameters", before->items[i].name, NULL);
    for (size_t i = 0; i < after->count && r == 0; i++) {
        const struct parameter *p = &after->items[i];
        const char *old = parameters_find(before, p->name);
        if (!old || strcmp(old, p->value) != 0)
            r = put_request_text(request, "parameters", p->name, p->value);
    }
    return r;
}

/* ---- values that take effect: "before" and "after" ---- */

/* Puts a number or a list of texts into a field. The adapter needs no other formats. */
static int put_effective(json_t *request, const char *field, const char *name,
                         const struct property *p)
{
    if (p->format == PROPERTY_DWORD)
        return put_request_value(request, field, name, json_integer((json_int_t)p->number));
    if (p->format != PROPERTY_MULTI_SZ)
        return 0;
    _cleanup_free_ char *text = property_text_encode(p);
    return text ? put_request_text(request, field, name, text) : -ENOMEM;
}

/* Puts the OCF_CHECK_LEVEL of the type's IsAlive, if it has one. */
static int put_type_check_level(json_t *request, const struct resource_type *t)
{
    json_auto_t *definition = NULL;
    const int r = json_text_parse(t->definition, strlen(t->definition), NULL, &definition);
    json_t *level = json_object_get(definition, "check_level");
    if (r < 0 || !level)
        return r;
    return json_object_set(request, "check_level", level) < 0 ? -ENOMEM : 0;
}

/* Puts the value that a common property will have into "after". `p` is NULL for the default; `t` is
 * NULL for a group. */
static int put_after(json_t *request, const struct resource_type *t,
                     const struct property_schema *s, const struct property *p)
{
    const bool is_default = !p || p->format != s->format;
    struct property value = {.format = s->format, .number = s->number, .data = ""};
    if (!is_default)
        value = *p;
    if (t && is_default && strcmp(s->name, "PendingTimeout") == 0)
        value.number = t->pending_timeout_ms;
    if (t && strcmp(s->name, "IsAlivePollInterval") == 0) {
        if (value.number == UINT32_MAX)
            value.number = t->is_alive_ms;
        const int r = put_type_check_level(request, t);
        if (r < 0)
            return r;
    }
    return put_effective(request, "after", s->name, &value);
}

/* ---- a new resource ---- */

static uint32_t put_type_defaults(const struct resource_type *t, json_t *request)
{
    static const struct property_table none = {0};
    static const struct parameters nothing = {0};
    _cleanup_(definition_fini) struct definition d = {0};
    int r = definition_resolve(t->definition, &none, &d);
    if (r == -EINVAL)
        return ERR_CLUSTER_RESTYPE_NOT_SUPPORTED;
    if (r == 0 && (json_object_set_new(request, "agent", json_string(d.agent)) < 0 ||
                   json_object_set_new(request, "type", json_string(t->o.name)) < 0))
        r = -ENOMEM;
    if (r == 0)
        r = put_parameters(request, &nothing, &d.parameters);
    for (const struct property_schema *s = schema_common(OBJECT_RESOURCE); s->name && r == 0; s++)
        r = put_after(request, t, s, NULL);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

uint32_t properties_of_new(const struct model *m, const struct model_command *in, json_t *request)
{
    struct creation c;
    uint32_t code = creation_read(m, in, &c);
    if (!code)
        code = put_type_defaults(c.draft.resource_type, request);
    if (!code && c.common.size > 0)
        code = properties_to_set(m, &c.draft.o, PROPERTIES_COMMON, c.common.data, c.common.size,
                                 request);
    json_object_del(request, "before"); /* Pacemaker does not have the defaults yet */
    if (!code && c.private_.size > 0)
        code = properties_to_set(m, &c.draft.o, PROPERTIES_PRIVATE, c.private_.data,
                                 c.private_.size, request);
    return code;
}

/* ---- private properties ---- */

/* An agent gets no bytes, and a list only as words, which may not give the same items back. */
static bool needs_stored_copy(const struct property *p)
{
    if (!p || property_asks_for_default(p))
        return false;
    return p->format == PROPERTY_MULTI_SZ || !parameter_can_have_format(p->format);
}

/* A parameter is a string, unless the format in which it was set is stored beside it. */
static bool needs_stored_format(const struct property *p)
{
    return p && !property_asks_for_default(p) && p->format != PROPERTY_SZ &&
           parameter_can_have_format(p->format);
}

/* Puts what keeps the format of a value whose type declares no properties. `old` may be NULL. */
static int put_format_of_value(json_t *request, const struct property *old,
                               const struct property *p)
{
    int r = 0;
    if (needs_stored_copy(p))
        r = put_property(request, "private", p, true);
    else if (needs_stored_copy(old))
        r = put_request_text(request, "private", p->name, NULL);
    if (r < 0)
        return r;
    if (needs_stored_format(p))
        return put_request_value(request, "formats", p->name, json_sprintf("%d", p->format));
    return needs_stored_format(old) ? put_request_text(request, "formats", p->name, NULL) : 0;
}

/* Puts a private property into the fields other than "parameters". `old` may be NULL. */
static int put_private_value(const json_t *definition, const struct stock_source *source,
                             const struct property *old, const struct property *p, json_t *request)
{
    if (json_object_get(definition, "properties")) {
        const json_t *d = definition_find_property(definition, "name", p->name);
        const bool is_list =
            p->format == PROPERTY_MULTI_SZ || (old && old->format == PROPERTY_MULTI_SZ);
        if (json_object_get(d, "parameter") && !is_list)
            return 0;
        return put_property(request, "private", p, !d);
    }
    const int r = put_format_of_value(request, old, p);
    if (r < 0 || !stock_source_ignores(source, definition, p->name))
        return r;
    return put_property(request, "unread", p, true);
}

static int put_private_changes(const struct resource *r, const struct property_table *before,
                               const struct property_table *changes, json_t *request)
{
    const char *json = r->resource_type->definition;
    _cleanup_(property_table_fini) struct property_table after = {0};
    _cleanup_(definition_fini) struct definition from = {0};
    _cleanup_(definition_fini) struct definition to = {0};
    _cleanup_(stock_source_fini) struct stock_source source = {0};
    json_auto_t *definition = NULL;
    int result = json_text_parse(json, strlen(json), NULL, &definition);
    if (result == 0)
        result = stock_source_read(&(struct agent_options){0}, definition, &source);
    for (size_t i = 0; i < before->count && result == 0; i++)
        result = property_set(&after, &before->items[i]);
    for (size_t i = 0; i < changes->count && result == 0; i++) {
        const struct property *p = &changes->items[i];
        if (strncmp(p->name, SETTING, strlen(SETTING)) == 0) {
            result = put_setting(request, p);
            continue;
        }
        if (p->size == 0 && !property_text_is_number(p->format))
            property_remove(&after, p->name);
        else
            result = property_set(&after, p);
        if (result == 0)
            result =
                put_private_value(definition, &source, property_find(before, p->name), p, request);
    }
    if (result == 0)
        result = definition_resolve(json, before, &from);
    if (result == 0)
        result = definition_resolve(json, &after, &to);
    return result == 0 ? put_parameters(request, &from.parameters, &to.parameters) : result;
}

/* ---- common properties ---- */

static bool have_common_text(const struct property *a, const struct property *b)
{
    const char *x = a->data, *y = b->data;
    for (size_t i = 0; i < a->size; i += strlen(x + i) + 1)
        for (size_t k = 0; k < b->size; k += strlen(y + k) + 1)
            if (strcmp(x + i, y + k) == 0)
                return true;
    return false;
}

/* Lists the groups that share a class name with g: they should run on other nodes. */
static int put_groups_apart(const struct model *m, const struct group *g,
                            const struct property *names, json_t *request)
{
    const struct map *groups = model_objects(m, OBJECT_GROUP);
    json_t *ids = json_array();
    int r = json_object_set_new(request, "apart", ids);
    for (struct map_entry *e = map_first(groups); e && r == 0; e = map_next(groups, e)) {
        const struct group *other = e->value;
        const struct property *own = property_find(&other->o.common, CLASS_NAMES);
        if (other != g && own && have_common_text(names, own))
            r = json_array_append_new(ids, json_string(other->o.id));
    }
    return r < 0 ? -ENOMEM : 0;
}

static uint32_t put_common_changes(const struct model *m, const struct object *o,
                                   const struct property_table *before,
                                   const struct property_table *changes, json_t *request)
{
    const struct resource_type *t =
        o->type == OBJECT_RESOURCE ? ((const struct resource *)o)->resource_type : NULL;
    const struct property *names = property_find(changes, CLASS_NAMES);
    int r = 0;
    for (size_t i = 0; i < before->count && r == 0; i++)
        r = put_effective(request, "before", before->items[i].name, &before->items[i]);
    for (size_t i = 0; i < changes->count && r == 0; i++) {
        const struct property *p = &changes->items[i], *old = property_find(before, p->name);
        const bool differs = !old || !property_equal(old, p);
        /* In Pacemaker a wanted state takes effect at once, which a program does not expect of this
         * property. */
        if (differs && text_equal(p->name, PERSISTENT_STATE))
            return ERR_NOT_SUPPORTED;
        r = put_after(request, t, schema_find(o->type, p->name), p);
        if (r == 0 && differs)
            r = put_property(request, "common", p, false);
    }
    if (r == 0 && names)
        r = put_groups_apart(m, (const struct group *)o, names, request);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* Spells each name as the object has it, because Pacemaker does not ignore case. Refuses a list
 * with a line break in an item, which would come back as two items. */
static uint32_t prepare_changes(const struct property_table *before, struct property_table *changes)
{
    for (size_t i = 0; i < changes->count; i++) {
        struct property *p = &changes->items[i];
        const struct property *old = property_find(before, p->name);
        if (p->format == PROPERTY_MULTI_SZ && p->size > 0 && memchr(p->data, '\n', p->size))
            return ERR_INVALID_PARAMETER;
        char *name = old ? strdup(old->name) : NULL;
        if (old && !name)
            return ERR_NOT_ENOUGH_MEMORY;
        if (name) {
            free(p->name);
            p->name = name;
        }
    }
    return ERR_SUCCESS;
}

/* A program may write back the list that it has read, with the properties that are only shown. */
static void drop_unchanged_properties(const struct property_table *before,
                                      struct property_table *changes)
{
    for (size_t i = 0; i < before->count; i++) {
        const struct property *old = &before->items[i], *p = property_find(changes, old->name);
        if (p && property_equal(old, p))
            property_remove(changes, old->name);
    }
}

/* Takes the removal of SETTING_ALTERED out of the changes. */
static int put_restoration(const struct model *m, const struct object *o,
                           struct property_table *changes, json_t *request)
{
    const struct property *p = property_find(changes, SETTING_ALTERED);
    const struct property *names = property_find(&o->common, CLASS_NAMES);
    if (!p || !property_asks_for_default(p))
        return 0;
    property_remove(changes, SETTING_ALTERED);
    if (json_object_set_new(request, "restore", json_true()) < 0)
        return -ENOMEM;
    return o->type == OBJECT_GROUP && names
               ? put_groups_apart(m, (const struct group *)o, names, request)
               : 0;
}

uint32_t properties_to_set(const struct model *m, const struct object *o, enum property_scope scope,
                           const void *list, size_t size, json_t *request)
{
    _cleanup_(property_table_fini) struct property_table changes = {0};
    _cleanup_(property_table_fini) struct property_table before = {0};
    if (property_list_decode(list, size, &changes) < 0 ||
        model_properties(m, o, scope, &before) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const uint32_t code = prepare_changes(&before, &changes);
    if (code)
        return code;
    if (scope == PROPERTIES_COMMON)
        return put_common_changes(m, o, &before, &changes, request);
    int r = put_restoration(m, o, &changes, request);
    drop_unchanged_properties(&o->private_, &changes);
    for (size_t i = 0; i < changes.count; i++)
        if (is_only_shown(&changes.items[i]))
            return ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    if (o->type == OBJECT_RESOURCE && r == 0)
        r = put_private_changes((const struct resource *)o, &before, &changes, request);
    for (size_t i = 0; o->type != OBJECT_RESOURCE && i < changes.count && r == 0; i++)
        r = put_property(request, "private", &changes.items[i], true);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
