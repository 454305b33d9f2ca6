/* SPDX-License-Identifier: MIT */
#include "cli/status/incident_text.h"

#include <stdlib.h>
#include <string.h>

#include "base/duration.h"
#include "base/macro.h"
#include "cli/session/reconstruction.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

#define SHORTEST_WAIT_MS 100 /* a shorter time between two steps gets no row */
#define ACCURACY_MS 1000     /* accuracy of the times in an incident */
#define MAX_UNFOLDED 4       /* more incidents that are alike share a row */
#define MAX_TOTALS 3         /* `history NAME` has the total of any other group */

static int64_t incident_began_ms(const json_t *incident)
{
    int64_t at_ms = 0;
    parse_json_time(json_text_field(incident, "began"), &at_ms);
    return at_ms;
}

char *incident_when(const json_t *incident)
{
    return local_moment_text(incident_began_ms(incident));
}

void incident_note_health(json_t *incident, const json_t *health_by_id)
{
    const json_t *group = json_object_get(health_by_id, json_text_field(incident, "group_id"));
    if (!json_is_null(json_object_get(incident, "ended")))
        return;
    if (json_has_text(group, "health", "degraded"))
        json_object_set_new(incident, "is_serving", json_true());
    json_object_set(incident, "is_migrating", json_object_get(group, "migrating"));
}

bool incident_is_serving(const json_t *incident)
{
    return json_is_true(json_object_get(incident, "is_serving"));
}

static char *describe_outcome(const json_t *incident)
{
    const char *outcome = json_text_field(incident, "outcome");
    const char *from = json_text_field(incident, "from"), *to = json_text_field(incident, "to");
    const bool has_two_nodes = *from && *to && strcmp(from, to) != 0;
    if (json_is_set(incident, "is_migrating"))
        return or_exit(strdup("migrating"));
    if (strcmp(outcome, "ongoing") == 0)
        return or_exit(strdup(incident_is_serving(incident) ? "DEGRADED" : "ONGOING"));
    if (json_is_set(incident, "migrated"))
        return formatted_text("migrated live: %s → %s", from, to);
    if (strcmp(outcome, "moved") == 0 && has_two_nodes)
        return join_two(from, " → ", to);
    if (strcmp(outcome, "promoted") == 0 && has_two_nodes)
        return formatted_text("promoted: %s → %s", from, to);
    return or_exit(strdup(outcome));
}

char *incident_what(const json_t *incident)
{
    const long long count = json_number_field(incident, "count");
    char *outcome = describe_outcome(incident);
    if (json_is_set(incident, "old_data"))
        append_piece(&outcome, " ", "with old data");
    if (count <= 1)
        return outcome;
    char *counted = formatted_text("%s (%lld×)", outcome, count);
    free(outcome);
    return counted;
}

int64_t incident_max_downtime_ms(const json_t *incident)
{
    return MAX(json_number_field(incident, "max_downtime_ms"),
               json_number_field(incident, "downtime_ms"));
}

bool incident_was_all_downtime(const json_t *incident)
{
    const int64_t downtime_ms = json_number_field(incident, "downtime_ms");
    return downtime_ms > 0 &&
           json_number_field(incident, "duration_ms") - downtime_ms < ACCURACY_MS;
}

char *downtime_text(int64_t least_ms, int64_t most_ms)
{
    char text[DURATION_TEXT_SIZE];
    return formatted_text("%s", duration_format_bounds(least_ms, most_ms, text));
}

char *incident_downtime(const json_t *incident)
{
    if (json_is_set(incident, "migrated")) {
        _cleanup_free_ char *duration = duration_text(json_number_field(incident, "duration_ms"));
        return formatted_text("no (took %s)", duration);
    }
    char *text = downtime_text(json_number_field(incident, "downtime_ms"),
                               incident_max_downtime_ms(incident));
    if (json_is_true(json_object_get(incident, "has_gap")))
        append_piece(&text, "", "?");
    return text;
}

