/* SPDX-License-Identifier: MIT */
#include "cli/check/answer.h"

#include <string.h>

#include "cli/check/recovery.h"
#include "cli/session/answer.h"
#include "cli/session/reconstruction.h"
#include "cli/status/cluster_status.h"
#include "cli/text/text.h"

/* Returns an object from each node to the groups that its loss would stop elsewhere. With `only`,
 * it has the nodes whose loss concerns that group. */
static json_t *list_other_stops(const json_t *groups, const char *only)
{
    json_t *by_node = or_exit(json_object());
    const json_t *group;
    size_t i;
    json_array_foreach (groups, i, group) {
        json_t *names = json_object_get(group, "would_stop");
        bool is_shown = !only || strcmp(json_text_field(group, "name"), only) == 0;
        for (size_t k = 0; k < json_array_size(names) && !is_shown; k++)
            is_shown = json_is_string(json_array_get(names, k)) &&
                       strcmp(json_string_value(json_array_get(names, k)), only) == 0;
        if (is_shown && json_array_size(names) > 0)
            json_object_set(by_node, json_text_field(group, "node"), names);
    }
    return by_node;
}

static void keep_entry_of(json_t *entries, const char *field, const char *group)
{
    for (size_t i = json_array_size(entries); i > 0; i--)
        if (strcmp(json_text_field(json_array_get(entries, i - 1), field), group) != 0)
            json_array_remove(entries, i - 1);
}

json_t *complete_check(HCLUSTER cluster, json_t *forecast, const char *only)
{
    if (!forecast)
        return NULL;
    json_object_set_new(forecast, "other_stops",
                        list_other_stops(json_object_get(forecast, "groups"), only));
    if (only) {
        unfold_forecast(forecast);
        keep_entry_of(json_object_get(forecast, "groups"), "name", only);
        keep_entry_of(json_object_get(forecast, "health"), "name", only);
        keep_entry_of(json_object_get(forecast, "notes"), "group", only);
    }
    DWORD ignored;
    _cleanup_status_ struct cluster_status *status = cluster_status(cluster, &ignored);
    json_t *problems = status ? status->problems : NULL;
    const bool can_recover =
        status && !json_is_set(forecast, "single_machine") && !reconstruction();
    json_object_set(forecast, "problems", problems);
    JSON_FOREACH (p, problems) {
        if (json_has_text(p, "kind", "link") && json_has_text(p, "severity", "warning"))
            json_push(json_object_get(forecast, "warnings"),
                      json_pack("{s:s, s:n, s:s, s:n, s:n}", "kind", "link", "node", "text",
                                json_text_field(p, "summary"), "time", "remedy"));
    }
    json_t *whole = or_exit(json_pack("{s:i}", "version", 1));
    json_object_update(whole, forecast);
    json_object_set_new(whole, "only_reported",
                        can_recover ? resources_without_recovery(cluster, status, forecast, only)
                                    : json_array());
    json_decref(forecast);
    return with_reconstruction(whole);
}
