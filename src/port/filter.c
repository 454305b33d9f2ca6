/* SPDX-License-Identifier: MIT */
#include "port/filter.h"

#include <errno.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "change/parameters.h"
#include "port/selected.h"

/* The flags of version 1 that are valid for each type of handle. */
static const struct {
    enum object_type type;
    uint32_t flags;
} v1_classes[] = {
    {OBJECT_NODE, 0x0000000fu},
    {OBJECT_REGISTRY, 0x000000f0u},
    {OBJECT_RESOURCE, 0x00000f00u},
    {OBJECT_GROUP, 0x0000f000u},
    {OBJECT_NETWORK, 0x00f00000u},
    {OBJECT_NETWORK_INTERFACE, 0x0f000000u},
    /* Resource types and the quorum have no handle, so their flags belong to the cluster's. */
    {OBJECT_CLUSTER, 0x700f0000u},
};

/* The flags that version 2 defines for each type of object. The last types never occur here. */
static const struct v2_class {
    uint32_t type;
    enum object_type handle;
    int64_t all;
    int64_t handle_close;
} v2_classes[] = {
    {OBJECT_CLUSTER, OBJECT_CLUSTER, 0x1fff, 0x8},
    {OBJECT_GROUP, OBJECT_GROUP, 0x3ff, 0x200},
    {OBJECT_RESOURCE, OBJECT_RESOURCE, 0x7ff, 0x200},
    {OBJECT_RESOURCE_TYPE, OBJECT_CLUSTER, 0x3f, 0},
    {OBJECT_NETWORK_INTERFACE, OBJECT_NETWORK_INTERFACE, 0x1f, 0x10},
    {OBJECT_NETWORK, OBJECT_NETWORK, 0x1f, 0x10},
    {OBJECT_NODE, OBJECT_NODE, 0xff, 0x80},
    {OBJECT_REGISTRY, OBJECT_REGISTRY, 0x1f, 0x10},
    {OBJECT_QUORUM, OBJECT_CLUSTER, 0x1, 0},
    {0xa /* SHARED_VOLUME */, OBJECT_CLUSTER, 0x7, 0},
    {0xb /* SPACEPORT */, OBJECT_CLUSTER, 0x1, 0},
    {0xc /* UPGRADE */, OBJECT_CLUSTER, 0x7, 0},
    {0xd /* GROUPSET */, OBJECT_NONE, 0x1ff, 0x100},
};

static const struct v2_class *find_v2_class(uint32_t type)
{
    for (size_t i = 0; i < ARRAY_SIZE(v2_classes); i++)
        if (v2_classes[i].type == type)
            return &v2_classes[i];
    return NULL;
}

int64_t filter_v2_handle_close(uint32_t v2_type)
{
    const struct v2_class *class = find_v2_class(v2_type);
    return class ? class->handle_close : 0;
}

static int registration_set_v1(struct registration *r, uint32_t flags, enum object_type handle_type)
{
    if (handle_type != OBJECT_NONE && (flags & ~V1_HANDLE_CLOSE)) {
        enum object_type type = OBJECT_NONE;
        for (size_t i = 0; i < ARRAY_SIZE(v1_classes); i++) {
            if (!(flags & v1_classes[i].flags))
                continue;
            if (type != OBJECT_NONE)
                return -EINVAL;
            type = v1_classes[i].type;
        }
        if (type != handle_type)
            return -EBADF;
    }
    r->v1_flags = flags;
    r->subtree = flags & V1_REGISTRY_SUBTREE;
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (change_kind_info(kind)->v1 & flags)
            filter_add_kind(r->kinds, kind);
    return 0;
}

static int registration_set_v2(struct registration *r, uint32_t type, int64_t flags,
                               enum object_type handle_type)
{
    const struct v2_class *class = find_v2_class(type);
    if (!class || (flags & ~class->all))
        return -EINVAL;
    if (handle_type != OBJECT_NONE && class->handle != handle_type)
        return -EBADF;
    r->v2_type = type;
    r->v2_flags = flags;
    r->subtree = type == OBJECT_REGISTRY && (flags & V2_REGISTRY_SUBTREE);
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        const struct change_kind_info *info = change_kind_info(kind);
        if (info->v2_type == type && (info->v2_flag & flags))
            filter_add_kind(r->kinds, kind);
    }
    return 0;
}

int registration_set_events(struct registration *r, const struct port_registration *wanted,
                            enum port_version version)
{
    switch (version) {
    case PORT_V1:
        return registration_set_v1(r, wanted->v1_flags, wanted->handle_type);
    case PORT_V2:
        return registration_set_v2(r, wanted->v2_type, wanted->v2_flags, wanted->handle_type);
    default:
        memcpy(r->kinds, wanted->kinds, sizeof(r->kinds));
        r->initial_kinds = wanted->initial_kinds;
        r->currency = wanted->currency;
        r->subtree = true;
        return 0;
    }
}

