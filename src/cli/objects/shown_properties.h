/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_SHOWN_PROPERTIES_H
#define CLI_OBJECTS_SHOWN_PROPERTIES_H

#include <clusapi.h>
#include <jansson.h>

#include "cli/cli.h"

/* Runs a verb `show [NAME] [--all]`. Without --all the text leaves out the properties that have no
 * effect here, unless they are set. `describe` returns the object, or NULL after printing the
 * error. `word` names the argument in messages, and is NULL for the cluster. Returns an exit
 * code. */
int run_show_verb(struct cli *cli, int argc, char **argv, CLUSTER_OBJECT_TYPE type,
                  const char *word, json_t *(*describe)(struct cli *cli, const char *name));

#endif
