/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <string.h>

#include "agent/definition.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/text.h"
#include "catalog/stock_agents.h"
#include "service/node/node_work.h"
#include "service/ops/survey.h"

/* ---- what the resources need ---- */

static void survey_add_name(struct survey *s, const char *node, const char *name)
{
    if (!json_object_get(s->nodes, node))
        survey_note_result(s, json_object_set_new(s->nodes, node, json_object()));
    survey_note_result(s, json_object_set_new(json_object_get(s->nodes, node), name,
                                              json_integer(PRESENCE_UNKNOWN)));
}

static void survey_add_need(struct survey *s, const struct resource *r, const char *standby,
                            const char *name)
{
    if (strlen(name) >= PATH_MAX)
        return;
    const char *active = resource_node(r)->o.name;
    _cleanup_free_ char *text =
        text_format("%s of resource %s is missing here, but exists on %s", name, r->o.name, active);
    _cleanup_free_ char *subject = text_format("%s %s", r->o.name, name);
    hide_secrets(&r->o, text);
    hide_secrets(&r->o, subject);
    survey_note_result(
        s, json_array_append_new(s->needs, json_pack("{s:s, s:s, s:s, s:s, s:s}", "name", name,
                                                     "active", active, "standby", standby,
                                                     "subject", subject, "text", text)));
    survey_add_name(s, active, name);
    survey_add_name(s, standby, name);
}

/* Returns a malloc'ed name for FIND_FILES. */
static char *needed_agent(const struct definition *d)
{
    const char *unit = parameters_find(&d->parameters, "unit");
    if (unit && strcmp(d->agent, "systemd:") == 0)
        return text_format("systemd:%s", unit);
    if (strncmp(d->agent, "lsb:", 4) == 0)
        return text_format("/etc/init.d/%s", d->agent + 4);
    return strdup(d->agent);
}

/* `standby` is NULL if the resource would not move. */
static void survey_add_resource(struct survey *s, const struct resource *r, const char *standby)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    _cleanup_(definition_fini) struct definition d = {0};
    int e = model_properties(survey_model(s), &r->o, PROPERTIES_PRIVATE, &properties);
    if (e == 0)
        e = definition_resolve(r->resource_type->definition, &properties, &d);
    if (e != 0) {
        survey_note_result(s, e == -ENOMEM ? e : 0);
        return;
    }
    const struct stock_agent *known =
        stock_agent_find(strncmp(d.agent, "ocf:", 4) == 0 ? d.agent + 4 : "");
    const char *provided = known->provides ? parameters_find(&d.parameters, known->provides) : NULL;
    if (provided && strlen(provided) < PATH_MAX)
        survey_note_result(s, json_array_append_new(s->provided, json_string(provided)));
    if (!standby || !resource_node(r) || r->o.state != RESOURCE_ONLINE)
        return;
    _cleanup_free_ char *agent = needed_agent(&d);
    if (agent)
        survey_add_need(s, r, standby, agent);
    else
        s->lacks_memory = true;
    for (size_t i = 0; i < ARRAY_SIZE(known->files) && known->files[i].parameter; i++) {
        const char *given = parameters_find(&d.parameters, known->files[i].parameter);
        const char *path = given && *given ? given : known->files[i].usual;
        if (path && *path == '/')
            survey_add_need(s, r, standby, path);
    }
}

static void survey_add_resources(struct survey *s)
{
    json_auto_t *standbys = json_object();
    const json_t *entry;
    size_t i;
    json_array_foreach (json_object_get(s->forecast, "groups"), i, entry) {
        const char *standby = json_text_field(entry, "would_run_on");
        /* Where an instance runs already, it has its files. */
        if (*standby && survey_can_ask(model_node(survey_model(s), standby)) &&
            !json_is_true(json_object_get(entry, "promoted")) &&
            strcmp(json_text_field(entry, "outcome"), "continues") != 0)
            survey_note_result(s, json_object_set(standbys, json_text_field(entry, "id"),
                                                  json_object_get(entry, "would_run_on")));
    }
    const struct map *resources = model_objects(survey_model(s), OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        survey_add_resource(s, r, json_string_value(json_object_get(standbys, r->group->o.id)));
    }
}

/* ---- the warnings ---- */

static json_int_t survey_presence(const struct survey *s, const char *node, const char *name)
{
    return json_integer_value(json_object_get(json_object_get(s->nodes, node), name));
}

static void survey_doubt_files(struct survey *s, const char *node)
{
    const json_t *answered = json_object_get(s->codes, node);
    const uint32_t code = answered ? (uint32_t)json_integer_value(answered) : ERR_TIMEOUT;
    _cleanup_free_ char *text =
        code ? text_format("its files were not checked: %s", survey_explain_silence(code))
             : strdup("some of its files were not checked: clusportd cannot access them");
    survey_warn(s,
                (struct service_condition){.kind = "files-unchecked", .node = node, .text = text});
}

void survey_report_files(struct survey *s)
{
    json_auto_t *doubted = json_object();
    const json_t *need;
    size_t i;
    json_array_foreach (s->needs, i, need) {
        const char *active = json_text_field(need, "active"),
                   *standby = json_text_field(need, "standby");
        const json_int_t here = survey_presence(s, active, json_text_field(need, "name"));
        const json_int_t there = survey_presence(s, standby, json_text_field(need, "name"));
        const char *silent = there == PRESENCE_UNKNOWN ? standby : active;
        if (here == PRESENCE_MISSING || here == PRESENCE_SKIPPED || there == PRESENCE_FOUND ||
            there == PRESENCE_SKIPPED)
            continue;
        if (here == PRESENCE_FOUND && there == PRESENCE_MISSING) {
            survey_warn(s, (struct service_condition){.kind = "missing-file",
                                                      .subject = json_text_field(need, "subject"),
                                                      .node = standby,
                                                      .text = json_text_field(need, "text")});
        } else if (!json_object_get(doubted, silent)) {
            survey_note_result(s, json_object_set_new(doubted, silent, json_true()));
            survey_doubt_files(s, silent);
        }
    }
}

/* ---- asking the nodes ---- */

static void on_files_found(struct survey *s, const struct survey_answer *a)
{
    json_t *names = json_object_get(s->nodes, a->node), *presence;
    const uint32_t code =
        !a->code && a->size != json_object_size(names) ? ERR_INVALID_DATA : a->code;
    const uint8_t *next = a->data;
    const char *name;
    if (!code)
        json_object_foreach (names, name, presence)
            json_integer_set(presence, *next++);
    survey_note_result(s, json_object_set_new(s->codes, a->node, json_integer(code)));
}

static void survey_ask_for_names(struct survey *s, const char *node, json_t *names)
{
    json_auto_t *question = json_pack("{s:[], s:O}", "names", "provided", s->provided);
    _cleanup_(buffer_fini) struct buffer text = {0};
    const json_t *presence;
    const char *name;
    json_object_foreach (names, name, presence) {
        survey_note_result(
            s, json_array_append_new(json_object_get(question, "names"), json_string(name)));
    }
    if (s->lacks_memory || json_text_append(question, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    else
        survey_ask(s, node, FIND_FILES, (const char *)text.data, on_files_found);
}

void survey_ask_for_files(struct survey *s)
{
    const char *node;
    json_t *names;
    s->needs = json_array();
    s->nodes = json_object();
    s->codes = json_object();
    s->provided = json_array();
    survey_add_resources(s);
    json_object_foreach (s->nodes, node, names)
        survey_ask_for_names(s, node, names);
}
