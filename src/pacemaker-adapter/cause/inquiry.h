/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_INQUIRY_H
#define PACEMAKER_ADAPTER_CAUSE_INQUIRY_H

#include "pacemaker-adapter/cause/conclusion.h"
#include "pacemaker-adapter/cause/evidence.h"

/* Finds the cause of a disturbance. A failure of the group's own resource and the outage of its node are plain. Otherwise the
 * scheduler decides: the cause is the change, or the passage of time, since which it has wanted to do what it then did. */

/* Steps of the answer are dated as if the disturbance had just begun. */
struct inquiry_result inquiry_explain(const struct recollection *past, struct inquiry_cache *cache,
                                      const struct disturbance *d);
/* Answers without a replay if ClusPort's own request has forced the stop, and nothing else has
 * changed around it. After a recent change it needs the replay just before the request. Otherwise the answer is NULL. */
struct inquiry_result inquiry_explain_by_request(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d);
/* Returns the moment to replay next if time may run out: that which inquiry_explain_in_haste() lacks, or else the needed one. */
struct moment inquiry_choose_replay(const struct recollection *past, struct inquiry_cache *cache,
                                    const struct disturbance *d, struct moment needed);
/* Answers when the time is up. One replay proves the usual case: the scheduler did not want the group's first operation before the
 * last change, and that change concerns the group. ClusPort's own request needs no replay. */
struct inquiry_result inquiry_explain_in_haste(const struct recollection *past,
                                               struct inquiry_cache *cache,
                                               const struct disturbance *d);
/* Explains the first failure of an operation that the report has shown, whatever was under way. It needs no replay. */
struct inquiry_result inquiry_explain_failure(const struct recollection *past,
                                              struct inquiry_cache *cache,
                                              const struct disturbance *d);

#endif
