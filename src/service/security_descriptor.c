/* SPDX-License-Identifier: MIT */
#include "service/security_descriptor.h"

#include <errno.h>

#include "base/macro.h"

#define HEAD_SIZE 20
#define SID_HEAD_SIZE 8
#define SID_MAX_PARTS 15
#define ACL_HEAD_SIZE 8
#define CONTROL_DACL_PRESENT 0x0004
#define CONTROL_SELF_RELATIVE 0x8000
#define CONTROL_OF_DACL 0x150cu /* present, defaulted, auto-inherit (required), protected */
#define CONTROL_OF_SACL 0x2a30u

/* The parts of a descriptor, in the order of their offsets in its head. */
enum { OWNER, GROUP, SACL, DACL, PART_COUNT };
static const uint32_t part_bits[PART_COUNT] = {DESCRIPTOR_OWNER, DESCRIPTOR_GROUP, DESCRIPTOR_SACL,
                                               DESCRIPTOR_DACL};

struct descriptor_parts {
    uint16_t control;
    struct {
        const uint8_t *data; /* NULL if the part is absent */
        size_t size;
    } part[PART_COUNT];
};

#define SID_ADMINISTRATORS                                                                         \
    1, 2, 0, 0, 0, 0, 0, 5,                             /* S-1-5 */                                \
        0x20, 0, 0, 0,                                  /* 32 */                                   \
        0x20, 2, 0, 0                                   /* 544 */
#define SID_EVERYONE 1, 1, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0 /* S-1-1-0 */

#define LE16(n) (n) & 0xff, (n) >> 8 & 0xff
#define LE32(n) LE16(n), LE16((n) >> 16)
#define DESCRIPTOR_HEAD(control, owner_at, group_at, sacl_at, dacl_at)                             \
    1, 0, LE16(control), LE32(owner_at), LE32(group_at), LE32(sacl_at), LE32(dacl_at)
#define ACL_HEAD(size, entries) 2, 0, LE16(size), LE16(entries), 0, 0
#define ACE_ALLOWS(size, access) 0, 0, LE16(size), LE32(access)

const uint8_t security_descriptor_default[] = {
    DESCRIPTOR_HEAD(CONTROL_SELF_RELATIVE | CONTROL_DACL_PRESENT, 20, 36, 0, 52),
    SID_ADMINISTRATORS, /* the owner */
    SID_ADMINISTRATORS, /* the group */
    ACL_HEAD(52, 2),
    ACE_ALLOWS(24, 0xf003f), /* KEY_ALL_ACCESS */
    SID_ADMINISTRATORS,
    ACE_ALLOWS(20, 0x20019), /* KEY_READ */
    SID_EVERYONE,
};
const size_t security_descriptor_default_size = sizeof(security_descriptor_default);

static uint32_t u32_at(const uint8_t *p)
{
    return (uint32_t)p[0] | (uint32_t)p[1] << 8 | (uint32_t)p[2] << 16 | (uint32_t)p[3] << 24;
}

/* Returns the size of a part, or 0 if it is malformed or larger than `left`. */
static size_t descriptor_part_size(int which, const uint8_t *data, size_t left)
{
    size_t size;
    if (which == OWNER || which == GROUP) {
        if (left < SID_HEAD_SIZE || data[0] != 1 || data[1] > SID_MAX_PARTS)
            return 0;
        size = SID_HEAD_SIZE + 4u * data[1];
    } else {
        if (left < ACL_HEAD_SIZE)
            return 0;
        size = (size_t)data[2] | (size_t)data[3] << 8;
        if (size < ACL_HEAD_SIZE)
            return 0;
    }
    return size <= left ? size : 0;
}

static int descriptor_split(const uint8_t *data, size_t size, struct descriptor_parts *ret)
{
    if (!data || size < HEAD_SIZE || data[0] != 1)
        return -EBADMSG;
    struct descriptor_parts p = {.control = (uint16_t)(data[2] | data[3] << 8)};
    if (!(p.control & CONTROL_SELF_RELATIVE))
        return -EBADMSG;
    for (int i = 0; i < PART_COUNT; i++) {
        uint32_t at = u32_at(data + 4 + 4 * i);
        if (at == 0)
            continue;
        if (at < HEAD_SIZE || at >= size)
            return -EBADMSG;
        p.part[i].data = data + at;
        p.part[i].size = descriptor_part_size(i, data + at, size - at);
        if (p.part[i].size == 0)
            return -EBADMSG;
    }
    *ret = p;
    return 0;
}

bool security_descriptor_is_valid(const void *data, size_t size)
{
    struct descriptor_parts ignored;
    return descriptor_split(data, size, &ignored) == 0;
}

static int descriptor_join(const struct descriptor_parts *p, struct buffer *out)
{
    size_t start = out->size;
    uint16_t control = p->control | CONTROL_SELF_RELATIVE;
    buffer_append(out, (const uint8_t[]){1, 0}, 2);
    buffer_append_u16(out, control);
    buffer_append_zero(out, 4 * PART_COUNT);
    for (int i = 0; i < PART_COUNT; i++) {
        if (!p->part[i].data)
            continue;
        size_t at = out->size - start;
        buffer_append(out, p->part[i].data, p->part[i].size);
        buffer_append_zero(out, ALIGN_UP(p->part[i].size, (size_t)4) - p->part[i].size);
        if (!buffer_failed(out))
            buffer_put_u32(out, start + 4 + 4 * (size_t)i, (uint32_t)at);
    }
    return buffer_failed(out) ? -ENOMEM : 0;
}

static uint16_t control_bits_of_parts(uint32_t parts)
{
    return (uint16_t)((parts & DESCRIPTOR_DACL ? CONTROL_OF_DACL : 0) |
                      (parts & DESCRIPTOR_SACL ? CONTROL_OF_SACL : 0));
}

int security_descriptor_choose(const void *data, size_t size, uint32_t parts, struct buffer *out)
{
    struct descriptor_parts p = {0};
    if (descriptor_split(data, size, &p) < 0)
        return -EBADMSG;
    for (int i = 0; i < PART_COUNT; i++)
        if (!(parts & part_bits[i]))
            p.part[i].data = NULL;
    p.control &= control_bits_of_parts(parts);
    return descriptor_join(&p, out);
}

int security_descriptor_merge(const void *old_data, size_t old_size, const void *new_data,
                              size_t new_size, uint32_t parts, struct buffer *out)
{
    struct descriptor_parts p = {0}, other = {0};
    if (descriptor_split(old_data, old_size, &p) < 0 ||
        descriptor_split(new_data, new_size, &other) < 0)
        return -EBADMSG;
    for (int i = 0; i < PART_COUNT; i++)
        if (parts & part_bits[i])
            p.part[i] = other.part[i];
    p.control = (uint16_t)((p.control & ~control_bits_of_parts(parts)) |
                           (other.control & control_bits_of_parts(parts)));
    return descriptor_join(&p, out);
}
