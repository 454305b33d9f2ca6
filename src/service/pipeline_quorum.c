/* SPDX-License-Identifier: MIT */
#include <inttypes.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/macro.h"
#include "service/pipeline_internal.h"

/* This file knows whether the node has quorum and the present state of the cluster. Without them
 * its programs see only the last known states, and are told so. */

#define FROZEN_MS 2000 /* in a cluster the loop has a heartbeat every second */

/* ---- syncs: requests without a command ---- */

static void notice_freeze(struct pipeline *p)
{
    if (!p->options.is_replicated)
        return;
    const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
    if (now_ms - p->last_event_ms >= FROZEN_MS)
        p->wakefulness = WAS_FROZEN;
    p->last_event_ms = now_ms;
}

bool pipeline_was_frozen(struct pipeline *p)
{
    notice_freeze(p);
    return p->wakefulness != STAYED_AWAKE;
}

static void answer_waits(struct pipeline_wait *w, uint32_t code)
{
    while (w) {
        struct pipeline_wait *next = w->next;
        w->done(w, code);
        w = next;
    }
}

static void on_sync_ended(struct replication_request *q, uint32_t code, const char *)
{
    struct pipeline *p = container_of(q, struct pipeline, sync);
    if (!code && p->wakefulness == SYNCS_AFTER_FREEZE)
        p->wakefulness = STAYED_AWAKE;
    answer_waits(TAKE_PTR(p->syncing), code);
}

/* Sends a request without a command: before its answer, this node gets all that was committed
 * earlier. In a cluster it costs a commit on all nodes, and programs that may only read can ask for
 * it. So there is one at a time, for all waits. */
void pipeline_send_sync(struct pipeline *p)
{
    notice_freeze(p);
    if (p->syncing || !p->next_syncing)
        return;
    if (p->wakefulness == WAS_FROZEN)
        p->wakefulness = SYNCS_AFTER_FREEZE;
    p->syncing = TAKE_PTR(p->next_syncing);
    p->sync = (struct replication_request){.answered = on_sync_ended, .failed = on_sync_ended};
    const uint32_t code = p->replication->methods->request(p->replication, NULL, &p->sync);
    if (code)
        answer_waits(TAKE_PTR(p->syncing), code);
}

void pipeline_sync(struct pipeline *p, struct pipeline_wait *w)
{
    w->next = p->next_syncing; /* pipeline_send_sync() comes next */
    p->next_syncing = w;
}

void pipeline_end_syncs(struct pipeline *p)
{
    answer_waits(TAKE_PTR(p->next_syncing), ERR_CLUSTER_NODE_SHUTTING_DOWN);
}

/* A sync that comes before the leader's engine has compared the model with the cluster waits for
 * that. */
void pipeline_execute_sync(struct pipeline *p, uint64_t number)
{
    if (p->is_compared || buffer_append(&p->early_syncs, &number, sizeof(number)) < 0)
        pipeline_answer(p, number, ERR_SUCCESS, NULL);
}

void pipeline_compared(struct pipeline *p)
{
    _cleanup_(buffer_fini) struct buffer early = p->early_syncs;
    p->early_syncs = (struct buffer){0};
    p->is_compared = true;
    p->options.engine.recorded_until_ns = INT64_MAX;
    for (size_t i = 0; i < early.size / sizeof(uint64_t); i++)
        pipeline_answer(p, ((const uint64_t *)early.data)[i], ERR_SUCCESS, NULL);
}

void pipeline_forget_comparison(struct pipeline *p)
{
    p->is_compared = false;
    buffer_clear(&p->early_syncs);
}

/* ---- quorum ---- */

const char *pipeline_no_leader_reason(const struct pipeline *p)
{
    return p->no_leader_reason;
}

bool pipeline_lacks_only_leader(const struct pipeline *p)
{
    return p->has_quorum && p->no_leader_reason;
}

bool pipeline_waits_after_crash(const struct pipeline *p)
{
    return !feed_has_quorum(p->feed) && p->engine && p->engine->methods->follows_crash &&
           p->engine->methods->follows_crash(p->engine);
}

