/* SPDX-License-Identifier: MIT */
#include "change/control_translate.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"
#include "change/plain_value.h"
#include "clusport.h"

/* ---- shape of a buffer ---- */

#define WITHOUT_OBJECT ((1u << CLUSCTL_OBJECT_SHIFT) - 1)

/* The table has a line for each control code whose buffers contain text. The codes are without the
 * bits of the object. */
static const struct {
    uint32_t code;
    enum shape in, out;
} shapes[] = {
    {CLCTL_GET_REQUIRED_DEPENDENCIES, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_GET_NAME, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_RESOURCE_TYPE, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_NODE, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_NETWORK, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_ID, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_FQDN, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_CLUSTER_SERVICE_ACCOUNT_NAME, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_ENUM_COMMON_PROPERTIES, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_RO_COMMON_PROPERTIES, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_GET_COMMON_PROPERTIES, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_SET_COMMON_PROPERTIES, SHAPE_PROPERTIES, SHAPE_BYTES},
    {CLCTL_VALIDATE_COMMON_PROPERTIES, SHAPE_PROPERTIES, SHAPE_BYTES},
    {CLCTL_GET_COMMON_PROPERTY_FMTS, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_GET_COMMON_RESOURCE_PROPERTY_FMTS, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_ENUM_PRIVATE_PROPERTIES, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_RO_PRIVATE_PROPERTIES, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_GET_PRIVATE_PROPERTIES, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_SET_PRIVATE_PROPERTIES, SHAPE_PROPERTIES, SHAPE_BYTES},
    {CLCTL_VALIDATE_PRIVATE_PROPERTIES, SHAPE_PROPERTIES, SHAPE_BYTES},
    {CLCTL_GET_PRIVATE_PROPERTY_FMTS, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_GET_PRIVATE_RESOURCE_PROPERTY_FMTS, SHAPE_BYTES, SHAPE_PROPERTIES},
    {CLCTL_ADD_REGISTRY_CHECKPOINT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_ADD_REGISTRY_CHECKPOINT_64BIT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_ADD_REGISTRY_CHECKPOINT_32BIT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_DELETE_REGISTRY_CHECKPOINT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_GET_REGISTRY_CHECKPOINTS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_ADD_CRYPTO_CHECKPOINT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_DELETE_CRYPTO_CHECKPOINT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_GET_CRYPTO_CHECKPOINTS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_RESOURCE_UPGRADE_DLL, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_GET_LOADBAL_PROCESS_LIST, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_NETWORK_NAME, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_DNS_NAME, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GET_GUM_LOCK_OWNER, SHAPE_BYTES, SHAPE_NUMBERED_TEXT},
    {CLCTL_GROUPSET_GET_GROUPS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GROUPSET_GET_PROVIDER_GROUPS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GROUPSET_GET_PROVIDER_GROUPSETS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GROUP_GET_PROVIDER_GROUPS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_GROUP_GET_PROVIDER_GROUPSETS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_STORAGE_GET_DISK_INFO, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_GET_AVAILABLE_DISKS, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_GET_ALL_AVAILABLE_DISKS, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_IS_PATH_VALID, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_STORAGE_GET_DISK_INFO_EX, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_GET_AVAILABLE_DISKS_EX, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_GET_DISK_INFO_EX2, SHAPE_BYTES, SHAPE_VALUES},
    {CLCTL_STORAGE_IS_CSV_FILE, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_GET_SHARED_VOLUME_ID, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_STORAGE_GET_DISKID, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_STORAGE_GET_MOUNTPOINTS, SHAPE_BYTES, SHAPE_TEXT},
    {CLCTL_STORAGE_GET_RESOURCEID, SHAPE_TEXT, SHAPE_TEXT},
    {CLCTL_CHECK_VOTER_EVICT, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_CHECK_VOTER_DOWN, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_VALIDATE_PATH, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_VALIDATE_NETNAME, SHAPE_TEXT, SHAPE_BYTES},
    {CLCTL_VALIDATE_DIRECTORY, SHAPE_TEXT, SHAPE_BYTES},
    {CLUSPORT_CLUSTER_GET_GROUP_PROPERTY_FMTS & WITHOUT_OBJECT, SHAPE_BYTES, SHAPE_PROPERTIES},
};

