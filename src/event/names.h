/* SPDX-License-Identifier: MIT */
#ifndef EVENT_NAMES_H
#define EVENT_NAMES_H

#include "base/buffer.h"
#include "change/change.h"
#include "event/name_list.h"

/* A change names other objects only by their ids. This table has the names of the cluster and
 * of some types of objects, as of the last change that it has learned from. */
struct event_names {
    uint32_t types;         /* 1 << object_type for the cluster, nodes, groups or resources */
    char *cluster;          /* NULL while it is unknown */
    struct name_list *read; /* a reference to the names that were read from the cluster, or NULL */
    struct map *learned;    /* by id, the names that differ from those; or NULL */
    uint64_t transaction;
    struct buffer deleted; /* ids that this transaction has deleted, each with its NUL */
};

void event_names_fini(struct event_names *t);
/* Returns whether the table must learn from each change of this kind to stay right. */
bool event_names_need_kind(const struct event_names *t, enum change_kind kind);
/* These return 0 or -ENOMEM. A change may be learned again, until the next one is. */
int event_names_set_cluster(struct event_names *t, const char *name);
int event_names_set(struct event_names *t, const char *id, const char *name);
int event_names_learn(struct event_names *t, const struct change *c);
/* Gives a name to an id that the table lacks. With "" it no longer lacks it, but knows no name. */
int event_names_add(struct event_names *t, const char *id, const char *name);
bool event_names_lack(const struct event_names *t, const char *id);
const char *event_names_find(const struct event_names *t, const char *id); /* NULL if unknown */

#endif
