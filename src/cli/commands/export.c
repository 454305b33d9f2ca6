/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/macro.h"
#include "base/quote.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/commands/export_values.h"
#include "cli/objects/enums.h"
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/look_alike.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/objects/resource_details.h"
#include "cli/objects/type_definition.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* `clusport export` prints the commands that create or update groups, on this cluster or another.
 * People keep the script in version control, so it has no times and no ids, and each of its
 * commands can be repeated. */

struct script {
    struct cli *cli;
    FILE *commands;       /* in memory, because the head of the script depends on them */
    bool has_line_feed;   /* a word uses $nl */
    json_t *alike_groups; /* names that look like others, and so need --force */
    json_t *alike_resources;
    struct export_secrets secrets;
};

/* Writes a line feed as $nl, because an editor may change the line ends of the file. */
static void put_script_word(struct script *s, const char *before, const char *text)
{
    const size_t size = quote_for_shell(NULL, 0, text, QUOTE_ALWAYS) + 1;
    char *word = or_exit(malloc(size));
    quote_for_shell(word, size, text, QUOTE_ALWAYS);
    fputs(before, s->commands);
    for (const char *c = word; *c; c++) {
        s->has_line_feed = s->has_line_feed || *c == '\n';
        if (*c == '\n')
            fputs("'\"$nl\"'", s->commands);
        else
            fputc(*c, s->commands);
    }
    free(word);
}

/* Writes the remaining arguments, which may be NULL. The comment sign hides the CR of a Windows
 * line end from the shell. */
static void end_command(struct script *s, const json_t *words)
{
    size_t i;
    json_t *word;
    json_array_foreach (words, i, word)
        put_script_word(s, " ", json_string_value(word));
    fputs(" #\n", s->commands);
}

/* Writes the masked values as comments, after the commands of their object. */
static void put_masked_values(struct script *s)
{
    for (size_t i = 0; i < json_array_size(s->secrets.masked); i++) {
        _cleanup_free_ char *safe =
            escape_controls(json_string_value(json_array_get(s->secrets.masked, i)), "");
        fprintf(s->commands, "# Also set this, with its password: %s\n", safe);
    }
    json_array_clear(s->secrets.masked);
}

/* Writes the start of a command, with "--" before names that look like options. */
static void begin_command(struct script *s, const char *command, const char *name,
                          const char *other)
{
    fprintf(s->commands, "clusport %s", command);
    put_script_word(s, *name == '-' || *other == '-' ? " -- " : " ", name);
    if (*other)
        put_script_word(s, " ", other);
}

static void put_dependency(struct script *s, const char *command, const char *name,
                           const char *provider)
{
    begin_command(s, command, name, provider);
    end_command(s, NULL);
}

/* Returns whether `create` may refuse the properties: they were set by --unchecked, or by a
 * program. */
static bool needs_unchecked(struct cli *cli, const char *type, const json_t *values)
{
    const size_t count = json_array_size(values);
    char **pairs = or_exit(calloc(count + 1, sizeof(*pairs)));
    for (size_t i = 0; i < count; i++)
        pairs[i] = (char *)json_string_value(json_array_get(values, i));
    char *complaint = check_type_properties(cli, type, pairs, (int)count);
    if (!complaint)
        complaint = find_required_property(cli, type, pairs, (int)count);
    const bool is_refused = complaint != NULL;
    free(complaint);
    free(pairs);
    return is_refused;
}

static bool has_word_like_option(const json_t *words)
{
    for (size_t i = 0; i < json_array_size(words); i++)
        if (*json_string_value(json_array_get(words, i)) == '-')
            return true;
    return false;
}

