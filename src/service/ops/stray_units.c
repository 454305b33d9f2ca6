/* SPDX-License-Identifier: MIT */
#include "service/ops/stray_units.h"

#include <errno.h>
#include <string.h>

#include "agent/unit_facts.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/quote.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/unit_note.h"
#include "service/node/node_work.h"

/* ---- finding them ---- */

bool resource_may_stray_on(const struct resource *r, const struct node *n)
{
    if (!resource_is_unit(r) || resource_is_left_to_administrator(r))
        return false;
    return r->o.state == RESOURCE_OFFLINE ||
           (r->o.state == RESOURCE_ONLINE && resource_node(r) != n);
}

bool has_offline_unit(const struct model *m)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (resource_is_unit(r) && r->o.state == RESOURCE_OFFLINE)
            return true;
    }
    return false;
}

const struct resource *stray_find_resource(const struct model *m, const char *id,
                                           const json_t *sequence)
{
    const struct resource *r = model_resource(m, id);
    return r && sequence && json_integer_value(sequence) == r->o.state_sequence ? r : NULL;
}

static bool is_part_of_running_resource(const struct model *m, const struct node *n,
                                        const json_t *index, const json_t *unit)
{
    const json_t *wholes = json_object_get(unit, "PartOf");
    for (size_t i = 0; i < json_array_size(wholes); i++) {
        const char *whole = json_string_value(json_array_get(wholes, i));
        const struct resource *r = model_resource(m, json_text_field(index, whole ? whole : ""));
        if (r && !resource_may_stray_on(r, n))
            return true;
    }
    return false;
}

static const json_t *find_known_stray(const struct survey *s, const char *node, const char *id)
{
    const json_t *stray =
        json_object_get(json_object_get(s->service->survey_cache.strays, node), id);
    return stray_find_resource(survey_model(s), id, json_object_get(stray, "sequence")) ? stray
                                                                                        : NULL;
}

static const char *find_unwalked_unit(const json_t *walk, const json_t *names)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        if (!units_find(walk, json_string_value(json_array_get(names, i))))
            return json_string_value(json_array_get(names, i));
    return NULL;
}

/* Returns the name of another unit that would stop with the first one, or NULL. The walk has the
 * states only of those that require the first one, so any that requires a part may be running. */
static const char *find_needing_unit(const json_t *walk)
{
    for (size_t i = 1; i < json_array_size(walk); i++) {
        const json_t *unit = json_array_get(walk, i);
        if (unit_is_down(unit) || units_have_trigger(walk, unit))
            continue;
        const char *name = unit_is_aside(unit)
                               ? json_text_field(unit, "name")
                               : find_unwalked_unit(walk, json_object_get(unit, "RequiredBy"));
        name = name ? name : find_unwalked_unit(walk, json_object_get(unit, "BoundBy"));
        if (name)
            return name;
    }
    return NULL;
}

/* Returns the name of a part of the first unit that runs for another resource, or NULL. */
static const char *find_wanted_part(const struct model *m, const struct node *n,
                                    const json_t *index, const json_t *walk)
{
    for (size_t i = 1; i < json_array_size(walk); i++) {
        const json_t *unit = json_array_get(walk, i);
        const char *name = json_text_field(unit, "name");
        const struct resource *r = model_resource(m, json_text_field(index, name));
        if (!unit_is_down(unit) && !unit_is_aside(unit) &&
            ((r && !resource_may_stray_on(r, n)) || is_part_of_running_resource(m, n, index, unit)))
            return name;
    }
    return NULL;
}

/* A unit that is another resource, or a part of one, runs because the cluster wants it to. */
static void add_stray_if_running(struct survey *s, const struct node *n, const struct resource *r,
                                 const json_t *index, const json_t *walk)
{
    json_auto_t *units = json_array(), *triggers = json_array();
    for (size_t i = 0; i < json_array_size(walk); i++) {
        const json_t *unit = json_array_get(walk, i);
        const char *name = json_text_field(unit, "name"), *kind = strrchr(name, '.');
        if (unit_is_down(unit) || (i > 0 && json_object_get(index, name)) ||
            is_part_of_running_resource(survey_model(s), n, index, unit))
            continue;
        if (units_have_trigger(walk, unit))
            survey_note_result(s, json_array_append_new(triggers, json_string(name)));
        else if (i == 0 || (!unit_is_aside(unit) && kind && strcmp(kind, ".service") == 0))
            survey_note_result(s, json_array_append_new(units, json_string(name)));
    }
    if (json_array_size(units) == 0)
        return;
    const json_t *known = find_known_stray(s, n->o.name, r->o.id);
    const char *needed_by = find_needing_unit(walk);
    if (!needed_by && !unit_is_down(json_array_get(walk, 0)))
        needed_by = find_wanted_part(survey_model(s), n, index, walk);
    char now[RFC3339_SIZE];
    rfc3339_format_ms(clock_now_ns(CLOCK_REALTIME), now);
    json_t *stray =
        json_pack("{s:I, s:s, s:O, s:O, s:s*}", "sequence", (json_int_t)r->o.state_sequence, "time",
                  known ? json_text_field(known, "time") : now, "units", units, "triggers",
                  triggers, "needed_by", needed_by);
    survey_note_result(s,
                       json_object_set_new(json_object_get(s->strays, n->o.name), r->o.id, stray));
}

