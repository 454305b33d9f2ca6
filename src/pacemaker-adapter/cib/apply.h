/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_APPLY_H
#define PACEMAKER_ADAPTER_CIB_APPLY_H

#include "pacemaker-adapter/cib/edit.h"

/* Changes a copy of the CIB as Pacemaker would change the real one. */

/* Returns a new document with a copy of a <cib>, or NULL if out of memory. */
xmlDoc *cib_copy_document(const xmlNode *cib);
/* Merges the update of an edit into a <cib>, and then removes what the edit removes. Returns 0 or
 * -ENOMEM. */
int cib_apply_edit(xmlNode *cib, const struct cib_edit *e);
void cib_drop_element(xmlNode *n); /* accepts NULL */

#endif
