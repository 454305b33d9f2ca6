/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_ADAPTER_H
#define PACEMAKER_ADAPTER_ADAPTER_H

#include <stdbool.h>
#include <stdint.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <crm/cib.h>
#include <glib.h>
#include <jansson.h>

/* All parts of the adapter use these libraries, this name and this clock. README.md has the layers. */

/* Pacemaker writes this client name into the CIB with each change. */
#define ADAPTER_NAME "clusport"

static inline int64_t adapter_now_ms(void)
{
    return g_get_monotonic_time() / 1000;
}

#endif