char *incident_length(const json_t *incident, bool is_last_known)
{
    const bool is_ongoing = !*json_text_field(incident, "ended");
    const char *until = is_last_known      ? " when last seen"
                        : !is_ongoing      ? ""
                        : reconstruction() ? " until the files end"
                                           : " so far";
    const int64_t duration_ms = json_number_field(incident, "duration_ms");
    const bool was_down = incident_max_downtime_ms(incident) > 0 ||
                          json_is_true(json_object_get(incident, "has_gap"));
    _cleanup_free_ char *downtime = incident_downtime(incident);
    _cleanup_free_ char *duration = duration_text(duration_ms);
    const bool may_be_down = incident_max_downtime_ms(incident) >= duration_ms &&
                             json_number_field(incident, "downtime_ms") == 0 &&
                             json_has_text(incident, "cause", "resource-failed");
    if (json_is_set(incident, "migrated"))
        return formatted_text("migrated live in %s", duration);
    if (json_is_set(incident, "is_migrating"))
        return json_number_field(incident, "downtime_ms") > 0
                   ? formatted_text("migrating live after %s of downtime", downtime)
                   : formatted_text("migrating live for %s%s", duration, until);
    if (incident_is_serving(incident) && was_down && !may_be_down)
        return formatted_text("serving again after %s of downtime", downtime);
    if (!was_down && (incident_is_serving(incident) || duration_ms > 0))
        return formatted_text("%s%s, without downtime", duration, until);
    return formatted_text("down for %s%s%s",
                          json_is_set(incident, "estimated") ? "an estimated " : "", downtime,
                          until);
}

char *incident_why(const json_t *incident)
{
    const char *reason = json_text_field(incident, "reason");
    _cleanup_free_ char *summary = with_local_times(json_text_field(incident, "summary"));
    return formatted_text("%s%s%s%s%s",
                          json_is_true(json_object_get(incident, "planned")) ? "planned: " : "",
                          summary, *reason ? " (\"" : "", reason, *reason ? "\")" : "");
}

char *outage_lack_of_account(const json_t *outage)
{
    const char *account = json_text_field(outage, "account"),
               *node = json_text_field(outage, "node");
    const char *cause = json_text_field(outage, "cause");
    if (strcmp(cause, "node-lost") != 0 && strcmp(cause, "unknown") != 0)
        return NULL;
    if (strcmp(account, "awaited") == 0)
        return formatted_text("%s has not reported yet what it saw itself", node);
    if (strcmp(account, "missing") == 0)
        return formatted_text("the record that %s keeps was missing or damaged", node);
    if (strcmp(account, "none") == 0)
        return formatted_text("the record that %s keeps shows no reason", node);
    return NULL;
}

static json_t *incident_row(const json_t *incident)
{
    const long long earlier = json_number_field(incident, "supersedes");
    char *why = incident_why(incident);
    if (earlier > 0) {
        char *note = formatted_text("(supersedes %lld)", earlier);
        append_piece(&why, " ", note);
        free(note);
    }
    return or_exit(json_pack(
        "{s:I, s:s, s:o, s:o, s:o, s:o}", "id", json_number_field(incident, "id"), "group",
        json_text_field(incident, "group"), "when", json_take_text(incident_when(incident)), "what",
        json_take_text(incident_what(incident)), "down",
        json_take_text(incident_downtime(incident)), "why", json_take_text(why)));
}

static json_t *gap_row(const json_t *gap)
{
    int64_t ended_ms;
    char *end = parse_json_time(json_text_field(gap, "ended"), &ended_ms)
                    ? local_moment_text(ended_ms)
                    : NULL;
    char *why = formatted_text("no %srecord until %s: %s",
                               json_has_text(gap, "reason", "discarded") ? "complete " : "",
                               end                ? end
                               : reconstruction() ? "the end"
                                                  : "now",
                               json_text_field(gap, "text"));
    free(end);
    json_t *when =
        *json_text_field(gap, "began") ? json_take_text(incident_when(gap)) : json_string("");
    return or_exit(
        json_pack("{s:o, s:s, s:o}", "when", when, "what", "GAP", "why", json_take_text(why)));
}

