/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_SNAPSHOT_FILTER_H
#define CHANGE_SNAPSHOT_FILTER_H

#include "change/selection.h"

/* A snapshot has two sorts of records. An object comes as its ADDED kind, with its state; the
 * cluster as CLUSTER_RENAME, and the registry as keys and values. Each other record has the present
 * value of its own kind. This file says which of them a filter gets, and sends that to the
 * service. */

struct kind_set {
    uint64_t words[(CHANGE_KIND_COUNT + 63) / 64];
};

static inline bool kind_set_has(const struct kind_set *set, enum change_kind kind)
{
    return set->words[kind / 64] >> kind % 64 & 1;
}

static inline void kind_set_add(struct kind_set *set, enum change_kind kind)
{
    set->words[kind / 64] |= 1ull << kind % 64;
}

/* Removes a kind, and returns whether the set had it. */
static inline bool kind_set_take(struct kind_set *set, enum change_kind kind)
{
    const bool had = kind_set_has(set, kind);
    set->words[kind / 64] &= ~(1ull << kind % 64);
    return had;
}

void kind_set_unite(struct kind_set *set, const struct kind_set *other);
struct kind_set kind_set_of_type(const struct kind_set *set, enum object_type type);
bool kind_set_is_empty(const struct kind_set *set);

/* Returns the kind of an object's own record, or CHANGE_NONE for the registry and the quorum. */
enum change_kind snapshot_object_kind(enum object_type type);
/* Returns the kinds of the records for one pattern, which matches these kinds of events. */
struct kind_set snapshot_kinds_of_pattern(const struct kind_set *events);

struct snapshot_filter {
    struct kind_set kinds; /* of records */
    const char *object_id; /* an id, or the path of a key with all below it; NULL for any object */
    const struct selection *selection;
};

/* The service walks over the objects once for each filter. A port with more or larger filters, or
 * with too many patterns, asks for its kinds of all objects. */
#define SNAPSHOT_MAX_FILTERS 100
#define SNAPSHOT_MAX_FILTERS_SIZE (4u << 20) /* bytes of the wire form */

struct snapshot_filters {
    struct snapshot_filter items[SNAPSHOT_MAX_FILTERS];
    struct selection *selections[SNAPSHOT_MAX_FILTERS]; /* those of the items */
    size_t count;
};

/* Appends a filter to the wire form of a list. Returns 0 or -ENOMEM. */
int snapshot_filter_encode(const struct snapshot_filter *f, struct buffer *out);
/* Fills an empty list, which borrows the ids from data. Skips the kinds of later releases. Returns
 * 0, -EINVAL, -E2BIG or -ENOMEM; the list needs snapshot_filters_fini() even then. */
int snapshot_filters_decode(const void *data, size_t size, struct snapshot_filters *ret);
void snapshot_filters_fini(struct snapshot_filters *list);

#endif
