/* SPDX-License-Identifier: MIT */
#include "cli/options.h"

#include <stdlib.h>
#include <string.h>
#include <unistr.h>

#include "base/edit_distance.h"
#include "base/macro.h"
#include "cli/objects/object.h"
#include "cli/session/from.h"
#include "cli/text/diagnostics.h"
#include "cli/text/quantity.h"
#include "cli/text/text.h"

/* This file separates a command's options from its other arguments. */

/* Returns the option that `given` names, or NULL. *ret_value is the text after "=", or NULL. */
static const struct option *find_given_option(const struct option *options, const char *given,
                                              const char **ret_value)
{
    const size_t length = strcspn(given, "=");
    for (; options->name; options++) {
        const bool has_value = !options->is_given;
        if (strlen(options->name) != length || strncmp(options->name, given, length) != 0 ||
            (given[length] && !has_value))
            continue;
        *ret_value = given[length] ? given + length + 1 : NULL;
        return options;
    }
    return NULL;
}

void suggest_global_options(struct suggestion *s)
{
    static const char *const names[] = {"--format", "--socket",  "--host", "--cluster",
                                        "--help",   "--version", NULL};
    for (const char *const *name = names; *name; name++)
        suggestion_consider(s, *name);
}

static int refuse_option(const struct cli *cli, const struct option *options, const char *given)
{
    if (strcmp(given, "--json") == 0)
        return cli_usage(cli, "'--json' is not understood; did you mean '--format json'?");
    if (is_from_option(given))
        return refuse_from_option(cli);
    char *name = or_exit(strndup(given, strcspn(given, "=")));
    struct suggestion s = {.given = name};
    for (; options->name; options++)
        suggestion_consider(&s, options->name);
    if (cli->command && cli->command->reads_files)
        suggestion_consider(&s, "--from");
    suggest_global_options(&s);
    if (cli->verb && cli->verb->effect != EFFECT_NONE)
        suggestion_consider(&s, "--reason");
    if (cli->verb && cli->verb->effect == EFFECT_PREVIEWED) {
        suggestion_consider(&s, "--dry-run");
        suggestion_consider(&s, "--safe");
        suggestion_consider(&s, "--accept-data-loss");
    }
    char *suggested = suggestion_text(&s);
    /* A value in a file may be a secret, and the message may reach the log of a pipeline. */
    int exit_code = cli_usage(
        cli, "'%s' is not understood%s%s", is_complaint_about_file() ? name : given, suggested,
        *suggested || strncmp(given, "--", 2) != 0 ? "" : "; if it is a name, put '--' before it");
    free(suggested);
    free(name);
    return exit_code;
}

/* Returns 0, or the exit code if the value is wrong. */
static int store_value(const struct cli *cli, const struct option *o, const char *value)
{
    if (!value)
        return cli_usage(cli, "%s needs %s", o->name,
                         o->wanted        ? o->wanted
                         : o->duration_ms ? "a duration like 30s or 5m"
                                          : "a value");
    if (o->duration_ms) {
        char *complaint = read_duration(value, o->duration_ms);
        int exit_code = complaint ? cli_usage(cli, "%s: %s", o->name, complaint) : 0;
        free(complaint);
        return exit_code;
    }
    if (o->text)
        *o->text = value;
    if (o->list && o->list->count == MAX_VALUES)
        return cli_usage(cli, "%s is given more than %d times", o->name, MAX_VALUES);
    if (o->list)
        o->list->items[o->list->count++] = value;
    return 0;
}

/* Stores the option at argv[*at]. If it has no value after "=", it takes the next argument, and
 * advances *at. */
static int store_option(const struct cli *cli, const struct option *o, const char *value, int argc,
                        char **argv, int *at)
{
    if (o->is_given) {
        *o->is_given = true;
        return 0;
    }
    if (!value && *at + 1 < argc)
        value = argv[++*at];
    return store_value(cli, o, value);
}

/* As the name of a property, a typo in --dry-run or --safe would let the change happen. They take
 * no value, so "--save=1" is a property, as in the exports of earlier releases. */
