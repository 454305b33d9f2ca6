/* SPDX-License-Identifier: MIT */
#include "replication/corosync/internal.h"

/* Notices a leader that stays in the group, but does not do its work. The leader says every second
 * whether it does. A node that has not heard so for a while counts the leader as missing, so its
 * states are stale and its callers get an answer. This changes neither the members nor the epoch.
 *
 * Ticks are counted for the reason that base/silence.h gives. */

#define SILENT_TICKS 3
#define OFFER_TICKS 5 /* each offer causes an election, which the same node may win */

enum stall heartbeat_lasting_stall(const struct corosync_replication *c)
{
    const struct heartbeat *h = &c->heartbeat;
    if (!h->is_expected || h->stalled_ticks < TAKEOVER_TICKS)
        return STALL_NONE;
    return h->silent_ticks >= SILENT_TICKS ? STALL_SILENCE : h->stall;
}

bool heartbeat_is_stalled(const struct replication *r)
{
    const struct heartbeat *h = &corosync_of(r)->heartbeat;
    return h->is_expected && h->stalled_ticks >= REPLICATION_STALL_S &&
           (h->stall == STALL_COMMIT || h->stall == STALL_OWN_DISK);
}

void heartbeat_send(struct corosync_replication *c)
{
    struct heartbeat *h = &c->heartbeat;
    struct buffer m = {0};
    if (!is_leader(c))
        return;
    const bool has_same_batch = c->leader.batch && c->leader.batch_count == h->batch_count;
    h->batch_count = c->leader.batch_count;
    if (has_same_batch && !has_running_job(c) && c->jobs.last_applied == c->jobs.last_published)
        c->host.stuck(c->host.context);
    if (is_corosync_waiting(c))
        return;
    buffer_append_u32(&m, MESSAGE_HEARTBEAT);
    buffer_append_u32(&m, h->engine_lags   ? STALL_ENGINE
                          : has_same_batch ? STALL_COMMIT
                                           : STALL_NONE);
    buffer_append_u32(&m, !c->leader.can_lead);
    channel_send(c->channel, &m, false);
}

/* A node without Pacemaker wins an election if its journal is longer. The states would then stand
 * still. */
static void offer_to_lead(struct corosync_replication *c)
{
    if (!c->leader.can_lead || is_leader(c) || c->heartbeat.offer_ticks > 0 ||
        replica_needs_copy(c->replica) || c->catch_up.has_asked)
        return;
    c->heartbeat.offer_ticks = OFFER_TICKS;
    corosync_send_signal(c, MESSAGE_ABLE);
}

void heartbeat_receive(struct corosync_replication *c, struct reader *in)
{
    struct heartbeat *h = &c->heartbeat;
    const uint32_t stall = reader_u32(in), is_unable = reader_u32(in);
    if (in->failed)
        return;
    if (is_unable)
        offer_to_lead(c);
    if (!h->is_expected)
        corosync_start_timer(h->tick, TICK_USEC);
    h->is_expected = true;
    h->silent_ticks = 0;
    h->stall = stall < STALL_SILENCE ? (enum stall)stall : STALL_SILENCE;
    if (c->jobs.job.kind == JOB_WRITE && c->jobs.last_published == h->published && !h->stall)
        h->stall = STALL_OWN_DISK;
    h->published = c->jobs.last_published;
    if (heartbeat_lasting_stall(c) &&
        c->leader.leadership == LEADER_KNOWN) /* the same leader has won an election */
        leader_miss(c);
    if (h->stall != STALL_NONE)
        return;
    h->stalled_ticks = 0;
    if (c->leader.leadership == LEADER_MISSING)
        leader_found(c);
}

static int on_heartbeat_tick(sd_event_source *source, uint64_t, void *context)
{
    struct corosync_replication *c = context;
    struct heartbeat *h = &c->heartbeat;
    corosync_start_timer(source, TICK_USEC);
    heartbeat_send(c);
    if (is_corosync_waiting(c))
        return 0;
    h->silent_ticks++;
    h->offer_ticks -= h->offer_ticks > 0;
    if (++h->stalled_ticks >= TAKEOVER_TICKS && c->leader.leadership == LEADER_KNOWN)
        leader_miss(c);
    return 0;
}

/* An election does not end a stall: the same node may lead again. */
void heartbeat_end_epoch(struct corosync_replication *c)
{
    c->heartbeat.is_expected = false;
    sd_event_source_set_enabled(c->heartbeat.tick, SD_EVENT_OFF);
}

bool heartbeat_allows_election(struct corosync_replication *c)
{
    return ++c->heartbeat.stalled_ticks < TAKEOVER_TICKS;
}

void heartbeat_set_lagging(struct replication *r, bool lags)
{
    corosync_of(r)->heartbeat.engine_lags = lags;
}

int heartbeat_init(struct corosync_replication *c)
{
    return corosync_add_timer(c, on_heartbeat_tick, &c->heartbeat.tick);
}
