/* SPDX-License-Identifier: MIT */
#include "cli/objects/object.h"

#include "cli/objects/control.h"
#include "cli/objects/last_error.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

#define MAX_NAME 1024

static const struct {
    const char *word;
    CLUSTER_OBJECT_TYPE type;
    DWORD id_code;
} object_kinds[] = {
    [CLI_GROUP] = {"group", CLUSTER_OBJECT_TYPE_GROUP, CLUSCTL_GROUP_GET_ID},
    [CLI_RESOURCE] = {"resource", CLUSTER_OBJECT_TYPE_RESOURCE, CLUSCTL_RESOURCE_GET_ID},
    [CLI_NODE] = {"node", CLUSTER_OBJECT_TYPE_NODE, CLUSCTL_NODE_GET_ID},
};

const char *object_type_word(enum cli_object_type type)
{
    return object_kinds[type].word;
}

struct cli_object cli_object_find(HCLUSTER cluster, enum cli_object_type type, const char *name)
{
    struct cli_object o = {.type = type, .name = name, .cluster = cluster};
    WCHAR *wide = wide_from_text(name);
    if (type == CLI_GROUP)
        o.group = OpenClusterGroup(cluster, wide);
    else if (type == CLI_RESOURCE)
        o.resource = OpenClusterResource(cluster, wide);
    else
        o.node = OpenClusterNode(cluster, wide);
    free(wide);
    if (o.handle) {
        DWORD size, error;
        _cleanup_free_ WCHAR *id = ask_object(o.handle, object_kinds[type].id_code, &size, &error);
        o.id = text_from_wide(id ? id : L"");
    }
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
    free(TAKE_PTR(o->id));
    SetLastError(error);
}

HNODE *open_named_nodes(struct cli *cli, int count, char **names)
{
    _cleanup_(close_named_nodes) HNODE *nodes = or_exit(calloc((size_t)count + 1, sizeof(HNODE)));
    for (int i = 0; i < count; i++) {
        const struct cli_object o = cli_object_open(cli, CLI_NODE, names[i]);
        free(o.id);
        if (!(nodes[i] = o.node))
            return NULL;
    }
    return TAKE_PTR(nodes);
}

void close_named_nodes(HNODE **nodes)
{
    for (HNODE *node = *nodes; node && *node; node++)
        CloseClusterNode(*node);
    free(*nodes);
}

json_t *cli_object_row(const struct cli_object *o, const struct keyed_part *parts)
{
    PRE(o->handle);
    return read_object_row(o->cluster, object_kinds[o->type].type, o->id, parts);
}

json_t *cli_object_part(const struct cli_object *o, DWORD part)
{
    PRE(o->handle);
    return read_object_part(o->cluster, object_kinds[o->type].type, o->id, part);
}

json_t *cli_object_details(struct cli *cli, const struct cli_object *o,
                           const struct keyed_part *parts)
{
    json_t *row = cli_object_row(o, parts);
    if (!row)
        cli_fail(cli, GetLastError(), "cannot read %s '%s'", object_type_word(o->type), o->name);
    return row;
}

char *cli_object_text(const struct cli_object *o, DWORD part)
{
    json_auto_t *text = cli_object_part(o, part);
    return or_exit(strdup(text ? json_string_value(text) : ""));
}

bool cli_object_is(const struct cli_object *o, const char *state)
{
    _cleanup_free_ char *present = cli_object_text(o, ClusportPartState);
    return strcmp(present, state) == 0;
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
                                   : cli_object_part(o, ClusportPartResources);
}

bool has_any_resource(const struct cli_object *o)
{
    json_t *names = cli_object_resource_names(o);
    const bool has_some = json_array_size(names) > 0;
    json_decref(names);
    return has_some;
}
