/* SPDX-License-Identifier: MIT */

#include "base/process_end.h"
#include "incident/account.h"
#include "incident/archive.h"
#include "incident/internal.h"

/* Asks the engine for the causes of incidents and of their setbacks, and takes its answers. */

/* Masks the group's secrets in the text. Pacemaker passes on the output of agents, which may
 * contain a password. */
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
    const char *node_id = i->is_outage ? i->object_id : s ? s->node_id : i->local.lost_node_id;
    const bool is_open_ended = !node_id && i->id == 0 && !i->local.report && i->note.has_room;
    const bool is_inherited = !node_id && i->id == 0 && i->local.transaction < t->term.transaction;
    return (struct incident_question){
        .number = i->local.question,
        .type = node_id ? OBJECT_NODE : OBJECT_GROUP,
        .id = node_id ? node_id : i->object_id,
        .report = node_id ? 0
                  : s     ? s->report
                          : i->local.report,
        .sound_ago_ms = is_open_ended ? t->clock.now_ms - incident_sound_ms(i) : 0,
        .began_ago_ms = is_inherited ? t->clock.now_ms - i->began_ms : 0,
        .is_setback = !node_id && (s || i->note.is_repeated),
        .is_failure = s ? s->resource_id != NULL : i->local.began_by_failure && i->id == 0};
}

/* `next_to_ask` stays at the returned incident, because an immediate answer can raise another
 * question about it. */
bool incidents_next_question(struct incidents *t, uint64_t number, struct incident_question *ret)
{
    for (; t->next_to_ask < t->changed.count; t->next_to_ask++) {
        struct incident *i = t->changed.items[t->next_to_ask];
        if (!incident_needs_cause(i) || i->local.question)
            continue;
        i->local.question = number;
        i->local.asked_ms = t->clock.now_ms;
        *ret = ask_about(t, i);
        return true;
    }
    return false;
}

/* Returns the text of the resource's first failure, or NULL. A crash loop is described by its
 * latest one instead. `r` is NULL for an instance that Pacemaker has forgotten. */
static const char *find_failure_step(const struct incident *i, const struct resource *r)
{
    for (size_t k = 0; !i->note.is_repeated && k < i->step_count; k++)
        if (i->steps[k].kind == STEP_FAIL && i->steps[k].text &&
            (!r || is_same_text(i->steps[k].resource, r->o.name)))
            return i->steps[k].text;
    return NULL;
}

/* Returns whether the text, which may be NULL, says in either engine's words that the resource has
 * failed to start. */
static bool describes_failed_start(const char *text, const struct resource *r)
{
    static const char mirrored[] = ": start ", embedded[] = " did not start";
    const size_t length = strlen(r->o.name);
    return text && strncmp(text, r->o.name, length) == 0 &&
           (strncmp(text + length, mirrored, strlen(mirrored)) == 0 ||
            strncmp(text + length, embedded, strlen(embedded)) == 0);
}

static void set_summary(struct incidents *t, struct incident *i, const struct cause_fact *f,
                        const struct known_request *q)
{
    const struct resource *r =
        i->note.resource_id ? model_resource(t->model, i->note.resource_id) : NULL;
    /* The first failure step is preferred to the resource's current failure. By the time the engine
     * answers, the recovery may have failed too, or a fencing may have erased the failure along
     * with the node's history. */
    const char *first = i->note.resource_id ? find_failure_step(i, r) : NULL;
    _cleanup_free_ char *last =
        !first && r && r->failure ? tracker_require(t, steps_describe_failure(r)) : NULL;
    if (r)
        i->note.failure_ns = r->failure_time_ns;
    /* A crash loop keeps the summary of a failed start, which says more than a later crash: it
     * contains the agent's reason, and the failure may have banned the resource from its node. */
    if (last && i->note.is_repeated && describes_failed_start(i->summary, r) &&
        !describes_failed_start(last, r)) {
        i->local.lacked_memory = false;
        return;
    }
    const char *text = first ? first : last ? last : q ? q->summary : f->summary;
    /* The agent reports only that the process is gone, so the summary adds the lack of memory. */
    const char *memory =
        (first || last) && i->local.lacked_memory ? PROCESS_END_NO_MEMORY_TEXT : "";
    text = has_text(text) ? text : "the cause is unknown";
    _cleanup_free_ char *summary =
        tracker_require(t, text_format("%s%s%s", text, strstr(text, memory) ? "" : memory,
                                       f->addition ? f->addition : ""));
    i->local.lacked_memory = false;
    tracker_set_string(t, &i->summary, summary);
    tracker_set_string(t, &i->advice, f->advice);
    hide_group_secrets(t, i, i->summary);
    hide_group_secrets(t, i, i->advice);
}

