/* SPDX-License-Identifier: MIT */
#include "service/ops/stray_units.h"

#include <errno.h>
#include <string.h>

#include "agent/unit_facts.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/log.h"
#include "base/quote.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/unit_note.h"
#include "service/node/node_work.h"

/* The strays are a JSON object {NODE: {RESOURCE: stray}}, by the node's name and the resource's id.
 * A stray has the "sequence" of the resource's state, the "time" when it was first found, and the
 * names of the running "units" and "triggers". It has "needed_by" if systemd would stop that other
 * unit along with them, and "stays" if its node could not stop it. */

#define PATIENCE_USEC 2000000                             /* a request waits this long for a stop */
#define STOP_TIMEOUT_USEC (24 * 3600 * UINT64_C(1000000)) /* the service follows a stop so long */

/* It is in the call's arena. */
struct stray_stop {
    struct request *request;
    stray_units_stopped *done;
    struct survey *survey; /* the survey that stops the units, while the request waits for it */
    sd_event_source *patience;
    size_t count;
    struct {
        const char *id;
        int64_t sequence;
    } resources[];
};

/* ---- finding them ---- */

/* A resource that is pending or has failed may be anywhere. */
static bool may_stray_on(const struct resource *r, const struct node *n)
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

/* Returns NULL after a change of state, which may have started or stopped the unit. */
static const struct resource *find_unchanged_resource(const struct model *m, const char *id,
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
        if (r && !may_stray_on(r, n))
            return true;
    }
    return false;
}

static const json_t *find_known_stray(const struct survey *s, const char *node, const char *id)
{
    const json_t *stray =
        json_object_get(json_object_get(s->service->survey_cache.strays, node), id);
    return find_unchanged_resource(survey_model(s), id, json_object_get(stray, "sequence")) ? stray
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
            ((r && !may_stray_on(r, n)) || is_part_of_running_resource(m, n, index, unit)))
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
            find_unchanged_resource(survey_model(s), id, json_object_get(s->sequences, id));
        if (r && may_stray_on(r, n))
            add_stray_if_running(s, n, r, index, json_object_get(answer, unit));
    }
}

static void ask_with_units(struct survey *s, const char *node, uint32_t question,
                           const json_t *names, survey_answered *answered)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    if (json_text_append(names, &text) < 0 || buffer_append(&text, "", 1) < 0)
        s->lacks_memory = true;
    else
        survey_ask(s, node, question, (const char *)text.data, answered);
}

/* Returns whether the resource was Offline before the request, and has stayed so. */
static bool is_listed_for_stop(const struct stray_stop *stop, const struct resource *r)
{
    for (size_t i = 0; i < stop->count; i++)
        if (strcmp(stop->resources[i].id, r->o.id) == 0)
            return stop->resources[i].sequence == r->o.state_sequence && !r->want_online &&
                   may_stray_on(r, NULL);
    return false;
}

/* With a stop, only its resources count. */
static void ask_node_for_strays(struct survey *s, const struct node *n,
                                const struct stray_stop *stop)
{
    json_auto_t *index = survey_index_units(s, n), *names = json_array();
    const char *unit;
    const json_t *id;
    json_object_foreach (index, unit, id) {
        const struct resource *r = model_resource(survey_model(s), json_string_value(id));
        if (stop ? !is_listed_for_stop(stop, r) : !may_stray_on(r, n))
            continue;
        survey_note_result(s, json_array_append_new(names, json_string(unit)));
        survey_note_result(
            s, json_object_set_new(s->sequences, r->o.id, json_integer(r->o.state_sequence)));
    }
    if (json_array_size(names) > 0)
        ask_with_units(s, n->o.name, READ_UNIT_STATES, names, on_unit_states_read);
}

static void ask_nodes_for_strays(struct survey *s, const struct stray_stop *stop)
{
    const struct map *nodes = model_objects(survey_model(s), OBJECT_NODE);
    s->strays = json_object();
    s->sequences = json_object();
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (survey_can_ask(n) && n->o.state != NODE_DOWN)
            ask_node_for_strays(s, n, stop);
    }
}

