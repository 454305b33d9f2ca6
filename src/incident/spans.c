/* SPDX-License-Identifier: MIT */
#include "incident/spans.h"

#include <stdbool.h>

#include "base/macro.h"

static bool has_span_at(const struct spans *s, enum span_kind kind, int64_t at_ms)
{
    for (const struct span *p = s->all; p < s->all + s->count; p++)
        if (p->kind == kind && p->from_ms <= at_ms && at_ms < p->until_ms)
            return true;
    return false;
}

static bool is_surely_down(const struct spans *s, int64_t at_ms)
{
    return at_ms >= 0 && has_span_at(s, SPAN_DOWN, at_ms) && !has_span_at(s, SPAN_UNSEEN, at_ms);
}

static bool is_maybe_down(const struct spans *s, int64_t at_ms)
{
    return has_span_at(s, SPAN_DOWN, at_ms) ? at_ms >= 0 : has_span_at(s, SPAN_DOUBT, at_ms);
}

static int64_t measure_spans(const struct spans *s, bool (*counts)(const struct spans *, int64_t),
                             int64_t from_ms, int64_t until_ms)
{
    int64_t sum_ms = 0;
    while (from_ms < until_ms) {
        int64_t next_ms = from_ms < 0 ? MIN(until_ms, 0) : until_ms;
        for (const struct span *p = s->all; p < s->all + s->count; p++) {
            const int64_t edge_ms = p->from_ms > from_ms ? p->from_ms : p->until_ms;
            next_ms = edge_ms > from_ms ? MIN(next_ms, edge_ms) : next_ms;
        }
        sum_ms += counts(s, from_ms) ? next_ms - from_ms : 0;
        from_ms = next_ms;
    }
    return sum_ms;
}

int64_t spans_least(const struct spans *s, int64_t from_ms, int64_t until_ms)
{
    return measure_spans(s, is_surely_down, from_ms, until_ms);
}

int64_t spans_most(const struct spans *s, int64_t until_ms)
{
    return measure_spans(s, is_maybe_down, INT64_MIN, until_ms);
}

static void keep_spans_within(struct spans *s, int64_t from_ms, int64_t until_ms)
{
    for (size_t k = s->count; k > 0; k--) {
        struct span *p = &s->all[k - 1];
        p->from_ms = MAX(p->from_ms, from_ms);
        p->until_ms = MIN(p->until_ms, until_ms);
        if (p->from_ms >= p->until_ms)
            *p = s->all[--s->count];
    }
}

/* A crash loop has any number of spans, so the oldest become sums. */
static void settle_oldest_span(struct spans *s)
{
    int64_t until_ms = INT64_MAX;
    for (const struct span *p = s->all; p < s->all + s->count; p++)
        until_ms = MIN(until_ms, p->until_ms);
    s->least_ms += spans_least(s, 0, until_ms);
    s->most_ms += spans_most(s, until_ms);
    keep_spans_within(s, until_ms, INT64_MAX);
}

void spans_add(struct spans *s, enum span_kind kind, int64_t from_ms, int64_t until_ms)
{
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

void spans_shift(struct spans *s, int64_t by_ms)
{
    for (struct span *p = s->all; p < s->all + s->count; p++) {
        p->from_ms += by_ms;
        p->until_ms += by_ms;
    }
}

void spans_cut_after(struct spans *s, int64_t until_ms)
{
    keep_spans_within(s, INT64_MIN, until_ms);
}

void spans_forget_before(struct spans *s, int64_t from_ms)
{
    s->least_ms = s->most_ms = 0;
    for (size_t k = s->count; k > 0; k--)
        if (s->all[k - 1].kind == SPAN_DOUBT && s->all[k - 1].until_ms < from_ms)
            s->all[k - 1] = s->all[--s->count];
}

int64_t spans_last_beginning(const struct spans *s, enum span_kind kind)
{
    int64_t from_ms = 0;
    for (const struct span *p = s->all; p < s->all + s->count; p++)
        from_ms = p->kind == kind ? MAX(from_ms, p->from_ms) : from_ms;
    return from_ms;
}
