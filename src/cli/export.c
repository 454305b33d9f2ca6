/* SPDX-License-Identifier: MIT */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/quote.h"
#include "object.h"

/* `clusport export` prints the commands that recreate groups, on this cluster or another. */

static void print_quoted(const char *before, const char *text)
{
    const size_t size = quote_for_shell(NULL, 0, text, QUOTE_ALWAYS) + 1;
    char *word = or_exit(malloc(size));
    quote_for_shell(word, size, text, QUOTE_ALWAYS);
    printf("%s%s", before, word);
    free(word);
}

/* Prints the start of a command, with "--" before names that look like options. */
static void print_command(const char *command, const char *name, const char *other)
{
    fputs(command, stdout);
    print_quoted(*name == '-' || *other == '-' ? " -- " : " ", name);
    if (*other)
        print_quoted(" ", other);
}

/* Returns one text of a list, malloc'ed, and quoted if necessary. */
static char *quoted_word(const char *word)
{
    if (*word && !strpbrk(word, " \t\n'\"\\"))
        return or_exit(strdup(word));
    char *quoted = or_exit(malloc(strlen(word) * 4 + 3)), *end = quoted;
    *end++ = '\'';
    for (; *word; word++) {
        if (*word == '\'')
            end = stpcpy(end, "'\\'"); /* closes the quotes, adds a quote, and reopens them */
        *end++ = *word;
    }
    *end++ = '\'';
    *end = '\0';
    return quoted;
}

/* Returns NAME=VALUE, malloc'ed, or NULL if the value is empty. */
static char *property_assignment(const char *name, const json_t *value)
{
    char *whole = or_exit(strdup("")), *longer = NULL;
    if (json_is_array(value)) { /* blanks separate several texts */
        size_t i;
        json_t *one;
        json_array_foreach(value, i, one)
        {
            char *word = quoted_word(json_string_value(one));
            longer = join_two(whole, i ? " " : "", word);
            free(word);
            free(whole);
            whole = longer;
        }
    } else {
        free(whole);
        whole = json_is_string(value) ? or_exit(strdup(json_string_value(value)))
                                      : or_exit(json_dumps(value, JSON_ENCODE_ANY));
    }
    char *pair = *whole ? join_two(name, "=", whole) : NULL;
    free(whole);
    return pair;
}

/* Returns whether only Pacemaker clusters have this property. */
static bool is_pacemaker_property(const char *property)
{
    return strncmp(property, "Pacemaker.", 10) == 0;
}

static void print_properties(const json_t *properties)
{
    const char *name;
    json_t *value;
    json_object_foreach((json_t *)properties, name, value)
    {
        /* `create` already has the type, the script must start nothing, and another cluster has other nodes. */
        char *pair = strcmp(name, "Type") != 0 && strcmp(name, "PersistentState") != 0 &&
                             strcmp(name, "DefaultOwner") != 0 && !is_pacemaker_property(name)
                         ? property_assignment(name, value)
                         : NULL;
        if (pair)
            print_quoted(" ", pair);
        free(pair);
    }
}

/* Returns whether `create` would refuse the properties: they were set by --unchecked, or by a program. */
static bool needs_unchecked(struct cli *cli, const char *type, const json_t *properties)
{
    const char *name;
    json_t *value;
    char **pairs = or_exit(calloc(json_object_size(properties) + 1, sizeof(*pairs)));
    int count = 0;
    json_object_foreach((json_t *)properties, name, value)
    {
        pairs[count] = is_pacemaker_property(name) ? NULL : property_assignment(name, value);
        count += pairs[count] != NULL;
    }
    char *complaint = check_type_properties(cli, type, pairs, count, true);
    const bool is_refused = complaint != NULL;
    free(complaint);
    while (count > 0)
        free(pairs[--count]);
    free(pairs);
    return is_refused;
}

