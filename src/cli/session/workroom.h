/* SPDX-License-Identifier: MIT */
#ifndef CLI_SESSION_WORKROOM_H
#define CLI_SESSION_WORKROOM_H

/* A workroom is a private temporary directory and the child processes that work in it. However this
 * program exits, the children are killed and the directory is removed. There is at most one
 * workroom. */

/* Creates the directory and returns its path, which is short enough for a socket inside it. Returns
 * NULL with errno set on failure. */
const char *workroom_open(void);
/* Starts a program with the given standard input and output, and with TMPDIR set to the directory.
 * At most two programs may be started. Returns 0, or -1 with errno set. */
int workroom_start(char *const argv[], int input, int output);

#endif
