/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/process_end.h"
#include "base/text.h"
#include "incident/account.h"
#include "incident/archive.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* Asks the engine for the causes of incidents and of their setbacks, and takes its answers. */

/* Pacemaker passes on what agents say, and an agent may repeat its password. */
static void hide_group_secrets(const struct incidents *t, const struct incident *i, char *text)
{
    const struct group *g = i->is_outage ? NULL : model_group(t->model, i->object_id);
    for (size_t k = 0; g && k < g->resources.count; k++)
        hide_secrets(g->resources.items[k], text);
}

/* ---- the first cause ---- */

static struct incident_question ask_about(const struct incidents *t, const struct incident *i)
{
    const struct setback *s = i->id > 0 && i->setback.is_pending ? &i->setback : NULL;
    const char *node_id = i->is_outage ? i->object_id : s ? s->node_id : i->lost_node_id;
    const bool is_open_ended = !node_id && i->id == 0 && !i->report && i->has_room;
    const bool is_inherited = !node_id && i->id == 0 && i->transaction < t->resumed_in;
    return (struct incident_question){
        .number = i->question,
        .type = node_id ? OBJECT_NODE : OBJECT_GROUP,
        .id = node_id ? node_id : i->object_id,
        .report = node_id ? 0
                  : s     ? s->report
                          : i->report,
        .sound_ago_ms = is_open_ended ? tracker_offset(t, i) + i->room_ms : 0,
        .began_ago_ms = is_inherited ? tracker_offset(t, i) : 0,
        .is_setback = !node_id && (s || i->is_repeated),
        .is_failure = s ? s->resource_id != NULL : i->began_by_failure && i->id == 0};
}

/* An answer that comes at once can raise the next question about the same incident. */
bool incidents_next_question(struct incidents *t, uint64_t number, struct incident_question *ret)
{
    for (; t->next_to_ask < t->changed.count; t->next_to_ask++) {
        struct incident *i = t->changed.items[t->next_to_ask];
        if (!i->needs_cause || i->question)
            continue;
        i->question = number;
        i->asked_ms = t->clock.now_ms;
        *ret = ask_about(t, i);
        return true;
    }
    return false;
}

/* Returns the request that has led to the fact, or NULL. */
static const struct known_request *find_causing_request(const struct incidents *t,
                                                        const struct incident *i,
                                                        const struct cause_fact *f)
{
    const bool is_for_node = f->cause == CAUSE_STANDBY || f->cause == CAUSE_REBALANCE;
    const struct known_request *q = request_before(t, is_for_node ? f->node_id : i->object_id,
                                                   t->clock.now_ms - limit_time(f->decided_ago_ms));
    if (q && f->cause == CAUSE_RESOURCE_FAILED)
        return q->kind == COMMAND_FAIL_RESOURCE && q->began_ms >= i->began_ms - QUIET_MS / 4 ? q
                                                                                             : NULL;
    if (q && (q->kind == COMMAND_RESUME_NODE) != (f->cause == CAUSE_REBALANCE))
        return NULL;
    return f->is_own && (f->cause == CAUSE_REQUEST || is_for_node) ? q : NULL;
}

/* Returns the text of the resource's first failure, or NULL. A crash loop is described by its latest one instead. `r` is NULL for an
 * instance that Pacemaker has forgotten. */
static const char *find_failure_step(const struct incident *i, const struct resource *r)
{
    for (size_t k = 0; !i->is_repeated && k < i->step_count; k++)
        if (i->steps[k].kind == STEP_FAIL && i->steps[k].text &&
            (!r || is_same_text(i->steps[k].resource, r->o.name)))
            return i->steps[k].text;
    return NULL;
}

/* Returns a malloc'ed clause about the failure that is the cause, or NULL if out of memory. The recovery can fail too before the
 * engine answers. */
static char *describe_causing_failure(const struct incident *i, const struct resource *r)
{
    const char *text = find_failure_step(i, r);
    return text ? strdup(text) : steps_describe_failure(r);
}

/* The agent finds only that the process is gone. A crash loop is described by its latest loss. */
static bool has_lacked_memory(const struct incident *i, const struct resource *r)
{
    const char *loss = NULL;
    for (size_t k = 0; r && k < i->step_count && (i->is_repeated || !loss); k++)
        if (i->steps[k].kind == STEP_NOTICE && is_same_text(i->steps[k].resource, r->o.name))
            loss = i->steps[k].text;
    return loss && strstr(loss, PROCESS_END_NO_MEMORY_TEXT);
}

