/* SPDX-License-Identifier: MIT */
#include "service/request.h"

#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "model/reconfiguration.h"
#include "rpc/result.h"
#include "service/guard/disk_paths.h"
#include "service/guard/judge.h"
#include "service/guard/prediction.h"
#include "service/ops/codes.h"
#include "service/setting_warnings.h"

#define PENDING_ACCURACY_USEC 10000u

static void service_client_close(void *data)
{
    struct client *c = data;
    if (c->ports_fd >= 0)
        close(c->ports_fd);
    feed_wake_word_close(c->wake);
    if (*c->holder)
        readers_end(c->service, c->holder);
    free(c->request_reason);
    prediction_release(c->prediction);
    json_decref(c->failing_listeners);
    map_destroy(c->loss_handles);
    free(c);
}

static struct client *client_of_call(struct rpc_call *call)
{
    struct rpc_association *a = rpc_call_association(call);
    struct client *c = rpc_association_data(a);
    if (c)
        return c;
    c = calloc(1, sizeof(*c));
    if (!c)
        return NULL;
    c->service = rpc_call_context(call);
    c->association = a;
    c->access = access_of(&c->service->access, rpc_call_principal(call));
    c->ports_fd = -1;
    rpc_association_set_data(a, c, service_client_close);
    return c;
}

/* ---- the way of a request ---- */

static const size_t field_sizes[] = {
#define T(type, field) [RPC_##type] = sizeof(field),
    RPC_TYPES(T)
#undef T
};

static void close_opened_handles(struct request *r)
{
    for (unsigned i = 0; i < r->op->param_count; i++) {
        const struct rpc_param *p = &r->op->params[i];
        if (p->direction != RPC_OUT || !rpc_type_is_context(p->type))
            continue;
        struct rpc_context *c = (void *)((uint8_t *)r->args + p->offset);
        if (c->object)
            rpc_context_close(rpc_call_association(r->call), c);
    }
}

/* Clears the results of a call, because a reply that reports a failure carries none. */
static void clear_results(struct request *r)
{
    close_opened_handles(r);
    for (unsigned i = 0; i < r->op->param_count; i++) {
        const struct rpc_param *p = &r->op->params[i];
        if (p->direction == RPC_OUT)
            memset((uint8_t *)r->args + p->offset, 0, field_sizes[p->type]);
    }
}

void request_reply(struct request *r, uint32_t result)
{
    const struct rpc_result documented = rpc_documented_result(r->op, result);
    if (documented.reason && !rpc_call_reason(r->call))
        rpc_call_explain(r->call, documented.reason);
    rpc_op_set_status(r->op, r->args, documented.code);
    rpc_reply(r->call);
}

void request_explain(struct request *r, const char *format, ...)
{
    va_list args;
    char text[NDR_REASON_MAX + 1];
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    rpc_call_explain(r->call, text);
}

uint32_t request_add_warning(struct request *r, const char *warning)
{
    _cleanup_free_ char *all =
        r->warning ? text_format("%s; %s", r->warning, warning) : strdup(warning);
    return all ? request_set_text(r, all, &r->warning) : ERR_NOT_ENOUGH_MEMORY;
}

uint32_t request_explain_older_leader(struct request *r, uint32_t result)
{
    const char *reason = rpc_call_reason(r->call);
    if (result != ERR_INVALID_PARAMETER || (reason && *reason))
        return result;
    request_explain(r, "the leading node runs an older release; finish the upgrade first");
    return ERR_CLUSTER_INCOMPATIBLE_VERSIONS;
}

bool request_copy_command(const struct request *r, const struct model_command *in,
                          struct model_command *ret)
{
    *ret = *in;
    ret->object_id = request_text(r, in->object_id);
    ret->parent_id = request_text(r, in->parent_id);
    return (ret->object_id || !in->object_id) && (ret->parent_id || !in->parent_id);
}

