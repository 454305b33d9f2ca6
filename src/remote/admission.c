/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <gssapi/gssapi_ext.h>
#include <stdarg.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/error.h"
#include "base/text.h"
#include "remote/connection.h"
#include "remote/log_limit.h"
#include "rpc/rpc_interface.h"

/* Gives a user who has logged in a connection to the service. SpeakFor tells the service the user's
 * names, and the service decides by the groups of the local one. */

/* lookups pile up behind a directory that hangs, also those of clients that have left */
#define MAX_LOOKUPS 8192
#define BIND_CALL_ID 1
#define UNKNOWN_ACCOUNT                                                                            \
    "clusportd does not know the account of clusport-remote; run systemctl reload clusportd on "   \
    "the node, or see its --remote-user"

/* The work of a thread: a plugin of Kerberos may ask a directory for the local name, and connect()
 * waits while the service's queue is full. */
struct user_lookup {
    struct worker_job job;
    struct remote *remote;
    /* NULL once it is cancelled; the thread reads it atomically */
    struct remote_connection *connection;
    struct sockaddr_un service;
    struct timeval timeout;
    gss_name_t user;
    char *local_name; /* the first result; NULL if the user has none */
    int fd, error;    /* the second result: a socket, or -1 and an errno */
};

void admission_refuse(struct remote_connection *c, uint32_t status, const char *format, ...)
{
    char reason[LOG_QUOTE_SIZE];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(reason, sizeof(reason), format, arguments);
    va_end(arguments);
    if (status == NCA_ACCESS_DENIED)
        log_limited("user_refused client=%s user=%s reason=%s", c->peer, log_quote(c->user),
                    log_quote(reason));
    else
        log_limited("service_unavailable client=%s user=%s reason=%s", c->peer, log_quote(c->user),
                    log_quote(reason));
    c->refusal_status = status;
    if (c->welcome.size > 0)
        remote_connection_fail_call(c, c->welcome_call_id, status, reason);
    else
        remote_connection_enter(c, REMOTE_REFUSED);
}

/* Frees a name that GSSAPI has made, and returns a copy. Returns NULL for an invalid string or if
 * out of memory. */
static char *take_gss_text(gss_buffer_t text)
{
    const bool is_text = text->length > 0 && !memchr(text->value, 0, text->length) &&
                         text_is_utf8(text->value, text->length);
    char *copy = is_text ? strndup(text->value, text->length) : NULL;
    OM_uint32 minor;

    gss_release_buffer(&minor, text);
    return copy;
}

static void run_user_lookup(struct worker_job *job)
{
    struct user_lookup *l = container_of(job, struct user_lookup, job);
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor;

    if (!__atomic_load_n(&l->connection, __ATOMIC_RELAXED) ||
        gss_localname(&minor, l->user, GSS_C_NO_OID, &text) != GSS_S_COMPLETE)
        return;
    l->local_name = take_gss_text(&text);
    if (!l->local_name)
        return;
    _cleanup_close_ int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0 || setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &l->timeout, sizeof(l->timeout)) < 0 ||
        connect(fd, (const struct sockaddr *)&l->service, sizeof(l->service)) < 0)
        l->error = errno;
    else
        l->fd = TAKE_FD(fd);
}

static void on_service_ready(struct stream *s, bool has_input)
{
    struct remote_connection *c = container_of(s, struct remote_connection, service);

    if (has_input && stream_receive(s) < 0) {
        if (c->state == REMOTE_ADMITTING)
            admission_refuse(
                c, KERBEROS_FAULT_UNAVAILABLE,
                "clusportd has closed the connection: it is stopping, or has too many connections");
        else
            remote_connection_enter(c, REMOTE_CLOSING);
    }
    c->resume(c);
}

/* The service is asked for fragments that still fit the client's limit when they are sealed. */
int admission_encode_request(const struct remote_connection *c, uint32_t association,
                             struct buffer *out)
{
    const struct private_SpeakFor a = {
        .user = c->user, .local_name = c->local_name, .association = association};
    _cleanup_(buffer_fini) struct buffer stub = {0};
    const int r = ndr_encode(&private_op_SpeakFor, RPC_IN, &a, &stub);

    if (r < 0)
        return r;
    contexts_encode_service_bind(&c->contexts, BIND_CALL_ID, c->max_sent - PDU_MAX_PROTECTION, out);
    return pdu_request_encode(out, PDU_MAX_FRAGMENT, SPEAK_FOR_CALL_ID, CONTEXT_PRIVATE,
                              PRIVATE_OPNUM_SpeakFor, stub.data, stub.size);
}

