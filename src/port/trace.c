/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/macro.h"
#include "port/filter.h"
#include "port/port_internal.h"
#include "port/selected.h"

/* Finds the selected groups at a port's position: when it begins, and after each loss. The service
 * knows only the present names. So the port reads ahead to the present, and keeps the changes that
 * add, rename or delete a group. The first of them for a group tells what it was at the position,
 * and a group without any was what it is now.
 *
 * The records stay until the port has passed them. A port at the oldest end of the journal loses
 * more changes while it reads ahead, and would never get on if it had to begin again. */

void port_forget_trace(struct port *p)
{
    buffer_fini(&p->selecting->trace.changes);
    buffer_fini(&p->selecting->trace.groups);
    p->selecting->trace = (struct port_trace){0};
}

bool port_needs_groups(const struct port *p)
{
    return p->lacks_groups && p->selecting->trace.end < p->revision;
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

int port_set_groups(struct port *p, const struct buffer *records, uint64_t next_revision)
{
    struct change c;
    int r = 0;
    port_forget_trace(p);
    for (size_t at = 0; r == 0 && port_next_record(records, &at, &c);)
        if (c.kind == CHANGE_GROUP_ADDED)
            r = change_encode(&c, &p->selecting->trace.groups);
    p->selecting->trace.end = r == 0 ? next_revision : 0;
    return r;
}

/* Offers a group to all registrations, unless an earlier record has told what it was. */
static int offer_traced_group(struct port *p, const struct change *c, struct map *told)
{
    _cleanup_(former_object_fini) struct former_object former = {0};
    int r = former_object_init(&former, c);
    if (r == 0)
        r = map_put(told, c->object_id, p);
    if (r < 0 || (c->kind == CHANGE_GROUP_ADDED && !c->initial))
        return r == -ENOMEM ? r : 0;
    for (size_t i = 0; i < p->registration_count && r == 0; i++)
        if (p->registrations[i]->selected)
            r = selected_offer_group(p->registrations[i]->selected, c->object_id, former.name);
    return r;
}

static int offer_traced_groups(struct port *p, const struct buffer *records, struct map *told)
{
    struct change c;
    for (size_t at = 0; port_next_record(records, &at, &c);)
        if ((c.initial || c.revision >= p->revision) && offer_traced_group(p, &c, told) < 0)
            return -ENOMEM;
    return 0;
}

/* Returns 0, -ENOMEM, -EAGAIN if the source must be asked again, or -ESTALE if it ends too early. A
 * range that is lost here is lost for the port too, which reports that when it gets there. */
static int read_ahead(struct port *p, struct port_source *s)
{
    struct port_trace *t = &p->selecting->trace;
    uint64_t kinds[PORT_KIND_WORDS] = {0};
    selected_add_group_kinds(kinds);

    for (t->next = MAX(t->next, p->revision); t->next < t->end;) {
        const void *record = NULL;
        size_t size = 0;
        uint64_t next = t->next;
        const enum port_source_result found =
            s->methods->next(s, t->next, kinds, &record, &size, &next);
        if (found == SOURCE_PENDING || found == SOURCE_ERROR)
            return -EAGAIN;
        if (found == SOURCE_RECORD) {
            next = change_peek_revision(record) + 1;
            if (buffer_append(&t->changes, record, size) < 0)
                return -ENOMEM;
        }
        t->next = MAX(t->next, next);
        if ((found == SOURCE_EMPTY || found == SOURCE_BEHIND) && t->next < t->end)
            return -ESTALE;
    }
    return 0;
}

bool port_trace_groups(struct port *p, struct port_source *s)
{
    PRE(p->lacks_groups && !port_needs_groups(p));
    const bool has_to_read = MAX(p->selecting->trace.next, p->revision) < p->selecting->trace.end;
    int r = read_ahead(p, s);
    if (r == -EAGAIN)
        return false;
    _cleanup_(map_destroyp) struct map *told = map_create();
    if (r == 0)
        r = told ? offer_traced_groups(p, &p->selecting->trace.changes, told) : -ENOMEM;
    if (r == 0)
        r = offer_traced_groups(p, &p->selecting->trace.groups, told);
    p->lacks_groups = r < 0;
    if (r < 0 || p->selecting->trace.end == p->revision)
        port_forget_trace(p);
    return has_to_read;
}
