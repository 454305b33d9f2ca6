/* SPDX-License-Identifier: MIT */
#ifdef _WIN32
#include_next <strsafe.h>

#elif !defined(CLUSPORT_STRSAFE_H)
#define CLUSPORT_STRSAFE_H

/* These functions copy and format strings into buffers of a known size. */

#include "windows.h"

#define STRSAFE_MAX_CCH 2147483647
#define STRSAFE_E_INSUFFICIENT_BUFFER ((HRESULT)0x8007007a)
#define STRSAFE_E_INVALID_PARAMETER ((HRESULT)0x80070057)

CLUSAPI_BEGIN

/* The first parameter is the buffer, and the second its capacity with the NUL: in WCHARs, or in
 * bytes for the Cb forms. The functions return S_OK. A string that does not fit is truncated and
 * ends in a NUL, and the result is STRSAFE_E_INSUFFICIENT_BUFFER. It is STRSAFE_E_INVALID_PARAMETER
 * for a NULL, a capacity of 0 or above STRSAFE_MAX_CCH, a buffer for Cat or Length without a NUL,
 * or a wrong format. Formats are those of wprintf in windows.h. */
CLUSAPI_FUNCTION HRESULT WINAPI StringCchCopyW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc);
/* Copies at most cchToCopy WCHARs of pszSrc. */
CLUSAPI_FUNCTION HRESULT WINAPI StringCchCopyNW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc,
                                                size_t cchToCopy);
CLUSAPI_FUNCTION HRESULT WINAPI StringCchCatW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszSrc);
CLUSAPI_FUNCTION HRESULT WINAPI StringCchPrintfW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszFormat,
                                                 ...);
CLUSAPI_FUNCTION HRESULT WINAPI StringCchVPrintfW(LPWSTR pszDest, size_t cchDest, LPCWSTR pszFormat,
                                                  va_list argList);
/* Measures a string.
 *   cchMax      the buffer's capacity
 *   pcchLength  out, may be NULL: the string's length without its NUL */
CLUSAPI_FUNCTION HRESULT WINAPI StringCchLengthW(LPCWSTR psz, size_t cchMax, size_t *pcchLength);

CLUSAPI_END

#define StringCbCopyW(dest, cb, src) StringCchCopyW(dest, (cb) / sizeof(WCHAR), src)
#define StringCbCatW(dest, cb, src) StringCchCatW(dest, (cb) / sizeof(WCHAR), src)
#define StringCbPrintfW(dest, cb, ...) StringCchPrintfW(dest, (cb) / sizeof(WCHAR), __VA_ARGS__)
#define StringCbVPrintfW(dest, cb, format, arguments)                                              \
    StringCchVPrintfW(dest, (cb) / sizeof(WCHAR), format, arguments)

#define StringCchCopy StringCchCopyW
#define StringCchCopyN StringCchCopyNW
#define StringCchCat StringCchCatW
#define StringCchPrintf StringCchPrintfW
#define StringCchVPrintf StringCchVPrintfW
#define StringCchLength StringCchLengthW
#define StringCbCopy StringCbCopyW
#define StringCbCat StringCbCatW
#define StringCbPrintf StringCbPrintfW
#define StringCbVPrintf StringCbVPrintfW

#endif
