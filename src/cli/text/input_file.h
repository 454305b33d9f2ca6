/* SPDX-License-Identifier: MIT */
#ifndef CLI_TEXT_INPUT_FILE_H
#define CLI_TEXT_INPUT_FILE_H

#include "base/buffer.h"
#include "cli/cli.h"

/* Returns what messages call the file. The path "-" is standard input. */
const char *input_file_name(const char *path);
/* Reads a file that the user has named into an empty buffer. Returns 0, or an exit code after a
 * message. */
[[nodiscard]] int input_file_read(const struct cli *cli, const char *path, size_t max_mib,
                                  struct buffer *out);

#endif
