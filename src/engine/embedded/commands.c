/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/text.h"
#include "engine/embedded/manager.h"
#include "model/disk.h"
#include "model/disk_wait.h"
#include "model/reconfiguration.h"
#include "model/starts.h"

/* Handles the commands for the failover manager. */

/* ---- requests that the manager decides ---- */

static uint32_t check_node_is_usable(const struct node *n)
{
    if (!n || n->o.state == NODE_DOWN)
        return ERR_HOST_NODE_NOT_AVAILABLE;
    return n->o.state == NODE_PAUSED ? ERR_SHARING_PAUSED : ERR_SUCCESS;
}

static uint32_t pending_or_success(uint32_t state)
{
    bool is_pending = state == RESOURCE_ONLINE_PENDING || state == RESOURCE_OFFLINE_PENDING;
    return is_pending ? ERR_IO_PENDING : ERR_SUCCESS;
}

static bool is_started(const struct resource *r)
{
    return r->o.state == RESOURCE_ONLINE || r->o.state == RESOURCE_ONLINE_PENDING;
}

uint32_t failover_check_online_resource(const struct failover *f, const struct resource *r)
{
    _cleanup_(list_fini) struct pointer_list needed = {0};
    if (is_started(r))
        return ERR_SUCCESS;
    const uint32_t code = check_node_is_usable(r->group->owner);
    if (code != ERR_SUCCESS)
        return code;
    if (dependency_closure(r, PROVIDERS, &needed) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < needed.count; i++) {
        if (((struct resource *)needed.items[i])->o.state == RESOURCE_OFFLINE_PENDING)
            return ERR_INVALID_STATE;
        if (!managed_can_run(managed_of(f, needed.items[i])))
            return ERR_HOST_NODE_NOT_RESOURCE_OWNER;
    }
    return ERR_SUCCESS;
}

/* An automatic attempt may be under way. The request then counts for the next one. */
static void note_request_during_start(struct failover *f, const struct resource *r)
{
    if (r->o.state == RESOURCE_ONLINE_PENDING)
        managed_of(f, r)->is_start_requested = true;
}

static uint32_t handle_online_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    note_request_during_start(f, r);
    if (is_started(r))
        return pending_or_success(r->o.state);
    uint32_t code = failover_check_online_resource(f, r);
    if (code == ERR_SUCCESS)
        code = order_begin(f, r->group, in);
    if (code != ERR_SUCCESS)
        return code;
    model_record_wanted(f->model, &r->group->o, true);
    managed_bring_online(f, managed_of(f, r), in->actor.reason);
    return pending_or_success(r->o.state);
}

/* Takes a resource offline, also a failed one. Returns ERROR_IO_PENDING while its stop runs,
 * otherwise ERROR_SUCCESS. */
static uint32_t handle_offline_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    managed_take_offline(f, r, in->actor.reason);
    return pending_or_success(r->o.state);
}

static uint32_t handle_fail_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED)
        return ERR_INVALID_STATE;
    model_record_simulated_failure(f->model, r);
    managed_fail(f, managed_of(f, r), in->actor.reason, true);
    return ERR_SUCCESS;
}

static void note_requested_restart(struct failover *f, const struct resource *r)
{
    _cleanup_(list_fini) struct pointer_list stopping = {0};
    failover_fail_on_error(f, failover_list_stopping(f, r, &stopping));
    for (size_t i = 0; i < stopping.count; i++)
        if (is_started(stopping.items[i]))
            managed_of(f, stopping.items[i])->is_start_requested = true;
}

/* Takes a resource offline and brings it back with its dependents. A resource that is not wanted
 * online stays as it is, and so does one that starts with its current properties and waits for no
 * package. [MS-CMRP] 3.1.4.2.146 */
static uint32_t handle_restart_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (r->o.state == RESOURCE_FAILED && r->want_online)
        return handle_online_resource(f, in);
    struct managed_resource *m = managed_of(f, r);
    note_request_during_start(f, r);
    if (managed_stops_for_restart(m)) {
        note_requested_restart(f, r);
        if (managed_minds_packages(m))
            m->setback = SETBACK_NONE;
        managed_restart(f, m, in->actor.reason);
    }
    return pending_or_success(r->o.state);
}

/* Failed resources come last, so that none starts on a provider that is about to restart. */
static uint32_t handle_reconfigure(struct failover *f, const struct model_command *in)
{
    const struct model_command *part;
    const uint32_t code = reconfiguration_check(f->model, in);
    if (code)
        return code;
    COMMAND_PARTS_FOREACH (part, in)
        model_apply(f->model, part);
    COMMAND_PARTS_FOREACH (part, in)
        if (resource_needs_restart(model_resource(f->model, part->object_id)))
            handle_restart_resource(f, part);
    COMMAND_PARTS_FOREACH (part, in) {
        const struct resource *r = model_resource(f->model, part->object_id);
        if (reconfiguration_retries(r))
            managed_retry(f, managed_of(f, r));
    }
    return ERR_SUCCESS;
}

