/* SPDX-License-Identifier: MIT */
#include "cli/text/text.h"

#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/json_text.h"
#include "base/json_write.h"
#include "base/quote.h"
#include "base/text.h"
#include "cli/cli.h"

void *or_exit(void *p)
{
    if (!p) {
        fputs("clusport: out of memory\n", stderr);
        exit(EXIT_ERROR);
    }
    return p;
}

char *text_from_wide(const WCHAR *text)
{
    char bytes[4];
    size_t size = 0;
    for (size_t i = 0; text[i]; i++) {
        const size_t used = utf8_encode((uint32_t)text[i], bytes);
        if (used == 0)
            return or_exit(strdup("?"));
        size += used;
    }
    char *out = or_exit(malloc(size + 1)), *end = out;
    for (size_t i = 0; text[i]; i++)
        end += utf8_encode((uint32_t)text[i], end);
    *end = '\0';
    return out;
}

char *vformatted_text(const char *format, va_list args)
{
    char *text = NULL;
    if (vasprintf(&text, format, args) < 0)
        text = NULL;
    return or_exit(text);
}

char *formatted_text(const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args);
    va_end(args);
    return text;
}

char *join_two(const char *a, const char *between, const char *b)
{
    char *joined = or_exit(malloc(strlen(a) + strlen(between) + strlen(b) + 1));
    stpcpy(stpcpy(stpcpy(joined, a), between), b);
    return joined;
}

char *shortened_text(const char *text, size_t max_size)
{
    size_t size = max_size - strlen("...");
    if (strlen(text) <= max_size)
        return or_exit(strdup(text));
    while (size > 0 && (text[size] & 0xc0) == 0x80) /* a continuation byte of UTF-8 */
        size--;
    return formatted_text("%.*s...", (int)size, text);
}

void append_piece(char **text, const char *between, const char *piece)
{
    char *longer = join_two(*text, **text ? between : "", piece);
    free(*text);
    *text = longer;
}

char *join_arguments(int count, char **texts)
{
    char *text = or_exit(strdup(""));
    for (int i = 0; i < count; i++)
        append_piece(&text, ", ", texts[i]);
    return text;
}

char *join_texts(const json_t *array, const char *between)
{
    struct buffer text = {0};
    JSON_FOREACH (each, array)
        buffer_printf(&text, "%s%s", text.size > 0 ? between : "", json_string_value(each));
    buffer_append(&text, "", 1);
    return or_exit(buffer_failed(&text) ? NULL : text.data);
}

char *escape_controls(const char *text, const char *keep)
{
    const size_t size = strlen(text) * strlen("\\u0000") + 1;
    char *out = or_exit(malloc(size));
    quote_for_terminal(out, size, text, keep);
    return out;
}

char *json_text(const json_t *j, size_t flags)
{
    _cleanup_(buffer_fini) struct buffer json = {0};
    json_put_value(&json, or_exit((void *)j));
    struct buffer text = {0};
    json_append_printable(&text, json.data, json.size, flags != JSON_COMPACT);
    buffer_append(&text, "", 1);
    return or_exit(buffer_failed(&json) || buffer_failed(&text) ? NULL : text.data);
}

json_t *json_wide(const WCHAR *text)
{
    if (!text)
        return json_null();
    char *s = text_from_wide(text);
    json_t *j = or_exit(json_string(s));
    free(s);
    return j;
}

json_t *digits_of_number(uint64_t number, bool is_signed)
{
    char text[32];
    snprintf(text, sizeof(text), is_signed ? "%" PRId64 : "%" PRIu64, number);
    return or_exit(json_string(text));
}

json_int_t json_number_field(const json_t *object, const char *key)
{
    return json_integer_value(json_object_get(object, key));
}

json_t *json_take_text(char *text)
{
    json_t *j = or_exit(json_string(text));
    free(text);
    return j;
}

char *join_some(const json_t *names, size_t max)
{
    const size_t count = json_array_size(names);
    char *some = or_exit(strdup("")), more[32];
    for (size_t i = 0; i < count && i < max; i++)
        append_piece(&some, ", ", json_string_value(json_array_get(names, i)));
    snprintf(more, sizeof(more), "%zu more", count - max);
    if (count > max)
        append_piece(&some, " and ", more);
    return some;
}

bool json_has_text(const json_t *object, const char *key, const char *text)
{
    return strcmp(json_text_field(object, key), text) == 0;
}

bool json_is_set(const json_t *object, const char *key)
{
    return json_is_true(json_object_get(object, key));
}

void json_put(json_t *object, const char *key, json_t *value)
{
    or_exit(json_object_set_new(object, key, value) == 0 ? object : NULL);
}

void json_push(json_t *array, json_t *value)
{
    or_exit(json_array_append_new(array, value) == 0 ? array : NULL);
}

json_t *json_find(const json_t *rows, const char *key, const char *text)
{
    JSON_FOREACH (row, rows) {
        if (json_has_text(row, key, text))
            return row;
    }
    return NULL;
}

json_t *json_index_by(const json_t *rows, const char *key)
{
    json_t *index = or_exit(json_object());
    JSON_FOREACH (row, rows)
        json_put(index, json_text_field(row, key), json_incref(row));
    return index;
}
