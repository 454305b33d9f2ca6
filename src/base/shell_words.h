/* SPDX-License-Identifier: MIT */
#ifndef BASE_SHELL_WORDS_H
#define BASE_SHELL_WORDS_H

#include "base/buffer.h"

/* Reads and writes words in one line, as a shell does: whitespace separates them, unless it is
 * quoted or escaped. No other character has a meaning. */

/* Appends each word with its NUL. Returns 0, -ENOMEM, or -EINVAL if a quote is open. */
int shell_words_split(const char *line, struct buffer *ret);
/* Appends one word, quoted if necessary, and a space before it unless it is the first. Returns 0 or
 * -ENOMEM. */
int shell_words_append(struct buffer *line, const char *word);

#endif
