/* SPDX-License-Identifier: MIT */
#include <clusapi.h>
#include <jansson.h>

#include "base/macro.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/last_error.h"
#include "cli/objects/reading.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static const struct network_kind {
    const char *word;
    CLUSTER_OBJECT_TYPE type;
} network_kinds[] = {{"network", CLUSTER_OBJECT_TYPE_NETWORK},
                     {"interface", CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE}};

/* Returns the networks and then the interfaces, or NULL. `name` is NULL for all. */
static json_t *read_networks(struct cli *cli, const char *name)
{
    static const struct keyed_part parts[] = {{"kind"},
                                              {"name", ClusportPartName},
                                              {"id", ClusportPartId},
                                              {"state", ClusportPartState},
                                              {"common", ClusportPartCommon},
                                              {"common", ClusportPartReadOnly},
                                              {}};
    json_auto_t *all = or_exit(json_array());
    for (size_t i = 0; i < ARRAY_SIZE(network_kinds); i++) {
        const struct network_kind *kind = &network_kinds[i];
        json_auto_t *rows = read_object_rows(cli->cluster, kind->type, name, parts);
        if (!rows)
            return NULL;
        JSON_FOREACH (row, rows) {
            json_put(row, "kind", json_string(kind->word));
            json_push(all, json_incref(row));
        }
    }
    return json_incref(all);
}

static int verb_network_list(struct cli *cli, int argc, char **argv)
{
    json_t *networks = read_networks(cli, NULL);
    if (!networks)
        return cli_last_error(cli, "cannot list", "networks");
    return print_list(
        cli, "networks", networks,
        (struct column[]){{"KIND", "kind"}, {"NAME", "name"}, {"STATE", "state"}, {NULL, NULL}});
}

static int verb_network_show(struct cli *cli, int argc, char **argv)
{
    require_utf8(1, argv + 1);
    json_auto_t *found = read_networks(cli, argv[1]);
    if (json_array_size(found) > 0)
        return print_object(cli, json_incref(json_array_get(found, 0)));
    if (found)
        SetLastError(ERROR_CLUSTER_NETINTERFACE_NOT_FOUND);
    return cli_last_error(cli, "cannot open", argv[1]);
}

static const struct verb verbs[] = {
    {"list", "", verb_network_list},
    {"show", "NAME", verb_network_show},
    {NULL},
};

const struct command command_network = {
    .name = "network",
    .summary = "show networks and their interfaces",
    .verbs = verbs,
};
