/* SPDX-License-Identifier: MIT */
#include <signal.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "change/change.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

/* Reads changes from the journal for ports that need changes which the feed no longer has. Each
 * such session has one thread that waits for the service's answers, so that no port's lock is held
 * during that time. */

/* Reads a chunk. It never reconnects, so it does not wait for an unavailable service. */
static uint32_t read_journal_chunk(struct session *s, struct session_read *r)
{
    _cleanup_(buffer_fini) struct buffer answer = {0};
    _cleanup_(session_client_unrefp) struct rpc_client *client = session_present_client(s);
    /* Read the history after the client, because the client may belong to a new history. */
    if (!client || session_history(s) != r->history)
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    struct private_ReadJournal a = {.from = (int64_t)r->from, .max_bytes = r->max_bytes};
    uint32_t error =
        rpc_client_call_in_place(client, &rpc_private, &private_op_ReadJournal, &a, &answer);
    if (error == 0)
        error = a.result;
    if (error == ERR_RPC_S_CALL_FAILED)
        error = ERR_RPC_S_SERVER_UNAVAILABLE;
    if (error != 0)
        return error;
    r->first = (uint64_t)a.first_kept;
    if (a.changes.size > 0) {
        buffer_drop(&answer, (size_t)((uint8_t *)a.changes.data - answer.data));
        answer.size = a.changes.size;
        r->records = answer;
        answer = (struct buffer){0};
    }
    return 0;
}

/* Returns the size of the records up to the last one that ends a transaction, or 0. *ret_next is
 * the revision after all records, or 0 if they are malformed. */
static size_t measure_whole_transactions(const struct buffer *records, uint64_t *ret_next)
{
    size_t whole = 0;
    for (size_t at = 0, size; at < records->size; at += size) {
        const uint8_t *record = records->data + at;
        size = records->size - at >= CHANGE_ALIGNMENT ? change_size(record) : 0;
        if (size == 0 || size > records->size - at) {
            *ret_next = 0;
            break;
        }
        *ret_next = change_peek_revision(record) + 1;
        if (change_peek_last(record))
            whole = at + size;
    }
    return whole;
}

/* Reads chunks until a transaction ends, and drops the beginning of the next one. So a port with a
 * copy of the feed never waits for the network within a transaction, unless the journal lacks its
 * rest. */
static uint32_t read_whole_transactions(struct session *s, struct session_read *r)
{
    _cleanup_(buffer_fini) struct buffer all = {0};
    struct session_read part = {.from = r->from, .history = r->history, .max_bytes = r->max_bytes};
    for (size_t whole = 0; whole == 0;) {
        const uint32_t error = read_journal_chunk(s, &part);
        if (error != 0)
            return error;
        _cleanup_(buffer_fini) struct buffer records = part.records;
        part.records = (struct buffer){0};
        if (all.size == 0)
            r->first = part.first;
        else if (part.first > part.from)
            break;
        uint64_t next = 0;
        whole = measure_whole_transactions(&records, &next);
        if (records.size > 0 && buffer_append(&all, records.data, whole ? whole : records.size) < 0)
            return ERR_NOT_ENOUGH_MEMORY;
        if (next <= part.from)
            break;
        part.from = next;
    }
    r->records = all;
    all = (struct buffer){0};
    return 0;
}

static void add_read_locked(struct session *s, struct session_read *r)
{
    r->next = NULL;
    *s->reads_end = r;
    s->reads_end = &r->next;
}

/* Releases the lock while the task runs. */
static void run_due_task_locked(struct session *s)
{
    session_task *task = s->task;
    if (!task || s->ending || clock_now_ms(CLOCK_MONOTONIC) < s->task_due_ms)
        return;
    s->task = NULL;
    pthread_mutex_unlock(&s->lock);
    const bool is_done = task(s);
    pthread_mutex_lock(&s->lock);
    if (is_done || s->task)
        return;
    s->task = task;
    s->task_due_ms = clock_now_ms(CLOCK_MONOTONIC) + SESSION_RETRY_STEP_MS;
}

/* Waits for the next request. Returns NULL when the session ends and no request remains. The caller
 * holds the session's lock. */
static struct session_read *next_read_locked(struct session *s)
{
    run_due_task_locked(s);
    session_send_reports_locked(s);
    while (!s->reads && !s->ending) {
        const struct timespec due = {s->task_due_ms / 1000, s->task_due_ms % 1000 * NS_PER_MS};
        if (s->task)
            pthread_cond_timedwait(&s->read_wanted, &s->lock, &due);
        else
            pthread_cond_wait(&s->read_wanted, &s->lock);
        run_due_task_locked(s);
        session_send_reports_locked(s);
    }
    struct session_read *r = s->reads;
    if (r) {
        s->reads = r->next;
        if (!s->reads)
            s->reads_end = &s->reads;
    }
    return r;
}

static void *reader_thread(void *argument)
{
    struct session *s = argument;
    struct session_read *r;

    is_session_thread = true;
    pthread_mutex_lock(&s->lock);
    while ((r = next_read_locked(s))) {
        bool ending = s->ending;
        pthread_mutex_unlock(&s->lock);
        uint32_t error = ending                   ? ERR_RPC_S_SERVER_UNAVAILABLE
                         : session_copies_feed(s) ? read_whole_transactions(s, r)
                                                  : read_journal_chunk(s, r);
        r->error = error;
        if (error != ERR_TIMEOUT)
            r->done(r); /* r belongs to its owner again */
        pthread_mutex_lock(&s->lock);
        /* Try again, because nothing else repeats a request after a time-out. */
        if (error == ERR_TIMEOUT)
            add_read_locked(s, r);
    }
    pthread_mutex_unlock(&s->lock);
    return NULL;
}

static bool start_reader_locked(struct session *s)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before); /* the program's own threads handle its signals */
    s->reader_runs = pthread_create(&s->reader, NULL, reader_thread, s) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
    return s->reader_runs;
}

bool session_wake_reader_locked(struct session *s)
{
    pthread_cond_signal(&s->read_wanted);
    return s->reader_runs || start_reader_locked(s);
}

uint32_t session_read_journal(struct session *s, struct session_read *r)
{
    pthread_mutex_lock(&s->lock);
    const bool taken = session_wake_reader_locked(s);
    if (taken)
        add_read_locked(s, r);
    pthread_mutex_unlock(&s->lock);
    return taken ? 0 : ERR_NOT_ENOUGH_MEMORY;
}

uint32_t session_repeat(struct session *s, session_task *task)
{
    pthread_mutex_lock(&s->lock);
    const bool taken = session_wake_reader_locked(s);
    if (taken) {
        s->task = task;
        s->task_due_ms = 0;
    }
    pthread_mutex_unlock(&s->lock);
    return taken ? 0 : ERR_NOT_ENOUGH_MEMORY;
}
