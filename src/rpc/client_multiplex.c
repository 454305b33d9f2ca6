/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <fcntl.h>
#include <poll.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"

/* A connection to another machine costs a login, and descriptors in two programs there. So a client
 * has only one, on which calls overlap. No thread exists for it: one of the waiting callers
 * receives the answers of all, until its own is complete. Then another one takes over.
 *
 * The attendant is a thread without a call, which waits for the effect of a followed call's
 * answers. It receives when no caller does, and the follower steps back for it. When the attendant
 * leaves with one of several answers, the follower is not woken, because the attendant usually
 * comes back soon. Then each answer wakes one thread only. Until then, or the follower's next look,
 * the socket keeps what arrives. */

/* A waiting thread looks up from time to time: the attendant may have left, or the program may have
 * closed the descriptors just before the thread waited on their numbers. Daemons do that at their
 * start, so the follower's first looks come soon. Later ones are rare, because ten thousand idle
 * programs may share a machine. They still come before a resting follower's deadline: only a call
 * that may last 40 seconds gets several answers, and at least one in 20. */
#define CALLER_LOOK_MS 1000u
#define FIRST_FOLLOWER_LOOK_MS 4u
#define LAST_FOLLOWER_LOOK_MS 10000u
/* After its deadline the attendant still takes the fragments that have arrived, but no more than
 * these. */
#define MAX_LATE_FRAGMENTS 1024
#define SHORT_REQUEST_SIZE 1024 /* the socket takes this without blocking */

struct multiplexed_call {
    struct multiplexed_call *next;
    uint32_t id;
    struct client_answer *answer;
    int64_t deadline_ms; /* each fragment for this call renews it */
    bool is_streaming;   /* it has had an earlier answer */
    bool is_answered;
};

void multiplexer_init(struct multiplexer *m, struct client_connection *c)
{
    *m = (struct multiplexer){.connection = c,
                              .follower_look_ms = FIRST_FOLLOWER_LOOK_MS,
                              .interrupted = OWN_FD_NONE,
                              .interrupt = OWN_FD_NONE};
    own_fd_open_pipe(&m->interrupted, &m->interrupt, O_NONBLOCK); /* without it no thread attends */
    pthread_mutex_init(&m->send_lock, NULL);
    pthread_mutex_init(&m->lock, NULL);
    client_cond_init(&m->changed);
}

void multiplexer_fini(struct multiplexer *m)
{
    own_fd_close(&m->interrupted);
    own_fd_close(&m->interrupt);
    pthread_cond_destroy(&m->changed);
    pthread_mutex_destroy(&m->lock);
    pthread_mutex_destroy(&m->send_lock);
}

/* ---- receiving ---- */

static bool is_followed(const struct multiplexed_call *call)
{
    return call->answer->take;
}

static bool has_lost_descriptor(const struct client_connection *c)
{
    return c->transport->methods->fd(c->transport) < 0;
}

static bool has_interrupt_pipe(const struct multiplexer *m)
{
    return own_fd_get(&m->interrupted) >= 0 && own_fd_get(&m->interrupt) >= 0;
}

/* Waits once for input, and reads it. Returns 1 with a whole fragment, 0 with part of one or after
 * an interruption, -EAGAIN if nothing has come, or another -errno. It never blocks in the middle of
 * a fragment. */
static int try_to_receive(struct client_connection *c, int timeout_ms, int interrupted_fd,
                          struct pdu_header *ret)
{
    struct pollfd fds[] = {{.fd = c->fd, .events = POLLIN},
                           {.fd = interrupted_fd, .events = POLLIN}};
    int r = 0;

    if (!client_has_whole_fragment(c)) {
        const int n = poll(fds, ARRAY_SIZE(fds), timeout_ms);

        if (n < 0)
            return errno == EINTR ? 0 : -errno;
        if (!fds[0].revents)
            return has_lost_descriptor(c) ? -EBADF : n == 0 ? -EAGAIN : 0;
        r = client_receive_some(c);
    }
    if (r < 0 || !client_has_whole_fragment(c))
        return r;
    r = client_receive_fragment(c, INT64_MAX, ret);
    return r < 0 ? r : 1;
}

