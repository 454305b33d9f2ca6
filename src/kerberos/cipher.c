/* SPDX-License-Identifier: MIT */
#include "kerberos/cipher.h"

#include <endian.h>
#include <nettle/chacha-poly1305.h>
#include <nettle/memops.h>
#include <nettle/version.h>
#include <string.h>
#include <sys/random.h>

#define SALT_SIZE (CHACHA_POLY1305_NONCE_SIZE - sizeof(uint64_t))
#define TAG_SIZE CHACHA_POLY1305_DIGEST_SIZE

static_assert(CIPHER_KEY_SIZE == CHACHA_POLY1305_KEY_SIZE, "Nettle reads the whole key");
static_assert(CIPHER_TOKEN_SIZE == SALT_SIZE + TAG_SIZE, "the token has both");

/* `ret` may be the memory of `input`. */
static bool derive_key(gss_ctx_id_t login, int subkey, gss_buffer_desc input,
                       uint8_t ret[CIPHER_KEY_SIZE])
{
    gss_buffer_desc key = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor;

    if (gss_pseudo_random(&minor, login, subkey, &input, CIPHER_KEY_SIZE, &key) != GSS_S_COMPLETE)
        return false;
    memcpy(ret, key.value, CIPHER_KEY_SIZE);
    explicit_bzero(key.value, key.length);
    gss_release_buffer(&minor, &key);
    return true;
}

bool cipher_init(struct cipher *c, gss_ctx_id_t login, const char *label)
{
    const gss_buffer_desc text = {strlen(label), (void *)label}, inner = {sizeof(c->key), c->key};

    c->fragments = 0;
    return derive_key(login, GSS_C_PRF_KEY_PARTIAL, text, c->key) &&
           derive_key(login, GSS_C_PRF_KEY_FULL, inner, c->key);
}

static void cipher_begin_fragment(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS],
                                  struct chacha_poly1305_ctx *state)
{
    const gss_buffer_desc header = parts[SEALED_HEADER].buffer,
                          trailer = parts[SEALED_TRAILER].buffer;
    const uint64_t number = htole64(c->fragments++);
    uint8_t nonce[CHACHA_POLY1305_NONCE_SIZE];

    memcpy(nonce, parts[SEALED_TOKEN].buffer.value, SALT_SIZE);
    memcpy(nonce + SALT_SIZE, &number, sizeof(number));
    chacha_poly1305_set_key(state, c->key);
    chacha_poly1305_set_nonce(state, nonce);
    chacha_poly1305_update(state, header.length, header.value);
    chacha_poly1305_update(state, trailer.length, trailer.value);
}

static void cipher_end_fragment(struct chacha_poly1305_ctx *state, uint8_t ret_tag[TAG_SIZE])
{
#if NETTLE_VERSION_MAJOR >= 4
    chacha_poly1305_digest(state, ret_tag);
#else
    chacha_poly1305_digest(state, TAG_SIZE, ret_tag);
#endif
    explicit_bzero(state, sizeof(*state));
}

bool cipher_encrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS])
{
    const gss_buffer_desc stub = parts[SEALED_STUB].buffer;
    uint8_t *token = parts[SEALED_TOKEN].buffer.value;
    struct chacha_poly1305_ctx state;

    if (getrandom(token, SALT_SIZE, 0) != SALT_SIZE)
        return false;
    cipher_begin_fragment(c, parts, &state);
    chacha_poly1305_encrypt(&state, stub.length, stub.value, stub.value);
    cipher_end_fragment(&state, token + SALT_SIZE);
    return true;
}

bool cipher_decrypt(struct cipher *c, const gss_iov_buffer_desc parts[SEALED_PARTS])
{
    const gss_buffer_desc stub = parts[SEALED_STUB].buffer;
    const uint8_t *token = parts[SEALED_TOKEN].buffer.value;
    struct chacha_poly1305_ctx state;
    uint8_t expected[TAG_SIZE];

    cipher_begin_fragment(c, parts, &state);
    chacha_poly1305_decrypt(&state, stub.length, stub.value, stub.value);
    cipher_end_fragment(&state, expected);
    return memeql_sec(expected, token + SALT_SIZE, sizeof(expected));
}
