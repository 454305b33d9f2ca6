/* SPDX-License-Identifier: MIT */
#include <dlfcn.h>
#include <errno.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stdio.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/paths.h"
#include "rpc/client_internal.h"
#include "rpc/kerberos_module.h"
#include "rpc/slow_job.h"

/* The login at clusport-remote, whose legs kerberos/kerberos.h draws. Until the node has proved
 * that it has the key of the service, the client sends nothing but its ticket. */

/* The limits are short, because another node may answer instead. The first allows for one lost
 * packet. */
#define CONNECT_TIMEOUT_MS 2000
#define LOGIN_TIMEOUT_S 5
#define RENEWAL_TIMEOUT_S 5

/* Kerberos waits 10 seconds for a KDC that hangs before it asks the next one, and does so for each
 * request of a login: up to three with a keytab. It gives up by itself after about 30 seconds, so
 * this limit is mostly for DNS. */
#define KDC_TIMEOUT_S 60
/* The node limits the time from the connection to the end of the login, so a longer wait for the
 * KDC needs a new one. */
#define IDLE_CONNECTION_MS 500

#define PDU_TYPE_OFFSET 2
#define PDU_FLAGS_OFFSET 3

static_assert(RPC_LOGIN_REASON_SIZE >= KERBEROS_REASON_SIZE, "the module writes into it");

static _Atomic(const struct kerberos_module *) loaded_module;
static _Atomic(const struct kerberos_renewal *) loaded_renewal; /* NULL with an older module */

/* The module is never unloaded: an abandoned job may still run in it. */
static const struct kerberos_module *load_kerberos_module(char *reason)
{
    const struct kerberos_module *module = atomic_load(&loaded_module);
    const char *path = secure_getenv("CLUSPORT_KERBEROS_MODULE");

    if (module)
        return module;
    void *file = dlopen(path && *path ? path : KERBEROS_MODULE_PATH, RTLD_NOW | RTLD_LOCAL);
    module = file ? dlsym(file, KERBEROS_MODULE_SYMBOL) : NULL;
    if (module) {
        atomic_store(&loaded_renewal, dlsym(file, KERBEROS_RENEWAL_SYMBOL));
        atomic_store(&loaded_module, module);
    } else {
        snprintf(reason, RPC_LOGIN_REASON_SIZE,
                 "other machines need ClusPort's Kerberos module; install it (%s)", dlerror());
    }
    return module;
}

/* ---- steps that may wait for a KDC ---- */

struct ticket_job {
    struct slow_job job;
    const struct kerberos_module *kerberos;
    struct kerberos_user user;
    char host[KERBEROS_NAME_SIZE];
    struct buffer bind;
    struct kerberos_login *login;
    uint32_t error;
    char reason[KERBEROS_REASON_SIZE];
};

static void ticket_job_destroy(struct slow_job *job)
{
    struct ticket_job *t = container_of(job, struct ticket_job, job);

    t->kerberos->end_login(t->login);
    buffer_fini(&t->bind);
    free(t);
}

static void ticket_job_destroyp(struct ticket_job **t)
{
    if (*t)
        ticket_job_destroy(&(*t)->job);
}

static uint32_t ticket_job_create(void (*run)(struct slow_job *job), char *reason,
                                  struct ticket_job **ret)
{
    const struct kerberos_module *kerberos = load_kerberos_module(reason);

    if (!kerberos)
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    struct ticket_job *t = calloc(1, sizeof(*t));
    if (!t)
        return ERR_NOT_ENOUGH_MEMORY;
    t->job.run = run;
    t->job.destroy = ticket_job_destroy;
    t->kerberos = kerberos;
    *ret = t;
    return 0;
}

/* Runs the job and returns its result. *t is NULL afterwards if the job has not finished. */
static uint32_t ticket_job_run(struct ticket_job **t, int cancel_fd, char *reason)
{
    const int r = slow_job_run(&(*t)->job, KDC_TIMEOUT_S * 1000, cancel_fd);

    if (r == 0) {
        snprintf(reason, RPC_LOGIN_REASON_SIZE, "%s", (*t)->reason);
        return (*t)->error;
    }
    *t = NULL;
    if (r == -ETIMEDOUT)
        snprintf(reason, RPC_LOGIN_REASON_SIZE,
                 "no KDC answers within %d seconds, or DNS does not; check the realm's servers in "
                 "/etc/krb5.conf, and set dns_lookup_kdc = false there if DNS is down",
                 KDC_TIMEOUT_S);
    return r == -ENOMEM ? ERR_NOT_ENOUGH_MEMORY : ERR_RPC_S_SERVER_UNAVAILABLE;
}

static void run_find_principal(struct slow_job *job)
{
    struct ticket_job *t = container_of(job, struct ticket_job, job);

    t->error = t->kerberos->find_principal(&t->user, t->reason);
}

