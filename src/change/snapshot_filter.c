/* SPDX-License-Identifier: MIT */
#include "change/snapshot_filter.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"

#define KINDS_FOREACH(kind, set)                                                                   \
    for (enum change_kind kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)                \
        if (kind_set_has(set, kind))

void kind_set_unite(struct kind_set *set, const struct kind_set *other)
{
    for (size_t i = 0; i < ARRAY_SIZE(set->words); i++)
        set->words[i] |= other->words[i];
}

struct kind_set kind_set_of_type(const struct kind_set *set, enum object_type type)
{
    struct kind_set part = {0};
    KINDS_FOREACH (kind, set)
        if (change_kind_info(kind)->object == type)
            kind_set_add(&part, kind);
    return part;
}

bool kind_set_is_empty(const struct kind_set *set)
{
    return memcmp(set, &(struct kind_set){0}, sizeof(*set)) == 0;
}

/* ---- the rule ---- */

enum presence {
    PRESENT_NOT,    /* the kind reports a moment, or the end of something, or has no events */
    PRESENT_OBJECT, /* the record of the object answers it */
    PRESENT_VALUE,  /* model/snapshot_values.c makes its records */
};

/* There is no default, so that the compiler demands a decision for each new kind. */
static enum presence presence_of_kind(enum change_kind kind)
{
    switch (kind) {
    case CHANGE_CLUSTER_RENAME:
    case CHANGE_NODE_ADDED:
    case CHANGE_NODE_STATE:
    case CHANGE_GROUP_ADDED:
    case CHANGE_GROUP_STATE:
    case CHANGE_RESOURCE_ADDED:
    case CHANGE_RESOURCE_STATE:
    case CHANGE_RESOURCE_TYPE_ADDED:
    case CHANGE_NETWORK_ADDED:
    case CHANGE_NETWORK_STATE:
    case CHANGE_NETINTERFACE_ADDED:
    case CHANGE_NETINTERFACE_STATE:
    case CHANGE_REGISTRY_NAME:
    case CHANGE_REGISTRY_VALUE:
        return PRESENT_OBJECT;
    case CHANGE_CLUSTER_COMMON_PROPERTY:
    case CHANGE_CLUSTER_PRIVATE_PROPERTY:
    case CHANGE_NODE_COMMON_PROPERTY:
    case CHANGE_NODE_PRIVATE_PROPERTY:
    case CHANGE_NODE_GROUP_GAINED:
    case CHANGE_GROUP_COMMON_PROPERTY:
    case CHANGE_GROUP_PRIVATE_PROPERTY:
    case CHANGE_GROUP_OWNER_NODE:
    case CHANGE_GROUP_PREFERRED_OWNERS:
    case CHANGE_GROUP_RESOURCE_GAINED:
    case CHANGE_GROUP_AT_RISK:
    case CHANGE_RESOURCE_COMMON_PROPERTY:
    case CHANGE_RESOURCE_PRIVATE_PROPERTY:
    case CHANGE_RESOURCE_OWNER_GROUP:
    case CHANGE_RESOURCE_DEPENDENCIES:
    case CHANGE_RESOURCE_DEPENDENTS:
    case CHANGE_RESOURCE_POSSIBLE_OWNERS:
    case CHANGE_RESOURCE_ROLE:
    case CHANGE_RESOURCE_TYPE_COMMON_PROPERTY:
    case CHANGE_RESOURCE_TYPE_PRIVATE_PROPERTY:
    case CHANGE_NETWORK_COMMON_PROPERTY:
    case CHANGE_NETWORK_PRIVATE_PROPERTY:
    case CHANGE_NETINTERFACE_COMMON_PROPERTY:
    case CHANGE_NETINTERFACE_PRIVATE_PROPERTY:
    case CHANGE_QUORUM_STATE:
    case CHANGE_INCIDENT_BEGAN:
        return PRESENT_VALUE;
    case CHANGE_CLUSTER_MEMBERSHIP:
    case CHANGE_CLUSTER_UPGRADED:
    case CHANGE_NODE_DELETED:
    case CHANGE_NODE_GROUP_LOST:
    case CHANGE_NODE_FENCED:
    case CHANGE_NODE_FENCING_FAILED:
    case CHANGE_GROUP_DELETED:
    case CHANGE_GROUP_RESOURCE_LOST:
    case CHANGE_RESOURCE_DELETED:
    case CHANGE_RESOURCE_DLL_UPGRADED:
    case CHANGE_RESOURCE_TERMINAL_STATE:
    case CHANGE_RESOURCE_TYPE_DELETED:
    case CHANGE_RESOURCE_TYPE_POSSIBLE_OWNERS:
    case CHANGE_RESOURCE_TYPE_DLL_UPGRADED:
    case CHANGE_RESOURCE_TYPE_SPECIFIC:
    case CHANGE_NETWORK_DELETED:
    case CHANGE_NETINTERFACE_DELETED:
    case CHANGE_REGISTRY_ATTRIBUTES:
    case CHANGE_INCIDENT_ENDED:
    case CHANGE_NONE:
    case CHANGE_KIND_COUNT:
        break;
    }
    return PRESENT_NOT;
}