void survey_ask_for_strays(struct survey *s)
{
    ask_nodes_for_strays(s, NULL);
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

static json_t *list_units_to_stop(const json_t *stray)
{
    json_auto_t *names = json_copy(json_object_get(stray, "triggers"));
    return json_array_extend(names, json_object_get(stray, "units")) < 0 ? NULL
                                                                         : json_incref(names);
}

static const char *name_first_unit(const json_t *stray)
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
    json_auto_t *names = list_units_to_stop(stray);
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
    _cleanup_free_ char *text = text_format("%s is %s%s, but %s runs without the cluster",
                                            r->o.name, owner ? "Online on " : "Offline",
                                            owner ? owner->o.name : "", name_first_unit(stray));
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
                find_unchanged_resource(m, id, json_object_get(stray, "sequence"));
            if (r && n && n->o.state != NODE_DOWN && may_stray_on(r, n) &&
                json_array_append_new(list, make_stray_condition(r, n, stray)) < 0)
                return -ENOMEM;
        }
    }
    return 0;
}

/* ---- stopping them ---- */

/* Makes a wait for Offline outlast the stop. The survey remembers its marks in `sequences`. */
static void mark_stopping_stray(struct survey *s, const char *id, const char *text)
{
    json_t **all = &s->service->survey_cache.stopping;
    json_auto_t *mark = json_string(text);
    if (!*all)
        *all = json_object();
    if (json_object_set(s->sequences, id, mark) == 0)
        json_object_set(*all, id, mark);
}

/* Lets the request go on. A lack of memory only costs a warning or a mark. */
static void release_waiting_request(struct survey *s)
{
    struct stray_stop *stop = TAKE_PTR(s->context);
    const char *node, *id;
    json_t *of_node;
    const json_t *stray;
    if (!stop)
        return;
    stop->survey = NULL;
    stop->patience = sd_event_source_disable_unref(stop->patience);
    json_object_foreach (s->strays, node, of_node) {
        json_object_foreach (of_node, id, stray) {
            const bool stays = json_object_get(stray, "stays");
            _cleanup_free_ char *text =
                stays ? text_format("%s has not stopped on %s; 'systemctl status' there says why",
                                    name_first_unit(stray), node)
                      : text_format("%s is still stopping on %s", name_first_unit(stray), node);
            if (text && !stays)
                mark_stopping_stray(s, id, text);
            if (text)
                request_add_warning(stop->request, text);
        }
    }
    stop->done(stop->request);
}

static int on_stray_patience_ended(sd_event_source *, uint64_t, void *context)
{
    const struct stray_stop *stop = context;
    release_waiting_request(stop->survey);
    return 0;
}

/* A later stop of the same unit replaces the mark, and then follows the unit itself. */
static bool is_mark_replaced(const struct survey *s, const char *id)
{
    const json_t *mark = json_object_get(s->sequences, id);
    return mark && json_object_get(s->service->survey_cache.stopping, id) != mark;
}

static bool is_stopping_anywhere(const struct survey *s, const char *id)
{
    const char *node;
    const json_t *of_node;
    json_object_foreach (s->strays, node, of_node) {
        const json_t *stray = json_object_get(of_node, id);
        if (stray && !json_object_get(stray, "stays"))
            return true;
    }
    return false;
}

static void remove_ended_marks(struct survey *s)
{
    const char *id;
    const json_t *mark;
    json_object_foreach (s->sequences, id, mark)
        if (!is_mark_replaced(s, id) && !is_stopping_anywhere(s, id))
            json_object_del(s->service->survey_cache.stopping, id);
}

static void on_strays_stopped(struct survey *s)
{
    release_waiting_request(s);
    json_object_clear(s->strays);
    remove_ended_marks(s);
}

enum stop_state { STOP_IS_DONE, STOP_HAS_FAILED, STOP_IS_UNDER_WAY }; /* the highest one counts */

static enum stop_state find_stop_state(const json_t *answer, const json_t *names)
{
    enum stop_state state = STOP_IS_DONE;
    for (size_t i = 0; i < json_array_size(names); i++) {
        const char *name = json_string_value(json_array_get(names, i));
        const json_t *unit = json_array_get(json_object_get(answer, name), 0);
        if (!unit || json_integer_value(json_object_get(unit, "Job")) != 0)
            return STOP_IS_UNDER_WAY;
        if (!unit_is_down(unit))
            state = STOP_HAS_FAILED;
    }
    return state;
}

