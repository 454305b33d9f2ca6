/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_DISK_USERS_H
#define CLI_OBJECTS_DISK_USERS_H

#include "cli/cli.h"
#include "cli/objects/object.h"

/* Lists, in a note, the local processes with a terminal that use a disk of `o` and are terminated
 * when it goes offline. `o` is a resource or a group. */
void warn_of_disk_users(struct cli *cli, const struct cli_object *o);

#endif