/* Returns whether the clone has served throughout the incident: an instance has been online since
 * before it began, and is promoted if the clone is promotable. */
static bool has_served_throughout(const struct incidents *t, const struct incident *i)
{
    const struct group *g = model_group(t->model, i->object_id);
    for (size_t k = 0; g && k < g->resources.count; k++) {
        const struct resource *r = g->resources.items[k];
        if (r->is_instance && r->o.state == RESOURCE_ONLINE && r->is_promoted == r->is_promotable &&
            tracker_time_of(t, r->o.state_ns) < i->began_ms)
            return true;
    }
    return false;
}

static void take_times(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const int64_t shown_ms = i->began_ms;
    const struct node *lost = f->cause == CAUSE_NODE_LOST ? tracker_find_node(t, f->node_id) : NULL;
    /* If the lost node had only a replica, the primary went down for another reason, at an unknown
     * time while Pacemaker was handling that loss. */
    const bool is_loss_of_replica = i->note.is_unnoticed && lost && i->note.promoted_from &&
                                    !is_same_text(i->note.promoted_from, lost->o.name);
    i->note.began_down &= !is_loss_of_replica;
    steps_begin_earlier(i, t->clock.now_ms - f->began_ago_ms);
    if (!i->note.began_down && (is_loss_of_replica || i->is_outage ||
                                (i->local.lost_node_id && !has_served_throughout(t, i))))
        spans_add(&i->note.spans, SPAN_DOUBT, i->began_ms, shown_ms);
    i->local.is_beginning_unseen =
        f->has_gap || (i->note.gap_ms > 0 && (f->began_ago_ms == 0 || f->cause == CAUSE_UNKNOWN));
    i->local.unnoticed_ms =
        i->note.is_unnoticed || i->is_outage || i->local.is_beginning_unseen ? f->unnoticed_ms : 0;
    if (!incident_is_open(i) && !i->setback.is_pending)
        steps_end_earlier(i, t->clock.now_ms - f->ended_ago_ms);
}

static void take_steps(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    /* The engine's estimated steps are dropped if the tracker has seen when the resource lost what
     * it relies on. */
    const bool has_seen_loss = i->note.resource_id && steps_last(i, STEPS(NOTICE), NULL);
    for (const struct step_fact *s = f->steps; s && s < f->steps + f->step_count; s++) {
        const struct incident_step step = {.kind = s->kind,
                                           .at_ms = t->clock.now_ms - s->ago_ms,
                                           .duration_ms = s->duration_ms,
                                           .node = (char *)s->node,
                                           .is_estimated = s->is_estimated};
        if (!has_seen_loss || !s->is_estimated)
            steps_add(t, i, step, "%s", s->text);
        if (i->is_outage && s->kind == STEP_NOTICE)
            blind_add(t, (struct blind_period){BLIND_COROSYNC_WAITS, step.at_ms, step_end_ms(&step),
                                               step.at_ms});
    }
    for (size_t k = 0; f->step_count > 0 && k < i->step_count; k++)
        hide_group_secrets(t, i, i->steps[k].text);
}

/* Returns whether `other` has caused `i`, which requires that the group of `i` depends on the group
 * of `other`. Either incident may have begun first, because dependents stop before the group that
 * they depend on. */
static bool has_caused(const struct incident *other, const struct incident *i)
{
    const bool overlaps =
        incident_lasts_beyond(other, i->began_ms) && incident_lasts_beyond(i, other->began_ms);
    if (!is_same_text(i->note.other_group_id, other->object_id) || i->caused_by || other->id == 0)
        return false;
    return is_same_text(i->note.key, other->note.key) || overlaps;
}

static void link_to_cause(struct incidents *t, struct incident *i, const struct incident *other)
{
    i->caused_by = other->id;
    i->cause_id = other->cause_id;
    i->is_planned = other->is_planned;
    i->local.is_row_outdated = true;
    tracker_set_string(t, &i->by, other->by);
    tracker_set_string(t, &i->reason, other->reason);
    tracker_touch(t, i);
}

