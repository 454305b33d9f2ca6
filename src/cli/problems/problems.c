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

static bool is_node_running(const struct status_row *n)
{
    return has_actual_state(n, "Up") || has_actual_state(n, "Paused");
}

/* While no node runs, Pacemaker is starting and has not seen them yet. */
static bool was_node_lost(const struct cluster_view *v, const struct view_record *outage)
{
    if (!outage || outage->is_planned)
        return false;
    STATUS_FOREACH (other, v->status->nodes) {
        if (is_node_running(other))
            return true;
    }
    return false;
}

static struct problem *raise_node_problem(struct problem_list *list, const struct status_row *n,
                                          enum weight weight, const char *kind, const char *words)
{
    struct problem *p = problem_raise(list, (struct root){ROOT_NODE, n->name}, weight);
    problem_set_cause(p, kind, view_keep(list->view, join_two(n->name, " ", words)));
    problem_add_line(p, &p->why, n->detail);
    return p;
}

static struct problem *raise_failed_fencing(struct problem_list *list, const struct status_row *n,
                                            const struct view_record *outage)
{
    const char *words = outage->cause == CAUSE_FENCED ? "must be fenced, and its fencing has FAILED"
                                                      : "was lost, and its fencing has FAILED";
    struct problem *p = raise_node_problem(list, n, WEIGHT_OUTAGE, "node-lost", words);
    char *advice = formatted_text(
        "Repair the fencing device and run 'stonith_admin --reboot %s'. Or switch %s off, and "
        "only then run 'stonith_admin --confirm %s'.",
        n->name, n->name, n->name);
    problem_add_line(p, &p->advice, view_keep(list->view, advice));
    return p;
}

static struct problem *raise_lost_node(struct problem_list *list, const struct status_row *n,
                                       const struct view_record *outage)
{
    const char *words = "was lost";
    switch (outage_fencing(outage)) {
    case FENCING_FAILED:
        return raise_failed_fencing(list, n, outage);
    case FENCING_ORDERED:
        words = "must be fenced";
        break;
    case FENCING_PENDING:
        break;
    case FENCING_NONE:
        if (has_actual_state(n, "Joining"))
            words = "is joining";
        else if (outage->cause == CAUSE_FENCED)
            words = "was fenced";
        else if (outage->cause == CAUSE_STANDBY)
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

static bool has_online_resource(const struct cluster_view *v, const struct status_row *n)
{
    VECTOR_FOREACH (g, v->groups) {
        MEMBER_FOREACH (r, g->row) {
            if (has_actual_state(r, "Online") && is_same_string(member_node(v, r), n->name))
                return true;
        }
    }
    return false;
}

static void raise_down_node(struct problem_list *list, const struct status_row *n)
{
    const struct view_record *outage = view_find_outage(list->view, n->name);
    struct problem *p;
    if (was_node_lost(list->view, outage)) {
        p = raise_lost_node(list, n, outage);
        p->is_node_lost = true;
        p->fencing = outage_fencing(outage);
    } else {
        /* Pacemaker has died, and no other node is left to notice that. */
        const bool is_unwatched =
            outage && !outage->is_planned && has_online_resource(list->view, n);
        const enum weight weight = outage && !is_unwatched ? WEIGHT_PASSING : WEIGHT_WEAKNESS;
        const char *words = has_actual_state(n, "Joining") ? "is joining" : "is down";
        p = raise_node_problem(list, n, weight, "node-down", words);
        if (is_unwatched)
            problem_add_line(p, &p->advice,
                             "Start Pacemaker there: nothing monitors its resources.");
    }
    if (outage)
        add_outage_to_problem(p, outage);
}

static void examine_node(struct problem_list *list, const struct status_row *n)
{
    if (!is_node_running(n)) {
        raise_down_node(list, n);
        return;
    }
    if (has_actual_state(n, "Paused"))
        raise_node_problem(list, n, WEIGHT_NOTE, "node-paused", "is paused");
    /* A service whose disk fails leaves the others, and cannot tell them why. */
    const json_t *journal =
        json_find(json_object_get(list->view->status->journals, "nodes"), "name", n->name);
    const bool has_diverged = json_has_text(journal, "state", "other history");
    if ((has_diverged || json_has_text(journal, "state", "absent")) &&
        list->view->staleness == STALE_NO) {
        struct condition c = condition_of(
            "journal-absent", has_diverged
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
    STATUS_FOREACH (i, v->status->interfaces)
        count += is_same_string(i->owner, node);
    return count == 1;
}

static void examine_interface(struct problem_list *list, const struct status_row *i)
{
    const struct cluster_view *v = list->view;
    const bool is_device =
        has_actual_state(i, "Failed"); /* of a single machine, which needs none */
    if (has_actual_state(i, "Up") || has_actual_state(i, "Unavailable") ||
        (!is_device && is_link_lost_with_node(v, i->owner)))
        return;
    struct root root = {ROOT_LINK, i->parent};
    if (strncmp(root.name, "link ", strlen("link ")) == 0)
        root.name += strlen("link ");
    struct problem *p = problem_raise(list, root, is_device ? WEIGHT_NOTE : WEIGHT_WEAKNESS);
    char *cause = formatted_text("%s%s is down", is_device ? "" : "Corosync's ", i->parent);
    problem_set_cause(p, "link", view_keep(v, cause));
    problem_add_affected(
        p, (struct affected){AFFECTED_INTERFACE, i->name, EFFECT_FAILED, i->state, ""});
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
    STATUS_FOREACH (n, facts->status->nodes)
        examine_node(&list, n);
    STATUS_FOREACH (i, facts->status->interfaces)
        examine_interface(&list, i);
    raise_conditions(&list, true);
    raise_group_problems(&list);
    raise_conditions(&list, false);
    examine_forecast_state(&list);
    return problems_finish(&list);
}
