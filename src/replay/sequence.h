/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SEQUENCE_H
#define REPLAY_SEQUENCE_H

#include "replay/inputs.h"

/* Puts the files of all nodes into the one order in which the cluster has had them. */

struct link {
    struct input *input;
    bool follows_hole; /* the numbers of the files show that some are missing before it */
};

struct sequence {
    GArray *links;      /* of struct link; it has at least one */
    GHashTable *clocks; /* see clocks.h */
};

/* Changes the times of the inputs to those of one clock. PRE: there is an input. */
void sequence_init(struct sequence *s, const struct inputs *in);
void sequence_fini(struct sequence *s);

static inline const struct link *sequence_at(const struct sequence *s, guint index)
{
    return &g_array_index(s->links, struct link, index);
}

#endif
