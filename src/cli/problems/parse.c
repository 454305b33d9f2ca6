/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "cli/problems/view.h"
#include "cli/session/incident.h"

/* This file reads the service's JSON into the view. */

static const char *const health_words[] = {
    [HEALTH_WHOLE] = "whole",
    [HEALTH_DEGRADED] = "degraded",
    [HEALTH_DOWN] = "down",
    [HEALTH_OFFLINE] = "offline",
};

static const char *const obstacle_words[] = {
    [OBSTACLE_DOWN] = "down",
    [OBSTACLE_LOST_TOO] = "lost-too",
    [OBSTACLE_STANDBY] = "standby",
    [OBSTACLE_HEALTH] = "health",
    [OBSTACLE_MAINTENANCE] = "maintenance",
    [OBSTACLE_CONSTRAINT] = "constraint",
    [OBSTACLE_CAPACITY] = "capacity",
    [OBSTACLE_DEPENDENCY] = "dependency",
    [OBSTACLE_REPLICA_MAJORITY] = "replica-majority",
    [OBSTACLE_TICKET] = "ticket",
    [OBSTACLE_QUORUM] = "quorum",
    [OBSTACLE_FENCING] = "fencing",
    [OBSTACLE_FAILURES] = "failures",
};

static const char *const fencing_words[] = {
    [FENCING_PENDING] = "pending",
    [FENCING_ORDERED] = "ordered",
    [FENCING_FAILED] = "failed",
};

static unsigned parse_enum_word(const char *word, const char *const *words, size_t count)
{
    for (unsigned i = 1; i < count; i++) {
        if (is_same_string(word, words[i]))
            return i;
    }
    return 0;
}

#define PARSE_ENUM(word, words) parse_enum_word(word, words, ARRAY_SIZE(words))

/* A key that a map has already keeps its value. */
static void check_first_entry(int result_of_put)
{
    if (result_of_put == -ENOMEM)
        or_exit(NULL);
}

void *vector_grow(void *items, size_t count, size_t item_size)
{
    const bool is_full = (count & (count - 1)) == 0;
    return is_full ? or_exit(reallocarray(items, MAX(2 * count, (size_t)1), item_size)) : items;
}

const char *view_keep(const struct cluster_view *v, char *text)
{
    json_t *kept = json_take_text(text);
    json_push(v->strings, kept);
    return json_string_value(kept);
}

/* ---- the history ---- */

static struct view_record parse_view_record(const json_t *row)
{
    const struct incident_info i = incident_info_read(row);
    return (struct view_record){
        .id = i.id,
        .cause_id = i.cause_id,
        .cause = incident_cause_of_name(i.cause, CAUSE_COUNT),
        .group = i.group,
        .node = i.node,
        .from = i.from,
        .began = i.began,
        .summary = i.summary,
        .advice = i.advice,
        .down_since = "",
        .last_failure = i.last_failure,
        .failed_resource = i.failed_resource,
        .fencing = i.fencing,
        .remedy = i.remedy,
        .is_without_failure = json_object_get(row, "last_failure") && !*i.last_failure,
        .is_planned = i.planned,
    };
}

const struct view_record *view_find_outage(const struct cluster_view *v, const char *node)
{
    const struct view_record *last = NULL;
    VECTOR_FOREACH (outage, v->outages) {
        if (is_same_string(outage->node, node))
            last = outage;
    }
    return last;
}

/* Returns when the superseded incident began if the group was down throughout it, or else "". */
static const char *parse_down_since(const json_t *superseded)
{
    if (!superseded)
        return "";
    const struct incident_info earlier = incident_info_read(superseded);
    return incident_was_all_downtime(&earlier) ? earlier.began : "";
}

static void parse_view_history(struct cluster_view *v, const struct problem_facts *f)
{
    JSON_FOREACH (row, json_object_get(f->history, "incidents")) {
        struct view_record incident = parse_view_record(row);
        incident.down_since = parse_down_since(json_object_get(f->superseded, incident.group));
        VECTOR_APPEND(v->incidents, incident);
    }
    JSON_FOREACH (row, json_object_get(f->history, "outages")) {
        struct view_record outage = parse_view_record(row);
        JSON_FOREACH (id, json_object_get(row, "affected"))
            VECTOR_APPEND(outage.affected, json_integer_value(id));
        VECTOR_APPEND(v->outages, outage);
    }
    VECTOR_FOREACH (outage, v->outages) {
        VECTOR_FOREACH (id, outage->affected)
            check_first_entry(map_put_number(v->outage_by_incident, (uint64_t)*id, outage));
    }
    VECTOR_FOREACH (i, v->incidents) {
        if (i->cause != CAUSE_DEPENDENCY)
            check_first_entry(map_put_number(v->independent_by_cause, (uint64_t)i->cause_id, i));
    }
}

