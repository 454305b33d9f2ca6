/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <time.h>

#include "agent/agent.h"
#include "base/clock.h"
#include "base/json_read.h"
#include "base/json_text.h"
#include "base/log.h"
#include "base/macro.h"
#include "base/release.h"
#include "base/rfc3339.h"
#include "base/text.h"
#include "base/type_secrets.h"
#include "engine/pacemaker/mirror.h"
#include "engine/pacemaker/mismatch.h"
#include "port/port_table.h"
#include "service/conditions.h"
#include "service/forgotten_engine.h"
#include "service/node/node_work.h"
#include "service/ops/rpc_port.h"
#include "service/request.h"

#define MAX_FEEDS 16 /* feeds and wake words that one client may leave unread */
/* These limit the bytes of the list of ports. Each user has a share, and users who may change the
 * cluster come first. */
#define MAX_LISTED (2u << 20)
#define MAX_LISTED_OF_ONE (MAX_LISTED / 8)
#define MAX_READ_OF_ONE (4u << 20)
#define MAX_SHARES 32
#define MAX_AGENT_NAME 512 /* in bytes; such a name contains two file names */

/* Counts a descriptor for the client. The kernel holds those that a client does not read, and has a
 * limit for all of them. Those that it has read do not count: a program without a free descriptor
 * loses them, and asks again. */
static bool may_send_feed(const struct request *r)
{
    struct client *c = r->client;
    if (c->sent_feed_count == MAX_FEEDS && !rpc_call_may_have_unread_fds(r->call))
        c->sent_feed_count = 0;
    return c->sent_feed_count < MAX_FEEDS && ++c->sent_feed_count;
}

PRIVATE_OPERATION(OpenFeed)
{
    struct pipeline *p = r->service->pipeline;
    if (!may_send_feed(r))
        return ERR_NOT_ENOUGH_MEMORY;
    a->head_revision = (int64_t)feed_head_revision(pipeline_feed(p));
    rpc_reply_fd(r->call, feed_writer_fd(pipeline_feed_writer(p)));
    return request_set_text(r, "", &a->unused);
}

PRIVATE_OPERATION(OpenWakeWord)
{
    struct feed_writer *w = pipeline_feed_writer(r->service->pipeline);
    if (!rpc_call_principal(r->call)->local) /* no descriptor reaches another machine */
        return ERR_SUCCESS;
    if (!may_send_feed(r))
        return ERR_NOT_ENOUGH_MEMORY;
    int e = r->client->wake
                ? 0
                : feed_wake_word_open(w, rpc_call_principal(r->call)->uid, &r->client->wake);
    if (e < 0)
        return error_from_errno(e);
    rpc_reply_fd(r->call, feed_wake_word_fd(r->client->wake));
    return ERR_SUCCESS;
}

