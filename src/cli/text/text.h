/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_TEXT_H
#define CLI_TEXT_TEXT_H

#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/buffer.h"
#include "base/json_read.h"

/* Results are malloc'ed, and the program exits when it is out of memory. */

char *text_from_wide(const WCHAR *text); /* UTF-8 in any locale, unlike printf's %ls */
char *join_two(const char *a, const char *between, const char *b);
/* Returns a malloc'ed copy of at most `max_size` bytes, which ends with "..." if it was
 * truncated. */
char *shortened_text(const char *text, size_t max_size);
/* Appends `piece` to the malloc'ed *text, after `between` unless *text is empty. */
void append_piece(char **text, const char *between, const char *piece);
char *join_arguments(int count, char **texts); /* with ", " between them */
char *join_texts(const json_t *array, const char *between);
char *join_some(const json_t *names, size_t max); /* "a, b and 3 more" */
#define FEW_NAMES 8                               /* the usual `max` in a line for people */
char *formatted_text(const char *format, ...) __attribute__((format(printf, 1, 2)));
char *vformatted_text(const char *format, va_list args) __attribute__((format(printf, 1, 0)));
/* Returns the result of quote_for_terminal(). All names, properties and messages are printed
 * through this function: other users choose them, and a terminal obeys control characters. */
char *escape_controls(const char *text, const char *keep);
void *or_exit(void *p);
json_t *json_wide(const WCHAR *text);                                /* JSON null for NULL */
json_t *digits_of_number(uint64_t number, bool is_signed);           /* JSON text with the digits */
json_int_t json_number_field(const json_t *object, const char *key); /* 0 if there is none */
json_t *json_take_text(char *text);                                  /* frees the malloc'ed text */
/* Returns malloc'ed JSON in which control characters are escaped. `flags` is JSON_COMPACT or
 * JSON_INDENT(2). */
char *json_text(const json_t *j, size_t flags);
bool json_has_text(const json_t *object, const char *key, const char *text);
bool json_is_set(const json_t *object, const char *key); /* whether the field is true */
/* Both take the reference to the value. */
void json_put(json_t *object, const char *key, json_t *value);
void json_push(json_t *array, json_t *value);

/* These search an array of objects, which may be NULL, by a string field. */
json_t *json_find(const json_t *rows, const char *key, const char *text); /* borrowed, or NULL */
json_t *json_index_by(const json_t *rows, const char *key); /* maps each string to its last row */

/* `break` does not leave this loop. */
#define JSON_FOREACH(each, array)                                                                  \
    for (size_t each##_at = 0; each##_at < json_array_size(array); each##_at++)                    \
        for (json_t *each = json_array_get(array, each##_at); each; each = NULL)

#endif
