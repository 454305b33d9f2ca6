/* SPDX-License-Identifier: MIT */
#include "agent/definition.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <string.h>
#include <strings.h>

#include "base/array.h"
#include "base/buffer.h"
#include "base/json_text.h"
#include "base/macro.h"
#include "base/shell_words.h"
#include "base/text.h"
#include "base/type_secrets.h"
#include "model/model.h"

#define MAX_CHECK_LEVEL 1000000

static void parameter_fini(struct parameter *p)
{
    free(p->name);
    free(p->value);
}

void parameters_fini(struct parameters *p)
{
    for (size_t i = 0; i < p->count; i++)
        parameter_fini(&p->items[i]);
    free(p->items);
    *p = (struct parameters){0};
}

const char *parameters_find(const struct parameters *p, const char *name)
{
    for (size_t i = 0; i < p->count; i++)
        if (strcmp(p->items[i].name, name) == 0)
            return p->items[i].value;
    return NULL;
}

void parameters_hide(const struct parameters *p, char *text)
{
    for (size_t i = 0; i < p->count; i++)
        if (p->items[i].secret)
            secret_hide(text, p->items[i].value);
        else
            secret_hide_inner(text, p->items[i].value);
    secret_mask_message(text);
}

/* Returns whether the name is allowed. It becomes part of an environment variable's name, and a
 * property must not override the variables that the runner sets. */
static bool name_is_parameter(const char *name)
{
    return name[0] && !strchr(name, '=') && strncasecmp(name, "CRM_meta_", 9) != 0;
}

int parameters_add(struct parameters *p, const char *name, const char *value)
{
    struct parameter added = {0};

    if (!name_is_parameter(name) || parameters_find(p, name))
        return 0;
    if (!ARRAY_RESERVE(p->items, p->capacity, p->count + 1))
        return -ENOMEM;
    added.name = strdup(name);
    added.value = strdup(value);
    if (!added.name || !added.value) {
        parameter_fini(&added);
        return -ENOMEM;
    }
    p->items[p->count++] = added;
    return 0;
}

/* Joins a list of texts. Most agents split at spaces, so only texts that need it are quoted. */
static char *multi_as_text(const struct property *p)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    const char *at = p->data, *end = at + p->size;

    for (; at < end && *at; at += strlen(at) + 1)
        shell_words_append(&b, at);
    return buffer_append(&b, "", 1) < 0 ? NULL : (char *)buffer_take(&b, &(size_t){0});
}

/* Returns the value as an agent reads it, malloc'ed, or NULL when out of memory. Binary values give
 * "". */
static char *property_as_text(const struct property *p)
{
    switch (p->format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_EXPANDED_SZ:
        return strndup(p->data, p->size);
    case PROPERTY_MULTI_SZ:
        return multi_as_text(p);
    case PROPERTY_LONG:
    case PROPERTY_LARGE_INTEGER:
        return text_format("%" PRId64, (int64_t)p->number);
    case PROPERTY_DWORD:
    case PROPERTY_WORD:
    case PROPERTY_ULARGE_INTEGER:
        return text_format("%" PRIu64, p->number);
    default:
        return strdup("");
    }
}

static char *default_as_text(const json_t *j)
{
    _cleanup_(buffer_fini) struct buffer joined = {0};
    const json_t *item;
    size_t i;

    if (json_is_string(j))
        return strdup(json_string_value(j));
    if (json_is_integer(j))
        return text_format("%" PRId64, (int64_t)json_integer_value(j));
    if (!json_is_array(j))
        return strdup("");
    json_array_foreach (j, i, item) {
        if (json_is_string(item))
            buffer_printf(&joined, "%s%s", joined.size ? " " : "", json_string_value(item));
    }
    buffer_append(&joined, "", 1);
    return buffer_failed(&joined) ? NULL : (char *)buffer_take(&joined, &(size_t){0});
}

/* Adds a parameter and frees `text`. Agents distinguish "not set" from "empty". A declared property
 * that is empty was never set, as on Windows. Without a declaration a property exists only if a
 * user has set it. */
static int add_text_parameter(struct parameters *to, const char *parameter, char *text,
                              bool is_declared)
{
    _cleanup_free_ char *own = text;
    if (!own)
        return -ENOMEM;
    return *own || !is_declared ? parameters_add(to, parameter, own) : 0;
}

