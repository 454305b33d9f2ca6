/* SPDX-License-Identifier: MIT */
#include "model/internal.h"

static void group_note_move(const struct model *m, struct group *g)
{
    const uint32_t owner = (uint32_t)strtoul(g->owner->o.id, NULL, 10);
    if (g->last_owner && g->last_owner != owner)
        g->moved_ns = m->time_ns;
    g->last_owner = owner;
}

static bool is_resource_pending(const struct resource *r)
{
    return r->o.state != RESOURCE_ONLINE && r->o.state != RESOURCE_OFFLINE &&
           r->o.state != RESOURCE_FAILED;
}

/* Derives the state of a group by [MS-CMRP] 3.1.4.2.46. Only resources without dependents count for
 * Online and Offline. */
static enum group_state group_derive_state(const struct group *g)
{
    size_t top = 0, online = 0;
    bool pending = false;
    for (size_t i = 0; i < g->resources.count; i++) {
        const struct resource *r = g->resources.items[i];
        if (r->o.state == RESOURCE_FAILED)
            return GROUP_FAILED;
        pending |= is_resource_pending(r);
        if (r->dependents.count > 0)
            continue;
        top++;
        if (r->o.state == RESOURCE_ONLINE)
            online++;
    }
    if (pending)
        return GROUP_PENDING;
    if (online == 0)
        return GROUP_OFFLINE;
    return online < top ? GROUP_PARTIAL_ONLINE : GROUP_ONLINE;
}

void group_refresh(struct model *m, struct group *g, enum change_reason reason)
{
    if (!m->group_states_are_reported)
        object_set_state(m, &g->o, group_derive_state(g), NULL, reason);
}

/* A pending group has no failed resource. So it stays pending while any resource is. The search
 * begins at the end, because those tend to finish last. */
void group_follow_resource(struct model *m, const struct resource *r, enum change_reason reason)
{
    struct group *g = r->group;
    if (g->o.state == GROUP_PENDING && r->o.state != RESOURCE_FAILED)
        for (size_t i = g->resources.count; i > 0; i--)
            if (is_resource_pending(g->resources.items[i - 1]))
                return;
    group_refresh(m, g, reason);
}

struct group *group_add(struct model *m, const char *id, const char *name, uint32_t type,
                        struct node *owner)
{
    struct group *g = object_new(m, OBJECT_GROUP, sizeof(*g), id, name);
    if (!g)
        return NULL;
    g->o.state = GROUP_OFFLINE;
    g->owner = owner;
    if (object_register(m, &g->o) < 0) {
        m->failed = true;
        object_free(&g->o);
        return NULL;
    }
    if (owner) {
        check_result(m, list_insert_object(&owner->groups, g));
        group_note_move(m, g);
    }
    if (type != GROUP_TYPE_UNKNOWN)
        check_result(m, property_set_dword(&g->o.common, "GroupType", type));
    object_touch(m, &g->o);
    emit(m, CHANGE_GROUP_ADDED, &g->o, value_none(), value_number(type), REASON_NONE);
    return g;
}

void group_set_owner(struct model *m, struct group *g, struct node *n)
{
    struct node *old_owner = g->owner;
    if (old_owner == n)
        return;
    if (old_owner) {
        list_remove(&old_owner->groups, g);
        emit(m, CHANGE_NODE_GROUP_LOST, &old_owner->o, value_none(), value_text(g->o.id),
             REASON_NONE);
    }
    g->owner = n;
    object_touch(m, &g->o);
    emit(m, CHANGE_GROUP_OWNER_NODE, &g->o, value_text(old_owner ? old_owner->o.id : ""),
         value_text(n ? n->o.id : ""), REASON_NONE);
    if (!n)
        return;
    group_note_move(m, g);
    check_result(m, list_insert_object(&n->groups, g));
    emit(m, CHANGE_NODE_GROUP_GAINED, &n->o, value_none(), value_text(g->o.id), REASON_NONE);
}

/* Returns the first owner of a new group. */
static struct node *first_owner_of_group(const struct model *m, const struct model_command *in)
{
    if (m->group_states_are_reported) /* then the engine reports the owner too */
        return in->parent_id ? object_find(m, OBJECT_NODE, in->parent_id) : NULL;
    struct node *n = object_find(m, OBJECT_NODE, in->actor.node);
    if (n)
        return n;
    struct map_entry *first = map_first(m->by_id[OBJECT_NODE]);
    return first ? first->value : NULL;
}

uint32_t handle_create_group(struct model *m, const struct model_command *in)
{
    uint32_t code = name_check(m, NULL, OBJECT_GROUP, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!in->new_id || !*in->new_id)
        return ERR_INVALID_PARAMETER;
    if (object_find(m, OBJECT_GROUP, in->new_id))
        return ERR_OBJECT_ALREADY_EXISTS;
    CHECKED(m);
    group_add(m, in->new_id, in->name, in->number ? in->number : GROUP_TYPE_UNKNOWN,
              first_owner_of_group(m, in));
    return ERR_SUCCESS;
}

uint32_t handle_delete_group(struct model *m, const struct model_command *in)
{
    struct group *g = object_find(m, OBJECT_GROUP, in->object_id);
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    if (g->resources.count > 0)
        return ERR_DIR_NOT_EMPTY;
    if (g->is_core)
        return ERR_CORE_RESOURCE;
    CHECKED(m);
    emit(m, CHANGE_GROUP_DELETED, &g->o, value_number(g->o.state), value_none(), REASON_NONE);
    if (g->owner)
        list_remove(&g->owner->groups, g);
    object_remove(m, &g->o);
    return ERR_SUCCESS;
}

uint32_t handle_rename_group(struct model *m, const struct model_command *in)
{
    struct group *g = object_find(m, OBJECT_GROUP, in->object_id);
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    uint32_t code = name_check(m, &g->o, OBJECT_GROUP, in->name);
    if (code != ERR_SUCCESS || strcmp(g->o.name, in->name) == 0)
        return code;
    CHECKED(m);
    _cleanup_free_ char *old_name = text_copy(m, g->o.name);
    object_rename(m, &g->o, in->name);
    emit_text_property(m, CHANGE_GROUP_COMMON_PROPERTY, &g->o, "Name", old_name, in->name);
    return ERR_SUCCESS;
}
