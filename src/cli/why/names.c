/* SPDX-License-Identifier: MIT */
#include "cli/why/names.h"

#include <stdlib.h>

#include "base/macro.h"
#include "cli/objects/object.h"
#include "cli/objects/reading.h"
#include "cli/session/answer.h"
#include "cli/text/diagnostics.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"
#include "cli/text/times.h"

#define SUGGESTED_INCIDENTS 1000 /* the groups of this many are candidates for a suggestion */

static bool is_present_name(HCLUSTER cluster, const char *name)
{
    static const enum cli_object_type types[] = {CLI_GROUP, CLI_RESOURCE, CLI_NODE};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++) {
        _cleanup_object_ struct cli_object o = cli_object_find(cluster, types[i], name);
        if (o.handle)
            return true;
    }
    return false;
}

static bool is_past_name(HCLUSTER cluster, const char *name, DWORD flags)
{
    DWORD error;
    json_t *found = fetch_incidents(
        cluster, (CLUSPORT_INCIDENT_FILTER){.dwFlags = flags, .dwNewest = 1}, name, &error);
    const bool is_found = json_array_size(found) > 0;
    json_decref(found);
    return is_found;
}

static void suggest_history_name(struct cli *cli, struct suggestion *s)
{
    DWORD error;
    json_t *names = read_object_names(cli->cluster, CLUSTER_ENUM_GROUP | CLUSTER_ENUM_RESOURCE |
                                                        CLUSTER_ENUM_NODE);
    json_t *incidents = fetch_incidents(
        cli->cluster, (CLUSPORT_INCIDENT_FILTER){.dwNewest = SUGGESTED_INCIDENTS}, NULL, &error);
    json_t *each;
    size_t i;
    json_array_foreach (names, i, each)
        suggestion_consider(s, json_string_value(each));
    json_array_foreach (incidents, i, each)
        suggestion_consider(s, json_text_field(each, "group"));
    json_decref(incidents);
    json_decref(names);
}

json_t *fetch_discarded_gap(HCLUSTER cluster, bool is_of_nodes)
{
    /* Each answer has the gaps, and the search for an id is the quickest. */
    const CLUSPORT_INCIDENT_FILTER filter = {.dwFlags = is_of_nodes ? CLUSPORT_INCIDENTS_NODES : 0,
                                             .ullId = 1};
    DWORD error;
    json_auto_t *history = fetch_history(cluster, filter, NULL, &error);
    json_t *first = json_array_get(json_object_get(history, "gaps"), 0);
    return json_has_text(first, "reason", "discarded") ? json_incref(first) : NULL;
}

char *describe_discarded_time(HCLUSTER cluster, bool is_of_nodes)
{
    json_auto_t *gap = fetch_discarded_gap(cluster, is_of_nodes);
    int64_t ended_ms;
    if (!gap || !parse_json_time(json_text_field(gap, "ended"), &ended_ms))
        return formatted_text("%s", "");
    _cleanup_free_ char *end = local_moment_text(ended_ms);
    return formatted_text(" since %s (%s)", end, json_text_field(gap, "text"));
}

int check_history_name(struct cli *cli, const char *name)
{
    if (is_present_name(cli->cluster, name) || is_past_name(cli->cluster, name, 0) ||
        is_past_name(cli->cluster, name, CLUSPORT_INCIDENTS_NODES))
        return 0;
    struct suggestion s = {.given = name};
    suggest_history_name(cli, &s);
    char *suggested = suggestion_text(&s);
    _cleanup_free_ char *since = describe_discarded_time(cli->cluster, false);
    const int exit_code =
        cli_fail(cli, ERROR_SUCCESS,
                 "there is no group, resource or node '%s', and the history has none%s%s", name,
                 since, suggested);
    free(suggested);
    return exit_code;
}
