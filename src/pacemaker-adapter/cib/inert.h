/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_INERT_H
#define PACEMAKER_ADAPTER_CIB_INERT_H

#include <libxml/tree.h>

/* Recognizes changes that can be ignored. Some agents write a node attribute in every monitor
 * operation, and that must not cause work in an idle cluster. */

/* Returns whether a <change> cannot affect any state or decision. That is true of the counters of
 * <cib>, and of a new value for a node attribute that nothing reads. PRE: the change is not applied
 * to `cib` yet. */
bool cib_change_is_inert(const xmlNode *change, const xmlNode *cib);

#endif
