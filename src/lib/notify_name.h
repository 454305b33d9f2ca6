/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_NAME_H
#define LIB_NOTIFY_NAME_H

#include "clusapi.h"

/* The buffers that programs give to GetClusterNotify. The caller may hold any lock. */

/* Copies an event's name as wide_copy_to_caller() does, but knows a length that an earlier call has
 * left in *size from a capacity. */
DWORD notify_name_copy(const char *name, WCHAR *buffer, DWORD *size);
/* Notes the capacity that a call without an event has stated. */
void notify_name_note(const WCHAR *buffer, const DWORD *size);

#endif
