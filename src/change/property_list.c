/* SPDX-License-Identifier: MIT */
#include "change/property_list.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"

/* An entry of a list is a DWORD syntax (type and format), a DWORD length without padding, and the
 * data. */
#define TYPE_VALUE 1u
#define SYNTAX(type, format) ((type) << 16 | (uint32_t)(format))
#define SYNTAX_NAME SYNTAX(4u, PROPERTY_SZ)
#define SYNTAX_END 0u

/* Returns the size of a number on the wire, or 0 if the format is not a number. */
static size_t property_number_size(enum property_format format)
{
    switch (format) {
    case PROPERTY_WORD:
        return 2;
    case PROPERTY_DWORD:
    case PROPERTY_LONG:
        return 4;
    case PROPERTY_ULARGE_INTEGER:
    case PROPERTY_LARGE_INTEGER:
    case PROPERTY_FILETIME:
        return 8;
    case PROPERTY_BINARY:
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_MULTI_SZ:
    case PROPERTY_EXPANDED_SZ:
    case PROPERTY_SECURITY_DESCRIPTOR:
        break;
    }
    return 0;
}

/* Appends a MULTI_SZ in UTF-16LE: each text with its NUL, then an empty one. */
static int append_multi_sz(struct buffer *out, const char *texts, size_t size)
{
    for (size_t at = 0; at < size; at += strlen(texts + at) + 1) {
        int r = utf16_append(out, texts + at, true);
        if (r < 0)
            return r;
    }
    return buffer_append_u16(out, 0);
}

int property_value_encode(const struct property *p, struct buffer *out)
{
    const size_t bytes = property_number_size(p->format);
    if (bytes > 0) {
        uint8_t le[8];
        for (size_t i = 0; i < sizeof(le); i++)
            le[i] = (uint8_t)(p->number >> (8 * i));
        return buffer_append(out, le, bytes);
    }
    if (p->size == 0) /* the value asks for the default; an empty text would have a NUL */
        return p->format == PROPERTY_MULTI_SZ ? buffer_append_u16(out, 0) : 0;

    switch (p->format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_EXPANDED_SZ:
        return utf16_append_bytes(out, p->data, p->size - 1, true);
    case PROPERTY_MULTI_SZ:
        return append_multi_sz(out, p->data, p->size);
    default:
        return buffer_append(out, p->data, p->size);
    }
}

/* Appends the value as an entry, padded relative to the list's start. */
static int append_list_entry(struct buffer *out, size_t start, uint32_t syntax,
                             const struct property *p)
{
    buffer_append_u32(out, syntax);
    const size_t length_at = out->size;
    buffer_append_u32(out, 0);
    int r = property_value_encode(p, out);
    if (r < 0)
        return r;
    if (buffer_failed(out))
        return -ENOMEM;
    buffer_put_u32(out, length_at, (uint32_t)(out->size - length_at - 4));
    const size_t size = out->size - start;
    return buffer_append_zero(out, ALIGN_UP(size, (size_t)4) - size);
}

static int append_list_property(struct buffer *out, size_t start, const struct property *p)
{
    const struct property name = {
        .format = PROPERTY_SZ, .data = p->name, .size = strlen(p->name) + 1};

    int r = append_list_entry(out, start, SYNTAX_NAME, &name);
    if (r == 0)
        r = append_list_entry(out, start, SYNTAX(TYPE_VALUE, p->format), p);
    if (r == 0 && p->format == PROPERTY_EXPAND_SZ) /* the expanded text, which is the same here */
        r = append_list_entry(out, start, SYNTAX(TYPE_VALUE, PROPERTY_EXPANDED_SZ), p);
    if (r == 0)
        r = buffer_append_u32(out, SYNTAX_END);
    return r;
}

int property_list_encode(const struct property_table *t, struct buffer *out)
{
    const size_t start = out->size;

    int r = buffer_append_u32(out, (uint32_t)t->count);
    for (size_t i = 0; r == 0 && i < t->count; i++)
        r = append_list_property(out, start, &t->items[i]);
    if (r == 0)
        r = buffer_append_u32(out, SYNTAX_END); /* Windows ends the list with a second mark */
    if (r < 0)
        out->size = start;
    return r;
}

int property_list_encode_one(const char *name, enum property_format format, const void *value,
                             size_t size, struct buffer *out)
{
    const size_t start = out->size;
    const struct property text = {
        .format = PROPERTY_SZ, .data = (char *)name, .size = strlen(name) + 1};
    const struct property bytes = {.format = PROPERTY_BINARY, .data = (void *)value, .size = size};

    buffer_append_u32(out, 1);
    int r = append_list_entry(out, start, SYNTAX_NAME, &text);
    if (r == 0)
        r = append_list_entry(out, start, SYNTAX(TYPE_VALUE, format), &bytes);
    buffer_append_u32(out, SYNTAX_END);
    buffer_append_u32(out, SYNTAX_END);
    if (r == 0 && buffer_failed(out))
        r = -ENOMEM;
    if (r < 0)
        out->size = start;
    return r;
}

int property_formats_encode(const struct property_table *t, struct buffer *out)
{
    const size_t start = out->size;

    int r = buffer_append_u32(out, (uint32_t)t->count);
    for (size_t i = 0; r == 0 && i < t->count; i++) {
        const struct property format = {
            .name = t->items[i].name, .format = PROPERTY_WORD, .number = t->items[i].format};
        r = append_list_property(out, start, &format);
    }
    if (r == 0)
        r = buffer_append_u32(out, SYNTAX_END);
    if (r < 0)
        out->size = start;
    return r;
}

