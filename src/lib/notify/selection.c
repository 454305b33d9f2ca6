/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "lib/notify/port.h"
#include "lib/session/internal.h"
#include "port/filter.h"
#include "port/selected.h"
#include "windows/last_error.h"

/* A port with a selection needs the present objects: to say that none matches, and to find its
 * groups (port/trace.c). The creating thread reads them first. After a loss a thread of the session
 * reads them again, and the port delivers no change until then. */

#define NO_MATCH "the selection matches nothing at present"

static bool registration_wants_type(const struct port_registration *r, enum object_type type)
{
    return filter_has_type(r->kinds, type) && selection_admits_type(r->selection, type);
}

/* Returns the filter for the objects that a registration with a selection is about. */
static struct snapshot_filter filter_of_present_objects(const struct port_registration *r)
{
    struct snapshot_filter f = {.object_id = r->object_id, .selection = r->selection};
    for (enum object_type type = OBJECT_CLUSTER; type <= OBJECT_REGISTRY; type++)
        if (registration_wants_type(r, type))
            kind_set_add(&f.kinds, type == OBJECT_REGISTRY ? CHANGE_REGISTRY_NAME
                                                           : snapshot_object_kind(type));
    return f;
}

/* The records of groups come before those of resources. Returns a Win32 code. */
static uint32_t find_present_match(const struct port_registration *r, const struct buffer *records,
                                   bool *ret)
{
    struct selected *s = selected_create(r->selection, r->kinds);
    struct change c;
    int result = s ? 0 : -ENOMEM;
    *ret = registration_wants_type(r, OBJECT_QUORUM); /* it is in no snapshot */
    for (size_t at = 0; result == 0 && !*ret && port_next_record(records, &at, &c);) {
        if (c.kind == CHANGE_GROUP_ADDED)
            result = selected_offer_group(s, c.object_id, c.name);
        *ret = selected_has(s, &c) && filter_has_type(r->kinds, change_kind_info(c.kind)->object) &&
               (!r->object_id || text_equal(r->object_id, c.object_id));
    }
    selected_destroy(s);
    return result < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
}

/* Reads the objects, and makes the feed of this connection reach their revision. */
static uint32_t read_present_objects(struct session *s, uint64_t generation,
                                     struct notify_snapshot *ret)
{
    const uint32_t error = notify_snapshot_read(s, ret);
    return error != 0 ? error : session_catch_up(s, generation);
}

/* A node that is behind the port does not know the groups of its position. */
static bool can_ask_for_groups_locked(const struct notify_port *p)
{
    return !p->reader.is_paused && feed_head_revision(p->reader.feed) + 1 >= p->port->revision;
}

static bool needs_groups_locked(const struct notify_port *p, const struct session *s)
{
    return p->state == NOTIFY_BOUND && p->session->session == s && !p->awaits_snapshot &&
           port_needs_groups(p->port);
}

/* Gives the port its groups, if they are of its connection. Otherwise it asks again. */
static void give_groups(struct notify_port *p, struct session *s, uint64_t generation,
                        const struct notify_snapshot *present)
{
    pthread_mutex_lock(&p->lock);
    if (needs_groups_locked(p, s) && can_ask_for_groups_locked(p) && p->generation == generation &&
        session_generation(s) == generation &&
        present->next_revision <= feed_head_revision(p->reader.feed) + 1 &&
        port_set_groups(p->port, &present->records, present->next_revision) == 0)
        notify_port_changed_locked(p);
    pthread_mutex_unlock(&p->lock);
}

uint32_t notify_selection_begin(struct notify_port *p, struct session *s,
                                const struct port_registration *registrations, size_t count)
{
    _cleanup_(notify_snapshot_fini) struct notify_snapshot present = {0};
    bool has_selection = false, has_match = true;
    for (size_t i = 0; i < count; i++) {
        if (!registrations[i].selection)
            continue;
        const struct snapshot_filter f = filter_of_present_objects(&registrations[i]);
        notify_snapshot_add_filter(&present, &f);
        has_selection = true;
    }
    reason_set("");
    if (!has_selection)
        return 0;

    const uint64_t generation = session_generation(s);
    uint32_t error = read_present_objects(s, generation, &present);
    for (size_t i = 0; i < count && error == 0 && has_match; i++)
        if (registrations[i].selection)
            error = find_present_match(&registrations[i], &present.records, &has_match);
    if (error == 0) {
        give_groups(p, s, generation, &present);
        reason_set(has_match ? "" : NO_MATCH);
    }
    return error;
}

uint32_t notify_selection_trace_locked(struct notify_port *p)
{
    if (port_is_tracing(p->port)) {
        port_reader_begin_detour(&p->reader);
        const int r = port_read_ahead(p->port, &p->reader.source);
        if (r < 0)
            return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : 0;
        port_reader_end_detour(&p->reader, r == 0);
    }
    if (port_needs_groups(p->port))
        return notify_session_check_ports(p->session);
    return p->port->lacks_groups && port_find_groups(p->port) < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
}

bool notify_groups_supply(struct session *s)
{
    bool has_all = true;
    for (struct notify_port *p = NULL; (p = notify_port_after(p));) {
        const uint64_t generation = session_generation(s);
        _cleanup_(notify_snapshot_fini) struct notify_snapshot present = {0};
        pthread_mutex_lock(&p->lock);
        const bool needs_groups = needs_groups_locked(p, s);
        const bool can_ask =
            needs_groups && p->generation == generation && can_ask_for_groups_locked(p);
        for (size_t i = 0; can_ask && i < p->port->registration_count; i++) {
            const struct selected *each = p->port->registrations[i]->selected;
            if (each) /* a filter without kinds gets just its groups */
                notify_snapshot_add_filter(&present,
                                           &(struct snapshot_filter){.selection = each->selection});
        }
        pthread_mutex_unlock(&p->lock);
        if (can_ask && read_present_objects(s, generation, &present) == 0)
            give_groups(p, s, generation, &present);
        has_all &= !needs_groups;
    }
    return has_all;
}
