/* SPDX-License-Identifier: MIT */
#include "lib/notify/states.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/error.h"
#include "lib/api.h"
#include "lib/notify/alarm.h"
#include "lib/notify/schedule.h"
#include "port/turn.h"

/* A state port has a thread that follows an alarm, reads the state when the schedule says so, and
 * offers it to the program. The program's calls only take the offer and report the result, so they
 * never wait for the service. The state port's lock comes before the alarm's.
 *
 * While the program works, the thread rests: the alarm has no queue, and keeps its turn by itself.
 * So a change of the turn or a loss is always noted after the result of that work. */

constexpr uint32_t DEFAULT_PAUSE_MS = 200;
constexpr uint32_t DEFAULT_RETRY_MS = 1000;
constexpr int64_t OFFER_CHECK_MS = 100; /* an offer that is not taken is checked this often */
constexpr int64_t ERROR_PAUSE_MS = 1000;
constexpr int64_t CLOSE_PATIENCE_NS = NS_PER_S;

/* The port's lock protects the fields after `name`. */
struct notify_states {
    struct api_object *cluster; /* the thread releases these two */
    struct notify_port *alarm;
    HCHANGE alarm_handle;
    struct state_query query;
    bool has_reader, wants_notices;
    char *name;

    pthread_t thread;
    bool has_thread, has_ended;
    pthread_cond_t changed; /* for the thread and the program alike */
    struct schedule schedule;
    CLUSPORT_OBJECTS *held, *offered;
    char taken[SCHEDULE_DIGEST_SIZE]; /* digest of the program's unfinished state, or "" */
    bool is_working;                  /* the leader knows that; only with a reader */
    bool has_finished;                /* since the last acknowledgement */
    bool is_reported;                 /* the service has heard of a failure */
    char stale[ALARM_REASON_SIZE], told_stale[ALARM_REASON_SIZE]; /* "" while current */
    uint32_t error;                                               /* for the program's next call */
    char error_reason[REASON_SIZE];
};

void notify_states_destroy(struct notify_states *s)
{
    if (!s)
        return;
    state_query_fini(&s->query);
    pthread_cond_destroy(&s->changed);
    free(s->held);
    free(s->offered);
    free(s->name);
    free(s);
}

static bool has_notice(const struct notify_states *s)
{
    return s->wants_notices && strcmp(s->stale, s->told_stale) != 0;
}

bool notify_states_ready_locked(const struct notify_port *p)
{
    const struct notify_states *s = p->states;
    return !*s->taken && (s->offered || s->error != 0 || has_notice(s));
}

static void announce_states_locked(struct notify_port *p)
{
    if (p->event)
        notify_event_update_locked(p);
    pthread_cond_broadcast(&p->states->changed);
}

/* Returns false after the deadline. */
static bool await_states_locked(struct notify_port *p, int64_t until_ms)
{
    pthread_cond_t *changed = &p->states->changed;
    if (until_ms == SCHEDULE_NEVER)
        return pthread_cond_wait(changed, &p->lock) == 0;
    const struct timespec until = timespec_from_ns(until_ms * NS_PER_MS);
    return pthread_cond_timedwait(changed, &p->lock, &until) == 0;
}

static void withdraw_report(struct notify_states *s)
{
    if (s->is_reported)
        s->is_reported = session_report_listener(s->cluster->session, s->name, NULL, 0) != 0;
}

static void withdraw_offer(struct notify_states *s)
{
    if (!s->offered)
        return;
    free(TAKE_PTR(s->offered));
    schedule_read_again(&s->schedule);
}

/* ---- the thread ---- */

static void become_stale_locked(struct notify_port *p, const char *reason)
{
    struct notify_states *s = p->states;
    withdraw_offer(s);
    snprintf(s->stale, sizeof(s->stale), "%s", reason);
    announce_states_locked(p);
}

