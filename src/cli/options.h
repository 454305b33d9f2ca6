/* SPDX-License-Identifier: MIT */
#ifndef CLI_OPTIONS_H
#define CLI_OPTIONS_H

#include <clusapi.h>

#include "cli/cli.h"
#include "cli/text/suggest.h"

#define MAX_VALUES 64
struct value_list {
    const char *items[MAX_VALUES];
    int count;
};

/* An option has a name and a variable that receives its value. Exactly one of `is_given`, `text`,
 * `duration_ms` and `list` is set. */
struct option {
    const char *name; /* name with its dashes */
    bool *is_given;   /* for an option without a value */
    const char **text;
    DWORD *duration_ms;
    struct value_list *list; /* for an option that may be repeated */
    const char *wanted;      /* description of the value for error messages, or NULL */
};

enum {
    /* any name may begin with a single "-"; the name of an existing group or resource may begin
     * with "--" */
    ACCEPT_DASH = 1,
    ACCEPT_PROPERTIES = 2,    /* after the first name "--x=1" may be a property */
    ACCEPT_PROPERTY_NAMES = 4 /* after the first name "--x" may be the name of a property */
};

/* Offers the options that all commands have as candidates for the suggestion. */
void suggest_global_options(struct suggestion *s);

/* Removes the options and the first "--" from argv, wherever they are; the other arguments stay
 * after argv[0]. No argument after "--" is an option. `options` ends with an entry without a name.
 * Returns 0 or an exit code. */
int cli_take_options(const struct cli *cli, int *argc, char **argv, const struct option *options,
                     unsigned accepted);
/* Removes only these options from argv, up to "--", and leaves all else for cli_take_options().
 * Returns 0 or an exit code. */
int cli_take_known_options(const struct cli *cli, int *argc, char **argv,
                           const struct option *options);
/* Works as cli_take_options(), for a command that takes exactly one name. If the name is missing,
 * the error is "`what` is missing". */
int cli_take_name(const struct cli *cli, int *argc, char **argv, const struct option *options,
                  unsigned accepted, const char *what, const char **ret);

/* Refuses all options and arguments. Returns 0 or an exit code. */
int cli_take_no_arguments(const struct cli *cli, int argc, char **argv);
/* Returns whether the arguments of `registry set` are exactly KEY VALUE DATA [--type TYPE]. All
 * three are required, so none of them can be an option, and they may begin with "--". argv[0] is
 * the verb. */
bool registry_set_is_positional(int argc, char **argv);

#endif