/* The survey keeps a node's strays until they have stopped. */
static void note_stopped_strays(struct survey *s, const struct survey_answer *a)
{
    json_t *known = json_object_get(s->service->survey_cache.strays, a->node);
    json_t *of_node = json_object_get(s->strays, a->node), *stray;
    json_auto_t *answer = NULL;
    const char *id;
    void *next;
    if (!a->code)
        survey_note_result(s, json_text_parse(a->data, a->size, NULL, &answer));
    json_object_foreach_safe (of_node, next, id, stray) {
        json_auto_t *names = list_units_to_stop(stray);
        const enum stop_state state =
            answer && names ? find_stop_state(answer, names) : STOP_HAS_FAILED;
        if (state == STOP_HAS_FAILED) {
            survey_note_result(s, json_object_set_new(stray, "stays", json_true()));
        } else if (state == STOP_IS_DONE) {
            json_object_del(known, id);
            json_object_del(of_node, id);
        }
    }
}

static void ask_node_about_strays(struct survey *s, const char *node, uint32_t question);

/* ERROR_IO_PENDING means that systemd is slow to answer. */
static void on_unit_jobs_read(struct survey *s, const struct survey_answer *a)
{
    if (a->code != ERR_IO_PENDING)
        note_stopped_strays(s, a);
    ask_node_about_strays(s, a->node, READ_UNIT_JOBS);
}

/* A unit gets one stop: after that, another unit may start it for a good reason. */
static void on_unit_stops_begun(struct survey *s, const struct survey_answer *a)
{
    if (a->code && a->code != ERR_IO_PENDING)
        note_stopped_strays(s, a);
    ask_node_about_strays(s, a->node, a->code == ERR_IO_PENDING ? STOP_UNITS : READ_UNIT_JOBS);
}

static void ask_node_about_strays(struct survey *s, const char *node, uint32_t question)
{
    json_auto_t *names = json_array();
    json_t *of_node = json_object_get(s->strays, node), *stray;
    const char *id;
    void *next;
    json_object_foreach_safe (of_node, next, id, stray) {
        const struct resource *r =
            find_unchanged_resource(survey_model(s), id, json_object_get(stray, "sequence"));
        json_auto_t *own = list_units_to_stop(stray);
        if (!r || r->want_online || is_mark_replaced(s, id))
            json_object_del(of_node, id);
        else if (!json_object_get(stray, "stays"))
            survey_note_result(s, json_array_extend(names, own));
    }
    remove_ended_marks(s);
    if (json_array_size(names) > 0 && !survey_error(s))
        ask_with_units(s, node, question, names,
                       question == STOP_UNITS ? on_unit_stops_begun : on_unit_jobs_read);
}

static void warn_of_needed_stray(const struct stray_stop *stop, const json_t *stray)
{
    _cleanup_free_ char *text =
        text_format("%s keeps running, because %s requires it", name_first_unit(stray),
                    json_text_field(stray, "needed_by"));
    if (text) /* the status has the same warning */
        request_add_warning(stop->request, text);
}

static void ask_node_to_stop_strays(struct survey *s, const char *node, json_t *of_node)
{
    const char *id;
    const json_t *stray;
    void *next;
    json_object_foreach_safe (of_node, next, id, stray) {
        const struct resource *r =
            find_unchanged_resource(survey_model(s), id, json_object_get(stray, "sequence"));
        if (json_object_get(stray, "needed_by")) {
            warn_of_needed_stray(s->context, stray);
            json_object_del(of_node, id);
        } else if (r && !r->want_online) {
            log_info("stopping_stray_unit resource=%s node=%s unit=%s", log_quote(r->o.name),
                     log_quote(node), log_quote(name_first_unit(stray)));
        }
    }
    ask_node_about_strays(s, node, STOP_UNITS);
}

static void on_strays_found(struct survey *found)
{
    struct stray_stop *stop = found->context;
    struct survey *s = survey_error(found) ? NULL
                                           : survey_begin(stop->request, STOP_TIMEOUT_USEC,
                                                          on_strays_stopped, stop);
    const char *node;
    json_t *of_node;
    if (!s) {
        stop->done(stop->request);
        return;
    }
    s->request = NULL; /* it may outlast the request, and would use up the client's quota */
    stop->survey = s;
    survey_note_result(s, sd_event_add_time_relative(s->service->loop, &stop->patience,
                                                     CLOCK_MONOTONIC, PATIENCE_USEC, 0,
                                                     on_stray_patience_ended, stop));
    s->sequences = json_object();
    s->strays = json_incref(found->strays);
    json_object_foreach (s->strays, node, of_node)
        ask_node_to_stop_strays(s, node, of_node);
    survey_unref(s);
}