static void set_summary(struct incidents *t, struct incident *i, const struct cause_fact *f,
                        const struct known_request *q)
{
    const struct resource *r = i->resource_id ? model_resource(t->model, i->resource_id) : NULL;
    /* A fencing erases the failure with the node's history. */
    const bool is_failure_known = i->resource_id && ((r && r->failure) || find_failure_step(i, r));
    _cleanup_free_ char *failure = is_failure_known ? describe_causing_failure(i, r) : NULL;
    const bool adds_memory =
        failure && has_lacked_memory(i, r) && !strstr(failure, PROCESS_END_NO_MEMORY_TEXT);
    _cleanup_free_ char *summary =
        text_format("%s%s%s",
                    failure                ? failure
                    : q                    ? q->summary
                    : has_text(f->summary) ? f->summary
                                           : "the cause is unknown",
                    adds_memory ? PROCESS_END_NO_MEMORY_TEXT : "", f->addition ? f->addition : "");
    tracker_check(t, summary && (failure || !is_failure_known) ? 0 : -ENOMEM);
    tracker_set_string(t, &i->summary, summary);
    tracker_set_string(t, &i->advice, f->advice);
    hide_group_secrets(t, i, i->summary);
    hide_group_secrets(t, i, i->advice);
    if (r)
        i->failure_ns = r->failure_time_ns;
}

static void take_times(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    bounds_take_beginning(t, i, f);
    if (f->ended_ago_ms > 0 && !incident_is_open(i) && !i->setback.is_pending)
        steps_end_earlier(i, MAX(tracker_offset(t, i) - limit_time(f->ended_ago_ms), 0));
    /* The estimate of when a resource failed is of no use if its loss was seen. */
    const bool has_seen_loss = i->resource_id && steps_last_end(i, STEP_NOTICE) >= 0;
    for (const struct step_fact *s = f->steps; s && s < f->steps + f->step_count; s++) {
        if (has_seen_loss && s->is_estimated)
            continue;
        steps_add(t, i,
                  (struct incident_step){.kind = s->kind,
                                         .offset_ms = tracker_offset(t, i) - limit_time(s->ago_ms),
                                         .duration_ms = limit_time(s->duration_ms),
                                         .node = (char *)s->node,
                                         .is_estimated = s->is_estimated},
                  "%s", s->text);
    }
    for (size_t k = 0; f->step_count > 0 && k < i->step_count; k++)
        hide_group_secrets(t, i, i->steps[k].text);
}

/* Returns whether `other`, the latest incident of the group on which i depends, is the one that has caused i. Either may have
 * begun first, because dependents stop before what they depend on. */
static bool has_caused(const struct incident *other, const struct incident *i)
{
    const bool overlaps =
        (incident_is_open(other) || other->began_ms + other->duration_ms >= i->began_ms) &&
        (incident_is_open(i) || i->began_ms + i->duration_ms >= other->began_ms);
    if (!is_same_text(i->other_group_id, other->object_id) || i->caused_by || other->id == 0)
        return false;
    return is_same_text(i->key, other->key) ||
           (overlaps && other->began_ms - i->began_ms < QUIET_MS);
}

static void link_to_cause(struct incidents *t, struct incident *i, const struct incident *other)
{
    i->caused_by = other->id;
    i->cause_id = other->cause_id;
    i->is_planned = other->is_planned;
    i->is_row_outdated = true;
    tracker_set_string(t, &i->by, other->by);
    tracker_set_string(t, &i->reason, other->reason);
    tracker_touch(t, i);
}

/* One cause can affect all groups, so the search begins with the incident that was explained last. */
static void link_by_key(struct incidents *t, struct incident *i)
{
    const struct incident *last = t->last_explained ? map_get(t->latest, t->last_explained) : NULL;
    if (last && last != i && last->id > 0 && is_same_text(i->key, last->key)) {
        i->cause_id = last->cause_id;
        return;
    }
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        const struct incident *other = e->value;
        if (other->id > 0 && !other->is_outage && is_same_text(i->key, other->key))
            i->cause_id = MIN(i->cause_id, other->cause_id);
    }
}

static void link_related(struct incidents *t, struct incident *i)
{
    const struct incident *other = i->other_group_id ? map_get(t->latest, i->other_group_id) : NULL;
    if (other && other != i && has_caused(other, i))
        link_to_cause(t, i, other);
    else if (i->key)
        link_by_key(t, i);
    tracker_set_string(t, &t->last_explained, i->object_id);
    /* Only Pacemaker stops a group because of another one. */
    if (!tracker_is_mirror(t))
        return;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        if (e->value != i && has_caused(i, e->value))
            link_to_cause(t, e->value, i);
}

