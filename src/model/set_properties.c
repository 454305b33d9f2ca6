/* SPDX-License-Identifier: MIT */
#include "model/disk.h"
#include "model/schema.h"
#include "model/size_limits.h"

#include <errno.h>

/* Checks lists of properties, and sets them. */

static bool is_read_only_common(const struct model *m, const struct object *o, const char *name)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    return model_properties(m, o, PROPERTIES_COMMON_READ_ONLY, &t) == 0 && property_find(&t, name);
}

static uint32_t check_common(const struct model *m, const struct object *o,
                             const struct property *p)
{
    const struct property_schema *s = schema_find(o->type, p->name);
    if (!s || s->read_only)
        return is_read_only_common(m, o, p->name) ? ERR_RESOURCE_PROPERTY_UNCHANGEABLE
                                                  : ERR_INVALID_PARAMETER;
    if (property_asks_for_default(p) || s->format == ANY_FORMAT)
        return ERR_SUCCESS;
    if (p->format != s->format)
        return ERR_INVALID_DATA;
    if (o->type == OBJECT_RESOURCE && text_equal(s->name, RESOURCE_TYPE_NAME))
        return text_equal(p->data, resource_shown_type(m, (const struct resource *)o)->o.name)
                   ? ERR_SUCCESS
                   : ERR_RESOURCE_PROPERTY_UNCHANGEABLE;
    if (schema_is_number(s) && p->number != s->number && (p->number < s->min || p->number > s->max))
        return ERR_INVALID_PARAMETER;
    return ERR_SUCCESS;
}

static uint32_t check_private(const struct object *o, const struct property *p)
{
    const struct property_table *schema = object_private_schema(o);
    const struct property *known = schema ? property_find(schema, p->name) : NULL;
    if (!known || property_asks_for_default(p))
        return ERR_SUCCESS;
    bool both_text = (known->format == PROPERTY_SZ || known->format == PROPERTY_EXPAND_SZ) &&
                     (p->format == PROPERTY_SZ || p->format == PROPERTY_EXPAND_SZ);
    return both_text || p->format == known->format ? ERR_SUCCESS : ERR_INVALID_DATA;
}

/* bytes in a list: a name of one letter, an empty value and the end mark */
#define SMALLEST_PROPERTY 24

static uint32_t decode_property_list(const void *list, size_t size, struct property_table *ret)
{
    struct reader r = reader_over(list, size);
    const uint32_t count = reader_u32(&r);
    if (count > PROPERTY_LIST_MAX &&
        count <= size / SMALLEST_PROPERTY) /* a larger count is malformed */
        return ERR_NOT_ENOUGH_QUOTA;
    switch (property_list_decode(list, size, ret)) {
    case 0:
        return ERR_SUCCESS;
    case -ENOMEM:
        return ERR_NOT_ENOUGH_MEMORY;
    case -ENOBUFS:
        return ERR_INSUFFICIENT_BUFFER;
    default:
        return ERR_INVALID_DATA;
    }
}

