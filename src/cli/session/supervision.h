/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_SUPERVISION_H
#define CLI_SESSION_SUPERVISION_H

#include "cli/cli.h"

/* Works as cli_open(), and warns if the states are only the last known ones. */
int cli_open_for_verb(struct cli *cli);
/* Warns if a single machine cannot write its journal, so that states and incidents are old. */
void warn_if_unsupervised(struct cli *cli);

#endif
