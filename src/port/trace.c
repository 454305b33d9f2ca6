/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/macro.h"
#include "port/filter.h"
#include "port/port_internal.h"
#include "port/selected.h"

/* Finds the names that objects had at a port's position. A change names other objects only by their
 * ids, and the service knows only the present names. So the port reads ahead to the present, and
 * keeps the changes that add, rename or delete an object. The first of them for an object tells
 * what it was at the position, and an object without any was what it is now.
 *
 * A selection needs that for its groups, when the port begins and after each loss. A format needs
 * it for the names in its events.
 *
 * The records stay until the port has passed them. A port at the oldest end of the journal loses
 * more changes while it reads ahead, and would never get on if it had to begin again. */

void port_forget_trace(struct port *p)
{
    if (!p->trace)
        return;
    buffer_fini(&p->trace->names);
    buffer_fini(&p->trace->groups);
    p->trace->next = p->trace->end = p->trace->groups_end = 0;
    p->trace->has_hole = false;
}

bool port_next_record(const struct buffer *records, size_t *at, struct change *ret)
{
    while (records->size - *at >= CHANGE_ALIGNMENT) {
        const uint8_t *record = records->data + *at;
        const size_t size = change_size(record);
        if (size == 0 || size > records->size - *at)
            break;
        *at += size;
        if (change_decode(record, size, ret) == 0)
            return true;
    }
    return false;
}

/* ---- reading ahead ---- */

int port_trace_kinds(struct port *p, const uint64_t *kinds)
{
    if (!p->trace && !(p->trace = calloc(1, sizeof(*p->trace))))
        return -ENOMEM;
    for (size_t i = 0; i < PORT_KIND_WORDS; i++)
        p->trace->kinds[i] |= kinds[i];
    return 0;
}

bool port_may_trace(const struct port *p)
{
    return p->next_registration == 0 || p->snapshot.size > 0;
}

void port_trace_until(struct port *p, uint64_t end)
{
    p->trace->end = MAX(p->trace->end, end);
}

/* Keeps what a change says of its object's name before it. Returns 0 or -ENOMEM. */
static int keep_former_name(struct port_trace *t, const void *record, size_t size)
{
    _cleanup_(former_object_fini) struct former_object former = {0};
    struct change c;
    int r = change_decode(record, size, &c);
    if (r == 0)
        r = former_object_init(&former, &c);
    if (r < 0) /* the port will report an unreadable record as lost */
        return r == -ENOMEM ? r : 0;
    if (change_kind_may_rename(c.kind) && former.name == c.name)
        return 0;
    t->names.failed = false; /* this may be another attempt */
    return change_encode(&(struct change){.kind = c.kind,
                                          .revision = c.revision,
                                          .transaction = c.transaction,
                                          .object_id = c.object_id,
                                          .name = former.name},
                         &t->names);
}

int port_read_ahead(struct port *p, struct port_source *s)
{
    struct port_trace *t = p->trace;

    for (t->next = MAX(t->next, p->revision); t->next < t->end;) {
        const void *record = NULL;
        size_t size = 0;
        uint64_t next = t->next;
        const enum port_source_result found =
            s->methods->next(s, t->next, t->kinds, &record, &size, &next);
        if (found == SOURCE_PENDING || found == SOURCE_ERROR)
            return -EAGAIN;
        if (found == SOURCE_RECORD) {
            next = change_peek_revision(record) + 1;
            if (keep_former_name(t, record, size) < 0)
                return -ENOMEM;
        }
        t->has_hole |= found == SOURCE_LOST;
        t->next = MAX(t->next, next);
        if (found == SOURCE_EMPTY || found == SOURCE_BEHIND)
            t->end = MIN(t->end, t->next);
    }
    if (t->groups_end > t->next) /* they are of a node that was ahead of the source */
        t->groups_end = 0;
    const bool had_hole = t->has_hole;
    t->has_hole = false;
    return had_hole;
}

/* ---- names ---- */

/* Tells the name of each object that is not in `told` yet, and has existed at the position. */
static int tell_names(const struct port *p, const struct buffer *records, struct map *told,
                      port_name_callback *tell, void *context)
{
    struct change c;
    for (size_t at = 0; port_next_record(records, &at, &c);) {
        if (!c.initial && c.revision < p->revision)
            continue;
        const enum object_type type = change_kind_info(c.kind)->object;
        int r = map_put(told, c.object_id, told);
        if (r == 0 && (c.initial || c.kind != snapshot_object_kind(type)))
            r = tell(context, type, c.object_id, c.name);
        if (r == -ENOMEM)
            return r;
    }
    return 0;
}

int port_tell_former_names(const struct port *p, port_name_callback *tell, void *context)
{
    _cleanup_(map_destroyp) struct map *told = map_create();
    return told ? tell_names(p, &p->trace->names, told, tell, context) : -ENOMEM;
}

/* ---- the selected groups ---- */

bool port_needs_groups(const struct port *p)
{
    return p->lacks_groups && p->trace->groups_end < p->revision;
}

int port_set_groups(struct port *p, const struct buffer *records, uint64_t next_revision)
{
    struct change c;
    int r = 0;
    buffer_fini(&p->trace->groups);
    for (size_t at = 0; r == 0 && port_next_record(records, &at, &c);)
        if (c.kind == CHANGE_GROUP_ADDED)
            r = change_encode(&c, &p->trace->groups);
    p->trace->groups_end = r == 0 ? next_revision : 0;
    port_trace_until(p, p->trace->groups_end);
    return r;
}

static int on_name_at_position(void *context, enum object_type type, const char *id,
                               const char *name)
{
    struct port *p = context;
    int r = 0;
    for (size_t i = 0; type == OBJECT_GROUP && i < p->registration_count && r == 0; i++)
        if (p->registrations[i]->selected)
            r = selected_offer_group(p->registrations[i]->selected, id, name);
    return r;
}

int port_find_groups(struct port *p)
{
    PRE(p->lacks_groups && !port_needs_groups(p) && !port_is_tracing(p));
    _cleanup_(map_destroyp) struct map *told = map_create();
    for (size_t i = 0; i < p->registration_count; i++)
        if (p->registrations[i]->selected)
            selected_forget_groups(p->registrations[i]->selected);
    int r = told ? tell_names(p, &p->trace->names, told, on_name_at_position, p) : -ENOMEM;
    if (r == 0)
        r = tell_names(p, &p->trace->groups, told, on_name_at_position, p);
    p->lacks_groups = r < 0;
    if (r == 0 && p->trace->end <= p->revision)
        port_forget_trace(p);
    return r;
}
