/* SPDX-License-Identifier: MIT */
#ifndef BASE_JSON_WRITE_H
#define BASE_JSON_WRITE_H

#include "base/buffer.h"

/* Writes JSON directly into a buffer, commas included, because building a tree with jansson would
 * cost more than the rest of a commit or an event. A lack of memory or a text that is not UTF-8
 * marks the buffer as failed. A value at the beginning of a line gets no comma. */
void json_begin(struct buffer *b, char bracket); /* '{' or '[' */
void json_end(struct buffer *b, char bracket);   /* '}' or ']' */
void json_put_number(struct buffer *b, int64_t number);
void json_put_flag(struct buffer *b, bool flag);
void json_put_base64(struct buffer *b, const void *data, size_t size);
void json_put_null(struct buffer *b);
/* Appends a value or a member that is JSON already. */
void json_put_raw(struct buffer *b, const void *json, size_t size);

/* Appends a key that needs no escapes. It is inline, so that a literal is not measured. */
void json_key_bytes(struct buffer *b, const char *name, size_t size);
static inline void json_key(struct buffer *b, const char *name)
{
    json_key_bytes(b, name, strlen(name));
}

/* Appends a text in the form of stored records, where every escape is \uxxxx. */
void json_put_text(struct buffer *b, const char *text);

/* These functions append a text or any key for users, with the same bytes as jansson. */
void json_put_string(struct buffer *b, const char *text); /* NULL is null */
void json_put_string_bytes(struct buffer *b, const char *text, size_t size);
void json_put_key(struct buffer *b, const char *name);

/* Appends what these functions have written, in the form that `clusport` prints: without
 * characters that control a terminal, and with `indents` like jansson's JSON_INDENT(2). */
void json_append_printable(struct buffer *b, const void *json, size_t size, bool indents);
/* Does that with indents for a piece that ends after the opening bracket of a value that is not
 * empty, or with the document. `depth` is 0, or the result for the piece before. */
size_t json_append_indented(struct buffer *b, const char *json, size_t size, size_t depth);

#endif
