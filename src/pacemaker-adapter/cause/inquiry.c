/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/inquiry.h"

#include <string.h>

#include "pacemaker-adapter/cause/finding.h"
#include "pacemaker-adapter/cause/search.h"
#include "pacemaker-adapter/cib/option.h"

#define MAX_NAMED_CHANGES 3
#define MAX_HIDDEN_INPUTS 16
#define MAX_OWN_WRITES 8  /* one request can take several, and each costs a comparison */
#define REACTION_MS 60000 /* Pacemaker may not have acted yet on a change that is this recent */

static const struct comparison *compare_moments(const struct recollection *past,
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

static const struct comparison *compare_entry(const struct recollection *past,
                                              struct inquiry_cache *cache, uint64_t number)
{
    const int64_t time = timeline_get(past->timeline, number)->time;
    return compare_moments(past, cache, (struct moment){number - 1, time},
                           (struct moment){number, time});
}

/* ---- choosing among findings ---- */

/* Returns the first finding that concerns the group directly, or NULL. A group of NULL matches all. */
static const struct finding *find_direct_finding(const struct comparison *c, const char *group)
{
    for (guint i = 0; c && i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        PRE(f);
        if (!group || g_hash_table_contains(f->groups, group))
            return f;
    }
    return NULL;
}

/* A finding without groups, such as an option of the cluster, can concern any. A group of NULL matches all. */
static bool may_concern(const struct finding *f, const char *group)
{
    return !group || g_hash_table_size(f->groups) == 0 || g_hash_table_contains(f->groups, group);
}

/* A standby is enough to drive a group from its node. To other groups it may mean nothing, and its end to any. So if the same
 * write has also changed the configuration, that names the kind of the cause. */
static const struct finding *choose_leading_finding(const struct comparison *c, const char *group)
{
    const struct finding *first = find_direct_finding(c, group);
    PRE(first);
    if (group && !cause_answer_is(first->answer, CAUSE_REBALANCE))
        return first;
    for (guint i = 0; c->author && i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        if (cause_answer_is(f->answer, CAUSE_CONFIGURATION) && may_concern(f, group))
            return f;
    }
    return first;
}

static const char *find_group_name(const struct scope *s, const char *group)
{
    for (size_t i = 0; i < s->state->group_count; i++) {
        const struct cib_group *g = &s->state->groups[i];
        if (strcmp(g->id, group) == 0 && cib_plain_meta(g->xml, "clusapi-name"))
            return cib_plain_meta(g->xml, "clusapi-name");
    }
    return group;
}

/* "banned from node2" does not say who was, so the edit of another group than the disturbed one gets its name. */
static char *summarize_finding(const struct comparison *c, const struct finding *f, bool is_direct)
{
    g_autoptr(GList) groups = g_hash_table_get_keys(f->groups);
    const char *summary = json_text_field(f->answer, "summary");
    const bool is_edit = cause_answer_is(f->answer, CAUSE_CONFIGURATION) ||
                         cause_answer_is(f->answer, CAUSE_REQUEST);
    if (is_direct || !is_edit || !groups || groups->next)
        return g_strdup(summary);
    return g_strdup_printf("a change of %s: %s", find_group_name(c->after, groups->data), summary);
}

/* One write can have several changes, and it is unknown which of them has decided. */
static json_t *describe_findings(const struct comparison *c, const char *group)
{
    const struct finding *first = choose_leading_finding(c, group);
    json_t *answer = json_must(json_deep_copy(first->answer));
    g_autofree char *leading = summarize_finding(c, first, group);
    unsigned named = 1, others = 0;
    json_set_text(answer, "summary", leading);
    /* The service would name a request for this group, but this one was for something else. */
    if (!group && cause_answer_is(answer, CAUSE_REQUEST))
        json_object_del(answer, "own");
    if (!cause_answer_is(answer, CAUSE_CONFIGURATION) && !cause_answer_is(answer, CAUSE_ATTRIBUTE))
        return answer;
    for (guint i = 0; i < c->findings->len; i++) {
        const struct finding *f = c->findings->pdata[i];
        PRE(f);
        if (f == first)
            continue;
        g_autofree char *summary = summarize_finding(c, f, group);
        if (!may_concern(f, group) || named++ >= MAX_NAMED_CHANGES)
            others++;
        else
            cause_answer_set(answer, "summary", "%s; %s", json_text_field(answer, "summary"),
                             summary);
    }
    if (others > 0 && c->author)
        cause_answer_set(answer, "summary", "%s, with %u other %s",
                         json_text_field(answer, "summary"), others,
                         others == 1 ? "change" : "changes");
    return answer;
}

static struct inquiry_result conclude_directly(const struct comparison *c, const char *group)
{
    return (struct inquiry_result){.answer = describe_findings(c, group),
                                   .decided_ms = c->at_ms,
                                   .outage = find_direct_finding(c, group)->outage};
}

static struct inquiry_result give_up_inquiry(const char *summary)
{
    return (struct inquiry_result){.answer = cause_answer_create(CAUSE_UNKNOWN, "%s", summary)};
}

/* ---- the first operation ---- */

/* Returns the moment before the first operation of a transition. All groups that it disturbs share that moment. */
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

/* Finds the group's first operation among those that the report covers, and sets the goal from it. Returns the comparison if
 * that was a failure, otherwise NULL. */
static const struct comparison *find_first_operation(const struct recollection *past,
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
            const struct comparison *c = compare_entry(past, cache, n);
            if (find_direct_finding(c, d->group)) /* Pacemaker ignores some failures */
                return c;
        }
    }
    return NULL;
}

