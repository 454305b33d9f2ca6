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

int64_t adapter_now_ms(void);
int64_t adapter_wall_seconds(void); /* since 1970 */
/* Lets both clocks stand at this time, in milliseconds since 1970, for a replay of the past. */
void adapter_set_clock(int64_t now_ms);

#endif
