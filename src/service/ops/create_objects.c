/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <jansson.h>

#include "base/log.h"
#include "base/part_warnings.h"
#include "base/text.h"
#include "engine/fixed_parameter.h"
#include "model/reconfiguration.h"
#include "service/explain.h"
#include "service/request.h"
#include "service/setting_warnings.h"

/* The operation that creates many groups and resources with one command. It makes the checks that
 * this node makes of each single request. The leader makes the others: engine/rehearsal.h. */

constexpr uint32_t MAX_NEW_OBJECTS = 500; /* CLUSPORT_MAX_NEW_OBJECTS */

struct new_object {
    char id[GUID_TEXT_SIZE];
    const char *name;
    const char *group, *type, *dependencies; /* NULL for a group; the last one may be NULL */
    struct model_command common, private_;   /* the commands that would set its lists */
    struct rpc_texts owners;                 /* ids of nodes */
};

/* ---- the call's bytes ---- */

static const char *read_new_text(struct reader *in)
{
    const size_t size = reader_u32(in);
    const char *text = size > 0 ? (const char *)reader_bytes(in, size) : NULL;
    if (text && (memchr(text, 0, size) != text + size - 1 || !text_is_utf8(text, size - 1)))
        in->failed = true;
    return in->failed ? NULL : text;
}

static struct model_command read_new_list(struct reader *in, const struct new_object *o,
                                          enum command_kind kind)
{
    const size_t size = reader_u32(in);
    return (struct model_command){.kind = kind,
                                  .object_type = o->group ? OBJECT_RESOURCE : OBJECT_GROUP,
                                  .data = reader_bytes(in, size),
                                  .size = size};
}

static uint32_t read_new_owners(struct request *r, struct reader *in, struct new_object *o)
{
    const uint32_t count = reader_u32(in);
    if (count > reader_left(in) / sizeof(uint32_t))
        return ERR_INVALID_DATA;
    o->owners.items = count > 0 ? request_alloc(r, count * sizeof(char *)) : NULL;
    if (count > 0 && !o->owners.items)
        return ERR_NOT_ENOUGH_MEMORY;
    while (o->owners.count < count) {
        const char *name = read_new_text(in);
        if (!name)
            return ERR_INVALID_DATA;
        const struct node *n = model_node(request_model(r), name);
        if (!n) {
            request_explain(r, "'%s': there is no node '%s'", o->name, name);
            return ERR_CLUSTER_NODE_NOT_FOUND;
        }
        o->owners.items[o->owners.count++] = n->o.id;
    }
    return ERR_SUCCESS;
}

static uint32_t read_new_object(struct request *r, struct reader *in, struct new_object *o)
{
    o->name = read_new_text(in);
    o->group = read_new_text(in);
    o->type = read_new_text(in);
    o->dependencies = read_new_text(in);
    o->common = read_new_list(in, o, COMMAND_SET_COMMON_PROPERTIES);
    o->private_ = read_new_list(in, o, COMMAND_SET_PRIVATE_PROPERTIES);
    if (in->failed || !o->name || (o->group ? !o->type : o->type || o->dependencies))
        return ERR_INVALID_DATA;
    return guid_make(o->id) < 0 ? ERR_GEN_FAILURE : read_new_owners(r, in, o);
}

/* ---- checks ---- */

