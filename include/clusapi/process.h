/* SPDX-License-Identifier: MIT */
#ifdef _WIN32
#include_next <process.h>

#elif !defined(CLUSPORT_PROCESS_H)
#define CLUSPORT_PROCESS_H

/* The Windows C runtime starts a thread with this function. The arguments are those of
 * CreateThread. */

#include "windows.h"

#define _beginthreadex(attributes, stack, start, parameter, flags, id)                             \
    ((uintptr_t)CreateThread((attributes), (stack), (LPTHREAD_START_ROUTINE)(start), (parameter),  \
                             (flags), (LPDWORD)(id)))

#endif
