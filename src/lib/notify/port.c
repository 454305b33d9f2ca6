/* SPDX-License-Identifier: MIT */
#include "lib/notify/port.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "lib/notify/alarm.h"
#include "lib/notify/format.h"
#include "lib/notify/states.h"
#include "lib/notify/turn.h"
#include "windows/last_error.h"

/* A port has registrations and a position (src/port), a reader that gets the changes from the feed
 * or the journal, and threads that wait for the next notification.
 *
 *                  first registration
 *   NOTIFY_UNBOUND ──────────────────► NOTIFY_BOUND     the port has a cluster
 *         │             close                │
 *         └───────────► NOTIFY_CLOSING ◄─────┘          waiting threads wake up and leave
 *                             │ all have left
 *                             ▼
 *                       NOTIFY_CLOSED                   only the memory remains
 *
 * A waiting thread waits on the feed itself. The service wakes it when it publishes a change that
 * one of the registrations may match. All other events that end a wait (a close, a registration,
 * another connection, a chunk of the journal) change the port under its lock, and then call
 * notify_port_changed_locked().
 *
 * (1) Locks are taken in this order: the port's; the event-fd thread's; the lists of ports and
 *     sessions; the session's own; the handle table's. No lock is held during a call to the
 *     service, or while a handle is released.
 * (2) Closing a port releases everything except its memory. So any thread may release the last
 *     reference, even a thread of the session, for which the end of the session waits.
 *
 * tests/long/model-checking/port.pml models this with the same state names. Its README lists what
 * the model omits. */

#define FEED_CHUNK (32u << 10)
/* After a failure, the port reads the journal again after this time, if nothing else wakes it
 * earlier. */
#define RETRY_NS 1000000000ll
constexpr int64_t SNAPSHOT_FETCH_NS = 3 * NS_PER_S;

static pthread_mutex_t list_lock = PTHREAD_MUTEX_INITIALIZER;
static struct notify_port *first_port;

static void forget_notify_ports(void)
{
    pthread_mutex_init(&list_lock, NULL);
    first_port = NULL;
}
FORGET_AFTER_FORK(forget_notify_ports)

/* ---- handles ---- */

static void notify_port_free(struct notify_port *p)
{
    notify_format_destroy(p->format);
    notify_turn_destroy(p->turn);
    notify_states_destroy(p->states);
    feed_waiters_fini(&p->waiters);
    pthread_mutex_destroy(&p->lock);
    free(p);
}

static void notify_port_release(struct handle_object *h)
{
    struct notify_port *p = container_of(h, struct notify_port, handle);

    pthread_mutex_lock(&list_lock);
    *p->link = p->next;
    if (p->next)
        p->next->link = p->link;
    pthread_mutex_unlock(&list_lock);
    notify_port_free(p);
}

uint32_t notify_port_create(enum port_version version, HCHANGE *ret)
{
    struct notify_port *p = calloc(1, sizeof(*p));
    if (!p)
        return ERR_NOT_ENOUGH_MEMORY;
    if (feed_waiters_init(&p->waiters) < 0) {
        free(p);
        return ERR_NOT_ENOUGH_MEMORY;
    }
    pthread_mutex_init(&p->lock, NULL);
    p->version = version;
    p->source = &p->reader.source;

    /* Another thread may guess the handle and close it immediately. */
    pthread_mutex_lock(&list_lock);
    int r = lib_handle_insert(&p->handle, LIB_HANDLE_PORT, notify_port_release, &p->api_handle);
    if (r == 0) {
        p->next = first_port;
        p->link = &first_port;
        if (p->next)
            p->next->link = &p->next;
        first_port = p;
        *ret = p->api_handle;
    }
    pthread_mutex_unlock(&list_lock);
    if (r < 0)
        notify_port_free(p);
    return r < 0 ? ERR_NOT_ENOUGH_MEMORY : 0;
}