/* The program hears of a refusal that only a person can end. The port goes on trying anyway. */
static void note_service_error_locked(struct notify_port *p, uint32_t error)
{
    struct notify_states *s = p->states;
    if (error == ERR_ACCESS_DENIED || error == ERR_NOT_ENOUGH_QUOTA ||
        error == ERR_INVALID_PARAMETER) {
        s->error = error;
        snprintf(s->error_reason, sizeof(s->error_reason), "%s", ClusportGetReason());
    }
    become_stale_locked(p, error == ERR_CAN_NOT_COMPLETE ? "behind" : "no-answer");
}

static void note_alarm_signal_locked(struct notify_port *p, const struct alarm_signal *signal)
{
    struct notify_states *s = p->states;
    s->is_working |= s->has_reader && signal->kind != ALARM_STALE;
    switch (signal->kind) {
    case ALARM_CHANGE:
        schedule_note_change(&s->schedule, clock_now_ms(CLOCK_MONOTONIC));
        break;
    case ALARM_CURRENT:
        schedule_note_current(&s->schedule, signal->turn);
        break;
    case ALARM_LOSS:
        schedule_note_loss(&s->schedule);
        break;
    case ALARM_STALE:
        schedule_note_stale(&s->schedule);
        if (s->has_reader) /* another program may take over, and do the work */
            withdraw_report(s);
        become_stale_locked(p, signal->reason);
        break;
    }
}

/* Waits for one signal, and releases the lock in the meantime. Returns whether there was one. */
static bool follow_alarm_locked(struct notify_port *p, int64_t until_ms)
{
    struct notify_states *s = p->states;
    const int64_t left_ms = MAX(until_ms - clock_now_ms(CLOCK_MONOTONIC), (int64_t)0);
    struct alarm_signal signal;
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = alarm_wait(s->alarm, (DWORD)MIN(left_ms, (int64_t)INFINITE), &signal);
    pthread_mutex_lock(&p->lock);
    if (p->state != NOTIFY_UNBOUND || error == WAIT_TIMEOUT)
        return false;
    if (error == 0) {
        note_alarm_signal_locked(p, &signal);
        return true;
    }
    schedule_note_stale(&s->schedule);
    note_service_error_locked(p, error);
    alarm_ask_again(s->alarm);
    const int64_t resume_ms = clock_now_ms(CLOCK_MONOTONIC) + ERROR_PAUSE_MS;
    while (p->state == NOTIFY_UNBOUND && await_states_locked(p, resume_ms))
        ;
    return false;
}

/* Waits until the alarm has said something, at the latest whether it is current. */
static void confirm_alarm_locked(struct notify_port *p)
{
    alarm_ask_again(p->states->alarm);
    follow_alarm_locked(p, SCHEDULE_NEVER);
}

/* Releases the lock in the meantime. */
static void read_state_locked(struct notify_port *p)
{
    struct notify_states *s = p->states;
    _cleanup_free_ CLUSPORT_OBJECTS *state = NULL;
    pthread_mutex_unlock(&p->lock);
    const uint32_t error = read_state(s->cluster, &s->query, &state);
    pthread_mutex_lock(&p->lock);
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (error != 0 || *state->szStale) {
        schedule_note_failed_read(&s->schedule, now_ms);
        if (error == 0)
            become_stale_locked(p, state->szStale);
        else if (alarm_is_current(s->alarm, s->schedule.turn)) /* else it has a better reason */
            note_service_error_locked(p, error);
        return;
    }
    state->ullTurn = s->schedule.turn;
    free(s->held);
    s->held = TAKE_PTR(state);
    schedule_note_read(&s->schedule, now_ms);
}

/* Offers the held state, or drops it. Either replaces an older offer. */
static void judge_state_locked(struct notify_port *p)
{
    struct notify_states *s = p->states;
    const bool is_wanted = schedule_wants(&s->schedule, s->held->szDigest);
    /* A successor waits only for work that the leader knows of, and no event precedes a retry. */
    if (is_wanted && s->has_reader && !s->is_working) {
        confirm_alarm_locked(p);
        return;
    }
    const bool was_ready = notify_states_ready_locked(p);
    free(s->offered);
    s->offered = is_wanted ? TAKE_PTR(s->held) : NULL;
    s->stale[0] = '\0';
    schedule_release(&s->schedule);
    if (notify_states_ready_locked(p) != was_ready)
        announce_states_locked(p);
}

