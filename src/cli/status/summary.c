/* SPDX-License-Identifier: MIT */
#include "cli/status/summary.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

/* This file prints the start of `clusport status`: the number of resources in each state, and the
 * problems. */

#define MAX_PROBLEMS 10 /* the tables and JSON have the others */
#define MAX_EFFECTS 3
#define MAX_CONDITIONS 5

/* The API has no state for a live migration, so only the note tells it from a start. */
static const char *state_to_count(const struct status_row *resource)
{
    static const char note[] = "migrating live";
    if (resource->blocked_by && strcmp(resource->state, "OnlinePending") == 0)
        return "Blocked";
    return strncmp(resource->detail, note, strlen(note)) == 0 ? "Migrating" : resource->state;
}

char *status_counts(const struct cluster_status *s)
{
    static const char *const states[][2] = {
        {"Failed", "failed"},          {"Blocked", "blocked"},
        {"OnlinePending", "starting"}, {"OfflinePending", "stopping"},
        {"Pending", "pending"},        {"Initializing", "initializing"},
        {"Offline", "offline"},        {"Migrating", "migrating"},
        {"Online", "online"}};
    size_t counts[ARRAY_SIZE(states)] = {0};
    STATUS_FOREACH (row, s->resources) {
        const char *state = state_to_count(row);
        size_t k = ARRAY_SIZE(states);
        while (k > 0 && strcmp(state, states[k - 1][0]) != 0)
            k--;
        if (k > 0)
            counts[k - 1]++;
    }
    char *text = or_exit(strdup(""));
    for (size_t k = 0; k < ARRAY_SIZE(states); k++) {
        char *piece = formatted_text("%zu %s", counts[k], states[k][1]);
        if (counts[k] > 0)
            append_piece(&text, ", ", piece);
        free(piece);
    }
    if (!*text)
        append_piece(&text, "", "no resources");
    return text;
}

char *describe_problem(const json_t *problem)
{
    return join_two(json_text_field(problem, "severity"), ": ",
                    json_text_field(problem, "summary"));
}

char *describe_silence(const struct cluster_status *s)
{
    const json_t *silence = s->silence;
    const char *reason = json_text_field(silence, "reason");
    int64_t until_ms;
    if (!parse_json_time(json_text_field(silence, "until"), &until_ms))
        return or_exit(strdup(""));
    _cleanup_free_ char *until = local_time_text((time_t)(until_ms / 1000));
    return formatted_text("messages are silenced until %s by %s%s%s", until,
                          json_text_field(silence, "by"), *reason ? ": " : "", reason);
}

static void print_problem_lines(const char *label, const char *text)
{
    _cleanup_free_ char *copy = or_exit(strdup(text));
    for (char *rest = copy, *line; (line = strsep(&rest, "\n")) && *line;)
        print_sentence(line, printf("  %s", label), 4);
}

/* The cause and the reasons have only the first few. */
static void print_further_conditions(const json_t *problem)
{
    size_t count = 0;
    JSON_FOREACH (each, json_object_get(problem, "conditions")) {
        const char *text = json_text_field(each, "text");
        if (strstr(json_text_field(problem, "cause"), text) ||
            strstr(json_text_field(problem, "why"), text))
            continue;
        if (count++ < MAX_CONDITIONS)
            print_problem_lines("", text);
    }
    if (count > MAX_CONDITIONS)
        printf("  and %zu more\n", count - MAX_CONDITIONS);
}

/* Advice is never wrapped, because people paste it. */
static void print_problem_advice(const char *text)
{
    _cleanup_free_ char *copy = or_exit(strdup(text));
    for (char *rest = copy, *line; (line = strsep(&rest, "\n")) && *line;) {
        _cleanup_free_ char *safe = escape_controls(line, "");
        printf("  to do: %s\n", safe);
    }
}

/* Returns the text after the prefix, or all of it if it begins differently. */
static const char *skip_optional_prefix(const char *text, const char *prefix)
{
    return strncmp(text, prefix, strlen(prefix)) == 0 ? text + strlen(prefix) : text;
}

/* Returns the length of the clause at `text` if it repeats the failure, or else 0. A cause may go
 * on after a comma, and a note after a semicolon. */
static size_t measure_repetition(const char *text, const char *failure)
{
    size_t n = 0;
    while (text[n] && text[n] == failure[n])
        n++;
    return (!text[n] || text[n] == ';') && (!failure[n] || failure[n] == ',') ? n : 0;
}

