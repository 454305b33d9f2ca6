/* SPDX-License-Identifier: MIT */
#ifndef CLI_APPLY_SCRIPT_H
#define CLI_APPLY_SCRIPT_H

#include "cli/cli.h"
#include "cli/text/diagnostics.h"

/* Splits a file into the words that a shell would give to its commands. It knows the quoting of
 * `clusport export`, and refuses whatever else a shell would expand, redirect or run. */

struct script_word {
    size_t offset; /* in the command's text */
    unsigned line;
};

/* The words of a command end with NULL, and are valid during the call that gets them. */
struct script_command {
    struct place place; /* of its first line */
    int argc;
    char **argv;      /* the callee may reorder them */
    const char *text; /* has the words in their order */
    const struct script_word *words;
};

/* Returns the place of a word, or of a part of it: a command may continue over many lines. */
struct place script_place_of(const struct script_command *c, const char *word);

/* The callbacks for commands return 0 or an exit code. Their messages get the command's place. */
struct script_reader {
    int (*on_command)(void *context, const struct script_command *c);
    /* An export says with a commented `clusport resource offline|unset 'NAME' ...` that a resource
     * was stopped or lacked a secret. A shell must not act on that. `c` has at least four words. */
    int (*on_remark)(void *context, const struct script_command *c);
    /* `identity` is the text after "# end of ", which begins with "cluster". */
    void (*on_identity)(void *context, struct place place, const char *identity);
    void *context;
};

/* Returns 0, or an exit code after a message. No message quotes a value, which may be a secret. */
[[nodiscard]] int script_read(const struct cli *cli, const char *file, const void *data,
                              size_t size, const struct script_reader *reader);

#endif
