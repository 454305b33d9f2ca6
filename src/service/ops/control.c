/* SPDX-License-Identifier: MIT */
#include "service/ops/control.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/text.h"
#include "engine/fixed_parameter.h"
#include "model/creation.h"
#include "model/disk.h"
#include "service/node/disk.h"
#include "service/ops/codes.h"

#define BIT(object) (1u << (object))
#define ON_ALL 0xfeu
#define ON_NAMED (ON_ALL & ~BIT(ON_TYPE) & ~BIT(ON_CLUSTER))

#define NETWORK_NAME "Network Name" /* name of a resource type */

/* ---- shared with the other files of control codes ---- */

uint32_t control_return(const struct request *r, const void *data, size_t size,
                        struct rpc_bytes *output, uint32_t *required)
{
    *required = (uint32_t)size;
    return size > output->capacity ? ERR_MORE_DATA : request_set_bytes(r, data, size, output);
}

const struct resource_type *control_type(const struct control *c)
{
    if (c->object->type == OBJECT_RESOURCE)
        return container_of(c->object, struct resource, o)->resource_type;
    if (c->object->type == OBJECT_RESOURCE_TYPE)
        return container_of(c->object, struct resource_type, o);
    return NULL;
}

static uint32_t control_class(const struct control *c)
{
    return c->object->type == OBJECT_RESOURCE
               ? resource_class(container_of(c->object, struct resource, o))
               : control_type(c)->class_;
}

bool control_is_storage(const struct control *c)
{
    return control_class(c) == RESOURCE_CLASS_STORAGE;
}

/* ---- queries about an object ---- */

static uint32_t control_append_text(struct control *c, const char *text)
{
    return utf16_append(&c->out, text, true) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t control_append_u32(struct control *c, uint32_t value)
{
    return buffer_append_u32(&c->out, value) < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t get_name(struct control *c)
{
    return control_append_text(c, c->object->name);
}

static uint32_t get_id(struct control *c)
{
    return control_append_text(c, c->object->id);
}

static uint32_t get_resource_type(struct control *c)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    return control_append_text(c, resource_shown_type(c->model, r)->o.name);
}

static uint32_t get_characteristics(struct control *c)
{
    const struct resource_type *type = control_type(c);
    return control_append_u32(c, type ? type->characteristics : 0);
}

uint32_t control_flags(const struct object *o)
{
    const bool is_core = o->type == OBJECT_GROUP && container_of(o, struct group, o)->is_core;
    return is_core ? FLAG_CORE : 0;
}

static uint32_t get_flags(struct control *c)
{
    return control_append_u32(c, control_flags(c->object));
}

static uint32_t get_class_info(struct control *c)
{
    const uint32_t subclass = c->object->type == OBJECT_RESOURCE
                                  ? resource_subclass(container_of(c->object, struct resource, o))
                                  : control_type(c)->subclass;
    uint32_t code = control_append_u32(c, control_class(c));
    return code ? code : control_append_u32(c, subclass);
}

/* Answers with a RESOURCE_FAILURE_INFO_BUFFER: the restarts that are left, and the rest of their
 * period. */
static uint32_t get_failure_info(struct control *c)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    uint32_t threshold = object_dword(&r->o, "RestartThreshold");
    uint32_t period_ms = object_dword(&r->o, "RestartPeriod");
    /* The engine uses the same clock. */
    uint64_t passed_ms = (uint64_t)clock_now_ms(CLOCK_BOOTTIME) - r->restart_period_ms;
    bool is_running = r->restart_count > 0 && passed_ms < period_ms;
    uint32_t code = control_append_u32(c, 1);
    code = code ? code
                : control_append_u32(c, threshold -
                                            (is_running ? MIN(r->restart_count, threshold) : 0));
    return code ? code
                : control_append_u32(c, is_running ? period_ms - (uint32_t)passed_ms : period_ms);
}

/* Answers with a GROUP_FAILURE_INFO_BUFFER: the failovers that are left, and the hours until their
 * count starts over. */
