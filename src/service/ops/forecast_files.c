/* SPDX-License-Identifier: MIT */
#include "service/ops/forecast_files.h"

#include <errno.h>
#include <limits.h>
#include <string.h>

#include "agent/definition.h"
#include "base/text.h"
#include "catalog/stock_agents.h"
#include "model/json_text.h"
#include "service/node/node_work.h"

#define FILES_TIMEOUT_USEC 3000000

/* It outlives the request if a node answers late, and has no pointers into the model, which changes meanwhile. */
struct file_survey {
    struct request *request; /* NULL after done() */
    forecast_files_done *done;
    json_t *forecast;
    json_t *needs;    /* [{"name", "active", "standby", "text"}] */
    json_t *nodes;    /* {NODE: {NAME: enum file_presence}} */
    json_t *codes;    /* {NODE: Win32 code}, for the nodes that have answered */
    json_t *provided; /* paths that appear where a resource starts */
    sd_event_source *timeout;
    size_t references;
    bool lacks_memory;
};

struct survey_call {
    struct replication_call call;
    struct file_survey *survey;
    const char *node; /* a key of survey->nodes */
};

static const char *survey_text(const json_t *o, const char *key)
{
    const char *text = json_string_value(json_object_get(o, key));
    return text ? text : "";
}

static void survey_note_result(struct file_survey *s, int result)
{
    s->lacks_memory = s->lacks_memory || result < 0;
}

/* ---- what the resources need ---- */

static void survey_add_name(struct file_survey *s, const char *node, const char *name)
{
    if (!json_object_get(s->nodes, node))
        survey_note_result(s, json_object_set_new(s->nodes, node, json_object()));
    survey_note_result(s, json_object_set_new(json_object_get(s->nodes, node), name,
                                              json_integer(PRESENCE_UNKNOWN)));
}

