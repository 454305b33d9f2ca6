/* SPDX-License-Identifier: MIT */
#ifndef CLI_FROM_H
#define CLI_FROM_H

#include <stdbool.h>
#include <stdint.h>

#include <clusport.h>
#include <jansson.h>

#include "cli/cli.h"

/* With --from a command reads a cluster that is reconstructed from Pacemaker's files. clusport-replay makes a journal of them, and
 * clusport-replayd serves it, so the command stays an ordinary client. cli/reconstruction.h tells the user. */

#define FROM_USAGE "[--from PATH]..."
#define FROM_COMMANDS "history, why, check and status"

/* This selects what the command will show. Causes are computed only for that. */
struct from_selection {
    int64_t since_ns, until_ns; /* 0 is no limit */
    const char *name;
    uint64_t id, outage_id;
    bool is_newest;
    bool has_forecast;
    bool has_logs; /* ask_replay() will be called */
};

bool is_from_option(const char *argument);
/* Says which commands take --from, and returns an exit code. */
int refuse_from_option(const struct cli *cli);
/* Moves each --from PATH from argv to cli->files, up to "--". Returns 0 or an exit code. */
int take_from_options(struct cli *cli, int *argc, char **argv);
/* Returns the first argument of a command that is a file or a directory, if the command could read it and has no --from; or NULL. */
const char *find_path_without_from(const struct cli *cli, int argc, char **argv);
/* Works as cli_open(), after it has reconstructed the cluster if there are files. */
int cli_open_selection(struct cli *cli, const struct from_selection *selection);
/* Returns the evidence that the files have for an incident, or NULL. It works once. */
json_t *ask_replay(const json_t *incident);
/* Returns the same from this node's logs, or NULL. It may have only a `note` with the obstacle. */
json_t *ask_for_own_logs(const json_t *incident);
/* Tells of --from if this machine has inputs of Pacemaker's scheduler. */
void mention_own_inputs(const struct cli *cli);

#endif
