/* SPDX-License-Identifier: MIT */
#include "cli/session/reconstruction.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/macro.h"
#include "base/quote.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

#define LONGEST_REPEATED_FILES 100 /* in bytes; longer options are only hinted at */
#define MAX_SHOWN_FAILURES 10

static json_t *replay_answer, *selected_failures;
static char *repeated_files;

void reconstruction_begin(const struct cli *cli, json_t *answer, const char *name)
{
    if (*json_text_field(answer, "zone"))
        setenv("TZ", json_text_field(answer, "zone"), 0);
    tzset();
    selected_failures = or_exit(json_array());
    JSON_FOREACH (failure, json_object_get(answer, "failures"))
        if (!name || strcasecmp(name, json_text_field(failure, "group")) == 0 ||
            strcasecmp(name, json_text_field(failure, "resource")) == 0 ||
            strcasecmp(name, json_text_field(failure, "node")) == 0)
            json_array_append(selected_failures, (json_t *)failure);
    replay_answer = json_incref(answer);
    char *all = or_exit(strdup(""));
    for (size_t i = 0; i < cli->file_count && strlen(all) <= LONGEST_REPEATED_FILES; i++) {
        append_piece(&all, "", " --from ");
        append_piece(&all, "", shell_escaped(cli->files[i]));
    }
    repeated_files =
        escape_controls(strlen(all) > LONGEST_REPEATED_FILES ? " --from ..." : all, "");
    free(all);
}

const json_t *reconstruction(void)
{
    return replay_answer;
}

json_t *latest_recorded_failures(void)
{
    const size_t count = json_array_size(selected_failures);
    const json_t *last = json_array_get(selected_failures, count - 1);
    const char *time = json_text_field(last, "began"),
               *cause = json_has_text(last, "kind", "fence") ? "fenced" : "resource-failed";
    int64_t last_ms, at_ms;
    if (!parse_json_time(time, &last_ms))
        return NULL;
    json_t *steps = or_exit(json_array());
    JSON_FOREACH (failure, selected_failures) {
        if (failure_at + MAX_SHOWN_FAILURES < count ||
            !parse_json_time(json_text_field(failure, "began"), &at_ms))
            continue;
        json_t *step = or_exit(json_deep_copy(failure));
        json_object_set_new(step, "offset_ms", json_integer(at_ms - last_ms));
        json_array_append_new(steps, step);
    }
    return or_exit(json_pack("{s:s, s:s, s:s, s:s, s:o}", "began", time, "ended", time, "cause",
                             cause, "from", json_text_field(last, "node"), "steps", steps));
}

const char *same_files(void)
{
    return repeated_files ? repeated_files : "";
}

json_t *with_reconstruction(json_t *result)
{
    if (replay_answer)
        json_object_set(result, "reconstructed", replay_answer);
    return result;
}

int64_t reconstructed_ms(const char *key)
{
    int64_t at_ms = 0;
    parse_json_time(json_text_field(replay_answer, key), &at_ms);
    return at_ms;
}

static bool has_scheduler_inputs(void)
{
    return json_array_size(json_object_get(replay_answer, "nodes")) > 0 ||
           json_number_field(replay_answer, "inputs") > 0;
}

/* ---- the lines before the text ---- */

static void print_taken_sentence(char *text)
{
    print_sentence(text, 0, 2);
    free(text);
}

static void print_origin(bool shows_past)
{
    _cleanup_free_ char *nodes = join_texts(json_object_get(replay_answer, "nodes"), ", "),
                        *began = local_moment_text(reconstructed_ms("began")),
                        *ended = local_moment_text(reconstructed_ms("ended"));
    const long long inputs = json_number_field(replay_answer, "inputs"),
                    damaged = json_number_field(replay_answer, "damaged");
    if (!has_scheduler_inputs()) {
        print_taken_sentence(
            formatted_text("Reconstructed from a CIB of %s. \"Now\" is that time.", ended));
        return;
    }
    print_taken_sentence(formatted_text("Reconstructed from %lld scheduler %s%s%s, %s to %s.",
                                        inputs, inputs == 1 ? "input" : "inputs",
                                        *nodes ? " of " : "", nodes, began, ended));
    printf("\"Now\" is the end of these files.%s\n", shows_past ? " Downtimes are bounds." : "");
    if (damaged > 0)
        printf("%lld damaged %s left out.\n", damaged, damaged == 1 ? "input is" : "inputs are");
}