static void refuse_call(struct rpc_call *call, void *args, uint32_t code)
{
    rpc_op_set_status(rpc_call_op(call), args, code);
    rpc_reply(call);
}

static void explain_access(struct rpc_call *call, const struct client *c, enum access wanted)
{
    char reason[RPC_REFUSAL_SIZE];
    access_explain(&c->service->access, rpc_call_principal(call), wanted, reason);
    rpc_call_explain(call, reason);
}

static enum access access_needed(const struct rpc_op *op, const void *args)
{
    if (!rpc_op_is_command(op, args))
        return ACCESS_READ;
    return op->access == RPC_OPERATE ? ACCESS_OPERATE : ACCESS_ALL;
}

static bool is_call_allowed(const struct rpc_call *call, const struct client *c, enum access needed)
{
    if (rpc_call_op(call) == &private_op_SpeakFor)
        return access_may_speak_for(&c->service->access, rpc_call_principal(call));
    return c->access >= needed;
}

/* Returns NULL if it has refused the call, for lack of memory or of access. */
static struct request *request_begin(struct rpc_call *call, void *args)
{
    const struct rpc_op *op = rpc_call_op(call);
    struct request *r = rpc_arena_alloc(rpc_call_arena(call), sizeof(*r) + op->args_size);
    struct client *c = client_of_call(call);
    if (!r || !c) {
        refuse_call(call, args, ERR_NOT_ENOUGH_MEMORY);
        return NULL;
    }
    const enum access needed = access_needed(op, args);
    if (!is_call_allowed(call, c, needed)) {
        explain_access(call, c, needed);
        refuse_call(call, args, ERR_ACCESS_DENIED);
        return NULL;
    }
    r->service = c->service;
    r->client = c;
    r->call = call;
    r->op = op;
    r->args = args;
    memcpy(r->asked, args, op->args_size);
    return r;
}

uint32_t request_check_access(const struct request *r, enum access needed)
{
    if (r->client->access >= needed)
        return ERR_SUCCESS;
    explain_access(r->call, r->client, needed);
    return ERR_ACCESS_DENIED;
}

/* The API has no access between reading and all, and its library refuses every command on a handle
 * for reading. So a client that may operate gets GENERIC_ALL too. request_begin() checks each
 * operation. */
uint32_t request_granted(const struct request *r, uint32_t desired, uint32_t *ret)
{
    bool all = r->client->access >= ACCESS_OPERATE;
    if ((desired & GENERIC_ALL_ACCESS) && !all) {
        explain_access(r->call, r->client, ACCESS_ALL);
        return ERR_ACCESS_DENIED;
    }
    *ret = all && desired != GENERIC_READ_ACCESS ? GENERIC_ALL_ACCESS : GENERIC_READ_ACCESS;
    return ERR_SUCCESS;
}

uint32_t request_check_states(struct request *r)
{
    if (feed_has_quorum(pipeline_feed(r->service->pipeline)))
        return ERR_SUCCESS;
    const char *away = pipeline_no_leader_reason(r->service->pipeline);
    request_explain(r, "%s",
                    away ? away : "this node has no quorum, so it knows only the last state");
    return ERR_CLUSTER_NODE_NOT_READY;
}

/* Answers from the durable copy of the model. Commands, and calls that change a port, cannot be
 * repeated and wait on. */
static void repeat_stuck_read(struct request *r)
{
    const struct rpc_param *first = &r->op->params[0];
    struct model_command none = {0};
    if (first->direction == RPC_INOUT && rpc_type_is_context(first->type)) {
        request_reply(r, r->flight.result); /* a closed handle shows nothing */
    } else if (first->type == RPC_CONTEXT_NOTIFY || rpc_op_is_command(r->op, r->args)) {
        pipeline_when_durable(r->service->pipeline, &r->flight.wait);
    } else {
        close_opened_handles(r);
        rpc_call_explain(r->call, NULL);
        memcpy(r->args, r->asked, r->op->args_size);
        request_end(r, &none, r->handle(r, &none));
    }
}

