/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "clusport.h"
#include "windows/last_error.h"
#include "windows/wide.h"

__thread struct last_error last_error;
static __thread char reason[REASON_SIZE];

DWORD WINAPI GetLastError(void)
{
    return last_error.code;
}

void WINAPI SetLastError(DWORD dwErrCode)
{
    last_error.code = dwErrCode;
    last_error.times_set++;
    errno = (int)dwErrCode;
}

void reason_set(const char *text)
{
    if (*text || *reason)
        snprintf(reason, sizeof(reason), "%s", text);
}

void reason_printf(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
}

const char *WINAPI ClusportGetReason(void)
{
    return reason;
}

static DWORD set_error_and_return_zero(DWORD error)
{
    SetLastError(error);
    return 0;
}

/* Copies a text of `length` units of `unit` bytes, with its NUL, into the buffer, or into new
 * memory whose address it stores in the buffer. Returns the length. */
static DWORD copy_message_to_caller(DWORD flags, const void *text, size_t length, size_t unit,
                                    void *buffer, DWORD capacity)
{
    if (flags & FORMAT_MESSAGE_ALLOCATE_BUFFER) {
        void *out = LocalAlloc(LMEM_FIXED, MAX(length + 1, capacity) * unit);

        if (!out)
            return 0;
        memcpy(out, text, (length + 1) * unit);
        memcpy(buffer, &out, sizeof(out));
        return (DWORD)length;
    }
    if (length >= capacity)
        return set_error_and_return_zero(ERROR_INSUFFICIENT_BUFFER);
    memcpy(buffer, text, (length + 1) * unit);
    return (DWORD)length;
}

/* Returns the code's text, or NULL and sets the last error. */
static const char *find_message(DWORD flags, DWORD code, const void *buffer)
{
    const DWORD known = FORMAT_MESSAGE_FROM_SYSTEM | FORMAT_MESSAGE_ALLOCATE_BUFFER |
                        FORMAT_MESSAGE_IGNORE_INSERTS | FORMAT_MESSAGE_MAX_WIDTH_MASK;
    const char *message = error_sentence(code);

    if (!buffer || !(flags & FORMAT_MESSAGE_FROM_SYSTEM) || (flags & ~known)) {
        set_error_and_return_zero(ERROR_INVALID_PARAMETER);
        return NULL;
    }
    if (!message)
        set_error_and_return_zero(ERROR_MR_MID_NOT_FOUND);
    return message;
}

static const char *message_end(DWORD flags)
{
    return flags & FORMAT_MESSAGE_MAX_WIDTH_MASK ? " " : "\r\n";
}

DWORD WINAPI FormatMessageW(DWORD dwFlags, LPCVOID, DWORD dwMessageId, DWORD, LPWSTR lpBuffer,
                            DWORD nSize, va_list *)
{
    API_CALL;
    _cleanup_(buffer_fini) struct buffer text = {0};
    const char *message = find_message(dwFlags, dwMessageId, lpBuffer);

    if (!message)
        return 0;
    if (wide_append(&text, message, false) < 0 ||
        wide_append(&text, message_end(dwFlags), true) < 0)
        return set_error_and_return_zero(ERROR_NOT_ENOUGH_MEMORY);
    return copy_message_to_caller(dwFlags, text.data, text.size / sizeof(WCHAR) - 1, sizeof(WCHAR),
                                  lpBuffer, nSize);
}

DWORD WINAPI FormatMessageA(DWORD dwFlags, LPCVOID, DWORD dwMessageId, DWORD, LPSTR lpBuffer,
                            DWORD nSize, va_list *)
{
    API_CALL;
    const char *message = find_message(dwFlags, dwMessageId, lpBuffer);
    _cleanup_free_ char *text = NULL;

    if (!message)
        return 0;
    text = text_format("%s%s", message, message_end(dwFlags));
    return text ? copy_message_to_caller(dwFlags, text, strlen(text), 1, lpBuffer, nSize)
                : set_error_and_return_zero(ERROR_NOT_ENOUGH_MEMORY);
}