enum shape control_in_shape(uint32_t code)
{
    for (size_t i = 0; i < ARRAY_SIZE(shapes); i++)
        if (shapes[i].code == (code & WITHOUT_OBJECT))
            return shapes[i].in;
    return SHAPE_BYTES;
}

enum shape control_out_shape(uint32_t code)
{
    for (size_t i = 0; i < ARRAY_SIZE(shapes); i++)
        if (shapes[i].code == (code & WITHOUT_OBJECT))
            return shapes[i].out;
    return SHAPE_BYTES;
}

enum shape registry_shape(uint32_t type)
{
    return type == REG_SZ || type == REG_EXPAND_SZ || type == REG_MULTI_SZ ? SHAPE_TEXT
                                                                           : SHAPE_BYTES;
}

/* ---- texts ---- */

typedef int (*text_fn)(const uint8_t *data, size_t size, struct buffer *out);

/* Converts all bytes, including NULs, and never fails because of its input. */
static int text_from_wire(const uint8_t *data, size_t size, struct buffer *out)
{
    for (size_t at = 0; at < size;)
        buffer_append_u32(out, next_wire_codepoint(data, size, &at));
    return buffer_failed(out) ? -ENOMEM : 0;
}

static int text_to_wire(const uint8_t *data, size_t size, struct buffer *out)
{
    if (size % 4 != 0)
        return -EBADMSG;
    for (size_t at = 0; at < size; at += 4) {
        uint32_t c;
        memcpy(&c, data + at, 4);
        if (c > 0x10ffff || (c >= 0xd800 && c <= 0xdfff))
            return -EBADMSG;
        if (c > 0xffff) {
            buffer_append_u16(out, (uint16_t)(0xd800 + ((c - 0x10000) >> 10)));
            buffer_append_u16(out, (uint16_t)(0xdc00 + ((c - 0x10000) & 0x3ff)));
        } else {
            buffer_append_u16(out, (uint16_t)c);
        }
    }
    return buffer_failed(out) ? -ENOMEM : 0;
}

/* ---- lists; an entry has a DWORD syntax, a DWORD length without padding, and the data ---- */

static bool is_text_syntax(uint32_t syntax)
{
    switch (syntax & 0xffff) {
    case CLUSPROP_FORMAT_SZ:
    case CLUSPROP_FORMAT_EXPAND_SZ:
    case CLUSPROP_FORMAT_EXPANDED_SZ:
    case CLUSPROP_FORMAT_MULTI_SZ:
        return true;
    default:
        return false;
    }
}

/* Converts a WCHAR[units]. A pair of surrogates becomes one WCHAR, so zeroes fill the rest of the
 * array. */
static int array_from_wire(struct reader *r, size_t units, struct buffer *out)
{
    const size_t end = out->size + 4 * units;
    const uint8_t *data = reader_bytes(r, 2 * units);
    int e = data ? text_from_wire(data, 2 * units, out) : -ENOBUFS;
    return e < 0 ? e : buffer_append_zero(out, end - out->size);
}

/* The fields that CLUS_PARTITION_INFO_EX adds; they contain no text. */
#define EX_BYTES (2 * 8 + 2 * 4 + 16)

/* Converts CLUS_PARTITION_INFO, _EX and _EX2, the only structs that contain text. Each begins with
 * the fields of the previous one. */
static int partition_from_wire(uint32_t syntax, const uint8_t *data, size_t size,
                               struct buffer *out)
{
    struct reader r = reader_over(data, size);
    buffer_append_u32(out, reader_u32(&r));
    int e = array_from_wire(&r, MAX_PATH, out);
    if (e == 0)
        e = array_from_wire(&r, MAX_PATH, out);
    for (int i = 0; i < 3; i++)
        buffer_append_u32(out, reader_u32(&r));
    if (e == 0)
        e = array_from_wire(&r, 32, out);
    if (e == 0 && syntax == CLUSPROP_SYNTAX_PARTITION_INFO_EX2) {
        const uint8_t *more = reader_bytes(&r, EX_BYTES + sizeof(GUID));
        e = more ? buffer_append(out, more, EX_BYTES + sizeof(GUID)) : -ENOBUFS;
        if (e == 0)
            e = array_from_wire(&r, MAX_PATH, out);
    }
    return e < 0 ? e : buffer_append(out, r.data + r.at, reader_left(&r));
}

