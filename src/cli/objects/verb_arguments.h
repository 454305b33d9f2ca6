/* SPDX-License-Identifier: MIT */
#ifndef CLI_OBJECTS_VERB_ARGUMENTS_H
#define CLI_OBJECTS_VERB_ARGUMENTS_H

#include "cli/cli.h"
#include "cli/options.h"

/* Parses the arguments of the verbs that configure groups and resources. The verbs and `apply` both
 * call these functions, so that a line means the same to a shell and in a file. */

struct verb_arguments {
    const char *name;
    char **items; /* the properties, the nodes, the provider or the new name; they are in argv */
    int count;
    const char *group, *type;
    /* These have NAME, and NAME=PATH. argv has room for one more item for each. */
    struct value_list secrets, secret_files;
    bool is_common, is_unchecked, is_forced, is_recursive, may_exist;
};

/* argv[0] is the verb. These functions return 0, or an exit code after a message. */
int take_creation_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                            struct verb_arguments *ret);
int take_setting_arguments(const struct cli *cli, enum cli_object_type kind, bool unsets, int argc,
                           char **argv, struct verb_arguments *ret);
/* After --any there are no items. */
int take_owner_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                         struct verb_arguments *ret);
int take_dependency_arguments(const struct cli *cli, enum cli_object_type kind, int argc,
                              char **argv, struct verb_arguments *ret);
int take_renaming_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                            struct verb_arguments *ret);
int take_group_deletion_arguments(const struct cli *cli, int argc, char **argv,
                                  struct verb_arguments *ret);

/* Returns whether the provider of `resource depend` is an expression, if no resource has that
 * name. */
static inline bool is_dependency_expression(const char *provider)
{
    return *provider == '(' || *provider == '[';
}

#endif
