/* SPDX-License-Identifier: MIT */
#include "change/plain_value.h"

#include <inttypes.h>

#include "base/json_write.h"
#include "base/text.h"

/* The numbers are those of REG_*. */
enum { TYPE_SZ = 1, TYPE_EXPAND_SZ = 2, TYPE_DWORD = 4, TYPE_MULTI_SZ = 7, TYPE_QWORD = 11 };

struct plain_value plain_value_of_text(const char *text)
{
    return (struct plain_value){.form = PLAIN_TEXT, .data = text, .size = strlen(text)};
}

static struct plain_value plain_value_of_wire(enum plain_form form, const void *data, size_t size)
{
    uint64_t number = 0;
    if (form == PLAIN_NUMBER && size > 0)
        memcpy(&number, data, MIN(size, sizeof(number)));
    return (struct plain_value){.form = form,
                                .is_utf16 = true,
                                .is_large = form == PLAIN_NUMBER && size == sizeof(number),
                                .number = (int64_t)le64toh(number),
                                .data = data,
                                .size = size};
}

struct plain_value plain_value_of_registry(uint32_t type, const void *data, size_t size)
{
    const bool is_number = (type == TYPE_DWORD && size == 4) || (type == TYPE_QWORD && size == 8);
    return plain_value_of_wire(type == TYPE_SZ || type == TYPE_EXPAND_SZ ? PLAIN_TEXT
                               : type == TYPE_MULTI_SZ                   ? PLAIN_TEXTS
                               : is_number                               ? PLAIN_NUMBER
                                                                         : PLAIN_BYTES,
                               data, size);
}

static enum plain_form plain_form_of(enum property_format format)
{
    switch (format) {
    case PROPERTY_SZ:
    case PROPERTY_EXPAND_SZ:
    case PROPERTY_EXPANDED_SZ:
        return PLAIN_TEXT;
    case PROPERTY_MULTI_SZ:
        return PLAIN_TEXTS;
    case PROPERTY_WORD:
    case PROPERTY_DWORD:
    case PROPERTY_LONG:
    case PROPERTY_ULARGE_INTEGER:
    case PROPERTY_LARGE_INTEGER:
        return PLAIN_NUMBER;
    default:
        return PLAIN_BYTES;
    }
}

struct plain_value plain_value_of_property(const struct listed_property *p)
{
    struct plain_value v = plain_value_of_wire(plain_form_of(p->format), p->data, p->size);
    v.is_signed = p->format == PROPERTY_LARGE_INTEGER;
    if (p->format == PROPERTY_LONG)
        v.number = (int32_t)v.number;
    return v;
}

struct plain_value plain_value_of_name(const struct listed_property *p)
{
    return plain_value_of_wire(PLAIN_TEXT, p->name, p->name_size);
}

bool plain_value_append_item(struct buffer *out, const struct plain_value *v, size_t *at)
{
    const size_t start = out->size;
    if (*at >= v->size)
        return false;
    if (!v->is_utf16) {
        const char *text = (const char *)v->data + *at;
        const size_t length = strnlen(text, v->size - *at);
        *at += length + 1;
        buffer_append(out, text, length);
        return length > 0;
    }
    for (uint32_t c; *at < v->size && (c = next_wire_codepoint(v->data, v->size, at)) != 0;) {
        if (buffer_reserve(out, 4) < 0)
            return false;
        if (c < 0x80)
            out->data[out->size++] = (uint8_t)c;
        else
            out->size += utf8_encode(c, (char *)out->data + out->size);
    }
    return out->size > start;
}

static void append_hex_digits(struct buffer *out, const struct plain_value *v)
{
    static const char digits[] = "0123456789abcdef";
    const uint8_t *bytes = v->data;
    for (size_t i = 0; i < v->size; i++)
        buffer_append(out, (char[]){digits[bytes[i] >> 4], digits[bytes[i] & 15]}, 2);
}

