/* SPDX-License-Identifier: MIT */
#include "cli/invocation.h"

#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/signals.h"
#include "cli/options.h"
#include "cli/text/diagnostics.h"

void invocation_begin(struct cli *cli)
{
    signals_reset_inherited(NULL);
    signals_let_end_process_1();
    /* The locale gives only the widths of characters. Text is UTF-8 without it too. */
    if (!setlocale(LC_CTYPE, "C.UTF-8"))
        setlocale(LC_CTYPE, "");
    cli->color = isatty(STDOUT_FILENO) && !getenv("NO_COLOR");
}

/* Returns whether argv[*at] is this option. Its value follows "=" or is the next argument;
 * *ret_value is NULL if it is missing. */
static bool is_option(const char *name, char **argv, int argc, int *at, const char **ret_value)
{
    size_t length = strlen(name);
    const char *given = argv[*at];
    if (strncmp(given, name, length) != 0 || (given[length] != '=' && given[length] != '\0'))
        return false;
    *ret_value = given[length] == '=' ? given + length + 1 : *at + 1 < argc ? argv[++*at] : NULL;
    return true;
}

/* Returns whether JSON is requested. This is checked first, because errors in the other options
 * must be JSON too. */
static bool has_json_format(int argc, char **argv)
{
    const char *value = NULL;
    for (int i = 1; i < argc && strcmp(argv[i], "--") != 0; i++)
        if (is_option("--format", argv, argc, &i, &value))
            return value && strcasecmp(value, "json") == 0;
    return false;
}

/* Removes these options from argv, and leaves all others. Returns 0, -1 for --help, or an exit
 * code. */
static int take_listed_options(struct cli *cli, int *argc, char **argv,
                               const struct option *options)
{
    int kept = 1, i;
    for (i = 1; i < *argc && strcmp(argv[i], "--") != 0; i++) {
        const char *given = argv[i], *value = NULL;
        const struct option *o = options;
        if (strcmp(given, "--help") == 0 || strcmp(given, "-h") == 0)
            return -1;
        while (o->name && !is_option(o->name, argv, *argc, &i, &value))
            o++;
        if (!o->name)
            argv[kept++] = argv[i];
        else if (!value)
            return cli_usage(cli, "%s needs a value", given);
        else
            *o->text = value;
    }
    for (; i < *argc; i++)
        argv[kept++] = argv[i];
    argv[kept] = NULL;
    *argc = kept;
    return 0;
}

int take_global_options(struct cli *cli, int *argc, char **argv)
{
    const char *format = "text";
    /* For the lists --state is an option of their own, and other commands refuse it. */
    const bool reads_state_folder = cli->command && strcmp(cli->command->name, "status") == 0;
    const struct option options[] = {
        {.name = "--format", .text = &format},
        {.name = "--socket", .text = &cli->socket},
        {.name = "--host", .text = &cli->host},
        {.name = reads_state_folder ? "--state" : NULL, .text = &cli->state},
        {0}};
    complain_as_json(has_json_format(*argc, argv));
    int r = take_listed_options(cli, argc, argv, options);
    /* --cluster is younger than scripts that store data such as "--cluster=shop". */
    const bool is_data = r == 0 && *argc > 2 && strcmp(argv[1], "registry") == 0 &&
                         strcmp(argv[2], "set") == 0 &&
                         registry_set_is_positional(*argc - 2, argv + 2);
    if (r == 0 && !is_data)
        r = take_listed_options(cli, argc, argv,
                                (struct option[]){{.name = "--cluster", .text = &cli->name}, {0}});
    if (r != 0)
        return r;
    if (strcasecmp(format, "json") != 0 && strcasecmp(format, "text") != 0)
        return cli_usage(cli, "--format must be text or json, not '%s'", format);
    cli->json = strcasecmp(format, "json") == 0;
    complain_as_json(cli->json);
    return 0;
}

int invocation_end(struct cli *cli, int exit_code)
{
    if (cli->cluster)
        CloseCluster(cli->cluster);
    if (fflush(stdout) != 0 || ferror(stdout))
        return cli_fail(cli, 0, "the output could not be written; is a disk full?");
    return exit_code;
}
