/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>

#include <clusapi.h>
#include <jansson.h>

#include "base/quote.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/group_details.h"
#include "cli/objects/last_error.h"
#include "cli/objects/listing.h"
#include "cli/objects/look_alike.h"
#include "cli/objects/members.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/objects/property_scope.h"
#include "cli/objects/shown_properties.h"
#include "cli/objects/verb_arguments.h"
#include "cli/request_options.h"
#include "cli/requests/object_verbs.h"
#include "cli/requests/waiting.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static int verb_group_list(struct cli *cli, int argc, char **argv)
{
    static const struct listing listing = {
        .type = CLUSTER_OBJECT_TYPE_GROUP,
        .word = "group",
        .key = "groups",
        .columns = {{"GROUP", "name"},
                    {"STATE", "state"},
                    {"OWNER", "owner"},
                    {"RESOURCES", "resources"}},
        .parts = {ClusportPartName, ClusportPartState, ClusportPartOwner, ClusportPartResources}};
    return list_objects(cli, argc, argv, &listing);
}

static json_t *group_details(struct cli *cli, const char *name)
{
    static const struct keyed_part parts[] = {
        {"name", ClusportPartName},
        {"state", ClusportPartState},
        {"owner", ClusportPartOwner},
        {"resources", ClusportPartResources},
        {"preferred_owners"},
        {"starts_after", ClusportPartProviders},
        {"properties", ClusportPartPrivate, "properties_digits"},
        {"common", ClusportPartCommon, "common_digits"},
        {}};
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_GROUP, name);
    json_t *j = o.handle ? cli_object_details(cli, &o, parts) : NULL;
    if (j)
        json_put(j, "preferred_owners", cli_object_related_names(&o, CLUSTER_GROUP_ENUM_NODES));
    return j;
}

static int verb_group_show(struct cli *cli, int argc, char **argv)
{
    return run_show_verb(cli, argc, argv, CLUSTER_OBJECT_TYPE_GROUP, "GROUP", group_details);
}

/* Accepts an existing group for `create --or-update`, unless it is of a kind that `create` does not
 * make. */
static int keep_existing_group(struct cli *cli, const struct cli_object *o)
{
    char *kind = pacemaker_kind(cli->cluster, o->id);
    const int exit_code =
        kind ? cli_fail(cli, ERROR_SUCCESS,
                        "'%s' exists as a %s that Pacemaker's tools have configured; choose "
                        "another name",
                        o->name, kind)
             : print_done(cli, "unchanged", o->name);
    free(kind);
    return exit_code;
}

static int verb_group_create(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    const int exit_code = take_creation_arguments(cli, CLI_GROUP, argc, argv, &a);
    if (exit_code != 0)
        return exit_code;
    const char *name = a.name;
    _cleanup_object_ struct cli_object existing =
        a.may_exist ? cli_object_find(cli->cluster, CLI_GROUP, name) : (struct cli_object){0};
    if (existing.handle)
        return keep_existing_group(cli, &existing);
    WCHAR *wide = wide_from_text(name);
    HGROUP group = CreateClusterGroup(cli->cluster, wide);
    free(wide);
    if (!group)
        return cli_last_error(cli, "cannot create group", name);
    CloseClusterGroup(group);
    cli->has_changed = true;
    if (!a.is_forced)
        warn_of_look_alike(cli, CLUSTER_ENUM_GROUP, name);
    return print_done(cli, "created", name);
}

enum { LIST_AGAIN = -1 }; /* the group may have gained or lost resources during a wait */

/* Deletes a resource of a group that was taken offline. It may be starting all the same, because
 * Pacemaker records a start only some time after it has ordered it. Pacemaker then stops it again,
 * and this waits for that stop instead. Returns an exit code, or LIST_AGAIN. */
static int delete_member(struct cli *cli, const struct cli_object *o)
{
    const DWORD r = DeleteClusterResource(o->resource);
    if (r == ERROR_RESOURCE_ONLINE) {
        const int exit_code = wait_for_state_silently(cli, o, "Offline", INFINITE);
        return exit_code == EXIT_DONE ? LIST_AGAIN : exit_code;
    }
    return r == ERROR_SUCCESS ? EXIT_DONE : cli_fail(cli, r, "cannot delete all resources");
}

/* Deletes the named resources that are not in `seen`, each after its dependents. Ends at the first
 * one that it cannot delete, with the result of delete_member(). */
static int delete_with_dependents(struct cli *cli, const json_t *names, json_t *seen)
{
    int exit_code = EXIT_DONE;
    for (size_t i = 0; i < json_array_size(names) && exit_code == EXIT_DONE; i++) {
        const char *name = json_string_value(json_array_get(names, i));
        if (json_object_get(seen, name))
            continue;
        json_object_set_new(seen, name, json_true());
        _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, name);
        if (!o.handle)
            return cli_fail(cli, GetLastError(), "cannot delete all resources");
        json_auto_t *dependents = cli_object_related_names(&o, CLUSTER_RESOURCE_ENUM_PROVIDES);
        exit_code = delete_with_dependents(cli, dependents, seen);
        if (exit_code == EXIT_DONE)
            exit_code = delete_member(cli, &o);
    }
    return exit_code;
}

