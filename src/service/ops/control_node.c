/* SPDX-License-Identifier: MIT */
#include "service/ops/control.h"

#include <pwd.h>
#include <stdio.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "agent/agent.h"
#include "base/clock.h"
#include "base/text.h"
#include "service/node/disk.h"

struct control_call {
    struct replication_call call;
    struct request *request;
    struct rpc_bytes *output;
    uint32_t *required;
};

static void on_control_answered(struct replication_call *call, uint32_t code, const void *answer,
                                size_t size)
{
    const struct control_call *c = container_of(call, struct control_call, call);
    if (!code)
        code = control_return(c->request, answer, size, c->output, c->required);
    request_reply(c->request, code);
}

uint32_t ask_node(const struct control *c, const struct node *n,
                  const struct property_table *properties)
{
    struct control_call *call = request_alloc(c->request, sizeof(*call));
    if (!call)
        return ERR_NOT_ENOUGH_MEMORY;
    *call = (struct control_call){.call.answered = on_control_answered,
                                  .request = c->request,
                                  .output = c->output,
                                  .required = c->required};
    const struct node_question q = {.code = c->code,
                                    .properties = *properties,
                                    .input = c->input->data,
                                    .input_size = c->input->size};
    uint32_t code = node_ask(c->request, n, &q, &call->call);
    return code ? code : REQUEST_PENDING;
}

/* Asks the node that has a disk. A disk is a resource with a device and a directory, as
 * "Physical Disk" and ocf:heartbeat:Filesystem. */
uint32_t ask_disk(struct control *c)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    const struct node *n = c->host ? c->host : resource_node(r);
    _cleanup_(property_table_fini) struct property_table table = {0};
    if (model_properties(c->model, c->object, PROPERTIES_PRIVATE, &table) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!property_find(&table, "Device") || !property_find(&table, "Directory"))
        return ERR_INVALID_FUNCTION;
    return r->o.state == RESOURCE_ONLINE && n ? ask_node(c, n, &table) : ERR_RESOURCE_NOT_ONLINE;
}

uint32_t ask_disk_for_partition(struct control *c)
{
    if (!c->input->data || c->input->size < sizeof(uint32_t))
        return ERR_INVALID_PARAMETER;
    c->own_input = (struct rpc_bytes){.data = c->input->data, .size = sizeof(uint32_t)};
    c->input = &c->own_input;
    return ask_disk(c);
}

/* Needs full access, because the answer reveals which files exist. */
uint32_t ask_disk_for_path(struct control *c)
{
    if (!may_see_secrets(c->request))
        return ERR_ACCESS_DENIED;
    return c->input->data ? ask_disk(c) : ERR_RPC_X_BAD_STUB_DATA;
}

static uint32_t ask_host(struct control *c, const struct property_table *properties)
{
    const char *own = c->request->service->options->node_name;
    const struct node *n = c->host ? c->host : model_node(c->model, own);
    if (!may_see_secrets(c->request))
        return ERR_ACCESS_DENIED;
    return n ? ask_node(c, n, properties) : ERR_HOST_NODE_NOT_AVAILABLE;
}

/* Asks the host about a path, for a type whose resources have paths. */
uint32_t ask_for_path(struct control *c)
{
    const char *type = control_type(c)->o.name;
    if (!control_is_storage(c) && !text_equal(type, "Generic Application") &&
        !text_equal(type, "Generic Script"))
        return ERR_INVALID_FUNCTION;
    return c->input->data ? ask_host(c, &(struct property_table){0}) : ERR_RPC_X_BAD_STUB_DATA;
}

/* Asks a node which user its service runs as. */
uint32_t ask_for_account(struct control *c)
{
    c->input = &c->own_input;
    return ask_node(c, container_of(c->object, struct node, o), &(struct property_table){0});
}

uint32_t account_name(const struct node_question *, struct buffer *answer)
{
    char texts[4096], number[16];
    struct passwd entry, *user = NULL;
    snprintf(number, sizeof(number), "%u", geteuid());
    getpwuid_r(geteuid(), &entry, texts, sizeof(texts), &user);
    return utf16_append(answer, user ? user->pw_name : number, true) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                         : ERR_SUCCESS;
}

/* Asks the group's owner for a CLUSCTL_GROUP_GET_LAST_MOVE_TIME_OUTPUT. Only that node knows its
 * uptime at the move. */
