/* SPDX-License-Identifier: MIT */
#include "base/json_text.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/array.h"
#include "base/buffer.h"
#include "base/file_text.h"
#include "base/json_write.h"
#include "base/text.h"

#define MAX_DEPTH 100 /* the parser calls itself for each level */
#define MAX_NUMBER 64 /* in characters */

struct json_parser {
    const char *start, *at, *end;
    unsigned depth;
    struct buffer texts; /* a stack: the names of the open members, and the text being read */
    struct json_text_lines *lines; /* NULL if the caller needs no lines */
    const char *counted;           /* lines before this are counted */
    /* Accepts comments and a comma after the last item, because people write files. */
    bool is_file;
    unsigned line;
    const char *mistake; /* describes the error at `at`; a failure without it means out of memory */
};

/* Skips a comment from "//" to the end of its line. Returns whether there was one. */
static bool json_parser_skip_comment(struct json_parser *p)
{
    if (!p->is_file || p->end - p->at < 2 || memcmp(p->at, "//", 2) != 0)
        return false;
    while (p->at < p->end && *p->at != '\n' && *p->at != '\r')
        p->at++;
    return true;
}

static bool is_json_space(char c)
{
    return c == ' ' || c == '\t' || c == '\r' || c == '\n';
}

/* Skips whitespace and comments. Returns the next character, or 0 at the end. */
static char json_parser_peek(struct json_parser *p)
{
    do
        while (p->at < p->end && is_json_space(*p->at))
            p->at++;
    while (json_parser_skip_comment(p));
    return p->at < p->end ? *p->at : '\0';
}

static bool json_parser_take(struct json_parser *p, char c)
{
    if (json_parser_peek(p) != c || p->at == p->end)
        return false;
    p->at++;
    return true;
}

static void *json_parser_fail(struct json_parser *p, const char *mistake)
{
    if (!p->mistake)
        p->mistake = mistake;
    return NULL;
}

static bool json_read_hex(struct json_parser *p, uint32_t *ret)
{
    uint32_t unit = 0;
    for (int i = 0; i < 4; i++, p->at++) {
        const char *digits = "0123456789abcdef0123456789ABCDEF";
        const char *digit = p->at < p->end && *p->at ? strchr(digits, *p->at) : NULL;
        if (!digit)
            return false;
        unit = unit << 4 | (uint32_t)((digit - digits) % 16);
    }
    *ret = unit;
    return true;
}

/* Reads the part of an escape sequence after the backslash. */
static bool json_read_escape(struct json_parser *p, struct buffer *out)
{
    static const char names[] = "\"\\/bfnrt", values[] = "\"\\/\b\f\n\r\t";
    char c = p->at < p->end ? *p->at++ : '\0';
    const char *simple = c ? strchr(names, c) : NULL;
    if (simple) {
        buffer_append(out, &values[simple - names], 1);
        return true;
    }
    uint32_t code, low;
    char utf8[4];
    if (c != 'u' || !json_read_hex(p, &code))
        return false;
    if (code >= 0xD800 && code <= 0xDBFF) {
        if (p->end - p->at < 6 || *p->at++ != '\\' || *p->at++ != 'u' || !json_read_hex(p, &low) ||
            low < 0xDC00 || low > 0xDFFF)
            return false;
        code = 0x10000 + ((code & 0x3FF) << 10 | (low & 0x3FF));
    }
    size_t size = code ? utf8_encode(code, utf8) : 0;
    buffer_append(out, utf8, size);
    return size > 0;
}

/* Reads a text in quotes, and appends it to p->texts with a NUL. The result is valid until the next
 * call. */
static const char *json_read_text(struct json_parser *p)
{
    struct buffer *out = &p->texts;
    const size_t begin = out->size;
    if (!json_parser_take(p, '"'))
        return json_parser_fail(p, "a quoted string is expected");
    for (;;) {
        const char *from = p->at, *to = from;
        while (to < p->end && (unsigned char)*to >= 0x20 && *to != '"' && *to != '\\')
            to++;
        p->at = to;
        if (!text_is_utf8(from, (size_t)(p->at - from)))
            return json_parser_fail(p, "the text is not UTF-8");
        buffer_append(out, from, (size_t)(p->at - from));
        if (p->at == p->end || (unsigned char)*p->at < 0x20)
            return json_parser_fail(p, "a string is not terminated on its line");
        if (*p->at++ == '"')
            break;
        if (!json_read_escape(p, out))
            return json_parser_fail(p, "invalid escape sequence");
    }
    buffer_append(out, "", 1);
    return buffer_failed(out) ? NULL : (const char *)out->data + begin;
}

