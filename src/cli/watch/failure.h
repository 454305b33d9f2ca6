/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_FAILURE_H
#define CLI_WATCH_FAILURE_H

#include <jansson.h>

/* A failed operation, in the terms of Pacemaker's alerts. */
struct failed_operation {
    const char *task; /* NULL if it is unknown; may belong to the event */
    char node[256];   /* "" if it is unknown */
    int result;       /* never 0, which alert agents take for a success */
    bool is_timeout;
};

/* Reads the state event of a resource that has failed. */
struct failed_operation failed_operation_of(const json_t *event, bool is_single_machine);

#endif
