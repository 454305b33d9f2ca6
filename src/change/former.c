/* SPDX-License-Identifier: MIT */
#include "change/former.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "change/property_list.h"

/* The kinds that can rename an object, or change the type that a resource is shown with. The "Name"
 * of a resource type is only its display name. */
static const enum change_kind renaming_kinds[OBJECT_QUORUM + 1] = {
    [OBJECT_CLUSTER] = CHANGE_CLUSTER_RENAME,
    [OBJECT_GROUP] = CHANGE_GROUP_COMMON_PROPERTY,
    [OBJECT_RESOURCE] = CHANGE_RESOURCE_COMMON_PROPERTY,
    [OBJECT_NETWORK_INTERFACE] = CHANGE_NETINTERFACE_COMMON_PROPERTY,
    [OBJECT_NETWORK] = CHANGE_NETWORK_COMMON_PROPERTY,
    [OBJECT_NODE] = CHANGE_NODE_COMMON_PROPERTY,
};

enum change_kind change_renaming_kind(enum object_type type)
{
    return renaming_kinds[type];
}

bool change_kind_may_rename(enum change_kind kind)
{
    return kind == renaming_kinds[change_kind_info(kind)->object];
}

bool change_kind_deletes_named(enum change_kind kind)
{
    return kind == CHANGE_NODE_DELETED || kind == CHANGE_GROUP_DELETED ||
           kind == CHANGE_RESOURCE_DELETED;
}

/* Makes *text a copy that *ret_copy owns. */
static int copy_former_text(const void *data, size_t size, const char **text, char **ret_copy)
{
    *text = *ret_copy = strndup(size > 0 ? data : "", size);
    return *text ? 0 : -ENOMEM;
}

static int read_former_properties(struct former_object *f, const struct change *c)
{
    _cleanup_(property_table_fini) struct property_table old = {0};
    int r = property_list_decode(c->old_value.data, c->old_value.size, &old);
    const bool is_node = c->kind == CHANGE_NODE_COMMON_PROPERTY;
    const struct property *name = property_find(&old, is_node ? "NodeName" : "Name");
    const struct property *type = property_find(&old, "Type");
    if (r == 0 && name)
        r = copy_former_text(name->data, name->size, &f->name, &f->texts[0]);
    if (r == 0 && type)
        r = copy_former_text(type->data, type->size, &f->type_name, &f->texts[1]);
    return r;
}

int former_object_init(struct former_object *f, const struct change *c)
{
    const struct change_value *old = &c->old_value;
    *f = (struct former_object){
        .name = c->name, .group_id = c->parent_id, .type_name = c->type_name};
    if (old->size == 0)
        return 0;
    if (c->kind == CHANGE_RESOURCE_OWNER_GROUP)
        return copy_former_text(old->data, old->size, &f->group_id, &f->texts[0]);
    if (c->kind == CHANGE_CLUSTER_RENAME)
        return copy_former_text(old->data, old->size, &f->name, &f->texts[0]);
    return change_kind_may_rename(c->kind) ? read_former_properties(f, c) : 0;
}

void former_object_fini(struct former_object *f)
{
    free(f->texts[0]);
    free(f->texts[1]);
}

bool change_ends_name(const void *record, size_t size)
{
    _cleanup_(former_object_fini) struct former_object former = {};
    const unsigned kind = change_peek_kind(record);
    struct change c;
    if (kind == CHANGE_NONE || kind >= CHANGE_KIND_COUNT)
        return false;
    if (!change_kind_may_rename(kind))
        return change_kind_deletes_named(kind);
    return change_decode(record, size, &c) < 0 || former_object_init(&former, &c) < 0 ||
           former.name != c.name;
}
