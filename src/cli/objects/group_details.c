/* SPDX-License-Identifier: MIT */
#include "cli/objects/group_details.h"

#include <stdlib.h>
#include <string.h>

#include "cli/objects/properties.h"
#include "cli/text/text.h"

json_t *group_provider_groups(HGROUP group)
{
    const DWORD code = CLUSCTL_GROUP_GET_PROVIDER_GROUPS;
    json_t *names = or_exit(json_array());
    DWORD size = 0;
    ClusterGroupControl(group, NULL, code, NULL, 0, NULL, 0, &size);
    WCHAR *list = or_exit(calloc(1, size + 2 * sizeof(WCHAR)));
    if (ClusterGroupControl(group, NULL, code, NULL, 0, list, size, &size) == ERROR_SUCCESS)
        for (const WCHAR *name = list; *name; name += lstrlenW(name) + 1)
            json_array_append_new(names, json_wide(name));
    free(list);
    return names;
}

char *pacemaker_kind(HGROUP group)
{
    json_t *properties = ask_properties(group, CLUSCTL_GROUP_GET_PRIVATE_PROPERTIES);
    const char *kind = json_string_value(json_object_get(properties, "Pacemaker.kind"));
    char *copy = kind ? or_exit(strdup(kind)) : NULL;
    json_decref(properties);
    return copy;
}

bool runs_on_several_nodes(HGROUP group)
{
    char *kind = pacemaker_kind(group);
    const bool does = kind && (strcmp(kind, "clone") == 0 || strcmp(kind, "bundle") == 0);
    free(kind);
    return does;
}
