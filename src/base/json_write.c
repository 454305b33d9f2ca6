/* SPDX-License-Identifier: MIT */
#include "base/json_write.h"

#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/quote.h"
#include "base/text.h"

/* Makes room for `size` bytes, and returns their place, or NULL. A comma comes before them, except
 * before the first value and after a key. */
static inline char *begin_json_item(struct buffer *b, size_t size)
{
    if (buffer_reserve(b, size + 1) < 0)
        return NULL;
    char *at = (char *)b->data + b->size;
    const char last = b->size > 0 ? at[-1] : '[';
    if (last != ':' && last != '{' && last != '[' && last != '\n')
        *at++ = ',';
    b->size = (size_t)(at - (char *)b->data) + size;
    return at;
}

void json_put_raw(struct buffer *b, const void *json, size_t size)
{
    char *at = begin_json_item(b, size);
    if (at)
        memcpy(at, json, size);
}

static void json_put_literal(struct buffer *b, const char *literal)
{
    json_put_raw(b, literal, strlen(literal));
}

void json_begin(struct buffer *b, char bracket)
{
    json_put_raw(b, &bracket, 1);
}

void json_end(struct buffer *b, char bracket)
{
    buffer_append(b, &bracket, 1);
}

void json_key_bytes(struct buffer *b, const char *name, size_t size)
{
    char *at = begin_json_item(b, size + 3);
    if (!at)
        return;
    *at = '"';
    memcpy(at + 1, name, size);
    at[1 + size] = '"';
    at[2 + size] = ':';
}

static bool must_be_escaped(uint8_t c)
{
    return c < 0x20 || c == '"' || c == '\\';
}

#define EACH_BYTE(byte) (0x0101010101010101u * (byte))

/* Returns the number of ASCII characters at the beginning that need no escape. A subtraction sets
 * the top bit of a byte that is too small, so eight bytes are tested at once. */
static size_t plain_length(const char *text, size_t size)
{
    size_t at = 0;
    for (uint64_t word; size - at >= sizeof(word); at += sizeof(word)) {
        memcpy(&word, text + at, sizeof(word));
        if ((word | (word - EACH_BYTE(0x20)) | ((word ^ EACH_BYTE('"')) - EACH_BYTE(1)) |
             ((word ^ EACH_BYTE('\\')) - EACH_BYTE(1))) &
            EACH_BYTE(0x80))
            break;
    }
    while (at < size && (uint8_t)text[at] < 0x80 && !must_be_escaped((uint8_t)text[at]))
        at++;
    return at;
}

static void append_json_escape(struct buffer *b, uint8_t c, bool is_stored)
{
    static const char plain[] = "\"\\\b\f\n\r\t", letters[] = "\"\\bfnrt";
    const char *known = is_stored ? NULL : memchr(plain, c, sizeof(plain) - 1);
    if (known)
        buffer_append(b, (char[]){'\\', letters[known - plain]}, 2);
    else
        buffer_printf(b, is_stored ? "\\u%04x" : "\\u%04X", c);
}

static void put_json_string(struct buffer *b, const char *text, size_t size, bool is_stored)
{
    const size_t plain = plain_length(text, size);
    char *out = begin_json_item(b, plain + 2);
    if (!out)
        return;
    out[0] = out[plain + 1] = '"';
    memcpy(out + 1, text, plain);
    if (plain == size)
        return;
    b->size--;
    if (!text_is_utf8(text + plain, size - plain))
        b->failed = true;
    for (size_t at = plain; at < size; at++) {
        const size_t begin = at;
        while (at < size && !must_be_escaped((uint8_t)text[at]))
            at++;
        buffer_append(b, text + begin, at - begin);
        if (at < size)
            append_json_escape(b, (uint8_t)text[at], is_stored);
    }
    buffer_append(b, "\"", 1);
}

void json_put_text(struct buffer *b, const char *text)
{
    put_json_string(b, text, strlen(text), true);
}

void json_put_string_bytes(struct buffer *b, const char *text, size_t size)
{
    put_json_string(b, text, size, false);
}

void json_put_string(struct buffer *b, const char *text)
{
    if (text)
        put_json_string(b, text, strlen(text), false);
    else
        json_put_null(b);
}

void json_put_key(struct buffer *b, const char *name)
{
    json_put_string(b, name);
    buffer_append(b, ":", 1);
}

void json_put_number(struct buffer *b, int64_t number)
{
    char digits[24], *at = digits + sizeof(digits);
    uint64_t rest = number < 0 ? -(uint64_t)number : (uint64_t)number;

    do
        *--at = (char)('0' + rest % 10);
    while ((rest /= 10) > 0);
    if (number < 0)
        *--at = '-';
    json_put_raw(b, at, (size_t)(digits + sizeof(digits) - at));
}

void json_put_flag(struct buffer *b, bool flag)
{
    json_put_literal(b, flag ? "true" : "false");
}

void json_put_null(struct buffer *b)
{
    json_put_literal(b, "null");
}

void json_put_base64(struct buffer *b, const void *data, size_t size)
{
    json_begin(b, '"');
    base64_append(b, data, size);
    buffer_append(b, "\"", 1);
}

static char *put_json_line_break(char *out, size_t depth)
{
    *out++ = '\n';
    for (; depth > 0; depth--)
        out = mempcpy(out, "  ", 2);
    return out;
}

/* Returns the number of bytes of the string at `json`, with its quotes. */
static size_t json_string_size(const char *json, size_t size)
{
    size_t at = 1;
    while (at < size && json[at] != '"')
        at += json[at] == '\\' ? 2 : 1;
    return MIN(at + 1, size);
}

/* Appends the string at `json`, and returns its size there. */
static size_t append_printable_string(struct buffer *b, const char *json, size_t size,
                                      bool may_have_del)
{
    const size_t plain = 1 + plain_length(json + 1, size - 1);
    if (plain < size && json[plain] == '"' && !may_have_del) {
        buffer_append(b, json, plain + 1);
        return plain + 1;
    }
    size = json_string_size(json, size);
    quote_append_for_terminal(b, json, size, "");
    return size;
}

size_t json_append_indented(struct buffer *b, const char *json, size_t size, size_t depth)
{
    const bool has_del = size > 0 && memchr(json, 0x7f, size); /* the only control that is plain */
    for (size_t at = 0; at < size && buffer_reserve(b, 2 * depth + 4) == 0;) {
        const char c = json[at];
        if (c == '"') {
            at += append_printable_string(b, json + at, size - at, has_del);
            continue;
        }
        char *out = (char *)b->data + b->size;
        const bool opens = c == '{' || c == '[';
        if ((c == '}' || c == ']') && depth > 0)
            out = put_json_line_break(out, --depth);
        *out++ = json[at++];
        if (c == ':')
            *out++ = ' ';
        else if (opens && at < size && json[at] == (c == '{' ? '}' : ']'))
            *out++ = json[at++];
        else if (opens || c == ',')
            out = put_json_line_break(out, depth += opens);
        b->size = (size_t)(out - (char *)b->data);
    }
    return depth;
}

void json_append_printable(struct buffer *b, const void *json, size_t size, bool indents)
{
    if (indents)
        json_append_indented(b, json, size, 0);
    else
        quote_append_for_terminal(b, json, size, "\n");
}