static int delete_resources(struct cli *cli, const struct cli_object *group)
{
    int exit_code;
    do {
        json_auto_t *names = cli_object_resource_names(group);
        json_auto_t *seen = or_exit(json_object());
        exit_code = delete_with_dependents(cli, names, seen);
    } while (exit_code == LIST_AGAIN);
    return exit_code;
}

static bool is_group_left_offline(struct cli *cli, const struct cli_object *o)
{
    _cleanup_members_ struct members all = members_read(cli, o->type, o->name);
    for (const struct member *m = all.items; m < all.items + all.count; m++)
        if (m->wants_online || !member_is(m, "Offline"))
            return false;
    return all.count > 0;
}

/* Takes the group offline and deletes its resources. Refuses clones and bundles first: it could
 * stop them, but not delete them. */
static int empty_group(struct cli *cli, const struct cli_object *o)
{
    if (runs_on_several_nodes(cli->cluster, o->id)) {
        json_t *properties = cli_object_part(o, ClusportPartPrivate);
        const char *id = json_string_value(json_object_get(properties, "Pacemaker.id"));
        const int exit_code =
            cli_fail(cli, ERROR_SUCCESS,
                     "'%s' runs on several nodes, so delete it with Pacemaker's tools: pcs "
                     "resource delete %s",
                     o->name, shell_word(id ? id : o->name));
        json_decref(properties);
        return exit_code;
    }
    /* A user may be allowed to stop the group, but not to delete it. This attempt tells, and
     * changes nothing while it has resources. */
    DWORD r = DeleteClusterGroup(o->group);
    if (r == ERROR_SUCCESS)
        return EXIT_DONE;
    if (r == ERROR_ACCESS_DENIED)
        return cli_fail(cli, r, "cannot delete group '%s'", o->name);
    /* Another offline would stop units that run without the cluster. */
    r = is_group_left_offline(cli, o) ? ERROR_SUCCESS : OfflineClusterGroup(o->group);
    if (r != ERROR_SUCCESS && r != ERROR_IO_PENDING)
        return cli_fail(cli, r, "cannot take group '%s' offline", o->name);
    const int exit_code =
        r == ERROR_IO_PENDING ? wait_for_state_silently(cli, o, "Offline", INFINITE) : EXIT_DONE;
    return exit_code == EXIT_DONE ? delete_resources(cli, o) : exit_code;
}

static int verb_group_delete(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    if (take_group_deletion_arguments(cli, argc, argv, &a) != 0)
        return EXIT_USAGE;
    const char *name = a.name;
    const bool recursive = a.is_recursive;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_GROUP, name);
    if (!o.handle)
        return EXIT_ERROR;
    int exit_code = recursive || cli->request.is_dry_run
                        ? preview_request(cli, &o, ClusportRequestDelete, NULL)
                        : REQUEST_GOES_ON;
    if (exit_code == EXIT_DONE && !recursive && has_any_resource(&o))
        cli_note(cli, "deleting a group with resources needs --recursive");
    if (exit_code != REQUEST_GOES_ON)
        return exit_code;
    exit_code = recursive ? empty_group(cli, &o) : EXIT_DONE;
    if (exit_code != EXIT_DONE)
        return exit_code;
    DWORD r = DeleteClusterGroup(o.group);
    if (recursive && (r == ERROR_GROUP_NOT_FOUND || r == ERROR_GROUP_NOT_AVAILABLE))
        r = ERROR_SUCCESS; /* it was empty, or Pacemaker has removed it with its last resource */
    return r == ERROR_SUCCESS ? print_done(cli, "deleted", name)
                              : cli_fail(cli, r, "cannot delete group '%s'", name);
}

static void hint_at_private_property(struct cli *cli, HGROUP group, const struct scoped_items *s)
{
    json_auto_t *common = ask_formats(group, CLUSCTL_GROUP_GET_COMMON_PROPERTY_FMTS);
    for (int i = s->private_count; i < s->count && json_object_size(common) > 0; i++)
        if (!find_property_of(common, s->items[i])) {
            cli_note(cli, "--unchecked sets a property of your own");
            return;
        }
}

static int change_group_properties(struct cli *cli, int argc, char **argv, bool unsets)
{
    struct verb_arguments a;
    if (take_setting_arguments(cli, CLI_GROUP, unsets, argc, argv, &a) != 0)
        return EXIT_USAGE;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_GROUP, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    struct scoped_items given = {.items = a.items, .count = a.count, .private_count = a.count};
    _cleanup_free_ char *complaint = a.is_unchecked ? NULL : sort_group_items(o.group, &given);
    if (complaint)
        return cli_usage(cli, "%s", complaint);
    const int verdict = preview_scoped_items(cli, &o, &given, unsets);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    _cleanup_free_ char *failure = formatted_text("cannot change group '%s'", o.name);
    const int exit_code = change_scoped_items(cli, &o, &given, unsets, failure);
    if (exit_code == EXIT_ERROR && !unsets)
        hint_at_private_property(cli, o.group, &given);
    return exit_code == EXIT_DONE ? print_done(cli, unsets ? "unset" : "set", o.name) : exit_code;
}

