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
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/look_alike.h"
#include "cli/objects/parts.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* `clusport export` prints the commands that create or update groups, on this cluster or another.
 * People keep the script in version control, so it has no times and no ids, and each of its
 * commands can be repeated. */

enum { NAME, TYPE, EXPRESSION, RESOURCES, PROVIDERS, SETS, PRIVATE, SETTINGS, ID, PART_COUNT };

/* Only a user who names groups can mean one by its id, so that part is the last. */
static const DWORD exported_parts[PART_COUNT] = {[NAME] = ClusportPartName,
                                                 [TYPE] = ClusportPartRealType,
                                                 [EXPRESSION] = ClusportPartExpression,
                                                 [RESOURCES] = ClusportPartResources,
                                                 [PROVIDERS] = ClusportPartProviders,
                                                 [SETS] = ClusportPartProviderSets,
                                                 [PRIVATE] = ClusportPartPrivate,
                                                 [SETTINGS] = ClusportPartSettings,
                                                 [ID] = ClusportPartId};

/* An answer, and the parts of each of its objects by name. */
struct named_objects {
    CLUSPORT_OBJECTS *answer;
    struct map *groups, *resources;
};

struct script {
    struct cli *cli;
    struct named_objects objects;
    struct buffer commands; /* the head of the script depends on them */
    bool has_line_feed;     /* a word uses $nl */
    bool knows_access;
    json_t *alike_groups; /* names that look like others, and so need --force */
    json_t *alike_resources;
    struct export_values values;
};

/* ---- reading ---- */

/* Reads the first parts of these groups and their resources, or of all if `groups` is NULL. On
 * failure it returns false, and the last error says why. */
static bool read_named_objects(struct cli *cli, char **groups, DWORD part_count,
                               struct named_objects *ret)
{
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection),
                                          .ppszGroups = (const char *const *)groups};
    CLUSPORT_OBJECTS *all = read_object_parts(
        cli->cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP) |
                                                  CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                       .pSelection = &selection,
                                       .pdwParts = exported_parts,
                                       .cParts = part_count});
    if (!all)
        return false;
    *ret = (struct named_objects){all, or_exit(map_create()), or_exit(map_create())};
    for (size_t i = 0; i < all->cObjects; i++) {
        const char *const *parts = all->ppszParts + i * part_count;
        const bool is_group = i < all->cOfType[CLUSTER_OBJECT_TYPE_GROUP];
        if (map_put(is_group ? ret->groups : ret->resources, parts[NAME], (void *)parts) ==
                -ENOMEM ||
            (is_group && part_count > ID &&
             map_put(ret->groups, parts[ID], (void *)parts) == -ENOMEM))
            or_exit(NULL);
    }
    return true;
}

static void named_objects_fini(struct named_objects *o)
{
    map_destroy(o->groups);
    map_destroy(o->resources);
    LocalFree(o->answer);
}

/* A name may look like that of an object which is not exported. */
static bool read_exported_objects(struct script *s, char **groups)
{
    _cleanup_(named_objects_fini) struct named_objects names = {0};
    if (!read_named_objects(s->cli, groups, groups ? PART_COUNT : ID, &s->objects) ||
        (groups && !read_named_objects(s->cli, NULL, NAME + 1, &names)))
        return false;
    s->alike_groups = names_that_look_alike(groups ? names.groups : s->objects.groups);
    s->alike_resources = names_that_look_alike(groups ? names.resources : s->objects.resources);
    return true;
}

/* A user has the same access to all groups. */
static void learn_access(struct script *s, const char *group_name)
{
    DWORD granted = 0;
    _cleanup_free_ WCHAR *wide = wide_from_text(group_name);
    HGROUP group = OpenClusterGroupEx(s->cli->cluster, wide, MAXIMUM_ALLOWED, &granted);
    if (group)
        CloseClusterGroup(group);
    s->knows_access = group != NULL;
    s->values.is_reader = !(granted & GENERIC_ALL);
}

/* ---- words and commands ---- */

static inline void put_script_text(struct script *s, const char *text)
{
    buffer_append(&s->commands, text, strlen(text));
}

/* Writes a line feed as $nl, because an editor may change the line ends of the file. */
static void put_script_word(struct script *s, const char *before, const char *text)
{
    put_script_text(s, before);
    if (!strchr(text, '\n')) {
        quote_append_for_shell(&s->commands, text);
        return;
    }
    _cleanup_free_ char *copy = or_exit(strdup(text));
    for (char *rest = copy; rest;) {
        quote_append_for_shell(&s->commands, strsep(&rest, "\n"));
        put_script_text(s, rest ? "\"$nl\"" : "");
    }
    s->has_line_feed = true;
}

