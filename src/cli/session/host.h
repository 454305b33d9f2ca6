/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_HOST_H
#define CLI_SESSION_HOST_H

#include "cli/cli.h"

bool cli_has_several_hosts(const struct cli *cli);
/* Forwards the socket of each host in cli->host by ssh and points CLUSPORT_SOCKET to them. Returns
 * 0 or an exit code. */
int cli_connect_host(const struct cli *cli);

#endif