/* ---- dependencies ---- */

static GHashTable *list_affected_groups(const struct scope *s, const struct replay *v,
                                        unsigned kinds)
{
    GHashTable *groups = g_hash_table_new(g_str_hash, g_str_equal);
    GHashTableIter i;
    void *id;
    g_hash_table_iter_init(&i, v->transition->stopping);
    while (kinds & TIMELINE_STOP && g_hash_table_iter_next(&i, &id, NULL))
        scope_add_named(s, id, groups);
    g_hash_table_iter_init(&i, v->transition->starting);
    while (kinds & TIMELINE_START && g_hash_table_iter_next(&i, &id, NULL))
        scope_add_named(s, id, groups);
    return groups;
}

/* An agent withdraws its promotion score after a failure. Returns the failure with which the disturbance of the group had begun
 * before the comparison, or NULL. The result belongs to `cache`. */
static const struct finding *find_earlier_failure(const struct comparison *c,
                                                  struct inquiry_cache *cache, const char *group)
{
    const struct disturbances *all = c->past->disturbances;
    const struct disturbance *d = disturbances_find(all, disturbances_find_group_id(all, group));
    struct search_goal goal;
    if (!d || d->position > c->to.position || (d->is_over && d->ended_ms < c->at_ms) ||
        !finding_is_in_response(
            c, (struct response){d->began_ms, TIMELINE_STOP, .resources = d->members}))
        return NULL;
    return find_direct_finding(find_first_operation(c->past, cache, d, &goal), group);
}

/* Adds what the first cause says to the answer for a dependent group. */
static void add_root_cause(json_t *answer, const json_t *root)
{
    json_set_value(answer, "planned", json_incref(json_object_get(root, "planned")));
    json_set_text(answer, "key", json_text_field(root, "key"));
    if (json_object_get(root, "by"))
        json_set_text(answer, "by", json_text_field(root, "by"));
    if (!cause_answer_is(root, CAUSE_REQUEST))
        cause_answer_set(answer, "summary", "%s: %s", json_text_field(answer, "summary"),
                         json_text_field(root, "summary"));
}