int property_names_encode(const struct property_table *t, struct buffer *out)
{
    const size_t start = out->size;
    int r = 0;

    for (size_t i = 0; r == 0 && i < t->count; i++)
        r = utf16_append(out, t->items[i].name, true);
    if (r == 0)
        r = buffer_append_u16(out, 0);
    if (r < 0)
        out->size = start;
    return r;
}

struct list_entry {
    uint32_t syntax;
    const uint8_t *data;
    size_t length;
};

/* Reads an entry. Returns 0, or -ENOBUFS if the list ends within it. The padding is read with the
 * next entry, because an end mark always follows. */
static int read_list_entry(struct reader *r, struct list_entry *ret)
{
    reader_align(r, 4);
    struct list_entry e = {.syntax = reader_u32(r)};
    if (e.syntax != SYNTAX_END) {
        e.length = reader_u32(r);
        e.data = reader_bytes(r, e.length);
    }
    if (r->failed)
        return -ENOBUFS;
    *ret = e;
    return 0;
}

static int entry_to_text(const struct list_entry *e, char **ret)
{
    if (e->length % 2 != 0)
        return -EBADMSG;
    int r = utf16_to_utf8(e->data, e->length / 2, ret);
    return r == -EILSEQ ? -EBADMSG : r;
}

static int entry_to_texts(const struct list_entry *e, struct buffer *ret)
{
    if (e->length % 2 != 0)
        return -EBADMSG;

    for (size_t at = 0; at < e->length;) {
        _cleanup_free_ char *text = NULL;
        int r = utf16_to_utf8(e->data + at, (e->length - at) / 2, &text);
        if (r < 0)
            return r == -EILSEQ ? -EBADMSG : r;
        if (*text == '\0')
            break;
        r = buffer_append(ret, text, strlen(text) + 1);
        if (r < 0)
            return r;
        at += (utf16_length(text) + 1) * 2;
    }
    return 0;
}

static int entry_to_number(const struct list_entry *e, enum property_format format, uint64_t *ret)
{
    if (e->length != property_number_size(format))
        return -EBADMSG;
    uint64_t v = 0;
    for (size_t i = 0; i < e->length; i++)
        v |= (uint64_t)e->data[i] << (8 * i);
    *ret = format == PROPERTY_LONG ? (uint64_t)(int64_t)(int32_t)v : v;
    return 0;
}

static int set_from_entry(struct property_table *t, char *name, const struct list_entry *e)
{
    struct property p = {.name = name, .format = e->syntax & 0xFFFF};
    _cleanup_free_ char *text = NULL;
    _cleanup_(buffer_fini) struct buffer multi = {0};
    int r = 0;

    if (e->syntax >> 16 != TYPE_VALUE)
        return -EBADMSG;
    if (e->length == 0 && property_number_size(p.format) > 0)
        p.format =
            PROPERTY_BINARY; /* the value asks for the default, which no number can express */
    switch (p.format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
        r = entry_to_text(e, &text);
        p.data = text;
        p.size = r == 0 && e->length > 0 ? strlen(text) + 1 : 0;
        break;
    case PROPERTY_MULTI_SZ:
        r = entry_to_texts(e, &multi);
        p.data = multi.data;
        p.size = multi.size;
        break;
    case PROPERTY_BINARY:
    case PROPERTY_SECURITY_DESCRIPTOR:
        p.data = (void *)e->data;
        p.size = e->length;
        break;
    default: /* EXPANDED_SZ is only valid as a second value */
        r = property_number_size(p.format) > 0 ? entry_to_number(e, p.format, &p.number) : -EBADMSG;
        break;
    }
    return r < 0 ? r : property_set(t, &p);
}

static int read_list_property(struct reader *r, struct property_table *t)
{
    struct list_entry name_entry, value, further = {0};
    _cleanup_free_ char *name = NULL;

    int e = read_list_entry(r, &name_entry);
    if (e < 0)
        return e;
    if (name_entry.syntax != SYNTAX_NAME)
        return -EBADMSG;
    e = entry_to_text(&name_entry, &name);
    if (e < 0)
        return e;
    if (*name == '\0')
        return -EBADMSG;

    e = read_list_entry(r, &value);
    if (e == 0)
        e = set_from_entry(t, name, &value);
    while (e == 0) {
        e = read_list_entry(r, &further);
        if (e == 0 && further.syntax == SYNTAX_END)
            return 0;
    }
    return e;
}

int property_list_decode(const void *data, size_t size, struct property_table *ret)
{
    _cleanup_(property_table_fini) struct property_table t = {0};
    struct reader r = reader_over(data, size);

    const uint32_t count = reader_u32(&r);
    if (r.failed)
        return -ENOBUFS;
    if (count > PROPERTY_LIST_MAX)
        return -EBADMSG;
    for (uint32_t i = 0; i < count; i++) {
        int e = read_list_property(&r, &t);
        if (e < 0)
            return e;
    }
    *ret = t;
    t = (struct property_table){0};
    return 0;
}

bool property_list_next(struct reader *list, struct listed_property *ret)
{
    struct list_entry name, value, further;
    if (list->at == 0)
        reader_u32(list); /* the count */
    if (read_list_entry(list, &name) < 0 || name.syntax != SYNTAX_NAME ||
        read_list_entry(list, &value) < 0 || value.syntax == SYNTAX_END)
        return false;
    while (read_list_entry(list, &further) == 0 && further.syntax != SYNTAX_END)
        ;
    *ret = (struct listed_property){.name = name.data,
                                    .name_size = name.length,
                                    .data = value.data,
                                    .size = value.length,
                                    .format = value.syntax & 0xFFFF};
    return true;
}
