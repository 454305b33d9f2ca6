/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/causes.h"

#include "base/clock.h"
#include "base/json_read.h"
#include "base/process_end.h"
#include "base/text.h"
#include "engine/transaction.h"

#define MAX_REPORTED_STEPS 16

static int64_t reported_number(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

static int64_t reported_duration(const json_t *o, const char *name)
{
    return MIN(MAX(reported_number(o, name), 0), LONGEST_AGO_MS);
}

json_t *causes_encode_question(const struct incident_question *q)
{
    return json_pack("{s:s, s:I, s:s, s:o*, s:o*, s:o*, s:o*, s:o*}", "command", "why", "question",
                     (json_int_t)q->number, q->type == OBJECT_NODE ? "node" : "group", q->id,
                     "state", q->report ? json_integer(q->report) : NULL, "sound_ago_ms",
                     q->sound_ago_ms > 0 ? json_integer(q->sound_ago_ms) : NULL, "began_ago_ms",
                     q->began_ago_ms > 0 ? json_integer(q->began_ago_ms) : NULL, "setback",
                     q->is_setback ? json_true() : NULL, "failure",
                     q->is_failure ? json_true() : NULL);
}

void causes_tell_kill(const struct engine_options *o, const char *owner, const char *what)
{
    static const uint8_t no_properties[8];
    _cleanup_free_ char *text = owner ? text_format("%s: %s", owner, what) : NULL;
    const struct model_command in = {.kind = COMMAND_DESCRIBE_NODE,
                                     .actor = engine_actor(o, REASON_ENGINE),
                                     .object_id = o->node_name,
                                     .name = text,
                                     .number = process_end_lacks_memory() ? TOLD_KILL_NO_MEMORY
                                                                          : TOLD_KILL_PLAIN,
                                     .data = no_properties,
                                     .size = sizeof(no_properties)};
    if (o->host.tell_leader)
        o->host.tell_leader(o->host.context, &in);
}

static int64_t find_away_ago_ms(const json_t *report, const json_t *node)
{
    const json_t *outages = json_object_get(report, "outages"), *o;
    const char *state = json_text_field(node, "state");
    if (strcmp(state, "Down") == 0 || strcmp(state, "Joining") == 0)
        return 0;
    for (size_t i = 0; (o = json_array_get(outages, i)); i++)
        if (strcmp(json_text_field(o, "node"), json_text_field(node, "id")) == 0)
            return MAX(reported_duration(o, "ago_ms"), 1);
    return LONGEST_AGO_MS;
}

void causes_prepare_state(struct incidents *t, const json_t *report)
{
    const json_t *timing = json_object_get(report, "timing"),
                 *nodes = json_object_get(report, "nodes");
    if (timing)
        incidents_set_timing(
            t, &(struct cluster_timing){.token_ms = reported_duration(timing, "token_ms"),
                                        .membership_ms = reported_duration(timing, "membership_ms"),
                                        .device_ms = reported_duration(timing, "device_ms"),
                                        .fencing_ms = reported_duration(timing, "fencing_ms"),
                                        .reaction_ms = reported_duration(timing, "reaction_ms")});
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *n = json_array_get(nodes, i);
        incidents_note_node(t, json_text_field(n, "id"), find_away_ago_ms(report, n),
                            json_is_true(json_object_get(n, "stopping")),
                            json_text_field(n, "failure"));
    }
}

void causes_resume(struct incidents *t, int64_t recorded_until_ns, const json_t *report)
{
    const json_t *outages = json_object_get(report, "outages"), *o;
    incidents_resume(t, recorded_until_ns, reported_duration(report, "seen_ms"));
    for (size_t i = 0; (o = json_array_get(outages, i)); i++)
        incidents_note_outage(t, json_text_field(o, "node"), reported_duration(o, "ago_ms"),
                              reported_duration(o, "duration_ms"),
                              json_is_true(json_object_get(o, "has_gap")));
}

/* An operation of the resource's own group becomes a step by itself. */
static void apply_reported_wait(struct incidents *t, const json_t *resource)
{
    const json_t *held_up = json_object_get(resource, "held_up");
    const int64_t since = MIN(MAX(reported_number(held_up, "since"), 0), (int64_t)UINT32_MAX);
    const struct wait_fact fact = {.operation = json_text_field(held_up, "by"),
                                   .resource = json_text_field(held_up, "resource"),
                                   .since_ns = since * NS_PER_S};
    const bool is_step = *fact.operation && !json_is_true(json_object_get(held_up, "own"));
    incidents_note_wait(t, json_text_field(resource, "id"), is_step ? &fact : NULL);
}

