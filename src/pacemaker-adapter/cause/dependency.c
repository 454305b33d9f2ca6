/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/dependency.h"

#include <string.h>

#include "pacemaker-adapter/cause/conclusion.h"
#include "pacemaker-adapter/cause/finding.h"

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

/* An agent withdraws its promotion score after a failure. Returns the failure with which the
 * disturbance of the group had begun before the comparison, or NULL. The result belongs to
 * `cache`. */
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
    return evidence_find_direct(evidence_find_first_operation(c->past, cache, d, &goal), group);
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
    const struct finding *root = evidence_find_direct(c, tie.root);
    if (id)
        json_set_text(answer, "group", id);
    if (!root)
        return answer;
    struct inquiry_cache cache = {0};
    const struct finding *failure = !c->author && cause_answer_is(root->answer, CAUSE_ATTRIBUTE)
                                        ? find_earlier_failure(c, &cache, tie.root)
                                        : NULL;
    add_root_cause(answer, (failure ? failure : root)->answer);
    /* A group inside a guest node has ended with it. Other dependents serve until they are
     * stopped. */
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

static json_t *explain_by_tie(const struct comparison *c, const struct replay *v, const char *group,
                              GHashTable *affected, GHashTable *roots)
{
    /* A new constraint exists only afterwards, and a failed guest node only before. */
    struct tie tie = scope_find_tie(c->after, v, group, affected, roots);
    tie = tie.group ? tie : scope_find_tie(c->before, v, group, affected, roots);
    if (!tie.group)
        return NULL;
    const char *name = conclusion_find_group_name(c->after, tie.group);
    json_t *answer = tie.constraint
                         ? cause_answer_create(CAUSE_DEPENDENCY, "depends on %s (constraint %s)",
                                               name, tie.constraint)
                         : cause_answer_create(CAUSE_DEPENDENCY, "runs inside %s", name);
    return complete_dependency(c, answer, tie);
}

/* Returns the only one of `candidates` that is placed anew and competes with the group, or NULL. */
static const char *find_sole_rival(const struct scope *s, const char *group, GHashTable *candidates,
                                   GHashTable *placed)
{
    const bool needs_capacity = scope_needs_capacity(s, group);
    g_autoptr(GList) groups = g_hash_table_get_keys(candidates);
    const char *rival = NULL;
    for (const GList *g = groups; g; g = g->next) {
        if (!g_hash_table_contains(placed, g->data) || strcmp(g->data, group) == 0 ||
            (needs_capacity && !scope_needs_capacity(s, g->data)))
            continue;
        if (rival)
            return NULL;
        rival = g->data;
    }
    return rival;
}

/* The scheduler also moves a group to free capacity, or to spread the load. The other group is
 * named only if there is no doubt which one it is. */
static json_t *explain_by_rival(const struct comparison *c, const struct replay *v,
                                const char *group, GHashTable *affected, GHashTable *roots)
{
    const bool needs_capacity = scope_needs_capacity(c->after, group);
    g_autoptr(GHashTable) placed = list_affected_groups(c->after, v, TIMELINE_START);
    for (guint i = 0; i < c->findings->len; i++)
        if (evidence_may_concern(c->findings->pdata[i], group))
            return NULL;
    const char *rival = find_sole_rival(c->after, group, roots, placed), *root = rival;
    /* The rival may only follow what the cause has struck, such as its storage. */
    if (!rival && needs_capacity && (rival = find_sole_rival(c->after, group, placed, placed)))
        root = scope_find_tie(c->after, v, rival, affected, roots).root;
    if (!root)
        return NULL;
    json_t *answer = cause_answer_create(CAUSE_DEPENDENCY, "gave way to %s%s",
                                         conclusion_find_group_name(c->after, rival),
                                         needs_capacity ? " for lack of capacity" : "");
    return complete_dependency(c, answer, (struct tie){.group = rival, .root = root});
}

json_t *dependency_explain(const struct comparison *c, const struct replay *v,
                           const struct disturbance *d, bool has_stop)
{
    const struct finding *first = evidence_find_direct(c, NULL);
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
        const bool is_root = first ? evidence_find_direct(c, g->data) != NULL
                                   : was_disturbed_before(c->past, g->data, d);
        if (is_root && strcmp(g->data, d->group) != 0)
            g_hash_table_add(roots, g->data);
    }
    json_t *answer = explain_by_tie(c, v, d->group, affected, roots);
    return answer || !first || is_return || !has_stop
               ? answer
               : explain_by_rival(c, v, d->group, affected, roots);
}

json_t *dependency_explain_by_changed_group(const struct comparison *c, const char *group)
{
    const struct cluster_state *s = c->after->state;
    g_autoptr(GHashTable) all = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) changed = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->group_count; i++) {
        g_hash_table_add(all, (char *)s->groups[i].id);
        if (evidence_find_direct(c, s->groups[i].id))
            g_hash_table_add(changed, (char *)s->groups[i].id);
    }
    return explain_by_tie(c, NULL, group, all, changed);
}

/* ---- deaths that a cleanup reveals ---- */

/* A cleanup erases many resources, and their probes end in any order. The scheduler changes its
 * mind with each of them, so its turning point says little. */

/* A resource that was started by hand has no start in the timeline, but the scheduler knows that it
 * runs. */
static bool awaits_start(const struct timeline_entry *e, const struct transition *t)
{
    TIMELINE_FOREACH_OPERATION (o, e) {
        if (o->kind == TIMELINE_ERASURE && t && g_hash_table_contains(t->starting, o->resource) &&
            !g_hash_table_contains(t->stopping, o->resource))
            return true;
    }
    return false;
}

json_t *dependency_explain_by_death(const struct recollection *past, struct inquiry_cache *cache,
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
        const struct comparison *c = evidence_compare_entry(past, cache, n);
        const struct finding *death = evidence_find_direct(c, NULL);
        if (!death)
            continue;
        g_autoptr(GHashTable) affected =
            list_affected_groups(c->after, v, TIMELINE_STOP | TIMELINE_START);
        json_t *answer = explain_by_tie(c, NULL, group, affected, death->groups);
        if (answer)
            return answer;
    }
    return NULL;
}
