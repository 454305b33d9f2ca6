/* SPDX-License-Identifier: MIT */
#include <stdio.h>

#include <clusport.h>
#include <jansson.h>

#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/session/host.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

static int verb_recover(struct cli *cli, int argc, char **argv)
{
    bool done = false, joins = false, keeps = false;
    const struct option options[] = {{.name = "--yes", .is_given = &done},
                                     {.name = "--join", .is_given = &joins},
                                     {.name = "--keep", .is_given = &keeps},
                                     {0}};
    int exit_code = cli_take_options(cli, &argc, argv, options, 0);
    if (exit_code == 0 && argc > 1)
        exit_code = cli_bad_argument(cli, argv[1]);
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code != EXIT_DONE)
        return exit_code;
    /* A name or a list leads to any node that answers, and the choice of the node decides which
     * changes are lost. */
    if (is_reached_by_tcp(cli->cluster) || cli_has_several_hosts(cli))
        return cli_fail(cli, ERROR_SUCCESS,
                        "recovery applies to one node; run it on that node, or with --host NODE");
    char *loss = NULL;
    DWORD r =
        ClusportRecover(cli->cluster,
                        (done ? CLUSPORT_RECOVER_DO : 0) | (joins ? CLUSPORT_RECOVER_JOIN : 0) |
                            (keeps ? CLUSPORT_RECOVER_KEEP : 0),
                        &loss);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "nothing was done");
    if (cli->json) {
        exit_code = print_object(cli, json_pack("{s:b, s:s}", "done", done, "loss", loss));
    } else {
        char *safe = escape_controls(loss, "\n");
        puts(safe);
        free(safe);
    }
    LocalFree(loss);
    return done || exit_code != EXIT_DONE
               ? exit_code
               : cli_fail(cli, 0, "nothing was done; add --yes to proceed");
}

const struct command command_recover = {
    .name = "recover",
    .arguments = "[--join | --keep] [--yes]",
    .summary = "continue without nodes that are permanently lost",
    .help = "Use this when `clusport status` says that the node is waiting for other nodes,\n"
            "or that its journal conflicts with another.\n"
            "Without --yes, it only prints what would be lost.\n"
            "\n"
            "--join  set this node's journal aside and adopt the other\n"
            "--keep  make this node's journal the cluster's; the other nodes must join it\n"
            "--yes   perform the recovery",
    .run = verb_recover,
};
