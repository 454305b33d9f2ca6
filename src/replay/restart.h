/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_RESTART_H
#define REPLAY_RESTART_H

#include "pacemaker-adapter/snapshot.h"
#include "replay/sequence.h"

/* Detects restarts of Pacemaker that no file shows directly. Both a restart and a refresh erase the
 * operation histories, so the next probes decide: it was a refresh if they find a resource running,
 * or if the same run of the DC scheduled them. */

struct neighbours {
    const struct inputs *in;
    const struct sequence *sequence;
    guint index; /* of the later file */
    const struct input *earlier;
    const struct cluster_snapshot *snapshot; /* of the earlier file */
};

bool restart_of_all_nodes(const struct neighbours *pair);
/* A node that reboots within the token timeout can be back before the scheduler runs. */
bool restart_of_one_node(const struct neighbours *pair);

#endif
