/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/loss.h"

#include "base/exit_note.h"
#include "base/log.h"
#include "pacemaker-adapter/adapter.h"
#include "pacemaker-adapter/io/recovery.h"

/* Pacemaker records that a stop begins, but runs it without waiting for the record. */
#define RECORD_MS 500
#define MONITOR_SLACK_MS 1000

/*   HELD ──► SUSPECTED ──► CHECKING ──► CONFIRMED ──► FAILING
 *     │          │            │             │            │
 *     └──────────┴────────────┴─────────────┴────────────┴──► REPORTED ──► REFUTED
 *
 * A recovery has one attempt. When anything speaks against it, the loss is left to the regular
 * monitor for good. So nothing happens long after the crash, when an administrator may be at work
 * on the resource. */
enum loss_phase {
    LOSS_HELD,      /* Pacemaker itself may have stopped the resource */
    LOSS_SUSPECTED, /* the check waits for its turn */
    LOSS_CHECKING,
    LOSS_CONFIRMED,
    LOSS_FAILING,
    LOSS_REPORTED,
    LOSS_REFUTED, /* the agent says that the resource runs; CHECKING leads here too */
};

struct loss {
    enum loss_phase phase;
    char *what, *brief;
    bool wants_recovery;
    int64_t since_ms;
    struct recovery_step *step; /* the step that runs while CHECKING or FAILING */
    guint timer;
    struct loss_events events;
};

static gboolean on_loss_timer(void *loss)
{
    struct loss *l = loss;
    l->timer = 0;
    l->events.wake(l->events.context);
    return G_SOURCE_REMOVE;
}

/* Returns whether the loss is that old. Otherwise it wakes its owner then. */
static bool has_loss_lasted(struct loss *l, int64_t ms)
{
    const int64_t left_ms = l->since_ms + ms - adapter_now_ms();
    g_clear_handle_id(&l->timer, g_source_remove);
    if (left_ms > 0)
        l->timer = g_timeout_add((guint)MIN(left_ms, (int64_t)G_MAXINT), on_loss_timer, l);
    return left_ms <= 0;
}

/* Returns the loss with the agent's reason. If both say how a process has exited, only the agent's
 * words stay, which can include its last output. */
static char *add_reason_to_loss(const struct loss *l, const char *reason)
{
    const bool is_repeated = l->brief && exit_note_names_end(reason);
    return g_strdup_printf("%s (%s)", is_repeated ? l->brief : l->what, reason);
}

static void on_loss_step_ended(void *loss, enum recovery_outcome outcome, const char *reason)
{
    struct loss *l = loss;
    const bool was_check = l->phase == LOSS_CHECKING;
    const bool is_confirmed = was_check && outcome == RECOVERY_DONE;
    l->step = NULL;
    l->phase = is_confirmed               ? LOSS_CONFIRMED
               : outcome == RECOVERY_RUNS ? LOSS_REFUTED
                                          : LOSS_REPORTED;
    /* Pacemaker takes no reason with a failure, so the service keeps the agent's. */
    if (was_check && outcome != RECOVERY_RUNS && *reason) {
        g_autofree char *what = add_reason_to_loss(l, reason);
        l->events.report(l->events.context, what);
    }
    l->events.wake(l->events.context);
}

static void leave_loss_to_monitor(struct loss *l)
{
    recovery_cancel(g_steal_pointer(&l->step));
    l->phase = LOSS_REPORTED;
    l->events.wake(l->events.context); /* another loss may wait for its turn */
}

/* Returns whether the report to Pacemaker is the next step. Until then the agent can refute the
 * loss, and afterwards the fail count may include it. */
static bool is_loss_due_to_fail(const struct loss *l, const struct loss_facts *f)
{
    return l->phase == LOSS_CONFIRMED || (l->phase == LOSS_SUSPECTED && f->is_unit);
}

static void advance_recovery(struct loss *l, const struct loss_facts *f)
{
    if (f->is_busy || f->may_be_busy || !f->is_recoverable) {
        leave_loss_to_monitor(l);
    } else if (f->could_move && is_loss_due_to_fail(l, f)) {
        g_autofree char *what =
            add_reason_to_loss(l, "left to the monitor, because " LOSS_COULD_MOVE);
        log_warning("left_to_monitor resource=%s reason=%s", log_quote(f->instance),
                    log_quote(LOSS_COULD_MOVE));
        l->events.report(l->events.context, what);
        leave_loss_to_monitor(l);
    } else if (l->step || !recovery_has_capacity()) {
        return;
    } else if (l->phase == LOSS_SUSPECTED && !f->is_unit) {
        l->step = recovery_check(f->instance, f->node, f->interval_ms, on_loss_step_ended, l);
        l->phase = l->step ? LOSS_CHECKING : LOSS_REPORTED;
    } else {
        log_info("immediate_recovery resource=%s reason=%s", log_quote(f->instance),
                 log_quote(l->what));
        l->step = recovery_fail(f->instance, f->node, on_loss_step_ended, l);
        l->phase = l->step ? LOSS_FAILING : LOSS_REPORTED;
    }
}

bool loss_advance(struct loss *l, const struct loss_facts *f)
{
    l->wants_recovery = l->wants_recovery && !f->is_busy;
    if (l->phase == LOSS_HELD && (f->is_busy || (f->may_be_busy && !has_loss_lasted(l, RECORD_MS))))
        return true;
    if (l->phase == LOSS_HELD) {
        l->events.report(l->events.context, l->what);
        l->phase = l->wants_recovery ? LOSS_SUSPECTED : LOSS_REPORTED;
    }
    if (l->phase < LOSS_REPORTED)
        advance_recovery(l, f);
    /* Pacemaker does not announce a monitor that succeeds again. One that had failed by now would
     * have ended the loss. */
    if (l->phase == LOSS_REPORTED && f->interval_ms > 0 && !f->is_busy &&
        has_loss_lasted(l, f->interval_ms + f->monitor_ms + MONITOR_SLACK_MS))
        l->phase = LOSS_REFUTED;
    return l->phase != LOSS_REFUTED;
}

struct loss *loss_create(const char *what, const char *brief, bool wants_recovery,
                         const struct loss_events *events)
{
    struct loss *l = g_new0(struct loss, 1);
    l->what = g_strdup(what);
    l->brief = g_strdup(brief);
    l->wants_recovery = wants_recovery;
    l->since_ms = adapter_now_ms();
    l->events = *events;
    return l;
}

void loss_destroy(struct loss *l)
{
    if (!l)
        return;
    recovery_cancel(l->step);
    g_clear_handle_id(&l->timer, g_source_remove);
    g_free(l->what);
    g_free(l->brief);
    g_free(l);
}
