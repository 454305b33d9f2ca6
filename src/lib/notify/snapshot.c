/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/port.h"
#include "lib/session/internal.h"
#include "port/filter.h"
#include "port/selected.h"
#include "rpc/rpc_interface.h"

/* ---- reading a snapshot ---- */

void notify_snapshot_fini(struct notify_snapshot *snapshot)
{
    buffer_fini(&snapshot->filters);
    buffer_fini(&snapshot->records);
}

void notify_snapshot_add_filter(struct notify_snapshot *snapshot, const struct snapshot_filter *f)
{
    kind_set_unite(&snapshot->kinds, &f->kinds);
    if (selection_has_groups(f->selection))
        kind_set_add(&snapshot->kinds, CHANGE_GROUP_ADDED);
    selection_count_patterns(f->selection, &snapshot->patterns);
    if (++snapshot->filter_count <= SNAPSHOT_MAX_FILTERS)
        snapshot_filter_encode(f, &snapshot->filters);
}

/* A filter without kinds would get the groups of its selection. But only a port whose snapshot is
 * empty has a position at once. */
static void add_filter_of_port(struct notify_snapshot *snapshot, struct snapshot_filter f)
{
    if (!kind_set_is_empty(&f.kinds))
        notify_snapshot_add_filter(snapshot, &f);
}

uint32_t notify_snapshot_read(struct session *s, struct notify_snapshot *snapshot)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct buffer *filters = &snapshot->filters;
    if (snapshot->filter_count > SNAPSHOT_MAX_FILTERS ||
        filters->size > SNAPSHOT_MAX_FILTERS_SIZE ||
        !selection_allows_patterns(snapshot->patterns)) {
        buffer_clear(filters);
        snapshot_filter_encode(&(struct snapshot_filter){.kinds = snapshot->kinds}, filters);
    }
    if (buffer_failed(filters))
        return ERR_NOT_ENOUGH_MEMORY;
    struct private_SnapshotForFilters a = {
        .filters = {.data = filters->data, .size = (uint32_t)filters->size}};
    const uint32_t error = session_ask(s, &private_op_SnapshotForFilters, &a, &arena);
    if (error != 0)
        return error;
    snapshot->next_revision = (uint64_t)a.revision + 1;
    return buffer_append(&snapshot->records, a.records.data, a.records.size) < 0
               ? ERR_NOT_ENOUGH_MEMORY
               : ERR_SUCCESS;
}

uint32_t notify_snapshot_read_first(struct session *s, struct port_registration *registrations,
                                    size_t count, struct notify_snapshot *ret)
{
    for (const struct port_registration *r = registrations; r < registrations + count; r++)
        add_filter_of_port(ret,
                           (struct snapshot_filter){r->initial_kinds, r->object_id, r->selection});
    return notify_snapshot_read(s, ret);
}

/* ---- a snapshot that comes later ----
 *
 * A port must not pass last known states off as present ones. So one that is created while its node
 * lacks the states delivers nothing, and a thread of the session gives it a snapshot later.
 *
 * The question for the states comes before the snapshot. If the node loses them in between, the
 * snapshot is still as new as the answer. */

uint32_t notify_snapshot_await(struct notify_port *p)
{
    pthread_mutex_lock(&p->lock);
    p->awaits_snapshot = true;
    const uint32_t error = p->state == NOTIFY_BOUND ? notify_session_check_ports(p->session) : 0;
    pthread_mutex_unlock(&p->lock);
    return error;
}

static bool awaits_snapshot_locked(const struct notify_port *p, const struct session *s)
{
    return p->state == NOTIFY_BOUND && p->session->session == s && p->awaits_snapshot &&
           !p->is_snapshot_too_large;
}

/* Returns whether the port waits, and adds its filters if so. */
static bool add_filters_of_waiting_port(struct notify_port *p, const struct session *s,
                                        struct notify_snapshot *snapshot)
{
    pthread_mutex_lock(&p->lock);
    const bool waits = awaits_snapshot_locked(p, s);
    for (size_t i = 0; waits && i < p->port->registration_count; i++) {
        const struct registration *r = p->port->registrations[i];
        add_filter_of_port(snapshot,
                           (struct snapshot_filter){r->initial_kinds, r->object_id,
                                                    r->selected ? r->selected->selection : NULL});
    }
    pthread_mutex_unlock(&p->lock);
    return waits;
}

static void begin_at_snapshot_locked(struct notify_port *p, struct notify_snapshot *snapshot)
{
    _cleanup_(feed_unrefp) struct feed *feed = feed_ref(p->reader.feed);
    port_start_over(p->port, snapshot->next_revision);
    port_set_snapshot(p->port, &snapshot->records);
    port_reader_begin_history(&p->reader, feed);
    p->doubt = (struct notify_doubt){0};
    p->awaits_snapshot = false;
    notify_port_changed_locked(p);
}

/* Returns false if the states are unknown. The program hears of a snapshot that is too large. After
 * any other failure the port just keeps waiting. */
static bool supply_snapshot(struct notify_port *p, struct session *s,
                            struct notify_snapshot *snapshot)
{
    const uint64_t generation = session_generation(s);
    struct notify_feed_state state;
    if (generation == 0 || notify_read_feed_state(s, generation, &state) != 0 || state.lacks_states)
        return false;
    const uint32_t error = notify_snapshot_read(s, snapshot);
    if (error == ERR_NOT_ENOUGH_QUOTA) {
        pthread_mutex_lock(&p->lock);
        p->is_snapshot_too_large = true;
        notify_port_changed_locked(p);
        pthread_mutex_unlock(&p->lock);
    }
    if (error != 0 || session_catch_up(s, generation) != 0 || session_generation(s) != generation)
        return true;
    pthread_mutex_lock(&p->lock);
    if (awaits_snapshot_locked(p, s) && p->generation == generation)
        begin_at_snapshot_locked(p, snapshot);
    pthread_mutex_unlock(&p->lock);
    return true;
}

bool notify_snapshots_supply(struct session *s)
{
    bool has_waiting = false, knows_states = true;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        _cleanup_(notify_snapshot_fini) struct notify_snapshot snapshot = {0};
        if (knows_states && add_filters_of_waiting_port(p, s, &snapshot)) {
            has_waiting = true;
            knows_states = supply_snapshot(p, s, &snapshot);
        }
    }
    return !has_waiting;
}
