/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CAUSE_SCOPE_H
#define PACEMAKER_ADAPTER_CAUSE_SCOPE_H

#include "pacemaker-adapter/cause/replay.h"
#include "pacemaker-adapter/cib/state.h"

/* Tells which groups the parts of a CIB concern. Groups are named by their XML ids, and a set of
 * them is a table with these as its keys. The ids belong to the scope. */

struct scope {
    xmlNode *cib;
    struct cluster_state *state;
    GHashTable *groups; /* XML id of a resource, tag or template → GPtrArray of groups */
};

#define SCOPE_FOREACH_RESOURCE(r, scope)                                                           \
    for (const struct cib_resource *r = (scope)->state->resources;                                 \
         r < (scope)->state->resources + (scope)->state->resource_count; r++)

/* Returns NULL if the timeline has forgotten the moment. */
struct scope *scope_create(const struct timeline *t, struct moment moment);
void scope_destroy(struct scope *s); /* accepts NULL */
/* Creates `groups` for a scope that borrows its CIB and state. The caller destroys that table. */
void scope_index(struct scope *s);

const struct cib_node *scope_find_node(const struct scope *s, const char *id); /* or NULL */
const xmlNode *scope_find_parent(const xmlNode *element);                      /* NULL for <cib> */
/* Returns the constraint that an element is or is in, or NULL. */
const xmlNode *scope_find_constraint(const xmlNode *element);
/* Returns the innermost resource or template that an element is or is in, or NULL. */
const xmlNode *scope_find_resource(const xmlNode *element);

/* These add groups to a set. In order, they add the groups that an XML id refers to, that an
 * element configures or constrains, that run on a node, whose rules test a node attribute, and that
 * have a location constraint. */
void scope_add_named(const struct scope *s, const char *id, GHashTable *set);
void scope_add_configured(const struct scope *s, const xmlNode *element, GHashTable *set);
void scope_add_hosted(const struct scope *s, const char *node_id, GHashTable *set);
void scope_add_testing(const struct scope *s, const char *attribute, GHashTable *set);
void scope_add_located(const struct scope *s, GHashTable *set);

/* The first link of a chain of groups that depend on each other. */
struct tie {
    const char *group;      /* NULL if there is no chain */
    const char *constraint; /* NULL if the link is a guest node that `group` provides */
    const char *root;       /* the last group of the chain */
};

/* Finds the shortest chain from a group to one of `roots` that passes only through groups in
 * `affected`. If the replay `v` is not NULL, the chain skips a clone whose instances stop only on
 * other nodes than those of the dependent group. */
struct tie scope_find_tie(const struct scope *s, const struct replay *v, const char *group,
                          GHashTable *affected, GHashTable *roots);
/* Returns whether the scheduler considers capacity, and the group needs some. */
bool scope_needs_capacity(const struct scope *s, const char *group);

#endif
