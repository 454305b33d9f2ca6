/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_IO_COROSYNC_TEXT_H
#define PACEMAKER_ADAPTER_IO_COROSYNC_TEXT_H

#include <corosync/cmap.h>

#include "base/macro.h"

/* Returns the malloc'ed text of a key, or NULL if there is none or Corosync does not answer. */
char *corosync_read_text(cmap_handle_t map, const char *format, ...) _printf_(2, 3);

#endif
