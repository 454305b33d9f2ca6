/* SPDX-License-Identifier: MIT */
#ifdef _WIN32
#include_next <crtdbg.h>

#elif !defined(CLUSPORT_CRTDBG_H)
#define CLUSPORT_CRTDBG_H

/* This header has the assertions of the Windows C runtime. They are evaluated only if _DEBUG is
 * defined. One that fails prints its location and aborts the program. */

#ifdef _DEBUG
#include <stdio.h>
#include <stdlib.h>

#define _ASSERTE(condition)                                                                        \
    ((condition)                                                                                   \
         ? (void)0                                                                                 \
         : (fprintf(stderr, "%s(%d) : Assertion failed: %s\n", __FILE__, __LINE__, #condition),    \
            abort()))
#else
#define _ASSERTE(condition) ((void)0)
#endif
#define _ASSERT _ASSERTE

/* There is no debug heap: AddressSanitizer and Valgrind do its work. */
#define _CRTDBG_REPORT_FLAG (-1)
#define _CRTDBG_ALLOC_MEM_DF 0x01
#define _CRTDBG_CHECK_ALWAYS_DF 0x04
#define _CRTDBG_LEAK_CHECK_DF 0x20
static inline int _CrtSetDbgFlag(int newFlag)
{
    (void)newFlag;
    return 0;
}
static inline int _CrtCheckMemory(void)
{
    return 1;
}
static inline int _CrtDumpMemoryLeaks(void)
{
    return 0;
}

#endif
