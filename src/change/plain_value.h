/* SPDX-License-Identifier: MIT */
#ifndef CHANGE_PLAIN_VALUE_H
#define CHANGE_PLAIN_VALUE_H

#include "base/buffer.h"
#include "change/property_list.h"

/* A plain value is a property, a value of the registry or a value of an event, reduced to the few
 * forms that users see. It borrows its data. A lack of memory marks a buffer as failed. */

enum plain_form {
    PLAIN_NULL,
    PLAIN_NUMBER,
    PLAIN_TEXT,       /* up to its first NUL */
    PLAIN_TEXTS,      /* texts with their NULs, up to an empty one */
    PLAIN_BYTES,      /* shown as hexadecimal digits */
    PLAIN_PROPERTIES, /* a list for property_list_next() */
};

struct plain_value {
    enum plain_form form;
    bool is_utf16;  /* texts are in their wire format, and otherwise in UTF-8 */
    bool is_large;  /* the number has 64 bits, which a reader of JSON may round */
    bool is_signed; /* of a large number */
    int64_t number;
    const void *data;
    size_t size;
};

struct plain_value plain_value_of_text(const char *text);
struct plain_value plain_value_of_registry(uint32_t type, const void *data, size_t size);
struct plain_value plain_value_of_property(const struct listed_property *p);
struct plain_value plain_value_of_name(const struct listed_property *p);

/* Appends the text at the offset *at as UTF-8 without a NUL, and moves on to the next one. Returns
 * false if it is empty. */
bool plain_value_append_item(struct buffer *out, const struct plain_value *v, size_t *at);
/* Appends a value for people: a text or a number as it is, nothing for null, and a list as JSON. */
void plain_value_append_text(struct buffer *out, const struct plain_value *v);

void plain_value_put_json(struct buffer *out, const struct plain_value *v);
void plain_value_put_key(struct buffer *out, const struct listed_property *p);
/* Appends the member `key` with the value's large numbers as texts, unless it has none. */
void plain_value_put_digits(struct buffer *out, const char *key, const struct plain_value *v);

/* Returns the code point at *at < size of a text in its wire format, and moves on. A registry value
 * may contain invalid text, and the value of one program must not prevent another program from
 * reading its events. So an unpaired surrogate becomes U+FFFD, and an odd last byte becomes a
 * character of its own. */
static inline uint32_t next_wire_codepoint(const uint8_t *data, size_t size, size_t *at)
{
    if (size - *at == 1)
        return data[(*at)++];
    const uint32_t c = (uint32_t)data[*at] | (uint32_t)data[*at + 1] << 8;
    *at += 2;
    if (c < 0xd800 || c > 0xdfff)
        return c;
    const uint32_t low = size - *at >= 2 ? (uint32_t)data[*at] | (uint32_t)data[*at + 1] << 8 : 0;
    if (c > 0xdbff || low < 0xdc00 || low > 0xdfff)
        return 0xfffd;
    *at += 2;
    return 0x10000 + ((c - 0xd800) << 10) + (low - 0xdc00);
}

#endif
