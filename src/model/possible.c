/* SPDX-License-Identifier: MIT */
#include "model/possible.h"

#include <errno.h>
#include <stdlib.h>

#include "model/colocation.h"
#include "model/disk.h"
#include "model/property_effects.h"
#include "model/reconfiguration.h"

static bool is_drain_command(const struct model_command *in)
{
    return in->kind == COMMAND_PAUSE_NODE && in->number == NODE_DRAIN_ALL;
}

enum command_reach command_find_reach(const struct model_command *in)
{
    static const enum command_reach reaches[COMMAND_KIND_COUNT] = {
#define MODEL_COMMAND(symbol, name, reach) [COMMAND_##symbol] = REACH_##reach,
#define ENGINE_COMMAND MODEL_COMMAND
#include "model/commands.def"
#undef MODEL_COMMAND
#undef ENGINE_COMMAND
    };
    switch (in->kind) {
    case COMMAND_SET_LIST:
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        if (in->object_type != OBJECT_GROUP && in->object_type != OBJECT_RESOURCE)
            return REACH_INERT;
        break;
    case COMMAND_SET_MAINTENANCE:
    case COMMAND_SET_MAINTENANCE_MODE:
        if (!command_lifts_hold(in))
            return REACH_INERT;
        break;
    default:
        break;
    }
    return is_drain_command(in) ? REACH_RELOCATES : reaches[in->kind];
}

static bool sets_parameters(const struct model_command *in)
{
    return in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE;
}

/* Returns the command's reach, or REACH_INERT if Pacemaker only stores the properties that it sets.
 * A resource's labels keep their reach, because the guards read some, such as IgnoreDiskPaths. */
static enum command_reach find_reach_in_model(const struct model *m, const struct model_command *in)
{
    const bool is_only_stored = model_cluster(m) && model_cluster(m)->is_mirror &&
                                !sets_parameters(in) && property_effects_spare_pacemaker(m, in);
    return is_only_stored ? REACH_INERT : command_find_reach(in);
}

/* ---- edits ---- */

static int add_resource_edit(struct possible_effects *p, struct resource_edit edit)
{
    if ((p->edit_count & (p->edit_count - 1)) == 0) { /* the capacity is a power of two */
        void *edits = reallocarray(p->edits, MAX(2 * p->edit_count, (size_t)1), sizeof(edit));
        if (!edits)
            return -ENOMEM;
        p->edits = edits;
    }
    p->edits[p->edit_count++] = edit;
    return 0;
}

static int add_resource_edits(const struct model *m, const struct model_command *in,
                              struct possible_effects *p)
{
    _cleanup_(list_fini) struct pointer_list tree = {};
    const struct resource *r = in->object_id ? model_resource(m, in->object_id) : NULL;
    if (r && sets_parameters(in))
        return add_resource_edit(
            p, (struct resource_edit){.resource = r, .data = in->data, .size = in->size});
    if (r && in->kind == COMMAND_ADD_POSSIBLE_OWNER)
        return add_resource_edit(
            p, (struct resource_edit){.resource = r, .owner = model_node(m, in->parent_id)});
    if (!r || in->kind != COMMAND_CHANGE_RESOURCE_GROUP)
        return 0;
    const struct group *g = model_group(m, in->parent_id);
    int e = dependency_closure(r, BOTH, &tree);
    for (size_t i = 0; i < tree.count && e == 0; i++)
        e = add_resource_edit(p, (struct resource_edit){.resource = tree.items[i], .group = g});
    return e;
}

/* ---- the disks that may be mounted again ---- */

static int add_dependent_disks(const struct resource *r, struct pointer_list *ret)
{
    _cleanup_(list_fini) struct pointer_list dependents = {};
    int e = dependency_closure(r, DEPENDENTS, &dependents);
    for (size_t i = 0; i < dependents.count && e == 0; i++)
        if (resource_is_mount(dependents.items[i]))
            e = list_append_once(ret, dependents.items[i]);
    return e;
}

