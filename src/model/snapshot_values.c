/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "model/schema.h"
#include "model/snapshot.h"

/* The present values of an object, each in the form of the new value of its events. */

static void append_present_text(struct snapshot *s, const struct object *o, enum change_kind kind,
                                const char *text)
{
    snapshot_append_value(s, o, (struct change){.kind = kind, .new_value = value_text(text)});
}

static void append_present_list(struct snapshot *s, const struct object *o, enum change_kind kind,
                                const void *ids, size_t size)
{
    snapshot_append_value(s, o,
                          (struct change){.kind = kind, .new_value = value_text_list(ids, size)});
}

/* Appends one record for each member, as if the object had just gained it. */
static void append_present_members(struct snapshot *s, const struct object *o,
                                   enum change_kind kind, const struct pointer_list *members)
{
    for (size_t i = 0; i < members->count; i++)
        append_present_text(s, o, kind, ((const struct object *)members->items[i])->id);
}

/* ---- properties ----
 *
 * A program keeps these values up to date from events. So a snapshot lacks those that also change
 * without one, such as PersistentState and nearly all that are read-only. */

static int add_announced_read_only(const struct model *m, const struct object *o,
                                   struct property_table *ret)
{
    static const char *const announced[OBJECT_QUORUM + 1][6] = {
        [OBJECT_CLUSTER] = {"StatusDescription"},
        [OBJECT_NODE] = {"NodeName", "NodeDrainStatus", "NodeDrainTarget"},
        [OBJECT_NETWORK] = {"Name", "Address"},
        [OBJECT_NETWORK_INTERFACE] = {"Name", "Node", "Network", "Adapter", "Address"},
    };
    _cleanup_(property_table_fini) struct property_table all = {0};
    if (o->type == OBJECT_GROUP || o->type == OBJECT_RESOURCE) /* all of theirs would cost much */
        return property_set_text(ret, "Name", o->name);
    int r = model_properties(m, o, PROPERTIES_COMMON_READ_ONLY, &all);
    for (const char *const *name = announced[o->type]; *name && r == 0; name++) {
        const struct property *p = property_find(&all, *name);
        r = p ? property_set(ret, p) : 0;
    }
    return r;
}

int snapshot_read_properties(const struct model *m, const struct object *o,
                             enum property_scope scope, struct property_table *ret)
{
    const int r = model_properties(m, o, scope, ret);
    model_blank_secrets(o, ret);
    if (r < 0 || scope != PROPERTIES_COMMON)
        return r;
    property_remove(ret, PERSISTENT_STATE);
    if (!property_find(&o->common, "DefaultOwner")) /* it follows the owner until it is set */
        property_remove(ret, "DefaultOwner");
    return add_announced_read_only(m, o, ret);
}

static void append_present_properties(struct snapshot *s, const struct object *o,
                                      enum property_scope scope)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    snapshot_check(s, snapshot_read_properties(s->m, o, scope, &values));
    snapshot_append_table(s, o, (struct change){.kind = change_property_kind(o->type, scope)},
                          &values);
}

/* ---- the other values of each type ---- */

static void append_values_of_group(struct snapshot *s, const struct group *g,
                                   const struct kind_set *kinds)
{
    if (kind_set_has(kinds, CHANGE_GROUP_OWNER_NODE))
        append_present_text(s, &g->o, CHANGE_GROUP_OWNER_NODE, g->owner ? g->owner->o.id : "");
    if (kind_set_has(kinds, CHANGE_GROUP_PREFERRED_OWNERS)) {
        const struct property *ids = property_find(&g->o.common, PREFERRED_OWNERS);
        append_present_list(s, &g->o, CHANGE_GROUP_PREFERRED_OWNERS, ids ? ids->data : NULL,
                            ids ? ids->size : 0);
    }
    if (kind_set_has(kinds, CHANGE_GROUP_RESOURCE_GAINED))
        append_present_members(s, &g->o, CHANGE_GROUP_RESOURCE_GAINED, &g->resources);
}

static void append_values_of_resource(struct snapshot *s, const struct resource *r,
                                      const struct kind_set *kinds)
{
    if (kind_set_has(kinds, CHANGE_RESOURCE_OWNER_GROUP))
        append_present_text(s, &r->o, CHANGE_RESOURCE_OWNER_GROUP, r->group->o.id);
    if (kind_set_has(kinds, CHANGE_RESOURCE_DEPENDENCIES)) {
        _cleanup_free_ char *expression = dependency_expression(r);
        snapshot_check(s, expression ? 0 : -ENOMEM);
        append_present_text(s, &r->o, CHANGE_RESOURCE_DEPENDENCIES, expression);
    }
    if (kind_set_has(kinds, CHANGE_RESOURCE_DEPENDENTS)) {
        _cleanup_(buffer_fini) struct buffer ids = {0};
        snapshot_check(s, resource_append_dependents(r, &ids));
        append_present_list(s, &r->o, CHANGE_RESOURCE_DEPENDENTS, ids.data, ids.size);
    }
    if (kind_set_has(kinds, CHANGE_RESOURCE_POSSIBLE_OWNERS)) {
        _cleanup_(buffer_fini) struct buffer ids = {0};
        snapshot_check(s, resource_append_owners(s->m, r, &ids));
        append_present_list(s, &r->o, CHANGE_RESOURCE_POSSIBLE_OWNERS, ids.data, ids.size);
    }
    if (kind_set_has(kinds, CHANGE_RESOURCE_ROLE) && (r->is_promotable || r->is_promoted))
        append_present_text(s, &r->o, CHANGE_RESOURCE_ROLE, role_name(r->is_promoted));
}

void snapshot_append_values(struct snapshot *s, const struct object *o,
                            const struct kind_set *kinds)
{
    if (kind_set_has(kinds, change_property_kind(o->type, PROPERTIES_COMMON)))
        append_present_properties(s, o, PROPERTIES_COMMON);
    if (kind_set_has(kinds, change_property_kind(o->type, PROPERTIES_PRIVATE)))
        append_present_properties(s, o, PROPERTIES_PRIVATE);
    if (o->type == OBJECT_GROUP)
        append_values_of_group(s, (const struct group *)o, kinds);
    else if (o->type == OBJECT_RESOURCE)
        append_values_of_resource(s, (const struct resource *)o, kinds);
    else if (o->type == OBJECT_NODE && kind_set_has(kinds, CHANGE_NODE_GROUP_GAINED))
        append_present_members(s, o, CHANGE_NODE_GROUP_GAINED, &((const struct node *)o)->groups);
}
