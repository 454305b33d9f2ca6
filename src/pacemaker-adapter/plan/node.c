/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/node.h"

#include <string.h>

#include "base/error.h"
#include "base/quote.h"
#include "pacemaker-adapter/plan/cleanup.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/pause.h"
#include "pacemaker-adapter/plan/replicas.h"
#include "pacemaker-adapter/plan/run.h"

/* A drained node is in standby: Pacemaker moves everything away. pause.c has the node that keeps
 * its groups. */

static xmlNode *edit_node(struct plan *p, const struct cib_node *node)
{
    xmlNode *section = cib_edit_section(&p->edit, "nodes"), *u = NULL;
    CIB_FOREACH (n, cib_first(p->edit.configuration, "nodes"), NULL) {
        if (cib_has(n, "id", node->id))
            u = cib_edit_existing(&p->edit, n);
    }
    if (!u && !p->edit.code) { /* remote nodes need no entry */
        u = cib_edit_new(&p->edit, section, "node", "%s", node->id);
        /* Pacemaker's tools expect this id, although the node's connection has it too. */
        cib_edit_attribute(&p->edit, u, "id", node->id);
        cib_edit_attribute(&p->edit, u, "uname", node->name);
        cib_edit_attribute(&p->edit, u, "type", "remote");
    }
    return u;
}

/* ---- a node that is drained ---- */

static bool has_reference_to(const xmlNode *set, const char *id)
{
    bool found = false;
    CIB_FOREACH (reference, set, NULL) {
        found = found || cib_has(reference, "id", id);
    }
    return found;
}

static size_t count_active(const struct plan *p, const struct cib_group *g)
{
    size_t count = 0;
    RESOURCES_FOREACH (r, p->snapshot) {
        count +=
            r->role != CIB_STOPPED && r->condition != CIB_PENDING && plan_contains(p, g->id, r);
    }
    return count;
}

static bool takes_groups(const struct cib_node *n)
{
    return n->online && !n->stopping && !n->standby && !n->closed && !n->maintenance &&
           !n->internal;
}

/* Returns whether all resources can leave the node. An unmanaged one would stay, and without
 * another node all would stop. */
static bool can_drain(struct plan *p, const struct cib_node *node)
{
    const struct cluster_state *s = p->snapshot->state;
    bool has_other = false;
    for (size_t i = 0; i < s->node_count; i++)
        has_other = has_other || (&s->nodes[i] != node && takes_groups(&s->nodes[i]));
    RESOURCES_FOREACH (r, p->snapshot) {
        /* Without another node, what has yet to be probed would stop too, or never start. */
        const bool may_run = !has_other && takes_groups(node) && r->wanted && r->managed &&
                             cluster_snapshot_is_unprobed(p->snapshot, r);
        if ((!may_run && (r->role == CIB_STOPPED || r->owner != node)) || !r->in ||
            g_str_has_prefix(r->type, "stonith:"))
            continue;
        if (plan_is_managed(p, r) && !has_other)
            cib_edit_refuse(&p->edit, ERR_HOST_NODE_NOT_AVAILABLE,
                            "no other node is up and accepts groups, so %s would stop", r->name);
    }
    return !p->edit.code;
}

/* Moves the node's groups to the target. Groups that cannot run there go elsewhere. */
static void drain_to(struct plan *p, const struct cib_node *node, const struct cib_node *target)
{
    const struct cluster_state *s = p->snapshot->state;
    xmlNode *set = NULL;
    for (size_t i = 0; i < s->group_count; i++) {
        const struct cib_group *g = &s->groups[i];
        if (g->owner != node || !plan_is_resource(g->xml))
            continue;
        if (!set) {
            xmlNode *move = plan_add_move(p, node->name, target->name, "INFINITY");
            set = cib_edit_new(&p->edit, move, "resource_set", "%s-groups",
                               cib_attribute(move, "id"));
        }
        plan_put_reference(p, set, g->id);
        p->was_active += count_active(p, g);
    }
}

/* Returns whether all groups have arrived on other nodes and run again. */
bool plan_has_drained(struct plan *p)
{
    size_t active = 0;
    const struct cluster_state *s = p->snapshot->state;
    const struct cib_object *o = plan_object(p, "node", OBJECT_NODE);
    const xmlNode *move = cib_first(plan_constraints(p), NULL);
    while (move && !cib_has(move, "id", p->move))
        move = cib_next(move, NULL);
    for (size_t i = 0; o && i < s->group_count; i++) {
        const struct cib_group *g = &s->groups[i];
        if (!has_reference_to(cib_first(move, "resource_set"), g->id))
            continue;
        if (!g->owner || plan_group_runs_on(p, g, o->node))
            return false;
        active += count_active(p, g);
    }
    return active >= p->was_active;
}

/* ---- a standby that no attribute in the configuration causes ---- */

/* Returns whether on-fail=standby appears in an element, at any depth and through references. */
static bool has_standby_on_failure(const xmlNode *n)
{
    n = cib_resolve(n, NULL);
    bool found = cib_has(n, "on-fail", "standby") ||
                 (cib_has(n, "name", "on-fail") && cib_has(n, "value", "standby"));
    CIB_FOREACH (inner, n, NULL) {
        found = found || has_standby_on_failure(inner);
    }
    return found;
}

/* Cleans up the failures that keep the node in standby. Other resources and other nodes keep their
 * failures. */