/* Returns the malloc'ed text of an affected object, without the failure that the first line has as
 * the cause. That is "db did not start" for the clause "it did not start", or else "db: CLAUSE". */
static char *describe_affected_once(const json_t *affected, const char *cause)
{
    const char *text = json_text_field(affected, "text");
    const char *rest = skip_optional_prefix(cause, json_text_field(affected, "name"));
    _cleanup_free_ char *failure = join_two(*rest == ':' ? "" : " it", "", rest + (*rest == ':'));
    for (const char *at = text; rest != cause && (at = strpbrk(at, ":;")); at++) {
        const size_t length = measure_repetition(at + 1, failure);
        if (length > 0)
            return formatted_text("%.*s%s", (int)(at - text), text, at + 1 + length);
    }
    return or_exit(strdup(text));
}

/* Prints the reasons. On Pacemaker those of several nodes often end with the error of the cause. */
static void print_reasons_once(const json_t *problem)
{
    static const char mark[] = " failed: ";
    const char *error = strstr(json_text_field(problem, "cause"), mark);
    _cleanup_free_ char *copy = or_exit(strdup(json_text_field(problem, "why")));
    for (char *rest = copy, *line; (line = strsep(&rest, "\n")) && *line;) {
        const char *own = error ? strstr(line, mark) : NULL;
        _cleanup_free_ char *brief =
            own && measure_repetition(own, error) == strlen(own)
                ? formatted_text("%.*s failed with the error in the first line", (int)(own - line),
                                 line)
                : NULL;
        print_problem_lines("", brief ? brief : line);
    }
}

/* The summary has named the groups. `told` maps keys such as "resource:db" to what has been
 * said of that object. */
static void print_problem(const json_t *problem, json_t *told)
{
    _cleanup_free_ char *head = describe_problem(problem);
    size_t count = 0;
    int64_t since_ms;
    print_sentence(head, 0, 4);
    json_put(told, json_text_field(problem, "key"), json_string(json_text_field(problem, "cause")));
    if (parse_json_time(json_text_field(problem, "since"), &since_ms) &&
        !json_has_text(problem, "kind", "corosync")) {
        _cleanup_free_ char *since = local_moment_text(since_ms);
        printf("  since %s\n", since);
    }
    const bool has_conditions = json_array_size(json_object_get(problem, "conditions")) > 0;
    if (json_has_text(problem, "kind", "quorum") && !has_conditions)
        return; /* the line "away" has the rest */
    print_reasons_once(problem);
    print_further_conditions(problem);
    JSON_FOREACH (each, json_object_get(problem, "affects")) {
        if (json_has_text(each, "type", "group") || count++ >= MAX_EFFECTS)
            continue;
        _cleanup_free_ char *text = describe_affected_once(each, json_text_field(problem, "cause"));
        _cleanup_free_ char *key =
            join_two(json_text_field(each, "type"), ":", json_text_field(each, "name"));
        print_sentence(text, printf("  "), 4);
        json_put(told, key, json_string(json_text_field(each, "text")));
    }
    if (count > MAX_EFFECTS)
        printf("  and %zu more\n", count - MAX_EFFECTS);
    print_problem_lines("at the next failure: ", json_text_field(problem, "forecast"));
    print_problem_advice(json_text_field(problem, "advice"));
}

/* A note that says anything more stays whole. */
static void shorten_told_notes(const struct status_rows *rows, const char *type, const json_t *told)
{
    if (json_object_size(told) == 0)
        return;
    STATUS_FOREACH (row, *rows) {
        _cleanup_free_ char *key = *row->detail ? join_two(type, ":", row->name) : NULL;
        if (key && strstr(json_text_field(told, key), row->detail))
            row->detail = "see above";
    }
}

void print_status_problems(struct cluster_status *s)
{
    json_auto_t *told = or_exit(json_object());
    const json_t *problems = s->problems;
    _cleanup_free_ char *silence = describe_silence(s);
    for (size_t i = 0; i < MIN(json_array_size(problems), (size_t)MAX_PROBLEMS); i++)
        print_problem(json_array_get(problems, i), told);
    if (json_array_size(problems) > MAX_PROBLEMS)
        printf("and %zu more\n", json_array_size(problems) - MAX_PROBLEMS);
    if (*silence)
        print_sentence(silence, 0, 2);
    shorten_told_notes(&s->groups, "group", told);
    shorten_told_notes(&s->resources, "resource", told);
}