bool pipeline_knows_states(const struct pipeline *p)
{
    return feed_has_quorum(p->feed) && !p->shows_wait;
}

const struct corosync_wait *pipeline_corosync_wait(const struct pipeline *p)
{
    return p->shows_wait ? &p->options.engine.corosync_wait : NULL;
}

int64_t pipeline_knew_states_until(const struct pipeline *p)
{
    return p->knew_until_ns > 0 ? p->knew_until_ns : model_time(p->model);
}

bool pipeline_may_lag(const struct pipeline *p)
{
    return p->phase == PHASE_FOLLOWING && !p->no_leader_reason;
}

const char *pipeline_trouble(const struct pipeline *p)
{
    if (p->no_leader_reason || p->has_quorum)
        return p->no_leader_reason ? p->no_leader_reason : "";
    return NO_QUORUM_CAUSE "; " NO_QUORUM_REMEDY;
}

bool pipeline_lacks_only_quorum(const struct pipeline *p)
{
    return !p->has_quorum && !p->no_leader_reason;
}

static bool has_quorum_and_leader(const struct pipeline *p)
{
    return p->has_quorum && !p->no_leader_reason;
}

static void forget_ended_wait(struct pipeline *p)
{
    p->shows_wait = p->shows_wait && p->options.engine.corosync_wait.ended_ns == 0;
}

/* After an error pipeline_no_leader() follows. */
static void on_state_checked(struct pipeline_wait *w, uint32_t error)
{
    struct pipeline *p = container_of(w, struct pipeline, check);
    forget_ended_wait(p);
    p->knowledge = !error && has_quorum_and_leader(p) ? KNOWS_PRESENT_STATE : KNOWS_LAST_STATE;
    if (error)
        return;
    if (p->phase == PHASE_FOLLOWING)
        p->options.engine.recorded_until_ns = INT64_MAX;
    pipeline_show_quorum(p);
    if (p->phase == PHASE_FOLLOWING)
        pipeline_report_ready(p);
}

void pipeline_check_state(struct pipeline *p)
{
    p->check.done = on_state_checked;
    p->knowledge = ASKS_LEADER;
    pipeline_sync(p, &p->check);
}

/* Returns whether this node has every change of the cluster. The leader has them all, because it
 * makes them. The other nodes may lack some after a loss of quorum, until the leader has
 * answered. */
static bool has_present_state(const struct pipeline *p)
{
    return p->knowledge == KNOWS_PRESENT_STATE || (p->phase == PHASE_RUNNING && p->is_compared);
}

/* Tells programs whether this node has quorum; there is none without a leader. When it is back,
 * programs learn it together with what has happened meanwhile. */
void pipeline_show_quorum(struct pipeline *p)
{
    const bool is_quorate = has_quorum_and_leader(p);
    if (!is_quorate && p->knowledge == KNOWS_PRESENT_STATE)
        p->knowledge = KNOWS_LAST_STATE;
    if (feed_has_quorum(p->feed) == is_quorate)
        return;
    if (is_quorate && !has_present_state(p)) {
        if (p->knowledge == KNOWS_LAST_STATE)
            pipeline_check_state(p);
        return;
    }
    if (is_quorate)
        log_info("quorum_regained");
    else
        log_warning("quorum_lost reason=%s consequence=%s", log_quote(pipeline_trouble(p)),
                    log_quote("ClusPort accepts no requests on this node meanwhile"));
    if (pipeline_knows_states(p))
        p->knew_until_ns = MIN(p->options.engine.recorded_until_ns, clock_now_ns(CLOCK_REALTIME));
    forget_ended_wait(p);
    feed_set_quorum(p->writer, is_quorate);
    p->options.published(p->options.context);
}

/* A wait is no loss of quorum. After it the states stay the last known ones until the leader has
 * answered: a node may be lost. */