/* Appends the row to the list with this malloc'ed key, and frees the key. */
static void add_row_under(json_t *lists, char *key, json_t *row)
{
    if (!json_object_get(lists, key))
        json_object_set_new(lists, key, json_array());
    json_array_append_new(json_object_get(lists, key), row);
    free(key);
}

/* Adds the gaps from *next on that began before this time, and advances *next. */
static void add_gap_rows(json_t *lists, const json_t *gaps, size_t *next, int64_t before_ms)
{
    for (const json_t *gap;
         (gap = json_array_get(gaps, *next)) && incident_began_ms(gap) < before_ms; ++*next)
        add_row_under(lists, formatted_text("gap %zu", *next), gap_row(gap));
}

json_t *incident_rows(const json_t *incidents, const json_t *gaps)
{
    json_t *by_cause = or_exit(json_object()), *rows = or_exit(json_array()), *each;
    const char *key;
    size_t i, next_gap = 0;
    json_array_foreach (incidents, i, each) {
        char *cause = formatted_text("%lld", (long long)json_number_field(each, "cause_id"));
        if (!json_object_get(by_cause, cause))
            add_gap_rows(by_cause, gaps, &next_gap, incident_began_ms(each));
        add_row_under(by_cause, cause, incident_row(each));
    }
    add_gap_rows(by_cause, gaps, &next_gap, INT64_MAX);
    /* An object keeps the order in which its keys were added. */
    json_object_foreach (by_cause, key, each)
        json_array_extend(rows, each);
    json_decref(by_cause);
    return rows;
}

/* Returns an incident that stands for all of these. Its bounds hold for each of them. */
static json_t *merge_incidents(const json_t *alike)
{
    json_t *merged = or_exit(json_copy(json_array_get(alike, 0)));
    int64_t least_ms = INT64_MAX, most_ms = 0, longest_ms = 0;
    const json_t *each;
    size_t i;
    json_array_foreach (alike, i, each) {
        least_ms = MIN(least_ms, json_number_field(each, "downtime_ms"));
        most_ms = MAX(most_ms, incident_max_downtime_ms(each));
        longest_ms = MAX(longest_ms, json_number_field(each, "duration_ms"));
        if (json_is_true(json_object_get(each, "has_gap")))
            json_object_set_new(merged, "has_gap", json_true());
    }
    json_object_set_new(merged, "duration_ms", json_integer(longest_ms));
    json_object_set_new(merged, "downtime_ms", json_integer(least_ms));
    json_object_set_new(merged, "max_downtime_ms", json_integer(most_ms));
    json_object_set_new(
        merged, "group",
        json_take_text(formatted_text("%s and %zu more", json_text_field(merged, "group"),
                                      json_array_size(alike) - 1)));
    return merged;
}

json_t *fold_incidents(const json_t *incidents)
{
    json_auto_t *kinds = or_exit(json_object());
    json_t *folded = or_exit(json_array()), *each;
    const char *key;
    size_t i;
    json_array_foreach (incidents, i, each) {
        _cleanup_free_ char *what = incident_what(each);
        add_row_under(kinds,
                      formatted_text("%lld %s %s", (long long)json_number_field(each, "cause_id"),
                                     json_text_field(each, "cause"), what),
                      json_incref(each));
    }
    json_object_foreach (kinds, key, each) {
        if (json_array_size(each) > MAX_UNFOLDED)
            json_array_append_new(folded, merge_incidents(each));
        else
            json_array_extend(folded, each);
    }
    return folded;
}

const char *describe_outage_end(const json_t *outage)
{
    if (!*json_text_field(outage, "ended"))
        return "ONGOING";
    return json_has_text(outage, "outcome", "deleted") ? "removed" : "back again";
}

