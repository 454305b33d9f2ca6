/* SPDX-License-Identifier: MIT */
#include "base/quote.h"

#include <stdio.h>
#include <string.h>

#include "base/text.h"

struct quoted {
    char *out;
    size_t size, length; /* `length` also counts what did not fit */
};

/* Appends a piece whole or not at all, so that a cut result has no half character. */
static void put_quoted(struct quoted *q, const char *piece, size_t length)
{
    if (q->length + length < q->size) {
        memcpy(q->out + q->length, piece, length);
        q->out[q->length + length] = '\0';
    }
    q->length += length;
}

static void put_quoted_text(struct quoted *q, const char *text)
{
    put_quoted(q, text, strlen(text));
}

static struct quoted begin_quoted(char *out, size_t size)
{
    if (size > 0)
        *out = '\0';
    return (struct quoted){.out = out, .size = size};
}

/* Besides C0 and C1 these are the characters that change the direction of the text or break its
 * lines. */
static inline bool is_control_character(uint32_t c)
{
    return c < ' ' || (c >= 0x7f && c < 0xa0) || c == 0x61c || c == 0x200e || c == 0x200f ||
           (c >= 0x2028 && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
}

/* An addition or subtraction sets the top bit of a byte that is too large or too small, so eight
 * bytes are tested at once. */
static size_t printable_ascii_length(const char *text, size_t size)
{
    const uint64_t ones = 0x0101010101010101u;
    size_t at = 0;
    for (uint64_t word; size - at >= sizeof(word); at += sizeof(word)) {
        memcpy(&word, text + at, sizeof(word));
        if ((word | (word + ones) | (word - ones * ' ')) & ones * 0x80)
            break;
    }
    while (at < size && text[at] >= ' ' && text[at] < 0x7f)
        at++;
    return at;
}

/* Returns the length of the beginning that is UTF-8 without control characters. */
static size_t printable_length(const char *text, size_t size)
{
    size_t at = printable_ascii_length(text, size);
    while (at < size) {
        uint32_t c = (uint8_t)text[at];
        const size_t length = c < 0x80 ? 1 : utf8_decode(text + at, size - at, &c);
        if (length == 0 || is_control_character(c))
            break;
        at += length;
    }
    return at;
}

static void put_for_terminal(struct quoted *q, const char *text, const char *end, const char *keep)
{
    while (text < end) {
        char escape[16];
        uint32_t c = 0;
        const size_t plain = printable_length(text, (size_t)(end - text));
        size_t fitting = q->length < q->size ? MIN(plain, q->size - q->length - 1) : 0;
        while (fitting < plain && (text[fitting] & 0xc0) == 0x80) /* inside a character */
            fitting--;
        put_quoted(q, text, fitting);
        q->length += plain - fitting;
        text += plain;
        if (text == end)
            break;
        const size_t length = utf8_decode(text, (size_t)(end - text), &c);
        if (length == 0)
            put_quoted(q, escape, (size_t)sprintf(escape, "\\x%02x", (unsigned char)*text));
        else if (c == 0 || !strchr(keep, *text))
            put_quoted(q, escape, (size_t)sprintf(escape, "\\u%04x", (unsigned)c));
        else
            put_quoted(q, text, length);
        text += length > 0 ? length : 1;
    }
}

size_t quote_for_terminal(char *out, size_t size, const char *text, const char *keep)
{
    struct quoted q = begin_quoted(out, size);
    put_for_terminal(&q, text, text + strlen(text), keep);
    return q.length;
}

void quote_append_for_terminal(struct buffer *b, const char *text, size_t size, const char *keep)
{
    /* The second round has room for the escapes that the first has counted. */
    for (size_t needed = size; buffer_reserve(b, needed + 1) == 0;) {
        struct quoted q = {.out = (char *)b->data + b->size, .size = b->capacity - b->size};
        put_for_terminal(&q, text, text + size, keep);
        needed = q.length;
        if (needed < q.size) {
            b->size += needed;
            return;
        }
    }
}

/* Makes the shell's printf produce the bytes. */
static void put_printf_of(struct quoted *q, const char *bytes, size_t length,
                          enum quote_style style)
{
    put_quoted_text(q, style == QUOTE_ALWAYS ? "'\"$(printf '" : "\"$(printf \"");
    for (size_t i = 0; i < length; i++) {
        char octal[8];
        put_quoted(q, octal, (size_t)sprintf(octal, "\\%03o", (unsigned char)bytes[i]));
    }
    put_quoted_text(q, style == QUOTE_ALWAYS ? "')\"'" : "\")\"");
}

static bool is_plain_for_shell(uint32_t c)
{
    return c >= 0x80 || (c >= '0' && c <= '9') || ((c | 0x20) >= 'a' && (c | 0x20) <= 'z') ||
           strchr("-_.:@/+,", (int)c);
}

size_t quote_for_shell(char *out, size_t size, const char *text, enum quote_style style)
{
    struct quoted q = begin_quoted(out, size);
    const char *edge = style == QUOTE_ALWAYS ? "'" : *text ? "" : "\"";
    put_quoted_text(&q, edge);
    for (const char *end = text + strlen(text); text < end;) {
        uint32_t c = 0;
        const size_t decoded = utf8_decode(text, (size_t)(end - text), &c);
        const size_t length = decoded > 0 ? decoded : 1;
        if (*text == '\n') { /* the shell would drop it from the output of printf */
            put_quoted_text(&q, style == QUOTE_ALWAYS ? "\n" : "\"\n\"");
        } else if (decoded == 0 || is_control_character(c)) {
            put_printf_of(&q, text, length, style);
        } else if (style == QUOTE_ALWAYS && c == '\'') {
            put_quoted_text(&q, "'\\''");
        } else {
            put_quoted_text(&q, style == QUOTE_ALWAYS || is_plain_for_shell(c) ? "" : "\\");
            put_quoted(&q, text, length);
        }
        text += length;
    }
    put_quoted_text(&q, edge);
    return q.length;
}

void quote_append_for_shell(struct buffer *b, const char *text)
{
    const size_t length = strlen(text);
    if (printable_length(text, length) == length && !memchr(text, '\'', length)) {
        buffer_append(b, "'", 1);
        buffer_append(b, text, length);
        buffer_append(b, "'", 1);
        return;
    }
    const size_t size = quote_for_shell(NULL, 0, text, QUOTE_ALWAYS) + 1;
    if (buffer_reserve(b, size) == 0)
        b->size += quote_for_shell((char *)b->data + b->size, size, text, QUOTE_ALWAYS);
}

const char *quote_word_into(char out[QUOTE_WORD_SIZE], const char *text, enum quote_style style,
                            const char *options)
{
    char word[QUOTE_WORD_SIZE];
    const char *blank = options && *options ? " " : "";
    if (!options && quote_for_shell(out, QUOTE_WORD_SIZE, text, style) < QUOTE_WORD_SIZE)
        return out;
    if (!options || quote_for_shell(word, sizeof(word), text, style) >= sizeof(word))
        return "NAME";
    const int length = *text == '-'
                           ? snprintf(out, QUOTE_WORD_SIZE, "%s%s-- %s", options, blank, word)
                           : snprintf(out, QUOTE_WORD_SIZE, "%s%s%s", word, blank, options);
    return length < QUOTE_WORD_SIZE ? out : "NAME";
}
