/* SPDX-License-Identifier: MIT */
#include "port/port.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/macro.h"
#include "feed/feed.h"
#include "port/filter.h"
#include "port/port_internal.h"
#include "port/selected.h"

/* Keeps a port's registrations, and notes the synthetic events that its owner reports. */

struct port *port_create(enum port_version version, const char *cluster_name,
                         uint64_t next_revision)
{
    struct port *p = calloc(1, sizeof(*p));
    if (!p)
        return NULL;
    p->version = version;
    p->report_lost = version == PORT_CLUSPORT;
    p->revision = next_revision;
    p->cluster_name = strdup(cluster_name ? cluster_name : "");
    if (!p->cluster_name) {
        free(p);
        return NULL;
    }
    return p;
}

static void registration_free(struct registration *r)
{
    free(r->object_id);
    free(r->owner_name);
    selected_destroy(r->selected);
    free(r);
}

void port_destroy(struct port *p)
{
    if (!p)
        return;
    for (size_t i = 0; i < p->registration_count; i++)
        registration_free(p->registrations[i]);
    free(p->registrations);
    free(p->cluster_name);
    buffer_fini(&p->snapshot);
    buffer_fini(&p->values);
    port_forget_trace(p);
    free(p->trace);
    free(p);
}

/* ---- registering ---- */

static int registration_create(const struct port_registration *wanted, enum port_version version,
                               struct registration **ret)
{
    struct registration *r = calloc(1, sizeof(*r));
    if (!r)
        return -ENOMEM;
    r->key = wanted->key;
    r->owner = wanted->owner;
    r->parent = wanted->parent;
    r->from = wanted->from;
    r->until = PORT_OPEN;
    int error = registration_set_events(r, wanted, version);
    if (error == 0 && wanted->owner_name && *wanted->owner_name &&
        !(r->owner_name = strdup(wanted->owner_name)))
        error = -ENOMEM;
    if (error == 0 && wanted->object_id && !(r->object_id = strdup(wanted->object_id)))
        error = -ENOMEM;
    if (error == 0 && wanted->selection &&
        !(r->selected = selected_create(wanted->selection, r->kinds)))
        error = -ENOMEM;
    if (error < 0)
        registration_free(r);
    else
        *ret = r;
    return error;
}

/* Adds the kinds that the registrations from `first` on ask for. */
static void port_add_kinds(struct port *p, size_t first)
{
    for (size_t i = first; i < p->registration_count; i++) {
        const struct registration *r = p->registrations[i];
        for (size_t word = 0; word < PORT_KIND_WORDS; word++) {
            p->kinds[word] |= r->kinds[word];
            p->read_kinds[word] |= r->kinds[word] | r->parameter_kinds[word];
        }
        if (r->selected) {
            selected_add_kinds(r->selected, p->read_kinds);
            p->has_selection = true;
            p->trace->has_groups |= r->selected->groups != NULL;
            p->lacks_groups = p->trace->has_groups;
        }
        p->wanted_currency |= r->currency;
        /* Such a port must keep up with the changes that it skips, or they would overrun it. */
        if (r->currency)
            p->wake_bits = UINT32_MAX;
        if (registration_asks_for(r, p->version, SYNTHETIC_RECONNECT))
            p->wake_bits |= feed_bits_of_kind(CHANGE_QUORUM_STATE);
    }
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (filter_has_kind(p->read_kinds, kind))
            p->wake_bits |= feed_bits_of_kind(kind);
}

/* Adds a quorum event to the registrations from `first` on, or cancels one that is obsolete. */
static void toggle_quorum_events(struct port *p, size_t first)
{
    for (size_t i = first; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        bool pending = r->pending & SYNTHETIC_QUORUM;
        bool peeked = r == p->peeked_registration && p->peeked_event == SYNTHETIC_QUORUM;
        if (peeked || (r->until != PORT_OPEN && !pending) ||
            !registration_asks_for(r, p->version, SYNTHETIC_QUORUM))
            continue;
        r->pending ^= SYNTHETIC_QUORUM;
        if (pending)
            p->pending_count--;
        else
            p->pending_count++;
    }
}

