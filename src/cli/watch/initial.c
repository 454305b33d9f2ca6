/* SPDX-License-Identifier: MIT */
#include "cli/watch/initial.h"

#include "base/macro.h"
#include "cli/text/diagnostics.h"

#define STEP_MS 1000u /* a snapshot without a match ends no wait */

static void explain_wait_for_states(struct cli *cli)
{
    BOOL has_quorum;
    if (ClusportGetQuorum(cli->cluster, &has_quorum) == ERROR_SUCCESS && !has_quorum)
        cli_note(cli, "this node has no quorum; waiting for it before reading the states");
    else
        cli_note(cli, "the present states are unknown, and 'clusport status' says why; waiting");
}

DWORD begin_initial_state(struct cli *cli, HCHANGE port, const struct deadline *deadline,
                          CLUSPORT_NOTIFICATION **ret)
{
    for (DWORD wait_ms = 0;;) {
        CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
        const DWORD r = ClusportGetNotification(port, wait_ms, ret);
        if (r != WAIT_TIMEOUT)
            return r;
        if (ClusportGetPosition(port, &position) != ERROR_IO_PENDING)
            return ERROR_SUCCESS;
        if (wait_ms == 0)
            explain_wait_for_states(cli);
        wait_ms = MIN(deadline_left(deadline), STEP_MS);
        if (wait_ms == 0)
            return WAIT_TIMEOUT;
    }
}