void cause_link_by_key(struct incidents *t, struct incident *i)
{
    LATEST_FOREACH (other, t)
        if (other != i && other->id > 0 && !other->is_outage &&
            is_same_text(i->note.key, other->note.key)) {
            i->cause_id = other->cause_id;
            return;
        }
}

static void link_related(struct incidents *t, struct incident *i)
{
    const struct incident *other = tracker_latest(t, i->note.other_group_id);
    if (other && other != i && has_caused(other, i))
        link_to_cause(t, i, other);
    else if (i->note.key)
        cause_link_by_key(t, i);
    /* Only Pacemaker stops a group because of another one. */
    if (!tracker_is_mirror(t))
        return;
    LATEST_FOREACH (dependent, t)
        if (dependent != i && has_caused(i, dependent))
            link_to_cause(t, dependent, i);
}

/* Marks the cause as uncertain if the incident began around a long pause of the leader. Only the
 * nodes' own records can then show what happened. Returns a malloc'ed new summary, or NULL. */
static char *doubt_cause(struct incidents *t, struct incident *i, struct cause_fact *f)
{
    const struct node *n = f->has_rejoined ? tracker_find_node(t, f->node_id) : NULL;
    const struct blind_period *pause = blind_find_confusion(t, i, n ? CAUSE_UNKNOWN : f->cause);
    if (!pause)
        return NULL;
    i->note.gap_ms = MAX(i->note.gap_ms, i->began_ms - pause->from_ms);
    f->has_gap = true;
    f->cause = n ? CAUSE_UNKNOWN : f->cause;
    return n ? tracker_require(
                   t, text_format("Pacemaker lost track of %s while another node was paused",
                                  n->o.name))
             : NULL;
}

static void take_first_cause(struct incidents *t, struct incident *i, const struct cause_fact *fact)
{
    struct cause_fact doubted = *fact, *f = &doubted;
    _cleanup_free_ char *summary = doubt_cause(t, i, f);
    const struct known_request *q = request_find_cause(t, i, f);
    const bool is_loss = !i->is_outage && (f->cause == CAUSE_FENCED || f->cause == CAUSE_NODE_LOST);
    f->summary = summary ? summary : f->summary;
    incident_pass(i, ON_ANSWER);
    i->id = i->cause_id = ++t->counters[i->is_outage ? LAST_OUTAGE : LAST_INCIDENT];
    archive_make_room(t->model, i->is_outage, i->id);
    i->cause = f->cause;
    i->is_planned = f->is_planned;
    tracker_set_string(t, &i->by, q ? q->user : f->by);
    tracker_set_string(t, &i->reason, q ? q->reason : NULL);
    tracker_set_string(t, &i->note.key, f->key);
    tracker_set_string(t, &i->note.resource_id,
                       f->cause == CAUSE_RESOURCE_FAILED ? f->resource_id : NULL);
    tracker_set_string(t, &i->note.other_group_id,
                       f->cause == CAUSE_DEPENDENCY ? f->group_id : NULL);
    set_summary(t, i, f, q);
    if (f->has_gap)
        steps_add_first_gap(t, i);
    take_times(t, i, f);
    take_steps(t, i, f);
    free(TAKE_PTR(i->local.lost_node_id));
    i->is_estimated = is_loss && i->note.began_down;
    tracker_set_string(t, &i->note.silent_node,
                       is_loss ? name_of_node(tracker_find_node(t, f->node_id)) : NULL);
    if (is_loss)
        fencing_take_earlier(t, i, f->node_id);
    if (q && f->cause != CAUSE_RESOURCE_FAILED)
        steps_add(t, i, (struct incident_step){.kind = STEP_REQUEST, .at_ms = i->began_ms}, "%s",
                  q->summary);
    steps_trim(i);
    if (!i->is_outage) {
        i->local.may_reopen = f->may_restart;
        link_related(t, i);
        return;
    }
    shutdowns_take_outage(t, i);
    if (!i->is_planned && witness_ask(t, i->name))
        tracker_set_string(t, &i->account, ACCOUNT_AWAITED);
}

/* ---- the cause of a setback ---- */