struct notify_port *notify_port_acquire(HCHANGE h, unsigned versions)
{
    struct handle_object *o = lib_handle_acquire(h, LIB_HANDLE_PORT);
    if (!o)
        return NULL;
    struct notify_port *p = container_of(o, struct notify_port, handle);
    if (versions & (p->states ? NOTIFY_STATES : 1u << p->version))
        return p;
    handle_unref(o);
    return NULL;
}

void notify_port_unref(struct notify_port *p)
{
    if (p)
        handle_unref(&p->handle);
}

struct notify_port *notify_port_after(struct notify_port *previous)
{
    pthread_mutex_lock(&list_lock);
    struct notify_port *p = previous ? previous->next : first_port;
    while (p && !lib_handle_acquire(p->api_handle, LIB_HANDLE_PORT))
        p = p->next; /* the port is closed, but something still has a reference */
    pthread_mutex_unlock(&list_lock);
    notify_port_unref(previous);
    return p;
}

void notify_port_close(HCHANGE h)
{
    _cleanup_(notify_port_unrefp) struct notify_port *p =
        notify_port_acquire(h, NOTIFY_ANY | NOTIFY_STATES);
    if (!p)
        return;

    /* The handle and the state change in one step. notify_port_after() skips a port without a
     * handle, so such a port no longer learns that another handle is closed, and must not
     * deliver. */
    pthread_mutex_lock(&p->lock);
    struct handle_object *o = lib_handle_remove(h, LIB_HANDLE_PORT);
    if (!o) { /* another thread closes the port */
        pthread_mutex_unlock(&p->lock);
        return;
    }
    p->state = NOTIFY_CLOSING;
    feed_wake_waiters(&p->waiters, &p->lock);
    INVARIANT(p->inside == 0);
    p->state = NOTIFY_CLOSED;
    struct notify_session *session = TAKE_PTR(p->session);
    struct notify_event *event = TAKE_PTR(p->event);
    if (session) {
        port_table_remove(session->table, TAKE_PTR(p->slot));
        port_reader_fini(&p->reader);
        port_destroy(TAKE_PTR(p->port));
    }
    pthread_mutex_unlock(&p->lock);

    notify_event_close(event);
    notify_turn_close(p);
    notify_states_close(p);
    notify_session_unref(session);
    handle_unref(o);
}

/* ---- changes around the port ---- */

void notify_port_changed_locked(struct notify_port *p)
{
    if (p->event) {
        notify_event_update_locked(p);
        if (p->session)
            notify_event_thread_follow_locked(p);
    }
    if (p->port)
        port_table_update(p->slot, p->port, p->inside);
    if (p->waiters.list)
        feed_wake_waiters(&p->waiters, &p->lock);
}

/* Returns where a port continues in another history, whose next change is `next`, if its own had
 * reached `reached`. The changes after a restore above that are new to it. Any others may be old
 * ones. */
static uint64_t start_in_new_history(uint64_t reached, uint64_t restore_revision, uint64_t next)
{
    return restore_revision > reached ? MIN(restore_revision, next) : next;
}

void notify_port_switch_feed_locked(struct notify_port *p, struct feed *feed, uint64_t generation)
{
    if (generation <= p->generation)
        return;
    p->generation = generation;
    p->lease = (struct notify_lease){0};
    if (p->reader.feed == feed)
        return;
    INVARIANT(p->session);
    const char *history = session_history_of(p->session->session, generation);
    notify_rollback_note_locked(p);
    const uint64_t next = feed_head_revision(feed) + 1, before = port_reader_end(&p->reader);
    const char *own = notify_rollback_history_locked(p);
    const bool is_own = !*own || strcmp(history, own) == 0;
    p->history = history;
    p->first_own_revision = MAX(p->first_own_revision, before);
    if (is_own || next == 1) {
        if (!is_own)
            notify_rollback_pause_locked(p, own);
        port_reconnected(p->port, before);
        port_resolve_closes(p->port, feed_incarnation_began_ns(feed),
                            MAX(MIN(feed_incarnation_revision(feed), next), before),
                            MAX(next, before));
        port_reader_set_feed(&p->reader, feed);
        /* After a failure on_connection_back() repeats this. */
        notify_rollback_check_locked(p, MIN(feed_incarnation_revision(feed), next));
        return;
    }
    p->doubt = (struct notify_doubt){0};
    const uint64_t start = start_in_new_history(
        before - 1, session_restore_revision(p->session->session, generation), next);
    port_begin_history(p->port, start);
    if (p->version != PORT_V1) /* a version 1 port reports the loss with the same event */
        port_reconnected(p->port, start);
    port_resolve_closes(p->port, 0, start, start);
    port_reader_begin_history(&p->reader, feed);
}

