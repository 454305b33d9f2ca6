/* SPDX-License-Identifier: MIT */
#include "service/ops/preview.h"

#include <errno.h>

#include "base/clock.h"
#include "base/json_text.h"
#include "base/text.h"
#include "engine/fixed_parameter.h"
#include "engine/preview_warning.h"
#include "model/forecast.h"
#include "service/guard/disk_guard.h"
#include "service/guard/disk_paths.h"
#include "service/setting_warnings.h"

/* The operations that say what a call would do. They give the engine the commands that the call
 * would become. A preview runs Pacemaker's scheduler, and real requests wait for theirs. So a user
 * who may only read gets none. */

struct preview_call {
    struct engine_preview preview;
    struct request *request;
    struct rpc_bytes *answer;
    const char *drained_id; /* id of the node that the call drains, or NULL */
    bool is_unchanged;      /* the objects already have all that the call sets */
};

/* A drain asks for the stop of the groups that are bound to that node on purpose. */
static bool is_stop_of_bound_group(const struct model *m, const json_t *action, const char *node_id)
{
    const char *group = json_string_value(json_object_get(action, "group"));
    const char *from = json_string_value(json_object_get(action, "from"));
    const struct object *node = model_object(m, OBJECT_NODE, node_id);
    if (json_object_get(action, "disk")) /* it would run on without its files */
        return false;
    if (!group || !from || !node || !text_equal(from, node->name))
        return false;
    const struct group *g = model_group(m, group);
    return g && forecast_is_single_node(g);
}

static int excuse_bound_groups(const struct model *m, const char *node_id, struct buffer *preview)
{
    json_auto_t *parsed = NULL;
    json_t *action;
    size_t i;
    const int r = json_text_parse((const char *)preview->data, preview->size, NULL, &parsed);
    if (r < 0)
        return r;
    json_array_foreach (json_object_get(parsed, "actions"), i, action) {
        if (is_stop_of_bound_group(m, action, node_id) &&
            json_object_set_new(action, "unasked", json_false()) < 0)
            return -ENOMEM;
    }
    buffer_clear(preview);
    return json_text_append(parsed, preview);
}

static bool is_command_fulfilled(const struct model *m, const struct model_command *in)
{
    switch (in->kind) {
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return model_has_properties(m, in);
    case COMMAND_SET_DEPENDENCIES:
        return model_has_dependencies(m, in);
    default:
        return false;
    }
}

static int mark_preview_unchanged(struct buffer *preview)
{
    json_auto_t *parsed = NULL;
    const int r = json_text_parse((const char *)preview->data, preview->size, NULL, &parsed);
    if (r < 0)
        return r;
    if (json_object_set_new(parsed, "unchanged", json_true()) < 0)
        return -ENOMEM;
    buffer_clear(preview);
    return json_text_append(parsed, preview);
}

