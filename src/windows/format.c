/* SPDX-License-Identifier: MIT */
#define CLUSAPI_NATIVE_PRINTF
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "strsafe.h"
#include "windows/wide.h"

/* Text output with the formats of Windows' wide functions. snprintf formats the numbers. The C
 * library's wide functions know only one width of WCHAR, so this file does the rest. */

#define MAX_WIDTH 65535 /* limit for the width and precision of a number */

enum size { SIZE_NONE, SIZE_CHAR, SIZE_SHORT, SIZE_32, SIZE_64, SIZE_POINTER, SIZE_LONG_DOUBLE };

struct format_conversion {
    char flags[6]; /* each flag at most once */
    int width;
    int precision; /* -1: none */
    enum size size;
    WCHAR type;
};

/* va_list is an array on some machines, so a pointer to one needs a struct. */
struct format_arguments {
    va_list list;
};

static int format_read_number(const WCHAR **f, struct format_arguments *a)
{
    int n = 0;

    if (**f == '*') {
        (*f)++;
        return va_arg(a->list, int);
    }
    for (; **f >= '0' && **f <= '9'; (*f)++)
        n = MIN(n * 10 + (int)(**f - '0'), MAX_WIDTH + 1);
    return n;
}

static bool format_skip(const WCHAR **f, const char *what)
{
    size_t n = 0;

    while (what[n] && (*f)[n] == (WCHAR)what[n])
        n++;
    if (what[n])
        return false;
    *f += n;
    return true;
}

static enum size format_read_size(const WCHAR **f)
{
    static const struct {
        const char *prefix;
        enum size size;
    } sizes[] = {
        {"I64", SIZE_64}, {"I32", SIZE_32},    {"I", SIZE_POINTER}, {"ll", SIZE_64},
        {"l", SIZE_32},   {"w", SIZE_32},      {"hh", SIZE_CHAR},   {"h", SIZE_SHORT},
        {"j", SIZE_64},   {"z", SIZE_POINTER}, {"t", SIZE_POINTER}, {"L", SIZE_LONG_DOUBLE},
    };

    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
        if (format_skip(f, sizes[i].prefix))
            return sizes[i].size;
    return SIZE_NONE;
}

/* Reads a conversion. *f points behind its '%'. */
static struct format_conversion format_read_conversion(const WCHAR **f, struct format_arguments *a)
{
    struct format_conversion c = {.precision = -1};
    size_t n = 0;

    for (; **f && **f < 128 && strchr("-+ #0", (char)**f); (*f)++)
        if (!strchr(c.flags, (char)**f))
            c.flags[n++] = (char)**f;
    c.width = format_read_number(f, a);
    if (c.width < 0) {
        c.width = c.width < -MAX_WIDTH ? MAX_WIDTH + 1 : -c.width;
        if (!strchr(c.flags, '-'))
            c.flags[n] = '-';
    }
    if (format_skip(f, ".")) {
        c.precision = format_read_number(f, a);
        c.precision = MAX(c.precision, -1);
    }
    c.size = format_read_size(f);
    c.type = **f;
    if (c.type)
        (*f)++;
    return c;
}

static void format_pad(struct buffer *out, size_t count)
{
    const WCHAR space = ' ';

    while (count-- > 0)
        buffer_append(out, &space, sizeof(space));
}

static void format_put_text(struct buffer *out, const struct format_conversion *c,
                            const WCHAR *text, size_t length)
{
    size_t padding = (size_t)c->width > length ? (size_t)c->width - length : 0;
    bool left = strchr(c->flags, '-') != NULL;

    format_pad(out, left ? 0 : padding);
    buffer_append(out, text, length * sizeof(WCHAR));
    format_pad(out, left ? padding : 0);
}

static void format_put_string(struct buffer *out, const struct format_conversion *c,
                              const void *text, bool wide)
{
    size_t most = c->precision < 0 ? SIZE_MAX : (size_t)c->precision, length = 0;
    _cleanup_(buffer_fini) struct buffer converted = {0};
    const WCHAR *w = text;

    if (!text) {
        w = L"(null)";
    } else if (!wide) {
        if (wide_append_bytes(&converted, text, strnlen(text, most), true) < 0 ||
            buffer_append_zero(&converted, sizeof(WCHAR)) < 0) {
            out->failed = true;
            return;
        }
        w = (const WCHAR *)(const void *)converted.data;
    }
    while (length < most && w[length]) /* with a precision, the text needs no NUL */
        length++;
    format_put_text(out, c, w, length);
}

static long long next_signed_argument(enum size size, struct format_arguments *a)
{
    if (size == SIZE_64 || size == SIZE_POINTER)
        return va_arg(a->list, long long);
    int n = va_arg(a->list, int);
    return size == SIZE_CHAR ? (signed char)n : size == SIZE_SHORT ? (short)n : n;
}

