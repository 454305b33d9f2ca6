/* SPDX-License-Identifier: MIT */
#ifndef CLI_WORKROOM_H
#define CLI_WORKROOM_H

/* A workroom is a private folder and the programs that work in it. All of that goes when this program ends, in whatever way. There is
 * at most one. */

/* Returns the folder, whose path leaves room for that of a socket, or NULL with errno. */
const char *workroom_open(void);
/* Starts one of at most two programs, with this standard input and output, and with the folder as TMPDIR. Returns 0, or -1 with errno. */
int workroom_start(char *const argv[], int input, int output);

#endif
