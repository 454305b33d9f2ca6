/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENTS_ACTOR_H
#define CLI_EVENTS_ACTOR_H

#include <clusport.h>

#include "cli/cli.h"

/* These facts about a cluster decide how the origin of its events is worded. */
struct actor_context {
    bool is_elsewhere;      /* the cluster is remote, so local user accounts do not apply */
    bool is_single_machine; /* the cluster has nowhere to fail over to */
};
struct actor_context actor_context_of(const struct cli *cli);
/* Returns the origin of a change as a malloc'ed text, such as "request by alice" or "restart". */
char *actor_text(const CLUSPORT_NOTIFICATION *n, const struct actor_context *c);

#endif
