/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/search.h"

/* The cause is nearly always among the latest moments. Only after these do the steps grow. */
#define SINGLE_STEPS 8
/* After these steps the latest edit is tried, because an election can put a dozen moments between
 * it and its effect. */
#define STEPS_BEFORE_EDIT 2
#define MAX_MOMENTS_AFTER_EDIT 32
/* A change can be undone between the scheduler's run and its first operation, which notifications
 * can delay by minutes. */
#define MAX_UNDONE_MOMENTS 4
#define MAX_UNDONE_SECONDS 2 /* applies only if no operation was seen */

struct candidate {
    struct moment moment;
    /* No step leaps over it, because an earlier disturbance or a gap lies before it. */
    bool is_barrier;
};

struct search {
    const GPtrArray *replays;
    const struct search_goal *goal;
    GArray *candidates; /* the latest one is first */
    struct search_result result;
    bool is_interrupted;
};

static const struct candidate *candidate_at(const struct search *s, guint index)
{
    return &g_array_index(s->candidates, struct candidate, index);
}

static void add_candidate(struct search *s, uint64_t position, int64_t time, bool is_barrier)
{
    const struct candidate c = {{position, time}, is_barrier};
    const guint count = s->candidates->len;
    struct candidate *last =
        count ? &g_array_index(s->candidates, struct candidate, count - 1) : NULL;
    if (last && last->moment.position == position && last->moment.time == time)
        last->is_barrier = last->is_barrier || is_barrier;
    else
        g_array_append_val(s->candidates, c);
}

/* A disturbance has no stop if its node was fenced, so a start shows it too. */
static bool has_earlier_action(const struct timeline_entry *e, const struct search_goal *goal)
{
    TIMELINE_FOREACH_OPERATION (o, e) {
        if ((o->kind == TIMELINE_START || (o->kind == goal->kind && !o->is_pending)) &&
            g_hash_table_contains(goal->resources, o->resource))
            return true;
    }
    return false;
}

/* Neighbouring candidates differ in one thing: an input, the time, or the progress of
 * operations. */
static void list_candidates(struct search *s, const struct timeline *t)
{
    const struct timeline_entry *e = timeline_get(t, s->goal->end.position);
    int64_t next_input_time = s->goal->end.time;
    bool precedes_input = true;
    for (uint64_t position = s->goal->end.position; e; e = timeline_get(t, --position)) {
        if (e->is_incomplete) {
            precedes_input = precedes_input || e->is_input;
            continue;
        }
        const bool is_barrier = e->is_gap || has_earlier_action(e, s->goal);
        if (precedes_input)
            add_candidate(s, position, next_input_time, false);
        if (precedes_input || e->is_input || is_barrier || position == timeline_first(t))
            add_candidate(s, position, e->time, is_barrier);
        precedes_input = e->is_input;
        next_input_time = e->time;
    }
}

/* Returns whether the scheduler wants the action at a moment. Without a replay the search is
 * interrupted. */
static bool is_wanted_then(struct search *s, struct moment moment)
{
    const struct replay *v = replay_find(s->replays, moment);
    if (v && v->transition && s->goal->node)
        return replay_has_stop_on(v, s->goal->instance, s->goal->node);
    if (v && v->transition)
        return replay_has_action(v, s->goal->resources, s->goal->kind);
    if (!s->is_interrupted)
        s->result = (struct search_result){.outcome = v ? SEARCH_UNANSWERED : SEARCH_NEEDS_REPLAY,
                                           .after = moment};
    s->is_interrupted = true;
    return false;
}

static bool is_wanted_at(struct search *s, guint index)
{
    return is_wanted_then(s, candidate_at(s, index)->moment);
}

static bool find_latest_wanted(struct search *s, guint *ret)
{
    for (guint i = 0; i < MIN(s->candidates->len, MAX_UNDONE_MOMENTS + 1); i++) {
        const struct candidate *c = candidate_at(s, i);
        if (!s->goal->has_begun && c->moment.time < s->goal->end.time - MAX_UNDONE_SECONDS)
            return false;
        if (is_wanted_at(s, i)) {
            *ret = i;
            return true;
        }
        if (c->is_barrier)
            return false;
    }
    return false;
}

static guint step_back(const struct search *s, guint from, guint distance)
{
    guint to = from + 1;
    while (to < from + distance && to + 1 < s->candidates->len && !candidate_at(s, to)->is_barrier)
        to++;
    return to;
}

/* Returns the candidate just after the latest edit, or 0 if there is none since the last
 * barrier. */
static guint find_latest_edit(const struct search *s, const struct timeline *t)
{
    for (guint i = 0; i < MAX_MOMENTS_AFTER_EDIT && i + 1 < s->candidates->len; i++) {
        const struct candidate *c = candidate_at(s, i);
        const struct timeline_entry *e = timeline_get(t, c->moment.position);
        if (e->is_edit && e->time == c->moment.time)
            return i;
        if (c->is_barrier)
            break;
    }
    return 0;
}

struct search_result search_turning_point(const struct timeline *t, const GPtrArray *replays,
                                          const struct search_goal *goal)
{
    g_autoptr(GArray) candidates = g_array_new(FALSE, FALSE, sizeof(struct candidate));
    struct search s = {.replays = replays,
                       .goal = goal,
                       .candidates = candidates,
                       .result.outcome = SEARCH_FAILED};
    guint wanted, unwanted;
    list_candidates(&s, t);
    if (!find_latest_wanted(&s, &wanted))
        return s.result;
    const guint edit = find_latest_edit(&s, t);
    for (;; wanted = unwanted) {
        if (wanted + 1 == candidates->len)
            return s.result;
        if (wanted == STEPS_BEFORE_EDIT && wanted < edit && is_wanted_at(&s, edit) &&
            !is_wanted_at(&s, edit + 1))
            wanted = edit;
        unwanted = step_back(&s, wanted, wanted < SINGLE_STEPS || wanted == edit ? 1 : wanted);
        if (wanted < edit) /* it may have undone an earlier one */
            unwanted = MIN(unwanted, edit);
        if (!is_wanted_at(&s, unwanted))
            break;
    }
    while (unwanted > wanted + 1) {
        const guint middle = (wanted + unwanted) / 2;
        *(is_wanted_at(&s, middle) ? &wanted : &unwanted) = middle;
    }
    if (s.is_interrupted)
        return s.result;
    return (struct search_result){SEARCH_FOUND, candidate_at(&s, unwanted)->moment,
                                  candidate_at(&s, wanted)->moment};
}

struct search_result search_turning_second(const GPtrArray *replays, const struct search_goal *goal,
                                           struct search_result found)
{
    struct search s = {.replays = replays, .goal = goal};
    while (!s.is_interrupted && found.after.time - found.before.time > 1) {
        const struct moment middle = {found.after.position,
                                      (found.before.time + found.after.time) / 2};
        *(is_wanted_then(&s, middle) ? &found.after : &found.before) = middle;
    }
    return s.is_interrupted ? s.result : found;
}