PRIVATE_OPERATION(Identify)
{
    char history[2 * sizeof(uint64_t) + 1];
    snprintf(history, sizeof(history), "%016" PRIx64, pipeline_history(r->service->pipeline));
    /* Replies at once, also while the model is reloaded, because programs need this call to
     * connect. */
    request_reply(r, request_set_text(r, history, &a->history));
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(FindRestore)
{
    a->revision = (int64_t)pipeline_restore_revision(r->service->pipeline);
    request_reply(r, ERR_SUCCESS);
    return REQUEST_PENDING;
}

/* ---- the ports of all programs ---- */

PRIVATE_OPERATION(OpenPortTable)
{
    if (!rpc_call_principal(r->call)->local) /* no descriptor reaches another machine */
        return ERR_SUCCESS;
    if (r->client->ports_fd < 0)
        r->client->ports_fd = port_table_memory();
    if (r->client->ports_fd < 0)
        return error_from_errno(r->client->ports_fd);
    rpc_reply_fd(r->call, r->client->ports_fd);
    return ERR_SUCCESS;
}

/* A user's share of the list. So no user can hide the ports of others, or keep the loop busy with
 * long and empty tables. */
struct listing_share {
    struct principal_id user;
    size_t listed, to_read;
};

struct port_list {
    const struct principal *client;
    bool lists_admins;
    struct listing_share shares[MAX_SHARES],
        *share; /* all further users have the last share together */
    size_t share_count;
    struct buffer out;
};

static struct listing_share *find_listing_share(struct port_list *l, const struct principal *client)
{
    size_t i = 0;
    while (i < l->share_count &&
           memcmp(&l->shares[i].user, &client->user, sizeof(client->user)) != 0)
        i++;
    if (i == l->share_count && l->share_count < MAX_SHARES)
        l->shares[l->share_count++] =
            (struct listing_share){.user = client->user, .to_read = MAX_READ_OF_ONE};
    return &l->shares[MIN(i, (size_t)MAX_SHARES - 1)];
}

static int list_client_port(void *context, const struct port_info *info)
{
    struct port_list *l = context;
    const size_t before = l->out.size;
    if (l->share->listed >= MAX_LISTED_OF_ONE || before >= MAX_LISTED)
        return -ENOSPC;
    struct port_listing line = {
        .pid = l->client->pid, .uid = l->client->uid, .program = l->client->program, .port = *info};
    int r = port_listing_append(&line, &l->out);
    l->share->listed += l->out.size - before;
    return r;
}

/* Lists the ports of a client, unless its table is malformed. */
static void list_client(struct rpc_association *a, const struct principal *client, void *context)
{
    struct port_list *l = context;
    const struct client *c = rpc_association_data(a);
    if (!c || c->ports_fd < 0 || (c->access == ACCESS_ALL) != l->lists_admins)
        return;
    l->client = client;
    l->share = find_listing_share(l, client);
    port_table_read(c->ports_fd, &l->share->to_read, list_client_port, l);
}

PRIVATE_OPERATION(ListPorts)
{
    struct port_list l = {.lists_admins = true};
    rpc_server_each_association(r->service->rpc, list_client, &l);
    l.lists_admins = false;
    rpc_server_each_association(r->service->rpc, list_client, &l);
    rpc_port_list(r->service, &l.out);
    uint32_t code = buffer_failed(&l.out) ? ERR_NOT_ENOUGH_MEMORY
                                          : request_set_bytes(r, l.out.data, l.out.size, &a->ports);
    buffer_fini(&l.out);
    return code;
}

/* ---- the service itself ---- */

PRIVATE_OPERATION(GetRelease)
{
    uint32_t code = request_set_text(r, VERSION, &a->version);
    if (!code)
        code = request_set_text(r, release_commit, &a->commit);
    request_reply(r, code ? code : request_set_text(r, RELEASE_OLDEST, &a->oldest_library));
    return REQUEST_PENDING;
}

/* ---- the nodes' journals ---- */

static void on_client_synced(struct pipeline_wait *w, uint32_t error)
{
    struct request *r = container_of(w, struct request, flight.wait);
    struct private_Sync *a = r->args;
    a->revision = error ? 0 : (int64_t)feed_head_revision(pipeline_feed(r->service->pipeline));
    request_reply(r, error);
}

PRIVATE_OPERATION(Sync)
{
    if (pipeline_storage_state(r->service->pipeline) == STORAGE_FAILS) {
        request_explain(r, "the journal cannot be written; 'clusport status' says what to do");
        return ERR_CLUSTER_NODE_NOT_READY;
    }
    r->flight.wait.done = on_client_synced;
    pipeline_sync(r->service->pipeline, &r->flight.wait);
    return REQUEST_PENDING;
}

/* The next operations reply at once: programs call them when no change becomes durable. */

static json_t *corosync_wait_to_json(const struct corosync_wait *w)
{
    char since[RFC3339_SIZE], until[RFC3339_SIZE];
    text_time(w->since_ns, since);
    text_time(w->until_ns, until);
    _cleanup_free_ char *text = text_format(
        "Corosync is waiting%s%s since %s, %s %s", *w->node ? " for " : "", w->node, since,
        w->is_overdue ? "but a new membership was due by" : "at most until", until);
    rfc3339_format_ms(w->since_ns, since);
    rfc3339_format_ms(w->until_ns, until);
    return json_pack("{s:s, s:s, s:s?, s:b, s:s}", "since", since, "until", until, "node",
                     *w->node ? w->node : NULL, "overdue", w->is_overdue, "text", text);
}

/* The replication may have listed conditions of its own. */
static int add_service_conditions(const struct service *s, json_t *status)
{
    json_auto_t *all = json_array();
    json_t *listed = json_object_get(status, "conditions");
    if (conditions_append_own(all, s) < 0)
        return -1;
    if (listed && json_array_extend(all, listed) < 0)
        return -1;
    if (json_array_size(all) > 0 && json_object_set(status, "conditions", all) < 0)
        return -1;
    if (pipeline_storage_state(s->pipeline) == STORAGE_FAILS)
        return json_object_set_new(status, "supervised", json_false());
    return 0;
}

/* Appends "start the cluster on node2 and node3; ", or nothing if no node is absent. */
static void advise_on_missing_quorum(const json_t *nodes, struct buffer *out)
{
    for (size_t i = 0; i < json_array_size(nodes); i++) {
        const json_t *n = json_array_get(nodes, i);
        if (text_equal(json_string_value(json_object_get(n, "state")), "absent"))
            buffer_printf(out, "%s%s", out->size > 0 ? " and " : "start the cluster on ",
                          json_string_value(json_object_get(n, "name")));
    }
    if (out->size > 0)
        buffer_printf(out, "; ");
}

/* The replication has the parts of its own reasons. A single machine is never away. */
static int add_lack_of_quorum(const struct pipeline *p, json_t *status)
{
    if (!pipeline_lacks_only_quorum(p) || json_string_length(json_object_get(status, "away")) == 0)
        return 0;
    if (json_object_get(status, "away_cause"))
        return 0;
    _cleanup_(buffer_fini) struct buffer remedy = {0};
    advise_on_missing_quorum(json_object_get(status, "nodes"), &remedy);
    if (buffer_append(&remedy, NO_QUORUM_REMEDY, sizeof(NO_QUORUM_REMEDY)) < 0 ||
        buffer_failed(&remedy))
        return -1;
    const char *text = (const char *)remedy.data;
    json_auto_t *parts = json_pack("{s:s+, s:s, s:s}", "away", NO_QUORUM_CAUSE "; ", text,
                                   "away_cause", NO_QUORUM_CAUSE, "away_remedy", text);
    return json_object_update(status, parts);
}

/* Lists the service's `own` warning, which may be NULL, and the cluster's, if all are known. */
static int add_warning_list(const struct model *m, const char *own, json_t *status)
{
    json_auto_t *shared = NULL;
    if (mirror_read_warnings(m, &shared) < 0)
        return -1;
    const char *detail = model_cluster(m)->o.detail;
    if (!json_is_array(shared) && (!own || (detail && *detail)))
        return 0;
    json_auto_t *all =
        own ? json_pack("[{s:s, s:s}]", "subject", "engine", "text", own) : json_array();
    if (shared && json_array_extend(all, shared) < 0)
        return -1;
    return json_object_set(status, "warnings", all);
}

static int add_admitted_users(const struct access_rules *rules, json_t *status)
{
    return json_object_set_new(status, "access",
                               json_pack("{s:s?, s:s?, s:s?}", "admin_group", rules->admin_group,
                                         "read_group", rules->read_group, "user",
                                         *rules->owner ? rules->owner : NULL));
}

/* Adds the fields that the replication does not know. Returns 0, or a negative number if out of
 * memory. */
static int extend_journal_status(const struct request *r, struct buffer *json)
{
    _cleanup_free_ char *mismatch = NULL;
    json_auto_t *status = NULL;
    int result = mismatch_describe(request_model(r), NULL, &mismatch);
    const char *warning = mismatch ? mismatch : forgotten_engine_warning(r->service->options);
    const bool lacks_only_leader = pipeline_lacks_only_leader(r->service->pipeline);
    const bool follows_crash = pipeline_waits_after_crash(r->service->pipeline);
    const struct corosync_wait *wait = pipeline_corosync_wait(r->service->pipeline);
    if (result < 0)
        return result;
    result = json_text_parse((const char *)json->data, json->size, NULL, &status);
    if (result < 0)
        return result == -ENOMEM ? result : 0;
    if ((warning && json_object_set_new(status, "warning", json_string(warning)) < 0) ||
        (wait && json_object_set_new(status, "corosync_wait", corosync_wait_to_json(wait)) < 0) ||
        (follows_crash && json_object_set_new(status, "follows_crash", json_true()) < 0) ||
        (lacks_only_leader && json_object_set_new(status, "lacks_only_leader", json_true()) < 0))
        return -1;
    if (add_service_conditions(r->service, status) < 0 ||
        add_admitted_users(&r->service->access, status) < 0 ||
        holds_add_readers(request_model(r), status) < 0 ||
        add_warning_list(request_model(r), warning, status) < 0 ||
        add_lack_of_quorum(r->service->pipeline, status) < 0)
        return -1;
    buffer_clear(json);
    return json_text_append(status, json);
}

static uint32_t read_journal_status(const struct request *r, char **ret)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    if (pipeline_journal_status(r->service->pipeline, &json) < 0 ||
        extend_journal_status(r, &json) < 0 || buffer_append(&json, "", 1) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return request_set_text(r, (const char *)json.data, ret);
}

PRIVATE_OPERATION(JournalStatus)
{
    request_reply(r, read_journal_status(r, &a->status));
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(IsAway)
{
    a->is_away = !feed_has_quorum(pipeline_feed(r->service->pipeline));
    request_reply(r, ERR_SUCCESS);
    return REQUEST_PENDING;
}

PRIVATE_OPERATION(Recover)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    uint32_t code = pipeline_recover(r->service->pipeline, a->flags, &text);
    const char *said = buffer_append(&text, "", 1) == 0 ? (const char *)text.data : "";
    if (code)
        request_explain(r, "%s", said);
    else
        code = request_set_text(r, said, &a->text);
    request_reply(r, code);
    return REQUEST_PENDING;
}

/* ---- resource types ---- */

/* Masks the passwords inside a string, or a list of strings. Returns 0 or -ENOMEM. */
static int mask_defined_value(json_t *value)
{
    for (size_t i = 0; i < json_array_size(value); i++)
        if (mask_defined_value(json_array_get(value, i)) < 0)
            return -ENOMEM;
    if (!json_is_string(value))
        return 0;
    _cleanup_free_ char *text = strdup(json_string_value(value));
    if (!text)
        return -ENOMEM;
    return secret_mask_value(text) && json_string_set(value, text) < 0 ? -ENOMEM : 0;
}

/* Removes secrets from a type's definition: a default or a fixed parameter can be a password
 * too. */
static int blank_definition(json_t *definition)
{
    _cleanup_(map_destroyp) struct map *secrets = type_secrets_read(definition);
    json_t *item;
    const char *name;
    size_t i;

    if (!secrets)
        return -ENOMEM;
    json_array_foreach (json_object_get(definition, "properties"), i, item) {
        if (type_secrets_have(secrets, json_text_field(item, "name")) ||
            type_has_command(definition, json_text_field(item, "name")))
            json_object_del(item, "default");
        else if (mask_defined_value(json_object_get(item, "default")) < 0)
            return -ENOMEM;
    }
    json_object_foreach (json_object_get(definition, "parameters"), name, item) {
        if (type_secrets_have(secrets, name) || type_has_command(definition, name))
            json_object_set_new(json_object_get(definition, "parameters"), name, json_string(""));
        else if (mask_defined_value(item) < 0)
            return -ENOMEM;
    }
    return 0;
}

/* Adds the agent's parameters to a definition, which it takes. *ret is the malloc'ed JSON. */
static uint32_t dump_definition(const struct agent_options *agents, json_t *definition, char **ret)
{
    _cleanup_(buffer_fini) struct buffer text = {};
    text.failed = !definition || agent_add_parameters(agents, definition) < 0;
    if (!text.failed)
        json_put_value(&text, definition);
    json_decref(definition);
    buffer_append(&text, "", 1);
    *ret = buffer_failed(&text) ? NULL : (char *)buffer_take(&text, NULL);
    return *ret ? ERR_SUCCESS : ERR_NOT_ENOUGH_MEMORY;
}

static uint32_t describe_installed(const struct options *o, const char *name, char **ret)
{
    const struct agent_options agents = {.ocf_path = o->ocf_path};
    _cleanup_free_ char *path = NULL, *obstacle = NULL;
    if (agent_find(&agents, name, &path, &obstacle) < 0)
        return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
    return dump_definition(&agents, json_pack("{s:s, s:s}", "name", name, "agent", name), ret);
}

uint32_t describe_agent(const struct node_question *q, struct buffer *answer)
{
    _cleanup_free_ char *name = strndup(q->input, q->input_size), *text = NULL;
    uint32_t code = name ? describe_installed(q->options, name, &text) : ERR_NOT_ENOUGH_MEMORY;
    if (!code)
        buffer_append(answer, text, strlen(text) + 1);
    return code;
}

/* A search for an agent asks the other nodes one after the other, until one has it. */
struct agent_search {
    struct replication_call call;
    struct request *request;
    size_t asked;
};

static uint32_t ask_next_node(struct agent_search *s)
{
    struct service *service = s->request->service;
    const struct private_DescribeType *a = s->request->args;
    const struct node_question q = {
        .code = DESCRIBE_AGENT, .input = a->type_name, .input_size = strlen(a->type_name)};
    const struct map *nodes = model_objects(request_model(s->request), OBJECT_NODE);
    size_t i = 0;
    for (struct map_entry *e = map_first(nodes); e; e = map_next(nodes, e)) {
        const struct node *n = e->value;
        if (i++ < s->asked)
            continue;
        s->asked = i;
        if (text_equal(n->o.name, service->options->node_name))
            continue;
        const uint32_t code = node_ask(s->request, n, &q, &s->call);
        if (code == ERR_SUCCESS || code == ERR_NOT_ENOUGH_QUOTA)
            return code ? code : REQUEST_PENDING;
    }
    return ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND;
}

static void on_agent_described(struct replication_call *call, uint32_t code, const void *answer,
                               size_t size)
{
    struct agent_search *s = container_of(call, struct agent_search, call);
    struct private_DescribeType *a = s->request->args;
    if (!code && size > 0 && !((const char *)answer)[size - 1])
        code = request_set_text(s->request, answer, &a->definition);
    else if (code != ERR_CLUSTER_NODE_SHUTTING_DOWN) /* the node that shuts down may be this one */
        code = ask_next_node(s);
    if (code != REQUEST_PENDING)
        request_reply(s->request, code);
}

PRIVATE_OPERATION(DescribeType)
{
    const struct resource_type *type = model_resource_type(request_model(r), a->type_name);
    const struct agent_options agents = {.ocf_path = r->service->options->ocf_path};
    _cleanup_free_ char *text = NULL;
    json_t *definition = NULL;
    if (type)
        json_text_parse(type->definition, strlen(type->definition), NULL, &definition);
    if (definition && !may_see_secrets(r) && blank_definition(definition) < 0) {
        json_decref(definition);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    uint32_t code = type ? dump_definition(&agents, definition, &text)
                         : describe_installed(r->service->options, a->type_name, &text);
    if (!code)
        return request_set_text(r, text, &a->definition);
    if (code != ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND || strlen(a->type_name) > MAX_AGENT_NAME)
        return code;
    struct agent_search *s = request_alloc(r, sizeof(*s));
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    *s = (struct agent_search){.call.answered = on_agent_described, .request = r};
    return ask_next_node(s);
}

/* ---- the watch of a resource ---- */

struct watch_call {
    struct replication_call call;
    struct request *request;
};

static void on_watch_described(struct replication_call *call, uint32_t code, const void *answer,
                               size_t size)
{
    struct watch_call *c = container_of(call, struct watch_call, call);
    struct private_DescribeWatch *a = c->request->args;
    const char *text = answer;
    if (!code)
        code = size > 0 && !text[size - 1] ? request_set_text(c->request, text, &a->watched)
                                           : ERR_INVALID_DATA;
    request_reply(c->request, code);
}

PRIVATE_OPERATION(DescribeWatch)
{
    const struct resource *resource = model_resource(request_model(r), a->resource_id);
    const struct node *node = resource ? resource_node(resource) : NULL;
    const struct node_question q = {
        .code = DESCRIBE_WATCH, .input = a->resource_id, .input_size = strlen(a->resource_id)};
    if (!resource)
        return ERR_RESOURCE_NOT_FOUND;
    if (!node || resource->o.state != RESOURCE_ONLINE)
        return request_set_text(r, "", &a->watched);
    struct watch_call *c = request_alloc(r, sizeof(*c));
    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    *c = (struct watch_call){.call.answered = on_watch_described, .request = r};
    uint32_t code = node_ask(r, node, &q, &c->call);
    return code ? code : REQUEST_PENDING;
}

PRIVATE_OPERATION(ForceDeleteResource)
{
    if (!model_resource(request_model(r), a->resource_id))
        return ERR_RESOURCE_NOT_FOUND;
    command->kind = COMMAND_DELETE_RESOURCE;
    command->object_id = a->resource_id;
    command->number = DELETE_BY_FORCE;
    return ERR_SUCCESS;
}
