/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SEQUENCE_H
#define REPLAY_SEQUENCE_H

#include "replay/fencings.h"
#include "replay/inputs.h"

/* Puts the files of all nodes into the one order in which the cluster has had them. */

struct link {
    struct input *input;
    bool follows_hole;  /* the numbers of the files show that some are missing before it */
    GHashTable *clocks; /* those of its era */
    int64_t lead;       /* by so many seconds all of them were ahead of the next era's */
};

struct sequence {
    GArray *links;      /* of struct link; it has at least one */
    GHashTable *clocks; /* those of the last era: clocks.h */
    GPtrArray *eras;    /* has the clocks of each */
    GArray *fencings;   /* see fencings_read() */
};

/* Changes the times of the inputs to those of one clock. PRE: there is an input. */
void sequence_init(struct sequence *s, const struct inputs *in);
void sequence_fini(struct sequence *s);
/* Returns whether nodes have left the writer of a file, and all of them by a shutdown. */
bool sequence_is_left_alone(const struct input *i);

static inline const struct link *sequence_at(const struct sequence *s, guint index)
{
    return &g_array_index(s->links, struct link, index);
}

#endif
