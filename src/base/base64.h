/* SPDX-License-Identifier: MIT */
#ifndef BASE_BASE64_H
#define BASE_BASE64_H

#include "base/buffer.h"

/* Converts bytes to text for JSON (RFC 4648, with padding). */
int base64_append(struct buffer *b, const void *data,
                  size_t size); /* appends no NUL. 0 or -ENOMEM */
/* Accepts only what base64_append() writes. *ret_data is malloc'ed, also if empty, and followed by
 * a NUL that *ret_size does not count. 0, -EBADMSG, -ENOMEM. */
int base64_decode(const char *text, uint8_t **ret_data, size_t *ret_size);

#endif
