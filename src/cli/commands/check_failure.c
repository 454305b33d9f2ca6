/* SPDX-License-Identifier: MIT */
#include "cli/commands/check_failure.h"

#include <stdint.h>
#include <string.h>

#include "cli/answer.h"
#include "cli/cluster_status.h"
#include "cli/text.h"

static bool has_failed_member(const json_t *status, const char *group)
{
    const json_t *row;
    size_t i;
    json_array_foreach(json_object_get(status, "resources"), i, row)
    {
        if (strcmp(json_text_field(row, "group"), group) == 0 &&
            strcmp(json_text_field(row, "state"), "Failed") == 0)
            return true;
    }
    return false;
}

/* A resource is no longer Failed while Pacemaker demotes, stops and starts it, or while its node is lost. */
static bool has_unplanned_incident(const json_t *incidents, const char *group)
{
    const json_t *incident;
    size_t i;
    json_array_foreach(incidents, i, incident)
    {
        if (strcmp(json_text_field(incident, "group"), group) == 0 &&
            json_is_null(json_object_get(incident, "ended")) &&
            !json_is_true(json_object_get(incident, "planned")))
            return true;
    }
    return false;
}

json_t *find_failed_groups(HCLUSTER cluster, const json_t *down)
{
    const CLUSPORT_INCIDENT_FILTER ongoing = {.cbSize = sizeof(ongoing), .llSince = INT64_MAX / 2};
    json_t *failed = or_exit(json_object());
    DWORD error;
    if (json_array_size(down) == 0)
        return failed;
    json_auto_t *status = cluster_status(cluster, &error),
                *incidents = fetch_incidents(cluster, ongoing, NULL, &error);
    for (size_t i = 0; i < json_array_size(down); i++) {
        const char *group = json_string_value(json_array_get(down, i));
        const bool is_device = status_count_members(status, group, true) > 0 &&
                               status_count_members(status, group, false) == 0;
        if (!is_device && (!status || !incidents || has_failed_member(status, group) ||
                           has_unplanned_incident(incidents, group)))
            json_object_set_new(failed, group, json_true());
    }
    return failed;
}
