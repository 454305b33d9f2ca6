/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "windows/wide.h"

#define IS_HIGH_SURROGATE(u) ((u) >= 0xd800 && (u) <= 0xdbff)
#define IS_LOW_SURROGATE(u) ((u) >= 0xdc00 && (u) <= 0xdfff)
#define REPLACEMENT 0xfffd

size_t wide_length(const WCHAR *s)
{
    size_t n = 0;

    while (s && s[n])
        n++;
    return n;
}

/* Encodes a code point, and returns its number of WCHARs: 1, or 2 for a pair of surrogates. */
static size_t wide_encode(uint32_t c, WCHAR out[2])
{
#if __SIZEOF_WCHAR_T__ == 2
    if (c > 0xffff) {
        out[0] = (WCHAR)(0xd800 + ((c - 0x10000) >> 10));
        out[1] = (WCHAR)(0xdc00 + ((c - 0x10000) & 0x3ff));
        return 2;
    }
#endif
    out[0] = (WCHAR)c;
    return 1;
}

/* Decodes the code point at s, which has at least one WCHAR. Returns the number of WCHARs used, or
 * 0 if they are invalid. `left` may be larger than the text if that ends with a NUL. */
static size_t wide_decode(const WCHAR *s, [[maybe_unused]] size_t left, uint32_t *ret)
{
    uint32_t c = (uint32_t)s[0];

#if __SIZEOF_WCHAR_T__ == 2
    if (IS_HIGH_SURROGATE(c) && left > 1 && IS_LOW_SURROGATE((uint32_t)s[1])) {
        *ret = 0x10000 + ((c - 0xd800) << 10) + ((uint32_t)s[1] - 0xdc00);
        return 2;
    }
#endif
    if (IS_HIGH_SURROGATE(c) || IS_LOW_SURROGATE(c) || c > 0x10ffff)
        return 0;
    *ret = c;
    return 1;
}

int wide_next(const WCHAR **s, uint32_t *ret_codepoint)
{
    size_t used = wide_decode(*s, SIZE_MAX, ret_codepoint);

    if (used == 0)
        return -EILSEQ;
    if (*ret_codepoint != 0)
        *s += used;
    return 0;
}

int utf8_append_wide(struct buffer *b, const WCHAR *s, size_t count, bool repair)
{
    for (size_t i = 0; i < count;) {
        char bytes[4];
        uint32_t c;
        size_t used = wide_decode(s + i, count - i, &c);

        if (used == 0 && !repair)
            return -EILSEQ;
        buffer_append(b, bytes, utf8_encode(used == 0 ? REPLACEMENT : c, bytes));
        i += MAX(used, (size_t)1);
    }
    return buffer_failed(b) ? -ENOMEM : 0;
}

/* Converts `count` WCHARs. None of them may be NUL. */
static int utf8_from_wide(const WCHAR *s, size_t count, char **ret)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    int r = utf8_append_wide(&b, s, count, false);

    if (r < 0)
        return r;
    if (b.size > 0 && memchr(b.data, 0, b.size))
        return -EILSEQ;
    if (buffer_append_zero(&b, 1) < 0)
        return -ENOMEM;
    *ret = (char *)buffer_take(&b, NULL);
    return 0;
}

int wide_to_utf8(const WCHAR *s, char **ret)
{
    if (!s) {
        *ret = NULL;
        return 0;
    }
    size_t length = 0;
    while (length <= WIDE_MAX && s[length])
        length++;
    return length <= WIDE_MAX ? utf8_from_wide(s, length, ret) : -EINVAL;
}

int wide_append_bytes(struct buffer *b, const char *utf8, size_t bytes, bool repair)
{
    size_t i = 0;

    if (buffer_reserve(b, MIN(bytes, SIZE_MAX / sizeof(WCHAR)) * sizeof(WCHAR)) < 0)
        return -ENOMEM;
    /* Most texts are ASCII. */
    for (; i < bytes && (signed char)utf8[i] >= 0; i++)
        memcpy(b->data + b->size + i * sizeof(WCHAR), &(WCHAR){(WCHAR)utf8[i]}, sizeof(WCHAR));
    b->size += i * sizeof(WCHAR);
    while (i < bytes) {
        WCHAR units[2];
        uint32_t c;
        size_t used = utf8_decode(utf8 + i, bytes - i, &c);

        if (used == 0 && !repair)
            return -EILSEQ;
        buffer_append(b, units, wide_encode(used == 0 ? REPLACEMENT : c, units) * sizeof(WCHAR));
        i += MAX(used, (size_t)1);
    }
    return buffer_failed(b) ? -ENOMEM : 0;
}

int wide_append(struct buffer *b, const char *utf8, bool with_nul)
{
    int r = wide_append_bytes(b, utf8, strlen(utf8), false);

    return r == 0 && with_nul ? buffer_append_zero(b, sizeof(WCHAR)) : r;
}

DWORD wide_copy_to_caller(const char *utf8, WCHAR *buffer, DWORD *cch)
{
    size_t bytes, capacity, length = 0, written = 0;
    bool full = false;

    if (!cch)
        return buffer ? ERROR_INVALID_PARAMETER : ERROR_SUCCESS;
    if (!utf8)
        utf8 = "";
    capacity = buffer ? *cch : 0;
    /* Copy the ASCII characters at the beginning, which are nearly always the whole name. */
    for (signed char c; length + 1 < capacity && (c = (signed char)utf8[length]) > 0; length++)
        buffer[length] = (WCHAR)c;
    written = length;
    bytes = length + strlen(utf8 + length);
    for (size_t i = length; i < bytes;) {
        WCHAR units[2];
        uint32_t c;
        size_t used = utf8_decode(utf8 + i, bytes - i, &c), n;

        if (used == 0)
            return ERROR_NO_UNICODE_TRANSLATION;
        n = wide_encode(c, units);
        full = full || written + n >= capacity; /* the NUL needs a place too */
        if (!full) {
            memcpy(buffer + written, units, n * sizeof(WCHAR));
            written += n;
        }
        length += n;
        i += used;
    }
    if (capacity > 0)
        buffer[written] = 0;
    *cch = (DWORD)length;
    return buffer && length >= capacity ? ERROR_MORE_DATA : ERROR_SUCCESS;
}
