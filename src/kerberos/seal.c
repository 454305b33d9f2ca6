/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <gssapi/gssapi_ext.h>
#include <stdio.h>

#include "kerberos/kerberos.h"

#define TRAILER_SIZE 8    /* type, level, size of the padding, 0, id */
#define STUB_ALIGNMENT 16 /* alignment of the encrypted part */
#define OBJECT_SIZE 16

static void fragment_set_sizes(uint8_t *fragment, size_t size, size_t token_size)
{
    const uint32_t both = htole32((uint32_t)size | (uint32_t)token_size << 16);

    memcpy(fragment + 8, &both, sizeof(both));
}

static void append_verifier_trailer(struct buffer *out, const struct verifier *v, size_t padding)
{
    buffer_append_zero(out, padding);
    buffer_append(out, (const uint8_t[]){v->type, v->level, (uint8_t)padding, 0}, 4);
    buffer_append_u32(out, v->id);
}

/* Reads the verifier of a fragment that has at least `least` bytes before its padding. Returns the
 * size of the fragment without the verifier, or -EBADMSG. */
static int verifier_decode(uint8_t *fragment, const struct pdu_header *h, size_t least,
                           struct verifier *ret)
{
    if (h->auth_size == 0 || h->fragment_size < least + TRAILER_SIZE + h->auth_size)
        return -EBADMSG;
    const size_t trailer_at = (size_t)h->fragment_size - h->auth_size - TRAILER_SIZE;
    struct reader r = reader_over(fragment + trailer_at, TRAILER_SIZE);
    const uint8_t type = reader_u8(&r), level = reader_u8(&r), padding = reader_u8(&r);

    reader_u8(&r);
    if (padding > trailer_at - least)
        return -EBADMSG;
    *ret = (struct verifier){.type = type,
                             .level = level,
                             .id = reader_u32(&r),
                             .token = {h->auth_size, fragment + trailer_at + TRAILER_SIZE}};
    return (int)(trailer_at - padding);
}

int verifier_cut(uint8_t *fragment, struct pdu_header *h, struct verifier *ret)
{
    const int size =
        h->auth_size > 0 ? verifier_decode(fragment, h, PDU_HEADER_SIZE, ret) : -ENODATA;

    if (size < 0)
        return size;
    h->fragment_size = (uint16_t)size;
    h->auth_size = 0;
    fragment_set_sizes(fragment, h->fragment_size, 0);
    return 0;
}

int verifier_append(struct buffer *out, size_t start, const struct verifier *v)
{
    append_verifier_trailer(out, v, (start - out->size) & 3);
    if (buffer_append(out, v->token.value, v->token.length) < 0)
        return -ENOMEM;
    if (out->size - start > UINT16_MAX)
        return -EMSGSIZE;
    fragment_set_sizes(out->data + start, out->size - start, v->token.length);
    return 0;
}

/* Returns how many bytes at the start of a fragment are signed but not encrypted. */
static size_t clear_part_size(const struct pdu_header *h)
{
    if (h->type == PDU_CANCEL || h->type == PDU_ORPHANED)
        return PDU_HEADER_SIZE;
    return PDU_RESPONSE_HEADER_SIZE +
           (h->type == PDU_REQUEST && (h->flags & PDU_OBJECT) ? OBJECT_SIZE : 0);
}

static void describe_sealed_parts(uint8_t *fragment, size_t clear_size, size_t size,
                                  size_t token_size, gss_iov_buffer_desc ret[SEALED_PARTS])
{
    const size_t trailer_at = size - token_size - TRAILER_SIZE;

    ret[SEALED_TOKEN] = (gss_iov_buffer_desc){GSS_IOV_BUFFER_TYPE_HEADER,
                                              {token_size, fragment + size - token_size}};
    ret[SEALED_HEADER] =
        (gss_iov_buffer_desc){GSS_IOV_BUFFER_TYPE_SIGN_ONLY, {clear_size, fragment}};
    ret[SEALED_STUB] = (gss_iov_buffer_desc){GSS_IOV_BUFFER_TYPE_DATA,
                                             {trailer_at - clear_size, fragment + clear_size}};
    ret[SEALED_TRAILER] =
        (gss_iov_buffer_desc){GSS_IOV_BUFFER_TYPE_SIGN_ONLY, {TRAILER_SIZE, fragment + trailer_at}};
}

/* Returns the size of a token, or 0. */
static size_t seal_begin_own(struct seal *s, enum seal_end end)
{
    struct cipher *to_node = end == SEAL_AS_CLIENT ? &s->sending : &s->receiving,
                  *to_client = end == SEAL_AS_CLIENT ? &s->receiving : &s->sending;

    return cipher_init(to_node, s->context, CIPHER_TO_NODE) &&
                   cipher_init(to_client, s->context, CIPHER_TO_CLIENT)
               ? CIPHER_TOKEN_SIZE
               : 0;
}

/* Returns the size of a token, or 0. It asks for it, because making a token would use up a sequence
 * number. */
static size_t seal_begin_gssapi(const struct seal *s)
{
    uint8_t sample[PDU_RESPONSE_HEADER_SIZE + STUB_ALIGNMENT + TRAILER_SIZE] = {0};
    gss_iov_buffer_desc parts[SEALED_PARTS];
    OM_uint32 minor;

    describe_sealed_parts(sample, PDU_RESPONSE_HEADER_SIZE, sizeof(sample), 0, parts);
    if (gss_wrap_iov_length(&minor, s->context, 1, GSS_C_QOP_DEFAULT, NULL, parts, SEALED_PARTS) !=
        GSS_S_COMPLETE)
        return 0;
    const size_t size = parts[SEALED_TOKEN].buffer.length;
    return size <= PDU_MAX_PROTECTION - TRAILER_SIZE - STUB_ALIGNMENT ? size : 0;
}