int port_add(struct port *p, const struct port_registration *registrations, size_t count)
{
    uint64_t group_kinds[PORT_KIND_WORDS] = {};
    size_t first = p->registration_count;
    int r = 0;

    if (!ARRAY_RESERVE(p->registrations, p->registration_capacity, first + count))
        return -ENOMEM;
    for (size_t i = 0; i < count; i++)
        if (selection_has_groups(registrations[i].selection))
            selected_add_group_kinds(group_kinds);
    for (size_t i = 0; i < count; i++)
        if (registrations[i].selection && port_trace_kinds(p, group_kinds) < 0)
            return -ENOMEM;
    for (size_t i = 0; i < count && r == 0; i++) {
        r = registration_create(&registrations[i], p->version,
                                &p->registrations[p->registration_count]);
        p->registration_count += r == 0;
    }
    if (r < 0) {
        while (p->registration_count > first)
            registration_free(p->registrations[--p->registration_count]);
        return r;
    }
    if (first == 0 && count > 0 && p->lost_first == 0)
        p->revision = registrations[0].from; /* no registration asks for earlier changes */
    if (count > 0)
        registrations_set_parameter_kinds(p->registrations + first, count, p->version);
    port_add_kinds(p, first);
    if (p->quorum_lost) {
        p->quorum_changed.revision = MAX(p->quorum_changed.revision, p->peeked_before);
        toggle_quorum_events(p, first);
    }
    return 0;
}

void port_set_snapshot(struct port *p, struct buffer *records)
{
    buffer_fini(&p->snapshot);
    p->snapshot = *records;
    p->snapshot_at = 0;
    *records = (struct buffer){0};
}

/* ---- events outside the history ---- */

void port_remove_ended(struct port *p)
{
    size_t kept = 0;

    if (p->closed_count == 0 || p->next_registration != 0 || p->lost_first != 0)
        return;
    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        if (r->until <= p->revision && r->pending == 0) {
            registration_free(r);
            p->closed_count--;
        } else {
            p->registrations[kept++] = r;
        }
    }
    if (kept == p->registration_count)
        return;
    p->registration_count = kept;
    memset(p->kinds, 0, sizeof(p->kinds));
    memset(p->read_kinds, 0, sizeof(p->read_kinds));
    p->wake_bits = 0;
    port_add_kinds(p, 0);
}

/* Returns the revision for a synthetic event that happens before next_revision. It must come after
 * a notification that the program has peeked at, and after a change that some registrations have
 * already got. */
static uint64_t next_moment(const struct port *p, uint64_t next_revision)
{
    bool half_delivered = p->next_registration > 0 && p->lost_first == 0 && p->snapshot.size == 0;
    return MAX(next_revision, MAX(p->peeked_before, p->revision + half_delivered));
}

static bool is_open_of(const struct registration *r, uint64_t owner)
{
    return (r->owner == owner || r->parent == owner) && r->until == PORT_OPEN;
}

bool port_has_owner(const struct port *p, uint64_t owner)
{
    for (size_t i = 0; i < p->registration_count; i++)
        if (is_open_of(p->registrations[i], owner))
            return true;
    return false;
}

/* Ends the registrations of a handle. `until` is a revision or PORT_UNRESOLVED. */
static void end_registrations(struct port *p, uint64_t owner, uint64_t until, int64_t closed_ns)
{
    if (owner == 0)
        return;
    p->serial++;
    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        if (!is_open_of(r, owner))
            continue;
        r->until = until;
        r->closed_ns = closed_ns;
        r->close_serial = p->serial;
        p->closed_count++;
        p->unresolved_count += until == PORT_UNRESOLVED;
        if (r->owner == owner && registration_asks_for(r, p->version, SYNTHETIC_HANDLE_CLOSE)) {
            r->pending |= SYNTHETIC_HANDLE_CLOSE;
            p->pending_count++;
        }
    }
    port_remove_ended(p);
}

void port_handle_closed(struct port *p, uint64_t owner, uint64_t next_revision)
{
    end_registrations(p, owner, next_moment(p, next_revision), 0);
}

void port_handle_closed_disconnected(struct port *p, uint64_t owner, int64_t closed_ns)
{
    end_registrations(p, owner, PORT_UNRESOLVED, closed_ns);
}

void port_resolve_closes(struct port *p, int64_t began_ns, uint64_t incarnation_revision,
                         uint64_t next_revision)
{
    for (size_t i = 0; i < p->registration_count && p->unresolved_count > 0; i++) {
        struct registration *r = p->registrations[i];
        if (r->until != PORT_UNRESOLVED)
            continue;
        r->until = next_moment(p, r->closed_ns < began_ns ? incarnation_revision : next_revision);
        p->unresolved_count--;
    }
    port_remove_ended(p);
}

