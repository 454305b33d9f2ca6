/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_EVIDENCE_H
#define PACEMAKER_ADAPTER_CAUSE_EVIDENCE_H

#include "pacemaker-adapter/cause/comparison.h"
#include "pacemaker-adapter/cause/search.h"

/* Looks up what an inquiry reasons from: how two moments differ, which findings concern a group,
 * and what happened to the group first. A comparison that is returned belongs to the cache, and is
 * valid until the cache is asked for another one. */

#define MAX_HIDDEN_INPUTS 16

/* Inquiries share their results, because one cause often affects many groups. */
struct inquiry_cache {
    GPtrArray *replays;
    struct comparison *comparison; /* the last one, or NULL */
};

const struct comparison *evidence_compare_moments(const struct recollection *past,
                                                  struct inquiry_cache *cache, struct moment from,
                                                  struct moment to);
const struct comparison *evidence_compare_entry(const struct recollection *past,
                                                struct inquiry_cache *cache, uint64_t number);
/* Returns the first finding that concerns the group directly, or NULL. A group of NULL matches
 * all. */
const struct finding *evidence_find_direct(const struct comparison *c, const char *group);
/* A finding without groups, such as an option of the cluster, can concern any. A group of NULL
 * matches all. */
bool evidence_may_concern(const struct finding *f, const char *group);
bool evidence_has_date(const struct comparison *c);
/* Finds the group's first operation in the timeline entries that the disturbance's report covers.
 * If it is a failure, returns the comparison for its entry. Otherwise fills in `goal` from the
 * operation, if there is one, and returns NULL. */
const struct comparison *evidence_find_first_operation(const struct recollection *past,
                                                       struct inquiry_cache *cache,
                                                       const struct disturbance *d,
                                                       struct search_goal *goal);
/* Returns the comparison for the entry in which a resource of the group died (see timeline.h), or
 * NULL. A death that an earlier report has shown does not count. */
const struct comparison *evidence_find_own_death(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d);

#endif
