/* SPDX-License-Identifier: MIT */
#ifndef KERBEROS_CLIENT_TICKETS_H
#define KERBEROS_CLIENT_TICKETS_H

#include "kerberos/client/backoff.h"
#include "rpc/kerberos_module.h"

/* Chooses the credential cache of a login, and puts tickets into it where GSSAPI falls short.
 * GSSAPI would prefer any user in the default cache to a service's keytab, hide that the KDC
 * refuses the keytab, and try it again at each call. */
struct tickets {
    krb5_context k;
    krb5_keytab keytab; /* the client keytab; NULL if its name is invalid */
    krb5_principal client;
    uint64_t keys; /* checksum of the client's keys in the keytab; 0 if it has none */
    krb5_ccache cache;
    char *cache_name;

    /* These describe the last failure. */
    char status[KERBEROS_STATUS_SIZE];
    unsigned retry_s; /* seconds until the same keys are tried again */
};

/* Functions return 0 or a code of Kerberos. tickets_fini() is needed after a failure too. */
krb5_error_code tickets_init(struct tickets *t);
void tickets_fini(struct tickets *t);

/* Returns the value of KRB5_CLIENT_KTNAME, or NULL if it is unset or empty. */
const char *tickets_named_keytab(void);
/* Returns whether the program has named a keytab but no cache, so that `cache` may hold the tickets
 * of anybody who uses the same account. */
bool tickets_is_cache_incidental(const struct tickets *t, const char *cache);
/* Sets user->principal if the user is one of the client keytab, and returns whether it is. */
bool tickets_find_keytab_user(const struct tickets *t, struct kerberos_user *user);
/* Returns whether the cache has a valid ticket-granting ticket, of any user. */
bool tickets_has_tgt(const struct tickets *t, const char *cache);

/* Chooses the cache for user->principal. The functions below need it. */
krb5_error_code tickets_open_cache(struct tickets *t, const struct kerberos_user *user);
/* Gets a ticket-granting ticket with the keytab, if that has the user's keys. A ticket in the cache
 * is replaced only if it is past half of its life and ends within `margin_s` seconds. The function
 * fails only if no valid ticket is left. */
krb5_error_code tickets_refresh_from_keytab(struct tickets *t, const struct kerberos_user *user,
                                            uint32_t margin_s);
/* Puts a ticket for `service` into the cache, following the KDC's referrals. Does nothing without a
 * valid ticket-granting ticket: gssproxy may have one. */
krb5_error_code tickets_fetch_for_service(struct tickets *t, const char *service);
/* Replaces the ticket for `service` by a new one, and returns whether it did. The old one stays if
 * the KDC gives none. */
bool tickets_replace_for_service(struct tickets *t, const struct kerberos_user *user,
                                 const char *service);

#endif