/* Appends a value of the form PLAIN_TEXT as a string, and the items of PLAIN_TEXTS as strings. */
static void put_plain_strings(struct buffer *out, const struct plain_value *v)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    size_t at = 0;
    do {
        text.size = 0;
        if (!plain_value_append_item(&text, v, &at) && v->form == PLAIN_TEXTS)
            break;
        json_put_string_bytes(out, text.size ? (char *)text.data : "", text.size);
    } while (v->form == PLAIN_TEXTS);
    out->failed |= text.failed;
}

/* Appends a number or bytes as a string, which needs no escapes. */
static void put_plain_digits(struct buffer *out, const struct plain_value *v)
{
    json_begin(out, '"');
    plain_value_append_text(out, v);
    json_end(out, '"');
}

void plain_value_put_key(struct buffer *out, const struct listed_property *p)
{
    const struct plain_value name = plain_value_of_name(p);
    put_plain_strings(out, &name);
    buffer_append(out, ":", 1);
}

static void put_plain_properties(struct buffer *out, const struct plain_value *list,
                                 bool shows_digits)
{
    struct reader r = reader_over(list->data, list->size);
    json_begin(out, '{');
    for (struct listed_property p; property_list_next(&r, &p);) {
        const struct plain_value v = plain_value_of_property(&p);
        plain_value_put_key(out, &p);
        if (shows_digits && v.is_large)
            put_plain_digits(out, &v);
        else
            plain_value_put_json(out, &v);
    }
    json_end(out, '}');
}

void plain_value_put_json(struct buffer *out, const struct plain_value *v)
{
    switch (v->form) {
    case PLAIN_NULL:
        json_put_null(out);
        break;
    case PLAIN_NUMBER:
        json_put_number(out, v->number);
        break;
    case PLAIN_TEXT:
        if (v->is_utf16 || v->size == 0)
            put_plain_strings(out, v);
        else
            json_put_string_bytes(out, v->data, strnlen(v->data, v->size));
        break;
    case PLAIN_TEXTS:
        json_begin(out, '[');
        put_plain_strings(out, v);
        json_end(out, ']');
        break;
    case PLAIN_BYTES:
        put_plain_digits(out, v);
        break;
    case PLAIN_PROPERTIES:
        put_plain_properties(out, v, false);
        break;
    }
}

void plain_value_put_digits(struct buffer *out, const char *key, const struct plain_value *v)
{
    if (v->is_large) {
        json_key(out, key);
        put_plain_digits(out, v);
    }
    if (v->form != PLAIN_PROPERTIES)
        return;
    struct reader r = reader_over(v->data, v->size);
    bool has_any = false;
    for (struct listed_property p; property_list_next(&r, &p);) {
        const struct plain_value each = plain_value_of_property(&p);
        if (!each.is_large)
            continue;
        if (!has_any) {
            json_key(out, key);
            json_begin(out, '{');
        }
        has_any = true;
        plain_value_put_key(out, &p);
        put_plain_digits(out, &each);
    }
    if (has_any)
        json_end(out, '}');
}

void plain_value_append_text(struct buffer *out, const struct plain_value *v)
{
    _cleanup_(buffer_fini) struct buffer json = {0}; /* in `out` it could get a comma */
    if (v->form == PLAIN_NUMBER)
        buffer_printf(out, v->is_large && !v->is_signed ? "%" PRIu64 : "%" PRId64, v->number);
    else if (v->form == PLAIN_TEXT)
        plain_value_append_item(out, v, &(size_t){0});
    else if (v->form == PLAIN_BYTES)
        append_hex_digits(out, v);
    else if (v->form == PLAIN_TEXTS)
        plain_value_put_json(&json, v);
    else if (v->form == PLAIN_PROPERTIES)
        put_plain_properties(&json, v, true);
    buffer_append(out, json.data, json.size);
    out->failed |= json.failed;
}
