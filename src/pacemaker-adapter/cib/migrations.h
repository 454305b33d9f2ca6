/* SPDX-License-Identifier: MIT */
#ifndef PACEMAKER_ADAPTER_CIB_MIGRATIONS_H
#define PACEMAKER_ADAPTER_CIB_MIGRATIONS_H

#include "pacemaker-adapter/cib/state.h"

/* Finds the records of past live migrations, which make a cleanup dangerous. Pacemaker keeps the
 * migrate_to on the source, and the migrate_from on the target. When a cleanup has erased the
 * second, it takes the first for an unfinished migration, and restarts the resource. */

/* Returns the <lrm_resource> of an XML id on the node, or NULL. */
const xmlNode *cib_history_on(const struct cib_node *n, const char *resource);
/* Returns whether the node has migrated the resource away, and has yet to stop it. */
bool cib_is_ending_migration(const struct cib_node *n, const char *resource);
/* Returns the <lrm_rsc_op> of a successful migrate_to on the node, if a later operation such as the
 * stop has followed it there. Returns NULL otherwise. */
const xmlNode *cib_find_past_migration(const struct cib_node *n, const char *resource);
/* Returns whether a cleanup of the XML id also cleans up r: crm_resource takes a whole <group>. */
bool cib_is_cleaned_with(const struct cib_resource *r, const char *resource);
/* Returns the command to recommend for cleaning up the failures of r on a node, as a malloc'ed
 * string. Normally that is crm_resource, which can be limited to the node. If crm_resource could
 * restart a migrated resource as described above, and r is not an instance of a clone or bundle, it
 * is `clusport resource cleanup`. `name` is the name of r in ClusPort. */
char *cib_cleanup_command(const struct cib_resource *r, const char *name, const char *node);

#endif