/* Takes `answer`, and adds what is known about the other group and the first cause. */
static json_t *complete_dependency(const struct comparison *c, json_t *answer, struct tie tie)
{
    const char *id = disturbances_find_group_id(c->past->disturbances, tie.group);
    const struct finding *root = find_direct_finding(c, tie.root);
    if (id)
        json_set_text(answer, "group", id);
    if (!root)
        return answer;
    struct inquiry_cache cache = {0};
    const struct finding *failure = !c->author && cause_answer_is(root->answer, CAUSE_ATTRIBUTE)
                                        ? find_earlier_failure(c, &cache, tie.root)
                                        : NULL;
    add_root_cause(answer, (failure ? failure : root)->answer);
    /* A group inside a guest node has ended with it. Other dependents serve until they are stopped. */
    if (!tie.constraint && !failure && json_object_get(root->answer, "unnoticed_ms"))
        json_set_value(answer, "unnoticed_ms",
                       json_incref(json_object_get(root->answer, "unnoticed_ms")));
    comparison_destroy(cache.comparison);
    return answer;
}

/* Returns whether another group was already disturbed when this one's disturbance began. */
static bool was_disturbed_before(const struct recollection *past, const char *group,
                                 const struct disturbance *d)
{
    const struct disturbance *other = disturbances_find(
        past->disturbances, disturbances_find_group_id(past->disturbances, group));
    return other && other->position <= d->position &&
           (!other->is_over || other->ended_ms >= d->began_ms);
}

static json_t *explain_by_tie(const struct comparison *c, const char *group, GHashTable *affected,
                              GHashTable *roots)
{
    /* A new constraint exists only afterwards, and a failed guest node only before. */
    struct tie tie = scope_find_tie(c->after, group, affected, roots);
    tie = tie.group ? tie : scope_find_tie(c->before, group, affected, roots);
    if (!tie.group)
        return NULL;
    const char *name = find_group_name(c->after, tie.group);
    json_t *answer = tie.constraint
                         ? cause_answer_create(CAUSE_DEPENDENCY, "depends on %s (constraint %s)",
                                               name, tie.constraint)
                         : cause_answer_create(CAUSE_DEPENDENCY, "runs inside %s", name);
    return complete_dependency(c, answer, tie);
}

/* The scheduler also moves a group to free capacity, or to spread the load. The other group is named only if there is no
 * doubt which one it is. */
static json_t *explain_by_rival(const struct comparison *c, const struct replay *v,
                                const char *group, GHashTable *roots)
{
    const bool needs_capacity = scope_needs_capacity(c->after, group);
    g_autoptr(GHashTable) placed = list_affected_groups(c->after, v, TIMELINE_START);
    g_autoptr(GList) groups = g_hash_table_get_keys(roots);
    const char *rival = NULL;
    for (guint i = 0; i < c->findings->len; i++)
        if (may_concern(c->findings->pdata[i], group))
            return NULL;
    for (const GList *g = groups; g; g = g->next) {
        if (!g_hash_table_contains(placed, g->data) ||
            (needs_capacity && !scope_needs_capacity(c->after, g->data)))
            continue;
        if (rival)
            return NULL;
        rival = g->data;
    }
    if (!rival)
        return NULL;
    json_t *answer =
        cause_answer_create(CAUSE_DEPENDENCY, "gave way to %s%s", find_group_name(c->after, rival),
                            needs_capacity ? " for lack of capacity" : "");
    return complete_dependency(c, answer, (struct tie){.group = rival, .root = rival});
}

/* Returns the answer if the cause has affected another group, which has dragged this one along. Otherwise returns NULL. */
static json_t *explain_by_dependency(const struct comparison *c, const struct replay *v,
                                     const struct disturbance *d, bool has_stop)
{
    const struct finding *first = find_direct_finding(c, NULL);
    /* Clones start on a node that comes back, but that moves no other group. */
    const bool is_return = first && cause_answer_is(first->answer, CAUSE_REBALANCE);
    g_autoptr(GHashTable) affected = list_affected_groups(
        c->after, v, is_return ? TIMELINE_STOP : TIMELINE_STOP | TIMELINE_START);
    /* With on-fail=block nothing is done to the failed group, but those that need it stop. */
    if (first && cause_answer_is(first->answer, CAUSE_RESOURCE_FAILED)) {
        g_autoptr(GList) failed = g_hash_table_get_keys(first->groups);
        for (const GList *g = failed; g; g = g->next)
            g_hash_table_add(affected, g->data);
    }
    g_autoptr(GHashTable) roots = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GList) groups = g_hash_table_get_keys(affected);
    for (const GList *g = groups; g; g = g->next) {
        const bool is_root = first ? find_direct_finding(c, g->data) != NULL
                                   : was_disturbed_before(c->past, g->data, d);
        if (is_root && strcmp(g->data, d->group) != 0)
            g_hash_table_add(roots, g->data);
    }
    json_t *answer = explain_by_tie(c, d->group, affected, roots);
    return answer || !first || is_return || !has_stop ? answer
                                                      : explain_by_rival(c, v, d->group, roots);
}