static uint32_t check_new_list(struct request *r, const struct object *draft,
                               const struct model_command *set, json_t *agents,
                               struct part_warnings *warnings)
{
    const struct model *m = request_model(r);
    const enum property_scope scope =
        set->kind == COMMAND_SET_COMMON_PROPERTIES ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    _cleanup_(buffer_fini) struct buffer own = {};
    _cleanup_free_ char *reason = NULL;
    if (set->size == 0)
        return ERR_SUCCESS;
    uint32_t code = model_validate_properties(m, draft, scope, set->data, set->size);
    if (code)
        reason = explain_refused_list(m, draft, set, code);
    else
        code = model_check_documented(m, draft, scope, set->data, set->size, &reason);
    if (!code && scope == PROPERTIES_PRIVATE)
        code = fixed_parameter_check(m, draft, set->data, set->size, &reason);
    if (code) {
        request_explain(r, "'%s': %s", draft->name, reason ? reason : error_sentence(code));
        return code;
    }
    if (reason)
        log_warning("unusual_value name=%s reason=%s", log_quote(draft->name), log_quote(reason));
    if (warn_of_property_list(r, draft, set, agents, &own) < 0 || buffer_append(&own, "", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (own.size > 1)
        part_warnings_add(warnings, draft->name, (const char *)own.data + strlen("; "));
    return ERR_SUCCESS;
}

/* A request of its own asks a node for the device that has the signature. */
static uint32_t check_disk_has_device(struct request *r, const struct new_object *o)
{
    _cleanup_(property_table_fini) struct property_table values = {};
    if (!o->type || !text_equal(o->type, "Physical Disk") || o->private_.size == 0)
        return ERR_SUCCESS;
    if (property_list_decode(o->private_.data, o->private_.size, &values) < 0)
        return ERR_NOT_ENOUGH_MEMORY; /* the list has been validated */
    const struct property *device = property_find(&values, "Device");
    if (device && device->size > 1)
        return ERR_SUCCESS;
    request_explain(r, "'%s': a disk with properties but no Device must be created alone", o->name);
    return ERR_NOT_SUPPORTED;
}

/* An agent becomes a type with its first resource, and then demands nothing of the values. */
static uint32_t check_object_to_create(struct request *r, const struct new_object *o,
                                       json_t *agents, struct part_warnings *warnings)
{
    const struct resource_type *type =
        o->type ? model_resource_type(request_model(r), o->type) : NULL;
    struct resource_type future = {.o = {.type = OBJECT_RESOURCE_TYPE, .name = (char *)o->type}};
    _cleanup_free_ char *definition = NULL;
    if (o->type && !type) {
        json_auto_t *json = json_pack("{s:s}", "agent", o->type);
        future.definition = definition = json ? json_dumps(json, JSON_COMPACT) : NULL;
        if (!definition)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    struct group group = {.o = {.type = OBJECT_GROUP, .id = "", .name = (char *)o->name}};
    const struct resource resource = {.o = {.type = OBJECT_RESOURCE,
                                            .id = "",
                                            .name = (char *)o->name,
                                            .state = RESOURCE_OFFLINE},
                                      .group = &group,
                                      .resource_type =
                                          type ? (struct resource_type *)type : &future,
                                      .verified = true};
    const struct object *draft = o->group ? &resource.o : &group.o;
    uint32_t code = check_new_list(r, draft, &o->common, agents, warnings);
    if (!code)
        code = check_new_list(r, draft, &o->private_, agents, warnings);
    return code ? code : check_disk_has_device(r, o);
}

/* ---- the command ----
 *
 * Each of these functions appends at most one part for an object, and returns a Win32 code. */

struct creation_parts {
    struct request *request;
    const struct node *node; /* for append_exclusion() */
    struct buffer data;
};

typedef uint32_t part_appender(struct creation_parts *p, const struct new_object *o);

/* Each part has the name of its object, for messages. */
static uint32_t append_creation_part(struct creation_parts *p, const struct new_object *o,
                                     struct model_command part)
{
    const bool creates = part.kind == COMMAND_CREATE_GROUP || part.kind == COMMAND_CREATE_RESOURCE;
    *(creates ? &part.new_id : &part.object_id) = o->id;
    part.name = o->name;
    const int r = creation_append_part(&p->data, &part);
    if (r == -EMSGSIZE || p->data.size > MAX_RECONFIGURATION) {
        request_explain(p->request,
                        "one request sets at most %zu MiB of properties, with strings in UTF-16",
                        MAX_RECONFIGURATION >> 20);
        return ERR_NOT_ENOUGH_QUOTA;
    }
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

static uint32_t append_new_group(struct creation_parts *p, const struct new_object *o)
{
    return o->group
               ? ERR_SUCCESS
               : append_creation_part(p, o, (struct model_command){.kind = COMMAND_CREATE_GROUP});
}

static uint32_t append_common_of_group(struct creation_parts *p, const struct new_object *o)
{
    return o->group || o->common.size == 0 ? ERR_SUCCESS : append_creation_part(p, o, o->common);
}

static uint32_t append_private_of_group(struct creation_parts *p, const struct new_object *o)
{
    return o->group || o->private_.size == 0 ? ERR_SUCCESS
                                             : append_creation_part(p, o, o->private_);
}

static uint32_t append_preferred_owners(struct creation_parts *p, const struct new_object *o)
{
    struct model_command part = {};
    if (o->group || o->owners.count == 0)
        return ERR_SUCCESS;
    const uint32_t code = request_prefer_owners(p->request, &part, o->id, &o->owners);
    return code ? code : append_creation_part(p, o, part);
}

static uint32_t append_new_resource(struct creation_parts *p, const struct new_object *o)
{
    _cleanup_(buffer_fini) struct buffer lists = {};
    if (!o->group)
        return ERR_SUCCESS;
    if (o->common.size > 0 || o->private_.size > 0)
        buffer_append_u32(&lists, (uint32_t)o->common.size);
    buffer_append(&lists, o->common.data, o->common.size);
    buffer_append(&lists, o->private_.data, o->private_.size);
    if (buffer_failed(&lists))
        return ERR_NOT_ENOUGH_MEMORY;
    return append_creation_part(p, o,
                                (struct model_command){.kind = COMMAND_CREATE_RESOURCE,
                                                       .parent_id = o->group,
                                                       .type_name = o->type,
                                                       .data = lists.data,
                                                       .size = lists.size});
}

static uint32_t append_new_dependencies(struct creation_parts *p, const struct new_object *o)
{
    if (!o->dependencies || !*o->dependencies)
        return ERR_SUCCESS;
    return append_creation_part(p, o,
                                (struct model_command){.kind = COMMAND_SET_DEPENDENCIES,
                                                       .data = o->dependencies,
                                                       .size = strlen(o->dependencies)});
}

static uint32_t append_exclusion(struct creation_parts *p, const struct new_object *o)
{
    bool is_owner = !o->group || o->owners.count == 0;
    for (uint32_t i = 0; i < o->owners.count; i++)
        is_owner |= strcmp(o->owners.items[i], p->node->o.id) == 0;
    if (is_owner)
        return ERR_SUCCESS;
    return append_creation_part(
        p, o,
        (struct model_command){.kind = COMMAND_REMOVE_POSSIBLE_OWNER, .parent_id = p->node->o.id});
}

static uint32_t append_round_of_parts(struct creation_parts *p, const struct new_object *all,
                                      size_t count, part_appender *append)
{
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < count && !code; i++)
        code = append(p, &all[i]);
    return code;
}

/* The parts come in rounds, because the adapter reads its whole draft again whenever a part builds
 * on a recent one. */
static uint32_t make_creation_command(struct request *r, const struct new_object *all, size_t count,
                                      struct model_command *ret)
{
    static part_appender *const rounds[] = {append_new_group,        append_common_of_group,
                                            append_private_of_group, append_preferred_owners,
                                            append_new_resource,     append_new_dependencies};
    const struct map *nodes = model_objects(request_model(r), OBJECT_NODE);
    struct creation_parts p = {.request = r};
    struct rpc_bytes copy = {};
    uint32_t code = ERR_SUCCESS;
    for (size_t i = 0; i < ARRAY_SIZE(rounds) && !code; i++)
        code = append_round_of_parts(&p, all, count, rounds[i]);
    for (const struct map_entry *e = map_first(nodes); e && !code; e = map_next(nodes, e)) {
        p.node = e->value;
        code = append_round_of_parts(&p, all, count, append_exclusion);
    }
    if (!code)
        code = request_set_bytes(r, p.data.data, p.data.size, &copy);
    buffer_fini(&p.data);
    *ret = (struct model_command){
        .kind = COMMAND_CREATE_OBJECTS, .data = copy.data, .size = copy.size};
    return code;
}

PRIVATE_OPERATION(CreateObjects)
{
    _cleanup_(part_warnings_fini) struct part_warnings warnings = {};
    struct reader in = reader_over(a->objects.data, a->objects.data ? a->objects.size : 0);
    if (a->count == 0 || a->count > MAX_NEW_OBJECTS)
        return ERR_INVALID_PARAMETER;
    if (!model_cluster(request_model(r)))
        return ERR_CLUSTER_NODE_NOT_READY;
    struct new_object *all = request_alloc(r, a->count * sizeof(*all));
    json_auto_t *agents = json_object();
    uint32_t code = all && agents ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < a->count && !code; i++) {
        code = read_new_object(r, &in, &all[i]);
        if (!code)
            code = check_object_to_create(r, &all[i], agents, &warnings);
    }
    if (code || in.failed || reader_left(&in) > 0)
        return code ? code : ERR_INVALID_DATA;
    _cleanup_free_ char *warning = part_warnings_join(&warnings);
    code = warning ? request_add_warning(r, warning) : ERR_SUCCESS;
    r->finish = request_explain_older_leader;
    return code ? code : make_creation_command(r, all, a->count, command);
}
