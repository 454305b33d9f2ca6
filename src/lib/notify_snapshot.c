/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/macro.h"
#include "lib/notify_port.h"
#include "lib/session_internal.h"
#include "port/filter.h"
#include "rpc/rpc_interface.h"

/* A port must not pass last known states off as present ones. So one that is created while its node
 * lacks the states delivers nothing, and a thread of the session gives it a snapshot later.
 *
 * The question for the states comes before the snapshot. If the node loses them in between, the
 * snapshot is still as new as the answer. */

bool notify_kinds_have_registry(const uint64_t *kinds)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (change_kind_info(kind)->object == OBJECT_REGISTRY && filter_has_kind(kinds, kind))
            return true;
    return false;
}

static uint32_t keep_snapshot(int64_t revision, const struct rpc_bytes *objects,
                              struct notify_snapshot *ret)
{
    ret->next_revision = (uint64_t)revision + 1;
    return buffer_append(&ret->records, objects->data, objects->size) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                          : 0;
}

/* The registry can be far larger than all objects, and the service does nothing else while it makes
 * a snapshot. So only a port that would deliver the registry asks for it. */
uint32_t notify_snapshot_read(struct session *s, bool has_registry, struct notify_snapshot *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    if (!has_registry) {
        struct private_SnapshotOfObjects a = {0};
        const uint32_t error = session_ask(s, &private_op_SnapshotOfObjects, &a, &arena);
        return error ? error : keep_snapshot(a.revision, &a.objects, ret);
    }
    struct private_Snapshot whole = {0};
    const uint32_t error = session_ask(s, &private_op_Snapshot, &whole, &arena);
    return error ? error : keep_snapshot(whole.revision, &whole.objects, ret);
}

uint32_t notify_snapshot_await(struct notify_port *p)
{
    pthread_mutex_lock(&p->lock);
    p->snapshot_wait = SNAPSHOT_AWAITED;
    const uint32_t error = p->state == NOTIFY_BOUND ? notify_session_check_ports(p->session) : 0;
    pthread_mutex_unlock(&p->lock);
    return error;
}

static bool awaits_snapshot_locked(const struct notify_port *p, const struct session *s)
{
    return p->state == NOTIFY_BOUND && p->session->session == s &&
           p->snapshot_wait != SNAPSHOT_NOT_AWAITED;
}

/* Marks the ports that the next snapshot serves. Returns whether there are any. */
static bool mark_snapshot_waits(const struct session *s, bool *ret_needs_registry)
{
    bool has_any = false;
    *ret_needs_registry = false;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (awaits_snapshot_locked(p, s)) {
            p->snapshot_wait = SNAPSHOT_ASKED;
            *ret_needs_registry |= notify_kinds_have_registry(p->port->kinds);
            has_any = true;
        }
        pthread_mutex_unlock(&p->lock);
    }
    return has_any;
}

/* Without memory the port keeps waiting. */
static void begin_at_snapshot_locked(struct notify_port *p, const struct notify_snapshot *snapshot)
{
    _cleanup_(feed_unrefp) struct feed *feed = feed_ref(p->reader.feed);
    _cleanup_(buffer_fini) struct buffer copy = {0};
    if (buffer_append(&copy, snapshot->records.data, snapshot->records.size) < 0)
        return;
    port_start_over(p->port, snapshot->next_revision);
    port_set_snapshot(p->port, &copy);
    port_reader_begin_history(&p->reader, feed);
    p->doubt = (struct notify_doubt){0};
    p->snapshot_wait = SNAPSHOT_NOT_AWAITED;
    notify_port_changed_locked(p);
}

static void hand_out_snapshot(const struct session *s, uint64_t generation,
                              const struct notify_snapshot *snapshot)
{
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        pthread_mutex_lock(&p->lock);
        if (awaits_snapshot_locked(p, s) && p->snapshot_wait == SNAPSHOT_ASKED &&
            p->generation == generation)
            begin_at_snapshot_locked(p, snapshot);
        pthread_mutex_unlock(&p->lock);
    }
}

bool notify_snapshots_supply(struct session *s)
{
    const uint64_t generation = session_generation(s);
    struct notify_snapshot snapshot = {0};
    struct notify_feed_state state;
    bool needs_registry;

    if (!mark_snapshot_waits(s, &needs_registry))
        return true;
    if (generation == 0 || notify_read_feed_state(s, generation, &state) != 0 || state.lacks_states)
        return false;
    if (notify_snapshot_read(s, needs_registry, &snapshot) == 0 &&
        session_catch_up(s, generation) == 0 && session_generation(s) == generation)
        hand_out_snapshot(s, generation, &snapshot);
    buffer_fini(&snapshot.records);
    return false;
}