/* A wanted resource may be about to start. */
static bool is_stopped_again(const struct resource *r)
{
    return r->o.state == RESOURCE_OFFLINE && !r->want_online && may_stray_on(r, NULL);
}

int stray_units_prepare_stop(struct request *r, const struct model_command *in,
                             struct stray_stop **ret)
{
    const struct model *m = request_model(r);
    void *named =
        in->kind == COMMAND_OFFLINE_RESOURCE ? (void *)model_resource(m, in->object_id) : NULL;
    const struct group *g =
        in->kind == COMMAND_OFFLINE_GROUP ? model_group(m, in->object_id) : NULL;
    const struct pointer_list *all =
        g ? &g->resources : &(struct pointer_list){.items = &named, .count = named != NULL};
    struct stray_stop *stop = *ret = NULL;
    if (r->service->options->is_replayed || !pipeline_knows_states(r->service->pipeline))
        return 0;
    for (size_t i = 0; i < all->count; i++) {
        const struct resource *each = all->items[i];
        if (!is_stopped_again(each))
            continue;
        if (!stop) {
            stop = request_alloc(r, sizeof(*stop) + all->count * sizeof(*stop->resources));
            if (!stop)
                return -ENOMEM;
            *stop = (struct stray_stop){.request = r};
        }
        stop->resources[stop->count].id = request_text(r, each->o.id);
        stop->resources[stop->count].sequence = each->o.state_sequence;
        if (!stop->resources[stop->count++].id)
            return -ENOMEM;
    }
    *ret = stop;
    return 0;
}

void stray_units_stop(struct stray_stop *stop, stray_units_stopped *done)
{
    struct survey *s = survey_begin(stop->request, SURVEY_TIMEOUT_USEC, on_strays_found, stop);
    if (!s) {
        done(stop->request);
        return;
    }
    stop->done = done;
    s->request = NULL; /* no quota may keep a client from stopping something */
    ask_nodes_for_strays(s, stop);
    survey_unref(s);
}

/* ---- a dry run ---- */

/* It is in the call's arena. */
struct stray_forecast {
    struct effects *effects;
    void (*done)(void *context, uint32_t code);
    void *context;
};

static void on_strays_foreseen_by_nodes(struct survey *s)
{
    const struct stray_forecast *f = s->context;
    const char *node, *id;
    json_t *of_node;
    const json_t *stray;
    json_object_foreach (survey_error(s) ? NULL : s->strays, node, of_node) {
        json_object_foreach (of_node, id, stray) {
            const struct resource *r =
                find_unchanged_resource(survey_model(s), id, json_object_get(stray, "sequence"));
            if (r && !json_object_get(stray, "needed_by"))
                survey_note_result(
                    s, effects_add(f->effects, (struct effect){.action = ACTION_STOP,
                                                               .resource = r->o.name,
                                                               .group = r->group->o.name,
                                                               .from = node,
                                                               .unit = name_first_unit(stray)}));
        }
    }
    f->done(f->context, survey_error(s));
}

void stray_units_foresee(struct request *r, const struct model_command *command,
                         struct effects *all, void (*done)(void *context, uint32_t code),
                         void *context)
{
    struct stray_stop *stop;
    const int e = stray_units_prepare_stop(r, command, &stop);
    if (e < 0 || !stop) {
        done(context, e < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS);
        return;
    }
    struct stray_forecast *f = request_alloc(r, sizeof(*f));
    struct survey *s =
        f ? survey_begin(r, SURVEY_TIMEOUT_USEC, on_strays_foreseen_by_nodes, f) : NULL;
    if (!s) {
        done(context, ERR_NOT_ENOUGH_MEMORY);
        return;
    }
    *f = (struct stray_forecast){.effects = all, .done = done, .context = context};
    s->request = NULL; /* as for the request */
    ask_nodes_for_strays(s, stop);
    survey_unref(s);
}
