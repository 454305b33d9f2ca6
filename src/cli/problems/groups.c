/* SPDX-License-Identifier: MIT */
#include <clusport.h>

#include "cli/problems/internal.h"

/* This file traces each group that is down, degraded or at risk to its root. */

struct problem_root {
    const char *type, *name; /* NULL if the root is unknown */
};

struct group_case {
    const char *name;
    const json_t *row, *members, *forecast;
    const json_t *incident, *origin; /* its open incident, and the first one with that cause */
    const json_t *failed;            /* a resource that has failed, and not just lost its node */
    const char *down_node;           /* a node that is down, and had one of its resources */
    bool is_device, is_down, is_degraded;
};

static json_int_t property_of_row(const struct problem_survey *s, const json_t *row,
                                  const char *key)
{
    return json_number_field(json_object_get(s->facts->properties, json_text_field(row, "id")),
                             key);
}

static bool has_status_bit(const struct problem_survey *s, const json_t *resource, uint64_t bit)
{
    return json_has_text(resource, "state", "Online") &&
           (uint64_t)property_of_row(s, resource, "StatusInformation") & bit;
}

static bool is_member_missing(const struct problem_survey *s, const json_t *resource)
{
    return json_has_text(resource, "state", "Failed") ||
           (!json_has_text(resource, "state", "Online") &&
            property_of_row(s, resource, "PersistentState"));
}

static bool is_node_away(const struct problem_survey *s, const char *name)
{
    const json_t *node = json_object_get(s->nodes, name);
    return json_has_text(node, "state", "Down") || json_has_text(node, "state", "Joining");
}

/* A stopped instance has its group's owner, but keeps its name, RESOURCE@NODE. */
static const char *node_of_member(const struct problem_survey *s, const json_t *resource)
{
    const char *at = strrchr(json_text_field(resource, "name"), '@');
    return at && json_object_get(s->nodes, at + 1) ? at + 1 : json_text_field(resource, "owner");
}

static struct group_case read_group_case(const struct problem_survey *s, const char *name)
{
    struct group_case g = {name,
                           json_object_get(s->groups, name),
                           json_object_get(s->members, name),
                           json_object_get(s->forecasts, name),
                           json_object_get(s->incidents, name),
                           .origin = json_object_get(s->facts->causes, name)};
    bool lacks_member = false;
    /* Dependents stop first, so the incident that says whether this is a fault may be yet to come. */
    JSON_FOREACH (other, json_has_text(g.origin, "cause", "dependency")
                             ? json_object_get(s->facts->history, "incidents")
                             : NULL) {
        if (json_equal(json_object_get(other, "cause_id"), json_object_get(g.origin, "id")) &&
            !json_has_text(other, "cause", "dependency"))
            g.origin = other;
    }
    if (json_has_text(g.origin, "cause", "dependency") && !json_object_get(g.row, "down"))
        g.incident = g.origin = NULL;
    g.is_device = g.members;
    g.is_degraded = json_has_text(g.row, "health", "degraded");
    JSON_FOREACH (r, g.members) {
        g.is_device &= strncmp(json_text_field(r, "type"), "stonith:", strlen("stonith:")) == 0;
        g.is_degraded |= has_status_bit(s, r, CLUSPORT_STATUS_DEGRADED);
        lacks_member |= is_member_missing(s, r);
        if (is_member_missing(s, r) && is_node_away(s, node_of_member(s, r)))
            g.down_node = node_of_member(s, r);
        else if (!g.failed && json_has_text(r, "state", "Failed"))
            g.failed = r;
    }
    /* Maintenance does not end an outage. */
    g.is_down = json_has_text(g.row, "health", "down") ||
                (json_has_text(g.row, "health", "offline") && json_object_get(g.row, "down") &&
                 g.incident && !json_is_set(g.incident, "planned"));
    /* The states decide where the health is unknown, as with a service of release 1.0. */
    if (json_has_text(g.row, "health", "unknown") && !json_has_text(g.row, "state", "Online"))
        g.is_down = json_has_text(g.row, "state", "Failed") ||
                    (!json_is_set(g.row, "stopped_by_design") &&
                     (json_object_get(g.row, "down") ||
                      (lacks_member && property_of_row(s, g.row, "PersistentState"))));
    /* The forecast lags behind a request to stop. */
    if (json_has_text(g.row, "state", "Offline") && !lacks_member &&
        !property_of_row(s, g.row, "PersistentState") && json_object_size(s->facts->properties) > 0)
        g.is_down = false;
    g.is_degraded |= g.failed != NULL;
    return g;
}

/* ---- roots ---- */

