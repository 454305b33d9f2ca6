/* SPDX-License-Identifier: MIT */
#ifndef CLUSPORT_CLUSAPI_WINDOWS_H
#define CLUSPORT_CLUSAPI_WINDOWS_H

/* This part of clusapi.h has the Windows types, constants and functions that it needs; windows.h
 * has the rest. Values and layouts are those of Windows: DWORD has 32 bits, DWORD_PTR is as wide as
 * a pointer, and WCHAR is the compiler's wchar_t. wprintf() and its relatives print such a string
 * with %ls. For them %s is a char *, and prints only the first letter, unless the program includes
 * windows.h.
 *
 * libclusapi exports all these functions. Any thread may call them, and they report a failure
 * through the thread's last error. Strings are in WCHARs; "cch" counts WCHARs, and "cb" bytes. Only
 * the wide forms exist: lstrcmpi means lstrcmpiW, as in a program that was compiled with
 * UNICODE. */

#ifdef __cplusplus
#define CLUSAPI_BEGIN extern "C" {
#define CLUSAPI_END }
#else
#define CLUSAPI_BEGIN
#define CLUSAPI_END
#endif

/* A program for Windows, compiled with mingw-w64 or Wine, gets all this from their windows.h. */
#ifdef _WIN32
#include <windows.h>
#define CLUSAPI_FUNCTION extern
#else
#define CLUSAPI_FUNCTION extern __attribute__((visibility("default")))

#if defined(__SQLTYPES_H) && !defined(ALREADY_HAVE_WINDOWS_TYPE)
#error "Include windows.h before the headers of ODBC, as on Windows: both have the same types."
#endif

#include <limits.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>
#include <wchar.h>

CLUSAPI_BEGIN

/* ---- types ---- */

#define WINAPI
#define CALLBACK
#define APIENTRY WINAPI
#define CONST const
#define VOID void

typedef int32_t BOOL;
typedef uint8_t BYTE, UCHAR, BOOLEAN;
typedef char CHAR;
typedef int16_t SHORT;
typedef uint16_t WORD, USHORT;
typedef int32_t INT, LONG, HRESULT;
typedef uint32_t UINT, DWORD, ULONG;
typedef int64_t LONGLONG;
typedef uint64_t ULONGLONG, DWORDLONG;
typedef uintptr_t DWORD_PTR, ULONG_PTR, UINT_PTR;
typedef intptr_t LONG_PTR, INT_PTR;
typedef size_t SIZE_T;
typedef wchar_t WCHAR, TCHAR;

typedef void *PVOID, *LPVOID, *HANDLE, *HLOCAL;
typedef const void *LPCVOID;
typedef BOOL *PBOOL, *LPBOOL;
typedef BYTE *PBYTE, *LPBYTE;
typedef WORD *PWORD, *LPWORD;
typedef DWORD *PDWORD, *LPDWORD;
typedef LONG *PLONG, *LPLONG;
typedef DWORD_PTR *PDWORD_PTR;
typedef HANDLE *PHANDLE, *LPHANDLE;
typedef CHAR *PSTR, *LPSTR;
typedef const CHAR *PCSTR, *LPCSTR;
typedef WCHAR *PWCHAR, *PWSTR, *LPWSTR, *PTSTR, *LPTSTR;
typedef const WCHAR *PCWSTR, *LPCWSTR, *PCTSTR, *LPCTSTR;

typedef struct HKEY__ *HKEY;
typedef HKEY *PHKEY;
typedef DWORD REGSAM, ACCESS_MASK, SECURITY_INFORMATION;

__extension__ typedef union _LARGE_INTEGER {
    struct {
        DWORD LowPart;
        LONG HighPart;
    };
    struct {
        DWORD LowPart;
        LONG HighPart;
    } u;
    LONGLONG QuadPart;
} LARGE_INTEGER, *PLARGE_INTEGER;

__extension__ typedef union _ULARGE_INTEGER {
    struct {
        DWORD LowPart;
        DWORD HighPart;
    };
    struct {
        DWORD LowPart;
        DWORD HighPart;
    } u;
    ULONGLONG QuadPart;
} ULARGE_INTEGER, *PULARGE_INTEGER;

