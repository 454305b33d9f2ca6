/* SPDX-License-Identifier: MIT */
#include "engine/embedded/nested_disks.h"

#include <string.h>

#include "base/macro.h"
#include "model/disk.h"

/* Returns NULL for a resource that is no disk. */
static const char *configured_mount_point(const struct resource *r)
{
    if (resource_class(r) != RESOURCE_CLASS_STORAGE)
        return NULL;
    const struct property *p = property_find(&r->o.private_, "Directory");
    if (!p || p->format != PROPERTY_SZ || p->size == 0)
        return NULL;
    return p->data;
}

/* Compares the names in two paths. It follows no links, because the manager does no I/O. */
static bool is_mount_point_inside(const char *inner, const char *outer)
{
    for (;;) {
        inner += strspn(inner, "/");
        outer += strspn(outer, "/");
        const size_t length = strcspn(outer, "/");
        if (length == 0)
            return *inner != '\0';
        if (strcspn(inner, "/") != length || strncmp(inner, outer, length) != 0)
            return false;
        inner += length;
        outer += length;
    }
}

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
    const char *inner = configured_mount_point(r);

    for (size_t i = 0; inner && i < r->group->resources.count; i++) {
        struct resource *each = r->group->resources.items[i];
        const char *outer = configured_mount_point(each);
        if (!outer || !is_mount_point_inside(inner, outer))
            continue;
        if (is_starting_or_stopping(managed_of(f, each)))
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
