/* SPDX-License-Identifier: MIT */
#ifndef REPLICATION_COROSYNC_GROUP_H
#define REPLICATION_COROSYNC_GROUP_H

#include <stddef.h>
#include <stdint.h>
#include <sys/uio.h>

#include "base/cluster_timing.h"

/* The services of a cluster form a group of Corosync (CPG). The group reports its members, and
 * delivers messages to all of them in the same order. Each node has one service in the group. The
 * methods are in a module that is loaded at run time, so that only clusters need Corosync's
 * libraries. */

#define GROUP_VERSION 1 /* version of this interface; a module of another one is refused */
#define GROUP_MODULE_SYMBOL "clusport_group_methods"
#define GROUP_MAX_NODES 128       /* CPG_MEMBERS_MAX */
#define GROUP_MAX_MESSAGE 1000000 /* Corosync splits larger messages, and sleeps meanwhile */

struct group;

/* Only dispatch() calls these, in Corosync's order: the members, the ring, then messages. Only the
 * first ring can come before the first members. A callback may send(), but not leave(). Its
 * arguments are valid until it returns. */
struct group_events {
    /* Reports the members' node ids after a change, in ascending order, also when this node joins.
     * After a short loss there are two calls in a row. `ended` lists the nodes that have left
     * because their service has ended, and not those that cannot be reached. */
    void (*members)(void *context, const uint32_t *nodes, size_t count, const uint32_t *ended,
                    size_t ended_count);
    /* Reports the nodes whose Corosync is present, in ascending order. */
    void (*ring)(void *context, const uint32_t *nodes, size_t count);
    void (*message)(void *context, uint32_t node, const void *data, size_t size);
    /* Reports that the connection to Corosync has ended. No other callback follows. Call leave(),
     * then join() again. */
    void (*lost)(void *context);
};

struct group_node {
    uint32_t id;
    char name[256]; /* the address of the first link if corosync.conf has no name */
};

struct group_methods {
    unsigned version; /* GROUP_VERSION */
    /* Joins the group. events stay valid until leave(). Returns 0; -EAGAIN if Corosync is not
     * ready, or this service's earlier process is still in the group; -ECONNREFUSED if Corosync
     * does not run; or -errno. */
    int (*join)(const char *name, const struct group_events *events, void *context,
                struct group **ret);
    int (*fd)(const struct group *g); /* call dispatch() when it is readable */
    /* Runs a limited number of callbacks, so that the loop continues. The descriptor stays readable
     * while there are more. Returns 0, or -ENOTCONN if lost() was called, now or before. */
    int (*dispatch)(struct group *g);
    /* Sends to all members, including this one, in one order. Never waits. Returns 0; -EAGAIN to be
     * repeated later; -EMSGSIZE above GROUP_MAX_MESSAGE; -ENOTCONN, which dispatch() soon reports
     * too; or -errno. Another thread may call it while dispatch() runs. */
    int (*send)(struct group *g, const struct iovec *parts, size_t count);
    uint32_t (*self)(const struct group *g); /* the id of this node */
    /* Lists the nodes of corosync.conf, in its order. Returns their number, which may exceed max,
     * or -errno. */
    int (*configured)(struct group *g, struct group_node *nodes, size_t max);
    void (*leave)(struct group *g); /* leaves cleanly if connected, and frees g; accepts NULL */
};

/* Loads the module, or the installed one if path is NULL. It stays loaded. Returns 0 or -errno, and
 * then *ret_error (malloc'ed, may be NULL) says what is wrong and what to do. */
int group_load(const char *path, const struct group_methods **ret, char **ret_error);

struct group_view {
    struct cluster_timing timing;      /* only Corosync's times */
    bool knows_links;                  /* only knet has them */
    uint32_t reached[GROUP_MAX_NODES]; /* nodes with a connected link */
    size_t reached_count;
};
/* Asks the running Corosync, from any thread, by the module's optional clusport_group_inspect().
 * Returns 0 or -errno. */
int group_inspect(struct group_view *ret);
int clusport_group_inspect(struct group_view *ret);

static inline bool group_lists_node(const uint32_t *ids, size_t count, uint32_t node)
{
    for (size_t i = 0; i < count; i++)
        if (ids[i] == node)
            return true;
    return false;
}

#endif
