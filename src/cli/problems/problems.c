/* SPDX-License-Identifier: MIT */
#include "cli/problems/internal.h"
#include "cli/times.h"

/* This file finds the problems of the cluster, its nodes and its links. They come before the groups, which are traced to them. */

/* An election is no alarm until it has taken longer than a new membership. */
static json_t *raise_lack_of_majority(const struct problem_survey *s)
{
    const struct problem_facts *f = s->facts;
    const json_t *gaps = json_object_get(f->history, "gaps");
    const char *since = json_text_field(json_array_get(gaps, json_array_size(gaps) - 1), "began");
    const bool has_quorum =
        json_is_set(f->status, "quorate") ||
        json_is_set(json_object_get(f->status, "journals"), "lacks_only_leader");
    const int64_t limit_ms =
        json_number_field(json_object_get(f->status, "timing"), "membership_ms");
    int64_t since_ms;
    const bool is_recent = parse_json_time(since, &since_ms) && since_ms <= f->now_ms &&
                           f->now_ms - since_ms < limit_ms;
    json_t *p = problem_raise(s, "cluster", "quorum",
                              has_quorum && is_recent ? SYMPTOM_UNDER_WAY : SYMPTOM_OUTAGE);
    problem_set_cause(p, "quorum", "this node has no %s, and cannot tell what runs",
                      has_quorum ? "ClusPort leader" : "quorum");
    problem_note_time(p, since);
    return p;
}

static void explain_stale_status(const struct problem_survey *s)
{
    const json_t *status = s->facts->status, *wait = json_object_get(status, "corosync_wait"),
                 *journals = json_object_get(status, "journals");
    json_t *p;
    if (wait) {
        p = problem_raise(s, "cluster", "corosync",
                          json_is_set(wait, "overdue") ? SYMPTOM_OUTAGE : SYMPTOM_UNDER_WAY);
        problem_set_cause(p, "corosync", "%s", json_text_field(wait, "text"));
        problem_note_time(p, json_text_field(wait, "since"));
    } else if (journals) {
        p = raise_lack_of_majority(s);
    } else {
        p = problem_raise(s, "cluster", "service", SYMPTOM_OUTAGE);
        problem_set_cause(p, "service", "clusportd does not answer");
        problem_add_text(p, "advice", "systemctl status clusportd");
    }
    problem_add_text(p, "why", json_text_field(journals, "away"));
    json_put(p, "stale", json_false());
}

/* Returns whether a lost node still needs its fencing. Only its note has the outcome, which may be older than the outage. */
static bool examine_fencing(const struct problem_survey *s, const json_t *node,
                            const json_t *outage)
{
    const char *name = json_text_field(node, "name"), *note = json_text_field(node, "detail");
    if (!strstr(note, "not yet fenced") && !strstr(note, "fencing failed"))
        return false;
    const bool has_failed = strstr(note, "fencing failed") &&
                            json_find(json_object_get(outage, "steps"), "kind", "fence");
    const bool may_run = json_has_text(outage, "cause", "fenced");
    json_t *p = problem_raise(s, "node", name, has_failed ? SYMPTOM_OUTAGE : SYMPTOM_FAULT);
    json_put(p, "fencing", json_string(has_failed ? "failed" : may_run ? "ordered" : "pending"));
    problem_set_cause(p, "node-lost", "%s %s%s", name, may_run ? "must be fenced" : "was lost",
                      has_failed ? ", and its fencing has FAILED" : "");
    _cleanup_free_ char *advice = formatted_text(
        "Repair the fencing device and run 'stonith_admin --reboot %s'. Or switch %s off, and "
        "only then run 'stonith_admin --confirm %s'.",
        name, name, name);
    problem_add_text(p, "advice", has_failed ? advice : "");
    return true;
}

