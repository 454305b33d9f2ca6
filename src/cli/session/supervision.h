/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_SUPERVISION_H
#define CLI_SESSION_SUPERVISION_H

#include "cli/cli.h"

/* Puts szStale of CLUSPORT_OBJECTS, which is not "", into words. The result is malloc'ed. */
char *describe_staleness(HCLUSTER cluster, const char *reason);
/* Returns why no state is the present one, malloc'ed, or NULL. While resources are being checked,
 * each of them says so itself. */
char *fetch_doubt_about_states(HCLUSTER cluster);
/* Warns if the states of an answer are only the last known ones. `reason` is its szStale. */
void warn_of_stale_answer(struct cli *cli, const char *reason);
/* Gives that warning for a command that reads in other ways. */
void warn_if_unsupervised(struct cli *cli);
/* Works as cli_open(), and then as warn_if_unsupervised(). */
int cli_open_for_verb(struct cli *cli);

#endif
