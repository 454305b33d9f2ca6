/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/text.h"
#include "incident/archive.h"
#include "incident/internal.h"

/* Takes the engine's facts: the causes of incidents, and fencings. */

#define LONGEST_AGO_MS (INT64_C(366) * 24 * 3600 * 1000)

static bool has_text(const char *s)
{
    return s && *s;
}

static bool is_same_text(const char *a, const char *b)
{
    return a && b && strcmp(a, b) == 0;
}

static int64_t limit_time(int64_t ms)
{
    return MIN(MAX(ms, 0), LONGEST_AGO_MS);
}

/* Pacemaker passes on what agents say, and an agent may repeat its password. */
static void hide_group_secrets(const struct incidents *t, const struct incident *i, char *text)
{
    const struct group *g = i->is_outage ? NULL : model_group(t->model, i->object_id);
    for (size_t k = 0; g && k < g->resources.count; k++)
        hide_secrets(g->resources.items[k], text);
}

/* ---- causes ---- */

bool incidents_next_question(struct incidents *t, uint64_t number, struct incident_question *ret)
{
    while (t->next_to_ask < t->changed.count) {
        struct incident *i = t->changed.items[t->next_to_ask++];
        if (!i->needs_cause || i->question)
            continue;
        i->question = number;
        i->asked_ms = t->clock.now_ms;
        *ret = (struct incident_question){.number = i->question,
                                          .type = i->is_outage ? OBJECT_NODE : OBJECT_GROUP,
                                          .id = i->object_id};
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

/* Returns a malloc'ed clause about the failure that is the cause, or NULL if out of memory. The recovery can fail too before the
 * engine answers. A crash loop is described by its latest failure. */
static char *describe_causing_failure(const struct incident *i, const struct resource *r)
{
    for (size_t k = 0; !i->is_repeated && k < i->step_count; k++)
        if (i->steps[k].kind == STEP_FAIL && i->steps[k].text &&
            is_same_text(i->steps[k].resource, r->o.name))
            return strdup(i->steps[k].text);
    return steps_describe_failure(r);
}

static void set_summary(struct incidents *t, struct incident *i, const struct cause_fact *f,
                        const struct known_request *q)
{
    const struct resource *r = i->resource_id ? model_resource(t->model, i->resource_id) : NULL;
    _cleanup_free_ char *failure = r && r->failure ? describe_causing_failure(i, r) : NULL;
    _cleanup_free_ char *summary = text_format("%s%s",
                                               failure                ? failure
                                               : q                    ? q->summary
                                               : has_text(f->summary) ? f->summary
                                                                      : "the cause is unknown",
                                               f->addition ? f->addition : "");
    tracker_check(t, summary && (failure || !r || !r->failure) ? 0 : -ENOMEM);
    tracker_set_string(t, &i->summary, summary);
    tracker_set_string(t, &i->advice, f->advice);
    hide_group_secrets(t, i, i->summary);
    hide_group_secrets(t, i, i->advice);
    if (r)
        i->failure_ns = r->failure_time_ns;
}

static void take_times(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const int64_t now_ms = t->clock.now_ms;
    if (f->began_ago_ms > 0)
        steps_begin_earlier(i, now_ms - limit_time(f->began_ago_ms));
    if (f->ended_ago_ms > 0 && !incident_is_open(i))
        steps_end_earlier(i, MAX(tracker_offset(t, i) - limit_time(f->ended_ago_ms), 0), true);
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

/* A fencing on request can be over before the groups of its node are seen to be down. */
static void take_earlier_fencings(struct incidents *t, struct incident *i, const char *node_id)
{
    const struct incident *outage = node_id ? map_get(t->latest, node_id) : NULL;
    if (!outage || !is_same_text(outage->name, i->from) || steps_last_end(i, STEP_FENCE) >= 0)
        return;
    for (size_t k = 0; k < outage->step_count; k++) {
        struct incident_step step = outage->steps[k];
        step.offset_ms += outage->began_ms - i->began_ms;
        if (step.kind == STEP_FENCE && step.text &&
            (incident_is_open(i) || step.offset_ms <= i->duration_ms))
            steps_add(t, i, step, "%s", step.text);
    }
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

/* One cause can hit all groups, so the search begins with the incident that was explained last. */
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
    if (!model_cluster(t->model)->is_mirror)
        return;
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e))
        if (e->value != i && has_caused(i, e->value))
            link_to_cause(t, e->value, i);
}

static void take_first_cause(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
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
    if (!i->is_outage && (f->cause == CAUSE_FENCED || f->cause == CAUSE_NODE_LOST))
        take_earlier_fencings(t, i, f->node_id);
    if (q && f->cause != CAUSE_RESOURCE_FAILED)
        steps_add(t, i, (struct incident_step){.kind = STEP_REQUEST}, "%s", q->summary);
    steps_trim(i);
    if (!i->is_outage)
        link_related(t, i);
}

void cause_take(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    i->needs_cause = false;
    tracker_touch(t, i);
    if (i->id == 0)
        take_first_cause(t, i, f);
    else if (f->cause == CAUSE_RESOURCE_FAILED && is_same_text(f->resource_id, i->resource_id))
        set_summary(t, i, f, NULL); /* this failure may be the one that reaches a limit */
}

void incidents_explain(struct incidents *t, uint64_t question, const struct cause_fact *fact)
{
    /* An engine that knows the cause at once answers for the incident that was asked last. */
    struct incident *i = t->next_to_ask > 0 ? t->changed.items[t->next_to_ask - 1] : NULL;
    for (struct map_entry *e = map_first(t->latest); e && !(i && i->question == question);
         e = map_next(t->latest, e))
        i = e->value;
    if (i && i->question == question && i->needs_cause)
        cause_take(t, i, fact);
}

/* ---- fencings ---- */

static void record_fencing_event(struct incidents *t, const struct node *n,
                                 const struct fencing_fact *f, const char *sentence)
{
    const char *const values[][2] = {{"action", f->action},     {"reason", f->reason},
                                     {"executor", f->executor}, {"origin", f->origin},
                                     {"client", f->client},     {"error", f->error}};
    _cleanup_(property_table_fini) struct property_table properties = {0};
    for (size_t k = 0; k < ARRAY_SIZE(values); k++)
        if (has_text(values[k][1]))
            tracker_check(t, property_set_text(&properties, values[k][0], values[k][1]));
    model_record_event(
        t->model,
        &(struct change){.kind = f->has_succeeded ? CHANGE_NODE_FENCED : CHANGE_NODE_FENCING_FAILED,
                         .object_id = n->o.id,
                         .node_id = n->o.id,
                         .name = n->o.name,
                         .detail = sentence},
        &properties);
}

static char *describe_fencing_fact(const struct fencing_fact *f)
{
    const char *why = f->has_succeeded ? f->reason : f->error;
    const bool has_executor = f->has_succeeded && has_text(f->executor);
    return text_format("%s %s%s%s%s%s", f->node,
                       f->has_succeeded ? "was fenced" : "could not be fenced",
                       has_executor ? " by " : "", has_executor ? f->executor : "",
                       has_text(why) ? ": " : "", has_text(why) ? why : "");
}

void incidents_record_fencing(struct incidents *t, const struct fencing_fact *f)
{
    const struct node *n = model_node(t->model, f->node);
    if (!n || !t->resumed_in || !ledger_add_fencing(t, f->id))
        return;
    _cleanup_free_ char *sentence = describe_fencing_fact(f);
    if (!sentence) {
        model_fail(t->model);
        return;
    }
    record_fencing_event(t, n, f, sentence);
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        struct incident *i = e->value;
        const int64_t duration_ms = limit_time(f->duration_ms);
        const int64_t offset_ms = tracker_offset(t, i) - limit_time(f->ago_ms) - duration_ms;
        /* The report may come after the incident's end. Its beginning is not certain until the cause is known. */
        if ((!incident_is_open(i) && offset_ms > i->duration_ms) ||
            (i->id > 0 && offset_ms + duration_ms < 0) ||
            !is_same_text(i->is_outage ? i->name : i->from, n->o.name))
            continue;
        steps_add(t, i,
                  (struct incident_step){.kind = STEP_FENCE,
                                         .offset_ms = offset_ms,
                                         .duration_ms = duration_ms,
                                         .node = n->o.name},
                  "%s", sentence);
        if (i->id > 0)
            steps_trim(i);
    }
}
