/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_SELECTION_H
#define CHANGE_SELECTION_H

#include "base/buffer.h"
#include "base/map.h"
#include "change/change.h"

/* A selection says which objects a program wants; CLUSPORT_SELECTION in clusport.h has the rules.
 * It never changes, and knows nothing of the cluster. NULL is the selection of all objects, and
 * each function accepts it. */
struct selection;

#define SELECTION_MAX_SIZE (1u << 20) /* bytes of the wire form */
/* The service compares each pattern with each object, whereas it looks names up. So these limits
 * hold for all selections of a request together. A "*" alone costs nothing, and does not count. */
#define SELECTION_MAX_PATTERNS 64
#define SELECTION_MAX_PATTERN_BYTES (16u << 10)
#define SELECTION_LIMIT_TEXT "a request may have 64 patterns, with 16 KiB together"

struct pattern_total {
    size_t count, bytes;
};

void selection_count_patterns(const struct selection *s, struct pattern_total *total);
bool selection_allows_patterns(struct pattern_total total);

/* Copies three lists, each of which ends with NULL, or is NULL if it is not given. Returns 0,
 * -ENOMEM, -E2BIG, or -EINVAL for an unknown type of object or a text that is not UTF-8. */
int selection_create(const char *const *objects, const char *const *groups,
                     const char *const *types, struct selection **ret);
void selection_destroy(struct selection *s);

/* Appends the wire form, which is empty for NULL. Returns 0 or -ENOMEM. */
int selection_encode(const struct selection *s, struct buffer *out);
/* Checks and copies a wire form. Fails as selection_create() does. */
int selection_decode(const void *data, size_t size, struct selection **ret);
int selection_copy(const struct selection *s, struct selection **ret); /* 0 or -ENOMEM */

struct selection_object {
    enum object_type type;
    const char *id, *name;
    const char *group_id, *group_name, *type_name; /* read only for a resource; NULL if unknown */
};

bool selection_matches(const struct selection *s, const struct selection_object *o);
/* Returns whether any object of this type can match. */
bool selection_admits_type(const struct selection *s, enum object_type type);

/* These are the two halves of selection_matches(), for a caller that follows groups itself. */
bool selection_matches_but_for_group(const struct selection *s, const struct selection_object *o);
bool selection_matches_group(const struct selection *s, const char *id, const char *name);
bool selection_has_groups(const struct selection *s); /* whether that list is given */

/* These return a map whose keys are the names or ids of all objects of the type that can match, or
 * of all their groups. A caller can look those up, and must still ask selection_matches(). They
 * return NULL if the list is not given or has a pattern: then any object may match. */
const struct map *selection_exact_objects(const struct selection *s, enum object_type type);
const struct map *selection_exact_groups(const struct selection *s);

static inline void selection_destroyp(struct selection **s)
{
    selection_destroy(*s);
}

#endif
