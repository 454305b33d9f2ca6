/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_FROM_H
#define CLI_SESSION_FROM_H

#include <stdint.h>

#include <clusport.h>
#include <jansson.h>

#include "cli/cli.h"

/* With --from, a command reads a cluster that is reconstructed from Pacemaker's files.
 * clusport-replay converts the files to a journal, and clusport-replayd serves that journal, so the
 * command remains an ordinary client. cli/session/reconstruction.h has the messages that explain
 * this to the user. */

#define FROM_USAGE "[--from PATH]..."
#define FROM_COMMANDS "history, why, check and status"

/* A selection describes what the command will show. Causes are computed only for the selected
 * incidents. */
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
/* Returns the first argument that names an existing file or directory, if the command supports
 * --from but was called without it. Otherwise returns NULL. */
const char *find_path_without_from(const struct cli *cli, int argc, char **argv);
/* Reconstructs the cluster if --from was given, and then calls cli_open(). */
int cli_open_selection(struct cli *cli, const struct from_selection *selection);
/* Asks clusport-replay for the evidence that the files contain about an incident. Returns the
 * answer or NULL. It can be called only once. */
json_t *ask_replay(const json_t *incident);
/* Works as ask_replay(), but searches this node's logs. Returns the evidence or NULL. The result
 * may have only a `note` that says why the logs could not be searched. */
json_t *ask_for_own_logs(const json_t *incident);
/* Suggests --from if this machine has input files of Pacemaker's scheduler. */
void mention_own_inputs(const struct cli *cli);

#endif
