/* SPDX-License-Identifier: MIT */
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <krb5.h>
#include <stdio.h>

#include "base/error.h"
#include "base/macro.h"
#include "kerberos/client/explain.h"
#include "kerberos/client/tickets.h"
#include "kerberos/kerberos.h"
#include "rpc/kerberos_module.h"

/* The client's side of a login; rpc/kerberos_module.h describes the functions. */

static_assert(REMOTE_DEFAULT_PORT == KERBEROS_PORT, "the library knows the port");
static_assert(REMOTE_FAULT_TEXT_OFFSET == KERBEROS_FAULT_SIZE, "the library finds the text");

#define EMPTY_STORE "MEMORY:clusport-empty" /* a cache or a keytab */

/* Opening a cluster renews a keytab's ticket at half of its life, as GSSAPI does. A later login
 * uses it almost to its end, so that a KDC that was lost with a node does not delay the change to
 * the next node. */
#define OPENING_MARGIN_S UINT32_MAX
#define LOGIN_MARGIN_S 10

struct kerberos_login {
    struct seal seal;
    gss_cred_id_t credentials; /* until the login is finished */
    gss_name_t service;        /* until the login is finished */
};

static uint32_t copy_kerberos_name(const char *name, size_t length, char to[KERBEROS_NAME_SIZE],
                                   char *reason)
{
    if (length >= KERBEROS_NAME_SIZE) {
        snprintf(reason, KERBEROS_REASON_SIZE, "the Kerberos name %.100s... is too long", name);
        return ERR_ACCESS_DENIED;
    }
    memcpy(to, name, length);
    to[length] = '\0';
    return 0;
}

/* A thread may have chosen a cache of its own. GSSAPI tells the name only while it sets another
 * one. */
static uint32_t kerberos_find_cache(struct kerberos_user *user, char reason[KERBEROS_REASON_SIZE])
{
    const char *name = NULL;
    struct gss_status s;

    if (kerberos_is_fips_mode()) {
        snprintf(reason, KERBEROS_REASON_SIZE, "this machine " KERBEROS_FIPS_REFUSAL);
        return ERR_ACCESS_DENIED;
    }
    s.major = gss_krb5_ccache_name(&s.minor, NULL, &name);
    if (GSS_ERROR(s.major) || !name)
        return explain_setup_failure(s, reason);
    const uint32_t error = copy_kerberos_name(name, strlen(name), user->cache, reason);
    if (error != 0) {
        gss_krb5_ccache_name(&s.minor, name, NULL);
        return error;
    }
    s.major = gss_krb5_ccache_name(&s.minor, NULL, &name);
    if (GSS_ERROR(s.major) || !name || strcmp(name, user->cache) != 0)
        gss_krb5_ccache_name(&s.minor, user->cache, NULL);
    return 0;
}

/* GSSAPI gets an empty keytab, because only tickets.c may try the real one. */
static struct gss_status acquire_tickets(const char *cache, gss_name_t principal,
                                         gss_cred_id_t *ret)
{
    gss_key_value_element_desc elements[] = {{"ccache", cache}, {"client_keytab", EMPTY_STORE}};
    const gss_key_value_set_desc store = {ARRAY_SIZE(elements), elements};
    OM_uint32 seconds_left = 0;
    struct gss_status s;

    s.major = gss_acquire_cred_from(&s.minor, principal, GSS_C_INDEFINITE, gss_mech_set_krb5,
                                    GSS_C_INITIATE, &store, ret, NULL, NULL);
    /* With gssproxy, only this function returns the lifetime. */
    if (!GSS_ERROR(s.major))
        s.major = gss_inquire_cred(&s.minor, *ret, NULL, &seconds_left, NULL, NULL);
    if (!GSS_ERROR(s.major) && seconds_left == 0)
        s.major = GSS_S_CREDENTIALS_EXPIRED;
    return s;
}

static bool is_gssproxy_enabled(void)
{
    const char *value = secure_getenv("GSS_USE_PROXY");

    return value && (strcmp(value, "1") == 0 || strcasecmp(value, "yes") == 0 ||
                     strcasecmp(value, "on") == 0 || strcasecmp(value, "true") == 0);
}

