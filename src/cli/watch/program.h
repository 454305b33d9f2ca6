/* SPDX-License-Identifier: MIT */
#ifndef CLI_WATCH_PROGRAM_H
#define CLI_WATCH_PROGRAM_H

/* Returns whether the first program in a shell command, or its interpreter, is missing or not
 * executable. The exit codes 126 and 127 do not prove that, because a script also exits with them
 * when it calls a missing tool. Returns false if the program cannot be determined without running
 * the command. */
bool command_lacks_program(const char *command);

/* Returns a malloc'ed sentence if the script that a shell command begins with was saved in a format
 * of Windows, and otherwise NULL. Some such scripts work, so this only explains a failure. */
char *describe_script_format(const char *command);

#endif
