/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_STANDBY_H
#define CLI_WATCH_STANDBY_H

#include <jansson.h>

#include "cli/cli.h"
#include "cli/requests/deadline.h"

/* A watch of --once-per-cluster stands by while another program has the turn of its reader. */
struct standby {
    bool is_announced;
    json_int_t turn;        /* the holder's turn when it was last seen, or 0 */
    struct deadline proven; /* the holder's first call in that turn has ended by this time */
};

/* Returns the reader as ClusportGetJournalStatus() describes it, or NULL. The caller owns it. */
json_t *fetch_reader(HCLUSTER cluster, const char *name);
/* Returns the reader if another program has its turn, or NULL. The first time it says so, if
 * wants_routine_notes(). The port must have no events that are delivered and not handled. */
json_t *standby_find_holder(struct cli *cli, struct standby *s, const char *name, HCHANGE port);
/* Returns whether the holder has got past the event at which this watch's hook has failed. Its
 * `revision` is 0 for a snapshot, and `limit_ms` is the hook's time limit. */
bool standby_is_relieved(struct standby *s, const json_t *reader, ULONGLONG revision,
                         DWORD limit_ms);

enum turn_standing { TURN_UNCONFIRMED, TURN_CONFIRMED, TURN_REPLACED };
/* Asks the cluster whether the reader is still held in this turn. It acknowledges no event. */
enum turn_standing standby_check_turn(struct cli *cli, const char *name, ULONGLONG turn);

#endif