/* The comment sign hides the CR of a Windows line end from the shell. */
static void end_command(struct script *s)
{
    put_script_text(s, " #\n");
}

static void end_command_with_pairs(struct script *s)
{
    const char *pairs = (const char *)s->values.pairs.data;
    for (size_t at = 0; at < s->values.pairs.size; at += strlen(pairs + at) + 1)
        put_script_word(s, " ", pairs + at);
    end_command(s);
}

/* Writes the masked values as comments, after the commands of their object. */
static void put_masked_values(struct script *s)
{
    JSON_FOREACH (pair, s->values.masked) {
        _cleanup_free_ char *safe = escape_controls(json_string_value(pair), "");
        buffer_printf(&s->commands, "# Also set this, with its password: %s\n", safe);
    }
    json_array_clear(s->values.masked);
}

/* Writes the start of a command, with "--" before names that look like options. */
static void begin_command(struct script *s, const char *command, const char *name,
                          const char *other)
{
    put_script_text(s, "clusport ");
    put_script_text(s, command);
    put_script_word(s, *name == '-' || *other == '-' ? " -- " : " ", name);
    if (*other)
        put_script_word(s, " ", other);
}

static void put_dependency(struct script *s, const char *command, const char *name,
                           const char *provider)
{
    begin_command(s, command, name, provider);
    end_command(s);
}

static bool has_word_like_option(const struct buffer *words)
{
    for (size_t at = 0; at < words->size; at += strlen((const char *)words->data + at) + 1)
        if (words->data[at] == '-')
            return true;
    return false;
}

/* ---- resources and groups ---- */

static void put_resource(struct script *s, const char *group, const char *const *r)
{
    const char *name = r[NAME];
    const bool is_accepted = export_private_values(&s->values, name, r[TYPE], r[PRIVATE]);
    const bool has_dash = *name == '-' || *group == '-' || has_word_like_option(&s->values.pairs);
    put_script_text(s, "clusport resource create --or-update");
    if (!has_dash)
        put_script_word(s, " ", name);
    put_script_word(s, has_dash ? " --group=" : " --group ", group);
    put_script_word(s, has_dash ? " --type=" : " --type ", r[TYPE]);
    put_script_text(s, json_object_get(s->alike_resources, name) ? " --force" : "");
    put_script_text(s, is_accepted ? "" : " --unchecked");
    if (has_dash)
        put_script_word(s, " -- ", name);
    end_command_with_pairs(s);
    export_common_values(&s->values, name, r[SETTINGS]);
    if (s->values.pairs.size > 0) {
        begin_command(s, "resource set --common", name, "");
        end_command_with_pairs(s);
    }
    put_masked_values(s);
}

static void put_resource_dependencies(struct script *s, const char *const *r)
{
    const char *command = "resource depend --or-update";
    if (*r[EXPRESSION])
        put_dependency(s, command, r[NAME], r[EXPRESSION]);
    else
        for (const char *provider = r[PROVIDERS]; *provider; provider = next_listed(provider))
            put_dependency(s, command, r[NAME], provider);
}

/* Writes the resources, and then their dependencies. They were read at the group's revision. */
static void put_resources(struct script *s, const char *group, const char *names)
{
    for (const char *name = names; *name; name = next_listed(name))
        put_resource(s, group, map_get(s->objects.resources, name));
    for (const char *name = names; *name; name = next_listed(name))
        put_resource_dependencies(s, map_get(s->objects.resources, name));
}

/* Returns an exit code: EXIT_FALSE if the group is left out. With `is_implied` the script creates
 * the group only if it has resources or settings. */
static int export_group(struct script *s, const char *name, bool is_implied)
{
    const char *const *g = map_get(s->objects.groups, name);
    if (!g) {
        SetLastError(ERROR_GROUP_NOT_FOUND);
        return cli_last_error(s->cli, "cannot open group", name);
    }
    if (find_listed_text(g[PRIVATE], "Pacemaker.kind")) {
        cli_note(s->cli, "left out: '%s' was configured by Pacemaker's tools; see cibadmin --query",
                 name);
        return EXIT_FALSE;
    }
    export_report_settings(s->cli, name, g[PRIVATE]);
    if (!s->knows_access)
        learn_access(s, name);
    export_common_values(&s->values, name, g[SETTINGS]);
    const char *single_node = find_listed_text(g[PRIVATE], SINGLE_NODE);
    if (single_node && strcmp(single_node, "1") == 0 &&
        buffer_append(&s->values.pairs, SINGLE_NODE "=1", sizeof(SINGLE_NODE "=1")) < 0)
        or_exit(NULL);
    if (!is_implied || *g[RESOURCES] || s->values.pairs.size > 0) {
        put_script_text(s, "#\n"); /* an empty line with a CR would be a command */
        begin_command(s,
                      json_object_get(s->alike_groups, name) ? "group create --or-update --force"
                                                             : "group create --or-update",
                      name, "");
        end_command(s);
    }
    if (s->values.pairs.size > 0) {
        begin_command(s, "group set", name, "");
        end_command_with_pairs(s);
    }
    put_masked_values(s);
    put_resources(s, name, g[RESOURCES]);
    return EXIT_DONE;
}

