/* SPDX-License-Identifier: MIT */
#include "lib/notify/turn.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "lib/api.h"
#include "lib/notify/claim.h"
#include "lib/notify/format.h"
#include "windows/last_error.h"

/* Each such port has a thread that asks all questions about its turn, so they keep their order. It
 * also asks while the program works or hangs. The session's thread cannot do that: a question may
 * wait for the leader, and the leases of other ports would run out meanwhile. */

constexpr int64_t PATIENCE_NS = 3 * NS_PER_S; /* of an acknowledgement, and of a close */
/* An idle port stores its position so often, or the journal might lose it to skipped changes. */
constexpr int SKIP_MS = 10000;

/* The port's lock protects all fields but `claim`, which belongs to the thread. */
struct notify_turn {
    struct turn turn;
    struct notify_claim claim;
    struct notify_session *session; /* a reference of the thread */
    bool has_snapshot;
    uint64_t since;
    int64_t skipped_ms;
    pthread_cond_t changed; /* a question is due, an answer has come, or the thread ends */
    pthread_t thread;
    bool has_thread, has_ended;
    bool outlasts_close; /* the thread repeats a release that has failed */
    uint64_t asked_count, answered_count;
    uint32_t error; /* of the last answer */
    char reason[512];
};

void notify_turn_destroy(struct notify_turn *t)
{
    if (!t)
        return;
    pthread_cond_destroy(&t->changed);
    free(t->claim.name);
    free(t);
}

static bool is_lasting_claim_error(uint32_t error)
{
    return error == ERR_ACCESS_DENIED || error == ERR_INVALID_NAME ||
           error == ERR_FILENAME_EXCED_RANGE || error == ERR_NOT_ENOUGH_QUOTA;
}

static bool is_turn_held_locked(const struct notify_port *p)
{
    return session_generation(p->session->session) == p->generation &&
           turn_is_held(&p->turn->turn, p->generation, clock_now_ms(CLOCK_BOOTTIME));
}

/* ---- delivery ---- */

static const char *turn_stale_reason_locked(const struct notify_port *p, bool is_held)
{
    const struct turn *t = &p->turn->turn;
    if (t->owes_stale)
        return "replaced";
    if (t->number == 0)
        return "standby";
    if (is_held)
        return NULL;
    return (p->port->wanted_currency ? notify_stale_reason_locked(p) : NULL) ?: "no-answer";
}

bool notify_turn_admits_locked(struct notify_port *p, struct port_notification *ret,
                               enum port_result *ret_result, uint32_t *ret_error)
{
    struct notify_turn *t = p->turn;
    /* The program has got the report of a loss. A port that stayed stale would block all others. */
    if (p->port->has_gap && !p->port->lost_first) {
        p->port->has_gap = false;
        if (t->has_snapshot) {
            turn_end(&t->turn);
            pthread_cond_broadcast(&t->changed);
        }
    }
    port_set_quorum(p->port, feed_has_quorum(p->reader.feed));
    const bool is_held = is_turn_held_locked(p);
    const char *reason = turn_stale_reason_locked(p, is_held);
    if (!is_held)
        turn_note_barred(&t->turn);
    *ret_error = is_lasting_claim_error(t->error) ? t->error : 0;
    *ret_result = PORT_NOTIFICATION;
    if (reason && port_peek_stale(p->port, reason, ret)) {
        if (is_held) /* a program that does not even take this is stuck */
            turn_offer_event(&t->turn, true, clock_now_ms(CLOCK_BOOTTIME));
        return false;
    }
    t->turn.owes_stale = false;
    *ret_result = *ret_error ? PORT_UNAVAILABLE : PORT_EMPTY;
    return is_held;
}

