/* SPDX-License-Identifier: MIT */
#include <inttypes.h>

#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/report/internal.h"

/* All failures on a node expire together, with the last one. The count may stay in the CIB for a
 * while. */
static bool has_count_expired(const struct report_builder *b, const struct cib_node *n,
                              const char *resource, int64_t timeout_ms)
{
    const int64_t last = timeout_ms > 0 ? cib_read_failures(n->state, resource).last_time : 0;
    return last > 0 && last <= b->state->now - timeout_ms / 1000;
}

/* Returns the counts by the names of the nodes, or NULL if there are none. A node that is down
 * loses its counts. */
static json_t *collect_fail_counts(const struct report_builder *b, const char *resource,
                                   int64_t timeout_ms)
{
    const json_t *failures = json_object_get(b->failures, resource);
    json_t *counts = NULL;
    for (size_t i = 0; failures && i < b->state->node_count; i++) {
        const struct cib_node *n = &b->state->nodes[i];
        const int64_t count = json_integer_value(json_object_get(failures, n->id));
        if (count <= 0 || !n->online || has_count_expired(b, n, resource, timeout_ms))
            continue;
        g_autofree char *number = g_strdup_printf("%" PRId64, count);
        counts = counts ? counts : json_must(json_object());
        json_set_text(counts, n->name, count >= CIB_INFINITY ? "INFINITY" : number);
    }
    return counts;
}

json_t *report_with_fail_counts(const struct report_builder *b, json_t *shown, const char *resource,
                                int64_t timeout_ms)
{
    json_auto_t *counts = collect_fail_counts(b, resource, timeout_ms);
    const json_t *before = json_object_get(shown, "fail_counts");
    if (counts ? json_equal(counts, before) : !before)
        return shown;
    json_t *changed = json_must(json_copy(shown)); /* `shown` may be the last report */
    json_decref(shown);
    if (counts)
        json_set_value(changed, "fail_counts", json_incref(counts));
    else
        json_object_del(changed, "fail_counts");
    return changed;
}
