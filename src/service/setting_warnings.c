/* SPDX-License-Identifier: MIT */
#include "service/setting_warnings.h"

#include <errno.h>
#include <string.h>

#include "agent/metadata.h"
#include "agent/source.h"
#include "base/json_text.h"
#include "base/text.h"
#include "model/creation.h"
#include "model/disk.h"
#include "model/property_effects.h"
#include "model/reconfiguration.h"
#include "service/container_warning.h"

static bool is_yes_or_no(const char *text)
{
    static const char *const words[] = {"true", "false", "yes", "no", "on", "off", "1", "0"};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (text_equal(text, words[i]))
            return true;
    return false;
}

/* Returns whether ClusPort or Pacemaker reads this private property as yes or no. */
static bool is_cluster_switch(const char *name)
{
    static const char *const names[] = {
        "ShowPhysicalDisks",       "PublishOutput",         "SingleNode",
        "Pacemaker.is-managed",    "Pacemaker.maintenance", "Pacemaker.critical",
        "Pacemaker.allow-migrate", IGNORE_DISK_PATHS};
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (text_equal(name, names[i]))
            return true;
    return false;
}

static bool is_command_line(const json_t *definition, const char *parameter)
{
    const char *agent = json_string_value(json_object_get(definition, "agent"));
    return text_equal(agent, "ocf:clusport:generic-application") &&
           text_equal(parameter, "command_line");
}

static int warn_of_container(const char *line, struct buffer *warnings)
{
    const char *warning;
    const int r = container_warning_find(line, &warning);
    return r == 0 && warning ? buffer_printf(warnings, "; %s", warning) : r;
}

/* Returns the entry of `agents` with the type's "definition" and the "source" of its agent, after
 * reading these if it is new. Returns NULL if out of memory. */
static const json_t *read_agent_once(const struct request *r, const struct resource_type *type,
                                     json_t *agents)
{
    const char *text = type->definition;
    json_t *entry = json_object_get(agents, text);
    if (entry)
        return entry;
    const struct agent_options options = {.ocf_path = r->service->options->ocf_path};
    _cleanup_(buffer_fini) struct buffer source = {0};
    json_auto_t *definition = NULL;
    if (json_text_parse(text, strlen(text), NULL, &definition) == -ENOMEM ||
        agent_source_read(&options, definition, &source) < 0)
        return NULL;
    entry = json_pack("{s:O*, s:o}", "definition", definition, "source",
                      json_string_nocheck(source.size > 0 ? (const char *)source.data : ""));
    return json_object_set_new_nocheck(agents, text, entry) == 0 ? entry : NULL;
}

static int warn_of_private_values(const struct request *r, const struct object *o,
                                  const struct property_table *changes, json_t *agents,
                                  struct buffer *warnings)
{
    const json_t *agent = NULL;
    if (o->type == OBJECT_RESOURCE &&
        !(agent = read_agent_once(r, ((const struct resource *)o)->resource_type, agents)))
        return -ENOMEM;
    const json_t *definition = json_object_get(agent, "definition");
    const char *source = json_string_value(json_object_get(agent, "source"));
    for (size_t i = 0; i < changes->count; i++) {
        const struct property *p = &changes->items[i], *old = property_find(&o->private_, p->name);
        if (p->format != PROPERTY_SZ || p->size <= 1 || is_yes_or_no(p->data) ||
            (old && property_equal(old, p)))
            continue;
        const json_t *declared = definition_find_property(definition, "name", p->name);
        const char *parameter =
            declared ? json_string_value(json_object_get(declared, "parameter")) : p->name;
        if (is_command_line(definition, parameter) && warn_of_container(p->data, warnings) < 0)
            return -ENOMEM;
        /* The warning leaves the value out, because it may be a secret. */
        if (is_cluster_switch(p->name) ||
            (parameter && source && metadata_wants_boolean(source, parameter, p->data)))
            buffer_printf(warnings, "; the value of %s is neither yes nor no: use true or false",
                          p->name);
    }
    return 0;
}

int warn_of_property_list(const struct request *r, const struct object *o,
                          const struct model_command *set, json_t *agents, struct buffer *warnings)
{
    _cleanup_(property_table_fini) struct property_table changes = {0};
    if (!o || set->size == 0)
        return 0;
    const int result = property_list_decode(set->data, set->size, &changes);
    if (result < 0)
        return result == -ENOMEM ? result : 0;
    if (set->kind == COMMAND_SET_COMMON_PROPERTIES)
        return property_effects_warn(request_model(r), o, &changes, warnings);
    return warn_of_private_values(r, o, &changes, agents, warnings);
}

static int warn_of_creation(const struct request *r, const struct model_command *in, json_t *agents,
                            struct buffer *warnings)
{
    struct creation c;
    struct resource_type future = {.o.type = OBJECT_RESOURCE_TYPE};
    _cleanup_free_ char *definition = NULL;
    uint32_t code = creation_read(request_model(r), in, &c);
    /* An agent becomes a type only with its first resource. */
    if (code == ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND) {
        json_auto_t *json = json_pack("{s:s}", "agent", in->type_name);
        definition = json ? json_dumps(json, JSON_COMPACT) : NULL;
        if (!definition)
            return -ENOMEM;
        future.definition = definition;
        code = creation_read_with_type(request_model(r), in, &future, &c);
    }
    if (code)
        return 0;
    const int result = warn_of_property_list(r, &c.draft.o, &c.common, agents, warnings);
    return result < 0 ? result
                      : warn_of_property_list(r, &c.draft.o, &c.private_, agents, warnings);
}

/* Ends before the reply would be cut. */
static int warn_of_reconfiguration(const struct request *r, const struct model_command *in,
                                   json_t *agents, struct buffer *warnings)
{
    const struct model_command *part;
    COMMAND_PARTS_FOREACH (part, in) {
        _cleanup_(buffer_fini) struct buffer own = {};
        const struct object *o = find_object(r, OBJECT_RESOURCE, part->object_id);
        if (warn_of_property_list(r, o, part, agents, &own) < 0 || buffer_failed(&own))
            return -ENOMEM;
        if (own.size > 0)
            buffer_printf(warnings, "; resource '%s':%.*s", o->name, (int)own.size - 1,
                          (const char *)own.data + 1);
        if (warnings->size > NDR_REASON_MAX / 2)
            break;
    }
    return 0;
}

static int warn_of_command(const struct request *r, const struct model_command *in, json_t *agents,
                           struct buffer *warnings)
{
    if (in->kind == COMMAND_SET_COMMON_PROPERTIES || in->kind == COMMAND_SET_PRIVATE_PROPERTIES)
        return warn_of_property_list(r, find_object(r, in->object_type, in->object_id), in, agents,
                                     warnings);
    if (in->kind == COMMAND_RECONFIGURE)
        return warn_of_reconfiguration(r, in, agents, warnings);
    return in->kind == COMMAND_CREATE_RESOURCE && in->size > 0
               ? warn_of_creation(r, in, agents, warnings)
               : 0;
}

uint32_t setting_warnings_prepare(struct request *r, const struct model_command *command)
{
    _cleanup_(buffer_fini) struct buffer warnings = {0};
    json_auto_t *agents = json_object();
    if (!agents || warn_of_command(r, command, agents, &warnings) < 0 || buffer_failed(&warnings))
        return ERR_NOT_ENOUGH_MEMORY;
    if (warnings.size == 0)
        return ERR_SUCCESS;
    if (buffer_append(&warnings, "", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_add_warning(r, (const char *)warnings.data + strlen("; "));
}
