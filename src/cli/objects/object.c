/* SPDX-License-Identifier: MIT */
#include "cli/objects/object.h"

#include "cli/objects/last_error.h"
#include "cli/objects/properties.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

#define MAX_NAME 1024

const char *object_type_word(enum cli_object_type type)
{
    static const char *const words[] = {
        [CLI_GROUP] = "group", [CLI_RESOURCE] = "resource", [CLI_NODE] = "node"};
    return words[type];
}

struct cli_object cli_object_find(HCLUSTER cluster, enum cli_object_type type, const char *name)
{
    struct cli_object o = {.type = type, .name = name};
    WCHAR *wide = wide_from_text(name);
    if (type == CLI_GROUP)
        o.group = OpenClusterGroup(cluster, wide);
    else if (type == CLI_RESOURCE)
        o.resource = OpenClusterResource(cluster, wide);
    else
        o.node = OpenClusterNode(cluster, wide);
    free(wide);
    return o;
}

struct cli_object cli_object_open(struct cli *cli, enum cli_object_type type, const char *name)
{
    const struct cli_object o = cli_object_find(cli->cluster, type, name);
    if (!o.handle) {
        char *what = join_two("cannot open", " ", object_type_word(type));
        cli_last_error(cli, what, name);
        free(what);
    }
    return o;
}

void cli_object_close(struct cli_object *o)
{
    if (!o->handle)
        return;
    const DWORD error = GetLastError();
    if (o->type == CLI_GROUP)
        CloseClusterGroup(o->group);
    else if (o->type == CLI_RESOURCE)
        CloseClusterResource(o->resource);
    else
        CloseClusterNode(o->node);
    o->handle = NULL;
    SetLastError(error);
}

DWORD cli_object_state(const struct cli_object *o)
{
    if (o->type == CLI_GROUP)
        return (DWORD)GetClusterGroupState(o->group, NULL, NULL);
    if (o->type == CLI_RESOURCE)
        return (DWORD)GetClusterResourceState(o->resource, NULL, NULL, NULL, NULL);
    return (DWORD)GetClusterNodeState(o->node);
}

json_t *cli_object_related_names(const struct cli_object *o, DWORD kind)
{
    json_t *names = or_exit(json_array());
    HGROUPENUM of_group = o->type == CLI_GROUP ? ClusterGroupOpenEnum(o->group, kind) : NULL;
    HRESENUM of_resource =
        o->type == CLI_RESOURCE ? ClusterResourceOpenEnum(o->resource, kind) : NULL;
    for (DWORD i = 0; of_group || of_resource; i++) {
        WCHAR name[MAX_NAME];
        DWORD size = MAX_NAME, type;
        if ((of_group ? ClusterGroupEnum(of_group, i, &type, name, &size)
                      : ClusterResourceEnum(of_resource, i, &type, name, &size)) != ERROR_SUCCESS)
            break;
        json_array_append_new(names, json_wide(name));
    }
    if (of_group)
        ClusterGroupCloseEnum(of_group);
    if (of_resource)
        ClusterResourceCloseEnum(of_resource);
    return names;
}

json_t *cli_object_resource_names(const struct cli_object *o)
{
    return o->type == CLI_RESOURCE ? or_exit(json_pack("[s]", o->name))
                                   : cli_object_related_names(o, CLUSTER_GROUP_ENUM_CONTAINS);
}

bool has_any_resource(const struct cli_object *o)
{
    json_t *names = cli_object_resource_names(o);
    const bool has_some = json_array_size(names) > 0;
    json_decref(names);
    return has_some;
}
