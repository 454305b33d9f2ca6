/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_SECRET_FILE_H
#define CLI_OBJECTS_SECRET_FILE_H

struct known_types;

/* `--secret-file NAME=PATH` gives a property the contents of a file. `option` is NAME=PATH. */

/* Stands for a secret that a reader's check cannot know. It fits a text, a list and a number. */
#define SECRET_PLACEHOLDER "1"

/* Returns a malloc'ed NAME=VALUE that stands for the property while its file is not read. */
char *secret_file_placeholder(const char *option);
/* Sets a malloc'ed NAME=VALUE for a resource of this type. A reader's dry run gets the placeholder.
 * Returns 0, or an exit code after a message. */
[[nodiscard]] int secret_file_read(struct known_types *types, const char *type, bool is_common,
                                   const char *option, char **ret_item);

#endif