/* Returns whether the resource still exists. */
static bool put_resource(struct script *s, const char *group, const json_t *r)
{
    const char *name = json_text_field(r, "name");
    _cleanup_object_ struct cli_object o = cli_object_open(s->cli, CLI_RESOURCE, name);
    if (!o.handle)
        return false;
    char *type = read_real_type(o.resource);
    json_t *values = export_private_values(s->cli, &o, type, &s->secrets);
    const bool has_dash = *name == '-' || *group == '-' || has_word_like_option(values);
    fputs("clusport resource create --or-update", s->commands);
    if (!has_dash)
        put_script_word(s, " ", name);
    put_script_word(s, has_dash ? " --group=" : " --group ", group);
    put_script_word(s, has_dash ? " --type=" : " --type ", type);
    fputs(json_object_get(s->alike_resources, name) ? " --force" : "", s->commands);
    fputs(needs_unchecked(s->cli, type, values) ? " --unchecked" : "", s->commands);
    if (has_dash)
        put_script_word(s, " -- ", name);
    end_command(s, values);
    json_decref(values);
    values = export_common_values(s->cli, &o, type, &s->secrets);
    if (json_array_size(values) > 0) {
        begin_command(s, "resource set --common", name, "");
        end_command(s, values);
    }
    put_masked_values(s);
    free(type);
    json_decref(values);
    return true;
}

static void put_resource_dependencies(struct script *s, const json_t *r)
{
    const char *command = "resource depend --or-update", *name = json_text_field(r, "name");
    const char *expression = json_text_field(r, "depends_on_expression");
    size_t i;
    json_t *provider;
    if (*expression)
        put_dependency(s, command, name, expression);
    else
        json_array_foreach (json_object_get(r, "depends_on"), i, provider)
            put_dependency(s, command, name, json_string_value(provider));
}

/* Writes the resources, and then their dependencies. Returns whether all of them could be read. */
static bool put_resources(struct script *s, const char *group, const json_t *names)
{
    json_t *resources = or_exit(json_array()), *r;
    size_t i;
    json_array_foreach (names, i, r) {
        json_t *details = resource_details(s->cli, json_string_value(r));
        if (details && put_resource(s, group, details))
            json_array_append(resources, details);
        json_decref(details);
    }
    json_array_foreach (resources, i, r)
        put_resource_dependencies(s, r);
    const bool has_all = json_array_size(resources) == json_array_size(names);
    json_decref(resources);
    return has_all;
}

static bool may_change_group(struct cli *cli, const char *name)
{
    DWORD granted = 0;
    _cleanup_free_ WCHAR *wide = wide_from_text(name);
    HGROUP group = OpenClusterGroupEx(cli->cluster, wide, MAXIMUM_ALLOWED, &granted);
    if (group)
        CloseClusterGroup(group);
    return granted & GENERIC_ALL;
}

/* Returns an exit code: EXIT_FALSE if the group is left out. With `is_implied` the script creates
 * the group only if it has resources or settings. */
static int export_group(struct script *s, const char *name, bool is_implied)
{
    _cleanup_object_ struct cli_object o = cli_object_open(s->cli, CLI_GROUP, name);
    if (!o.handle)
        return EXIT_ERROR;
    char *kind = pacemaker_kind(o.group);
    if (kind) {
        free(kind);
        cli_note(s->cli, "left out: '%s' was configured by Pacemaker's tools; see cibadmin --query",
                 name);
        return EXIT_FALSE;
    }
    json_t *properties = ask_properties(o.group, CLUSCTL_GROUP_GET_PRIVATE_PROPERTIES);
    export_report_settings(s->cli, name, properties);
    s->secrets.is_reader = !may_change_group(s->cli, name);
    json_t *names = cli_object_resource_names(&o);
    json_t *common = export_common_values(s->cli, &o, NULL, &s->secrets);
    if (strcmp(property_text(properties, SINGLE_NODE), "1") == 0)
        json_array_append_new(common, json_string(SINGLE_NODE "=1"));
    json_decref(properties);
    if (!is_implied || json_array_size(names) > 0 || json_array_size(common) > 0) {
        fputs("#\n", s->commands); /* an empty line with a CR would be a command */
        begin_command(s,
                      json_object_get(s->alike_groups, name) ? "group create --or-update --force"
                                                             : "group create --or-update",
                      name, "");
        end_command(s, NULL);
    }
    if (json_array_size(common) > 0) {
        begin_command(s, "group set", name, "");
        end_command(s, common);
    }
    put_masked_values(s);
    const bool has_all = put_resources(s, name, names);
    json_decref(common);
    json_decref(names);
    return has_all ? EXIT_DONE : EXIT_ERROR;
}

