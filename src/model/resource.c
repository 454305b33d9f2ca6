/* SPDX-License-Identifier: MIT */
#include "change/progress.h"
#include "model/internal.h"
#include "model/shown_state.h"

#include <errno.h>

#include "model/creation.h"
#include "model/disk.h"

/* CLUSTER_RESOURCE_SEPARATE_MONITOR, which has no effect, because agents are separate processes
 * anyway */
#define FLAG_SEPARATE_MONITOR 1u

uint32_t creation_read(const struct model *m, const struct model_command *in, struct creation *ret)
{
    return creation_read_with_type(m, in, object_find(m, OBJECT_RESOURCE_TYPE, in->type_name), ret);
}

uint32_t creation_read_with_type(const struct model *m, const struct model_command *in,
                                 struct resource_type *type, struct creation *ret)
{
    struct creation c = {.draft = {.o = {.type = OBJECT_RESOURCE,
                                         .id = (char *)in->new_id,
                                         .name = (char *)in->name,
                                         .state = RESOURCE_OFFLINE},
                                   .group = object_find(m, OBJECT_GROUP, in->parent_id),
                                   .resource_type = type},
                         .common = {.kind = COMMAND_SET_COMMON_PROPERTIES,
                                    .object_type = OBJECT_RESOURCE,
                                    .object_id = in->new_id},
                         .private_ = {.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                      .object_type = OBJECT_RESOURCE,
                                      .object_id = in->new_id}};
    if (!c.draft.group)
        return ERR_GROUP_NOT_FOUND;
    if (!c.draft.resource_type)
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    if (in->size > 0) {
        struct reader r = reader_over(in->data, in->size);
        c.common.size = reader_u32(&r);
        c.common.data = reader_bytes(&r, c.common.size);
        c.private_.size = reader_left(&r);
        c.private_.data = reader_bytes(&r, c.private_.size);
        if (r.failed)
            return ERR_INVALID_DATA;
    }
    *ret = c;
    return ERR_SUCCESS;
}

uint32_t creation_check_list(const struct model *m, const struct creation *c,
                             const struct model_command *set)
{
    const enum property_scope scope = set == &c->common ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    return set->size > 0 ? model_validate_properties(m, &c->draft.o, scope, set->data, set->size)
                         : ERR_SUCCESS;
}

