/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "clusport.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"
#include "windows/last_error.h"

/* Limit for repeating a read that breaks the connection each time. */
#define MAX_UNANSWERED 3

/* The retries of one call. */
struct retry_state {
    int64_t since_ms; /* time of its first failure, or 0 */
    int64_t step_ms;
    unsigned unanswered;
};

/* Waits before another attempt. Returns false if there should be no further attempt. If the service
 * was lost long before the call, one attempt is enough. */
static bool wait_before_retry(struct session *s, struct retry_state *p)
{
    int64_t now = clock_now_ms(CLOCK_MONOTONIC);
    if (p->since_ms == 0) {
        p->since_ms = now;
        p->step_ms = SESSION_RETRY_FIRST_MS;
    }
    pthread_mutex_lock(&s->lock);
    int64_t since = s->client ? p->since_ms : MIN(p->since_ms, s->lost_at_ms);
    bool again = !s->ending && s->generation > 0 && now - since < SESSION_RETRY_MS;
    if (again) {
        const struct timespec until = clock_deadline(p->step_ms * NS_PER_MS);
        pthread_cond_timedwait(&s->settled, &s->lock, &until);
    }
    pthread_mutex_unlock(&s->lock);
    p->step_ms = MIN(p->step_ms * 2, SESSION_RETRY_STEP_MS);
    return again;
}

/* Returns whether the service could not store its state, and so loads the last state from disk. A
 * repeated read then gets its answer. So the API can open an object that it has just created, and
 * the creation does not fail. */
static bool is_reloading(uint32_t error)
{
    return error == ERR_IO_DEVICE || error == ERR_DISK_FULL;
}

/* ---- context handles ---- */

/* Returns the context for this connection, and opens it if necessary. */
static uint32_t open_context_on_client(struct session *s, struct session_context *c,
                                       struct rpc_client *client, uint64_t generation,
                                       struct rpc_context *ret)
{
    pthread_mutex_lock(&s->lock);
    bool open = c->generation == generation;
    if (open)
        *ret = c->wire;
    pthread_mutex_unlock(&s->lock);
    if (open)
        return 0;
    struct rpc_context fresh = {0};
    uint32_t error = c->methods->open(c, client, &fresh);
    if (error != 0)
        return error;
    pthread_mutex_lock(&s->lock);
    bool first = c->generation < generation;
    if (first) {
        c->wire = fresh;
        c->generation = generation;
    }
    *ret = c->generation == generation ? c->wire : fresh;
    bool surplus = !first && c->generation == generation;
    pthread_mutex_unlock(&s->lock);
    if (surplus)
        c->methods->close(client, &fresh);
    return 0;
}

void session_context_close(struct session *s, struct session_context *c)
{
    pthread_mutex_lock(&s->lock);
    struct rpc_client *client = NULL;
    if (c->generation != 0 && c->generation == s->generation)
        client = s->client;
    if (client && rpc_client_unresponsive(client))
        client = NULL; /* the service closes the context when the connection ends */
    if (client)
        rpc_client_ref(client);
    struct rpc_context wire = c->wire;
    c->generation = 0;
    pthread_mutex_unlock(&s->lock);
    if (!client)
        return;
    c->methods->close(client, &wire);
    rpc_client_unref(client);
}

/* ---- calls ---- */

/* Gives a new connection the reason for commands. */
static uint32_t repeat_request_reason(struct session *s, struct rpc_client *client,
                                      uint64_t generation)
{
    pthread_mutex_lock(&s->lock);
    const bool is_due = s->request_reason && s->reason_generation != generation;
    _cleanup_free_ char *reason = is_due ? strdup(s->request_reason) : NULL;
    if (reason)
        s->reason_generation = generation;
    pthread_mutex_unlock(&s->lock);
    struct private_SetRequestReason a = {.reason = reason};
    if (!reason)
        return is_due ? ERR_NOT_ENOUGH_MEMORY : 0;
    return rpc_client_call(client, &rpc_private, &private_op_SetRequestReason, &a, NULL);
}

/* Calls the operation once on this connection. *ret_sent is true as soon as the service may have
 * carried it out. */
static uint32_t try_session_call(struct session *s, const struct session_call *c,
                                 struct rpc_client *client, uint64_t generation, bool *ret_sent)
{
    struct rpc_context unused;
    size_t filled = 0;
    if (!c->op)
        return open_context_on_client(s, c->contexts[0], client, generation, &unused);
    for (unsigned i = 0; i < c->op->param_count; i++) {
        const struct rpc_param *p = &c->op->params[i];
        if (p->direction != RPC_IN || !rpc_type_is_context(p->type))
            continue;
        if (filled == ARRAY_SIZE(c->contexts) || !c->contexts[filled])
            break;
        struct rpc_context *slot = (void *)((char *)c->args + p->offset);
        uint32_t error = open_context_on_client(s, c->contexts[filled++], client, generation, slot);
        if (error != 0)
            return error;
    }
    uint32_t error =
        rpc_op_is_command(c->op, c->args) ? repeat_request_reason(s, client, generation) : 0;
    if (error != 0)
        return error;
    *ret_sent = true;
    error = rpc_client_call_fd(client, c->interface, c->op, c->args, c->arena, c->ret_fd);
    return error != 0 ? error : rpc_op_status(c->op, c->args);
}