static json_t *json_read_number(struct json_parser *p)
{
    char text[MAX_NUMBER + 1], *end;
    size_t size = 0;
    while (p->at + size < p->end && size < MAX_NUMBER && p->at[size] &&
           strchr("+-.0123456789Ee", p->at[size]))
        size++;
    memcpy(text, p->at, size);
    text[size] = '\0';
    const char *first = text + (text[0] == '-');
    bool is_whole = strcspn(text, ".Ee") == size;
    if (first[0] < '0' || first[0] > '9' || (first[0] == '0' && first[1] >= '0' && first[1] <= '9'))
        return json_parser_fail(p, "a value is expected");
    errno = 0;
    json_int_t whole = is_whole ? strtoll(text, &end, 10) : 0;
    double real = is_whole ? 0 : strtod(text, &end);
    if (*end || errno == ERANGE || size == MAX_NUMBER)
        return json_parser_fail(p, "a number is malformed or too large");
    p->at += size;
    return is_whole ? json_integer(whole) : json_real(real);
}

static json_t *json_read_word(struct json_parser *p)
{
    static const char *const words[] = {"true", "false", "null"};
    for (size_t i = 0; i < ARRAY_SIZE(words); i++) {
        size_t size = strlen(words[i]);
        if ((size_t)(p->end - p->at) < size || memcmp(p->at, words[i], size) != 0)
            continue;
        p->at += size;
        return i == 0 ? json_true() : i == 1 ? json_false() : json_null();
    }
    return json_parser_fail(p, "a value is expected");
}

static json_t *json_read_value(struct json_parser *p);

void json_text_lines_fini(struct json_text_lines *l)
{
    free(l->items);
    *l = (struct json_text_lines){0};
}

unsigned json_text_line(const struct json_text_lines *l, const json_t *object, size_t index)
{
    for (size_t i = 0; i < l->count; i++)
        if (l->items[i].object == object && index-- == 0)
            return l->items[i].line;
    return 0;
}

static int json_parser_note_line(struct json_parser *p, const json_t *object)
{
    struct json_text_lines *l = p->lines;
    if (!l)
        return 0;
    json_parser_peek(p);
    for (; p->counted < p->at; p->counted++)
        p->line += *p->counted == '\n';
    if (!ARRAY_RESERVE(l->items, l->capacity, l->count + 1))
        return -1;
    l->items[l->count++] = (struct json_text_line){.object = object, .line = p->line};
    return 0;
}

static int json_read_member(struct json_parser *p, json_t *object)
{
    if (json_parser_note_line(p, object) < 0)
        return -1;
    const size_t begin = p->texts.size;
    const char *name = json_read_text(p);
    if (!name)
        return -1;
    if (json_object_get(object, name))
        json_parser_fail(p, "the name occurs twice");
    else if (!json_parser_take(p, ':'))
        json_parser_fail(p, "':' is expected");
    json_t *value = p->mistake ? NULL : json_read_value(p);
    name = (const char *)p->texts.data + begin; /* the value's texts may have moved it */
    p->texts.size = begin;
    return value ? json_object_set_new_nocheck(object, name, value) : -1;
}

static int json_read_item(struct json_parser *p, json_t *array)
{
    json_t *value = json_read_value(p);
    return value ? json_array_append_new(array, value) : -1;
}

/* Reads an object or array from its first bracket on. */
static json_t *json_read_list(struct json_parser *p)
{
    bool is_object = *p->at++ == '{';
    char end = is_object ? '}' : ']';
    json_auto_t *list = is_object ? json_object() : json_array();
    if (!list || json_parser_take(p, end))
        return TAKE_PTR(list);
    do {
        if ((is_object ? json_read_member(p, list) : json_read_item(p, list)) < 0)
            return NULL;
    } while (json_parser_take(p, ',') && !(p->is_file && json_parser_peek(p) == end));
    if (!json_parser_take(p, end))
        return json_parser_fail(p, is_object ? "',' or '}' is expected" : "',' or ']' is expected");
    return TAKE_PTR(list);
}