static void clean_up_standby(struct plan *p, const struct cib_node *node)
{
    const bool is_default = has_standby_on_failure(cib_first(p->edit.configuration, "op_defaults"));
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!cleanup_is_needed(r, node) ||
            !(is_default || has_standby_on_failure(r->xml) || has_standby_on_failure(r->template_)))
            continue;
        plan_add_tool(p, "--cleanup", r->id, node->name);
    }
    /* The state does not list the stopped instances of a clone. */
    if (node->online && node->on_fail == ON_FAIL_STANDBY)
        plan_add_tool(p, "--cleanup", node->failed_resource, node->name);
    p->ends_standby = json_array_size(p->tools) > 0;
}

/* The attribute with the lifetime "reboot" overrides the one in the configuration. */
static void check_transient_standby(struct plan *p, const struct cib_node *node, bool is_wanted)
{
    const char *value =
        cib_option_xml(cib_first(node->state, "transient_attributes"), PARAMETERS, "standby");
    if (cib_true(value, is_wanted) != is_wanted)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is %s standby until it restarts; 'crm_standby --node %s --lifetime "
                        "reboot --delete' ends that",
                        node->name, is_wanted ? "kept out of" : "in", shell_escaped(node->name));
}

/* ---- the requests ---- */

void plan_pause(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "node", OBJECT_NODE);
    const struct cib_object *to =
        o && *plan_text(p, "to") ? plan_object(p, "to", OBJECT_NODE) : NULL;
    if (!o || p->edit.code || (o->node->standby && !to))
        return;
    xmlNode *n = edit_node(p, o->node);
    if (json_is_false(json_object_get(p->in, "drain"))) {
        cib_edit_option(&p->edit, n, PARAMETERS, CIB_CLOSED, "true");
        plan_close_node(p, o->node);
        return;
    }
    check_transient_standby(p, o->node, true);
    if (!can_drain(p, o->node))
        return;
    cib_edit_option(&p->edit, n, PARAMETERS, "standby", "on");
    cib_edit_option(&p->edit, n, PARAMETERS, CIB_DRAIN_TARGET, to ? to->node->id : NULL);
    if (to)
        drain_to(p, o->node, to->node);
}

void plan_resume(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "node", OBJECT_NODE);
    if (!o)
        return;
    xmlNode *n = edit_node(p, o->node);
    const bool is_given =
        cib_true(cib_given_option(&p->edit, o->node->xml, PARAMETERS, "standby"), false);
    check_transient_standby(p, o->node, false);
    cib_edit_option(&p->edit, n, PARAMETERS, "standby", is_given ? "off" : NULL);
    if (o->node->standby)
        clean_up_standby(p, o->node);
    if (o->node->standby && !is_given && !p->ends_standby && p->edit.remove.size == 0)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED, "%s stays in standby; 'crm_mon' shows why",
                        o->node->name);
    cib_edit_option(&p->edit, n, PARAMETERS, CIB_DRAIN_TARGET, NULL);
    cib_edit_option(&p->edit, n, PARAMETERS, CIB_CLOSED, NULL);
    plan_open_node(p, o->node);
    if ((o->node->standby || o->node->closed) && !p->ends_standby)
        plan_warn_of_replicas_on(p, o->node);
}

/* ---- a node that leaves permanently ---- */

/* Corosync sees a loss before the CIB does. Pacemaker no longer fences a node that was removed. */
static bool awaits_fencing(const struct plan *p, const struct cib_node *n)
{
    const json_t *members = p->snapshot->external.members;
    return n->unclean || (n->online && members && !json_object_get(members, n->id));
}

/* Each node has its own list of nodes, and pcs changes them all. A node that is down would keep the
 * old list. */
static bool may_leave(struct plan *p, const struct cib_node *node)
{
    const struct cluster_state *s = p->snapshot->state;
    if (node->kind != CIB_NODE_MEMBER)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s does not run Corosync; 'pcs cluster node remove-remote %s' or "
                        "'remove-guest' removes it",
                        node->name, shell_escaped(node->name));
    if (awaits_fencing(p, node))
        cib_edit_refuse(
            &p->edit, ERR_INVALID_STATE,
            "%s is lost and not fenced yet, so its applications may still run; wait for "
            "that, or if it is off: 'stonith_admin --confirm %s'",
            node->name, shell_escaped(node->name));
    for (size_t i = 0; i < s->node_count; i++) {
        const struct cib_node *other = &s->nodes[i];
        if (other != node && other->kind == CIB_NODE_MEMBER &&
            !node_is_removed(&p->snapshot->external, other) &&
            (!other->online || awaits_fencing(p, other)))
            cib_edit_refuse(&p->edit, ERR_CLUSTER_NODE_DOWN,
                            "%s is down and would not learn of it; start it first, or remove both: "
                            "'pcs cluster node remove %s %s --skip-offline'",
                            other->name, shell_escaped(node->name), shell_escaped(other->name));
    }
    return !p->edit.code;
}

void plan_evict(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "node", OBJECT_NODE);
    if (!o || !may_leave(p, o->node))
        return;
    /* The node's applications may need time to stop. A node that is down cannot tell pcs whether
     * there is quorum without it. */
    const bool is_up = o->node->online;
    p->evicts = true;
    p->tools = json_pack("[[s, s, s, s, s, s, s*, s*]]", "pcs", "cluster", "node", "remove",
                         o->node->name, is_up ? "--request-timeout=300" : "--request-timeout=10",
                         is_up ? NULL : "--skip-offline", is_up ? NULL : "--force");
    if (!p->tools)
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
}
