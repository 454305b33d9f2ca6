/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "agent/agent.h"
#include "agent/definition.h"
#include "base/error.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/pacemaker/properties.h"
#include "engine/pacemaker/property_text.h"
#include "model/shown_state.h"

/* Gives objects the properties of the adapter's reports. */

static const char *text_in_value(const json_t *value)
{
    return json_is_string(value) ? json_string_value(value) : "";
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
    const char *name = json_text_or_null(resource, "type");
    const char *agent = json_text_or_null(resource, "agent");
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

struct wanted_properties { /* the future properties of one scope */
    struct property_table values;
    int error;
};

static void keep_memory_error(struct wanted_properties *w, int r)
{
    if (r == -ENOMEM)
        w->error = r;
}

/* Returns whether a value was stored before the type declared a property for the parameter. The
 * agent gets only the parameter, so that counts. `known` is the property's schema, or NULL. */
static bool is_outdated_copy(const json_t *definition, const struct property *known,
                             const json_t *reported, const char *name, const char *text)
{
    const json_t *parameters = json_object_get(reported, "parameters");
    if (known) {
        const char *parameter =
            json_text_or_null(definition_find_property(definition, "name", name), "parameter");
        /* A list needs its copy, because the parameter may not give the same items back. */
        return parameter &&
               (known->format != PROPERTY_MULTI_SZ || !json_object_get(parameters, parameter));
    }
    /* A value under a parameter's name is a property of its own, unless it only repeats that. */
    const char *given = json_text_or_null(parameters, name), *colon = strchr(text, ':');
    return given && colon && strcmp(colon + 1, given) == 0 &&
           definition_find_property(definition, "parameter", name);
}

/* Adds the private properties that are not parameters of the agent. */
static void want_private(struct wanted_properties *w, const json_t *definition,
                         const struct property_table *schema, const json_t *reported)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(reported, "private"), name, value) {
        const struct property *known = property_find(schema, name);
        const char *text = text_in_value(value);
        if (is_outdated_copy(definition, known, reported, name, text))
            continue;
        keep_memory_error(w, known
                                 ? property_text_decode(&w->values, name, known->format, text, '\n')
                                 : property_text_decode_tagged(&w->values, name, text));
    }
}

static void want_settings(struct wanted_properties *w, const json_t *reported)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(reported, "settings"), name, value) {
        _cleanup_free_ char *property = text_format(SETTING "%s", name);
        keep_memory_error(
            w, property ? property_set_text(&w->values, property, text_in_value(value)) : -ENOMEM);
    }
}

/* Adds a parameter that the type does not declare, in the format in which a program has set it. An
 * administrator may have given it a value since that is no such number. */
static void want_undeclared_parameter(struct wanted_properties *w, const json_t *reported,
                                      const char *name, const char *text)
{
    const char *format = json_text_or_null(json_object_get(reported, "formats"), name);
    const unsigned long number = format ? strtoul(format, NULL, 10) : 0;
    int r = -EINVAL;
    if (number >= PROPERTY_BINARY && number <= PROPERTY_FILETIME)
        r = property_text_decode(&w->values, name, (enum property_format)number, text, ' ');
    if (r == -EINVAL)
        r = property_set_text(&w->values, name, text);
    keep_memory_error(w, r);
}

static void want_parameters(struct wanted_properties *w, const struct resource_type *t,
                            const json_t *definition, const json_t *reported)
{
    const char *name;
    json_t *value;
    json_object_foreach (json_object_get(reported, "parameters"), name, value) {
        const json_t *d = definition_find_property(definition, "parameter", name);
        const char *property = d ? json_text_or_null(d, "name") : name;
        const struct property *schema = property_find(&t->schema, property);
        if (json_object_get(json_object_get(definition, "parameters"), name) ||
            !json_is_string(value))
            continue; /* the parameter is the same for all resources of the type */
        const char *text = json_string_value(value);
        if (schema)
            keep_memory_error(
                w, property_text_decode(&w->values, property, schema->format, text, ' '));
        else
            want_undeclared_parameter(w, reported, property, text);
    }
}

