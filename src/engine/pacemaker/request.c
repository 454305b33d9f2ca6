/* SPDX-License-Identifier: MIT */
#include "engine/pacemaker/request.h"

#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "engine/pacemaker/properties.h"
#include "model/shown_state.h"
#include "model/starts.h"

/* Appends a request as one line of JSON, and takes its reference. A request of NULL means out of
 * memory. */
static uint32_t put_line(struct buffer *out, uint64_t number, json_t *request)
{
    json_auto_t *o = request;
    if (!o || json_object_set_new(o, "request", json_integer((json_int_t)number)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    _cleanup_free_ char *text = json_dumps(o, JSON_COMPACT);
    if (!text || buffer_append(out, text, strlen(text)) < 0 || buffer_append(out, "\n", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return ERR_SUCCESS;
}

/* ---- online, offline ---- */

json_t *request_list_ids(const struct pointer_list *resources)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < resources->count; i++)
        if (json_array_append_new(
                ids, json_string(((const struct object *)resources->items[i])->id)) < 0) {
            json_decref(ids);
            return NULL;
        }
    return ids;
}

/* Pacemaker switches `groups` as a whole if it can. If that list is empty, it switches only the
 * resources. */
static uint32_t put_switch(struct buffer *out, uint64_t number, const char *command,
                           const struct pointer_list *resources, const struct pointer_list *groups)
{
    json_t *ids = request_list_ids(resources),
           *wholes = groups->count > 0 ? request_list_ids(groups) : NULL;
    if (!ids || (groups->count > 0 && !wholes)) {
        json_decref(ids);
        json_decref(wholes);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    return put_line(
        out, number,
        json_pack("{s:s, s:o, s:o*}", "command", command, "objects", ids, "groups", wholes));
}

static uint32_t put_start(struct buffer *out, uint64_t number, const struct model *m,
                          const struct model_command *in)
{
    _cleanup_(starts_fini) struct starts starts = {0};
    if (command_list_starts(m, in, &starts) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return put_switch(out, number, "online", &starts.resources, &starts.groups);
}

static bool is_provider_online(const struct resource *, const struct resource *provider,
                               const void *)
{
    return provider->o.state == RESOURCE_ONLINE;
}

/* A paused node that keeps its groups starts nothing more. */
static bool may_start(const struct group *g)
{
    return !g->owner || !g->owner->paused || g->owner->drains_to;
}

/* Providers go online with a resource, and dependents go offline with it. */
static uint32_t encode_switch_resource(const struct model *m, uint64_t number,
                                       const struct model_command *in, struct buffer *line)
{
    const struct resource *r = model_resource(m, in->object_id);
    _cleanup_(list_fini) struct pointer_list stopping = {0};
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (command_find_started_group(m, in)) {
        if (r->o.state != RESOURCE_ONLINE && !may_start(r->group))
            return ERR_SHARING_PAUSED;
        return put_start(line, number, m, in);
    }
    if (list_append(&stopping, (void *)r) < 0 ||
        stops_add_dependents(&stopping, is_provider_online, NULL) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return put_switch(line, number, "offline", &stopping, &(struct pointer_list){0});
}

/* A resource that is offline stays so. One that has failed and should run is started. */
static uint32_t encode_restart_resource(const struct model *m, uint64_t number,
                                        const struct model_command *in, struct buffer *line)
{
    const struct resource *r = model_resource(m, in->object_id);
    if (!r)
        return ERR_RESOURCE_NOT_FOUND;
    if (command_find_started_group(m, in))
        return encode_switch_resource(m, number, in, line);
    if (r->o.state == RESOURCE_OFFLINE && r->o.is_awaited)
        return ERR_IO_PENDING;
    if (r->o.state != RESOURCE_ONLINE)
        return r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED ? ERR_SUCCESS
                                                                               : ERR_IO_PENDING;
    void *items[] = {(void *)r};
    return put_switch(line, number, "restart", &(struct pointer_list){.items = items, .count = 1},
                      &(struct pointer_list){0});
}

uint32_t request_encode_move(const struct group *g, const struct node *n, uint64_t token,
                             uint64_t number, struct buffer *line)
{
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:s, s:o*}", "command", "move", "group", g->o.id, "node",
                              n ? n->o.id : "", "token",
                              token ? json_integer((json_int_t)token) : NULL));
}

static uint32_t destination_of(const struct model *m, const struct model_command *in,
                               const struct node **ret)
{
    if (!in->parent_id || !*in->parent_id)
        return ERR_SUCCESS;
    *ret = model_node(m, in->parent_id);
    if (!*ret)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if ((*ret)->o.state == NODE_PAUSED)
        return ERR_SHARING_PAUSED;
    return (*ret)->o.state == NODE_UP ? ERR_SUCCESS : ERR_HOST_NODE_NOT_AVAILABLE;
}

static uint32_t encode_switch_group(const struct model *m, const struct group *g, uint64_t number,
                                    const struct model_command *in, struct buffer *line)
{
    void *groups[] = {(void *)g};
    if (in->kind == COMMAND_ONLINE_GROUP)
        return put_start(line, number, m, in);
    return put_switch(line, number, "offline", &g->resources,
                      &(struct pointer_list){.items = groups, .count = 1});
}

static uint32_t encode_group_command(const struct model *m, uint64_t number,
                                     const struct model_command *in, struct buffer *line,
                                     struct buffer *next)
{
    const struct group *g = model_group(m, in->object_id);
    const struct node *destination = NULL;
    if (!g)
        return ERR_GROUP_NOT_FOUND;
    uint32_t code = destination_of(m, in, &destination);
    if (code)
        return code;
    const bool is_there = destination && destination == g->owner && !g->is_unplaced;
    /* A pending group may be leaving its owner, which only the adapter knows. */
    if (in->kind == COMMAND_MOVE_GROUP)
        return is_there && g->o.state != GROUP_PENDING
                   ? ERR_SUCCESS
                   : request_encode_move(g, destination, in->revision, number, line);
    if (!destination && in->kind == COMMAND_ONLINE_GROUP && !may_start(g))
        return ERR_SHARING_PAUSED;
    if (!destination || is_there)
        return encode_switch_group(m, g, number, in, line);
    code = next ? request_encode_move(g, destination, in->revision, number, line)
                : ERR_INVALID_PARAMETER;
    return code ? code : encode_switch_group(m, g, number, in, next);
}

/* ---- configuration ---- */

static uint32_t encode_destroy_group(const struct model *m, uint64_t number,
                                     const struct model_command *in, struct buffer *line)
{
    const struct group *g = model_group(m, in->object_id);
    json_t *ids = g ? request_list_ids(&g->resources) : NULL;
    if (!ids)
        return g ? ERR_NOT_ENOUGH_MEMORY : ERR_GROUP_NOT_FOUND;
    return put_line(
        line, number,
        json_pack("{s:s, s:s, s:o}", "command", "destroy", "group", g->o.id, "objects", ids));
}

static uint32_t encode_create_group(const struct model *m, uint64_t number,
                                    const struct model_command *in, struct buffer *line)
{
    const struct node *asked = in->actor.node ? model_node(m, in->actor.node) : NULL;
    char type[16];
    snprintf(type, sizeof(type), "%" PRIu32, (uint32_t)in->number);
    json_t *common = in->number ? json_pack("{s:s}", "GroupType", type) : NULL;
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:s, s:s*, s:o*}", "command", "create-group", "id",
                              in->new_id, "name", in->name, "node", asked ? asked->o.id : NULL,
                              "common", common));
}

