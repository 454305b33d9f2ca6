/* SPDX-License-Identifier: MIT */
#include "cli/text/output.h"

#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>
#include <wchar.h>

#include <clusapi.h>

#include "base/json_write.h"
#include "base/quote.h"
#include "base/text.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "cli/text/unbroken.h"

static void print_json(const json_t *j, size_t flags)
{
    char *text = json_text(j, flags);
    puts(text);
    free(text);
}

/* printf() may have written already, and failed: musl does so with the first line. */
int flush_output(void)
{
    return fflush(stdout) == 0 && !ferror(stdout) ? EXIT_DONE : EXIT_ERROR;
}

static void append_cell_value(struct buffer *out, const json_t *j)
{
    for (size_t i = 0; i < json_array_size(j); i++) {
        buffer_append(out, ", ", i > 0 ? 2 : 0);
        append_cell_value(out, json_array_get(j, i));
    }
    if (json_is_array(j))
        return;
    const char *word = !j || json_is_null(j) ? "-"
                       : json_is_boolean(j)  ? (json_is_true(j) ? "yes" : "no")
                                             : json_string_value(j);
    _cleanup_free_ char *dumped = word ? NULL : json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY);
    const char *text = word ? word : or_exit(dumped);
    quote_append_for_terminal(out, text, strlen(text), "");
}

/* Returns a value as a malloc'ed text for a table cell or a `key: value` line. */
static char *cell_text(const json_t *j)
{
    struct buffer text = {0};
    append_cell_value(&text, j);
    return or_exit(buffer_append(&text, "", 1) == 0 ? text.data : NULL);
}

#define DIGITS "_digits" /* suffix of the field that has a 64-bit number as text */

static bool is_digits_key(const char *key)
{
    const size_t length = strlen(key), end = strlen(DIGITS);
    return length > end && strcmp(key + length - end, DIGITS) == 0;
}

static json_t *digits_field(const json_t *object, const char *key)
{
    char *name = join_two(key, "", DIGITS);
    json_t *digits = json_object_get(object, name);
    free(name);
    return digits;
}

/* Returns a field as a malloc'ed text for people. */
static char *field_text(const json_t *object, const char *key)
{
    const json_t *digits = digits_field(object, key);
    return cell_text(json_is_string(digits) ? digits : json_object_get(object, key));
}

int character_width(wchar_t c)
{
    const int width = c >= ' ' && c < 0x7f ? 1 : wcwidth(c);
    return width < 0 ? 1 : width;
}

int text_width(const char *text)
{
    int width = 0;
    for (const char *end = text + strlen(text); text < end;) {
        uint32_t c = 0;
        const size_t used = (uint8_t)*text < 0x80 ? 0 : utf8_decode(text, (size_t)(end - text), &c);
        width += used == 0 ? 1 : character_width((wchar_t)c);
        text += MAX(used, (size_t)1);
    }
    return width;
}

int terminal_width(void)
{
    static int is_terminal = -1; /* each row of a table asks; only the width can change */
    struct winsize size;
    if (is_terminal < 0)
        is_terminal = isatty(STDOUT_FILENO);
    if (!is_terminal)
        return INT_MAX;
    return ioctl(STDOUT_FILENO, TIOCGWINSZ, &size) == 0 && size.ws_col > 0 ? size.ws_col : 80;
}

int print_wrapped(const char *text, int column, int indent)
{
    const int end = terminal_width();
    const size_t length = strlen(text);
    if (end == INT_MAX) {
        fputs(text, stdout);
        return column + text_width(text);
    }
    for (size_t at = 0; at <= length;) {
        const bool first = at == 0;
        char *word = or_exit(strndup(text + at, unbroken_length(text, at)));
        const int width = text_width(word);
        if (!first && column + 1 + width > end && column > indent) {
            printf("\n%*s", indent, "");
            column = indent;
        } else if (!first) {
            putchar(' ');
            column++;
        }
        fputs(word, stdout);
        column += width;
        at += strlen(word) + 1;
        free(word);
    }
    return column;
}

int print_padded(const char *text, int width)
{
    int own = text_width(text);
    printf("%s%*s", text, own < width ? width - own : 0, "");
    return own < width ? width : own;
}

void print_sentence(const char *text, int column, int indent)
{
    char *safe = escape_controls(text, "");
    print_wrapped(safe, column, indent);
    putchar('\n');
    free(safe);
}

int print_cell(const char *text, int width)
{
    char *safe = escape_controls(text, "");
    const int printed = print_padded(safe, width);
    free(safe);
    return printed + printf("  ");
}

