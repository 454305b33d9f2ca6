/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "model/disk.h"
#include "model/schema.h"

#define CORE_GROUP "Cluster Group"
#define REG_SZ 1

/* Derives the id of the core group from the cluster's, by changing its last digit. The model makes
 * no random ids, and this one is as unique as the cluster's. */
static char *derive_core_group_id(struct model *m, const char *cluster_id)
{
    char *id = text_copy(m, cluster_id);
    if (id && *id) {
        char *last = id + strlen(id) - 1;
        *last = *last == '0' ? '1' : '0';
    }
    return id;
}

static void create_registry_root(struct model *m)
{
    struct registry_key *root = registry_add(m, NULL, "");
    if (!root)
        return;
    m->root = root;
    emit_registry(m, CHANGE_REGISTRY_NAME, root, "", value_none(), value_text(""));
    _cleanup_(buffer_fini) struct buffer id = {0};
    check_result(m, utf16_append(&id, m->cluster->o.id, true));
    check_result(m, registry_put(root, "ClusterInstanceID", REG_SZ, id.data, id.size, 0));
    registry_account(m, root);
    struct change_value value = {
        .kind = VALUE_REGISTRY, .number = REG_SZ, .data = id.data, .size = id.size};
    if (!m->failed)
        emit_registry(m, CHANGE_REGISTRY_VALUE, root, "ClusterInstanceID", value_none(), value);
}

uint32_t handle_form_cluster(struct model *m, const struct model_command *in)
{
    if (m->cluster)
        return ERR_ALREADY_EXISTS;
    if (!in->new_id || !*in->new_id)
        return ERR_INVALID_PARAMETER;
    uint32_t code = name_check(m, NULL, OBJECT_CLUSTER, in->name);
    if (code != ERR_SUCCESS)
        return code;
    struct cluster *c = object_new(m, OBJECT_CLUSTER, sizeof(*c), in->new_id, in->name);
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    m->cluster = c;
    c->quorum_resource_id = text_copy(m, "");
    /* This is stored, and no default, so that older clusters keep their view and all releases
     * agree on it. The cluster begins with it, so it is no change. */
    if (in->number & FORM_SHOWING_DISKS)
        check_result(m, property_set_text(&c->o.private_, SHOW_PHYSICAL_DISKS, "true"));
    object_touch(m, &c->o);
    emit(m, CHANGE_CLUSTER_RENAME, &c->o, value_none(), value_text(c->o.name), REASON_NONE);
    create_registry_root(m);
    c->is_mirror = in->number & FORM_AS_MIRROR;
    if (c->is_mirror)
        return ERR_SUCCESS;
    _cleanup_free_ char *core_id = derive_core_group_id(m, in->new_id);
    struct group *core =
        m->failed ? NULL : group_add(m, core_id, CORE_GROUP, GROUP_TYPE_UNKNOWN, NULL);
    if (core)
        core->is_core = true;
    return ERR_SUCCESS;
}

/* Renames the cluster. The result is always "stored", as on Windows, where the name takes effect
 * when its name resource is next brought online. */