enum port_result notify_turn_offer_locked(struct notify_port *p, enum port_result result,
                                          const struct port_notification *n)
{
    struct turn *t = &p->turn->turn;
    const bool has_event = result == PORT_NOTIFICATION;
    if (has_event && notify_turn_of_event_locked(p, n) == 0)
        return result;
    const int64_t due_ms = t->due_ms;
    const bool is_permitted = turn_offer_event(t, has_event, clock_now_ms(CLOCK_BOOTTIME));
    if (t->due_ms != due_ms)
        pthread_cond_broadcast(&p->turn->changed);
    return has_event && !is_permitted ? PORT_EMPTY : result;
}

void notify_turn_note_delivery_locked(struct notify_port *p)
{
    if (p->port->peeked != PEEKED_CURRENCY || p->port->peeked_currency != PORT_STALE)
        turn_note_delivery(&p->turn->turn);
}

uint64_t notify_turn_number_locked(const struct notify_port *p)
{
    return p->turn->turn.number;
}

int64_t notify_turn_lease_end_ns_locked(const struct notify_port *p)
{
    const int64_t confirmed_ms = p->turn->turn.confirmed_ms;
    const int64_t left_ms = confirmed_ms + TURN_LEASE_MS - clock_now_ms(CLOCK_BOOTTIME);
    return confirmed_ms && left_ms > 0 ? clock_now_ns(CLOCK_MONOTONIC) + left_ms * NS_PER_MS
                                       : INT64_MAX;
}

bool notify_turn_holds_event_locked(const struct notify_port *p)
{
    const struct turn *t = &p->turn->turn;
    return t->has_waiting_event && !t->is_work_known && is_turn_held_locked(p);
}

/* ---- the thread ---- */

/* A port that has yet to report a new history still does that, unless a snapshot follows. */
static void start_turn_locked(struct notify_port *p)
{
    const struct notify_turn *t = p->turn;
    _cleanup_(feed_unrefp) struct feed *feed = feed_ref(p->reader.feed);
    if (p->port->new_history && !t->has_snapshot)
        port_begin_history(p->port, t->turn.stored + 1);
    else
        port_start_over(p->port, t->turn.stored + 1);
    port_reader_begin_history(&p->reader, feed);
    p->doubt = (struct notify_doubt){0};
    p->awaits_snapshot = t->has_snapshot;
    if (p->format)
        notify_format_start_over_locked(p);
}

/* Lets the port pass the changes that it skips, and find an event that the program has not asked
 * for: a program that does not come back is stuck too. */
static void look_at_port_locked(struct notify_port *p, int64_t now_ms)
{
    struct notify_turn *t = p->turn;
    notify_port_ready_locked(p);
    if (p->port->new_history) /* the acknowledged revision means nothing there */
        t->turn.handled = t->turn.stored;
    if (turn_is_working(&t->turn) || now_ms - t->skipped_ms < SKIP_MS)
        return;
    t->skipped_ms = now_ms;
    notify_port_position_locked(p, &t->turn.handled);
}

/* Asks one question, and releases the lock in the meantime. */
static void ask_for_turn_locked(struct notify_port *p, int64_t now_ms)
{
    struct notify_turn *t = p->turn;
    struct session *s = t->claim.session;
    look_at_port_locked(p, now_ms);
    const struct turn_question q = turn_ask(&t->turn, now_ms);
    const uint64_t generation = p->generation;
    /* Only the first claim refuses a future revision. Later the cluster may be rolled back. */
    const uint64_t since =
        t->asked_count++ == 0 ? t->since : MIN(t->since, feed_head_revision(p->reader.feed));
    pthread_mutex_unlock(&p->lock);
    struct turn_answer a = {.error = ERR_RPC_S_SERVER_UNAVAILABLE};
    reason_set("");
    if (session_generation(s) == generation)
        a = notify_claim_ask(&t->claim, &q, since);
    pthread_mutex_lock(&p->lock);
    if (session_generation(s) != generation) /* the answer may be about another history */
        a.error = ERR_RPC_S_SERVER_UNAVAILABLE;
    a.connection = generation;
    t->error = a.error;
    snprintf(t->reason, sizeof(t->reason), "%s", a.error ? ClusportGetReason() : "");
    const bool was_held = turn_is_held(&t->turn, generation, clock_now_ms(CLOCK_BOOTTIME));
    const bool was_known = t->turn.is_work_known;
    const bool begins = turn_take_answer(&t->turn, &q, &a);
    if (a.error == 0)
        t->since = a.revision;
    t->answered_count++;
    pthread_cond_broadcast(&t->changed);
    if (p->state != NOTIFY_BOUND)
        return;
    if (begins)
        start_turn_locked(p);
    if (p->awaits_snapshot) /* after a failure the next question repeats this */
        notify_session_check_ports(p->session);
    if (begins || was_held != is_turn_held_locked(p) || was_known != t->turn.is_work_known ||
        is_lasting_claim_error(a.error))
        notify_port_changed_locked(p);
}