/* Writes the group's dependencies, after all groups are created. Omits those on groups that are not
 * exported: another cluster may lack them. */
static void export_order(struct script *s, const char *name, const struct map *exported)
{
    const char *const *g = map_get(s->objects.groups, name);
    if (!g)
        return;
    for (const char *set = g[SETS]; *set; set = next_listed(set))
        cli_note(s->cli,
                 "left out of '%s': it starts after the set of groups "
                 "'%s', which can only be created through the API",
                 name, set);
    for (const char *before = g[PROVIDERS]; *before; before = next_listed(before))
        if (map_get(exported, before))
            put_dependency(s, "group depend --or-update", name, before);
        else
            cli_note(s->cli, "left out of '%s': it starts after '%s'", name, before);
}

/* `names` ends with NULL, or is NULL for all groups. Returns an exit code. */
static int export_groups(struct script *s, char **names)
{
    _cleanup_(map_destroyp) struct map *exported = or_exit(map_create());
    const CLUSPORT_OBJECTS *all = s->objects.answer;
    int exit_code = EXIT_DONE;
    for (size_t i = 0; names ? names[i] != NULL : i < all->cOfType[CLUSTER_OBJECT_TYPE_GROUP];
         i++) {
        const char *name = names ? names[i] : all->ppszParts[i * ID + NAME];
        /* Every cluster has this group. */
        int r = export_group(s, name, !names && strcmp(name, CORE_GROUP) == 0);
        if (r == EXIT_FALSE) /* without GROUP, a group that cannot be exported is no error */
            r = names ? EXIT_ERROR : EXIT_DONE;
        else if (map_put(exported, name, s) == -ENOMEM)
            or_exit(NULL);
        exit_code = exit_code ? exit_code : r;
    }
    for (struct map_entry *e = map_first(exported); e; e = map_next(exported, e))
        export_order(s, e->key, exported);
    return exit_code;
}

/* ---- the script ---- */

/* Prints the lines before the commands. After a byte order mark the shell takes the first line for
 * a command that it cannot find. So that line has only plain words, and precedes `set -e`. */
static void print_script_head(const struct script *s)
{
    puts("# Written by clusport export. To create or update these groups: sh FILE");
    if (json_array_size(s->values.contained) > 0) {
        char *names = join_texts(s->values.contained, ", "), *safe = escape_controls(names, "");
        printf("# WARNING: this file contains secrets: %s\n", safe);
        char *some = join_some(s->values.contained, FEW_NAMES);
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

static void script_fini(struct script *s)
{
    named_objects_fini(&s->objects);
    buffer_fini(&s->commands);
    json_decref(s->alike_groups);
    json_decref(s->alike_resources);
    export_values_fini(&s->values);
}

static int verb_export(struct cli *cli, int argc, char **argv)
{
    int exit_code = cli_open(cli);
    if (exit_code == 0)
        exit_code = cli_take_options(cli, &argc, argv, (struct option[]){{0}}, ACCEPT_DASH);
    if (exit_code != EXIT_DONE)
        return exit_code;
    require_utf8(argc, argv);
    char **groups = argc > 1 ? argv + 1 : NULL;
    _cleanup_(script_fini) struct script s = {.cli = cli, .values = export_values_begin(cli)};
    if (!read_exported_objects(&s, groups))
        return cli_last_error(cli, "cannot list", "groups");
    exit_code = export_groups(&s, groups);
    if (!groups)
        note_omitted_sets(cli);
    if (buffer_failed(&s.commands))
        or_exit(NULL);
    if (json_array_size(s.values.contained) > 0)
        make_output_private(cli);
    print_script_head(&s);
    if (s.commands.size > 0)
        fwrite(s.commands.data, 1, s.commands.size, stdout);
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
