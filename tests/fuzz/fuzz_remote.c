/* SPDX-License-Identifier: MIT */
#include "fuzz.h"

#include <gssapi/gssapi_ext.h>
#include <stdio.h>
#include <sys/un.h>

#include "base/log.h"
#include "remote/connection.h"
#include "rpc/rpc_interface.h"

/* Gives clusport-remote all that one client sends. A fuzzer cannot make tickets or checksums, so the functions below take
 * the place of Kerberos and of our cipher: the first byte of a token says what becomes of it. */

enum {
    INPUT_TO_MAPPER = 1,
    INPUT_USER_REFUSED = 2,
    INPUT_IN_TWO_PARTS = 4
}; /* flags in the first byte of the input */

#define TOKEN_SIZE 76

static bool has_logged_in;

/* Lets a sanitizer check that a buffer is where it should be. */
static void touch_gss_buffer(const gss_buffer_desc *b)
{
    for (size_t i = 0; i < b->length; i++)
        (void)((const volatile uint8_t *)b->value)[i];
}

static OM_uint32 return_gss_text(gss_buffer_t out, const char *text)
{
    *out = (gss_buffer_desc){strlen(text), strdup(text)};
    CHECK(out->value);
    return GSS_S_COMPLETE;
}

#pragma GCC diagnostic ignored "-Wunused-parameter"

OM_uint32 gss_acquire_cred_from(OM_uint32 *minor, gss_name_t name, OM_uint32 time,
                                gss_OID_set mechanisms, gss_cred_usage_t usage,
                                gss_const_key_value_set_t store, gss_cred_id_t *ret,
                                gss_OID_set *ret_mechanisms, OM_uint32 *ret_time)
{
    return GSS_S_COMPLETE;
}

OM_uint32 gss_set_neg_mechs(OM_uint32 *minor, gss_cred_id_t credentials,
                            const gss_OID_set mechanisms)
{
    return GSS_S_COMPLETE;
}

OM_uint32 gss_accept_sec_context(OM_uint32 *minor, gss_ctx_id_t *context, gss_cred_id_t credentials,
                                 gss_buffer_t token, gss_channel_bindings_t bindings,
                                 gss_name_t *ret_user, gss_OID *ret_mechanism,
                                 gss_buffer_t ret_token, OM_uint32 *ret_flags, OM_uint32 *ret_time,
                                 gss_cred_id_t *ret_delegated)
{
    const char verdict = *(const char *)token->value;

    touch_gss_buffer(token);
    *minor = 0;
    *ret_flags = KERBEROS_FLAGS;
    return_gss_text(ret_token, "reply");
    has_logged_in |= verdict == 'C';
    return verdict == 'C'   ? GSS_S_COMPLETE
           : verdict == 'M' ? GSS_S_CONTINUE_NEEDED
                            : GSS_S_DEFECTIVE_TOKEN;
}

OM_uint32 gss_context_time(OM_uint32 *minor, gss_ctx_id_t context, OM_uint32 *ret)
{
    *ret = 3600;
    return GSS_S_COMPLETE;
}

OM_uint32 gss_display_name(OM_uint32 *minor, gss_name_t name, gss_buffer_t ret, gss_OID *ret_type)
{
    return return_gss_text(ret, "alice@TEST");
}

OM_uint32 gss_localname(OM_uint32 *minor, const gss_name_t name, gss_const_OID mechanism,
                        gss_buffer_t ret)
{
    return return_gss_text(ret, "alice");
}

OM_uint32 gss_wrap_iov_length(OM_uint32 *minor, gss_ctx_id_t context, int encrypts, gss_qop_t qop,
                              int *ret_is_encrypted, gss_iov_buffer_desc *parts, int count)
{
    parts[0].buffer.length = TOKEN_SIZE;
    return GSS_S_COMPLETE;
}

OM_uint32 gss_wrap_iov(OM_uint32 *minor, gss_ctx_id_t context, int encrypts, gss_qop_t qop,
                       int *ret_is_encrypted, gss_iov_buffer_desc *parts, int count)
{
    for (int i = 0; i < count; i++)
        touch_gss_buffer(&parts[i].buffer);
    *ret_is_encrypted = 1;
    return GSS_S_COMPLETE;
}

OM_uint32 gss_unwrap_iov(OM_uint32 *minor, gss_ctx_id_t context, int *ret_was_encrypted,
                         gss_qop_t *ret_qop, gss_iov_buffer_desc *parts, int count)
{
    gss_wrap_iov(minor, context, 1, 0, ret_was_encrypted, parts, count);
    return *(const char *)parts[0].buffer.value == 'C' ? GSS_S_COMPLETE : GSS_S_BAD_SIG;
}

bool cipher_init(struct cipher *c, gss_ctx_id_t login, const char *label)
{
    return true;
}

bool cipher_encrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS])
{
    CHECK(parts[SEALED_TOKEN].buffer.length == CIPHER_TOKEN_SIZE);
    for (int i = 0; i < SEALED_PARTS; i++)
        touch_gss_buffer(&parts[i].buffer);
    return true;
}

bool cipher_decrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS])
{
    cipher_encrypt(c, parts);
    return *(const char *)parts[SEALED_TOKEN].buffer.value == 'C';
}

/* It stands for clusportd: it answers SpeakFor, and returns each later request as its response. */
struct echo_service {
    int fd;
    bool refuses;
    bool is_shared; /* the second connection, on which clusport-remote follows the journal */
    unsigned fragments;
    struct buffer input;
};

static struct sockaddr_un service_address = {.sun_family = AF_UNIX};
static char service_folder[] = "/tmp/clusport-fuzz-XXXXXX";

