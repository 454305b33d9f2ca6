/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "engine/embedded/manager.h"
#include "engine/embedded/nested_disks.h"
#include "model/disk.h"
#include "model/disk_wait.h"
#include "model/reconfiguration.h"
#include "model/starts.h"

/* Delays groups that start after others (src/model/group_set.c). Only their start waits: a running
 * group stays when an earlier one stops. A group does not wait for one that is not wanted online.
 *
 * When the machine has booted, groups also start in the order of their Priority. Those of a lower
 * one wait until no resource of a higher one is starting.
 *
 * A resource waits for the disks that hold its paths: src/model/disk_wait.h. It holds no priority
 * meanwhile, because the disk may have a lower one.
 *
 * A command may change anything, so all waiting resources are checked after it. After an agent's
 * answer only those are checked that wait for its group or that group's set, unless a disk has
 * become online. */

/* Says how long a group has to wait, and for which group or set. */
struct start_delay {
    uint64_t begun_ms;
    uint32_t delay_ms; /* 0 for no delay; NEVER until the other group is online */
    const char *name;
    const void *awaited; /* the group or set, if the delay is NEVER */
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

static struct start_delay compute_delay_of_set(struct failover *f, const struct group_set *s)
{
    const struct start_delay endless = {.delay_ms = NEVER, .name = s->name, .awaited = s};
    const uint64_t delay_ms = 1000ull * group_set_number(s, "StartupDelay");
    const struct property *members = group_set_members(s);
    size_t count = 0, all = 0, online = 0;
    for (const char *id = NULL; (id = id_list_next(members, id));)
        count++;
    _cleanup_free_ uint64_t *since_ms =
        calloc(count + 1, sizeof(*since_ms)); /* when each group became online */
    if (!since_ms) {
        model_fail(f->model);
        return endless;
    }
    const struct group *last_missing = NULL;
    for (const char *id = NULL; (id = id_list_next(members, id));) {
        const struct group *g = model_group(f->model, id);
        all += g != NULL;
        if (g && is_group_online(f, g, &since_ms[online]))
            online++;
        else if (g)
            last_missing = g;
    }
    const size_t needed = MIN(all, (size_t)group_set_number(s, "StartupCount"));
    if (needed == all && last_missing)
        f->set_holder = last_missing;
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

/* Lets all resources share the delay of each set until forget_set_delays(). No group may become
 * online or wanted between the first question and then. */
static void share_set_delays(struct failover *f)
{
    f->set_delays = map_create();
    if (!f->set_delays)
        model_fail(f->model);
}

static void forget_set_delays(struct failover *f)
{
    struct map *all = TAKE_PTR(f->set_delays);
    for (struct map_entry *e = all ? map_first(all) : NULL; e; e = map_next(all, e))
        free(e->value);
    map_destroy(all);
}

static struct start_delay delay_of_set(struct failover *f, const struct group_set *s)
{
    struct start_delay *shared = f->set_delays ? map_get_number(f->set_delays, (uintptr_t)s) : NULL;
    const struct start_delay d = shared ? *shared : compute_delay_of_set(f, s);
    if (shared || !f->set_delays)
        return d;
    shared = malloc(sizeof(*shared));
    if (shared && map_put_number(f->set_delays, (uintptr_t)s, shared) == 0) {
        *shared = d;
    } else {
        free(shared);
        model_fail(f->model);
    }
    return d;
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
            longest =
                (struct start_delay){.delay_ms = NEVER, .name = before->o.name, .awaited = before};
    }
    return longest;
}

/* ---- the order after a boot ---- */

static uint32_t priority_of(const struct managed_resource *m)
{
    return object_dword(&m->r->group->o, "Priority");
}

/* Returns whether the resource is starting or waits only for its priority. A group that starts
 * after others does not keep them waiting. */
static bool holds_its_priority(const struct managed_resource *m)
{
    return managed_state(m) == RESOURCE_ONLINE_PENDING && (m->operation != 0 || m->awaits_priority);
}

/* Returns the highest priority that a resource holds. Notes the last such resource, which tends to
 * finish last: while it starts, no search is needed. */
static uint32_t highest_priority(struct failover *f)
{
    const struct managed_resource *holder = f->priority_holder;
    if (holder && holds_its_priority(holder) && priority_of(holder) >= f->first_priority)
        return f->first_priority;
    uint32_t highest = 0;
    for (struct map_entry *e = map_first(f->managed); e; e = map_next(f->managed, e)) {
        const struct managed_resource *m = e->value;
        if (holds_its_priority(m) && priority_of(m) >= highest) {
            highest = priority_of(m);
            f->priority_holder = m;
        }
    }
    return highest;
}

/* ---- the disks of a resource's paths ---- */

static void find_awaited_disks(struct failover *f, const struct managed_resource *m,
                               struct disk_wait *ret)
{
    if (m->r->skips_disks || !resource_may_await_disk(m->r))
        return;
    if (!f->mount_directories)
        f->mount_directories = model_list_mount_directories(f->model);
    if (!f->mount_directories || disk_wait_find(f->model, f->mount_directories, m->r, ret) < 0)
        model_fail(f->model);
}

void order_forget_disks(struct failover *f)
{
    json_decref(TAKE_PTR(f->mount_directories));
}

void order_follow_disk(struct failover *f, const struct managed_resource *m)
{
    if (!resource_is_mount(m->r))
        return;
    order_forget_disks(f);
    f->has_released = true;
}

static void pass_disks_if_waiting(struct failover *f, const struct managed_resource *m)
{
    _cleanup_(disk_wait_fini) struct disk_wait w = {};
    if (m->waits_to_start)
        find_awaited_disks(f, m, &w);
    /* The client may have meant another loss, such as that by a holder of this disk. */
    if (w.disks.count > 0 && !disk_wait_ends_soon(&w))
        disk_wait_skip(m->r, true);
}

void order_apply_override(struct failover *f, const struct model_command *in,
                          const struct pointer_list *waiters)
{
    const struct model_command *part;
    for (size_t i = 0; i < waiters->count; i++) {
        struct managed_resource *m = managed_of(f, waiters->items[i]);
        m->restarts_beneath_disks = m->restarts_with_provider;
    }
    COMMAND_PARTS_FOREACH (part, in) {
        _cleanup_(starts_fini) struct starts starts = {};
        failover_fail_on_error(f, command_list_starts(f->model, part, &starts));
        for (size_t i = 0; i < starts.resources.count; i++)
            pass_disks_if_waiting(f, managed_of(f, starts.resources.items[i]));
        if (command_may_restart(in))
            pass_disks_if_waiting(f, managed_of(f, model_resource(f->model, part->object_id)));
    }
}

bool order_holds_group_for_disk(const struct failover *f, const struct group *g)
{
    bool has_waiter = false;
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct managed_resource *m = managed_of(f, g->resources.items[i]);
        if (managed_is_running(m) && managed_state(m) != RESOURCE_ONLINE &&
            managed_state(m) != RESOURCE_FAILED)
            return false;
        has_waiter |= m->waits_to_start && m->awaits_disk;
    }
    return has_waiter;
}