static void explain_unknown_outcome(uint32_t error, const char *reason)
{
    reason_printf("the request may have been carried out, or may still be: %s",
                  reason && *reason      ? reason
                  : error == ERR_TIMEOUT ? "the service did not answer in time"
                                         : "the connection broke during the call");
}

uint32_t session_call(struct session *s, const struct session_call *c)
{
    struct retry_state patience = {0};
    bool repeatable = !c->op || !rpc_op_is_command(c->op, c->args);
    size_t size = c->op ? c->op->args_size : 0;
    /* A copy, because an attempt changes the arguments. */
    _cleanup_free_ void *asked = malloc(size + 1);
    const uint32_t node_error = c->once ? 0 : session_majority_check(s);
    reason_set("");
    if (node_error != 0)
        return node_error;
    if (!asked)
        return ERR_NOT_ENOUGH_MEMORY;
    for (bool first = true;; first = false) {
        _cleanup_(session_client_unrefp) struct rpc_client *client = NULL;
        uint64_t generation = 0;
        bool sent = false;
        if (size > 0)
            memcpy(first ? asked : c->args, first ? c->args : asked, size);
        uint32_t error = session_attach(s, &client, &generation);
        if (error == 0)
            error = try_session_call(s, c, client, generation, &sent);
        if (error == 0 && c->ret_generation)
            *c->ret_generation = generation;
        /* Ports have the events of a command when it returns, as on a node. If that fails, they
         * come later. */
        if (sent && (!repeatable || c->op == &private_op_Sync) && session_copies_feed(s))
            session_catch_up(s, generation);
        if (sent && c->arena && c->arena->reason)
            reason_set(c->arena->reason);
        if (sent && !repeatable && (error == ERR_TIMEOUT || error == ERR_RPC_S_CALL_FAILED))
            explain_unknown_outcome(error, c->arena ? c->arena->reason : NULL);
        if (repeatable && is_reloading(error) && !c->once && wait_before_retry(s, &patience))
            continue;
        if (error != ERR_RPC_S_SERVER_UNAVAILABLE && error != ERR_RPC_S_CALL_FAILED)
            return error;
        if (client && rpc_client_broken(client))
            session_detach(s, generation);
        bool unanswered = sent && error == ERR_RPC_S_CALL_FAILED;
        if (c->once || (unanswered && (!repeatable || ++patience.unanswered == MAX_UNANSWERED)))
            return error;
        if (!wait_before_retry(s, &patience))
            return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
}

uint32_t session_ask(struct session *s, const struct rpc_op *op, void *args,
                     struct rpc_arena *arena)
{
    return session_call(s, &(struct session_call){
                               .interface = &rpc_private, .op = op, .args = args, .arena = arena});
}

uint32_t session_set_request_reason(struct session *s, const char *reason)
{
    _cleanup_free_ char *copy = strdup(reason);
    struct private_SetRequestReason a = {.reason = copy};
    uint64_t generation = 0;
    const uint32_t error =
        copy ? session_call(s, &(struct session_call){.interface = &rpc_private,
                                                      .op = &private_op_SetRequestReason,
                                                      .args = &a,
                                                      .ret_generation = &generation})
             : ERR_NOT_ENOUGH_MEMORY;
    if (error != 0)
        return error;
    pthread_mutex_lock(&s->lock);
    free(s->request_reason);
    s->request_reason = TAKE_PTR(copy);
    s->reason_generation = generation;
    pthread_mutex_unlock(&s->lock);
    return 0;
}

uint32_t session_context_open(struct session *s, struct session_context *c)
{
    return session_call(s, &(struct session_call){.contexts = {c}});
}

/* ---- the feed ---- */

/* Returns the feed in *ret if it is already mapped for this generation. */
static bool find_mapped_feed(struct session *s, uint64_t generation, struct feed **ret)
{
    pthread_mutex_lock(&s->lock);
    bool mapped = s->feed && s->feed_generation == generation;
    if (mapped)
        *ret = feed_ref(s->feed);
    pthread_mutex_unlock(&s->lock);
    return mapped;
}

/* Stores a mapped feed in the session. If another thread has stored one earlier, *feed is replaced
 * by that one. */
static void store_mapped_feed(struct session *s, uint64_t generation, struct feed **feed)
{
    pthread_mutex_lock(&s->lock);
    struct feed *old = NULL;
    if (s->feed_generation < generation) {
        old = s->feed;
        s->feed = feed_ref(*feed);
        s->feed_generation = generation;
    } else if (s->feed_generation == generation) {
        old = *feed;
        *feed = feed_ref(s->feed);
    }
    pthread_mutex_unlock(&s->lock);
    feed_unref(old);
}

/* Calls an operation whose answer contains a descriptor. *ret_fd is -1 if the connection cannot
 * transfer descriptors. */
static uint32_t ask_for_fd(struct session *s, bool once, const struct rpc_op *op, void *args,
                           int *ret_fd, uint64_t *ret_generation)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    return session_call(s, &(struct session_call){.interface = &rpc_private,
                                                  .op = op,
                                                  .args = args,
                                                  .arena = &arena,
                                                  .once = once,
                                                  .ret_fd = ret_fd,
                                                  .ret_generation = ret_generation});
}

