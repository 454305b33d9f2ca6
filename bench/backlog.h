/* SPDX-License-Identifier: MIT */
#ifndef BENCH_BACKLOG_H
#define BENCH_BACKLOG_H

#include <stddef.h>

/* Another product that stores events, and replays them from the first one. Peers get their best case: an event is only the
 * name that our port returns, and their client asks for large batches and does no more than to find each event. */
struct backlog_peer {
    const char *name;
    const char *program;             /* the program that must be installed */
    void (*start)(unsigned events);  /* starts the server, and stores the events */
    void (*replay)(unsigned events); /* returns when it has read all of them */
    void (*stop)(void);
};

#define BACKLOG_EVENT "Cluster Disk 12"

extern const struct backlog_peer backlog_redis, backlog_nats, backlog_etcd;
/* The exception: its events have eight more fields, and so carry about as much as ours. */
extern const struct backlog_peer backlog_redis_detailed;

#endif