/* Names the omitted properties on standard error, where the administrator sees them, and not in the script. */
static void report_left_out(struct cli *cli, const char *owner, const json_t *properties)
{
    const char *name;
    json_t *value;
    json_object_foreach((json_t *)properties, name, value)
    {
        if (is_pacemaker_property(name) && strcmp(name, "Pacemaker.id") != 0)
            cli_note(cli, "left out of '%s': %s=%s", owner, name,
                     json_is_string(value) ? json_string_value(value) : "...");
    }
}

static void print_resource(struct cli *cli, const char *group, const json_t *alike, const json_t *r)
{
    const char *name = json_string_value(json_object_get(r, "name"));
    const char *type = json_string_value(json_object_get(r, "type"));
    const char *force = json_object_get(alike, name) ? " --force" : "";
    const char *unchecked = needs_unchecked(cli, type ? type : "", json_object_get(r, "properties"))
                                ? " --unchecked"
                                : "";
    if (*name == '-' || *group == '-') {
        print_quoted("clusport resource create --group=", group);
        print_quoted(" --type=", type ? type : "");
        printf("%s%s", force, unchecked);
        print_quoted(" -- ", name);
    } else {
        print_quoted("clusport resource create ", name);
        print_quoted(" --group ", group);
        print_quoted(" --type ", type ? type : "");
        printf("%s%s", force, unchecked);
    }
    print_properties(json_object_get(r, "properties"));
    report_left_out(cli, name, json_object_get(r, "properties"));
    if (*name == '-') {
        print_quoted("\nclusport resource set --common -- ", name);
    } else {
        print_quoted("\nclusport resource set ", name);
        fputs(" --common", stdout);
    }
    print_properties(json_object_get(r, "common"));
    putchar('\n');
}

/* These names look like others of their kind, so `create` accepts them only with --force. */
struct look_alikes {
    json_t *groups, *resources;
};

/* Returns an exit code: EXIT_FALSE if the group is left out. */
static int export_group(struct cli *cli, const char *name, const struct look_alikes *alike)
{
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_GROUP, name);
    if (!o.handle)
        return EXIT_ERROR;
    char *kind = pacemaker_kind(o.group);
    if (kind) {
        free(kind);
        cli_note(cli, "left out: '%s' was configured by Pacemaker's tools; cibadmin --query has it",
                 name);
        return EXIT_FALSE;
    }
    json_t *properties = ask_properties(o.group, CLUSCTL_GROUP_GET_PRIVATE_PROPERTIES);
    report_left_out(cli, name, properties);
    json_decref(properties);
    json_t *names = cli_object_resource_names(&o), *resources = or_exit(json_array()), *r, *on;
    json_t *common = ask_properties(o.group, CLUSCTL_GROUP_GET_COMMON_PROPERTIES);
    size_t i, k;
    json_array_foreach(names, i, r)
    {
        json_t *details = resource_details(cli, json_string_value(r));
        if (details)
            json_array_append_new(resources, details);
    }
    print_command(json_object_get(alike->groups, name) ? "clusport group create --force"
                                                       : "clusport group create",
                  name, "");
    print_command("\nclusport group set", name, "");
    print_properties(common);
    putchar('\n');
    json_decref(common);
    json_array_foreach(resources, i, r) print_resource(cli, name, alike->resources, r);
    json_array_foreach(resources, i, r)
    {
        const char *dependent = json_string_value(json_object_get(r, "name"));
        const char *expression = json_string_value(json_object_get(r, "depends_on_expression"));
        if (expression) {
            print_command("clusport resource depend", dependent, expression);
            putchar('\n');
            continue;
        }
        json_array_foreach(json_object_get(r, "depends_on"), k, on)
        {
            print_command("clusport resource depend", dependent, json_string_value(on));
            putchar('\n');
        }
    }
    bool all = json_array_size(resources) == json_array_size(names);
    json_decref(names);
    json_decref(resources);
    return all ? EXIT_DONE : EXIT_ERROR;
}

/* Prints the group's dependencies, after all groups are created. Omits those on groups that are not exported: another
 * cluster may lack them. */