void notify_port_forget_history(struct notify_port *p, uint64_t reached, uint64_t restore_revision)
{
    pthread_mutex_lock(&p->lock);
    if (p->state == NOTIFY_BOUND)
        port_begin_history(
            p->port, start_in_new_history(reached, restore_revision, port_reader_end(&p->reader)));
    notify_port_changed_locked(p);
    pthread_mutex_unlock(&p->lock);
}

uint32_t notify_port_await_history(struct notify_port *p, const char *history)
{
    uint32_t error = 0;
    pthread_mutex_lock(&p->lock);
    if (p->state == NOTIFY_BOUND) {
        notify_rollback_pause_locked(p, history);
        error = notify_rollback_check_locked(p, 1);
    }
    pthread_mutex_unlock(&p->lock);
    return error;
}

/* A request for a chunk of the journal, for a port's reader. */
struct journal_fetch {
    struct session_read read;
    struct notify_port *port; /* a reference */
    uint32_t number;
};

/* Passes the chunk to the port's reader. A thread of the session calls this. */
static void notify_port_journal_fetched(struct session_read *read)
{
    struct journal_fetch *f = container_of(read, struct journal_fetch, read);
    struct notify_port *p = f->port;

    pthread_mutex_lock(&p->lock);
    if (port_reader_fetched(&p->reader, f->number, read->error, &read->records, read->first)) {
        p->retry_ns = clock_now_ns(CLOCK_MONOTONIC) + RETRY_NS;
        notify_port_changed_locked(p);
    }
    pthread_mutex_unlock(&p->lock);
    notify_port_unref(p);
    buffer_fini(&read->records);
    free(f);
}

static uint32_t notify_port_fetch_journal(struct port_reader *r, uint64_t from, uint32_t number)
{
    struct notify_port *p = container_of(r, struct notify_port, reader);
    struct journal_fetch *f = calloc(1, sizeof(*f));

    if (!f)
        return ERR_NOT_ENOUGH_MEMORY;
    f->read = (struct session_read){.from = from,
                                    .history = p->history,
                                    .max_bytes = PORT_READER_JOURNAL_CHUNK,
                                    .done = notify_port_journal_fetched};
    if (p->close_due_ns && from != r->fetched_from)
        notify_close_postpone_locked(p);
    p->fetch_due_ns = clock_now_ns(CLOCK_MONOTONIC) + SNAPSHOT_FETCH_NS;
    f->number = number;
    f->port = p;
    handle_ref(&p->handle);
    uint32_t error = session_read_journal(p->session->session, &f->read);
    if (error != 0) {
        handle_unref(&p->handle); /* not the last reference, because the caller has one too */
        free(f);
    }
    return error;
}

/* ---- registration ---- */

/* The first registration binds the port to its cluster. */
static uint32_t notify_port_bind_locked(struct notify_port *p, struct notify_session **session,
                                        struct feed *feed, uint64_t generation)
{
    p->port = port_create(p->version, session_cluster_name((*session)->session),
                          feed_head_revision(feed) + 1);
    if (!p->port)
        return ERR_NOT_ENOUGH_MEMORY;
    p->port->report_lost = true;
    port_reader_init(&p->reader, feed, FEED_CHUNK, notify_port_fetch_journal);
    p->generation = generation;
    p->history = session_history_of((*session)->session, generation);
    p->session = TAKE_PTR(*session);
    if (p->session->table)
        p->slot = port_table_add(p->session->table, lib_handle_number(p->api_handle), p->version,
                                 clock_now_ns(CLOCK_REALTIME));
    p->state = NOTIFY_BOUND;
    return 0;
}

