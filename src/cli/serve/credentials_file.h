/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_CREDENTIALS_FILE_H
#define CLI_SERVE_CREDENTIALS_FILE_H

/* Returns the malloc'ed content of a text file, or NULL with errno set. It accepts only regular
 * files, so it never blocks on a FIFO. */
char *read_credentials_file(const char *path);

#endif
