/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/properties.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/definition.h"
#include "base/base64.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/map.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "model/creation.h"
#include "model/json_text.h"
#include "model/schema.h"

/* Private properties with this prefix show the "settings" of the adapter's reports. */
#define SETTING "Pacemaker."
#define CLASS_NAMES "AntiAffinityClassNames"

/* ---- values as texts ---- */

static bool has_numeric_value(enum property_format f)
{
    return f == PROPERTY_DWORD || f == PROPERTY_LONG || f == PROPERTY_WORD ||
           f == PROPERTY_ULARGE_INTEGER || f == PROPERTY_LARGE_INTEGER || f == PROPERTY_FILETIME;
}

static bool has_textual_value(enum property_format f)
{
    return f == PROPERTY_SZ || f == PROPERTY_EXPAND_SZ || f == PROPERTY_EXPANDED_SZ;
}

/* Returns the value as malloc'ed text. A list of texts has one line for each. */
static char *value_to_text(const struct property *p)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    if (has_numeric_value(p->format))
        return text_format("%" PRIu64, p->number);
    if (has_textual_value(p->format))
        return strndup(p->data, p->size);
    if (p->format != PROPERTY_MULTI_SZ) {
        base64_append(&b, p->data, p->size);
        return buffer_append(&b, "", 1) < 0 ? NULL : (char *)buffer_take(&b, &(size_t){0});
    }
    char *text = calloc(1, p->size + 1);
    for (size_t i = 0; text && i + 1 < p->size; i++)
        text[i] = ((const char *)p->data)[i] ? ((const char *)p->data)[i] : '\n';
    return text;
}

/* Sets a property from its text, in which `between` separates the items of a list. Returns 0, -EINVAL or -ENOMEM. */
static int value_from_text(struct property_table *t, const char *name, enum property_format format,
                           const char *text, char between)
{
    struct property p = {.name = (char *)name, .format = format};
    size_t size = strlen(text);
    char *end;
    if (has_numeric_value(format)) {
        errno = 0;
        p.number = strtoull(text, &end, 10);
        return errno || *end || end == text ? -EINVAL : property_set(t, &p);
    }
    if (has_textual_value(format))
        return property_set_text(t, name, text);
    if (format == PROPERTY_MULTI_SZ && between == ' ') {
        _cleanup_(buffer_fini) struct buffer words = {0};
        int r = shell_words_split(text, &words);
        return r < 0 ? r : property_set_multi(t, name, (char *)words.data, words.size);
    }
    if (format == PROPERTY_MULTI_SZ) {
        _cleanup_free_ char *texts = strdup(text);
        for (char *c = texts; c && *c; c++)
            *c = *c == between ? '\0' : *c;
        return texts ? property_set_multi(t, name, texts, size ? size + 1 : 0) : -ENOMEM;
    }
    uint8_t *data;
    int r = base64_decode(text, &data, &size);
    if (r < 0)
        return r == -ENOMEM ? r : -EINVAL;
    p.data = data;
    p.size = size;
    r = property_set(t, &p);
    free(data);
    return r;
}

/* Sets a property that has no declared format. The format precedes the value: "2:5". */
static int value_from_tagged(struct property_table *t, const char *name, const char *text)
{
    char *end;
    unsigned long format = strtoul(text, &end, 10);
    if (end == text || *end != ':' || format < PROPERTY_BINARY || format > PROPERTY_FILETIME)
        return property_set_text(t, name, text);
    return value_from_text(t, name, (enum property_format)format, end + 1, '\n');
}

/* ---- definitions ---- */

static const char *text_in(const json_t *o, const char *name)
{
    return json_string_value(json_object_get(o, name));
}

static const char *text_in_value(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
}

/* Returns the definition's entry for a private property that has this value in `field`, or NULL. */
static const json_t *find_declaration(const json_t *definition, const char *field,
                                      const char *value)
{
    const json_t *o;
    size_t i;
    json_array_foreach(json_object_get(definition, "properties"), i, o)
    {
        if (text_equal(text_in(o, field), value))
            return o;
    }
    return NULL;
}

