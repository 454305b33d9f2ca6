/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SOURCE_H
#define REPLAY_SOURCE_H

#include "replay/replay.h"

/* Returns the object that says what a history rests on, and what it lacks: README.md. */
json_t *source_describe(const struct inputs *in, const struct sequence *sequence,
                        const struct replay_result *played, const struct player *player);

#endif
