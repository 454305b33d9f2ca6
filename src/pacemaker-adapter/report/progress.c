/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/parts.h"
#include "pacemaker-adapter/report/internal.h"

/* Tells whether a stopped resource has been given up, or is about to start. */

/* Returns whether r is stopped because it failed too often on each node where it may run, or on the
 * node where its group stays. */
static bool has_failed_too_often(struct report_builder *b, const struct cib_resource *r)
{
    const struct cib_node *owner = r->in && !r->is_instance ? r->in->owner : NULL;
    const json_t *failures = json_object_get(b->failures, r->id);
    bool any = false;
    const bool is_stopped =
        r->condition == CIB_OFFLINE || (r->condition == CIB_FAILED && r->role == CIB_STOPPED);
    if (!is_stopped || !r->wanted || json_object_size(failures) == 0)
        return false;
    for (size_t i = 0; i < b->state->node_count; i++) {
        const struct cib_node *n = &b->state->nodes[i];
        const json_t *count = json_object_get(failures, n->id);
        const bool is_too_often = count && json_integer_value(count) >= r->max_failures;
        if (owner ? n == owner : report_may_run_on(b, r, n) && !is_too_often)
            return is_too_often;
        any = any || is_too_often;
    }
    return any;
}

bool report_counts_as_failed(struct report_builder *b, const struct cib_resource *r)
{
    const struct cib_resource shown = cib_with_parts(r);
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        if (shown.condition == CIB_OFFLINE && r->wanted && has_failed_too_often(b, part))
            return true;
    }
    return shown.condition == CIB_FAILED || has_failed_too_often(b, &shown);
}

const struct cib_resource *report_find_failed_carrier(struct report_builder *b,
                                                      const struct cib_node *n)
{
    const struct cluster_state *s = b->state;
    for (size_t i = 0; n->kind != CIB_NODE_MEMBER && i < s->resource_count; i++) {
        const struct cib_resource *r = &s->resources[i];
        if ((strcmp(r->id, n->name) == 0 || g_strcmp0(r->id, n->container) == 0) &&
            has_failed_too_often(b, r))
            return r;
    }
    return NULL;
}

static enum progress find_progress(struct report_builder *b, const struct cib_resource *r);

/* Returns PROGRESS_DONE if the providers are online, and PROGRESS_COMING if the missing ones are
 * all coming. */
static enum progress find_progress_of_providers(struct report_builder *b,
                                                const struct cib_resource *r)
{
    enum progress all = PROGRESS_DONE, choice = PROGRESS_NONE;
    for (size_t i = 0; i < r->provider_count; i++) {
        const enum progress own = find_progress(b, r->providers[i]);
        choice = r->is_alternative[i] ? MAX(choice, own) : own;
        if (i + 1 == r->provider_count || !r->is_alternative[i + 1])
            all = MIN(all, choice);
    }
    return all;
}

static bool is_to_start(struct report_builder *b, const struct cib_resource *r)
{
    return r->condition == CIB_OFFLINE && r->wanted && r->managed && !report_counts_as_failed(b, r);
}

static enum progress find_progress(struct report_builder *b, const struct cib_resource *r)
{
    enum progress *known = &b->progress[r - b->state->resources];
    if (*known != PROGRESS_UNKNOWN)
        return *known;
    *known = PROGRESS_NONE; /* this ends a cycle of dependencies */
    const struct cib_resource shown = cib_with_parts(r);
    if (r->condition == CIB_ONLINE)
        *known = PROGRESS_DONE;
    else if (report_is_starting(&shown) ||
             (is_to_start(b, r) && find_progress_of_providers(b, r) == PROGRESS_COMING))
        *known = PROGRESS_COMING;
    return *known;
}

/* Returns whether a stopped resource waits for a provider or a part that starts. That lasts until
 * its own start can have begun. */
bool report_waits_for_start(struct report_builder *b, struct reported_object *e,
                            const struct cib_resource *r)
{
    if (!is_to_start(b, r))
        e->starts_by = 0;
    else if (find_progress(b, r) == PROGRESS_COMING)
        e->starts_by = INT64_MAX;
    else if (e->starts_by == INT64_MAX)
        e->starts_by = report_next_operation_due(b);
    if (e->starts_by <= b->now_ms)
        return false;
    b->until = MIN(b->until, e->starts_by);
    return true;
}
