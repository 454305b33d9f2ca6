/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_ZONE_H
#define REPLAY_ZONE_H

#include "replay/inputs.h"

/* Sets in->zone if the file shows the cluster's time zone better than the earlier files did. */
void zone_learn(struct inputs *in, const struct found_file *file);

#endif