/* Returns whether all properties together fit a change record, and a list that can be set again. */
static uint32_t check_list_size(const struct model *m, const struct object *o,
                                enum property_scope scope, const struct property_table *values)
{
    _cleanup_(property_table_fini) struct property_table after = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    int r = model_properties(m, o, scope, &after);
    for (size_t i = 0; i < values->count && r == 0; i++) {
        const struct property *p = &values->items[i];
        if (property_asks_for_default(p))
            property_remove(&after, p->name);
        else
            r = property_set(&after, p);
    }
    if (r == 0)
        r = property_list_encode(&after, &list);
    if (r < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return after.count > PROPERTY_LIST_MAX || list.size > MAX_LIST ? ERR_NOT_ENOUGH_QUOTA
                                                                   : ERR_SUCCESS;
}

static uint32_t decode_checked(const struct model *m, const struct object *o,
                               enum property_scope scope, const void *list, size_t size,
                               struct property_table *ret)
{
    if (scope != PROPERTIES_COMMON && scope != PROPERTIES_PRIVATE)
        return ERR_INVALID_PARAMETER;
    uint32_t code = decode_property_list(list, size, ret);
    for (size_t i = 0; i < ret->count && code == ERR_SUCCESS; i++) {
        const struct property *p = &ret->items[i];
        code = *p->name == 0                ? ERR_INVALID_PARAMETER
               : scope == PROPERTIES_COMMON ? check_common(m, o, p)
                                            : check_private(o, p);
    }
    return code == ERR_SUCCESS ? check_list_size(m, o, scope, ret) : code;
}

uint32_t model_validate_properties(const struct model *m, const struct object *o,
                                   enum property_scope scope, const void *list, size_t size)
{
    _cleanup_(property_table_fini) struct property_table values = {0};
    return decode_checked(m, o, scope, list, size, &values);
}

static struct object *find_object_of_command(const struct model *m, const struct model_command *in)
{
    if (in->object_type == OBJECT_CLUSTER)
        return &m->cluster->o;
    return object_find(m, in->object_type, in->object_id);
}

static uint32_t code_for_missing_object(enum object_type type)
{
    static const uint32_t codes[OBJECT_QUORUM + 1] = {
        [OBJECT_GROUP] = ERR_GROUP_NOT_FOUND,
        [OBJECT_RESOURCE] = ERR_RESOURCE_NOT_FOUND,
        [OBJECT_RESOURCE_TYPE] = ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
        [OBJECT_NETWORK_INTERFACE] = ERR_CLUSTER_NETINTERFACE_NOT_FOUND,
        [OBJECT_NETWORK] = ERR_CLUSTER_NETWORK_NOT_FOUND,
        [OBJECT_NODE] = ERR_CLUSTER_NODE_NOT_FOUND,
    };
    uint32_t code = type <= OBJECT_QUORUM ? codes[type] : 0;
    return code ? code : ERR_INVALID_PARAMETER;
}

static void store_common(struct object *o, const struct property *p, struct model *m)
{
    if (text_equal(p->name, PERSISTENT_STATE))
        model_record_wanted(m, o, !property_asks_for_default(p) && p->number != 0);
    else if (property_asks_for_default(p))
        property_remove(&o->common, p->name);
    else
        check_result(m, property_set(&o->common, p));
}

static void store_private(struct object *o, const struct property *p, struct model *m)
{
    if (property_asks_for_default(p))
        property_remove(&o->private_, p->name);
    else
        check_result(m, property_set(&o->private_, p));
}

/* Sets a common property, and adds the old and the new value to the tables if they differ. */
static void set_common_property(struct model *m, struct object *o, const struct property *p,
                                struct property_table *old_values,
                                struct property_table *new_values)
{
    const struct property_schema *s = schema_find(o->type, p->name);
    struct property before = property_effective_common(o, s);
    struct property after = property_asks_for_default(p) ? property_default_common(o, s) : *p;
    bool is_type = o->type == OBJECT_RESOURCE && text_equal(s->name, RESOURCE_TYPE_NAME);
    if (is_type || property_equal(&before, &after)) /* nobody sets the type of a resource */
        return;
    /* Must be copied before the next line overwrites it. */
    check_result(m, property_set(old_values, &before));
    store_common(o, p, m);
    after = property_effective_common(o, s);
    check_result(m, property_set(new_values, &after));
}

static void set_private_property(struct model *m, struct object *o, const struct property *p,
                                 struct property_table *old_values,
                                 struct property_table *new_values)
{
    const struct property *before = property_effective_private(o, p->name);
    if (property_asks_for_default(p) ? !property_find(&o->private_, p->name)
                                     : before && property_equal(before, p))
        return;
    size_t noted = old_values->count;
    if (before)
        check_result(m, property_set(old_values, before));
    store_private(o, p, m);
    const struct property *after = property_effective_private(o, p->name);
    if (before && after && !m->failed && property_equal(&old_values->items[noted], after)) {
        property_remove(old_values, p->name); /* the new value is the default anyway */
        object_touch(m, o); /* a later definition of the type may have another default */
        return;
    }
    if (after)
        check_result(m, property_set(new_values, after));
}

/* Returns whether all changes also apply to the running resource. */
static bool are_changes_immediate(const struct object *o, const struct property_table *old_values,
                                  const struct property_table *new_values)
{
    const struct property_table *at_once = &((const struct resource *)o)->resource_type->at_once;
    for (size_t i = 0; i < old_values->count; i++)
        if (!property_find(at_once, old_values->items[i].name))
            return false;
    for (size_t i = 0; i < new_values->count; i++)
        if (!property_find(at_once, new_values->items[i].name))
            return false;
    return true;
}

static uint32_t object_set_properties(struct model *m, const struct model_command *in,
                                      enum property_scope scope)
{
    struct object *o = find_object_of_command(m, in);
    if (!o)
        return code_for_missing_object(in->object_type);
    _cleanup_(property_table_fini) struct property_table values = {0};
    _cleanup_(property_table_fini) struct property_table old_values = {0};
    _cleanup_(property_table_fini) struct property_table new_values = {0};
    uint32_t code = decode_checked(m, o, scope, in->data, in->size, &values);
    if (code != ERR_SUCCESS)
        return code;
    CHECKED(m);
    const bool selected_disk = selects_physical_disk(o);
    if (o->type == OBJECT_RESOURCE && scope == PROPERTIES_PRIVATE)
        ((struct resource *)o)->awaits_block_device = false;
    for (size_t i = 0; i < values.count; i++) {
        if (scope == PROPERTIES_COMMON)
            set_common_property(m, o, &values.items[i], &old_values, &new_values);
        else
            set_private_property(m, o, &values.items[i], &old_values, &new_values);
    }
    if (o->type == OBJECT_RESOURCE)
        resource_compare_with_start((struct resource *)o);
    const bool has_changes = old_values.count > 0 || new_values.count > 0;
    if (has_changes) {
        object_touch(m, o);
        model_blank_secrets(o, &old_values);
        model_blank_secrets(o, &new_values);
        emit_properties(m, change_property_kind(o->type, scope), o, &old_values, &new_values);
    }
    if (selects_physical_disk(o) != selected_disk) { /* also if an awaited device has not come */
        object_touch(m, o);
        emit_shown_types(m, o);
    }
    if (!has_changes)
        return ERR_SUCCESS;
    bool runs =
        o->type == OBJECT_RESOURCE && o->state != RESOURCE_OFFLINE && o->state != RESOURCE_FAILED;
    return runs && scope == PROPERTIES_PRIVATE &&
                   !are_changes_immediate(o, &old_values, &new_values)
               ? ERR_RESOURCE_PROPERTIES_STORED
               : ERR_SUCCESS;
}

static bool object_has_property_value(const struct object *o, enum property_scope scope,
                                      const struct property *p)
{
    if (scope == PROPERTIES_COMMON) {
        const struct property_schema *s = schema_find(o->type, p->name);
        const struct property now = property_effective_common(o, s);
        const struct property usual = property_default_common(o, s);
        return property_equal(&now, property_asks_for_default(p) ? &usual : p);
    }
    const struct property_table *schema = object_private_schema(o);
    const struct property *now = property_effective_private(o, p->name);
    const struct property *usual = schema ? property_find(schema, p->name) : NULL;
    const struct property *wanted = property_asks_for_default(p) ? usual : p;
    return now && wanted ? property_equal(now, wanted) : now == wanted;
}

bool model_has_properties(const struct model *m, const struct model_command *in)
{
    const enum property_scope scope =
        in->kind == COMMAND_SET_COMMON_PROPERTIES ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    const struct object *o = find_object_of_command(m, in);
    _cleanup_(property_table_fini) struct property_table values = {0};
    bool has_all = o && decode_checked(m, o, scope, in->data, in->size, &values) == ERR_SUCCESS;
    for (size_t i = 0; i < values.count && has_all; i++)
        has_all = object_has_property_value(o, scope, &values.items[i]);
    return has_all;
}

uint32_t handle_set_common_properties(struct model *m, const struct model_command *in)
{
    return object_set_properties(m, in, PROPERTIES_COMMON);
}

uint32_t handle_set_private_properties(struct model *m, const struct model_command *in)
{
    return object_set_properties(m, in, PROPERTIES_PRIVATE);
}

static const struct list_schema *find_list(enum object_type type, const char *name)
{
    const struct list_schema *l = schema_lists;
    while (l->name && (l->type != type || !text_equal(l->name, name)))
        l++;
    return l->name ? l : NULL;
}

uint32_t handle_set_list(struct model *m, const struct model_command *in)
{
    struct object *o = find_object_of_command(m, in);
    if (!o)
        return code_for_missing_object(in->object_type);
    if (in->size > MAX_LIST)
        return ERR_NOT_ENOUGH_QUOTA;
    _cleanup_(property_table_fini) struct property_table values = {0};
    uint32_t code = decode_property_list(in->data, in->size, &values);
    if (code != ERR_SUCCESS)
        return code;
    const struct property *list = values.count == 1 ? &values.items[0] : NULL;
    const struct list_schema *schema = list ? find_list(o->type, list->name) : NULL;
    if (!schema || list->format != PROPERTY_MULTI_SZ)
        return ERR_INVALID_PARAMETER;
    CHECKED(m);
    const struct property *before = property_find(&o->common, schema->name);
    if (before && property_equal(before, list))
        return ERR_SUCCESS;
    emit(m, schema->change, o, before ? value_text_list(before->data, before->size) : value_none(),
         value_text_list(list->data, list->size), REASON_NONE);
    check_result(m, property_set(&o->common, list));
    object_touch(m, o);
    return ERR_SUCCESS;
}