static void on_read_durable(struct pipeline_wait *w, uint32_t error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    if (error == PIPELINE_STUCK) {
        repeat_stuck_read(r);
        return;
    }
    if (error)
        clear_results(r);
    if (error == ERR_CLUSTER_NODE_NOT_READY)
        rpc_call_explain(r->call, pipeline_no_leader_reason(r->service->pipeline));
    if (error == PIPELINE_ELECTING)
        rpc_call_explain(r->call, "the cluster is electing a leader; try again");
    request_reply(r, error ? error : r->flight.result);
}

void request_answer(struct request *r, uint32_t result)
{
    r->flight.result = result;
    r->flight.wait.done = on_read_durable;
    if (pipeline_shows_copy(r->service->pipeline))
        request_reply(r, result);
    else
        pipeline_when_durable(r->service->pipeline, &r->flight.wait);
}

/* Adds the service's warning to that of the engine, if the command has succeeded or begun. */
static void add_warning_to_reply(struct request *r)
{
    const char *first = r->flight.reason;
    const uint32_t result = r->flight.result;
    if (result && result != ERR_RESOURCE_PROPERTIES_STORED && result != ERR_IO_PENDING)
        return;
    disk_paths_warn(r, &r->edited_ids); /* the command is done, so an error costs only that */
    if (!r->warning)
        return;
    _cleanup_free_ char *both = first && *first ? text_format("%s; %s", first, r->warning) : NULL;
    rpc_call_explain(r->call, both ? both : r->warning);
}

/* Replies to a command that is done. Opening a handle or sending the reply can still fail, but must
 * not report ERROR_NOT_ENOUGH_MEMORY: the client would conclude that nothing was done. */
static void on_request_durable(struct pipeline_wait *w, uint32_t error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    r->pending_timer = sd_event_source_disable_unref(r->pending_timer);
    if (!error && request_judge_continue(r))
        return;
    rpc_call_explain(r->call, r->flight.reason);
    if (!error)
        add_warning_to_reply(r);
    free(TAKE_PTR(r->flight.reason));
    rpc_call_changed(r->call);
    if (error) {
        request_reply(r, error);
        return;
    }
    uint32_t result = r->flight.result;
    if (r->finish)
        result = r->finish(r, result);
    if (result == REQUEST_PENDING)
        return;
    if (result == ERR_NOT_ENOUGH_MEMORY && r->flight.result != result)
        result = ERR_RPC_S_CALL_FAILED;
    request_reply(r, result);
}

static void on_beginning_durable(struct pipeline_wait *w, uint32_t error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    if (error == PIPELINE_STUCK) {
        pipeline_when_durable(r->service->pipeline, w);
        return;
    }
    rpc_call_changed(r->call);
    request_reply(r, error ? ERR_RPC_S_CALL_FAILED : ERR_IO_PENDING);
}

/* A command that has not begun may still be refused or lost. So its caller gets no answer now, and
 * times out. */
static int on_pending_due(sd_event_source *, uint64_t, void *context)
{
    struct request *r = context;
    r->pending_timer = sd_event_source_disable_unref(r->pending_timer);
    if (pipeline_withdraw_if_begun(r->service->pipeline, &r->flight)) {
        r->flight.wait.done = on_beginning_durable;
        pipeline_when_durable(r->service->pipeline, &r->flight.wait);
    }
    return 0;
}

static const char *find_edited_id(const struct model_command *in)
{
    if (in->kind == COMMAND_SET_PRIVATE_PROPERTIES && in->object_type == OBJECT_RESOURCE)
        return in->object_id;
    return in->kind == COMMAND_CREATE_RESOURCE ? in->new_id : NULL;
}

