/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "base/text.h"
#include "lib/api.h"
#include "lib/read_objects.h"

/* Answers ClusportReadObjects() for a service of 1.7.0: from a snapshot, and from calls for each
 * object. This file goes when the library no longer works with that release. */

struct old_read {
    struct api_object *cluster;
    struct map *names[OBJECT_QUORUM + 1]; /* by type and id; they are in the snapshot */
    /* The enumerations with properties, once a part has needed them: their entries by id. */
    struct map *groups, *resources;
    struct rpc_arena arena;
    struct buffer *out;
    struct change object;
    void *handle; /* of `object`, if a part has needed it */
};

static const struct {
    enum lib_handle_kind kind;
    uint32_t control_object;
} old_kinds[OBJECT_QUORUM + 1] = {
    [OBJECT_CLUSTER] = {LIB_HANDLE_CLUSTER, CLUS_OBJECT_CLUSTER},
    [OBJECT_RESOURCE_TYPE] = {LIB_HANDLE_CLUSTER, CLUS_OBJECT_RESOURCE_TYPE},
    [OBJECT_NODE] = {LIB_HANDLE_NODE, CLUS_OBJECT_NODE},
    [OBJECT_NETWORK] = {LIB_HANDLE_NETWORK, CLUS_OBJECT_NETWORK},
    [OBJECT_NETWORK_INTERFACE] = {LIB_HANDLE_NETINTERFACE, CLUS_OBJECT_NETINTERFACE},
    [OBJECT_GROUP] = {LIB_HANDLE_GROUP, CLUS_OBJECT_GROUP},
    [OBJECT_RESOURCE] = {LIB_HANDLE_RESOURCE, CLUS_OBJECT_RESOURCE},
};

static void old_read_fini(struct old_read *r)
{
    for (size_t i = 0; i < ARRAY_SIZE(r->names); i++)
        map_destroy(r->names[i]);
    map_destroy(r->groups);
    map_destroy(r->resources);
    rpc_arena_fini(&r->arena);
}

static enum object_type old_type(const struct old_read *r)
{
    return change_kind_info(r->object.kind)->object;
}

static const char *old_name_of(const struct old_read *r, enum object_type type, const char *id)
{
    const char *name = r->names[type] ? map_get(r->names[type], id) : NULL;
    return name ? name : "";
}

/* ---- calls for one object ---- */

static uint32_t old_open(struct old_read *r)
{
    return r->handle ? ERR_SUCCESS
                     : object_open(r->cluster, old_kinds[old_type(r)].kind, r->object.object_id, 0,
                                   &r->handle);
}

static uint32_t old_call(struct old_read *r, const struct rpc_op *op, void *a,
                         struct rpc_arena *arena)
{
    const uint32_t error = old_open(r);
    return error ? error : api_call(r->handle, old_kinds[old_type(r)].kind, op, a, arena);
}

/* Asks the object, or the resource type if `type_name` is not NULL. The code may name any kind of
 * object. */
static uint32_t old_control(struct old_read *r, const char *type_name, uint32_t code,
                            struct rpc_arena *arena, struct rpc_bytes *ret)
{
    if (old_type(r) == OBJECT_RESOURCE_TYPE)
        type_name = r->object.name;
    const enum object_type type = type_name ? OBJECT_RESOURCE_TYPE : old_type(r);
    code = (code & 0xffffff) | old_kinds[type].control_object << 24;
    if (old_kinds[type].kind == LIB_HANDLE_CLUSTER)
        return api_read_control(r->cluster, type_name, code, arena, ret);
    const uint32_t error = old_open(r);
    _cleanup_(object_unrefp) struct api_object *o = object_acquire(r->handle, LIB_HANDLE_ANY);
    return error ? error : o ? api_read_control(o, NULL, code, arena, ret) : ERR_INVALID_HANDLE;
}

static uint32_t old_decode_properties(const struct rpc_bytes *list, struct property_table *ret)
{
    const int r = property_list_decode(list->data, list->size, ret);
    return r == 0 ? ERR_SUCCESS : r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_DATA;
}

