/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "rpc/client_internal.h"
#include "rpc/ndr.h"

#define MAX_CONNECTIONS 64 /* the most connections for calls, beside the watched one */

/* On this machine the watched connection makes the association and carries no calls, so that a
 * hang-up is all that ever happens on it. The others are made as threads need them. One that breaks
 * during a call breaks the whole client, because the client's handles may be gone.
 *
 * To another machine the watched connection is the only one, and a multiplexer lets it carry all
 * calls. */
struct rpc_client {
    atomic_uint references;
    char *path;
    bool is_named_by_user;
    const struct rpc_transport_type *transports;
    unsigned timeout_ms;
    struct client_connection *watched;
    atomic_bool is_broken, is_unresponsive;
    bool is_remote;
    struct multiplexer multiplexer; /* only if is_remote */

    pthread_mutex_t lock;
    pthread_cond_t idle_or_broken;
    struct client_connection *idle;
    struct client_connection *all; /* all connections but the watched one */
    unsigned count;
};

static void client_connection_destroy(struct client_connection *c)
{
    if (!c)
        return;
    if (c->transport)
        c->transport->methods->destroy(c->transport);
    buffer_fini(&c->input);
    free(c);
}

/* A shortage in this process does not mean that there is no server. */
static uint32_t error_of_connecting(int r)
{
    switch (r) {
    case -EACCES:
    case -EPERM:
    case -ENOMEM:
    case -EMFILE:
    case -ENFILE:
        return error_from_errno(r);
    case -EAGAIN:
        return ERR_TIMEOUT;
    default:
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
}

/* Connects by the first transport whose prefix the address has. */
static int connect_transport(const struct rpc_client_options *o, struct rpc_transport **ret)
{
    for (const struct rpc_transport_type *t = o->transports; t->prefix; t++)
        if (strncmp(o->path, t->prefix, strlen(t->prefix)) == 0)
            return t->connect(o->path, o->timeout_ms, o->cancel_fd, ret);
    return -EAFNOSUPPORT;
}

static uint32_t connect_and_bind(struct client_connection *c, const struct rpc_client_options *o,
                                 uint32_t group)
{
    const int r = connect_transport(o, &c->transport);

    if (r < 0)
        return error_of_connecting(r);
    const uint32_t error = client_check_service(c->transport, o);
    if (error != 0)
        return error;
    return client_bind(c, group,
                       client_deadline(o->bind_timeout_ms ? o->bind_timeout_ms : o->timeout_ms),
                       o->cancel_fd, o->refusal);
}

static uint32_t client_connection_open(const struct rpc_client_options *o, uint32_t group,
                                       struct client_connection **ret)
{
    struct client_connection *c = calloc(1, sizeof(*c));

    if (!c)
        return ERR_NOT_ENOUGH_MEMORY;
    c->timeout_ms = o->timeout_ms;
    if (o->refusal)
        o->refusal[0] = '\0';
    const uint32_t error = o->login ? client_log_in(c, o) : connect_and_bind(c, o, group);
    if (error != 0) {
        client_connection_destroy(c);
        return error;
    }
    *ret = c;
    return 0;
}

uint32_t rpc_client_connect(const struct rpc_client_options *options, struct rpc_client **ret)
{
    struct rpc_client_options o = *options;
    struct rpc_client *c = calloc(1, sizeof(*c));
    uint32_t error = ERR_NOT_ENOUGH_MEMORY;

    if (!c)
        return error;
    if (!o.transports)
        o.transports = rpc_transports;
    c->transports = o.transports;
    c->timeout_ms = o.timeout_ms;
    c->is_named_by_user = o.is_named_by_user;
    c->path = strdup(o.path);
    if (c->path)
        error = client_connection_open(&o, 0, &c->watched);
    if (error != 0) {
        free(c->path);
        free(c);
        return error;
    }
    atomic_init(&c->references, 1);
    atomic_init(&c->is_broken, false);
    atomic_init(&c->is_unresponsive, false);
    pthread_mutex_init(&c->lock, NULL);
    client_cond_init(&c->idle_or_broken);
    c->is_remote = o.login;
    if (c->is_remote)
        multiplexer_init(&c->multiplexer, c->watched);
    *ret = c;
    return 0;
}

void rpc_client_ref(struct rpc_client *c)
{
    atomic_fetch_add_explicit(&c->references, 1, memory_order_relaxed);
}

void rpc_client_unref(struct rpc_client *c)
{
    struct client_connection *next;

    if (!c || atomic_fetch_sub_explicit(&c->references, 1, memory_order_acq_rel) > 1)
        return;
    for (struct client_connection *i = c->all; i; i = next) {
        next = i->next_of_client;
        client_connection_destroy(i);
    }
    if (c->is_remote)
        multiplexer_fini(&c->multiplexer);
    client_connection_destroy(c->watched);
    pthread_cond_destroy(&c->idle_or_broken);
    pthread_mutex_destroy(&c->lock);
    free(c->path);
    free(c);
}

/* Breaks the client, and wakes the threads that poll the watched connection or wait for an idle
 * one. */
static void mark_broken(struct rpc_client *c)
{
    pthread_mutex_lock(&c->lock);
    atomic_store(&c->is_broken, true);
    c->watched->transport->methods->shut_down(c->watched->transport);
    pthread_cond_broadcast(&c->idle_or_broken);
    pthread_mutex_unlock(&c->lock);
    if (c->is_remote)
        multiplexer_resume(&c->multiplexer, true);
}

void rpc_client_close(struct rpc_client *c)
{
    if (!c)
        return;
    mark_broken(c);
    pthread_mutex_lock(&c->lock);
    for (struct client_connection *i = c->all; i; i = i->next_of_client)
        i->transport->methods->shut_down(i->transport);
    pthread_mutex_unlock(&c->lock);
}

int rpc_client_watch_fd(const struct rpc_client *c)
{
    return c->watched->transport->methods->fd(c->watched->transport);
}

bool rpc_client_broken(const struct rpc_client *c)
{
    struct pollfd watch = {.fd = c->watched->fd, .events = POLLRDHUP};

    return atomic_load(&c->is_broken) || poll(&watch, 1, 0) > 0;
}

bool rpc_client_unresponsive(const struct rpc_client *c)
{
    return atomic_load(&c->is_unresponsive);
}

/* Opens a connection that `count` includes already. */
static uint32_t add_connection(struct rpc_client *c, struct client_connection **ret)
{
    struct client_connection *added = NULL;
    uint32_t error =
        client_connection_open(&(struct rpc_client_options){.path = c->path,
                                                            .is_named_by_user = c->is_named_by_user,
                                                            .timeout_ms = c->timeout_ms,
                                                            .cancel_fd = rpc_client_watch_fd(c),
                                                            .transports = c->transports},
                               c->watched->group, &added);

    pthread_mutex_lock(&c->lock);
    if (error == 0 && atomic_load(&c->is_broken)) { /* rpc_client_close() did not see it */
        client_connection_destroy(added);
        error = ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    if (error == 0) {
        INVARIANT(added);
        added->next_of_client = c->all;
        c->all = added;
        *ret = added;
    } else {
        c->count--;
        pthread_cond_broadcast(&c->idle_or_broken);
    }
    pthread_mutex_unlock(&c->lock);
    return error;
}

/* Waits for a connection that exists, because a further one has failed with `refusal`. Returns
 * that code if none is left, or if none becomes idle within the time limit of a call. */
static uint32_t await_idle_connection(struct rpc_client *c, uint32_t refusal,
                                      struct client_connection **ret)
{
    const int64_t deadline_ms = client_deadline(c->timeout_ms);
    uint32_t error = 0;

    pthread_mutex_lock(&c->lock);
    while (!atomic_load(&c->is_broken) && !c->idle && c->count > 0 && !client_is_past(deadline_ms))
        client_cond_wait(&c->idle_or_broken, &c->lock, deadline_ms);
    if (atomic_load(&c->is_broken)) {
        error = ERR_RPC_S_SERVER_UNAVAILABLE;
    } else if (!c->idle) {
        error = refusal;
    } else {
        *ret = c->idle;
        c->idle = c->idle->next_idle;
    }
    pthread_mutex_unlock(&c->lock);
    return error;
}

/* Takes a connection for one call: an idle one, a new one, or the first that becomes idle. A
 * process that has changed its user or its root directory gets no new ones. */
static uint32_t take_connection(struct rpc_client *c, struct client_connection **ret)
{
    struct client_connection *taken;

    pthread_mutex_lock(&c->lock);
    while (!atomic_load(&c->is_broken) && !c->idle && c->count >= MAX_CONNECTIONS)
        pthread_cond_wait(&c->idle_or_broken, &c->lock);
    if (atomic_load(&c->is_broken)) {
        pthread_mutex_unlock(&c->lock);
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    taken = c->idle;
    if (taken)
        c->idle = taken->next_idle;
    else
        c->count++;
    pthread_mutex_unlock(&c->lock);
    if (taken) {
        *ret = taken;
        return 0;
    }

    const uint32_t error = add_connection(c, ret);
    return error == 0 || error == ERR_TIMEOUT ? error : await_idle_connection(c, error, ret);
}

static void release_connection(struct rpc_client *c, struct client_connection *used)
{
    pthread_mutex_lock(&c->lock);
    used->next_idle = c->idle;
    c->idle = used;
    pthread_cond_signal(&c->idle_or_broken);
    pthread_mutex_unlock(&c->lock);
}

/* Closes a connection whose answer may still come, so that no other call can use it. */
static void discard_connection(struct rpc_client *c, struct client_connection *used)
{
    struct client_connection **link = &c->all;

    pthread_mutex_lock(&c->lock);
    while (*link != used)
        link = &(*link)->next_of_client;
    *link = used->next_of_client;
    c->count--;
    pthread_cond_broadcast(&c->idle_or_broken);
    pthread_mutex_unlock(&c->lock);
    client_connection_destroy(used);
}

static uint32_t error_of_fault(uint32_t fault)
{
    switch (fault) {
    case NCA_CONTEXT_MISMATCH:
        return ERR_INVALID_HANDLE;
    case NCA_OP_RANGE_ERROR:
    case NCA_UNKNOWN_INTERFACE:
        return ERR_RPC_S_PROCNUM_OUT_OF_RANGE;
    case NCA_REMOTE_NO_MEMORY:
        return ERR_NOT_ENOUGH_MEMORY;
    case NCA_BAD_STUB_DATA:
        return ERR_RPC_X_BAD_STUB_DATA;
    case ERR_ACCESS_DENIED:
        return ERR_ACCESS_DENIED;
    default:
        return ERR_RPC_S_CALL_FAILED;
    }
}

static bool find_interface(const struct client_connection *c, const struct rpc_interface *interface,
                           uint16_t *ret_context_id)
{
    for (unsigned i = 0; i < CLIENT_INTERFACES; i++)
        if (client_interfaces[i] == interface && (c->accepted & (1u << i))) {
            *ret_context_id = (uint16_t)i;
            return true;
        }
    return false;
}

static uint32_t exchange_in_pool(struct rpc_client *c, const struct rpc_interface *interface,
                                 struct client_request *request, struct client_answer *answer)
{
    struct client_connection *used;
    uint32_t error;
    bool sent = false;

    error = take_connection(c, &used);
    if (error != 0)
        return error;
    if (!find_interface(used, interface, &request->context_id)) {
        release_connection(c, used);
        return ERR_RPC_S_PROCNUM_OUT_OF_RANGE;
    }
    error = client_exchange(used, request, answer, &sent);
    if (error == ERR_TIMEOUT) { /* the other connections may still work */
        discard_connection(c, used);
    } else if (error != 0 && (sent || error != ERR_NOT_ENOUGH_MEMORY)) {
        /* The connection stays in the list `all`, which frees it, but no call gets it again. */
        used->transport->methods->shut_down(used->transport);
        mark_broken(c);
    } else {
        release_connection(c, used);
    }
    return error;
}

/* A timeout breaks the client too. So the service forgets the call, and the caller can turn to
 * another node. */
static uint32_t exchange_multiplexed(struct rpc_client *c, const struct rpc_interface *interface,
                                     struct client_request *request, struct client_answer *answer)
{
    bool sent;

    if (!find_interface(c->watched, interface, &request->context_id))
        return ERR_RPC_S_PROCNUM_OUT_OF_RANGE;
    const uint32_t error = multiplexer_exchange(&c->multiplexer, request, answer, &sent);
    if (error != 0 && error != ERR_NOT_ENOUGH_MEMORY)
        mark_broken(c);
    return error;
}

static uint32_t exchange_request(struct rpc_client *c, const struct rpc_interface *interface,
                                 const struct rpc_op *op, const struct buffer *stub,
                                 struct client_answer *answer)
{
    struct client_request request = {.opnum = op->opnum, .stub = stub};
    const uint32_t error = c->is_remote ? exchange_multiplexed(c, interface, &request, answer)
                                        : exchange_in_pool(c, interface, &request, answer);

    if (error == ERR_TIMEOUT)
        atomic_store(&c->is_unresponsive, true);
    if (error != 0)
        return error;
    if (atomic_load(&c->is_unresponsive))
        atomic_store(&c->is_unresponsive, false);
    return answer->fault != 0 ? error_of_fault(answer->fault) : 0;
}

static uint32_t call_and_decode(struct rpc_client *c, const struct rpc_interface *i,
                                const struct rpc_op *op, void *args, struct rpc_arena *arena,
                                struct client_answer *answer)
{
    _cleanup_(buffer_fini) struct buffer stub = {0};
    uint32_t error;
    int r;

    r = ndr_encode(op, RPC_IN, args, &stub);
    if (r == 0 && stub.size > RPC_MAX_REQUEST)
        r = -EINVAL; /* the server would end the connection */
    if (r < 0)
        return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_INVALID_PARAMETER;
    error = exchange_request(c, i, op, &stub, answer);
    if (error == 0) {
        r = ndr_decode(op, RPC_OUT, answer->stub.data, answer->stub.size, arena, args);
        if (r < 0)
            error = r == -ENOMEM ? ERR_RPC_S_CALL_FAILED : ERR_RPC_X_BAD_STUB_DATA;
        if (arena)
            arena->reason = ndr_read_reason(answer->stub.data, answer->stub.size, arena);
    }
    return error;
}

uint32_t rpc_client_call_fd(struct rpc_client *c, const struct rpc_interface *i,
                            const struct rpc_op *op, void *args, struct rpc_arena *arena,
                            int *ret_fd)
{
    struct client_answer answer = {.fd = -1};
    uint32_t error = call_and_decode(c, i, op, args, arena, &answer);

    if (error == 0 && ret_fd && answer.fd == -EMFILE)
        error = ERR_TOO_MANY_OPEN_FILES;
    else if (error == 0 && ret_fd)
        *ret_fd = TAKE_FD(answer.fd);
    cleanup_close(&answer.fd);
    struct buffer *kept = arena ? arena->reply : NULL;
    buffer_fini(kept ? kept : &answer.stub);
    if (kept)
        *kept = answer.stub;
    return error;
}

uint32_t rpc_client_call_in_place(struct rpc_client *c, const struct rpc_interface *i,
                                  const struct rpc_op *op, void *args, struct buffer *ret_answer)
{
    struct client_answer answer = {.fd = -1};
    const uint32_t error = call_and_decode(c, i, op, args, NULL, &answer);

    cleanup_close(&answer.fd);
    if (error == 0)
        *ret_answer = answer.stub;
    else
        buffer_fini(&answer.stub);
    return error;
}

uint32_t rpc_client_call(struct rpc_client *c, const struct rpc_interface *i,
                         const struct rpc_op *op, void *args, struct rpc_arena *arena)
{
    return rpc_client_call_fd(c, i, op, args, arena, NULL);
}

/* A call of rpc_client_follow(). */
struct followed_call {
    struct client_answer answer;
    const struct rpc_op *op;
    void *args;
    rpc_answer_fn take_answer;
    uint32_t result;
};

static int decode_followed_answer(struct client_answer *answer, const void *stub, size_t size,
                                  bool is_last)
{
    struct followed_call *call = container_of(answer, struct followed_call, answer);
    const int r = ndr_decode(call->op, RPC_OUT, stub, size, NULL, call->args);

    if (r == 0)
        call->result = call->take_answer(call->args);
    return call->result != 0 && !is_last ? -EBADMSG : r;
}

uint32_t rpc_client_follow(struct rpc_client *c, const struct rpc_interface *i,
                           const struct rpc_op *op, void *args, rpc_answer_fn take_answer)
{
    struct followed_call call = {
        {.fd = -1, .take = decode_followed_answer}, op, args, take_answer, 0};
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    const uint32_t error = call_and_decode(c, i, op, args, &arena, &call.answer);

    cleanup_close(&call.answer.fd);
    buffer_fini(&call.answer.stub);
    return error != 0 ? error : c->is_remote ? call.result : take_answer(args);
}

bool rpc_client_is_remote(const struct rpc_client *c)
{
    return c->is_remote;
}

int rpc_client_attend(struct rpc_client *c, const struct timespec *deadline,
                      bool (*is_over)(const void *context), const void *context)
{
    PRE(c->is_remote);
    return multiplexer_attend(&c->multiplexer, client_deadline_at(deadline), is_over, context);
}

void rpc_client_interrupt(struct rpc_client *c)
{
    PRE(c->is_remote);
    multiplexer_interrupt(&c->multiplexer);
}

void rpc_client_resume(struct rpc_client *c)
{
    PRE(c->is_remote);
    multiplexer_resume(&c->multiplexer, false);
}
