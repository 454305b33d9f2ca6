/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/embedded/manager.h"

/* Delays groups that start after others (src/model/group_set.c). Only their start waits: a running group stays when
 * an earlier one stops. A group does not wait for one that is not wanted online.
 *
 * When the machine has booted, groups also start in the order of their Priority. Those of a lower one wait until no
 * resource of a higher one is starting. */

/* Says how long a group has to wait, and for which group or set. */
struct start_delay {
    uint64_t begun_ms;
    uint32_t delay_ms; /* 0 for no delay; NEVER until the other group is online */
    const char *name;
};

/* Returns whether g has begun to start. Probes after a boot do not count. */
static bool group_has_begun(const struct failover *f, const struct group *g)
{
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct managed_resource *m = managed_of(f, g->resources.items[i]);
        bool is_probed = managed_state(m) == RESOURCE_ONLINE_PENDING && m->operation != 0 &&
                         m->operation_kind == OPERATION_PROBE;
        if (managed_is_running(m) && !is_probed)
            return true;
    }
    return false;
}

static bool is_group_online(const struct failover *f, const struct group *g, uint64_t *ret_since_ms)
{
    *ret_since_ms = 0;
    for (size_t i = 0; g->want_online && i < g->resources.count; i++) {
        const struct managed_resource *m = managed_of(f, g->resources.items[i]);
        if (m->r->want_online && managed_state(m) != RESOURCE_ONLINE)
            return false;
        *ret_since_ms = MAX(*ret_since_ms, m->online_ms);
    }
    return true;
}

static int compare_online_times(const void *a, const void *b)
{
    const uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;
    return (x > y) - (x < y);
}

static struct start_delay delay_of_set(const struct failover *f, const struct group_set *s)
{
    const struct start_delay endless = {.delay_ms = NEVER, .name = s->name};
    const uint64_t delay_ms = 1000ull * group_set_number(s, "StartupDelay");
    size_t count = 0, all = 0, online = 0;
    for (const char *id = NULL; (id = id_list_next(group_set_members(s), id));)
        count++;
    _cleanup_free_ uint64_t *since_ms =
        calloc(count + 1, sizeof(*since_ms)); /* when each group became online */
    if (!since_ms) {
        model_fail(f->model);
        return endless;
    }
    for (const char *id = NULL; (id = id_list_next(group_set_members(s), id));) {
        const struct group *g = model_group(f->model, id);
        all += g != NULL;
        online += g && is_group_online(f, g, &since_ms[online]);
    }
    const size_t needed = MIN(all, (size_t)group_set_number(s, "StartupCount"));
    if (online < needed)
        return endless;
    if (needed == 0 || group_set_number(s, "StartupSetting") != GROUP_SET_DELAYS)
        return (struct start_delay){0};
    qsort(since_ms, online, sizeof(*since_ms), compare_online_times);
    const uint64_t ready_ms = since_ms[needed - 1];
    if (f->now_ms - ready_ms >= delay_ms)
        return (struct start_delay){0};
    return (struct start_delay){.begun_ms = ready_ms,
                                .delay_ms = (uint32_t)MIN(delay_ms, (uint64_t)NEVER - 1),
                                .name = s->name};
}

static struct start_delay delay_of_group(struct failover *f, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order order = {0};
    struct start_delay longest = {0};
    uint64_t since_ms;
    failover_fail_on_error(f, start_order_of(f->model, g, &order));
    for (size_t i = 0; i < order.sets.count && longest.delay_ms != NEVER; i++) {
        const struct start_delay d = delay_of_set(f, order.sets.items[i]);
        if (d.delay_ms == NEVER || d.begun_ms + d.delay_ms > longest.begun_ms + longest.delay_ms)
            longest = d;
    }
    for (size_t i = 0; i < order.groups.count && longest.delay_ms != NEVER; i++) {
        const struct group *before = order.groups.items[i];
        if (!is_group_online(f, before, &since_ms))
            longest = (struct start_delay){.delay_ms = NEVER, .name = before->o.name};
    }
    return longest;
}

/* ---- the order after a boot ---- */

static uint32_t priority_of(const struct managed_resource *m)
{
    return object_dword(&m->r->group->o, "Priority");
}

/* Returns the highest priority of the resources that are starting or wait only for their priority. A group that
 * starts after others does not keep them waiting. */
static uint32_t highest_priority(const struct failover *f)
{
    uint32_t highest = 0;
    for (struct map_entry *e = map_first(f->managed); e; e = map_next(f->managed, e)) {
        const struct managed_resource *m = e->value;
        if (managed_state(m) == RESOURCE_ONLINE_PENDING &&
            (m->operation != 0 || m->awaits_priority))
            highest = MAX(highest, priority_of(m));
    }
    return highest;
}

/* ---- for the manager ---- */

bool order_lets_start(struct failover *f, struct managed_resource *m)
{
    struct start_delay d = {0};
    if (model_has_start_order(f->model) && !group_has_begun(f, m->r->group))
        d = delay_of_group(f, m->r->group);
    managed_set_timer(f, m, &m->order, d.begun_ms, d.delay_ms == 0 ? NEVER : d.delay_ms);
    m->awaits_priority = d.delay_ms == 0 && priority_of(m) < f->first_priority &&
                         m->reason != REASON_REQUEST && !group_has_begun(f, m->r->group);
    if (d.delay_ms == 0 && !m->awaits_priority) {
        model_record_state(f->model, m->r, RESOURCE_ONLINE_PENDING, NULL, m->reason);
        return true;
    }
    _cleanup_free_ char *detail = m->awaits_priority
                                      ? strdup("it starts after groups of a higher Priority")
                                      : text_format("it starts after '%s'", d.name);
    if (!detail)
        model_fail(f->model);
    model_record_state(f->model, m->r, RESOURCE_ONLINE_PENDING, detail, m->reason);
    return false;
}

static void start_waiting_resources(struct failover *f)
{
    for (struct map_entry *e = map_first(f->managed); e; e = map_next(f->managed, e))
        managed_start_if_ready(f, e->value);
}

void order_follow(struct failover *f)
{
    if (model_has_start_order(f->model) || f->first_priority > 0)
        start_waiting_resources(f);
    for (uint32_t next;
         f->first_priority > 0 && (next = highest_priority(f)) < f->first_priority;) {
        f->first_priority = next;
        start_waiting_resources(f);
    }
}

uint32_t order_begin(struct failover *f, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    if (!model_has_start_order(f->model))
        return ERR_SUCCESS;
    failover_fail_on_error(f, start_order_closure(f->model, g, &before));
    for (size_t i = 0; i < before.groups.count; i++) {
        const struct group *each = before.groups.items[i];
        for (size_t k = 0; k < each->resources.count; k++)
            if (((struct resource *)each->resources.items[k])->o.state == RESOURCE_OFFLINE_PENDING)
                return ERR_INVALID_STATE;
    }
    /* All become wanted before any starts, because a group does not wait for one that is not wanted. */
    _cleanup_(list_fini) struct pointer_list resources = {0};
    for (size_t i = 0; i < before.groups.count; i++) {
        const struct group *each = before.groups.items[i];
        model_record_wanted(f->model, &each->o, true);
        for (size_t k = 0; k < each->resources.count; k++)
            failover_fail_on_error(f, list_append(&resources, each->resources.items[k]));
    }
    failover_bring_online(f, &resources, REASON_DEPENDENCY);
    return ERR_SUCCESS;
}
