/* SPDX-License-Identifier: MIT */
#ifdef _WIN32
#include_next <tchar.h>

#elif !defined(CLUSPORT_TCHAR_H)
#define CLUSPORT_TCHAR_H

/* These names of string functions let a program be compiled for chars or WCHARs. Here they are
 * always wide, as in a program that was compiled with UNICODE.
 *
 * `pkg-config --libs clusapi` makes wmain, and so _tmain, work. It names a small archive beside the
 * library, whose main() converts the arguments. The linker takes it only for a program that has no
 * main(). */

#include <stdlib.h>
#include <wctype.h>

#include "windows.h"

typedef WCHAR _TCHAR;

#define _tmain wmain
#define _TEXT(quoted) L##quoted
#define __T(quoted) L##quoted

#define _tprintf wprintf
#define _ftprintf fwprintf
#define _vtprintf vwprintf
#define _vftprintf vfwprintf
#define _stprintf_s swprintf_s
#define _sntprintf _snwprintf
#define _vsntprintf _vsnwprintf
#define _fputts fputws
#define _putts(text) clusport_wprintf(L"%s\n", text)
#define _fgetts fgetws

#define _tcslen wcslen
#define _tcscpy wcscpy
#define _tcsncpy wcsncpy
#define _tcscat wcscat
#define _tcscpy_s wcscpy_s
#define _tcsncpy_s wcsncpy_s
#define _tcscat_s wcscat_s
#define _tcscmp wcscmp
#define _tcsncmp wcsncmp
#define _tcsicmp _wcsicmp
#define _tcsnicmp _wcsnicmp
#define _tcsdup _wcsdup
#define _tcschr wcschr
#define _tcsrchr wcsrchr
#define _tcsstr wcsstr
#define _tcstok wcstok
#define _tcstol wcstol
#define _tcstoul wcstoul
#define _ttoi _wtoi
#define _tstoi _wtoi
#define _totupper towupper
#define _totlower towlower
#define _istdigit iswdigit
#define _istspace iswspace

#endif