static uint32_t encode_create_resource(const struct model *m, uint64_t number,
                                       const struct model_command *in, struct buffer *line)
{
    const struct group *g = model_group(m, in->parent_id);
    json_t *o = json_pack("{s:s, s:s, s:s, s:s}", "command", "create-resource", "id", in->new_id,
                          "name", in->name, "group", g->o.id);
    uint32_t code = o ? properties_of_new(m, in, o) : ERR_NOT_ENOUGH_MEMORY;
    if (!code)
        return put_line(line, number, o);
    json_decref(o);
    return code;
}

static uint32_t encode_set_properties(const struct model *m, uint64_t number,
                                      const struct model_command *in, struct buffer *line)
{
    const struct object *o = in->object_type == OBJECT_GROUP
                                 ? (const struct object *)model_group(m, in->object_id)
                                 : (const struct object *)model_resource(m, in->object_id);
    enum property_scope scope =
        in->kind == COMMAND_SET_COMMON_PROPERTIES ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    json_t *request = json_pack("{s:s, s:s}", "command", "set", "object", o->id);
    uint32_t code = request ? properties_to_set(m, o, scope, in->data, in->size, request)
                            : ERR_NOT_ENOUGH_MEMORY;
    if (!code && json_object_size(request) > 2)
        return put_line(line, number, request);
    json_decref(request);
    return code;
}

