/* SPDX-License-Identifier: MIT */
#include "model/reconfiguration.h"

#include <errno.h>

#include "model/internal.h"

int reconfiguration_append_part(struct buffer *data, const char *id, const void *list, size_t size)
{
    buffer_append_u32(data, (uint32_t)strlen(id) + 1);
    buffer_append(data, id, strlen(id) + 1);
    buffer_append_u32(data, (uint32_t)size);
    buffer_append(data, list, size);
    return buffer_failed(data) ? -ENOMEM : 0;
}

int creation_append_part(struct buffer *data, const struct model_command *part)
{
    _cleanup_(buffer_fini) struct buffer encoded = {};
    const int r = model_command_encode(part, &encoded);
    if (r < 0)
        return r;
    buffer_append_u32(data, (uint32_t)encoded.size);
    return buffer_append(data, encoded.data, encoded.size);
}

static bool is_part_of_creation(const struct model_command *part)
{
    switch (part->kind) {
    case COMMAND_CREATE_GROUP:
    case COMMAND_CREATE_RESOURCE:
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
    case COMMAND_SET_LIST:
    case COMMAND_SET_DEPENDENCIES:
    case COMMAND_REMOVE_POSSIBLE_OWNER:
        return part->name != NULL;
    default:
        return false;
    }
}

static const struct model_command *read_creation_part(struct command_parts *parts)
{
    const size_t size = reader_u32(&parts->rest);
    const void *encoded = reader_bytes(&parts->rest, size);
    if (parts->rest.failed || model_command_decode(encoded, size, &parts->part) < 0 ||
        !is_part_of_creation(&parts->part)) {
        parts->rest.failed = true;
        return NULL;
    }
    parts->count++;
    parts->part.actor = parts->whole->actor;
    parts->part.detail = parts->whole->detail;
    return &parts->part;
}

struct command_parts command_parts_of(const struct model_command *in)
{
    return (struct command_parts){.whole = in, .rest = reader_over(in->data, in->size)};
}

const struct model_command *command_parts_next(struct command_parts *parts)
{
    struct reader *rest = &parts->rest;
    if (parts->whole->kind != COMMAND_RECONFIGURE && parts->whole->kind != COMMAND_CREATE_OBJECTS)
        return parts->count++ == 0 ? parts->whole : NULL;
    if (rest->failed || reader_left(rest) == 0)
        return NULL;
    if (parts->whole->kind == COMMAND_CREATE_OBJECTS)
        return read_creation_part(parts);
    const size_t id_size = reader_u32(rest);
    const char *id = (const char *)reader_bytes(rest, id_size);
    const size_t size = reader_u32(rest);
    const void *list = reader_bytes(rest, size);
    if (rest->failed || id_size == 0 || memchr(id, 0, id_size) != id + id_size - 1 ||
        !text_is_utf8(id, id_size - 1)) {
        rest->failed = true;
        return NULL;
    }
    parts->count++;
    parts->part = (struct model_command){.kind = COMMAND_SET_PRIVATE_PROPERTIES,
                                         .actor = parts->whole->actor,
                                         .object_type = OBJECT_RESOURCE,
                                         .object_id = id,
                                         .data = list,
                                         .size = size};
    return &parts->part;
}

/* Each part is checked against the present model, which is right only if no resource comes
 * twice. */
uint32_t reconfiguration_check(const struct model *m, const struct model_command *in)
{
    _cleanup_(list_fini) struct pointer_list named = {};
    struct command_parts parts = command_parts_of(in);
    for (const struct model_command *part; (part = command_parts_next(&parts));) {
        const struct resource *r = model_resource(m, part->object_id);
        if (!r)
            return ERR_RESOURCE_NOT_FOUND;
        if (list_contains(&named, r))
            return ERR_INVALID_PARAMETER;
        if (list_append_once(&named, (void *)r) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        const uint32_t code =
            model_validate_properties(m, &r->o, PROPERTIES_PRIVATE, part->data, part->size);
        if (code)
            return code;
    }
    return parts.rest.failed ? ERR_INVALID_DATA : ERR_SUCCESS;
}

int reconfiguration_merge_properties(const struct resource *r, const struct model_command *part,
                                     struct property_table *ret)
{
    _cleanup_(property_table_fini) struct property_table changes = {};
    int e = property_list_decode(part->data, part->size, &changes);
    for (size_t i = 0; i < r->o.private_.count && e == 0; i++)
        e = property_set(ret, &r->o.private_.items[i]);
    for (size_t i = 0; i < changes.count && e == 0; i++) {
        if (property_asks_for_default(&changes.items[i]))
            property_remove(ret, changes.items[i].name);
        else
            e = property_set(ret, &changes.items[i]);
    }
    return e < 0 ? -ENOMEM : 0;
}

int reconfiguration_needs_restart(const struct resource *r, const struct model_command *part)
{
    _cleanup_(property_table_fini) struct property_table after = {};
    const int e = reconfiguration_merge_properties(r, part, &after);
    struct resource draft = *r;
    draft.o.private_ = after;
    resource_compare_with_start(&draft);
    return e < 0 ? -ENOMEM : resource_needs_restart(&draft);
}

bool reconfiguration_retries(const struct resource *r)
{
    return r->o.state == RESOURCE_FAILED && r->want_online;
}

int model_note_label(const struct resource *r, const char *name, bool is_label)
{
    struct property_table *labels = &r->resource_type->labels;
    property_remove(labels, name);
    const int e = is_label ? property_set_dword(labels, name, 0) : 0;
    resource_compare_with_start((struct resource *)r);
    return e;
}
