/* SPDX-License-Identifier: MIT */
#include <string.h>

#include "pacemaker-adapter/cib/parts.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/probe.h"
#include "pacemaker-adapter/report/internal.h"

/* Decides when a report keeps a resource's last state, because that in the CIB is not certain. */

/* Pacemaker records a reload as a start, after which a primary seems to be demoted until its next
 * monitor. */
static bool is_reloaded_primary(const struct report_builder *b, const struct reported_object *e,
                                const struct cib_resource *r)
{
    if (!json_is_true(json_object_get(e->last, "promoted")) || b->all->is_whole ||
        r->role != CIB_UNPROMOTED || r->condition != CIB_ONLINE || r->failed || !r->owner ||
        strcmp(json_text_field(e->last, "state"), "Online") != 0)
        return false;
    bool has_start = false;
    CIB_FOREACH (op, report_find_history(b->cib, r->owner, r->id), "lrm_rsc_op") {
        if (cib_has(op, "operation", "demote"))
            return false;
        has_start = has_start || cib_has(op, "operation", "start");
    }
    return has_start;
}

const struct cib_node *report_find_node_by_id(const struct report_builder *b, const char *id)
{
    for (size_t i = 0; *id && i < b->state->node_count; i++)
        if (strcmp(report_node_id(&b->state->nodes[i]), id) == 0)
            return &b->state->nodes[i];
    return NULL;
}

const struct cib_node *report_node_named(const struct report_builder *b, const char *name)
{
    for (size_t i = 0; i < b->state->node_count; i++)
        if (strcmp(b->state->nodes[i].name, name) == 0)
            return &b->state->nodes[i];
    return NULL;
}

bool report_hold(struct report_builder *b, struct reported_object *e, int64_t time_ms)
{
    if (e->held_until == 0)
        e->held_until = b->now_ms + time_ms + b->all->timing.reaction_ms;
    if (e->held_until <= b->now_ms)
        return false;
    b->until = MIN(b->until, e->held_until);
    return true;
}

/* `history` is what the node has of the resource since the erasure, which can only be a pending
 * probe; or NULL. */
static bool hold_until_probe(struct report_builder *b, struct reported_object *e,
                             const xmlNode *history)
{
    if (cib_first(history, "lrm_rsc_op") || report_has_pending_operation(b->state, NULL))
        e->held_until = 0;
    return report_hold(b, e, PROBE_MS + timing_stall_ms(&b->all->timing));
}

int64_t report_next_operation_due(const struct report_builder *b)
{
    return b->now_ms + NEXT_OPERATION_MS + b->all->timing.reaction_ms;
}

/* Returns whether a resource that has lost its node may be waiting for the start of another one, in
 * any group. */
static bool may_be_next(struct report_builder *b, const struct cib_resource *r)
{
    bool has_node = false;
    for (size_t i = 0; b->has_start && i < b->state->node_count && !has_node; i++)
        has_node = report_may_run_on(b, r, &b->state->nodes[i]);
    return has_node;
}

/* Returns whether only the node's old history is known, from before it was down. */
static bool is_unheard(const struct report_builder *b, const struct cib_node *n)
{
    const struct reported_object *e =
        n ? g_hash_table_lookup(b->all->by_id, report_node_id(n)) : NULL;
    return e && e->is_unheard;
}

bool report_is_left_running(const struct report_builder *b, const struct reported_object *e,
                            const struct cib_node *n)
{
    const struct reported_object *node =
        n ? g_hash_table_lookup(b->all->by_id, report_node_id(n)) : NULL;
    return node && node->departure != DEPARTURE_NONE && e->is_unmanaged &&
           strcmp(json_text_field(e->last, "state"), "Online") == 0;
}

bool report_was_active(const struct reported_object *e)
{
    const char *state = json_text_field(e->last, "state");
    if (strcmp(state, "Failed") == 0)
        return e->has_failed_stop;
    return *state && strcmp(state, "Offline") != 0;
}

/* Returns whether the resource runs on a node that is held, or is the container of one. */
static bool is_held_with_remote_node(const struct report_builder *b, const struct cib_resource *r,
                                     const struct cib_node *last_node)
{
    const struct cluster_state *s = b->state;
    if (r->has_response || r->pending_operation)
        return false;
    for (const struct cib_node *n = s->nodes; r->failed && n < s->nodes + s->node_count; n++)
        if (g_strcmp0(n->container, r->id) == 0)
            return report_holds_remote_node(b, n);
    return report_holds_remote_node(b, r->node_count > 0 ? r->nodes[0] : last_node);
}

bool report_is_probe_overdue(struct report_builder *b, struct reported_object *e,
                             const xmlNode *history)
{
    return json_is_true(json_object_get(e->last, "unprobed")) || !hold_until_probe(b, e, history);
}

enum state_hold report_hold_erased(struct report_builder *b, struct reported_object *e,
                                   const xmlNode *primitive, const char *id,
                                   const struct cib_node *n)
{
    if (report_has_history(b->cib, n, id))
        return HELD_NOT;
    if (!report_is_probe_overdue(b, e, report_find_history(b->cib, n, id)))
        return HELD_LAST;
    return !n->is_idle && obstacle_allows_probe(b->state, b->cib, primitive, n) ? HELD_UNPROBED
                                                                                : HELD_NOT;
}

