/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <limits.h>
#include <string.h>
#include <unistd.h>

#include "base/macro.h"
#include "base/text.h"
#include "windows.h"
#include "windows/last_error.h"
#include "windows/wide.h"

/* Reads the next character of a string that ends before `end`. An invalid unit counts as a
 * character of its own, so that all WCHAR arrays have a defined order. */
static uint32_t next_character(const WCHAR **s, const WCHAR *end)
{
    uint32_t c;

    /* The last unit cannot be the first half of a pair. */
    if (end - *s == 1 || **s == 0 || wide_next(s, &c) < 0)
        c = (uint32_t)*(*s)++;
    return c;
}

/* Returns -1, 0 or 1. The strings may contain NULs. */
static int compare_counted(const WCHAR *a, size_t a_length, const WCHAR *b, size_t b_length,
                           bool fold)
{
    if (a_length == 0 || b_length == 0)
        return (a_length > 0) - (b_length > 0);
    const WCHAR *a_end = a + a_length, *b_end = b + b_length;

    while (a < a_end && b < b_end) {
        uint32_t x = next_character(&a, a_end), y = next_character(&b, b_end);

        if (fold) {
            x = text_fold_codepoint(x);
            y = text_fold_codepoint(y);
        }
        if (x != y)
            return x < y ? -1 : 1;
    }
    return (a < a_end) - (b < b_end);
}

static int compare_wide(const WCHAR *a, const WCHAR *b, bool fold)
{
    if (!a || !b)
        return (a != NULL) - (b != NULL);
    return compare_counted(a, wide_length(a), b, wide_length(b), fold);
}

int WINAPI CompareStringW(LCID, DWORD dwCmpFlags, LPCWSTR lpString1, int cchCount1,
                          LPCWSTR lpString2, int cchCount2)
{
    const DWORD ignore_case = NORM_IGNORECASE | LINGUISTIC_IGNORECASE;

    if ((dwCmpFlags & ~(ignore_case | SORT_STRINGSORT)) || (!lpString1 && cchCount1 != 0) ||
        (!lpString2 && cchCount2 != 0)) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return 0;
    }
    const size_t length1 = cchCount1 < 0 ? wide_length(lpString1) : (size_t)cchCount1;
    const size_t length2 = cchCount2 < 0 ? wide_length(lpString2) : (size_t)cchCount2;
    return CSTR_EQUAL +
           compare_counted(lpString1, length1, lpString2, length2, dwCmpFlags & ignore_case);
}

int WINAPI lstrcmpW(LPCWSTR lpString1, LPCWSTR lpString2)
{
    return compare_wide(lpString1, lpString2, false);
}

int WINAPI lstrcmpiW(LPCWSTR lpString1, LPCWSTR lpString2)
{
    return compare_wide(lpString1, lpString2, true);
}

int WINAPI lstrlenW(LPCWSTR lpString)
{
    return (int)MIN(wide_length(lpString), (size_t)INT_MAX);
}

LPWSTR WINAPI lstrcpyW(LPWSTR lpString1, LPCWSTR lpString2)
{
    if (!lpString1 || !lpString2)
        return NULL;
    memmove(lpString1, lpString2, (wide_length(lpString2) + 1) * sizeof(WCHAR));
    return lpString1;
}

LPWSTR WINAPI lstrcpynW(LPWSTR lpString1, LPCWSTR lpString2, int iMaxLength)
{
    size_t n = 0;

    if (!lpString1 || !lpString2 || iMaxLength < 1)
        return NULL;
    while (n < (size_t)iMaxLength - 1 && lpString2[n])
        n++;
    memmove(lpString1, lpString2, n * sizeof(WCHAR));
    lpString1[n] = 0;
    return lpString1;
}

