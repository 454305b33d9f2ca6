/* SPDX-License-Identifier: MIT */
#include "remote/connection.h"

/* Changes the state of a connection. Nothing here destroys one, so the caller can still use it
 * afterwards. */

#define USEC_PER_S 1000000u

/* Changes the connection's state. The login's time limit keeps running from UNBOUND to LOGIN, and
 * the admission's from LOOKING_UP to ADMITTING. */
void remote_connection_enter(struct remote_connection *c, enum remote_state state)
{
    const uint64_t seconds =
        state == REMOTE_OPEN ? c->lifetime_s : c->remote->options.login_timeout_s;
    int r = 0;

    c->state = state;
    if (state == REMOTE_LOGIN || state == REMOTE_ADMITTING || state == REMOTE_ENDED)
        return;
    if (state == REMOTE_OPEN)
        unauthenticated_remove(&c->remote->unauthenticated, &c->unauthenticated);
    else if (!c->unauthenticated.origin)
        r = unauthenticated_add(&c->remote->unauthenticated, &c->unauthenticated, &c->address);
    if (r < 0 || sd_event_source_set_time_relative(c->timer, seconds * USEC_PER_S) < 0 ||
        sd_event_source_set_enabled(c->timer, SD_EVENT_ONESHOT) < 0)
        c->state = REMOTE_ENDED;
}

void remote_connection_fail_call(struct remote_connection *c, uint32_t call_id, uint32_t status,
                                 const char *text)
{
    _cleanup_(buffer_fini) struct buffer fault = {0};

    remote_connection_enter(c, REMOTE_CLOSING);
    if (!c->contexts.is_own || c->seal.token_size == 0) {
        pdu_fault_encode(&c->client.output, call_id, 0, status);
        return;
    }
    pdu_fault_encode(&fault, call_id, 0, status);
    if (text)
        buffer_append(&fault, text, strlen(text));
    if (!buffer_failed(&fault))
        buffer_put_u32(&fault, 8,
                       (uint32_t)fault.size); /* the size of the fragment, without a verifier */
    if (buffer_failed(&fault) ||
        seal_fragment(&c->seal, fault.data, fault.size, &c->client.output) < 0)
        c->state = REMOTE_ENDED;
}
