/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/own_request.h"

#include <string.h>

#include "pacemaker-adapter/cause/dependency.h"

#define MAX_OWN_WRITES 8  /* one request can take several, and each costs a comparison */
#define REACTION_MS 60000 /* Pacemaker may not have acted yet on a change that is this recent */

static bool is_own_write(const struct timeline_entry *e)
{
    return strcmp(json_text_field(e->author, "program"), ADAPTER_NAME) == 0;
}

/* Returns whether Pacemaker has acted on the group, so that earlier changes are spent. */
static bool has_action_on_group(const struct timeline_entry *e, const struct disturbance *d)
{
    TIMELINE_FOREACH_OPERATION (o, e) {
        const bool is_action = o->kind == TIMELINE_START || o->kind == TIMELINE_STOP;
        if (is_action && g_hash_table_contains(d->members, o->resource))
            return true;
    }
    return false;
}

static bool does_change_concern(const struct comparison *c, const char *group)
{
    json_auto_t *dependency = dependency_explain_by_changed_group(c, group);
    return dependency || evidence_find_direct(c, group);
}

/* Agents set attributes all the time, and Pacemaker cancels a monitor for each change of role. */
static bool is_routine_change(const struct timeline_entry *e)
{
    return e->is_attribute || e->is_cancellation;
}

/* Returns the comparison for the last of ClusPort's writes that concerns the group, before it began
 * to stop. Returns NULL if a later change is a cause of its own, such as a failure, a lost node or
 * another tool's edit. */
static const struct comparison *find_own_write(const struct recollection *past,
                                               struct inquiry_cache *cache,
                                               const struct disturbance *d,
                                               const struct search_goal *goal)
{
    const struct timeline *t = past->timeline;
    unsigned count = 0;
    if (!goal->has_begun || goal->kind != TIMELINE_STOP)
        return NULL;
    for (uint64_t n = goal->end.position; timeline_get(t, n) && count < MAX_OWN_WRITES; n--) {
        const struct timeline_entry *e = timeline_get(t, n);
        if (has_action_on_group(e, d))
            return NULL;
        if (!is_own_write(e)) {
            if (e->is_input && !is_routine_change(e))
                return NULL;
            continue;
        }
        count++;
        const struct comparison *c = evidence_compare_moments(
            past, cache, (struct moment){n - 1, e->time}, (struct moment){n, goal->end.time});
        if (!c || evidence_has_date(c))
            return NULL;
        if (does_change_concern(c, d->group))
            return c;
        const struct finding *other = evidence_find_direct(c, NULL);
        if (other && cause_answer_is(other->answer, CAUSE_REBALANCE))
            return NULL; /* it may have undone a drain */
    }
    return NULL;
}

static bool may_entry_concern(const struct recollection *past, uint64_t number, const char *group)
{
    struct inquiry_cache cache = {0};
    const struct comparison *c = evidence_compare_entry(past, &cache, number);
    const bool may = !c || does_change_concern(c, group);
    comparison_destroy(cache.comparison);
    return may;
}

/* Returns whether a change shortly before ClusPort's write, or after it, may be the cause instead.
 * It examines at most `budget` routine ones, and takes any further one for such a change. */
static bool is_write_contested(const struct comparison *own, const struct disturbance *d,
                               const struct search_goal *goal, unsigned budget)
{
    const struct timeline *t = own->past->timeline;
    for (uint64_t n = goal->end.position; timeline_get(t, n); n--) {
        const struct timeline_entry *e = timeline_get(t, n);
        if (e->at_ms < own->at_ms - REACTION_MS || has_action_on_group(e, d))
            return false;
        if (!e->is_input || is_own_write(e))
            continue;
        if (!is_routine_change(e) || budget == 0 || may_entry_concern(own->past, n, d->group))
            return true;
        budget--;
    }
    return false;
}

static bool is_stop_forced(const struct comparison *c, const struct disturbance *d,
                           const struct search_goal *goal)
{
    const struct finding *f = evidence_find_direct(c, d->group);
    if (!f || !f->forces_stop)
        return false;
    if (!goal->node || !cause_answer_is(f->answer, CAUSE_STANDBY))
        return true;
    /* A drain stops only one instance of a clone. */
    const struct cib_node *drained = scope_find_node(c->after, json_text_field(f->answer, "node"));
    return drained && strcmp(drained->name, goal->node) == 0;
}

/* Returns whether the write is the last input before the stop, and a replay shows that no earlier
 * one has led to it. */
static bool has_write_decided(const struct comparison *own, const GPtrArray *replays,
                              const struct search_goal *goal)
{
    const struct replay *v = replay_find(replays, own->from);
    for (uint64_t n = goal->end.position; n > own->to.position; n--)
        if (timeline_get(own->past->timeline, n)->is_input)
            return false;
    return v && v->transition && !replay_has_action(v, goal->resources, goal->kind);
}

struct inquiry_result own_request_explain(const struct recollection *past,
                                          struct inquiry_cache *cache, const struct disturbance *d)
{
    struct search_goal goal = {d->members, TIMELINE_STOP};
    evidence_find_first_operation(past, cache, d, &goal);
    const struct comparison *c = find_own_write(past, cache, d, &goal);
    if (!c || !is_stop_forced(c, d, &goal) ||
        (is_write_contested(c, d, &goal, 0) && !has_write_decided(c, cache->replays, &goal)))
        return (struct inquiry_result){0};
    return conclusion_draw(c, d->group);
}

/* After a resume a primary moves back only when the replica there has started, and set its score.
 * Returns the comparison if that score is the last change that concerns the group, or NULL. */
static const struct comparison *find_score_after_resume(const struct recollection *past,
                                                        struct inquiry_cache *cache,
                                                        const struct disturbance *d,
                                                        const struct search_goal *goal)
{
    const struct timeline *t = past->timeline;
    unsigned count = 0;
    if (!goal->has_begun || !d->is_of_clone)
        return NULL;
    for (uint64_t n = goal->end.position; timeline_get(t, n) && count < MAX_HIDDEN_INPUTS; n--) {
        const struct timeline_entry *e = timeline_get(t, n);
        if (!e->is_input)
            continue;
        count++;
        const struct comparison *c = evidence_compare_moments(
            past, cache, (struct moment){n - 1, e->time}, (struct moment){n, goal->end.time});
        if (!c || evidence_has_date(c) || !e->is_attribute)
            return NULL;
        if (!does_change_concern(c, d->group))
            continue;
        const struct finding *f = evidence_find_direct(c, d->group);
        return f && json_object_get(f->answer, "own") ? c : NULL;
    }
    return NULL;
}

struct inquiry_result own_request_explain_without_replay(const struct recollection *past,
                                                         struct inquiry_cache *cache,
                                                         const struct disturbance *d,
                                                         const struct search_goal *goal,
                                                         const char *excuse)
{
    const struct comparison *score = find_score_after_resume(past, cache, d, goal);
    if (score)
        return conclusion_draw(score, d->group);
    const struct comparison *c = find_own_write(past, cache, d, goal);
    if (!c || (!is_stop_forced(c, d, goal) && is_write_contested(c, d, goal, MAX_HIDDEN_INPUTS)))
        return conclusion_give_up(excuse);
    if (evidence_find_direct(c, d->group))
        return conclusion_draw(c, d->group);
    return (struct inquiry_result){.answer = dependency_explain_by_changed_group(c, d->group)};
}