enum view_fencing outage_fencing(const struct view_record *outage)
{
    if (!outage)
        return FENCING_NONE;
    const enum view_fencing due = PARSE_ENUM(outage->fencing, fencing_words);
    return due == FENCING_PENDING && outage->cause == CAUSE_FENCED ? FENCING_ORDERED : due;
}

/* ---- groups ---- */

static struct view_reason parse_view_reason(const json_t *row)
{
    return (struct view_reason){
        .kind = PARSE_ENUM(json_text_field(row, "kind"), obstacle_words),
        .node = json_text_field(row, "node"),
        .group = json_text_field(row, "group"),
        .time = json_text_field(row, "time"),
        .failure = json_text_field(row, "failure"),
        .is_caution = json_is_set(row, "caution"),
        .text = json_text_field(row, "text"),
        .remedy = json_text_field(row, "remedy"),
    };
}

static struct view_group parse_view_group(const struct status_row *row)
{
    struct view_group g = {
        .row = row,
        .health = PARSE_ENUM(row->health, health_words),
        .forecast = json_text_field(row->outlook, "summary"),
    };
    JSON_FOREACH (reason, json_object_get(row->outlook, "reasons"))
        VECTOR_APPEND(g.reasons, parse_view_reason(reason));
    return g;
}

struct view_group *view_find_group(const struct cluster_view *v, const char *name)
{
    struct view_group *g = map_get(v->groups_by_name, name);
    return g && is_same_string(g->row->name, name) ? g : NULL;
}

static void parse_view_groups(struct cluster_view *v, const struct problem_facts *f)
{
    STATUS_FOREACH (row, f->status->groups) {
        struct view_group g = parse_view_group(row);
        v->has_properties |= row->is_wanted != NOT_KNOWN;
        const json_t *origin = json_object_get(f->causes, row->name);
        if (origin) {
            g.origin = or_exit(malloc(sizeof(*g.origin)));
            *g.origin = parse_view_record(origin);
        }
        if (has_actual_state(row, "Pending") && !row->blocked_by)
            v->is_busy = true;
        VECTOR_APPEND(v->groups, g);
    }
    VECTOR_FOREACH (g, v->groups)
        check_first_entry(map_put(v->groups_by_name, g->row->name, g));
    VECTOR_FOREACH (incident, v->incidents) {
        struct view_group *g = view_find_group(v, incident->group);
        if (g)
            g->incident = incident;
    }
}

/* ---- conditions ---- */

struct condition condition_of(const char *kind, const char *text)
{
    return (struct condition){.kind = kind,
                              .subject = "",
                              .node = "",
                              .group = "",
                              .since = "",
                              .text = text,
                              .remedy = ""};
}

/* A warning has a "condition" if its released "kind" is too coarse. A hint is nothing wrong. */
static void parse_view_conditions(struct cluster_view *v, const json_t *rows)
{
    JSON_FOREACH (row, rows) {
        const char *kind_key = json_object_get(row, "condition") ? "condition" : "kind";
        struct condition c = {
            .kind = json_text_field(row, kind_key),
            .subject = json_text_field(row, "subject"),
            .node = json_text_field(row, "node"),
            .group = json_text_field(row, "group"),
            .since = json_text_field(row, "time"),
            .text = json_text_field(row, "text"),
            .remedy = json_text_field(row, "remedy"),
            .incident = json_number_field(row, "incident"),
        };
        if (!*c.subject)
            c.subject = c.group;
        if (json_is_set(row, "hint"))
            continue;
        struct view_group *g = view_find_group(v, c.group);
        if (g && is_same_string(c.kind, "crash"))
            g->has_crash_condition = true;
        VECTOR_APPEND(v->conditions, c);
    }
}

/* The forecast has some of these too. */
static void add_view_warning(struct cluster_view *v, const char *subject, const char *text)
{
    struct condition c = condition_of("warning", text);
    c.subject = subject;
    VECTOR_FOREACH (known, v->conditions) {
        if (is_same_string(known->text, c.text))
            return;
    }
    VECTOR_APPEND(v->conditions, c);
}

/* ---- the cluster ---- */

