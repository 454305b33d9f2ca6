/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_CONCLUSION_H
#define PACEMAKER_ADAPTER_CAUSE_CONCLUSION_H

#include "pacemaker-adapter/cause/comparison.h"

/* Turns the findings of a comparison into the result of an inquiry: it chooses the main finding and
 * writes the summary. */

struct inquiry_result {
    json_t *answer; /* NULL if the replay for `needed` must first be in the cache */
    /* the outage that the answer describes, or NULL; valid until the next inquiry */
    struct outage *outage;
    int64_t decided_ms; /* when the change that the answer describes arrived, or 0 */
    struct moment needed;
};

/* Returns the name that clients know the group by, or else its XML id. */
const char *conclusion_find_group_name(const struct scope *s, const char *group);
/* Returns the result for the group. At least one finding must concern the group directly. If
 * `group` is NULL, any finding qualifies. */
struct inquiry_result conclusion_draw(const struct comparison *c, const char *group);
struct inquiry_result conclusion_give_up(const char *summary);

#endif
