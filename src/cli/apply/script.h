/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_SCRIPT_H
#define CLI_APPLY_SCRIPT_H

#include "cli/cli.h"
#include "cli/text/diagnostics.h"

/* Splits a file into the words that a shell would give to its commands. It knows the quoting of
 * `clusport export`, and refuses whatever else a shell would expand, redirect or run. */

struct script_reader {
    /* Returns 0 or an exit code. Its messages get the place of the line. The words are valid
     * during the call, and end with NULL. */
    int (*on_command)(void *context, struct place place, int argc, char **argv);
    /* An export has this comment for a resource that is stopped in a running group. */
    void (*on_stopped_resource)(void *context, struct place place, const char *name);
    /* `identity` is the text after "# end of ", which begins with "cluster". */
    void (*on_identity)(void *context, struct place place, const char *identity);
    void *context;
};

/* Returns 0, or an exit code after a message. No message quotes a value, which may be a secret. */
[[nodiscard]] int script_read(const struct cli *cli, const char *file, const void *data,
                              size_t size, const struct script_reader *reader);

#endif
