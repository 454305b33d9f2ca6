/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/enums.h"
#include "cli/objects/last_error.h"
#include "cli/objects/properties.h"
#include "cli/text/names.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static json_t *describe_network(struct cli *cli, const char *name)
{
    WCHAR *wide = wide_from_text(name);
    HNETWORK network = OpenClusterNetwork(cli->cluster, wide);
    free(wide);
    if (!network)
        return NULL;
    WCHAR id[64] = L"";
    DWORD size = 64;
    GetClusterNetworkId(network, id, &size);
    json_t *j =
        or_exit(json_pack("{s:s, s:o, s:o, s:s, s:o}", "kind", "network", "name",
                          ask_text(network, CLUSCTL_NETWORK_GET_NAME), "id", json_wide(id), "state",
                          network_state_name((DWORD)GetClusterNetworkState(network)), "common",
                          ask_all_properties(network, CLUSCTL_NETWORK_GET_COMMON_PROPERTIES,
                                             CLUSCTL_NETWORK_GET_RO_COMMON_PROPERTIES)));
    CloseClusterNetwork(network);
    return j;
}

static json_t *describe_interface(struct cli *cli, const char *name)
{
    WCHAR *wide = wide_from_text(name);
    HNETINTERFACE interface = OpenClusterNetInterface(cli->cluster, wide);
    free(wide);
    if (!interface)
        return NULL;
    json_t *j = or_exit(
        json_pack("{s:s, s:o, s:s, s:o}", "kind", "interface", "name",
                  ask_text(interface, CLUSCTL_NETINTERFACE_GET_NAME), "state",
                  netinterface_state_name((DWORD)GetClusterNetInterfaceState(interface)), "common",
                  ask_all_properties(interface, CLUSCTL_NETINTERFACE_GET_COMMON_PROPERTIES,
                                     CLUSCTL_NETINTERFACE_GET_RO_COMMON_PROPERTIES)));
    CloseClusterNetInterface(interface);
    return j;
}

static int verb_network_list(struct cli *cli, int argc, char **argv)
{
    json_t *networks = cluster_objects(cli, CLUSTER_ENUM_NETWORK, describe_network);
    json_t *interfaces =
        networks ? cluster_objects(cli, CLUSTER_ENUM_NETINTERFACE, describe_interface) : NULL;
    if (!interfaces) {
        json_decref(networks);
        return cli_last_error(cli, "cannot list", "networks");
    }
    json_array_extend(networks, interfaces);
    json_decref(interfaces);
    return print_list(
        cli, "networks", networks,
        (struct column[]){{"KIND", "kind"}, {"NAME", "name"}, {"STATE", "state"}, {NULL, NULL}});
}

static int verb_network_show(struct cli *cli, int argc, char **argv)
{
    json_t *j = describe_network(cli, argv[1]);
    if (!j)
        j = describe_interface(cli, argv[1]);
    return j ? print_object(cli, j) : cli_last_error(cli, "cannot open", argv[1]);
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