static uint32_t get_group_failure_info(struct control *c)
{
    const struct group *g = container_of(c->object, struct group, o);
    const int64_t hour_ns = 3600000000000;
    const struct failovers f = model_failovers(c->model, g, clock_now_ns(CLOCK_REALTIME));
    uint32_t code = control_append_u32(c, 1);
    code = code ? code : control_append_u32(c, f.left);
    return code ? code : control_append_u32(c, (uint32_t)((f.period_ns + hour_ns - 1) / hour_ns));
}

static uint32_t get_state_change_time(struct control *c)
{
    return buffer_append_u64(&c->out, filetime_of_ns(c->object->state_ns)) < 0
               ? ERR_NOT_ENOUGH_MEMORY
               : ERR_SUCCESS;
}

/* Answers with an empty value list, which is only an end mark. */
static uint32_t get_required_dependencies(struct control *c)
{
    return control_append_u32(c, 0);
}

static uint32_t get_node(struct control *c)
{
    const struct node *n = container_of(c->object, struct netinterface, o)->node;
    return control_append_text(c, n ? n->o.name : "");
}

static uint32_t get_network(struct control *c)
{
    return control_append_text(c, container_of(c->object, struct netinterface, o)->network->o.name);
}

/* Answers with the name by which programs reach a "Network Name". */
static uint32_t get_network_name(struct control *c)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    if (!text_equal(control_type(c)->o.name, NETWORK_NAME))
        return ERR_INVALID_FUNCTION;
    if (model_properties(c->model, c->object, PROPERTIES_PRIVATE, &table) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const struct property *name = property_find(&table, "Name");
    return control_append_text(c, name && name->format == PROPERTY_SZ ? name->data : "");
}

/* Answers with a CLUS_MAINTENANCE_MODE_INFO. */
static uint32_t get_maintenance_mode(struct control *c)
{
    if (c->object->state != RESOURCE_ONLINE)
        return ERR_INVALID_STATE;
    return control_append_u32(c, container_of(c->object, struct resource, o)->in_maintenance);
}

/* Answers with a CLUS_STORAGE_GET_AVAILABLE_DRIVELETTERS in which no letter is free. */
static uint32_t get_drive_letters(struct control *c)
{
    return control_is_storage(c) ? control_append_u32(c, 0) : ERR_INVALID_FUNCTION;
}

/* Answers with an empty MULTI_SZ: a node has no registry of its own that could have checkpoints. */
static uint32_t get_checkpoints(struct control *c)
{
    return control_append_text(c, "");
}

/* docs/internals/API-COVERAGE.md gives the reason for each of these codes. */
static uint32_t not_implemented(struct control *)
{
    return ERR_CALL_NOT_IMPLEMENTED;
}

static uint32_t read_input_text(const struct control *c, char **ret)
{
    if (!c->input->data)
        return ERR_RPC_X_BAD_STUB_DATA;
    int r = utf16_to_utf8(c->input->data, c->input->size / 2, ret);
    return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : r < 0 ? ERR_INVALID_PARAMETER : ERR_SUCCESS;
}

/* Answers with a CLUSTER_QUORUM_VALUE: whether a majority of the nodes is up without the node that
 * the input names. Resources have no vote. Samba's tests send no input and expect an answer; it is
 * then about the cluster as it is. */
static uint32_t check_voter(struct control *c, bool is_evicted)
{
    _cleanup_free_ char *id = NULL;
    uint32_t code = c->input->data ? read_input_text(c, &id) : ERR_SUCCESS, up = 0, all = 0;
    if (code)
        return code;
    const struct object *voter = id ? find_object(c->request, OBJECT_NODE, id) : NULL;
    if (id && !voter && !find_object(c->request, OBJECT_RESOURCE, id))
        return ERR_INVALID_PARAMETER;
    const struct map *nodes = model_objects(c->model, OBJECT_NODE);
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct object *n = e->value;
        all += n != voter || !is_evicted;
        up += n != voter && (n->state == NODE_UP || n->state == NODE_PAUSED);
    }
    return control_append_u32(c, 2 * up <= all);
}

static uint32_t check_voter_down(struct control *c)
{
    return check_voter(c, false);
}

static uint32_t check_voter_evict(struct control *c)
{
    return check_voter(c, true);
}

/* Answers with the id of the resource on whose disk a path is: the one with the longest "Directory"
 * that contains it. */