static bool resembles_precaution(const char *name, bool has_value)
{
    if (strlen(name) > LONGEST_SLIPS)
        return false;
    if (has_value)
        return edit_distance(name, "--dry-run") <= 1 || edit_distance(name, "--safe") == 0;
    struct suggestion s = {.given = name};
    suggestion_consider(&s, "--dry-run");
    return *s.best || edit_distance(name, "--safe") <= 1;
}

static bool resembles_option(const struct option *options, const char *given)
{
    _cleanup_free_ char *name = or_exit(strndup(given, strcspn(given, "=")));
    struct suggestion s = {.given = name};
    for (; options->name; options++)
        suggestion_consider(&s, options->name);
    return *s.best || resembles_precaution(name, strchr(given, '=') != NULL);
}

static bool is_existing_name(const struct cli *cli, enum cli_object_type type, const char *given)
{
    if (!cli->cluster || u8_check((const uint8_t *)given, strlen(given)))
        return false;
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, type, given);
    return o.handle;
}

/* Returns whether an argument that begins with "-" and names no option is a name or a property, and
 * not a typo. */
static bool is_plain_argument(const struct cli *cli, const struct option *options,
                              const char *given, unsigned accepted, bool follows_name)
{
    if ((accepted & ACCEPT_DASH) && (given[1] != '-' || is_existing_name(cli, CLI_GROUP, given) ||
                                     is_existing_name(cli, CLI_RESOURCE, given)))
        return true;
    return follows_name &&
           (accepted & (strchr(given, '=') ? ACCEPT_PROPERTIES : ACCEPT_PROPERTY_NAMES)) &&
           !resembles_option(options, given);
}

int cli_take_options(const struct cli *cli, int *argc, char **argv, const struct option *options,
                     unsigned accepted)
{
    int kept = 1, i = 1;
    for (; i < *argc && strcmp(argv[i], "--") != 0; i++) {
        const char *value = NULL;
        const struct option *o =
            argv[i][0] == '-' ? find_given_option(options, argv[i], &value) : NULL;
        if (argv[i][0] != '-' || !argv[i][1] ||
            (!o && is_plain_argument(cli, options, argv[i], accepted, kept > 1))) {
            argv[kept++] = argv[i];
        } else if (!o) {
            return refuse_option(cli, options, argv[i]);
        } else {
            int exit_code = store_option(cli, o, value, *argc, argv, &i);
            if (exit_code != 0)
                return exit_code;
        }
    }
    for (i++; i < *argc; i++) /* the arguments after "--" */
        argv[kept++] = argv[i];
    if (kept < *argc)
        argv[kept] = NULL;
    *argc = kept;
    return 0;
}

int cli_take_known_options(const struct cli *cli, int *argc, char **argv,
                           const struct option *options)
{
    int kept = 1, i = 1;
    for (; i < *argc && strcmp(argv[i], "--") != 0; i++) {
        const char *value = NULL;
        const struct option *o = find_given_option(options, argv[i], &value);
        const int exit_code = o ? store_option(cli, o, value, *argc, argv, &i) : 0;
        if (exit_code != 0)
            return exit_code;
        if (!o)
            argv[kept++] = argv[i];
    }
    for (; i < *argc; i++)
        argv[kept++] = argv[i];
    argv[kept] = NULL;
    *argc = kept;
    return 0;
}

int cli_take_name(const struct cli *cli, int *argc, char **argv, const struct option *options,
                  unsigned accepted, const char *what, const char **ret)
{
    int exit_code = cli_take_options(cli, argc, argv, options, accepted);
    if (exit_code != 0)
        return exit_code;
    if (*argc < 2)
        return cli_usage(cli, "%s is missing", what);
    if (*argc > 2)
        return cli_bad_argument(cli, argv[2]);
    *ret = argv[1];
    return 0;
}

int cli_take_no_arguments(const struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, 0);
    return exit_code == 0 && argc > 1 ? cli_bad_argument(cli, argv[1]) : exit_code;
}

bool registry_set_is_positional(int argc, char **argv)
{
    return (argc == 4 || (argc == 6 && strcmp(argv[4], "--type") == 0)) &&
           strcmp(argv[1], "--") != 0;
}