/* A failed resource gets the state in which it is wanted, as with Pacemaker. */
static uint32_t handle_clean_up_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    note_request_during_start(f, r);
    const uint32_t code = r->o.state != RESOURCE_FAILED ? ERR_SUCCESS
                          : r->want_online              ? handle_online_resource(f, in)
                                                        : handle_offline_resource(f, in);
    if (code != ERR_SUCCESS && code != ERR_IO_PENDING)
        return code;
    model_record_restarts(f->model, r, 0, 0);
    managed_of(f, r)->due_ms = 0;
    model_forget_failure(f->model, r);
    return ERR_SUCCESS;
}

static bool has_pending_resource(const struct group *g)
{
    for (size_t i = 0; i < g->resources.count; i++)
        if (pending_or_success(((struct resource *)g->resources.items[i])->o.state))
            return true;
    return false;
}

uint32_t failover_check_online_group(const struct failover *f, const struct group *g,
                                     const struct model_command *in)
{
    if (in->parent_id && *in->parent_id) {
        const struct node *n = model_node(f->model, in->parent_id);
        if (!n)
            return ERR_CLUSTER_NODE_NOT_FOUND;
        /* Only a cluster of several nodes could move the group there first. */
        if (n != g->owner)
            return ERR_HOST_NODE_NOT_GROUP_OWNER;
    }
    /* This request may be what starts the awaited disk. */
    if (has_pending_resource(g) && !order_holds_group_for_disk(f, g))
        return ERR_INVALID_STATE;
    uint32_t code = check_node_is_usable(g->owner);
    for (size_t i = 0; i < g->resources.count && code == ERR_SUCCESS; i++)
        if (!managed_can_run(managed_of(f, g->resources.items[i])))
            code = ERR_HOST_NODE_NOT_RESOURCE_OWNER;
    return code;
}

static uint32_t handle_online_group(struct failover *f, const struct model_command *in)
{
    const struct group *g = model_group(f->model, in->object_id);
    uint32_t code = g ? failover_check_online_group(f, g, in) : ERR_GROUP_NOT_FOUND;
    if (code == ERR_SUCCESS)
        code = order_begin(f, g, in);
    if (code != ERR_SUCCESS)
        return code;
    model_record_wanted(f->model, &g->o, true);
    failover_bring_online(f, &g->resources, in->actor.reason);
    return has_pending_resource(g) ? ERR_IO_PENDING : ERR_SUCCESS;
}

static uint32_t handle_offline_group(struct failover *f, const struct model_command *in)
{
    const struct group *g = model_group(f->model, in->object_id);
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    model_record_wanted(f->model, &g->o, false);
    for (size_t i = 0; i < g->resources.count; i++)
        managed_take_offline(f, g->resources.items[i], in->actor.reason);
    return has_pending_resource(g) ? ERR_IO_PENDING : ERR_SUCCESS;
}

/* Follows the page of MoveClusterGroup: without a destination the best possible node is taken, and
 * the call fails if no node can take the group. Naming the current owner succeeds and changes
 * nothing. */
uint32_t failover_check_move(const struct failover *f, const struct group *g,
                             const struct model_command *in)
{
    const struct node *destination = NULL;
    if (in->parent_id && *in->parent_id) {
        destination = model_node(f->model, in->parent_id);
        if (!destination)
            return ERR_CLUSTER_NODE_NOT_FOUND;
    }
    if (has_pending_resource(g))
        return ERR_INVALID_STATE;
    return destination && destination == g->owner ? ERR_SUCCESS : ERR_HOST_NODE_NOT_AVAILABLE;
}

static uint32_t handle_move_group(struct failover *f, const struct model_command *in)
{
    const struct group *g = model_group(f->model, in->object_id);
    return g ? failover_check_move(f, g, in) : ERR_GROUP_NOT_FOUND;
}

/* With one node there is never a move to cancel. */
static uint32_t handle_cancel_move(struct failover *f, const struct model_command *in)
{
    return model_group(f->model, in->object_id) ? ERR_INVALID_STATE : ERR_GROUP_NOT_FOUND;
}

/* ---- configuration that concerns the manager ---- */

