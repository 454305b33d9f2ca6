/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_INITIAL_H
#define CLI_WATCH_INITIAL_H

#include <clusport.h>

#include "cli/cli.h"
#include "cli/requests/deadline.h"

/* Gets the first notification of a port with a snapshot, and tells the user if the port holds that
 * back. *ret stays as it is if no object matches. Returns a Win32 code, and WAIT_TIMEOUT if the
 * states are still unknown at the deadline. */
DWORD begin_initial_state(struct cli *cli, HCHANGE port, const struct deadline *deadline,
                          CLUSPORT_NOTIFICATION **ret);

#endif
