/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "engine/embedded/manager.h"
#include "model/disk_wait.h"
#include "model/reconfiguration.h"
#include "model/starts.h"

/* Says what the failover manager would do for a request, if each operation succeeds. It changes
 * nothing. */

struct preview {
    const struct failover *f;
    struct pointer_list starts, stops, restarts;
    struct pointer_list stranded; /* the restarts that would end in a wait for a disk */
    /* `waiters` are the running ones of them that have a path on the disk. `awaited` has the disk
     * of each. */
    struct pointer_list waiters, awaited;
    struct pointer_list reconfigured;
    json_t *directories;
    const struct resource *named; /* the resource that is to stop; NULL if a whole group is */
    bool is_restart_unasked;
    int error;
};

static void preview_fini(struct preview *p)
{
    list_fini(&p->starts);
    list_fini(&p->stops);
    list_fini(&p->restarts);
    list_fini(&p->stranded);
    list_fini(&p->waiters);
    list_fini(&p->awaited);
    list_fini(&p->reconfigured);
    json_decref(p->directories);
}

static void preview_check(struct preview *p, int r)
{
    p->error = r < 0 ? r : p->error;
}

static bool will_run(const struct preview *p, const struct resource *r)
{
    return r->o.state == RESOURCE_ONLINE || r->o.state == RESOURCE_ONLINE_PENDING ||
           list_contains(&p->starts, r);
}

static bool is_previewed_to_run(const struct resource *r, void *context)
{
    return will_run(context, r);
}

static bool begins_previewed_start(const struct resource *r, void *context)
{
    const struct preview *p = context;
    return !p->error && !will_run(p, r) && managed_can_begin_start(managed_of(p->f, r));
}

static void note_previewed_start(const struct resource *r, void *context)
{
    struct preview *p = context;
    preview_check(p, list_append_once(&p->starts, (void *)r));
}

static void preview_start(struct preview *p, const struct resource *r)
{
    starts_walk(
        &(struct start_walk){is_previewed_to_run, begins_previewed_start, note_previewed_start, p},
        r);
}

static void preview_start_group(struct preview *p, const struct group *g)
{
    for (size_t i = 0; i < g->resources.count; i++)
        preview_start(p, g->resources.items[i]);
}

static bool will_provider_run(const struct resource *, const struct resource *provider,
                              const void *context)
{
    return will_run(context, provider);
}

static bool will_have_providers(const struct preview *p, const struct resource *r)
{
    return resource_can_run_without(r, &(struct pointer_list){}, will_provider_run, p);
}

static bool returns_with_providers(const struct preview *p, const struct resource *r)
{
    return managed_of(p->f, r)->restarts_with_provider && r->want_online &&
           will_have_providers(p, r);
}

static void preview_returning_dependents(struct preview *p)
{
    for (size_t i = 0; i < p->starts.count; i++) {
        const struct resource *started = p->starts.items[i];
        for (size_t k = 0; k < started->dependents.count; k++)
            if (returns_with_providers(p, started->dependents.items[k]))
                preview_start(p, started->dependents.items[k]);
    }
}

/* Starts the resource, or the whole group if `r` is NULL. */
static void preview_online(struct preview *p, const struct model_command *in, const struct group *g,
                           const struct resource *r)
{
    _cleanup_(start_order_fini) struct start_order before = {0};
    if (r && will_run(p, r))
        return;
    if (!(in->number & ONLINE_ALONE))
        preview_check(p, start_order_closure(p->f->model, g, &before));
    for (size_t i = 0; i < before.groups.count; i++)
        preview_start_group(p, before.groups.items[i]);
    if (r)
        preview_start(p, r);
    else
        preview_start_group(p, g);
    preview_returning_dependents(p);
}

static uint32_t preview_failure(struct preview *p, const struct resource *r)
{
    if (r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED)
        return ERR_INVALID_STATE;
    const struct managed_resource failed = {.r = managed_of(p->f, r)->r, .reason = REASON_REQUEST};
    const bool restarts = managed_restarts_automatically(p->f, &failed);
    p->named = r;
    preview_check(p, failover_list_stopping(p->f, r, restarts ? &p->restarts : &p->stops));
    return ERR_SUCCESS;
}

