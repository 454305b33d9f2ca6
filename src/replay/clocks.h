/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_CLOCKS_H
#define REPLAY_CLOCKS_H

#include "replay/inputs.h"

/* Finds by how much the clocks of the nodes differ. The DC dates a file, but each node dates its own operations, which must lie
 * between the file that has planned them and the next one. */

/* Returns a table from the id of a node to the seconds by which its clock is ahead, without the nodes that show no difference.
 * `inputs` are scheduler inputs, sorted by their writer and then in the order of writing. Only those of one era count. */
GHashTable *clocks_compare(const GPtrArray *inputs, unsigned era);

static inline int64_t clocks_read_lead(GHashTable *clocks, const char *node)
{
    return GPOINTER_TO_INT(g_hash_table_lookup(clocks, node));
}

#endif
