/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include "base/clock.h"
#include "replication/corosync/internal.h"

/* Notices that Corosync waits. No peer is to blame then, so the time limits of the leader and of
 * requests stand still until a new membership is overdue. internal.h has the diagram. Ticks are
 * counted for the reason that base/silence.h gives. */

#define PROBE_AFTER_MS (TICK_MS * 3 / 2) /* a heartbeat is late */
#define MEMBERSHIP_MARGIN_MS 5000        /* for the exchange that follows Corosync's timeouts */

/* A Corosync that is frozen or busy with a new membership does not answer, so a thread asks it. */
struct inspection {
    struct worker_job job;
    struct corosync_replication *owner;
    struct group_view view;
    int result;
};

static void report_corosync_wait(struct corosync_replication *c)
{
    struct waiting *w = &c->waiting;
    const int64_t limit_ms =
        w->timing.membership_ms > 0
            ? w->timing.membership_ms + w->timing.device_ms + MEMBERSHIP_MARGIN_MS
            : TAKEOVER_TICKS * TICK_MS;
    w->wait.until_ns = w->wait.since_ns + limit_ms * NS_PER_MS;
    w->wait.length_ms = clock_now_ms(CLOCK_MONOTONIC) - w->wait.since_ms;
    w->wait.is_overdue = w->silent_ms >= limit_ms;
    c->host.waits(c->host.context, &w->wait);
}

void waiting_name_node(struct corosync_replication *c, const uint32_t *reached, size_t count)
{
    const struct membership *m = &c->membership;
    struct corosync_wait *wait = &c->waiting.wait;
    for (size_t i = 0, silent = 0; i < m->ring_count && is_corosync_waiting(c); i++)
        if (m->ring[i] != channel_self(c->channel) && !group_lists_node(reached, count, m->ring[i]))
            snprintf(wait->node, sizeof(wait->node), "%s",
                     ++silent == 1 ? configured_node_name(c, m->ring[i]) : "");
}

static void run_inspection(struct worker_job *job)
{
    struct inspection *i = container_of(job, struct inspection, job);
    i->result = group_inspect(&i->view);
}

static void on_inspection_done(struct worker_job *job)
{
    _cleanup_free_ struct inspection *i = container_of(job, struct inspection, job);
    struct corosync_replication *c = i->owner;
    c->waiting.is_inspecting = false;
    if (i->result == 0)
        c->waiting.timing = i->view.timing;
    if (i->result < 0 || !is_corosync_waiting(c) || is_out_of_group(c))
        return;
    if (i->view.knows_links)
        waiting_name_node(c, i->view.reached, i->view.reached_count);
    report_corosync_wait(c);
}

static void start_inspection(struct corosync_replication *c)
{
    struct waiting *w = &c->waiting;
    if (w->is_inspecting ||
        (!w->inspector && worker_create(c->options.loop, "inspector", 1, &w->inspector) < 0))
        return;
    struct inspection *i = malloc(sizeof(*i));
    if (!i)
        return;
    *i =
        (struct inspection){.job = {.run = run_inspection, .done = on_inspection_done}, .owner = c};
    w->is_inspecting = true;
    worker_submit(w->inspector, &i->job);
}

static int on_delivery_late(sd_event_source *source, uint64_t, void *context)
{
    struct corosync_replication *c = context;
    struct waiting *w = &c->waiting;
    corosync_start_timer(source, TICK_USEC);
    if (w->flow == FLOW_DELIVERS) {
        w->flow = FLOW_PROBED;
        w->silent_ms = PROBE_AFTER_MS;
        w->wait = (struct corosync_wait){
            .since_ns = clock_now_ns(CLOCK_REALTIME) - PROBE_AFTER_MS * NS_PER_MS,
            .since_ms = clock_now_ms(CLOCK_MONOTONIC) - PROBE_AFTER_MS};
        channel_probe(c->channel);
        return 0;
    }
    w->flow = FLOW_WAITS;
    w->silent_ms += TICK_MS;
    if (!*w->wait.node)
        start_inspection(c);
    report_corosync_wait(c);
    if (w->wait.is_overdue && c->leader.leadership != LEADER_MISSING)
        leader_miss(c);
    return 0;
}

void waiting_on_delivery(void *context)
{
    struct corosync_replication *c = context;
    struct waiting *w = &c->waiting;
    const bool has_waited = is_corosync_waiting(c);
    w->flow = FLOW_DELIVERS;
    corosync_start_timer(w->timer, PROBE_AFTER_MS * UINT64_C(1000));
    if (!has_waited)
        return;
    w->wait.ended_ns = clock_now_ns(CLOCK_REALTIME);
    report_corosync_wait(c);
    if (c->leader.is_elected && !heartbeat_lasting_stall(c))
        leader_found(c);
}

/* New members do not end a wait, because Corosync then waits for its quorum device. */
void waiting_note_members(struct corosync_replication *c)
{
    c->waiting.wait.has_new_members = true;
    if (c->waiting.flow == FLOW_DELIVERS || c->membership.member_count == 0)
        waiting_on_delivery(c);
    if (c->membership.member_count == 0)
        sd_event_source_set_enabled(c->waiting.timer, SD_EVENT_OFF);
    else
        start_inspection(c);
}

/* After a delay of this process, the messages that have arrived come before the timer. */
int waiting_init(struct corosync_replication *c)
{
    const int r = corosync_add_timer(c, on_delivery_late, &c->waiting.timer);
    return r < 0 ? r : sd_event_source_set_priority(c->waiting.timer, SD_EVENT_PRIORITY_NORMAL + 1);
}