static bool has_incident_id(const json_t *ids, const json_t *incident)
{
    JSON_FOREACH (id, ids) {
        if (json_equal(id, json_object_get(incident, "id")))
            return true;
    }
    return false;
}

static struct problem_root trace_incident(const struct problem_survey *s,
                                          const struct group_case *g)
{
    const struct problem_root first = {"group", json_text_field(g->origin, "group")};
    const char *from = json_text_field(g->origin, "from");
    if (json_has_text(g->origin, "cause", "resource-failed"))
        return first;
    if (g->failed)
        return (struct problem_root){"group", g->name};
    JSON_FOREACH (outage, json_object_get(s->facts->history, "outages")) {
        const json_t *affected = json_object_get(outage, "affected");
        if (has_incident_id(affected, g->origin) || has_incident_id(affected, g->incident))
            return (struct problem_root){"node", json_text_field(outage, "node")};
    }
    if (json_has_text(g->origin, "cause", "node-lost") ||
        json_has_text(g->origin, "cause", "fenced") || json_has_text(g->origin, "cause", "standby"))
        return (struct problem_root){*from ? "node" : NULL, from};
    return g->origin && !json_has_text(g->origin, "cause", "unknown") ? first
                                                                      : (struct problem_root){0};
}

/* Returns whether the node's return would end a risk that has no fault behind it. Constraints on other nodes are the cluster's
 * design. A node that is down has lost the attributes that rules and agents read, so only what has a remedy counts there. */
static bool is_node_to_blame(const struct problem_survey *s, const json_t *reasons,
                             const char *node)
{
    JSON_FOREACH (reason, reasons) {
        const char *own = json_text_field(reason, "node");
        const bool is_design = json_has_text(reason, "kind", "constraint") ||
                               json_has_text(reason, "kind", "capacity");
        if (!problem_reason_closes_node(reason) && !json_has_text(reason, "kind", "dependency") &&
            !(is_design && strcmp(own, node) != 0) &&
            !(is_node_away(s, own) && !*json_text_field(reason, "remedy")))
            return false;
    }
    return true;
}

static struct problem_root trace_forecast(const struct problem_survey *s,
                                          const struct group_case *g)
{
    const json_t *reasons = json_object_get(g->forecast, "reasons");
    struct problem_root root = {0};
    if (json_is_set(s->facts->status, "maintenance"))
        return (struct problem_root){"cluster", "maintenance"};
    if (json_find(reasons, "kind", "ticket"))
        return (struct problem_root){"cluster", "ticket"};
    JSON_FOREACH (reason, reasons) {
        const char *node = json_text_field(reason, "node");
        if (problem_reason_closes_node(reason) && (!root.type || is_node_away(s, node)) &&
            is_node_to_blame(s, reasons, node))
            root = (struct problem_root){"node", node};
    }
    JSON_FOREACH (reason, reasons) {
        if (!root.type && json_object_get(reason, "group") &&
            !is_node_away(s, json_text_field(reason, "node")))
            root = (struct problem_root){"group", json_text_field(reason, "group")};
    }
    const bool lacks_votes = json_find(reasons, "kind", "quorum");
    if (root.type || (!lacks_votes && !json_find(reasons, "kind", "fencing")))
        return root.type ? root : (struct problem_root){"group", g->name};
    if (lacks_votes && json_object_get(s->found, "cluster:quorum-device"))
        return (struct problem_root){"cluster", "quorum-device"};
    const char *absent = json_text_field(json_find(reasons, "kind", "down"), "node");
    if (*absent)
        return (struct problem_root){"node", absent};
    return (struct problem_root){"cluster", lacks_votes ? "votes" : "fencing"};
}

static struct problem_root trace_group(const struct problem_survey *s, const struct group_case *g,
                                       bool is_stuck)
{
    const struct problem_root root = trace_incident(s, g);
    if (root.type)
        return root;
    if (g->down_node || (g->is_device && s->down_node))
        return (struct problem_root){"node", g->down_node ? g->down_node : s->down_node};
    if (json_object_get(g->row, "down"))
        return trace_forecast(s, g);
    JSON_FOREACH (r, g->is_down ? NULL : g->members) {
        const char *node = node_of_member(s, r);
        if (is_member_missing(s, r) &&
            json_has_text(json_object_get(s->nodes, node), "state", "Paused"))
            return (struct problem_root){"node", node};
    }
    return g->is_down && !is_stuck && !g->incident ? (struct problem_root){"cluster", "pending"}
                                                   : (struct problem_root){"group", g->name};
}

/* ---- symptoms ---- */

