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
    if (!n->paused || !n->drains_to)
        return d;
    d.status = DRAIN_COMPLETED;
    for (const struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        if (!is_active_on_node(r, n))
            continue;
        const bool is_stuck = r->o.state == RESOURCE_FAILED && !r->restarts;
        d.status = is_stuck ? DRAIN_FAILED : DRAIN_IN_PROGRESS;
        if (is_stuck)
            break;
    }
    return d;
}

static int set_drain_properties(struct drain_progress d, struct property_table *ret)
{
    const int r = property_set_dword(ret, "NodeDrainStatus", d.status);
    if (r < 0)
        return r;
    return property_set_dword(ret, "NodeDrainTarget", d.target ? d.target : UINT32_MAX);
}

int drain_read_properties(const struct model *m, const struct node *n, struct property_table *ret)
{
    return set_drain_properties(derive_drain_progress(m, n), ret);
}

void model_note_drains(struct model *m)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    for (const struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        struct node *n = e->value;
        n->noted_drain = derive_drain_progress(m, n);
    }
}

static void announce_drain(struct model *m, const struct node *n)
{
    _cleanup_(property_table_fini) struct property_table old_values = {0};
    _cleanup_(property_table_fini) struct property_table new_values = {0};
    const struct drain_progress now = derive_drain_progress(m, n);
    if (now.status == n->noted_drain.status && now.target == n->noted_drain.target)
        return;
    check_result(m, set_drain_properties(n->noted_drain, &old_values));
    check_result(m, set_drain_properties(now, &new_values));
    emit_properties(m, CHANGE_NODE_COMMON_PROPERTY, &n->o, &old_values, &new_values);
}

void model_announce_drains(struct model *m)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    for (const struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e))
        announce_drain(m, e->value);
}
