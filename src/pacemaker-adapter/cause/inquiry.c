/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/inquiry.h"

#include "pacemaker-adapter/cause/dependency.h"
#include "pacemaker-adapter/cause/own_request.h"
#include "pacemaker-adapter/cause/search.h"

/* Between a cleanup and its probe the scheduler takes the resource for stopped, and so wants to
 * restart all that follows it. That hides later changes. Returns the comparison for the only one of
 * them that concerns the group, or NULL. */
static const struct comparison *find_change_behind_cleanup(const struct recollection *past,
                                                           struct inquiry_cache *cache,
                                                           const char *group, uint64_t cleanup,
                                                           uint64_t end)
{
    uint64_t found = 0;
    unsigned count = 0;
    for (uint64_t n = cleanup + 1; n <= end; n++) {
        const struct timeline_entry *e = timeline_get(past->timeline, n);
        if (!e->is_input || e->is_erasure)
            continue;
        if (++count > MAX_HIDDEN_INPUTS)
            return NULL;
        if (!evidence_find_direct(evidence_compare_entry(past, cache, n), group))
            continue;
        if (found)
            return NULL;
        found = n;
    }
    return found ? evidence_compare_entry(past, cache, found) : NULL;
}

/* If attributes have drawn resources to their node, and driven none away, nothing has failed: the
 * node is healthy again, and the move is as planned as that after a cleanup. */
static struct inquiry_result excuse_return(const struct comparison *c, const struct replay *v,
                                           struct inquiry_result result)
{
    const char *target = NULL;
    for (guint i = 0; v && v->transition && i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        if (!f->node || g_hash_table_contains(v->transition->left, f->node))
            return result;
        if (!target && g_hash_table_contains(v->transition->entered, f->node))
            target = f->node;
    }
    if (target) {
        json_set_value(result.answer, "planned", json_true());
        cause_answer_set(result.answer, "summary", "%s, so %s is now preferred",
                         json_text_field(result.answer, "summary"), target);
    }
    return result;
}

static struct inquiry_result explain_turning_point(const struct recollection *past,
                                                   struct inquiry_cache *cache,
                                                   const struct disturbance *d,
                                                   struct search_result found,
                                                   const struct search_goal *goal)
{
    const struct moment end = goal->end;
    /* A change to other groups can make the scheduler stop this one, but cannot end it without a
     * stop. */
    const bool has_stop = goal->kind == TIMELINE_STOP;
    const uint64_t turn = found.after.position;
    const bool is_cleanup =
        timeline_get(past->timeline, turn)->is_erasure && found.before.position < turn;
    json_t *answer =
        dependency_explain_by_death(past, cache, d->group, is_cleanup ? end.position : turn, end);
    if (answer)
        return (struct inquiry_result){.answer = answer};
    const struct comparison *c =
        is_cleanup ? find_change_behind_cleanup(past, cache, d->group, turn, end.position) : NULL;
    c = c ? c : evidence_compare_moments(past, cache, found.before, found.after);
    if (!c)
        return conclusion_give_up("the deciding change was not seen");
    const struct replay *v = replay_find(cache->replays, found.after);
    if (evidence_find_direct(c, d->group))
        return excuse_return(c, v, conclusion_draw(c, d->group));
    answer = dependency_explain(c, v, d, has_stop);
    if (answer)
        return excuse_return(c, v, (struct inquiry_result){.answer = answer});
    /* If operations went on while time passed, a finding may be a coincidence. */
    const bool is_sole_difference =
        found.before.position == found.after.position || found.before.time == found.after.time;
    if (is_sole_difference && has_stop && evidence_find_direct(c, NULL))
        return excuse_return(c, v, conclusion_draw(c, NULL));
    /* The scheduler acts on a request for an unprobed resource only when the probe has answered. */
    return own_request_explain_without_replay(past, cache, d, goal, "no change explains it");
}

/* While the CIB stays as it is, several rules can turn and failures expire. */
static bool has_several_dates(const struct recollection *past, struct inquiry_cache *cache,
                              struct search_result found)
{
    const struct comparison *c =
        found.before.position == found.after.position
            ? evidence_compare_moments(past, cache, found.before, found.after)
            : NULL;
    return c && c->findings->len > 1;
}

/* The cause of an earlier start does not explain this one. */
static bool was_started_since(const struct timeline *t, const struct disturbance *d, uint64_t turn)
{
    for (uint64_t n = turn + 1; n <= d->since; n++) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(t, n)) {
            if (o->kind == TIMELINE_START && g_hash_table_contains(d->members, o->resource))
                return true;
        }
    }
    return false;
}