static int add_drained_disks(const struct model *m, const struct node *n, struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (resource_is_physical_disk(r) && !r->is_instance && r->o.state == RESOURCE_ONLINE &&
            resource_node(r) == n && list_append_once(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Returns whether Pacemaker tries the resource again, and a disk could depend on it. */
static bool is_possible_provider(const struct resource *retried, bool cleans_up)
{
    if (strncmp(retried->resource_type->agent, "stonith:", strlen("stonith:")) == 0)
        return false;
    return retried->o.state == RESOURCE_FAILED ||
           (cleans_up && (retried->is_instance || resource_awaits_start(retried)));
}

/* Adds the disks that should run and do not, although none of their own providers has failed.
 * They may wait for any resource, because of a constraint that only Pacemaker knows. */
static int add_disks_held_from_outside(const struct model *m, struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        _cleanup_(list_fini) struct pointer_list providers = {};
        const struct resource *r = e->value;
        if (!resource_is_mount(r) || !resource_awaits_start(r))
            continue;
        if (dependency_closure(r, PROVIDERS, &providers) < 0)
            return -ENOMEM;
        if (!resources_include_failed(&providers) && list_append_once(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* After a start, any disk that is waiting may follow, because of such a constraint. */
static int add_following_disks(const struct model *m, const struct model_command *in,
                               struct pointer_list *ret)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    const bool starts = command_is_online(in);
    const bool moves =
        in->kind == COMMAND_MOVE_GROUP || (in->kind == COMMAND_ONLINE_GROUP && in->parent_id);
    if (!starts && !moves)
        return 0;
    const struct group *root =
        moves ? colocation_find_root(m, model_group(m, in->object_id)) : NULL;
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e)) {
        const struct resource *r = e->value;
        if (!resource_is_mount(r) || !resource_holds_disk(r))
            continue;
        const bool may_follow = starts && r->o.state == RESOURCE_OFFLINE;
        const bool is_moved = moves && colocation_find_root(m, r->group) == root;
        if ((may_follow || is_moved) && list_append_once(ret, e->value) < 0)
            return -ENOMEM;
    }
    return 0;
}

static int add_interrupted_disks(const struct model *m, const struct model_command *in,
                                 struct possible_effects *p)
{
    if (is_drain_command(in))
        return add_drained_disks(m, model_node(m, in->object_id), &p->interrupted);
    if (in->kind != COMMAND_RESTART_RESOURCE && !sets_parameters(in))
        return add_following_disks(m, in, &p->interrupted);
    const struct resource *r = model_resource(m, in->object_id);
    if (r && in->kind == COMMAND_RESTART_RESOURCE)
        return add_dependent_disks(r, &p->interrupted);
    return r && r->o.state == RESOURCE_ONLINE ? add_dependent_disks(r, &p->reloaded) : 0;
}

static bool has_wanted_disk(const struct model *m)
{
    const struct map *all = model_objects(m, OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(all); e; e = map_next(all, e))
        if (resource_is_mount(e->value) && ((const struct resource *)e->value)->want_online)
            return true;
    return false;
}

/* Returns whether the command is for a resource or group that is stopped and should stay so, such
 * as a new one. */
static bool adjusts_idle_object(const struct model *m, const struct model_command *in)
{
    if (!in->object_id || in->kind == COMMAND_PAUSE_NODE || in->kind == COMMAND_RESUME_NODE)
        return false;
    const struct resource *r =
        in->object_type == OBJECT_GROUP ? NULL : model_resource(m, in->object_id);
    if (r)
        return r->o.state == RESOURCE_OFFLINE && !r->want_online;
    const struct group *g = model_group(m, in->object_id);
    return g && g->o.state == GROUP_OFFLINE && !g->want_online;
}

/* ---- a whole request ---- */

static int add_possible_of_part(const struct model *m, const struct model_command *in,
                                struct possible_effects *p)
{
    _cleanup_(starts_fini) struct starts starts = {};
    const bool cleans_up = in->kind == COMMAND_CLEAN_UP_RESOURCE;
    const struct resource *retried =
        cleans_up || sets_parameters(in) ? model_resource(m, in->object_id) : NULL;
    p->brings_online |= command_is_online(in);
    p->probes_group |= command_find_started_group(m, in) != NULL;
    p->cleans_up |= cleans_up;
    p->drains |= is_drain_command(in);
    p->lifts_hold |= command_lifts_hold(in);
    int e = command_list_starts(m, in, &starts);
    for (size_t i = 0; i < starts.resources.count && e == 0; i++)
        e = list_append_once(&p->starts, starts.resources.items[i]);
    if (e == 0 && retried)
        e = list_append_once(&p->retried, (void *)retried);
    if (e == 0)
        e = add_resource_edits(m, in, p);
    /* A single machine mounts nothing elsewhere, and leaves a mount by hand to the agent. */
    if (e < 0 || !model_cluster(m) || !model_cluster(m)->is_mirror)
        return e;
    p->disturbs_disks |= command_find_reach(in) == REACH_ADJUSTS && !adjusts_idle_object(m, in) &&
                         !property_effects_spare_pacemaker(m, in);
    return add_interrupted_disks(m, in, p);
}

int possible_effects_list(const struct model *m, const struct model_command *commands, size_t count,
                          struct possible_effects *ret)
{
    const struct model_command *part;
    for (size_t i = 0; i < count; i++) {
        ret->reach = MAX(ret->reach, find_reach_in_model(m, &commands[i]));
        ret->restarts |= command_may_restart(&commands[i]);
        COMMAND_PARTS_FOREACH (part, &commands[i])
            if (add_possible_of_part(m, part, ret) < 0)
                return -ENOMEM;
    }
    ret->disturbs_disks = ret->disturbs_disks && has_wanted_disk(m);
    for (size_t i = 0; i < ret->retried.count; i++)
        if (model_cluster(m)->is_mirror &&
            is_possible_provider(ret->retried.items[i], ret->cleans_up))
            return add_disks_held_from_outside(m, &ret->interrupted);
    return 0;
}

void possible_effects_fini(struct possible_effects *p)
{
    list_fini(&p->starts);
    list_fini(&p->retried);
    list_fini(&p->interrupted);
    list_fini(&p->reloaded);
    free(p->edits);
}