static bool is_trouble(const struct incident *i, const struct cause_fact *f)
{
    return i->setback.resource_id || f->cause == CAUSE_RESOURCE_FAILED ||
           f->cause == CAUSE_NODE_LOST || f->cause == CAUSE_FENCED ||
           f->cause == CAUSE_QUORUM_LOST || (f->cause == CAUSE_STANDBY && !f->is_planned);
}

/* Returns whether the setback has taken down a group that was serving, or came after the incident's
 * end. Only such a setback can split an unplanned incident. */
static bool is_apart_from_incident(const struct setback *s)
{
    return s->takes_down || s->outcome != OUTCOME_ONGOING;
}

/* Returns whether the start that has ended the incident was under way when the node was lost. */
static bool has_outrun_loss(const struct incidents *t, const struct incident *i,
                            const struct cause_fact *f)
{
    const struct incident_step *start = steps_last(i, STEPS_UP, NULL);
    return i->setback.node_id && !is_apart_from_incident(&i->setback) &&
           incident_has_recovered(i) && start &&
           start->at_ms < t->clock.now_ms - f->began_ago_ms + REPORT_MS &&
           i->until_ms < i->setback.at_ms;
}

static bool is_new_incident(const struct incidents *t, const struct incident *i,
                            const struct cause_fact *f)
{
    /* Planned work stops a group before its node leaves. If the node left without such a stop, the
     * setback is a new incident, whatever cause the engine names. */
    const char *node = name_of_node(tracker_find_node(t, i->setback.node_id));
    const bool has_lost_host = !f->is_planned && is_same_text(node, incident_host(i)) &&
                               !steps_last(i, STEPS_DOWN, node) &&
                               !shutdowns_is_departing(t, node) && !f->has_gap;
    if (i->is_planned && (is_trouble(i, f) || has_lost_host))
        return true;
    /* A setback of unknown cause may be a consequence of the incident. For a planned incident, this
     * is assumed only if the engine did not see the setback begin. */
    const bool may_be_sequel = f->cause == CAUSE_UNKNOWN && (!i->is_planned || f->has_gap);
    const bool is_same_cause =
        is_same_text(f->key, i->note.key) || is_same_text(f->resource_id, i->note.resource_id) ||
        (i->setback.node_id && !is_trouble(i, f)) ||
        (may_be_sequel && i->setback.at_ms < i->began_ms + tracker_notice_ms(t));
    return is_apart_from_incident(&i->setback) && !is_same_cause;
}

static void supersede(struct incidents *t, struct incident *i, const struct cause_fact *f);

static bool is_waiting_for(const struct incident *i, const struct incident *cause,
                           const struct cause_fact *f)
{
    for (size_t k = 0; i->note.is_down && k < json_array_size(f->dependents); k++)
        if (is_same_text(json_string_value(json_array_get(f->dependents, k)), i->object_id))
            return true;
    return i->caused_by == cause->supersedes;
}

/* Splits the planned incidents of the groups that were stopped for, or together with, planned work
 * on this group. That work has gone wrong, so their further downtime is unplanned. */
static void supersede_dependents(struct incidents *t, const struct incident *cause,
                                 const struct cause_fact *f)
{
    _cleanup_free_ char *summary =
        text_format("depends on %s: %s", cause->name, cause->summary ? cause->summary : "");
    tracker_require(t, summary);
    LATEST_FOREACH (i, t) {
        if (!incident_is_open(i) || !i->is_planned || !is_waiting_for(i, cause, f))
            continue;
        outcome_update(t, i);
        setback_mark(t, i);
        supersede(t, i,
                  &(struct cause_fact){.cause = CAUSE_DEPENDENCY,
                                       .summary = summary,
                                       .key = cause->note.key,
                                       .group_id = cause->object_id,
                                       .began_ago_ms = t->clock.now_ms - cause->began_ms});
    }
}

static void supersede(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const bool was_planned = i->is_planned;
    setback_split(t, i, t->clock.now_ms - f->began_ago_ms);
    take_first_cause(t, i, f);
    if (i->supersedes && was_planned && !i->is_planned)
        supersede_dependents(t, i, f);
}

/* Extends the maximum downtime back to the cause of a recurrence, or of a setback that does not
 * split the incident. The states can be late: a clone's last instance can appear online long after
 * its node was lost. */
