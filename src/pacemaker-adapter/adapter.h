/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_ADAPTER_H
#define PACEMAKER_ADAPTER_ADAPTER_H

#include <stdint.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <crm/cib.h>
#include <glib.h>
#include <jansson.h>

/* All parts of the adapter share the libraries above, and the client name and the clocks below.
 * README.md describes the layers. */

/* Pacemaker writes this client name into the CIB with each change. */
#define ADAPTER_NAME "clusport"

int64_t adapter_now_ms(void);
int64_t adapter_wall_seconds(void); /* since 1970 */
/* Freezes both clocks at `now_ms`, in milliseconds since 1970, to replay past events. */
void adapter_set_clock(int64_t now_ms);

#endif
