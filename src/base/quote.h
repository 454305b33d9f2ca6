/* SPDX-License-Identifier: MIT */
#ifndef BASE_QUOTE_H
#define BASE_QUOTE_H

#include <stddef.h>

struct buffer;

/* Other users choose names and values, a terminal obeys control characters, and people paste the
 * commands that we suggest. So all text for a terminal or a log passes quote_for_terminal(), and
 * each variable word of a command passes quote_for_shell(). Both work as snprintf() does: they
 * write at most `size` bytes with the NUL, and return the length of the whole result. */

/* Writes control characters as JSON does, except those in `keep`, and bytes that are not UTF-8 as
 * \xNN. */
size_t quote_for_terminal(char *out, size_t size, const char *text, const char *keep);
/* Appends `size` bytes in the same way, without a NUL. */
void quote_append_for_terminal(struct buffer *b, const char *text, size_t size, const char *keep);

enum quote_style {
    QUOTE_ALWAYS, /* 'my disk' */
    /* my\ disk, for a command that itself stands in single quotes. A plain word stays as it is */
    QUOTE_ESCAPED,
};

/* Writes one word that any POSIX shell reads as this text. Its only control character is the line
 * feed. */
size_t quote_for_shell(char *out, size_t size, const char *text, enum quote_style style);
/* Appends such a word in the style QUOTE_ALWAYS, without a NUL. */
void quote_append_for_shell(struct buffer *b, const char *text);

/* These return such a word for a message, valid until the end of the block. A word that does not
 * fit becomes "NAME", because a part of it would name something else. */
#define shell_word(text) QUOTE_WORD(text, QUOTE_ALWAYS, NULL)
#define shell_escaped(text) QUOTE_WORD(text, QUOTE_ESCAPED, NULL)
/* These return the name of an object with the options of a `clusport` command, in an order in which
 * the name is no option. */
#define shell_name(name, options) QUOTE_WORD(name, QUOTE_ALWAYS, options)
#define shell_escaped_name(name) QUOTE_WORD(name, QUOTE_ESCAPED, "")

#define QUOTE_WORD_SIZE 2048
#define QUOTE_WORD(...) quote_word_into((char[QUOTE_WORD_SIZE]){0}, __VA_ARGS__)
const char *quote_word_into(char out[QUOTE_WORD_SIZE], const char *text, enum quote_style style,
                            const char *options);

#endif
