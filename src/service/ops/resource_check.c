/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "agent/completeness.h"
#include "engine/fixed_parameter.h"
#include "model/creation.h"
#include "service/explain.h"
#include "service/node/node_work.h"

/* Tells a client whether an object would be accepted and complete, before it creates it. */

/* A flaw that only the agent can confirm is dropped unless `may_run_agent`. */
static uint32_t find_flaw_of_new_resource(const struct node_question *q, bool may_run_agent,
                                          struct buffer *answer)
{
    _cleanup_(completeness_fini) struct completeness c = {0};
    _cleanup_free_ char *definition = strndup(q->input, q->input_size);
    const struct agent_options agents = {
        .ocf_path = q->options->ocf_path, .node_name = q->options->node_name, .cluster_name = ""};
    const struct agent_question question = {.definition = definition,
                                            .resource_id = "clusport-check",
                                            .resource_name = "",
                                            .properties = &q->properties};
    const enum completeness_rules rules =
        q->options->use_pacemaker ? COMPLETE_FOR_PACEMAKER : COMPLETE_FOR_EMBEDDED;
    if (!definition || completeness_examine(&agents, &question, rules, &c) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    if (c.needs_agent && may_run_agent)
        completeness_ask_agent(&agents, &question, &c);
    if (c.flaw && !c.needs_agent)
        buffer_append(answer, c.flaw, strlen(c.flaw));
    return ERR_SUCCESS;
}

uint32_t check_new_resource(const struct node_question *q, struct buffer *answer)
{
    return find_flaw_of_new_resource(q, true, answer);
}

struct resource_check {
    struct replication_call call;
    struct request *request;
};

static void on_resource_checked(struct replication_call *call, uint32_t code, const void *flaw,
                                size_t size)
{
    struct request *r = container_of(call, struct resource_check, call)->request;
    if (!code && size > 0) {
        request_explain(r, "the resource %.*s", (int)size, (const char *)flaw);
        code = ERR_INVALID_STATE;
    }
    request_reply(r, code);
}

/* An agent becomes a type only with its first resource. */
static uint32_t copy_type_definition(const struct request *r, const char *name, char **ret)
{
    const struct resource_type *type = model_resource_type(request_model(r), name);
    const struct agent_options agents = {.ocf_path = r->service->options->ocf_path};
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    if (type) {
        *ret = strdup(type->definition);
    } else if (agent_find(&agents, name, &path, &obstacle) == 0) {
        json_auto_t *definition = json_pack("{s:s}", "agent", name);
        *ret = json_dumps(definition, JSON_COMPACT);
    } else {
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    }
    return *ret ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
}

/* No agent runs for a user who may not configure. Such a user learns of a flaw that is certain
 * without the agent, and otherwise that the check is not allowed. */
static uint32_t check_resource_without_agent(struct request *r, struct node_question q)
{
    _cleanup_(buffer_fini) struct buffer flaw = {};
    q.options = r->service->options;
    const uint32_t code = find_flaw_of_new_resource(&q, false, &flaw);
    if (code || flaw.size == 0)
        return code ? code : request_check_access(r, ACCESS_ALL);
    request_explain(r, "the resource %.*s", (int)flaw.size, (const char *)flaw.data);
    return ERR_INVALID_STATE;
}

PRIVATE_OPERATION(CheckResource)
{
    _cleanup_(property_table_fini) struct property_table properties = {0};
    _cleanup_free_ char *definition = NULL;
    const bool may_run_agent = r->client->access >= ACCESS_ALL;
    uint32_t code = copy_type_definition(r, a->type_name, &definition);
    if (code)
        return may_run_agent ? code : request_check_access(r, ACCESS_ALL);
    if (a->private_.data && a->private_.size > 0) {
        const int error = property_list_decode(a->private_.data, a->private_.size, &properties);
        if (error < 0)
            return error == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_DATA;
    }
    const struct node_question q = {.code = CHECK_NEW_RESOURCE,
                                    .properties = properties,
                                    .input = definition,
                                    .input_size = strlen(definition)};
    if (!may_run_agent)
        return check_resource_without_agent(r, q);
    const struct node *own = model_node(request_model(r), r->service->options->node_name);
    if (!own)
        return ERR_CLUSTER_NODE_NOT_READY;
    struct resource_check *c = request_alloc(r, sizeof(*c));
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    *c = (struct resource_check){.call.answered = on_resource_checked, .request = r};
    code = node_ask(r, own, &q, &c->call);
    return code ? code : REQUEST_PENDING;
}

/* ---- names and values ---- */

static uint32_t check_list_of_draft(struct request *r, const struct object *draft,
                                    enum command_kind kind, const struct rpc_bytes *list)
{
    const struct model *m = request_model(r);
    const enum property_scope scope =
        kind == COMMAND_SET_COMMON_PROPERTIES ? PROPERTIES_COMMON : PROPERTIES_PRIVATE;
    const struct model_command set = {.kind = kind, .data = list->data, .size = list->size};
    _cleanup_free_ char *reason = NULL;
    if (!set.data || set.size == 0)
        return ERR_SUCCESS;
    uint32_t code = model_validate_properties(m, draft, scope, set.data, set.size);
    if (code)
        reason = explain_refused_list(m, draft, &set, code);
    else
        code = model_check_documented(m, draft, scope, set.data, set.size, &reason);
    if (!code && scope == PROPERTIES_PRIVATE)
        code = fixed_parameter_check(m, draft, set.data, set.size, &reason);
    if (code && reason)
        request_explain(r, "%s", reason);
    return code;
}

/* An agent becomes a type with its first resource, and then demands nothing of the values. The
 * answer tells nothing of existing values and runs no agent, so read-only users get it too. */
PRIVATE_OPERATION(CheckCreation)
{
    const struct model *m = request_model(r);
    struct resource_type future = {
        .o = {.type = OBJECT_RESOURCE_TYPE, .name = (char *)a->type_name}};
    const struct resource_type *type = model_resource_type(m, a->type_name);
    struct group group = {.o = {.type = OBJECT_GROUP, .id = "", .name = (char *)a->name}};
    const struct resource resource = {.o = {.type = OBJECT_RESOURCE,
                                            .id = "",
                                            .name = (char *)a->name,
                                            .state = RESOURCE_OFFLINE},
                                      .group = &group,
                                      .resource_type =
                                          type ? (struct resource_type *)type : &future,
                                      .verified = true};
    const struct object *draft = *a->type_name ? &resource.o : &group.o;
    if (!model_cluster(m))
        return ERR_CLUSTER_NODE_NOT_READY;
    uint32_t code = creation_check_name(m, draft->type, a->name);
    _cleanup_free_ char *reason =
        code ? explain_limit(&(struct model_command){.kind = COMMAND_CREATE_GROUP}, code) : NULL;
    if (reason)
        request_explain(r, "%s", reason);
    if (!code)
        code = check_list_of_draft(r, draft, COMMAND_SET_COMMON_PROPERTIES, &a->common);
    return code ? code
                : check_list_of_draft(r, draft, COMMAND_SET_PRIVATE_PROPERTIES, &a->private_);
}
