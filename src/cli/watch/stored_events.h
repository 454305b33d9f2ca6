/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_STORED_EVENTS_H
#define CLI_WATCH_STORED_EVENTS_H

#include <time.h>

#include <clusport.h>

#include "cli/cli.h"

/* Finds the last revision before the time `since`. Returns 0 or an exit code. */
int find_revision_before(struct cli *cli, time_t since, ULONGLONG *ret);
/* Gets the next notification, and waits for it only while the port has not reached the revision
 * `head`: old changes come from the journal, which takes time. */
DWORD next_stored_notification(HCHANGE port, ULONGLONG head, CLUSPORT_NOTIFICATION **ret);

#endif