static uint32_t find_resource_of_path(struct control *c)
{
    _cleanup_free_ char *path = NULL;
    const struct object *found = NULL;
    size_t longest = 0;
    const struct map *resources = model_objects(c->model, OBJECT_RESOURCE);
    uint32_t code = control_is_storage(c) ? read_input_text(c, &path) : ERR_INVALID_FUNCTION;
    if (code)
        return code;
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const struct resource *r = e->value;
        const struct property *directory = property_find(&r->o.private_, "Directory");
        if (resource_shown_type(c->model, r) != control_type(c) || !directory ||
            directory->format != PROPERTY_SZ || directory->size <= longest ||
            !path_within(path, directory->data))
            continue;
        found = &r->o;
        longest = directory->size;
    }
    return found ? control_append_text(c, found->id) : ERR_RESOURCE_NOT_FOUND;
}

/* Checks that the input is a valid DNS label. */
static uint32_t validate_network_name(struct control *c)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-";
    _cleanup_free_ char *name = NULL;
    uint32_t code = text_equal(control_type(c)->o.name, NETWORK_NAME) ? read_input_text(c, &name)
                                                                      : ERR_INVALID_FUNCTION;
    if (code)
        return code;
    const size_t length = strlen(name);
    return length == 0 || length > 63 || name[0] == '-' || name[length - 1] == '-' ||
                   name[strspn(name, allowed)] != '\0'
               ? ERR_INVALID_NAME
               : ERR_SUCCESS;
}

/* Answers a question about a path: this cluster has no shared volumes. */
static uint32_t not_on_shared_volume(struct control *c)
{
    return c->input->data ? ERR_CLUSTER_NOT_SHARED_VOLUME : ERR_RPC_X_BAD_STUB_DATA;
}

/* Answers with the last revision and the leader's name. The leader decides the order of changes,
 * for which Windows has a lock. */
static uint32_t get_lock_owner(struct control *c)
{
    const struct service *s = c->request->service;
    const struct node *n = model_node(c->model, s->options->node_name);
    char leader[16];
    if (pipeline_no_leader_reason(s->pipeline))
        return ERR_CLUSTER_NODE_NOT_READY;
    snprintf(leader, sizeof(leader), "%u", pipeline_leader(s->pipeline));
    if (model_node(c->model, leader))
        n = model_node(c->model, leader);
    uint32_t code = control_append_u32(c, (uint32_t)model_revision(c->model));
    return code ? code : control_append_text(c, n ? n->o.name : "");
}

/* Answers with the last revision and an empty set of nodes. A change never waits for a certain
 * node, because any majority is enough. */
static uint32_t get_stuck_nodes(struct control *c)
{
    uint32_t code = control_append_u32(c, (uint32_t)model_revision(c->model));
    return code || buffer_append_u64(&c->out, 0) == 0 ? code : ERR_NOT_ENOUGH_MEMORY;
}

/* Answers with the groups or sets after which a group starts. */
static uint32_t get_providers(struct control *c)
{
    const struct group *g = container_of(c->object, struct group, o);
    return put_order_names(c->model, group_starts_after(g),
                           CODE_FUNCTION(c->code) == CONTROL_GROUP_GET_PROVIDER_GROUPSETS, &c->out);
}

/* ---- properties ---- */

typedef int (*table_encoder)(const struct property_table *t, struct buffer *out);

static uint32_t append_properties(struct control *c, enum property_scope scope,
                                  table_encoder encode)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    int r = model_properties(c->model, c->object, scope, &table);
    if (!may_see_secrets(c->request))
        model_blank_secrets(c->object, &table);
    if (r == 0)
        r = encode(&table, &c->out);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* Appends the names or formats of the properties, including the read-only ones. */
static uint32_t append_all_properties(struct control *c, enum property_scope scope,
                                      enum property_scope read_only, table_encoder encode)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(property_table_fini) struct property_table more = {0};
    int r = model_properties(c->model, c->object, scope, &table);
    if (r == 0)
        r = model_properties(c->model, c->object, read_only, &more);
    for (size_t i = 0; r == 0 && i < more.count; i++)
        r = property_set(&table, &more.items[i]);
    if (r == 0)
        r = encode(&table, &c->out);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t get_common(struct control *c)
{
    return append_properties(c, PROPERTIES_COMMON, property_list_encode);
}

