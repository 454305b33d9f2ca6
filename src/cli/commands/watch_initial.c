/* SPDX-License-Identifier: MIT */
#include "cli/commands/watch_initial.h"

#include <windows.h>

#include "base/macro.h"
#include "cli/session/outages.h"
#include "cli/text/diagnostics.h"

/* Quorum may come or go while the snapshot is made, so it is read before and afterwards. */

#define ASK_AGAIN_MS 200

static const CLUSPORT_OPTIONS with_snapshot = {.cbSize = sizeof(with_snapshot), .fSnapshot = TRUE};

/* Returns ERROR_CLUSTER_NODE_NOT_READY without quorum, or the result of the question. */
static DWORD require_quorum(const struct cli *cli)
{
    BOOL has_quorum;
    const DWORD r = ClusportGetQuorum(cli->cluster, &has_quorum);
    return r == ERROR_SUCCESS && !has_quorum ? ERROR_CLUSTER_NODE_NOT_READY : r;
}

static DWORD try_initial_port(struct cli *cli, const CLUSPORT_FILTER *filter, HCHANGE *ret)
{
    DWORD r = require_quorum(cli);
    if (r == ERROR_SUCCESS)
        r = ClusportCreatePort(cli->cluster, filter, 1, &with_snapshot, ret);
    if (r != ERROR_SUCCESS)
        return r;
    r = require_quorum(cli);
    if (r != ERROR_SUCCESS)
        CloseClusterNotifyPort(*ret);
    return r;
}

/* May return early. Unlike a call to the service, a port keeps the deadline during an outage. */
static void await_current_port(const struct cli *cli, const struct deadline *deadline)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "port.current"};
    CLUSPORT_NOTIFICATION *n = NULL;
    HCHANGE port;
    if (ClusportCreatePort(cli->cluster, &filter, 1, NULL, &port) == ERROR_SUCCESS) {
        ClusportGetNotification(port, deadline_left(deadline), &n);
        CloseClusterNotifyPort(port);
    }
    if (!n)
        Sleep(MIN(deadline_left(deadline), ASK_AGAIN_MS));
    ClusportFreeNotification(n);
}

DWORD create_initial_port_with_quorum(struct cli *cli, const CLUSPORT_FILTER *filter,
                                      const struct deadline *deadline, HCHANGE *ret)
{
    DWORD r = try_initial_port(cli, filter, ret);
    if (r != ERROR_CLUSTER_NODE_NOT_READY)
        return r;
    cli_note(cli, "this node has no quorum; waiting for it before reading the states");
    while (r == ERROR_CLUSTER_NODE_NOT_READY || is_outage(cli, r)) {
        await_current_port(cli, deadline);
        if (deadline_left(deadline) == 0)
            return WAIT_TIMEOUT;
        r = try_initial_port(cli, filter, ret);
    }
    return r;
}

DWORD create_initial_port_or_warn(struct cli *cli, const CLUSPORT_FILTER *filter, HCHANGE *ret)
{
    const bool had_none = require_quorum(cli) == ERROR_CLUSTER_NODE_NOT_READY;
    const DWORD r = ClusportCreatePort(cli->cluster, filter, 1, &with_snapshot, ret);
    if (r == ERROR_SUCCESS && (had_none || require_quorum(cli) == ERROR_CLUSTER_NODE_NOT_READY))
        cli_note(cli, "this node has no quorum, so these are the last known states");
    return r;
}