static uint32_t preview_resource_request(struct preview *p, const struct model_command *in)
{
    const struct resource *r = model_resource(p->f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (in->kind == COMMAND_FAIL_RESOURCE)
        return preview_failure(p, r);
    const bool is_restart = in->kind == COMMAND_RESTART_RESOURCE;
    const bool is_cleanup = in->kind == COMMAND_CLEAN_UP_RESOURCE;
    const bool is_down = r->o.state == RESOURCE_FAILED && r->want_online;
    if (is_cleanup && !is_down)
        return ERR_SUCCESS;
    if (in->kind == COMMAND_ONLINE_RESOURCE || is_cleanup || (is_restart && is_down)) {
        preview_online(p, in, r->group, r);
        return failover_check_online_resource(p->f, r);
    }
    p->named = r;
    if (!is_restart || managed_stops_for_restart(managed_of(p->f, r)))
        preview_check(p, failover_list_stopping(p->f, r, is_restart ? &p->restarts : &p->stops));
    return ERR_SUCCESS;
}

static uint32_t preview_group_request(struct preview *p, const struct model_command *in)
{
    const struct group *g = model_group(p->f->model, in->object_id);
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    if (in->kind == COMMAND_MOVE_GROUP)
        return failover_check_move(p->f, g, in);
    if (in->kind == COMMAND_ONLINE_GROUP) {
        preview_online(p, in, g, NULL);
        return failover_check_online_group(p->f, g, in);
    }
    for (size_t i = 0; i < g->resources.count; i++)
        preview_check(p, list_append(&p->stops, g->resources.items[i]));
    return ERR_SUCCESS;
}

/* Follows managed_retry(). The command names the failed dependents too. */
static void preview_retry(struct preview *p, const struct resource *r)
{
    const size_t count = p->starts.count;
    if (reconfiguration_retries(r) ? will_have_providers(p, r) : returns_with_providers(p, r))
        preview_start(p, r);
    for (size_t i = 0; i < r->dependents.count && p->starts.count > count; i++)
        preview_retry(p, r->dependents.items[i]);
}

static uint32_t preview_reconfiguration(struct preview *p, const struct model_command *in)
{
    const struct model_command *part;
    const uint32_t code = reconfiguration_check(p->f->model, in);
    if (code)
        return code;
    COMMAND_PARTS_FOREACH (part, in) {
        const struct resource *r = model_resource(p->f->model, part->object_id);
        const int needs_restart = reconfiguration_needs_restart(r, part);
        preview_check(p, needs_restart > 0 ? list_append_once(&p->restarts, (void *)r)
                                           : needs_restart);
        if (reconfiguration_retries(r))
            preview_retry(p, r);
    }
    preview_check(p, failover_add_stopping(p->f, &p->restarts));
    p->is_restart_unasked = true;
    return ERR_SUCCESS;
}

/* Returns whether each set of alternatives will have a running provider. `omitted` may be NULL. */
static bool will_meet_dependencies(struct preview *p, const struct dependencies *d,
                                   const struct resource *omitted)
{
    for (size_t i = 0; i < d->providers.count;) {
        bool is_needed = false, is_met = false;
        do {
            const struct resource *provider = d->providers.items[i++];
            is_needed |= provider != omitted;
            is_met |= provider != omitted && will_run(p, provider);
        } while (i < d->providers.count && list_contains(&d->alternatives, d->providers.items[i]));
        if (is_needed && !is_met)
            return false;
    }
    return true;
}

/* A resource that has waited for a provider comes back when it no longer needs that one. */
static uint32_t preview_new_dependencies(struct preview *p, const struct model_command *in)
{
    _cleanup_(dependencies_fini) struct dependencies parsed = {};
    const struct model *m = p->f->model;
    const bool removes = in->kind == COMMAND_REMOVE_DEPENDENCY;
    uint32_t code = model_check(p->f->model, in);
    if (!code && !removes)
        code = expression_parse(m, in->data, in->size, &parsed);
    if (code)
        return code;
    const struct resource *r = model_resource(m, in->object_id);
    const struct dependencies present = {r->providers, r->alternatives};
    if (managed_of(p->f, r)->restarts_with_provider && r->want_online &&
        will_meet_dependencies(p, removes ? &present : &parsed,
                               removes ? model_resource(m, in->parent_id) : NULL) &&
        begins_previewed_start(r, p)) {
        note_previewed_start(r, p);
        preview_returning_dependents(p);
    }
    return ERR_SUCCESS;
}

static uint32_t preview_command(struct preview *p, const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_ONLINE_RESOURCE:
    case COMMAND_OFFLINE_RESOURCE:
    case COMMAND_RESTART_RESOURCE:
    case COMMAND_DELETE_RESOURCE:
    case COMMAND_FAIL_RESOURCE:
    case COMMAND_CLEAN_UP_RESOURCE:
        return preview_resource_request(p, in);
    case COMMAND_ONLINE_GROUP:
    case COMMAND_OFFLINE_GROUP:
    case COMMAND_MOVE_GROUP:
        return preview_group_request(p, in);
    case COMMAND_RECONFIGURE:
        return preview_reconfiguration(p, in);
    case COMMAND_REMOVE_DEPENDENCY:
    case COMMAND_SET_DEPENDENCIES:
        return preview_new_dependencies(p, in);
    case COMMAND_EVICT_NODE:
        return ERR_CANT_EVICT_ACTIVE_NODE;
    case COMMAND_SET_MAINTENANCE_MODE:
        return ERR_NOT_SUPPORTED;
    default: /* on a single machine neither a setting nor a drain stops anything */
        return model_check(p->f->model, in);
    }
}