int seal_begin(struct seal *s, OM_uint32 flags, enum seal_end end)
{
    const OM_uint32 needed = GSS_C_DCE_STYLE | GSS_C_INTEG_FLAG | GSS_C_CONF_FLAG;

    if ((flags & needed) != needed || !(flags & (GSS_C_REPLAY_FLAG | GSS_C_SEQUENCE_FLAG)) ||
        (flags & GSS_C_ANON_FLAG))
        return -EPROTONOSUPPORT;
    s->token_size = s->id == KERBEROS_OWN_ID ? seal_begin_own(s, end) : seal_begin_gssapi(s);
    return s->token_size > 0 ? 0 : -EPROTONOSUPPORT;
}

void seal_fini(struct seal *s)
{
    OM_uint32 minor;

    gss_delete_sec_context(&minor, &s->context, GSS_C_NO_BUFFER);
    explicit_bzero(s, sizeof(*s));
}

static bool seal_parts(struct seal *s, gss_iov_buffer_desc parts[SEALED_PARTS])
{
    OM_uint32 minor;
    int is_encrypted = 0;

    if (s->id == KERBEROS_OWN_ID)
        return cipher_encrypt(&s->sending, parts);
    return gss_wrap_iov(&minor, s->context, 1, GSS_C_QOP_DEFAULT, &is_encrypted, parts,
                        SEALED_PARTS) == GSS_S_COMPLETE &&
           is_encrypted && parts[SEALED_TOKEN].buffer.length == s->token_size;
}

static bool unseal_parts(struct seal *s, gss_iov_buffer_desc parts[SEALED_PARTS])
{
    OM_uint32 minor;
    int was_encrypted = 0;

    if (s->id == KERBEROS_OWN_ID)
        return parts[SEALED_TOKEN].buffer.length == CIPHER_TOKEN_SIZE &&
               cipher_decrypt(&s->receiving, parts);
    /* GSS_ERROR() is not enough: it is false for a repeated or reordered token, and for one that is
     * only signed. */
    return gss_unwrap_iov(&minor, s->context, &was_encrypted, NULL, parts, SEALED_PARTS) ==
               GSS_S_COMPLETE &&
           was_encrypted;
}

static bool is_whole_fragment(const uint8_t *fragment, size_t size, struct pdu_header *ret)
{
    return size >= PDU_HEADER_SIZE && pdu_header_decode(fragment, ret) == 0 &&
           ret->fragment_size == size && size >= clear_part_size(ret);
}

int seal_fragment(struct seal *s, const uint8_t *fragment, size_t size, struct buffer *out)
{
    const struct verifier v = {.type = s->type, .level = VERIFIER_LEVEL_PRIVACY, .id = s->id};
    const size_t start = out->size;
    gss_iov_buffer_desc parts[SEALED_PARTS];
    struct pdu_header h;

    if (s->token_size == 0 || !is_whole_fragment(fragment, size, &h))
        return -EBADMSG;
    const size_t padding = (clear_part_size(&h) - size) & (STUB_ALIGNMENT - 1);
    const size_t sealed_size = size + padding + TRAILER_SIZE + s->token_size;
    if (sealed_size > UINT16_MAX)
        return -EMSGSIZE;
    if (buffer_reserve(out, sealed_size) < 0)
        return -ENOMEM;
    buffer_append(out, fragment, size);
    append_verifier_trailer(out, &v, padding);
    buffer_append_zero(out, s->token_size);
    fragment_set_sizes(out->data + start, sealed_size, s->token_size);
    describe_sealed_parts(out->data + start, clear_part_size(&h), sealed_size, s->token_size,
                          parts);
    if (seal_parts(s, parts))
        return 0;
    out->size = start; /* the stub must not be sent as it is */
    return -EIO;
}

int unseal_fragment(struct seal *s, uint8_t *fragment, size_t size)
{
    gss_iov_buffer_desc parts[SEALED_PARTS];
    struct pdu_header h;
    struct verifier v;

    if (s->token_size == 0 || !is_whole_fragment(fragment, size, &h))
        return -EBADMSG;
    const int plain_size = verifier_decode(fragment, &h, clear_part_size(&h), &v);
    if (plain_size < 0 || v.type != s->type || v.level != VERIFIER_LEVEL_PRIVACY || v.id != s->id)
        return -EBADMSG;
    describe_sealed_parts(fragment, clear_part_size(&h), size, h.auth_size, parts);
    if (!unseal_parts(s, parts))
        return -EBADMSG;
    fragment_set_sizes(fragment, (size_t)plain_size, 0);
    return plain_size;
}

/* Returns whether GSSAPI has a text for the code. */
static bool describe_gss_code(OM_uint32 code, int kind, char *out, size_t size)
{
    gss_buffer_desc text = GSS_C_EMPTY_BUFFER;
    OM_uint32 minor, more = 0;

    if (GSS_ERROR(gss_display_status(&minor, code, kind, GSS_C_NO_OID, &more, &text)))
        return false;
    snprintf(out, size, "%.*s", (int)text.length, (const char *)text.value);
    gss_release_buffer(&minor, &text);
    /* GSSAPI gives a number of its own even to a mechanism's code 0. */
    return *out && strcmp(out, "Success") != 0 && strcmp(out, "Unknown code 0") != 0;
}

void kerberos_describe_status(OM_uint32 major, OM_uint32 minor, char *out, size_t size)
{
    if (!(minor != 0 && describe_gss_code(minor, GSS_C_MECH_CODE, out, size)) &&
        !describe_gss_code(major, GSS_C_GSS_CODE, out, size))
        snprintf(out, size, "GSSAPI status %#x", (unsigned)major);
}
