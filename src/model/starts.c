/* SPDX-License-Identifier: MIT */
#include "model/starts.h"

#include "model/colocation.h"
#include "model/disk.h"
#include "model/shown_state.h"

/* ---- the rules of dependencies ---- */

void starts_walk(const struct start_walk *w, const struct resource *r)
{
    if (!w->enter(r, w->context))
        return;
    for (size_t i = 0, end; i < r->providers.count; i = end) {
        bool has_one = false;
        end = dependency_alternatives(r, i);
        for (size_t k = i; k < end; k++)
            has_one |= w->is_coming_up(r->providers.items[k], w->context);
        for (size_t k = i; k < end; k++)
            if (!has_one || w->is_coming_up(r->providers.items[k], w->context))
                starts_walk(w, r->providers.items[k]);
    }
    if (w->leave)
        w->leave(r, w->context);
}

bool resource_can_run_without(const struct resource *r, const struct pointer_list *gone,
                              provider_test *can_use, const void *context)
{
    for (size_t i = 0, end; i < r->providers.count; i = end) {
        bool found = false;
        end = dependency_alternatives(r, i);
        for (size_t k = i; k < end && !found; k++)
            found = !list_contains(gone, r->providers.items[k]) &&
                    can_use(r, r->providers.items[k], context);
        if (!found)
            return false;
    }
    return true;
}

int stops_add_dependents(struct pointer_list *stopping, provider_test *can_use, const void *context)
{
    int e = 0;
    for (size_t i = 0; i < stopping->count && e == 0; i++) {
        const struct pointer_list *all = &((struct resource *)stopping->items[i])->dependents;
        for (size_t k = 0; k < all->count && e == 0; k++)
            if (!list_contains(stopping, all->items[k]) &&
                !resource_can_run_without(all->items[k], stopping, can_use, context))
                e = list_append_once(stopping, all->items[k]);
    }
    return e;
}

/* ---- commands ---- */

bool command_is_online(const struct model_command *in)
{
    return in->kind == COMMAND_ONLINE_GROUP || in->kind == COMMAND_ONLINE_RESOURCE;
}

bool command_may_restart(const struct model_command *in)
{
    return in->kind == COMMAND_RESTART_RESOURCE || in->kind == COMMAND_RECONFIGURE;
}

const struct group *command_find_started_group(const struct model *m,
                                               const struct model_command *in)
{
    if (in->kind == COMMAND_ONLINE_GROUP)
        return model_group(m, in->object_id);
    if (in->kind != COMMAND_ONLINE_RESOURCE && in->kind != COMMAND_RESTART_RESOURCE)
        return NULL;
    const struct resource *r = model_resource(m, in->object_id);
    if (!r)
        return NULL;
    const bool has_failed = r->o.state == RESOURCE_FAILED && r->want_online;
    return in->kind == COMMAND_ONLINE_RESOURCE || has_failed ? r->group : NULL;
}

static int starts_add_group(struct starts *s, const struct group *g)
{
    int e = list_append(&s->groups, (void *)g);
    for (size_t i = 0; i < g->resources.count && e == 0; i++)
        e = list_append_once(&s->resources, g->resources.items[i]);
    return e;
}

static int starts_add_earlier_groups(struct starts *s, const struct model *m, const struct group *g)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    int e = start_order_closure(m, g, &before);
    for (size_t i = 0; i < before.groups.count && e == 0; i++)
        e = starts_add_group(s, before.groups.items[i]);
    return e;
}

struct start_listing {
    struct pointer_list *resources;
    int error;
};

static bool is_on_its_way(const struct resource *r, void *context)
{
    const struct start_listing *l = context;
    const uint32_t state = object_shown_state(&r->o);
    return list_contains(l->resources, r) ||
           (r->want_online && (state == RESOURCE_ONLINE || state == RESOURCE_ONLINE_PENDING));
}

static bool list_started_resource(const struct resource *r, void *context)
{
    struct start_listing *l = context;
    if (l->error || list_contains(l->resources, r))
        return false;
    l->error = list_append_once(l->resources, (void *)r);
    return true;
}

static int starts_add_with_providers(struct starts *s, const struct resource *r)
{
    struct start_listing l = {.resources = &s->resources};
    starts_walk(&(struct start_walk){.is_coming_up = is_on_its_way,
                                     .enter = list_started_resource,
                                     .context = &l},
                r);
    return l.error;
}

