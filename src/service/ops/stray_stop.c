/* SPDX-License-Identifier: MIT */
#include "service/ops/stray_stop.h"

#include <errno.h>
#include <string.h>

#include "agent/unit_facts.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/log.h"
#include "base/quote.h"
#include "base/text.h"
#include "service/node/node_work.h"
#include "service/ops/stray_units.h"

/* A request waits for a stop only briefly. The service then follows it alone. */
#define PATIENCE_USEC 2000000
#define STOP_TIMEOUT_USEC (24 * 3600 * UINT64_C(1000000))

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

/* Returns whether the resource was Offline before the request, and has stayed so. */
static bool is_listed_for_stop(const struct resource *r, const void *context)
{
    const struct stray_stop *stop = context;
    for (size_t i = 0; i < stop->count; i++)
        if (strcmp(stop->resources[i].id, r->o.id) == 0)
            return stop->resources[i].sequence == r->o.state_sequence && !r->want_online &&
                   resource_may_stray_on(r, NULL);
    return false;
}

/* ---- a request ---- */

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
                stays
                    ? text_format("%s has not stopped on %s; 'systemctl status' there says why",
                                  stray_name_first_unit(stray), node)
                    : text_format("%s is still stopping on %s", stray_name_first_unit(stray), node);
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
        json_auto_t *names = stray_list_units_to_stop(stray);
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
            stray_find_resource(survey_model(s), id, json_object_get(stray, "sequence"));
        json_auto_t *own = stray_list_units_to_stop(stray);
        if (!r || r->want_online || is_mark_replaced(s, id))
            json_object_del(of_node, id);
        else if (!json_object_get(stray, "stays"))
            survey_note_result(s, json_array_extend(names, own));
    }
    remove_ended_marks(s);
    if (json_array_size(names) > 0 && !survey_error(s))
        survey_ask_about_units(s, node, question, names,
                               question == STOP_UNITS ? on_unit_stops_begun : on_unit_jobs_read);
}

static void warn_of_needed_stray(const struct stray_stop *stop, const json_t *stray)
{
    _cleanup_free_ char *text =
        text_format("%s keeps running, because %s requires it", stray_name_first_unit(stray),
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
            stray_find_resource(survey_model(s), id, json_object_get(stray, "sequence"));
        if (json_object_get(stray, "needed_by")) {
            warn_of_needed_stray(s->context, stray);
            json_object_del(of_node, id);
        } else if (r && !r->want_online) {
            log_info("stopping_stray_unit resource=%s node=%s unit=%s", log_quote(r->o.name),
                     log_quote(node), log_quote(stray_name_first_unit(stray)));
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
    return r->o.state == RESOURCE_OFFLINE && !r->want_online && resource_may_stray_on(r, NULL);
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
    survey_ask_for_chosen_strays(s, is_listed_for_stop, stop);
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
                stray_find_resource(survey_model(s), id, json_object_get(stray, "sequence"));
            if (r && !json_object_get(stray, "needed_by"))
                survey_note_result(
                    s,
                    effects_add(f->effects, (struct effect){.action = ACTION_STOP,
                                                            .resource = r->o.name,
                                                            .group = r->group->o.name,
                                                            .from = node,
                                                            .unit = stray_name_first_unit(stray)}));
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
    survey_ask_for_chosen_strays(s, is_listed_for_stop, stop);
    survey_unref(s);
}
