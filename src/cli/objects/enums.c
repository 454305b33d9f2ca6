/* SPDX-License-Identifier: MIT */
#include "cli/objects/enums.h"

#include <stdlib.h>

#include "cli/text/text.h"

#define MAX_NAME 1024

json_t *cluster_objects(struct cli *cli, DWORD type, describe_fn describe)
{
    HCLUSENUM list = ClusterOpenEnum(cli->cluster, type);
    if (!list)
        return NULL;
    json_t *objects = or_exit(json_array());
    DWORD r = ERROR_SUCCESS;
    for (DWORD i = 0; r == ERROR_SUCCESS; i++) {
        WCHAR wide[MAX_NAME];
        DWORD size = MAX_NAME, kind;
        r = ClusterEnum(list, i, &kind, wide, &size);
        if (r != ERROR_SUCCESS)
            break;
        char *name = text_from_wide(wide);
        json_t *one = describe(cli, name);
        if (one)
            json_array_append_new(objects, one);
        free(name);
    }
    ClusterCloseEnum(list);
    if (r == ERROR_NO_MORE_ITEMS)
        return objects;
    json_decref(objects);
    SetLastError(r);
    return NULL;
}

static json_t *name_to_json(struct cli *cli, const char *name)
{
    return or_exit(json_string(name));
}

json_t *cluster_names(struct cli *cli, DWORD type)
{
    return cluster_objects(cli, type, name_to_json);
}
