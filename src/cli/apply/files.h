/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_FILES_H
#define CLI_APPLY_FILES_H

#include "cli/apply/wanted.h"

/* Reads all files of a run, and calls wanted_finish(). `paths` ends with NULL. "-" is standard
 * input, and a directory stands for its *.sh files. Returns 0, or an exit code after a message. */
[[nodiscard]] int wanted_read(struct wanted *w, char **paths);

#endif