/* A file time counts 100 ns intervals since 1601-01-01 UTC. */
typedef struct _FILETIME {
    DWORD dwLowDateTime;
    DWORD dwHighDateTime;
} FILETIME, *PFILETIME, *LPFILETIME;

typedef struct _SYSTEMTIME {
    WORD wYear;
    WORD wMonth;     /* 1 to 12 */
    WORD wDayOfWeek; /* 0 is Sunday */
    WORD wDay;
    WORD wHour;
    WORD wMinute;
    WORD wSecond;
    WORD wMilliseconds;
} SYSTEMTIME, *PSYSTEMTIME, *LPSYSTEMTIME;

typedef struct _GUID {
    uint32_t Data1;
    uint16_t Data2;
    uint16_t Data3;
    uint8_t Data4[8];
} GUID;

typedef struct _SECURITY_ATTRIBUTES {
    DWORD nLength;
    LPVOID lpSecurityDescriptor;
    BOOL bInheritHandle;
} SECURITY_ATTRIBUTES, *PSECURITY_ATTRIBUTES, *LPSECURITY_ATTRIBUTES;

/* A descriptor is bytes in the self-relative form of [MS-DTYP] 2.4.6. */
typedef PVOID PSECURITY_DESCRIPTOR, LPSECURITY_DESCRIPTOR;
typedef struct _SECURITY_DESCRIPTOR_RELATIVE {
    BYTE Revision;
    BYTE Sbz1;
    WORD Control;
    DWORD Owner;
    DWORD Group;
    DWORD Sacl;
    DWORD Dacl;
} SECURITY_DESCRIPTOR_RELATIVE, *PISECURITY_DESCRIPTOR_RELATIVE;

#ifndef FALSE /* GLib has them too */
#define FALSE 0
#define TRUE 1
#endif
#define INVALID_HANDLE_VALUE ((HANDLE)(LONG_PTR)-1)
#define MAX_PATH 260
#define MAXDWORD 0xffffffff
#define INFINITE 0xffffffff /* a timeout that never expires */

#define TEXT(quoted) L##quoted
#define _T(quoted) L##quoted

#define UNREFERENCED_PARAMETER(p) ((void)(p))
#define ZeroMemory(at, size) memset((at), 0, (size))
#define CopyMemory(to, from, size) memcpy((to), (from), (size))
#define LOWORD(l) ((WORD)((DWORD_PTR)(l) & 0xffff))
#define HIWORD(l) ((WORD)(((DWORD_PTR)(l) >> 16) & 0xffff))

/* A program that was compiled with a different width of wchar_t from the library's fails to link
 * here, and the error names its width. A translation unit that needs only constants and types, and
 * is not linked with the library, defines CLUSAPI_NO_WCHAR_CHECK. */
#if __SIZEOF_WCHAR_T__ == 4
#define CLUSAPI_WCHAR_SYMBOL clusapi_wchar_is_32_bits
#else
#define CLUSAPI_WCHAR_SYMBOL clusapi_wchar_is_16_bits
#endif
CLUSAPI_FUNCTION const char CLUSAPI_WCHAR_SYMBOL;
#ifndef CLUSAPI_NO_WCHAR_CHECK
static const char *const clusapi_wchar_check __attribute__((used)) = &CLUSAPI_WCHAR_SYMBOL;
#endif

/* ---- errors ([MS-ERREF] 2.2) ---- */

