/* SPDX-License-Identifier: MIT */
#ifndef LIB_SESSION_REMOTE_CLUSTER_H
#define LIB_SESSION_REMOTE_CLUSTER_H

#include "lib/session/addresses.h"
#include "rpc/kerberos_module.h"
#include "rpc/rpc.h"

/* A remote cluster is one that a session reaches by TCP. This struct knows where its nodes are.
 * DNS, the file of clusters and the nodes themselves supply addresses, and none of them is trusted:
 * at each address Kerberos has to prove a name. A node proves the name that the program has opened.
 * If the program has opened a node's name, the other nodes prove their own names, which that node
 * has sent on a sealed connection.
 *
 * Only the thread that connects the session uses the struct. Functions return a Win32 code, and set
 * the thread's reason. */
struct remote_cluster {
    struct host_and_port name; /* the name that the program gave */
    struct kerberos_user user;
    struct address_list given_names; /* the nodes in the file of clusters, or else `name` */
    struct address_list node_names;  /* names that the last connected node sent */
    struct address_list resolved;    /* addresses of both lists at the last lookup */
    size_t given_count; /* this many of `resolved`, at its start, belong to `given_names` */
    int64_t resolved_at_ms;
    struct address_list worked; /* addresses to which the session has been connected */
};

/* Reads the file of clusters. It asks neither DNS nor Kerberos. */
uint32_t remote_cluster_create(const char *name, struct remote_cluster **ret);
void remote_cluster_destroy(struct remote_cluster *c); /* accepts NULL */
/* Appends addresses for the first attempt, with as few lookups as possible: the numeric ones in the
 * file of clusters, or else those of the first name that has any. Fails if no name has an
 * address. */
uint32_t remote_cluster_find_first_addresses(struct remote_cluster *c,
                                             struct address_list *addresses);
/* Looks up all names, unless the last lookup is recent, and appends the addresses that the list
 * lacks. cancel_fd is that of rpc_client_options. */
void remote_cluster_resolve(struct remote_cluster *c, int cancel_fd,
                            struct address_list *addresses);
/* Asks the node at addresses->items[connected] for all nodes, and replaces the list by the one for
 * the next connection. The list stays as it is after a failure. */
void remote_cluster_learn_nodes(struct remote_cluster *c, struct rpc_client *client,
                                size_t connected, struct address_list *addresses);

/* Returns `error`, or ERROR_TOO_MANY_OPEN_FILES if the process has too few descriptors for a login.
 * Kerberos and the resolver report that as all kinds of other failures. */
uint32_t blame_missing_descriptors(uint32_t error);

/* Returns a random number below `limit`, which is not 0. It spreads the programs of a cluster over
 * nodes and time. */
uint32_t random_below(uint32_t limit);

#endif