/* The program may live on, and then nothing else ends its claim. Even its own next port would wait
 * for this one. */
static void repeat_release(struct notify_port *p)
{
    struct notify_turn *t = p->turn;
    pthread_mutex_lock(&p->lock);
    t->outlasts_close = true;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&p->lock);
    do
        poll(NULL, 0, TURN_RENEW_MS);
    while (!notify_claim_release(&t->claim, true));
}

static void *notify_turn_thread_main(void *argument)
{
    struct notify_port *p = argument;
    struct notify_turn *t = p->turn;
    pthread_mutex_lock(&p->lock);
    while (p->state == NOTIFY_BOUND) {
        const int64_t now_ms = clock_now_ms(CLOCK_BOOTTIME);
        const struct timespec due = clock_deadline(MAX(t->turn.due_ms - now_ms, 0) * NS_PER_MS);
        if (t->turn.due_ms > now_ms)
            pthread_cond_timedwait(&t->changed, &p->lock, &due);
        else
            ask_for_turn_locked(p, now_ms);
    }
    const struct turn_question last = turn_ask(&t->turn, clock_now_ms(CLOCK_BOOTTIME));
    const bool may_have_reader = !t->turn.stands_by && !is_lasting_claim_error(t->error);
    const bool saves = last.saves && session_generation(t->claim.session) == t->turn.connection;
    const bool has_had_turn = t->turn.has_had_turn; /* others could pile up during an outage */
    pthread_mutex_unlock(&p->lock);
    if (saves) /* an acknowledgement has not waited for this */
        notify_claim_ask(&t->claim, &last, 0);
    if (!notify_claim_release(&t->claim, may_have_reader) && has_had_turn)
        repeat_release(p);
    notify_session_unref(t->session);

    pthread_mutex_lock(&p->lock);
    t->has_ended = true;
    pthread_cond_broadcast(&t->changed);
    pthread_mutex_unlock(&p->lock);
    notify_port_unref(p);
    return NULL;
}

/* ---- beginning and end ---- */

static struct notify_turn *notify_turn_create(const struct notify_turn_options *o)
{
    pthread_condattr_t monotonic;
    struct notify_turn *t = calloc(1, sizeof(*t));
    if (!t)
        return NULL;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&t->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    t->turn.limit_ms = o->limit_ms ?: TURN_LIMIT_MS;
    t->has_snapshot = o->has_snapshot;
    t->since = o->since;
    t->skipped_ms = clock_now_ms(CLOCK_BOOTTIME);
    if ((t->claim.name = strdup(o->name)) && guid_make(t->claim.port) >= 0)
        return t;
    notify_turn_destroy(t);
    return NULL;
}

static bool start_turn_thread_locked(struct notify_port *p)
{
    struct notify_turn *t = p->turn;
    sigset_t all, before;
    t->turn.names_current = p->port->wanted_currency & PORT_CURRENT;
    t->claim.session = p->session->session;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* the program's own threads handle its signals */
    t->has_thread = pthread_create(&t->thread, NULL, notify_turn_thread_main, p) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (t->has_thread) { /* it waits for the lock */
        t->session = notify_session_ref(p->session);
        handle_ref(&p->handle);
    }
    return t->has_thread;
}