int widest_field(const json_t *rows, const char *key, const char *title)
{
    int widest = text_width(title);
    for (size_t i = 0; i < json_array_size(rows); i++) {
        char *text = field_text(json_array_get(rows, i), key);
        const int width = text_width(text);
        widest = width > widest ? width : widest;
        free(text);
    }
    return widest;
}

const char *color_of_state(const struct cli *cli, const char *state)
{
    if (!cli->color)
        return "";
    if (strcmp(state, "Online") == 0 || strcmp(state, "Up") == 0)
        return "\033[32m";
    if (strcmp(state, "Failed") == 0 || strcmp(state, "Down") == 0)
        return "\033[31m";
    if (strstr(state, "Pending") || strstr(state, "Partial") || strcmp(state, "Paused") == 0)
        return "\033[33m";
    return "";
}

struct buffer begin_json_list(const char *key, const char *stale)
{
    struct buffer json = {0};
    json_begin(&json, '{');
    json_key(&json, "version");
    json_put_number(&json, 1);
    if (stale && *stale) {
        json_key(&json, "stale_reason");
        json_put_string(&json, stale);
    }
    json_key(&json, key);
    json_begin(&json, '[');
    return json;
}

int print_json_list(struct buffer *json)
{
    _cleanup_(buffer_fini) struct buffer out = {0};
    json_end(json, ']');
    json_end(json, '}');
    or_exit(buffer_failed(json) ? NULL : json);
    json_append_printable(&out, json->data, json->size, true);
    or_exit(buffer_append(&out, "\n", 1) == 0 ? &out : NULL);
    fwrite(out.data, 1, out.size, stdout);
    buffer_fini(json);
    return flush_output();
}

int print_list(struct cli *cli, const char *key, json_t *array, const struct column *columns)
{
    json_auto_t *whole = or_exit(json_pack("{s:i, s:o}", "version", 1, key, array));
    if (cli->json) {
        print_json(whole, JSON_INDENT(2));
        return flush_output();
    }
    struct table t;
    table_begin(&t, columns);
    for (size_t i = 0; i < json_array_size(array); i++)
        for (const struct column *c = columns; c->title; c++) {
            _cleanup_free_ char *text = field_text(json_array_get(array, i), c->key);
            table_add(&t, text);
        }
    return table_print(cli, &t);
}

/* Prints `key: value` lines. `digits` has the object's 64-bit numbers as texts, or is NULL. Common
 * properties get their units. */
static void print_fields(const struct cli *cli, const json_t *object, const json_t *digits,
                         bool is_common, int indent)
{
    const char *key;
    json_t *value;
    json_object_foreach ((json_t *)object, key, value) {
        if (is_digits_key(key))
            continue;
        char *name = escape_controls(key, "");
        if (json_is_object(value)) {
            printf("%*s%s:\n", indent, "", name);
            free(name);
            print_fields(cli, value, digits_field(object, key), strcmp(key, "common") == 0,
                         indent + 2);
            continue;
        }
        const json_t *own_digits = json_object_get(digits, key);
        char *text = own_digits ? cell_text(own_digits)
                     : is_common && json_is_integer(value)
                         ? common_number_text(key, (uint64_t)json_integer_value(value))
                         : field_text(object, key);
        const char *color = strcmp(key, "state") == 0 ? color_of_state(cli, text) : "";
        printf("%*s%s: %s%s%s\n", indent, "", name, color, text, *color ? COLOR_END(cli) : "");
        free(text);
        free(name);
    }
}

int print_object(struct cli *cli, json_t *object)
{
    or_exit(object);
    if (cli->json)
        print_json(object, JSON_INDENT(2));
    else
        print_fields(cli, object, NULL, false, 0);
    json_decref(object);
    return flush_output();
}

json_t *with_changed_field(const struct cli *cli, json_t *result)
{
    if (cli->verb && cli->verb->tells_change)
        json_object_set_new(result, "changed", json_boolean(cli->has_changed));
    return result;
}

int print_line(struct cli *cli, json_t *object)
{
    print_json(with_changed_field(cli, or_exit(object)), JSON_COMPACT);
    json_decref(object);
    return flush_output();
}

int print_done_as(struct cli *cli, const char *done, const char *name, const char *format, ...)
{
    if (cli->json)
        return print_line(cli, or_exit(json_pack("{s:s, s:s}", "done", done, "name", name)));
    va_list args;
    va_start(args, format);
    char *text = vformatted_text(format, args), *line = join_two(name, " ", text),
         *safe = escape_controls(line, "");
    va_end(args);
    puts(safe);
    free(safe);
    free(line);
    free(text);
    return flush_output();
}

int print_done(struct cli *cli, const char *done, const char *name)
{
    return print_done_as(cli, done, name, "%s", done);
}