static uint32_t check_create_resource(struct model *m, const struct model_command *in,
                                      struct creation *c)
{
    if (!object_find(m, OBJECT_GROUP, in->parent_id))
        return ERR_GROUP_NOT_FOUND;
    if (in->number & ~FLAG_SEPARATE_MONITOR || !in->new_id || !*in->new_id)
        return ERR_INVALID_PARAMETER;
    uint32_t code = name_check(m, NULL, OBJECT_RESOURCE, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (object_find(m, OBJECT_RESOURCE, in->new_id))
        return ERR_OBJECT_ALREADY_EXISTS;
    code = creation_read(m, in, c);
    if (code == ERR_SUCCESS)
        code = creation_check_list(m, c, &c->private_);
    return code ? code : creation_check_list(m, c, &c->common);
}

/* The event of a new resource names its type, which for a disk depends on the properties that
 * follow. */
static bool is_created_on_block_device(struct model *m, const struct model_command *in,
                                       const struct creation *c)
{
    if (c->private_.size == 0) /* the detail of a request is the user's own text */
        return in->actor.reason != REASON_REQUEST &&
               text_equal(in->detail, CREATED_ON_BLOCK_DEVICE);
    struct resource r = c->draft;
    check_result(m, property_list_decode(c->private_.data, c->private_.size, &r.o.private_));
    const bool is_disk = selects_physical_disk(&r.o);
    property_table_fini(&r.o.private_);
    return is_disk;
}

/* The list has been checked, so only an allocation can fail. */
static void set_first_properties(struct model *m, const struct model_command *set)
{
    if (set->size > 0 && model_apply(m, set) != ERR_SUCCESS)
        model_fail(m);
}

static void emit_resource_gained(struct model *m, struct group *g, const struct resource *r)
{
    emit(m, CHANGE_GROUP_RESOURCE_GAINED, &g->o, value_none(), value_text(r->o.id), REASON_NONE);
}

static void emit_resource_lost(struct model *m, struct group *g, const struct resource *r)
{
    emit(m, CHANGE_GROUP_RESOURCE_LOST, &g->o, value_none(), value_text(r->o.id), REASON_NONE);
}

uint32_t handle_create_resource(struct model *m, const struct model_command *in)
{
    struct creation c;
    uint32_t code = check_create_resource(m, in, &c);
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    struct resource *r = object_new(m, OBJECT_RESOURCE, sizeof(*r), in->new_id, in->name);
    if (!r)
        return ERR_NOT_ENOUGH_MEMORY;
    r->o.state = RESOURCE_OFFLINE;
    r->group = c.draft.group;
    r->resource_type = c.draft.resource_type;
    r->flags = in->number;
    r->awaits_block_device = is_created_on_block_device(m, in, &c);
    r->verified = true;
    if (object_register(m, &r->o) < 0) {
        m->failed = true;
        object_free(&r->o);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    check_result(m, list_insert_object(&r->group->resources, r));
    object_touch(m, &r->o);
    emit(m, CHANGE_RESOURCE_ADDED, &r->o, value_none(), value_number(r->o.state), REASON_NONE);
    emit_resource_gained(m, r->group, r);
    group_refresh(m, r->group, REASON_NONE);
    set_first_properties(m, &c.common);
    set_first_properties(m, &c.private_);
    return ERR_SUCCESS;
}

static uint32_t check_delete_resource(const struct model *m, const struct resource *r)
{
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (text_equal(m->cluster->quorum_resource_id, r->o.id))
        return ERR_QUORUM_RESOURCE;
    if (r->dependents.count > 0)
        return ERR_DEPENDENT_RESOURCE_EXISTS;
    if (r->o.state != RESOURCE_OFFLINE && r->o.state != RESOURCE_FAILED)
        return ERR_RESOURCE_ONLINE;
    return ERR_SUCCESS;
}

uint32_t handle_delete_resource(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    uint32_t code = check_delete_resource(m, r);
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    struct group *g = r->group;
    while (r->providers.count > 0 && !m->failed)
        dependency_unlink(m, r, r->providers.items[r->providers.count - 1]);
    emit(m, CHANGE_RESOURCE_DELETED, &r->o, value_number(r->o.state), value_none(), REASON_NONE);
    list_remove(&g->resources, r);
    emit_resource_lost(m, g, r);
    object_remove(m, &r->o);
    group_refresh(m, g, REASON_NONE);
    return ERR_SUCCESS;
}

uint32_t handle_rename_resource(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    uint32_t code = name_check(m, &r->o, OBJECT_RESOURCE, in->name);
    if (code != ERR_SUCCESS || strcmp(r->o.name, in->name) == 0)
        return code;
    CHECKED(m);
    _cleanup_free_ char *old_name = text_copy(m, r->o.name);
    object_rename(m, &r->o, in->name);
    emit_text_property(m, CHANGE_RESOURCE_COMMON_PROPERTY, &r->o, "Name", old_name, in->name);
    return ERR_SUCCESS;
}

/* Switches the maintenance mode of a resource, which must be online. */
uint32_t handle_set_maintenance(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    struct reader info = reader_over(in->data, in->size);
    const bool is_on = reader_u32(&info) != 0;
    const bool is_extended = in->size == 16; /* CLUS_MAINTENANCE_MODE_INFOEX */
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (info.failed)
        return ERR_INVALID_PARAMETER;
    if (is_on && is_extended && reader_u32(&info) != 1) /* only DisableIsAliveCheck exists here */
        return ERR_CALL_NOT_IMPLEMENTED;
    if (text_equal(m->cluster->quorum_resource_id, r->o.id))
        return ERR_CLUSTER_INVALID_REQUEST;
    if (r->o.state != RESOURCE_ONLINE || !r->verified)
        return ERR_INVALID_STATE;
    if (r->in_maintenance == is_on)
        return ERR_SUCCESS;
    CHECKED(m);
    r->in_maintenance = is_on;
    object_touch(m, &r->o);
    object_set_state(m, &r->o, r->o.state, is_on ? DETAIL_IN_MAINTENANCE : NULL, REASON_NONE);
    return ERR_SUCCESS;
}

static void resource_change_group(struct model *m, struct resource *r, struct group *to)
{
    struct group *from = r->group;
    list_remove(&from->resources, r);
    check_result(m, list_insert_object(&to->resources, r));
    r->group = to;
    object_touch(m, &r->o);
    emit(m, CHANGE_RESOURCE_OWNER_GROUP, &r->o, value_text(from->o.id), value_text(to->o.id),
         REASON_NONE);
    emit_resource_lost(m, from, r);
    emit_resource_gained(m, to, r);
}

void model_record_group(struct model *m, const struct resource *r, const struct group *g)
{
    if (r->group == g)
        return;
    resource_change_group(m, (struct resource *)r, (struct group *)g);
}

static bool are_resources_offline(const struct pointer_list *resources)
{
    for (size_t i = 0; i < resources->count; i++) {
        const struct object *o = resources->items[i];
        if (o->state != RESOURCE_OFFLINE || object_shown_state(o) != RESOURCE_OFFLINE)
            return false;
    }
    return true;
}

/* Moves a resource to another group, with its whole dependency tree. Only offline resources can
 * change their node that way. */
uint32_t handle_change_resource_group(struct model *m, const struct model_command *in)
{
    struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    struct group *to = object_find(m, OBJECT_GROUP, in->parent_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (!to)
        return ERR_GROUP_NOT_FOUND;
    struct group *from = r->group;
    if (from == to)
        return ERR_ALREADY_EXISTS;
    _cleanup_(list_fini) struct pointer_list tree = {0};
    if (dependency_closure(r, BOTH, &tree) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const bool changes_node = from->owner != to->owner && !from->is_unplaced && !to->is_unplaced;
    if (changes_node && !are_resources_offline(&tree))
        return ERR_HOST_NODE_NOT_GROUP_OWNER;
    CHECKED(m);
    for (size_t i = 0; i < tree.count; i++)
        resource_change_group(m, tree.items[i], to);
    group_refresh(m, from, REASON_NONE);
    group_refresh(m, to, REASON_NONE);
    return ERR_SUCCESS;
}

/* ---- possible owners: all nodes but those that are excluded, so that a new node is one ---- */

#define EXCLUDED "ExcludedNodes" /* a list of ids in `common`, which no control code shows */

bool resource_may_run_on(const struct resource *r, const struct node *n)
{
    return !id_list_has(property_find(&r->o.common, EXCLUDED), n->o.id);
}

int resource_append_owners(const struct model *m, const struct resource *r, struct buffer *out)
{
    const struct map *nodes = m->by_id[OBJECT_NODE];
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (resource_may_run_on(r, n))
            buffer_append(out, n->o.id, strlen(n->o.id) + 1);
    }
    return buffer_failed(out) ? -ENOMEM : 0;
}

void model_record_excluded(struct model *m, const struct resource *r, const char *ids, size_t size)
{
    struct resource *changed = (struct resource *)r;
    const struct property *before = property_find(&r->o.common, EXCLUDED);
    const struct property now = {
        .name = EXCLUDED, .format = PROPERTY_MULTI_SZ, .data = (void *)ids, .size = size};
    if (before ? property_equal(before, &now) : size == 0)
        return;
    _cleanup_(buffer_fini) struct buffer old_owners = {0};
    _cleanup_(buffer_fini) struct buffer new_owners = {0};
    check_result(m, resource_append_owners(m, r, &old_owners));
    if (size > 0)
        check_result(m, property_set(&changed->o.common, &now));
    else
        property_remove(&changed->o.common, EXCLUDED);
    check_result(m, resource_append_owners(m, r, &new_owners));
    object_touch(m, &changed->o);
    if (!m->failed)
        emit(m, CHANGE_RESOURCE_POSSIBLE_OWNERS, &r->o,
             value_text_list(old_owners.data, old_owners.size),
             value_text_list(new_owners.data, new_owners.size), REASON_NONE);
}

static void resource_exclude_node(struct model *m, const struct resource *r, const struct node *n,
                                  bool excluded)
{
    _cleanup_(buffer_fini) struct buffer ids = {0};
    id_list_copy(property_find(&r->o.common, EXCLUDED), n->o.id, excluded, &ids);
    check_result(m, buffer_failed(&ids) ? -ENOMEM : 0);
    model_record_excluded(m, r, (const char *)ids.data, ids.size);
}

/* Checks a change of the possible owners. The codes are those of [MS-CMRP] 3.1.4.2.24 and .25. */
static uint32_t check_owner_change(const struct resource *r, const struct node *n, bool becomes)
{
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if (resource_may_run_on(r, n) == becomes)
        return becomes ? ERR_OBJECT_IN_LIST : ERR_CLUSTER_NODE_NOT_FOUND;
    const bool is_there =
        resource_node(r) == n && r->o.state != RESOURCE_OFFLINE && r->o.state != RESOURCE_FAILED;
    return is_there && !becomes ? ERR_INVALID_STATE : ERR_SUCCESS;
}

static uint32_t change_possible_owner(struct model *m, const struct model_command *in, bool becomes)
{
    const struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    const struct node *n = object_find(m, OBJECT_NODE, in->parent_id);
    uint32_t code = check_owner_change(r, n, becomes);
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    resource_exclude_node(m, r, n, !becomes);
    return ERR_SUCCESS;
}

uint32_t handle_add_possible_owner(struct model *m, const struct model_command *in)
{
    return change_possible_owner(m, in, true);
}

uint32_t handle_remove_possible_owner(struct model *m, const struct model_command *in)
{
    return change_possible_owner(m, in, false);
}
