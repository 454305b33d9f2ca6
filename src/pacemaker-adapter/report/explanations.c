/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/report/internal.h"

/* Decides when a report says anew why a resource does not run. Any change can alter that, and one
 * explanation reads the whole configuration. So each report renews them all only while few
 * resources wait, as always in a small cluster. Otherwise a resource is explained when it stops,
 * and then in rounds: after a change of the configuration, and when other changes have ceased. A
 * round takes several reports, between which the adapter reads patches. */

/* These are numbers of explanations, times the number of resources. */
#define FEW_SIZE 3000
#define PORTION_SIZE 9000 /* the limit of one report */

#define QUIET_MS 1000
#define PATIENCE_MS 100 /* for each explanation: a round begins by then, even if changes go on */

static void begin_round(struct reported_objects *all)
{
    GHashTableIter i;
    void *entry;
    g_hash_table_iter_init(&i, all->by_id);
    while (g_hash_table_iter_next(&i, NULL, &entry))
        ((struct reported_object *)entry)->is_explained = false;
    all->explanations.round_at = 0;
}

static size_t count_explanations(const struct reported_objects *all)
{
    GHashTableIter i;
    void *entry;
    size_t count = 0;
    g_hash_table_iter_init(&i, all->by_id);
    while (g_hash_table_iter_next(&i, NULL, &entry))
        count += ((const struct reported_object *)entry)->explanation != NULL;
    return count;
}

void report_plan_explanations(struct report_builder *b)
{
    struct explanations *x = &b->all->explanations;
    const size_t size = MAX(b->state->resource_count, 1), count = count_explanations(b->all);
    const bool are_few = count * size <= FEW_SIZE;
    const int64_t updates = cib_number(cib_attribute(b->cib, "num_updates"), 0);
    if (updates != x->updates || b->state->now >= x->valid_until) {
        if (!x->round_at)
            x->round_by = b->now_ms + (int64_t)count * PATIENCE_MS;
        x->round_at = MIN(b->now_ms + QUIET_MS, x->round_by);
    }
    x->updates = updates;
    x->valid_until = b->state->valid_until;
    x->left = MAX(PORTION_SIZE / size, 1);
    if (are_few || !b->is_same_configuration || (x->round_at && b->now_ms >= x->round_at)) {
        begin_round(b->all);
        x->is_incomplete |= !are_few; /* an update does not visit stopped instances */
    }
}

int64_t report_explanations_due(const struct report_builder *b)
{
    const struct explanations *x = &b->all->explanations;
    return x->is_incomplete ? b->now_ms : x->round_at ? x->round_at : INT64_MAX;
}

bool report_may_explain(struct report_builder *b, struct reported_object *e)
{
    struct explanations *x = &b->all->explanations;
    if (e->is_explained)
        return false;
    if (x->left > 0) {
        x->left--;
        return true;
    }
    x->is_incomplete = true;
    if (!e->explanation)
        e->explanation = g_strdup("");
    return false;
}

void report_keep_explanation(struct reported_object *e, char *text)
{
    g_free(e->explanation);
    e->explanation = g_strdup(text ? text : "");
    e->is_explained = true;
    free(text);
}

void report_forget_explanation(struct reported_object *e)
{
    g_clear_pointer(&e->explanation, g_free);
    e->is_explained = false;
}