/* ---- deaths that a cleanup reveals ---- */

/* A cleanup erases many resources, and their probes end in any order. The scheduler changes its mind with each of them, so its
 * turning point says little. */

/* Returns the comparison for a death of one of the group's resources that no earlier report has shown, or NULL. */
static const struct comparison *find_own_death(const struct recollection *past,
                                               struct inquiry_cache *cache,
                                               const struct disturbance *d)
{
    for (uint64_t n = d->position; (n = timeline_find_death(past->timeline, n, d->since)); n--) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(past->timeline, n)) {
            if (g_hash_table_contains(d->members, o->resource) &&
                timeline_find_proof_of_death(past->timeline, n, o) > d->since &&
                find_direct_finding(compare_entry(past, cache, n), d->group))
                return compare_entry(past, cache, n);
        }
    }
    return NULL;
}

/* A resource that was started by hand has no start in the timeline, but the scheduler knows that it runs. */
static bool awaits_start(const struct timeline_entry *e, const struct transition *t)
{
    TIMELINE_FOREACH_OPERATION (o, e) {
        if (o->kind == TIMELINE_ERASURE && t && g_hash_table_contains(t->starting, o->resource) &&
            !g_hash_table_contains(t->stopping, o->resource))
            return true;
    }
    return false;
}

/* Returns the answer if the group follows another one that has died up to the entry `last`, and is yet to start at `end`.
 * Otherwise returns NULL. */
static json_t *explain_by_death(const struct recollection *past, struct inquiry_cache *cache,
                                const char *group, uint64_t last, struct moment end)
{
    const struct replay *v = replay_find(cache->replays, end);
    unsigned count = 0;
    for (uint64_t n = last; v && (n = timeline_find_death(past->timeline, n, end.position)); n--) {
        if (!awaits_start(timeline_get(past->timeline, n), v->transition))
            continue;
        if (++count > MAX_HIDDEN_INPUTS)
            return cause_answer_create(CAUSE_UNKNOWN,
                                       "a cleanup has found too many resources stopped");
        const struct comparison *c = compare_entry(past, cache, n);
        const struct finding *death = find_direct_finding(c, NULL);
        if (!death)
            continue;
        g_autoptr(GHashTable) affected =
            list_affected_groups(c->after, v, TIMELINE_STOP | TIMELINE_START);
        json_t *answer = explain_by_tie(c, group, affected, death->groups);
        if (answer)
            return answer;
    }
    return NULL;
}

/* ---- ClusPort's own requests ---- */

static bool has_date(const struct comparison *c)
{
    for (guint i = 0; i < c->findings->len; i++)
        if (cause_answer_is(((struct finding *)c->findings->pdata[i])->answer, CAUSE_TIME))
            return true;
    return false;
}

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

/* Returns the answer if constraints tie the group to one that has changed, or NULL. */
static json_t *explain_by_changed_group(const struct comparison *c, const char *group)
{
    const struct cluster_state *s = c->after->state;
    g_autoptr(GHashTable) all = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) changed = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->group_count; i++) {
        g_hash_table_add(all, (char *)s->groups[i].id);
        if (find_direct_finding(c, s->groups[i].id))
            g_hash_table_add(changed, (char *)s->groups[i].id);
    }
    return explain_by_tie(c, group, all, changed);
}

