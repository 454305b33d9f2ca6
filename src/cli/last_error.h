/* SPDX-License-Identifier: MIT */
#ifndef CLI_LAST_ERROR_H
#define CLI_LAST_ERROR_H

#include "cli/cli.h"

/* Prints the last error. If it says that no object has that name, suggests a similar one. */
int cli_last_error(struct cli *cli, const char *what, const char *name);

#endif
