/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/request/request_verdict.h"

#include <string.h>

#include "base/error.h"
#include "base/log.h"
#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/plan/cleanup.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/node.h"
#include "pacemaker-adapter/plan/run.h"
#include "pacemaker-adapter/report/text.h"
#include "pacemaker-adapter/request/request_internal.h"

static const struct request_verdict verdict_wait = {.kind = VERDICT_WAIT};
static const struct request_verdict verdict_continue = {.kind = VERDICT_CONTINUE};

static struct request_verdict verdict_end(uint32_t code, const char *reason)
{
    return (struct request_verdict){.kind = VERDICT_END, .code = code, .reason = g_strdup(reason)};
}

void request_verdict_fini(struct request_verdict *v)
{
    g_free(v->reason);
}

/* The next step waits until the failures have left the CIB. A resource that is wanted before that
 * is reported as failed, and Pacemaker avoids the nodes where it has failed. */
struct request_verdict request_judge_cleanup(const struct adapter_request *r)
{
    const char *pending = cleanup_pending(r->runner->snapshot, r->cleaned, r->plan.spared);
    if (pending && !r->is_effect_overdue)
        return verdict_wait;
    if (pending && r->plan.must_clean_up)
        return verdict_end(
            ERR_RPC_S_CALL_FAILED,
            "Pacemaker still has the failures; 'crm_mon --one-shot --failcounts' shows them");
    if (pending)
        log_warning("failure_not_erased resource=%s seconds=%d", log_quote(pending),
                    EFFECT_MS / 1000);
    return verdict_continue;
}

/* A new DC replaces each node's history with a copy that is a moment older, which can erase the
 * failure. A counted failure is past that danger. Pacemaker counts no failures during an election,
 * so without a count the history decides when the wait ends. */
struct request_verdict request_judge_failure(const struct adapter_request *r)
{
    const struct failure_mark now = failure_mark_read(r->runner->snapshot, r->plan.fails);
    const bool is_counted = now.count > r->plan.failures.count;
    if (!is_counted && !r->is_effect_overdue)
        return verdict_wait;
    if (is_counted || now.last_time > r->plan.failures.last_time)
        return verdict_end(ERR_SUCCESS, NULL);
    return verdict_end(ERR_RPC_S_CALL_FAILED,
                       "Pacemaker does not show the failure; it can lose one while it elects a DC");
}

bool request_awaits_probe(const struct adapter_request *r)
{
    const struct cluster_snapshot *s = r->runner->snapshot;
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(r->in, "objects"), i, id) {
        const struct cib_object *o = cluster_snapshot_find(s, json_string_value(id));
        if (o && o->resource && cluster_snapshot_is_unprobed(s, o->resource))
            return true;
    }
    return false;
}

struct request_verdict request_judge_stop(const struct adapter_request *r)
{
    struct plan now = {.snapshot = r->runner->snapshot, .in = r->in};
    struct request_verdict v = verdict_wait;
    cib_edit_begin(&now.edit, r->runner->snapshot->tree);
    if (plan_has_stopped(&now) && !request_awaits_probe(r))
        v = verdict_continue;
    else if (now.edit.code)
        v = verdict_end(now.edit.code, now.edit.reason);
    cib_edit_fini(&now.edit);
    return v;
}

struct request_verdict request_judge_eviction(const struct adapter_request *r)
{
    if (cluster_snapshot_find(r->runner->snapshot,
                              json_string_value(json_object_get(r->in, "node"))))
        return verdict_wait;
    return verdict_end(r->warnings ? ERR_CLUSTER_EVICT_WITHOUT_CLEANUP : ERR_SUCCESS, r->warnings);
}

/* Refuses a move that Pacemaker gave up after a failure, or never began. */
static struct request_verdict refuse_move(const struct adapter_request *r)
{
    const struct cib_object *o = cluster_snapshot_find(
        r->runner->snapshot, json_string_value(json_object_get(r->in, "group")));
    const struct cib_resource *failed = NULL;
    RESOURCES_FOREACH (one, r->runner->snapshot) {
        if (o && o->group && one->in == o->group && one->failed_operation &&
            one->failed_time >= r->progress.begun)
            failed = one;
    }
    const struct cib_node *lost = obstacle_unfenced_node(r->runner->snapshot->state);
    g_autofree char *failure = failed ? text_of_failure(failed) : NULL;
    _cleanup_free_ char *reason = NULL;
    if (failure)
        reason = text_format("%s was not moved: %s", failed->name, failure);
    else if (lost)
        reason = text_format("%s is lost and not fenced yet, so Pacemaker starts nothing; wait for "
                             "that, or if it is off: "
                             "'stonith_admin --confirm %s'",
                             lost->name, shell_escaped(lost->name));
    return verdict_end(
        ERR_NODE_CANT_HOST_RESOURCE,
        reason ? reason
               : "Pacemaker does not move it; 'crm_simulate --live-check --show-scores' says why");
}

struct request_verdict request_judge_move(const struct adapter_request *r, bool is_last)
{
    struct plan now = {.snapshot = r->runner->snapshot,
                       .in = r->in,
                       .move = r->plan.move,
                       .moves_from = r->plan.moves_from,
                       .was_active = is_last ? 0 : r->plan.was_active};
    const bool is_drain = !json_object_get(r->in, "group");
    struct request_verdict v = verdict_wait;
    cib_edit_begin(&now.edit, r->runner->snapshot->tree);
    bool has_arrived = is_drain ? plan_has_drained(&now) : plan_has_arrived(&now);
    if (now.edit.code)
        v = verdict_end(now.edit.code, now.edit.reason);
    else if (has_arrived && r->plan.is_part)
        v = verdict_continue;
    else if (has_arrived)
        v = verdict_end(ERR_SUCCESS, NULL);
    else if (is_last && is_drain)
        v = verdict_end(ERR_IO_PENDING, NULL);
    else if (is_last)
        v = refuse_move(r);
    cib_edit_fini(&now.edit);
    return v;
}

/* Returns whether all objects of the request are in the wanted state. */
static bool is_switched(const struct adapter_request *r, enum cib_condition wanted)
{
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(r->in, "groups"), i, id) {
        const struct cib_object *o =
            cluster_snapshot_find(r->runner->snapshot, json_string_value(id));
        if (o && o->group && !o->group->has_anchor && o->group->condition != wanted)
            return false;
    }
    json_array_foreach (json_object_get(r->in, "objects"), i, id) {
        const struct cib_object *o =
            cluster_snapshot_find(r->runner->snapshot, json_string_value(id));
        if (!o && wanted == CIB_ONLINE) /* it was deleted meanwhile */
            return false;
        if (o && o->resource && o->resource->condition != wanted)
            return false;
    }
    return true;
}

uint32_t request_final_code(const struct adapter_request *r)
{
    const char *command = json_text_field(r->in, "command");
    bool is_start = strcmp(command, "online") == 0 || strcmp(command, "restart") == 0;
    bool is_pending = (is_start && !is_switched(r, CIB_ONLINE)) ||
                      (strcmp(command, "offline") == 0 && !is_switched(r, CIB_OFFLINE));
    return is_pending ? ERR_IO_PENDING : ERR_SUCCESS;
}
