/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_PREVIEW_DECISIONS_H
#define PACEMAKER_ADAPTER_PREVIEW_DECISIONS_H

#include <libxml/tree.h>

/* crm_simulate copies the whole CIB for each operation that it carries out, which takes minutes for the drain of a large node.
 * This file writes the outcome of its decisions into the histories directly. */

/* Records the <rsc_action> elements in `actions`, which may be NULL. The result suffices for cib_state_create(), but not for the
 * scheduler. Returns 0 or -ENOMEM. */
int decisions_record(xmlNode *cib, const xmlNode *actions);

#endif
