/* SPDX-License-Identifier: MIT */
#include "cli/why/logs.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "base/quote.h"
#include "cli/events/actor.h"
#include "cli/objects/properties.h"
#include "cli/objects/reading.h"
#include "cli/objects/type_definition.h"
#include "cli/session/from.h"
#include "cli/session/reconstruction.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

#define LOG_MARGIN_S 10
#define UNIT_CLASS "systemd:"
#define NODE_WRITERS "corosync|pacemakerd|fenced|sbd"

/* The rest of an incident is waiting, which can last for days. */
static int64_t find_end_of_steps(const struct incident_info *incident)
{
    int64_t end_ms = 0;
    JSON_FOREACH (step, incident->steps)
        end_ms = MAX(end_ms,
                     json_number_field(step, "offset_ms") + json_number_field(step, "duration_ms"));
    return end_ms;
}

/* Returns the node where the trouble began, or "". */
static const char *find_node_with_logs(const struct incident_info *incident)
{
    const json_t *failure = json_find(incident->steps, "kind", "fail");
    if (failure)
        return json_text_field(failure, "node");
    return *incident->node ? incident->node : incident->from;
}

/* Returns a pattern for a resource's name, and for the id that it gets on Pacemaker: "Web Server"
 * may be Web-Server-2 there. */
static char *make_resource_pattern(const char *name)
{
    _cleanup_free_ char *stem = or_exit(strndup(name, strcspn(name, "@:")));
    for (char *c = stem; *c; c++)
        if (isascii(*c) && !isalnum((unsigned char)*c) && *c != '-' && *c != '_')
            *c = ' ';
    _cleanup_free_ char *words = or_exit(strdup(""));
    for (char *rest, *word = strtok_r(stem, " ", &rest); word; word = strtok_r(NULL, " ", &rest))
        append_piece(&words, ".*", word);
    return formatted_text("[( ]%s(-[0-9]+)?[[):_]", words);
}

/* Returns the malloc'ed name of the resource's systemd unit, or "". */
static char *ask_unit_of_resource(struct cli *cli, const char *name)
{
    static const struct keyed_part parts[] = {
        {"type", ClusportPartRealType}, {"values", ClusportPartPrivate}, {}};
    json_auto_t *row = read_object_row(cli->cluster, CLUSTER_OBJECT_TYPE_RESOURCE, name, parts);
    if (!row)
        return or_exit(strdup(""));
    const char *type = json_text_field(row, "type");
    json_auto_t *definition = read_type_definition(cli, type);
    const char *agent = definition ? json_text_field(definition, "agent") : type;
    if (strncmp(agent, UNIT_CLASS, strlen(UNIT_CLASS)) != 0)
        return or_exit(strdup(""));
    if (agent[strlen(UNIT_CLASS)])
        return or_exit(strdup(agent + strlen(UNIT_CLASS)));
    const json_t *property =
        json_find(json_object_get(definition, "properties"), "parameter", "unit");
    const json_t *values = json_object_get(row, "values");
    return or_exit(strdup(property_text(values, json_text_field(property, "name"))));
}

/* Returns a pattern for a unit, for its instances, and for a program of its name. */
static char *make_unit_pattern(const char *unit)
{
    _cleanup_free_ char *stem = or_exit(strdup(unit));
    char *suffix = strrchr(stem, '.');
    if (suffix && strcmp(suffix, ".service") == 0)
        *suffix = '\0';
    for (char *c = stem; *c; c++)
        if (!isalnum((unsigned char)*c) && !strchr("-_@", *c))
            *c = '.';
    return formatted_text(" %s[[@.: ]", stem);
}

/* The node's own `date` knows its zone. */
static char *suggest_files_command(const char *words, time_t since, time_t until)
{
    return formatted_text("seq -f @%%.0f %lld %lld | LC_ALL=C date -f- '+%%b %%d %%T' | grep "
                          "-ahsFf- /var/log/*/corosync.log /var/log/pacemaker/pacemaker.log | "
                          "sed '/exit-reason/b; /info:/d' | grep -aE %s",
                          (long long)since, (long long)until, shell_word(words));
}

static json_t *suggest_log_commands(struct cli *cli, const struct incident_info *incident,
                                    time_t since, time_t until, bool is_single_machine)
{
    const json_t *steps = incident->steps, *failure = json_find(steps, "kind", "fail");
    const char *node = find_node_with_logs(incident);
    _cleanup_free_ char *words = or_exit(strdup("kernel:|ERROR|error:|exit-reason"));
    if (is_single_machine)
        append_piece(&words, "|", "clusportd");
    else if (!failure || json_find(steps, "kind", "fence"))
        append_piece(&words, "|", NODE_WRITERS);
    bool has_unit = false;
    JSON_FOREACH (step, steps) {
        _cleanup_free_ char *word = make_resource_pattern(json_text_field(step, "resource"));
        if (!json_has_text(step, "kind", "fail") || strstr(words, word))
            continue;
        append_piece(&words, "|", word);
        _cleanup_free_ char *unit = ask_unit_of_resource(cli, json_text_field(step, "resource"));
        _cleanup_free_ char *unit_word = make_unit_pattern(unit);
        if (*unit)
            append_piece(&words, "|", unit_word);
        has_unit |= *unit != '\0';
    }
    /* A unit's program can have any name. On Pacemaker this format would hide those of agents. */
    const char *format = has_unit && is_single_machine ? " -o with-unit" : "";
    _cleanup_free_ char *files = suggest_files_command(words, since, until);
    return json_pack("{s:s, s:o, s:s}", "node", node, "journal_command",
                     json_take_text(formatted_text("journalctl -S @%lld -U @%lld%s | grep -E %s",
                                                   (long long)since, (long long)until, format,
                                                   shell_word(words))),
                     "files_command", is_single_machine ? "" : files);
}

