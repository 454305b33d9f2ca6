/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/io/corosync_text.h"

#include <stdarg.h>
#include <stdio.h>

char *corosync_read_text(cmap_handle_t map, const char *format, ...)
{
    char key[CMAP_KEYNAME_MAXLEN + 1], *text = NULL;
    va_list args;
    va_start(args, format);
    vsnprintf(key, sizeof(key), format, args);
    va_end(args);
    /* If Corosync ends during the call, libcmap leaves a pointer that it has freed. */
    return cmap_get_string(map, key, &text) == CS_OK ? text : NULL;
}