static uint32_t notify_port_register_locked(struct notify_port *p, struct notify_session **session,
                                            struct port_registration *registrations, size_t count,
                                            struct buffer *snapshot)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    uint64_t generation;
    uint32_t error = 0;

    if (p->state >= NOTIFY_CLOSING)
        return ERR_INVALID_HANDLE;
    if (p->session && !session_same_history(p->session->session, (*session)->session))
        /* another thread has just bound the port to another cluster */
        return ERR_INVALID_PARAMETER;
    /* An unbound port does not learn of new connections, so take the newest feed from the
     * session. */
    feed = session_mapped_feed((p->session ? p->session : *session)->session, &generation);
    if (p->state == NOTIFY_UNBOUND)
        error = notify_port_bind_locked(p, session, feed, generation);
    else
        notify_port_switch_feed_locked(p, feed, generation);
    if (error == 0 && p->event)
        error = notify_event_thread_start(p->session);
    if (error != 0)
        return error;

    for (size_t i = 0; i < count; i++)
        if (registrations[i].from == 0)
            registrations[i].from = port_reader_end(&p->reader);
    int r = port_add(p->port, registrations, count);
    if (r < 0)
        return error_from_errno(r);
    if (snapshot && snapshot->size > 0)
        port_set_snapshot(p->port, snapshot);
    const uint64_t end = port_reader_end(&p->reader);
    if (count > 0 && registrations[0].from > end) { /* a new port, at a stored position */
        notify_rollback_note_locked(p);
        error = notify_rollback_check_locked(p, end);
    }
    if (error == 0 && p->port->wanted_currency)
        error = notify_session_check_ports(p->session);
    notify_port_changed_locked(p); /* waiting threads do not know the new bits yet */
    return error;
}

uint32_t notify_port_register(struct notify_port *p, struct api_object *o,
                              struct port_registration *registrations, size_t count,
                              struct buffer *snapshot)
{
    _cleanup_(notify_session_unrefp) struct notify_session *session = NULL;
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    _cleanup_free_ char *name = NULL;

    pthread_mutex_lock(&p->lock);
    if (p->session)
        session = notify_session_ref(p->session);
    pthread_mutex_unlock(&p->lock);
    if (session && !session_same_history(session->session, o->session))
        return ERR_INVALID_PARAMETER;

    /* Calls that may wait for the service come first, while no lock is held. */
    uint32_t error = session ? 0 : notify_session_open(o->session, &session);
    if (error == 0)
        error = session_feed(session->session, &feed, NULL);
    if (error != 0)
        return error;
    bool has_close = false;
    for (size_t i = 0; i < count; i++)
        has_close |= port_registration_has_close(&registrations[i], p->version);
    if (has_close && object_read_name(o, &name) != 0)
        name = NULL; /* the object no longer exists, but its handle can still be closed */
    for (size_t i = 0; i < count && p->version != PORT_CLUSPORT; i++) {
        registrations[i].owner = lib_handle_number(o->api_handle);
        registrations[i].parent = o->cluster ? lib_handle_number(o->cluster->api_handle) : 0;
        registrations[i].owner_name = name;
    }

    pthread_mutex_lock(&p->lock);
    error = notify_port_register_locked(p, &session, registrations, count, snapshot);
    pthread_mutex_unlock(&p->lock);
    if (error != 0)
        return error;

    /* If the handle was closed in the meantime, that close did not find the registrations. */
    struct api_object *open = object_acquire(o->api_handle, LIB_HANDLE_ANY);
    if (!open)
        notify_handle_closed(o->api_handle, !o->cluster);
    object_unref(open);
    return 0;
}

