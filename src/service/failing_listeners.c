/* SPDX-License-Identifier: MIT */
#include "service/failing_listeners.h"

#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "rpc/listener_report.h"
#include "service/conditions.h"
#include "service/request.h"

static uint32_t store_failing_listener(struct request *r)
{
    const struct private_ReportListener *a = r->args;
    struct client *c = r->client;
    if (json_object_size(c->failing_listeners) >= MAX_FAILING_LISTENERS)
        return ERR_NOT_ENOUGH_QUOTA;
    char program[PROGRAM_TEXT_SIZE];
    hold_describe_program(rpc_call_principal(r->call), program);
    _cleanup_free_ char *text =
        text_format("the listener '%s' keeps failing in %s: %s", a->name, program, a->failure);
    secret_mask_message(text); /* readers get it */
    const struct service_condition condition = {
        .kind = "listener-failing",
        .subject = a->name,
        .node = r->service->options->node_name,
        .text = text,
        .since_ns = clock_now_ns(CLOCK_REALTIME) - (int64_t)a->failing_ms * NS_PER_MS,
        .remedy = "Repair the hook or its receiver. That program's log has the errors, and says "
                  "how to replay the events that it has given up. This warning ends "
                  "with the hook's next success, or when you restart that program."};
    json_auto_t *one = json_array();
    if (!c->failing_listeners)
        c->failing_listeners = json_object();
    if (!text || conditions_append(one, condition) < 0 ||
        json_object_set(c->failing_listeners, a->name, json_array_get(one, 0)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    return ERR_SUCCESS;
}

PRIVATE_OPERATION(ReportListener)
{
    if (!*a->name || strlen(a->name) >= LISTENER_TEXT_SIZE ||
        strlen(a->failure) >= LISTENER_TEXT_SIZE)
        return ERR_INVALID_PARAMETER;
    json_object_del(r->client->failing_listeners, a->name);
    const bool keeps_failing = *a->failure && a->failing_ms >= LISTENER_FAILING_MS;
    request_reply(r, keeps_failing ? store_failing_listener(r) : ERR_SUCCESS);
    return REQUEST_PENDING;
}

struct listener_search {
    json_t *found; /* conditions by name: two copies of a listener on one node share one */
    int result;
};

static void collect_failing_listeners(struct rpc_association *a, const struct principal *,
                                      void *context)
{
    struct listener_search *search = context;
    const struct client *c = rpc_association_data(a);
    if (c && c->failing_listeners && json_object_update(search->found, c->failing_listeners) < 0)
        search->result = -1;
}

int failing_listeners_append_conditions(json_t *list, const struct service *s)
{
    json_auto_t *found = json_object();
    struct listener_search search = {.found = found};
    if (s->rpc)
        rpc_server_each_association(s->rpc, collect_failing_listeners, &search);
    for (void *at = json_object_iter(found); at; at = json_object_iter_next(found, at))
        if (json_array_append_new(list, json_deep_copy(json_object_iter_value(at))) < 0)
            return -1;
    return search.result;
}
