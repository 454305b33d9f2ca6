/* SPDX-License-Identifier: MIT */
#ifndef BASE_QUOTA_H
#define BASE_QUOTA_H

#include <stdint.h>

/* A limit on a resource, and the amount in use. Quotas form a tree: the amount of a process also
 * counts for its user, and that of a user for all users. */
struct quota {
    struct quota *parent; /* NULL for the root */
    uint64_t used, max;
};

/* Takes the amount from q and all its parents. Returns false, and takes nothing, if one of them has
 * too little left. */
bool quota_take(struct quota *q, uint64_t amount);
void quota_take_anyway(struct quota *q, uint64_t amount); /* may exceed `max` */
void quota_give(struct quota *q, uint64_t amount);

#endif
