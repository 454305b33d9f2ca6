/* SPDX-License-Identifier: MIT */
#ifndef CLI_REQUESTS_REASONS_H
#define CLI_REQUESTS_REASONS_H

#include "cli/cli.h"
#include "cli/objects/object.h"

/* Both print why a resource, or each resource of a group, waits or has failed. They return whether
 * they printed a reason. */
bool print_wait_reasons(struct cli *cli, enum cli_object_type type, const char *name);
bool print_failure_reasons(struct cli *cli, enum cli_object_type type, const char *name);
/* Prints a note for the resource, or each resource of a group, whose crash would go unnoticed, or
 * whose unit has a part in trouble. */
void warn_of_unmonitored(struct cli *cli, enum cli_object_type type, const char *name);
/* Warns of each unit that runs although its resource is Offline. `o` is that resource or its
 * group. */
void warn_of_stray_units(struct cli *cli, const struct cli_object *o);
/* Returns the reasons why a resource or group waits or has failed as one malloc'ed text, "" if
 * there is none. */
char *explain_wait(struct cli *cli, enum cli_object_type type, const char *name);

#endif
