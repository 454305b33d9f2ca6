/* SPDX-License-Identifier: MIT */
#include "incident/internal.h"

/* Widens the bounds of the downtime for a history that is reconstructed from files. They have whole seconds for operations, and
 * for all else only the time by which it had happened. */

#define ROUNDING_MS 1000

void incidents_set_blur(struct incidents *t, int64_t earliest_ms, int64_t latest_ms)
{
    t->earliest_ms = earliest_ms;
    t->latest_ms = latest_ms;
}

/* The return may be later than its date says. Nothing after the end counts, so that doubt is added here. */
void blur_note_fall(const struct incidents *t, struct incident *i)
{
    const int64_t now_ms = tracker_offset(t, i);
    if (!t->latest_ms)
        return;
    spans_add(&i->spans, SPAN_DOUBT, MIN(t->earliest_ms - i->began_ms, now_ms) - ROUNDING_MS,
              now_ms);
    spans_add(&i->spans, SPAN_UNSEEN, now_ms, t->latest_ms - i->began_ms);
}

/* Only a start dates the return. A cleanup or a fencing may have erased it. */
void blur_note_return(const struct incidents *t, struct incident *i)
{
    const struct incident_step *start = steps_last_start(i);
    const int64_t down_ms = spans_last_beginning(&i->spans, SPAN_DOWN);
    if (t->latest_ms)
        spans_add(&i->spans, SPAN_UNSEEN,
                  start ? MAX(start->offset_ms + start->duration_ms, down_ms) : down_ms,
                  i->duration_ms);
}