/* Without a forecast, a group is stuck if nothing at all is starting or stopping. */
static bool is_group_stuck(const struct problem_survey *s, const struct group_case *g)
{
    const json_t *forecast = json_object_get(s->facts->status, "forecast");
    if (json_has_text(g->row, "state", "Pending"))
        return s->is_forecast_current && json_object_get(g->row, "down");
    return json_has_text(g->row, "state", "Failed") || json_object_get(g->row, "down") ||
           (!s->is_busy && !forecast && !s->is_stale);
}

static enum symptom_weight weigh_group(const struct problem_survey *s, const struct group_case *g,
                                       struct problem_root root, bool is_stuck)
{
    const bool is_of_node = strcmp(root.type, "node") == 0;
    const json_t *record = g->incident  ? g->incident
                           : is_of_node ? json_object_get(s->outages, root.name)
                                        : NULL;
    const bool is_planned = json_is_set(record, "planned") || (is_of_node && !record) ||
                            json_has_text(g->origin, "cause", "time") ||
                            json_has_text(g->origin, "cause", "rebalance");
    const bool is_fault = g->failed || (record && !is_planned);
    if (!g->is_down || g->is_device)
        return is_fault                   ? SYMPTOM_FAULT
               : is_of_node               ? SYMPTOM_NOTE
               : is_planned || g->is_down ? SYMPTOM_PASSING
                                          : SYMPTOM_WEAKNESS;
    if (is_fault || (is_stuck && !is_planned))
        return SYMPTOM_OUTAGE;
    /* Nothing shows that a start will come, and the controller may hang. */
    const bool is_idle = !s->is_busy && !g->incident;
    return is_stuck ? SYMPTOM_HELD : SYMPTOM_UNDER_WAY | (is_idle ? SYMPTOM_WEAKNESS : 0);
}

static void name_group_cause(json_t *p, const struct group_case *g, enum symptom_weight weight,
                             const char *kind)
{
    if (g->failed && !json_has_text(g->origin, "cause", "resource-failed"))
        problem_set_cause(p, kind, "%s has failed", json_text_field(g->failed, "name"));
    else if (*json_text_field(g->origin, "summary") &&
             !json_has_text(g->origin, "cause", "unknown"))
        problem_set_cause(p, kind, "%s", json_text_field(g->origin, "summary"));
    else if (json_object_get(g->row, "down"))
        problem_set_cause(p, kind, "%s", json_text_field(g->row, "down"));
    else if (json_has_text(g->row, "state", "Failed") && *json_text_field(g->row, "detail"))
        problem_set_cause(p, kind, "%s", json_text_field(g->row, "detail"));
    else
        problem_set_cause(p, kind, "%s",
                          weight == SYMPTOM_UNDER_WAY
                              ? "the cluster is starting or moving resources"
                          : g->origin  ? "the cause is unknown"
                          : g->is_down ? "nothing is starting it"
                                       : "a resource is missing or reports a problem");
}

static void add_group_trouble(const struct problem_survey *s, const struct group_case *g,
                              struct problem_root root, bool is_stuck)
{
    const enum symptom_weight weight = weigh_group(s, g, root, is_stuck);
    const char *effect = !g->is_down                   ? "degraded"
                         : g->is_device                ? "stopped"
                         : weight == SYMPTOM_UNDER_WAY ? "pending"
                                                       : "down";
    const bool has_failed = g->failed || json_has_text(g->origin, "cause", "resource-failed");
    json_t *p = problem_raise(s, root.type, root.name, weight);
    name_group_cause(p, g, weight,
                     strcmp(root.type, "node") == 0      ? "node"
                     : strcmp(root.type, "cluster") == 0 ? root.name
                     : has_failed                        ? "failure"
                     : weight == SYMPTOM_UNDER_WAY       ? "planned"
                                                         : effect);
    problem_add_effect(p, "group", g->row, effect, effect, json_text_field(g->row, "down"));
    if (g->failed) /* readers show only the first resources */
        problem_add_effect(p, "resource", g->failed, "failed", "Failed",
                           json_text_field(g->failed, "detail"));
    JSON_FOREACH (r, g->members) {
        if (r == g->failed)
            continue;
        const char *detail = json_text_field(r, "detail");
        const bool is_failed = json_has_text(r, "state", "Failed");
        if (is_failed || (*detail && is_member_missing(s, r)) ||
            has_status_bit(s, r, CLUSPORT_STATUS_DEGRADED))
            problem_add_effect(p, "resource", r, is_failed ? "failed" : "note",
                               json_text_field(r, "state"), detail);
    }
    /* An incident's advice begins with a state, which alone is no next step. */
    const char *advice = json_text_field(g->incident, "advice"), *last = strrchr(advice, ':');
    if (json_object_get(g->row, "down"))
        problem_add_reasons(p, json_object_get(g->forecast, "reasons"));
    else if (g->incident == g->origin && strcmp(root.type, "group") == 0)
        problem_add_text(p, "advice", last && strcmp(last, ": not running") == 0 ? "" : advice);
    else if (g->is_down && g->down_node && json_has_text(p, "kind", "node-lost") &&
             !json_has_text(p, "fencing", "failed"))
        problem_add_text(p, "advice",
                         "A takeover waits for the fencing. If that takes long, see "
                         "\"stonith_admin --history '*'\".");
    problem_note_time(p, json_text_field(g->origin, "began"));
    if (g->incident && !has_incident_id(json_object_get(p, "incidents"), g->incident))
        json_push(json_object_get(p, "incidents"),
                  json_integer(json_number_field(g->incident, "id")));
}

