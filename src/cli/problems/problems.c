/* SPDX-License-Identifier: MIT */
#include "cli/problems/roots.h"
#include "cli/text/times.h"

/* This file raises the problems of the cluster, its nodes and its links. They come before the
 * groups, which are traced to them. */

static struct problem *raise_cluster_problem(struct problem_list *list, const char *name,
                                             enum weight weight, const char *cause)
{
    struct problem *p = problem_raise(list, (struct root){ROOT_CLUSTER, name}, weight);
    problem_set_cause(p, name, cause);
    return p;
}

/* ---- stale states ---- */

/* An election is no alarm until it has taken longer than a new membership. */
static enum weight weigh_election(const struct cluster_view *v)
{
    int64_t since_ms;
    if (!parse_json_time(v->stale_since, &since_ms) || since_ms > v->now_ms)
        return WEIGHT_OUTAGE;
    return v->now_ms - since_ms < v->membership_ms ? WEIGHT_UNDER_WAY : WEIGHT_OUTAGE;
}

static struct problem *raise_lost_supervision(struct problem_list *list)
{
    VECTOR_FOREACH (c, list->view->conditions) {
        if (is_same_string(c->kind, "journal-write"))
            return raise_condition(list, *c);
    }
    return raise_cluster_problem(list, "service", WEIGHT_OUTAGE, "clusportd monitors nothing");
}

static void raise_staleness(struct problem_list *list)
{
    const struct cluster_view *v = list->view;
    struct problem *p = NULL;
    switch (v->staleness) {
    case STALE_NO:
        return;
    case STALE_UNSUPERVISED:
        p = raise_lost_supervision(list);
        break;
    case STALE_COROSYNC_WAITS:
        p = raise_cluster_problem(list, "corosync", WEIGHT_UNDER_WAY, v->corosync_wait);
        break;
    case STALE_COROSYNC_OVERDUE:
        p = raise_cluster_problem(list, "corosync", WEIGHT_OUTAGE, v->corosync_wait);
        break;
    case STALE_NO_LEADER:
        p = raise_cluster_problem(list, "quorum", weigh_election(v),
                                  "this node has no ClusPort leader, and cannot tell what runs");
        break;
    case STALE_NO_QUORUM:
        p = raise_cluster_problem(list, "quorum", WEIGHT_OUTAGE,
                                  "this node has no quorum, and cannot tell what runs");
        break;
    case STALE_NO_SERVICE:
        p = raise_cluster_problem(list, "service", WEIGHT_OUTAGE, "clusportd does not answer");
        problem_add_line(p, &p->advice, "systemctl status clusportd");
        break;
    }
    problem_note_time(p, v->stale_since);
    problem_add_line(p, &p->why, v->stale_cause);
    problem_add_line(p, &p->advice, v->stale_remedy);
    p->is_stale = false;
}

/* ---- nodes ---- */

static bool is_node_running(const struct view_node *n)
{
    return n->state == STATE_UP || n->state == STATE_PAUSED;
}

/* While no node runs, Pacemaker is starting and has not seen them yet. */
static bool was_node_lost(const struct cluster_view *v, const struct view_node *n)
{
    if (!n->outage || n->outage->is_planned)
        return false;
    VECTOR_FOREACH (other, v->nodes) {
        if (is_node_running(other))
            return true;
    }
    return false;
}

static struct problem *raise_node_problem(struct problem_list *list, const struct view_node *n,
                                          enum weight weight, const char *kind, const char *words)
{
    struct problem *p = problem_raise(list, (struct root){ROOT_NODE, n->name}, weight);
    problem_set_cause(p, kind, view_keep(list->view, join_two(n->name, " ", words)));
    problem_add_line(p, &p->why, n->note);
    return p;
}

static struct problem *raise_failed_fencing(struct problem_list *list, const struct view_node *n)
{
    const char *words = n->outage->cause == CAUSE_FENCED
                            ? "must be fenced, and its fencing has FAILED"
                            : "was lost, and its fencing has FAILED";
    struct problem *p = raise_node_problem(list, n, WEIGHT_OUTAGE, "node-lost", words);
    char *advice = formatted_text(
        "Repair the fencing device and run 'stonith_admin --reboot %s'. Or switch %s off, and "
        "only then run 'stonith_admin --confirm %s'.",
        n->name, n->name, n->name);
    problem_add_line(p, &p->advice, view_keep(list->view, advice));
    return p;
}

static struct problem *raise_lost_node(struct problem_list *list, const struct view_node *n)
{
    const char *words = "was lost";
    switch (n->fencing) {
    case FENCING_FAILED:
        return raise_failed_fencing(list, n);
    case FENCING_ORDERED:
        words = "must be fenced";
        break;
    case FENCING_PENDING:
        break;
    case FENCING_NONE:
        if (n->state == STATE_JOINING)
            words = "is joining";
        else if (n->outage->cause == CAUSE_FENCED)
            words = "was fenced";
        else if (n->outage->cause == CAUSE_STANDBY)
            words = "has not returned from its shutdown";
        break;
    }
    return raise_node_problem(list, n, WEIGHT_FAULT, "node-lost", words);
}

