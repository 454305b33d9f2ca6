/* SPDX-License-Identifier: MIT */
#include "port/turn.h"

#include "base/error.h"
#include "base/macro.h"

struct turn_question turn_ask(struct turn *t, int64_t now_ms)
{
    const bool is_working = t->number != 0 && turn_is_working(t);
    const int64_t overdue_ms = t->busy_since_ms ? now_ms - t->busy_since_ms - t->limit_ms : 0;
    const uint32_t idle_ms = t->names_current ? TURN_STALE_MS : 0;
    /* The leader may take this question even if its answer is lost. */
    t->is_work_known &= is_working;
    t->due_ms = now_ms + (t->number ? TURN_RENEW_MS : TURN_STANDBY_MS);
    return (struct turn_question){
        .asked_ms = now_ms,
        .turn = t->number,
        .saves = t->number != 0 && t->handled != t->stored,
        .revision = t->handled,
        .is_working = is_working,
        .is_repeated = t->stands_by,
        /* The work of an earlier turn may still go on. */
        .wait_ms = turn_is_working(t) ? TURN_STALE_MS + MIN(t->limit_ms, TURN_LIMIT_MS) : idle_ms,
        .overdue_ms = (uint32_t)MIN(MAX(overdue_ms, (int64_t)0), (int64_t)UINT32_MAX)};
}

void turn_end(struct turn *t)
{
    t->owes_stale |= t->number != 0;
    t->number = 0;
    t->confirmed_ms = t->busy_since_ms = t->due_ms = 0;
    t->has_waiting_event = t->is_work_known = false;
}

static void confirm_turn(struct turn *t, const struct turn_question *q, const struct turn_answer *a)
{
    t->confirmed_ms = q->asked_ms;
    t->connection = a->connection;
    t->is_work_known = q->is_working;
}

static void bar_turn(struct turn *t, const struct turn_question *q)
{
    t->confirmed_ms = 0;
    t->due_ms = MIN(t->due_ms, q->asked_ms + TURN_STANDBY_MS);
}

bool turn_take_answer(struct turn *t, const struct turn_question *q, const struct turn_answer *a)
{
    if (q->turn != t->number) /* the port has ended that turn meanwhile */
        return false;
    t->stands_by = a->error == ERR_SHARING_VIOLATION;
    if (t->stands_by && t->number != 0)
        turn_end(t);
    if (a->error == ERR_INVALID_PARAMETER) /* the cluster was rolled back behind the position */
        t->handled = t->stored;
    /* With a full disk no other port can take over, and failures are still events. */
    if (a->error == ERR_DISK_FULL && t->number != 0)
        confirm_turn(t, q, a);
    else if (a->error != 0)
        bar_turn(t, q);
    if (a->error != 0)
        return false;

    const bool begins = t->number == 0 || a->turn != t->number;
    if (begins) {
        turn_end(t);
        t->number = a->turn;
        t->has_had_turn = true;
        t->busy_since_ms = t->has_unacknowledged ? q->asked_ms : 0;
    }
    if (begins || (!q->saves && t->handled == t->stored))
        t->handled = a->revision;
    t->stored = a->revision;
    confirm_turn(t, q, a);
    t->due_ms = turn_has_news(t) ? 0 : q->asked_ms + TURN_RENEW_MS;
    return begins;
}

bool turn_is_held(const struct turn *t, uint64_t connection, int64_t now_ms)
{
    return t->confirmed_ms != 0 && t->connection == connection &&
           now_ms - t->confirmed_ms < TURN_LEASE_MS;
}

/* The event still waits. Otherwise a leader that needs longer than a lease would never confirm
 * it. */
void turn_note_barred(struct turn *t)
{
    if (!t->has_unacknowledged)
        t->busy_since_ms = 0;
}

bool turn_offer_event(struct turn *t, bool has_event, int64_t now_ms)
{
    if (has_event && !t->has_waiting_event && !t->is_work_known)
        t->due_ms = 0;
    t->has_waiting_event = has_event;
    if (!turn_is_working(t))
        t->busy_since_ms = 0;
    else if (t->busy_since_ms == 0 && t->is_work_known)
        t->busy_since_ms = now_ms;
    return has_event && t->is_work_known;
}

void turn_note_delivery(struct turn *t)
{
    t->has_unacknowledged = true;
}

void turn_acknowledge(struct turn *t)
{
    t->has_unacknowledged = false;
    t->busy_since_ms = 0;
}
