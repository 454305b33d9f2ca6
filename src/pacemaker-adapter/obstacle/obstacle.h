/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_OBSTACLE_OBSTACLE_H
#define PACEMAKER_ADAPTER_OBSTACLE_OBSTACLE_H

#include <jansson.h>

#include "pacemaker-adapter/cib/state.h"

/* Explains why Pacemaker does not run a resource on a node, or anywhere. Pacemaker does not say so
 * itself: its scheduler knows only scores. This module does no I/O. */

enum obstacle_kind {
    OBSTACLE_NONE,
    OBSTACLE_DOWN,        /* the node is down, or joining */
    OBSTACLE_STOPPING,    /* the node is shutting down */
    OBSTACLE_PAUSED,      /* the node takes no resources */
    OBSTACLE_MAINTENANCE, /* the node is in maintenance */
    OBSTACLE_HEALTH,      /* subject: the node's attribute that is red or yellow */
    OBSTACLE_CONSTRAINT,  /* subject: the constraint's id */
    OBSTACLE_NO_OWNER,    /* the node is not a possible owner of the resource */
    OBSTACLE_NOT_CHOSEN,  /* the cluster is asymmetric, and no constraint allows the node */
    OBSTACLE_FAILURES,    /* subject: the resource that has failed too often there */
    OBSTACLE_AGENT,       /* subject: why the agent cannot run there at all */
    OBSTACLE_APART,       /* subject: the resource there with which it must not run */
    OBSTACLE_AWAY,        /* subject: the resource with which it must run, and which is not there */
    OBSTACLE_CAPACITY,    /* subject: the attribute of which the node has too little left */
    OBSTACLE_KIND_COUNT,
};

struct obstacle {
    enum obstacle_kind kind;
    const char *subject;    /* points into the CIB or its state; may be NULL */
    const char *resource;   /* id of the resource, parent or anchor that the obstacle concerns */
    bool may_pass;          /* Pacemaker may remove it, for example by moving other resources */
    bool is_promoted;       /* only the promoted instance of `subject` counts */
    bool is_exclusive;      /* the constraint bans nothing, but allows only other nodes */
    const char *shared;     /* node attribute by which a colocation compares nodes, or NULL */
    const char *colocation; /* id of the constraint behind OBSTACLE_APART or OBSTACLE_AWAY */
};

/* Returns what keeps a resource, or one of its parents, away from the node. */
struct obstacle obstacle_on_node(const struct cluster_state *s, const xmlNode *cib,
                                 const struct cib_resource *r, const struct cib_node *n);
/* Does the same for only those obstacles that depend on where other resources run. */
struct obstacle obstacle_among_others(const struct cluster_state *s, const xmlNode *cib,
                                      const struct cib_resource *r, const struct cib_node *n);

/* Returns as malloc'ed text why a wanted resource does not run, such as "failed too often on node1
 * and node2". A text that begins with "waits" names something that Pacemaker may be about to
 * change. Returns NULL if no reason is known, which does not mean that Pacemaker will start the
 * resource. */
char *obstacle_explain(const struct cluster_state *s, const xmlNode *cib,
                       const struct cib_resource *r);

/* Works like obstacle_explain() for a stopped instance of a clone on this node; the state does not
 * list such instances. Returns NULL if the clone is not wanted. */
char *obstacle_explain_instance(const struct cluster_state *s, const xmlNode *cib,
                                const struct cib_group *group, const char *id,
                                const struct cib_node *node);

/* Returns whether the target-role of this <primitive> lets it run. */
bool obstacle_is_wanted(const struct cluster_state *s, const xmlNode *cib,
                        const xmlNode *primitive);

/* Returns as malloc'ed text why Pacemaker does not manage a resource and how to change that, or
 * NULL if out of memory. */
char *obstacle_explain_unmanaged(const struct cluster_state *s, const xmlNode *cib,
                                 const struct cib_resource *r);

/* The explanation of obstacle_explain_unmanaged(), split into parts. The caller frees `text` and
 * `command`. */