static void add_outage_to_problem(struct problem *p, const struct view_record *outage)
{
    problem_add_line(p, &p->why, outage->summary);
    problem_add_line(p, &p->advice, outage->advice);
    problem_note_time(p, outage->began);
    p->outage = outage;
    VECTOR_FOREACH (id, outage->affected)
        problem_add_incident(p, *id);
}

static bool has_online_resource(const struct cluster_view *v, const struct view_node *n)
{
    VECTOR_FOREACH (g, v->groups) {
        VECTOR_FOREACH (r, g->members) {
            if (r->state == STATE_ONLINE && is_same_string(r->node, n->name))
                return true;
        }
    }
    return false;
}

static void raise_down_node(struct problem_list *list, const struct view_node *n)
{
    struct problem *p;
    if (was_node_lost(list->view, n)) {
        p = raise_lost_node(list, n);
        p->is_node_lost = true;
        p->fencing = n->fencing;
    } else {
        /* Pacemaker has died, and no other node is left to notice that. */
        const bool is_unwatched =
            n->outage && !n->outage->is_planned && has_online_resource(list->view, n);
        const enum weight weight = n->outage && !is_unwatched ? WEIGHT_PASSING : WEIGHT_WEAKNESS;
        const char *words = n->state == STATE_JOINING ? "is joining" : "is down";
        p = raise_node_problem(list, n, weight, "node-down", words);
        if (is_unwatched)
            problem_add_line(p, &p->advice,
                             "Start Pacemaker there: nothing monitors its resources.");
    }
    if (n->outage)
        add_outage_to_problem(p, n->outage);
}

static void examine_node(struct problem_list *list, const struct view_node *n)
{
    if (!is_node_running(n)) {
        raise_down_node(list, n);
        return;
    }
    if (n->state == STATE_PAUSED)
        raise_node_problem(list, n, WEIGHT_NOTE, "node-paused", "is paused");
    /* A service whose disk fails leaves the others, and cannot tell them why. */
    if (n->lacks_service && list->view->staleness == STALE_NO) {
        struct condition c = condition_of(
            "journal-absent", n->has_diverged
                                  ? "its journal and the leader's have diverged"
                                  : "clusportd is not running there, or cannot use its journal");
        c.node = n->name;
        raise_condition(list, c);
    }
}

/* ---- links ---- */

/* Corosync notices the loss of an only link itself. */
static bool is_link_lost_with_node(const struct cluster_view *v, const char *node)
{
    size_t count = 0;
    VECTOR_FOREACH (i, v->interfaces)
        count += is_same_string(i->node, node);
    return count == 1;
}

static void examine_interface(struct problem_list *list, const struct view_interface *i)
{
    const struct cluster_view *v = list->view;
    const bool is_device = i->state == STATE_FAILED; /* of a single machine, which needs none */
    if (i->state == STATE_UP || i->state == STATE_UNAVAILABLE ||
        (!is_device && is_link_lost_with_node(v, i->node)))
        return;
    struct root root = {ROOT_LINK, i->network};
    if (strncmp(root.name, "link ", strlen("link ")) == 0)
        root.name += strlen("link ");
    struct problem *p = problem_raise(list, root, is_device ? WEIGHT_NOTE : WEIGHT_WEAKNESS);
    char *cause = formatted_text("%s%s is down", is_device ? "" : "Corosync's ", i->network);
    problem_set_cause(p, "link", view_keep(v, cause));
    problem_add_affected(
        p, (struct affected){AFFECTED_INTERFACE, i->name, EFFECT_FAILED, i->state_name, ""});
    if (!is_device)
        problem_add_line(
            p, &p->advice,
            "Check its cables and switches; 'corosync-cfgtool -s' shows each node's view.");
}

/* ---- the whole list ---- */

static void examine_forecast_state(struct problem_list *list)
{
    const struct cluster_view *v = list->view;
    if (!is_forecast_a_problem(v))
        return;
    char *cause = formatted_text("the failover forecast is %s", v->forecast_state);
    if (*v->forecast_note)
        append_piece(&cause, ": ", v->forecast_note);
    raise_cluster_problem(list, "forecast", WEIGHT_PASSING, view_keep(v, cause));
}

json_t *problems_derive(const struct problem_facts *facts)
{
    _cleanup_(view_fini) struct cluster_view view = {0};
    view_parse(&view, facts);
    struct problem_list list = {.view = &view, .places = or_exit(json_object())};
    raise_staleness(&list);
    VECTOR_FOREACH (n, view.nodes)
        examine_node(&list, n);
    VECTOR_FOREACH (i, view.interfaces)
        examine_interface(&list, i);
    raise_conditions(&list, true);
    raise_group_problems(&list);
    raise_conditions(&list, false);
    examine_forecast_state(&list);
    return problems_finish(&list);
}
