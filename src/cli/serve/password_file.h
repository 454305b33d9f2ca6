/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_PASSWORD_FILE_H
#define CLI_SERVE_PASSWORD_FILE_H

/* These functions read the USER:HASH lines of a password file, and report the lines that cannot be
 * used to log in. */

/* Checks the file. Returns NULL, or a malloc'ed error message if nobody could log in with it. */
char *password_file_check(const char *path);
/* Starts a thread that checks that file again whenever it has changed. The thread runs until the
 * process exits. */
bool password_file_watch(void);
/* Wakes that thread to check the file now, instead of at its next check within a second. */
void password_file_check_soon(void);

/* Returns the hash from the user's first line in `text`, which is modified in place. Returns NULL
 * if there is no such line, or it has no hash. */
const char *password_file_find_hash(char *text, const char *user);
/* Returns a malloc'ed copy of an arbitrary user's hash. The password of an unknown user is checked
 * against it, so that the refusal takes as long as for a known user. */
char *password_file_copy_decoy(void);

#endif
