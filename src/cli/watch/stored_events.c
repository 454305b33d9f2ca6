/* SPDX-License-Identifier: MIT */
#include "cli/watch/stored_events.h"

#include "base/clock.h"
#include "cli/text/diagnostics.h"

/* This file reads events that are already stored. */

#define STORED_STEP_MS 20
#define STORED_PATIENCE_MS 30000 /* longest wait for a service that does not answer */

DWORD next_stored_notification(HCHANGE port, ULONGLONG head, CLUSPORT_NOTIFICATION **ret)
{
    DWORD r = ClusportGetNotification(port, 0, ret);
    for (DWORD waited = 0; r == WAIT_TIMEOUT && waited < STORED_PATIENCE_MS;
         waited += STORED_STEP_MS) {
        CLUSPORT_POSITION now = {.cbSize = sizeof(now)};
        if (ClusportGetPosition(port, &now) != ERROR_SUCCESS || now.ullRevision >= head)
            break;
        r = ClusportGetNotification(port, STORED_STEP_MS, ret);
    }
    return r;
}

int find_revision_before(struct cli *cli, time_t since, ULONGLONG *ret)
{
    CLUSPORT_OPTIONS options = {.cbSize = sizeof(options), .fSince = TRUE};
    CLUSPORT_NOTIFICATION *n;
    ULONGLONG head = 0, before_loss = 0;
    bool is_after_loss = false, is_found = false;
    HCHANGE port = NULL;
    /* If this fails, all changes are read. */
    if (since > 0 && since < INT64_MAX / NS_PER_S)
        ClusportFindRevision(cli->cluster, (LONGLONG)since * NS_PER_S, &options.ullSince);
    DWORD r = ClusportGetRevision(cli->cluster, &head);
    if (r == ERROR_SUCCESS)
        r = ClusportCreatePort(cli->cluster, NULL, 0, &options, &port);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot read the events");
    *ret = options.ullSince;
    while (!is_found && *ret < head && next_stored_notification(port, head, &n) == ERROR_SUCCESS) {
        if (n->ullLostCount) {
            is_after_loss = true;
            before_loss = n->ullLostFirst - 1;
        } else if (n->llTime / NS_PER_S >= since) {
            is_found = true;
            if (is_after_loss) /* requested events may be lost, and the watch reports that */
                *ret = before_loss;
        } else {
            is_after_loss = false;
            *ret = n->ullRevision;
        }
        ClusportFreeNotification(n);
    }
    CloseClusterNotifyPort(port);
    return EXIT_DONE;
}
