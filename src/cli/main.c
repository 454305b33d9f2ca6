/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <clusapi.h>

#include "base/macro.h"
#include "base/quote.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/invocation.h"
#include "cli/options.h"
#include "cli/request_options.h"
#include "cli/session/connection.h"
#include "cli/session/from.h"
#include "cli/session/supervision.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/suggest.h"
#include "cli/text/text.h"

#define COMMAND(name, description) &command_##name,
static const struct command *const commands[] = {
#include "cli/commands.def"
};
#undef COMMAND

static void print_help(void)
{
    puts("Usage: clusport [--cluster NAME | --host HOST] [--format text|json] COMMAND ...\n"
         "\n"
         "Shows, changes and watches a cluster.\n"
         "\n"
         "Commands:");
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
        printf("  %-10s %s\n", commands[i]->name, commands[i]->summary);
    puts("\n"
         "Options:\n"
         "  --cluster NAME       the cluster or node with this name, from any\n"
         "                       machine with a Kerberos ticket ($CLUSPORT_CLUSTER)\n"
         "  --host [USER@]HOST   the cluster of another machine, over ssh; several\n"
         "                       nodes as in node1,node2,node3\n"
         "  --socket PATH        the service's socket (default: $CLUSPORT_SOCKET, then\n"
         "                       /run/clusport/clusport.sock); with --host, on HOST\n"
         "  --from PATH          no cluster, but Pacemaker's files or a support report;\n"
         "                       for " FROM_COMMANDS "\n"
         "  --format text|json   output format; may also follow the command\n"
         "  --help, --version\n"
         "\n"
         "Exit codes: 0 success or true, 1 error, 2 usage, 3 false, 124 timed out.\n"
         "See `clusport help COMMAND` and clusport(1) for details.");
}

static void print_verb_usage(const struct command *command, const struct verb *verb)
{
    int column = printf("clusport %s %s", command->name, verb->name) + 7;
    if (*verb->arguments) {
        putchar(' ');
        column = print_wrapped(verb->arguments, column + 1, 11);
    }
    const char *shared = request_options_usage(verb);
    if (*shared) {
        const bool fits = column + 1 + text_width(shared) <= MIN(terminal_width(), 80);
        printf(fits ? " " : "\n           ");
        print_wrapped(shared, fits ? column + 1 : 11, 11);
    }
    putchar('\n');
}

static void print_command_help(const struct command *command)
{
    if (command->arguments)
        printf("Usage: clusport %s %s\n", command->name, command->arguments);
    for (const struct verb *verb = command->verbs; verb && verb->name; verb++) {
        fputs(verb == command->verbs ? "Usage: " : "       ", stdout);
        print_verb_usage(command, verb);
    }
    printf("\n%s\n", command->summary);
    if (command->help)
        printf("\n%s\n", command->help);
    if (command != &command_version)
        printf("\nclusport-%s(1) says more.\n", command->name);
}

/* Checks the number of arguments against the verb's usage: "GROUP NEW-NAME" takes two,
 * "KEY [VALUE]" one or two, "GROUP NODE..." two or more. Returns 0 or an exit code. */
static int check_argument_count(const struct cli *cli, int count, char **given)
{
    int known = 0;
    size_t length;
    for (const char *word = cli->verb->arguments; *word;
         word += length + strspn(word + length, " ")) {
        length = strcspn(word, " ");
        if (known++ >= count && *word != '[')
            return cli_usage(cli, "%.*s is missing", (int)length, word);
    }
    return count > known && !strstr(cli->verb->arguments, "...")
               ? cli_bad_argument(cli, given[known])
               : 0;
}

static const struct verb *find_verb(const struct command *command, const char *name)
{
    const char *same = strcmp(name, "start") == 0  ? "online"
                       : strcmp(name, "stop") == 0 ? "offline"
                                                   : name;
    for (const struct verb *verb = command->verbs; verb->name; verb++)
        if (strcmp(verb->name, same) == 0)
            return verb;
    return NULL;
}

static int refuse_verb(const struct cli *cli, const char *given)
{
    char *known = or_exit(strdup(""));
    struct suggestion s = {.given = given ? given : ""};
    for (const struct verb *verb = cli->command->verbs; verb->name; verb++) {
        suggestion_consider(&s, verb->name);
        append_piece(&known, ", ", verb->name);
    }
    char *suggested = suggestion_text(&s);
    int exit_code =
        given ? cli_usage(cli, "there is no '%s'; there are: %s%s", given, known, suggested)
              : cli_usage(cli, "missing action; choose one of: %s", known);
    free(suggested);
    free(known);
    return exit_code;
}

static int run_verb(struct cli *cli, int argc, char **argv)
{
    if (argc > 2 && strcmp(argv[1], "--") == 0) { /* the verb's arguments follow the "--" */
        char *dashes = argv[1];
        argv[1] = argv[2];
        argv[2] = dashes;
    }
    cli->verb = argc > 1 ? find_verb(cli->command, argv[1]) : NULL;
    if (!cli->verb)
        return refuse_verb(cli, argv[1]);
    argc--;
    argv++;
    int exit_code = take_request_options(cli, &argc, argv);
    /* A verb with options of its own parses them itself. */
    if (exit_code == 0 && !strstr(cli->verb->arguments, "--")) {
        exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, ACCEPT_DASH);
        if (exit_code == 0)
            exit_code = check_argument_count(cli, argc - 1, argv + 1);
    }
    if (exit_code == 0 && !cli->verb->opens_cluster)
        exit_code = cli_open_for_verb(cli);
    if (exit_code == 0)
        exit_code = send_request_options(cli);
    return exit_code ? exit_code : cli->verb->run(cli, argc, argv);
}

