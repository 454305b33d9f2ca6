/* SPDX-License-Identifier: MIT */
#include "engine/embedded/nested_disks.h"

#include "base/macro.h"
#include "model/disk.h"

static bool is_starting_or_stopping(const struct managed_resource *m)
{
    if (managed_state(m) == RESOURCE_ONLINE_PENDING)
        return true;
    return managed_state(m) != RESOURCE_ONLINE && managed_is_running(m);
}

/* Appends the disks around r that are starting or stopping. */
static void append_changing_outer_disks(struct failover *f, const struct resource *r,
                                        struct pointer_list *list)
{
    if (resource_class(r) != RESOURCE_CLASS_STORAGE)
        return;
    for (size_t i = 0; i < r->group->resources.count; i++) {
        struct resource *each = r->group->resources.items[i];
        if (disk_is_nested_in(r, each) && is_starting_or_stopping(managed_of(f, each)))
            failover_fail_on_error(f, list_append_once(list, each));
    }
}

/* Returns whether dependencies and nesting make the outer disk wait for the inner one. */
static bool outer_disk_awaits_inner(struct failover *f, struct resource *outer,
                                    const struct resource *inner)
{
    _cleanup_(list_fini) struct pointer_list awaited = {0};

    failover_fail_on_error(f, list_append(&awaited, outer));
    for (size_t i = 0; i < awaited.count; i++) {
        const struct resource *each = awaited.items[i];
        if (each == inner)
            return true;
        for (size_t k = 0; k < each->providers.count; k++)
            failover_fail_on_error(f, list_append_once(&awaited, each->providers.items[k]));
        append_changing_outer_disks(f, each, &awaited);
    }
    return false;
}

const struct resource *nested_disks_find_awaited(struct failover *f, const struct resource *r)
{
    _cleanup_(list_fini) struct pointer_list outer = {0};

    append_changing_outer_disks(f, r, &outer);
    for (size_t i = 0; i < outer.count; i++)
        if (!outer_disk_awaits_inner(f, outer.items[i], r))
            return outer.items[i];
    return NULL;
}