static void examine_node(struct problem_survey *s, const json_t *node)
{
    const char *name = json_text_field(node, "name");
    const json_t *outage = json_object_get(s->outages, name);
    if (json_has_text(node, "state", "Up"))
        return;
    json_t *p = problem_raise(s, "node", name, SYMPTOM_NOTE);
    problem_add_text(p, "why", json_text_field(node, "detail"));
    if (json_has_text(node, "state", "Paused")) {
        problem_set_cause(p, "node-paused", "%s is paused", name);
        return;
    }
    /* While no node is up, Pacemaker is starting and has not seen them yet. */
    const json_t *all = json_object_get(s->facts->status, "nodes");
    const bool is_lost = outage && !json_is_set(outage, "planned") &&
                         (json_find(all, "state", "Up") || json_find(all, "state", "Paused"));
    const bool is_unfenced = is_lost && examine_fencing(s, node, outage);
    s->down_node = name;
    problem_raise(s, "node", name,
                  is_lost  ? SYMPTOM_FAULT
                  : outage ? SYMPTOM_PASSING
                           : SYMPTOM_WEAKNESS);
    problem_set_cause(p, is_lost ? "node-lost" : "node-down", "%s %s", name,
                      json_has_text(node, "state", "Joining") ? "is joining"
                      : is_lost                               ? "was lost"
                                                              : "is down");
    if (!outage)
        return;
    if (!is_unfenced || !json_has_text(outage, "cause", "fenced")) /* 1.1.0 says "was fenced" */
        problem_add_text(p, "why", json_text_field(outage, "summary"));
    problem_add_text(p, "advice", json_text_field(outage, "advice"));
    problem_note_time(p, json_text_field(outage, "began"));
    json_put(p, "outage", json_integer(json_number_field(outage, "id")));
    json_array_extend(json_object_get(p, "incidents"), json_object_get(outage, "affected"));
}

/* While a node is down, one without any link is that node or the only one left. Corosync notices the loss of an only link itself.
 * A single machine needs none of its devices. */
static void examine_links(const struct problem_survey *s)
{
    const json_t *interfaces = json_object_get(s->facts->status, "interfaces");
    json_auto_t *by_node = json_group_by(interfaces, "node");
    JSON_FOREACH (row, interfaces) {
        const char *node = json_text_field(row, "node"), *link = json_text_field(row, "network");
        const bool is_device = json_has_text(row, "state", "Failed");
        const json_t *own = json_object_get(by_node, node);
        const bool is_of_node =
            json_array_size(own) == 1 || (s->down_node && !json_find(own, "state", "Up"));
        if (json_has_text(row, "state", "Up") || (is_of_node && !is_device))
            continue;
        const size_t prefix = strncmp(link, "link ", strlen("link ")) == 0 ? strlen("link ") : 0;
        json_t *p =
            problem_raise(s, "link", link + prefix, is_device ? SYMPTOM_NOTE : SYMPTOM_WEAKNESS);
        problem_set_cause(p, "link", "%s%s is down", is_device ? "" : "Corosync's ", link);
        problem_add_effect(p, "interface", row, "failed", json_text_field(row, "state"), "");
        problem_add_text(
            p, "advice",
            is_device
                ? ""
                : "Check its cables and switches; 'corosync-cfgtool -s' shows each node's view.");
    }
}

static json_t *raise_warning(const struct problem_survey *s, const char *kind,
                             enum symptom_weight weight, const char *text)
{
    json_t *p = problem_raise(s, "cluster", kind, weight);
    if (!problem_set_cause(p, kind, "%s", text))
        problem_add_text(p, "why", text);
    return p;
}