uint32_t properties_apply_reported(struct model *m, const struct model_command *in)
{
    const uint32_t code = model_apply(m, in);
    if (code == ERR_NOT_ENOUGH_MEMORY)
        model_fail(m);
    return code;
}

const char *properties_type_name(struct model *m, const json_t *resource)
{
    const char *name = text_in(resource, "type");
    const char *agent = text_in(resource, "agent");
    if (name && model_resource_type(m, name))
        return name;
    if (!agent || model_resource_type(m, agent))
        return agent;
    json_auto_t *definition = json_pack("{s:s, s:s}", "name", agent, "agent", agent);
    _cleanup_free_ char *text =
        definition && agent_add_secrets(&(struct agent_options){0}, definition) == 0
            ? json_dumps(definition, JSON_COMPACT)
            : NULL;
    const struct model_command in = {
        .kind = COMMAND_DEFINE_TYPE, .data = text, .size = text ? strlen(text) : 0};
    if (!text)
        model_fail(m);
    return text && properties_apply_reported(m, &in) == ERR_SUCCESS ? agent : NULL;
}

/* ---- from a report ---- */

struct wanted_properties { /* the future properties of one scope */
    struct property_table values;
    int error;
};

static void keep_memory_error(struct wanted_properties *w, int r)
{
    if (r == -ENOMEM)
        w->error = r;
}

/* Adds the private properties that are not parameters of the agent. */
static void want_private(struct wanted_properties *w, const struct property_table *schema,
                         const json_t *reported)
{
    const char *name;
    json_t *value;
    json_object_foreach(json_object_get(reported, "private"), name, value)
    {
        const struct property *known = property_find(schema, name);
        const char *text = text_in_value(value);
        keep_memory_error(w, known ? value_from_text(&w->values, name, known->format, text, '\n')
                                   : value_from_tagged(&w->values, name, text));
    }
}

static void want_settings(struct wanted_properties *w, const json_t *reported)
{
    const char *name;
    json_t *value;
    json_object_foreach(json_object_get(reported, "settings"), name, value)
    {
        _cleanup_free_ char *property = text_format(SETTING "%s", name);
        keep_memory_error(
            w, property ? property_set_text(&w->values, property, text_in_value(value)) : -ENOMEM);
    }
}

static void want_parameters(struct wanted_properties *w, const struct resource_type *t,
                            const json_t *reported)
{
    json_auto_t *definition = NULL;
    const char *name;
    json_t *value;
    keep_memory_error(w, json_text_parse(t->definition, strlen(t->definition), NULL, &definition));
    json_object_foreach(json_object_get(reported, "parameters"), name, value)
    {
        const json_t *d = find_declaration(definition, "parameter", name);
        const char *property = d ? text_in(d, "name") : name;
        const struct property *schema = property_find(&t->schema, property);
        if (json_object_get(json_object_get(definition, "parameters"), name) ||
            !json_is_string(value))
            continue; /* the parameter is the same for all resources of the type */
        keep_memory_error(w, value_from_text(&w->values, property,
                                             schema ? schema->format : PROPERTY_SZ,
                                             json_string_value(value), ' '));
    }
}

/* Returns whether this is the interval of the resource's type. Then the resource shows none of its own. */
static bool is_usual_interval(const struct object *o, const char *property, const char *value)
{
    return o->type == OBJECT_RESOURCE && text_equal(property, "IsAlivePollInterval") &&
           strtoul(value, NULL, 10) == ((const struct resource *)o)->resource_type->is_alive_ms;
}

