/* SPDX-License-Identifier: MIT */
#include "lib/notify/claim.h"

#include "base/error.h"
#include "base/macro.h"
#include "lib/session/internal.h"
#include "rpc/rpc_interface.h"

static uint32_t call_for_claim(const struct notify_claim *c, const struct rpc_op *op, void *args)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    return session_call(
        c->session,
        &(struct session_call){
            .interface = &rpc_private, .op = op, .args = args, .arena = &arena, .once = true});
}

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
    answer.turn = (uint64_t)a.held_turn;
    answer.revision = (uint64_t)a.stored;
    return answer;
}

bool notify_claim_release(struct notify_claim *c, bool may_have_reader)
{
    struct private_HoldReader a = {.name = c->name, .port = c->port, .flags = HOLD_RELEASES};
    const uint32_t error = may_have_reader ? call_for_claim(c, &private_op_HoldReader, &a) : 0;
    return error != ERR_RPC_S_SERVER_UNAVAILABLE && error != ERR_RPC_S_CALL_FAILED &&
           error != ERR_TIMEOUT && error != ERR_CLUSTER_NODE_NOT_READY && error != ERR_DISK_FULL &&
           error != ERR_IO_DEVICE;
}
