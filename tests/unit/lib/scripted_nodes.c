/* SPDX-License-Identifier: MIT */
#include "scripted_nodes.h"

#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/error.h"
#include "change/change.h"
#include "lib/session/this_machine.h"
#include "support/wrap.h"

struct script script;
sem_t thread_is_done;

void transcript_add(struct transcript *t, const char *word)
{
    if (strcmp(word, t->last) != 0) {
        snprintf(t->last, sizeof(t->last), "%s", word);
        t->last_at = strlen(t->text);
        t->repeats = 0;
    }
    char *end = t->text + t->last_at;
    const size_t left = sizeof(t->text) - t->last_at;
    const int length = ++t->repeats == 1 ? snprintf(end, left, "%s ", word)
                                         : snprintf(end, left, "%s*%u ", word, t->repeats);
    if ((size_t)length >= left || t->repeats > 1000)
        abort(); /* the session does not give up */
}

/* ---- time ---- */

static void pass_time(int64_t ms)
{
    char word[24];
    snprintf(word, sizeof(word), "%jd", (intmax_t)ms);
    transcript_add(&script.pauses, word);
    clock_run_ms((uint64_t)ms);
}

WRAP(int, pthread_cond_timedwait, pthread_cond_t *, pthread_mutex_t *, const struct timespec *t)
{
    if (t->tv_nsec >= 1000000000)
        return EINVAL;
    pass_time(timespec_to_ns(t) / NS_PER_MS - clock_now_ms(CLOCK_MONOTONIC));
    return ETIMEDOUT;
}

WRAP(int, pthread_cond_wait, pthread_cond_t *c, pthread_mutex_t *m)
{
    script.waiting_threads++;
    return __real_pthread_cond_wait(c, m);
}

/* The watch thread waits for its stop alone, or also for the hang-up of the connection. */
WRAP(int, poll, struct pollfd *fds, nfds_t count, int timeout_ms)
{
    if (count == 1 || script.quiet_looks > 0) {
        script.quiet_looks -= count > 1;
        pass_time(timeout_ms);
        return 0;
    }
    if (script.hangs_up) {
        script.hangs_up = false;
        fds[1].revents = fds[1].events & POLLRDHUP;
        return 1;
    }
    sem_post(&thread_is_done);
    return __real_poll(fds, 1, -1);
}

/* A second thread would move the frozen clock at random. Without it, calls check the node. */
WRAP(void, session_majority_start, struct session *)
{
}

/* ---- DNS and Kerberos ---- */

bool is_this_machine(const char *name)
{
    return !name || !*name || strcmp(name, "localhost") == 0;
}

uint32_t random_below(uint32_t limit)
{
    return limit - 1;
}

uint32_t blame_missing_descriptors(uint32_t error)
{
    return error != 0 && script.lacks_descriptors ? ERR_TOO_MANY_OPEN_FILES : error;
}

uint32_t remote_cluster_create(const char *name, struct remote_cluster **ret)
{
    struct host_and_port parsed;
    if (!host_and_port_parse(name, 1, &parsed))
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    *ret = calloc(1, sizeof(**ret));
    (*ret)->name = parsed;
    return 0;
}

void remote_cluster_destroy(struct remote_cluster *c)
{
    free(c);
}

uint32_t remote_cluster_find_first_addresses(struct remote_cluster *, struct address_list *l)
{
    address_list_add_sockets(l, script.first_addresses);
    if (l->count > 0)
        return 0;
    reason_set("unknown name");
    return ERR_RPC_S_SERVER_UNAVAILABLE;
}

void remote_cluster_resolve(struct remote_cluster *, int, struct address_list *l)
{
    transcript_add(&script.steps, "dns");
    address_list_add_sockets(l, script.later_addresses);
}

void remote_cluster_learn_nodes(struct remote_cluster *, struct rpc_client *client,
                                size_t connected, struct address_list *l)
{
    INVARIANT(l->items[connected].path[0] == client->node);
    transcript_add(&script.steps, "learn");
}

uint32_t rpc_find_kerberos_user(struct kerberos_user *ret, char reason[RPC_LOGIN_REASON_SIZE])
{
    if (!script.principal) {
        strcpy(reason, "no ticket");
        return ERR_ACCESS_DENIED;
    }
    snprintf(ret->principal, sizeof(ret->principal), "%s", script.principal);
    return 0;
}

/* ---- the client ---- */

uint32_t rpc_client_connect(const struct rpc_client_options *o, struct rpc_client **ret)
{
    const int kind =
        frozen_clock_us() < script.down_until_us ? '-' : script.nodes[o->path[0] - 'a'];
    void (*on_connect)(void) = script.on_connect;

    script.on_connect = NULL;
    transcript_add(&script.steps, o->path);
    if (on_connect)
        on_connect();
    if (strchr("-dtk", kind))
        snprintf(o->refusal, 16, "%c fails", o->path[0]);
    if (kind == 'k')
        o->login->is_kdc_silent = true;
    if (strchr("-qk", kind))
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    if (strchr("dt", kind))
        return kind == 'd' ? ERR_ACCESS_DENIED : ERR_TIMEOUT;
    *ret = malloc(sizeof(**ret));
    **ret = (struct rpc_client){.references = 1, .node = o->path[0]};
    script.clients++;
    return 0;
}

void rpc_client_close(struct rpc_client *c)
{
    if (c)
        c->is_broken = true;
}

void rpc_client_ref(struct rpc_client *c)
{
    c->references++;
}

void rpc_client_unref(struct rpc_client *c)
{
    if (!c || --c->references > 0)
        return;
    script.clients--;
    free(c);
}

