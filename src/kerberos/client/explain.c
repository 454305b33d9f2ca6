/* SPDX-License-Identifier: MIT */
#include "kerberos/client/explain.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>

#include "base/error.h"
#include "base/macro.h"
#include "kerberos/kerberos.h"

#define THREAD_KEYRING "KEYRING:thread:"

/* Explains why the keytab of a service gives no ticket. Kerberos itself reports only that the cache
 * has none. */
static void explain_client_keytab(const char *keytab, const char *status, char *reason)
{
    const char *path = strncmp(keytab, "FILE:", 5) == 0 ? keytab + 5 : keytab;
    const bool is_unreadable =
        !strchr(path, ':') && faccessat(AT_FDCWD, path, R_OK, AT_EACCESS) < 0;

    snprintf(reason, KERBEROS_REASON_SIZE,
             "you have no Kerberos ticket, and the keytab %.300s of KRB5_CLIENT_KTNAME %s: %s",
             path, is_unreadable ? "cannot be read" : "gives none",
             is_unreadable ? strerror(errno) : status);
}

static bool is_principal_of_address(const char *service)
{
    const char *host = service + strlen(KERBEROS_SERVICE "/");
    const size_t length = strcspn(host, "@");

    return strspn(host, "0123456789.") == length || memchr(host, ':', length);
}

static bool is_kdc_unreachable(krb5_error_code code)
{
    return code == KRB5_KDC_UNREACH || code == KRB5_REALM_UNKNOWN ||
           code == KRB5_REALM_CANT_RESOLVE;
}

uint32_t explain_missing_ticket(krb5_error_code code, const char *status,
                                const struct kerberos_user *user, const char *service, char *reason)
{
    const char *keytab = tickets_named_keytab();

    if (is_kdc_unreachable(code)) {
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "no KDC answers (%s); check the realm's servers in /etc/krb5.conf", status);
        return ERR_RPC_S_SERVER_UNAVAILABLE;
    }
    if (!service && keytab)
        explain_client_keytab(keytab, status, reason);
    else if (!service && strncmp(user->cache, THREAD_KEYRING, strlen(THREAD_KEYRING)) == 0)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "the library logs in on its own threads, which cannot read the cache %.300s; use "
                 "KEYRING:process: or MEMORY: instead",
                 user->cache);
    else if (code == KRB5KRB_AP_ERR_TKT_EXPIRED)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "your Kerberos ticket in %.300s has expired; get a new one with kinit",
                 user->cache);
    else if (!service && *user->principal)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "%.200s no longer has a Kerberos ticket of %.200s; get one with kinit",
                 user->cache, user->principal);
    else if (!service)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "you have no Kerberos ticket; get one with kinit (%s)", status);
    else if (code == KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN && is_principal_of_address(service))
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "Kerberos needs a name, not an address; open the cluster's name, and list "
                 "the address for it in /etc/clusport/clusters");
    else if (code == KRB5KDC_ERR_S_PRINCIPAL_UNKNOWN)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "the KDC does not know the service %.*s; use a name that the nodes' keytabs have, "
                 "or add this one",
                 (int)MIN(strcspn(service, "@"), (size_t)300), service);
    else
        snprintf(reason, KERBEROS_REASON_SIZE, "there is no Kerberos ticket for %.*s: %s",
                 (int)MIN(strcspn(service, "@"), (size_t)300), service, status);
    return ERR_ACCESS_DENIED;
}

uint32_t explain_gss_failure(struct gss_status s, const struct kerberos_user *user,
                             const char *service, char *reason)
{
    const bool has_expired = GSS_ROUTINE_ERROR(s.major) == GSS_S_CREDENTIALS_EXPIRED;
    char status[KERBEROS_STATUS_SIZE];

    kerberos_describe_status(s.major, s.minor, status, sizeof(status));
    return explain_missing_ticket(has_expired ? KRB5KRB_AP_ERR_TKT_EXPIRED
                                              : (krb5_error_code)s.minor,
                                  status, user, service, reason);
}

uint32_t explain_failed_refresh(const struct tickets *t, krb5_error_code code,
                                const struct kerberos_user *user, char *reason)
{
    char keytab[MAX_KEYTAB_NAME_LEN] = "";

    if (is_kdc_unreachable(code))
        return explain_missing_ticket(code, t->status, user, NULL, reason);
    krb5_kt_get_name(t->k, t->keytab, keytab, sizeof(keytab));
    if (t->retry_s > 0)
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "the KDC refuses the key of %.200s in the keytab %.300s; export the key again. To "
                 "keep the account from being locked, the old key is not tried for %u seconds",
                 user->principal, keytab, t->retry_s);
    else
        snprintf(reason, KERBEROS_REASON_SIZE,
                 "the keytab %.150s puts no ticket of %.150s into the cache %.150s: %s", keytab,
                 user->principal, t->cache_name, t->status);
    return ERR_ACCESS_DENIED;
}

uint32_t explain_setup_failure(struct gss_status s, char *reason)
{
    char status[KERBEROS_STATUS_SIZE];

    kerberos_describe_status(s.major, s.minor, status, sizeof(status));
    snprintf(reason, KERBEROS_REASON_SIZE, "Kerberos cannot be used (%s); check /etc/krb5.conf",
             status);
    return ERR_ACCESS_DENIED;
}