/* Returns 0 or -errno. */
static int give_fragment_to_call_locked(struct multiplexer *m, const struct pdu_header *h)
{
    struct client_connection *c = m->connection;
    struct multiplexed_call *call = m->calls;
    struct pdu_stub stub;

    while (call && (call->id != h->call_id || call->is_answered))
        call = call->next;
    if (!call)
        return -EBADMSG;
    call->deadline_ms = client_deadline(c->timeout_ms);
    if (h->flags & PDU_ANOTHER_ANSWER) {
        if (!is_followed(call) || h->type != PDU_RESPONSE ||
            pdu_stub_decode(c->input.data, h, &stub) < 0)
            return -EBADMSG;
        call->is_streaming = true;
        return call->answer->take(call->answer, stub.data, stub.size, false);
    }
    struct client_answer *answer = call->answer;
    const int r = client_add_fragment(c, h, answer);
    if (r != 1)
        return r;
    call->is_answered = true;
    pthread_cond_broadcast(&m->changed);
    return is_followed(call) && answer->fault == 0
               ? answer->take(answer, answer->stub.data, answer->stub.size, true)
               : 0;
}

/* Receives up to one fragment and gives it to its call. The lock is released meanwhile. Returns as
 * try_to_receive(). Takes every damaged fragment for a lost connection, because an attacker on the
 * network may have made it. */
static int receive_for_all_locked(struct multiplexer *m, int timeout_ms)
{
    const int interrupted_fd = m->interrupted.number;
    struct pdu_header h = {0};

    m->has_receiver = true;
    pthread_mutex_unlock(&m->lock);
    int r = try_to_receive(m->connection, timeout_ms, interrupted_fd, &h);
    pthread_mutex_lock(&m->lock);
    m->has_receiver = false;
    if (r == 1) {
        const int given = give_fragment_to_call_locked(m, &h);

        client_drop_fragment(m->connection);
        r = given < 0 ? given : 1;
    }
    /* If the program closes all descriptors, the pipe wakes the receiver. If it closes only the
     * pipe, that must end. */
    if (r != 1 && timeout_ms != 0 && !has_interrupt_pipe(m)) {
        own_fd_close(&m->interrupted);
        own_fd_close(&m->interrupt);
    }
    m->has_ended |= r < 0 && r != -EAGAIN;
    if (m->has_ended || m->attendant == ATTENDANT_WAITS)
        pthread_cond_broadcast(&m->changed);
    return r;
}

static int ms_until_next_look(unsigned look_ms, int64_t deadline_ms)
{
    return (int)MIN(look_ms, (unsigned)client_ms_until(deadline_ms));
}

/* ---- calls ---- */

/* Returns whether the only call is a follower that gets answers without asking. */
static bool may_follower_rest(const struct multiplexer *m)
{
    return !m->is_closed && m->calls && !m->calls->next && m->calls->is_streaming;
}

static uint32_t wait_for_answer_locked(struct multiplexer *m, const struct multiplexed_call *call)
{
    while (!call->is_answered) {
        const int wait_ms = ms_until_next_look(
            is_followed(call) ? m->follower_look_ms : CALLER_LOOK_MS, call->deadline_ms);

        if (m->has_ended)
            return ERR_RPC_S_CALL_FAILED;
        if (wait_ms == 0) {
            m->has_ended = true;
            return ERR_TIMEOUT;
        }
        if (m->has_receiver || (m->attendant == ATTENDANT_WAITS && may_follower_rest(m)))
            client_cond_wait(&m->changed, &m->lock, client_deadline((unsigned)wait_ms));
        else
            receive_for_all_locked(m, wait_ms);
        if (is_followed(call))
            m->follower_look_ms = MIN(m->follower_look_ms * 4, LAST_FOLLOWER_LOOK_MS);
    }
    return 0;
}

