/* SPDX-License-Identifier: MIT */
#ifndef CLI_SERVE_SHARED_NAMES_H
#define CLI_SERVE_SHARED_NAMES_H

#include <clusport.h>
#include <jansson.h>

/* All streams share one table of the object names in events, because a copy for each stream would
 * use more memory than everything else. Streams are at different revisions, so the table records
 * the revision from which each name applies. Any thread may call these functions. */

/* A stream's port must deliver these kinds, whatever its reader has asked for. */
#define SHARED_NAMES_KINDS                                                                         \
    "cluster.rename,node.added,node.common-property,group.added,group.common-property"

/* Reads the current names from the cluster, unless the table is already up to date for this history
 * and revision. */
void shared_names_read(HCLUSTER cluster, const char *history, ULONGLONG revision);
/* Updates the table from an event of this history, before the event is shown. */
void shared_names_learn(HCLUSTER cluster, const char *history, const CLUSPORT_NOTIFICATION *n);
/* Returns a new object with the names that event_to_json() needs for the event. */
json_t *shared_names_for_event(const CLUSPORT_NOTIFICATION *n);
void shared_names_forget(void);

#endif
