/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_PLAN_H
#define PACEMAKER_ADAPTER_PLAN_PLAN_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/plan/cleanup.h"
#include "pacemaker-adapter/properties/properties.h"
#include "pacemaker-adapter/snapshot.h"

/* A plan holds the steps that carry out a request: programs to run, then one change of the CIB.
 * Building a plan does no I/O. An error is stored in `edit`. */
struct plan {
    const struct cluster_snapshot *snapshot;
    const json_t *in; /* the request */
    struct cib_edit edit;
    json_t *tools;      /* array of runs, each a program and its arguments; may be NULL */
    bool evicts;        /* the request is done when the node is gone */
    bool ends_standby;  /* the cleanups in `tools` end the standby of a node */
    bool must_clean_up; /* the cleanups in `tools` are the request's purpose */
    char *named_node;   /* node of the clone instance that a cleanup request names, or NULL */
    json_t *spared;     /* set of nodes on which replicas' failures are not cleared; may be NULL */
    GString *warning;   /* warning for the caller, such as about those failures; or NULL */
    char *fails;        /* id of the resource that `tools` make fail, or NULL */
    struct failure_mark failures; /* that resource's failures before `tools` run */
    char *move;                   /* id of the constraint that moves groups; NULL if none moves */
    char *moves_from;             /* name of the node that the group leaves */
    char *moves_to;               /* name of the node where the forecast puts it */
    bool has_forecast;            /* Pacemaker's scheduler was asked what becomes of the move */
    size_t was_active;            /* number of resources that ran before the move */
    unsigned stage;         /* 0, or 1 in the second half of a request that stops or moves first */
    bool awaits_stop;       /* stage 1 begins when the request's resources have stopped */
    bool is_part;           /* the request is planned again after this change */
    bool is_half_written;   /* the edit's update is written, and its removal follows */
    int64_t removal_digest; /* digest of the elements to remove, as the update has left them */
    /* Maps an XML id to the target-role to restore if the request fails after its interim stop. A
     * JSON null removes the role. May be NULL. */
    json_t *roles;
};

void plan_fini(struct plan *p);
/* Adds a run of crm_resource, unless the plan has it. `node` may be NULL. */
void plan_add_tool(struct plan *p, const char *action, const char *resource, const char *node);
/* Lets the request succeed although the node keeps its failures. */
void plan_spare_node(struct plan *p, const struct cib_node *n);
/* Returns the id of the resource that the next program cleans up, or NULL if that program is not a
 * cleanup. The plan must have a program. */
const char *plan_next_cleanup(const struct plan *p);
/* Returns whether the next program belongs to a cleanup that is not the purpose of the request. */
bool plan_prepares_start(const struct plan *p);
/* Returns whether this node has quorum. Otherwise it sets the error. */
bool plan_has_quorum(struct plan *p);
/* Returns whether a half-written plan may go on with its removal: the node has quorum, and no other
 * program has changed the elements to remove. Otherwise it sets the error. */
bool plan_may_complete_write(struct plan *p);

/* Returns a positive number for the version of the configuration, which is equal on all nodes. */
int64_t plan_configuration_token(const struct cluster_snapshot *snapshot);

/* ---- what the commands share ---- */

const char *plan_text(struct plan *p, const char *field);                    /* "" when absent */
const struct cib_object *plan_named(const struct plan *p, const json_t *id); /* NULL if unknown */
/* These return the object that a field names, of any kind or of this one. Otherwise they set the
 * error and return NULL. */
const struct cib_object *plan_any(struct plan *p, const char *field);
const struct cib_object *plan_object(struct plan *p, const char *field, enum object_type kind);
/* These return the XML element of a group or resource. Otherwise they set the error and return
 * NULL. */
const xmlNode *plan_xml(struct plan *p, const struct cib_object *o);
const xmlNode *plan_any_xml(struct plan *p, const char *field);
const xmlNode *plan_constraints(const struct plan *p);

bool plan_is_anchor(const xmlNode *n);
bool plan_is_multiple(const xmlNode *n); /* n is a clone or bundle */
bool plan_is_resource(const xmlNode *n); /* n is a primitive or <group> */
/* Returns the command of pcs that deletes or changes a resource: "stonith" or "resource". pcs 0.12
 * refuses the other one. */
const char *plan_pcs_command(const struct plan *p, const char *id);
const xmlNode *plan_outermost(const xmlNode *n);
/* Returns NULL unless the member's group has an anchor. */
const char *plan_anchor_of(const struct plan *p, const xmlNode *member);
/* Returns whether the list of ids in a field of the request names the resource. */
bool plan_lists_resource(const struct plan *p, const char *field, const struct cib_resource *r);
/* Adds a location constraint that gives a resource the same score on all nodes, and returns it. */
xmlNode *plan_add_score_everywhere(struct plan *p, const char *prefix, const char *id,
                                   const char *score);
/* The ids of the constraints of order.c have this prefix. */
#define PLAN_START "clusapi-start-"
bool plan_is_start_order(const xmlNode *constraint);
void plan_put_reference(struct plan *p, xmlNode *set, const char *id);
/* Adds a rule that bans the resources of a location constraint from the nodes for which all its
 * expressions hold. */
xmlNode *plan_add_ban_rule(struct plan *p, xmlNode *location);
void plan_add_expression(struct plan *p, xmlNode *rule, const char *attribute,
                         const char *operation, const char *value);
bool plan_group_runs_on(const struct plan *p, const struct cib_group *g,
                        const struct cib_node *node);
bool plan_is_stopping(const struct cib_resource *r);
/* Returns whether the resource is in the group, clone or bundle, or is a member of the anchor. */
bool plan_contains(const struct plan *p, const char *group, const struct cib_resource *r);

#endif
