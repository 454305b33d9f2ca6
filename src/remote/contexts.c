/* SPDX-License-Identifier: MIT */
#include "remote/contexts.h"

#include <errno.h>

#include "rpc/rpc_interface.h"

bool context_offers(const struct pdu_context *context, const struct rpc_interface *interface)
{
    return context->transfer == PDU_TRANSFER_NDR32 &&
           memcmp(context->uuid, interface->uuid, sizeof(context->uuid)) == 0 &&
           context->major == interface->major && context->minor <= interface->minor;
}

void context_set_result(struct pdu_bind_ack *ack, unsigned index, const struct pdu_context *context,
                        bool is_accepted)
{
    if (is_accepted) {
        ack->results[index].result = PDU_ACCEPTED;
    } else if (context->transfer == PDU_TRANSFER_FEATURES) {
        ack->results[index].result = PDU_NEGOTIATED; /* with none of the features */
    } else {
        ack->results[index].result = PDU_REJECTED;
        ack->results[index].reason =
            context->transfer == PDU_TRANSFER_NDR32 ? PDU_REASON_INTERFACE : PDU_REASON_TRANSFER;
    }
}

/* Returns whether the context is accepted. MS-CMRP has only one number, so that an answer can be
 * given it again. */
static bool contexts_accept(struct client_contexts *contexts, const struct pdu_context *context)
{
    if (contexts->is_own && context->id != CONTEXT_CMRP) {
        if (!context_offers(context, &rpc_private))
            return false;
        contexts->has_private = true;
        return true;
    }
    if (!context_offers(context, &rpc_cmrp) ||
        (contexts->has_cmrp && contexts->cmrp_id != context->id))
        return false;
    contexts->has_cmrp = true;
    contexts->cmrp_id = context->id;
    return true;
}

void contexts_negotiate(struct client_contexts *contexts, const struct pdu_bind *bind,
                        struct pdu_bind_ack *ack)
{
    ack->count = bind->count;
    for (unsigned i = 0; i < bind->count; i++)
        context_set_result(ack, i, &bind->contexts[i],
                           contexts_accept(contexts, &bind->contexts[i]));
}

static void add_offered_context(struct pdu_bind *bind, const struct rpc_interface *interface,
                                uint16_t minor)
{
    struct pdu_context *context = &bind->contexts[bind->count];

    *context = (struct pdu_context){
        .id = (uint16_t)bind->count++, .major = interface->major, .minor = minor};
    memcpy(context->uuid, interface->uuid, sizeof(context->uuid));
}

void contexts_encode_service_bind(const struct client_contexts *contexts, uint32_t call_id,
                                  uint16_t max_received, struct buffer *out)
{
    struct pdu_bind bind = {.max_sent = PDU_MAX_FRAGMENT, .max_received = max_received};

    add_offered_context(&bind, &rpc_cmrp, 0);
    add_offered_context(&bind, &rpc_private, contexts->has_private ? RPC_PRIVATE_MINOR : 0);
    pdu_bind_encode(out, call_id, &bind);
}

int contexts_map_to_service(const struct client_contexts *contexts, uint16_t id)
{
    if (contexts->has_cmrp && id == contexts->cmrp_id)
        return CONTEXT_CMRP;
    return contexts->is_own && id == CONTEXT_PRIVATE ? CONTEXT_PRIVATE : -ENOENT;
}

uint16_t contexts_map_to_client(const struct client_contexts *contexts, uint16_t id)
{
    return id == CONTEXT_CMRP ? contexts->cmrp_id : id;
}