static void take_further_fall(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const struct setback *s = &i->setback;
    const int64_t fell_ms = s->is_pending ? s->at_ms : MAX(i->local.fell_ms, i->began_ms);
    const int64_t cause_ms =
        s->is_pending ? MAX(t->clock.now_ms - f->began_ago_ms, i->began_ms) : fell_ms;
    if (s->outcome != OUTCOME_ONGOING && s->gap_ms > 0)
        steps_add_gap(t, i, MAX(fell_ms - s->gap_ms, i->began_ms), fell_ms);
    spans_add(&i->note.spans, SPAN_DOUBT,
              MIN(cause_ms, fell_ms) - (i->note.is_unnoticed ? f->unnoticed_ms : 0), fell_ms);
}

static void take_further_cause(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    _cleanup_free_ char *failed = i->setback.resource_id ? strdup(i->setback.resource_id) : NULL;
    /* A failure that the tracker has seen takes precedence over the engine's answer. */
    const struct cause_fact failure = {
        .cause = CAUSE_RESOURCE_FAILED, .resource_id = failed, .unnoticed_ms = f->unnoticed_ms};
    if (failed && f->cause != CAUSE_RESOURCE_FAILED)
        f = &failure;
    if (i->setback.node_id && i->setback.takes_down && !is_trouble(i, f)) {
        free(TAKE_PTR(i->setback.node_id));
        return;
    }
    if (i->setback.is_pending && is_new_incident(t, i, f) && !has_outrun_loss(t, i, f)) {
        supersede(t, i, f);
        return;
    }
    if (!i->setback.is_pending || i->setback.takes_down)
        take_further_fall(t, i, f);
    setback_clear(i);
    if (f->cause == CAUSE_RESOURCE_FAILED && is_same_text(f->resource_id, i->note.resource_id))
        set_summary(t, i, f, NULL); /* this failure may have reached a failure limit */
}

/* Returns the first step that is neither a STEP_NOTICE nor a STEP_GAP, or NULL. */
static const struct incident_step *find_first_step(const struct incident *i)
{
    for (size_t k = 0; k < i->step_count; k++)
        if (!step_is(&i->steps[k], STEPS(NOTICE) | STEPS(GAP)))
            return &i->steps[k];
    return NULL;
}

void cause_take(struct incidents *t, struct incident *i, const struct cause_fact *fact)
{
    struct cause_fact completed = *fact, *f = &completed;
    _cleanup_free_ char *summary = shutdowns_complete_cause(t, i, f);
    f->summary = summary ? summary : f->summary;
    i->local.question = 0; /* a setback that is still pending needs a new question */
    tracker_touch(t, i);
    if (i->id > 0) {
        incident_pass(i, ON_ANSWER);
        take_further_cause(t, i, f);
        return;
    }
    /* If the engine knows no cause, a failure or fencing that is the incident's first step serves
     * as the cause. */
    const struct incident_step *first = f->cause == CAUSE_UNKNOWN ? find_first_step(i) : NULL;
    const struct resource *r = first && first->kind == STEP_FAIL && first->resource
                                   ? model_resource(t->model, first->resource)
                                   : NULL;
    const bool is_fenced =
        first && first->kind == STEP_FENCE && i->is_outage && !i->note.began_down;
    const struct cause_fact seen = {.cause = r ? CAUSE_RESOURCE_FAILED : CAUSE_FENCED,
                                    .resource_id = r ? r->o.id : NULL,
                                    .summary = is_fenced ? first->text : NULL,
                                    .has_gap = f->has_gap,
                                    .unnoticed_ms = f->unnoticed_ms};
    /* A package upgrade begins with a failure of the unit, which must not count as a setback. */
    const bool is_upgrade = tracker_is_upgrade(t, f->is_planned, f->cause);
    if ((!f->is_planned || is_upgrade) && !is_apart_from_incident(&i->setback))
        setback_clear(i);
    take_first_cause(t, i, r || is_fenced ? &seen : f);
}

void incidents_explain(struct incidents *t, uint64_t question, const struct cause_fact *fact)
{
    /* An immediate answer concerns the incident that was last asked about, so that one is tried
     * before the search. */
    struct incident *i =
        t->next_to_ask < t->changed.count ? t->changed.items[t->next_to_ask] : NULL;
    for (struct map_entry *e = map_first(t->latest); e && !(i && i->local.question == question);
         e = map_next(t->latest, e))
        i = e->value;
    if (i && i->local.question == question && incident_needs_cause(i)) {
        cause_take(t, i, fact);
        witness_explain_gap_incident(t, i);
    }
}