static void survey_add_need(struct file_survey *s, const struct resource *r, const char *standby,
                            const char *name)
{
    if (strlen(name) >= PATH_MAX)
        return;
    const char *active = resource_node(r)->o.name;
    _cleanup_free_ char *text =
        text_format("%s of resource %s is missing here, but exists on %s", name, r->o.name, active);
    hide_secrets(&r->o, text);
    survey_note_result(
        s, json_array_append_new(s->needs, json_pack("{s:s, s:s, s:s, s:s}", "name", name, "active",
                                                     active, "standby", standby, "text", text)));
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
static void survey_add_resource(struct file_survey *s, const struct resource *r,
                                const char *standby)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    _cleanup_(definition_fini) struct definition d = {0};
    int e = model_properties(request_model(s->request), &r->o, PROPERTIES_PRIVATE, &properties);
    if (e == 0)
        e = definition_resolve(r->resource_type->definition, &properties, &d);
    if (e < 0) {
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

/* Remote and guest nodes have no number. They never run a service, so a warning about them could not be resolved. */
static bool can_be_surveyed(const struct file_survey *s, const char *name)
{
    const struct node *n = *name ? model_node(request_model(s->request), name) : NULL;
    return n && !n->o.id[strspn(n->o.id, "0123456789")];
}

static void survey_add_resources(struct file_survey *s)
{
    json_auto_t *standbys = json_object();
    const json_t *entry;
    size_t i;
    json_array_foreach(json_object_get(s->forecast, "groups"), i, entry)
    {
        /* Where an instance runs already, it has its files. */
        if (can_be_surveyed(s, survey_text(entry, "would_run_on")) &&
            !json_is_true(json_object_get(entry, "promoted")) &&
            strcmp(survey_text(entry, "outcome"), "continues") != 0)
            survey_note_result(s, json_object_set(standbys, survey_text(entry, "id"),
                                                  json_object_get(entry, "would_run_on")));
    }
    const struct map *resources = model_objects(request_model(s->request), OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        survey_add_resource(s, r, json_string_value(json_object_get(standbys, r->group->o.id)));
    }
}

/* ---- the warnings ---- */

static void survey_warn(struct file_survey *s, const char *kind, const char *node, const char *text)
{
    json_t *warning = json_pack("{s:s, s:s, s:s, s:n, s:n}", "kind", kind, "node", node, "text",
                                text, "time", "remedy");
    survey_note_result(s, json_array_append_new(json_object_get(s->forecast, "warnings"), warning));
}

static json_int_t survey_presence(const struct file_survey *s, const char *node, const char *name)
{
    return json_integer_value(json_object_get(json_object_get(s->nodes, node), name));
}

static const char *survey_doubt(const json_t *code)
{
    switch (code ? json_integer_value(code) : ERR_TIMEOUT) {
    case ERR_SUCCESS:
        return "some of its files were not checked: clusportd cannot access them";
    case ERR_INVALID_FUNCTION:
        return "its files were not checked: it runs an older release";
    case ERR_HOST_NODE_NOT_AVAILABLE:
        return "its files were not checked: it does not run clusportd";
    default:
        return "its files were not checked: clusportd gave no answer";
    }
}

static void survey_report(struct file_survey *s)
{
    json_auto_t *doubted = json_object();
    const json_t *need;
    size_t i;
    json_array_foreach(s->needs, i, need)
    {
        const char *active = survey_text(need, "active"), *standby = survey_text(need, "standby");
        const json_int_t here = survey_presence(s, active, survey_text(need, "name"));
        const json_int_t there = survey_presence(s, standby, survey_text(need, "name"));
        const char *silent = there == PRESENCE_UNKNOWN ? standby : active;
        if (here == PRESENCE_MISSING || here == PRESENCE_SKIPPED || there == PRESENCE_FOUND ||
            there == PRESENCE_SKIPPED)
            continue;
        if (here == PRESENCE_FOUND && there == PRESENCE_MISSING) {
            survey_warn(s, "missing-file", standby, survey_text(need, "text"));
        } else if (!json_object_get(doubted, silent)) {
            survey_note_result(s, json_object_set_new(doubted, silent, json_true()));
            survey_warn(s, "files-unchecked", silent,
                        survey_doubt(json_object_get(s->codes, silent)));
        }
    }
    s->timeout = sd_event_source_disable_unref(s->timeout);
    s->done(TAKE_PTR(s->request), s->lacks_memory ? NULL : s->forecast);
}

/* ---- asking the nodes ---- */

static void survey_unref(struct file_survey *s)
{
    if (--s->references > 0)
        return;
    if (s->request)
        survey_report(s);
    json_decref(s->forecast);
    json_decref(s->needs);
    json_decref(s->nodes);
    json_decref(s->codes);
    json_decref(s->provided);
    free(s);
}

static int on_survey_timeout(_unused_ sd_event_source *source, _unused_ uint64_t usec, void *data)
{
    survey_report(data);
    return 0;
}

static void on_survey_answered(struct replication_call *call, uint32_t code, const void *answer,
                               size_t size)
{
    _cleanup_free_ struct survey_call *c = container_of(call, struct survey_call, call);
    json_t *names = json_object_get(c->survey->nodes, c->node), *presence;
    const uint8_t *next = answer;
    const char *name;
    if (!code && size != json_object_size(names))
        code = ERR_INVALID_DATA;
    if (!code)
        json_object_foreach(names, name, presence) json_integer_set(presence, *next++);
    survey_note_result(c->survey,
                       json_object_set_new(c->survey->codes, c->node, json_integer(code)));
    survey_unref(c->survey);
}

static void survey_ask(struct file_survey *s, const char *node, json_t *names)
{
    json_auto_t *question = json_pack("{s:[], s:O}", "names", "provided", s->provided);
    _cleanup_(buffer_fini) struct buffer text = {0};
    const json_t *presence;
    const char *name;
    json_object_foreach(names, name, presence)
    {
        survey_note_result(
            s, json_array_append_new(json_object_get(question, "names"), json_string(name)));
    }
    struct survey_call *c =
        s->lacks_memory || json_text_append(question, &text) < 0 ? NULL : malloc(sizeof(*c));
    if (!c) {
        s->lacks_memory = true;
        return;
    }
    *c = (struct survey_call){.call.answered = on_survey_answered, .survey = s, .node = node};
    const struct node_question q = {
        .code = FIND_FILES, .input = text.data, .input_size = text.size};
    const struct node *n = model_node(request_model(s->request), node);
    s->references++;
    const uint32_t code = n ? node_ask(s->request, n, &q, &c->call) : ERR_HOST_NODE_NOT_AVAILABLE;
    if (code) {
        s->references--;
        free(c);
        survey_note_result(s, json_object_set_new(s->codes, node, json_integer(code)));
    }
}

void forecast_compare_files(struct request *r, json_t *forecast, forecast_files_done *done)
{
    struct file_survey *s = malloc(sizeof(*s));
    const char *node;
    json_t *names;
    if (!s) {
        done(r, NULL);
        return;
    }
    *s = (struct file_survey){.request = r,
                              .done = done,
                              .forecast = json_incref(forecast),
                              .needs = json_array(),
                              .nodes = json_object(),
                              .codes = json_object(),
                              .provided = json_array(),
                              .references = 1};
    survey_note_result(s, sd_event_add_time_relative(r->service->loop, &s->timeout, CLOCK_MONOTONIC,
                                                     FILES_TIMEOUT_USEC, 0, on_survey_timeout, s));
    survey_add_resources(s);
    json_object_foreach(s->nodes, node, names) survey_ask(s, node, names);
    survey_unref(s);
}
