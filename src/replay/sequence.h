/* SPDX-License-Identifier: MIT */
#ifndef REPLAY_SEQUENCE_H
#define REPLAY_SEQUENCE_H

#include "replay/fencings.h"
#include "replay/inputs.h"

/* Merges the files of all nodes into one sequence, in the order in which the cluster went through
 * their states. */

struct link {
    struct input *input;
    bool follows_hole;  /* the numbers of the files show that some are missing before it */
    GHashTable *clocks; /* clock skews in the input's era: see clocks_compare() */
    /* This many seconds were subtracted from the input's time, because a clock was set back
     * later. */
    int64_t lead;
};

struct sequence {
    GArray *links;      /* of struct link; it has at least one */
    GHashTable *clocks; /* clock skews in the last era: see clocks_compare() */
    GPtrArray *eras;    /* table of clock skews for each era */
    GArray *fencings;   /* see fencings_read() */
};

/* Changes the times of the inputs to those of one clock. PRE: there is an input. */
void sequence_init(struct sequence *s, const struct inputs *in);
void sequence_fini(struct sequence *s);
/* Returns whether the file shows at least one node as absent, and all absent nodes have shut down
 * cleanly. */
bool sequence_is_left_alone(const struct input *i);

static inline const struct link *sequence_at(const struct sequence *s, guint index)
{
    return &g_array_index(s->links, struct link, index);
}

#endif
