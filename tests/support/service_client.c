/* SPDX-License-Identifier: MIT */
#include "service_client.h"

#include "support/connect.h"

#define ROOM 65536
#define GET_PRIVATE 0x01000081u
#define SET_PRIVATE 0x01400086u

void client_close(struct client *client)
{
    if (client->rpc) {
        rpc_client_close(client->rpc);
        rpc_client_unref(client->rpc);
        client->rpc = NULL;
    }
    rpc_arena_fini(&client->arena);
}

void client_connect(struct client *client)
{
    client_close(client);
    assert_int_equal(connect_unix(service_socket(client->service), &client->rpc), 0);
}

struct client client_of(struct test_service *service)
{
    struct client client = {.service = service};
    client_connect(&client);
    return client;
}

void client_restart(struct client *client)
{
    service_restart(client->service);
    client_connect(client);
}

void client_stop(struct client *client)
{
    client_close(client);
    service_stop(client->service);
}

int client_setup_with(void **state, const char *const extra_args[])
{
    static struct client client;
    client = client_of(service_start(extra_args));
    *state = &client;
    return 0;
}

int client_setup(void **state)
{
    return client_setup_with(state, NULL);
}

int client_teardown(void **state)
{
    client_stop(*state);
    return 0;
}

void expect_refused_start(const char *const args[], int code, const char *part)
{
    const char *argv[16] = {built_path("src/service/clusportd"), "--networks", "", "--types",
                            source_path("agents/types")};
    _cleanup_free_ char *error = NULL;
    for (size_t i = 0; args[i]; i++)
        argv[5 + i] = args[i];
    if (run_program(argv, NULL, &error) != code || !strstr(error, part))
        fail_msg("%s: wanted exit code %d and \"%s\", got: %s", args[0], code, part, error);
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
    struct cmrp_OpenCluster a = REPLY_OF(client, OpenCluster);
    assert_int_equal(a.status, 0);
    return a.cluster;
}

uint32_t create_group_code(struct client *client, const char *name)
{
    return REPLY_OF(client, CreateGroup, .name = (char *)name).status;
}

struct rpc_context create_group(struct client *client, const char *name)
{
    struct cmrp_CreateGroup a = REPLY_OF(client, CreateGroup, .name = (char *)name);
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
    struct cmrp_GetRootKey a = REPLY_OF(client, GetRootKey);
    assert_int_equal(a.status, 0);
    return a.key;
}

struct rpc_context open_node(struct client *client)
{
    struct cmrp_OpenNode a = REPLY_OF(client, OpenNode, .name = "node1");
    assert_int_equal(a.status, 0);
    return a.node;
}

struct rpc_context create_key(struct client *client, const char *path)
{
    struct cmrp_CreateKey a =
        REPLY_OF(client, CreateKey, .parent = root_key(client), .subkey = (char *)path);
    assert_int_equal(a.status, 0);
    return a.key;
}

uint32_t set_binary(struct client *client, struct rpc_context key, const char *name,
                    const void *data, size_t size)
{
    return RESULT_OF(client, SetValue, .key = key, .value_name = (char *)name, .type = 3,
                     .data = {(void *)data, (uint32_t)size});
}

uint32_t group_code(struct client *client, const char *name)
{
    return REPLY_OF(client, OpenGroup, .name = (char *)name).status;
}

struct rpc_context create_port(struct client *client, uint32_t filter, uint32_t key)
{
    struct cmrp_CreateNotify create = REPLY_OF(client, CreateNotify);
    assert_int_equal(create.status, 0);
    EXPECT_OK(client, AddNotifyCluster, .notify = create.notify, .cluster = open_cluster(client),
              .filter = filter, .notify_key = key);
    return create.notify;
}

struct cmrp_GetNotify next_event(struct client *client, struct rpc_context port)
{
    return REPLY_OF(client, GetNotify, .notify = port);
}

void expect_new_group_reported(struct client *client, struct rpc_context port)
{
    static unsigned count;
    char name[32];
    struct cmrp_GetNotify event;
    snprintf(name, sizeof(name), "observer %u", count++);
    create_group(client, name);
    do {
        event = next_event(client, port);
        assert_int_equal(event.result, 0);
    } while (strcmp(event.name, name) != 0);
    rpc_arena_fini(&client->arena);
}

void wait_resource_state(struct client *client, struct rpc_context resource, uint32_t state)
{
    const struct rpc_context port = create_port(client, 0x100, 1); /* RESOURCE_STATE */
    for (;;) {
        struct cmrp_GetResourceState a = REPLY_OF(client, GetResourceState, .resource = resource);
        assert_int_equal(a.result, 0);
        if (a.state == state)
            break;
        assert_int_equal(next_event(client, port).result, 0);
    }
    EXPECT_OK(client, CloseNotify, .notify = port);
}

void start_and_wait(struct client *client, struct rpc_context resource, uint32_t state)
{
    assert_int_equal(RESULT_OF(client, OnlineResource, .resource = resource), ERR_IO_PENDING);
    wait_resource_state(client, resource, state);
}

void stop_and_wait(struct client *client, struct rpc_context resource)
{
    assert_int_equal(RESULT_OF(client, OfflineResource, .resource = resource), ERR_IO_PENDING);
    wait_resource_state(client, resource, RESOURCE_OFFLINE);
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

struct rpc_bytes one_property(struct client *client, const char *name, const char *text,
                              uint32_t number)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    _cleanup_(buffer_fini) struct buffer list = {0};
    assert_int_equal(
        text ? property_set_text(&table, name, text) : property_set_dword(&table, name, number), 0);
    assert_int_equal(property_list_encode(&table, &list), 0);
    void *copy = rpc_arena_alloc(&client->arena, list.size);
    return (struct rpc_bytes){.data = memcpy(copy, list.data, list.size),
                              .size = (uint32_t)list.size};
}

uint32_t set_private(struct client *client, struct rpc_context resource, const char *name,
                     const char *text, uint32_t number)
{
    return RESULT_OF(client, ResourceControl, .resource = resource, .code = SET_PRIVATE,
                     .input = one_property(client, name, text, number));
}

void assert_private(struct client *client, struct rpc_context resource, const char *name,
                    const char *expected)
{
    _cleanup_(property_table_fini) struct property_table table = {0};
    struct rpc_bytes out;
    assert_int_equal(resource_control(client, resource, GET_PRIVATE, NULL, 0, &out), 0);
    assert_int_equal(property_list_decode(out.data, out.size, &table), 0);
    assert_non_null(property_find(&table, name));
    assert_string_equal(property_find(&table, name)->data, expected);
}