static void remove_service_socket(void)
{
    unlink(service_address.sun_path);
    rmdir(service_folder);
}

static int listen_as_service(void)
{
    const int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);

    CHECK(fd >= 0 && mkdtemp(service_folder));
    snprintf(service_address.sun_path, sizeof(service_address.sun_path), "%s/socket",
             service_folder);
    atexit(remove_service_socket);
    CHECK(bind(fd, (struct sockaddr *)&service_address, sizeof(service_address)) == 0 &&
          listen(fd, 1) == 0);
    return fd;
}

static void echo_fragment(struct echo_service *s, const struct pdu_header *h)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    const uint8_t result[4] = {s->refuses ? NCA_ACCESS_DENIED : 0};
    const uint8_t head[16] = {0}; /* revision 0, no quorum, success */
    struct pdu_stub stub;

    CHECK(h->auth_size == 0 && (h->type == PDU_BIND) == (s->fragments == 0));
    if (++s->fragments == 1) {
        pdu_bind_ack_encode(&out, PDU_BIND_ACK, h->call_id, &(struct pdu_bind_ack){0});
    } else if (s->fragments == 2) {
        pdu_response_encode(&out, PDU_MIN_FRAGMENT, h->call_id, CONTEXT_PRIVATE, result,
                            sizeof(result));
    } else if (h->type == PDU_REQUEST) {
        CHECK(!s->refuses && pdu_stub_decode(s->input.data, h, &stub) == 0 &&
              stub.context_id <= CONTEXT_PRIVATE);
        if (s->is_shared && stub.opnum == PRIVATE_OPNUM_FollowJournal)
            return; /* it waits */
        if (stub.opnum == PRIVATE_OPNUM_FeedHead)
            pdu_response_encode(&out, PDU_MIN_FRAGMENT, h->call_id, stub.context_id, head,
                                sizeof(head));
        else if (stub.opnum & 1)
            pdu_response_encode(&out, PDU_MIN_FRAGMENT - PDU_MAX_PROTECTION, h->call_id,
                                stub.context_id, stub.data, stub.size);
        else
            pdu_fault_encode(&out, h->call_id, stub.context_id, NCA_OP_RANGE_ERROR);
    } else {
        CHECK(h->type == PDU_CANCEL || h->type == PDU_ORPHANED);
    }
    if (out.size > 0)
        send(s->fd, out.data, out.size, MSG_NOSIGNAL);
}

/* Returns whether anything has arrived. */
static bool run_echo_service(struct echo_service *s, int listener)
{
    uint8_t data[4096];
    struct pdu_header h;

    if (s->fd < 0)
        s->fd = accept4(listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
    const ssize_t n = s->fd >= 0 ? recv(s->fd, data, sizeof(data), 0) : 0;
    if (n <= 0)
        return false;
    CHECK(has_logged_in && buffer_append(&s->input, data, (size_t)n) == 0);
    while (s->input.size >= PDU_HEADER_SIZE) {
        CHECK(pdu_header_decode(s->input.data, &h) == 0);
        if (h.fragment_size > s->input.size)
            break;
        echo_fragment(s, &h);
        buffer_drop(&s->input, h.fragment_size);
    }
    return true;
}

static void run_until_idle(struct remote *remote, struct echo_service services[2], int listener,
                           int client)
{
    uint8_t heard[4096];

    while (sd_event_run(remote->loop, remote->lookup_count > 0 ? UINT64_MAX : 0) > 0 ||
           run_echo_service(&services[0], listener) ||
           (services[0].fd >= 0 && run_echo_service(&services[1], listener)) ||
           recv(client, heard, sizeof(heard), 0) > 0)
        ;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    static struct remote *remote;
    static int listener;
    int ends[2];

    if (size < 1)
        return 0;
    if (!remote) {
        const struct remote_options options = {
            .keytab = "/dev/null", .socket_path = service_address.sun_path, .login_timeout_s = 600};
        sd_event *loop;

        log_set_level(LOG_LEVEL_ERROR);
        listener = listen_as_service();
        CHECK(sd_event_default(&loop) >= 0 && remote_create(loop, &options, &remote) == 0);
    }
    struct echo_service services[] = {{.fd = -1, .refuses = data[0] & INPUT_USER_REFUSED},
                                      {.fd = -1, .is_shared = true}};
    const size_t cut = data[0] & INPUT_IN_TWO_PARTS ? (size + 1) / 2 : size;
    has_logged_in = false;
    remote->followers.retry_us = 0;
    CHECK(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0, ends) == 0);
    CHECK(remote_connection_create(remote, ends[0], &in6addr_loopback,
                                   data[0] & INPUT_TO_MAPPER ? REMOTE_MAPPING : REMOTE_UNBOUND) ==
          0);
    send(ends[1], data + 1, cut - 1, MSG_NOSIGNAL);
    run_until_idle(remote, services, listener, ends[1]);
    send(ends[1], data + cut, size - cut, MSG_NOSIGNAL);
    run_until_idle(remote, services, listener, ends[1]);
    shutdown(services[1].fd, SHUT_RDWR);
    run_until_idle(remote, services, listener, ends[1]);
    shutdown(ends[1], SHUT_RDWR);
    run_until_idle(remote, services, listener, ends[1]);
    CHECK(map_count(remote->connections) == 0 && map_count(remote->associations) == 0 &&
          remote->unauthenticated.count == 0);
    close(ends[1]);
    for (size_t i = 0; i < ARRAY_SIZE(services); i++) {
        cleanup_close(&services[i].fd);
        buffer_fini(&services[i].input);
    }
    return 0;
}