json_t *fetch_evidence(struct cli *cli, const json_t *row)
{
    const struct incident_info incident = incident_info_read(row);
    const int64_t began_ms = incident_began_ms(&incident);
    const int64_t end_ms = began_ms + find_end_of_steps(&incident);
    const int64_t lead_ms = incident.max_downtime_ms - incident.downtime_ms;
    json_auto_t *question = or_exit(json_deep_copy(row));
    json_put(question, "began_ms", json_integer(began_ms));
    json_put(question, "last_step_ms", json_integer(end_ms));
    if (reconstruction())
        return ask_replay(question);
    const bool is_single_machine = actor_context_of(cli).is_single_machine;
    json_t *evidence =
        or_exit(suggest_log_commands(cli, &incident, (began_ms - lead_ms) / 1000 - LOG_MARGIN_S,
                                     end_ms / 1000 + LOG_MARGIN_S, is_single_machine));
    if (cli->name || cli->host || is_single_machine)
        return evidence;
    json_auto_t *quoted = ask_for_own_logs(question);
    if (quoted)
        json_object_update(evidence, quoted);
    return evidence;
}

/* People paste commands and search for lines, so these are not wrapped. */
static void print_unwrapped(const char *before, const char *text, const char *after)
{
    _cleanup_free_ char *harmless = escape_controls(text, "");
    printf("%s%s%s\n", before, harmless, after);
}

static void print_log_commands(const json_t *evidence, bool is_lost)
{
    const char *node = json_text_field(evidence, "node");
    print_unwrapped("\nLogs:  run as root on ", *node ? node : "each node",
                    is_lost && *node ? ", and on a node that stayed up:" : ":");
    print_unwrapped("  ", json_text_field(evidence, "journal_command"), "");
    if (*json_text_field(evidence, "files_command"))
        print_unwrapped("or, for Pacemaker's and Corosync's own files:\n  ",
                        json_text_field(evidence, "files_command"), "");
}

static void print_quoted_lines(const json_t *evidence)
{
    const json_t *lines = json_object_get(evidence, "lines");
    JSON_FOREACH (input, json_object_get(evidence, "inputs"))
        print_unwrapped(input_at == 0 ? "\nInput: " : "       ", json_string_value(input), "");
    if (json_array_size(lines) > 0)
        puts("\nLogs:");
    else if (!reconstruction())
        puts("\nLogs:  no line was found for it on this node; each node has only its own");
    else if (json_is_set(reconstruction(), "has_logs"))
        puts("\nLogs:  no line was found for it");
    else
        puts("\nLogs:  these files have none; add pacemaker.log or syslog with another --from");
    JSON_FOREACH (line, lines) {
        _cleanup_free_ char *number =
            formatted_text(":%lld", (long long)json_number_field(line, "line"));
        const bool is_of_journal = !reconstruction() && json_has_text(line, "file", "journal");
        print_unwrapped("  ", json_text_field(line, "file"), is_of_journal ? "" : number);
        print_unwrapped("    ", json_text_field(line, "text"), "");
    }
}

static void suggest_logs_option(const struct cli *cli, const struct incident_info *incident)
{
    if (reconstruction()) {
        if (json_is_set(reconstruction(), "has_logs"))
            puts("\nLogs:  add --logs to see the log lines that belong to this");
        return;
    }
    /* On a single machine the incident itself has the agent's words. */
    if (actor_context_of(cli).is_single_machine || incident->planned)
        return;
    const char *node = find_node_with_logs(incident);
    if (!*node || strcmp(incident->cause, "node-lost") == 0)
        node = "each node";
    _cleanup_free_ char *command =
        formatted_text("\nLogs:  run `sudo clusport why %s%lld --logs` on ",
                       *incident->node ? "--outage " : "", incident->id);
    print_unwrapped(command, node, "");
}

void print_evidence(const struct cli *cli, const struct incident_info *incident,
                    const json_t *evidence)
{
    if (!evidence)
        suggest_logs_option(cli, incident);
    else if (json_object_get(evidence, "lines"))
        print_quoted_lines(evidence);
    else
        print_log_commands(evidence, strcmp(incident->cause, "node-lost") == 0);
    if (*json_text_field(evidence, "note"))
        print_sentence(json_text_field(evidence, "note"), 0, 0);
}