/* gssproxy tries its keytab at each request, and hides why that fails. So each failure counts as a
 * wrong key. */
static uint32_t acquire_through_gssproxy(const char *cache, gss_name_t principal,
                                         gss_cred_id_t *ret, char *reason)
{
    struct kdc_backoff *b = kdc_backoff_lock(cache, "gssproxy");

    if (!b)
        return ERR_NOT_ENOUGH_MEMORY;
    const bool is_due = kdc_backoff_seconds_left(b) == 0;
    const bool is_acquired = is_due && !GSS_ERROR(acquire_tickets(cache, principal, ret).major);
    if (is_acquired)
        kdc_backoff_reset(b);
    else if (is_due)
        kdc_backoff_extend(b, true);
    const unsigned left_s = kdc_backoff_seconds_left(b);
    kdc_backoff_unlock(b);
    if (is_acquired)
        return 0;
    snprintf(reason, KERBEROS_REASON_SIZE,
             "you have no Kerberos ticket, and gssproxy gives none; check that it runs, its keytab "
             "and the KDC. To "
             "keep the account from being locked, it is not asked for %u seconds",
             left_s);
    return ERR_ACCESS_DENIED;
}

/* `principal` may be GSS_C_NO_NAME. The caller releases *ret after a failure too. */
static uint32_t acquire_credentials(const struct tickets *t, const char *cache,
                                    gss_name_t principal, const struct kerberos_user *user,
                                    gss_cred_id_t *ret, char *reason)
{
    if (is_gssproxy_enabled() && !tickets_has_tgt(t, cache))
        return acquire_through_gssproxy(cache, principal, ret, reason);
    const struct gss_status s = acquire_tickets(cache, principal, ret);
    return GSS_ERROR(s.major) ? explain_gss_failure(s, user, NULL, reason) : 0;
}

static uint32_t copy_owner_of_credentials(gss_cred_id_t credentials, struct kerberos_user *user,
                                          char *reason)
{
    gss_name_t name = GSS_C_NO_NAME;
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    struct gss_status s;

    s.major = gss_inquire_cred(&s.minor, credentials, &name, NULL, NULL, NULL);
    if (!GSS_ERROR(s.major))
        s.major = gss_display_name(&s.minor, name, &text, NULL);
    const uint32_t error =
        GSS_ERROR(s.major) ? explain_gss_failure(s, user, NULL, reason)
                           : copy_kerberos_name(text.value, text.length, user->principal, reason);
    gss_release_buffer(&s.minor, &text);
    gss_release_name(&s.minor, &name);
    return error;
}

/* Sets user->principal to the owner of the tickets in `cache`. */
static uint32_t find_owner_of_tickets(const struct tickets *t, const char *cache,
                                      struct kerberos_user *user, char *reason)
{
    gss_cred_id_t credentials = GSS_C_NO_CREDENTIAL;
    uint32_t error = acquire_credentials(t, cache, GSS_C_NO_NAME, user, &credentials, reason);
    OM_uint32 minor;

    if (error == 0)
        error = copy_owner_of_credentials(credentials, user, reason);
    gss_release_cred(&minor, &credentials);
    return error;
}

static uint32_t start_kerberos(struct tickets *t, char *reason)
{
    const krb5_error_code code = tickets_init(t);

    return code == 0
               ? 0
               : explain_setup_failure((struct gss_status){GSS_S_FAILURE, (OM_uint32)code}, reason);
}

/* Opens the user's cache, and fills it from the keytab if the user has one. */
static uint32_t prepare_user_cache(struct tickets *t, const struct kerberos_user *user,
                                   uint32_t margin_s, char *reason)
{
    krb5_error_code code = tickets_open_cache(t, user);

    if (code != 0) {
        snprintf(reason, KERBEROS_REASON_SIZE, "the Kerberos cache %.300s cannot be used: %s",
                 user->cache, t->status);
        return ERR_ACCESS_DENIED;
    }
    code = tickets_refresh_from_keytab(t, user, margin_s);
    return code == 0 ? 0 : explain_failed_refresh(t, code, user, reason);
}

