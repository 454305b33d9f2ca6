/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/unreported.h"

#include <string.h>

#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"

#define RESOURCE_STEP "/lrm_resource[@id='"

struct unreported_results {
    GHashTable *resources; /* XML ids, without the number of an instance */
};

struct unreported_results *unreported_create(void)
{
    struct unreported_results *u = g_new(struct unreported_results, 1);
    u->resources = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return u;
}

void unreported_destroy(struct unreported_results *u)
{
    g_hash_table_destroy(u->resources);
    g_free(u);
}

void unreported_clear(struct unreported_results *u)
{
    g_hash_table_remove_all(u->resources);
}

/* Returns the resource whose history the change concerns, or NULL if it is not a single one;
 * malloc'ed. */
static char *find_changed_resource(const xmlNode *change)
{
    const char *path = cib_attribute(change, "path");
    const char *step = path ? strstr(path, RESOURCE_STEP) : NULL;
    const char *id = step ? step + strlen(RESOURCE_STEP)
                          : cib_attribute(cib_first(change, "lrm_resource"), "id");
    return id ? g_strndup(id, strcspn(id, ":'")) : NULL;
}

/* Returns the element whose children are the records that the change writes. */
static const xmlNode *find_written_records(const xmlNode *change)
{
    const xmlNode *created = cib_first(change, "lrm_resource");
    const xmlNode *modified = cib_first(change, "change-result");
    return created ? created : modified ? modified : change;
}

static bool has_record_ended(const xmlNode *record)
{
    return cib_number(cib_attribute(record, "op-status"), 0) != CIB_STATUS_PENDING;
}

static bool is_record_of_probe(const xmlNode *record)
{
    return cib_has(record, "operation", "monitor") && cib_has(record, "interval", "0");
}

/* Returns whether the record is that of a monitor that has not found anything unexpected. */
static bool is_uneventful_monitor(const xmlNode *record)
{
    const char *key = cib_attribute(record, "transition-key");
    const struct cib_transition_key parts = cib_record_parse_key(key);
    if (key && !parts.has_numbers)
        return false;
    const int expected = key ? parts.expected : 0;
    return cib_has(record, "operation", "monitor") &&
           (!has_record_ended(record) ||
            cib_number(cib_attribute(record, "rc-code"), expected) == expected);
}

void unreported_note_patch(struct unreported_results *u, const xmlNode *patch)
{
    CIB_FOREACH (change, patch, "change") {
        bool has_result = false;
        CIB_FOREACH (record, find_written_records(change), "lrm_rsc_op") {
            has_result =
                has_result || (has_record_ended(record) &&
                               (is_record_of_probe(record) || !is_uneventful_monitor(record)));
        }
        char *resource = has_result ? find_changed_resource(change) : NULL;
        if (resource)
            g_hash_table_add(u->resources, resource);
    }
}

/* Probes and good monitors hide nothing. They come in the largest bursts, in which a report for
 * each would make the adapter fall behind. */
static bool replaces_results(const xmlNode *change)
{
    const char *path = cib_attribute(change, "path");
    if (cib_has(change, "operation", "delete"))
        return path && strstr(path, "']/lrm");
    CIB_FOREACH (record, find_written_records(change), "lrm_rsc_op") {
        if (!is_record_of_probe(record) && !is_uneventful_monitor(record))
            return true;
    }
    return false;
}

bool unreported_is_hidden_by(const struct unreported_results *u, const xmlNode *patch)
{
    if (g_hash_table_size(u->resources) == 0)
        return false;
    CIB_FOREACH (change, patch, "change") {
        if (!replaces_results(change))
            continue;
        g_autofree char *resource = find_changed_resource(change);
        if (!resource || g_hash_table_contains(u->resources, resource))
            return true;
    }
    return false;
}
