/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_UNBROKEN_H
#define CLI_TEXT_UNBROKEN_H

#include <stddef.h>

/* Returns the length of the piece at text[at] that must not be wrapped: a word, or a command that
 * users may copy. A command begins with a known program, and is in quotes, follows a colon, or is
 * the whole string. */
size_t unbroken_length(const char *text, size_t at);

#endif