uint32_t handle_set_cluster_name(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    uint32_t code = name_check(m, &c->o, OBJECT_CLUSTER, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (strcmp(c->o.name, in->name) == 0)
        return ERR_RESOURCE_PROPERTIES_STORED;
    CHECKED(m);
    _cleanup_free_ char *old_name = text_copy(m, c->o.name);
    text_replace(m, &c->o.name, in->name);
    object_touch(m, &c->o);
    emit(m, CHANGE_CLUSTER_RENAME, &c->o, value_text(old_name), value_text(c->o.name), REASON_NONE);
    return ERR_RESOURCE_PROPERTIES_STORED;
}

uint32_t handle_set_quorum_resource(struct model *m, const struct model_command *in)
{
    struct cluster *c = m->cluster;
    const struct resource *r = object_find(m, OBJECT_RESOURCE, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (!(r->resource_type->characteristics & CHARACTERISTIC_QUORUM))
        return ERR_NOT_QUORUM_CAPABLE;
    if (r->providers.count > 0)
        return ERR_DEPENDENCY_NOT_ALLOWED;
    if (text_equal(c->quorum_resource_id, r->o.id))
        return ERR_SUCCESS;
    CHECKED(m);
    const struct resource *old = model_resource(m, c->quorum_resource_id);
    _cleanup_free_ char *old_name = text_copy(m, old ? old->o.name : "");
    text_replace(m, &c->quorum_resource_id, r->o.id);
    if (m->failed)
        return ERR_NOT_ENOUGH_MEMORY;
    object_touch(m, &c->o);
    emit_text_property(m, CHANGE_CLUSTER_COMMON_PROPERTY, &c->o, "QuorumResource", old_name,
                       r->o.name);
    emit_quorum(m, value_none(), value_number(r->o.state), REASON_NONE);
    return ERR_SUCCESS;
}

/* ---- nodes ---- */

static struct node *node_add(struct model *m, const char *id, const char *name,
                             enum node_state state, const char *detail)
{
    struct node *n = object_new(m, OBJECT_NODE, sizeof(*n), id, name);
    if (!n)
        return NULL;
    n->o.state = state;
    n->o.detail = detail && *detail ? text_copy(m, detail) : NULL;
    if (object_register(m, &n->o) < 0) {
        m->failed = true;
        object_free(&n->o);
        return NULL;
    }
    object_touch(m, &n->o);
    emit(m, CHANGE_NODE_ADDED, &n->o, value_none(), value_number(n->o.state), REASON_NONE);
    return n;
}

/* Assigns all groups and interfaces without a node to n. */
static void assign_objects_without_node(struct model *m, struct node *n)
{
    for (struct map_entry *e = map_first(m->by_id[OBJECT_GROUP]); e;
         e = map_next(m->by_id[OBJECT_GROUP], e))
        if (!((struct group *)e->value)->owner)
            group_set_owner(m, e->value, n);
    for (struct map_entry *e = map_first(m->by_id[OBJECT_NETWORK_INTERFACE]); e;
         e = map_next(m->by_id[OBJECT_NETWORK_INTERFACE], e)) {
        struct netinterface *i = e->value;
        if (i->node)
            continue;
        i->node = n;
        object_touch(m, &i->o);
        emit_text_property(m, CHANGE_NETINTERFACE_COMMON_PROPERTY, &i->o, "Node", "", n->o.name);
    }
}

static void node_rename(struct model *m, struct node *n, const char *name)
{
    if (strcmp(n->o.name, name) == 0)
        return;
    _cleanup_free_ char *old_name = text_copy(m, n->o.name);
    object_rename(m, &n->o, name);
    emit_text_property(m, CHANGE_NODE_COMMON_PROPERTY, &n->o, "NodeName", old_name, name);
}

uint32_t handle_node_started(struct model *m, const struct model_command *in)
{
    struct node *n = in->object_id ? map_get(m->by_id[OBJECT_NODE], in->object_id) : NULL;
    uint32_t code = name_check(m, n ? &n->o : NULL, OBJECT_NODE, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!in->object_id || !*in->object_id)
        return ERR_INVALID_PARAMETER;
    m->cluster->incarnations++;
    object_touch(m, &m->cluster->o);
    if (n) {
        node_rename(m, n, in->name);
        object_set_state(m, &n->o, n->paused ? NODE_PAUSED : NODE_UP, NULL, REASON_NONE);
    } else {
        n = node_add(m, in->object_id, in->name, NODE_UP, NULL);
        if (!n)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    if (in->new_id && !text_equal(n->boot_id, in->new_id)) {
        text_replace(m, &n->boot_id, in->new_id);
        object_touch(m, &n->o);
    }
    assign_objects_without_node(m, n);
    return ERR_SUCCESS;
}

uint32_t handle_node_stopped(struct model *m, const struct model_command *in)
{
    struct node *n = object_find(m, OBJECT_NODE, in->object_id);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    object_set_state(m, &n->o, NODE_DOWN, NULL, REASON_NONE);
    return ERR_SUCCESS;
}

uint32_t handle_pause_node(struct model *m, const struct model_command *in)
{
    struct node *n = object_find(m, OBJECT_NODE, in->object_id);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if (n->o.state == NODE_DOWN)
        return ERR_CLUSTER_NODE_DOWN;
    CHECKED(m);
    n->paused = true;
    object_set_state(m, &n->o, NODE_PAUSED, NULL, REASON_NONE);
    return ERR_SUCCESS;
}

uint32_t handle_resume_node(struct model *m, const struct model_command *in)
{
    struct node *n = object_find(m, OBJECT_NODE, in->object_id);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if (n->o.state == NODE_DOWN)
        return ERR_CLUSTER_NODE_DOWN;
    if (!n->paused)
        return ERR_CLUSTER_NODE_NOT_PAUSED;
    CHECKED(m);
    n->paused = false;
    object_set_state(m, &n->o, NODE_UP, NULL, REASON_NONE);
    return ERR_SUCCESS;
}

uint32_t handle_node_seen(struct model *m, const struct model_command *in)
{
    struct node *n = in->object_id ? map_get(m->by_id[OBJECT_NODE], in->object_id) : NULL;
    uint32_t code = name_check(m, n ? &n->o : NULL, OBJECT_NODE, in->name);
    if (code != ERR_SUCCESS)
        return code;
    if (!in->object_id || !*in->object_id || in->number > NODE_JOINING)
        return ERR_INVALID_PARAMETER;
    if (n)
        node_rename(m, n, in->name);
    else
        n = node_add(m, in->object_id, in->name, in->number, in->detail);
    if (!n)
        return ERR_NOT_ENOUGH_MEMORY;
    if (n->paused != (in->number == NODE_PAUSED)) {
        n->paused = !n->paused;
        object_touch(m, &n->o);
    }
    if (!text_equal(n->drains_to, in->parent_id)) {
        free(n->drains_to);
        n->drains_to = in->parent_id ? text_copy(m, in->parent_id) : NULL;
        object_touch(m, &n->o);
    }
    object_set_state(m, &n->o, in->number, in->detail, REASON_NONE);
    return ERR_SUCCESS;
}

uint32_t handle_describe_node(struct model *m, const struct model_command *in)
{
    struct node *n = (struct node *)model_node(m, text_or_empty(in->object_id));
    _cleanup_(property_table_fini) struct property_table t = {0};
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    const int r = property_list_decode(in->data, in->size, &t);
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    CHECKED(m);
    for (size_t i = 0; i < t.count; i++) {
        const struct property *p = &t.items[i], *before = property_find(&n->o.common, p->name);
        const struct property_schema *s = schema_find(OBJECT_NODE, p->name);
        if (!s || !s->read_only || s->format != p->format ||
            (before ? property_equal(before, p) : p->size <= 1))
            continue;
        check_result(m, property_set(&n->o.common, p));
        object_touch(m, &n->o);
    }
    return ERR_SUCCESS;
}

/* Removes all references to a node that has left. Its groups and resources now run elsewhere, or
 * are offline. */
static void clear_references_to_node(struct model *m, struct node *n)
{
    while (n->groups.count > 0 && !m->failed)
        model_record_owner(m, n->groups.items[n->groups.count - 1], NULL);
    for (struct map_entry *e = map_first(m->by_id[OBJECT_RESOURCE]); e;
         e = map_next(m->by_id[OBJECT_RESOURCE], e))
        if (((struct resource *)e->value)->node == n)
            model_record_node(m, e->value, NULL);
    for (struct map_entry *e = map_first(m->by_id[OBJECT_NETWORK_INTERFACE]); e;
         e = map_next(m->by_id[OBJECT_NETWORK_INTERFACE], e)) {
        struct netinterface *i = e->value;
        if (i->node != n)
            continue;
        i->node = NULL;
        object_touch(m, &i->o);
    }
}

uint32_t handle_node_gone(struct model *m, const struct model_command *in)
{
    struct node *n = object_find(m, OBJECT_NODE, in->object_id);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    clear_references_to_node(m, n);
    emit(m, CHANGE_NODE_DELETED, &n->o, value_number(n->o.state), value_none(), REASON_NONE);
    object_remove(m, &n->o);
    return ERR_SUCCESS;
}
