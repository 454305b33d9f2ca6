/* SPDX-License-Identifier: MIT */
#include "lib/notify/claim.h"

#include <pthread.h>

#include "base/clock.h"
#include "base/error.h"
#include "base/macro.h"
#include "base/text.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"
#include "windows/handles.h"

static uint32_t call_for_claim(const struct notify_claim *c, const struct rpc_op *op, void *args)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    return session_call(
        c->session,
        &(struct session_call){
            .interface = &rpc_private, .op = op, .args = args, .arena = &arena, .once = true});
}

/* ---- a service of release 1.8 ----
 *
 * It gives a reader to a whole connection, so the library keeps its own ports apart. */

static pthread_mutex_t claims_lock = PTHREAD_MUTEX_INITIALIZER;
static struct notify_claim *first_claim;

static void forget_old_claims(void)
{
    pthread_mutex_init(&claims_lock, NULL);
    first_claim = NULL;
}
FORGET_AFTER_FORK(forget_old_claims)

/* Returns false if another port of the session has the reader, or is asking for it. */
static bool list_old_claim(struct notify_claim *c)
{
    pthread_mutex_lock(&claims_lock);
    const struct notify_claim *other = first_claim;
    while (other && (other->session != c->session || !text_equal(other->name, c->name)))
        other = other->next;
    if (!other) {
        c->next = first_claim;
        first_claim = c;
        c->is_listed = true;
    }
    pthread_mutex_unlock(&claims_lock);
    return c->is_listed;
}

static void unlist_old_claim(struct notify_claim *c)
{
    pthread_mutex_lock(&claims_lock);
    for (struct notify_claim **at = &first_claim; c->is_listed; at = &(*at)->next)
        if (*at == c) {
            *at = c->next;
            c->is_listed = false;
            break;
        }
    pthread_mutex_unlock(&claims_lock);
}

static uint32_t ask_old_service(struct notify_claim *c, bool saves, uint64_t *revision)
{
    struct private_SaveReader save = {.name = c->name, .revision = (int64_t)*revision};
    struct private_ClaimReader claim = {.name = c->name, .since = (int64_t)*revision};
    if (!list_old_claim(c))
        return ERR_SHARING_VIOLATION;
    const uint32_t error = saves ? call_for_claim(c, &private_op_SaveReader, &save)
                                 : call_for_claim(c, &private_op_ClaimReader, &claim);
    if (error == ERR_SHARING_VIOLATION)
        unlist_old_claim(c);
    if (error == 0 && !saves)
        *revision = (uint64_t)claim.revision;
    return error;
}

/* ---- questions ---- */

struct turn_answer notify_claim_ask(struct notify_claim *c, const struct turn_question *q,
                                    uint64_t since)
{
    struct turn_answer answer = {.revision = q->saves ? q->revision : since};
    /* A descriptor for the feed proves that no other program passes the connection on. */
    const bool is_local = !session_copies_feed(c->session);
    struct private_HoldReader a = {.name = c->name,
                                   .port = c->port,
                                   .flags = (q->saves ? HOLD_SAVES : 0) |
                                            (q->is_repeated ? HOLD_IS_REPEATED : 0) |
                                            (is_local ? HOLD_IS_LOCAL : 0),
                                   .turn = (int64_t)q->turn,
                                   .revision = (int64_t)answer.revision,
                                   .wait_ms = q->wait_ms,
                                   .overdue_ms = q->overdue_ms};
    answer.error = call_for_claim(c, &private_op_HoldReader, &a);
    if (answer.error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE) {
        answer.error = ask_old_service(c, q->saves, &answer.revision);
    } else {
        answer.turn = (uint64_t)a.held_turn;
        answer.revision = (uint64_t)a.stored;
    }
    answer.wall_ms = clock_now_ms(CLOCK_REALTIME);
    return answer;
}

bool notify_claim_release(struct notify_claim *c, bool may_have_reader)
{
    struct private_HoldReader a = {.name = c->name, .port = c->port, .flags = HOLD_RELEASES};
    const uint32_t error = may_have_reader ? call_for_claim(c, &private_op_HoldReader, &a) : 0;
    if (error == ERR_RPC_S_PROCNUM_OUT_OF_RANGE && c->is_listed)
        call_for_claim(c, &private_op_EndReader, &(struct private_EndReader){.name = c->name});
    unlist_old_claim(c);
    return error != ERR_RPC_S_SERVER_UNAVAILABLE && error != ERR_RPC_S_CALL_FAILED &&
           error != ERR_TIMEOUT && error != ERR_CLUSTER_NODE_NOT_READY && error != ERR_DISK_FULL &&
           error != ERR_IO_DEVICE;
}
