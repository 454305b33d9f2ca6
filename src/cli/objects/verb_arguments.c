/* SPDX-License-Identifier: MIT */
#include "cli/objects/verb_arguments.h"

#include <string.h>

#include "cli/text/diagnostics.h"

#define SECRET_OPTION(a)                                                                           \
    {.name = "--secret",                                                                           \
     .list = &(a)->secrets,                                                                        \
     .wanted = "the name of a property, and takes its value from standard input"}
#define SECRET_FILE_OPTION(a)                                                                      \
    {.name = "--secret-file", .list = &(a)->secret_files, .wanted = "PROPERTY=PATH"}

/* Takes the options, which point into *ret, and then the name and at most `most` items. */
static int take_name_and_items(const struct cli *cli, enum cli_object_type kind, int argc,
                               char **argv, const struct option *options, unsigned accepted,
                               int most, struct verb_arguments *ret)
{
    *ret = (struct verb_arguments){};
    const int exit_code = cli_take_options(cli, &argc, argv, options, ACCEPT_DASH | accepted);
    if (exit_code != 0)
        return exit_code;
    if (argc < 2)
        return cli_usage(cli, "%s is missing", kind == CLI_GROUP ? "GROUP" : "RESOURCE");
    if (argc - 2 > most)
        return cli_bad_argument(cli, argv[2 + most]);
    for (int i = 0; i < ret->secret_files.count; i++) {
        const char *option = ret->secret_files.items[i], *equals = strchr(option, '=');
        if (!equals || equals == option || !equals[1])
            return cli_usage(cli, "--secret-file needs PROPERTY=PATH");
    }
    ret->name = argv[1];
    ret->items = argv + 2;
    ret->count = argc - 2;
    return 0;
}

int take_creation_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                            struct verb_arguments *ret)
{
    const bool is_group = kind == CLI_GROUP;
    const struct option options[] = {{.name = "--force", .is_given = &ret->is_forced},
                                     {.name = "--or-update", .is_given = &ret->may_exist},
                                     {.name = is_group ? NULL : "--group", .text = &ret->group},
                                     {.name = "--type", .text = &ret->type},
                                     {.name = "--common", .is_given = &ret->is_common},
                                     {.name = "--unchecked", .is_given = &ret->is_unchecked},
                                     SECRET_OPTION(ret),
                                     SECRET_FILE_OPTION(ret),
                                     {}};
    const int exit_code = take_name_and_items(
        cli, kind, argc, argv, options, is_group ? 0 : ACCEPT_PROPERTIES, is_group ? 0 : argc, ret);
    if (exit_code != 0 || is_group)
        return exit_code;
    if (ret->is_common && !ret->is_unchecked) /* it would lack its type's required properties */
        return cli_usage(cli, "--common needs --unchecked here; without either, both kinds of "
                              "properties are accepted");
    return ret->group && ret->type
               ? 0
               : cli_usage(cli, ret->group ? "--type is missing" : "--group is missing");
}

int take_setting_arguments(const struct cli *cli, enum cli_object_type kind, bool unsets, int argc,
                           char **argv, struct verb_arguments *ret)
{
    const struct option unchecked = {.name = "--unchecked", .is_given = &ret->is_unchecked};
    if (kind == CLI_GROUP) {
        const int exit_code = take_name_and_items(cli, kind, argc, argv,
                                                  (struct option[]){unchecked, {}}, 0, argc, ret);
        return exit_code || ret->count > 0
                   ? exit_code
                   : cli_usage(cli, "%s is missing", unsets ? "PROPERTY..." : "PROPERTY=VALUE...");
    }
    const struct option options[] = {{.name = "--common", .is_given = &ret->is_common},
                                     unsets ? (struct option){} : unchecked,
                                     SECRET_OPTION(ret),
                                     SECRET_FILE_OPTION(ret),
                                     {}};
    const int exit_code =
        take_name_and_items(cli, kind, argc, argv, options,
                            unsets ? ACCEPT_PROPERTY_NAMES : ACCEPT_PROPERTIES, argc, ret);
    /* After an option the list may be empty, as in a script with `--common $PROPERTIES`. */
    if (exit_code != 0 || ret->count + ret->secrets.count + ret->secret_files.count > 0 ||
        (!unsets && (ret->is_common || ret->is_unchecked)))
        return exit_code;
    return cli_usage(cli, "%s is missing", unsets ? "PROPERTY" : "PROPERTY=VALUE");
}

int take_owner_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                         struct verb_arguments *ret)
{
    bool is_any = false;
    const struct option options[] = {{.name = "--any", .is_given = &is_any}, {}};
    const int exit_code = take_name_and_items(cli, kind, argc, argv, options, 0, argc, ret);
    if (exit_code != 0 || is_any == (ret->count == 0))
        return exit_code;
    return cli_usage(cli,
                     is_any ? "--any takes no NODE" : "NODE... is missing; --any means all nodes");
}

int take_dependency_arguments(const struct cli *cli, enum cli_object_type kind, int argc,
                              char **argv, struct verb_arguments *ret)
{
    const struct option options[] = {{.name = "--or-update", .is_given = &ret->may_exist}, {}};
    const int exit_code = take_name_and_items(cli, kind, argc, argv, options, 0, 1, ret);
    return exit_code || ret->count == 1
               ? exit_code
               : cli_usage(cli, "%s is missing",
                           kind == CLI_GROUP ? "EARLIER-GROUP" : "PROVIDER|EXPRESSION");
}

int take_renaming_arguments(const struct cli *cli, enum cli_object_type kind, int argc, char **argv,
                            struct verb_arguments *ret)
{
    const struct option options[] = {{.name = "--force", .is_given = &ret->is_forced}, {}};
    const int exit_code = take_name_and_items(cli, kind, argc, argv, options, 0, 1, ret);
    return exit_code || ret->count == 1 ? exit_code : cli_usage(cli, "NEW-NAME is missing");
}

int take_group_deletion_arguments(const struct cli *cli, int argc, char **argv,
                                  struct verb_arguments *ret)
{
    const struct option options[] = {{.name = "--recursive", .is_given = &ret->is_recursive}, {}};
    return take_name_and_items(cli, CLI_GROUP, argc, argv, options, 0, 0, ret);
}
