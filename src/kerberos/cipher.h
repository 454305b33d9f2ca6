/* SPDX-License-Identifier: MIT */
#ifndef KERBEROS_CIPHER_H
#define KERBEROS_CIPHER_H

#include <gssapi/gssapi_ext.h>
#include <stdint.h>

/* Our own library's fragments are sealed with ChaCha20-Poly1305 (RFC 8439), under keys from the
 * Kerberos login. docs/internals/DESIGN.md gives the reason.
 *
 * Each direction has a key, and `label` is its text below. PRF is gss_pseudo_random() with 32 bytes
 * of output:
 *
 *   key    PRF(GSS_C_PRF_KEY_FULL, PRF(GSS_C_PRF_KEY_PARTIAL, label))
 *   nonce  four random bytes, and the number of earlier fragments in this direction: 64 bits,
 *          little-endian
 *   token  the random bytes, and the tag
 *
 * The header and the trailer are the associated data. The random bytes keep nonces apart when a
 * process continues twice, as after a clone() that the library does not learn of: two fragments
 * with the same number share them once in 2^32 times. They help after a snapshot of the machine
 * only if its kernel notices the restore, and renews its random numbers.
 *
 * A key must serve only one connection. The inner PRF uses the client's random subkey, and the
 * outer one the node's. So neither end gets an earlier key again if an attacker repeats a token of
 * the login. It is GSS_C_DCE_STYLE that makes the node send a subkey; without one, GSSAPI would
 * silently use the client's again. */

#define CIPHER_TO_NODE "ClusPort 1 to the node"
#define CIPHER_TO_CLIENT "ClusPort 1 to the client"
#define CIPHER_KEY_SIZE 32
#define CIPHER_TOKEN_SIZE 20

/* The parts of a sealed fragment, as GSSAPI takes them. Only the stub is encrypted. */
enum { SEALED_TOKEN, SEALED_HEADER, SEALED_STUB, SEALED_TRAILER, SEALED_PARTS };

/* One direction of a connection. */
struct cipher {
    uint8_t key[CIPHER_KEY_SIZE];
    uint64_t fragments;
};

/* Derives the key from a complete login. Returns false if GSSAPI cannot. */
bool cipher_init(struct cipher *c, gss_ctx_id_t login, const char *label);
/* These work in place, on a token of CIPHER_TOKEN_SIZE bytes. The first returns false without
 * random bytes. */
bool cipher_encrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS]);
/* Returns false, and leaves garbage, unless the other end has encrypted the fragment under the next
 * number. */
bool cipher_decrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS]);

#endif
