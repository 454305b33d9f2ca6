/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_WATCH_INITIAL_H
#define CLI_COMMANDS_WATCH_INITIAL_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/requests/deadline.h"

/* These create the port of `watch --initial`. Without quorum its snapshot has only the last known
 * states. Both return a Win32 code. */

/* Waits until the node has the present states, because a hook acts on what it gets. Returns
 * WAIT_TIMEOUT at the deadline. */
DWORD create_initial_port_when_current(struct cli *cli, const CLUSPORT_FILTER *filter,
                                       const struct deadline *deadline, HCHANGE *ret);
/* Warns if there is no quorum. */
DWORD create_initial_port_or_warn(struct cli *cli, const CLUSPORT_FILTER *filter, HCHANGE *ret);

#endif