void causes_apply_state(struct incidents *t, const json_t *report)
{
    const json_t *o;
    size_t i;
    incidents_set_report(t, reported_number(report, "number"));
    json_array_foreach (json_object_get(report, "resources"), i, o)
        apply_reported_wait(t, o);
    json_array_foreach (json_object_get(report, "operations"), i, o)
        incidents_add_operation(t,
                                &(struct operation_fact){
                                    .id = reported_number(o, "id"),
                                    .kind = step_kind_of_name(json_text_field(o, "kind")),
                                    .resource_id = json_text_field(o, "resource"),
                                    .node_id = json_text_field(o, "node"),
                                    .ago_ms = reported_duration(o, "ago_ms"),
                                    .duration_ms = reported_duration(o, "duration_ms"),
                                    .is_unanswered = json_is_true(json_object_get(o, "unanswered")),
                                    .has_timed_out = json_is_true(json_object_get(o, "timed_out")),
                                    .is_migration = json_is_true(json_object_get(o, "migration")),
                                    .is_repeated = json_is_true(json_object_get(o, "repeated"))});
}

void causes_apply_cause(struct incidents *t, const json_t *report)
{
    const json_t *reported_steps = json_object_get(report, "steps");
    struct step_fact steps[MAX_REPORTED_STEPS];
    const size_t step_count = MIN(json_array_size(reported_steps), ARRAY_SIZE(steps));
    for (size_t i = 0; i < step_count; i++) {
        const json_t *step = json_array_get(reported_steps, i);
        steps[i] =
            (struct step_fact){.kind = step_kind_of_name(json_text_field(step, "kind")),
                               .text = json_text_field(step, "text"),
                               .node = json_text_field(step, "node"),
                               .ago_ms = reported_duration(step, "ago_ms"),
                               .duration_ms = reported_duration(step, "duration_ms"),
                               .is_estimated = json_is_true(json_object_get(step, "estimated"))};
    }
    const struct cause_fact fact = {
        .cause = incident_cause_of_name(json_text_field(report, "cause"), CAUSE_UNKNOWN),
        .is_planned = json_is_true(json_object_get(report, "planned")),
        .is_own = json_is_true(json_object_get(report, "own")),
        .may_restart = json_is_true(json_object_get(report, "may_restart")),
        .has_gap = json_is_true(json_object_get(report, "has_gap")),
        .has_rejoined = json_is_true(json_object_get(report, "has_rejoined")),
        .summary = json_text_field(report, "summary"),
        .addition = json_text_field(report, "addition"),
        .advice = json_text_field(report, "advice"),
        .by = json_text_field(report, "by"),
        .key = json_text_field(report, "key"),
        .resource_id = json_text_field(report, "resource"),
        .group_id = json_text_field(report, "group"),
        .node_id = json_text_field(report, "node"),
        .began_ago_ms = reported_duration(report, "began_ago_ms"),
        .ended_ago_ms = reported_duration(report, "ended_ago_ms"),
        .unnoticed_ms = reported_duration(report, "unnoticed_ms"),
        .decided_ago_ms = reported_duration(report, "decided_ago_ms"),
        .steps = steps,
        .step_count = step_count,
        .dependents = json_object_get(report, "dependents")};
    incidents_explain(t, (uint64_t)reported_number(report, "question"), &fact);
}

void causes_apply_fencing(struct incidents *t, const json_t *report)
{
    const struct fencing_fact fact = {
        .id = json_text_field(report, "id"),
        .node = json_text_field(report, "node"),
        .action = json_text_field(report, "action"),
        .reason = json_text_field(report, "reason"),
        .error = json_text_field(report, "error"),
        .executor = json_text_field(report, "executor"),
        .origin = json_text_field(report, "origin"),
        .client = json_text_field(report, "client"),
        .has_succeeded = json_is_true(json_object_get(report, "succeeded")),
        .is_estimated = json_is_true(json_object_get(report, "estimated")),
        .ago_ms = reported_duration(report, "ago_ms"),
        .duration_ms = reported_duration(report, "duration_ms")};
    incidents_record_fencing(t, &fact);
}
