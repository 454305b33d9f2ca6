/* SPDX-License-Identifier: MIT */
#include "change/parameters.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

uint32_t parameters_value_type(enum property_format format)
{
    static const uint32_t types[] = {
        [PROPERTY_BINARY] = 3,    [PROPERTY_DWORD] = 4,    [PROPERTY_SZ] = 1,
        [PROPERTY_EXPAND_SZ] = 2, [PROPERTY_MULTI_SZ] = 7, [PROPERTY_ULARGE_INTEGER] = 11,
        [PROPERTY_LONG] = 4,
    };
    return format < ARRAY_SIZE(types) && types[format] ? types[format] : 3;
}

bool parameters_follow_kind(enum change_kind kind)
{
    return kind == CHANGE_GROUP_PRIVATE_PROPERTY || kind == CHANGE_RESOURCE_PRIVATE_PROPERTY ||
           kind == CHANGE_RESOURCE_TYPE_PRIVATE_PROPERTY || kind == CHANGE_NODE_PRIVATE_PROPERTY ||
           kind == CHANGE_NETWORK_PRIVATE_PROPERTY || kind == CHANGE_NETINTERFACE_PRIVATE_PROPERTY;
}

bool parameters_path(const struct change *c, char path[PARAMETERS_PATH_SIZE])
{
    if (!parameters_follow_kind(c->kind) || strlen(c->object_id) > MAX_KEY_ID)
        return false;
    snprintf(path, PARAMETERS_PATH_SIZE, "%s\\%s\\" PARAMETERS,
             object_folder(change_kind_info(c->kind)->object), c->object_id);
    return true;
}

static int decode_changed_properties(const struct change_value *v, struct property_table *ret)
{
    return v->kind == VALUE_PROPERTIES ? property_list_decode(v->data, v->size, ret) : 0;
}

/* Makes the registry value that shows a property, with its bytes in `data`. `p` may be NULL. */
static int value_of_parameter(const struct property *p, struct buffer *data,
                              struct change_value *ret)
{
    const int r = p ? property_value_encode(p, data) : 0;
    if (r < 0)
        return r;
    *ret = (struct change_value){.kind = p ? VALUE_REGISTRY : VALUE_NONE,
                                 .number = p ? parameters_value_type(p->format) : 0,
                                 .data = data->data,
                                 .size = data->size};
    return 0;
}

/* Appends the record for one property. `before` or `after` is NULL if it is new or was deleted. */
static int encode_parameter_change(struct change c, const struct property *before,
                                   const struct property *after, struct buffer *out)
{
    _cleanup_(buffer_fini) struct buffer old_data = {0}, new_data = {0};
    c.parent_id = after ? after->name : before->name;
    int r = value_of_parameter(before, &old_data, &c.old_value);
    if (r == 0)
        r = value_of_parameter(after, &new_data, &c.new_value);
    return r == 0 ? change_encode(&c, out) : r;
}

int parameters_encode_changes(const struct change *c, const char *path, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table before = {0}, after = {0};
    struct change value = {.revision = c->revision,
                           .transaction = c->transaction,
                           .time_ns = c->time_ns,
                           .kind = CHANGE_REGISTRY_VALUE,
                           .object_id = path,
                           .name = path,
                           .actor = c->actor};
    int r = decode_changed_properties(&c->old_value, &before);
    if (r == 0)
        r = decode_changed_properties(&c->new_value, &after);
    for (size_t i = 0; i < after.count && r == 0; i++) {
        const struct property *p = &after.items[i], *old = property_find(&before, p->name);
        value.last = c->last && i + 1 == after.count && before.count == (old ? 1 : 0);
        r = encode_parameter_change(value, old, p, out);
        property_remove(&before, p->name);
    }
    /* The remaining properties were deleted. */
    for (size_t i = 0; i < before.count && r == 0; i++) {
        value.last = c->last && i + 1 == before.count;
        r = encode_parameter_change(value, &before.items[i], NULL, out);
    }
    return r;
}
