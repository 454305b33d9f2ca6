/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_REPLAY_H
#define REPLAY_REPLAY_H

#include "replay/player.h"
#include "replay/sequence.h"

/* Plays all files of a sequence, and decides where the record has gaps. */

struct replay_result {
    const struct input *last;     /* NULL if no file was well-formed */
    const struct input *minority; /* the files end with this one, which has no quorum; or NULL */
    int64_t began_ms;
    unsigned malformed_count;
    int64_t first_hole_ms; /* when the first gap for missing files began, or 0 */
};

typedef void replay_progress(unsigned done, unsigned total);

struct replay_result replay_sequence(const struct inputs *in, const struct sequence *sequence,
                                     struct player *player, replay_progress *progress);

/* Returns the command that collects the files of all nodes since that time, for g_free(). */
char *replay_name_collection(int64_t since_ms);

#endif
