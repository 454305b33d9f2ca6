/* SPDX-License-Identifier: MIT */
#ifndef RPC_PRINCIPAL_H
#define RPC_PRINCIPAL_H

#include <stdint.h>
#include <stdlib.h>
#include <string.h>

/* An opaque id, which can only be compared. All zeroes is no user and no process. */
struct principal_id {
    uint8_t bytes[136];
};

/* A principal identifies the other end of a connection: the client that the transport found when it
 * accepted the connection, or the user for whom a program speaks (rpc_call_speak_for()). Quotas,
 * access and joining an association depend on nothing else. A principal does not change. */
struct principal {
    unsigned references;         /* used by one thread only */
    struct principal_id user;    /* ids of different transports differ */
    struct principal_id process; /* a process of that user, or a client on another machine */
    char name[128];              /* the user's name, for messages */
    bool local;                  /* the client is on this machine */
    bool privileged;             /* root, or the user that this process runs as */

    /* Records of changes and the list of ports show these. They are UINT32_MAX, 0 and "" if
     * unknown. For a client on another machine `program` is the user's name. */
    uint32_t uid, pid;
    char program[128];

    size_t group_count;
    uint32_t groups[]; /* the groups of the process or user on this machine */
};

/* Returns a zeroed principal with one reference, or NULL if out of memory. */
static inline struct principal *principal_create(size_t group_count)
{
    struct principal *p =
        (struct principal *)calloc(1, sizeof(*p) + group_count * sizeof(p->groups[0]));

    if (p) {
        p->references = 1;
        p->group_count = group_count;
    }
    return p;
}

static inline struct principal *principal_ref(struct principal *p)
{
    p->references++;
    return p;
}

static inline void principal_unref(struct principal *p) /* accepts NULL */
{
    if (p && --p->references == 0)
        free(p);
}

static inline bool principal_id_equal(const struct principal_id *a, const struct principal_id *b)
{
    return memcmp(a, b, sizeof(*a)) == 0;
}

static inline bool principal_is_same_process(const struct principal *a, const struct principal *b)
{
    return principal_id_equal(&a->user, &b->user) && principal_id_equal(&a->process, &b->process);
}

static inline bool principal_is_member(const struct principal *p, uint32_t group)
{
    for (size_t i = 0; i < p->group_count; i++)
        if (p->groups[i] == group)
            return true;
    return false;
}

#endif
