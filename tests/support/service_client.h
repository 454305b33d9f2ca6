/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SERVICE_CLIENT_H
#define TESTS_SUPPORT_SERVICE_CLIENT_H

#include "base/error.h"
#include "change/change.h"
#include "change/property_list.h"
#include "rpc/rpc_interface.h"
#include "support/service.h"
#include "support/test.h"

/* A client of a service that speaks its RPC. */
struct client {
    struct test_service *service;
    struct rpc_client *rpc;
    struct rpc_arena arena;
};

struct client client_of(struct test_service *service);
void client_connect(struct client *client); /* connects again after a restart of the service */
void client_stop(struct client *client);    /* closes the connection, and stops the service */

/* Makes a call that must reach the service. The operation's own code is in a. */
#define CALL(client, op, a) assert_int_equal(call_cmrp((client), &cmrp_op_##op, (a)), 0)
#define CALL_PRIVATE(client, op, a)                                                                \
    assert_int_equal(call_private((client), &private_op_##op, (a)), 0)
/* Calls an operation with these arguments, and returns its result. */
#define RESULT_OF(client, op, ...)                                                                 \
    ({                                                                                             \
        struct cmrp_##op a_ = {__VA_ARGS__};                                                       \
        CALL(client, op, &a_);                                                                     \
        a_.result;                                                                                 \
    })
uint32_t call_cmrp(struct client *client, const struct rpc_op *op, void *args);
uint32_t call_private(struct client *client, const struct rpc_op *op, void *args);

struct rpc_context open_cluster(struct client *client);
struct rpc_context create_group(struct client *client, const char *name);
struct rpc_context create_resource(struct client *client, struct rpc_context group,
                                   const char *name, const char *type);
struct rpc_context root_key(struct client *client);
/* Returns the status of OpenGroup, which is 0 if the group exists. */
uint32_t group_code(struct client *client, const char *name);
uint32_t create_group_code(struct client *client, const char *name);

/* These create a port of version 1 in the service, and get its next event. */
struct rpc_context create_port(struct client *client, uint32_t filter, uint32_t key);
struct cmrp_GetNotify next_event(struct client *client, struct rpc_context port);
/* Takes events until the resource is in that state. */
void wait_resource_state(struct client *client, struct rpc_context port,
                         struct rpc_context resource, uint32_t state);

/* Calls ResourceControl with this code. The output is in the client's arena. */
uint32_t resource_control(struct client *client, struct rpc_context resource, uint32_t code,
                          const void *input, size_t input_size, struct rpc_bytes *ret);

#endif
