/* SPDX-License-Identifier: MIT */
#ifndef CLI_EVENTS_KNOWN_NAMES_H
#define CLI_EVENTS_KNOWN_NAMES_H

#include <stddef.h>

#include <clusport.h>
#include <jansson.h>

#define CLUSTER_NAME_KEY "(cluster)" /* key of the cluster's own name, which is no object's id */

/* This table maps the ids in events to the names of groups, resources and nodes. Deleted objects
 * are dropped, so the table does not grow without bound. */
struct known_names {
    HCLUSTER cluster;
    json_t *by_id;
    json_t *deleted; /* ids that the current transaction has deleted */
    ULONGLONG transaction;
    json_t *absent; /* ids that the cluster no longer had at the revision absent_at, or NULL */
    ULONGLONG absent_at;
    size_t max; /* size at which the table is compared with the cluster */
};
void known_names_read(struct known_names *k, HCLUSTER cluster);
/* Updates the table from an event, before the event is shown. */
void known_names_learn(struct known_names *k, const CLUSPORT_NOTIFICATION *n);
void known_names_fini(struct known_names *k);

#endif