enum change_kind snapshot_object_kind(enum object_type type)
{
    static const enum change_kind kinds[OBJECT_QUORUM + 1] = {
        [OBJECT_CLUSTER] = CHANGE_CLUSTER_RENAME,
        [OBJECT_GROUP] = CHANGE_GROUP_ADDED,
        [OBJECT_RESOURCE] = CHANGE_RESOURCE_ADDED,
        [OBJECT_RESOURCE_TYPE] = CHANGE_RESOURCE_TYPE_ADDED,
        [OBJECT_NETWORK_INTERFACE] = CHANGE_NETINTERFACE_ADDED,
        [OBJECT_NETWORK] = CHANGE_NETWORK_ADDED,
        [OBJECT_NODE] = CHANGE_NODE_ADDED,
    };
    return kinds[type];
}

static void kind_set_add_object(struct kind_set *set, enum change_kind kind)
{
    const enum object_type type = change_kind_info(kind)->object;
    if (type != OBJECT_QUORUM)
        kind_set_add(set, type == OBJECT_REGISTRY ? kind : snapshot_object_kind(type));
}

struct kind_set snapshot_kinds_of_pattern(const struct kind_set *events)
{
    struct kind_set objects = {0}, values = {0};
    KINDS_FOREACH (kind, events) {
        if (presence_of_kind(kind) == PRESENT_OBJECT)
            kind_set_add_object(&objects, kind);
        else if (presence_of_kind(kind) == PRESENT_VALUE)
            kind_set_add(&values, kind);
    }
    return kind_set_is_empty(&objects) ? values : objects;
}

/* ---- the wire form: each filter has three fields, and each field a 32-bit size. They are the
 * kinds, of 16 bits each; the id with its NUL, or nothing; and the selection. ---- */

static size_t begin_filter_field(struct buffer *out)
{
    buffer_append_u32(out, 0);
    return out->size;
}

static void end_filter_field(struct buffer *out, size_t start)
{
    if (!buffer_failed(out))
        buffer_put_u32(out, start - sizeof(uint32_t), (uint32_t)(out->size - start));
}

int snapshot_filter_encode(const struct snapshot_filter *f, struct buffer *out)
{
    size_t start = begin_filter_field(out);
    KINDS_FOREACH (kind, &f->kinds)
        buffer_append_u16(out, (uint16_t)kind);
    end_filter_field(out, start);
    start = begin_filter_field(out);
    if (f->object_id)
        buffer_append(out, f->object_id, strlen(f->object_id) + 1);
    end_filter_field(out, start);
    start = begin_filter_field(out);
    selection_encode(f->selection, out);
    end_filter_field(out, start);
    return buffer_failed(out) ? -ENOMEM : 0;
}

static struct reader read_filter_field(struct reader *in)
{
    const size_t size = reader_u32(in);
    return reader_over(reader_bytes(in, size), size);
}

static int snapshot_filter_decode(struct reader *in, struct snapshot_filter *ret,
                                  struct selection **ret_selection)
{
    struct reader kinds = read_filter_field(in);
    const struct reader id = read_filter_field(in), selection = read_filter_field(in);
    *ret = (struct snapshot_filter){.object_id = id.size > 0 ? (const char *)id.data : NULL};
    if (in->failed || kinds.size % sizeof(uint16_t) != 0)
        return -EINVAL;
    if (id.size > 0 && (strnlen(ret->object_id, id.size) != id.size - 1 ||
                        !text_is_utf8(ret->object_id, id.size - 1)))
        return -EINVAL;
    while (reader_left(&kinds) > 0) {
        const uint16_t kind = reader_u16(&kinds);
        if (kind < CHANGE_KIND_COUNT && presence_of_kind(kind) != PRESENT_NOT)
            kind_set_add(&ret->kinds, kind);
    }
    const int r = selection_decode(selection.data, selection.size, ret_selection);
    ret->selection = *ret_selection;
    return r;
}

int snapshot_filters_decode(const void *data, size_t size, struct snapshot_filters *ret)
{
    struct reader in = reader_over(data, size);
    if (size > SNAPSHOT_MAX_FILTERS_SIZE)
        return -E2BIG;
    for (; reader_left(&in) > 0; ret->count++) {
        if (ret->count == ARRAY_SIZE(ret->items))
            return -E2BIG;
        const int r =
            snapshot_filter_decode(&in, &ret->items[ret->count], &ret->selections[ret->count]);
        if (r < 0)
            return r;
    }
    return 0;
}

void snapshot_filters_fini(struct snapshot_filters *list)
{
    while (list->count > 0)
        selection_destroy(list->selections[--list->count]);
}