static uint32_t map_session_feed(struct session *s, bool once, bool may_copy, struct feed **ret,
                                 uint64_t *ret_generation)
{
    uint64_t generation = session_generation(s);
    while (generation == 0 || !find_mapped_feed(s, generation, ret)) {
        _cleanup_close_ int fd = -1, wake_fd = -1;
        struct private_OpenFeed feed = {0};
        struct private_OpenWakeWord word = {0};
        uint64_t word_generation = 0;
        uint32_t error = ask_for_fd(s, once, &private_op_OpenFeed, &feed, &fd, &generation);
        if (error == 0 && fd < 0 && !may_copy)
            return ERR_NOT_SUPPORTED;
        if (error == 0 && fd < 0) {
            error = session_open_copy(s, generation, (uint64_t)feed.head_revision, ret);
            if (error == ERR_RPC_S_SERVER_UNAVAILABLE && !once) { /* the connection was just lost */
                generation = 0;
                continue;
            }
            if (error != 0)
                return error;
            store_mapped_feed(s, generation, ret);
            break;
        }
        if (error == 0)
            error =
                ask_for_fd(s, once, &private_op_OpenWakeWord, &word, &wake_fd, &word_generation);
        if (error != 0)
            return error;
        if (word_generation != generation) { /* the answers come from two connections */
            generation = word_generation;
            continue;
        }
        int r = feed_open(fd, wake_fd, ret);
        if (r < 0)
            return error_from_errno(r);
        store_mapped_feed(s, generation, ret);
        break;
    }
    *ret_generation = generation;
    return 0;
}

static uint32_t open_session_feed(struct session *s, bool once, struct feed **ret,
                                  uint64_t *ret_generation)
{
    for (unsigned unanswered = 1;; unanswered++) {
        _cleanup_(feed_unrefp) struct feed *feed = NULL;
        uint64_t generation = 0;
        uint32_t error = map_session_feed(s, once, true, &feed, &generation);
        if (error != 0)
            return error;
        error = session_catch_up(s, generation);
        if (error == 0) {
            *ret = TAKE_PTR(feed);
            if (ret_generation)
                *ret_generation = generation;
        }
        if ((error != ERR_RPC_S_SERVER_UNAVAILABLE && error != ERR_RPC_S_CALL_FAILED) || once ||
            unanswered == MAX_UNANSWERED)
            return error;
    }
}

uint32_t session_feed(struct session *s, struct feed **ret, uint64_t *ret_generation)
{
    return open_session_feed(s, false, ret, ret_generation);
}

uint32_t session_feed_now(struct session *s, struct feed **ret, uint64_t *ret_generation)
{
    return session_unresponsive(s) ? ERR_TIMEOUT : open_session_feed(s, true, ret, ret_generation);
}

uint32_t session_map_shared_feed(struct session *s)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    return map_session_feed(s, true, false, &feed, &(uint64_t){0});
}

uint32_t session_read_head(struct session *s, uint64_t *ret_revision, bool *ret_has_quorum)
{
    _cleanup_(feed_unrefp) struct feed *feed = NULL;
    struct private_FeedHead a = {0};
    /* Without a port, nothing else needs a copy of a remote cluster's feed. */
    const uint32_t error =
        s->remote ? session_ask(s, &private_op_FeedHead, &a, NULL) : session_feed(s, &feed, NULL);
    if (error != 0)
        return error;
    *ret_revision = feed ? feed_head_revision(feed) : (uint64_t)a.revision;
    *ret_has_quorum = feed ? feed_has_quorum(feed) : a.quorate != 0;
    return 0;
}

struct feed *session_mapped_feed(struct session *s, uint64_t *ret_generation)
{
    pthread_mutex_lock(&s->lock);
    struct feed *feed = s->feed ? feed_ref(s->feed) : NULL;
    *ret_generation = s->feed_generation;
    pthread_mutex_unlock(&s->lock);
    return feed;
}
