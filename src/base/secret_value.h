/* SPDX-License-Identifier: MIT */
#ifndef BASE_SECRET_VALUE_H
#define BASE_SECRET_VALUE_H

#include <stddef.h>

/* This replaces a password. A shorter password gets only as many stars as it has bytes. */
#define SECRET_MASK "***"

/* Finds the next password inside a string, as in the mount options "user=a,password=b", at or after
 * the offset `from`. Returns its address and sets its size, which includes quotes and is not 0.
 * Returns NULL if there is none. */
const char *secret_find_in_value(const char *value, size_t from, size_t *ret_size);
/* Does the same for the user and password of a URL, as "a:b" in "https://a:b@host". A user alone
 * counts only if it looks like a token. */
const char *secret_find_in_url(const char *text, size_t from, size_t *ret_size);
/* Does the same without the need for an "@". The caller decides whether the text was cut there. */
const char *secret_find_in_cut_url(const char *text, size_t from, size_t *ret_size);

/* Returns whether the value has a password of either form, or its mask. */
bool secret_is_in_value(const char *value);
/* Returns whether the value has SECRET_MASK in place of a password. */
bool secret_is_masked(const char *value);

/* The parts of such a password between these characters are secret too, because an agent removes
 * quotes, and may see an earlier end. */
#define SECRET_SEPARATORS " \t\r\n,;&'\"{}\\"

#endif