/* ---- for the manager ---- */

static char *describe_held_start(const struct managed_resource *m, const struct start_delay *d,
                                 const struct disk_wait *w)
{
    if (m->awaits_priority)
        return strdup("it starts after groups of a higher Priority");
    if (m->awaits_disk)
        return text_format("it starts after the disk '%s', which holds its %s", d->name,
                           w->property);
    return text_format("it starts after '%s'", d->name);
}

bool order_lets_start(struct failover *f, struct managed_resource *m)
{
    _cleanup_(disk_wait_fini) struct disk_wait w = {};
    struct start_delay d = {0};
    if (model_has_start_order(f->model) && !group_has_begun(f, m->r->group))
        d = delay_of_group(f, m->r->group);
    const struct resource *outer = d.delay_ms == 0 ? nested_disks_find_awaited(f, m->r) : NULL;
    if (outer)
        d = (struct start_delay){.delay_ms = NEVER, .name = outer->o.name, .awaited = outer->group};
    if (d.delay_ms == 0)
        find_awaited_disks(f, m, &w);
    m->awaits_disk = w.disks.count > 0;
    if (m->awaits_disk)
        d = (struct start_delay){.delay_ms = NEVER,
                                 .name = ((const struct object *)w.disks.items[0])->name};
    managed_set_timer(f, m, &m->order, d.begun_ms, d.delay_ms == 0 ? NEVER : d.delay_ms);
    m->awaits_priority = d.delay_ms == 0 && priority_of(m) < f->first_priority &&
                         m->reason != REASON_REQUEST && !group_has_begun(f, m->r->group);
    m->awaited = d.awaited;
    if (d.delay_ms == 0 && !m->awaits_priority) {
        model_record_state(f->model, m->r, RESOURCE_ONLINE_PENDING, NULL, m->reason);
        return true;
    }
    f->has_held_back = true;
    if (m->awaits_priority && f->first_priority == NEVER)
        return false; /* order_follow() asks again, when it knows whether any group comes first */
    _cleanup_free_ char *detail = describe_held_start(m, &d, &w);
    if (!detail)
        model_fail(f->model);
    model_record_state(f->model, m->r, RESOURCE_ONLINE_PENDING, detail, m->reason);
    return false;
}