/* Resets properties with this prefix that are set now but not reported. `known` has those that can be set; NULL means all. */
static void want_defaults(struct wanted_properties *w, const struct property_table *present,
                          const struct property_table *known, const char *prefix)
{
    for (size_t i = 0; i < present->count; i++) {
        const struct property p = {
            .name = present->items[i].name, .format = PROPERTY_BINARY, .data = ""};
        if (!property_find(&w->values, p.name) && (!known || property_find(known, p.name)) &&
            strncmp(p.name, prefix, strlen(prefix)) == 0)
            keep_memory_error(w, property_set(&w->values, &p));
    }
}

static void want_common(struct wanted_properties *w, const struct model *m, const struct object *o,
                        const json_t *reported)
{
    _cleanup_(property_table_fini) struct property_table known = {0};
    const char *name;
    json_t *value;
    keep_memory_error(w, model_properties(m, o, PROPERTIES_COMMON, &known));
    json_object_foreach(json_object_get(reported, "common"), name, value)
    {
        const struct property *schema = property_find(&known, name);
        const char *text = text_in_value(value);
        if (schema && !is_usual_interval(o, name, text))
            keep_memory_error(w, value_from_text(&w->values, name, schema->format, text, '\n'));
    }
    want_defaults(w, &o->common, &known, "");
}

static void apply_wanted_properties(struct model *m, const struct object *o, enum command_kind kind,
                                    struct wanted_properties *w)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    if (w->error < 0 || property_list_encode(&w->values, &list) == -ENOMEM)
        model_fail(m);
    else if (w->values.count > 0)
        properties_apply_reported(m, &(struct model_command){.kind = kind,
                                                             .object_type = o->type,
                                                             .object_id = o->id,
                                                             .data = list.data,
                                                             .size = list.size});
    property_table_fini(&w->values);
}

bool properties_are_model_only(enum object_type type)
{
    return type != OBJECT_GROUP && type != OBJECT_RESOURCE;
}

uint32_t properties_check_model_only(const void *list, size_t size)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    if (property_list_decode(list, size, &t) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < t.count; i++)
        if (strncmp(t.items[i].name, SETTING, strlen(SETTING)) == 0)
            return ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    return ERR_SUCCESS;
}

void properties_show(struct model *m, const struct object *o, const json_t *reported)
{
    struct wanted_properties common = {0}, private_ = {0};
    const bool is_ours = properties_are_model_only(o->type);
    if (!is_ours)
        want_common(&common, m, o, reported);
    apply_wanted_properties(m, o, COMMAND_SET_COMMON_PROPERTIES, &common);
    static const struct property_table no_schema = {0};
    const struct resource_type *t =
        o->type == OBJECT_RESOURCE ? ((const struct resource *)o)->resource_type : NULL;
    if (t)
        want_parameters(&private_, t, reported);
    want_private(&private_, t ? &t->schema : &no_schema, reported);
    want_settings(&private_, reported);
    want_defaults(&private_, &o->private_, NULL, is_ours ? SETTING : "");
    apply_wanted_properties(m, o, COMMAND_SET_PRIVATE_PROPERTIES, &private_);
}

void properties_show_wanted(struct model *m, const struct object *o, bool online)
{
    struct wanted_properties w = {0};
    keep_memory_error(&w, property_set(&w.values, &(struct property){.name = "PersistentState",
                                                                     .format = PROPERTY_DWORD,
                                                                     .number = online}));
    apply_wanted_properties(m, o, COMMAND_SET_COMMON_PROPERTIES, &w);
}

/* ---- to a request ---- */

/* Puts a value into an object of the request, and takes the reference. A value of NULL means out of memory. */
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
    if (p->size == 0 && !has_numeric_value(p->format))
        return put_request_text(request, field, p->name, NULL);
    _cleanup_free_ char *text = value_to_text(p);
    _cleanup_free_ char *whole = text && tagged ? text_format("%d:%s", p->format, text) : NULL;
    if (!text || (tagged && !whole))
        return -ENOMEM;
    return put_request_text(request, field, p->name, whole ? whole : text);
}

/* Returns whether the property only describes the object and cannot be set. */
static bool is_only_shown(const struct property *p)
{
    static const char *const names[] = {SETTING "constraints", SETTING "id", SETTING "kind"};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (text_equal(p->name, names[i]))
            return true;
    return false;
}