/* A new group comes to the node of the resources that it gets, if one of them may run. */
static uint32_t encode_change_group(const struct model *m, uint64_t number,
                                    const struct model_command *in, struct buffer *line)
{
    const struct resource *r = model_resource(m, in->object_id);
    const struct node *host = NULL;
    _cleanup_(list_fini) struct pointer_list tree = {0};
    if (model_group(m, in->parent_id)->is_unplaced && dependency_closure(r, BOTH, &tree) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (size_t i = 0; i < tree.count; i++)
        if (object_shown_state(tree.items[i]) != RESOURCE_OFFLINE)
            host = r->group->owner;
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:s, s:s*}", "command", "change-group", "object",
                              in->object_id, "group", in->parent_id, "node",
                              host ? host->o.id : NULL));
}

/* Returns whether a resource comes after the provider in a <group>, whose order then gives the
 * dependency. Accepts NULL. */
static bool follows_in_chain(const struct resource *r, const struct resource *provider)
{
    if (!r || !provider || r == provider)
        return false;
    const struct property *kind = property_find(&r->group->o.private_, "Pacemaker.kind");
    if (!kind || kind->format != PROPERTY_SZ || strcmp(kind->data, "group") != 0)
        return false;
    _cleanup_(list_fini) struct pointer_list earlier = {0};
    return dependency_closure(r, PROVIDERS, &earlier) == 0 && list_contains(&earlier, provider);
}

static bool asks_for_given_dependencies(const struct model *m, const struct model_command *in)
{
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    if (in->kind == COMMAND_ADD_DEPENDENCY)
        return follows_in_chain(model_resource(m, in->object_id), model_resource(m, in->parent_id));
    if (in->kind != COMMAND_SET_DEPENDENCIES || expression_parse(m, in->data, in->size, &d))
        return false;
    for (size_t i = 0; i < d.providers.count; i++)
        if (!follows_in_chain(model_resource(m, in->object_id), d.providers.items[i]))
            return false;
    return d.providers.count > 0 && d.alternatives.count == 0;
}

/* The field "on" has ids, and lists of ids that are alternatives. `omitted` may be NULL. */
static uint32_t put_dependencies(uint64_t number, const struct resource *r,
                                 const struct dependencies *d, const struct resource *omitted,
                                 struct buffer *line)
{
    json_auto_t *all = json_array(), *choice = json_array();
    bool failed = !all || !choice;
    for (size_t i = 0; i < d->providers.count && !failed; i++) {
        const struct resource *provider = d->providers.items[i];
        if (provider != omitted)
            failed = json_array_append_new(choice, json_string(provider->o.id)) < 0;
        if (i + 1 < d->providers.count &&
            list_contains(&d->alternatives, d->providers.items[i + 1]))
            continue;
        failed |= (json_array_size(choice) > 1 ? json_array_append_new(all, json_copy(choice))
                                               : json_array_extend(all, choice)) < 0;
        json_array_clear(choice);
    }
    return put_line(line, number,
                    failed ? NULL
                           : json_pack("{s:s, s:s, s:O}", "command", "depend-only", "object",
                                       r->o.id, "on", all));
}

static uint32_t encode_set_dependencies(const struct model *m, uint64_t number,
                                        const struct model_command *in, struct buffer *line)
{
    _cleanup_(dependencies_fini) struct dependencies d = {0};
    const uint32_t code = expression_parse(m, in->data, in->size, &d);
    return code ? code : put_dependencies(number, model_resource(m, in->object_id), &d, NULL, line);
}

