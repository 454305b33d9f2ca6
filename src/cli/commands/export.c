/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/xattr.h>
#include <unistd.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/macro.h"
#include "base/quote.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/cluster_identity.h"
#include "cli/objects/configuration.h"
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/look_alike.h"
#include "cli/options.h"
#include "cli/session/connection.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* `clusport export` prints the commands that create or update groups, on this cluster or another.
 * People keep the script in version control, so it has no times and no ids, and each of its
 * commands can be repeated. Commands that name nodes, or start, stop or unset something, are
 * comments. */

/* Each property has a line of its own, so that a diff shows what has changed. */
#define NEXT_LINE " \\\n    "

struct script {
    struct cli *cli;
    struct configuration configuration;
    bool *is_exported;      /* for each of its groups */
    struct buffer commands; /* the head of the script depends on them */
    bool has_line_feed;     /* a word uses $nl */
    json_t *alike_groups;   /* names that look like others, and so need --force */
    json_t *alike_resources;
    json_t *secrets;       /* "PROPERTY of 'OBJECT'" for each secret in the script */
    json_t *command_lines; /* the same for those without a recognized password */
    bool has_withheld_value;
    struct object_settings own, common; /* of the present object */
    struct buffer pair;
};

/* ---- reading ---- */

static json_t *find_alike_among_all(struct cli *cli, CLUSTER_OBJECT_TYPE type)
{
    _cleanup_parts_ CLUSPORT_OBJECTS *all =
        read_object_parts(cli->cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(type),
                                                         .pdwParts = &(DWORD){ClusportPartName},
                                                         .cParts = 1});
    if (!all)
        return NULL;
    _cleanup_(map_destroyp) struct map *names = or_exit(map_create());
    for (size_t i = 0; i < all->cObjects; i++)
        if (map_put(names, all->ppszParts[i], (void *)&all->ppszParts[i]) == -ENOMEM)
            or_exit(NULL);
    return names_that_look_alike(names);
}

/* A name may look like that of an object which is not exported. On failure this returns false, and
 * the last error says why. */