static void export_order(struct cli *cli, const char *name, const json_t *exported)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_GROUP, name);
    if (!o.handle)
        return;
    json_t *before = group_provider_groups(o.group), *sets = group_provider_sets(o.group), *one,
           *other;
    size_t i, k;
    json_array_foreach(sets, i, one)
        cli_note(cli,
                 "left out of '%s': it starts after the set of groups '%s', which only a program "
                 "can make",
                 name, json_string_value(one));
    json_decref(sets);
    json_array_foreach(before, i, one)
    {
        bool is_there = false;
        json_array_foreach(exported, k, other) is_there = is_there || json_equal(one, other);
        if (!is_there) {
            cli_note(cli, "left out of '%s': it starts after '%s'", name, json_string_value(one));
            continue;
        }
        print_command("clusport group depend", name, json_string_value(one));
        putchar('\n');
    }
    json_decref(before);
}

#define MARK "Made by \"clusport export\""

/* Editors may end some or all lines with CR LF or with CR alone, and may put a byte order mark first. If its file has a CR, the
 * script runs a cleaned copy of itself. If it has no file, it checks the line end between the two quotes and names the cause.
 * - The script cannot begin with a comment: with CR alone the whole file is one line for the shell. The '#' at the end of the
 *   prologue hides the rest of that line.
 * - A byte order mark becomes part of the first word, so the first command may fail.
 * - $0 is not the script if the shell reads standard input, so the prologue looks for MARK in it. */
static const char prologue[] =
    ": '" MARK ". To run it: sh FILE' 2>/dev/null || :; cr=$(printf '\\r'); "
    "if grep -qs '" MARK "' \"$0\" && grep -q \"$cr\" \"$0\"; then "
    "sed '1s/^\\xef\\xbb\\xbf//; s/\\r$//' \"$0\" | tr '\\r' '\\n' | sh; exit; fi; case '\n"
    "' in *$cr*) "
    "echo 'This script has the line ends of Windows or old Macs. Run it from a file: sh FILE' >&2; "
    "exit 1 ;; esac #\n"
    "set -e\n";

static int verb_export(struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_open(cli);
    if (exit_code == 0)
        exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, ACCEPT_DASH);
    if (exit_code != EXIT_DONE)
        return exit_code;
    require_utf8(argc, argv);
    json_t *names = or_exit(json_array()), *name;
    for (int i = 1; i < argc; i++)
        json_array_append_new(names, or_exit(json_string(argv[i])));
    if (argc == 1) {
        json_decref(names);
        names = cluster_names(cli, CLUSTER_ENUM_GROUP);
        if (!names)
            return cli_last_error(cli, "cannot list", "groups");
    }
    size_t i;
    const struct look_alikes alike = {names_that_look_alike(cli, CLUSTER_ENUM_GROUP),
                                      names_that_look_alike(cli, CLUSTER_ENUM_RESOURCE)};
    fputs(prologue, stdout);
    json_t *exported = or_exit(json_array());
    json_array_foreach(names, i, name)
    {
        /* Every cluster has this group. */
        const bool is_there = argc == 1 && strcmp(json_string_value(name), "Cluster Group") == 0;
        int r = is_there ? EXIT_DONE : export_group(cli, json_string_value(name), &alike);
        if (r == EXIT_FALSE) /* without GROUP, a group that cannot be exported is no error */
            r = argc == 1 ? EXIT_DONE : EXIT_ERROR;
        else
            json_array_append(exported, name);
        exit_code = exit_code ? exit_code : r;
    }
    json_array_foreach(exported, i, name) export_order(cli, json_string_value(name), exported);
    json_decref(exported);
    json_decref(alike.groups);
    json_decref(alike.resources);
    json_decref(names);
    return fflush(stdout) == 0 ? exit_code : EXIT_ERROR;
}

const struct command command_export = {
    .name = "export",
    .arguments = "[GROUP...]",
    .summary = "prints the commands that recreate groups, here or elsewhere",
    .help = "clusport export web > web.sh; CLUSPORT_CLUSTER=other sh web.sh\n"
            "Without GROUP it exports all groups. The script starts nothing: `clusport group\n"
            "online` does that. Groups that Pacemaker's own tools have configured are left\n"
            "out and named on standard error.",
    .run = verb_export,
};
