/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SOURCE_H
#define REPLAY_SOURCE_H

#include "replay/replay.h"

/* Returns the JSON object that describes which files the replayed history is based on, and what is
 * missing from them. See README.md. */
json_t *source_describe(const struct inputs *in, const struct sequence *sequence,
                        const struct replay_result *played, const struct player *player);

#endif
