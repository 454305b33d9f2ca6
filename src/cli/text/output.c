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

#include "cli/text/quantity.h"
#include "cli/text/text.h"
#include "cli/text/times.h"
#include "cli/text/unbroken.h"
#include "cli/text/utf8.h"

#define ROOM_FOR_TEXT 30 /* with fewer columns left, a row's last cell wraps to the left edge */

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

/* Returns a value as a malloc'ed text for a table cell or a `key: value` line. */
static char *cell_text(const json_t *j)
{
    char text[32];
    if (!j)
        return or_exit(strdup("-"));
    switch (json_typeof(j)) {
    case JSON_STRING:
        return escape_controls(json_string_value(j), "");
    case JSON_INTEGER:
        snprintf(text, sizeof(text), "%lld", (long long)json_integer_value(j));
        return or_exit(strdup(text));
    case JSON_TRUE:
        return or_exit(strdup("yes"));
    case JSON_FALSE:
        return or_exit(strdup("no"));
    case JSON_NULL:
        return or_exit(strdup("-"));
    case JSON_ARRAY: {
        char *all = or_exit(strdup(""));
        for (size_t i = 0; i < json_array_size(j); i++) {
            char *one = cell_text(json_array_get(j, i));
            char *longer = join_two(all, i ? ", " : "", one);
            free(one);
            free(all);
            all = longer;
        }
        return all;
    }
    default: {
        char *dumped = or_exit(json_dumps(j, JSON_COMPACT | JSON_ENCODE_ANY));
        char *safe = escape_controls(dumped, "");
        free(dumped);
        return safe;
    }
    }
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
    const int width = wcwidth(c);
    return width < 0 ? 1 : width;
}

int text_width(const char *text)
{
    size_t ascii = 0;
    while (text[ascii] > 0 && text[ascii] < 0x7f)
        ascii++;
    if (!text[ascii])
        return (int)ascii;
    WCHAR *w = wide_from_text(text);
    int width = 0;
    for (size_t i = 0; w[i]; i++)
        width += character_width(w[i]);
    free(w);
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

static bool is_cell_empty(const json_t *row, const struct column *column)
{
    char *text = field_text(row, column->key);
    bool empty = !*text;
    free(text);
    return empty;
}

/* Prints a row up to its last cell that is not empty. */
static void print_row(const struct cli *cli, const json_t *row, const struct column *columns,
                      const int *widths, size_t count)
{
    int column = 0;
    while (count > 1 && is_cell_empty(row, &columns[count - 1]))
        count--;
    for (size_t c = 0; c < count; c++) {
        char *text = field_text(row, columns[c].key);
        const char *color = strcmp(columns[c].key, "state") == 0 ? color_of_state(cli, text) : "";
        bool is_last = c + 1 == count;
        fputs(color, stdout);
        if (is_last)
            print_wrapped(text, column, terminal_width() - column > ROOM_FOR_TEXT ? column : 4);
        else
            print_padded(text, widths[c]);
        fputs(*color ? COLOR_END(cli) : "", stdout);
        fputs(is_last ? "\n" : "  ", stdout);
        column += widths[c] + 2;
        free(text);
    }
}

/* Prints the table, without the last column if that is empty in all rows. */
static void print_table(const struct cli *cli, const json_t *array, const struct column *columns)
{
    int widths[16] = {0};
    json_t *titles = or_exit(json_object()), *row;
    size_t count = 0, i;
    for (; columns[count].title; count++) {
        json_object_set_new(titles, columns[count].key, json_string(columns[count].title));
        widths[count] = widest_field(array, columns[count].key, columns[count].title);
    }
    bool last_is_empty = json_array_size(array) > 0;
    json_array_foreach (array, i, row) {
        last_is_empty = last_is_empty && is_cell_empty(row, &columns[count - 1]);
    }
    if (last_is_empty)
        count--;
    print_row(cli, titles, columns, widths, count);
    json_array_foreach (array, i, row)
        print_row(cli, row, columns, widths, count);
    json_decref(titles);
}

int print_list(struct cli *cli, const char *key, json_t *array, const struct column *columns)
{
    if (cli->json) {
        json_t *whole = or_exit(json_pack("{s:i, s:o}", "version", 1, key, array));
        print_json(whole, JSON_INDENT(2));
        json_decref(whole);
    } else {
        print_table(cli, array, columns);
        json_decref(array);
    }
    return flush_output();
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
