/* SPDX-License-Identifier: MIT */
#ifndef BASE_SECRET_VALUE_H
#define BASE_SECRET_VALUE_H

#include <stddef.h>

/* Finds the next password inside a string, as in the mount options "user=a,password=b", at or after
 * the offset `from`. Returns its address and sets its size, which includes quotes and is not 0.
 * Returns NULL if there is none. */
const char *secret_find_in_value(const char *value, size_t from, size_t *ret_size);

/* The parts of such a password between these characters are secret too, because an agent removes
 * quotes, and may see an earlier end. */
#define SECRET_SEPARATORS " \t\r\n,;&'\"{}\\"

#endif
