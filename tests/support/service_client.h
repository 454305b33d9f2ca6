/* SPDX-License-Identifier: MIT */
#ifndef TESTS_SUPPORT_SERVICE_CLIENT_H
#define TESTS_SUPPORT_SERVICE_CLIENT_H

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "change/change.h"
#include "change/property_list.h"
#include "rpc/rpc_interface.h"
#include "support/local_files.h"
#include "support/service.h"
#include "support/test.h"
#include "support/threads.h"

#define DUMMY "ocf:heartbeat:Dummy"
#define RESOURCE_ONLINE 2u
#define RESOURCE_OFFLINE 3u
#define RESOURCE_FAILED 4u

/* A client of a service that speaks its RPC. */
struct client {
    struct test_service *service;
    struct rpc_client *rpc;
    struct rpc_arena arena;
};

struct client client_of(struct test_service *service);
void client_connect(struct client *client); /* connects again after a restart of the service */
void client_restart(struct client *client); /* kills the service, starts it and connects again */
void client_close(struct client *client);
void client_stop(struct client *client); /* closes the connection, and stops the service */

/* These are for a group of cmocka, whose state is the client. */
int client_setup(void **state);
int client_setup_with(void **state, const char *const extra_args[]);
int client_teardown(void **state);

/* Runs a clusportd that must exit with this code and a message that contains `part`. The arguments end with NULL. */
void expect_refused_start(const char *const args[], int code, const char *part);

/* Makes a call that must reach the service. The operation's own code is in a. */
#define CALL(client, op, a) assert_int_equal(call_cmrp((client), &cmrp_op_##op, (a)), 0)
#define CALL_PRIVATE(client, op, a)                                                                \
    assert_int_equal(call_private((client), &private_op_##op, (a)), 0)
/* These call an operation with the given fields, and return its whole structure or its result. */
#define REPLY_OF(client, op, ...)                                                                  \
    ({                                                                                             \
        struct cmrp_##op a_ = {__VA_ARGS__};                                                       \
        CALL(client, op, &a_);                                                                     \
        a_;                                                                                        \
    })
#define PRIVATE_REPLY_OF(client, op, ...)                                                          \
    ({                                                                                             \
        struct private_##op a_ = {__VA_ARGS__};                                                    \
        CALL_PRIVATE(client, op, &a_);                                                             \
        a_;                                                                                        \
    })
#define RESULT_OF(client, op, ...) REPLY_OF(client, op, __VA_ARGS__).result
#define EXPECT_OK(client, op, ...) assert_int_equal(RESULT_OF(client, op, __VA_ARGS__), 0)
uint32_t call_cmrp(struct client *client, const struct rpc_op *op, void *args);
uint32_t call_private(struct client *client, const struct rpc_op *op, void *args);

struct rpc_context open_cluster(struct client *client);
struct rpc_context create_group(struct client *client, const char *name);
struct rpc_context create_resource(struct client *client, struct rpc_context group,
                                   const char *name, const char *type);
struct rpc_context open_node(struct client *client);
struct rpc_context root_key(struct client *client);
struct rpc_context create_key(struct client *client, const char *path); /* creates or opens it */
/* Stores a REG_BINARY, and returns the result. */
uint32_t set_binary(struct client *client, struct rpc_context key, const char *name,
                    const void *data, size_t size);
/* Returns the status of OpenGroup, which is 0 if the group exists. */
uint32_t group_code(struct client *client, const char *name);
uint32_t create_group_code(struct client *client, const char *name);

/* These create a port of version 1 in the service, and get its next event. */
struct rpc_context create_port(struct client *client, uint32_t filter, uint32_t key);
struct cmrp_GetNotify next_event(struct client *client, struct rpc_context port);
/* Creates a group, and takes events until the port has reported it. Frees the client's arena. */
void expect_new_group_reported(struct client *client, struct rpc_context port);

void wait_resource_state(struct client *client, struct rpc_context resource, uint32_t state);
/* Asks for a start, and waits for the state in which it ends. */
void start_and_wait(struct client *client, struct rpc_context resource, uint32_t state);
void stop_and_wait(struct client *client, struct rpc_context resource);

/* Calls ResourceControl with this code. The output is in the client's arena. */
uint32_t resource_control(struct client *client, struct rpc_context resource, uint32_t code,
                          const void *input, size_t input_size, struct rpc_bytes *ret);
/* Returns a list of one property in the client's arena: a string, or a number if `text` is NULL. */
struct rpc_bytes one_property(struct client *client, const char *name, const char *text,
                              uint32_t number);
uint32_t set_private(struct client *client, struct rpc_context resource, const char *name,
                     const char *text, uint32_t number);
void assert_private(struct client *client, struct rpc_context resource, const char *name,
                    const char *expected);

#endif
