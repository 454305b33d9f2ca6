/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_INERT_H
#define PACEMAKER_ADAPTER_CIB_INERT_H

#include <stdbool.h>

#include <libxml/tree.h>

/* Some agents write a node attribute with each monitor operation, and an idle cluster is to cost nothing. */

/* Returns whether no state and no decision can depend on a <change>, which is not applied to `cib` yet. That holds for the counters
 * of <cib>, and for a new value of a node attribute that nothing reads. */
bool cib_change_is_inert(const xmlNode *change, const xmlNode *cib);

#endif