static void take_first_cause(struct incidents *t, struct incident *i, const struct cause_fact *fact)
{
    struct cause_fact doubted = *fact, *f = &doubted;
    _cleanup_free_ _unused_ char *summary = pause_doubt_cause(t, i, f);
    const struct known_request *q = find_causing_request(t, i, f);
    i->id = i->cause_id = ledger_next_id(t->ledger, i->is_outage);
    archive_make_room(t->model, i->is_outage, i->id);
    i->cause = f->cause;
    i->is_planned = f->is_planned;
    i->may_restart = f->may_restart;
    tracker_set_string(t, &i->by, q ? q->user : f->by);
    tracker_set_string(t, &i->reason, q ? q->reason : NULL);
    tracker_set_string(t, &i->key, f->key);
    if (f->cause == CAUSE_RESOURCE_FAILED)
        tracker_set_string(t, &i->resource_id, f->resource_id);
    if (f->cause == CAUSE_DEPENDENCY)
        tracker_set_string(t, &i->other_group_id, f->group_id);
    set_summary(t, i, f, q);
    if (f->has_gap)
        steps_add_first_gap(t, i);
    take_times(t, i, f);
    free(TAKE_PTR(i->lost_node_id));
    if (!i->is_outage && (f->cause == CAUSE_FENCED || f->cause == CAUSE_NODE_LOST))
        fencing_take_earlier(t, i, f->node_id);
    if (q && f->cause != CAUSE_RESOURCE_FAILED)
        steps_add(t, i, (struct incident_step){.kind = STEP_REQUEST}, "%s", q->summary);
    steps_trim(i);
    if (!i->is_outage)
        link_related(t, i);
    else if (!i->is_planned && witness_ask(t, i->name))
        tracker_set_string(t, &i->account, ACCOUNT_AWAITED);
}

/* ---- the cause of a setback ---- */

static bool is_trouble(const struct incident *i, const struct cause_fact *f)
{
    return i->setback.resource_id || f->cause == CAUSE_RESOURCE_FAILED ||
           f->cause == CAUSE_NODE_LOST || f->cause == CAUSE_FENCED ||
           f->cause == CAUSE_QUORUM_LOST || (f->cause == CAUSE_STANDBY && !f->is_planned);
}

/* Returns whether the setback can be a new incident even if the present one is unplanned. */
static bool is_apart_from_incident(const struct setback *s)
{
    return s->takes_down || s->outcome != OUTCOME_ONGOING;
}

/* Returns whether the start that has ended the incident was under way when the node was lost. */
static bool has_outrun_loss(const struct incidents *t, const struct incident *i,
                            const struct cause_fact *f)
{
    const struct incident_step *start = steps_last_start(i);
    return i->setback.node_id && !is_apart_from_incident(&i->setback) &&
           incident_has_recovered(i) && start &&
           start->offset_ms < tracker_offset(t, i) - limit_time(f->began_ago_ms) + REPORT_MS &&
           i->duration_ms < i->setback.offset_ms;
}

static bool is_new_incident(const struct incident *i, const struct cause_fact *f)
{
    if (i->is_planned && is_trouble(i, f))
        return true;
    const bool is_same_cause = is_same_text(f->key, i->key) ||
                               is_same_text(f->resource_id, i->resource_id) ||
                               (i->setback.node_id && !is_trouble(i, f)) ||
                               (f->cause == CAUSE_UNKNOWN && i->setback.offset_ms < ELECTION_MS);
    return is_apart_from_incident(&i->setback) && !is_same_cause;
}

static void supersede(struct incidents *t, struct incident *i, const struct cause_fact *f);

static bool is_waiting_for(const struct incident *i, const struct incident *cause,
                           const struct cause_fact *f)
{
    for (size_t k = 0; i->is_down && k < json_array_size(f->dependents); k++)
        if (is_same_text(json_string_value(json_array_get(f->dependents, k)), i->object_id))
            return true;
    return i->caused_by == cause->supersedes;
}

