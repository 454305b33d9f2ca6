/* SPDX-License-Identifier: MIT */
#include "lib/notify/schedule.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"

constexpr int LONGEST_RETRY_FACTOR = 30;
/* No event says that a resource has been checked, so the reads are repeated until then. */
constexpr int64_t FIRST_REREAD_MS = 100;
constexpr int64_t LONGEST_REREAD_MS = 1000;

static int64_t due_time_ms(const struct schedule *s)
{
    return MAX(s->burst_end_ms, s->retry_at_ms);
}

static int64_t read_time_ms(const struct schedule *s)
{
    const int64_t head_start_ms = s->pause_ms / 4;
    return MAX(due_time_ms(s) - head_start_ms, s->reread_at_ms);
}

enum schedule_step schedule_next(struct schedule *s, int64_t now_ms, int64_t *ret_until_ms)
{
    *ret_until_ms = SCHEDULE_NEVER;
    if (!s->is_current)
        return SCHEDULE_WAIT;
    if (s->repeat_at_ms != 0 && now_ms >= s->repeat_at_ms) {
        s->handled[0] = '\0';
        s->repeat_at_ms = 0;
        s->must_read |= s->held_until_ms == 0;
    }
    if (s->held_until_ms != 0) {
        *ret_until_ms = s->held_until_ms;
        return now_ms >= s->held_until_ms ? SCHEDULE_JUDGE : SCHEDULE_WAIT;
    }
    if (s->must_read) {
        *ret_until_ms = read_time_ms(s);
        return now_ms >= *ret_until_ms ? SCHEDULE_READ : SCHEDULE_WAIT;
    }
    *ret_until_ms = s->repeat_at_ms ?: SCHEDULE_NEVER;
    return SCHEDULE_WAIT;
}

void schedule_note_read(struct schedule *s, int64_t now_ms)
{
    if (read_time_ms(s) > now_ms) /* the program has failed with an older offer meanwhile */
        return;
    s->must_read = false;
    s->held_until_ms = MAX(due_time_ms(s), now_ms);
    s->reread_at_ms = s->reread_delay_ms = 0;
}

void schedule_note_failed_read(struct schedule *s, int64_t now_ms)
{
    s->reread_delay_ms = MIN(MAX(2 * s->reread_delay_ms, FIRST_REREAD_MS), LONGEST_REREAD_MS);
    s->reread_at_ms = now_ms + s->reread_delay_ms;
}

bool schedule_wants(const struct schedule *s, const char *digest)
{
    return strcmp(s->handled, digest) != 0;
}

void schedule_release(struct schedule *s)
{
    s->held_until_ms = 0;
}

void schedule_read_again(struct schedule *s)
{
    s->held_until_ms = 0;
    s->must_read = true;
}

/* A burst goes on until its changes are read. So its limit holds however fast they come. */
void schedule_note_change(struct schedule *s, int64_t now_ms)
{
    const bool is_held_early = now_ms < s->held_until_ms;
    if (!s->must_read && !is_held_early)
        s->burst_began_ms = now_ms;
    s->burst_end_ms =
        MIN(now_ms + s->pause_ms, s->burst_began_ms + SCHEDULE_PAUSES_PER_BURST * s->pause_ms);
    s->must_read = true;
    if (is_held_early && s->burst_end_ms > s->held_until_ms)
        s->held_until_ms = 0;
}

static void end_failures(struct schedule *s)
{
    s->retry_at_ms = s->retry_delay_ms = s->failing_since_ms = 0;
}

void schedule_note_current(struct schedule *s, uint64_t turn)
{
    if (turn != s->turn) { /* another program may have written to the receiver */
        s->turn = turn;
        s->handled[0] = '\0';
        end_failures(s);
        schedule_read_again(s);
    }
    if (!s->is_current) {
        s->is_current = true;
        s->burst_began_ms = s->burst_end_ms = s->reread_at_ms = 0;
        schedule_read_again(s);
    }
}

void schedule_note_stale(struct schedule *s)
{
    s->is_current = false;
    schedule_read_again(s);
}

void schedule_note_loss(struct schedule *s)
{
    s->handled[0] = '\0';
    schedule_read_again(s);
}

void schedule_note_success(struct schedule *s, const char *digest, int64_t now_ms)
{
    snprintf(s->handled, sizeof(s->handled), "%s", digest);
    s->repeat_at_ms = s->every_ms > 0 ? now_ms + s->every_ms : 0;
    if (s->held_until_ms != 0) /* it has aged during the work */
        schedule_read_again(s);
    end_failures(s);
}

void schedule_note_failure(struct schedule *s, int64_t now_ms)
{
    s->handled[0] = '\0';
    s->repeat_at_ms = 0;
    s->failing_since_ms = s->failing_since_ms ?: now_ms;
    s->retry_delay_ms =
        MIN(MAX(2 * s->retry_delay_ms, s->retry_ms), LONGEST_RETRY_FACTOR * s->retry_ms);
    s->retry_at_ms = now_ms + s->retry_delay_ms;
    schedule_read_again(s);
}

bool schedule_is_at_rest(const struct schedule *s, int64_t now_ms)
{
    if (s->held_until_ms != 0)
        return false;
    return !s->is_current || !s->must_read || MAX(s->retry_at_ms, s->reread_at_ms) > now_ms;
}