/* The data has one property, which lists the ids of nodes. */
static uint32_t encode_preferred_owners(const struct model *m, uint64_t number,
                                        const struct model_command *in, struct buffer *line)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    json_t *nodes = json_array();
    if (!nodes || property_list_decode(in->data, in->size, &t) < 0 || t.count != 1) {
        json_decref(nodes);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    const char *texts = t.items[0].data;
    for (size_t at = 0; at < t.items[0].size; at += strlen(texts + at) + 1) {
        const struct node *n = model_node(m, texts + at);
        if (n)
            json_array_append_new(nodes, json_string(n->o.id));
    }
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:o}", "command", "prefer", "object",
                              model_group(m, in->object_id)->o.id, "nodes", nodes));
}

static uint32_t encode_pause_node(const struct model *m, uint64_t number,
                                  const struct model_command *in, struct buffer *line)
{
    const struct node *to = NULL;
    uint32_t code = destination_of(m, in, &to);
    if (code)
        return code;
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:b, s:s*}", "command", "pause", "node",
                              model_node(m, in->object_id)->o.id, "drain",
                              in->number == NODE_DRAIN_ALL, "to", to ? to->o.id : NULL));
}

static uint32_t encode_evict_node(const struct model *m, uint64_t number,
                                  const struct model_command *in, struct buffer *line)
{
    const struct node *n = model_node(m, in->object_id);
    if (!n)
        return ERR_CLUSTER_NODE_NOT_FOUND;
    if (map_count(model_objects(m, OBJECT_NODE)) == 1)
        return ERR_CANT_EVICT_ACTIVE_NODE;
    return put_line(line, number, json_pack("{s:s, s:s}", "command", "evict", "node", n->o.id));
}

/* model_check() has verified that the data begins with a BOOL. */
static uint32_t encode_set_maintenance(const struct model *m, uint64_t number,
                                       const struct model_command *in, struct buffer *line)
{
    struct reader info = reader_over(in->data, in->size);
    return put_line(line, number,
                    json_pack("{s:s, s:s, s:b}", "command", "set", "object",
                              model_resource(m, in->object_id)->o.id, "maintenance",
                              reader_u32(&info) != 0));
}

/* Appends a request with an object's id and one more field. */
static uint32_t put_pair(struct buffer *line, uint64_t number, const char *command,
                         const char *object, const char *field, const char *other)
{
    return put_line(
        line, number,
        json_pack("{s:s, s:s, s:s}", "command", command, "object", object, field, other));
}

/* Alternatives share a constraint, which is written anew without the provider. */
static uint32_t encode_remove_dependency(const struct model *m, uint64_t number,
                                         const struct model_command *in, struct buffer *line)
{
    const struct resource *r = model_resource(m, in->object_id);
    const struct resource *provider = model_resource(m, in->parent_id);
    bool has_alternative = list_contains(&r->alternatives, provider);
    for (size_t i = 0; i < r->providers.count; i++)
        has_alternative |=
            r->providers.items[i] == provider && dependency_alternatives(r, i) > i + 1;
    const struct dependencies d = {r->providers, r->alternatives};
    return has_alternative ? put_dependencies(number, r, &d, provider, line)
                           : put_pair(line, number, "undepend", in->object_id, "on", in->parent_id);
}

static uint32_t put_one(struct buffer *line, uint64_t number, const char *command,
                        const char *field, const char *id)
{
    return put_line(line, number, json_pack("{s:s, s:s}", "command", command, field, id));
}

/* ---- the order in which groups start ---- */

static int list_groups(const struct model *m, const struct start_order *order,
                       struct pointer_list *ret)
{
    int r = 0;
    for (size_t i = 0; i < order->groups.count && r == 0; i++)
        r = list_append(ret, order->groups.items[i]);
    for (size_t i = 0; i < order->sets.count && r == 0; i++) {
        const struct property *members = group_set_members(order->sets.items[i]);
        for (const char *id = NULL; r == 0 && (id = id_list_next(members, id));) {
            void *each = (void *)model_group(m, id);
            r = each ? list_append_once(ret, each) : 0;
        }
    }
    return r;
}

/* Returns a malloc'ed key that is the same for groups with the same predecessors, such as the
 * members of a set. */
