/* SPDX-License-Identifier: MIT */
/* Replaces command.c in a build without libmicrohttpd. */
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/text/diagnostics.h"

static int refuse_to_serve(struct cli *cli, int argc, char **argv)
{
    return cli_fail(cli, 0,
                    "this build has no web server; install the development package of "
                    "libmicrohttpd and build again");
}

const struct command command_serve = {
    .name = "serve",
    .arguments = "",
    .summary = "serve a web page and Prometheus metrics (not in this build)",
    .help = "This build was made without libmicrohttpd.",
    .run = refuse_to_serve,
};
