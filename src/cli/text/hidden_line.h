/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_HIDDEN_LINE_H
#define CLI_TEXT_HIDDEN_LINE_H

/* Reads one line from standard input, and returns it malloc'ed and without the newline, or NULL. On
 * a terminal it prompts with `name` and turns off the echo, which is restored even after Ctrl-C. */
char *read_hidden_line(const char *name);

#endif
