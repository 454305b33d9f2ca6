/* SPDX-License-Identifier: MIT */

#include "incident/internal.h"

/* Turns the operations that Pacemaker has reported into steps. The operations cannot be inferred
 * from the states: a resource also goes offline when its node is fenced, and online when a crashed
 * controller returns. */

struct seen_operation {
    struct operation_fact fact; /* its strings are no longer valid */
    const struct node *node;    /* NULL if the node is not in the model */
    const struct resource *resource;
};

void incidents_add_operation(struct incidents *t, const struct operation_fact *f)
{
    const struct resource *r = model_resource(t->model, f->resource_id);
    if (!t->term.transaction || !past_is_followed(r) || (f->is_repeated && !tracker_is_resuming(t)))
        return;
    struct seen_operation *all = reallocarray(t->operations, t->operation_count + 1, sizeof(*all));
    if (!tracker_require(t, all))
        return;
    t->operations = all;
    all[t->operation_count++] = (struct seen_operation){*f, model_node(t->model, f->node_id), r};
}

static bool is_way_down(enum step_kind kind)
{
    return kind == STEP_STOP || kind == STEP_DEMOTE;
}

/* Returns whether the operation has taken down a resource that the journal had as online ever
 * since. */
static bool begins_belated_interruption(const struct incidents *t, const struct seen_operation *o)
{
    const struct resource_past *past = map_get(t->resources, o->resource->o.id);
    return belated_is_found(t, o->resource->o.id) &&
           (o->fact.kind == STEP_FAIL || is_way_down(o->fact.kind)) &&
           t->clock.now_ms - o->fact.ago_ms > tracker_time_of(t, past->online_ns);
}

/* Returns how many of this transaction's operations an earlier leader has already recorded. The id
 * of the last recorded operation marks the boundary. If that id is not in the list, the operations'
 * times decide. But a leader also commits while its engine hangs, so the boundary is never after
 * an interruption that it has missed. */
static size_t count_recorded(const struct incidents *t)
{
    const int64_t recorded_ago_ns =
        model_time(t->model) - t->last_change_ns - REPORT_MS * NS_PER_MS;
    size_t count = 0;
    for (size_t k = tracker_is_resuming(t) ? t->operation_count : 0; k > 0; k--) {
        const struct operation_fact *f = &t->operations[k - 1].fact;
        if (f->id == t->counters[LAST_OPERATION])
            return k;
        if (count == 0 && f->is_repeated && f->ago_ms * NS_PER_MS > recorded_ago_ns)
            count = k;
    }
    for (size_t k = 0; k < count; k++)
        if (begins_belated_interruption(t, &t->operations[k]))
            return k;
    return count;
}

/* Returns whether the operation has started a resource that seems to have been online throughout a
 * gap. */
static bool reveals_unseen_stop(struct incidents *t, const struct seen_operation *o,
                                const struct resource *r)
{
    return o->fact.kind == STEP_START && r->o.state == RESOURCE_ONLINE &&
           (r->o.state_ns < model_time(t->model) || belated_is_found(t, r->o.id)) &&
           (tracker_gap_ms(t) > 0 || unprobed_is_awaited(t, r->o.id));
}

void operation_look_ahead(struct incidents *t)
{
    for (size_t k = count_recorded(t); k < t->operation_count; k++) {
        const struct seen_operation *o = &t->operations[k];
        const struct resource *r = o->resource;
        struct resource_past *past = past_of_resource(t, r->o.id);
        if (!past)
            continue;
        if (o->fact.kind == STEP_FAIL)
            past->failed_in = t->transaction;
        else if (is_way_down(o->fact.kind))
            past->stopped_in = t->transaction;
        else if (past->stopped_in == t->transaction && r->o.state == RESOURCE_ONLINE)
            past->restarted_in = t->transaction;
    }
}

static void add_operation_step(struct incidents *t, const struct seen_operation *o,
                               const struct resource *r, struct resource_past *past)
{
    static const char *const words[] = {[STEP_START] = "started",
                                        [STEP_STOP] = "stopped",
                                        [STEP_PROMOTE] = "was promoted",
                                        [STEP_DEMOTE] = "was demoted"};
    const struct node *node = o->node ? o->node : resource_node(r);
    const int64_t began_ms = t->clock.now_ms - o->fact.ago_ms - o->fact.duration_ms;
    struct incident_step step = {.kind = o->fact.kind,
                                 .at_ms = began_ms,
                                 .duration_ms = o->fact.duration_ms,
                                 .is_migration = o->fact.is_migration,
                                 .is_estimated = o->fact.is_unanswered,
                                 .has_timed_out = o->fact.has_timed_out,
                                 .resource = r->o.name,
                                 .node = (char *)name_of_node(node)};
    /* If a node's clock was set back, a new failure is dated before the previous one. It must still
     * count as new. */
    if (step.kind == STEP_FAIL && !o->fact.is_repeated && r->failure_time_ns < past->failure_ns)
        past->failure_ns = 0;
    if (step.kind == STEP_FAIL && past_has_new_failure(r, past))
        past_add_failure(t, r, past, step);
    else if (step.kind == STEP_FAIL)
        past_add_ignored_failure(t, r, past, step);
    struct incident *i = tracker_latest(t, r->group->o.id);
    /* If the failed monitor was already hanging when the loss was seen, the trouble may have begun
     * before the loss. */
    if (step.kind == STEP_FAIL && i && i->sign.is_loss && step.duration_ms > REPORT_MS &&
        began_ms < t->clock.now_ms - i->sign.ago_ms + REPORT_MS)
        i->sign.is_loss = false;
    /* A restart that completes between two reports changes no state, so its operations must begin
     * the incident. */
    if (!incident_is_open(i) && (is_way_down(step.kind) ? past->restarted_in == t->transaction
                                                        : reveals_unseen_stop(t, o, r)))
        i = begin_group_incident(t, r->group, tracker_find_origin(t, r, node ? node->o.id : NULL));
    if (!incident_is_open(i) || step.kind >= ARRAY_SIZE(words) || !words[step.kind])
        return;
    /* The operation can be the first sign of the downtime. A primary, for example, is still shown
     * as online while it is being demoted. */
    if (step.kind == STEP_DEMOTE || ((step.kind == STEP_STOP || reveals_unseen_stop(t, o, r)) &&
                                     i->local.transaction == t->transaction))
        i->sign.ago_ms = MAX(i->sign.ago_ms, t->clock.now_ms - began_ms);
    if (!is_way_down(step.kind))
        i->local.started_in = past->started_in = t->transaction;
    /* A resource serves during most of a live migration, although its state is pending, so that
     * time is excluded from the minimum downtime. The exception is a group in which a member has
     * been stopped. */
    if (o->fact.is_migration && !steps_last(i, STEPS(STOP), NULL))
        spans_add(&i->note.spans, SPAN_UNSEEN, began_ms - LONGEST_AGO_MS,
                  t->clock.now_ms + REPORT_MS);
    steps_add(t, i, step, "%s %s", r->o.name,
              o->fact.is_migration ? "was migrated" : words[step.kind]);
}

void operation_add_steps(struct incidents *t)
{
    for (size_t k = count_recorded(t); k < t->operation_count; k++) {
        const struct seen_operation *o = &t->operations[k];
        struct resource_past *past = map_get(t->resources, o->resource->o.id);
        if (past)
            add_operation_step(t, o, o->resource, past);
        t->counters[LAST_OPERATION] = o->fact.id;
    }
    t->operation_count = 0;
}