/* The groups that were stopped for planned work on this one, or with it, now wait for what has gone wrong. */
static void supersede_dependents(struct incidents *t, const struct incident *cause,
                                 const struct cause_fact *f)
{
    _cleanup_free_ char *summary =
        text_format("depends on %s: %s", cause->name, cause->summary ? cause->summary : "");
    tracker_check(t, summary ? 0 : -ENOMEM);
    for (struct map_entry *e = map_first(t->latest); e && summary; e = map_next(t->latest, e)) {
        struct incident *i = e->value;
        if (!incident_is_open(i) || !i->is_planned || !is_waiting_for(i, cause, f))
            continue;
        outcome_update(t, i);
        setback_mark(t, i);
        i->needs_cause = false;
        supersede(t, i,
                  &(struct cause_fact){.cause = CAUSE_DEPENDENCY,
                                       .summary = summary,
                                       .key = cause->key,
                                       .group_id = cause->object_id,
                                       .began_ago_ms = tracker_offset(t, cause)});
    }
}

static void supersede(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    i->is_unnoticed = i->is_unnoticed && i->setback.takes_down;
    struct incident *earlier = setback_split(t, i);
    if (!earlier)
        return;
    take_first_cause(t, i, f);
    steps_hand_over(t, earlier, i);
    steps_end_earlier(earlier, i->began_ms - earlier->began_ms);
    if (earlier->outcome == OUTCOME_SUPERSEDED && !i->resource_id)
        bounds_take_lost_node(earlier);
    if (i->supersedes && earlier->is_planned && !i->is_planned)
        supersede_dependents(t, i, f);
}

static void take_further_cause(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    _cleanup_free_ char *failed = i->setback.resource_id ? strdup(i->setback.resource_id) : NULL;
    /* A failure that was seen is the cause, whatever the engine knows. */
    const struct cause_fact failure = {
        .cause = CAUSE_RESOURCE_FAILED, .resource_id = failed, .unnoticed_ms = f->unnoticed_ms};
    if (failed && f->cause != CAUSE_RESOURCE_FAILED)
        f = &failure;
    if (i->setback.node_id && i->setback.takes_down && !is_trouble(i, f)) {
        free(TAKE_PTR(i->setback.node_id));
        i->needs_cause = true;
        i->question = 0;
        return;
    }
    if (i->setback.is_pending && is_new_incident(i, f) && !has_outrun_loss(t, i, f)) {
        supersede(t, i, f);
        return;
    }
    bounds_take_setback(t, i, f);
    setback_clear(i);
    if (f->cause == CAUSE_RESOURCE_FAILED && is_same_text(f->resource_id, i->resource_id))
        set_summary(t, i, f, NULL); /* this failure may be the one that reaches a limit */
}

/* Returns the resource whose failure is the first thing that was seen, or NULL. */
static const struct resource *find_first_failure(const struct incidents *t,
                                                 const struct incident *i)
{
    const struct incident_step *s = i->steps;
    while (s && s < i->steps + i->step_count && (s->kind == STEP_NOTICE || s->kind == STEP_GAP))
        s++;
    return s && s < i->steps + i->step_count && s->kind == STEP_FAIL && s->resource
               ? model_resource(t->model, s->resource)
               : NULL;
}

void cause_take(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const struct resource *failed =
        i->id == 0 && f->cause == CAUSE_UNKNOWN ? find_first_failure(t, i) : NULL;
    const struct cause_fact failure = {.cause = CAUSE_RESOURCE_FAILED,
                                       .resource_id = failed ? failed->o.id : NULL,
                                       .has_gap = f->has_gap,
                                       .unnoticed_ms = f->unnoticed_ms};
    f = failed ? &failure : f;
    i->needs_cause = false;
    tracker_touch(t, i);
    if (i->id > 0) {
        take_further_cause(t, i, f);
        return;
    }
    if (!f->is_planned && !is_apart_from_incident(&i->setback))
        setback_clear(i);
    take_first_cause(t, i, f);
    i->needs_cause = i->setback.is_pending;
    i->question = i->needs_cause ? 0 : i->question;
}

void incidents_explain(struct incidents *t, uint64_t question, const struct cause_fact *fact)
{
    /* An engine that knows the cause at once answers for the incident that was asked last. */
    struct incident *i =
        t->next_to_ask < t->changed.count ? t->changed.items[t->next_to_ask] : NULL;
    for (struct map_entry *e = map_first(t->latest); e && !(i && i->question == question);
         e = map_next(t->latest, e))
        i = e->value;
    if (!i || i->question != question || !i->needs_cause)
        return;
    struct cause_fact completed = *fact;
    _cleanup_free_ _unused_ char *summary = departures_complete_cause(t, i, &completed);
    _cleanup_free_ _unused_ char *corrected = kills_correct_cause(t, &completed);
    cause_take(t, i, &completed);
    witness_explain_gap_incident(t, i);
}