static bool does_change_concern(const struct comparison *c, const char *group)
{
    json_auto_t *dependency = explain_by_changed_group(c, group);
    return dependency || find_direct_finding(c, group);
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
        const struct comparison *c = compare_moments(past, cache, (struct moment){n - 1, e->time},
                                                     (struct moment){n, goal->end.time});
        if (!c || has_date(c))
            return NULL;
        if (does_change_concern(c, d->group))
            return c;
        const struct finding *other = find_direct_finding(c, NULL);
        if (other && cause_answer_is(other->answer, CAUSE_REBALANCE))
            return NULL; /* it may have undone a drain */
    }
    return NULL;
}

static bool may_entry_concern(const struct recollection *past, uint64_t number, const char *group)
{
    struct inquiry_cache cache = {0};
    const struct comparison *c = compare_entry(past, &cache, number);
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
    const struct finding *f = find_direct_finding(c, d->group);
    if (!f || !f->forces_stop)
        return false;
    if (!goal->node || !cause_answer_is(f->answer, CAUSE_STANDBY))
        return true;
    /* A drain stops only one instance of a clone. */
    const struct cib_node *drained = scope_find_node(c->after, json_text_field(f->answer, "node"));
    return drained && strcmp(drained->name, goal->node) == 0;
}

/* Returns whether the write is the last input before the stop, and a replay shows that no earlier one has led to it. */
static bool has_write_decided(const struct comparison *own, const GPtrArray *replays,
                              const struct search_goal *goal)
{
    const struct replay *v = replay_find(replays, own->from);
    for (uint64_t n = goal->end.position; n > own->to.position; n--)
        if (timeline_get(own->past->timeline, n)->is_input)
            return false;
    return v && v->transition && !replay_has_action(v, goal->resources, goal->kind);
}

struct inquiry_result inquiry_explain_by_request(const struct recollection *past,
                                                 struct inquiry_cache *cache,
                                                 const struct disturbance *d)
{
    struct search_goal goal = {d->members, TIMELINE_STOP};
    find_first_operation(past, cache, d, &goal);
    const struct comparison *c = find_own_write(past, cache, d, &goal);
    if (!c || !is_stop_forced(c, d, &goal) ||
        (is_write_contested(c, d, &goal, 0) && !has_write_decided(c, cache->replays, &goal)))
        return (struct inquiry_result){0};
    return conclude_directly(c, d->group);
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
        const struct comparison *c = compare_moments(past, cache, (struct moment){n - 1, e->time},
                                                     (struct moment){n, goal->end.time});
        if (!c || has_date(c) || !e->is_attribute)
            return NULL;
        if (!does_change_concern(c, d->group))
            continue;
        const struct finding *f = find_direct_finding(c, d->group);
        return f && json_object_get(f->answer, "own") ? c : NULL;
    }
    return NULL;
}

/* Without the scheduler, a request is the cause if it forces the stop or is the only candidate. */
static struct inquiry_result explain_without_replay(const struct recollection *past,
                                                    struct inquiry_cache *cache,
                                                    const struct disturbance *d,
                                                    const struct search_goal *goal,
                                                    const char *excuse)
{
    const struct comparison *score = find_score_after_resume(past, cache, d, goal);
    if (score)
        return conclude_directly(score, d->group);
    const struct comparison *c = find_own_write(past, cache, d, goal);
    if (!c || (!is_stop_forced(c, d, goal) && is_write_contested(c, d, goal, MAX_HIDDEN_INPUTS)))
        return give_up_inquiry(excuse);
    if (find_direct_finding(c, d->group))
        return conclude_directly(c, d->group);
    return (struct inquiry_result){.answer = explain_by_changed_group(c, d->group)};
}

/* ---- the inquiry ---- */