static uint32_t kerberos_find_principal(struct kerberos_user *user,
                                        char reason[KERBEROS_REASON_SIZE])
{
    _cleanup_(tickets_fini) struct tickets t = {0};
    const uint32_t error = start_kerberos(&t, reason);

    if (error != 0)
        return error;
    if (tickets_find_keytab_user(&t, user))
        return prepare_user_cache(&t, user, OPENING_MARGIN_S, reason);
    /* A service whose keytab is unusable must not continue with the tickets of somebody else. */
    return find_owner_of_tickets(
        &t, tickets_is_cache_incidental(&t, user->cache) ? EMPTY_STORE : user->cache, user, reason);
}

/* Imports a complete principal. GSSAPI would let DNS rewrite the host of a host-based name, and
 * whoever answers for DNS could then choose the service that the client trusts. */
static struct gss_status import_principal(const char *principal, gss_name_t *ret)
{
    gss_buffer_desc text = {strlen(principal), (void *)principal};
    struct gss_status s;

    s.major = gss_import_name(&s.minor, &text, GSS_KRB5_NT_PRINCIPAL_NAME, ret);
    return s;
}

static uint32_t acquire_credentials_of_user(const struct tickets *t,
                                            const struct kerberos_user *user, gss_cred_id_t *ret,
                                            char *reason)
{
    gss_name_t name = GSS_C_NO_NAME;
    struct gss_status s = import_principal(user->principal, &name);
    const uint32_t error = GSS_ERROR(s.major)
                               ? explain_gss_failure(s, user, NULL, reason)
                               : acquire_credentials(t, t->cache_name, name, user, ret, reason);

    gss_release_name(&s.minor, &name);
    return error;
}

/* Takes the realm from [domain_realm] of krb5.conf. An empty one makes the user's own KDC find
 * it. */
static void format_service_principal(krb5_context k, const char *host, char ret[KERBEROS_NAME_SIZE])
{
    char **realms = NULL;
    const bool has_realm = krb5_get_host_realm(k, host, &realms) == 0 && realms[0];

    snprintf(ret, KERBEROS_NAME_SIZE, KERBEROS_SERVICE "/%s@%s", host, has_realm ? realms[0] : "");
    krb5_free_host_realm(k, realms);
}

/* Runs one step of GSSAPI, and appends its token to the PDU. */
static struct gss_status append_next_token(struct kerberos_login *l, gss_buffer_t received,
                                           struct buffer *pdu, OM_uint32 *ret_flags)
{
    struct verifier v = {.type = l->seal.type, .level = VERIFIER_LEVEL_PRIVACY, .id = l->seal.id};
    struct gss_status s;
    OM_uint32 minor;

    s.major = gss_init_sec_context(&s.minor, l->credentials, &l->seal.context, l->service,
                                   gss_mech_krb5, KERBEROS_FLAGS, 0, GSS_C_NO_CHANNEL_BINDINGS,
                                   received, NULL, &v.token, ret_flags, NULL);
    if (!GSS_ERROR(s.major) && verifier_append(pdu, 0, &v) < 0)
        s = (struct gss_status){GSS_S_FAILURE, 0};
    gss_release_buffer(&minor, &v.token);
    return s;
}

static void release_login_names(struct kerberos_login *l)
{
    OM_uint32 minor;

    gss_release_cred(&minor, &l->credentials);
    gss_release_name(&minor, &l->service);
}

static void kerberos_end_login(struct kerberos_login *l)
{
    if (!l)
        return;
    release_login_names(l);
    seal_fini(&l->seal);
    free(l);
}