struct inquiry_result inquiry_explain(const struct recollection *past, struct inquiry_cache *cache,
                                      const struct disturbance *d)
{
    struct search_goal goal = {d->members, TIMELINE_STOP, {d->position, d->time}};
    const struct comparison *failure = evidence_find_own_death(past, cache, d);
    failure = failure ? failure : evidence_find_first_operation(past, cache, d, &goal);
    /* The result of a replica's failure can be held up until the loss of the primary is noticed. */
    if (failure && !d->has_lost_primary)
        return conclusion_draw(failure, d->group);
    /* A stop has a reason of its own. But if one report shows it with the loss of a node, the worse
     * of the two decides. */
    const bool is_new_loss = d->outage && (d->has_lost_primary ||
                                           (d->outage->began_ms == d->began_ms && !d->has_failure));
    if (is_new_loss || (d->outage && !(goal.has_begun && goal.kind == TIMELINE_STOP)))
        return (struct inquiry_result){.answer = json_must(json_deep_copy(d->outage->answer)),
                                       .outage = d->outage};

    struct search_result found = search_turning_point(past->timeline, cache->replays, &goal);
    if (found.outcome == SEARCH_FOUND && has_several_dates(past, cache, found))
        found = search_turning_second(cache->replays, &goal, found);
    if (found.outcome == SEARCH_NEEDS_REPLAY)
        return (struct inquiry_result){.needed = found.after};
    if (found.outcome == SEARCH_FOUND &&
        !(goal.kind == TIMELINE_START &&
          was_started_since(past->timeline, d, found.after.position)))
        return explain_turning_point(past, cache, d, found, &goal);
    if (found.outcome == SEARCH_UNANSWERED)
        return own_request_explain_without_replay(past, cache, d, &goal,
                                                  "the scheduler gave no answer");
    return conclusion_give_up("no change explains it");
}

struct inquiry_result inquiry_explain_by_request(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d)
{
    return own_request_explain(past, cache, d);
}

/* Sets the goal, and returns the moment just before the last input that precedes the group's first
 * operation. Its position is 0 if there is none. */
static struct moment find_last_input(const struct recollection *past, struct inquiry_cache *cache,
                                     const struct disturbance *d, struct search_goal *goal)
{
    const struct timeline *t = past->timeline;
    *goal = (struct search_goal){d->members, TIMELINE_STOP};
    evidence_find_first_operation(past, cache, d, goal);
    for (uint64_t n = goal->end.position;
         goal->has_begun && timeline_get(t, n - 1) && !timeline_get(t, n - 1)->is_incomplete; n--)
        if (timeline_get(t, n)->is_input)
            return (struct moment){was_started_since(t, d, n) ? 0 : n - 1,
                                   timeline_get(t, n)->time};
    return (struct moment){0};
}

struct moment inquiry_choose_replay(const struct recollection *past, struct inquiry_cache *cache,
                                    const struct disturbance *d, struct moment needed)
{
    struct search_goal goal;
    const struct moment before = find_last_input(past, cache, d, &goal);
    return before.position && !replay_find(cache->replays, before) ? before : needed;
}

struct inquiry_result inquiry_explain_in_haste(const struct recollection *past,
                                               struct inquiry_cache *cache,
                                               const struct disturbance *d)
{
    struct search_goal goal;
    const struct moment before = find_last_input(past, cache, d, &goal);
    const struct replay *v = replay_find(cache->replays, before);
    if (v && v->transition && !replay_has_action(v, goal.resources, goal.kind)) {
        /* The comparison reaches until the operation, so it finds the rules that have turned
         * since. */
        const struct comparison *c = evidence_compare_moments(
            past, cache, before, (struct moment){before.position + 1, goal.end.time});
        if (evidence_find_direct(c, d->group) && !evidence_has_date(c))
            return conclusion_draw(c, d->group);
    }
    return own_request_explain_without_replay(past, cache, d, &goal,
                                              "the search for its cause took too long");
}

/* Adds the disturbed groups that depend on the one that has failed. */
static struct inquiry_result conclude_with_dependents(const struct comparison *c, const char *group)
{
    const struct inquiry_result result = conclusion_draw(c, group);
    g_autoptr(GHashTable) disturbed = disturbances_list_groups(c->past->disturbances);
    g_autoptr(GHashTable) failed = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GList) groups = g_hash_table_get_keys(disturbed);
    json_auto_t *ids = json_must(json_array());
    g_hash_table_add(failed, (char *)group);
    for (const GList *g = groups; g; g = g->next)
        if (scope_find_tie(c->after, NULL, g->data, disturbed, failed).group)
            json_array_append_new(
                ids, json_string(disturbances_find_group_id(c->past->disturbances, g->data)));
    if (json_array_size(ids) > 0)
        json_set_value(result.answer, "dependents", json_incref(ids));
    return result;
}

struct inquiry_result inquiry_explain_failure(const struct recollection *past,
                                              struct inquiry_cache *cache,
                                              const struct disturbance *d)
{
    int64_t unnoticed_ms = 0;
    for (uint64_t n = MAX(d->since + 1, timeline_first(past->timeline)); n <= d->position; n++) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(past->timeline, n)) {
            if (!o->has_failed || !g_hash_table_contains(d->members, o->resource))
                continue;
            if (evidence_find_direct(evidence_compare_entry(past, cache, n), d->group))
                return conclude_with_dependents(evidence_compare_entry(past, cache, n), d->group);
            if (o->interval_ms > 0)
                unnoticed_ms = o->unnoticed_ms;
        }
    }
    /* The service itself names a failure that Pacemaker ignores, but cannot date it. */
    const struct inquiry_result result = conclusion_give_up("the failure was not seen");
    if (unnoticed_ms > 0)
        json_set_value(result.answer, "unnoticed_ms", json_integer(unnoticed_ms));
    return result;
}