static uint32_t await_first_claim_locked(struct notify_port *p)
{
    struct notify_turn *t = p->turn;
    while (t->answered_count == 0 && !t->has_ended)
        pthread_cond_wait(&t->changed, &p->lock);
    if (!is_lasting_claim_error(t->error) && t->error != ERR_INVALID_PARAMETER)
        return 0;
    reason_set(t->reason);
    return t->error;
}

uint32_t notify_turn_begin(struct notify_port *p, const struct notify_turn_options *o)
{
    uint32_t error = ERR_INVALID_HANDLE;
    pthread_mutex_lock(&p->lock);
    if (p->state == NOTIFY_BOUND) {
        p->turn = notify_turn_create(o);
        error = p->turn && start_turn_thread_locked(p) ? await_first_claim_locked(p)
                                                       : ERR_NOT_ENOUGH_MEMORY;
    }
    pthread_mutex_unlock(&p->lock);
    return error;
}

void notify_turn_explain_wait(struct notify_port *p)
{
    const struct notify_turn *t = p->turn;
    pthread_mutex_lock(&p->lock);
    if (t->error == ERR_DISK_FULL || t->error == ERR_IO_DEVICE)
        reason_printf("cannot claim the name '%s' yet, and waits: %s", t->claim.name,
                      *t->reason ? t->reason : error_sentence(t->error));
    pthread_mutex_unlock(&p->lock);
}

/* If the service does not answer, the thread goes on alone. The program's exit frees the reader
 * too. */
void notify_turn_close(struct notify_port *p)
{
    struct notify_turn *t = p->turn;
    const struct timespec deadline = clock_deadline(PATIENCE_NS);
    if (!t || !t->has_thread)
        return;
    pthread_mutex_lock(&p->lock);
    pthread_cond_broadcast(&t->changed);
    while (!t->has_ended && !t->outlasts_close &&
           pthread_cond_timedwait(&t->changed, &p->lock, &deadline) == 0)
        ;
    const bool has_ended = t->has_ended;
    pthread_mutex_unlock(&p->lock);
    if (has_ended)
        pthread_join(t->thread, NULL);
    else
        pthread_detach(t->thread);
}

/* ---- acknowledgements ---- */

static uint32_t acknowledge_locked(struct notify_port *p)
{
    struct notify_turn *t = p->turn;
    const struct timespec deadline = clock_deadline(PATIENCE_NS);
    turn_acknowledge(&t->turn);
    notify_port_ready_locked(p); /* the work goes on if more is unread */
    if (t->turn.number == 0)
        return ERR_SHARING_VIOLATION;
    notify_port_position_locked(p, &t->turn.handled);
    if (!turn_has_news(&t->turn))
        return 0;
    const uint64_t count = t->asked_count + 1;
    t->turn.due_ms = 0;
    pthread_cond_broadcast(&t->changed);
    while (t->answered_count < count && turn_has_news(&t->turn) && p->state == NOTIFY_BOUND)
        if (pthread_cond_timedwait(&t->changed, &p->lock, &deadline) != 0)
            return ERR_TIMEOUT;
    if (p->state != NOTIFY_BOUND)
        return ERR_INVALID_HANDLE;
    reason_set(t->reason);
    return t->error;
}

DWORD WINAPI ClusportAcknowledge(HCHANGE hPort)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_ANY);
    if (!p)
        return ERR_INVALID_HANDLE;
    pthread_mutex_lock(&p->lock);
    const uint32_t error = p->state >= NOTIFY_CLOSING ? ERR_INVALID_HANDLE
                           : !p->turn                 ? ERR_INVALID_PARAMETER
                                                      : acknowledge_locked(p);
    pthread_mutex_unlock(&p->lock);
    return error;
}
