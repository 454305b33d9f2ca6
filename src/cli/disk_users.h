/* SPDX-License-Identifier: MIT */
#ifndef CLI_DISK_USERS_H
#define CLI_DISK_USERS_H

#include "cli/cli.h"
#include "cli/object.h"

/* Names the programs on this machine's terminals that end when a disk goes offline. `o` is a resource or a group. */
void warn_of_disk_users(struct cli *cli, const struct cli_object *o);

#endif
