/* SPDX-License-Identifier: MIT */
#ifndef BASE_FILE_TEXT_H
#define BASE_FILE_TEXT_H

#include <stddef.h>

/* Turns the contents of a file that a person has saved into a malloc'ed string, without a byte
 * order mark. After the mark of UTF-16, which PowerShell writes, it converts the rest to UTF-8.
 * Other bytes stay as they are. Returns 0, -ENOMEM, or -EILSEQ if the file is not text. */
int file_text_decode(const void *data, size_t size, char **ret);

#endif
