/* SPDX-License-Identifier: MIT */
#include "remote/acceptor.h"

#include <errno.h>
#include <gssapi/gssapi_ext.h>
#include <gssapi/gssapi_krb5.h>
#include <stdio.h>

#include "remote/log_limit.h"

#define NO_KEY_REFUSAL                                                                             \
    "the node has no usable keytab; its administrator can find the cause in the log of "           \
    "clusport-remote"

/* SPNEGO renumbers the error codes of Kerberos, so causes are known by their texts. The first match
 * counts. */
static const struct login_failure {
    const char *text, *cause, *advice;
} login_failures[] = {
    {"Clock skew", "clocks_apart",
     "the clocks of the client and the node are too far apart; synchronize them"},
    {"not yet valid", "clocks_apart",
     "the node's clock is behind that of the KDC; synchronize them"},
    {"Ticket expired", "ticket_expired",
     "the ticket has expired by the node's clock; get a new one with kinit"},
    {"ticket is likely out of date", "old_ticket",
     "the ticket was issued for an older key of the node; get a new one with kinit"},
    {"keytab is likely out of date", "old_keytab",
     "the node's keytab lacks the newest key of this name; export the key again"},
    {"not found in keytab", "unknown_service_name",
     "the node's keytab has no key for the name in the ticket; add it, or use another name of the "
     "node"},
    {"found in keytab", "wrong_key",
     "the key in the node's keytab differs from that of the KDC; export the key again"},
    {"decrypt", "wrong_key",
     "the key in the node's keytab differs from that of the KDC; export the key again"},
    {"", "bad_token",
     "the client's token is not a Kerberos token for DCE/RPC; NTLM is not accepted"},
};

/* A replay cache would cost a file and prevent nothing: the third leg answers a random number of
 * this login. */
static OM_uint32 acquire_from_keytab(const char *keytab, OM_uint32 *ret_minor, gss_cred_id_t *ret)
{
    gss_OID_desc mechanisms[] = {*gss_mech_krb5, {6, "\x2b\x06\x01\x05\x05\x02"} /* SPNEGO */};
    gss_OID_set_desc set = {ARRAY_SIZE(mechanisms), mechanisms};
    gss_key_value_element_desc elements[] = {{"keytab", keytab}, {"rcache", "none:"}};
    const gss_key_value_set_desc store = {ARRAY_SIZE(elements), elements};

    return gss_acquire_cred_from(ret_minor, GSS_C_NO_NAME, GSS_C_INDEFINITE, &set, GSS_C_ACCEPT,
                                 &store, ret, NULL, NULL);
}

/* Returns whether the file can be read, and logs why not: Kerberos has only vague words for
 * that. */
static bool keytab_is_readable(const char *keytab)
{
    if (access(keytab, R_OK) == 0)
        return true;
    const int error = errno;
    log_limited("keytab_unusable file=%s error=%s advice=%s", log_quote(keytab),
                log_quote(strerror(error)),
                log_quote(error == ENOENT ? "put the keys of " KERBEROS_SERVICE
                                            "/HOST there; see clusport-remote(8)"
                                          : "let the group clusport-remote read it, by chgrp and "
                                            "chmod g+r or by systemctl reload clusport-remote"));
    return false;
}

/* Returns whether the keytab has keys, and logs why not. Any key is accepted, because Active
 * Directory gives all names of an account the same one. */
static bool keytab_load_credentials(const char *keytab, gss_cred_id_t *ret)
{
    gss_OID_set_desc only_kerberos = {1, (gss_OID)gss_mech_krb5};
    gss_cred_id_t credentials = GSS_C_NO_CREDENTIAL;
    char text[LOG_QUOTE_SIZE];
    OM_uint32 minor, major = acquire_from_keytab(keytab, &minor, &credentials);

    /* SPNEGO would also offer the other installed mechanisms, such as NTLM. */
    if (major == GSS_S_COMPLETE)
        major = gss_set_neg_mechs(&minor, credentials, &only_kerberos);
    if (major == GSS_S_COMPLETE) {
        *ret = credentials;
        return true;
    }
    kerberos_describe_status(major, minor, text, sizeof(text));
    log_limited("keytab_unusable file=%s error=%s advice=%s", log_quote(keytab), log_quote(text),
                log_quote("klist -k must list the keys of " KERBEROS_SERVICE
                          "/HOST in it; see clusport-remote(8)"));
    gss_release_cred(&minor, &credentials);
    return false;
}

static bool acceptor_load_credentials(struct acceptor *a)
{
    return keytab_is_readable(a->keytab) && (a->credentials != GSS_C_NO_CREDENTIAL ||
                                             keytab_load_credentials(a->keytab, &a->credentials));
}

/* Credentials only name their file, which may have been replaced by an unusable one since they were
 * loaded. */