static uint32_t old_read_properties(struct old_read *r, const char *type_name, uint32_t code,
                                    struct property_table *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct rpc_bytes list;
    const uint32_t error = old_control(r, type_name, code, &arena, &list);
    return error ? error : old_decode_properties(&list, ret);
}

/* ---- two calls for the properties that a status needs of all objects ---- */

static uint32_t old_enumerate(struct old_read *r)
{
    static const char common[] = "PersistentState\0";
    static const char read_only[] = "RealType\0StatusInformation\0LastCheck\0";
    _cleanup_(buffer_fini) struct buffer first = {0}, second = {0};
    r->groups = map_create();
    r->resources = map_create();
    if (!r->groups || !r->resources ||
        utf16_append_bytes(&first, common, sizeof(common), false) < 0 ||
        utf16_append_bytes(&second, read_only, sizeof(read_only), false) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    struct cmrp_CreateGroupEnum g = {.properties = {.data = first.data, .size = first.size}};
    struct cmrp_CreateResourceEnum s = {
        .properties = g.properties, .ro_properties = {.data = second.data, .size = second.size}};
    uint32_t error = object_call(r->cluster, NULL, &cmrp_op_CreateGroupEnum, &g, &r->arena);
    if (!error)
        error = object_call(r->cluster, NULL, &cmrp_op_CreateResourceEnum, &s, &r->arena);
    for (uint32_t i = 0; !error && i < g.list.count; i++)
        if (g.list.entries[i].id &&
            map_put(r->groups, g.list.entries[i].id, &g.list.entries[i]) == -ENOMEM)
            error = ERR_NOT_ENOUGH_MEMORY;
    for (uint32_t i = 0; !error && i < s.list.count; i++)
        if (s.list.entries[i].id &&
            map_put(r->resources, s.list.entries[i].id, &s.list.entries[i]) == -ENOMEM)
            error = ERR_NOT_ENOUGH_MEMORY;
    return error;
}

/* Appends one of those properties of a group or resource. */
static uint32_t old_put_property(struct old_read *r, bool is_read_only, const char *name,
                                 const char *otherwise)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    uint32_t error = r->groups ? ERR_SUCCESS : old_enumerate(r);
    if (error)
        return error;
    const struct rpc_group_enum_entry *g = map_get(r->groups, r->object.object_id);
    const struct rpc_resource_enum_entry *s = map_get(r->resources, r->object.object_id);
    if (!g && !s)
        return ERR_RESOURCE_NOT_FOUND;
    error = old_decode_properties(!s             ? &g->properties
                                  : is_read_only ? &s->ro_properties
                                                 : &s->properties,
                                  &t);
    const struct property *p = property_find(&t, name);
    if (p && !p->data)
        object_table_put_number(r->out, p->number);
    else
        object_table_put_text(r->out, p ? p->data : otherwise);
    return error;
}

/* ---- the parts ---- */

static uint32_t old_put_expression(struct old_read *r)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_GetResourceDependencyExpression a = {0};
    const uint32_t error = old_call(r, &cmrp_op_GetResourceDependencyExpression, &a, &arena);
    const bool has_or = !error && a.expression && strstr(a.expression, "] or [");
    object_table_put_text(r->out, has_or ? a.expression : "");
    return error;
}

/* Appends the resources of a group, or the providers of a resource. */
static uint32_t old_put_related(struct old_read *r)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_CreateGroupResourceEnum group = {.type = CLUSTER_GROUP_ENUM_CONTAINS};
    struct cmrp_CreateResEnum resource = {.type = CLUSTER_RESOURCE_ENUM_DEPENDS};
    const bool is_group = old_type(r) == OBJECT_GROUP;
    const uint32_t error = is_group ? old_call(r, &cmrp_op_CreateGroupResourceEnum, &group, &arena)
                                    : old_call(r, &cmrp_op_CreateResEnum, &resource, &arena);
    const struct rpc_enum_list *list = is_group ? &group.list : &resource.list;
    for (uint32_t i = 0; !error && i < list->count; i++)
        if (list->entries[i].name)
            object_table_put_text(r->out, list->entries[i].name);
    return error;
}