bool port_owes_close(const struct port *p, uint64_t owner)
{
    bool is_concerned = false, owes_close = false;
    for (size_t i = 0; i < p->registration_count; i++) {
        const struct registration *r = p->registrations[i];
        is_concerned |= r->owner == owner || r->parent == owner;
        owes_close |= r->pending & SYNTHETIC_HANDLE_CLOSE;
    }
    return is_concerned && owes_close;
}

void port_limit_closes(struct port *p)
{
    p->limited_close = p->serial;
}

bool port_cut_closes(struct port *p, uint64_t next_revision)
{
    uint64_t end = 0;

    PRE(p->next_registration == 0 && p->lost_first == 0);
    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        if (r->until == PORT_OPEN || r->until <= p->revision || r->close_serial > p->limited_close)
            continue;
        /* Without the service it is unknown whether there was a further change. */
        end =
            MAX(end, r->until != PORT_UNRESOLVED ? r->until : MAX(next_revision, p->revision) + 1);
        p->unresolved_count -= r->until == PORT_UNRESOLVED;
        p->pending_count -= (size_t)__builtin_popcount(r->pending & ~SYNTHETIC_HANDLE_CLOSE);
        r->pending &= SYNTHETIC_HANDLE_CLOSE; /* nothing may follow it */
        r->until = p->revision;
        r->is_cut = true;
    }
    if (end == 0)
        return false;
    p->lost_first = p->revision;
    p->lost_last = end - 1;
    return true;
}

/* Adds an event of the whole port for each registration that asks for it. While one is still
 * pending, the event stays where it is: later it would come after the HANDLE_CLOSE of a
 * registration that ended since. */
static void add_synthetic(struct port *p, uint8_t event, struct port_moment *at,
                          uint64_t next_revision)
{
    bool any_pending = false;

    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        any_pending |= r->pending & ~r->repeated & event;
        if (r->until != PORT_OPEN || !registration_asks_for(r, p->version, event))
            continue;
        p->pending_count += !(r->pending & event);
        r->pending |= event;
    }
    if (!any_pending)
        *at = (struct port_moment){next_moment(p, next_revision), ++p->serial};
}

void port_reconnected(struct port *p, uint64_t next_revision)
{
    p->is_cut_off = false;
    add_synthetic(p, SYNTHETIC_RECONNECT, &p->reconnected, next_revision);
}

void port_cluster_lost(struct port *p, uint64_t next_revision)
{
    p->is_cut_off = true;
    add_synthetic(p, SYNTHETIC_CLUSTER_STATE, &p->cluster_lost, next_revision);
}

void port_set_quorum(struct port *p, bool quorate)
{
    if (p->quorum_lost == !quorate)
        return;
    p->quorum_lost = !quorate;
    p->quorum_changed = (struct port_moment){next_moment(p, 0), ++p->serial};
    toggle_quorum_events(p, 0);
    port_remove_ended(p);
}

void port_begin_history(struct port *p, uint64_t next_revision)
{
    for (size_t i = 0; i < p->registration_count; i++) {
        struct registration *r = p->registrations[i];
        r->from = next_revision;
        if (r->until < PORT_UNRESOLVED)
            r->until = next_revision;
    }
    p->cluster_lost.revision = p->reconnected.revision = p->quorum_changed.revision = next_revision;
    p->peeked = PEEKED_NONE;
    p->peeked_before = 0;
    buffer_fini(&p->snapshot);
    p->lost_first = 1;
    p->lost_last = UINT64_MAX;
    p->new_history = true;
    p->has_gap = true;
    p->is_cut_off = false;
    if (p->trace) {
        p->trace->judged = 0;
        p->lacks_groups = p->trace->has_groups;
        port_forget_trace(p);
    }
    port_set_revision(p, next_revision);
}

void port_start_over(struct port *p, uint64_t next_revision)
{
    port_begin_history(p, next_revision);
    p->lost_first = p->lost_last = 0;
    p->new_history = p->has_gap = false;
}

bool port_position(const struct port *p, uint64_t *ret_revision)
{
    if (p->snapshot.size > 0 || p->new_history)
        return false;
    *ret_revision = (p->lost_first ? p->lost_first : p->revision) - 1;
    return true;
}
