/* SPDX-License-Identifier: MIT */
#ifndef REMOTE_SPNEGO_H
#define REMOTE_SPNEGO_H

#include <gssapi/gssapi.h>

#include "base/buffer.h"

/* In its last token a client of SPNEGO may sign the list of mechanisms that it has offered
 * (mechListMIC, RFC 4178), and then expects the server's signature. Samba does. MIT Kerberos 1.21
 * overlooks the signature, so it is answered here. */

/* Appends the list of mechanisms in the client's first token, if it has one. */
void spnego_copy_mechanisms(gss_buffer_desc first_token, struct buffer *out);
/* Checks the signature in the token that has completed the context, and replaces the reply by one
 * with ours. Does nothing if there is no signature, or if GSSAPI has answered it. Returns 0,
 * -EBADMSG or -ENOMEM. */
int spnego_answer_signature(gss_ctx_id_t context, const struct buffer *mechanisms,
                            gss_buffer_desc last_token, gss_buffer_t reply);

#endif
