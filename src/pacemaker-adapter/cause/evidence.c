/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/evidence.h"

const struct comparison *evidence_compare_moments(const struct recollection *past,
                                                  struct inquiry_cache *cache, struct moment from,
                                                  struct moment to)
{
    const struct comparison *c = cache->comparison;
    if (!c || c->from.position != from.position || c->from.time != from.time ||
        c->to.position != to.position || c->to.time != to.time) {
        comparison_destroy(cache->comparison);
        cache->comparison = comparison_create(past, from, to);
    }
    return cache->comparison;
}

const struct comparison *evidence_compare_entry(const struct recollection *past,
                                                struct inquiry_cache *cache, uint64_t number)
{
    const int64_t time = timeline_get(past->timeline, number)->time;
    return evidence_compare_moments(past, cache, (struct moment){number - 1, time},
                                    (struct moment){number, time});
}

const struct finding *evidence_find_direct(const struct comparison *c, const char *group)
{
    for (guint i = 0; c && i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        PRE(f);
        if (!group || g_hash_table_contains(f->groups, group))
            return f;
    }
    return NULL;
}

bool evidence_may_concern(const struct finding *f, const char *group)
{
    return !group || g_hash_table_size(f->groups) == 0 || g_hash_table_contains(f->groups, group);
}

bool evidence_has_date(const struct comparison *c)
{
    for (guint i = 0; i < c->findings->len; i++)
        if (cause_answer_is(((struct finding *)c->findings->pdata[i])->answer, CAUSE_TIME))
            return true;
    return false;
}

/* Returns the moment before the first operation of a transition. All groups that it disturbs share
 * that moment. */
static struct moment find_transition_start(const struct timeline *t, uint64_t number,
                                           const char *transition)
{
    uint64_t first = number;
    for (uint64_t n = number - 1; transition && timeline_get(t, n); n--) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(t, n)) {
            if (o->kind != TIMELINE_ABSENCE && g_strcmp0(o->transition, transition) == 0)
                first = n;
        }
    }
    return (struct moment){first - 1, timeline_get(t, first)->time};
}

const struct comparison *evidence_find_first_operation(const struct recollection *past,
                                                       struct inquiry_cache *cache,
                                                       const struct disturbance *d,
                                                       struct search_goal *goal)
{
    for (uint64_t n = MAX(d->since + 1, timeline_first(past->timeline)); n <= d->position; n++) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(past->timeline, n)) {
            if (!g_hash_table_contains(d->members, o->resource) ||
                o->kind & (TIMELINE_ERASURE | TIMELINE_ABSENCE))
                continue;
            if (o->kind != TIMELINE_FAILURE) {
                goal->kind = o->kind;
                /* The instances of a clone can stop for different reasons at the same time. */
                if (d->is_of_clone && o->kind == TIMELINE_STOP) {
                    goal->instance = o->resource;
                    goal->node = outages_find_name(past->outages, o->node);
                }
                goal->end = find_transition_start(past->timeline, n, o->transition);
                goal->has_begun = true;
                return NULL;
            }
            const struct comparison *c = evidence_compare_entry(past, cache, n);
            if (evidence_find_direct(c, d->group)) /* Pacemaker ignores some failures */
                return c;
        }
    }
    return NULL;
}

const struct comparison *evidence_find_own_death(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d)
{
    for (uint64_t n = d->position; (n = timeline_find_death(past->timeline, n, d->since)); n--) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(past->timeline, n)) {
            if (g_hash_table_contains(d->members, o->resource) &&
                timeline_find_proof_of_death(past->timeline, n, o) > d->since &&
                evidence_find_direct(evidence_compare_entry(past, cache, n), d->group))
                return evidence_compare_entry(past, cache, n);
        }
    }
    return NULL;
}
