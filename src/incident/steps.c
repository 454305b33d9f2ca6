/* SPDX-License-Identifier: MIT */
#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/text.h"
#include "incident/internal.h"

#define LONGEST_STRING 4000 /* in bytes; the longest reason of a request fits */
#define LONGEST_STEP 400

/* Returns the length of the longest beginning of s that has whole characters and at most `max` bytes. */
static size_t length_within(const char *s, size_t max)
{
    size_t length = strnlen(s, max);
    while (length > 0 && (s[length] & 0xC0) == 0x80)
        length--;
    return length;
}

void tracker_set_string(struct incidents *t, char **s, const char *value)
{
    const bool has_value = value && *value;
    char *copy = has_value ? strndup(value, length_within(value, LONGEST_STRING)) : NULL;
    if (has_value && !copy) {
        model_fail(t->model);
        return;
    }
    if (copy)
        text_make_utf8(copy);
    free(*s);
    *s = copy;
}

static void remove_step(struct incident *i, size_t index)
{
    incident_step_fini(&i->steps[index]);
    i->step_count--;
    memmove(&i->steps[index], &i->steps[index + 1], (i->step_count - index) * sizeof(*i->steps));
}

void steps_add(struct incidents *t, struct incident *i, struct incident_step step,
               const char *format, ...)
{
    char text[LONGEST_STEP + 2];
    va_list args;
    va_start(args, format);
    vsnprintf(text, sizeof(text), format, args);
    va_end(args);
    text[length_within(text, LONGEST_STEP)] = '\0';

    /* The first steps tell how it began, and the last ones how it ended. */
    if (i->step_count == INCIDENT_MAX_STEPS) {
        remove_step(i, INCIDENT_MAX_STEPS / 2);
        i->steps_left_out++;
    }
    struct incident_step *steps = reallocarray(i->steps, i->step_count + 1, sizeof(*steps));
    if (!steps) {
        model_fail(t->model);
        return;
    }
    i->steps = steps;
    /* The engine reports these kinds later, but they have led to the other steps of the same time. */
    const bool goes_first = step.kind == STEP_REQUEST || step.kind == STEP_NOTICE;
    size_t at = i->step_count++;
    for (; at > 0 && steps[at - 1].offset_ms + goes_first > step.offset_ms; at--)
        steps[at] = steps[at - 1];
    steps[at] = (struct incident_step){.kind = step.kind,
                                       .offset_ms = step.offset_ms,
                                       .duration_ms = MAX(step.duration_ms, 0),
                                       .is_estimated = step.is_estimated};
    tracker_set_string(t, &steps[at].text, text);
    tracker_set_string(t, &steps[at].resource, step.resource);
    tracker_set_string(t, &steps[at].node, step.node);
    tracker_touch(t, i);
}

void steps_remove_kind(struct incident *i, enum step_kind kind)
{
    for (size_t k = i->step_count; k > 0; k--)
        if (i->steps[k - 1].kind == kind)
            remove_step(i, k - 1);
}

void steps_add_first_gap(struct incidents *t, struct incident *i)
{
    if (!i->has_gap)
        steps_add(t, i, (struct incident_step){.kind = STEP_GAP},
                  "it may have begun earlier, in a time without a record");
    i->has_gap = true;
}

void steps_add_gap(struct incidents *t, struct incident *i, int64_t from_ms, int64_t until_ms)
{
    i->has_gap = true;
    spans_add(&i->spans, SPAN_DOUBT, from_ms, until_ms);
    steps_add(t, i,
              (struct incident_step){.kind = STEP_GAP,
                                     .offset_ms = MIN(from_ms, until_ms),
                                     .duration_ms = until_ms - from_ms},
              "there is no record of this time");
}

int64_t steps_last_end(const struct incident *i, enum step_kind kind)
{
    int64_t end = -1;
    for (size_t k = 0; k < i->step_count; k++)
        if (i->steps[k].kind == kind)
            end = MAX(end, i->steps[k].offset_ms + i->steps[k].duration_ms);
    return end;
}

const struct incident_step *steps_last_start(const struct incident *i)
{
    const struct incident_step *last = NULL;
    for (const struct incident_step *s = i->steps; s && s < i->steps + i->step_count; s++)
        if ((s->kind == STEP_START || s->kind == STEP_PROMOTE) &&
            (!last || s->offset_ms + s->duration_ms >= last->offset_ms + last->duration_ms))
            last = s;
    return last;
}