static uint32_t old_put_start_order(struct old_read *r, uint32_t code)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct rpc_bytes names = {0};
    const uint32_t error = old_control(r, NULL, code, &arena, &names);
    for (size_t at = 0; !error && at + 2 < names.size;) {
        _cleanup_free_ char *name = NULL;
        const int result =
            utf16_to_utf8((const uint8_t *)names.data + at, (names.size - at) / 2, &name);
        if (result < 0)
            return error_from_errno(result);
        object_table_put_text(r->out, name);
        at += 2 * (utf16_length(name) + 1);
    }
    return error;
}

static uint32_t old_put_properties(struct old_read *r, uint32_t code)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    const uint32_t error = old_read_properties(r, NULL, code, &t);
    for (size_t i = 0; i < t.count; i++)
        object_table_put_property(r->out, &t.items[i]);
    return error;
}

/* That release has no call that tells its defaults. */
static bool old_is_setting(const struct property *p, const struct property_table *of_type)
{
    static const struct {
        const char *name;
        uint32_t value;
    } defaults[] = {{"FailbackWindowEnd", UINT32_MAX},
                    {"FailbackWindowStart", UINT32_MAX},
                    {"FailoverPeriod", 6},
                    {"FailoverThreshold", UINT32_MAX},
                    {"Priority", 2000},
                    {"EmbeddedFailureAction", 2},
                    {"IsAlivePollInterval", UINT32_MAX},
                    {"LooksAlivePollInterval", UINT32_MAX},
                    {"RestartAction", 2},
                    {"RestartDelay", 500},
                    {"RestartPeriod", 900000},
                    {"RestartThreshold", 3},
                    {"RetryPeriodOnFailure", 3600000}};
    for (size_t i = 0; i < ARRAY_SIZE(defaults); i++)
        if (text_equal(p->name, defaults[i].name))
            return p->number != defaults[i].value;
    const struct property *inherited = property_find(of_type, p->name);
    if (inherited &&
        (text_equal(p->name, "DeadlockTimeout") || text_equal(p->name, "PendingTimeout")))
        return p->number != inherited->number;
    return !object_table_is_blank(p) && !text_equal(p->name, "Type") &&
           !text_equal(p->name, "PersistentState") && !text_equal(p->name, "DefaultOwner");
}

static uint32_t old_put_settings(struct old_read *r)
{
    _cleanup_(property_table_fini) struct property_table common = {0}, read_only = {0}, type = {0};
    uint32_t error = old_read_properties(r, NULL, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, &common);
    if (!error)
        error = old_read_properties(r, NULL, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES, &read_only);
    const struct property *real = property_find(&read_only, "RealType");
    if (!error && old_type(r) == OBJECT_RESOURCE)
        error = old_read_properties(r, real && real->data ? real->data : r->object.type_name,
                                    CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES, &type);
    for (size_t i = 0; i < common.count; i++)
        if (old_is_setting(&common.items[i], &type))
            object_table_put_property(r->out, &common.items[i]);
    return error;
}