#define NO_ERROR 0
#define ERROR_SUCCESS 0
#define ERROR_INVALID_FUNCTION 1
#define ERROR_FILE_NOT_FOUND 2
#define ERROR_PATH_NOT_FOUND 3
#define ERROR_TOO_MANY_OPEN_FILES 4
#define ERROR_ACCESS_DENIED 5
#define ERROR_INVALID_HANDLE 6
#define ERROR_NOT_ENOUGH_MEMORY 8
#define ERROR_INVALID_DATA 13
#define ERROR_GEN_FAILURE 31
#define ERROR_SHARING_VIOLATION 32
#define ERROR_NOT_SUPPORTED 50
#define ERROR_SHARING_PAUSED 70
#define ERROR_INVALID_PARAMETER 87
#define ERROR_BUFFER_OVERFLOW 111
#define ERROR_DISK_FULL 112
#define ERROR_CALL_NOT_IMPLEMENTED 120
#define ERROR_INSUFFICIENT_BUFFER 122
#define ERROR_INVALID_NAME 123
#define ERROR_DIR_NOT_EMPTY 145
#define ERROR_BAD_ARGUMENTS 160
#define ERROR_BAD_PATHNAME 161
#define ERROR_ALREADY_EXISTS 183
#define ERROR_FILENAME_EXCED_RANGE 206
#define ERROR_MORE_DATA 234
#define ERROR_NO_MORE_ITEMS 259
#define ERROR_DIRECTORY 267
#define ERROR_MR_MID_NOT_FOUND 317
#define ERROR_ASSERTION_FAILURE 668
#define ERROR_IO_PENDING 997
#define ERROR_CAN_NOT_COMPLETE 1003
#define ERROR_KEY_DELETED 1018
#define ERROR_CIRCULAR_DEPENDENCY 1059
#define ERROR_SERVICE_NOT_ACTIVE 1062
#define ERROR_NO_UNICODE_TRANSLATION 1113
#define ERROR_IO_DEVICE 1117
#define ERROR_CANCELLED 1223
#define ERROR_TIMEOUT 1460
#define ERROR_NOT_ENOUGH_QUOTA 1816
#define RPC_S_SERVER_UNAVAILABLE 1722
#define RPC_S_CALL_FAILED 1726
#define RPC_S_PROTOCOL_ERROR 1728
#define RPC_S_PROCNUM_OUT_OF_RANGE 1745
#define RPC_X_BAD_STUB_DATA 1783
#define ERROR_DEPENDENT_RESOURCE_EXISTS 5001
#define ERROR_DEPENDENCY_NOT_FOUND 5002
#define ERROR_DEPENDENCY_ALREADY_EXISTS 5003
#define ERROR_RESOURCE_NOT_ONLINE 5004
#define ERROR_HOST_NODE_NOT_AVAILABLE 5005
#define ERROR_RESOURCE_NOT_AVAILABLE 5006
#define ERROR_RESOURCE_NOT_FOUND 5007
#define ERROR_SHUTDOWN_CLUSTER 5008
#define ERROR_CANT_EVICT_ACTIVE_NODE 5009
#define ERROR_OBJECT_ALREADY_EXISTS 5010
#define ERROR_OBJECT_IN_LIST 5011
#define ERROR_GROUP_NOT_AVAILABLE 5012
#define ERROR_GROUP_NOT_FOUND 5013
#define ERROR_GROUP_NOT_ONLINE 5014
#define ERROR_HOST_NODE_NOT_RESOURCE_OWNER 5015
#define ERROR_HOST_NODE_NOT_GROUP_OWNER 5016
#define ERROR_RESOURCE_ONLINE 5019
#define ERROR_QUORUM_RESOURCE 5020
#define ERROR_NOT_QUORUM_CAPABLE 5021
#define ERROR_INVALID_STATE 5023
#define ERROR_RESOURCE_PROPERTIES_STORED 5024
#define ERROR_CORE_RESOURCE 5026
#define ERROR_QUORUM_RESOURCE_ONLINE_FAILED 5027
#define ERROR_RESOURCE_FAILED 5038
#define ERROR_CLUSTER_NODE_NOT_FOUND 5042
#define ERROR_CLUSTER_NETWORK_NOT_FOUND 5045
#define ERROR_CLUSTER_NETINTERFACE_NOT_FOUND 5047
#define ERROR_CLUSTER_INVALID_REQUEST 5048
#define ERROR_CLUSTER_NODE_DOWN 5050
#define ERROR_CLUSTER_NODE_UP 5056
#define ERROR_CLUSTER_NODE_NOT_PAUSED 5058
#define ERROR_DEPENDENCY_NOT_ALLOWED 5069
#define ERROR_CLUSTER_NODE_PAUSED 5070
#define ERROR_NODE_CANT_HOST_RESOURCE 5071
#define ERROR_CLUSTER_NODE_NOT_READY 5072
#define ERROR_CLUSTER_NODE_SHUTTING_DOWN 5073
#define ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND 5078
#define ERROR_CLUSTER_RESTYPE_NOT_SUPPORTED 5079
#define ERROR_CLUSTER_RESNAME_NOT_FOUND 5080
#define ERROR_CLUSTER_OWNER_NOT_IN_PREFLIST 5082
#define ERROR_RESOURCE_PROPERTY_UNCHANGEABLE 5089
#define ERROR_CLUSTER_EVICT_WITHOUT_CLEANUP 5896
#define ERROR_DEPENDENCY_TREE_TOO_COMPLEX 5929
#define ERROR_CLUSTER_OLD_VERSION 5904
#define ERROR_CLUSTER_RESOURCE_PROVIDER_FAILED 5942
#define ERROR_CLUSTER_NOT_SHARED_VOLUME 5945
#define ERROR_CLUSTER_RESOURCE_LOCKED_STATUS 5960
#define ERROR_CLUSTER_CANNOT_RETURN_PROPERTIES 5968
#define ERROR_GROUPSET_NOT_FOUND 5992
#define WAIT_TIMEOUT 258

