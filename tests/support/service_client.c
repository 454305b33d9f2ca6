/* SPDX-License-Identifier: MIT */
#include "service_client.h"

#include <string.h>

#include "base/macro.h"
#include "support/connect.h"

#define ROOM 65536

void client_connect(struct client *client)
{
    if (client->rpc) {
        rpc_client_close(client->rpc);
        rpc_client_unref(client->rpc);
        client->rpc = NULL;
    }
    assert_int_equal(connect_unix(service_socket(client->service), &client->rpc), 0);
}

struct client client_of(struct test_service *service)
{
    struct client client = {.service = service};
    client_connect(&client);
    return client;
}

void client_stop(struct client *client)
{
    if (client->rpc) {
        rpc_client_close(client->rpc);
        rpc_client_unref(client->rpc);
    }
    rpc_arena_fini(&client->arena);
    service_stop(client->service);
}

uint32_t call_cmrp(struct client *client, const struct rpc_op *op, void *args)
{
    return rpc_client_call(client->rpc, &rpc_cmrp, op, args, &client->arena);
}

uint32_t call_private(struct client *client, const struct rpc_op *op, void *args)
{
    return rpc_client_call(client->rpc, &rpc_private, op, args, &client->arena);
}

struct rpc_context open_cluster(struct client *client)
{
    struct cmrp_OpenCluster a = {0};
    CALL(client, OpenCluster, &a);
    assert_int_equal(a.status, 0);
    return a.cluster;
}

uint32_t create_group_code(struct client *client, const char *name)
{
    struct cmrp_CreateGroup a = {.name = (char *)name};
    CALL(client, CreateGroup, &a);
    return a.status;
}

struct rpc_context create_group(struct client *client, const char *name)
{
    struct cmrp_CreateGroup a = {.name = (char *)name};
    CALL(client, CreateGroup, &a);
    assert_int_equal(a.status, 0);
    return a.group;
}

struct rpc_context create_resource(struct client *client, struct rpc_context group,
                                   const char *name, const char *type)
{
    struct cmrp_CreateResource a = {
        .group = group, .name = (char *)name, .type_name = (char *)type};
    CALL(client, CreateResource, &a);
    assert_int_equal(a.status, 0);
    return a.resource;
}

struct rpc_context root_key(struct client *client)
{
    struct cmrp_GetRootKey a = {0};
    CALL(client, GetRootKey, &a);
    assert_int_equal(a.status, 0);
    return a.key;
}

uint32_t group_code(struct client *client, const char *name)
{
    struct cmrp_OpenGroup a = {.name = (char *)name};
    CALL(client, OpenGroup, &a);
    return a.status;
}

struct rpc_context create_port(struct client *client, uint32_t filter, uint32_t key)
{
    struct cmrp_CreateNotify create = {0};
    CALL(client, CreateNotify, &create);
    assert_int_equal(create.status, 0);
    struct cmrp_AddNotifyCluster add = {.notify = create.notify,
                                        .cluster = open_cluster(client),
                                        .filter = filter,
                                        .notify_key = key};
    CALL(client, AddNotifyCluster, &add);
    assert_int_equal(add.result, 0);
    return create.notify;
}

struct cmrp_GetNotify next_event(struct client *client, struct rpc_context port)
{
    struct cmrp_GetNotify a = {.notify = port};
    CALL(client, GetNotify, &a);
    return a;
}

void wait_resource_state(struct client *client, struct rpc_context port,
                         struct rpc_context resource, uint32_t state)
{
    for (;;) {
        struct cmrp_GetResourceState a = {.resource = resource};
        CALL(client, GetResourceState, &a);
        assert_int_equal(a.result, 0);
        if (a.state == state)
            return;
        assert_int_equal(next_event(client, port).result, 0);
    }
}

uint32_t resource_control(struct client *client, struct rpc_context resource, uint32_t code,
                          const void *input, size_t input_size, struct rpc_bytes *ret)
{
    struct cmrp_ResourceControl a = {
        .resource = resource,
        .code = code,
        .input = {.data = (void *)input, .size = (uint32_t)input_size},
        .output = {.capacity = ROOM},
    };
    CALL(client, ResourceControl, &a);
    *ret = a.output;
    return a.result;
}