bool resources_include_failed(const struct pointer_list *resources)
{
    for (size_t i = 0; i < resources->count; i++)
        if (((const struct object *)resources->items[i])->state == RESOURCE_FAILED)
            return true;
    return false;
}

bool resource_awaits_start(const struct resource *r)
{
    return r->want_online &&
           (r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_ONLINE_PENDING);
}

/* Adds a resource that should run and does not. */
static int starts_add_if_down(struct starts *s, const struct resource *r)
{
    if (!r->want_online)
        return 0;
    if (r->o.state != RESOURCE_OFFLINE && r->o.state != RESOURCE_FAILED)
        return 0;
    return list_append_once(&s->resources, (void *)r);
}

/* Adds the disks that may start once Pacemaker has forgotten a failure in the group. A resource's
 * dependents are all in its group. */
static int starts_add_waiting_disks(struct starts *s, const struct model *m, const struct group *g)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    const struct group *root = colocation_find_root(m, g);
    int e = 0;
    for (const struct map_entry *i = map_first(all); i && e == 0; i = map_next(all, i)) {
        const struct resource *r = i->value;
        if (!resource_is_mount(r) || colocation_find_root(m, r->group) != root)
            continue;
        e = resource_awaits_start(r) ? list_append_once(&s->resources, (void *)r)
                                     : starts_add_if_down(s, r);
    }
    return e;
}

/* Pacemaker forgets failures after a cleanup, a move, or a change of parameters. */
static int starts_add_retries(struct starts *s, const struct model *m,
                              const struct model_command *in)
{
    const bool sets_parameters =
        in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE;
    const bool cleans_up = in->kind == COMMAND_CLEAN_UP_RESOURCE;
    const struct resource *r =
        cleans_up || sets_parameters ? model_resource(m, in->object_id) : NULL;
    if (r) {
        const int e = starts_add_if_down(s, r);
        const bool has_failed = r->want_online && r->o.state == RESOURCE_FAILED;
        return e == 0 && (cleans_up || has_failed) ? starts_add_waiting_disks(s, m, r->group) : e;
    }
    const struct group *g = in->kind == COMMAND_MOVE_GROUP ? model_group(m, in->object_id) : NULL;
    int e = 0;
    for (size_t i = 0; g && i < g->resources.count && e == 0; i++)
        e = starts_add_if_down(s, g->resources.items[i]);
    return e;
}

bool command_lifts_hold(const struct model_command *in)
{
    struct reader info = reader_over(in->data, in->size);
    if (in->kind == COMMAND_SET_MAINTENANCE)
        return reader_u32(&info) == 0 && !info.failed;
    return in->kind == COMMAND_RESUME_NODE ||
           (in->kind == COMMAND_SET_MAINTENANCE_MODE && in->number == MAINTENANCE_MODE_OFF);
}

/* In maintenance a resource may have stopped unseen, so its state does not count. */
static bool is_released_by(const struct model *m, const struct model_command *in,
                           const struct resource *r)
{
    if (in->kind == COMMAND_SET_MAINTENANCE)
        return r == model_resource(m, in->object_id);
    if (in->kind == COMMAND_SET_MAINTENANCE_MODE)
        return true;
    const struct node *n = model_node(m, in->object_id);
    return n && r->o.state == RESOURCE_OFFLINE && resource_may_run_on(r, n);
}

static int starts_add_released(struct starts *s, const struct model *m,
                               const struct model_command *in)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    int e = 0;
    for (const struct map_entry *i = map_first(all); i && e == 0; i = map_next(all, i)) {
        struct resource *r = i->value;
        if (r->want_online && is_released_by(m, in, r))
            e = list_append_once(&s->resources, r);
    }
    return e;
}

int command_list_starts(const struct model *m, const struct model_command *in, struct starts *ret)
{
    const struct group *g = command_find_started_group(m, in);
    int e;
    if (command_lifts_hold(in))
        return starts_add_released(ret, m, in);
    if (!g)
        return starts_add_retries(ret, m, in);
    if (in->kind == COMMAND_ONLINE_GROUP)
        e = starts_add_group(ret, g);
    else
        e = starts_add_with_providers(ret, model_resource(m, in->object_id));
    return e < 0 || (in->number & ONLINE_ALONE) ? e : starts_add_earlier_groups(ret, m, g);
}

void starts_fini(struct starts *s)
{
    list_fini(&s->resources);
    list_fini(&s->groups);
}