static unsigned long long next_unsigned_argument(enum size size, struct format_arguments *a)
{
    if (size == SIZE_64 || size == SIZE_POINTER)
        return va_arg(a->list, unsigned long long);
    unsigned n = va_arg(a->list, unsigned);
    return size == SIZE_CHAR ? (unsigned char)n : size == SIZE_SHORT ? (unsigned short)n : n;
}

static void format_put_number(struct buffer *out, const struct format_conversion *c,
                              struct format_arguments *a)
{
    char format[16], type = (char)c->type, *text = NULL;
    bool is_signed = type == 'd' || type == 'i', is_real = !is_signed && !strchr("ouxX", type);
    int n;

    /* snprintf ignores a precision of -1. */
    snprintf(format, sizeof format, "%%%s*.*%s%c", c->flags,
             !is_real                      ? "ll"
             : c->size == SIZE_LONG_DOUBLE ? "L"
                                           : "",
             type);
#pragma GCC diagnostic push
#pragma GCC diagnostic ignored "-Wformat-nonliteral"
    if (is_signed)
        n = asprintf(&text, format, c->width, c->precision, next_signed_argument(c->size, a));
    else if (!is_real)
        n = asprintf(&text, format, c->width, c->precision, next_unsigned_argument(c->size, a));
    else if (c->size == SIZE_LONG_DOUBLE)
        n = asprintf(&text, format, c->width, c->precision, va_arg(a->list, long double));
    else
        n = asprintf(&text, format, c->width, c->precision, va_arg(a->list, double));
#pragma GCC diagnostic pop
    if (n < 0 || wide_append_bytes(out, text, (size_t)n, true) < 0)
        out->failed = true;
    if (n >= 0)
        free(text);
}

static int format_put_conversion(struct buffer *out, const struct format_conversion *c,
                                 struct format_arguments *a)
{
    bool wide = c->size == SIZE_32 || (c->size == SIZE_NONE && (c->type == 's' || c->type == 'c'));
    struct format_conversion pointer = {.width = 2 * sizeof(void *),
                                        .flags = "0",
                                        .precision = -1,
                                        .size = SIZE_POINTER,
                                        .type = 'X'};

    if (c->width > MAX_WIDTH)
        return -EOVERFLOW;
    if (c->type == 's' || c->type == 'S') {
        format_put_string(out, c, va_arg(a->list, const void *), wide);
    } else if (c->type == 'c' || c->type == 'C') {
        int n = va_arg(a->list, int);
        format_put_text(out, c, &(WCHAR){(WCHAR)(wide ? n : (unsigned char)n)}, 1);
    } else if (c->type == 'p') {
        format_put_number(out, &pointer, a);
    } else if (c->type && c->type < 128 && strchr("diouxXeEfFgGaA", (char)c->type)) {
        if (c->precision > MAX_WIDTH)
            return -EOVERFLOW;
        format_put_number(out, c, a);
    } else {
        return -EINVAL; /* includes %n, which would write to memory */
    }
    return 0;
}

/* Appends the formatted text as WCHARs. Returns 0, -EINVAL (wrong format), -EOVERFLOW (a width or
 * precision is too large) or -ENOMEM. */
static int format_text(struct buffer *out, const WCHAR *f, va_list arguments)
{
    struct format_arguments a;
    int r = f ? 0 : -EINVAL;

    va_copy(a.list, arguments);
    while (r == 0 && *f) {
        const WCHAR *from = f;

        while (*f && *f != '%')
            f++;
        buffer_append(out, from, (size_t)(f - from) * sizeof(WCHAR));
        if (format_skip(&f, "%%")) {
            buffer_append(out, &f[-1], sizeof(WCHAR));
        } else if (format_skip(&f, "%")) {
            struct format_conversion c = format_read_conversion(&f, &a);
            r = format_put_conversion(out, &c, &a);
        }
    }
    va_end(a.list);
    return r == 0 && buffer_failed(out) ? -ENOMEM : r;
}

/* ---- output to a file ---- */

/* Writes bytes to a file. The first C library function that writes to a file decides whether it
 * takes chars or wchar_t, and the functions of the other kind then print nothing. So this uses
 * fwrite only if the file already takes chars, and otherwise writes to the descriptor. */
static int write_bytes_to_file(FILE *file, const char *text, size_t size)
{
    if (fwide(file, 0) < 0 || fileno(file) < 0)
        return fwrite(text, 1, size, file) == size ? 0 : -1;
    if (fflush(file) != 0)
        return -1;
    while (size > 0) {
        ssize_t n = write(fileno(file), text, size);

        if (n < 0 && errno != EINTR)
            return -1;
        if (n > 0) {
            text += n;
            size -= (size_t)n;
        }
    }
    return 0;
}