uint32_t ask_for_move_time(struct control *c)
{
    const struct group *g = container_of(c->object, struct group, o);
    const char *own = c->request->service->options->node_name;
    const struct node *n = g->owner ? g->owner : model_node(c->model, own);
    _cleanup_(buffer_fini) struct buffer in = {0};
    buffer_append_u64(&in, (uint64_t)g->moved_ns);
    buffer_append_u32(&in, g->last_owner);
    if (buffer_failed(&in))
        return ERR_NOT_ENOUGH_MEMORY;
    c->own_input = (struct rpc_bytes){.data = in.data, .size = (uint32_t)in.size};
    c->input = &c->own_input;
    return n ? ask_node(c, n, &(struct property_table){0}) : ERR_HOST_NODE_NOT_AVAILABLE;
}

uint32_t move_time(const struct node_question *q, struct buffer *answer)
{
    struct reader r = reader_over(q->input, q->input_size);
    const int64_t moved_ns = (int64_t)reader_u64(&r);
    const uint32_t owner = reader_u32(&r);
    const time_t seconds = (time_t)(moved_ns / 1000000000);
    struct tm t = {.tm_year = -1900, .tm_mon = -1};
    if (r.failed)
        return ERR_INVALID_DATA;
    const int64_t up_ms = moved_ns / NS_PER_MS - clock_boot_time_ns() / NS_PER_MS;
    if (moved_ns > 0)
        gmtime_r(&seconds, &t);
    const int parts[] = {
        t.tm_year + 1900, t.tm_mon + 1, t.tm_wday, t.tm_mday,
        t.tm_hour,        t.tm_min,     t.tm_sec,  (int)(moved_ns / 1000000 % 1000)};
    buffer_append_u64(answer, (uint64_t)MAX(up_ms, 0));
    for (size_t i = 0; i < ARRAY_SIZE(parts); i++)
        buffer_append_u16(answer, (uint16_t)parts[i]);
    buffer_append_u32(answer, owner);
    buffer_append_u32(answer, 0); /* padding at the structure's end */
    return ERR_SUCCESS;
}

/* ---- codes that agents define ---- */

/* Sends the code to the node of the agent. The question's input is the type's definition, the
 * resource's id and name, and the program's input. */
uint32_t pass_to_agent(struct control *c)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer in = {0};
    const bool is_resource = c->object->type == OBJECT_RESOURCE;
    const char *texts[] = {control_type(c)->definition, is_resource ? c->object->id : "",
                           is_resource ? c->object->name : ""};
    if (is_resource && !c->host) {
        const struct resource *r = container_of(c->object, struct resource, o);
        c->host = r->node ? r->node : r->group->owner;
    }
    int r = is_resource ? model_properties(c->model, c->object, PROPERTIES_PRIVATE, &table) : 0;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        buffer_append(&in, texts[i], strlen(texts[i]) + 1);
    if (c->input->data)
        buffer_append(&in, c->input->data, c->input->size);
    if (r < 0 || buffer_failed(&in))
        return ERR_NOT_ENOUGH_MEMORY;
    c->own_input = (struct rpc_bytes){.data = in.data, .size = (uint32_t)in.size};
    c->input = &c->own_input;
    return ask_host(c, &table);
}

static uint32_t error_of_agent(int exit_code)
{
    switch (exit_code) {
    case AGENT_OK:
        return ERR_SUCCESS;
    case AGENT_ARGUMENTS:
        return ERR_INVALID_PARAMETER;
    case AGENT_UNIMPLEMENTED:
        return ERR_INVALID_FUNCTION;
    case AGENT_PERMISSION:
        return ERR_ACCESS_DENIED;
    case AGENT_TIMED_OUT:
        return ERR_TIMEOUT;
    default:
        return exit_code < 0 ? error_from_errno(exit_code) : ERR_GEN_FAILURE;
    }
}

uint32_t ask_agent(const struct node_question *q, struct buffer *answer)
{
    const char *texts[3], *at = q->input, *end = at + q->input_size;
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++) {
        const char *nul = at < end ? memchr(at, 0, (size_t)(end - at)) : NULL;
        if (!nul)
            return ERR_INVALID_DATA;
        texts[i] = at;
        at = nul + 1;
    }
    const struct options *o = q->options;
    const struct agent_options options = {.ocf_path = o->ocf_path,
                                          .state_dir = o->use_pacemaker ? NULL : o->state_dir,
                                          .node_name = o->node_name,
                                          .cluster_name = o->cluster_name};
    const struct agent_question question = {.definition = texts[0],
                                            .resource_id = texts[1],
                                            .resource_name = texts[2],
                                            .properties = &q->properties,
                                            .code = q->code,
                                            .input = at,
                                            .input_size = (size_t)(end - at)};
    return error_of_agent(agent_control(&options, &question, answer));
}