void order_start_all_ready(struct failover *f)
{
    f->has_held_back = false;
    share_set_delays(f);
    for (struct map_entry *e = map_first(f->managed); e; e = map_next(f->managed, e))
        managed_start_if_ready(f, e->value);
    forget_set_delays(f);
}

static void lower_first_priority(struct failover *f)
{
    for (uint32_t next;
         f->first_priority > 0 && (next = highest_priority(f)) < f->first_priority;) {
        f->first_priority = next;
        order_start_all_ready(f);
    }
}

void order_follow(struct failover *f)
{
    /* A command may have deleted these. */
    f->priority_holder = NULL;
    f->set_holder = NULL;
    order_forget_disks(f);
    if (f->has_held_back)
        order_start_all_ready(f);
    lower_first_priority(f);
}

/* Returns whether the set is known to lack a group. The last missing one tends to finish last, so
 * few answers need a search. */
static bool is_set_held(struct failover *f, const struct group_set *s)
{
    const struct group_set *of_holder = NULL;
    if (f->set_holder)
        failover_fail_on_error(f, group_set_of(f->model, f->set_holder, &of_holder));
    return of_holder == s && !is_group_online(f, f->set_holder, &(uint64_t){0});
}

/* Starts the resources that have waited for g, which is online, or for its set. */
static void start_after_group(struct failover *f, const struct group *g)
{
    const struct group_set *s = NULL;
    failover_fail_on_error(f, group_set_of(f->model, g, &s));
    share_set_delays(f);
    const bool is_set_ready = s && !is_set_held(f, s) && delay_of_set(f, s).delay_ms != NEVER;
    for (struct map_entry *e = map_first(f->managed); e; e = map_next(f->managed, e)) {
        struct managed_resource *m = e->value;
        if (m->awaited == g || (is_set_ready && m->awaited == s))
            managed_start_if_ready(f, m);
    }
    forget_set_delays(f);
}

void order_follow_group(struct failover *f, const struct group *g)
{
    const bool has_begun = f->has_held_back && group_has_begun(f, g);
    for (size_t i = 0; f->has_held_back && i < g->resources.count; i++) {
        struct managed_resource *m = managed_of(f, g->resources.items[i]);
        if (has_begun || m->awaited == g) /* an inner disk waits within its own group */
            managed_start_if_ready(f, m);
    }
    if (f->has_held_back && model_has_start_order(f->model) &&
        is_group_online(f, g, &(uint64_t){0}))
        start_after_group(f, g);
    lower_first_priority(f);
}

uint32_t order_begin(struct failover *f, const struct group *g, const struct model_command *in)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    if (!model_has_start_order(f->model) || (in->number & ONLINE_ALONE))
        return ERR_SUCCESS;
    failover_fail_on_error(f, start_order_closure(f->model, g, &before));
    for (size_t i = 0; i < before.groups.count; i++) {
        const struct group *each = before.groups.items[i];
        for (size_t k = 0; k < each->resources.count; k++)
            if (((struct resource *)each->resources.items[k])->o.state == RESOURCE_OFFLINE_PENDING)
                return ERR_INVALID_STATE;
    }
    /* All become wanted before any starts, because a group does not wait for one that is not
     * wanted. */
    _cleanup_(list_fini) struct pointer_list resources = {0};
    for (size_t i = 0; i < before.groups.count; i++) {
        const struct group *each = before.groups.items[i];
        model_record_wanted(f->model, &each->o, true);
        for (size_t k = 0; k < each->resources.count; k++)
            failover_fail_on_error(f, list_append(&resources, each->resources.items[k]));
    }
    share_set_delays(f);
    failover_bring_online(f, &resources, REASON_DEPENDENCY);
    forget_set_delays(f);
    return ERR_SUCCESS;
}
