/* SPDX-License-Identifier: MIT */
#ifndef AGENT_DEFINITION_H
#define AGENT_DEFINITION_H

#include <jansson.h>
#include <stddef.h>

#include "change/property_list.h"

/* A resource type's definition names the agent, and maps private properties to the agent's
 * parameters. The definition is JSON:
 *
 *   "agent"       "ocf:PROVIDER:AGENT" or "systemd:UNIT"; "systemd:" takes the unit from the
 *                 parameter "unit"
 *   "check_level" the OCF_CHECK_LEVEL of IsAlive checks, 0 if absent. Agents give the levels
 *                 meanings of their own, and some need further settings for them
 *   "properties"  [{"name", "format", "content", "choices", "default", "required", "secret",
 *                 "at_once", "parameter"}, ...]; "choices" has the valid values, with spaces
 *                 between them. One without "parameter" is not passed to the agent. Without
 *                 "properties" each private property is the parameter of its name
 *   "parameters"  {"name": "value", ...}, the same for every resource
 *   "secrets"     ["name", ...], the parameters that the agent's metadata marks
 *
 * A declared property that is empty is not passed on, so that the agent's own default holds. */

struct parameter {
    char *name;
    char *value;
    bool secret; /* the value must not appear in logs and messages */
};

struct parameters {
    struct parameter *items;
    size_t count;
    size_t capacity;
};

/* Returns whether an agent gets values of this format. It gets no bytes and no FILETIME. */
bool parameter_can_have_format(enum property_format format);

void parameters_fini(struct parameters *p);
/* Copies a parameter unless there is one of this name. Returns 0 or -ENOMEM. */
int parameters_add(struct parameters *p, const char *name, const char *value);
const char *parameters_find(const struct parameters *p, const char *name); /* NULL when absent */
void parameters_hide(const struct parameters *p,
                     char *text); /* hides the secret values in the text */

struct definition {
    char *agent;
    struct parameters parameters;
    unsigned check_level;
};

void definition_fini(struct definition *d);

/* Resolves a definition with a resource's private properties. Returns 0, -EINVAL if json is no
 * definition, or -ENOMEM. */
int definition_resolve(const char *json, const struct property_table *properties,
                       struct definition *ret);
/* Resolves only the parameters, and marks none as secret. Returns 0 or -ENOMEM. */
int definition_add_parameters(const json_t *definition, const struct property_table *properties,
                              struct parameters *to);

/* Returns the entry of "properties" that has this value in `field`, ignoring case, or NULL. */
const json_t *definition_find_property(const json_t *definition, const char *field,
                                       const char *value);

/* Finds the fixed parameter that gives the agent another value than the property has.
 * *ret_parameter points into the definition or the property, and is NULL if there is none, or if
 * the property is empty. Returns 0 or -ENOMEM. */
[[nodiscard]] int definition_find_override(const json_t *definition, const struct property *p,
                                           const char **ret_parameter);

#endif
