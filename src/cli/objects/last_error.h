/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_LAST_ERROR_H
#define CLI_OBJECTS_LAST_ERROR_H

#include "cli/cli.h"

/* Prints the last error. If it says that no object has that name, adds which other kind of object
 * has it, or else suggests a similar name. */
int cli_last_error(struct cli *cli, const char *what, const char *name);
/* Returns a malloc'ed text such as "; 'web' is a group: use `clusport group online 'web'`" if the
 * error says that an object is missing and one of another kind has the name. Otherwise it is "". */
char *describe_other_kind(struct cli *cli, DWORD error, const char *name);

#endif
