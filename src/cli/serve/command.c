/* SPDX-License-Identifier: MIT */
#include "cli/serve/command.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/paths.h"
#include "cli/commands.h"
#include "cli/session/own_program.h"
#include "cli/text/diagnostics.h"

/* The server is a program of its own, serve.c, because loading its libraries would take most of
 * the time of any short command. */

/* Executes the server. Unlike other commands it gets the whole command line. */
static int exec_web_server(struct cli *cli, int argc, char **argv)
{
    _cleanup_free_ char *path = find_helper_program("cli", "clusport-serve");
    if (!path)
        return cli_fail(cli, 0, "%s/clusport-serve is missing; install ClusPort again",
                        OWN_PROGRAMS);
    execv(path, argv);
    return cli_fail(cli, 0, "cannot execute '%s': %s", path, strerror(errno));
}

const struct command command_serve = {
    .name = "serve",
    .arguments = "[--listen ADDRESS:PORT | --listen PATH]...\n"
                 "                      [--tls-cert FILE --tls-key FILE] [--client-ca FILE]\n"
                 "                      [--passwords FILE] [--allow USER]...",
    .summary = "serve a web page, an HTTP API and Prometheus metrics",
    .help = "On loopback it answers root, its own user, and the groups clusport-read and\n"
            "clusport-admin. ON OTHER ADDRESSES ANYONE WHO CAN CONNECT CAN READ THE CLUSTER,\n"
            "unless --passwords or --client-ca is given. It cannot change the cluster.\n"
            "\n"
            "--listen     where to listen (default: " DEFAULT_LISTEN "); may be repeated. PATH\n"
            "             is a socket for programs of the same user or group\n"
            "--allow      on loopback, also answer this USER, UID or @GROUP, or `all`\n"
            "--tls-cert   the server's certificate and its chain, as PEM\n"
            "--tls-key    the key of that certificate\n"
            "--client-ca  require a client certificate signed by a CA in this file\n"
            "--passwords  require a password; the file has USER:HASH lines, as\n"
            "             `htpasswd -B` writes them\n"
            "Changes to these files apply without a restart.\n"
            "\n"
            "/         a page that shows the cluster\n"
            "/api/v1/  status, objects, check, incidents and events for programs, and checks\n"
            "          for load balancers; openapi.json describes them\n"
            "/status   the output of `clusport status --format json`\n"
            "/metrics  metrics for Prometheus\n"
            "If the cluster service does not answer, the server waits for it.",
    .run = exec_web_server,
};
