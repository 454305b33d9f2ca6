/* SPDX-License-Identifier: MIT */
#include "cli/objects/resource_details.h"

#include <stdlib.h>
#include <wchar.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/text/names.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

json_t *describe_resource(HRESOURCE resource, const char *name)
{
    WCHAR node[256] = L"", group[1024] = L"";
    DWORD node_size = 256, group_size = 1024;
    CLUSTER_RESOURCE_STATE state =
        GetClusterResourceState(resource, node, &node_size, group, &group_size);
    return or_exit(json_pack("{s:s, s:s, s:o, s:o, s:o}", "name", name, "state",
                             resource_state_name((DWORD)state), "type",
                             ask_text(resource, CLUSCTL_RESOURCE_GET_RESOURCE_TYPE), "group",
                             json_wide(group), "owner", json_wide(node)));
}

json_t *ask_dependency_expression(HRESOURCE resource)
{
    DWORD length = 0;
    json_t *expression = NULL;
    if (GetClusterResourceDependencyExpression(resource, NULL, &length) != ERROR_SUCCESS)
        return NULL;
    WCHAR *text = or_exit(calloc(++length, sizeof(WCHAR)));
    if (GetClusterResourceDependencyExpression(resource, text, &length) == ERROR_SUCCESS)
        expression = json_wide(text);
    free(text);
    return expression;
}

/* Returns a description of what the service watches to notice a failure at once. */
static json_t *describe_watched(HRESOURCE resource)
{
    char text[1024] = "";
    DWORD size = sizeof(text);
    if (GetClusterResourceState(resource, NULL, NULL, NULL, NULL) != ClusterResourceOnline)
        return or_exit(json_string(""));
    if (ClusportDescribeWatch(resource, text, &size) != ERROR_SUCCESS)
        return or_exit(json_null()); /* its node does not answer */
    return or_exit(json_string(*text ? text : "nothing, it is only checked at its intervals"));
}

bool resource_awaits_restart(HRESOURCE resource)
{
    json_t *status = ask_properties(resource, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
    const json_int_t bits = json_integer_value(json_object_get(status, "StatusInformation"));
    json_decref(status);
    return bits & (json_int_t)CLUSPORT_STATUS_NEEDS_RESTART;
}

json_t *resource_details(struct cli *cli, const char *name)
{
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, name);
    HRESOURCE resource = o.resource;
    if (!resource)
        return NULL;
    json_t *j = describe_resource(resource, name);
    json_object_set_new(j, "name", ask_text(resource, CLUSCTL_RESOURCE_GET_NAME));
    json_t *status = ask_properties(resource, CLUSCTL_RESOURCE_GET_RO_COMMON_PROPERTIES);
    if (json_object_get(status, "RealType"))
        json_object_set(j, "real_type", json_object_get(status, "RealType"));
    json_object_set(j, "detail", json_object_get(status, "ResourceSpecificStatus"));
    json_object_set_new(j, "needs_restart", json_boolean(resource_awaits_restart(resource)));
    json_object_set_new(j, "watched", describe_watched(resource));
    json_t *fail_counts = json_object_get(status, "FailCounts");
    if (json_array_size(fail_counts) > 0)
        json_object_set(j, "fail_counts", fail_counts);
    else if (cli->json)
        json_object_set_new(j, "fail_counts", json_array());
    json_decref(status);
    json_object_set_new(j, "id", ask_text(resource, CLUSCTL_RESOURCE_GET_ID));
    json_object_set_new(j, "depends_on",
                        cli_object_related_names(&o, CLUSTER_RESOURCE_ENUM_DEPENDS));
    json_auto_t *expression = ask_dependency_expression(resource);
    if (json_is_string(expression) && strstr(json_string_value(expression), "] or ["))
        json_object_set(j, "depends_on_expression", expression);
    json_object_set_new(j, "possible_owners",
                        cli_object_related_names(&o, CLUSTER_RESOURCE_ENUM_NODES));
    add_properties(j, "properties", resource, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTIES);
    add_properties(j, "common", resource, CLUSCTL_RESOURCE_GET_COMMON_PROPERTIES);
    return j;
}

void resource_add_timeouts(struct cli *cli, const char *name, json_t *details)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, name);
    static const char *const operations[] = {"start", "stop", "monitor"};
    DWORD ms[ARRAY_SIZE(operations)] = {0}, size;
    if (ClusterResourceControl(o.resource, NULL, CLUSPORT_RESOURCE_GET_TIMEOUTS, NULL, 0, ms,
                               sizeof(ms), &size) != ERROR_SUCCESS)
        return;
    json_t *limits = or_exit(json_object());
    for (size_t i = 0; i < ARRAY_SIZE(operations); i++) {
        _cleanup_free_ char *text = duration_text(ms[i]);
        if (ms[i] > 0)
            json_object_set_new(limits, operations[i],
                                cli->json ? json_integer(ms[i]) : json_string(text));
    }
    json_object_set_new(details, cli->json ? "timeouts_ms" : "timeouts", limits);
}