bool steps_name_node(const struct incident *i, const char *node)
{
    for (size_t k = 0; k < i->step_count; k++)
        if (is_same_text(i->steps[k].node, node))
            return true;
    return false;
}

void steps_begin_earlier(struct incident *i, int64_t began_ms)
{
    const int64_t by_ms = MAX(MIN(i->began_ms - began_ms, i->has_room ? i->room_ms : INT64_MAX), 0);
    i->room_ms -= i->has_room ? by_ms : 0;
    i->began_ms -= by_ms;
    i->began_ns -= by_ms * NS_PER_MS;
    i->duration_ms += by_ms;
    spans_shift(&i->spans, by_ms);
    if (i->began_down)
        spans_add(&i->spans, SPAN_DOWN, 0, by_ms);
    i->unseen_at_ms += i->unseen_at_ms > 0 ? by_ms : 0;
    if (i->setback.is_pending) {
        i->setback.offset_ms += by_ms;
        i->setback.ended_ms += by_ms;
    }
    for (size_t k = 0; k < i->step_count; k++)
        i->steps[k].offset_ms += by_ms;
}

void steps_end_earlier(struct incident *i, int64_t offset_ms)
{
    i->duration_ms = MIN(i->duration_ms, offset_ms);
    spans_cut_after(&i->spans, i->duration_ms);
    for (struct incident_step *s = i->steps; s && s < i->steps + i->step_count; s++) {
        s->offset_ms = MIN(s->offset_ms, i->duration_ms);
        s->duration_ms = MIN(s->duration_ms, i->duration_ms - s->offset_ms);
    }
}

void steps_keep_side(struct incident *i, int64_t offset_ms, bool is_later)
{
    i->has_gap = false;
    for (size_t k = i->step_count; k > 0; k--) {
        struct incident_step *s = &i->steps[k - 1];
        const int64_t end_ms = s->offset_ms + s->duration_ms;
        /* A failure is reported a moment after its end. */
        const bool belongs_later =
            s->kind != STEP_REQUEST && end_ms >= offset_ms - (s->kind == STEP_FAIL ? REPORT_MS : 0);
        if (belongs_later != is_later) {
            remove_step(i, k - 1);
            continue;
        }
        s->offset_ms -= is_later ? offset_ms : 0;
        i->has_gap = i->has_gap || s->kind == STEP_GAP;
    }
}

static bool has_same_step(const struct incident *i, const struct incident_step *step)
{
    for (size_t k = 0; k < i->step_count; k++)
        if (is_same_text(i->steps[k].text, step->text) &&
            llabs(i->steps[k].offset_ms - step->offset_ms) < REPORT_MS)
            return true;
    return false;
}

void steps_hand_over(struct incidents *t, struct incident *earlier, struct incident *later)
{
    for (size_t k = earlier->step_count; k > 0; k--) {
        struct incident_step step = earlier->steps[k - 1];
        step.offset_ms -= later->began_ms - earlier->began_ms;
        if (step.offset_ms <= 0 || step.kind == STEP_REQUEST || !step.text)
            continue;
        if (!has_same_step(later, &step))
            steps_add(t, later, step, "%s", step.text);
        later->has_gap = later->has_gap || step.kind == STEP_GAP;
        remove_step(earlier, k - 1);
    }
}

void steps_trim(struct incident *i)
{
    for (size_t k = i->step_count; k > 0; k--) {
        struct incident_step *s = &i->steps[k - 1];
        if (s->offset_ms >= 0 || (s->kind == STEP_RECORD && i->is_outage))
            continue;
        const int64_t end_ms = s->offset_ms + s->duration_ms;
        s->offset_ms = 0;
        s->duration_ms = MAX(end_ms, 0);
        /* A new leader hears of earlier fencings and starts too. */
        if ((end_ms < 0 && s->kind == STEP_FENCE) ||
            (end_ms < -REPORT_MS && (s->kind == STEP_START || s->kind == STEP_PROMOTE)))
            remove_step(i, k - 1);
    }
}

char *steps_describe_failure(const struct resource *r)
{
    if (!r->failure)
        return text_format("%s failed", r->o.name);
    /* The embedded engine writes "it no longer runs: ...". */
    return strncmp(r->failure, "it ", 3) == 0 ? text_format("%s%s", r->o.name, r->failure + 2)
                                              : text_format("%s: %s", r->o.name, r->failure);
}
