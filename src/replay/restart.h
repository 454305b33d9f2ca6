/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_RESTART_H
#define REPLAY_RESTART_H

#include "pacemaker-adapter/snapshot.h"
#include "replay/sequence.h"

/* Finds restarts that no file shows. A restart erases the histories, and so does a refresh. Only after a refresh do the next probes
 * find anything running, or come from the same DC. */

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