static uint32_t create_managed_resource(struct failover *f, const struct model_command *in)
{
    uint32_t code = model_apply(f->model, in);
    if (code == ERR_SUCCESS)
        failover_fail_on_error(f, managed_add(f, model_resource(f->model, in->new_id)));
    return code;
}

static uint32_t delete_managed_resource(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    struct managed_resource *m = managed_of(f, r);
    /* A failed resource that may still run can only be deleted by force. */
    bool is_forced = in->number == DELETE_BY_FORCE;
    if (!is_forced && managed_state(m) == RESOURCE_FAILED && m->needs_stop)
        return ERR_INVALID_STATE;
    uint32_t code = model_apply(f->model, in);
    if (code == ERR_SUCCESS) {
        managed_cancel_timers(f, m);
        if (m->operation != 0) /* the operation's result is no longer needed */
            failover_forget_id(f, &m->operation);
        free(map_remove_number(f->managed, (uintptr_t)r));
    }
    return code;
}

/* Deletes the resources of a group, dependents first. */
static uint32_t delete_group_resources(struct failover *f, const struct model_command *in,
                                       const struct group *g)
{
    uint32_t code = ERR_SUCCESS;
    while (g->resources.count > 0 && code == ERR_SUCCESS) {
        const struct resource *r = g->resources.items[0];
        while (r->dependents.count > 0)
            r = r->dependents.items[0];
        code = delete_managed_resource(f, &(struct model_command){.kind = COMMAND_DELETE_RESOURCE,
                                                                  .actor = in->actor,
                                                                  .object_id = r->o.id});
    }
    return code;
}

/* Returns ERROR_IO_PENDING while the group goes offline. The engine then repeats the command with
 * DESTROY_WITHOUT_STOP. That deletes the group, unless a resource was brought online meanwhile or
 * could not be stopped. */
static uint32_t handle_destroy_group(struct failover *f, const struct model_command *in)
{
    const struct group *g = model_group(f->model, in->object_id);
    const struct cluster *cluster = model_cluster(f->model);
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    if (g->is_core)
        return ERR_CORE_RESOURCE;
    for (size_t i = 0; i < g->resources.count; i++)
        if (text_equal(((struct object *)g->resources.items[i])->id, cluster->quorum_resource_id))
            return ERR_QUORUM_RESOURCE;
    if (in->number != DESTROY_WITHOUT_STOP)
        handle_offline_group(f, in);
    if (has_pending_resource(g))
        return ERR_IO_PENDING;
    for (size_t i = 0; i < g->resources.count; i++)
        if (((struct object *)g->resources.items[i])->state != RESOURCE_OFFLINE)
            return ((struct object *)g->resources.items[i])->state == RESOURCE_FAILED
                       ? ERR_RESOURCE_FAILED
                       : ERR_RESOURCE_ONLINE;
    uint32_t code = delete_group_resources(f, in, g);
    return code ? code
                : model_apply(f->model, &(struct model_command){.kind = COMMAND_DELETE_GROUP,
                                                                .actor = in->actor,
                                                                .object_id = g->o.id});
}

static uint32_t add_managed_dependency(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    const struct resource *provider = model_resource(f->model, in->parent_id);
    /* A failed resource that is being stopped needs its providers, like an online one. */
    if (r && provider && r->o.state == RESOURCE_FAILED && provider->o.state != RESOURCE_ONLINE &&
        managed_is_running(managed_of(f, r)))
        return ERR_RESOURCE_ONLINE;
    return model_apply(f->model, in);
}

/* Resources that waited for a former provider or dependent may continue. */
static uint32_t set_managed_dependencies(struct failover *f, const struct model_command *in)
{
    uint32_t code = model_apply(f->model, in);
    if (code != ERR_SUCCESS)
        return code;
    const struct resource *r = model_resource(f->model, in->object_id);
    for (size_t i = 0; i < r->group->resources.count; i++) {
        struct managed_resource *m = managed_of(f, r->group->resources.items[i]);
        managed_restart_with_provider(f, m);
        managed_start_if_ready(f, m);
        managed_stop_if_ready(f, m);
    }
    return code;
}

/* The two resources no longer wait for each other. */
static uint32_t remove_managed_dependency(struct failover *f, const struct model_command *in)
{
    uint32_t code = model_apply(f->model, in);
    if (code != ERR_SUCCESS)
        return code;
    struct managed_resource *m = managed_of(f, model_resource(f->model, in->object_id));
    managed_restart_with_provider(f, m);
    managed_start_if_ready(f, m);
    managed_stop_if_ready(f, managed_of(f, model_resource(f->model, in->parent_id)));
    return code;
}

