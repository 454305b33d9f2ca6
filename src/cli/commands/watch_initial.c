/* SPDX-License-Identifier: MIT */
#include "cli/commands/watch_initial.h"

#include <string.h>

#include <windows.h>

#include "base/macro.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

static const CLUSPORT_OPTIONS with_snapshot = {.cbSize = sizeof(with_snapshot), .fSnapshot = TRUE};

/* A second port, the witness, says whether the node has the present states. It must be current
 * before the snapshot, and still afterwards. */
struct currency_witness {
    HCHANGE port;
    bool is_current;
    bool has_explained; /* the user knows why the watch waits */
};

static DWORD open_witness(struct cli *cli, struct currency_witness *w)
{
    const CLUSPORT_FILTER filter = {.cbSize = sizeof(filter), .pszKinds = "port.*"};
    CloseClusterNotifyPort(TAKE_PTR(w->port));
    return ClusportCreatePort(cli->cluster, &filter, 1, NULL, &w->port);
}

static void explain_wait_for_states(struct cli *cli, const CLUSPORT_NOTIFICATION *stale)
{
    _cleanup_free_ char *reason = text_from_wide(stale->NewValue.pData);
    if (strcmp(reason, "no-quorum") == 0)
        cli_note(cli, "this node has no quorum; waiting for it before reading the states");
    else
        cli_note(cli, "the present states are unknown (%s); waiting for them", reason);
}

static DWORD read_witness(struct cli *cli, struct currency_witness *w, DWORD wait_ms)
{
    CLUSPORT_NOTIFICATION *n;
    DWORD r = ClusportGetNotification(w->port, wait_ms, &n);
    if (r != ERROR_SUCCESS)
        return r;
    w->is_current = strcmp(n->pszKind, "port.current") == 0;
    if (strcmp(n->pszKind, "port.lost") == 0) {
        r = open_witness(cli, w);
    } else if (!w->is_current && !w->has_explained) {
        explain_wait_for_states(cli, n);
        w->has_explained = true;
    }
    ClusportFreeNotification(n);
    return r;
}

/* Leaves *ret NULL if the witness has had news meanwhile. */
static DWORD try_initial_port(struct cli *cli, struct currency_witness *w,
                              const CLUSPORT_FILTER *filter, HCHANGE *ret)
{
    DWORD r = ClusportCreatePort(cli->cluster, filter, 1, &with_snapshot, ret);
    if (r != ERROR_SUCCESS)
        return r;
    r = read_witness(cli, w, 0);
    if (r == WAIT_TIMEOUT)
        return ERROR_SUCCESS;
    CloseClusterNotifyPort(TAKE_PTR(*ret));
    return r;
}

DWORD create_initial_port_when_current(struct cli *cli, const CLUSPORT_FILTER *filter,
                                       const struct deadline *deadline, HCHANGE *ret)
{
    struct currency_witness w = {0};
    DWORD r = open_witness(cli, &w);
    *ret = NULL;
    while (r == ERROR_SUCCESS && !*ret) {
        if (w.is_current)
            r = try_initial_port(cli, &w, filter, ret);
        else
            r = read_witness(cli, &w, deadline_left(deadline));
    }
    CloseClusterNotifyPort(w.port);
    return r;
}

static bool lacks_quorum_now(const struct cli *cli)
{
    BOOL has_quorum;
    return ClusportGetQuorum(cli->cluster, &has_quorum) == ERROR_SUCCESS && !has_quorum;
}

/* Quorum may come or go while the snapshot is made. */
DWORD create_initial_port_or_warn(struct cli *cli, const CLUSPORT_FILTER *filter, HCHANGE *ret)
{
    const bool had_none = lacks_quorum_now(cli);
    const DWORD r = ClusportCreatePort(cli->cluster, filter, 1, &with_snapshot, ret);
    if (r == ERROR_SUCCESS && (had_none || lacks_quorum_now(cli)))
        cli_note(cli, "this node has no quorum, so these are the last known states");
    return r;
}
