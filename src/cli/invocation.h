/* SPDX-License-Identifier: MIT */
#ifndef CLI_INVOCATION_H
#define CLI_INVOCATION_H

#include "cli/cli.h"

/* clusport and clusport-serve call these before and after their command. */

/* Sets up the signals, the locale and the colors. */
void invocation_begin(struct cli *cli);
/* Removes the options that all commands have from argv, up to "--". Returns 0, an exit code, or -1
 * for --help. */
int take_global_options(struct cli *cli, int *argc, char **argv);
/* Closes the cluster and writes the rest of the output. Returns the program's exit code. */
int invocation_end(struct cli *cli, int exit_code);

#endif
