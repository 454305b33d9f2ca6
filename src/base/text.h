/* SPDX-License-Identifier: MIT */
#ifndef BASE_TEXT_H
#define BASE_TEXT_H

#include <stddef.h>
#include <stdint.h>

#include "base/buffer.h"

/* Internal text is valid UTF-8; the wire protocol and property lists use UTF-16LE. Names are
 * compared ignoring case, one code point at a time, as on Windows. */

bool text_is_utf8(const char *s, size_t bytes);
void text_make_utf8(char *s);                   /* each malformed byte becomes '?' */
int text_compare(const char *a, const char *b); /* <0, 0, >0; ignores case; NULL sorts first */
static inline bool text_equal(const char *a, const char *b)
{
    return text_compare(a, b) == 0;
}
/* Returns whether path equals prefix or is below it. '\' separates names; "" is the root and
 * contains all. */
bool text_path_within(const char *path, const char *prefix);
uint64_t
text_hash(const char *s); /* hashes only the beginning of s; consistent with text_equal() */
uint32_t text_fold_codepoint(uint32_t c);
char *text_format(const char *format, ...) _printf_(1, 2); /* returns malloc'ed text, or NULL */

/* Writes nanoseconds since 1970 as "2026-01-31 12:30:05 UTC" or "2026-01-31 13:30:05 +0100". */
void text_time(int64_t ns, char ret[32]);

/* Decodes one code point. Returns the number of bytes used, or 0 at a malformed sequence. */
size_t utf8_decode(const char *s, size_t bytes, uint32_t *ret_codepoint);
size_t utf8_encode(uint32_t codepoint, char out[4]); /* returns 0 for an invalid code point */

/* Appends s as UTF-16LE. Returns 0, -EILSEQ or -ENOMEM. */
int utf16_append(struct buffer *b, const char *s, bool with_nul);
int utf16_append_bytes(struct buffer *b, const char *s, size_t bytes, bool with_nul);
/* Converts `units` code units, or up to the first NUL, to malloc'ed UTF-8. Returns 0, -EILSEQ or
 * -ENOMEM. */
int utf16_to_utf8(const uint8_t *utf16le, size_t units, char **ret);
/* Returns the number of code units of s in UTF-16, without a NUL. */
size_t utf16_length(const char *s);

#endif
