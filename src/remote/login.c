/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <netinet/tcp.h>

#include "remote/connection.h"
#include "remote/log_limit.h"
#include "remote/spnego.h"

/* Answers the legs of a login, as kerberos/kerberos.h draws them. */

#define FLAGS_OFFSET 3 /* in the header of a fragment */

static int send_bind_nak(struct remote_connection *c, const struct pdu_header *h, uint16_t reason,
                         const char *text)
{
    pdu_bind_nak_encode(&c->client.output, h->call_id, reason, text);
    remote_connection_enter(c, REMOTE_CLOSING);
    return 0;
}

/* Appends the answer to a bind or alter_context. `token` may be empty. */
static int append_bind_answer(struct remote_connection *c, const struct pdu_header *h,
                              const struct pdu_bind *bind, gss_buffer_desc token,
                              struct buffer *out)
{
    const struct verifier v = {
        .type = c->seal.type, .level = VERIFIER_LEVEL_PRIVACY, .id = c->seal.id, .token = token};
    struct pdu_bind_ack ack = {
        .max_sent = c->max_sent, .max_received = c->max_received, .group = c->group};
    const size_t start = out->size;

    contexts_negotiate(&c->contexts, bind, &ack);
    pdu_bind_ack_encode(out, h->type == PDU_BIND ? PDU_BIND_ACK : PDU_ALTER_CONTEXT_RESPONSE,
                        h->call_id, &ack);
    if (buffer_failed(out))
        return -ENOMEM;
    out->data[start + FLAGS_OFFSET] |= PDU_SIGNS_HEADER;
    return token.length > 0 ? verifier_append(out, start, &v) : 0;
}

/* Returns why the protection that a bind asks for is too weak, or NULL. `v` is NULL if the bind has
 * no verifier. */
static const char *find_weak_protection(const struct pdu_header *h, const struct verifier *v)
{
    if (!v)
        return "the client does not log in; it must use Kerberos, with sealing";
    if (v->type != VERIFIER_KERBEROS && v->type != VERIFIER_SPNEGO)
        return "the client must use Kerberos; NTLM is not accepted";
    if (v->level != VERIFIER_LEVEL_PRIVACY)
        return "the client must seal its calls (packet privacy)";
    /* The operation's number is in the header: an attacker could turn OnlineResource into
     * OfflineResource. */
    if (!(h->flags & PDU_SIGNS_HEADER))
        return "the client must sign the headers of its calls";
    return NULL;
}

int login_handle_bind(struct remote_connection *c, uint8_t *fragment, struct pdu_header *h)
{
    _cleanup_(leg_result_fini) struct leg_result leg = {0};
    struct verifier v = {0};
    struct pdu_bind bind;
    const int r = h->type == PDU_BIND ? verifier_cut(fragment, h, &v) : -EBADMSG;

    if (r == -EBADMSG || pdu_bind_decode(fragment, h, &bind) < 0 ||
        bind.max_received < PDU_MIN_FRAGMENT)
        return -EBADMSG;
    const char *weakness = find_weak_protection(h, r == 0 ? &v : NULL);
    if (weakness) {
        log_limited("login_failed client=%s cause=weak_protection advice=%s", c->peer,
                    log_quote(weakness));
        return send_bind_nak(c, h, PDU_NAK_AUTHENTICATION_NOT_KNOWN, weakness);
    }
    if (bind.group != 0 && !map_get_number(c->remote->associations, bind.group))
        return send_bind_nak(c, h, PDU_NAK_REASON_NOT_SPECIFIED, NULL);

    c->seal = (struct seal){.type = v.type, .id = v.id};
    c->contexts.is_own = v.id == KERBEROS_OWN_ID;
    c->max_sent = MIN(bind.max_received, PDU_MAX_FRAGMENT);
    c->max_received = MIN(bind.max_sent, PDU_MAX_FRAGMENT);
    /* One token could be a recorded one, so it never completes a login. */
    if (acceptor_take_leg(&c->remote->acceptor, &c->seal, v.token, c->peer, &leg) != LEG_NEEDS_MORE)
        return send_bind_nak(c, h, PDU_NAK_VERIFIER_REFUSED, leg.refusal);
    if (v.type == VERIFIER_SPNEGO)
        spnego_copy_mechanisms(v.token, &c->mechanisms);
    if (bind.group == 0) {
        c->association = remote_association_create(c->remote->associations);
        if (!c->association)
            return -ENOMEM;
    }
    c->group = c->association ? c->association->number : bind.group;
    remote_connection_enter(c, REMOTE_LOGIN);
    return append_bind_answer(c, h, &bind, leg.reply, &c->client.output);
}

int login_handle_leg(struct remote_connection *c, uint8_t *fragment, struct pdu_header *h)
{
    _cleanup_(leg_result_fini) struct leg_result leg = {0};
    const bool has_answer = h->type == PDU_ALTER_CONTEXT;
    struct pdu_bind bind;
    struct verifier v;

    if ((!has_answer && h->type != PDU_AUTH3) || verifier_cut(fragment, h, &v) < 0 ||
        v.type != c->seal.type || v.level != VERIFIER_LEVEL_PRIVACY || v.id != c->seal.id ||
        (has_answer && pdu_bind_decode(fragment, h, &bind) < 0))
        return -EBADMSG;
    const enum leg_outcome outcome =
        acceptor_take_leg(&c->remote->acceptor, &c->seal, v.token, c->peer, &leg);
    if (outcome == LEG_NEEDS_MORE &&
        has_answer) /* SPNEGO takes more legs if the client prefers another mechanism */
        return append_bind_answer(c, h, &bind, leg.reply, &c->client.output);
    if (outcome != LEG_COMPLETE) {
        remote_connection_fail_call(c, h->call_id, NCA_ACCESS_DENIED, NULL);
        return 0;
    }
    int r = v.type == VERIFIER_SPNEGO
                ? spnego_answer_signature(c->seal.context, &c->mechanisms, v.token, &leg.reply)
                : 0;
    if (r < 0)
        return r;
    buffer_fini(&c->mechanisms);
    if (has_answer) {
        r = append_bind_answer(c, h, &bind, leg.reply, &c->welcome);
        if (r < 0)
            return r;
        c->welcome_call_id = h->call_id;
    } else {
        /* Without an answer the kernel delays its acknowledgement, and the client's first call
         * would wait 40 ms for it. */
        setsockopt(c->client.fd, IPPROTO_TCP, TCP_QUICKACK, &(int){1}, sizeof(int));
    }
    c->lifetime_s = leg.lifetime_s;
    return admission_begin(c, TAKE_PTR(leg.user));
}

int login_handle_later_alter(struct remote_connection *c, const uint8_t *fragment,
                             const struct pdu_header *h)
{
    struct pdu_bind bind;

    if (pdu_bind_decode(fragment, h, &bind) < 0)
        return -EBADMSG;
    if (h->auth_size == 0)
        return append_bind_answer(c, h, &bind, (gss_buffer_desc)GSS_C_EMPTY_BUFFER,
                                  &c->client.output);
    log_limited("call_refused client=%s user=%s reason=%s", c->peer, log_quote(c->user),
                log_quote("a connection can have only one login"));
    remote_connection_fail_call(c, h->call_id, NCA_ACCESS_DENIED, NULL);
    return 0;
}
