/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_ACCEPTOR_H
#define REMOTE_ACCEPTOR_H

#include "kerberos/kerberos.h"

/* Checks the tokens of clients with the keys in a keytab. Kerberos reads the file for each login,
 * so a new key needs no restart. */
struct acceptor {
    const char *keytab;
    bool is_fips_mode;
    gss_cred_id_t credentials; /* GSS_C_NO_CREDENTIAL until the keytab could be read */
};

enum leg_outcome { LEG_FAILED, LEG_NEEDS_MORE, LEG_COMPLETE };

struct leg_result {
    gss_buffer_desc reply; /* the token for the client; may be empty */
    gss_name_t user;       /* set with LEG_COMPLETE */
    uint32_t lifetime_s;   /* set with LEG_COMPLETE: the time until the ticket ends */
    const char *refusal;   /* set with LEG_FAILED: the cause, in words that any client may read */
};

/* Logs what is wrong with the keytab, if anything is. */
void acceptor_check_keytab(struct acceptor *a);
void acceptor_fini(struct acceptor *a);
/* Takes one token of the client at `peer`, and logs a failure. With LEG_COMPLETE the seal is ready
 * for use. */
enum leg_outcome acceptor_take_leg(struct acceptor *a, struct seal *seal, gss_buffer_desc token,
                                   const char *peer, struct leg_result *result);
void leg_result_fini(struct leg_result *result);

#endif
