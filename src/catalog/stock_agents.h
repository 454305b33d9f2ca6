/* SPDX-License-Identifier: MIT */
#ifndef CATALOG_STOCK_AGENTS_H
#define CATALOG_STOCK_AGENTS_H

/* Lists what ClusPort knows about common agents beyond their metadata. Each agent also works
 * without an entry. */

enum fence_method {
    FENCE_POWER,    /* it switches the node off; this is assumed of unknown agents */
    FENCE_STORAGE,  /* it revokes a reservation on the disks, which only one node can win */
    FENCE_SBD_DISK, /* it leaves a message on a shared disk */
    FENCE_WATCHDOG, /* it waits until SBD has reset the node */
    FENCE_KDUMP,    /* it only waits for a sign of the crash kernel */
};

/* Says how an agent changes node attributes after the loss of a node, so that today's values
 * mislead a forecast. */
enum late_decision {
    LATE_NONE,
    LATE_ELECTION,       /* no replica has a promotion score until the primary is gone */
    LATE_ASYNC_ELECTION, /* the same with rep_mode=async, among the standbys that are streaming */
    LATE_ATTRIBUTE,      /* it sets an attribute on the node where it starts */
    LATE_DISK_STATE,     /* a low promotion score means that the local data is not up to date */
};

/* Says what in the CIB shows whether a standby follows its primary. The adapter's risk/standby.c
 * reads it. */
enum replication_sign {
    REPLICATION_UNKNOWN,
    REPLICATION_NONE,    /* the agent keeps no data */
    REPLICATION_HIDDEN,  /* a standby looks healthy without a connection */
    REPLICATION_GUARDED, /* the same, but the database refuses a promotion with old data */
    REPLICATION_DRBD,    /* the promotion score, which is one of four values */
    REPLICATION_PGSQL,   /* the attribute ID-data-status */
    REPLICATION_PAF,     /* the promotion score, which the primary makes negative */
    REPLICATION_MYSQL,   /* the attribute that the parameter reader_attribute names */
    REPLICATION_HANA,    /* the sync state of the standby's site */
};

/* Says which majority a database needs, apart from the cluster's quorum: risk/majority.c. */
enum replica_majority {
    MAJORITY_NONE,
    MAJORITY_OF_CONFIGURED, /* a replica that is stopped still counts */
    MAJORITY_OF_JOINED,     /* the promoted instances count; one that leaves cleanly does not */
    MAJORITY_ARBITRATOR,    /* it only adds a vote to MAJORITY_OF_JOINED */
};

struct stock_agent {
    const char *name; /* "heartbeat:nginx"; a fence agent has no provider */
    /* Its monitor looks for the daemon's process, so a start without one can be ended early:
     * dead_start.h. */
    bool monitors_process;
    /* It only sets up an address. Its one process announces the address and exits, and must not be
     * watched. */
    bool has_no_daemon;
    /* The agent exits with "not running" without a message. The reason is the value of this
     * parameter between these strings. The parameter is NULL if the reason is unknown. */
    struct {
        const char *before, *parameter, *after;
    } missing;
    /* The parameters that name its program and its configuration file. `usual` is the default on
     * Debian, or NULL. */
    struct {
        const char *parameter, *usual;
    } files[2];
    const char *provides;    /* parameter with a path that its start mounts or creates, or NULL */
    const char *start_needs; /* required parameter that only its start asks for, or NULL */
    enum late_decision late_decision;
    enum replication_sign replication;
    enum replica_majority majority;
    enum fence_method fence_method;
    const char *hosts_parameter; /* parameter with the nodes that a fence device lists, or NULL */
};

/* Returns the agent's entry. For an unknown agent all of its fields are false or NULL. */
const struct stock_agent *stock_agent_find(const char *name);
/* Returns whether an agent such as "ocf:heartbeat:nginx" has the provider of resource-agents or of
 * Pacemaker. */
bool stock_agent_has_provider(const char *agent);

#endif
