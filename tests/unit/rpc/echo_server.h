/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_RPC_ECHO_SERVER_H
#define TESTS_UNIT_RPC_ECHO_SERVER_H

#include "raw_client.h"

/* A server in a child process, whose operations show what the runtime does. The raw client connects to it.
 *
 *   OpenCluster, OpenResource, CreateNotify  open a context; CloseResource closes one
 *   GetResourceId         returns the name that the resource was opened with
 *   GetClusterName        returns the caller's program as the node's name
 *   ResourceControl       returns its input
 *   AddNotifyV2           returns the kind of its object
 *   GetNotify             waits, until UnblockGetNotifyCall
 *   OpenFeed              sends a descriptor
 *   ReadJournal           returns max_bytes bytes
 *   ServiceInfo           returns the number of the loop's iterations as the last revision */
struct echo_options {
    const struct rpc_transport_type *transports; /* NULL for the default transports */
    bool kernel_passes_descriptors;              /* as before Linux 6.16 */
    unsigned max_connections, max_contexts;      /* 0 for the default */
};

extern struct echo_server {
    char directory[32], path[64];
    pid_t pid; /* 0 after the server has exited */
    int events;
} echo;

void echo_server_start(struct echo_options options);
/* Fails unless the server exits cleanly. It is a teardown function, and accepts a server that has exited. */
int echo_server_stop(void **state);
void echo_server_kill(void);
/* Waits for an event, and skips others: 'w' a call waits, 'g' its caller is gone, 'c' a context is closed. */
void echo_server_expect(char event);
/* Checks that the server answers a new client. */
void expect_served(void);

#endif