int clusport_vfwprintf(FILE *file, const WCHAR *format, va_list arguments)
{
    _cleanup_(buffer_fini) struct buffer wide = {0};
    _cleanup_(buffer_fini) struct buffer utf8 = {0};
    size_t length;
    int r = format_text(&wide, format, arguments);

    length = wide.size / sizeof(WCHAR);
    if (r == 0)
        r = utf8_append_wide(&utf8, (const WCHAR *)(const void *)wide.data, length, true);
    if (r < 0) {
        errno = -r;
        return -1;
    }
    flockfile(file);
    r = write_bytes_to_file(file, (const char *)utf8.data, utf8.size);
    funlockfile(file);
    return r < 0 ? -1 : (int)length;
}

int clusport_fwprintf(FILE *file, const WCHAR *format, ...)
{
    va_list arguments;
    int r;

    va_start(arguments, format);
    r = clusport_vfwprintf(file, format, arguments);
    va_end(arguments);
    return r;
}

int clusport_wprintf(const WCHAR *format, ...)
{
    va_list arguments;
    int r;

    va_start(arguments, format);
    r = clusport_vfwprintf(stdout, format, arguments);
    va_end(arguments);
    return r;
}

/* ---- output to a buffer ---- */

static HRESULT format_into_buffer(WCHAR *buffer, size_t count, const WCHAR *format,
                                  va_list arguments, size_t *ret_length)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    size_t length;

    if (!buffer || count == 0 || count > STRSAFE_MAX_CCH)
        return STRSAFE_E_INVALID_PARAMETER;
    buffer[0] = 0;
    if (format_text(&text, format, arguments) < 0)
        return STRSAFE_E_INVALID_PARAMETER;
    length = text.size / sizeof(WCHAR);
    *ret_length = MIN(length, count - 1);
    if (*ret_length > 0)
        memcpy(buffer, text.data, *ret_length * sizeof(WCHAR));
    buffer[*ret_length] = 0;
    return length < count ? S_OK : STRSAFE_E_INSUFFICIENT_BUFFER;
}

int clusport_vswprintf(WCHAR *buffer, size_t count, const WCHAR *format, va_list arguments)
{
    size_t length;
    return format_into_buffer(buffer, count, format, arguments, &length) == S_OK ? (int)length : -1;
}

int clusport_swprintf(WCHAR *buffer, size_t count, const WCHAR *format, ...)
{
    va_list arguments;
    int r;

    va_start(arguments, format);
    r = clusport_vswprintf(buffer, count, format, arguments);
    va_end(arguments);
    return r;
}

HRESULT WINAPI StringCchVPrintfW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszFormat, va_list argList)
{
    size_t length;
    return format_into_buffer(pszDest, cchDest, pszFormat, argList, &length);
}

HRESULT WINAPI StringCchPrintfW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszFormat, ...)
{
    va_list arguments;
    HRESULT r;

    va_start(arguments, pszFormat);
    r = StringCchVPrintfW(pszDest, cchDest, pszFormat, arguments);
    va_end(arguments);
    return r;
}

HRESULT WINAPI StringCchLengthW(LPCWSTR psz, size_t cchMax, size_t *pcchLength)
{
    size_t length = 0;

    if (!psz || cchMax > STRSAFE_MAX_CCH)
        return STRSAFE_E_INVALID_PARAMETER;
    while (length < cchMax && psz[length])
        length++;
    if (length == cchMax)
        return STRSAFE_E_INVALID_PARAMETER;
    if (pcchLength)
        *pcchLength = length;
    return S_OK;
}

HRESULT WINAPI StringCchCopyNW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc, size_t cchToCopy)
{
    size_t length = 0;

    if (!pszDest || !pszSrc || cchDest == 0 || cchDest > STRSAFE_MAX_CCH)
        return STRSAFE_E_INVALID_PARAMETER;
    for (; length < cchToCopy && pszSrc[length] && length < cchDest - 1; length++)
        pszDest[length] = pszSrc[length];
    pszDest[length] = 0;
    return length < cchToCopy && pszSrc[length] ? STRSAFE_E_INSUFFICIENT_BUFFER : S_OK;
}

HRESULT WINAPI StringCchCopyW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc)
{
    return StringCchCopyNW(pszDest, cchDest, pszSrc, SIZE_MAX);
}

HRESULT WINAPI StringCchCatW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc)
{
    size_t length;
    HRESULT r = StringCchLengthW(pszDest, cchDest, &length);

    return r == S_OK ? StringCchCopyW(pszDest + length, cchDest - length, pszSrc) : r;
}
