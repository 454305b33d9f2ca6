/* SPDX-License-Identifier: MIT */
#include "model/drain.h"

#include "model/internal.h"

enum { DRAIN_NOT_INITIATED, DRAIN_IN_PROGRESS, DRAIN_COMPLETED, DRAIN_FAILED };

static bool is_active_on_node(const struct resource *r, const struct node *n)
{
    if (r->node != n || r->o.state == RESOURCE_OFFLINE)
        return false;
    /* A node only monitors a fence device. */
    return strncmp(r->resource_type->agent, "stonith:", strlen("stonith:")) != 0;
}

static struct drain_progress derive_drain_progress(const struct model *m, const struct node *n)
{
    const struct map *resources = m->by_id[OBJECT_RESOURCE];
    struct drain_progress d = {.target = (uint32_t)strtoul(text_or_empty(n->drains_to), NULL, 10)};
    const bool is_down = n->o.state == NODE_DOWN; /* as after a failed stop, until the fencing */
    if (!n->drains_to || !(n->paused || is_down))
        return d;
    d.status = is_down ? DRAIN_NOT_INITIATED : DRAIN_COMPLETED;
    for (const struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (!is_active_on_node(r, n))
            continue;
        const bool is_stuck = is_down || (r->o.state == RESOURCE_FAILED && !r->restarts);
        d.status = is_stuck ? DRAIN_FAILED : DRAIN_IN_PROGRESS;
        if (is_stuck)
            break;
    }
    return d;
}

static uint32_t drain_target_number(struct drain_progress d)
{
    return d.target ? d.target : UINT32_MAX;
}

int drain_read_properties(const struct model *m, const struct node *n, struct property_table *ret)
{
    const struct drain_progress d = derive_drain_progress(m, n);
    const int r = property_set_dword(ret, "NodeDrainStatus", d.status);
    return r < 0 ? r : property_set_dword(ret, "NodeDrainTarget", drain_target_number(d));
}

bool drain_is_unfinished(const struct model *m, const struct node *n)
{
    const uint32_t status = derive_drain_progress(m, n).status;
    return status == DRAIN_IN_PROGRESS || status == DRAIN_FAILED;
}

void model_note_drains(struct model *m)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    for (const struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        struct node *n = e->value;
        n->noted_drain = derive_drain_progress(m, n);
    }
}

static void announce_drain_property(struct model *m, const struct node *n, const char *name,
                                    uint32_t from, uint32_t to)
{
    _cleanup_(property_table_fini) struct property_table old_values = {0};
    _cleanup_(property_table_fini) struct property_table new_values = {0};
    if (from == to)
        return;
    check_result(m, property_set_dword(&old_values, name, from));
    check_result(m, property_set_dword(&new_values, name, to));
    emit_properties(m, CHANGE_NODE_COMMON_PROPERTY, &n->o, &old_values, &new_values);
}

void model_announce_drains(struct model *m)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    for (const struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        const struct drain_progress now = derive_drain_progress(m, n);
        announce_drain_property(m, n, "NodeDrainTarget", drain_target_number(n->noted_drain),
                                drain_target_number(now));
        announce_drain_property(m, n, "NodeDrainStatus", n->noted_drain.status, now.status);
    }
}