static int add_declared_parameters(struct parameters *to, const json_t *declared,
                                   const struct property_table *properties)
{
    const json_t *item;
    size_t i;
    int r;

    json_array_foreach (declared, i, item) {
        const char *name = json_string_value(json_object_get(item, "name"));
        const char *parameter = json_string_value(json_object_get(item, "parameter"));
        const struct property *p;

        if (!name || !parameter)
            continue;
        p = property_find(properties, name);
        r = add_text_parameter(
            to, parameter,
            p ? property_as_text(p) : default_as_text(json_object_get(item, "default")), true);
        if (r < 0)
            return r;
    }
    return 0;
}

bool parameter_can_have_format(enum property_format format)
{
    return format != PROPERTY_BINARY && format != PROPERTY_SECURITY_DESCRIPTOR &&
           format != PROPERTY_FILETIME;
}

static int add_properties_as_parameters(struct parameters *to,
                                        const struct property_table *properties)
{
    int r;

    for (size_t i = 0; i < properties->count; i++) {
        const struct property *p = &properties->items[i];
        if (!parameter_can_have_format(p->format))
            continue;
        r = add_text_parameter(to, p->name, property_as_text(p), false);
        if (r < 0)
            return r;
    }
    return 0;
}

static int add_fixed_parameters(struct parameters *to, const json_t *fixed)
{
    void *at;
    int r;

    for (at = json_object_iter((json_t *)fixed); at;
         at = json_object_iter_next((json_t *)fixed, at)) {
        r = add_text_parameter(to, json_object_iter_key(at),
                               default_as_text(json_object_iter_value(at)), false);
        if (r < 0)
            return r;
    }
    return 0;
}

void definition_fini(struct definition *d)
{
    free(d->agent);
    parameters_fini(&d->parameters);
}

static int mark_secret_parameters(struct parameters *p, const json_t *root)
{
    _cleanup_(map_destroyp) struct map *secrets = type_secrets_read(root);
    if (!secrets)
        return -ENOMEM;
    for (size_t i = 0; i < p->count; i++)
        p->items[i].secret = type_secrets_have(secrets, p->items[i].name);
    return 0;
}

int definition_add_parameters(const json_t *definition, const struct property_table *properties,
                              struct parameters *to)
{
    const json_t *declared = json_object_get(definition, "properties");
    /* Fixed parameters come first, because later ones do not replace them. */
    const int r = add_fixed_parameters(to, json_object_get(definition, "parameters"));
    if (r < 0)
        return r;
    return declared ? add_declared_parameters(to, declared, properties)
                    : add_properties_as_parameters(to, properties);
}

static int definition_parse(struct definition *d, const char *json,
                            const struct property_table *properties)
{
    json_auto_t *root = NULL;
    const char *agent;
    const json_t *level;
    int r = json ? json_text_parse(json, strlen(json), NULL, &root) : -EINVAL;

    if (r == -ENOMEM)
        return r;
    agent = json_string_value(json_object_get(root, "agent"));
    level = json_object_get(root, "check_level");
    if (!agent || (level && (!json_is_integer(level) || json_integer_value(level) < 0 ||
                             json_integer_value(level) > MAX_CHECK_LEVEL)))
        return -EINVAL;
    d->check_level = (unsigned)json_integer_value(level);
    d->agent = strdup(agent);
    if (!d->agent)
        return -ENOMEM;
    r = definition_add_parameters(root, properties, &d->parameters);
    return r < 0 ? r : mark_secret_parameters(&d->parameters, root);
}

int definition_resolve(const char *json, const struct property_table *properties,
                       struct definition *ret)
{
    struct definition d = {0};
    int r = definition_parse(&d, json, properties);

    if (r < 0)
        definition_fini(&d);
    else
        *ret = d;
    return r;
}

const json_t *definition_find_property(const json_t *definition, const char *field,
                                       const char *value)
{
    const json_t *o;
    size_t i;
    json_array_foreach (json_object_get(definition, "properties"), i, o) {
        if (text_equal(json_string_value(json_object_get(o, field)), value))
            return o;
    }
    return NULL;
}

int definition_find_override(const json_t *definition, const struct property *p,
                             const char **ret_parameter)
{
    const json_t *declared = definition_find_property(definition, "name", p->name);
    const char *parameter = json_object_get(definition, "properties")
                                ? json_string_value(json_object_get(declared, "parameter"))
                                : p->name;
    const json_t *fixed =
        parameter ? json_object_get(json_object_get(definition, "parameters"), parameter) : NULL;

    *ret_parameter = NULL;
    if (!fixed)
        return 0;
    _cleanup_free_ char *value = property_as_text(p), *fixed_value = default_as_text(fixed);
    if (!value || !fixed_value)
        return -ENOMEM;
    if (*value && strcmp(value, fixed_value) != 0)
        *ret_parameter = parameter;
    return 0;
}
