/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_CLOCKS_H
#define REPLAY_CLOCKS_H

#include "replay/inputs.h"

/* Estimates the clock skew between the nodes. The DC timestamps each scheduler input, but each node
 * timestamps its own operations. An operation must have run between the input that scheduled it and
 * the next input. */

/* Returns a table that maps a node id to the number of seconds by which the node's clock is ahead.
 * Nodes without a skew are omitted. `inputs` are scheduler inputs, sorted by the DC that wrote them
 * and then in the order of writing. Only the inputs of `era` are used (see struct input). */
GHashTable *clocks_compare(const GPtrArray *inputs, unsigned era);

static inline int64_t clocks_read_lead(GHashTable *clocks, const char *node)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(clocks, node));
}

#endif