uint32_t multiplexer_exchange(struct multiplexer *m, const struct client_request *request,
                              struct client_answer *answer, bool *ret_sent)
{
    struct multiplexed_call call = {.answer = answer};

    *ret_sent = false;
    pthread_mutex_lock(&m->send_lock);
    pthread_mutex_lock(&m->lock);
    uint32_t error = m->has_ended ? ERR_RPC_S_SERVER_UNAVAILABLE : 0;
    call.id = ++m->connection->last_call;
    call.next = m->calls;
    m->calls = &call;
    /* The other end stops reading while its output is not read, so somebody must receive during a
     * long send. */
    if (request->stub->size > SHORT_REQUEST_SIZE && !m->has_receiver)
        pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
    if (error == 0)
        error = client_send_request(m->connection, request, ret_sent);
    /* No other request may follow an incomplete one. */
    if (error != 0 && error != ERR_NOT_ENOUGH_MEMORY)
        m->connection->transport->methods->shut_down(m->connection->transport);
    pthread_mutex_unlock(&m->send_lock);

    pthread_mutex_lock(&m->lock);
    call.deadline_ms = client_deadline(m->connection->timeout_ms);
    if (error == 0)
        error = wait_for_answer_locked(m, &call);
    struct multiplexed_call **link = &m->calls;
    while (*link && *link != &call)
        link = &(*link)->next;
    *link = call.next;
    if (m->calls)
        pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
    return error;
}

/* ---- the attendant ---- */

static void attend_as_receiver_locked(struct multiplexer *m, int64_t deadline_ms)
{
    unsigned late = 0;
    char byte;
    int r;

    m->attendant = ATTENDANT_RECEIVES;
    do
        r = receive_for_all_locked(m, ms_until_next_look(m->follower_look_ms, deadline_ms));
    while (r >= 0 && !m->is_interrupted && client_is_past(deadline_ms) &&
           ++late < MAX_LATE_FRAGMENTS);
    if (m->is_interrupted && read(own_fd_get(&m->interrupted), &byte, 1) != 1)
        own_fd_close(&m->interrupted);
    m->is_interrupted = false;
}

int multiplexer_attend(struct multiplexer *m, int64_t deadline_ms,
                       bool (*is_over)(const void *context), const void *context)
{
    pthread_mutex_lock(&m->lock);
    PRE(m->attendant == ATTENDANT_NONE);
    const bool can_wait = !m->has_ended && m->interrupted.number >= 0;
    const bool waits = can_wait && !is_over(context);
    if (waits && !m->has_receiver) {
        attend_as_receiver_locked(m, deadline_ms);
    } else if (waits && !client_is_past(deadline_ms)) {
        m->attendant = ATTENDANT_WAITS;
        client_cond_wait(&m->changed, &m->lock, deadline_ms);
    }
    const bool is_late = client_is_past(deadline_ms);
    if (!m->has_receiver && (is_late || !may_follower_rest(m)))
        pthread_cond_broadcast(&m->changed);
    m->attendant = ATTENDANT_NONE;
    pthread_mutex_unlock(&m->lock);
    return !can_wait ? -EPIPE : is_late ? -ETIMEDOUT : 0;
}

void multiplexer_interrupt(struct multiplexer *m)
{
    pthread_mutex_lock(&m->lock);
    if (m->attendant == ATTENDANT_WAITS)
        pthread_cond_broadcast(&m->changed);
    else if (m->attendant == ATTENDANT_RECEIVES && !m->is_interrupted && has_interrupt_pipe(m))
        m->is_interrupted = write(m->interrupt.number, "", 1) == 1;
    pthread_mutex_unlock(&m->lock);
}

void multiplexer_resume(struct multiplexer *m, bool is_closed)
{
    pthread_mutex_lock(&m->lock);
    m->is_closed |= is_closed;
    if (!m->has_receiver)
        pthread_cond_broadcast(&m->changed);
    pthread_mutex_unlock(&m->lock);
}
