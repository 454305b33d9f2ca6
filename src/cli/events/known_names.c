/* SPDX-License-Identifier: MIT */
#include "cli/events/known_names.h"

#include <string.h>

#include "cli/text/text.h"

#define SPARE_NAMES 200 /* room for names of deleted objects whose deletion a filter hides */

/* Returns whether the event is about an object that other events name only by its id. */
static bool has_known_name(const CLUSPORT_NOTIFICATION *n)
{
    return *n->pszObjectId &&
           (strcmp(n->pszObject, "group") == 0 || strcmp(n->pszObject, "resource") == 0 ||
            strcmp(n->pszObject, "node") == 0);
}

static void remember_event_name(json_t *by_id, const CLUSPORT_NOTIFICATION *n)
{
    char *id = text_from_wide(n->pszObjectId);
    if (json_object_set_new(by_id, id, json_wide(n->pszName)) < 0)
        or_exit(NULL);
    free(id);
}

static void remember_cluster_name(json_t *by_id, const CLUSPORT_NOTIFICATION *n)
{
    if (json_object_set_new(by_id, CLUSTER_NAME_KEY, json_wide(n->pszName)) < 0)
        or_exit(NULL);
}

/* Returns the names of the present objects by their ids, and sets the revision of that state. */
static json_t *read_present_names(HCLUSTER cluster, ULONGLONG *revision)
{
    CLUSPORT_OPTIONS options = {.cbSize = sizeof(options),
                                .fSnapshot = CLUSPORT_SNAPSHOT_LAST_KNOWN};
    CLUSPORT_FILTER filter = {.cbSize = sizeof(filter),
                              .pszKinds = "cluster.*,node.*,group.*,resource.*"};
    CLUSPORT_NOTIFICATION *n;
    HCHANGE port;
    json_t *by_id = or_exit(json_object());
    if (ClusportCreatePort(cluster, &filter, 1, &options, &port) != ERROR_SUCCESS)
        return by_id;
    for (bool initial = true; initial && ClusportGetNotification(port, 0, &n) == ERROR_SUCCESS;) {
        initial = n->fInitial;
        if (initial && strcmp(n->pszObject, "cluster") == 0)
            remember_cluster_name(by_id, n);
        if (has_known_name(n)) {
            remember_event_name(by_id, n);
            *revision = n->ullRevision;
        }
        ClusportFreeNotification(n);
    }
    CloseClusterNotifyPort(port);
    return by_id;
}

static void set_names_limit(struct known_names *k)
{
    k->max = 2 * json_object_size(k->by_id) + SPARE_NAMES;
}

void known_names_read(struct known_names *k, HCLUSTER cluster)
{
    known_names_fini(k);
    k->cluster = cluster;
    k->by_id = read_present_names(cluster, &k->absent_at);
    k->deleted = or_exit(json_array());
    set_names_limit(k);
}

static void forget_names(struct known_names *k, json_t *ids)
{
    for (size_t i = 0; i < json_array_size(ids); i++)
        json_object_del(k->by_id, json_string_value(json_array_get(ids, i)));
    json_array_clear(ids);
}

/* Finds the objects whose deletion a filter has hidden. Their names stay for now, because the
 * reader may be behind. */
static void find_absent_names(struct known_names *k)
{
    json_t *present = read_present_names(k->cluster, &k->absent_at), *name;
    const char *id;
    json_decref(k->absent);
    k->absent = or_exit(json_array());
    json_object_foreach (k->by_id, id, name) {
        if (json_object_size(present) > 0 &&
            !json_object_get(present, id)) /* a cluster that answers has a node */
            json_array_append_new(k->absent, json_string(id));
    }
    json_object_update_missing(k->by_id, present);
    json_decref(present);
    set_names_limit(k);
}

/* A deleted object keeps its name until the next transaction, because later events of the same one
 * name it: its group loses it. */
static void forget_deleted_names(struct known_names *k, const CLUSPORT_NOTIFICATION *n)
{
    if (n->ullTransaction == k->transaction)
        return;
    k->transaction = n->ullTransaction;
    forget_names(k, k->deleted);
    if (json_array_size(k->absent) > 0 && n->ullRevision > k->absent_at) {
        forget_names(k, k->absent);
        set_names_limit(k);
    }
    if (json_object_size(k->by_id) >= k->max)
        find_absent_names(k);
}

void known_names_learn(struct known_names *k, const CLUSPORT_NOTIFICATION *n)
{
    forget_deleted_names(k, n);
    if (strcmp(n->pszKind, "cluster.rename") == 0)
        remember_cluster_name(k->by_id, n);
    if (!has_known_name(n))
        return;
    remember_event_name(k->by_id, n);
    if (strstr(n->pszKind, ".deleted"))
        json_array_append_new(k->deleted, json_wide(n->pszObjectId));
}

void known_names_fini(struct known_names *k)
{
    json_decref(k->by_id);
    json_decref(k->deleted);
    json_decref(k->absent);
    *k = (struct known_names){0};
}
