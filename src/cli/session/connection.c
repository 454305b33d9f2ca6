/* SPDX-License-Identifier: MIT */
#include "cli/session/connection.h"

#include <stdlib.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/session/host.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

/* This file decides which cluster the program uses. The choice goes into the environment, where
 * OpenCluster(NULL) reads it. So each thread of this program reaches the same cluster, and so does
 * each program that a hook runs. */

int cli_choose_cluster(struct cli *cli)
{
    if (cli->name && (cli->host || cli->socket))
        return cli_usage(cli, "--cluster and %s cannot be combined",
                         cli->host ? "--host" : "--socket");
    /* An unset variable in a script must not lead to the local cluster. */
    if (cli->name && !*cli->name)
        return cli_usage(cli, "--cluster needs a name");
    if (cli->name)
        setenv("CLUSPORT_CLUSTER", cli->name, 1);
    if (cli->host || cli->socket || cli->files)
        unsetenv("CLUSPORT_CLUSTER"); /* the library would prefer it to the socket */
    const char *name = getenv("CLUSPORT_CLUSTER");
    cli->name = name && *name ? name : NULL;
    if (cli->host)
        return cli_connect_host(cli);
    if (cli->socket)
        setenv("CLUSPORT_SOCKET", cli->socket, 1);
    return 0;
}

const char *cli_socket(void)
{
    const char *given = getenv("CLUSPORT_SOCKET");
    return given && *given ? given : DEFAULT_SOCKET;
}

int cli_open(struct cli *cli)
{
    if (!cli->cluster)
        cli->cluster = OpenCluster(NULL);
    if (cli->cluster)
        return 0;
    if (cli->files)
        return cli_fail(cli, 0, "clusport-replayd does not serve the reconstructed cluster");
    if (cli->name)
        return cli_fail(cli, GetLastError(), "cannot open the cluster '%s'", cli->name);
    if (cli->host && GetLastError() == RPC_S_SERVER_UNAVAILABLE)
        return cli_fail(
            cli, RPC_S_SERVER_UNAVAILABLE,
            "cannot open the cluster at %s, where sshd must allow the forwarding of sockets",
            cli->host);
    return cli_fail(cli, GetLastError(), "cannot open the cluster at %s",
                    cli->host ? cli->host : cli_socket());
}

bool is_reached_by_tcp(HCLUSTER cluster)
{
    DWORD size = 0;
    return ClusportGetAddress(cluster, NULL, &size) == ERROR_SUCCESS && size > 1;
}

bool cli_is_elsewhere(const struct cli *cli)
{
    return cli->host || is_reached_by_tcp(cli->cluster);
}

char *answering_node(const struct cli *cli)
{
    HCLUSTER cluster = cli->cluster;
    CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};
    char address[128] = "";
    DWORD size = sizeof(address);
    if (!is_reached_by_tcp(cluster) && !cli_has_several_hosts(cli))
        return NULL;
    ClusportGetServiceInfo(cluster, &info);
    ClusportGetAddress(cluster, address, &size);
    _cleanup_free_ char *node = text_from_wide(info.szNodeName);
    return *address ? formatted_text("%s (%s)", node, address) : TAKE_PTR(node);
}
