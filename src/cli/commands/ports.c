/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include <clusport.h>
#include <jansson.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

/* Returns "*" for a list of all kinds, and otherwise the list, which names each kind only once. */
static const char *abbreviate_kinds(const char *kinds)
{
    DWORD count = *kinds ? 1 : 0;
    CLUSPORT_KIND next;
    for (const char *at = kinds; *at; at++)
        count += *at == ',';
    return ClusportEnumKinds(count, &next) == ERROR_NO_MORE_ITEMS ? "*" : kinds;
}

static json_t *port_to_json(const CLUSPORT_PORT *p, bool is_for_table)
{
    const char *kinds = is_for_table ? abbreviate_kinds(p->pszKinds) : p->pszKinds;
    return or_exit(json_pack("{s:I, s:s, s:I, s:I, s:s, s:I, s:I, s:I, s:I, s:I, s:I}", "pid",
                             (json_int_t)p->dwPid, "program", p->pszProgram, "uid",
                             (json_int_t)p->dwUid, "version", (json_int_t)p->dwVersion, "kinds",
                             kinds, "registrations", (json_int_t)p->dwRegistrations, "waiting",
                             (json_int_t)p->dwWaiting, "position", (json_int_t)p->ullPosition,
                             "lag", (json_int_t)p->ullLag, "delivered", (json_int_t)p->ullDelivered,
                             "lost", (json_int_t)p->ullLost));
}

static int verb_ports(struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_take_no_arguments(cli, argc, argv);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code != EXIT_DONE)
        return exit_code;
    CLUSPORT_PORT *ports;
    DWORD count, r = ClusportListPorts(cli->cluster, &ports, &count);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot list the ports");
    json_t *rows = or_exit(json_array());
    for (DWORD i = 0; i < count; i++)
        json_array_append_new(rows, port_to_json(&ports[i], !cli->json));
    ClusportFreePorts(ports);
    char *node = answering_node(cli);
    if (node)
        cli_note(cli, "only the programs on the node %s are listed", node);
    free(node);
    return print_list(cli, "ports", rows,
                      (struct column[]){{"PID", "pid"},
                                        {"PROGRAM", "program"},
                                        {"VERSION", "version"},
                                        {"WAITING", "waiting"},
                                        {"POSITION", "position"},
                                        {"LAG", "lag"},
                                        {"DELIVERED", "delivered"},
                                        {"LOST", "lost"},
                                        {"KINDS", "kinds"},
                                        {NULL, NULL}});
}

const struct command command_ports = {
    .name = "ports",
    .arguments = "",
    .summary = "list the notification ports of all programs on a node",
    .help = "WAITING is the number of threads that wait on the port. POSITION is the last\n"
            "revision that it has passed, and LAG the number of changes since then. VERSION 3\n"
            "is a port of clusport.h. Each process keeps its own counters.",
    .run = verb_ports,
};