static int put_setting(json_t *request, const struct property *p)
{
    _cleanup_free_ char *text = p->size > 0 ? value_to_text(p) : NULL;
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
    _cleanup_free_ char *text = value_to_text(p);
    return text ? put_request_text(request, field, name, text) : -ENOMEM;
}

/* Puts the value that a common property will have into "after". `p` is NULL for the default; `t` is NULL for a group. */
static int put_after(json_t *request, const struct resource_type *t,
                     const struct property_schema *s, const struct property *p)
{
    const bool is_default = !p || p->format != s->format;
    struct property value = {.format = s->format, .number = s->number, .data = ""};
    if (!is_default)
        value = *p;
    if (t && is_default && strcmp(s->name, "PendingTimeout") == 0)
        value.number = t->pending_timeout_ms;
    if (t && value.number == UINT32_MAX && strcmp(s->name, "IsAlivePollInterval") == 0)
        value.number = t->is_alive_ms;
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

/* "configured" tells the adapter that the agent has parameters other than its defaults, so that Pacemaker may probe it. */
static uint32_t put_first_private(const struct model *m, const struct creation *c, json_t *request)
{
    json_auto_t *defaults = json_deep_copy(request);
    const uint32_t code = defaults ? properties_to_set(m, &c->draft.o, PROPERTIES_PRIVATE,
                                                       c->private_.data, c->private_.size, request)
                                   : ERR_NOT_ENOUGH_MEMORY;
    json_t *parameters = json_object_get(request, "parameters");
    if (code || !parameters || json_equal(parameters, json_object_get(defaults, "parameters")))
        return code;
    return json_object_set_new(request, "configured", json_true()) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                       : ERR_SUCCESS;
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
    return !code && c.private_.size > 0 ? put_first_private(m, &c, request) : code;
}

/* ---- private properties ---- */

static int put_private_changes(const struct resource *r, const struct property_table *before,
                               const struct property_table *changes, json_t *request)
{
    const char *json = r->resource_type->definition;
    _cleanup_(property_table_fini) struct property_table after = {0};
    _cleanup_(definition_fini) struct definition from = {0};
    _cleanup_(definition_fini) struct definition to = {0};
    json_auto_t *definition = NULL;
    int result = json_text_parse(json, strlen(json), NULL, &definition);
    for (size_t i = 0; i < before->count && result == 0; i++)
        result = property_set(&after, &before->items[i]);
    for (size_t i = 0; i < changes->count && result == 0; i++) {
        const struct property *p = &changes->items[i];
        if (strncmp(p->name, SETTING, strlen(SETTING)) == 0) {
            result = put_setting(request, p);
            continue;
        }
        const json_t *d = find_declaration(definition, "name", p->name);
        bool is_parameter = d ? json_object_get(d, "parameter") != NULL
                              : !json_object_get(definition, "properties");
        if (p->size == 0 && !has_numeric_value(p->format))
            property_remove(&after, p->name);
        else
            result = property_set(&after, p);
        if (result == 0 && (!is_parameter || p->format == PROPERTY_MULTI_SZ))
            result = put_property(request, "private", p,
                                  !property_find(&r->resource_type->schema, p->name));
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
        /* In Pacemaker a wanted state takes effect at once, which a program does not expect of this property. */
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

/* Spells each name as the object has it, because Pacemaker does not ignore case. Refuses a list with a line break in an item,
 * which would come back as two items. */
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
    int r = 0;
    for (size_t i = 0; i < changes.count; i++)
        if (is_only_shown(&changes.items[i]))
            return ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    if (o->type == OBJECT_RESOURCE)
        r = put_private_changes((const struct resource *)o, &before, &changes, request);
    for (size_t i = 0; o->type != OBJECT_RESOURCE && i < changes.count && r == 0; i++)
        r = put_property(request, "private", &changes.items[i], true);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