/* ---- waiting ---- */

static enum port_result peek_at_changes_locked(struct notify_port *p, struct port_notification *ret,
                                               uint32_t *ret_error)
{
    struct port_reader *r = &p->reader;

    if (p->awaits_snapshot) {
        *ret_error = p->is_snapshot_too_large ? ERR_NOT_ENOUGH_QUOTA : 0;
        return p->is_snapshot_too_large ? PORT_UNAVAILABLE : PORT_EMPTY;
    }
    if (r->state == FETCH_FAILED && p->retry_ns <= clock_now_ns(CLOCK_MONOTONIC))
        port_reader_retry(r);
    if ((p->port->lacks_groups || port_is_tracing(p->port)) &&
        (*ret_error = notify_selection_trace_locked(p)) != 0)
        return PORT_UNAVAILABLE;
    /* A handle was closed, and the revision of that is not known yet. It may have come before the
     * changes that the feed does not have yet. */
    const bool is_close_due = p->close_due_ns && p->close_due_ns <= clock_now_ns(CLOCK_MONOTONIC);
    r->published_only = p->port->unresolved_count > 0 && !is_close_due;
    port_set_quorum(p->port, feed_has_quorum(r->feed));
    /* Without quorum the program could not read the states that its events were about. Without
     * a connection it still cannot, and RECONNECT comes with the next one. */
    if (port_reader_has_regained_quorum(r) && !p->port->is_cut_off)
        port_reconnected(p->port, port_reader_end(r));
    if (p->port->wanted_currency) {
        p->port->stale_reason = notify_stale_reason_locked(p);
        p->port->is_in_doubt = notify_rollback_has_doubt_locked(p);
    }
    enum port_result result = port_peek(p->port, p->source, ret);
    if (is_close_due && result != PORT_NOTIFICATION && notify_close_give_up_locked(p))
        result = port_peek(p->port, &r->source, ret);
    *ret_error = r->error == ERR_RPC_S_SERVER_UNAVAILABLE ? 0 : r->error;
    return result;
}

/* Returns the next notification without waiting. After PORT_UNAVAILABLE with *ret_error 0, the port
 * recovers by itself and then wakes its threads. */
static enum port_result notify_port_peek_locked(struct notify_port *p,
                                                struct port_notification *ret, uint32_t *ret_error)
{
    enum port_result result;
    if (!p->turn)
        return peek_at_changes_locked(p, ret, ret_error);
    if (!notify_turn_admits_locked(p, ret, &result, ret_error))
        return result;
    return notify_turn_offer_locked(p, peek_at_changes_locked(p, ret, ret_error), ret);
}

static void notify_port_consume_locked(struct notify_port *p)
{
    if (p->turn)
        notify_turn_note_delivery_locked(p);
    port_consume(p->port);
}

bool notify_port_position_locked(const struct notify_port *p, uint64_t *ret_revision)
{
    return p->state == NOTIFY_BOUND && !p->awaits_snapshot &&
           (!p->turn || notify_turn_number_locked(p) != 0) && port_position(p->port, ret_revision);
}

bool notify_port_next_locked(struct notify_port *p, struct port_notification *ret)
{
    notify_port_consume_locked(p);
    return notify_port_peek_locked(p, ret, &(uint32_t){0}) == PORT_NOTIFICATION;
}

bool notify_port_ready_locked(struct notify_port *p)
{
    struct port_notification n;
    uint32_t error;

    if (p->state == NOTIFY_UNBOUND)
        return p->states && notify_states_ready_locked(p);
    if (p->state != NOTIFY_BOUND)
        return true;
    enum port_result result = notify_port_peek_locked(p, &n, &error);
    if (result == PORT_EMPTY) /* no call tells the service of the changes that it has skipped */
        port_table_update(p->slot, p->port, p->inside);
    return result == PORT_NOTIFICATION || (result == PORT_UNAVAILABLE && error != 0);
}

