/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_PARTS_H
#define PACEMAKER_ADAPTER_CIB_PARTS_H

#include "pacemaker-adapter/cib/state.h"

/* A resource with hidden parts, such as a bundle's replica, is reported with their newest failure
 * and all their operations. A cleanup covers the parts too. */

/* Returns a copy of the resource with the failure, the operation and the condition to report. */
struct cib_resource cib_with_parts(const struct cib_resource *r);

/* Returns the hidden part of this kind, or NULL. */
const struct cib_resource *cib_find_part(const struct cib_resource *r, enum cib_part kind);

#endif
