/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_STEP_H
#define REPLAY_STEP_H

#include "replay/player.h"
#include "replay/results.h"

/* Replays the changes between two consecutive files: first the results of the transition that the
 * scheduler computed from the earlier file, and then the events that made it run again. The
 * functions return false if a patch failed to apply. */

struct file_step {
    struct player *player;
    const xmlNode *later;       /* <cib> */
    int64_t since_ms, until_ms; /* the times of the two files */
    struct results results;
    bool has_one_author; /* the configuration has changed at most once */
    bool has_new_dc;
    bool is_opening; /* the earlier CIB is made up: opening.h */
    const struct cluster_timing *timing;
    /* Corosync needs at most this long to declare the silent nodes lost. */
    int64_t most_silence_ms;
    /* After a history was erased, the state that its first operation finds may date back to this
     * time. */
    int64_t unprobed_ms;
};

bool step_play_results(const struct file_step *s);
/* Replays only the departures of the nodes that were shutting down. This is for a period in which
 * no file shows whether their stop operations completed. */
void step_play_departures(const struct file_step *s);
bool step_play_causes(const struct file_step *s);
/* Returns the earliest time at which a node that the later file shows as lost can have gone down.
 * The results must have been played first. */
int64_t step_find_earliest_loss(const struct file_step *s);

#endif