/* Writes the group's dependencies, after all groups are created. Omits those on groups that are not
 * exported: another cluster may lack them. */
static void export_order(struct script *s, const char *name, const json_t *exported)
{
    struct cli *cli = s->cli;
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_GROUP, name);
    if (!o.handle)
        return;
    json_t *before = group_provider_groups(o.group), *sets = group_provider_sets(o.group), *one,
           *other;
    size_t i, k;
    json_array_foreach (sets, i, one)
        cli_note(cli,
                 "left out of '%s': it starts after the set of groups "
                 "'%s', which can only be created through the API",
                 name, json_string_value(one));
    json_decref(sets);
    json_array_foreach (before, i, one) {
        bool is_there = false;
        json_array_foreach (exported, k, other)
            is_there = is_there || json_equal(one, other);
        if (!is_there) {
            cli_note(cli, "left out of '%s': it starts after '%s'", name, json_string_value(one));
            continue;
        }
        put_dependency(s, "group depend --or-update", name, json_string_value(one));
    }
    json_decref(before);
}

/* Returns an exit code. */
static int export_groups(struct script *s, const json_t *names, bool are_all)
{
    json_t *exported = or_exit(json_array()), *name;
    int exit_code = EXIT_DONE;
    size_t i;
    json_array_foreach (names, i, name) {
        /* Every cluster has this group. */
        const bool is_implied = are_all && strcmp(json_string_value(name), CORE_GROUP) == 0;
        int r = export_group(s, json_string_value(name), is_implied);
        if (r == EXIT_FALSE) /* without GROUP, a group that cannot be exported is no error */
            r = are_all ? EXIT_DONE : EXIT_ERROR;
        else
            json_array_append(exported, name);
        exit_code = exit_code ? exit_code : r;
    }
    json_array_foreach (exported, i, name)
        export_order(s, json_string_value(name), exported);
    json_decref(exported);
    return exit_code;
}

/* Prints the lines before the commands. After a byte order mark the shell takes the first line for
 * a command that it cannot find. So that line has only plain words, and precedes `set -e`. */
static void print_script_head(const struct script *s)
{
    puts("# Written by clusport export. To create or update these groups: sh FILE");
    if (json_array_size(s->secrets.contained) > 0) {
        char *names = join_texts(s->secrets.contained, ", "), *safe = escape_controls(names, "");
        printf("# WARNING: this file contains secrets: %s\n", safe);
        char *some = join_some(s->secrets.contained, FEW_NAMES);
        cli_note(s->cli,
                 "warning: the script contains secrets: %s; remove them before you share "
                 "or commit it",
                 some);
        free(some);
        free(safe);
        free(names);
    }
    puts("# End each line with \" #\", so that it also runs with Windows line ends.\n"
         "set -e #");
    if (s->has_line_feed)
        puts("nl=$(printf '\\n.'); nl=${nl%.} # a line feed");
}

/* Returns whether the shell's files have this group. With sudo the shell is the calling user's. */
static bool is_usual_group(gid_t group)
{
    const char *caller = getenv("SUDO_GID");
    return group == getegid() || (caller && strtoul(caller, NULL, 10) == group);
}

/* The shell has created the file with the user's umask. Access that somebody has chosen stays: a
 * mode that shuts other users out, and another group than the user's own. A failure only causes a
 * warning, because the shell has emptied the file already. */
