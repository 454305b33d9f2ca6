/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_INQUIRY_H
#define PACEMAKER_ADAPTER_CAUSE_INQUIRY_H

#include "pacemaker-adapter/cause/conclusion.h"
#include "pacemaker-adapter/cause/evidence.h"

/* Finds the cause of a disturbance. A failure of one of the group's resources or an outage of its
 * node is an obvious cause. In other cases the scheduler is replayed on past CIBs: the cause is the
 * change, or the passage of time, after which it first planned the operation that disturbed the
 * group. */

/* Steps of the answer are dated as if the disturbance had just begun. */
struct inquiry_result inquiry_explain(const struct recollection *past, struct inquiry_cache *cache,
                                      const struct disturbance *d);
/* Returns an answer if ClusPort's own request forced the stop. This needs no replay if nothing else
 * changed around that time. If something did, the cache must have the replay for the moment just
 * before the request. In all other cases the answer is NULL. */
struct inquiry_result inquiry_explain_by_request(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d);
/* Chooses the next moment to replay when there is a deadline. Returns the moment that
 * inquiry_explain_in_haste() needs if its replay is missing, and otherwise `needed`. */
struct moment inquiry_choose_replay(const struct recollection *past, struct inquiry_cache *cache,
                                    const struct disturbance *d, struct moment needed);
/* Returns the best available answer when the deadline has passed. One replay is enough for the
 * usual case: the scheduler did not plan the group's first operation before the last change, and
 * that change concerns the group. ClusPort's own request needs no replay. */
struct inquiry_result inquiry_explain_in_haste(const struct recollection *past,
                                               struct inquiry_cache *cache,
                                               const struct disturbance *d);
/* Explains the first failed operation in the disturbance's report, regardless of what else was in
 * progress. It needs no replay. */
struct inquiry_result inquiry_explain_failure(const struct recollection *past,
                                              struct inquiry_cache *cache,
                                              const struct disturbance *d);

#endif