/* An answer has two changes at most. */
static void answer_with_changes(struct private_FollowJournal *a, struct rpc_arena *arena)
{
    _cleanup_(buffer_fini) struct buffer changes = {0};
    const uint64_t from = MAX((uint64_t)a->from, script.first_kept);

    for (uint64_t r = from; r <= script.head && r < from + 2; r++) {
        const bool is_long = r >= script.long_first && r <= script.long_last;
        change_encode(&(struct change){.revision = r,
                                       .transaction = is_long ? script.long_first : r,
                                       .kind = CHANGE_GROUP_ADDED,
                                       .last = !is_long || r == script.long_last},
                      &changes);
    }
    a->changes = (struct rpc_bytes){.size = (uint32_t)changes.size};
    if (changes.size > 0)
        a->changes.data = memcpy(rpc_arena_alloc(arena, changes.size), changes.data, changes.size);
    a->quorate = !script.lacks_quorum;
}

static void answer_call(char node, const struct rpc_op *op, void *args, struct rpc_arena *arena)
{
    const char kind = script.nodes[node - 'a'];

    if (op == &private_op_Identify) {
        ((struct private_Identify *)args)->history =
            rpc_arena_text(arena, kind == 'w' ? "1" : (char[]){kind, '\0'});
    } else if (op == &private_op_GetRelease) {
        struct private_GetRelease *a = args;
        a->version = rpc_arena_text(arena, kind == 'o' ? "1.6.0" : "1.100.0");
        a->oldest_library = rpc_arena_text(arena, kind == 'n' ? "1.99.0" : VERSION);
    } else if (op == &private_op_IsAway) {
        ((struct private_IsAway *)args)->is_away = kind == 'w';
    } else if (op == &cmrp_op_GetClusterName) {
        ((struct cmrp_GetClusterName *)args)->cluster_name = rpc_arena_text(arena, "here");
        ((struct cmrp_GetClusterName *)args)->node_name = rpc_arena_text(arena, "node");
    } else if (op == &private_op_OpenFeed) {
        ((struct private_OpenFeed *)args)->head_revision = (int64_t)script.head;
    } else if (op == &private_op_FeedHead) {
        *(struct private_FeedHead *)args = (struct private_FeedHead){
            .revision = (int64_t)script.head, .quorate = !script.lacks_quorum};
    } else if (op == &private_op_FollowJournal) {
        answer_with_changes(args, arena);
    } else if (op == &private_op_ReadJournal) {
        struct private_ReadJournal *a = args;
        a->first_kept = (int64_t)script.first_kept;
        a->changes = (struct rpc_bytes){rpc_arena_alloc(arena, a->max_bytes), a->max_bytes, 0};
        memset(a->changes.data, (int)a->from, a->max_bytes);
    }
}

uint32_t rpc_client_call(struct rpc_client *c, const struct rpc_interface *,
                         const struct rpc_op *op, void *args, struct rpc_arena *arena)
{
    struct scripted_failure *f = &script.failure;

    if (c->is_broken)
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    if (op != &private_op_GetRelease && op != &private_op_Identify)
        transcript_add(&script.steps, op->name);
    answer_call(c->node, op, args, arena);
    if (f->op != op || f->times == 0)
        return 0;
    f->times--;
    c->is_broken = f->kind == FAILURE_OF_CONNECTION;
    if (f->kind == FAILURE_AFTER_ANSWER)
        session_detach(script.session, session_generation(script.session));
    if (f->kind != FAILURE_OF_OPERATION)
        return f->error;
    memcpy((char *)args + op->params[op->param_count - 1].offset, &f->error, sizeof(f->error));
    return 0;
}

uint32_t rpc_client_call_fd(struct rpc_client *c, const struct rpc_interface *i,
                            const struct rpc_op *op, void *args, struct rpc_arena *arena,
                            int *ret_fd)
{
    if (ret_fd)
        *ret_fd = -1;
    return rpc_client_call(c, i, op, args, arena);
}

uint32_t rpc_client_call_in_place(struct rpc_client *c, const struct rpc_interface *i,
                                  const struct rpc_op *op, void *args, struct buffer *ret_answer)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_ReadJournal *a = args;
    const uint32_t error = rpc_client_call(c, i, op, a, &arena);

    if (error != 0)
        return error;
    /* As on the wire, other results stand before and after the bytes. */
    buffer_append_u64(ret_answer, 0);
    buffer_append(ret_answer, a->changes.data, a->changes.size);
    if (buffer_append_u32(ret_answer, 0) < 0)
        abort();
    a->changes.data = ret_answer->data + sizeof(uint64_t);
    return 0;
}

uint32_t rpc_client_follow(struct rpc_client *c, const struct rpc_interface *i,
                           const struct rpc_op *op, void *args, rpc_answer_fn take_answer)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_FollowJournal *a = args;

    script.follow_wait_ms = a->max_wait;
    if (script.follows == 0) {
        a->result = script.follow_error;
        return take_answer(a);
    }
    for (uint32_t error; script.follows > 0; script.follows--)
        if ((error = rpc_client_call(c, i, op, a, &arena)) != 0 || (error = take_answer(a)) != 0)
            return error;
    return 0;
}

bool rpc_client_is_remote(const struct rpc_client *)
{
    return true;
}

int rpc_client_attend(struct rpc_client *, const struct timespec *,
                      bool (*is_over)(const void *context), const void *context)
{
    return is_over(context) ? 0 : -ETIMEDOUT;
}

void rpc_client_interrupt(struct rpc_client *)
{
    script.interruptions++;
}

void rpc_client_resume(struct rpc_client *)
{
}

int rpc_client_watch_fd(const struct rpc_client *)
{
    return STDERR_FILENO;
}

bool rpc_client_broken(const struct rpc_client *c)
{
    return c->is_broken;
}

bool rpc_client_unresponsive(const struct rpc_client *c)
{
    return c->is_unresponsive;
}
