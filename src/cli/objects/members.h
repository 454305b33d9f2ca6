/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_MEMBERS_H
#define CLI_OBJECTS_MEMBERS_H

#include <stdint.h>

#include <clusport.h>

#include "cli/cli.h"

/* The resources that a request concerns, at one revision: those of a group, or one resource. */

struct member {
    const char *name;
    const char *state; /* "Unknown" without quorum */
    const char *type, *detail;
    bool wants_online;      /* PersistentState */
    uint64_t status;        /* CLUSPORT_STATUS_* */
    const char *properties; /* the private ones, for parts.h */
};

struct members {
    struct member *items;
    size_t count;
    CLUSPORT_OBJECTS *answer; /* NULL if they could not be read */
};

/* A node has no members. A resource keeps the name that is given here. */
struct members members_read(struct cli *cli, enum cli_object_type type, const char *name);
void members_fini(struct members *m);
#define _cleanup_members_ __attribute__((cleanup(members_fini)))

bool member_is(const struct member *m, const char *state);

#endif