static enum staleness parse_staleness(const struct cluster_status *s)
{
    const json_t *journals = s->journals, *wait = json_object_get(journals, "corosync_wait");
    if (!s->is_stale)
        return STALE_NO;
    if (json_is_false(json_object_get(journals, "supervised")))
        return STALE_UNSUPERVISED;
    if (wait)
        return json_is_set(wait, "overdue") ? STALE_COROSYNC_OVERDUE : STALE_COROSYNC_WAITS;
    if (!journals)
        return STALE_NO_SERVICE;
    if (s->has_quorum == KNOWN_TRUE || json_is_set(journals, "lacks_only_leader"))
        return STALE_NO_LEADER;
    return STALE_NO_QUORUM;
}

/* At the end of the maintenance, Pacemaker fences an absent node that has left resources
 * running. */
static void add_maintenance_condition(struct cluster_view *v)
{
    struct condition c =
        condition_of("maintenance", "maintenance mode: Pacemaker starts, stops and checks nothing");
    bool is_safe = v->staleness == STALE_NO && !v->is_from_files;
    STATUS_FOREACH (n, v->status->nodes) {
        if (has_actual_state(n, "Down") || has_actual_state(n, "Joining") || n->is_stopping)
            is_safe = false;
    }
    c.remedy =
        is_safe ? "clusport cluster maintenance off"
                : "End the maintenance only while Pacemaker runs on all nodes that have resources.";
    VECTOR_APPEND(v->conditions, c);
}

void view_parse(struct cluster_view *v, const struct problem_facts *f)
{
    const struct cluster_status *s = f->status;
    const json_t *journals = s->journals, *wait = json_object_get(journals, "corosync_wait");
    const json_t *forecast = s->has_forecast ? s->forecast : NULL;
    const json_t *gaps = json_object_get(f->history, "gaps");
    const json_t *last_gap = json_array_get(gaps, json_array_size(gaps) - 1);
    *v = (struct cluster_view){
        .status = s,
        .staleness = parse_staleness(s),
        .stale_since = wait ? json_text_field(wait, "since") : json_text_field(last_gap, "began"),
        .stale_cause = json_text_field(journals, "away_cause"),
        .stale_remedy = json_text_field(journals, "away_remedy"),
        .corosync_wait = json_text_field(wait, "text"),
        .now_ms = f->now_ms,
        .membership_ms = json_number_field(json_object_get(journals, "timing"), "membership_ms"),
        .is_single_machine = json_is_set(s->forecast, "single_machine"),
        .is_forecast_current = json_has_text(s->forecast, "state", "current"),
        .is_forecast_outdated = json_has_text(forecast, "state", "outdated"),
        .forecast_state = json_text_field(forecast, "state"),
        .forecast_note = json_text_field(forecast, "detail"),
        .is_in_maintenance = s->is_in_maintenance == KNOWN_TRUE,
        .is_from_files = f->is_from_files,
        .down_node = "",
        .groups_by_name = or_exit(map_create()),
        .crashed = json_index_by(json_object_get(s->forecast, "crashed"), "name"),
        .outage_by_incident = or_exit(map_create()),
        .independent_by_cause = or_exit(map_create()),
        .strings = or_exit(json_array()),
    };
    if (!*v->stale_cause)
        v->stale_cause = json_text_field(journals, "away");
    parse_view_history(v, f);
    STATUS_FOREACH (n, s->nodes) {
        if (!has_actual_state(n, "Up") && !has_actual_state(n, "Paused"))
            v->down_node = n->name;
    }
    parse_view_groups(v, f);

    parse_view_conditions(v, json_object_get(journals, "conditions"));
    if (v->is_in_maintenance)
        add_maintenance_condition(v);
    if (v->staleness == STALE_NO) {
        parse_view_conditions(v, json_object_get(s->forecast, "warnings"));
        parse_view_conditions(v, json_object_get(s->forecast, "conditions"));
    }
    JSON_FOREACH (row, f->warnings)
        add_view_warning(v, json_text_field(row, "subject"), json_text_field(row, "text"));
    /* A stopped service has stored only the whole text. */
    if (!f->warnings && *s->warning)
        add_view_warning(v, "", s->warning);
}

void view_fini(struct cluster_view *v)
{
    VECTOR_FOREACH (g, v->groups) {
        free(g->reasons.items);
        free(g->origin);
    }
    VECTOR_FOREACH (outage, v->outages)
        free(outage->affected.items);
    free(v->groups.items);
    free(v->incidents.items);
    free(v->outages.items);
    free(v->conditions.items);
    map_destroy(v->groups_by_name);
    map_destroy(v->outage_by_incident);
    map_destroy(v->independent_by_cause);
    json_decref(v->crashed);
    json_decref(v->strings);
}
