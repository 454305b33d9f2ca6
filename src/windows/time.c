/* SPDX-License-Identifier: MIT */
#include <time.h>

#include "base/clock.h"
#include "windows.h"
#include "windows/last_error.h"

ULONGLONG WINAPI GetTickCount64(void)
{
    return (ULONGLONG)clock_now_ms(CLOCK_BOOTTIME);
}

DWORD WINAPI GetTickCount(void)
{
    return (DWORD)GetTickCount64();
}

/* ---- a FILETIME counts steps of 100 ns since 1601 ---- */

#define STEPS_PER_SECOND 10000000ll
#define SECONDS_TO_1970 11644473600ll

static LONGLONG steps_of_filetime(const FILETIME *t)
{
    return (LONGLONG)((uint64_t)t->dwHighDateTime << 32 | t->dwLowDateTime);
}

static FILETIME filetime_of_steps(LONGLONG steps)
{
    return (FILETIME){.dwLowDateTime = (DWORD)steps, .dwHighDateTime = (DWORD)(steps >> 32)};
}

void WINAPI GetSystemTimeAsFileTime(LPFILETIME lpSystemTimeAsFileTime)
{
    *lpSystemTimeAsFileTime =
        filetime_of_steps(SECONDS_TO_1970 * STEPS_PER_SECOND + clock_now_ns(CLOCK_REALTIME) / 100);
}

BOOL WINAPI FileTimeToSystemTime(const FILETIME *lpFileTime, LPSYSTEMTIME lpSystemTime)
{
    const LONGLONG steps = lpFileTime ? steps_of_filetime(lpFileTime) : -1;
    const time_t seconds = steps / STEPS_PER_SECOND - SECONDS_TO_1970;
    struct tm t;

    if (steps < 0 || !lpSystemTime || !gmtime_r(&seconds, &t)) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    *lpSystemTime = (SYSTEMTIME){
        .wYear = (WORD)(t.tm_year + 1900),
        .wMonth = (WORD)(t.tm_mon + 1),
        .wDayOfWeek = (WORD)t.tm_wday,
        .wDay = (WORD)t.tm_mday,
        .wHour = (WORD)t.tm_hour,
        .wMinute = (WORD)t.tm_min,
        .wSecond = (WORD)t.tm_sec,
        .wMilliseconds = (WORD)(steps % STEPS_PER_SECOND / 10000),
    };
    return TRUE;
}

BOOL WINAPI FileTimeToLocalFileTime(const FILETIME *lpFileTime, LPFILETIME lpLocalFileTime)
{
    const LONGLONG steps = lpFileTime ? steps_of_filetime(lpFileTime) : -1;
    const time_t seconds = steps / STEPS_PER_SECOND - SECONDS_TO_1970;
    struct tm t;

    if (steps < 0 || !lpLocalFileTime || !localtime_r(&seconds, &t)) {
        SetLastError(ERROR_INVALID_PARAMETER);
        return FALSE;
    }
    *lpLocalFileTime = filetime_of_steps(steps + t.tm_gmtoff * STEPS_PER_SECOND);
    return TRUE;
}

void WINAPI GetLocalTime(LPSYSTEMTIME lpSystemTime)
{
    FILETIME t;

    GetSystemTimeAsFileTime(&t);
    FileTimeToLocalFileTime(&t, &t);
    FileTimeToSystemTime(&t, lpSystemTime);
}