/* A resource does not come back from its restart while the disk of one of its paths stays down. */
static void preview_disk_wait(struct preview *p, const struct resource *r,
                              const struct property_table *properties)
{
    _cleanup_(disk_wait_fini) struct disk_wait w = {};
    preview_check(p, disk_wait_find_with(p->f->model, p->directories, r, properties, &w));
    bool is_stranded = w.disks.count > 0;
    for (size_t k = 0; k < w.disks.count; k++)
        is_stranded = is_stranded && !will_run(p, w.disks.items[k]);
    if (!is_stranded)
        return;
    preview_check(p, list_append_once(&p->stranded, (void *)r));
    if (will_run(p, r) && managed_is_running(managed_of(p->f, r))) {
        preview_check(p, list_append(&p->waiters, (void *)r));
        preview_check(p, list_append(&p->awaited, w.disks.items[0]));
    }
}

static void preview_waits_with_new_paths(struct preview *p, const struct model_command *in)
{
    const struct model_command *part;
    COMMAND_PARTS_FOREACH (part, in) {
        _cleanup_(property_table_fini) struct property_table after = {};
        const struct resource *r = model_resource(p->f->model, part->object_id);
        preview_check(p, list_append_once(&p->reconfigured, (void *)r));
        if (!list_contains(&p->restarts, r))
            continue;
        preview_check(p, reconfiguration_merge_properties(r, part, &after));
        preview_disk_wait(p, r, &after);
    }
}

/* `in` is the request's first command. A reconfiguration is always the only one. */
static void preview_disk_waits(struct preview *p, const struct model_command *in)
{
    if (p->restarts.count == 0)
        return;
    p->directories = model_list_mount_directories(p->f->model);
    preview_check(p, p->directories ? 0 : -ENOMEM);
    if (json_object_size(p->directories) == 0)
        return;
    if (in->kind == COMMAND_RECONFIGURE)
        preview_waits_with_new_paths(p, in);
    for (size_t i = 0; i < p->restarts.count && !p->error; i++) {
        const struct resource *r = p->restarts.items[i];
        if (!list_contains(&p->reconfigured, r))
            preview_disk_wait(p, r, &r->o.private_);
    }
    preview_check(p, failover_add_stopping(p->f, &p->stranded));
}

int failover_list_disk_waiters(const struct failover *f, const struct model_command *in,
                               struct pointer_list *ret)
{
    _cleanup_(preview_fini) struct preview p = {.f = f};
    if (preview_command(&p, in) == ERR_SUCCESS)
        preview_disk_waits(&p, in);
    *ret = p.waiters;
    p.waiters = (struct pointer_list){};
    return p.error;
}

/* Returns NULL for a disk that the request changes too, because it may get another directory. */
static const char *name_awaited_disk(const struct preview *p, const struct resource *r)
{
    for (size_t i = 0; i < p->waiters.count && !p->error; i++)
        if (p->waiters.items[i] == r && !list_contains(&p->reconfigured, p->awaited.items[i]))
            return ((const struct object *)p->awaited.items[i])->name;
    return NULL;
}

static void add_previewed_effect(struct preview *p, const struct pointer_list *list,
                                 const struct resource *r, struct effects *out)
{
    const bool is_stranded = list == &p->restarts && list_contains(&p->stranded, r);
    const bool starts = list == &p->starts, stops = list == &p->stops || is_stranded;
    if (!starts && r->o.state != RESOURCE_ONLINE && r->o.state != RESOURCE_ONLINE_PENDING)
        return;
    const char *node = resource_node(r) ? resource_node(r)->o.name : NULL;
    const bool is_unasked = stops ? p->named && r != p->named : !starts && p->is_restart_unasked;
    const struct effect e = {.action = starts  ? ACTION_START
                                       : stops ? ACTION_STOP
                                               : ACTION_RESTART,
                             .resource = r->o.name,
                             .group = r->group->o.name,
                             .from = starts ? NULL : node,
                             .to = stops ? NULL : node,
                             .awaited_disk = is_stranded ? name_awaited_disk(p, r) : NULL,
                             .is_unasked = is_stranded || is_unasked};
    preview_check(p, effects_add(out, e));
}

uint32_t failover_preview(const struct failover *f, const struct model_command *in, size_t count,
                          size_t *refused, struct effects *out)
{
    _cleanup_(preview_fini) struct preview p = {.f = f};
    for (size_t i = 0; i < count; i++) {
        const uint32_t code = preview_command(&p, &in[i]);
        if (code) {
            *refused = i;
            return code;
        }
    }
    if (count > 0 && !(command_may_restart(in) && (in->number & ONLINE_BENEATH_DISKS)))
        preview_disk_waits(&p, in);
    for (size_t i = p.stops.count; i > 0; i--)
        add_previewed_effect(&p, &p.stops, p.stops.items[i - 1], out);
    for (size_t i = 0; i < p.restarts.count; i++)
        add_previewed_effect(&p, &p.restarts, p.restarts.items[i], out);
    for (size_t i = 0; i < p.starts.count; i++)
        add_previewed_effect(&p, &p.starts, p.starts.items[i], out);
    return p.error ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}
