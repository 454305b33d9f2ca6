/* SPDX-License-Identifier: MIT */
#include <clusport.h>
#include <jansson.h>

#include "base/release.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/output.h"
#include "cli/text/text.h"

static void add_service(const struct cli *cli, json_t *versions)
{
    CLUSPORT_RELEASE service = {.cbSize = sizeof(service)};
    if (ClusportGetRelease(cli->cluster, &service) != ERROR_SUCCESS)
        return;
    json_object_set_new(versions, "service", json_string(service.szVersion));
    json_object_set_new(versions, "service_commit", json_string(service.szCommit));
    json_object_set_new(versions, "oldest_library", json_string(service.szOldest));
}

static int verb_version(struct cli *cli, int argc, char **argv)
{
    if (cli_take_no_arguments(cli, argc, argv) != 0)
        return EXIT_USAGE;
    CLUSPORT_RELEASE library = {.cbSize = sizeof(library)};
    ClusportGetRelease(NULL, &library);
    json_t *versions =
        or_exit(json_pack("{s:s, s:s, s:s, s:s, s:s}", "clusport", VERSION, "clusport_commit",
                          release_commit, "library", library.szVersion, "library_commit",
                          library.szCommit, "oldest_service", library.szOldest));
    /* It is normal that no local service runs, but not that it is too old, or that a cluster
     * which was asked for is missing. */
    if (!cli->name)
        cli->cluster = OpenCluster(NULL);
    const bool must_open =
        cli->name || (!cli->cluster && GetLastError() == ERROR_CLUSTER_OLD_VERSION);
    const int opened = must_open ? cli_open(cli) : EXIT_DONE;
    if (cli->cluster)
        add_service(cli, versions);
    const int printed = print_object(cli, versions);
    return opened != EXIT_DONE ? opened : printed;
}

const struct command command_version = {
    .name = "version",
    .arguments = "",
    .summary = "show the versions of this program, the library and the service",
    .help = "Each commit identifies the source of that build. oldest_service is the oldest\n"
            "service that the library works with, and oldest_library the oldest library that\n"
            "the service works with.",
    .run = verb_version,
};