/* A lack of memory only costs a warning. */
static void note_edited_resources(struct request *r, const struct model_command *command)
{
    struct rpc_texts *ids = &r->edited_ids;
    const struct model_command *part;
    size_t count = 0;
    COMMAND_PARTS_FOREACH (part, command)
        count += find_edited_id(part) != NULL;
    *ids = (struct rpc_texts){.items = count ? request_alloc(r, count * sizeof(char *)) : NULL};
    COMMAND_PARTS_FOREACH (part, command)
        if (ids->items && (ids->items[ids->count] = request_text(r, find_edited_id(part))))
            ids->count++;
}

void request_submit(struct request *r, struct model_command *command)
{
    const struct principal *client = rpc_call_principal(r->call);
    command->actor.program = client->program;
    command->actor.uid = client->uid;
    command->actor.pid = client->pid;
    command->detail = r->client->request_reason;
    note_edited_resources(r, command);
    r->flight.wait.done = on_request_durable;
    if (r->pending_usec) /* without the timer the caller times out */
        sd_event_add_time(r->service->loop, &r->pending_timer, CLOCK_MONOTONIC, r->pending_usec,
                          PENDING_ACCURACY_USEC, on_pending_due, r);
    const uint32_t code = pipeline_request(r->service->pipeline, command, &r->flight);
    if (!code)
        return;
    r->pending_timer = sd_event_source_disable_unref(r->pending_timer);
    rpc_call_explain(r->call, r->flight.reason);
    free(r->flight.reason);
    request_answer(r, code);
}

void request_end(struct request *r, struct model_command *command, uint32_t code)
{
    if (!code)
        code = setting_warnings_prepare(r, command);
    if (code || command->kind == COMMAND_NONE)
        request_answer(r, code);
    else
        request_judge(r, command, 1, 0, NULL);
}

/* Without the leader's answer, the last known state decides. */
static void on_request_synced(struct pipeline_wait *w, uint32_t error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    struct model_command command = {0};
    if (error && !pipeline_no_leader_reason(r->service->pipeline))
        request_reply(r, ERR_RPC_S_SERVER_UNAVAILABLE);
    else
        request_end(r, &command, r->handle(r, &command));
}

/* Returns whether this node's model alone has answered a call that changes the cluster, as in
 * "the key exists". The private operations leave such answers to the leader, or concern only this
 * node. */
static bool is_answered_by_model(const struct request *r, const struct model_command *command,
                                 uint32_t code)
{
    const bool is_private =
        r->op->opnum < rpc_private.op_count && rpc_private.ops[r->op->opnum] == r->op;
    return (code || command->kind == COMMAND_NONE) && !is_private &&
           rpc_op_is_command(r->op, r->args);
}

void request_serve(struct rpc_call *call, void *args, request_handler *handle)
{
    struct model_command command = {0};
    struct request *r = request_begin(call, args);
    if (!r)
        return;
    r->handle = handle;
    const uint32_t code = handle(r, &command);
    if (code == REQUEST_PENDING) /* a reply may have freed the request */
        return;
    if (!pipeline_may_lag(r->service->pipeline) || !is_answered_by_model(r, &command, code)) {
        request_end(r, &command, code);
        return;
    }
    close_opened_handles(r);
    rpc_call_explain(call, NULL);
    r->finish = NULL;
    r->flight.wait.done = on_request_synced;
    pipeline_sync(r->service->pipeline, &r->flight.wait);
}

/* ---- context handles ---- */

static void payload_close(void *object)
{
    struct handle_payload *p = object;
    struct rpc_association *a = p->client->association;
    /* The ports of a disconnected client end too, so they need no report. */
    if (p->has_registrations && !rpc_association_is_disconnected(a))
        rpc_ports_handle_closed(p->client->service, p->handle_id);
    if (p->client->loss_handles)
        map_remove_number(p->client->loss_handles, p->handle_id);
    rpc_association_give(a, RPC_MEMORY, p->size);
    free(p);
}