/* Releases the lock in the meantime. After a failure the alarm goes on trying by itself. */
static void acknowledge_work_locked(struct notify_port *p)
{
    struct notify_states *s = p->states;
    s->is_working = s->has_finished = false;
    pthread_mutex_unlock(&p->lock);
    ClusportAcknowledge(s->alarm_handle);
    pthread_mutex_lock(&p->lock);
}

/* The program cannot wake a thread that waits on the alarm. So during an offer the thread waits for
 * the program, and only looks at the alarm. */
static void await_next_step_locked(struct notify_port *p, int64_t now_ms, int64_t until_ms)
{
    struct notify_states *s = p->states;
    if (s->is_working && !s->offered && schedule_is_at_rest(&s->schedule, now_ms))
        acknowledge_work_locked(p);
    else if (!s->offered)
        follow_alarm_locked(p, until_ms);
    else if (!await_states_locked(p, MIN(until_ms, now_ms + OFFER_CHECK_MS)))
        while (s->offered && follow_alarm_locked(p, 0))
            ;
}

static void take_next_step_locked(struct notify_port *p)
{
    struct notify_states *s = p->states;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    int64_t until_ms;
    if (s->schedule.held_until_ms == 0)
        free(TAKE_PTR(s->held));
    const enum schedule_step step = schedule_next(&s->schedule, now_ms, &until_ms);
    if (step == SCHEDULE_WAIT)
        await_next_step_locked(p, now_ms, until_ms);
    else if (!alarm_is_current(s->alarm, s->schedule.turn)) /* that signal is still unread */
        confirm_alarm_locked(p);
    else if (step == SCHEDULE_READ)
        read_state_locked(p);
    else
        judge_state_locked(p);
}

static void *notify_states_thread_main(void *argument)
{
    struct notify_port *p = argument;
    struct notify_states *s = p->states;
    pthread_mutex_lock(&p->lock);
    while (p->state == NOTIFY_UNBOUND) {
        if (*s->taken)
            await_states_locked(p, SCHEDULE_NEVER);
        else if (s->has_finished)
            acknowledge_work_locked(p);
        else
            take_next_step_locked(p);
    }
    withdraw_report(s);
    pthread_mutex_unlock(&p->lock);
    notify_port_unref(s->alarm);
    object_unref(s->cluster);

    pthread_mutex_lock(&p->lock);
    s->has_ended = true;
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&p->lock);
    notify_port_unref(p);
    return NULL;
}

/* ---- beginning and end ---- */

static const char *choose_listener_name(const CLUSPORT_STATE_OPTIONS *o)
{
    if (o->pszName && *o->pszName)
        return o->pszName;
    if (o->pszReader)
        return o->pszReader;
    return *program_invocation_short_name ? program_invocation_short_name : "reconciler";
}

static struct notify_states *notify_states_create(const CLUSPORT_STATE_OPTIONS *o)
{
    pthread_condattr_t monotonic;
    struct notify_states *s = calloc(1, sizeof(*s));
    if (!s)
        return NULL;
    pthread_condattr_init(&monotonic);
    pthread_condattr_setclock(&monotonic, CLOCK_MONOTONIC);
    pthread_cond_init(&s->changed, &monotonic);
    pthread_condattr_destroy(&monotonic);
    s->has_reader = o->pszReader != NULL;
    s->wants_notices = o->dwFlags & CLUSPORT_STATE_NOTICES;
    s->schedule = (struct schedule){.pause_ms = o->dwPauseMs ?: DEFAULT_PAUSE_MS,
                                    .retry_ms = o->dwRetryMs ?: DEFAULT_RETRY_MS,
                                    .every_ms = o->dwEveryMs == INFINITE ? 0 : o->dwEveryMs};
    if ((s->name = strdup(choose_listener_name(o))))
        return s;
    notify_states_destroy(s);
    return NULL;
}

