/* SPDX-License-Identifier: MIT */
#ifndef LIB_NOTIFY_NAME_H
#define LIB_NOTIFY_NAME_H

#include <stdbool.h>

#include "clusapi.h"

/* The buffers that programs give to GetClusterNotify. The caller may hold any lock. */

/* Copies an event's name as wide_copy_to_caller() does, but knows a length that an earlier call has
 * left in *size from a capacity. `was_refused` says that the event has had ERROR_MORE_DATA. */
DWORD notify_name_copy(const char *name, WCHAR *buffer, DWORD *size, bool was_refused);
/* Notes the capacity that a call without an event has stated. */
void notify_name_note(const WCHAR *buffer, const DWORD *size);

#endif
