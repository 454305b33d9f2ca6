/* SPDX-License-Identifier: MIT */
#ifndef LIB_WIDE_H
#define LIB_WIDE_H

#include <stddef.h>

#include "base/buffer.h"
#include "clusapi_windows.h"

/* Conversion between UTF-8 and WCHARs. These are UTF-32 or, in the build for 16 bits, UTF-16. Only
 * this file depends on the width. The library never uses the C library's wide functions, because
 * they know only one width. */

/* Returns the number of WCHARs without the NUL, or 0 for NULL. */
size_t wide_length(const WCHAR *s);

/* Reads one code point and advances *s, but not beyond the NUL. Returns 0, or -EILSEQ at an
 * unpaired surrogate or an invalid code point. */
int wide_next(const WCHAR **s, uint32_t *ret_codepoint);

/* Limit for a caller's text, in WCHARs. The protocol cannot transfer more. */
#define WIDE_MAX 65535u

/* Converts a text, and returns it in malloc'ed memory, or NULL for NULL. Returns 0, -EILSEQ,
 * -ENOMEM, or -EINVAL if the text is too long; it then reads no further. */
int wide_to_utf8(const WCHAR *s, char **ret);
/* Appends the WCHARs of utf8, with a NUL on request. Returns 0, -EILSEQ or -ENOMEM. */
int wide_append(struct buffer *b, const char *utf8, bool with_nul);
/* Convert texts that may be malformed, and may contain NULs. With `repair`, each wrong unit becomes
 * U+FFFD; without it, the result is -EILSEQ. Both functions can also return -ENOMEM. */
int wide_append_bytes(struct buffer *b, const char *utf8, size_t bytes, bool repair);
int utf8_append_wide(struct buffer *b, const WCHAR *s, size_t count, bool repair);

/* Copies a text into the caller's buffer, as the API does. On input, *cch is the buffer's capacity
 * in WCHARs with the NUL. On output, it is the text's length without the NUL. Without a buffer, the
 * function returns only the length, and without both it does nothing. A NULL text counts as "".
 *
 * Returns ERROR_SUCCESS, ERROR_MORE_DATA (the buffer is too small, and contains the beginning of
 * the text with a NUL), ERROR_INVALID_PARAMETER (buffer without cch) or
 * ERROR_NO_UNICODE_TRANSLATION. */
DWORD wide_copy_to_caller(const char *utf8, WCHAR *buffer, DWORD *cch);

/* Sets the size of the second of two buffers. Some programs pass one variable as the capacity of
 * both. It then gets the greater size, so that a second call with that capacity succeeds. `second`
 * may be NULL. */
static inline void set_second_size(const DWORD *first, DWORD *second, DWORD size)
{
    if (second)
        *second = first == second ? MAX(*first, size) : size;
}

#endif