static int verb_group_set(struct cli *cli, int argc, char **argv)
{
    return change_group_properties(cli, argc, argv, false);
}

static int verb_group_unset(struct cli *cli, int argc, char **argv)
{
    return change_group_properties(cli, argc, argv, true);
}

/* Sets the preferred owners, the most preferred one first. */
static int verb_group_owners(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    if (take_owner_arguments(cli, CLI_GROUP, argc, argv, &a) != 0)
        return EXIT_USAGE;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_GROUP, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    const int verdict = preview_owners(cli, &o, a.count, a.items);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    _cleanup_(close_named_nodes) HNODE *nodes = open_named_nodes(cli, a.count, a.items);
    if (!nodes)
        return EXIT_ERROR;
    _cleanup_free_ char *names = join_arguments(a.count, a.items);
    const DWORD r = SetClusterGroupNodeList(o.group, (DWORD)a.count, nodes);
    return r == ERROR_SUCCESS ? print_done_as(cli, "has these preferred owners", o.name,
                                              "prefers %s", *names ? names : "no node")
                              : cli_fail(cli, r, "cannot set the owners of '%s'", o.name);
}

static int verb_group_depend(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    const int exit_code = take_dependency_arguments(cli, CLI_GROUP, argc, argv, &a);
    return exit_code ? exit_code : add_object_dependency(cli, argv, a.may_exist);
}

static const struct verb verbs[] = {
    {"list", "[--state STATE] [--group GROUP] [--object group/NAME]", verb_group_list,
     .opens_cluster = true},
    {"show", "GROUP [--all]", verb_group_show, .opens_cluster = true},
    {"create", "GROUP [--or-update] [--force]", verb_group_create, .tells_change = true},
    {"delete", "GROUP [--recursive]", verb_group_delete, EFFECT_PREVIEWED},
    {"rename", "GROUP NEW-NAME [--force]", verb_object_rename},
    {"set", "GROUP [--unchecked] PROPERTY=VALUE...", verb_group_set, EFFECT_PREVIEWED,
     .tells_change = true},
    {"unset", "GROUP [--unchecked] PROPERTY...", verb_group_unset, EFFECT_PREVIEWED,
     .tells_change = true},
    {"owners", "GROUP NODE...|--any", verb_group_owners, EFFECT_PREVIEWED},
    {"online", "GROUP [--node NODE] [--wait] [--timeout DURATION]", verb_object_online,
     EFFECT_PREVIEWED, .tells_change = true},
    {"offline", "GROUP [--wait] [--timeout DURATION]", verb_object_offline, EFFECT_PREVIEWED,
     .tells_change = true},
    {"move", "GROUP [[--node] NODE] [--wait] [--timeout DURATION]", verb_group_move,
     EFFECT_PREVIEWED},
    {"depend", "GROUP EARLIER-GROUP [--or-update]", verb_group_depend, EFFECT_ACTS,
     .tells_change = true},
    {"undepend", "GROUP EARLIER-GROUP", verb_object_undepend, EFFECT_ACTS, .tells_change = true},
    {NULL},
};

const struct command command_group = {
    .name = "group",
    .summary = "manage groups of resources that start, stop and move together",
    .help = "owners: set the group's preferred nodes, most preferred first; --any: none.\n"
            "move: move the group to NODE, or to a node that the cluster chooses.\n"
            "set: change the common properties that `clusport group show` lists, such as\n"
            "Priority. SingleNode=1 exempts a group meant for one node from `clusport check`.\n"
            "unset: reset common properties to their defaults, and remove private ones.\n"
            "On Pacemaker, owners and set can move or stop running groups at once.\n"
            "depend: start GROUP after EARLIER-GROUP. Starting GROUP starts both; GROUP stays\n"
            "online when EARLIER-GROUP stops.\n"
            "start and stop are aliases for online and offline.\n"
            "\n"
            "--recursive  take the group offline and delete its resources first\n"
            "--unchecked  the properties are private ones, with any names\n"
            "--or-update  accept an existing group or dependency\n"
            "--force      do not warn about a name that looks like an existing one\n"
            "--wait       wait until the group reaches the state (exit code 124 on timeout,\n"
            "             3 if it has failed with no restarts left, or if a later request\n"
            "             has overtaken this one)\n"
            "--reason     record a reason, which `clusport history` shows\n"
            "--dry-run    list what would start, stop and move, without changing anything\n"
            "--safe       refuse a request that would also stop something else, or a setting\n"
            "             that would stop, restart or move anything\n"
            "--accept-data-loss  proceed even if the request may lose data",
    .verbs = verbs,
    .object_type = CLI_GROUP,
};
