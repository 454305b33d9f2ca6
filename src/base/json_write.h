/* SPDX-License-Identifier: MIT */
#ifndef BASE_JSON_WRITE_H
#define BASE_JSON_WRITE_H

#include "base/buffer.h"

/* Writes JSON directly into a buffer, commas included. The service writes objects with every
 * change, and building a tree with jansson would cost more than the rest of the commit. A lack of
 * memory or a text that is not UTF-8 marks the buffer as failed. */
void json_begin(struct buffer *b, char bracket); /* '{' or '[' */
void json_end(struct buffer *b, char bracket);   /* '}' or ']' */
void json_key(struct buffer *b, const char *name);
void json_put_text(struct buffer *b, const char *text);
void json_put_number(struct buffer *b, int64_t number);
void json_put_flag(struct buffer *b, bool flag);
void json_put_base64(struct buffer *b, const void *data, size_t size);
void json_put_null(struct buffer *b);

#endif