static void make_output_private(const struct cli *cli)
{
    struct stat st;
    if (fstat(STDOUT_FILENO, &st) < 0 || !S_ISREG(st.st_mode) || !(st.st_mode & S_IROTH))
        return;
    /* With an ACL the group's bits limit all its entries. */
    const bool has_acl = fgetxattr(STDOUT_FILENO, "system.posix_acl_access", NULL, 0) > 0;
    const bool keeps_group = has_acl || !is_usual_group(st.st_gid);
    const mode_t mode = st.st_mode & (keeps_group ? S_IRWXU | S_IRWXG : S_IRWXU);
    if (fchmod(STDOUT_FILENO, mode) == 0)
        cli_note(cli, "the file now has the mode %04o, because the script has secrets", mode);
    else
        cli_note(cli, "warning: all users can read the file, and its mode cannot be changed: %s",
                 strerror(errno));
}

static void note_omitted_sets(struct cli *cli)
{
    HGROUPSETENUM sets = ClusterGroupSetOpenEnum(cli->cluster);
    WCHAR wide[1024];
    for (DWORD i = 0, size = ARRAY_SIZE(wide);
         sets && ClusterGroupSetEnum(sets, i, wide, &size) == ERROR_SUCCESS;
         i++, size = ARRAY_SIZE(wide)) {
        char *name = text_from_wide(wide);
        cli_note(cli, "left out: the set of groups '%s', which can only be created through the API",
                 name);
        free(name);
    }
    if (sets)
        ClusterGroupSetCloseEnum(sets);
}

static int verb_export(struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_open(cli);
    if (exit_code == 0)
        exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, ACCEPT_DASH);
    if (exit_code != EXIT_DONE)
        return exit_code;
    require_utf8(argc, argv);
    json_t *names = or_exit(json_array());
    for (int i = 1; i < argc; i++)
        json_array_append_new(names, or_exit(json_string(argv[i])));
    if (argc == 1) {
        json_decref(names);
        names = cluster_names(cli, CLUSTER_ENUM_GROUP);
        if (!names)
            return cli_last_error(cli, "cannot list", "groups");
    }
    char *commands = NULL;
    size_t size = 0;
    struct script s = {
        .cli = cli,
        .commands = or_exit(open_memstream(&commands, &size)),
        .secrets = {.contained = or_exit(json_array()), .masked = or_exit(json_array())},
        .alike_groups = names_that_look_alike(cli, CLUSTER_ENUM_GROUP),
        .alike_resources = names_that_look_alike(cli, CLUSTER_ENUM_RESOURCE)};
    exit_code = export_groups(&s, names, argc == 1);
    if (argc == 1)
        note_omitted_sets(cli);
    if (ferror(s.commands) || fclose(s.commands) != 0)
        or_exit(NULL);
    if (json_array_size(s.secrets.contained) > 0)
        make_output_private(cli);
    print_script_head(&s);
    fputs(or_exit(commands), stdout);
    free(commands);
    json_decref(s.secrets.contained);
    json_decref(s.secrets.masked);
    json_decref(s.alike_groups);
    json_decref(s.alike_resources);
    json_decref(names);
    return fflush(stdout) == 0 ? exit_code : EXIT_ERROR;
}

const struct command command_export = {
    .name = "export",
    .arguments = "[GROUP...]",
    .summary = "print a script that creates or updates groups",
    .help = "clusport export web > web.sh; CLUSPORT_CLUSTER=other sh web.sh\n"
            "Without GROUP, all groups are exported. The script sets only what differs from\n"
            "the defaults; a second run sets it again and resets nothing. It starts nothing:\n"
            "use `clusport group online`. A warning lists any secrets in the script.\n"
            "Groups configured with Pacemaker's own tools are skipped and listed on standard\n"
            "error.",
    .run = verb_export,
};