static bool read_exported_objects(struct script *s, char **groups)
{
    struct configuration *c = &s->configuration;
    if (!configuration_read(s->cli, (const char *const *)groups, false, c))
        return false;
    s->is_exported = or_exit(calloc(c->group_count + 1, sizeof(*s->is_exported)));
    s->alike_groups = groups ? find_alike_among_all(s->cli, CLUSTER_OBJECT_TYPE_GROUP)
                             : names_that_look_alike(c->groups_by_name);
    if (s->alike_groups)
        s->alike_resources = groups ? find_alike_among_all(s->cli, CLUSTER_OBJECT_TYPE_RESOURCE)
                                    : names_that_look_alike(c->resources_by_name);
    return s->alike_resources;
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

/* Writes the start of a command. `has_dash` says that a later word looks like an option. */
static void begin_command(struct script *s, const char *command, const char *name, bool has_dash)
{
    put_script_text(s, command);
    put_script_word(s, has_dash || *name == '-' ? " -- " : " ", name);
}

static void put_command(struct script *s, const char *command, const char *name,
                        const char *const *words, size_t count)
{
    bool has_dash = false;
    for (size_t i = 0; i < count; i++)
        has_dash |= *words[i] == '-';
    begin_command(s, command, name, has_dash);
    for (size_t i = 0; i < count; i++)
        put_script_word(s, " ", words[i]);
    /* By its end `apply` tells an exported comment from a line that somebody has disabled. */
    put_script_text(s, *command == '#' ? " #\n" : "\n");
}

/* ---- settings ---- */

/* Returns "NAME=VALUE", which lasts until the next call. */
static const char *word_setting(struct script *s, const struct listed_property *p)
{
    buffer_clear(&s->pair);
    buffer_append(&s->pair, p->name, strlen(p->name));
    buffer_append(&s->pair, "=", 1);
    append_setting_value(&s->pair, p);
    return or_exit(buffer_append(&s->pair, "", 1) == 0 ? s->pair.data : NULL);
}

/* A large cluster has hundreds of thousands of settings, and nearly all are plain. */
static void put_script_setting(struct script *s, const struct object_setting *setting)
{
    struct buffer *out = &s->commands;
    const size_t size =
        setting->plain_name_length + setting->plain_length + strlen(NEXT_LINE "'='");
    if (setting->plain_name_length == 0 || setting->plain_length == 0) {
        put_script_word(s, NEXT_LINE, word_setting(s, &setting->property));
    } else if (buffer_reserve(out, size) == 0) {
        char *at = mempcpy(out->data + out->size, NEXT_LINE "'", strlen(NEXT_LINE "'"));
        at = mempcpy(at, setting->property.name, setting->plain_name_length);
        *at++ = '=';
        at = mempcpy(at, setting->property.value, setting->plain_length);
        *at = '\'';
        out->size += size;
    }
}

static void put_settings(struct script *s, const struct object_settings *settings)
{
    for (size_t i = 0; i < settings->count; i++)
        if (!settings->items[i].omission)
            put_script_setting(s, &settings->items[i]);
}

static bool has_written_setting(const struct object_settings *settings)
{
    for (size_t i = 0; i < settings->count; i++)
        if (!settings->items[i].omission)
            return true;
    return false;
}

static bool has_setting_like_option(const struct object_settings *settings)
{
    for (size_t i = 0; i < settings->count; i++)
        if (!settings->items[i].omission && *settings->items[i].property.name == '-')
            return true;
    return false;
}

static void note_omission(struct script *s, const char *owner, const struct object_setting *setting)
{
    static const char *const reasons[] = {[OMISSION_BINARY] = "is binary",
                                          [OMISSION_NAME] = "has '=' in its name",
                                          [OMISSION_MASKED] = "has stars in place of a password"};
    const struct listed_property *p = &setting->property;
    if (setting->omission != OMISSION_PACEMAKER)
        cli_note(s->cli, "left out of '%s': %s, which %s", owner, p->name,
                 reasons[setting->omission]);
    else if (strcmp(p->name, "Pacemaker.id") != 0)
        cli_note(s->cli, "left out of '%s': %s=%s", owner, p->name,
                 p->kind == LISTED_NUMBER || p->kind == LISTED_LIST ? "..." : p->value);
    if (setting->omission == OMISSION_MASKED) {
        _cleanup_free_ char *safe = escape_controls(word_setting(s, p), "");
        buffer_printf(&s->commands, "# Also set this, with its password: %s\n", safe);
    }
}

/* Names the settings that the object's commands lack, and collects their secrets. */
static void account_for_settings(struct script *s, const char *owner,
                                 const struct object_settings *settings)
{
    const bool is_reader = s->configuration.types.is_reader;
    json_auto_t *withheld = NULL;
    for (size_t i = 0; i < settings->count; i++) {
        const struct object_setting *each = &settings->items[i];
        const bool is_written = !each->omission || each->omission == OMISSION_MASKED;
        const bool is_secret = each->is_secret || each->has_password;
        if (is_written && (is_secret || each->is_command) && !is_reader)
            json_push(is_secret ? s->secrets : s->command_lines,
                      json_sprintf("%s of '%s'", each->property.name, owner));
        s->has_withheld_value |=
            each->omission == OMISSION_WITHHELD || (each->omission == OMISSION_MASKED && is_reader);
        if (each->omission == OMISSION_WITHHELD) {
            withheld = withheld ? withheld : or_exit(json_array());
            json_push(withheld, json_string(each->property.name));
        } else if (each->omission) {
            note_omission(s, owner, each);
        }
    }
    if (withheld) {
        _cleanup_free_ char *names = join_texts(withheld, ", ");
        cli_note(s->cli, "left out of '%s', because only administrators can read them: %s", owner,
                 names);
    }
}

/* `type` is NULL for a group. */
static void find_settings(struct script *s, const struct configured_object *o, const char *type)
{
    settings_of_private(&s->configuration.types, type, o->private_list, &s->own);
    settings_of_common(&s->configuration.types, o->settings_list, &s->common);
}

/* Writes the comments after the commands of an object. */
static void end_object(struct script *s, const struct configured_object *o, const char *command)
{
    account_for_settings(s, o->name, &s->own);
    account_for_settings(s, o->name, &s->common);
    if (o->has_owners)
        put_command(s, command, o->name, o->owners.items, o->owners.count);
}

static bool has_setting_named(const struct object_settings *settings, const char *name)
{
    for (size_t i = 0; i < settings->count; i++)
        if (strcasecmp(settings->items[i].property.name, name) == 0)
            return true;
    return false;
}

/* `apply` keeps a secret that nothing names, so without this it could not take a new one back. */
static void put_unset_secrets(struct script *s, const char *resource)
{
    if (s->configuration.types.is_reader)
        return;
    JSON_FOREACH (each, s->own.secret_names) {
        const char *name = json_string_value(each);
        if (has_setting_named(&s->own, name))
            continue;
        begin_command(s, "# clusport resource unset", resource, *name == '-');
        put_script_word(s, " ", name);
        put_script_text(s, UNSET_REMARK_END "\n");
    }
}

/* ---- resources and groups ---- */

static void put_resource(struct script *s, const struct configured_resource *r)
{
    const char *name = r->o.name, *group = r->group->o.name;
    find_settings(s, &r->o, r->type);
    const bool has_dash = *name == '-' || *group == '-' || has_setting_like_option(&s->own);
    put_script_text(s, "clusport resource create --or-update");
    if (!has_dash)
        put_script_word(s, " ", name);
    put_script_word(s, has_dash ? " --group=" : " --group ", group);
    put_script_word(s, has_dash ? " --type=" : " --type ", r->type);
    put_script_text(s, json_object_get(s->alike_resources, name) ? " --force" : "");
    put_script_text(s, s->own.needs_unchecked ? " --unchecked" : "");
    if (has_dash)
        put_script_word(s, " -- ", name);
    put_settings(s, &s->own);
    put_script_text(s, "\n");
    if (has_written_setting(&s->common)) {
        begin_command(s, "clusport resource set --common", name, false);
        put_settings(s, &s->common);
        put_script_text(s, "\n");
    }
    put_unset_secrets(s, name);
    end_object(s, &r->o, "# clusport resource owners");
}

static void put_resource_dependencies(struct script *s, const struct configured_resource *r)
{
    const char *command = "clusport resource depend --or-update", *expression = r->expression;
    if (expression)
        put_command(s, command, r->o.name, &expression, 1);
    for (size_t i = 0; !expression && i < r->o.providers.count; i++)
        put_command(s, command, r->o.name, &r->o.providers.items[i], 1);
}

/* SingleNode needs no --unchecked, so it goes with the common settings. */
static bool take_single_node(struct object_settings *own)
{
    for (size_t i = 0; i < own->count; i++) {
        const struct listed_property *p = &own->items[i].property;
        if (strcasecmp(p->name, SINGLE_NODE) != 0 || p->kind != LISTED_TEXT ||
            strcmp(p->value, "1") != 0)
            continue;
        memmove(own->items + i, own->items + i + 1, (--own->count - i) * sizeof(*own->items));
        return true;
    }
    return false;
}

static void put_group(struct script *s, const struct configured_group *g)
{
    const char *name = g->o.name;
    find_settings(s, &g->o, NULL);
    put_script_text(s, "#\n"); /* a shell would stop at an empty line with a CR, without advice */
    put_command(s,
                json_object_get(s->alike_groups, name) ? "clusport group create --or-update --force"
                                                       : "clusport group create --or-update",
                name, NULL, 0);
    const bool is_single = take_single_node(&s->own);
    if (is_single || has_written_setting(&s->common)) {
        begin_command(s, "clusport group set", name, false);
        put_settings(s, &s->common);
        put_script_text(s, is_single ? NEXT_LINE "'" SINGLE_NODE "=1'" : "");
        put_script_text(s, "\n");
    }
    if (has_written_setting(&s->own)) {
        begin_command(s, "clusport group set --unchecked", name, has_setting_like_option(&s->own));
        put_settings(s, &s->own);
        put_script_text(s, "\n");
    }
    end_object(s, &g->o, "# clusport group owners");
    for (size_t i = 0; i < g->resource_count; i++)
        put_resource(s, &g->resources[i]);
    for (size_t i = 0; i < g->resource_count; i++)
        put_resource_dependencies(s, &g->resources[i]);
}

/* Every cluster has this group, so a script need not create it. */
static bool is_core_group(const struct configured_group *g)
{
    return strcmp(g->o.name, CORE_GROUP) == 0;
}

/* Omits the dependencies on groups that are not exported: another cluster may lack them. */
static void put_start_order(struct script *s, const struct configured_group *g, bool are_named)
{
    const struct configuration *c = &s->configuration;
    for (const char *set = g->provider_sets; *set; set = next_listed(set))
        cli_note(s->cli,
                 "left out of '%s': it starts after the set of groups "
                 "'%s', which can only be created through the API",
                 g->o.name, set);
    for (size_t i = 0; i < g->o.providers.count; i++) {
        const char *name = g->o.providers.items[i];
        const struct configured_group *before = map_get(c->groups_by_name, name);
        if (before && (s->is_exported[before - c->groups] || (!are_named && is_core_group(before))))
            put_command(s, "clusport group depend --or-update", g->o.name, &name, 1);
        else
            cli_note(s->cli, "left out of '%s': it starts after '%s'", g->o.name, name);
    }
}

/* These are the last requests, and not the states, which a failure or a failover changes. */
static void put_wanted_states(struct script *s, const struct configured_group *g)
{
    put_command(s, g->o.is_wanted ? "# clusport group online" : "# clusport group offline",
                g->o.name, NULL, 0);
    for (size_t i = 0; g->o.is_wanted && i < g->resource_count; i++)
        if (!g->resources[i].o.is_wanted)
            put_command(s, "# clusport resource offline", g->resources[i].o.name, NULL, 0);
}

/* A script may have many megabytes. Growth would copy it, and a fault for each small page would
 * cost as much as writing it. */
static void reserve_script(struct buffer *b, size_t size)
{
    constexpr size_t HUGE_PAGE = 2 << 20;
    if (buffer_reserve(b, size) < 0 || size < 2 * HUGE_PAGE)
        return;
    const size_t skipped = ALIGN_UP((uintptr_t)b->data, HUGE_PAGE) - (uintptr_t)b->data;
    (void)madvise(b->data + skipped, size - skipped, MADV_HUGEPAGE);
}

/* Creates all groups before it orders them, and orders them before any may start. */
static void put_groups(struct script *s, bool are_named)
{
    const struct configuration *c = &s->configuration;
    reserve_script(&s->commands, 2 * c->answer->cbTexts);
    for (size_t i = 0; i < c->group_count; i++)
        if (s->is_exported[i])
            put_group(s, &c->groups[i]);
    put_script_text(s, "#\n");
    for (size_t i = 0; i < c->group_count; i++)
        if (s->is_exported[i])
            put_start_order(s, &c->groups[i], are_named);
    for (size_t i = 0; i < c->group_count; i++)
        if (s->is_exported[i])
            put_wanted_states(s, &c->groups[i]);
}

/* ---- choosing the groups ---- */

/* Returns whether the group can be exported. */
static bool choose_group(struct script *s, const struct configured_group *g)
{
    if (g->is_foreign)
        cli_note(s->cli, "left out: '%s' was configured by Pacemaker's tools; see cibadmin --query",
                 g->o.name);
    return s->is_exported[g - s->configuration.groups] = !g->is_foreign;
}

static bool is_unused_group(struct script *s, const struct configured_group *g)
{
    find_settings(s, &g->o, NULL);
    return g->resource_count == 0 && !has_written_setting(&s->own) &&
           !has_written_setting(&s->common) && !g->o.has_owners && g->o.providers.count == 0 &&
           !*g->provider_sets;
}

static void choose_all_groups(struct script *s)
{
    for (size_t i = 0; i < s->configuration.group_count; i++) {
        const struct configured_group *g = &s->configuration.groups[i];
        if (!is_core_group(g) || !is_unused_group(s, g))
            choose_group(s, g);
    }
}

/* Returns an exit code. */
static int choose_named_groups(struct script *s, char **names)
{
    const struct configuration *c = &s->configuration;
    int exit_code = EXIT_DONE;
    for (; *names; names++) {
        const struct configured_group *g = map_get(c->groups_by_name, *names);
        for (size_t i = 0; !g && i < c->group_count; i++)
            g = text_equal(c->groups[i].id, *names) ? &c->groups[i] : NULL;
        if (!g) {
            SetLastError(ERROR_GROUP_NOT_FOUND);
            exit_code = cli_last_error(s->cli, "cannot open group", *names);
        } else if (!choose_group(s, g)) {
            exit_code = EXIT_ERROR;
        }
    }
    return exit_code;
}

/* ---- the script ---- */

/* Prints the lines before the commands. After a byte order mark the shell takes the first line for
 * a command that it cannot find. So that line has only plain words, and precedes `set -e`. */
static void print_script_head(const struct script *s)
{
    puts("# Written by clusport export. To create or update these groups: clusport apply FILE");
    if (json_array_size(s->secrets) > 0) {
        char *names = join_texts(s->secrets, ", "), *safe = escape_controls(names, "");
        printf("# WARNING: this file contains secrets: %s\n", safe);
        char *some = join_some(s->secrets, FEW_NAMES);
        cli_note(s->cli,
                 "warning: the script contains secrets: %s; remove them before you share "
                 "or commit it, or replace each by --secret-file NAME=PATH",
                 some);
        free(some);
        free(safe);
        free(names);
    }
    /* The comment hides a CR. The first command then refuses Windows line ends, and says why. */
    puts("set -e # a shell stops at the first error");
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
        cli_note(cli, "the file now has the mode %04o, so that other users cannot read it", mode);
    else
        cli_note(cli, "warning: all users can read the file, and its mode cannot be changed: %s",
                 strerror(errno));
}

/* Most command lines have no password, so the script itself does not call them secrets. */
static void warn_of_command_lines(const struct script *s)
{
    _cleanup_free_ char *some = join_some(s->command_lines, FEW_NAMES);
    cli_note(s->cli,
             "warning: the script contains commands or their options: %s; check them for "
             "passwords before you share or commit it",
             some);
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

/* The end line says that nothing is missing, so that absence from the file has a meaning. */
static void put_end_line(struct script *s)
{
    const struct configuration *c = &s->configuration;
    if (!c->answer->fQuorate)
        cli_note(s->cli, "warning: this node has no quorum, so the configuration may be outdated");
    if (c->types.is_reader)
        return;
    _cleanup_free_ char *identity = cluster_identity(c);
    buffer_printf(&s->commands, END_LINE " of %s\n", identity);
}

static void script_fini(struct script *s)
{
    configuration_fini(&s->configuration);
    free(s->is_exported);
    buffer_fini(&s->commands);
    json_decref(s->alike_groups);
    json_decref(s->alike_resources);
    json_decref(s->secrets);
    json_decref(s->command_lines);
    object_settings_fini(&s->own);
    object_settings_fini(&s->common);
    buffer_fini(&s->pair);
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
    _cleanup_(script_fini) struct script s = {
        .cli = cli, .secrets = or_exit(json_array()), .command_lines = or_exit(json_array())};
    if (!read_exported_objects(&s, groups))
        return cli_last_error(cli, "cannot list", "groups");
    if (groups)
        exit_code = choose_named_groups(&s, groups);
    else
        choose_all_groups(&s);
    put_groups(&s, groups);
    /* Without its type a secret would not be known as one. */
    if (s.configuration.types.error)
        return cli_fail(cli, s.configuration.types.error, "cannot read the resource types");
    if (!groups)
        note_omitted_sets(cli);
    if (exit_code == EXIT_DONE)
        put_end_line(&s);
    if (buffer_failed(&s.commands))
        or_exit(NULL);
    if (json_array_size(s.command_lines) > 0)
        warn_of_command_lines(&s);
    if (json_array_size(s.secrets) > 0 || json_array_size(s.command_lines) > 0)
        make_output_private(cli);
    if (s.has_withheld_value) {
        cli_note(cli, "the script is incomplete and cannot restore these groups; export them as "
                      "root or as a member of the administrators' group");
        exit_code = EXIT_ERROR;
    }
    print_script_head(&s);
    fwrite(s.commands.data, 1, s.commands.size, stdout);
    return fflush(stdout) == 0 ? exit_code : EXIT_ERROR;
}

const struct command command_export = {
    .name = "export",
    .arguments = "[GROUP...]",
    .summary = "print a script that creates or updates groups",
    .help = "clusport export web >web.sh; CLUSPORT_CLUSTER=other clusport apply web.sh\n"
            "Without GROUP, all groups are exported. The script has only what differs from\n"
            "the defaults, one property to a line. A shell can run it, but resets nothing.\n"
            "Owners, and whether a group runs, are comments that you can turn into commands.\n"
            "Only a complete script has the last line \"# end of cluster 'NAME'\". A warning\n"
            "lists any secrets and command lines in it. If they are withheld from you, the\n"
            "script lacks them and the exit status is 1.\n"
            "Groups configured with Pacemaker's own tools are skipped and listed on standard\n"
            "error.",
    .run = verb_export,
};