void registrations_set_parameter_kinds(struct registration *const *all, size_t count,
                                       enum port_version version)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        if (!parameters_follow_kind(kind))
            continue;
        /* A program that watches the whole cluster must not get one change in two forms. With
         * clusport.h it gets only the records of the log, as `clusport watch` and hooks do. */
        bool needs_key = version == PORT_CLUSPORT;
        for (size_t i = 0; i < count; i++)
            needs_key |= filter_has_kind(all[i]->kinds, kind);
        for (size_t i = 0; i < count; i++)
            if (filter_has_kind(all[i]->kinds, CHANGE_REGISTRY_VALUE) &&
                (all[i]->object_id || !needs_key))
                filter_add_kind(all[i]->parameter_kinds, kind);
    }
}

bool port_registration_has_close(const struct port_registration *r, enum port_version version)
{
    return (version == PORT_V1 && (r->v1_flags & V1_HANDLE_CLOSE)) ||
           (version == PORT_V2 && (r->v2_flags & filter_v2_handle_close(r->v2_type)));
}

/* Returns whether two ids are equal, ignoring case. Nearly always strcmp() decides. */
static bool is_same_id(const char *a, const char *b)
{
    return strcmp(a, b) == 0 || text_equal(a, b);
}

static bool registration_covers(const struct registration *r, const struct change *c)
{
    return c->revision >= r->from && c->revision < r->until;
}

static bool registration_matches_key(const struct registration *r, const char *key)
{
    const char *path = r->object_id ? r->object_id : "";
    return r->subtree ? text_path_within(key, path) : is_same_id(key, path);
}

bool registration_matches(const struct registration *r, enum port_version version,
                          const struct change *c)
{
    if (!registration_covers(r, c) || !filter_has_kind(r->kinds, c->kind))
        return false;
    const struct change_kind_info *info = change_kind_info(c->kind);
    if (info->object == OBJECT_REGISTRY)
        return registration_matches_key(r, c->name);
    if (!r->object_id)
        return true;
    switch (version) {
    case PORT_V1:
        if (info->object == OBJECT_CLUSTER || info->object == OBJECT_QUORUM ||
            info->object == OBJECT_RESOURCE_TYPE)
            return true;
        return is_same_id(c->object_id, r->object_id);
    case PORT_V2:
        return info->target == FIELD_EMPTY ||
               is_same_id(change_field_text(c, info->target), r->object_id);
    default:
        return is_same_id(c->object_id, r->object_id);
    }
}

bool registration_matches_parameters(const struct registration *r, const struct change *c,
                                     const char *path)
{
    return registration_covers(r, c) && filter_has_kind(r->parameter_kinds, c->kind) &&
           registration_matches_key(r, path);
}

bool filter_has_type(const uint64_t *kinds, enum object_type type)
{
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++)
        if (filter_has_kind(kinds, kind) && change_kind_info(kind)->object == type)
            return true;
    return false;
}

bool registration_selects(const struct registration *r, const struct change *c)
{
    if (r->selected && !selected_has(r->selected, c))
        return false;
    if (change_kind_info(c->kind)->object == OBJECT_REGISTRY)
        return registration_matches_key(r, c->name);
    return !r->object_id || is_same_id(c->object_id, r->object_id);
}

bool registration_matches_initial(const struct registration *r, const struct change *c)
{
    return kind_set_has(&r->initial_kinds, c->kind) && registration_selects(r, c);
}

bool registration_asks_for(const struct registration *r, enum port_version version,
                           unsigned synthetic)
{
    bool of_cluster = version == PORT_V2 && r->v2_type == OBJECT_CLUSTER;

    switch (synthetic) {
    case SYNTHETIC_CLUSTER_STATE:
        return r->v1_flags & V1_CLUSTER_STATE || (of_cluster && r->v2_flags & V2_CLUSTER_STATE);
    case SYNTHETIC_RECONNECT:
        return r->v1_flags & V1_CLUSTER_RECONNECT ||
               (of_cluster && r->v2_flags & V2_CLUSTER_RECONNECT);
    case SYNTHETIC_QUORUM:
        return filter_has_kind(r->kinds, CHANGE_QUORUM_STATE);
    default:
        return r->v1_flags & V1_HANDLE_CLOSE ||
               (version == PORT_V2 && r->v2_flags & filter_v2_handle_close(r->v2_type));
    }
}

bool registration_asks_for_lost(const struct registration *r, enum port_version version)
{
    if (version == PORT_V1)
        return r->v1_flags & V1_CLUSTER_RECONNECT;
    return version == PORT_V2 && r->v2_type == OBJECT_CLUSTER &&
           r->v2_flags & V2_CLUSTER_LOST_NOTIFICATIONS;
}
