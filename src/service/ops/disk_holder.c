/* SPDX-License-Identifier: MIT */
#include <inttypes.h>
#include <stdio.h>

#include "base/json_text.h"
#include "base/text.h"
#include "service/guard/disk_mounts.h"
#include "service/node/node_work.h"

/* Passes the question of a starting Physical Disk to the node on which it was last online. Other
 * nodes are not asked, so that a bystander holds up no failover. */

struct holder_call {
    struct replication_call call;
    struct request *request;
    const char *node_name;
};

static void on_holder_found(struct replication_call *call, uint32_t code, const void *answer,
                            size_t size)
{
    const struct holder_call *c = container_of(call, struct holder_call, call);
    struct private_FindDiskHolder *a = c->request->args;
    char text[NDR_REASON_MAX] = "";
    if (!code && size > 0)
        snprintf(text, sizeof(text), "%.*s on %s", (int)MIN(size, sizeof(text)),
                 (const char *)answer, c->node_name);
    text_make_utf8(text);
    request_reply(c->request, code ? code : request_set_text(c->request, text, &a->holder));
}

static const struct node *find_last_mounting_node(const struct model *m, const struct resource *r)
{
    char id[16];
    snprintf(id, sizeof(id), "%" PRIu32, r->last_mounted_on);
    return r->last_mounted_on ? map_get(model_objects(m, OBJECT_NODE), id) : NULL;
}

/* The reply waits for no leader, because the loss of the leader may be the reason for the start. */
PRIVATE_OPERATION(FindDiskHolder)
{
    _cleanup_(buffer_fini) struct buffer input = {0};
    uint32_t code = request_check_access(r, ACCESS_ALL);
    if (code)
        return code;
    const struct resource *disk = find_resource_of_agent(request_model(r), a->resource_id);
    const struct node *n = disk ? find_last_mounting_node(request_model(r), disk) : NULL;
    if (!n || text_equal(n->o.name, r->service->options->node_name)) {
        request_reply(r, request_set_text(r, "", &a->holder));
        return REQUEST_PENDING;
    }
    json_auto_t *names = json_pack("{s:[]}", a->device);
    struct holder_call *c = request_alloc(r, sizeof(*c));
    const char *node_name = request_text(r, n->o.name);
    if (!names || !c || !node_name || json_text_append(names, &input) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    *c = (struct holder_call){
        .call.answered = on_holder_found, .request = r, .node_name = node_name};
    const struct node_question q = {
        .code = FIND_DISK_HOLDER, .input = input.data, .input_size = input.size};
    code = node_ask(r, n, &q, &c->call);
    if (code)
        request_reply(r, code);
    return REQUEST_PENDING;
}
