/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_OUTPUT_H
#define CLI_TEXT_OUTPUT_H

#include <jansson.h>

#include "cli/cli.h"
#include "cli/text/table.h"

/* Prints an array of objects as a table, or as {"version": 1, key: array}, and releases it. Returns
 * an exit code. */
int print_list(struct cli *cli, const char *key, json_t *array, const struct column *columns);
/* These write the same JSON without a tree. The caller appends the rows between the two calls, with
 * base/json_write.h. The second releases the buffer, and returns an exit code. */
/* `stale` is szStale of the answer, or NULL for a list without states. */
struct buffer begin_json_list(const char *key, const char *stale);
int print_json_list(struct buffer *json);
/* Prints an object as `key: value` lines or as JSON, and releases it. Returns an exit code. */
int print_object(struct cli *cli, json_t *object);
/* Prints an object as one line of JSON, flushes it, and releases the object. Returns an exit
 * code. */
int print_line(struct cli *cli, json_t *object);
/* Flushes the standard output. Returns an exit code, which says whether all of it has been
 * written. */
int flush_output(void);
int character_width(wchar_t c);   /* columns of a character; 1 if the locale does not know it */
int text_width(const char *text); /* columns of a printable text; many Asian letters take two */
int terminal_width(void);         /* INT_MAX if the output is not a terminal */
/* Prints the text from `column` on, and breaks it between words at the terminal's edge. A command
 * stays on one line. Further lines begin at `indent`. Returns the column after the text. */
int print_wrapped(const char *text, int column, int indent);
int print_padded(const char *text, int width); /* returns the printed width */
/* The next three functions accept strings that contain control characters. */
/* Prints the text as print_wrapped() does, and ends the line. */
void print_sentence(const char *text, int column, int indent);
/* Prints a cell of a table and the space after it. Returns the printed width. */
int print_cell(const char *text, int width);
/* Returns the width that a column needs for its title and for the field `key` of every row. */
int widest_field(const json_t *rows, const char *key, const char *title);
/* Adds "changed" to a result if the verb has `tells_change`, as print_line() does. Returns
 * `result`. */
json_t *with_changed_field(const struct cli *cli, json_t *result);
/* Reports a completed action, as a text or as {"done": ..., "name": ...}. Returns an exit code. */
int print_done(struct cli *cli, const char *done, const char *name);
/* Works as print_done(), but the human-readable output is the name followed by the formatted
 * string. Use it where "NAME DONE" would be unclear. */
int print_done_as(struct cli *cli, const char *done, const char *name, const char *format, ...)
    __attribute__((format(printf, 4, 5)));
const char *color_of_state(const struct cli *cli, const char *state); /* "" without colour */
#define COLOR_END(cli) ((cli)->color ? "\033[0m" : "")

#endif