static void ask_for_admission(struct remote_connection *c, struct user_lookup *l)
{
    if (!l->local_name) {
        admission_refuse(
            c, NCA_ACCESS_DENIED,
            "%s has no local name on the node; add a rule auth_to_local to the node's krb5.conf",
            c->user);
        return;
    }
    if (l->fd < 0) {
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE,
                         "clusportd does not answer at %s: %s; start it on the node",
                         l->service.sun_path, strerror(l->error));
        return;
    }
    c->local_name = TAKE_PTR(l->local_name);
    int r = remote_association_join(c->remote->associations, c->group, c->user, &c->association);
    if (r == -EPERM) {
        admission_refuse(c, NCA_ACCESS_DENIED, "the association belongs to another user");
        return;
    }
    if (r == 0)
        r = stream_open(&c->service, &c->remote->streams, TAKE_FD(l->fd), on_service_ready);
    if (r == 0)
        r = admission_encode_request(c, c->group, &c->service.output);
    if (r < 0)
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE, "%s",
                         r == -ENOENT ? "the association has ended" : strerror(-r));
    else
        remote_connection_enter(c, REMOTE_ADMITTING);
}

static void on_user_lookup_done(struct worker_job *job)
{
    _cleanup_free_ struct user_lookup *l = container_of(job, struct user_lookup, job);
    struct remote_connection *c = l->connection;
    OM_uint32 minor;

    l->remote->lookup_count--;
    if (c) {
        c->lookup = NULL;
        ask_for_admission(c, l);
        c->resume(c);
    }
    cleanup_close(&l->fd);
    gss_release_name(&minor, &l->user);
    free(l->local_name);
}

int admission_begin(struct remote_connection *c, gss_name_t user)
{
    struct remote *remote = c->remote;
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    struct user_lookup *l = NULL;
    OM_uint32 minor;

    if (gss_display_name(&minor, user, &text, NULL) == GSS_S_COMPLETE)
        c->user = take_gss_text(&text);
    if (c->user && remote->lookup_count < MAX_LOOKUPS)
        l = calloc(1, sizeof(*l));
    if (!l) {
        gss_release_name(&minor, &user);
        if (c->user)
            admission_refuse(
                c, KERBEROS_FAULT_UNAVAILABLE,
                "too many users wait for their local names; check the node's directory service");
        else
            admission_refuse(c, NCA_ACCESS_DENIED, "the user's name cannot be read as UTF-8");
        return 0;
    }
    *l = (struct user_lookup){.job = {.run = run_user_lookup, .done = on_user_lookup_done},
                              .remote = remote,
                              .connection = c,
                              .service.sun_family = AF_UNIX,
                              .timeout.tv_sec = remote->options.login_timeout_s,
                              .user = user,
                              .fd = -1};
    snprintf(l->service.sun_path, sizeof(l->service.sun_path), "%s", remote->options.socket_path);
    c->lookup = l;
    remote->lookup_count++;
    remote_connection_enter(c, REMOTE_LOOKING_UP);
    worker_submit(remote->lookups, &l->job);
    return 0;
}

void admission_cancel_lookup(struct remote_connection *c)
{
    if (c->lookup)
        __atomic_store_n(&c->lookup->connection, NULL, __ATOMIC_RELAXED);
    c->lookup = NULL;
}

static int handle_speak_for_result(struct remote_connection *c, const struct pdu_stub *stub)
{
    _cleanup_(rpc_arena_fini) struct rpc_arena arena = {0};
    struct private_SpeakFor a = {0};
    const int r = ndr_decode(&private_op_SpeakFor, RPC_OUT, stub->data, stub->size, &arena, &a);

    if (r < 0)
        return r;
    if (a.result == ERR_SUCCESS) {
        log_debug("user_admitted client=%s user=%s", c->peer, log_quote(c->user));
        buffer_append(&c->client.output, c->welcome.data, c->welcome.size);
        buffer_fini(&c->welcome);
        remote_connection_enter(c, REMOTE_OPEN);
        return 0;
    }
    const char *reason = ndr_read_reason(stub->data, stub->size, &arena);
    const bool is_denied = a.result == ERR_ACCESS_DENIED || a.result == ERR_INVALID_PARAMETER;
    if (reason)
        admission_refuse(c, is_denied ? NCA_ACCESS_DENIED : KERBEROS_FAULT_UNAVAILABLE, "%s",
                         reason);
    else if (is_denied)
        admission_refuse(c, NCA_ACCESS_DENIED, "%s", UNKNOWN_ACCOUNT);
    else
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE,
                         "clusportd cannot accept another connection from this user (error %u)",
                         a.result);
    return 0;
}

int admission_handle_answer(struct remote_connection *c, const uint8_t *fragment,
                            const struct pdu_header *h)
{
    struct pdu_stub stub;

    switch (h->type) {
    case PDU_BIND_ACK:
        return 0;
    case PDU_BIND_NAK:
        admission_refuse(c, NCA_ACCESS_DENIED, "%s", UNKNOWN_ACCOUNT);
        return 0;
    case PDU_FAULT:
        admission_refuse(c, KERBEROS_FAULT_UNAVAILABLE,
                         "clusportd is out of memory, or older than clusport-remote; restart it "
                         "after an upgrade");
        return 0;
    case PDU_RESPONSE:
        return pdu_stub_decode(fragment, h, &stub) < 0 ? -EBADMSG
                                                       : handle_speak_for_result(c, &stub);
    default:
        return -EBADMSG;
    }
}