/* These get and set the calling thread's last error, which is initially 0. A failed call of this
 * library sets it, and a successful one leaves it unchanged. errno gets the same code at the same
 * time, for Marshal.GetLastWin32Error() of .NET and Native.getLastError() of JNA; otherwise a call
 * leaves errno unchanged. */
CLUSAPI_FUNCTION DWORD WINAPI GetLastError(void);
CLUSAPI_FUNCTION void WINAPI SetLastError(DWORD dwErrCode);

#define FORMAT_MESSAGE_ALLOCATE_BUFFER 0x00000100
#define FORMAT_MESSAGE_IGNORE_INSERTS 0x00000200
#define FORMAT_MESSAGE_FROM_SYSTEM 0x00001000
#define FORMAT_MESSAGE_MAX_WIDTH_MASK 0x000000ff

#define LANG_NEUTRAL 0x00
#define SUBLANG_DEFAULT 0x01
#define MAKELANGID(primary, sub) ((((WORD)(sub)) << 10) | (WORD)(primary))

/* Writes the message for an error code that the headers declare, in English whatever dwLanguageId
 * is.
 *   dwFlags    FROM_SYSTEM is required; ALLOCATE_BUFFER and IGNORE_INSERTS are allowed. With
 *              MAX_WIDTH_MASK the message ends in a space, and otherwise in CR LF
 *   lpSource   is ignored
 *   lpBuffer   out: the string with its NUL. With ALLOCATE_BUFFER it is the address of an LPWSTR,
 *              cast, and the caller frees the memory with LocalFree
 *   nSize      lpBuffer's capacity in WCHARs with the NUL; with ALLOCATE_BUFFER the minimum
 *   Arguments  is ignored, because the messages have no inserts
 * Returns the string's length in WCHARs without the NUL, or 0: ERROR_MR_MID_NOT_FOUND (an unknown
 * code), ERROR_INSUFFICIENT_BUFFER, ERROR_INVALID_PARAMETER (other flags, or lpBuffer is NULL),
 * ERROR_NOT_ENOUGH_MEMORY. Differs: there are only system messages, and their wording is ours. */
CLUSAPI_FUNCTION DWORD WINAPI FormatMessageW(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId,
                                             DWORD dwLanguageId, LPWSTR lpBuffer, DWORD nSize,
                                             va_list *Arguments);
/* Works like FormatMessageW, in UTF-8. Lengths are in bytes. */
CLUSAPI_FUNCTION DWORD WINAPI FormatMessageA(DWORD dwFlags, LPCVOID lpSource, DWORD dwMessageId,
                                             DWORD dwLanguageId, LPSTR lpBuffer, DWORD nSize,
                                             va_list *Arguments);
#define FormatMessage FormatMessageW

/* ---- strings ---- */

/* These compare strings code point by code point, and return <0, 0 or >0. NULL comes before all
 * strings. lstrcmpiW ignores case as the cluster does for names, by the simple upper case of
 * C.UTF-8. Differs: Windows sorts by the user's locale; equality is the same except for linguistic
 * subtleties. */
