/* SPDX-License-Identifier: MIT */
#ifndef ENGINE_PACEMAKER_MIRROR_FAILURE_H
#define ENGINE_PACEMAKER_MIRROR_FAILURE_H

#include <jansson.h>

#include "model/model.h"

/* Takes a resource's last failure from its report, in the words that users are to see. */

struct reported_failure {
    char *text;   /* replaces the reported text, or is NULL */
    char *detail; /* the reported detail with `text` in it, or NULL */
    int64_t time_ns;
    struct failure facts;
};

/* Returns the time of the failure in the resource's report `o`, or 0. */
int64_t mirror_failure_time_ns(const json_t *o);
/* Call this before the resource changes, because a change forgets the loss that explains the
 * failure. */
struct reported_failure mirror_read_failure(struct model *m, const struct resource *r,
                                            const json_t *o);
/* Returns whether the failure is new to the model. */
bool mirror_record_failure(struct model *m, const struct resource *r, const json_t *o,
                           const struct reported_failure *f);
void reported_failure_fini(struct reported_failure *f);

#endif
