/* SPDX-License-Identifier: MIT */
#include "incident/spans.h"

#include "base/macro.h"

bool spans_touch(const struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms)
{
    for (const struct span *p = s->all; p < s->all + s->count; p++)
        if (p->kind == kind && p->from_ms <= until_ms && from_ms < p->until_ms)
            return true;
    return false;
}

static int64_t measure_spans(const struct spans *s, bool is_least, int64_t from_ms,
                             int64_t until_ms)
{
    int64_t sum_ms = 0;
    while (from_ms < until_ms) {
        int64_t next_ms = until_ms;
        for (const struct span *p = s->all; p < s->all + s->count; p++) {
            const int64_t edge_ms = p->from_ms > from_ms ? p->from_ms : p->until_ms;
            next_ms = edge_ms > from_ms ? MIN(next_ms, edge_ms) : next_ms;
        }
        const bool is_shown = spans_touch(s, SPAN_DOWN, from_ms, from_ms);
        if (is_least ? is_shown && !spans_touch(s, SPAN_UNSEEN, from_ms, from_ms)
                     : is_shown || spans_touch(s, SPAN_DOUBT, from_ms, from_ms))
            sum_ms += next_ms - from_ms;
        from_ms = next_ms;
    }
    return sum_ms;
}

int64_t spans_least(const struct spans *s, int64_t from_ms, int64_t until_ms)
{
    return measure_spans(s, true, from_ms, until_ms);
}

int64_t spans_most(const struct spans *s, int64_t until_ms)
{
    return measure_spans(s, false, INT64_MIN, until_ms);
}

void spans_keep_within(struct spans *s, int64_t from_ms, int64_t until_ms)
{
    for (size_t k = s->count; k > 0; k--) {
        struct span *p = &s->all[k - 1];
        p->from_ms = MAX(p->from_ms, from_ms);
        p->until_ms = MIN(p->until_ms, until_ms);
        if (p->from_ms >= p->until_ms)
            *p = s->all[--s->count];
    }
}

/* Frees a slot by converting the oldest spans to sums, because a crash loop can produce any number
 * of spans. */
static void settle_oldest_span(struct spans *s)
{
    int64_t until_ms = INT64_MAX;
    for (const struct span *p = s->all; p < s->all + s->count; p++)
        until_ms = MIN(until_ms, p->until_ms);
    s->least_ms += spans_least(s, INT64_MIN, until_ms);
    s->settled_ms = until_ms;
    s->most_ms += spans_most(s, until_ms);
    spans_keep_within(s, until_ms, INT64_MAX);
}

void spans_add(struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms)
{
    from_ms = s->most_ms > 0 ? MAX(from_ms, s->settled_ms) : from_ms;
    if (from_ms >= until_ms)
        return;
    for (size_t k = s->count; k > 0; k--) {
        struct span *p = &s->all[k - 1];
        if (p->kind != kind || p->until_ms < from_ms || until_ms < p->from_ms)
            continue;
        from_ms = MIN(from_ms, p->from_ms);
        until_ms = MAX(until_ms, p->until_ms);
        *p = s->all[--s->count];
    }
    s->all[s->count++] = (struct span){kind, from_ms, until_ms};
    if (s->count == MAX_SPANS)
        settle_oldest_span(s);
}
