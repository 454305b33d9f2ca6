/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Keeps a step for each time in which Pacemaker has left a group waiting for another operation.
 * The step grows with its incident until the wait ends. */

struct incident_step *wait_find_ongoing(const struct incident *i)
{
    for (size_t k = 0; k < i->step_count; k++)
        if (i->steps[k].is_ongoing)
            return &i->steps[k];
    return NULL;
}

void wait_end(struct incident *i)
{
    struct incident_step *s = wait_find_ongoing(i);
    if (!s)
        return;
    s->is_ongoing = false;
    s->duration_ms = MAX(i->until_ms - s->at_ms, 0);
}

static void begin_wait_step(struct incidents *t, struct incident *i, const struct resource *r,
                            const struct wait_fact *f)
{
    _cleanup_free_ char *text =
        tracker_require(t, text_format("%s waited for %s", r->o.name, f->operation));
    struct incident_step *last =
        (struct incident_step *)steps_last(i, STEPS_ALL & ~STEPS(GAP), NULL);
    if (!text)
        return;
    /* A new leader learns of the same wait again. */
    if (last && is_same_text(last->text, text)) {
        last->is_ongoing = true;
        tracker_touch(t, i);
        return;
    }
    const int64_t free_ms = MIN(last ? step_end_ms(last) : i->began_ms, t->clock.now_ms);
    const int64_t reported_ms = tracker_time_of(t, f->since_ns);
    /* The report has whole seconds. */
    const int64_t began_ms = reported_ms > free_ms + REPORT_MS ? reported_ms : free_ms;
    steps_add(t, i,
              (struct incident_step){.kind = STEP_WAIT,
                                     .at_ms = began_ms,
                                     .duration_ms = t->clock.now_ms - began_ms,
                                     .resource = r->o.name,
                                     .awaited = (char *)f->resource,
                                     .is_ongoing = true},
              "%s", text);
}

void incidents_note_wait(struct incidents *t, const char *resource_id, const struct wait_fact *f)
{
    const struct resource *r = model_resource(t->model, resource_id);
    struct incident *i = past_is_followed(r) ? tracker_latest(t, r->group->o.id) : NULL;
    if (!t->term.transaction || !incident_is_open(i))
        return;
    const struct incident_step *s = wait_find_ongoing(i);
    const struct resource *waiting =
        s && s->resource ? model_resource(t->model, s->resource) : NULL;
    /* One resource stands for its group, unless it has been renamed or deleted. */
    if (waiting && (waiting != r || (f && is_same_text(s->awaited, f->resource))))
        return;
    if (s) {
        incident_advance(i, MAX(t->clock.now_ms, i->until_ms));
        wait_end(i);
        tracker_touch(t, i);
    }
    if (f)
        begin_wait_step(t, i, r, f);
}
