/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include "cli/cli.h"

extern const struct command command_status, command_watch, command_wait, command_group,
    command_resource, command_export, command_node, command_network, command_registry,
    command_ports, command_recover, command_backup, command_type, command_serve, command_top,
    command_cluster, command_version;

#endif