static bool keytab_is_still_usable(const char *keytab)
{
    gss_cred_id_t credentials;
    OM_uint32 minor;

    if (!keytab_load_credentials(keytab, &credentials))
        return false;
    gss_release_cred(&minor, &credentials);
    return true;
}

static bool is_cluster_service(krb5_const_principal name)
{
    return name->length == 2 && name->data[0].length == strlen(KERBEROS_SERVICE) &&
           strncasecmp(name->data[0].data, KERBEROS_SERVICE, strlen(KERBEROS_SERVICE)) == 0;
}

/* Returns true only if the keytab can be read and has no key of the service. */
static bool keytab_lacks_service(const char *name)
{
    krb5_context context;
    krb5_keytab keytab;
    krb5_kt_cursor cursor;
    krb5_keytab_entry entry;
    bool lacks = false;

    if (krb5_init_context(&context) != 0)
        return false;
    if (krb5_kt_resolve(context, name, &keytab) == 0) {
        if (krb5_kt_start_seq_get(context, keytab, &cursor) == 0) {
            lacks = true;
            while (lacks && krb5_kt_next_entry(context, keytab, &entry, &cursor) == 0) {
                lacks = !is_cluster_service(entry.principal);
                krb5_free_keytab_entry_contents(context, &entry);
            }
            krb5_kt_end_seq_get(context, keytab, &cursor);
        }
        krb5_kt_close(context, keytab);
    }
    krb5_free_context(context);
    return lacks;
}

void acceptor_check_keytab(struct acceptor *a)
{
    if (acceptor_load_credentials(a) && keytab_is_still_usable(a->keytab) &&
        keytab_lacks_service(a->keytab))
        log_warning(
            "keytab_lacks_service file=%s advice=%s", log_quote(a->keytab),
            log_quote("clients ask for " KERBEROS_SERVICE "/HOST; add the keys of that name"));
}

void acceptor_fini(struct acceptor *a)
{
    OM_uint32 minor;

    gss_release_cred(&minor, &a->credentials);
}

static enum leg_outcome report_failed_leg(const char *peer, const char *text,
                                          struct leg_result *result)
{
    /* Each cause has a limit of its own, so that garbage does not hide the mistake of a real
     * user. */
    static struct log_limit limits[ARRAY_SIZE(login_failures)];
    const struct login_failure *f = login_failures;

    while (!strstr(text, f->text))
        f++;
    if (log_limit_allows(&limits[f - login_failures], "login_failed"))
        log_warning("login_failed client=%s cause=%s error=%s advice=%s", peer, f->cause,
                    log_quote(text), log_quote(f->advice));
    result->refusal = f->advice;
    return LEG_FAILED;
}

enum leg_outcome acceptor_take_leg(struct acceptor *a, struct seal *seal, gss_buffer_desc token,
                                   const char *peer, struct leg_result *result)
{
    char text[LOG_QUOTE_SIZE];
    OM_uint32 major, minor, flags = 0;

    if (a->is_fips_mode && seal->id == KERBEROS_OWN_ID) {
        result->refusal = "the node " KERBEROS_FIPS_REFUSAL;
        log_limited("login_failed client=%s cause=fips_mode advice=%s", peer,
                    log_quote(result->refusal));
        return LEG_FAILED;
    }
    if (seal->context == GSS_C_NO_CONTEXT && !acceptor_load_credentials(a)) {
        result->refusal = NO_KEY_REFUSAL;
        return LEG_FAILED;
    }
    major = gss_accept_sec_context(&minor, &seal->context, a->credentials, &token,
                                   GSS_C_NO_CHANNEL_BINDINGS, &result->user, NULL, &result->reply,
                                   &flags, NULL, NULL);
    if (major == GSS_S_CONTINUE_NEEDED)
        return LEG_NEEDS_MORE;
    if (major == GSS_S_COMPLETE)
        major = gss_context_time(&minor, seal->context, &result->lifetime_s);
    if (major != GSS_S_COMPLETE) {
        kerberos_describe_status(major, minor, text, sizeof(text));
        if (!keytab_is_still_usable(a->keytab)) {
            result->refusal = NO_KEY_REFUSAL;
            return LEG_FAILED;
        }
        return report_failed_leg(peer, major == GSS_S_CONTEXT_EXPIRED ? "Ticket expired" : text,
                                 result);
    }
    if (seal_begin(seal, flags, SEAL_AS_NODE) < 0)
        return report_failed_leg(
            peer, "the context is anonymous, or lacks DCE style, encryption or replay detection",
            result);
    return LEG_COMPLETE;
}

void leg_result_fini(struct leg_result *result)
{
    OM_uint32 minor;

    gss_release_buffer(&minor, &result->reply);
    gss_release_name(&minor, &result->user);
}