CLUSAPI_FUNCTION int WINAPI lstrcmpW(LPCWSTR lpString1, LPCWSTR lpString2);
CLUSAPI_FUNCTION int WINAPI lstrcmpiW(LPCWSTR lpString1, LPCWSTR lpString2);
/* Returns the length in WCHARs without the NUL, or 0 for NULL. */
CLUSAPI_FUNCTION int WINAPI lstrlenW(LPCWSTR lpString);
/* These copy a string with its NUL. The second copies at most iMaxLength WCHARs including the NUL,
 * which it always writes. They return lpString1. If a pointer is NULL or iMaxLength < 1, they write
 * nothing and return NULL. */
CLUSAPI_FUNCTION LPWSTR WINAPI lstrcpyW(LPWSTR lpString1, LPCWSTR lpString2);
CLUSAPI_FUNCTION LPWSTR WINAPI lstrcpynW(LPWSTR lpString1, LPCWSTR lpString2, int iMaxLength);
#define lstrcmp lstrcmpW
#define lstrcmpi lstrcmpiW
#define lstrlen lstrlenW
#define lstrcpy lstrcpyW
#define lstrcpyn lstrcpynW

/* Linux host names may have up to 63 characters; Windows stops at 15. */
#define MAX_COMPUTERNAME_LENGTH 63

/* Returns this machine's name: the host name up to its first dot.
 *   lpBuffer  out: the name with its NUL
 *   nSize     in: the capacity in WCHARs with the NUL; out: the length without it. If the buffer is
 *             too small (FALSE, ERROR_BUFFER_OVERFLOW), it is the needed capacity with the NUL
 * Returns FALSE with ERROR_INVALID_PARAMETER if a pointer is NULL. */
CLUSAPI_FUNCTION BOOL WINAPI GetComputerNameW(LPWSTR lpBuffer, LPDWORD nSize);
#define GetComputerName GetComputerNameW

/* ---- memory ---- */

#define LMEM_FIXED 0x0000
#define LMEM_MOVEABLE 0x0002
#define LMEM_ZEROINIT 0x0040
#define LPTR (LMEM_FIXED | LMEM_ZEROINIT)
#define GMEM_FIXED 0x0000
#define GMEM_MOVEABLE 0x0002
#define GMEM_ZEROINIT 0x0040
#define GPTR (GMEM_FIXED | GMEM_ZEROINIT)

/* Allocates memory on the C heap, and returns its address, with or without MOVEABLE. Returns NULL
 * on failure: ERROR_NOT_ENOUGH_MEMORY, ERROR_INVALID_PARAMETER (other flags). */
CLUSAPI_FUNCTION HLOCAL WINAPI LocalAlloc(UINT uFlags, SIZE_T uBytes);
/* Resizes memory, perhaps to another address. With LMEM_ZEROINIT the added bytes are zero. On
 * failure it returns NULL, and the old memory is unchanged: the errors of LocalAlloc, or
 * ERROR_INVALID_PARAMETER (hMem is NULL). */
CLUSAPI_FUNCTION HLOCAL WINAPI LocalReAlloc(HLOCAL hMem, SIZE_T uBytes, UINT uFlags);
/* Frees memory from LocalAlloc, malloc, or C++'s new[] of a plain type. Accepts NULL. Returns
 * NULL. */
CLUSAPI_FUNCTION HLOCAL WINAPI LocalFree(HLOCAL hMem);

/* ---- threads and waiting ---- */

#define STILL_ACTIVE 259
#define WAIT_OBJECT_0 0
#define WAIT_ABANDONED 0x00000080
#define WAIT_FAILED 0xffffffff
#define STACK_SIZE_PARAM_IS_A_RESERVATION 0x00010000

typedef DWORD(WINAPI *PTHREAD_START_ROUTINE)(LPVOID lpThreadParameter);
typedef PTHREAD_START_ROUTINE LPTHREAD_START_ROUTINE;

/* Starts a thread, whose return value becomes its exit code.
 *   lpThreadAttributes  is ignored, because handles are not inherited
 *   dwStackSize         in bytes, rounded up to 64 KiB. The stack is never smaller than the
 *                       system's default or 1 MiB, unless the size is a reservation and not 0
 *   dwCreationFlags     0 or STACK_SIZE_PARAM_IS_A_RESERVATION. Other flags give
 *                       ERROR_NOT_SUPPORTED: a thread cannot start suspended
 *   lpThreadId          out, may be NULL: a number that no other running thread here has
 * Returns a handle, which the caller closes with CloseHandle; that does not terminate the thread.
 * Returns NULL on failure: ERROR_INVALID_PARAMETER (no start routine), ERROR_NOT_ENOUGH_MEMORY
 * (also for lack of descriptors: each thread has one). */
