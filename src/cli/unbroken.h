/* SPDX-License-Identifier: MIT */
#ifndef CLI_UNBROKEN_H
#define CLI_UNBROKEN_H

#include <stddef.h>

/* Returns the length of what must stay on one line at text[at]: a word, or a command that people
 * copy. That is a call of a known program in quotes, after a colon, or as the whole text. */
size_t unbroken_length(const char *text, size_t at);

#endif
