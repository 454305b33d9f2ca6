/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_NAME_H
#define LIB_NOTIFY_NAME_H

#include "clusapi.h"

/* The buffers that programs give to GetClusterNotify. The caller may hold any lock. */

/* Copies an event's name as wide_copy_to_caller() does, but knows a length that an earlier call has
 * left in *size from a capacity. It never writes more than *size characters. */
DWORD notify_name_copy(const char *name, WCHAR *buffer, DWORD *size);

#endif