static uint32_t set_preview(const struct preview_call *c, const char *text)
{
    const struct model *m = request_model(c->request);
    _cleanup_(buffer_fini) struct buffer whole = {0};
    if (disk_paths_complete_preview(m, text, &whole) < 0 ||
        preview_add_warning(&whole, c->request->warning) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (c->drained_id && excuse_bound_groups(m, c->drained_id, &whole) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (c->is_unchanged && mark_preview_unchanged(&whole) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_bytes(c->request, whole.data, whole.size, c->answer);
}

static void on_previewed(struct engine_preview *preview, uint32_t code, const char *text)
{
    const struct preview_call *c = container_of(preview, struct preview_call, preview);
    struct request *r = c->request;
    r->client->preview_token = preview->token;
    r->client->preview_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (!code)
        code = set_preview(c, text);
    else if (text && *text)
        request_explain(r, "%s", text);
    request_reply(r, code);
}

static void on_preview_guarded(struct request *r, struct model_command *in, size_t count,
                               void *preview)
{
    pipeline_preview(r->service->pipeline, in, count, preview);
}

uint32_t preview_commands(struct request *r, const struct model_command *in, size_t count,
                          struct rpc_bytes *answer)
{
    uint32_t code = request_check_states(r);
    for (size_t i = 0; !code && i < count; i++)
        code = setting_warnings_prepare(r, &in[i]);
    if (code)
        return code;
    struct preview_call *c = request_alloc(r, sizeof(*c));
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    *c = (struct preview_call){.preview.done = on_previewed, .request = r, .answer = answer};
    if (count == 1 && in->kind == COMMAND_PAUSE_NODE && in->number == NODE_DRAIN_ALL)
        c->drained_id = in->object_id;
    c->is_unchanged = true;
    for (size_t i = 0; i < count && c->is_unchanged; i++)
        c->is_unchanged = is_command_fulfilled(request_model(r), &in[i]);
    code = disk_guard_check(r, in, count, on_preview_guarded, &c->preview);
    if (code)
        return code;
    pipeline_preview(r->service->pipeline, in, count, &c->preview);
    return REQUEST_PENDING;
}

/* ---- requests for a state ---- */

/* The requests have the numbers of CLUSPORT_REQUEST. A group is deleted when it is offline, which
 * stops nothing more. */
static enum command_kind command_of_preview(uint32_t request, enum object_type type)
{
    static const enum command_kind of_group[] = {[1] = COMMAND_ONLINE_GROUP,
                                                 [2] = COMMAND_OFFLINE_GROUP,
                                                 [3] = COMMAND_MOVE_GROUP,
                                                 [5] = COMMAND_OFFLINE_GROUP};
    static const enum command_kind of_resource[] = {[1] = COMMAND_ONLINE_RESOURCE,
                                                    [2] = COMMAND_OFFLINE_RESOURCE,
                                                    [4] = COMMAND_RESTART_RESOURCE,
                                                    [5] = COMMAND_DELETE_RESOURCE};
    if (type == OBJECT_GROUP && request < ARRAY_SIZE(of_group))
        return of_group[request];
    if (type == OBJECT_RESOURCE && request < ARRAY_SIZE(of_resource))
        return of_resource[request];
    return type == OBJECT_NODE && request == 6 ? COMMAND_PAUSE_NODE : COMMAND_NONE;
}

PRIVATE_OPERATION(PreviewRequest)
{
    const struct model_command in = {
        .kind = command_of_preview(a->request, (enum object_type)a->object_type),
        .object_type = (enum object_type)a->object_type,
        .object_id = a->object_id,
        .parent_id = *a->node_id ? a->node_id : NULL,
        .number = a->object_type == OBJECT_NODE ? NODE_DRAIN_ALL : 0};
    const uint32_t code = request_check_access(r, ACCESS_OPERATE);
    if (code)
        return code;
    return in.kind == COMMAND_NONE ? ERR_INVALID_PARAMETER
                                   : preview_commands(r, &in, 1, &a->preview);
}

/* ---- other changes ---- */

struct previewed_change {
    struct request *request;
    const struct private_PreviewChange *asked;
    const struct object *object;
    struct model_command *commands; /* with room for one per node, and two more */
    size_t count;
};

static struct model_command *add_previewed_command(struct previewed_change *c,
                                                   enum command_kind kind)
{
    struct model_command *command = &c->commands[c->count++];
    *command = (struct model_command){
        .kind = kind, .object_type = c->object->type, .object_id = c->object->id};
    return command;
}

static uint32_t expand_plain_change(struct previewed_change *c, enum command_kind kind)
{
    add_previewed_command(c, kind);
    return ERR_SUCCESS;
}

static uint32_t expand_change_with_other(struct previewed_change *c, enum command_kind kind)
{
    if (c->asked->other_ids.count != 1)
        return ERR_INVALID_PARAMETER;
    add_previewed_command(c, kind)->parent_id = c->asked->other_ids.items[0];
    return ERR_SUCCESS;
}

static uint32_t expand_expression(struct previewed_change *c, enum command_kind kind)
{
    struct model_command *command = add_previewed_command(c, kind);
    command->data = c->asked->expression;
    command->size = strlen(c->asked->expression);
    return ERR_SUCCESS;
}

static uint32_t expand_property_list(struct previewed_change *c, enum command_kind kind)
{
    const bool is_common = kind == COMMAND_SET_COMMON_PROPERTIES;
    const struct rpc_bytes *list = is_common ? &c->asked->common : &c->asked->private_;
    _cleanup_free_ char *reason = NULL;
    if (!list->data || list->size == 0)
        return ERR_SUCCESS;
    struct model_command *command = add_previewed_command(c, kind);
    command->data = list->data;
    command->size = list->size;
    uint32_t code = model_check_documented(request_model(c->request), c->object,
                                           is_common ? PROPERTIES_COMMON : PROPERTIES_PRIVATE,
                                           list->data, list->size, &reason);
    if (!code && !is_common)
        code = fixed_parameter_check(request_model(c->request), c->object, list->data, list->size,
                                     &reason);
    if (code && reason)
        request_explain(c->request, "%s", reason);
    return code;
}

static uint32_t expand_preferred_owners(struct previewed_change *c, enum command_kind kind)
{
    return request_prefer_owners(c->request, add_previewed_command(c, kind), c->object->id,
                                 &c->asked->other_ids);
}

static bool is_listed_owner(const struct rpc_texts *ids, const struct node *n)
{
    for (uint32_t i = 0; i < ids->count; i++)
        if (strcmp(ids->items[i], n->o.id) == 0)
            return true;
    return false;
}

static uint32_t expand_possible_owners(struct previewed_change *c, enum command_kind kind)
{
    const struct resource *resource = container_of(c->object, const struct resource, o);
    const struct map *nodes = model_objects(request_model(c->request), OBJECT_NODE);
    const struct rpc_texts *ids = &c->asked->other_ids;
    const bool adds = kind == COMMAND_ADD_POSSIBLE_OWNER;
    for (uint32_t i = 0; i < ids->count; i++)
        if (!map_get(nodes, ids->items[i]))
            return ERR_CLUSTER_NODE_NOT_FOUND;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (is_listed_owner(ids, n) == adds && resource_may_run_on(resource, n) != adds)
            add_previewed_command(c, kind)->parent_id = n->o.id;
    }
    return ERR_SUCCESS;
}

/* These are the numbers of CLUSPORT_CHANGE_KIND. */
enum previewed_kind {
    OF_PROPERTIES = 1,
    OF_OWNERS,
    OF_DEPEND,
    OF_UNDEPEND,
    OF_DEPENDENCIES,
    OF_GROUP,
    OF_MAINTENANCE_ON,
    OF_MAINTENANCE_OFF,
    OF_CLEAN_UP,
    OF_FAIL,
    OF_PAUSE,
    OF_RESUME,
    OF_EVICT,
};

/* The cluster's command has the mode as its number, and a resource's as a BOOL in its data. */
static uint32_t expand_maintenance(struct previewed_change *c, enum command_kind kind)
{
    static const uint8_t modes[2][4] = {{0}, {1}};
    struct model_command *command = add_previewed_command(c, kind);
    const bool is_on = c->asked->kind == OF_MAINTENANCE_ON;
    command->number = is_on ? MAINTENANCE_MODE_ON : MAINTENANCE_MODE_OFF;
    command->data = modes[is_on];
    command->size = sizeof(modes[0]);
    return ERR_SUCCESS;
}

/* A change becomes the commands of all its rows, in this order. */
static const struct {
    enum previewed_kind kind;
    enum object_type type;
    enum command_kind command;
    uint32_t (*expand)(struct previewed_change *c, enum command_kind kind);
} expansions[] = {
    {OF_PROPERTIES, OBJECT_GROUP, COMMAND_SET_COMMON_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_GROUP, COMMAND_SET_PRIVATE_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_RESOURCE, COMMAND_SET_COMMON_PROPERTIES, expand_property_list},
    {OF_PROPERTIES, OBJECT_RESOURCE, COMMAND_SET_PRIVATE_PROPERTIES, expand_property_list},
    {OF_OWNERS, OBJECT_GROUP, COMMAND_SET_LIST, expand_preferred_owners},
    {OF_OWNERS, OBJECT_RESOURCE, COMMAND_ADD_POSSIBLE_OWNER, expand_possible_owners},
    {OF_OWNERS, OBJECT_RESOURCE, COMMAND_REMOVE_POSSIBLE_OWNER, expand_possible_owners},
    {OF_DEPEND, OBJECT_RESOURCE, COMMAND_ADD_DEPENDENCY, expand_change_with_other},
    {OF_UNDEPEND, OBJECT_RESOURCE, COMMAND_REMOVE_DEPENDENCY, expand_change_with_other},
    {OF_DEPENDENCIES, OBJECT_RESOURCE, COMMAND_SET_DEPENDENCIES, expand_expression},
    {OF_GROUP, OBJECT_RESOURCE, COMMAND_CHANGE_RESOURCE_GROUP, expand_change_with_other},
    {OF_MAINTENANCE_ON, OBJECT_CLUSTER, COMMAND_SET_MAINTENANCE_MODE, expand_maintenance},
    {OF_MAINTENANCE_ON, OBJECT_RESOURCE, COMMAND_SET_MAINTENANCE, expand_maintenance},
    {OF_MAINTENANCE_OFF, OBJECT_CLUSTER, COMMAND_SET_MAINTENANCE_MODE, expand_maintenance},
    {OF_MAINTENANCE_OFF, OBJECT_RESOURCE, COMMAND_SET_MAINTENANCE, expand_maintenance},
    {OF_CLEAN_UP, OBJECT_RESOURCE, COMMAND_CLEAN_UP_RESOURCE, expand_plain_change},
    {OF_FAIL, OBJECT_RESOURCE, COMMAND_FAIL_RESOURCE, expand_plain_change},
    {OF_PAUSE, OBJECT_NODE, COMMAND_PAUSE_NODE, expand_plain_change},
    {OF_RESUME, OBJECT_NODE, COMMAND_RESUME_NODE, expand_plain_change},
    {OF_EVICT, OBJECT_NODE, COMMAND_EVICT_NODE, expand_plain_change},
};

static uint32_t expand_change(struct previewed_change *c)
{
    uint32_t code = ERR_INVALID_PARAMETER;
    for (size_t i = 0; i < ARRAY_SIZE(expansions); i++) {
        if (expansions[i].kind != c->asked->kind || expansions[i].type != c->object->type)
            continue;
        code = expansions[i].expand(c, expansions[i].command);
        if (code)
            break;
    }
    return code;
}

static uint32_t error_of_missing_object(uint32_t type)
{
    switch (type) {
    case OBJECT_GROUP:
        return ERR_GROUP_NOT_FOUND;
    case OBJECT_RESOURCE:
        return ERR_RESOURCE_NOT_FOUND;
    case OBJECT_NODE:
        return ERR_CLUSTER_NODE_NOT_FOUND;
    default:
        return ERR_INVALID_PARAMETER;
    }
}

/* An operator gets no preview of properties: it would tell whether a guessed secret is right. */
PRIVATE_OPERATION(PreviewChange)
{
    const bool operates = a->kind == OF_CLEAN_UP || a->kind == OF_PAUSE || a->kind == OF_RESUME;
    uint32_t code = request_check_access(r, operates ? ACCESS_OPERATE : ACCESS_ALL);
    if (code)
        return code;
    const size_t capacity = map_count(model_objects(request_model(r), OBJECT_NODE)) + 2;
    struct previewed_change c = {
        .request = r,
        .asked = a,
        .object = find_object(r, (enum object_type)a->object_type, a->object_id),
        .commands = request_alloc(r, capacity * sizeof(struct model_command))};
    if (!c.object)
        return error_of_missing_object(a->object_type);
    if (!c.commands)
        return ERR_NOT_ENOUGH_MEMORY;
    code = expand_change(&c);
    return code ? code : preview_commands(r, c.commands, c.count, &a->preview);
}
