/* SPDX-License-Identifier: MIT */
#ifndef BASE_JSON_TEXT_H
#define BASE_JSON_TEXT_H

#include <jansson.h>

#include "base/buffer.h"

/* Parses JSON into jansson's trees. Jansson's own parser does not check its allocations, and
 * without memory it reads another text or ends the process. This one reads the whole text or
 * nothing. Names must be unique in their object, texts must not contain NUL, and the root must be
 * an object or an array. */

struct json_text_error {
    unsigned line;
    const char *reason; /* a constant text */
};

/* The lines of the text in which the members of objects begin. */
struct json_text_lines {
    struct json_text_line {
        const json_t *object;
        unsigned line;
    } *items; /* in order for each object */
    size_t count, capacity;
};
void json_text_lines_fini(struct json_text_lines *l);
/* Returns the line of member `index` of the object, or 0. */
unsigned json_text_line(const struct json_text_lines *l, const json_t *object, size_t index);

/* Parses a text. Returns 0, -ENOMEM, or -EBADMSG with the reason in *ret_error, which may be
 * NULL. */
int json_text_parse(const char *text, size_t size, struct json_text_error *ret_error, json_t **ret);
/* Parses a file. Returns errors as above, or -errno from reading the file. In a file "//" begins a
 * comment, and a comma may follow the last item. `lines` may be NULL. The caller calls
 * json_text_lines_fini(), also after an error. */
int json_text_read(const char *path, struct json_text_error *ret_error, json_t **ret,
                   struct json_text_lines *lines);
/* Appends the compact JSON of an object or array. A value of NULL marks the buffer as failed.
 * Returns 0 or -ENOMEM. */
int json_text_append(const json_t *value, struct buffer *out);
/* Appends any value as the next item of json_write.h, with the same bytes as jansson. */
void json_put_value(struct buffer *b, const json_t *value);

#endif
