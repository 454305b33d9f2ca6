/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include <clusport.h>

#include "base/quote.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/options.h"
#include "cli/requests/deadline.h"
#include "cli/session/connection.h"
#include "cli/session/host.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

#define RESTART_LIMIT_MS 300000
#define RESTART_REPORT_MS 3000
#define RESTART_CHECK_MS 50

/* Returns the folder's absolute path, malloc'ed: the service does not know this program's working
 * directory. */
static char *absolute_backup_path(const char *folder)
{
    char *whole = realpath(folder, NULL);
    char *here = whole || *folder == '/' ? NULL : getcwd(NULL, 0);
    if (here)
        whole = join_two(here, "/", folder);
    free(here);
    return whole ? whole : or_exit(strdup(folder));
}

/* Waits until the service answers with the restored state. Until it has stopped its resources, it
 * refuses changes and shows the previous state. Returns an exit code. */
static int wait_for_restored_service(struct cli *cli, const char *previous_history)
{
    const struct deadline deadline = deadline_after(RESTART_LIMIT_MS),
                          report = deadline_after(RESTART_REPORT_MS);
    bool is_reported = false;

    while (deadline_left(&deadline) > 0) {
        CLUSPORT_SERVICE_INFO info = {.cbSize = sizeof(info)};

        /* A handle would keep to its history for some seconds. */
        if (cli->cluster)
            CloseCluster(cli->cluster);
        cli->cluster = OpenCluster(NULL);
        if (cli->cluster && ClusportGetServiceInfo(cli->cluster, &info) == ERROR_SUCCESS &&
            strcmp(info.szHistory, previous_history) != 0)
            return EXIT_DONE;
        if (!is_reported && deadline_left(&report) == 0) {
            cli_note(cli, "still waiting: the service stops its resources before it restarts");
            is_reported = true;
        }
        poll(NULL, 0, RESTART_CHECK_MS);
    }
    cli_fail(cli, ERROR_TIMEOUT,
             "the service has not restarted within five minutes, so the restore is unfinished; its "
             "log says why");
    return EXIT_TIMED_OUT;
}

static int verb_backup(struct cli *cli, int argc, char **argv)
{
    const char *folder;
    bool restores = false, is_forced = false;
    const struct option options[] = {{.name = "--restore", .is_given = &restores},
                                     {.name = "--force", .is_given = &is_forced},
                                     {0}};
    int exit_code = cli_take_name(cli, &argc, argv, options, 0, "DIR", &folder);
    if (exit_code == 0 && !*folder)
        exit_code = cli_usage(cli, "DIR must not be empty");
    if (exit_code == 0 && is_forced && !restores)
        exit_code = cli_usage(cli, "--force needs --restore");
    if (exit_code == 0)
        exit_code = cli_open(cli);
    if (exit_code != EXIT_DONE)
        return exit_code;
    /* RestoreClusterDatabase() has no handle, and would restore this machine's own cluster. */
    if (restores && (is_reached_by_tcp(cli->cluster) || cli_has_several_hosts(cli)))
        return cli_fail(cli, ERROR_SUCCESS,
                        "--restore works only on the node that has the backup; run it there, or "
                        "with --host NODE");
    const bool is_elsewhere = cli_is_elsewhere(cli);
    if (is_elsewhere && *folder != '/')
        return cli_usage(cli, "DIR is on the cluster's node, so it must begin with '/'");
    char *path = is_elsewhere ? or_exit(strdup(folder)) : absolute_backup_path(folder);
    WCHAR *wide = wide_from_text(path);
    CLUSPORT_SERVICE_INFO before = {.cbSize = sizeof(before)};
    if (restores)
        ClusportGetServiceInfo(cli->cluster, &before);
    DWORD error = restores ? RestoreClusterDatabase(wide, is_forced, NULL)
                           : BackupClusterDatabase(cli->cluster, wide);
    char *file = join_two(path, "/", "clusport.db");
    exit_code = error != ERROR_SUCCESS ? cli_fail(cli, error, "nothing was done")
                : restores             ? print_done(cli, "restored; the service starts again", file)
                                       : print_done(cli, "saved", file);
    char *node = answering_node(cli);
    if (node && error != ERROR_ACCESS_DENIED)
        cli_note(cli, "the directory is on the node %s", node);
    free(node);
    if (error == ERROR_SUCCESS && restores)
        exit_code = wait_for_restored_service(cli, before.szHistory);
    if (error == ERROR_FILE_NOT_FOUND && !restores)
        cli_note(cli, "Try 'install -d -m 700 %s'.", shell_escaped(path));
    free(file);
    free(wide);
    free(path);
    return exit_code;
}

const struct command command_backup = {
    .name = "backup",
    .arguments = "[--restore [--force]] DIR",
    .summary = "back up or restore the cluster database",
    .help = "The backup is the file clusport.db in DIR, on the service's machine. It\n"
            "contains passwords, so only root may have write access to DIR.\n"
            "\n"
            "--restore  take the service's resources offline, and restart the service from\n"
            "           the backup\n"
            "--force    on Pacemaker, restore even while clusportd runs on other nodes",
    .run = verb_backup,
};
