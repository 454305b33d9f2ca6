/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "remote/connection.h"
#include "remote/log_limit.h"

/* Passes the fragments of an admitted user on, one by one. The service gets only what the user has
 * sealed. */

#define CONTEXT_ID_OFFSET 20 /* in a request, response or fault */

static uint16_t fragment_context_id(const uint8_t *fragment)
{
    return (uint16_t)(fragment[CONTEXT_ID_OFFSET] | fragment[CONTEXT_ID_OFFSET + 1] << 8);
}

static void fragment_set_context_id(uint8_t *fragment, uint16_t id)
{
    fragment[CONTEXT_ID_OFFSET] = (uint8_t)id;
    fragment[CONTEXT_ID_OFFSET + 1] = (uint8_t)(id >> 8);
}

int relay_to_service(struct remote_connection *c, uint8_t *fragment, const struct pdu_header *h)
{
    const bool gives_up = h->type == PDU_CANCEL || h->type == PDU_ORPHANED;

    if (h->type != PDU_REQUEST && !gives_up)
        return -EBADMSG;
    if (gives_up &&
        h->auth_size == 0) /* the protocol allows this, but anybody could have sent it */
        return 0;
    const int size = unseal_fragment(&c->seal, fragment, h->fragment_size);
    if (size < 0) {
        log_limited("call_refused client=%s user=%s reason=%s", c->peer, log_quote(c->user),
                    log_quote("a fragment is not sealed, or was modified or replayed in transit"));
        /* The fault is not sealed: if this repeats a call, it must not pass for the word that the
         * call was not made. */
        pdu_fault_encode(&c->client.output, h->call_id, 0, NCA_ACCESS_DENIED);
        remote_connection_enter(c, REMOTE_CLOSING);
        return 0;
    }
    if (!gives_up) {
        const int id = contexts_map_to_service(&c->contexts, fragment_context_id(fragment));
        if (id < 0) {
            remote_connection_fail_call(c, h->call_id, NCA_UNKNOWN_INTERFACE, NULL);
            return 0;
        }
        fragment_set_context_id(fragment, (uint16_t)id);
        if (followers_take_call(c, fragment, h->call_id))
            return 0;
    }
    return buffer_append(&c->service.output, fragment, (size_t)size);
}

int relay_to_client(struct remote_connection *c, uint8_t *fragment, const struct pdu_header *h)
{
    if ((h->type != PDU_RESPONSE && h->type != PDU_FAULT) ||
        h->fragment_size < PDU_RESPONSE_HEADER_SIZE)
        return -EBADMSG;
    fragment_set_context_id(fragment,
                            contexts_map_to_client(&c->contexts, fragment_context_id(fragment)));
    /* Other clients do not unseal a fault, and would miss its sequence number. */
    if (h->type == PDU_FAULT && !c->contexts.is_own)
        return buffer_append(&c->client.output, fragment, h->fragment_size);
    return seal_fragment(&c->seal, fragment, h->fragment_size, &c->client.output);
}