/* A snapshot may need later changes from the journal, to undo them in its names and groups. But
 * programs take a timeout for its end, or for unknown states. So even a call without time waits for
 * that answer. Returns the end of that wait, or 0. */
static int64_t end_of_snapshot_wait_locked(const struct notify_port *p)
{
    const bool waits = p->port->snapshot.size > 0 && p->reader.state == FETCH_ASKED &&
                       p->fetch_due_ns > clock_now_ns(CLOCK_MONOTONIC);
    return waits ? p->fetch_due_ns : 0;
}

uint32_t notify_port_wait_and_lock(struct notify_port *p, DWORD milliseconds,
                                   struct port_notification *ret)
{
    int64_t deadline_ns = 0; /* set when the thread waits for the first time */
    uint32_t error;

    pthread_mutex_lock(&p->lock);
    bool last_look = milliseconds == 0 && !(p->port && feed_has_supply(p->reader.feed));
    p->inside++;
    for (;;) {
        uint32_t ticket = p->port ? feed_ticket(p->reader.feed) : 0;
        const int64_t lease_end_ns =
            p->lease.asked_ms || p->turn ? notify_lease_end_ns_locked(p) : INT64_MAX;
        enum port_result result = PORT_EMPTY;

        error = ERR_INVALID_HANDLE;
        if (p->state >= NOTIFY_CLOSING)
            break;
        if (p->port)
            result = notify_port_peek_locked(p, ret, &error);
        if (result == PORT_NOTIFICATION)
            return 0;
        if (result == PORT_UNAVAILABLE && error != 0) {
            if (p->is_snapshot_too_large)
                reason_set("the snapshot is too large; ask for fewer kinds or objects");
            port_reader_retry(&p->reader); /* the next call reads it again */
            break;
        }
        error = WAIT_TIMEOUT;
        const bool holds_event = p->turn && notify_turn_holds_event_locked(p);
        const int64_t earliest_ns = result == PORT_UNAVAILABLE ? end_of_snapshot_wait_locked(p) : 0;
        if (last_look && !holds_event && earliest_ns == 0)
            break;

        if (deadline_ns == 0)
            deadline_ns = milliseconds == INFINITE
                              ? INT64_MAX
                              : clock_now_ns(CLOCK_MONOTONIC) + milliseconds * 1000000ll;
        int64_t until_ns =
            holds_event ? lease_end_ns : MIN(MAX(deadline_ns, earliest_ns), lease_end_ns);
        if (p->close_due_ns)
            until_ns = MIN(until_ns, p->close_due_ns);
        if (result == PORT_UNAVAILABLE)
            until_ns = MIN(until_ns, clock_now_ns(CLOCK_MONOTONIC) + RETRY_NS);
        const struct timespec until = {until_ns / 1000000000, until_ns % 1000000000};
        /* The port needs nothing from the feed until it has read the journal, or while it holds an
         * event for the leader's answer. */
        struct feed *feed = result == PORT_UNAVAILABLE || holds_event ? NULL : p->reader.feed;
        if (p->port)
            port_table_update(p->slot, p->port, p->inside);
        if (p->is_alarm)
            p->waiters.group_bits = alarm_group_bits_locked(p);
        int r =
            feed_wait_locked(&p->waiters, &p->lock, feed, ticket, p->port ? p->port->wake_bits : 0,
                             until_ns == INT64_MAX ? NULL : &until);
        last_look = r < 0 && until_ns == deadline_ns;
    }
    notify_port_unlock(p, false);
    return error;
}

void notify_port_unlock(struct notify_port *p, bool consume)
{
    if (consume)
        notify_port_consume_locked(p);
    p->inside--;
    if (p->event)
        notify_event_update_locked(p);
    if (p->port)
        port_table_update(p->slot, p->port, p->inside);
    pthread_mutex_unlock(&p->lock);
}
