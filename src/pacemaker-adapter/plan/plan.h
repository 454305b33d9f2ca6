/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PLAN_PLAN_H
#define PACEMAKER_ADAPTER_PLAN_PLAN_H

#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/properties.h"

/* A plan is what a request becomes: runs of programs, then one change of the CIB. Building it does no I/O; `edit` keeps the
 * error. */
struct plan {
    const struct adapter *adapter;
    const json_t *in; /* the request */
    struct cib_edit edit;
    json_t *tools;     /* array of runs, each a program and its arguments; may be NULL */
    bool evicts;       /* the request is done when the node is gone */
    bool ends_standby; /* the cleanups in `tools` end the standby of a node */
    char *move;        /* id of the constraint that moves groups; NULL if none moves */
    char *moves_from;  /* name of the node that the group leaves */
    char *moves_to;    /* name of the node where the forecast puts it */
    bool has_forecast; /* Pacemaker's scheduler was asked what becomes of the move */
    size_t was_active; /* number of resources that ran before the move */
    unsigned stage;    /* 0, or 1 in the second half of a request that stops resources first */
    bool awaits_stop;  /* stage 1 follows when these resources have stopped */
    bool is_part;      /* the request is planned again after this change */
};

#define RESOURCES_FOREACH(r, adapter)                                                              \
    for (const struct cib_resource *r = (adapter)->state->resources;                               \
         r < (adapter)->state->resources + (adapter)->state->resource_count; r++)

void plan_fini(struct plan *p);

/* Fills in the plan; an unknown command is an error. */
void plan_request(struct plan *p);

/* ---- what the commands share ---- */

const char *plan_text(struct plan *p, const char *field);                    /* "" when absent */
const struct cib_object *plan_named(const struct plan *p, const json_t *id); /* NULL if unknown */
/* These return the object that a field names, of any kind or of this one. Otherwise they set the error and return NULL. */
const struct cib_object *plan_any(struct plan *p, const char *field);
const struct cib_object *plan_object(struct plan *p, const char *field, enum object_type kind);
/* These return the element of a group or resource in the same way. */
const xmlNode *plan_xml(struct plan *p, const struct cib_object *o);
const xmlNode *plan_any_xml(struct plan *p, const char *field);
const xmlNode *plan_constraints(const struct plan *p);

bool plan_is_anchor(const xmlNode *n);
bool plan_is_multiple(const xmlNode *n); /* n is a clone or bundle */
bool plan_is_resource(const xmlNode *n); /* n is a primitive or <group> */
const xmlNode *plan_outermost(const xmlNode *n);
const char *plan_anchor_of(const xmlNode *member); /* NULL unless its group has an anchor */
void plan_end_new(struct plan *p, const char *resource);
/* The ids of the constraints of plan_order.c have this prefix. */
#define PLAN_START "clusapi-start-"
bool plan_is_start_order(const xmlNode *constraint);
void plan_put_reference(struct plan *p, xmlNode *set, const char *id);
/* Adds a rule that bans the resources of a location constraint from the nodes for which all its expressions hold. */
xmlNode *plan_add_ban_rule(struct plan *p, xmlNode *location);
void plan_add_expression(struct plan *p, xmlNode *rule, const char *attribute,
                         const char *operation, const char *value);
bool plan_group_runs_on(const struct plan *p, const struct cib_group *g,
                        const struct cib_node *node);
bool plan_is_stopping(const struct cib_resource *r);
/* Returns whether Pacemaker would act on a request for the resource. Otherwise it sets the error. */
bool plan_is_managed(struct plan *p, const struct cib_resource *r);
/* Returns whether the resource is in the group, clone or bundle, or is a member of the anchor. */
bool plan_contains(const struct plan *p, const char *group, const struct cib_resource *r);

/* ---- the commands ---- */

/* plan_config.c */
void plan_create_group(struct plan *p);
void plan_create_resource(struct plan *p);
void plan_delete(struct plan *p);
void plan_destroy(struct plan *p);
void plan_rename(struct plan *p);
void plan_depend(struct plan *p);
void plan_undepend(struct plan *p);
void plan_set_dependencies(struct plan *p);
void plan_set(struct plan *p);
void plan_change_group(struct plan *p);

