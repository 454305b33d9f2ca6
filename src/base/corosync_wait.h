/* SPDX-License-Identifier: MIT */
#ifndef BASE_COROSYNC_WAIT_H
#define BASE_COROSYNC_WAIT_H

#include <stdint.h>

/* A time in which Corosync delivers nothing, not even this node's own messages, because it waits
 * for a silent node. */
struct corosync_wait {
    int64_t since_ns;            /* last delivery; the silence began up to a second later */
    int64_t until_ns;            /* a new membership is overdue from then on */
    int64_t ended_ns;            /* 0 while the wait lasts */
    int64_t since_ms, length_ms; /* by CLOCK_MONOTONIC; the others are by CLOCK_REALTIME */
    char node[256];              /* "" if the silent node is unknown, or there are several */
    bool is_overdue, has_new_members;
};

#endif