/* The leader counts the work from the first change of a burst. */
static uint32_t limit_with_burst_ms(const struct notify_states *s, uint32_t limit_ms)
{
    const int64_t burst_ms = SCHEDULE_PAUSES_PER_BURST * s->schedule.pause_ms;
    return (uint32_t)MIN((limit_ms ?: TURN_LIMIT_MS) + burst_ms, (int64_t)UINT32_MAX);
}

/* After a success the thread has the references to the cluster and the alarm. */
static bool start_states_thread(struct notify_port *p, struct notify_states *s)
{
    sigset_t all, before;
    pthread_mutex_lock(&p->lock);
    p->states = s;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* the program's own threads handle its signals */
    const bool has_thread = s->has_thread =
        pthread_create(&s->thread, NULL, notify_states_thread_main, p) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    if (has_thread) { /* it waits for the lock */
        handle_ref(&p->handle);
        handle_ref(&s->cluster->handle);
        handle_ref(&s->alarm->handle);
    }
    pthread_mutex_unlock(&p->lock);
    return has_thread;
}

/* Takes `s`, and closes its alarm on failure. */
static uint32_t open_state_port(struct notify_states *s, HCHANGE *ret)
{
    HCHANGE h = NULL;
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_create(PORT_CLUSPORT, &h) == 0 ? notify_port_acquire(h, NOTIFY_CLUSPORT) : NULL;
    if (!p) {
        notify_port_close(s->alarm_handle);
        notify_states_destroy(s);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    if (!start_states_thread(p, s)) {
        notify_port_close(h);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    *ret = h;
    return ERR_SUCCESS;
}

DWORD WINAPI ClusportCreateStatePort(HCLUSTER hCluster, const CLUSPORT_QUERY *pQuery,
                                     const CLUSPORT_STATE_OPTIONS *pOptions, HCHANGE *phPort)
{
    API_CALL;
    static const CLUSPORT_STATE_OPTIONS defaults = {.cbSize = sizeof(defaults)};
    const CLUSPORT_STATE_OPTIONS *o = pOptions ?: &defaults;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(notify_port_unrefp) struct notify_port *alarm = NULL;
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!phPort || o->cbSize < sizeof(*o) || (o->dwFlags & ~CLUSPORT_STATE_NOTICES))
        return ERR_INVALID_PARAMETER;
    struct notify_states *s = notify_states_create(o);
    if (!s)
        return ERR_NOT_ENOUGH_MEMORY;
    uint32_t error = state_query_init(&s->query, pQuery);
    if (error == 0)
        error = alarm_create(cluster, &s->query, pQuery->pSelection, o->pszReader,
                             limit_with_burst_ms(s, o->dwLimitMs), &alarm);
    if (error != 0) {
        notify_states_destroy(s);
        return error;
    }
    s->cluster = cluster;
    s->alarm = alarm;
    s->alarm_handle = alarm->api_handle;
    return open_state_port(s, phPort);
}

/* If the thread waits for a service that does not answer, it ends alone. */
void notify_states_close(struct notify_port *p)
{
    struct notify_states *s = p->states;
    if (!s)
        return;
    pthread_mutex_lock(&p->lock);
    pthread_cond_broadcast(&s->changed);
    pthread_mutex_unlock(&p->lock);
    notify_port_close(s->alarm_handle);
    if (!s->has_thread)
        return;
    const struct timespec deadline = clock_deadline(CLOSE_PATIENCE_NS);
    pthread_mutex_lock(&p->lock);
    while (!s->has_ended && pthread_cond_timedwait(&s->changed, &p->lock, &deadline) == 0)
        ;
    const bool has_ended = s->has_ended;
    pthread_mutex_unlock(&p->lock);
    if (has_ended)
        pthread_join(s->thread, NULL);
    else
        pthread_detach(s->thread);
}

/* ---- the program's calls ---- */

/* Returns WAIT_TIMEOUT if there is nothing to take. */
static uint32_t take_state_locked(struct notify_port *p, CLUSPORT_OBJECTS **ret)
{
    struct notify_states *s = p->states;
    /* The whole process may have been stopped since the offer. */
    if (s->offered && !alarm_is_current(s->alarm, s->offered->ullTurn)) {
        withdraw_offer(s);
        announce_states_locked(p);
    }
    if (!notify_states_ready_locked(p))
        return WAIT_TIMEOUT;
    uint32_t result = ERR_SUCCESS;
    if (s->offered) {
        memcpy(s->taken, s->offered->szDigest, sizeof(s->taken));
        s->told_stale[0] = '\0';
        s->error = 0;
        *ret = TAKE_PTR(s->offered);
    } else if (s->error != 0) {
        result = s->error;
        s->error = 0;
        reason_set(s->error_reason);
    } else {
        result = ERR_IO_PENDING;
        memcpy(s->told_stale, s->stale, sizeof(s->told_stale));
        reason_set(s->stale);
    }
    if (p->event)
        notify_event_update_locked(p);
    return result;
}

static uint32_t get_state_locked(struct notify_port *p, DWORD milliseconds, CLUSPORT_OBJECTS **ret)
{
    const int64_t until_ms = milliseconds == INFINITE
                                 ? SCHEDULE_NEVER
                                 : clock_now_ms(CLOCK_MONOTONIC) + 1 + milliseconds;
    for (bool may_wait = milliseconds > 0;; may_wait = await_states_locked(p, until_ms)) {
        if (p->state != NOTIFY_UNBOUND)
            return ERR_INVALID_HANDLE;
        if (*p->states->taken) {
            reason_set("the last state is not finished; call ClusportFinishState() first");
            return ERR_INVALID_STATE;
        }
        const uint32_t result = take_state_locked(p, ret);
        if (result != WAIT_TIMEOUT || !may_wait)
            return result;
    }
}

DWORD WINAPI ClusportGetState(HCHANGE hPort, DWORD dwMilliseconds, CLUSPORT_OBJECTS **ppState)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_STATES);
    if (!p)
        return ERR_INVALID_HANDLE;
    if (!ppState)
        return ERR_INVALID_PARAMETER;
    reason_set("");
    pthread_mutex_lock(&p->lock);
    const uint32_t result = get_state_locked(p, dwMilliseconds, ppState);
    pthread_mutex_unlock(&p->lock);
    return result;
}