BOOL WINAPI GetComputerNameW(LPWSTR lpBuffer, LPDWORD nSize)
{
    API_CALL;
    char name[HOST_NAME_MAX + 1];
    DWORD error;

    if (!lpBuffer || !nSize) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    if (gethostname(name, sizeof name) < 0)
        name[0] = 0;
    name[sizeof name - 1] = 0;
    name[strcspn(name, ".")] = 0;
    error = wide_copy_to_caller(name, lpBuffer, nSize);
    if (error == ERROR_SUCCESS)
        return TRUE;
    if (error == ERROR_MORE_DATA) {
        *nSize += 1;
        error = ERROR_BUFFER_OVERFLOW;
    }
    SetLastError(error);
    return FALSE;
}

/* ---- conversion ---- */

static DWORD check_conversion(UINT code_page, DWORD flags, DWORD known_flags, const void *text,
                              int size, const void *out, int capacity)
{
    bool known = code_page == CP_UTF8 || code_page == CP_ACP || code_page == CP_OEMCP ||
                 code_page == CP_THREAD_ACP;

    return known && !(flags & ~known_flags) && text && size != 0 && size >= -1 && capacity >= 0 &&
                   (out || capacity == 0)
               ? ERROR_SUCCESS
               : ERROR_INVALID_PARAMETER;
}

/* Copies a converted text to the caller, and returns what the API function returns. r is the result
 * of the conversion into b. */
static int copy_converted_to_caller(const struct buffer *b, int r, size_t unit, void *out,
                                    int capacity)
{
    size_t count = b->size / unit;
    DWORD error = r == -EILSEQ ? ERROR_NO_UNICODE_TRANSLATION : ERROR_NOT_ENOUGH_MEMORY;

    if (r == 0 && count <= INT_MAX && capacity == 0)
        return (int)count;
    if (r == 0 && count <= (size_t)capacity) {
        memcpy(out, b->data, b->size);
        return (int)count;
    }
    SetLastError(r == 0 ? ERROR_INSUFFICIENT_BUFFER : error);
    return 0;
}

int WINAPI MultiByteToWideChar(UINT CodePage, DWORD dwFlags, LPCSTR lpMultiByteStr, int cbMultiByte,
                               LPWSTR lpWideCharStr, int cchWideChar)
{
    API_CALL;
    _cleanup_(buffer_fini) struct buffer b = {0};
    DWORD error = check_conversion(CodePage, dwFlags, MB_PRECOMPOSED | MB_ERR_INVALID_CHARS,
                                   lpMultiByteStr, cbMultiByte, lpWideCharStr, cchWideChar);
    int r;

    if (error != ERROR_SUCCESS) {
        SetLastError(error);
        return 0;
    }
    r = wide_append_bytes(&b, lpMultiByteStr,
                          cbMultiByte < 0 ? strlen(lpMultiByteStr) + 1 : (size_t)cbMultiByte,
                          !(dwFlags & MB_ERR_INVALID_CHARS));
    return copy_converted_to_caller(&b, r, sizeof(WCHAR), lpWideCharStr, cchWideChar);
}

int WINAPI WideCharToMultiByte(UINT CodePage, DWORD dwFlags, LPCWSTR lpWideCharStr, int cchWideChar,
                               LPSTR lpMultiByteStr, int cbMultiByte, LPCSTR lpDefaultChar,
                               LPBOOL lpUsedDefaultChar)
{
    API_CALL;
    _cleanup_(buffer_fini) struct buffer b = {0};
    DWORD error = check_conversion(CodePage, dwFlags, WC_NO_BEST_FIT_CHARS | WC_ERR_INVALID_CHARS,
                                   lpWideCharStr, cchWideChar, lpMultiByteStr, cbMultiByte);
    int r;

    if (error != ERROR_SUCCESS || lpDefaultChar || lpUsedDefaultChar) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return 0;
    }
    r = utf8_append_wide(&b, lpWideCharStr,
                         cchWideChar < 0 ? wide_length(lpWideCharStr) + 1 : (size_t)cchWideChar,
                         !(dwFlags & WC_ERR_INVALID_CHARS));
    return copy_converted_to_caller(&b, r, 1, lpMultiByteStr, cbMultiByte);
}