/* The states and the status's own warning cover the kinds that are missing here. */
static void examine_forecast_warning(const struct problem_survey *s, const json_t *warning)
{
    const char *kind = json_text_field(warning, "kind"), *node = json_text_field(warning, "node");
    _cleanup_free_ char *text = join_two(node, *node ? ": " : "", json_text_field(warning, "text"));
    if (strcmp(kind, "health") == 0) {
        json_t *p = problem_raise(s, "node", node, SYMPTOM_WEAKNESS);
        problem_set_cause(p, "node-health", "%s is in bad health", node);
        problem_add_text(p, "why", text);
    } else if (strcmp(kind, "quorum-device") == 0) {
        problem_add_text(raise_warning(s, kind, SYMPTOM_WEAKNESS, text), "advice",
                         "Check corosync-qnetd, and run 'corosync-qdevice-tool -s' on each node.");
    } else if (strcmp(kind, "quorum") == 0) {
        raise_warning(s, "votes", SYMPTOM_NOTE, text);
    } else if ((strcmp(kind, "fencing") == 0 && !json_is_set(warning, "hint")) ||
               strcmp(kind, "replication") == 0 ||
               (strcmp(kind, "journal") == 0 && !s->down_node)) {
        raise_warning(s, kind, SYMPTOM_RISK, text);
    }
}

static void examine_warnings(const struct problem_survey *s)
{
    static const char maintenance[] =
        "maintenance mode: Pacemaker starts, stops and checks nothing";
    const json_t *warnings = json_object_get(s->facts->forecast, "warnings");
    if (json_is_set(s->facts->status, "maintenance")) {
        json_t *p = problem_raise(s, "cluster", "maintenance", SYMPTOM_RISK);
        problem_set_cause(p, "maintenance", "%s", maintenance);
        problem_add_text(p, "advice", "clusport cluster maintenance off");
    }
    JSON_FOREACH (warning, s->is_stale ? NULL : warnings)
        examine_forecast_warning(s, warning);
    /* The status joins several warnings, some of which repeat those above. */
    _cleanup_free_ char *all = or_exit(strdup(json_text_field(s->facts->status, "warning")));
    for (char *rest = all, *text; (text = strsep(&rest, ";"));) {
        text += *text == ' ';
        const bool is_told =
            (!s->is_stale && json_has_text(json_find(warnings, "text", text), "kind", "fencing")) ||
            (json_is_set(s->facts->status, "maintenance") && strcmp(text, maintenance) == 0);
        if (*text && !is_told)
            raise_warning(s, "warning", SYMPTOM_RISK, text);
    }
}

/* Each incident outdates the forecast, which is then no problem of its own. */
static void examine_forecast_state(const struct problem_survey *s)
{
    const json_t *forecast = json_object_get(s->facts->status, "forecast");
    const char *detail = json_text_field(forecast, "detail");
    if (!forecast || s->is_forecast_current || s->is_stale ||
        (json_has_text(forecast, "state", "outdated") &&
         (s->down_node || json_object_size(s->incidents) > 0)))
        return;
    problem_set_cause(problem_raise(s, "cluster", "forecast", SYMPTOM_PASSING), "forecast",
                      "the failover forecast is %s%s%s", json_text_field(forecast, "state"),
                      *detail ? ": " : "", detail);
}

json_t *problems_derive(const struct problem_facts *f)
{
    json_auto_t *found = or_exit(json_object()),
                *nodes = json_index_by(json_object_get(f->status, "nodes"), "name"),
                *outages = json_index_by(json_object_get(f->history, "outages"), "node"),
                *groups = json_index_by(json_object_get(f->status, "groups"), "name"),
                *members = json_group_by(json_object_get(f->status, "resources"), "group"),
                *incidents = json_index_by(json_object_get(f->history, "incidents"), "group"),
                *forecasts = json_index_by(json_object_get(f->forecast, "groups"), "name");
    struct problem_survey s = {
        f,
        found,
        nodes,
        outages,
        groups,
        members,
        incidents,
        forecasts,
        .is_busy = json_find(json_object_get(f->status, "groups"), "state", "Pending"),
        .is_stale = json_is_set(f->status, "stale"),
        .is_forecast_current = json_has_text(f->forecast, "state", "current")};
    if (s.is_stale)
        explain_stale_status(&s);
    JSON_FOREACH (node, json_object_get(f->status, "nodes"))
        examine_node(&s, node);
    examine_links(&s);
    examine_warnings(&s);
    problems_examine_groups(&s);
    examine_forecast_state(&s);
    return problems_finish(&s);
}