json_t *outage_rows(const json_t *outages)
{
    json_t *rows = or_exit(json_array());
    const json_t *outage;
    size_t i;
    json_array_foreach (outages, i, outage) {
        const json_t *affected = json_object_get(outage, "affected");
        json_t *row = incident_row(outage);
        json_object_set_new(row, "node", json_string(json_text_field(outage, "node")));
        json_object_set_new(row, "what", json_string(describe_outage_end(outage)));
        json_object_set_new(row, "affected",
                            affected
                                ? json_take_text(formatted_text("%zu", json_array_size(affected)))
                                : json_string("?"));
        json_array_append_new(rows, row);
    }
    return rows;
}

char *describe_open_gap(const json_t *gap)
{
    char *when = incident_when(gap);
    const bool has_began = *json_text_field(gap, "began");
    char *text = formatted_text("NOTHING IS KNOWN %s%s: %s, so groups may be down or have moved. "
                                "`clusport status%s` says more.",
                                has_began ? "since " : "about the present", has_began ? when : "",
                                json_text_field(gap, "text"), same_files());
    free(when);
    return text;
}

/* ---- totals ---- */

/* Returns an object that maps the id of each group to its last "group" name and the sums of both
 * bounds. A live migration adds nothing. */
static json_t *sum_downtime_by_group(const json_t *incidents)
{
    json_t *sums = or_exit(json_object());
    const json_t *each;
    size_t i;
    json_array_foreach (incidents, i, each) {
        const char *id = json_text_field(each, "group_id");
        const json_t *sum = json_object_get(sums, id);
        const int64_t most_ms = json_is_set(each, "migrated") ? 0 : incident_max_downtime_ms(each);
        json_object_set_new(
            sums, id,
            or_exit(json_pack(
                "{s:s, s:I, s:I}", "group", json_text_field(each, "group"), "downtime_ms",
                json_number_field(sum, "downtime_ms") + json_number_field(each, "downtime_ms"),
                "max_downtime_ms", json_number_field(sum, "max_downtime_ms") + most_ms)));
    }
    return sums;
}

static const char *find_longest_downtime(json_t *sums)
{
    const char *id, *longest = NULL;
    const json_t *sum;
    int64_t longest_ms = -1;
    json_object_foreach (sums, id, sum) {
        if (json_number_field(sum, "downtime_ms") > longest_ms) {
            longest_ms = json_number_field(sum, "downtime_ms");
            longest = id;
        }
    }
    return longest;
}

char *describe_total_downtime(const json_t *incidents)
{
    json_auto_t *sums = sum_downtime_by_group(incidents);
    const bool has_several = json_object_size(sums) > 1;
    char *text = or_exit(strdup(""));
    const char *id;
    for (size_t named = 0; named < MAX_TOTALS && (id = find_longest_downtime(sums)); named++) {
        const json_t *sum = json_object_get(sums, id);
        _cleanup_free_ char *downtime = incident_downtime(sum);
        _cleanup_free_ char *piece =
            has_several
                ? formatted_text("%s%s %s", named ? "" : "down: ", json_text_field(sum, "group"),
                                 downtime)
                : formatted_text("%s down", downtime);
        append_piece(&text, ", ", piece);
        json_object_del(sums, id);
    }
    const size_t rest = json_object_size(sums);
    _cleanup_free_ char *more =
        formatted_text("and %zu more %s", rest, rest == 1 ? "group" : "groups");
    if (rest > 0)
        append_piece(&text, ", ", more);
    return text;
}

/* ---- steps ---- */

static void add_timeline_row(json_t *rows, int64_t at_ms, int64_t duration_ms, const char *text)
{
    json_t *took = duration_ms > 0 ? json_take_text(duration_text(duration_ms)) : json_string("");
    json_array_append_new(
        rows, or_exit(json_pack("{s:o, s:o, s:s}", "time", json_take_text(local_clock_text(at_ms)),
                                "took", took, "text", text)));
}