/* A node without an answer gets no entry. */
static void on_unit_states_read(struct survey *s, const struct survey_answer *a)
{
    const struct node *n = survey_error(s) || a->code ? NULL : model_node(survey_model(s), a->node);
    if (!n)
        return;
    json_auto_t *answer = NULL, *index = survey_index_units(s, n);
    const char *unit;
    const json_t *value;
    if (json_text_parse(a->data, a->size, NULL, &answer) == -ENOMEM)
        s->lacks_memory = true;
    survey_note_result(s, json_object_set_new(s->strays, n->o.name, json_object()));
    json_object_foreach (index, unit, value) {
        const char *id = json_string_value(value);
        const struct resource *r =
            stray_find_resource(survey_model(s), id, json_object_get(s->sequences, id));
        if (r && resource_may_stray_on(r, n))
            add_stray_if_running(s, n, r, index, json_object_get(answer, unit));
    }
}

void survey_ask_about_units(struct survey *s, const char *node, uint32_t question,
                            const json_t *names, survey_answered *answered)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    if (json_text_append(names, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    else
        survey_ask(s, node, question, (const char *)text.data, answered);
}

static void ask_node_for_strays(struct survey *s, const struct node *n, stray_choice *is_chosen,
                                const void *context)
{
    json_auto_t *index = survey_index_units(s, n), *names = json_array();
    const char *unit;
    const json_t *id;
    json_object_foreach (index, unit, id) {
        const struct resource *r = model_resource(survey_model(s), json_string_value(id));
        if (is_chosen ? !is_chosen(r, context) : !resource_may_stray_on(r, n))
            continue;
        survey_note_result(s, json_array_append_new(names, json_string(unit)));
        survey_note_result(
            s, json_object_set_new(s->sequences, r->o.id, json_integer(r->o.state_sequence)));
    }
    if (json_array_size(names) > 0)
        survey_ask_about_units(s, n->o.name, READ_UNIT_STATES, names, on_unit_states_read);
}

void survey_ask_for_chosen_strays(struct survey *s, stray_choice *is_chosen, const void *context)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    s->strays = json_object();
    s->sequences = json_object();
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n) && n->o.state != NODE_DOWN)
            ask_node_for_strays(s, n, is_chosen, context);
    }
}

void survey_ask_for_strays(struct survey *s)
{
    survey_ask_for_chosen_strays(s, NULL, NULL);
}

/* Silence is no repair, so a node without an answer keeps its strays. */
void survey_report_strays(struct survey *s)
{
    json_t **known = &s->service->survey_cache.strays;
    if (survey_error(s) || !s->strays)
        return;
    if (*known)
        survey_note_result(s, json_object_update(*known, s->strays));
    else
        *known = json_incref(s->strays);
}

/* ---- reporting them ---- */

json_t *stray_list_units_to_stop(const json_t *stray)
{
    json_auto_t *names = json_copy(json_object_get(stray, "triggers"));
    return json_array_extend(names, json_object_get(stray, "units")) < 0 ? NULL
                                                                         : json_incref(names);
}

const char *stray_name_first_unit(const json_t *stray)
{
    return json_string_value(json_array_get(json_object_get(stray, "units"), 0));
}

static char *advise_on_stray(const struct resource *r, const struct node *n, const json_t *stray)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    if (json_object_get(stray, "needed_by"))
        return text_format("%s requires it, and would stop with it. Stop that first, or let the "
                           "cluster run both.",
                           json_text_field(stray, "needed_by"));
    if (r->o.state == RESOURCE_OFFLINE)
        return text_format("To stop it: clusport resource offline %s",
                           shell_escaped_name(r->o.name));
    json_auto_t *names = stray_list_units_to_stop(stray);
    buffer_printf(&text, "To stop it, run on %s: systemctl stop", n->o.name);
    for (size_t i = 0; i < json_array_size(names); i++)
        buffer_printf(&text, " %s", shell_escaped(json_string_value(json_array_get(names, i))));
    return buffer_append(&text, "", 1) < 0 ? NULL : strdup((const char *)text.data);
}

static json_t *make_stray_condition(const struct resource *r, const struct node *n,
                                    const json_t *stray)
{
    const struct node *owner = r->o.state == RESOURCE_ONLINE ? resource_node(r) : NULL;
    _cleanup_free_ char *remedy = advise_on_stray(r, n, stray);
    _cleanup_free_ char *text = text_format(
        "%s is %s%s, but %s runs without the cluster", r->o.name, owner ? "Online on " : "Offline",
        owner ? owner->o.name : "", stray_name_first_unit(stray));
    return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:s}", "kind", NOTE_KIND_UNIT_ACTIVE,
                     "subject", r->o.name, "group", r->group->o.name, "node", n->o.name, "text",
                     text, "time", json_text_field(stray, "time"), "remedy", remedy);
}

int stray_units_append_conditions(json_t *list, const struct service *s)
{
    const struct model *m = pipeline_model(s->pipeline);
    const char *node, *id;
    json_t *of_node;
    const json_t *stray;
    json_object_foreach (s->survey_cache.strays, node, of_node) {
        const struct node *n = model_node(m, node);
        json_object_foreach (of_node, id, stray) {
            const struct resource *r =
                stray_find_resource(m, id, json_object_get(stray, "sequence"));
            if (r && n && n->o.state != NODE_DOWN && resource_may_stray_on(r, n) &&
                json_array_append_new(list, make_stray_condition(r, n, stray)) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}
