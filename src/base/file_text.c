/* SPDX-License-Identifier: MIT */
#include "base/file_text.h"

#include <errno.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"

#define UTF8_MARK "\xef\xbb\xbf"
#define UTF16LE_MARK "\xff\xfe"
#define UTF16BE_MARK "\xfe\xff"

static bool take_byte_order_mark(const char **data, size_t *size, const char *mark)
{
    const size_t length = strlen(mark);
    if (*size < length || memcmp(*data, mark, length) != 0)
        return false;
    *data += length;
    *size -= length;
    return true;
}

static int decode_utf16le(const char *data, size_t size, char **ret)
{
    _cleanup_free_ char *text = NULL;
    const int r = utf16_to_utf8((const uint8_t *)data, size / 2, &text);
    if (r < 0)
        return r;
    if (2 * utf16_length(text) != size) /* it has a NUL, or half of a character */
        return -EILSEQ;
    *ret = TAKE_PTR(text);
    return 0;
}

int file_text_decode(const void *data, size_t size, char **ret)
{
    const char *rest = size > 0 ? data : "";
    if (take_byte_order_mark(&rest, &size, UTF16LE_MARK))
        return decode_utf16le(rest, size, ret);
    if (take_byte_order_mark(&rest, &size, UTF16BE_MARK)) {
        _cleanup_free_ char *swapped = calloc(1, size + 1);
        if (!swapped)
            return -ENOMEM;
        swab(rest, swapped, (ssize_t)size);
        return decode_utf16le(swapped, size, ret);
    }
    take_byte_order_mark(&rest, &size, UTF8_MARK);
    if (memchr(rest, '\0', size))
        return -EILSEQ;
    *ret = strndup(rest, size);
    return *ret ? 0 : -ENOMEM;
}