static void run_begin_login(struct slow_job *job)
{
    struct ticket_job *t = container_of(job, struct ticket_job, job);

    t->error = t->kerberos->begin_login(&t->user, t->host, &t->bind, &t->login, t->reason);
}

static void run_replace_ticket(struct slow_job *job)
{
    struct ticket_job *t = container_of(job, struct ticket_job, job);
    const struct kerberos_renewal *renewal = atomic_load(&loaded_renewal);

    t->error = renewal && renewal->replace_ticket(&t->user, t->host) ? 0 : ERR_ACCESS_DENIED;
}

/* Returns whether the KDC has given a new ticket in place of the one that a node has refused. */
static bool replace_refused_ticket(const struct rpc_client_options *o)
{
    _cleanup_(ticket_job_destroyp) struct ticket_job *t = NULL;

    if (ticket_job_create(run_replace_ticket, o->login->reason, &t) != 0)
        return false;
    t->user = *o->login->user;
    snprintf(t->host, sizeof(t->host), "%s", o->login->host);
    if (slow_job_run(&t->job, RENEWAL_TIMEOUT_S * 1000, o->cancel_fd) < 0)
        t = NULL;
    return t && t->error == 0;
}

uint32_t rpc_find_kerberos_user(struct kerberos_user *ret, char reason[RPC_LOGIN_REASON_SIZE])
{
    _cleanup_(ticket_job_destroyp) struct ticket_job *t = NULL;
    uint32_t error = ticket_job_create(run_find_principal, reason, &t);

    if (error == 0)
        error = t->kerberos->find_cache(&t->user, reason);
    if (error == 0)
        error = ticket_job_run(&t, -1, reason);
    if (error == 0)
        *ret = t->user;
    return error;
}

/* ---- the legs ---- */

/* Writes a reason that begins with the node, and returns the error. */
_printf_(3, 4) static uint32_t
    fail_login(const struct rpc_client_options *o, uint32_t error, const char *format, ...)
{
    char *reason = o->login->reason;
    const int used =
        snprintf(reason, RPC_LOGIN_REASON_SIZE, "%.255s at %.100s ", o->login->host, o->path);
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(reason + used, RPC_LOGIN_REASON_SIZE - (size_t)used, format, arguments);
    va_end(arguments);
    return error;
}

/* Replaces an earlier connection, if there is one. */
static uint32_t connect_to_node(struct client_connection *c, const struct rpc_client_options *o)
{
    if (c->transport)
        c->transport->methods->destroy(c->transport);
    c->transport = NULL;
    buffer_fini(&c->input);
    const int r =
        rpc_transport_tcp_connect(o->path, CONNECT_TIMEOUT_MS, o->cancel_fd, &c->transport);

    switch (r) {
    case 0:
        c->fd = c->transport->methods->fd(c->transport);
        return 0;
    case -ENOMEM:
    case -EMFILE:
    case -ENFILE:
        return error_from_errno(r);
    case -ECONNREFUSED:
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "has closed this port; start clusport-remote.socket there");
    case -EAGAIN:
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "does not answer; the machine is off, or a firewall blocks the port");
    default:
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE, "cannot be reached: %s", strerror(-r));
    }
}

/* Sends a leg, and receives the answer as the current fragment. */
static uint32_t exchange_login_leg(struct client_connection *c, const struct rpc_client_options *o,
                                   struct buffer *leg, int64_t deadline_ms, struct pdu_header *ret)
{
    bool sent;
    int r = client_send(c, leg, deadline_ms, &sent);

    if (r == 0)
        r = client_wait_for_input(c, deadline_ms, o->cancel_fd);
    if (r == 0)
        r = client_receive_fragment(c, deadline_ms, ret);
    switch (r) {
    case 0:
        return 0;
    case -ENOMEM:
        return ERR_NOT_ENOUGH_MEMORY;
    case -EAGAIN:
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "does not answer the login within %d seconds; clusportd or the directory "
                          "service may hang there, "
                          "and the log of clusport-remote has the cause within a minute",
                          LOGIN_TIMEOUT_S);
    case -EBADMSG:
    case -EPROTO:
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "is not clusport-remote; check the port");
    default:
        return fail_login(
            o, ERR_RPC_S_SERVER_UNAVAILABLE,
            "closed the connection during the login; see the log of clusport-remote there");
    }
}

static uint32_t read_bind_answer(struct client_connection *c, const struct rpc_client_options *o,
                                 struct pdu_header *h, struct ticket_job *t, struct buffer *alter)
{
    char said[RPC_REFUSAL_SIZE];