static char *start_order_key(const struct start_order *order)
{
    struct buffer b = {0};
    for (size_t i = 0; i < order->groups.count; i++)
        buffer_printf(&b, "%s ", ((const struct object *)order->groups.items[i])->id);
    for (size_t i = 0; i < order->sets.count; i++)
        buffer_printf(&b, "%s ", ((const struct group_set *)order->sets.items[i])->id);
    if (buffer_append(&b, "", 1) < 0)
        buffer_fini(&b);
    return (char *)b.data;
}

/* Adds g to `orders`, which maps such a key to the groups that start first and those that start
 * after them. */
static int put_order(const struct model *m, const struct group *g, json_t *orders)
{
    _cleanup_(start_order_fini) struct start_order order = {0};
    _cleanup_(list_fini) struct pointer_list first = {0};
    int r = start_order_of(m, g, &order);
    if (r < 0 || order.groups.count + order.sets.count == 0)
        return r;
    _cleanup_free_ char *name = start_order_key(&order);
    json_t *present = name ? json_object_get(orders, name) : NULL;
    if (present)
        return json_array_append_new(json_object_get(present, "then"), json_string(g->o.id));
    if (!name || list_groups(m, &order, &first) < 0)
        return -ENOMEM;
    return json_object_set_new(
        orders, name,
        json_pack("{s:o, s:[s]}", "first", request_list_ids(&first), "then", g->o.id));
}