/* A replica is shown on its host, which has the history of its container. Its own history is on its
 * guest node, and counts only while the container runs well. */
static enum state_hold hold_erased_replica(struct report_builder *b, struct reported_object *e,
                                           const struct cib_resource *r,
                                           const struct cib_node *host)
{
    const struct cib_resource *container = cib_find_part(r, CIB_PART_CONTAINER);
    if (container->role == CIB_STOPPED || r->condition == CIB_FAILED)
        return report_hold_erased(b, e, r->xml, container->id, host);
    return report_hold_erased(b, e, r->xml, r->id, report_node_named(b, r->name));
}

/* Returns whether a replica is between the stops of two of its parts. In a container that has died,
 * the resource is the last to count as stopped. */
static bool is_between_stops(const struct reported_object *e, const struct cib_resource *r)
{
    if (r->condition == CIB_ONLINE || r->condition == CIB_PENDING ||
        strcmp(json_text_field(e->last, "state"), "OfflinePending") != 0 ||
        r->failed_time > json_integer_value(json_object_get(e->last, "failure_time")))
        return false;
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        if ((part->role != CIB_STOPPED || r->role != CIB_STOPPED) && part->managed)
            return true;
    }
    return false;
}

/* Pacemaker stops the containers of a disabled bundle one after the other. */
static bool hold_until_next_stop(struct report_builder *b, struct reported_object *e,
                                 const struct cib_resource *r)
{
    if (!r->first_part->wanted && report_has_pending_operation(b->state, "stop")) {
        e->held_until = 0;
        return true;
    }
    return report_hold(b, e, NEXT_OPERATION_MS);
}

/* Returns whether Pacemaker has not started the resource on its node, but only found it there. */
static bool was_only_found(const struct report_builder *b, const struct cib_resource *r)
{
    CIB_FOREACH (op, report_find_history(b->cib, r->owner, r->id), "lrm_rsc_op") {
        if (!cib_has(op, "operation", "monitor"))
            return false;
    }
    return true;
}

/* Pacemaker stops both copies of a resource, but the proper one can have stopped before the CIB
 * shows that the stop of the stray one has begun. The resource has not moved there. */
static bool hold_stray_copy(struct report_builder *b, struct reported_object *e,
                            const struct cib_resource *r)
{
    if (e->has_copies && r->condition == CIB_ONLINE && r->managed && r->owner &&
        was_only_found(b, r) && report_hold(b, e, NEXT_OPERATION_MS))
        return true;
    e->has_copies = r->node_count > 1;
    return false;
}

enum state_hold report_choose_hold(struct report_builder *b, struct reported_object *e,
                                   const struct cib_resource *r)
{
    const char *state = json_text_field(e->last, "state");
    const struct cib_node *n = report_find_node_by_id(b, json_text_field(e->last, "node"));
    bool was_active = report_was_active(e);
    bool is_stopped = r->role == CIB_STOPPED && r->condition != CIB_PENDING;
    const bool was_failing_over = e->is_failing_over;
    /* A node that joins is asked what runs there. */
    bool is_away = was_failing_over || (n && ((!n->online && !n->pending) || report_is_lost(b, n)));
    e->is_failing_over = false;
    if (hold_stray_copy(b, e, r))
        return HELD_LAST;
    const struct cib_node *guest =
        cib_find_part(r, CIB_PART_CONTAINER) ? report_node_named(b, r->name) : NULL;
    if (was_active && is_held_with_remote_node(b, r, guest ? guest : n))
        return report_is_probe_overdue(b, e, NULL) ? HELD_UNPROBED : HELD_LAST;
    if (!is_stopped)
        e->is_unmanaged = !r->managed;
    else if (!r->managed && report_is_left_running(b, e, n))
        return HELD_RUNNING;
    if (!is_stopped && strcmp(state, "OnlinePending") == 0 && is_unheard(b, r->owner) &&
        (r->owner->pending || hold_until_probe(b, e, NULL)))
        return HELD_LAST;
    if (is_reloaded_primary(b, e, r) && hold_until_probe(b, e, NULL))
        return HELD_LAST;
    if (!is_away && is_between_stops(e, r) && hold_until_next_stop(b, e, r))
        return HELD_LAST;
    if (!is_stopped || !was_active || (!n && !is_away)) {
        e->held_until = 0;
        return HELD_NOT;
    }
    if (!is_away)
        return guest ? hold_erased_replica(b, e, r, n) : report_hold_erased(b, e, r->xml, r->id, n);
    if (!was_failing_over) /* a wait for a probe may have used the time */
        e->held_until = 0;
    else if (may_be_next(b, r))
        e->held_until = INT64_MAX;
    else if (e->held_until == INT64_MAX)
        e->held_until = report_next_operation_due(b);
    e->is_failing_over = r->wanted && r->managed && report_hold(b, e, FAILOVER_MS);
    return e->is_failing_over ? HELD_FAILOVER : HELD_NOT;
}
