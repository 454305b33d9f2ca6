/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Dates the beginning of an incident by its cause, and adds to the upper bound of the downtime what nobody can know. */

/* Further failures cannot make the upper bound exceed the whole incident by more than this. */
void bounds_add_unnoticed(struct incident *i, int64_t ms)
{
    const int64_t by_ms = MIN(ms, MAX(i->duration_ms + ms - i->max_downtime_ms, 0));
    i->max_downtime_ms += by_ms;
    if (i->setback.is_pending)
        i->setback.max_downtime_ms += by_ms;
}

/* The primary has then gone down for another reason, at some time while Pacemaker was busy with that loss. */
static bool is_loss_of_replica(const struct incidents *t, const struct incident *i,
                               const struct cause_fact *f)
{
    const struct node *lost =
        f->cause == CAUSE_NODE_LOST && f->node_id ? model_node(t->model, f->node_id) : NULL;
    return lost && i->promoted_from && !is_same_text(i->promoted_from, lost->o.name);
}

void bounds_take_beginning(const struct incidents *t, struct incident *i,
                           const struct cause_fact *f)
{
    const int64_t shown_ms = i->began_ms, unnoticed_ms = limit_time(f->unnoticed_ms);
    const bool is_doubtful = i->is_unnoticed && is_loss_of_replica(t, i, f);
    i->began_down = i->began_down && !is_doubtful;
    if (f->began_ago_ms > 0)
        steps_begin_earlier(i, t->clock.now_ms - limit_time(f->began_ago_ms));
    if (is_doubtful)
        bounds_add_unnoticed(i, shown_ms - i->began_ms);
    /* A cause late in a gap may not be the first trouble in it. */
    const int64_t rest_of_gap_ms = i->gap_ms - (shown_ms - i->began_ms);
    if (f->has_gap || (i->gap_ms > 0 && f->began_ago_ms == 0))
        bounds_add_unnoticed(i, (i->gap_ms > 0 ? i->gap_ms : ELECTION_MS) + unnoticed_ms);
    else if (rest_of_gap_ms > ELECTION_MS)
        bounds_add_unnoticed(i, rest_of_gap_ms);
    else if (i->is_unnoticed)
        bounds_add_unnoticed(i, unnoticed_ms);
}

void bounds_add_gap(struct incidents *t, struct incident *i, int64_t offset_ms, int64_t gap_ms)
{
    const int64_t from_ms = MAX(offset_ms - gap_ms, 0);
    if (gap_ms == 0)
        return;
    i->max_downtime_ms += offset_ms - from_ms;
    steps_add_gap(t, i, from_ms, offset_ms);
}

void bounds_take_setback(struct incidents *t, struct incident *i, const struct cause_fact *f)
{
    const struct setback *s = &i->setback;
    if (s->is_pending && !s->takes_down)
        return;
    if (s->outcome != OUTCOME_ONGOING)
        bounds_add_gap(t, i, s->offset_ms, s->gap_ms);
    /* The last instance of a clone can look online long after its node was lost. */
    const int64_t cause_ms = MAX(tracker_offset(t, i) - limit_time(f->began_ago_ms), 0);
    const int64_t room_ms = i->duration_ms - i->max_downtime_ms;
    if (s->is_pending && f->began_ago_ms > 0)
        i->max_downtime_ms += MAX(MIN(s->offset_ms - cause_ms, room_ms), 0);
    if (i->is_unnoticed)
        bounds_add_unnoticed(i, limit_time(f->unnoticed_ms));
}
