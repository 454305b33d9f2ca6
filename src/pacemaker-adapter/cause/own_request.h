/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_OWN_REQUEST_H
#define PACEMAKER_ADAPTER_CAUSE_OWN_REQUEST_H

#include "pacemaker-adapter/cause/conclusion.h"
#include "pacemaker-adapter/cause/evidence.h"

/* Recognizes ClusPort's own request as the cause of a disturbance, without searching for the
 * scheduler's turning point. */

/* Returns an answer only if the request forced the stop, and no other change can have caused it
 * first. Otherwise the answer is NULL. */
struct inquiry_result own_request_explain(const struct recollection *past,
                                          struct inquiry_cache *cache, const struct disturbance *d);
/* Explains a disturbance without running the scheduler. A request counts as the cause if it forces
 * the stop or is the only candidate. Otherwise the cause is unknown, with `excuse` as the
 * summary. */
struct inquiry_result own_request_explain_without_replay(const struct recollection *past,
                                                         struct inquiry_cache *cache,
                                                         const struct disturbance *d,
                                                         const struct search_goal *goal,
                                                         const char *excuse);

#endif