static uint32_t old_put_list(struct old_read *r, enum object_part part)
{
    const bool is_group = old_type(r) == OBJECT_GROUP, is_resource = old_type(r) == OBJECT_RESOURCE;
    if ((part == PART_RESOURCES && is_group) || (part == PART_PROVIDERS && is_resource))
        return old_put_related(r);
    if (part == PART_PROVIDERS && is_group)
        return old_put_start_order(r, CLUSCTL_GROUP_GET_PROVIDER_GROUPS);
    if (part == PART_PROVIDER_SETS && is_group)
        return old_put_start_order(r, CLUSCTL_GROUP_GET_PROVIDER_GROUPSETS);
    if (part == PART_COMMON)
        return old_put_properties(r, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES);
    if (part == PART_READ_ONLY)
        return old_put_properties(r, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
    if (part == PART_PRIVATE)
        return old_put_properties(r, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES);
    return part == PART_SETTINGS && (is_group || is_resource) ? old_put_settings(r) : ERR_SUCCESS;
}

/* Returns a part that the snapshot has, or "". */
static const char *old_plain_part(const struct old_read *r, enum object_part part)
{
    const struct change *c = &r->object;
    const enum object_type type = old_type(r);
    if (part == PART_STATE && c->new_value.kind == VALUE_NUMBER)
        return object_state_name(type, c->new_value.number);
    if (part == PART_OWNER && type != OBJECT_NODE)
        return old_name_of(r, OBJECT_NODE, c->node_id);
    if (part == PART_GROUP && (type == OBJECT_RESOURCE || type == OBJECT_NETWORK_INTERFACE))
        return old_name_of(r, type == OBJECT_RESOURCE ? OBJECT_GROUP : OBJECT_NETWORK,
                           c->parent_id);
    if (part == PART_GROUP_ID && type == OBJECT_RESOURCE)
        return c->parent_id;
    return part == PART_NAME   ? c->name
           : part == PART_ID   ? c->object_id
           : part == PART_TYPE ? c->type_name
                               : "";
}

static uint32_t old_put_part(struct old_read *r, enum object_part part)
{
    const bool is_resource = old_type(r) == OBJECT_RESOURCE;
    if (part == PART_PERSISTENT_STATE && (is_resource || old_type(r) == OBJECT_GROUP))
        return old_put_property(r, false, "PersistentState", "");
    if (part == PART_REAL_TYPE && is_resource)
        return old_put_property(r, true, "RealType", r->object.type_name);
    if (part == PART_STATUS_INFORMATION && is_resource)
        return old_put_property(r, true, "StatusInformation", "");
    if (part == PART_LAST_CHECK && is_resource)
        return old_put_property(r, true, "LastCheck", "");
    if (part == PART_EXPRESSION && is_resource)
        return old_put_expression(r);
    const uint32_t error = part >= PART_FIRST_LIST ? old_put_list(r, part) : ERR_SUCCESS;
    if (part == PART_DETAIL)
        buffer_append(r->out, r->object.detail, r->object.detail_size);
    object_table_put_text(r->out, old_plain_part(r, part));
    return error;
}

/* ---- the objects ---- */

static bool old_has_vanished(uint32_t error)
{
    return error == ERR_RESOURCE_NOT_FOUND || error == ERR_RESOURCE_NOT_AVAILABLE ||
           error == ERR_GROUP_NOT_FOUND || error == ERR_GROUP_NOT_AVAILABLE ||
           error == ERR_CLUSTER_NODE_NOT_FOUND || error == ERR_CLUSTER_NETWORK_NOT_FOUND ||
           error == ERR_CLUSTER_NETINTERFACE_NOT_FOUND ||
           error == ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
}

/* Leaves out an object that was deleted after the snapshot. */
static uint32_t old_put_object(struct old_read *r, const struct object_query *q,
                               struct objects_answer *answer)
{
    const size_t start = r->out->size;
    uint32_t error = ERR_SUCCESS;
    for (size_t i = 0; i < q->part_count && !error; i++)
        error = old_put_part(r, q->parts[i]);
    if (r->handle)
        object_close(TAKE_PTR(r->handle), old_kinds[old_type(r)].kind);
    if (error)
        r->out->size = start;
    else
        answer->counts[old_type(r)]++;
    return old_has_vanished(error) ? ERR_SUCCESS : error;
}

static bool old_is_queried(const struct old_read *r, const struct object_query *q,
                           const struct selection *selection)
{
    const struct change *c = &r->object;
    const struct selection_object facts = {.type = old_type(r),
                                           .id = c->object_id,
                                           .name = c->name,
                                           .group_id = c->parent_id,
                                           .group_name = old_plain_part(r, PART_GROUP),
                                           .type_name = c->type_name};
    return (q->types >> facts.type & 1) && selection_matches(selection, &facts) &&
           (!*q->name || object_query_has_name(q, c->object_id, c->name));
}

/* An object comes before those that refer to it. */
static uint32_t old_note_name(struct old_read *r)
{
    struct map **names = &r->names[old_type(r)];
    if (old_type(r) == OBJECT_RESOURCE)
        return ERR_SUCCESS;
    if (!*names)
        *names = map_create();
    return !*names || map_put(*names, r->object.object_id, (void *)r->object.name) == -ENOMEM
               ? ERR_NOT_ENOUGH_MEMORY
               : ERR_SUCCESS;
}

static uint32_t old_put_objects(struct api_object *cluster, const struct object_query *q,
                                const struct selection *selection, struct objects_answer *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    _cleanup_(old_read_fini) struct old_read r = {.cluster = cluster, .out = &ret->texts};
    struct private_SnapshotOfObjects a = {0};
    uint32_t error = object_ask(cluster, &private_op_SnapshotOfObjects, &a, &arena);
    for (size_t at = 0; !error && at < a.objects.size;) {
        const uint8_t *record = (const uint8_t *)a.objects.data + at;
        if (change_decode(record, a.objects.size - at, &r.object) < 0)
            return ERR_INVALID_DATA;
        at += change_size(record);
        error = old_note_name(&r);
        if (!error && old_is_queried(&r, q, selection))
            error = old_put_object(&r, q, ret);
    }
    ret->revision = (uint64_t)a.revision;
    return error;
}

/* ---- the registry ---- */

static uint32_t old_put_entry(void *key, bool is_value, uint32_t index,
                              const struct object_query *q, struct objects_answer *ret)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct cmrp_EnumKey k = {.index = index};
    struct cmrp_EnumValue v = {.index = index, .data.capacity = 4096};
    uint32_t error = is_value ? api_call(key, LIB_HANDLE_KEY, &cmrp_op_EnumValue, &v, &arena)
                              : api_call(key, LIB_HANDLE_KEY, &cmrp_op_EnumKey, &k, &arena);
    if (error == ERR_MORE_DATA && is_value) {
        v = (struct cmrp_EnumValue){.index = index, .data.capacity = API_MAX_VALUE};
        error = api_call(key, LIB_HANDLE_KEY, &cmrp_op_EnumValue, &v, &arena);
    }
    const struct key_entry e = {is_value ? v.value_name : k.name, is_value, v.type, v.data.data,
                                v.data.size};
    if (error || !e.name)
        return error ? error : ERR_INVALID_DATA;
    object_table_put_entry(&ret->texts, q, &e);
    ret->counts[OBJECT_REGISTRY]++;
    return ERR_SUCCESS;
}