static uint32_t apply_node_start(struct failover *f, const struct model_command *in)
{
    const struct node *n = model_node(f->model, in->object_id);
    bool has_booted = n && n->boot_id && in->new_id && !text_equal(n->boot_id, in->new_id);
    uint32_t code = model_apply(f->model, in);
    if (code == ERR_SUCCESS)
        failover_reprobe(f, model_node(f->model, in->object_id), has_booted);
    return code;
}

static uint32_t apply_property_change(struct failover *f, const struct model_command *in,
                                      enum object_type type)
{
    uint32_t code = model_apply(f->model, in);
    if (code == ERR_SUCCESS)
        failover_follow_properties(f, type, in->object_id);
    return code;
}

/* Checks the resource at once when the mode ends, because it may have failed meanwhile. */
static uint32_t apply_maintenance_mode(struct failover *f, const struct model_command *in)
{
    const struct resource *r = model_resource(f->model, in->object_id);
    if (r) /* the answer of a running check would be ignored, and leave the note */
        model_record_loss(f->model, r, "");
    uint32_t code = apply_property_change(f, in, OBJECT_RESOURCE);
    if (code == ERR_SUCCESS && r && !r->in_maintenance)
        failover_check(f, r->o.id);
    return code;
}

/* The only node cannot be evicted. */
static uint32_t handle_evict_node(struct failover *f, const struct model_command *in)
{
    return model_node(f->model, in->object_id) ? ERR_CANT_EVICT_ACTIVE_NODE
                                               : ERR_CLUSTER_NODE_NOT_FOUND;
}

static uint32_t handle_set_maintenance_mode(struct failover *, const struct model_command *)
{
    return ERR_NOT_SUPPORTED;
}

/* With one node there is nothing to compute. */
static uint32_t handle_await_forecast(struct failover *, const struct model_command *)
{
    return ERR_SUCCESS;
}

static uint32_t dispatch_command(struct failover *f, const struct model_command *in);

/* create_objects.c has rehearsed the parts, so none is refused. */
static uint32_t handle_create_objects(struct failover *f, const struct model_command *in)
{
    const struct model_command *part;
    uint32_t code = ERR_SUCCESS;
    COMMAND_PARTS_FOREACH (part, in)
        code = code ? code : dispatch_command(f, part);
    return code;
}

static uint32_t dispatch_command(struct failover *f, const struct model_command *in)
{
    switch (in->kind) {
#define MODEL_COMMAND(symbol, name, reach)
#define ENGINE_COMMAND(symbol, name, reach)                                                        \
    case COMMAND_##symbol:                                                                         \
        return model_cluster(f->model) ? handle_##name(f, in) : ERR_CLUSTER_NODE_NOT_READY;
#include "model/commands.def"
#undef MODEL_COMMAND
#undef ENGINE_COMMAND
    case COMMAND_CREATE_RESOURCE:
        return create_managed_resource(f, in);
    case COMMAND_DELETE_RESOURCE:
        return delete_managed_resource(f, in);
    case COMMAND_ADD_DEPENDENCY:
        return add_managed_dependency(f, in);
    case COMMAND_REMOVE_DEPENDENCY:
        return remove_managed_dependency(f, in);
    case COMMAND_SET_DEPENDENCIES:
        return set_managed_dependencies(f, in);
    case COMMAND_ADD_POSSIBLE_OWNER:
    case COMMAND_REMOVE_POSSIBLE_OWNER:
        return apply_property_change(f, in, OBJECT_RESOURCE);
    case COMMAND_SET_COMMON_PROPERTIES:
        return apply_property_change(f, in, in->object_type);
    case COMMAND_DEFINE_TYPE:
        return apply_property_change(f, in, OBJECT_RESOURCE_TYPE);
    case COMMAND_SET_MAINTENANCE:
        return apply_maintenance_mode(f, in);
    case COMMAND_NODE_STARTED:
        return apply_node_start(f, in);
    default:
        return model_apply(f->model, in);
    }
}

uint32_t failover_apply(struct failover *f, const struct model_command *in)
{
    if (command_find_rival(f->model, in))
        return ERR_SHARING_VIOLATION;
    order_forget_disks(f);
    _cleanup_(list_fini) struct pointer_list waiters = {};
    const bool passes_disks =
        (command_is_online(in) || command_may_restart(in)) && (in->number & ONLINE_BENEATH_DISKS);
    if (passes_disks && command_may_restart(in))
        failover_fail_on_error(f, failover_list_disk_waiters(f, in, &waiters));
    uint32_t code = dispatch_command(f, in);
    if (passes_disks && (code == ERR_SUCCESS || code == ERR_IO_PENDING))
        order_apply_override(f, in, &waiters);
    failover_start_released(f);
    order_follow(f);
    return code;
}
