/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "model/disk.h"
#include "service/guard/disk_claims.h"
#include "service/node/disk.h"
#include "service/ops/codes.h"
#include "service/ops/control.h"

/* ---- a disk that is not online ---- */

/* Asks one node after the other, until one sees the device. It is in the call's arena. */
struct device_search {
    struct replication_call call;
    struct control control; /* its pointers into the model are outdated */
    const char *device;
    uint32_t error; /* the result if no node sees the device */
    size_t next, count;
    const char *node_ids[];
};

/* The question has no directory, because something else may be mounted there. */
static uint32_t ask_next_node_for_device(struct device_search *s)
{
    const struct request *r = s->control.request;
    _cleanup_(property_table_fini) struct property_table table = {0};
    if (!r->service->rpc)
        return ERR_CLUSTER_NODE_SHUTTING_DOWN;
    if (property_set_text(&table, "Device", s->device) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const struct node_question q = {.code = s->control.code, .properties = table};
    while (s->next < s->count) {
        const struct node *n = model_node(request_model(r), s->node_ids[s->next++]);
        const uint32_t code = n ? node_ask(r, n, &q, &s->call) : ERR_HOST_NODE_NOT_AVAILABLE;
        if (code != ERR_HOST_NODE_NOT_AVAILABLE)
            return code ? code : REQUEST_PENDING;
    }
    return s->error;
}

static void on_device_answered(struct replication_call *call, uint32_t code, const void *answer,
                               size_t size)
{
    struct device_search *s = container_of(call, struct device_search, call);
    const struct control *c = &s->control;
    if (code && code != ERR_RESOURCE_NOT_ONLINE && code != ERR_HOST_NODE_NOT_AVAILABLE)
        s->error = code;
    if (code)
        code = ask_next_node_for_device(s);
    else
        code = control_return(c->request, answer, size, c->output, c->required);
    if (code != REQUEST_PENDING)
        request_reply(c->request, code);
}

/* Returns false if out of memory. */
static bool add_searched_node(struct device_search *s, const struct node *n)
{
    if (!n || !survey_can_ask(n) || n->o.state == NODE_DOWN)
        return true;
    s->node_ids[s->count] = request_text(s->control.request, n->o.id);
    return s->node_ids[s->count++];
}

static uint32_t search_for_device(const struct control *c, const struct resource *r,
                                  const char *device)
{
    const struct map *nodes = model_objects(c->model, OBJECT_NODE);
    const struct node *first = c->host ? c->host : resource_node(r);
    struct device_search *s =
        request_alloc(c->request, sizeof(*s) + map_count(nodes) * sizeof(s->node_ids[0]));
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    *s = (struct device_search){.call.answered = on_device_answered,
                                .control = *c,
                                .device = request_text(c->request, device),
                                .error = ERR_RESOURCE_NOT_ONLINE};
    if (!c->host && first && !resource_may_run_on(r, first))
        first = NULL;
    if (!s->device || !add_searched_node(s, first))
        return ERR_NOT_ENOUGH_MEMORY;
    for (struct map_entry *e = map_first(nodes); e && !c->host; e = map_next(nodes, e))
        if (e->value != first && resource_may_run_on(r, e->value) &&
            !add_searched_node(s, e->value))
            return ERR_NOT_ENOUGH_MEMORY;
    return ask_next_node_for_device(s);
}

static const char *device_of_resource(const struct object *r)
{
    const struct property *device = property_find(&r->private_, "Device");
    return device && device->format == PROPERTY_SZ && device->size > 1 ? device->data : NULL;
}

uint32_t ask_disk_info(struct control *c)
{
    const struct resource *r = container_of(c->object, struct resource, o);
    const char *device = device_of_resource(c->object);
    c->input = &c->own_input; /* the node does not need the program's input */
    const bool is_disk = resource_is_mount(r) || resource_class(r) == RESOURCE_CLASS_STORAGE;
    if (r->o.state != RESOURCE_ONLINE && device && is_disk)
        return search_for_device(c, r, device);
    return ask_disk(c);
}

/* ---- the disks that are free ---- */

static void append_claim_identities(const struct survey *s, const struct disk_claim *c,
                                    struct buffer *names)
{
    for (size_t i = 0; i < c->nodes.count; i++) {
        const json_t *identities = disk_claim_identities(s, c, c->nodes.items[i]);
        for (size_t k = 0; k < json_array_size(identities); k++) {
            const char *identity = json_string_value(json_array_get(identities, k));
            buffer_printf(names, DISK_IDENTITY "%s", identity ? identity : "");
            buffer_append(names, "", 1);
        }
    }
}

/* Lists the "Device" of any kind of resource, and what the nodes have found behind the claims. */
static int list_owned_disks(const struct survey *s, struct property_table *ret)
{
    _cleanup_(disk_claims_fini) struct disk_claims claims = {0};
    _cleanup_(buffer_fini) struct buffer names = {0};
    const struct map *resources = model_objects(request_model(s->request), OBJECT_RESOURCE);
    for (struct map_entry *e = map_first(resources); e; e = map_next(resources, e)) {
        const char *device = device_of_resource(e->value);
        if (device)
            buffer_append(&names, device, strlen(device) + 1);
    }
    if (disk_claims_list(request_model(s->request), &claims) < 0)
        return -ENOMEM;
    DISK_CLAIM_FOREACH (c, &claims)
        append_claim_identities(s, c, &names);
    if (buffer_failed(&names))
        return -ENOMEM;
    return property_set_multi(ret, DISKS_OF_RESOURCES, names.data ? (char *)names.data : "",
                              names.size);
}

struct free_disks_call {
    struct control control; /* its pointers into the model are outdated */
    const char *host;
};

static uint32_t ask_host_for_free_disks(const struct survey *s, const struct free_disks_call *call)
{
    _cleanup_(property_table_fini) struct property_table question = {0};
    const struct node *host = model_node(request_model(s->request), call->host);
    if (!host)
        return ERR_HOST_NODE_NOT_AVAILABLE;
    if (list_owned_disks(s, &question) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return ask_node(&call->control, host, &question);
}

static void on_owned_disks_surveyed(struct survey *s)
{
    uint32_t code = survey_error(s);
    if (!code)
        code = ask_host_for_free_disks(s, s->context);
    if (code != REQUEST_PENDING)
        request_reply(s->request, code);
}

/* Asks the host which of its disks are free for a new resource, or whether a certain disk is. The
 * nodes first identify the disks of resources, because the host may know them by other names. */
uint32_t ask_for_disks(struct control *c)
{
    _cleanup_(disk_claims_fini) struct disk_claims claims = {0};
    if (!control_is_storage(c))
        return ERR_INVALID_FUNCTION;
    if (!may_see_secrets(c->request))
        return ERR_ACCESS_DENIED;
    struct free_disks_call *call = request_alloc(c->request, sizeof(*call));
    if (!call || disk_claims_list(c->model, &claims) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    call->control = *c;
    if (CODE_FUNCTION(c->code) != CONTROL_STORAGE_IS_CLUSTERABLE)
        call->control.input = &call->control.own_input;
    call->host =
        c->host ? request_text(c->request, c->host->o.id) : c->request->service->options->node_name;
    struct survey *s =
        call->host ? survey_begin(c->request, DISK_TIMEOUT_USEC, on_owned_disks_surveyed, call)
                   : NULL;
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    disk_claims_identify(s, &claims);
    survey_unref(s);
    return REQUEST_PENDING;
}
