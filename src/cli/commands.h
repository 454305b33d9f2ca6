/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_H
#define CLI_COMMANDS_H

#include "cli/cli.h"

#define COMMAND(name, description) extern const struct command command_##name;
#include "cli/commands.def"
#undef COMMAND

#endif
