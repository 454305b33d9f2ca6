/* SPDX-License-Identifier: MIT */
#include "cli/serve/shared_names.h"

#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/events/event.h"
#include "cli/events/known_names.h"
#include "cli/text/text.h"

#define SPARE_NAMES 1000

/* A table maps an id to its names, as an array of {"since": REVISION, "name": NAME} in the order of
 * revisions. Objects come and go, so a full table is replaced by one with the present names. The
 * one before it stays for readers that are behind. */
static struct {
    pthread_mutex_t reading; /* is held while the service is asked, and taken before `lock` */
    pthread_mutex_t lock;    /* protects the fields below */
    json_t *current, *former;
    size_t count, max; /* of the names in `current` */
    char history[32];
    ULONGLONG read_at;
} names = {.reading = PTHREAD_MUTEX_INITIALIZER, .lock = PTHREAD_MUTEX_INITIALIZER};

/* Returns the number of the entries that begin at or before the revision. */
static size_t count_names_until(const json_t *entries, ULONGLONG revision)
{
    size_t count = json_array_size(entries);
    while (count > 0 &&
           (ULONGLONG)json_number_field(json_array_get(entries, count - 1), "since") > revision)
        count--;
    return count;
}

/* Returns the name at that revision, or else the oldest one, or NULL. */
static const char *name_at_revision(const json_t *entries, ULONGLONG revision)
{
    const json_t *entry = json_array_get(entries, MAX(count_names_until(entries, revision), 1) - 1);
    return json_string_value(json_object_get(entry, "name"));
}

static void add_shared_name_locked(const char *id, const char *name, ULONGLONG revision)
{
    json_t *entries = json_object_get(names.current, id);
    if (!entries) {
        entries = or_exit(json_array());
        if (json_object_set_new(names.current, id, entries) < 0)
            or_exit(NULL);
    }
    const size_t at = count_names_until(entries, revision);
    if (at > 0 && strcmp(name_at_revision(entries, revision), name) == 0)
        return;
    json_t *entry = json_pack("{s:I, s:s}", "since", (json_int_t)revision, "name", name);
    if (json_array_insert_new(entries, at, entry) < 0)
        or_exit(NULL);
    names.count++;
}

static void take_present_names_locked(const struct known_names *present, const char *history)
{
    const bool is_same_history = strcmp(names.history, history) == 0;
    if (!is_same_history || names.count >= names.max) {
        json_decref(names.former);
        names.former = names.current;
        names.current = or_exit(json_object());
        names.count = 0;
        names.max = 2 * json_object_size(present->by_id) + SPARE_NAMES;
        snprintf(names.history, sizeof(names.history), "%s", history);
    }
    const char *id;
    json_t *name;
    json_object_foreach (present->by_id, id, name)
        add_shared_name_locked(id, json_string_value(name), present->absent_at);
    names.read_at = present->absent_at;
}

void shared_names_read(HCLUSTER cluster, const char *history, ULONGLONG revision)
{
    pthread_mutex_lock(&names.reading);
    pthread_mutex_lock(&names.lock);
    const bool is_known = names.current && strcmp(names.history, history) == 0 &&
                          names.read_at >= revision && names.count < names.max;
    pthread_mutex_unlock(&names.lock);
    if (!is_known) {
        _cleanup_(known_names_fini) struct known_names present = {0};
        known_names_read(&present, cluster);
        pthread_mutex_lock(&names.lock);
        if (json_object_size(present.by_id) > 0) /* a cluster that answers has a node */
            take_present_names_locked(&present, history);
        pthread_mutex_unlock(&names.lock);
    }
    pthread_mutex_unlock(&names.reading);
}

void shared_names_learn(HCLUSTER cluster, const char *history, const CLUSPORT_NOTIFICATION *n)
{
    const bool is_cluster = strcmp(n->pszKind, "cluster.rename") == 0;
    if (!is_cluster && strcmp(n->pszObject, "group") != 0 && strcmp(n->pszObject, "node") != 0)
        return;
    _cleanup_free_ char *id = text_from_wide(is_cluster ? L"" CLUSTER_NAME_KEY : n->pszObjectId);
    _cleanup_free_ char *name = text_from_wide(n->pszName);
    bool is_full = false;
    pthread_mutex_lock(&names.lock);
    if (names.current && strcmp(names.history, history) == 0) {
        const size_t before = names.count;
        add_shared_name_locked(id, name, n->ullRevision);
        is_full = names.count > before && names.count >= names.max;
    }
    pthread_mutex_unlock(&names.lock);
    if (is_full)
        shared_names_read(cluster, history, 0);
}

static void copy_shared_name_locked(json_t *to, const WCHAR *wide_id, ULONGLONG revision)
{
    _cleanup_free_ char *id = text_from_wide(wide_id);
    const char *name = name_at_revision(json_object_get(names.current, id), revision);
    if (!name)
        name = name_at_revision(json_object_get(names.former, id), revision);
    if (name)
        json_object_set_new(to, id, json_string(name));
}

json_t *shared_names_for_event(const CLUSPORT_NOTIFICATION *n)
{
    json_t *by_id = or_exit(json_object());
    pthread_mutex_lock(&names.lock);
    /* The port's own events have no revision, and get the newest name. */
    copy_shared_name_locked(by_id, L"" CLUSTER_NAME_KEY,
                            n->ullRevision ? n->ullRevision : UINT64_MAX);
    copy_shared_name_locked(by_id, n->pszParentId, n->ullRevision);
    copy_shared_name_locked(by_id, n->pszNodeId, n->ullRevision);
    if (event_has_failure(n))
        copy_shared_name_locked(by_id, n->pszFailureNodeId, n->ullRevision);
    pthread_mutex_unlock(&names.lock);
    return by_id;
}

void shared_names_forget(void)
{
    json_decref(TAKE_PTR(names.current));
    json_decref(TAKE_PTR(names.former));
}