CLUSAPI_FUNCTION HANDLE WINAPI CreateThread(LPSECURITY_ATTRIBUTES lpThreadAttributes,
                                            SIZE_T dwStackSize,
                                            LPTHREAD_START_ROUTINE lpStartAddress,
                                            LPVOID lpParameter, DWORD dwCreationFlags,
                                            LPDWORD lpThreadId);
/* Sets *lpExitCode to STILL_ACTIVE or to the thread's return value, without waiting. Returns FALSE
 * on failure: ERROR_INVALID_HANDLE, ERROR_INVALID_PARAMETER (lpExitCode is NULL). */
CLUSAPI_FUNCTION BOOL WINAPI GetExitCodeThread(HANDLE hThread, LPDWORD lpExitCode);

/* Waits until a thread has exited, or an event handle of GetNotifyEventHandle is signalled.
 *   dwMilliseconds  0 checks without waiting, and INFINITE has no limit
 * Returns WAIT_OBJECT_0, WAIT_TIMEOUT, or WAIT_FAILED with ERROR_INVALID_HANDLE (also if the
 * event's port was closed before). Any number of threads may wait for one handle, and closing it
 * meanwhile does not end their wait. */
CLUSAPI_FUNCTION DWORD WINAPI WaitForSingleObject(HANDLE hHandle, DWORD dwMilliseconds);
/* Closes any handle of this library, as the closing function of its kind does. The event handle of
 * a notification port stays open, and the result is TRUE. Returns FALSE on failure:
 * ERROR_INVALID_HANDLE. */
CLUSAPI_FUNCTION BOOL WINAPI CloseHandle(HANDLE hObject);

/* Sleeps for a time, or forever with INFINITE. */
CLUSAPI_FUNCTION void WINAPI Sleep(DWORD dwMilliseconds);

/* ---- registry constants (the functions are clusapi.h's) ---- */

#define REG_NONE 0
#define REG_SZ 1
#define REG_EXPAND_SZ 2
#define REG_BINARY 3
#define REG_DWORD 4
#define REG_DWORD_LITTLE_ENDIAN 4
#define REG_DWORD_BIG_ENDIAN 5
#define REG_LINK 6
#define REG_MULTI_SZ 7
#define REG_QWORD 11
#define REG_QWORD_LITTLE_ENDIAN 11

#define REG_OPTION_NON_VOLATILE 0x00000000
#define REG_OPTION_VOLATILE 0x00000001
#define REG_CREATED_NEW_KEY 1
#define REG_OPENED_EXISTING_KEY 2

#define DELETE 0x00010000
#define READ_CONTROL 0x00020000
#define WRITE_DAC 0x00040000
#define WRITE_OWNER 0x00080000
#define SYNCHRONIZE 0x00100000
#define MAXIMUM_ALLOWED 0x02000000
#define GENERIC_READ 0x80000000
#define GENERIC_WRITE 0x40000000
#define GENERIC_EXECUTE 0x20000000
#define GENERIC_ALL 0x10000000

#define KEY_QUERY_VALUE 0x0001
#define KEY_SET_VALUE 0x0002
#define KEY_CREATE_SUB_KEY 0x0004
#define KEY_ENUMERATE_SUB_KEYS 0x0008
#define KEY_NOTIFY 0x0010
#define KEY_CREATE_LINK 0x0020
#define KEY_READ 0x00020019
#define KEY_WRITE 0x00020006
#define KEY_EXECUTE 0x00020019
#define KEY_ALL_ACCESS 0x000f003f

#define OWNER_SECURITY_INFORMATION 0x00000001
#define GROUP_SECURITY_INFORMATION 0x00000002
#define DACL_SECURITY_INFORMATION 0x00000004
#define SACL_SECURITY_INFORMATION 0x00000008

CLUSAPI_END

#endif /* _WIN32 */

#endif