static void print_time_zone(void)
{
    const char *zone = json_text_field(replay_answer, "zone"), *used = getenv("TZ");
    char names[2][32];
    for (int i = 0; i < 2; i++) {
        struct tm t = {0};
        localtime_r(&(time_t){reconstructed_ms(i ? "ended" : "began") / 1000}, &t);
        strftime(names[i], sizeof(names[i]), t.tm_gmtoff ? "UTC%z" : "UTC", &t);
    }
    const bool has_changed = strcmp(names[0], names[1]) != 0;
    const char *whose = !*zone ? "; the files do not show the cluster's zone"
                        : used && strcmp(used, zone) == 0 ? ", the cluster's zone"
                                                          : "; unset TZ for the cluster's zone";
    printf("Times are in %s%s%s%s.\n", names[0], has_changed ? " and later " : "",
           has_changed ? names[1] : "", whose);
}

static void print_recorded_failures(void)
{
    const size_t count = json_array_size(selected_failures),
                 first = count - MIN(count, (size_t)MAX_SHOWN_FAILURES);
    if (count > 0)
        printf("\nFailures and fencings %s:\n", json_number_field(replay_answer, "inputs") > 1
                                                    ? "in times that the inputs do not cover"
                                                    : "that Pacemaker has on record");
    if (first > 0)
        printf("  %zu earlier, which --format json lists\n", first);
    for (size_t i = first; i < count; i++) {
        const json_t *failure = json_array_get(selected_failures, i);
        int64_t at_ms;
        _cleanup_free_ char *when = parse_json_time(json_text_field(failure, "began"), &at_ms)
                                        ? local_moment_text(at_ms)
                                        : NULL;
        const int column = printf("  %s  ", when ? when : "no date");
        print_sentence(json_text_field(failure, "summary"), column, column);
    }
}

/* The command is not wrapped, because people paste it. */
static void print_missing_files(void)
{
    _cleanup_free_ char *missing =
                            join_texts(json_object_get(replay_answer, "missing_nodes"), ", "),
                        *command = escape_controls(json_text_field(replay_answer, "collect"), "");
    if (*missing)
        print_taken_sentence(formatted_text(
            "There are no inputs of %s. Only the DC writes them, so any time with another DC is "
            "missing.",
            missing));
    if (*command)
        printf("This collects the files of all nodes:\n    %s\n", command);
}

void print_reconstruction(const struct cli *cli, bool shows_past)
{
    const json_t *note;
    size_t i;
    if (!replay_answer)
        return;
    if (!cli->json) {
        print_origin(shows_past);
        print_time_zone();
        if (has_scheduler_inputs())
            print_missing_files();
        json_array_foreach (json_object_get(replay_answer, "notes"), i, note) {
            print_taken_sentence(formatted_text("note: %s", json_string_value(note)));
        }
        if (shows_past)
            print_recorded_failures();
        putchar('\n');
        fflush(stdout);
    }
    if (shows_past && *json_text_field(replay_answer, "scheduler"))
        cli_note(cli, "warning: some causes are unknown: %s",
                 json_text_field(replay_answer, "scheduler"));
}

/* ---- what the files cannot say ---- */

static void drop_failures_outside(int64_t since_ms, int64_t until_ms)
{
    for (size_t i = json_array_size(selected_failures); i-- > 0;) {
        int64_t at_ms;
        if (parse_json_time(json_text_field(json_array_get(selected_failures, i), "began"),
                            &at_ms) &&
            (at_ms < since_ms || (until_ms > 0 && at_ms > until_ms)))
            json_array_remove(selected_failures, i);
    }
}

int check_reconstructed_period(const struct cli *cli, int64_t since_ns, int64_t until_ns)
{
    if (!replay_answer)
        return 0;
    drop_failures_outside(since_ns / NS_PER_MS, until_ns / NS_PER_MS);
    if (json_array_size(selected_failures) > 0)
        return 0;
    const int64_t began_ms = reconstructed_ms("began"), ended_ms = reconstructed_ms("ended");
    if (!has_scheduler_inputs() && !json_is_true(json_object_get(replay_answer, "has_logs")) &&
        json_array_size(json_object_get(replay_answer, "failures")) == 0 &&
        json_array_size(json_object_get(replay_answer, "unfenced")) == 0)
        return cli_fail(cli, 0,
                        "a CIB has no past, only a state, which `clusport status%s` shows; bring "
                        "/var/lib/pacemaker/pengine of each node, or an archive of crm_report",
                        same_files());
    if (since_ns / NS_PER_MS <= ended_ms &&
        (until_ns == 0 || !has_scheduler_inputs() || until_ns / NS_PER_MS >= began_ms))
        return 0;
    _cleanup_free_ char *began = local_moment_text(began_ms), *ended = local_moment_text(ended_ms);
    return cli_fail(cli, 0, "the files say nothing about that time: they reach from %s to %s",
                    began, ended);
}

