/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_PASSWORD_FILE_H
#define CLI_SERVE_PASSWORD_FILE_H

#include <stdbool.h>

/* These functions read the lines USER:HASH of a password file, and report those that let nobody log in. */

/* Checks the file. Returns NULL, or a malloc'ed error message if nobody could log in with it. */
char *password_file_check(const char *path);
/* Starts a thread that checks that file again whenever it has changed. The thread runs until the process exits. */
bool password_file_watch(void);
/* Makes that thread look now, and not within a second. */
void password_file_check_soon(void);

/* Returns the hash on the user's first line in `text`, which is cut up. Returns NULL if there is no such line or hash. */
const char *password_file_find_hash(char *text, const char *user);
/* Returns the malloc'ed hash of any user. An unknown user's password is compared with it, so that the refusal takes as long. */
char *password_file_copy_decoy(void);

#endif