static uint32_t get_common_read_only(struct control *c)
{
    return append_properties(c, PROPERTIES_COMMON_READ_ONLY, property_list_encode);
}

static uint32_t get_private(struct control *c)
{
    return append_properties(c, PROPERTIES_PRIVATE, property_list_encode);
}

static uint32_t get_private_read_only(struct control *c)
{
    return append_properties(c, PROPERTIES_PRIVATE_READ_ONLY, property_list_encode);
}

static uint32_t enum_common(struct control *c)
{
    return append_all_properties(c, PROPERTIES_COMMON, PROPERTIES_COMMON_READ_ONLY,
                                 property_names_encode);
}

static uint32_t enum_private(struct control *c)
{
    return append_all_properties(c, PROPERTIES_PRIVATE, PROPERTIES_PRIVATE_READ_ONLY,
                                 property_names_encode);
}

static uint32_t common_formats(struct control *c)
{
    return append_all_properties(c, PROPERTIES_COMMON, PROPERTIES_COMMON_READ_ONLY,
                                 property_formats_encode);
}

static uint32_t private_formats(struct control *c)
{
    return append_all_properties(c, PROPERTIES_PRIVATE, PROPERTIES_PRIVATE_READ_ONLY,
                                 property_formats_encode);
}

/* Answers with the formats of the common properties of this type's resources. */
static uint32_t resource_common_formats(struct control *c)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    int r = model_resource_formats(&table);
    if (r == 0)
        r = property_formats_encode(&table, &c->out);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t resource_private_formats(struct control *c)
{
    return property_formats_encode(&control_type(c)->schema, &c->out) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                          : ERR_SUCCESS;
}

