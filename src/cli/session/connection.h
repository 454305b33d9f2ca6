/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_CONNECTION_H
#define CLI_SESSION_CONNECTION_H

#include <clusapi.h>

#include "cli/cli.h"

/* Applies --cluster, --host and --socket. Returns 0 or an exit code. */
int cli_choose_cluster(struct cli *cli);
/* Opens the cluster unless it is open. Returns 0, or EXIT_ERROR after printing the error. */
int cli_open(struct cli *cli);
bool is_reached_by_tcp(HCLUSTER cluster);
/* Returns whether the open cluster is reached by TCP or ssh. This machine's files and processes
 * then say nothing about it. */
bool cli_is_elsewhere(const struct cli *cli);
/* Returns the malloc'ed name of the node that answers: "node2 (10.0.0.2:12588)" over TCP, or
 * "node2" if --host names several hosts. Returns NULL for any other connection. */
char *answering_node(const struct cli *cli);

#define DEFAULT_SOCKET "/run/clusport/clusport.sock"
/* Returns the sockets where the library looks for a service, with ':' between them. */
const char *cli_socket(void);

#endif
