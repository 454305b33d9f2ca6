/* SPDX-License-Identifier: MIT */
#ifndef KERBEROS_CLIENT_EXPLAIN_H
#define KERBEROS_CLIENT_EXPLAIN_H

#include <gssapi/gssapi.h>

#include "kerberos/client/tickets.h"

/* These functions turn a failure of Kerberos into a sentence of up to KERBEROS_REASON_SIZE bytes,
 * and return its Win32 code. */

struct gss_status {
    OM_uint32 major, minor;
};

/* Explains why the user has no ticket for `service`, which is NULL if the user has none at all. */
uint32_t explain_missing_ticket(krb5_error_code code, const char *status,
                                const struct kerberos_user *user, const char *service,
                                char *reason);
uint32_t explain_gss_failure(struct gss_status s, const struct kerberos_user *user,
                             const char *service, char *reason);
/* Explains why the user's keys in the keytab give no ticket. */
uint32_t explain_failed_refresh(const struct tickets *t, krb5_error_code code,
                                const struct kerberos_user *user, char *reason);
uint32_t explain_setup_failure(struct gss_status s, char *reason);

#endif
