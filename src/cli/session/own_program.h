/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_OWN_PROGRAM_H
#define CLI_SESSION_OWN_PROGRAM_H

/* Returns the malloc'ed path of a program that was installed or built with this one, or NULL.
 * `places` are relative to this program's folder, or absolute, and end with NULL. */
char *find_own_program(const char *const places[]);
/* Works as find_own_program(), for one that is built in src/`source_folder` and that is installed
 * outside PATH. */
char *find_helper_program(const char *source_folder, const char *name);

#endif
