/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_REPORT_ALTERED_H
#define PACEMAKER_ADAPTER_REPORT_ALTERED_H

#include "pacemaker-adapter/report/config.h"

/* Finds what ClusPort has written for an anchor or a member, and another tool has since deleted or
 * weakened without any property showing it. plan/restore.h writes it again. */

enum altered_part {
    ALTERED_COLOCATION = 1 << 0, /* of a member with its anchor */
    ALTERED_ORDER = 1 << 1,      /* of a member after its anchor */
    ALTERED_DEPENDENCY = 1 << 2,
    ALTERED_STOP = 1 << 3,
    ALTERED_PRIORITY = 1 << 4,
    ALTERED_STICKINESS = 1 << 5,
    ALTERED_APART = 1 << 6,
};

#define ALTERED_DEPENDENCY_PREFIX "clusapi-dep-"

/* Returns a table: XML id → its altered parts, as GUINT_TO_POINTER(). */
GHashTable *altered_find(const xmlNode *cib, const struct cluster_state *s);
/* Returns the names of the parts: "colocation, order". */
char *altered_describe(unsigned parts);

/* Returns whether a colocation or order of two resources is as strong as ClusPort writes it. */
bool altered_is_binding(const xmlNode *constraint);
/* These return what follows from the stored properties of an anchor. The stickiness is NULL if a
 * failback window decides it. */
int64_t altered_due_priority(const xmlNode *anchor);
const char *altered_due_stickiness(const xmlNode *anchor);
/* Returns the last operation of the primitive with this name, or NULL. */
const xmlNode *altered_find_operation(const xmlNode *primitive, const char *name);

#endif