struct obstacle_advice {
    char *text;         /* "node1 is in maintenance"; NULL if out of memory */
    char *command;      /* command that ends this condition; NULL if `text` says what to do */
    bool is_predicate;  /* `text` follows the resource's name, as "is unmanaged" does */
    const char *effect; /* wording for the command's effect; NULL for the default, "ends that" */
};
struct obstacle_advice obstacle_advise_unmanaged(const struct cluster_state *s, const xmlNode *cib,
                                                 const struct cib_resource *r);
/* Does the same for a node in maintenance. */
struct obstacle_advice obstacle_advise_node(const struct cluster_state *s, const xmlNode *cib,
                                            const struct cib_node *n);
/* Returns a node on which Pacemaker is down or shutting down, and which may still run a resource of
 * the group `g`, or of any group if `g` is NULL. Once Pacemaker manages that resource again, it
 * fences the node or, without fencing, starts a second copy. */
const struct cib_node *obstacle_find_absent_host(const struct cluster_state *s,
                                                 const struct cib_group *g);

/* Returns whether a move or a ban has left the constraint with this id behind. Advice may delete
 * only such a constraint: any other is part of the cluster's design, and may protect data. */
bool obstacle_is_leftover(const char *constraint);
/* Returns what to repair if the constraint is a known safeguard, or NULL. */
const char *obstacle_advise_safeguard(const char *constraint);

/* Returns whether the resource belongs to a promotable clone. Advice offers no unguarded cleanup of
 * its failure: the instance may have old data, and would be promoted if the primary is gone by
 * then, even if Pacemaker has not noticed that yet. */
bool obstacle_is_replica(const struct cluster_state *s, const xmlNode *cib,
                         const struct cib_resource *r);
/* Advice for a replica shows this text instead of a cleanup command. */
#define OBSTACLE_REPLICA_CAUTION                                                                   \
    "its data may be old, and a cleanup lets it be promoted: first make sure that a primary "      \
    "really runs, or that this instance has all data"
/* The first text follows a command that lets a replica run again. The second follows a command that
 * may stop or move the primary. */
#define OBSTACLE_RETURN_CAUTION                                                                    \
    " First make sure that a primary runs: otherwise a replica could be promoted with old data."
#define OBSTACLE_SWITCH_CAUTION "; first make sure that the replica that takes over has all data"

/* Returns a blocked resource that must stop before this one can, or NULL. */
const struct cib_resource *obstacle_blocked_dependent(const struct cluster_state *s,
                                                      const xmlNode *cib,
                                                      const struct cib_resource *r);
/* Returns an unmanaged or blocked resource that should stop before this one, or NULL. Only the
 * scheduler knows whether it will wait for that stop. It does wait for a member of a <group>. */
const struct cib_resource *obstacle_unmanaged_dependent(const struct cluster_state *s,
                                                        const xmlNode *cib,
                                                        const struct cib_resource *r);

/* Adds the score of each optional colocation of the resource to the sum for the colocation's other
 * resource. `pulls` maps the ids of outermost primitives and groups to these sums. */
void obstacle_add_pulls(const struct cluster_state *state, const xmlNode *cib,
                        const struct cib_resource *r, json_t *pulls);

bool obstacle_is_fence_device(const struct cib_resource *r);
/* Returns whether Pacemaker keeps the resource off remote and guest nodes: a connection to such a
 * node, a fence device, or the machine of a guest. */
bool obstacle_needs_member(const struct cib_resource *r);
/* Returns an option of the cluster, or NULL. */
const char *obstacle_cluster_option(const struct cluster_state *s, const char *name);

/* These return the name that users see. */
const char *obstacle_resource_name(const struct cib_resource *r);
const char *obstacle_element_name(const xmlNode *element);

/* Returns a lost node that is not fenced yet, or NULL. Until it is fenced, Pacemaker starts only
 * fence devices. */
const struct cib_node *obstacle_unfenced_node(const struct cluster_state *s);

/* Returns the exit code of an agent in words; see https://github.com/ClusterLabs/OCF-spec. */
const char *obstacle_exit_text(int result);

#endif
