/* SPDX-License-Identifier: MIT */
#include "model/disk_wait.h"

#include <errno.h>

#include "base/macro.h"
#include "model/disk.h"

bool resource_may_await_disk(const struct resource *r)
{
    return resource_has_absolute_path(r) && !resource_is_mount(r) &&
           !resource_ignores_disk_paths(r);
}

/* A start that waits only for providers has no detail. */
static bool is_start_held_back(const struct resource *r)
{
    return r->o.state == RESOURCE_ONLINE_PENDING && !r->may_run && r->o.detail && !r->skips_disks;
}

void disk_wait_skip(const struct resource *r, bool skips)
{
    ((struct resource *)r)->skips_disks = skips;
}

/* Appends the disks with the directory that holds the property's path, unless one is online or
 * among the user's direct providers. A state from before the service's start counts only after its
 * probe. */
static int append_missing_disks(const struct model *m, const json_t *directories,
                                const struct resource *user, const struct property *p,
                                struct pointer_list *list)
{
    _cleanup_(list_fini) struct pointer_list others = {};
    const struct resource *disk = property_find_disk(m, directories, user, p);
    const char *id;
    const json_t *directory;
    if (!disk)
        return 0;
    json_object_foreach ((json_t *)directories, id, directory) {
        const struct resource *each = model_resource(m, id);
        if (!each || !disks_share_directory(directories, disk, each))
            continue;
        if (each->o.state == RESOURCE_ONLINE && each->verified)
            return 0;
        if (list_append(&others, (void *)each) < 0)
            return -ENOMEM;
    }
    for (size_t i = 0; i < others.count; i++)
        if (list_contains(&user->providers, others.items[i]))
            return 0;
    int r = list_append_once(list, (void *)disk);
    for (size_t i = 0; i < others.count && r == 0; i++)
        r = list_append_once(list, others.items[i]);
    return r;
}

/* ---- what the disks wait for ---- */

struct awaited_search {
    const struct model *model;
    const json_t *directories;
    struct pointer_list resources; /* the disks, and all that they wait for */
    struct pointer_list groups;    /* groups whose earlier groups are in `resources` */
};

static void awaited_search_fini(struct awaited_search *s)
{
    list_fini(&s->resources);
    list_fini(&s->groups);
}

static int append_resources_once(struct pointer_list *list, const struct pointer_list *added)
{
    int r = 0;
    for (size_t i = 0; i < added->count && r == 0; i++)
        r = list_append_once(list, added->items[i]);
    return r;
}

static int append_earlier_groups(struct awaited_search *s, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {};
    if (!model_has_start_order(s->model) || list_contains(&s->groups, g))
        return 0;
    int r = list_append_once(&s->groups, (void *)g);
    if (r == 0)
        r = start_order_closure(s->model, g, &before);
    for (size_t i = 0; i < before.groups.count && r == 0; i++) {
        const struct group *each = before.groups.items[i];
        r = list_append_once(&s->groups, (void *)each); /* the closure has its earlier ones too */
        if (r == 0)
            r = append_resources_once(&s->resources, &each->resources);
    }
    return r;
}

static int append_outer_disks(struct awaited_search *s, const struct resource *inner)
{
    int r = 0;
    if (resource_class(inner) != RESOURCE_CLASS_STORAGE)
        return 0;
    for (size_t i = 0; i < inner->group->resources.count && r == 0; i++)
        if (disk_is_nested_in(inner, inner->group->resources.items[i]))
            r = list_append_once(&s->resources, inner->group->resources.items[i]);
    return r;
}

/* Only the waits for disks count by the present states. The other orders count whenever they are
 * configured, so that no change of a state can close a cycle around a resource that waits. */
static int append_awaited_resources(struct awaited_search *s, const struct resource *waiter)
{
    if (append_resources_once(&s->resources, &waiter->providers) < 0 ||
        append_earlier_groups(s, waiter->group) < 0 || append_outer_disks(s, waiter) < 0)
        return -ENOMEM;
    if (!is_start_held_back(waiter) || !resource_may_await_disk(waiter))
        return 0;
    const struct property_table *all = &waiter->o.private_;
    int r = 0;
    for (size_t i = 0; i < all->count && r == 0; i++)
        r = append_missing_disks(s->model, s->directories, waiter, &all->items[i], &s->resources);
    return r;
}

/* Returns 1 if one of the disks waits for the user, 0 or -ENOMEM. */
static int do_disks_await_user(const struct model *m, const json_t *directories,
                               const struct pointer_list *disks, const struct resource *user)
{
    _cleanup_(awaited_search_fini) struct awaited_search s = {.model = m,
                                                              .directories = directories};
    int r = append_resources_once(&s.resources, disks);
    for (size_t i = 0; i < s.resources.count && r == 0; i++)
        r = list_contains(&s.resources, user) ? 1
                                              : append_awaited_resources(&s, s.resources.items[i]);
    return r;
}

/* ---- the wait ---- */

int disk_wait_find(const struct model *m, const json_t *directories, const struct resource *r,
                   struct disk_wait *ret)
{
    return disk_wait_find_with(m, directories, r, &r->o.private_, ret);
}

int disk_wait_find_with(const struct model *m, const json_t *directories, const struct resource *r,
                        const struct property_table *properties, struct disk_wait *ret)
{
    struct resource draft = *r;
    draft.o.private_ = *properties;
    if (!resource_may_await_disk(&draft))
        return 0;
    for (size_t i = 0; i < properties->count; i++) {
        const struct property *p = &properties->items[i];
        if (append_missing_disks(m, directories, r, p, &ret->disks) < 0)
            return -ENOMEM;
        if (ret->disks.count == 0)
            continue;
        ret->property = p->name;
        const int is_cycle = do_disks_await_user(m, directories, &ret->disks, r);
        if (is_cycle <= 0)
            return is_cycle;
        disk_wait_fini(ret);
    }
    return 0;
}

int disk_wait_find_present(const struct model *m, const struct resource *r, struct disk_wait *ret)
{
    if (model_cluster(m)->is_mirror || !is_start_held_back(r) || !resource_may_await_disk(r))
        return 0;
    json_auto_t *directories = model_list_mount_directories(m);
    return directories ? disk_wait_find(m, directories, r, ret) : -ENOMEM;
}

bool disk_wait_ends_soon(const struct disk_wait *w)
{
    for (size_t i = 0; i < w->disks.count; i++) {
        const struct object *disk = w->disks.items[i];
        if (disk->state == RESOURCE_ONLINE_PENDING || disk->state == RESOURCE_ONLINE)
            return true;
    }
    return false;
}

void disk_wait_fini(struct disk_wait *w)
{
    list_fini(&w->disks);
    *w = (struct disk_wait){};
}