/* The forecast also calls a group down that maintenance keeps stopped. That raises no alarm. */
static void add_group_risk(const struct problem_survey *s, const struct group_case *g)
{
    const bool is_stopped = json_object_get(g->row, "down");
    if (g->is_down || s->is_stale ||
        (is_stopped ? !s->is_forecast_current : !json_is_set(g->row, "at_risk")))
        return;
    const struct problem_root root = trace_forecast(s, g);
    const json_t *reasons = json_object_get(g->forecast, "reasons");
    const char *summary = json_text_field(g->forecast, "summary");
    json_t *p = problem_raise(s, root.type, root.name, is_stopped ? SYMPTOM_NOTE : SYMPTOM_RISK);
    if (problem_set_cause(p, is_stopped ? "stopped" : "risk", "%s", summary))
        json_put(p, "stale", json_boolean(!s->is_forecast_current));
    problem_add_effect(p, "group", g->row, is_stopped ? "stopped" : "at-risk",
                       is_stopped ? "kept stopped" : "at risk if its node fails", summary);
    problem_add_reasons(p, reasons);
    JSON_FOREACH (reason, *json_text_field(p, "since") ? NULL : reasons)
        problem_note_time(p, json_text_field(reason, "time"));
}

/* Nobody has asked to stop such a group, so its incident goes on. */
static void add_group_left_stopped(const struct problem_survey *s, const struct group_case *g)
{
    const json_t *incident = json_object_get(s->incidents, g->name);
    if (!incident || g->is_down || !json_is_set(g->row, "stopped_by_design") ||
        json_object_get(g->row, "down") || json_has_text(g->origin, "cause", "time"))
        return;
    json_t *p = problem_raise(s, "cluster", "stopped", SYMPTOM_NOTE);
    problem_set_cause(p, "stopped", "a dependency was taken offline, or a rule forbids the start");
    problem_add_effect(p, "group", g->row, "stopped", "kept stopped",
                       json_text_field(incident, "summary"));
    problem_note_time(p, json_text_field(incident, "began"));
}

static void add_due_restarts(const struct problem_survey *s, const struct group_case *g)
{
    JSON_FOREACH (r, g->members) {
        if (!has_status_bit(s, r, CLUSPORT_STATUS_NEEDS_RESTART))
            continue;
        json_t *p = problem_raise(s, "group", g->name, SYMPTOM_NOTE);
        problem_set_cause(p, "restart", "a change of %s has not taken effect", g->name);
        problem_add_effect(p, "resource", r, "note", "Online", json_text_field(r, "detail"));
    }
}

/* The first symptom names a problem's cause, so a root comes before its dependents, and a risk last. */
void problems_examine_groups(const struct problem_survey *s)
{
    enum { ROOTS, DEPENDENTS, UNEXPLAINED, RISKS };
    const json_t *rows = json_object_get(s->facts->status, "groups");
    for (int pass = ROOTS; pass <= RISKS; pass++) {
        JSON_FOREACH (row, rows) {
            const struct group_case g = read_group_case(s, json_text_field(row, "name"));
            if (pass == RISKS) {
                add_group_risk(s, &g);
                add_group_left_stopped(s, &g);
                add_due_restarts(s, &g);
            } else if (g.is_down || g.is_degraded) {
                const bool is_stuck = is_group_stuck(s, &g);
                const struct problem_root root = trace_group(s, &g, is_stuck);
                const bool has_cause = g.failed || g.origin || json_object_get(row, "down");
                if (pass == (!has_cause                       ? UNEXPLAINED
                             : strcmp(root.name, g.name) == 0 ? ROOTS
                                                              : DEPENDENTS))
                    add_group_trouble(s, &g, root, is_stuck);
            }
        }
    }
}