    if (h->type == PDU_BIND_NAK) {
        const char *text = NULL;
        const size_t size = pdu_bind_nak_text(c->input.data, h, &text);

        client_copy_foreign_text(text, size, said, sizeof(said));
        return fail_login(o, ERR_ACCESS_DENIED, "refuses the login: %s",
                          size > 0 ? said : "it gives no reason");
    }
    if (h->type == PDU_BIND_ACK &&
        t->kerberos->finish_login(t->login, c->input.data, alter, t->reason) != 0)
        return fail_login(o, ERR_ACCESS_DENIED, "does not prove that it has this name: %s",
                          t->reason);
    if (pdu_header_decode(c->input.data, h) < 0 || client_accept_bind_ack(c, h) != 0)
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "is not clusport-remote; check the port");
    return 0;
}

/* Reads whether the service admits the user. */
static uint32_t read_admission(struct client_connection *c, const struct rpc_client_options *o,
                               struct pdu_header *h, const struct ticket_job *t)
{
    char said[RPC_REFUSAL_SIZE * 2];
    struct pdu_stub fault;

    if (h->type == PDU_ALTER_CONTEXT_RESPONSE)
        return 0;
    if (h->type != PDU_FAULT ||
        t->kerberos->unseal(t->login, c->input.data, h->fragment_size) < REMOTE_FAULT_TEXT_OFFSET ||
        pdu_header_decode(c->input.data, h) < 0 || pdu_stub_decode(c->input.data, h, &fault) < 0)
        return fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE,
                          "did not finish the login; see the log of clusport-remote there");
    const char *text = (const char *)c->input.data + REMOTE_FAULT_TEXT_OFFSET;
    client_copy_foreign_text(text, strnlen(text, h->fragment_size - REMOTE_FAULT_TEXT_OFFSET), said,
                             sizeof(said));
    return fault.status == NCA_ACCESS_DENIED
               ? fail_login(o, ERR_ACCESS_DENIED, "refuses %s: %s", t->user.principal, said)
               : fail_login(o, ERR_RPC_S_SERVER_UNAVAILABLE, "is unavailable: %s", said);
}

/* Makes the bind with the first token in (*t)->bind, and the PDU for the last token in `alter`. */
static uint32_t prepare_login_legs(struct client_connection *c, const struct rpc_client_options *o,
                                   struct ticket_job **t, struct buffer *alter)
{
    client_encode_bind(c, 0, alter);
    if (buffer_failed(alter))
        return ERR_NOT_ENOUGH_MEMORY;
    alter->data[PDU_FLAGS_OFFSET] |= PDU_SIGNS_HEADER | PDU_MULTIPLEX;
    if (buffer_append(&(*t)->bind, alter->data, alter->size) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    alter->data[PDU_TYPE_OFFSET] = PDU_ALTER_CONTEXT;
    (*t)->user = *o->login->user;
    snprintf((*t)->host, sizeof((*t)->host), "%s", o->login->host);
    const int64_t idle_deadline_ms = client_deadline(IDLE_CONNECTION_MS);
    const uint32_t error = ticket_job_run(t, o->cancel_fd, o->login->reason);
    o->login->is_kdc_silent = error == ERR_RPC_S_SERVER_UNAVAILABLE;
    return error == 0 && client_is_past(idle_deadline_ms) ? connect_to_node(c, o) : error;
}

/* Sets *is_ticket_refused if the node refuses the first leg. */
static uint32_t try_login(struct client_connection *c, const struct rpc_client_options *o,
                          bool *is_ticket_refused)
{
    _cleanup_(ticket_job_destroyp) struct ticket_job *t = NULL;
    _cleanup_(buffer_fini) struct buffer alter = {0};
    struct pdu_header h = {0};
    uint32_t error = connect_to_node(c, o);

    if (error == 0)
        error = ticket_job_create(run_begin_login, o->login->reason, &t);
    if (error == 0)
        error = prepare_login_legs(c, o, &t, &alter);
    if (error != 0)
        return error;
    const int64_t deadline_ms = client_deadline(LOGIN_TIMEOUT_S * 1000);
    error = exchange_login_leg(c, o, &t->bind, deadline_ms, &h);
    if (error != 0)
        return error;
    *is_ticket_refused = h.type == PDU_BIND_NAK;
    error = read_bind_answer(c, o, &h, t, &alter);
    if (error != 0)
        return error;
    client_drop_fragment(c);
    error = exchange_login_leg(c, o, &alter, deadline_ms, &h);
    if (error == 0)
        error = read_admission(c, o, &h, t);
    if (error != 0)
        return error;
    client_drop_fragment(c);
    const int r =
        rpc_transport_tcp_seal(c->transport, t->kerberos, TAKE_PTR(t->login), o->timeout_ms);
    return r < 0 ? ERR_RPC_S_SERVER_UNAVAILABLE : 0;
}

/* After a change of the service's key the cache would offer the outdated ticket for hours. */
uint32_t client_log_in(struct client_connection *c, const struct rpc_client_options *o)
{
    bool is_ticket_refused = false;
    const uint32_t error = try_login(c, o, &is_ticket_refused);

    if (!is_ticket_refused || !replace_refused_ticket(o))
        return error;
    return try_login(c, o, &is_ticket_refused);
}