/* ---- a disk by its signature ---- */

/* On Windows a program creates a "Physical Disk" by the disk's signature alone ("Creating Physical
 * Disk Resources" in the manual). Here the resource also needs a device and a directory, which the
 * disk's node finds. */
struct signature_call {
    struct replication_call call;
    struct request *request;
    struct model_command command; /* its data still lacks the private properties */
    struct property_table asked;  /* the program's properties; freed with the answer */
};

static uint32_t merge_disk_properties(struct request *r, const struct property_table *asked,
                                      struct property_table *found, struct model_command *command)
{
    _cleanup_(buffer_fini) struct buffer list = {0};
    int e = 0;
    for (size_t i = 0; i < asked->count && e == 0; i++) /* the program's values take precedence */
        e = property_set(found, &asked->items[i]);
    if (e == 0)
        e = buffer_append(&list, command->data, command->size);
    if (e == 0)
        e = property_list_encode(found, &list);
    void *copy = e == 0 ? request_alloc(r, list.size) : NULL;
    if (!copy)
        return ERR_NOT_ENOUGH_MEMORY;
    memcpy(copy, list.data, list.size);
    command->data = copy;
    command->size = list.size;
    return ERR_SUCCESS;
}

static void on_signature_answered(struct replication_call *call, uint32_t code, const void *answer,
                                  size_t size)
{
    struct signature_call *s = container_of(call, struct signature_call, call);
    _cleanup_(property_table_fini) struct property_table found = {0};
    if (!code && property_list_decode(answer, size, &found) < 0)
        code = ERR_INVALID_DATA;
    const struct property *there = property_find(&found, DISKS_THERE);
    if (there && property_find(&found, DISK_IS_AMBIGUOUS)) {
        request_explain(s->request,
                        "the disk has several partitions; set Device to one of them: %s",
                        (const char *)there->data);
        code = ERR_INVALID_PARAMETER;
    } else if (there) {
        request_explain(s->request, "no disk of the node has this signature; there are: %s",
                        *(const char *)there->data ? (const char *)there->data : "none");
        code = ERR_FILE_NOT_FOUND;
    }
    if (!code)
        code = merge_disk_properties(s->request, &s->asked, &found, &s->command);
    property_table_fini(&s->asked);
    request_end(s->request, &s->command, code);
}

static bool has_property_value(const struct property_table *t, const char *name)
{
    const struct property *p = property_find(t, name);
    return p && (p->format == PROPERTY_DWORD ? p->number != 0 : p->size > 1);
}

uint32_t set_disk_by_signature(struct control *c, const struct model_command *command)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    _cleanup_(property_table_fini) struct property_table asked = {0};
    if (!text_equal(r->resource_type->o.name, "Physical Disk"))
        return ERR_SUCCESS;
    const int decoded = property_list_decode(c->input->data, c->input->size, &asked);
    if (decoded == -ENOMEM)
        return ERR_NOT_ENOUGH_MEMORY;
    if (decoded < 0 ||
        !(has_property_value(&asked, "Signature") || has_property_value(&asked, "DiskSignature") ||
          has_property_value(&asked, "DiskIdGuid")) ||
        has_property_value(&asked, "Device") || has_property_value(&r->o.private_, "Device"))
        return ERR_SUCCESS;
    const struct node *n = c->host ? c->host : resource_node(r);
    struct signature_call *call = request_alloc(c->request, sizeof(*call));
    const char *id = rpc_arena_text(rpc_call_arena(c->request->call), r->o.id);
    if (!call || !id)
        return ERR_NOT_ENOUGH_MEMORY;
    if (!n)
        return ERR_HOST_NODE_NOT_AVAILABLE;
    *call = (struct signature_call){.call.answered = on_signature_answered,
                                    .request = c->request,
                                    .command = *command,
                                    .asked = asked};
    call->command.object_id = id;
    call->command.size -= c->input->size;
    const struct node_question q = {.code = c->code, .properties = asked};
    uint32_t code = node_ask(c->request, n, &q, &call->call);
    if (code)
        return code;
    asked = (struct property_table){0}; /* `call` owns the table now */
    return REQUEST_PENDING;
}