/* Between a cleanup and its probe the scheduler takes the resource for stopped, and so wants to restart all that follows it. That
 * hides later changes. Returns the comparison for the only one of them that concerns the group, or NULL. */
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
        if (!find_direct_finding(compare_entry(past, cache, n), group))
            continue;
        if (found)
            return NULL;
        found = n;
    }
    return found ? compare_entry(past, cache, found) : NULL;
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
    /* A change to other groups can make the scheduler stop this one, but cannot end it without a stop. */
    const bool has_stop = goal->kind == TIMELINE_STOP;
    const uint64_t turn = found.after.position;
    const bool is_cleanup =
        timeline_get(past->timeline, turn)->is_erasure && found.before.position < turn;
    json_t *answer = explain_by_death(past, cache, d->group, is_cleanup ? end.position : turn, end);
    if (answer)
        return (struct inquiry_result){.answer = answer};
    const struct comparison *c =
        is_cleanup ? find_change_behind_cleanup(past, cache, d->group, turn, end.position) : NULL;
    c = c ? c : compare_moments(past, cache, found.before, found.after);
    if (!c)
        return give_up_inquiry("the deciding change was not seen");
    const struct replay *v = replay_find(cache->replays, found.after);
    if (find_direct_finding(c, d->group))
        return excuse_return(c, v, conclude_directly(c, d->group));
    answer = explain_by_dependency(c, v, d, has_stop);
    if (answer)
        return excuse_return(c, v, (struct inquiry_result){.answer = answer});
    /* If operations went on while time passed, a finding may be a coincidence. */
    const bool is_sole_difference =
        found.before.position == found.after.position || found.before.time == found.after.time;
    if (is_sole_difference && has_stop && find_direct_finding(c, NULL))
        return excuse_return(c, v, conclude_directly(c, NULL));
    return give_up_inquiry("no change explains it");
}

/* While the CIB stays as it is, several rules can turn and failures expire. */
static bool has_several_dates(const struct recollection *past, struct inquiry_cache *cache,
                              struct search_result found)
{
    const struct comparison *c = found.before.position == found.after.position
                                     ? compare_moments(past, cache, found.before, found.after)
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
    const struct comparison *failure = find_own_death(past, cache, d);
    failure = failure ? failure : find_first_operation(past, cache, d, &goal);
    /* The result of a replica's failure can be held up until the loss of the primary is noticed. */
    if (failure && !d->has_lost_primary)
        return conclude_directly(failure, d->group);
    /* A stop has a reason of its own. But if one report shows it with the loss of a node, the worse of the two decides. */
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
        return explain_without_replay(past, cache, d, &goal, "the scheduler gave no answer");
    return give_up_inquiry("no change explains it");
}

/* Sets the goal, and returns the moment just before the last input that precedes the group's first operation. Its position is 0 if
 * there is none. */
static struct moment find_last_input(const struct recollection *past, struct inquiry_cache *cache,
                                     const struct disturbance *d, struct search_goal *goal)
{
    const struct timeline *t = past->timeline;
    *goal = (struct search_goal){d->members, TIMELINE_STOP};
    find_first_operation(past, cache, d, goal);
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
        /* The comparison reaches until the operation, so it finds the rules that have turned since. */
        const struct comparison *c = compare_moments(
            past, cache, before, (struct moment){before.position + 1, goal.end.time});
        if (find_direct_finding(c, d->group) && !has_date(c))
            return conclude_directly(c, d->group);
    }
    return explain_without_replay(past, cache, d, &goal, "the search for its cause took too long");
}

/* Adds the disturbed groups that depend on the one that has failed. */
static struct inquiry_result conclude_with_dependents(const struct comparison *c, const char *group)
{
    const struct inquiry_result result = conclude_directly(c, group);
    g_autoptr(GHashTable) disturbed = disturbances_list_groups(c->past->disturbances);
    g_autoptr(GHashTable) failed = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GList) groups = g_hash_table_get_keys(disturbed);
    json_auto_t *ids = json_must(json_array());
    g_hash_table_add(failed, (char *)group);
    for (const GList *g = groups; g; g = g->next)
        if (scope_find_tie(c->after, g->data, disturbed, failed).group)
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
            if (find_direct_finding(compare_entry(past, cache, n), d->group))
                return conclude_with_dependents(compare_entry(past, cache, n), d->group);
            if (o->interval_ms > 0)
                unnoticed_ms = o->unnoticed_ms;
        }
    }
    /* The service itself names a failure that Pacemaker ignores, but cannot date it. */
    const struct inquiry_result result = give_up_inquiry("the failure was not seen");
    if (unnoticed_ms > 0)
        json_set_value(result.answer, "unnoticed_ms", json_integer(unnoticed_ms));
    return result;
}