/* Shows "*" for a share that Pacemaker may start without clients: it admits every machine. */
static void want_clients_of_share(struct wanted_properties *w, const struct resource_type *t,
                                  const json_t *reported)
{
    if (text_equal(t->o.name, "File Share") && !property_find(&w->values, "Clients") &&
        !json_is_true(json_object_get(reported, "parked")))
        keep_memory_error(w, property_set_text(&w->values, "Clients", "*"));
}

/* Returns whether this is the interval of the resource's type. Then the resource shows none of its
 * own. */
static bool is_usual_interval(const struct object *o, const char *property, const char *value)
{
    return o->type == OBJECT_RESOURCE && text_equal(property, "IsAlivePollInterval") &&
           strtoul(value, NULL, 10) == ((const struct resource *)o)->resource_type->is_alive_ms;
}

/* Resets properties with this prefix that are set now but not reported. `known` has those that can
 * be set; NULL means all. */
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
    json_object_foreach (json_object_get(reported, "common"), name, value) {
        const struct property *schema = property_find(&known, name);
        const char *text = text_in_value(value);
        if (schema && !is_usual_interval(o, name, text))
            keep_memory_error(w,
                              property_text_decode(&w->values, name, schema->format, text, '\n'));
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

uint32_t properties_check_model_only(const struct model *m, const struct model_command *in)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    const struct object *o = in->object_type == OBJECT_CLUSTER
                                 ? (const struct object *)model_cluster(m)
                                 : model_object(m, in->object_type, in->object_id);
    if (property_list_decode(in->data, in->size, &t) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < t.count; i++) {
        const struct property *p = &t.items[i];
        const struct property *old = o ? property_find(&o->private_, p->name) : NULL;
        if (strncmp(p->name, SETTING, strlen(SETTING)) == 0 && !(old && property_equal(old, p)))
            return ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    }
    return ERR_SUCCESS;
}

/* Returns whether Pacemaker restarts the resource for these private properties. It does not for
 * those that no agent gets. A restored colocation may move it. */
static bool changes_used_parameter(const struct resource *r, const struct property_table *wanted,
                                   const json_t *reported)
{
    if (!r->want_online || object_shown_state(&r->o) == RESOURCE_OFFLINE)
        return false;
    for (const struct property *p = wanted->items; p && p < wanted->items + wanted->count; p++) {
        const struct property *old = property_find(&r->o.private_, p->name);
        if (strcmp(p->name, SETTING_ALTERED) == 0 && p->size == 0)
            return true;
        if (!(old && property_equal(old, p)) && strncmp(p->name, SETTING, strlen(SETTING)) != 0 &&
            !json_object_get(json_object_get(reported, "private"), p->name))
            return true;
    }
    return false;
}

/* Dependents restart too. awaited_resume() names the leader. */
static void begin_settling(struct model *m, const struct resource *r)
{
    _cleanup_(list_fini) struct pointer_list all = {};
    if (dependency_closure(r, DEPENDENTS, &all) < 0)
        model_fail(m);
    for (size_t i = 0; i < all.count; i++) {
        const struct resource *each = all.items[i];
        if (each->want_online)
            model_record_settling(m, each->o.id, UINT32_MAX);
    }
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
    json_auto_t *definition = NULL;
    if (t) {
        keep_memory_error(&private_,
                          json_text_parse(t->definition, strlen(t->definition), NULL, &definition));
        want_parameters(&private_, t, definition, reported);
        want_clients_of_share(&private_, t, reported);
    }
    want_private(&private_, definition, t ? &t->schema : &no_schema, reported);
    want_settings(&private_, reported);
    want_defaults(&private_, &o->private_, NULL, is_ours ? SETTING : "");
    const struct resource *r = t ? (const struct resource *)o : NULL;
    const bool may_restart = r && changes_used_parameter(r, &private_.values, reported);
    const uint64_t revision = model_revision(m);
    apply_wanted_properties(m, o, COMMAND_SET_PRIVATE_PROPERTIES, &private_);
    if (may_restart && model_revision(m) != revision)
        begin_settling(m, r);
}

void properties_show_wanted(struct model *m, const struct object *o, bool online)
{
    struct wanted_properties w = {0};
    keep_memory_error(&w, property_set(&w.values, &(struct property){.name = "PersistentState",
                                                                     .format = PROPERTY_DWORD,
                                                                     .number = online}));
    apply_wanted_properties(m, o, COMMAND_SET_COMMON_PROPERTIES, &w);
}