/* plan_value.c. These write the fields "parameters" and "meta" to an element of the update. */
void plan_put_parameters(struct plan *p, xmlNode *primitive);
void plan_put_meta(struct plan *p, xmlNode *owner);
/* Sets the error if Pacemaker would change the string. The reason calls it `what`, because it may be a secret. */
void plan_check_text(struct plan *p, const char *what, const char *text);

/* plan_operation.c */
void plan_put_operations(struct plan *p, xmlNode *primitive);

/* plan_order.c */
void plan_start_order(struct plan *p);

/* plan_policy.c */
/* Writes the fields "failback" and "apart" of the command "set". */
void plan_set_policies(struct plan *p, xmlNode *object);
void plan_hold(struct plan *p);
/* Adds or removes the policy that keeps a member's failures from moving its group. */
void plan_hold_member(struct plan *p, xmlNode *member, bool is_held);
/* These do what plan_allow() and plan_exclude() do, and keep the resource away from nodes that are added later. */
void plan_add_owner(struct plan *p);
void plan_remove_owner(struct plan *p);

/* plan_run.c */
/* Returns the target-role that an element has while it is not stopped, such as "Unpromoted", or NULL for the default. */
const char *plan_special_role(const xmlNode *n);
void plan_bring_online(struct plan *p);
void plan_take_offline(struct plan *p);
void plan_restart(struct plan *p);
void plan_prefer(struct plan *p);
void plan_allow(struct plan *p);
void plan_exclude(struct plan *p);
void plan_fail(struct plan *p);
void plan_cleanup(struct plan *p);

/* plan_node.c. A paused node is in standby, or it is closed: it keeps its groups and takes no others. */
void plan_pause(struct plan *p);
bool plan_has_drained(struct plan *p);
void plan_resume(struct plan *p);
void plan_evict(struct plan *p);

/* plan_pause.c */
/* Writes the constraint of a closed node, or brings it up to date. */
void plan_close_node(struct plan *p, const struct cib_node *node);
void plan_open_node(struct plan *p, const struct cib_node *node);
/* Lets a node run one more resource if it is closed. Accepts NULL for `node`. */
void plan_keep_on(struct plan *p, const struct cib_node *node, const char *id);
/* Does what plan_restart() does. If the node in the field "owner" is closed, it keeps the resource although that has stopped. */
void plan_restart_in_place(struct plan *p);
/* Returns the constraint of a node that is no longer closed, or NULL. Older releases leave it when they resume a node. */
const xmlNode *pause_leftover(const struct adapter *a);

/* plan_move.c. A constraint moves the group, and is removed when the group has arrived. */
void plan_move(struct plan *p);
/* Returns a copy of the CIB with the constraint, for a forecast, or NULL if out of memory. */
xmlDoc *plan_preview_move(const struct plan *p);
/* Compares a forecast with the request, and sets an error if the group would not arrive or not stay. Returns whether a second
 * forecast is needed. That one starts from `after`, from which this function has removed the constraint. */
bool plan_check_forecast(struct plan *p, const xmlDoc *after);
bool plan_has_arrived(struct plan *p);
void plan_cancel(struct plan *p);
/* Adds the constraint of a move and sets `p->move`. `name` becomes part of its id. The caller adds what moves to the returned
 * element. */
xmlNode *plan_add_move(struct plan *p, const char *name, const char *node, const char *score);
/* Returns the constraint of an abandoned move, or NULL. A move is abandoned if this node began it and is_known() does not know
 * it, or if the node that began it is down. */
const xmlNode *move_leftover(const struct adapter *a, bool (*is_known)(const char *id));

/* upkeep.c */
/* Removes abandoned constraints, and updates those of closed nodes. is_known() is as for move_leftover(). */
void upkeep_constraints(struct adapter *a, bool (*is_known)(const char *id));

#endif
