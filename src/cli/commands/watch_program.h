/* SPDX-License-Identifier: MIT */
#ifndef CLI_COMMANDS_WATCH_PROGRAM_H
#define CLI_COMMANDS_WATCH_PROGRAM_H

#include <stdbool.h>

/* Returns whether the program that a command for sh begins with, or its interpreter, is missing or not executable. The exit
 * codes 126 and 127 do not tell, because a script that lacks a tool has them too. If the program cannot be determined without
 * running the command, the result is false. */
bool command_lacks_program(const char *command);

#endif