/* A cluster may have no group that could answer. */
static uint32_t group_common_formats(struct control *c)
{
    _cleanup_(property_table_fini) struct property_table table = {};
    const struct group draft = {.o.type = OBJECT_GROUP};
    int r = model_properties(c->model, &draft.o, PROPERTIES_COMMON, &table);
    if (r == 0)
        r = property_formats_encode(&table, &c->out);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

/* Refuses a value that can never work, and logs one that is only doubtful. */
static uint32_t check_documented(struct control *c, enum property_scope scope)
{
    _cleanup_free_ char *reason = NULL;
    uint32_t code =
        model_check_documented(c->model, c->object, scope, c->input->data, c->input->size, &reason);
    if (!code && scope == PROPERTIES_PRIVATE)
        code = fixed_parameter_check(c->model, c->object, c->input->data, c->input->size, &reason);
    if (reason && code)
        request_explain(c->request, "%s", reason);
    else if (reason &&
             !model_validate_properties(c->model, c->object, scope, c->input->data, c->input->size))
        log_warning("unusual_value name=%s reason=%s", log_quote(c->object->name),
                    log_quote(reason));
    return code;
}

static uint32_t validate_properties(struct control *c, enum property_scope scope)
{
    if (!c->input->data)
        return ERR_RPC_X_BAD_STUB_DATA;
    uint32_t code =
        model_validate_properties(c->model, c->object, scope, c->input->data, c->input->size);
    /* Readers may validate too, and must not fill the log with warnings. */
    return code || scope == PROPERTIES_COMMON ? code : check_documented(c, scope);
}

static uint32_t validate_common(struct control *c)
{
    return validate_properties(c, PROPERTIES_COMMON);
}

static uint32_t validate_private(struct control *c)
{
    return validate_properties(c, PROPERTIES_PRIVATE);
}

static uint32_t accept_data_loss(struct control *c)
{
    return request_accept_data_loss(c->request);
}

/* ---- the table ---- */

static const struct {
    uint32_t function;
    uint32_t objects;
    uint32_t (*answer)(struct control *c);
    enum command_kind command_kind; /* the command for the model, if `answer` is NULL */
    node_work work;                 /* runs on the node that is asked */
} functions[] = {
    {CONTROL_GET_CHARACTERISTICS, ON_ALL & ~BIT(ON_CLUSTER), get_characteristics},
    {CONTROL_GET_FLAGS, ON_ALL & ~BIT(ON_CLUSTER), get_flags},
    {CONTROL_GET_CLASS_INFO, BIT(ON_RESOURCE) | BIT(ON_TYPE), get_class_info},
    {CONTROL_GET_REQUIRED_DEPENDENCIES, BIT(ON_RESOURCE) | BIT(ON_TYPE), get_required_dependencies},
    {CONTROL_GET_FAILURE_INFO, BIT(ON_RESOURCE), get_failure_info},
    {CONTROL_GET_FAILURE_INFO, BIT(ON_GROUP), get_group_failure_info},
    {CONTROL_GET_NAME, ON_NAMED, get_name},
    {CONTROL_GET_RESOURCE_TYPE, BIT(ON_RESOURCE), get_resource_type},
    {CONTROL_GET_NODE, BIT(ON_NETINTERFACE), get_node},
    {CONTROL_GET_NETWORK, BIT(ON_NETINTERFACE), get_network},
    {CONTROL_GET_ID, ON_NAMED, get_id},
    {CONTROL_GET_FQDN, BIT(ON_CLUSTER), get_name}, /* the cluster has no domain */
    {CONTROL_ENUM_COMMON_PROPERTIES, ON_ALL, enum_common},
    {CONTROL_GET_RO_COMMON_PROPERTIES, ON_ALL, get_common_read_only},
    {CONTROL_GET_COMMON_PROPERTIES, ON_ALL, get_common},
    {CONTROL_SET_COMMON_PROPERTIES, ON_ALL, NULL, COMMAND_SET_COMMON_PROPERTIES},
    {CONTROL_VALIDATE_COMMON_PROPERTIES, ON_ALL, validate_common},
    {CONTROL_GET_COMMON_PROPERTY_FMTS, ON_ALL, common_formats},
    {CONTROL_ENUM_PRIVATE_PROPERTIES, ON_ALL, enum_private},
    {CONTROL_GET_RO_PRIVATE_PROPERTIES, ON_ALL, get_private_read_only},
    {CONTROL_GET_PRIVATE_PROPERTIES, ON_ALL, get_private},
    {CONTROL_SET_PRIVATE_PROPERTIES, ON_ALL, NULL, COMMAND_SET_PRIVATE_PROPERTIES,
     .work = disk_by_signature},
    {CONTROL_VALIDATE_PRIVATE_PROPERTIES, ON_ALL, validate_private},
    {CONTROL_GET_PRIVATE_PROPERTY_FMTS, ON_ALL, private_formats},
    {CONTROL_GET_CLUSTER_SERVICE_ACCOUNT_NAME, BIT(ON_NODE), ask_for_account, .work = account_name},
    {CONTROL_CHECK_VOTER_EVICT, BIT(ON_CLUSTER), check_voter_evict},
    {CONTROL_CHECK_VOTER_DOWN, BIT(ON_CLUSTER), check_voter_down},
    {CONTROL_GET_COMMON_RESOURCE_PROPERTY_FMTS, BIT(ON_TYPE), resource_common_formats},
    {CONTROL_GET_PRIVATE_RESOURCE_PROPERTY_FMTS, BIT(ON_TYPE), resource_private_formats},
    {CONTROL_SHUTDOWN, BIT(ON_CLUSTER), not_implemented},
    {CONTROL_REMOVE_NODE, BIT(ON_CLUSTER), not_implemented},
    {CONTROL_SET_ACCOUNT_ACCESS, BIT(ON_CLUSTER), not_implemented},
    {CONTROL_GET_GUM_LOCK_OWNER, BIT(ON_CLUSTER), get_lock_owner},
    {CONTROL_GET_STUCK_NODES, BIT(ON_NODE), get_stuck_nodes},
    {CONTROL_GET_SHARED_VOLUME_ID, BIT(ON_CLUSTER), not_on_shared_volume},
    {CONTROL_STORAGE_IS_CSV_FILE, BIT(ON_TYPE), not_on_shared_volume},
    {CONTROL_ADD_REGISTRY_CHECKPOINT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_DELETE_REGISTRY_CHECKPOINT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_GET_REGISTRY_CHECKPOINTS, BIT(ON_RESOURCE) | BIT(ON_TYPE), get_checkpoints},
    {CONTROL_ADD_CRYPTO_CHECKPOINT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_ADD_CRYPTO_CHECKPOINT_EX, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_DELETE_CRYPTO_CHECKPOINT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_GET_CRYPTO_CHECKPOINTS, BIT(ON_RESOURCE) | BIT(ON_TYPE), get_checkpoints},
    {CONTROL_ADD_REGISTRY_CHECKPOINT_64BIT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_ADD_REGISTRY_CHECKPOINT_32BIT, BIT(ON_RESOURCE), not_implemented},
    {CONTROL_GET_NETWORK_NAME, BIT(ON_RESOURCE), get_network_name},
    {CONTROL_GET_DNS_NAME, BIT(ON_RESOURCE), get_network_name},
    {CONTROL_VALIDATE_NETNAME, BIT(ON_TYPE), validate_network_name},
    {CONTROL_GROUP_GET_PROVIDER_GROUPS, BIT(ON_GROUP), get_providers},
    {CONTROL_GROUP_GET_PROVIDER_GROUPSETS, BIT(ON_GROUP), get_providers},
    {CONTROL_STORAGE_GET_DISK_INFO, BIT(ON_RESOURCE), ask_disk_info, .work = disk_info},
    {CONTROL_STORAGE_GET_AVAILABLE_DISKS, BIT(ON_TYPE), ask_for_disks, .work = disks_free},
    {CONTROL_STORAGE_IS_PATH_VALID, BIT(ON_RESOURCE), ask_disk_for_path, .work = disk_has_path},
    {CONTROL_QUERY_MAINTENANCE_MODE, BIT(ON_RESOURCE), get_maintenance_mode},
    {CONTROL_SET_MAINTENANCE_MODE, BIT(ON_RESOURCE), NULL, COMMAND_SET_MAINTENANCE},
    {CONTROL_STORAGE_GET_DRIVELETTERS, BIT(ON_TYPE), get_drive_letters},
    {CONTROL_STORAGE_GET_DISK_INFO_EX, BIT(ON_RESOURCE), ask_disk_info, .work = disk_info_ex},
    {CONTROL_STORAGE_GET_DISK_INFO_EX2, BIT(ON_RESOURCE), ask_disk_info, .work = disk_info_ex2},
    {CONTROL_STORAGE_GET_DISK_NUMBER_INFO, BIT(ON_RESOURCE), ask_disk_info, .work = disk_number},
    {CONTROL_STORAGE_GET_AVAILABLE_DISKS_EX, BIT(ON_TYPE), ask_for_disks, .work = disks_free_ex},
    {CONTROL_STORAGE_IS_CLUSTERABLE, BIT(ON_TYPE), ask_for_disks, .work = disk_is_free},
    {CONTROL_STORAGE_GET_DISKID, BIT(ON_RESOURCE), ask_disk_info, .work = disk_id},
    {CONTROL_STORAGE_GET_DISKID, BIT(ON_TYPE), ask_for_path, .work = path_disk_id},
    {CONTROL_STORAGE_GET_MOUNTPOINTS, BIT(ON_RESOURCE), ask_disk_for_partition,
     .work = disk_mount_points},
    {CONTROL_STORAGE_GET_RESOURCEID, BIT(ON_TYPE), find_resource_of_path},
    {CONTROL_GET_STATE_CHANGE_TIME, BIT(ON_RESOURCE) | BIT(ON_GROUP), get_state_change_time},
    {CONTROL_GROUP_GET_LAST_MOVE_TIME, BIT(ON_GROUP), ask_for_move_time, .work = move_time},
    {OWN_CONTROL_GET_GROUP_PROPERTY_FMTS, BIT(ON_CLUSTER), group_common_formats},
    {OWN_CONTROL_GET_TIMEOUTS, BIT(ON_RESOURCE), control_get_timeouts},
    {OWN_CONTROL_ACCEPT_DATA_LOSS,
     BIT(ON_RESOURCE) | BIT(ON_GROUP) | BIT(ON_NODE) | BIT(ON_CLUSTER), accept_data_loss},
    {CONTROL_VALIDATE_PATH, BIT(ON_TYPE), ask_for_path, .work = path_is_program},
    {CONTROL_VALIDATE_DIRECTORY, BIT(ON_TYPE), ask_for_path, .work = path_is_directory},
};

/* Returns whether a code is for this kind of object. Some of the SDK's codes have the kind of
 * another object. */
static bool is_code_for_object(enum control_object on, uint32_t code)
{
    switch (CODE_FUNCTION(code)) {
    case CONTROL_GROUP_GET_PROVIDER_GROUPS:
    case CONTROL_GROUP_GET_PROVIDER_GROUPSETS:
        return on == ON_GROUP && (CODE_OBJECT(code) == on || CODE_OBJECT(code) == ON_GROUP_SET);
    case CONTROL_STORAGE_IS_CSV_FILE:
        return on == ON_TYPE && (CODE_OBJECT(code) == on || CODE_OBJECT(code) == ON_RESOURCE);
    default:
        return CODE_OBJECT(code) == on;
    }
}

static int find_control_function(enum control_object on, uint32_t code)
{
    if (!is_code_for_object(on, code))
        return -ENOENT;
    for (size_t i = 0; i < ARRAY_SIZE(functions); i++)
        if (functions[i].function == CODE_FUNCTION(code) && (functions[i].objects & BIT(on)))
            return (int)i;
    return -ENOENT;
}

/* Returns whether an agent defines the code. Microsoft's pages mark such codes with bit 21, but the
 * macro CLUSCTL_USER_CODE sets bit 23 and no access. */
static bool is_for_agent(enum control_object on, uint32_t code)
{
    return CODE_OBJECT(code) == on && (on == ON_RESOURCE || on == ON_TYPE) &&
           (code & 1u << 21 || (code & (1u << 23 | 3u)) == 1u << 23);
}

node_work control_work(uint32_t code)
{
    int f =
        CODE_OBJECT(code) <= ON_CLUSTER ? find_control_function(CODE_OBJECT(code), code) : -ENOENT;
    return f >= 0 ? functions[f].work : is_for_agent(CODE_OBJECT(code), code) ? ask_agent : NULL;
}

static uint32_t fill_control_command(struct control *c, enum command_kind kind,
                                     struct model_command *command)
{
    if (!c->input->data)
        return ERR_RPC_X_BAD_STUB_DATA;
    command->kind = kind;
    command->object_type = c->object->type;
    command->object_id = c->object->id;
    command->data = c->input->data;
    command->size = c->input->size;
    return kind == COMMAND_SET_COMMON_PROPERTIES    ? check_documented(c, PROPERTIES_COMMON)
           : kind == COMMAND_SET_PRIVATE_PROPERTIES ? check_documented(c, PROPERTIES_PRIVATE)
                                                    : ERR_SUCCESS;
}

static uint32_t serve_control(struct control *c, enum control_object on,
                              struct model_command *command)
{
    int f = find_control_function(on, c->code);
    if (f < 0)
        return is_for_agent(on, c->code) ? pass_to_agent(c) : ERR_INVALID_FUNCTION;
    if (!functions[f].answer) {
        uint32_t code = fill_control_command(c, functions[f].command_kind, command);
        return !code && command->kind == COMMAND_SET_PRIVATE_PROPERTIES && on == ON_RESOURCE
                   ? set_disk_by_signature(c, command)
                   : code;
    }
    uint32_t result = functions[f].answer(c);
    if (!result)
        result = control_return(c->request, c->out.data, c->out.size, c->output, c->required);
    buffer_fini(&c->out);
    return result;
}

uint32_t control_set_properties(struct request *r, const struct object *o, bool is_common,
                                const struct rpc_bytes *list, struct model_command *command)
{
    const enum control_object on = o->type == OBJECT_CLUSTER ? ON_CLUSTER
                                   : o->type == OBJECT_GROUP ? ON_GROUP
                                                             : ON_RESOURCE;
    const uint32_t function =
        is_common ? CONTROL_SET_COMMON_PROPERTIES : CONTROL_SET_PRIVATE_PROPERTIES;
    struct control c = {.request = r,
                        .model = request_model(r),
                        .object = o,
                        .code = (uint32_t)on << 24 | function,
                        .input = list};
    return serve_control(&c, on, command);
}

uint32_t control_prepare_creation(struct request *r, const struct model_command *command)
{
    struct creation first;
    /* The leader refuses an unknown group or type, or makes a type of an agent, which demands
     * nothing of its values. */
    struct resource_type future = {.o.type = OBJECT_RESOURCE_TYPE};
    const bool has_type = creation_read(request_model(r), command, &first) == ERR_SUCCESS;
    if (!has_type && creation_read_with_type(request_model(r), command, &future, &first))
        return ERR_SUCCESS;
    struct rpc_bytes list = {.data = (void *)first.common.data,
                             .size = (uint32_t)first.common.size};
    struct control c = {.request = r,
                        .model = request_model(r),
                        .object = &first.draft.o,
                        .code = (uint32_t)ON_RESOURCE << 24 | CONTROL_SET_PRIVATE_PROPERTIES,
                        .input = &list};
    uint32_t code = has_type ? check_documented(&c, PROPERTIES_COMMON) : ERR_SUCCESS;
    list = (struct rpc_bytes){.data = (void *)first.private_.data,
                              .size = (uint32_t)first.private_.size};
    if (!code)
        code = check_documented(&c, PROPERTIES_PRIVATE);
    return code || !has_type ? code : set_disk_by_signature(&c, command);
}

/* ---- the operations ---- */

static const uint32_t gone[] = {
    [ON_RESOURCE] = ERR_RESOURCE_NOT_AVAILABLE,
    [ON_TYPE] = ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND,
    [ON_GROUP] = ERR_GROUP_NOT_AVAILABLE,
    [ON_NODE] = ERR_CLUSTER_NODE_NOT_FOUND,
    [ON_NETWORK] = ERR_CLUSTER_NETWORK_NOT_FOUND,
    [ON_NETINTERFACE] = ERR_CLUSTER_NETINTERFACE_NOT_FOUND,
    [ON_CLUSTER] = ERR_INVALID_HANDLE,
};

static const struct object *find_type_object(const struct request *r, const char *name)
{
    const struct resource_type *type = model_resource_type(request_model(r), name);
    return type ? &type->o : NULL;
}

/* The object and the host are expressions over r and a. */
#define CONTROL_AT(op, on, object_expression, host_expression)                                     \
    OPERATION(op)                                                                                  \
    {                                                                                              \
        struct control c = CONTROL_OF(r, a);                                                       \
        c.object = (object_expression);                                                            \
        c.host = (host_expression);                                                                \
        return c.object ? serve_control(&c, (on), command) : gone[on];                             \
    }
#define CONTROL(op, on, object_expression) CONTROL_AT(op, on, object_expression, NULL)

CONTROL(ClusterControl, ON_CLUSTER, object_of_handle(r, &a->cluster))
CONTROL(NodeClusterControl, ON_CLUSTER, object_of_handle(r, &a->cluster))
CONTROL(ResourceControl, ON_RESOURCE, object_of_handle(r, &a->resource))
CONTROL_AT(NodeResourceControl, ON_RESOURCE, object_of_handle(r, &a->resource),
           node_of(r, &a->host_node))
CONTROL(ResourceTypeControl, ON_TYPE, find_type_object(r, a->type_name))
CONTROL_AT(NodeResourceTypeControl, ON_TYPE, find_type_object(r, a->type_name),
           node_of(r, &a->host_node))
CONTROL(GroupControl, ON_GROUP, object_of_handle(r, &a->group))
CONTROL(NodeGroupControl, ON_GROUP, object_of_handle(r, &a->group))
CONTROL(NodeControl, ON_NODE, object_of_handle(r, &a->node))
CONTROL(NodeNodeControl, ON_NODE, object_of_handle(r, &a->node))
CONTROL(NetworkControl, ON_NETWORK, object_of_handle(r, &a->network))
CONTROL(NodeNetworkControl, ON_NETWORK, object_of_handle(r, &a->network))
CONTROL(NetInterfaceControl, ON_NETINTERFACE, object_of_handle(r, &a->netinterface))
CONTROL(NodeNetInterfaceControl, ON_NETINTERFACE, object_of_handle(r, &a->netinterface))