static void finish_state_locked(struct notify_port *p, const char *failure)
{
    struct notify_states *s = p->states;
    const int64_t now_ms = clock_now_ms(CLOCK_MONOTONIC);
    if (failure) {
        schedule_note_failure(&s->schedule, now_ms);
        const int64_t failing_ms = MIN(now_ms - s->schedule.failing_since_ms, (int64_t)UINT32_MAX);
        s->is_reported |= session_report_listener(s->cluster->session, s->name,
                                                  *failure ? failure : "its handler fails",
                                                  (uint32_t)failing_ms) == 0;
    } else {
        schedule_note_success(&s->schedule, s->taken, now_ms);
        withdraw_report(s);
    }
    s->taken[0] = '\0';
    s->has_finished = s->has_reader;
    announce_states_locked(p);
}

DWORD WINAPI ClusportFinishState(HCHANGE hPort, const char *pszFailure)
{
    API_CALL;
    _cleanup_(notify_port_unrefp) struct notify_port *p = notify_port_acquire(hPort, NOTIFY_STATES);
    if (!p)
        return ERR_INVALID_HANDLE;
    uint32_t error = ERR_SUCCESS;
    pthread_mutex_lock(&p->lock);
    if (p->state != NOTIFY_UNBOUND)
        error = ERR_INVALID_HANDLE;
    else if (!*p->states->taken)
        error = ERR_INVALID_STATE;
    else
        finish_state_locked(p, pszFailure);
    pthread_mutex_unlock(&p->lock);
    return error;
}