static enum object_type type_of_context(unsigned kind)
{
    switch (kind) {
    case RPC_CONTEXT_CLUSTER:
        return OBJECT_CLUSTER;
    case RPC_CONTEXT_NODE:
        return OBJECT_NODE;
    case RPC_CONTEXT_GROUP:
        return OBJECT_GROUP;
    case RPC_CONTEXT_RESOURCE:
        return OBJECT_RESOURCE;
    case RPC_CONTEXT_NETWORK:
        return OBJECT_NETWORK;
    case RPC_CONTEXT_NETINTERFACE:
        return OBJECT_NETWORK_INTERFACE;
    case RPC_CONTEXT_GROUP_SET:
        return OBJECT_NONE; /* sets are no objects of the model */
    default:
        return OBJECT_REGISTRY;
    }
}

uint32_t request_open(struct request *r, unsigned kind, const char *id, struct rpc_context *ret)
{
    struct rpc_association *a = r->client->association;
    size_t size = sizeof(struct handle_payload) + strlen(id) + 1;
    if (!rpc_association_take(a, RPC_MEMORY, size))
        return ERR_NOT_ENOUGH_MEMORY;
    struct handle_payload *p = calloc(1, size);
    if (!p) {
        rpc_association_give(a, RPC_MEMORY, size);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    p->type = type_of_context(kind);
    p->handle_id = ++r->service->last_handle_id;
    p->client = r->client;
    p->size = size;
    memcpy(p->id, id, strlen(id) + 1);
    if (rpc_context_open(a, kind, p, payload_close, ret) < 0) {
        payload_close(p);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    ret->object = p;
    return ERR_SUCCESS;
}

uint32_t request_close(struct request *r, struct rpc_context *c)
{
    rpc_context_close(rpc_call_association(r->call), c);
    return ERR_SUCCESS;
}

uint32_t request_accept_data_loss(struct request *r)
{
    struct handle_payload *p = payload_of((void *)((uint8_t *)r->args + r->op->params[0].offset));
    struct client *c = r->client;
    if (!c->loss_handles)
        c->loss_handles = map_create();
    if (!c->loss_handles || map_put_number(c->loss_handles, p->handle_id, p) == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    return ERR_SUCCESS;
}

static bool is_data_loss_accepted_for(const struct client *c, const char *id)
{
    const struct map *handles = c->loss_handles;
    for (struct map_entry *e = handles ? map_first(handles) : NULL; e; e = map_next(handles, e)) {
        const struct handle_payload *p = e->value;
        if (p->type == OBJECT_CLUSTER || (id && strcmp(p->id, id) == 0))
            return true;
    }
    return false;
}

bool request_accepts_data_loss(const struct request *r, const struct model_command *command)
{
    const struct model_command *part;
    COMMAND_PARTS_FOREACH (part, command)
        if (!is_data_loss_accepted_for(r->client, part->object_id))
            return false;
    return true;
}

static uint32_t open_created(struct request *r, uint32_t result)
{
    return result ? result : request_open(r, r->new_kind, r->new_id, r->new_handle);
}

uint32_t request_create(struct request *r, struct model_command *command,
                        enum command_kind command_kind, unsigned context_kind,
                        struct rpc_context *ret)
{
    if (guid_make(r->new_id) < 0)
        return ERR_GEN_FAILURE;
    r->new_kind = context_kind;
    r->new_handle = ret;
    r->finish = open_created;
    command->kind = command_kind;
    command->new_id = r->new_id;
    return ERR_SUCCESS;
}

const struct model *request_model(const struct request *r)
{
    return pipeline_model(r->service->pipeline);
}

struct handle_payload *payload_of(const struct rpc_context *c)
{
    return c->object;
}

#define OBJECT_OF(function, type, find)                                                            \
    const struct type *function(const struct request *r, const struct rpc_context *c)              \
    {                                                                                              \
        return find(request_model(r), payload_of(c)->id);                                          \
    }
OBJECT_OF(node_of, node, model_node)
OBJECT_OF(group_of, group, model_group)
OBJECT_OF(resource_of, resource, model_resource)
OBJECT_OF(network_of, network, model_network)
OBJECT_OF(netinterface_of, netinterface, model_netinterface)
OBJECT_OF(key_of, registry_key, model_key)

#define AS_OBJECT(pointer)                                                                         \
    ({                                                                                             \
        typeof(pointer) it_ = (pointer);                                                           \
        it_ ? &it_->o : NULL;                                                                      \
    })

const struct object *find_object(const struct request *r, enum object_type type, const char *id)
{
    const struct model *m = request_model(r);
    switch (type) {
    case OBJECT_CLUSTER:
        return AS_OBJECT(model_cluster(m));
    case OBJECT_NODE:
        return AS_OBJECT(model_node(m, id));
    case OBJECT_GROUP:
        return AS_OBJECT(model_group(m, id));
    case OBJECT_RESOURCE:
        return AS_OBJECT(model_resource(m, id));
    case OBJECT_RESOURCE_TYPE:
        return AS_OBJECT(model_resource_type(m, id));
    case OBJECT_NETWORK:
        return AS_OBJECT(model_network(m, id));
    case OBJECT_NETWORK_INTERFACE:
        return AS_OBJECT(model_netinterface(m, id));
    case OBJECT_REGISTRY:
        return AS_OBJECT(model_key(m, id));
    default:
        return NULL;
    }
}

const struct object *object_of_handle(const struct request *r, const struct rpc_context *c)
{
    return find_object(r, payload_of(c)->type, payload_of(c)->id);
}

uint32_t request_set_list(const struct request *r, struct model_command *command,
                          enum object_type type, const char *id, const char *name,
                          const struct buffer *texts)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    struct rpc_bytes copy = {0};
    if (buffer_failed(texts) ||
        property_set_multi(&table, name, (const char *)texts->data, texts->size) < 0 ||
        property_list_encode(&table, &list) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    uint32_t code = request_set_bytes(r, list.data, list.size, &copy);
    command->kind = COMMAND_SET_LIST;
    command->object_type = type;
    command->object_id = id;
    command->data = copy.data;
    command->size = copy.size;
    return code;
}

/* ---- the content of replies ---- */

void *request_alloc(const struct request *r, size_t size)
{
    return rpc_arena_alloc(rpc_call_arena(r->call), size);
}

char *request_text(const struct request *r, const char *text)
{
    return rpc_arena_text(rpc_call_arena(r->call), text);
}

uint32_t request_set_text(const struct request *r, const char *text, char **ret)
{
    char *copy = request_text(r, text ? text : "");
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    *ret = copy;
    return ERR_SUCCESS;
}

uint32_t request_set_bytes(const struct request *r, const void *data, size_t size,
                           struct rpc_bytes *ret)
{
    void *copy = request_alloc(r, MAX(size, (size_t)1));
    if (!copy || size > UINT32_MAX)
        return ERR_NOT_ENOUGH_MEMORY;
    if (size)
        memcpy(copy, data, size);
    ret->data = copy;
    ret->size = (uint32_t)size;
    return ERR_SUCCESS;
}

uint32_t enum_begin(const struct request *r, size_t max, struct rpc_enum_list *list)
{
    struct rpc_enum_entry *entries = request_alloc(r, MAX(max, (size_t)1) * sizeof(*entries));
    if (!entries)
        return ERR_NOT_ENOUGH_MEMORY;
    list->entries = entries;
    list->count = 0;
    return ERR_SUCCESS;
}

uint32_t enum_add(const struct request *r, struct rpc_enum_list *list, uint32_t type,
                  const char *name)
{
    char *copy = request_text(r, name);
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    list->entries[list->count++] = (struct rpc_enum_entry){.type = type, .name = copy};
    return ERR_SUCCESS;
}
