/* SPDX-License-Identifier: MIT */
#ifndef KERBEROS_KERBEROS_H
#define KERBEROS_KERBEROS_H

#include <gssapi/gssapi.h>

#include "kerberos/cipher.h"
#include "rpc/pdu.h"

/* Kerberos for DCE/RPC connections ([MS-RPCE] 2.2.2.11, [MS-KILE] 3.4.5), for both ends. There is
 * one level of protection: the stub of each fragment is encrypted, and its header is signed.
 *
 * A login has three legs, each with a token of GSSAPI in the verifier of a PDU:
 *
 *   client                             clusport-remote
 *     bind, with PDU_SIGNS_HEADER  -->
 *                                  <-- bind_ack, or bind_nak with a text
 *     alter_context, or auth3      -->
 *                                  <-- alter_context_resp if the service admits the user,
 *                                      otherwise a fault
 *
 * An auth3 has no answer, so its sender gets that fault for its first call. */

#define KERBEROS_SERVICE "MSServerClusterMgmtAPI" /* the principal is SERVICE/HOST@REALM */
#define KERBEROS_PORT 12588                       /* the TCP port of clusport-remote */

/* A client asks gss_init_sec_context() for these flags. */
#define KERBEROS_FLAGS                                                                             \
    (GSS_C_DCE_STYLE | GSS_C_MUTUAL_FLAG | GSS_C_INTEG_FLAG | GSS_C_CONF_FLAG |                    \
     GSS_C_REPLAY_FLAG | GSS_C_SEQUENCE_FLAG)

/* Our own library puts this id into its verifiers. A bind is not signed, but the id is, with each
 * request. So it can stand for rules that an attacker on the network must not switch off:
 *
 * - Fragments are sealed as cipher.h describes. Those of other clients are sealed by GSSAPI.
 * - Presentation context 0 is MS-CMRP, and all others are the private interface, which no other
 *   client gets.
 * - Faults are sealed like responses. The client takes any other fault for a lost connection.
 * - The fault that ends a login has a text for people after its KERBEROS_FAULT_SIZE bytes. Its
 *   status is NCA_ACCESS_DENIED, or KERBEROS_FAULT_UNAVAILABLE if the service cannot be asked now.
 * - FollowJournal may get several answers, each continuing the one before. All but the last are
 *   single fragments with PDU_ANOTHER_ANSWER. */
#define KERBEROS_OWN_ID 0x31504c43u
#define KERBEROS_FAULT_SIZE 32
#define KERBEROS_FAULT_UNAVAILABLE 0x1c010014u /* nca_s_server_too_busy */

#define VERIFIER_SPNEGO 9
#define VERIFIER_KERBEROS 16
#define VERIFIER_LEVEL_PRIVACY 6

/* A verifier ends a fragment. It consists of padding, a trailer of 8 bytes and a token. */
struct verifier {
    uint8_t type, level;
    uint32_t id; /* chosen by the client, the same for the whole connection */
    gss_buffer_desc token;
};

/* Cuts the verifier off a leg of the login, and corrects the sizes in the fragment and in *h. The
 * token stays where it is, behind the fragment's new end. Returns 0, -ENODATA if there is no
 * verifier, or -EBADMSG. */
int verifier_cut(uint8_t *fragment, struct pdu_header *h, struct verifier *ret);
/* Appends a verifier to the leg that begins at out->data[start] and ends the buffer. Returns 0,
 * -EMSGSIZE or -ENOMEM. */
int verifier_append(struct buffer *out, size_t start, const struct verifier *v);

/* The keys and sequence numbers of one connection. Its owner sets type and id, and lets GSSAPI fill
 * in the context. Only one thread may use it at a time. */
struct seal {
    gss_ctx_id_t context;
    uint8_t type;
    uint32_t id;
    size_t token_size;                /* 0 before seal_begin() */
    struct cipher sending, receiving; /* only with KERBEROS_OWN_ID */
};

enum seal_end { SEAL_AS_CLIENT, SEAL_AS_NODE };

/* Ends the login. `flags` are those that GSSAPI returned with GSS_S_COMPLETE. Returns 0, or
 * -EPROTONOSUPPORT if the context cannot seal fragments or would not notice a repeated one. */
int seal_begin(struct seal *s, OM_uint32 flags, enum seal_end end);
void seal_fini(struct seal *s);
/* Appends the sealed form of a request, response, fault, cancel or orphaned fragment. It is longer
 * by at most PDU_MAX_PROTECTION bytes. Returns 0, -EBADMSG, -EMSGSIZE, -ENOMEM or -EIO; after an
 * error the connection is unusable. */
int seal_fragment(struct seal *s, const uint8_t *fragment, size_t size, struct buffer *out);
/* Decrypts a fragment in place, and corrects the sizes in its header. Returns its new size, or
 * -EBADMSG if it is not the next one that the other end has sealed; then the connection is
 * unusable. */
int unseal_fragment(struct seal *s, uint8_t *fragment, size_t size);

/* Returns whether the machine is in FIPS mode, which does not approve the cipher of cipher.h. Then
 * neither end uses it. */
bool kerberos_is_fips_mode(void);
#define KERBEROS_FIPS_REFUSAL                                                                      \
    "is in FIPS mode, which does not approve the cipher of ClusPort's library; use ssh instead: "  \
    "clusport --host NODE, or a forwarded socket"

/* Writes the most specific text that GSSAPI has for a failed call. */
void kerberos_describe_status(OM_uint32 major, OM_uint32 minor, char *out, size_t size);

#endif