static uint32_t old_put_entries(void *key, bool are_values, const struct object_query *q,
                                struct objects_answer *ret)
{
    uint32_t error = ERR_SUCCESS;
    for (uint32_t i = 0; !error; i++)
        error = old_put_entry(key, are_values, i, q, ret);
    return error == ERR_NO_MORE_ITEMS ? ERR_SUCCESS : error;
}

static uint32_t old_put_key(struct api_object *cluster, const struct object_query *q,
                            struct objects_answer *ret)
{
    void *key = NULL;
    uint32_t error = object_open(cluster, LIB_HANDLE_KEY, q->name, KEY_READ, &key);
    if (error)
        return error;
    error = old_put_entries(key, false, q, ret);
    if (!error)
        error = old_put_entries(key, true, q, ret);
    object_close(key, LIB_HANDLE_KEY);
    return error;
}

uint32_t read_objects_one_by_one(struct api_object *cluster, const struct object_query *q,
                                 const struct selection *selection, struct objects_answer *ret)
{
    uint64_t later;
    bool had_quorum = false, has_quorum = false; /* it may be lost or regained in between */
    uint32_t error = session_read_head(cluster->session, &ret->revision, &had_quorum);
    if (!error)
        error = object_query_is_for_key(q) ? old_put_key(cluster, q, ret)
                                           : old_put_objects(cluster, q, selection, ret);
    if (!error)
        error = session_read_head(cluster->session, &later, &has_quorum);
    ret->has_quorum = had_quorum && has_quorum;
    return !error && buffer_failed(&ret->texts) ? ERR_NOT_ENOUGH_MEMORY : error;
}
