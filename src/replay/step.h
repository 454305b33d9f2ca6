/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_STEP_H
#define REPLAY_STEP_H

#include "replay/player.h"
#include "replay/results.h"

/* Plays the way from one file to the next: first what the scheduler has planned for the earlier one, and then what has made it run
 * again. The functions return false if a patch did not fit. */

struct file_step {
    struct player *player;
    const xmlNode *later;       /* <cib> */
    int64_t since_ms, until_ms; /* the times of the two files */
    struct results results;
    bool has_one_author; /* the configuration has changed at most once */
    bool has_new_dc;
    bool is_opening; /* the earlier CIB is made up: opening.h */
    const struct cluster_timing *timing;
    int64_t
        most_silence_ms; /* Corosync takes at most this long to give up the nodes that are lost */
    int64_t
        unprobed_ms; /* what the first operation in a history finds may have been so since then */
};

bool step_play_results(const struct file_step *s);
/* Plays only the ends of shutdowns, for a time in which nothing shows whether their stops were done. */
void step_play_departures(const struct file_step *s);
bool step_play_causes(const struct file_step *s);
/* Returns the earliest time at which a node can have gone that the later file shows as lost. The results must have been played. */
int64_t step_find_earliest_loss(const struct file_step *s);

#endif