static uint32_t append_first_token(struct kerberos_login *l, const struct kerberos_user *user,
                                   const char *host, struct buffer *bind, char *reason)
{
    char service[KERBEROS_NAME_SIZE];
    _cleanup_(tickets_fini) struct tickets t = {0};
    uint32_t error = start_kerberos(&t, reason);

    if (error == 0)
        error = prepare_user_cache(&t, user, LOGIN_MARGIN_S, reason);
    if (error == 0)
        error = acquire_credentials_of_user(&t, user, &l->credentials, reason);
    if (error != 0)
        return error;
    format_service_principal(t.k, host, service);
    const krb5_error_code code = tickets_fetch_for_service(&t, service);
    if (code != 0)
        return explain_missing_ticket(code, t.status, user, service, reason);
    struct gss_status s = import_principal(service, &l->service);
    if (!GSS_ERROR(s.major))
        s = append_next_token(l, GSS_C_NO_BUFFER, bind, NULL);
    return GSS_ERROR(s.major) ? explain_gss_failure(s, user, service, reason) : 0;
}

static uint32_t kerberos_begin_login(const struct kerberos_user *user, const char *host,
                                     struct buffer *bind, struct kerberos_login **ret,
                                     char reason[KERBEROS_REASON_SIZE])
{
    struct kerberos_login *l = calloc(1, sizeof(*l));

    if (!l)
        return ERR_NOT_ENOUGH_MEMORY;
    l->seal = (struct seal){.type = VERIFIER_KERBEROS, .id = KERBEROS_OWN_ID};
    const uint32_t error = append_first_token(l, user, host, bind, reason);
    if (error != 0) {
        kerberos_end_login(l);
        return error;
    }
    *ret = l;
    return 0;
}

static uint32_t kerberos_finish_login(struct kerberos_login *l, uint8_t *bind_ack,
                                      struct buffer *alter_context,
                                      char reason[KERBEROS_REASON_SIZE])
{
    struct gss_status s = {GSS_S_DEFECTIVE_TOKEN, 0};
    char status[KERBEROS_STATUS_SIZE];
    struct pdu_header h;
    struct verifier v;
    OM_uint32 flags = 0;

    if (pdu_header_decode(bind_ack, &h) == 0 && verifier_cut(bind_ack, &h, &v) == 0)
        s = append_next_token(l, &v.token, alter_context, &flags);
    release_login_names(l);
    if (s.major != GSS_S_COMPLETE) {
        kerberos_describe_status(s.major, s.minor, status, sizeof(status));
        snprintf(reason, KERBEROS_REASON_SIZE, "%s", status);
        return ERR_ACCESS_DENIED;
    }
    if (!(flags & GSS_C_MUTUAL_FLAG) || seal_begin(&l->seal, flags, SEAL_AS_CLIENT) < 0) {
        snprintf(reason, KERBEROS_REASON_SIZE, "its key type cannot encrypt a connection");
        return ERR_ACCESS_DENIED;
    }
    return 0;
}

static int kerberos_seal(struct kerberos_login *l, const uint8_t *fragment, size_t size,
                         struct buffer *out)
{
    return seal_fragment(&l->seal, fragment, size, out);
}

static int kerberos_unseal(struct kerberos_login *l, uint8_t *fragment, size_t size)
{
    return unseal_fragment(&l->seal, fragment, size);
}

__attribute__((visibility("default"))) const struct kerberos_module clusport_kerberos_1 = {
    .find_cache = kerberos_find_cache,
    .find_principal = kerberos_find_principal,
    .begin_login = kerberos_begin_login,
    .finish_login = kerberos_finish_login,
    .seal = kerberos_seal,
    .unseal = kerberos_unseal,
    .end_login = kerberos_end_login,
};

static bool kerberos_replace_ticket(const struct kerberos_user *user, const char *host)
{
    _cleanup_(tickets_fini) struct tickets t = {0};
    char service[KERBEROS_NAME_SIZE];

    if (tickets_init(&t) != 0 || tickets_open_cache(&t, user) != 0)
        return false;
    format_service_principal(t.k, host, service);
    return tickets_replace_for_service(&t, user, service);
}

__attribute__((visibility("default"))) const struct kerberos_renewal clusport_kerberos_renewal_1 = {
    .replace_ticket = kerberos_replace_ticket,
};
