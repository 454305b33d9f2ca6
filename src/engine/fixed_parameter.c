/* SPDX-License-Identifier: MIT */
#include "engine/fixed_parameter.h"

#include <errno.h>
#include <string.h>

#include "agent/definition.h"
#include "base/error.h"
#include "base/json_text.h"
#include "base/macro.h"
#include "base/text.h"

/* Sets *ret to the type's definition, unless that fixes no parameter. Each status asks this of each
 * type, and few have such parameters. Returns 0 or -ENOMEM. */
static int parse_fixing_definition(const struct resource_type *t, json_t **ret)
{
    if (!t->definition || !strstr(t->definition, "\"parameters\""))
        return 0;
    const int r = json_text_parse(t->definition, strlen(t->definition), NULL, ret);
    return r == -ENOMEM ? r : 0;
}

/* The texts name no value, because it may be a secret. */
static char *describe_override(const char *subject, const struct resource_type *t,
                               const char *parameter)
{
    return text_format("%s has no effect, because the type '%s' fixes the parameter %s to another "
                       "value",
                       subject, t->o.name, parameter);
}

uint32_t fixed_parameter_check(const struct model *m, const struct object *o, const void *list,
                               size_t size, char **ret_reason)
{
    _cleanup_(property_table_fini) struct property_table asked = {}, present = {};
    json_auto_t *definition = NULL;
    if (o->type != OBJECT_RESOURCE)
        return ERR_SUCCESS;
    const struct resource_type *t = ((const struct resource *)o)->resource_type;
    if (parse_fixing_definition(t, &definition) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!definition)
        return ERR_SUCCESS;
    int r = property_list_decode(list, size, &asked);
    if (r == 0)
        r = model_properties(m, o, PROPERTIES_PRIVATE, &present);
    for (size_t i = 0; r == 0 && i < asked.count; i++) {
        const struct property *p = &asked.items[i], *now = property_find(&present, p->name);
        const char *parameter = NULL;
        /* A program that reads a list, changes another property and sets the list must succeed. */
        if (!now || !property_equal(now, p))
            r = definition_find_override(definition, p, &parameter);
        if (!parameter)
            continue;
        _cleanup_free_ char *fact = describe_override(p->name, t, parameter);
        *ret_reason = fact ? text_format("%s; in the type's file, move that value from "
                                         "\"parameters\" to the property's \"default\"",
                                         fact)
                           : NULL;
        return *ret_reason ? ERR_INVALID_PARAMETER : ERR_NOT_ENOUGH_MEMORY;
    }
    /* The command itself refuses a malformed list. */
    return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

struct overridden_values {
    size_t count;
    /* These belong to the first value. */
    const char *resource, *property, *parameter;
};

static int count_overridden_values(const json_t *definition, const struct resource *r,
                                   struct overridden_values *found)
{
    for (size_t i = 0; i < r->o.private_.count; i++) {
        const struct property *p = &r->o.private_.items[i];
        const char *parameter = NULL;
        if (definition_find_override(definition, p, &parameter) < 0)
            return -ENOMEM;
        if (parameter && found->count++ == 0)
            *found = (struct overridden_values){1, r->o.name, p->name, parameter};
    }
    return 0;
}

int fixed_parameter_describe_stored(const struct model *m, const struct resource_type *t,
                                    char **ret)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    json_auto_t *definition = NULL;
    struct overridden_values found = {};
    int r = parse_fixing_definition(t, &definition);
    for (struct map_entry *e = map_first(resources); definition && r == 0 && e;
         e = map_next(resources, e)) {
        const struct resource *each = e->value;
        if (each->resource_type == t)
            r = count_overridden_values(definition, each, &found);
    }
    *ret = NULL;
    if (r < 0 || found.count == 0)
        return r;
    _cleanup_free_ char *subject = found.count == 1
                                       ? text_format("%s of %s", found.property, found.resource)
                                       : text_format("%s of %s, the first of %zu such values,",
                                                     found.property, found.resource, found.count);
    *ret = subject ? describe_override(subject, t, found.parameter) : NULL;
    return *ret ? 0 : -ENOMEM;
}
