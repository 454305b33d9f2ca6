/* SPDX-License-Identifier: MIT */
#ifndef RPC_SERVER_ACCOUNT_H
#define RPC_SERVER_ACCOUNT_H

#include "rpc/principal.h"
#include "rpc/rpc.h"

/* Accounts count how much of the server is in use. They form a tree: the root has the trusted users
 * and one account for all untrusted users, and each user has its processes. The root keeps all
 * other accounts in a hash table. */
struct account {
    struct account *parent;   /* a counted reference, or NULL in the root */
    struct account **buckets; /* the hash table, in the root only */
    struct account *next;     /* next account in the bucket */
    struct principal_id id;   /* id of the user or process */
    unsigned references;
    struct quota of[RPC_LIMIT_COUNT];
    /* The time for which the requests of a user or process have recently kept the loop busy, and
     * when that was. */
    uint64_t busy_ns, busy_at_ns;
};

/* Creates the root. Returns NULL if out of memory. */
struct account *account_create(const uint64_t max[RPC_LIMIT_COUNT]);
/* Returns a reference to the account of the client's process, or NULL if out of memory. */
struct account *account_of_process(struct account *whole, const struct principal *client,
                                   bool (*trusted)(void *context, const struct principal *client),
                                   void *context);
struct account *account_ref(struct account *a);
void account_unref(struct account *a); /* accepts NULL */

/* Notes that requests of the process have kept the loop busy from `begun` to `now`. */
void account_add_time(struct account *process, uint64_t begun_ns, uint64_t now_ns);
/* Returns a rank; the smallest is served first. Trusted users come first, then those who have
 * recently taken least time. */
uint64_t account_turn(const struct account *process, uint64_t now_ns);

#endif