uint32_t request_start_order(const struct model *m, uint64_t number, struct buffer *line)
{
    json_auto_t *orders = json_object();
    json_t *list = json_array(), *each;
    const char *name;
    const struct map *groups = model_objects(m, OBJECT_GROUP);
    int r = orders && list ? 0 : -ENOMEM;
    for (struct map_entry *e = map_first(groups); e && r == 0; e = map_next(groups, e))
        r = put_order(m, e->value, orders);
    json_object_foreach (orders, name, each)
        r = r < 0 ? r : json_array_append(list, each);
    if (r < 0) {
        json_decref(list);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    return put_line(line, number,
                    json_pack("{s:s, s:o}", "command", "start-order", "orders", list));
}

/* ---- groups that have failed over as often as they may ---- */

/* Returns the id of the node from which failures must not move the group, or "" if they may. A
 * group that came to a node where it cannot run, because its own was lost, must move on. When a
 * program starts or moves the group, the hold ends only after its failures are cleaned up: they
 * would move it. */
static const char *node_to_hold(const struct model *m, const struct group *g,
                                const json_t *reported, const char *held)
{
    const bool is_limited = object_dword(&g->o, "FailoverThreshold") != UINT32_MAX &&
                            model_failovers(m, g, model_time(m)).left == 0;
    const char *owner = g->owner ? g->owner->o.id : "";
    const bool may_run = !json_object_get(json_object_get(reported, "failed"), owner);
    const bool is_held = strcmp(held, owner) == 0;
    if (!is_limited)
        return is_held && !may_run && g->failover_count == 0 ? owner : "";
    return may_run || is_held ? owner : "";
}

uint32_t request_hold(const struct model *m, uint64_t number, const json_t *report,
                      struct buffer *lines)
{
    const json_t *each;
    size_t i;
    uint32_t code = ERR_SUCCESS;
    json_array_foreach (json_object_get(report, "groups"), i, each) {
        const char *id = json_string_value(json_object_get(each, "id"));
        const struct group *g = id ? model_group(m, id) : NULL;
        const char *held = json_string_value(json_object_get(each, "held"));
        const char *now = g ? node_to_hold(m, g, each, held ? held : "") : "";
        if (!code && g && strcmp(now, held ? held : "") != 0)
            code =
                put_line(lines, number,
                         json_pack("{s:s, s:s, s:s}", "command", "hold", "group", id, "node", now));
    }
    return code;
}

uint32_t request_encode(struct model *m, uint64_t number, const struct model_command *in,
                        struct buffer *line, struct buffer *next)
{
    if (asks_for_given_dependencies(m, in))
        return ERR_SUCCESS;
    uint32_t code = model_check(m, in);
    if (code && code != ERR_INVALID_FUNCTION) /* the model leaves this to the engine */
        return code;
    switch (in->kind) {
    case COMMAND_CREATE_GROUP:
        return encode_create_group(m, number, in, line);
    case COMMAND_CREATE_RESOURCE:
        return encode_create_resource(m, number, in, line);
    case COMMAND_DELETE_GROUP:
        return put_one(line, number, "delete", "object", model_group(m, in->object_id)->o.id);
    case COMMAND_DELETE_RESOURCE:
        return put_one(line, number, "delete", "object", model_resource(m, in->object_id)->o.id);
    case COMMAND_RENAME_GROUP:
    case COMMAND_RENAME_RESOURCE:
        return put_pair(line, number, "rename", in->object_id, "name", in->name);
    case COMMAND_ONLINE_RESOURCE:
    case COMMAND_OFFLINE_RESOURCE:
        return encode_switch_resource(m, number, in, line);
    case COMMAND_ONLINE_GROUP:
    case COMMAND_OFFLINE_GROUP:
    case COMMAND_MOVE_GROUP:
        return encode_group_command(m, number, in, line, next);
    case COMMAND_FAIL_RESOURCE: {
        const struct resource *r = model_resource(m, in->object_id);
        if (!r)
            return ERR_RESOURCE_NOT_FOUND;
        if (r->o.state == RESOURCE_OFFLINE || r->o.state == RESOURCE_FAILED)
            return ERR_INVALID_STATE;
        return put_one(line, number, "fail", "object", r->o.id);
    }
    case COMMAND_RESTART_RESOURCE:
        return encode_restart_resource(m, number, in, line);
    case COMMAND_CLEAN_UP_RESOURCE:
        return put_one(line, number, "cleanup", "object", in->object_id);
    case COMMAND_SET_MAINTENANCE_MODE:
        return put_line(line, number,
                        json_pack("{s:s, s:b}", "command", "maintenance", "on",
                                  in->number != MAINTENANCE_MODE_OFF));
    case COMMAND_ADD_POSSIBLE_OWNER: /* model_check() has checked it */
        return put_pair(line, number, "allow", in->object_id, "node", in->parent_id);
    case COMMAND_REMOVE_POSSIBLE_OWNER:
        return put_pair(line, number, "exclude", in->object_id, "node", in->parent_id);
    case COMMAND_DESTROY_GROUP:
        return encode_destroy_group(m, number, in, line);
    case COMMAND_CANCEL_MOVE:
        return put_one(line, number, "cancel", "group", in->object_id);
    case COMMAND_ADD_DEPENDENCY:
        return put_pair(line, number, "depend", in->object_id, "on", in->parent_id);
    case COMMAND_SET_DEPENDENCIES:
        return encode_set_dependencies(m, number, in, line);
    case COMMAND_REMOVE_DEPENDENCY:
        return encode_remove_dependency(m, number, in, line);
    case COMMAND_CHANGE_RESOURCE_GROUP:
        return encode_change_group(m, number, in, line);
    case COMMAND_SET_COMMON_PROPERTIES:
    case COMMAND_SET_PRIVATE_PROPERTIES:
        return encode_set_properties(m, number, in, line);
    case COMMAND_SET_LIST:
        return encode_preferred_owners(m, number, in, line);
    case COMMAND_SET_MAINTENANCE:
        return code ? code : encode_set_maintenance(m, number, in, line);
    case COMMAND_PAUSE_NODE:
        return encode_pause_node(m, number, in, line);
    case COMMAND_RESUME_NODE:
        return put_one(line, number, "resume", "node", model_node(m, in->object_id)->o.id);
    case COMMAND_EVICT_NODE:
        return encode_evict_node(m, number, in, line);
    default: /* Pacemaker has no equivalent */
        return ERR_CALL_NOT_IMPLEMENTED;
    }
}

uint32_t request_encode_preview(struct model *m, const struct model_command *in,
                                struct buffer *line, struct buffer *next)
{
    if (in->kind != COMMAND_DELETE_RESOURCE)
        return request_encode(m, 0, in, line, next);
    const uint32_t code = encode_switch_resource(m, 0, in, line);
    return code ? code : put_one(next, 0, "delete", "object", in->object_id);
}