static const struct command *find_command(const char *name)
{
    for (size_t i = 0; i < ARRAY_SIZE(commands); i++)
        if (strcmp(commands[i]->name, name) == 0)
            return commands[i];
    return NULL;
}

static int refuse_command(const struct cli *cli, const char *given)
{
    if (is_from_option(given))
        return refuse_from_option(cli);
    struct suggestion s = {.given = given};
    const bool is_option = given[0] == '-';
    for (size_t i = 0; !is_option && i < ARRAY_SIZE(commands); i++)
        suggestion_consider(&s, commands[i]->name);
    if (is_option)
        suggest_global_options(&s);
    char *suggested = suggestion_text(&s);
    int exit_code = is_option ? cli_usage(cli, "'%s' is not understood%s", given, suggested)
                              : cli_usage(cli, "there is no command '%s'%s", given, suggested);
    free(suggested);
    return exit_code;
}

/* People often type a verb first. Returns the command that it most likely belongs to, or NULL. */
static const char *find_command_of_verb(const char *word)
{
    static const char *const pairs[][2] = {
        {"online", "resource"}, {"offline", "resource"}, {"start", "resource"},
        {"stop", "resource"},   {"restart", "resource"}, {"create", "resource"},
        {"delete", "resource"}, {"show", "resource"},    {"move", "group"},
        {"drain", "node"},      {"pause", "node"},       {"resume", "node"},
    };
    for (size_t i = 0; i < ARRAY_SIZE(pairs); i++)
        if (strcmp(word, pairs[i][0]) == 0)
            return pairs[i][1];
    return NULL;
}

/* A shell gives the CR of a Windows line end to the last argument. Each export begins with `group
 * create`, so its refusal stops the script before any change. Returns 0 or an exit code. */
static int check_script_line_end(const struct cli *cli, int argc, char **argv)
{
    static const char advice[] = "the last argument ends with a carriage return; save a script "
                                 "with LF line ends, or give an export to `clusport apply FILE`";
    if (!*argv[argc - 1] || strchr(argv[argc - 1], '\0')[-1] != '\r')
        return 0;
    if (cli->command == &command_group && argc > 2 && strcmp(argv[2], "create") == 0)
        return cli_usage(cli, "%s", advice);
    cli_note(cli, "warning: %s", advice);
    return 0;
}

int main(int argc, char **argv)
{
    static struct cli cli;
    invocation_begin(&cli);
    const int given_count = argc;
    _cleanup_free_ char **given = or_exit(calloc((size_t)argc + 1, sizeof(*argv)));
    memcpy(given, argv, (size_t)argc * sizeof(*argv));

    for (int i = 1; i < argc && !cli.command; i++) {
        if (strcmp(argv[i], "--socket") == 0 || strcmp(argv[i], "--format") == 0 ||
            strcmp(argv[i], "--state") == 0 || strcmp(argv[i], "--host") == 0 ||
            strcmp(argv[i], "--cluster") == 0 || strcmp(argv[i], "--from") == 0)
            i++;
        else if (argv[i][0] != '-')
            cli.command = find_command(argv[i]);
    }
    int r = take_global_options(&cli, &argc, argv);
    if (r == 0 && argc > 1 && strcmp(argv[1], "help") == 0) {
        if (argc > 2 && !cli.command)
            return refuse_command(&cli, argv[2]);
        r = -1;
    }
    if (r == -1) {
        if (cli.command)
            print_command_help(cli.command);
        else
            print_help();
        return EXIT_DONE;
    }
    if (r == 0 && cli.command && cli.command->reads_files)
        r = take_from_options(&cli, &argc, argv);
    if (r)
        return r;
    if (argc > 1 && strcmp(argv[1], "--") == 0) {
        argc--;
        argv++;
    }
    if (argc < 2) {
        print_help();
        return EXIT_USAGE;
    }
    const char *name = strcmp(argv[1], "--version") == 0 ? "version" : argv[1];
    cli.command = find_command(name);
    const char *missing = cli.command ? NULL : find_command_of_verb(name);
    if (missing && argc > 2 && find_command(argv[2]))
        return cli_usage(&cli, "the command comes before its action: clusport %s %s%s%s", argv[2],
                         name, argc > 3 ? " " : "", argc > 3 ? shell_escaped(argv[3]) : "");
    if (missing)
        return cli_usage(&cli, "the kind of object is missing; for example: clusport %s %s%s%s",
                         missing, name, argc > 2 ? " " : "",
                         argc > 2 ? shell_escaped(argv[2]) : "");
    if (!cli.command)
        return refuse_command(&cli, name);

    r = check_script_line_end(&cli, argc, argv);
    if (r)
        return r;
    /* The server chooses the cluster itself, because ssh's forwarding ends at an exec. */
    if (cli.command == &command_serve)
        return cli.command->run(&cli, given_count, given);
    r = cli_choose_cluster(&cli);
    if (r)
        return r;
    const char *path = find_path_without_from(&cli, argc - 1, argv + 1);
    int exit_code = cli.command->verbs ? run_verb(&cli, argc - 1, argv + 1)
                                       : cli.command->run(&cli, argc - 1, argv + 1);
    if (path && !cli.json && (exit_code == EXIT_ERROR || exit_code == EXIT_USAGE))
        cli_note(&cli, "to read Pacemaker's files, write --from %s", shell_escaped(path));
    return invocation_end(&cli, exit_code);
}