void pipeline_note_wait(void *context, const struct corosync_wait *wait)
{
    struct pipeline *p = context;
    const bool has_quorum = feed_has_quorum(p->feed);
    if (pipeline_knows_states(p)) {
        log_info("corosync_waits consequence=%s", log_quote("requests wait too"));
        p->knew_until_ns = wait->since_ns;
    }
    p->options.engine.corosync_wait = *wait;
    /* A wait must not make an earlier loss of quorum look harmless. */
    p->shows_wait = has_quorum || (wait->is_overdue && wait->ended_ns == 0);
    p->options.published(p->options.context);
    if (wait->ended_ns == 0)
        return;
    log_info("corosync_waited ms=%" PRId64 " node=%s", wait->length_ms, log_quote(wait->node));
    if (p->engine && p->engine->methods->waited)
        p->engine->methods->waited(p->engine);
    if (has_quorum && p->knowledge != ASKS_LEADER)
        pipeline_check_state(p);
}

void pipeline_no_leader(void *context, const char *reason)
{
    struct pipeline *p = context;
    if (reason && !feed_has_quorum(p->feed)) /* Corosync has reported the loss first */
        log_warning("no_leader reason=%s", log_quote(reason));
    if (reason && p->options.engine.recorded_until_ns == INT64_MAX)
        p->options.engine.recorded_until_ns = clock_now_ns(CLOCK_REALTIME);
    /* A leader that was only slow continues its term, so no comparison follows. */
    if (!reason && p->phase == PHASE_RUNNING && p->is_compared)
        p->options.engine.recorded_until_ns = INT64_MAX;
    free(p->no_leader_text);
    p->no_leader_text = reason ? strdup(reason) : NULL;
    p->no_leader_reason =
        reason && !p->no_leader_text ? "the cluster has no leader" : p->no_leader_text;
    pipeline_show_quorum(p);
    pipeline_report_ready(p); /* even without a model, so that users can ask for the reason */
}

/* ---- changes that cannot be published ---- */

static const char *find_journal_obstacle(const struct pipeline *p)
{
    if (pipeline_storage_state(p) == STORAGE_FAILS)
        return "journal-failed";
    return p->replication->methods->is_stalled(p->replication) ? "journal-stalled" : NULL;
}

static bool is_model_mirror(const struct model *m)
{
    return model_cluster(m) && model_cluster(m)->is_mirror;
}

/* The check of a loss waits for the journal too. In a mirror it is Pacemaker's, and may be far off,
 * so only a state that Pacemaker does not vouch for counts there. */
bool pipeline_awaits_check(const struct model *m, const struct resource *r)
{
    return is_model_mirror(m) ? r->is_unprobed
                              : r->o.state == RESOURCE_ONLINE && (!r->verified || r->loss);
}

static bool has_unchecked_resource(const struct model *m)
{
    const struct map *resources = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e))
        if (pipeline_awaits_check(m, e->value))
            return true;
    return false;
}

const char *pipeline_feed_obstacle(struct pipeline *p)
{
    const char *obstacle = find_journal_obstacle(p);
    if (obstacle) {
        p->is_checked = false;
        return obstacle;
    }
    const struct corosync_wait *wait = pipeline_corosync_wait(p);
    if (wait && (clock_now_ms(CLOCK_MONOTONIC) - wait->since_ms) / 1000 >= REPLICATION_STALL_S)
        return "corosync-waits";
    if (!p->is_checked || is_model_mirror(p->model)) /* Pacemaker can end at any time */
        p->is_checked = !has_unchecked_resource(p->model);
    return p->is_checked ? NULL : "checking";
}

bool pipeline_has_present_states(const struct pipeline *p)
{
    return pipeline_knows_states(p) && !find_journal_obstacle(p);
}

/* A port that is current stays so in a short wait of Corosync, but no new one becomes current. */
const char *pipeline_stale_reason(struct pipeline *p)
{
    if (!feed_has_quorum(p->feed))
        return "no-quorum";
    if (p->shows_wait && !find_journal_obstacle(p))
        return "corosync-waits";
    if (pipeline_has_present_states(p) && pipeline_was_frozen(p))
        return "behind";
    const char *obstacle = pipeline_feed_obstacle(p);
    return obstacle ? obstacle : "";
}