/* Returns a malloc'ed text for the time before a step, or NULL unless the step is an operation for
 * which the group waits. */
static char *describe_wait_for(const json_t *step)
{
    static const char *const operations[] = {"fence", "stop", "start", "promote", "demote"};
    const char *kind = json_text_field(step, "kind");
    const char *object = json_text_field(step, strcmp(kind, "fence") == 0 ? "node" : "resource");
    if (json_is_set(step, "migration"))
        return formatted_text("live migration of %s", object);
    for (size_t i = 0; *object && i < ARRAY_SIZE(operations); i++)
        if (strcmp(kind, operations[i]) == 0)
            return formatted_text("waited for the cluster to %s %s", kind, object);
    return NULL;
}

static void add_wait_row(json_t *rows, const json_t *incident, int64_t from_ms, const json_t *step)
{
    const int64_t wait_ms = json_number_field(step, "offset_ms") - from_ms;
    /* The group of a crash loop runs between its failures. */
    const bool is_waiting = json_number_field(incident, "count") <= 1 &&
                            json_number_field(incident, "steps_left_out") == 0;
    char *text = is_waiting && wait_ms >= SHORTEST_WAIT_MS ? describe_wait_for(step) : NULL;
    if (text)
        add_timeline_row(rows, incident_began_ms(incident) + from_ms, wait_ms, text);
    free(text);
}

static const char *mark_of_step(const json_t *step)
{
    if (strcmp(json_text_field(step, "kind"), "gap") == 0)
        return " (GAP)";
    return json_is_true(json_object_get(step, "estimated")) ? " (estimated)" : "";
}

static bool has_several_nodes(const json_t *incident)
{
    const char *first = json_text_field(incident, "from");
    const json_t *step;
    size_t i;
    json_array_foreach (json_object_get(incident, "steps"), i, step) {
        const char *node = json_text_field(step, "node");
        if (*node && strcmp(node, first) != 0)
            return true;
    }
    return false;
}

/* Returns the malloc'ed text of a step, with the node of a stop or start. The name of an instance
 * already has it. */
static char *describe_step(const json_t *step, bool needs_node)
{
    const char *kind = json_text_field(step, "kind"), *node = json_text_field(step, "node");
    const bool has_node = needs_node && *node && !strchr(json_text_field(step, "resource"), '@') &&
                          (strcmp(kind, "stop") == 0 || strcmp(kind, "start") == 0);
    const char *link = json_is_set(step, "migration") ? " to " : " on ";
    return formatted_text("%s%s%s%s", json_text_field(step, "text"), has_node ? link : "",
                          has_node ? node : "", mark_of_step(step));
}

static bool is_recorded_by_node(const json_t *step)
{
    return strcmp(json_text_field(step, "kind"), "record") == 0;
}

json_t *incident_timeline(const json_t *incident)
{
    const int64_t began_ms = incident_began_ms(incident);
    json_t *rows = or_exit(json_array());
    const json_t *step;
    const bool needs_nodes = has_several_nodes(incident);
    int64_t covered_ms = 0; /* end of the latest step so far; steps may overlap */
    size_t i;
    json_array_foreach (json_object_get(incident, "steps"), i, step) {
        const int64_t offset_ms = json_number_field(step, "offset_ms");
        const int64_t duration_ms = json_number_field(step, "duration_ms");
        /* A step that a node has recorded ends no wait, and follows the row of that wait. */
        const json_t *next = step;
        for (size_t k = i; offset_ms >= covered_ms && is_recorded_by_node(next);)
            next = json_array_get(json_object_get(incident, "steps"), ++k);
        add_wait_row(rows, incident, covered_ms, next);
        char *text = describe_step(step, needs_nodes);
        add_timeline_row(rows, began_ms + offset_ms, duration_ms, text);
        free(text);
        covered_ms =
            MAX(covered_ms, is_recorded_by_node(step) ? json_number_field(next, "offset_ms")
                                                      : offset_ms + duration_ms);
    }
    return rows;
}