void qualify_lack_of_incidents(char **text)
{
    if (!replay_answer)
        return;
    _cleanup_free_ char *missing =
        join_texts(json_object_get(replay_answer, "missing_nodes"), ", ");
    const bool has_failures = json_array_size(selected_failures) > 0;
    if (json_number_field(replay_answer, "inputs") <= 1) {
        free(*text);
        *text = formatted_text(
            "%s; for incidents and downtimes, bring /var/lib/pacemaker/pengine of each node",
            has_failures ? "One state does not show what these failures led to"
            : json_array_size(json_object_get(replay_answer, "failures")) > 0
                ? "Failures or fencings are on record only for other names or times"
                : "No failed operation is on record, but a cleanup or a restart erases those");
        return;
    }
    append_piece(text, "", has_failures ? " besides those failures" : "");
    append_piece(text, "", ", as far as these files show");
    if (*missing) {
        append_piece(text, "", "; there may be some in the files of ");
        append_piece(text, "", missing);
    }
}

/* ---- fencing ---- */

static bool overlaps_incident(const json_t *wait, const json_t *incident)
{
    const char *ended = json_text_field(incident, "ended"); /* these times sort as texts */
    return incident &&
           strcmp(json_text_field(incident, "began"), json_text_field(wait, "ended")) < 0 &&
           (!*ended || strcmp(json_text_field(wait, "began"), ended) < 0);
}

char *describe_fencing_wait(const json_t *wait, const json_t *incident)
{
    const char *node = json_text_field(wait, "node");
    int64_t began_ms, ended_ms;
    if (!parse_json_time(json_text_field(wait, "began"), &began_ms) ||
        !parse_json_time(json_text_field(wait, "ended"), &ended_ms))
        return formatted_text(
            "Pacemaker waits for the fencing of %s, and no file shows that this has "
            "succeeded. Until then it recovers nothing that ran there.",
            node);
    if (!overlaps_incident(wait, incident))
        return NULL;
    _cleanup_free_ char *began = local_moment_text(began_ms), *ended = local_moment_text(ended_ms);
    return formatted_text("Pacemaker waited for the fencing of %s from %s until at least %s.", node,
                          began, ended);
}

/* ---- advice ---- */

static size_t clause_length(const char *text)
{
    size_t length = 0;
    while (text[length] && !(strchr(".;", text[length]) && text[length + 1] == ' '))
        length++;
    return length + (text[length] ? 2 : 0);
}

static bool is_live_advice(const char *clause)
{
    return strncmp(clause, "clusport ", strlen("clusport ")) == 0 || strstr(clause, "'clusport ") ||
           strcmp(clause, "Wait for that to finish.") == 0;
}

json_t *without_live_advice(const char *text, bool stays_text)
{
    _cleanup_free_ char *kept = or_exit(strdup(""));
    bool is_last_dropped = false;
    for (size_t length; *text; text += length) {
        length = clause_length(text);
        _cleanup_free_ char *clause = or_exit(strndup(text, length));
        is_last_dropped = is_live_advice(clause);
        if (!is_last_dropped)
            append_piece(&kept, "", clause);
    }
    if (is_last_dropped && !*kept)
        return stays_text ? json_string("") : json_null();
    return json_stringn(kept, strlen(kept) - (is_last_dropped ? 2 : 0));
}

void drop_live_advice(json_t *answer)
{
    const char *key;
    json_t *value;
    size_t i;
    if (!replay_answer)
        return;
    json_array_foreach (answer, i, value)
        drop_live_advice(value);
    json_object_foreach (answer, key, value) {
        const bool is_note = strcmp(key, "detail") == 0; /* which is never null */
        if (json_is_string(value) &&
            (is_note || strcmp(key, "advice") == 0 || strcmp(key, "remedy") == 0))
            json_object_set_new(answer, key,
                                without_live_advice(json_string_value(value), is_note));
        else
            drop_live_advice(value);
    }
}
