/* SPDX-License-Identifier: MIT */
#ifndef TESTS_UNIT_RPC_ECHO_SERVER_H
#define TESTS_UNIT_RPC_ECHO_SERVER_H

#include <stdbool.h>
#include <sys/types.h>

/* A server in a child process whose operations show what the runtime does:
 * OpenCluster, OpenResource (its name is its id), their closes; GetResourceId gives the name;
 * GetClusterName counts as a question to a node; ResourceControl gives the input back; CreateNotify, GetNotify (waits), UnblockGetNotifyCall (ends
 * one waiting call), CloseNotify; OpenFeed sends a descriptor; ReadJournal gives max_bytes bytes; ServiceInfo says as its last revision
 * how many turns the loop has made. */
struct echo_server {
    /* Set before the start. */
    const struct rpc_transport_type *transports; /* NULL for the default transports */
    bool kernel_passes_descriptors;              /* as before Linux 6.16 */

    char directory[32], path[64];
    pid_t pid;
    int events; /* the server tells: 'r' it is ready, 'w' a call waits, 'g' its caller is gone, 'c' a context closed
                 */
};

void echo_server_start(struct echo_server *s, unsigned max_connections, unsigned max_contexts);
void echo_server_stop(struct echo_server *s); /* fails unless the server ends cleanly */
void echo_server_kill(struct echo_server *s);
void echo_server_expect(struct echo_server *s,
                        char event); /* waits for the event, and skips others */

#endif
