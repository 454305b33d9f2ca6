/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "agent/unit_facts.h"
#include "base/quote.h"
#include "base/text.h"
#include "model/json_text.h"
#include "service/node/node_work.h"
#include "service/ops/disk_claims.h"

#define UNIT_CLASS "systemd:"

/* Returns the malloc'ed name of the resource's unit, or NULL. */
static char *find_unit_of_resource(struct survey *s, const struct resource *r)
{
    _cleanup_(definition_fini) struct definition d = {0};
    if (strncmp(r->resource_type->agent, UNIT_CLASS, strlen(UNIT_CLASS)) != 0)
        return NULL;
    survey_note_result(
        s, disk_read_parameters(survey_model(s), r, r->may_run ? &r->started_with : NULL, &d));
    const char *name = r->resource_type->agent + strlen(UNIT_CLASS);
    if (!*name)
        name = parameters_find(&d.parameters, "unit");
    char *unit = name ? systemd_unit_name(name) : NULL;
    if (name && !unit)
        s->lacks_memory = true;
    return unit;
}

static bool is_resource_up_on(const struct resource *r, const struct node *n)
{
    return r->o.state != RESOURCE_OFFLINE && resource_node(r) == n;
}

/* Returns an object from each unit to the id of its resource. Of several resources, such as the
 * instances of a clone, the one on this node counts. */
static json_t *index_unit_resources(struct survey *s, const struct node *n)
{
    const struct map *resources = model_objects(survey_model(s), OBJECT_RESOURCE);
    json_t *index = json_object();
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        _cleanup_free_ char *unit = resource_may_run_on(r, n) ? find_unit_of_resource(s, r) : NULL;
        if (unit && (!json_object_get(index, unit) || is_resource_up_on(r, n)))
            survey_note_result(s, json_object_set_new(index, unit, json_string(r->o.id)));
    }
    return index;
}

/* This is what one node has said about the unit of one resource. */
struct unit_report {
    struct survey *survey;
    const struct node *node;
    const struct resource *resource;
    const char *unit;
    const json_t *units; /* the result of the walk */
};

static void add_unit_note(const struct unit_report *u, const char *kind, const char *text,
                          const char *remedy)
{
    json_t *note = json_pack("{s:s, s:s, s:s, s:n, s:s?, s:s?}", "kind", kind, "node",
                             u->node->o.name, "text", text, "time", "remedy", remedy, "group",
                             u->resource ? u->resource->group->o.name : NULL);
    survey_note_result(u->survey,
                       json_array_append_new(json_object_get(u->survey->forecast, "notes"), note));
}

static void note_hidden_crash(const struct unit_report *u)
{
    const struct resource *r = u->resource;
    if (!is_resource_up_on(r, u->node) || !units_hide_crash(u->units))
        return;
    const char *part = units_find_only_part(u->units);
    _cleanup_free_ char *reason = units_explain_hidden_crash(u->units), *remedy = NULL;
    _cleanup_free_ char *text = reason ? text_format("%s is %s", r->o.name, reason) : NULL;
    if (part && text_equal(r->resource_type->o.name, "Generic Service"))
        remedy = text_format("clusport resource set %s ServiceName=%s",
                             shell_escaped(*r->o.name == '-' ? r->o.id : r->o.name),
                             shell_escaped(part));
    add_unit_note(u, "unit-unmonitored", text, remedy);
}

static void note_stray_unit(const struct unit_report *u)
{
    const struct resource *r = u->resource;
    const char *state = unit_text(json_array_get(u->units, 0), "ActiveState");
    if (r->o.state != RESOURCE_OFFLINE || strcmp(state, "active") != 0)
        return;
    _cleanup_free_ char *text = text_format("%s is Offline, but %s is active", r->o.name, u->unit);
    _cleanup_free_ char *remedy = text_format("systemctl stop %s", shell_escaped(u->unit));
    add_unit_note(u, "unit-active", text, remedy);
}

/* "enabled-runtime" does not count: generators say that of a part which its unit pulls in. */
static void note_enabled_unit(const struct unit_report *u, const json_t *starter)
{
    const char *name = unit_text(starter, "name"), *resource = u->resource->o.name;
    if (strcmp(unit_text(starter, "UnitFileState"), "enabled") != 0)
        return;
    _cleanup_free_ char *remedy = text_format("systemctl disable %s", shell_escaped(name));
    _cleanup_free_ char *text =
        text_format("%s is enabled, so systemd can start %s without the cluster", name, resource);
    add_unit_note(u, "unit-enabled", text, remedy);
}

/* Returns whether a unit of the walk is the first one, or triggers, wants or requires it. */
static bool starts_first_unit(const json_t *units, size_t at)
{
    const json_t *unit = json_array_get(units, at);
    const json_t *triggers = json_object_get(json_array_get(units, 0), "TriggeredBy");
    for (size_t i = 0; i < json_array_size(triggers); i++) /* a socket may be a part too */
        if (json_equal(json_array_get(triggers, i), json_object_get(unit, "name")))
            return true;
    return at == 0 || unit_is_aside(unit);
}

static void note_unit_report(const struct unit_report *u)
{
    note_hidden_crash(u);
    note_stray_unit(u);
    for (size_t i = 0; i < json_array_size(u->units); i++)
        if (starts_first_unit(u->units, i))
            note_enabled_unit(u, json_array_get(u->units, i));
}

static void on_units_described(struct survey *s, const struct survey_answer *a)
{
    struct unit_report u = {.survey = s};
    u.node = survey_error(s) ? NULL : model_node(survey_model(s), a->node);
    /* The check says elsewhere that a node lacks the service, and an older one has no answer. */
    if (!u.node || a->code == ERR_INVALID_FUNCTION || a->code == ERR_HOST_NODE_NOT_AVAILABLE)
        return;
    if (a->code) {
        add_unit_note(&u, "units-unchecked", "its units were not checked: systemd gave no answer",
                      NULL);
        return;
    }
    json_auto_t *answer = NULL, *index = index_unit_resources(s, u.node);
    const json_t *id;
    if (json_text_parse(a->data, a->size, NULL, &answer) == -ENOMEM)
        s->lacks_memory = true;
    json_object_foreach (index, u.unit, id) {
        u.resource = model_resource(survey_model(s), json_string_value(id));
        u.units = json_object_get(answer, u.unit);
        if (u.units)
            note_unit_report(&u);
    }
}

static void ask_node_for_units(struct survey *s, const struct node *n)
{
    json_auto_t *index = index_unit_resources(s, n), *names = json_array();
    _cleanup_(buffer_fini) struct buffer text = {0};
    for (void *at = json_object_iter(index); at; at = json_object_iter_next(index, at))
        survey_note_result(s, json_array_append_new(names, json_string(json_object_iter_key(at))));
    if (json_array_size(names) == 0)
        return;
    if (json_text_append(names, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    else
        survey_ask(s, n->o.name, DESCRIBE_UNITS, (const char *)text.data, on_units_described);
}

void survey_ask_for_units(struct survey *s)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    if (!json_object_get(s->forecast, "notes"))
        return;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n) && n->o.state != NODE_DOWN)
            ask_node_for_units(s, n);
    }
}
