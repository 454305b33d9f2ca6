/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_FORECAST_H
#define PACEMAKER_ADAPTER_FORECAST_H

#include <libxml/tree.h>

/* Asks Pacemaker's scheduler, through crm_simulate, what will become of a CIB. */

/* `after` is the CIB when Pacemaker has done all that it would do now and each operation has succeeded, or NULL if that is
 * unknown. The callback may change it; it is freed afterwards. */
typedef void forecast_done(xmlDoc *after, void *context);

/* Starts a forecast. Returns 0 and calls done() later from the main loop, or returns -errno. */
int forecast_start(const xmlDoc *cib, forecast_done *done, void *context);

#endif