/* Reads any value. Returns NULL after an error, or when out of memory. */
static json_t *json_read_value(struct json_parser *p)
{
    switch (json_parser_peek(p)) {
    case '{':
    case '[': {
        if (p->depth == MAX_DEPTH)
            return json_parser_fail(p, "too many nested brackets");
        p->depth++;
        json_t *list = json_read_list(p);
        p->depth--;
        return list;
    }
    case '"': {
        const size_t begin = p->texts.size;
        const char *text = json_read_text(p);
        p->texts.size = begin;
        return text ? json_string_nocheck(text) : NULL;
    }
    case 't':
    case 'f':
    case 'n':
        return json_read_word(p);
    default:
        return json_read_number(p);
    }
}

static int json_parse_text(const char *text, size_t size, bool is_file,
                           struct json_text_error *ret_error, json_t **ret,
                           struct json_text_lines *lines)
{
    struct json_parser p = {.start = text,
                            .at = text,
                            .end = text + size,
                            .lines = lines,
                            .counted = text,
                            .is_file = is_file,
                            .line = 1};
    json_auto_t *root = NULL;
    if (json_parser_peek(&p) != '{' && json_parser_peek(&p) != '[')
        json_parser_fail(&p, "'{' or '[' is expected");
    else
        root = json_read_value(&p);
    buffer_fini(&p.texts);
    if (root && (json_parser_peek(&p) || p.at < p.end))
        json_parser_fail(&p, "unexpected text after the value");
    if (p.mistake) {
        unsigned line = 1;
        for (const char *c = p.start; c < p.at; c++)
            line += *c == '\n';
        if (ret_error)
            *ret_error = (struct json_text_error){.line = line, .reason = p.mistake};
        return -EBADMSG;
    }
    if (!root)
        return -ENOMEM;
    *ret = TAKE_PTR(root);
    return 0;
}

int json_text_parse(const char *text, size_t size, struct json_text_error *ret_error, json_t **ret)
{
    return json_parse_text(text, size, false, ret_error, ret, NULL);
}

int json_text_read(const char *path, struct json_text_error *ret_error, json_t **ret,
                   struct json_text_lines *lines)
{
    _cleanup_(buffer_fini) struct buffer text = {0};
    FILE *file = fopen(path, "re");
    if (!file)
        return -errno;
    int r;
    do {
        r = buffer_reserve(&text, 4096);
        if (r == 0)
            text.size += fread(text.data + text.size, 1, text.capacity - text.size, file);
    } while (r == 0 && !feof(file) && !ferror(file));
    if (r == 0 && ferror(file))
        r = -EIO;
    fclose(file);
    _cleanup_free_ char *decoded = NULL;
    if (r == 0)
        r = file_text_decode(text.data, text.size, &decoded);
    if (r == -EILSEQ && ret_error)
        *ret_error =
            (struct json_text_error){.line = 1, .reason = "it is not text; save it as UTF-8"};
    if (r < 0)
        return r == -EILSEQ ? -EBADMSG : r;
    INVARIANT(decoded);
    return json_parse_text(decoded, strlen(decoded), true, ret_error, ret, lines);
}

static int append_dumped(const char *text, size_t size, void *buffer)
{
    return buffer_append(buffer, text, size);
}

int json_text_append(const json_t *value, struct buffer *out)
{
    if (!value || json_dump_callback(value, append_dumped, out, JSON_COMPACT) < 0)
        out->failed = true;
    return buffer_failed(out) ? -ENOMEM : 0;
}

void json_put_value(struct buffer *b, const json_t *value)
{
    const char *key;
    const json_t *member;
    switch (json_typeof(value)) {
    case JSON_OBJECT:
        json_begin(b, '{');
        json_object_foreach ((json_t *)value, key, member) {
            json_put_key(b, key);
            json_put_value(b, member);
        }
        json_end(b, '}');
        break;
    case JSON_ARRAY:
        json_begin(b, '[');
        for (size_t i = 0; i < json_array_size(value); i++)
            json_put_value(b, json_array_get(value, i));
        json_end(b, ']');
        break;
    case JSON_STRING:
        json_put_string_bytes(b, json_string_value(value), json_string_length(value));
        break;
    case JSON_INTEGER:
        json_put_number(b, json_integer_value(value));
        break;
    case JSON_REAL: {
        _cleanup_free_ char *digits = json_dumps(value, JSON_ENCODE_ANY);
        b->failed |= !digits;
        if (digits)
            json_put_raw(b, digits, strlen(digits));
        break;
    }
    case JSON_TRUE:
    case JSON_FALSE:
        json_put_flag(b, json_is_true(value));
        break;
    case JSON_NULL:
        json_put_null(b);
        break;
    }
}