/* Converts one entry. Its padding depends on the distance from `start`, the position of the list in
 * `out`. */
static int translate_entry(struct reader *r, uint32_t syntax, text_fn text, size_t start,
                           struct buffer *out)
{
    uint32_t size = reader_u32(r);
    const uint8_t *data = reader_bytes(r, size);
    if (r->failed)
        return -ENOBUFS;
    buffer_append_u32(out, syntax);
    size_t length_at = out->size;
    buffer_append_u32(out, 0);
    int e;
    const bool has_struct = syntax == CLUSPROP_SYNTAX_PARTITION_INFO ||
                            syntax == CLUSPROP_SYNTAX_PARTITION_INFO_EX ||
                            syntax == CLUSPROP_SYNTAX_PARTITION_INFO_EX2;
    if (has_struct && text == text_from_wire)
        e = partition_from_wire(syntax, data, size, out);
    else
        e = is_text_syntax(syntax) ? text(data, size, out) : buffer_append(out, data, size);
    if (e < 0 || buffer_failed(out))
        return e < 0 ? e : -ENOMEM;
    buffer_put_u32(out, length_at, (uint32_t)(out->size - length_at - 4));
    return buffer_append_zero(out, ALIGN_UP(out->size - start, (size_t)4) - (out->size - start));
}

/* Converts all entries and the end mark. The padding of an entry is skipped before the next one. */
static int translate_values(struct reader *r, text_fn text, size_t start, struct buffer *out)
{
    for (;;) {
        reader_align(r, 4);
        uint32_t syntax = reader_u32(r);
        if (r->failed)
            return -ENOBUFS;
        if (syntax == CLUSPROP_SYNTAX_ENDMARK)
            return buffer_append_u32(out, syntax);
        int e = translate_entry(r, syntax, text, start, out);
        if (e < 0)
            return e;
    }
}

static int translate_properties(struct reader *r, text_fn text, struct buffer *out)
{
    size_t start = out->size;
    uint32_t count = reader_u32(r);
    if (r->failed)
        return -ENOBUFS;
    int e = buffer_append_u32(out, count);
    for (uint32_t i = 0; e == 0 && i < count; i++)
        e = translate_values(r, text, start, out);
    /* The end mark of the whole list, which may be missing. */
    if (e == 0 && reader_left(r) >= 4)
        e = buffer_append_u32(out, CLUSPROP_SYNTAX_ENDMARK);
    return e;
}

static int translate_shape(enum shape shape, const void *data, size_t size, text_fn text,
                           struct buffer *out)
{
    struct reader r = reader_over(data, size);
    if (sizeof(WCHAR) == 2 || size == 0)
        return buffer_append(out, data, size);
    switch (shape) {
    case SHAPE_TEXT:
        return text(data, size, out);
    case SHAPE_NUMBERED_TEXT:
        buffer_append_u32(out, reader_u32(&r));
        return r.failed ? -ENOBUFS : text(r.data + r.at, reader_left(&r), out);
    case SHAPE_PROPERTIES:
        return translate_properties(&r, text, out);
    case SHAPE_VALUES:
        return translate_values(&r, text, out->size, out);
    case SHAPE_BYTES:
        break;
    }
    return buffer_append(out, data, size);
}

int translate_to_wire(enum shape shape, const void *data, size_t size, struct buffer *out)
{
    return translate_shape(shape, data, size, text_to_wire, out);
}

int translate_from_wire(enum shape shape, const void *data, size_t size, struct buffer *out)
{
    return translate_shape(shape, data, size, text_from_wire, out);
}
