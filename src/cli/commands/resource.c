/* SPDX-License-Identifier: MIT */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include <clusport.h>
#include <jansson.h>

#include "base/quote.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/objects/last_error.h"
#include "cli/objects/listing.h"
#include "cli/objects/look_alike.h"
#include "cli/objects/object.h"
#include "cli/objects/properties.h"
#include "cli/objects/property_arguments.h"
#include "cli/objects/property_scope.h"
#include "cli/objects/resource_details.h"
#include "cli/objects/secret_file.h"
#include "cli/objects/settings.h"
#include "cli/objects/shown_properties.h"
#include "cli/objects/type_definition.h"
#include "cli/objects/verb_arguments.h"
#include "cli/options.h"
#include "cli/request_options.h"
#include "cli/requests/object_verbs.h"
#include "cli/requests/waiting.h"
#include "cli/text/diagnostics.h"
#include "cli/text/hidden_line.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static int verb_resource_list(struct cli *cli, int argc, char **argv)
{
    static const struct listing listing = {.type = CLUSTER_OBJECT_TYPE_RESOURCE,
                                           .word = "resource",
                                           .key = "resources",
                                           .columns = {{"RESOURCE", "name"},
                                                       {"STATE", "state"},
                                                       {"TYPE", "type"},
                                                       {"GROUP", "group"},
                                                       {"OWNER", "owner"}},
                                           .parts = {ClusportPartName, ClusportPartState,
                                                     ClusportPartType, ClusportPartGroup,
                                                     ClusportPartOwner}};
    return list_objects(cli, argc, argv, &listing);
}

static int verb_resource_show(struct cli *cli, int argc, char **argv)
{
    return run_show_verb(cli, argc, argv, CLUSTER_OBJECT_TYPE_RESOURCE, "RESOURCE",
                         resource_details);
}

struct setting {
    struct scoped_items given;
    bool common, unchecked;
};

/* Adds NAME=VALUE to the items for each `--secret NAME`. Returns 0 or an exit code. */
static int take_setting(struct cli *cli, struct verb_arguments *a, struct setting *ret)
{
    for (int i = 0; i < a->secrets.count; i++) {
        const char *name = a->secrets.items[i];
        char *value = *name && !strchr(name, '=') ? read_hidden_line(name) : NULL;
        if (!value)
            return cli_usage(cli, "--secret NAME takes the value from standard input: '%s'", name);
        a->items[a->count++] = join_two(name, "=", value);
        free(value);
    }
    require_utf8(1, (char *[]){(char *)a->name});
    require_utf8(a->count, a->items);
    *ret = (struct setting){{.items = a->items, .count = a->count}, a->is_common, a->is_unchecked};
    return 0;
}

/* Adds NAME=VALUE to the items for each `--secret-file NAME=PATH`. Returns 0 or an exit code. */
static int add_secret_files(struct cli *cli, const struct value_list *options, const char *type,
                            struct setting *s)
{
    _cleanup_(known_types_fini) struct known_types types = {cli};
    if (options->count > 0 && !known_types_learn_access(&types))
        return cli_last_error(cli, "cannot use type", type);
    int exit_code = 0;
    for (int i = 0; i < options->count && exit_code == 0; i++)
        exit_code = secret_file_read(&types, type, s->common, options->items[i],
                                     &s->given.items[s->given.count++]);
    return exit_code;
}

/* Decides which of the given properties are common. `resource` is NULL for a new one. */
static void choose_scopes(struct cli *cli, struct setting *s, const char *type, HRESOURCE resource)
{
    s->given.private_count = s->common ? 0 : s->given.count;
    if (s->common || s->unchecked)
        return;
    json_t *own =
        resource ? ask_formats(resource, CLUSCTL_RESOURCE_GET_PRIVATE_PROPERTY_FMTS) : NULL;
    json_t *common = unambiguous_common_names(cli, type, own);
    s->given = sort_by_scope(s->given.items, s->given.count, common);
    if (json_object_size(common) == 0)
        warn_of_common_names(cli, type, s->given.items, s->given.count);
    json_decref(common);
    json_decref(own);
}

/* Returns 0, or an exit code if the type does not accept the private properties. `resource` is NULL
 * for a new one. */
static int check_setting(struct cli *cli, struct setting *s, const char *type, HRESOURCE resource)
{
    choose_scopes(cli, s, type, resource);
    char *complaint = s->common || s->unchecked ? NULL
                                                : check_type_properties(cli, type, s->given.items,
                                                                        s->given.private_count);
    int exit_code = complaint ? cli_usage(cli, "%s", complaint) : 0;
    free(complaint);
    return exit_code;
}

static int print_stored(struct cli *cli, const struct cli_object *o, const struct setting *s,
                        const char *what)
{
    int exit_code = print_done(cli, what, o->name);
    if (!cli->json && s->given.private_count > 0 && resource_awaits_restart(o))
        printf("This takes effect at its next start: clusport resource restart %s\n",
               shell_name(o->name, ""));
    return exit_code;
}

/* Sets or unsets the properties. Returns an exit code. */
static int change_resource_properties(struct cli *cli, const struct cli_object *o,
                                      const struct setting *s, bool unsets)
{
    char *failure = formatted_text("cannot change the properties of '%s'", o->name);
    const int exit_code = change_scoped_items(cli, o, &s->given, unsets, failure);
    free(failure);
    return exit_code;
}

static int verb_resource_set(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    struct setting s = {};
    int exit_code = take_setting_arguments(cli, CLI_RESOURCE, false, argc, argv, &a);
    if (exit_code == 0)
        exit_code = take_setting(cli, &a, &s);
    if (exit_code != 0)
        return exit_code;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    if (s.given.count + a.secret_files.count == 0)
        cli_note(cli, "no PROPERTY=VALUE is given, so nothing changes");
    _cleanup_free_ char *type = cli_object_text(&o, ClusportPartRealType);
    exit_code = add_secret_files(cli, &a.secret_files, type, &s);
    if (exit_code == 0)
        exit_code = check_setting(cli, &s, type, o.resource);
    if (exit_code != 0)
        return exit_code;
    const int verdict = preview_scoped_items(cli, &o, &s.given, false);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    exit_code = change_resource_properties(cli, &o, &s, false);
    return exit_code == EXIT_DONE ? print_stored(cli, &o, &s, "set") : exit_code;
}

static int verb_resource_unset(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    int exit_code = take_setting_arguments(cli, CLI_RESOURCE, true, argc, argv, &a);
    if (exit_code != 0)
        return exit_code;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    struct setting s = {.given = {.items = a.items, .count = a.count}, .common = a.is_common};
    char *type = cli_object_text(&o, ClusportPartRealType);
    choose_scopes(cli, &s, type, o.resource);
    free(type);
    const int verdict = preview_scoped_items(cli, &o, &s.given, true);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    exit_code = change_resource_properties(cli, &o, &s, true);
    return exit_code == EXIT_DONE ? print_stored(cli, &o, &s, "unset") : exit_code;
}

static int encode_first_properties(struct cli *cli, const char *type, struct property_arguments *a)
{
    if (a->count == 0)
        return 0;
    a->formats = ask_resource_formats(cli, type, a->are_common);
    return property_arguments_encode(cli, a);
}

static int send_new_resource(struct cli *cli, HGROUP group, const char *name, const char *type,
                             const struct property_arguments *common,
                             const struct property_arguments *own)
{
    WCHAR *wide_name = wide_from_text(name), *wide_type = wide_from_text(type);
    const DWORD r = ClusportCreateResource(group, wide_name, wide_type, common->list,
                                           common->list_size, own->list, own->list_size);
    free(wide_name);
    free(wide_type);
    print_request_warning(cli, r);
    SetLastError(r);
    if (r == ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND)
        return cli_last_error(cli, "cannot use type", type);
    return r == ERROR_SUCCESS ? EXIT_DONE : cli_last_error(cli, "cannot create resource", name);
}

/* Returns 0, or an exit code if the new resource could not start. */
static int require_complete_resource(struct cli *cli, const char *type, const struct setting *s,
                                     bool may_exist)
{
    struct property_arguments own = {.items = s->given.items, .count = s->given.private_count};
    const int exit_code = encode_first_properties(cli, type, &own);
    _cleanup_free_ char *missing = exit_code == 0 ? ask_what_is_missing(cli, type, &own) : NULL;
    property_arguments_finish(cli, &own, exit_code);
    if (!missing)
        return exit_code;
    /* Stored scripts must run to their end. Older ones have no Clients where that was "*". */
    if (may_exist && strcasecmp(type, "File Share") == 0 && strstr(missing, "needs Clients=") &&
        !strstr(missing, " and FileSystemId=")) {
        cli_note(cli, "warning: the share cannot start yet: %s", missing);
        return exit_code;
    }
    return cli_usage(cli, "%s; `clusport type show %s` says more", missing, shell_name(type, ""));
}

static int create_resource_in(struct cli *cli, HGROUP group, const char *name, const char *type,
                              const struct setting *s)
{
    struct property_arguments own = {.items = s->given.items, .count = s->given.private_count};
    struct property_arguments common = {
        .items = own.items + own.count, .count = s->given.count - own.count, .are_common = true};
    int exit_code = encode_first_properties(cli, type, &own);
    if (exit_code == 0)
        exit_code = encode_first_properties(cli, type, &common);
    if (exit_code == 0)
        exit_code = send_new_resource(cli, group, name, type, &common, &own);
    property_arguments_finish(cli, &own, exit_code);
    property_arguments_finish(cli, &common, exit_code);
    return exit_code == EXIT_DONE ? print_done(cli, "created", name) : exit_code;
}

/* Refuses an existing resource that has another type or group than `create --or-update` names.
 * Returns 0 or an exit code. */
static int check_same_resource(struct cli *cli, const struct cli_object *o,
                               const struct cli_object *group, const char *type)
{
    require_utf8(1, (char *[]){(char *)type});
    _cleanup_free_ char *real_type = cli_object_text(o, ClusportPartRealType);
    _cleanup_free_ char *present = cli_object_text(o, ClusportPartGroup);
    _cleanup_free_ char *wanted = cli_object_text(group, ClusportPartName);
    if (!text_equal(type, real_type))
        return cli_fail(cli, ERROR_SUCCESS,
                        "resource '%s' exists with the type '%s', not '%s'; a type cannot be "
                        "changed, so delete the resource first",
                        o->name, real_type, type);
    if (!*wanted)
        return cli_fail(cli, ERROR_GROUP_NOT_AVAILABLE, "cannot update '%s'", o->name);
    if (strcmp(wanted, present) != 0)
        return cli_fail(cli, ERROR_SUCCESS,
                        "resource '%s' exists in group '%s', not in '%s'; to move it: "
                        "clusport resource move --group=%s %s",
                        o->name, present, wanted, shell_word(wanted), shell_name(o->name, ""));
    return 0;
}

/* Sets the given properties of an existing resource, and leaves all others as they are. */
static int update_resource(struct cli *cli, const struct cli_object *o,
                           const struct cli_object *group, const char *type, struct setting *s)
{
    int exit_code = check_same_resource(cli, o, group, type);
    if (exit_code == 0)
        exit_code = check_setting(cli, s, type, o->resource);
    if (exit_code != 0)
        return exit_code;
    const int verdict = preview_scoped_items(cli, o, &s->given, false);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    exit_code = s->given.count ? change_resource_properties(cli, o, s, false) : EXIT_DONE;
    if (exit_code != EXIT_DONE)
        return exit_code;
    return cli->has_changed ? print_stored(cli, o, s, "updated")
                            : print_done(cli, "unchanged", o->name);
}

/* A new resource stops nothing, so this previews an empty change. */
static int preview_creation(struct cli *cli, const struct cli_object *group)
{
    if (!cli->request.is_dry_run && !cli->request.is_safe)
        return REQUEST_GOES_ON;
    return preview_plain_change(cli, group->handle, ClusportChangeProperties);
}

static int verb_resource_create(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    struct setting s = {};
    int exit_code = take_creation_arguments(cli, CLI_RESOURCE, argc, argv, &a);
    if (exit_code == 0)
        exit_code = take_setting(cli, &a, &s);
    if (exit_code == 0)
        exit_code = add_secret_files(cli, &a.secret_files, a.type, &s);
    if (exit_code != 0)
        return exit_code;
    const char *name = a.name, *type = a.type;
    _cleanup_object_ struct cli_object group = cli_object_open(cli, CLI_GROUP, a.group);
    if (!group.handle)
        return EXIT_ERROR;
    _cleanup_object_ struct cli_object existing =
        a.may_exist ? cli_object_find(cli->cluster, CLI_RESOURCE, name) : (struct cli_object){0};
    if (existing.handle)
        return update_resource(cli, &existing, &group, type, &s);
    exit_code = check_setting(cli, &s, type, NULL);
    if (exit_code != 0)
        return exit_code;
    exit_code = s.unchecked ? 0 : require_complete_resource(cli, type, &s, a.may_exist);
    if (exit_code != 0)
        return exit_code;
    cli->has_changed = true;
    const int verdict = preview_creation(cli, &group);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    exit_code = create_resource_in(cli, group.group, name, type, &s);
    if (exit_code == 0 && !a.is_forced)
        warn_of_look_alike(cli, CLUSTER_ENUM_RESOURCE, name);
    return exit_code;
}

/* Deletes the resource. A failed one may still be stopping; then this waits for the stop. */
static DWORD delete_when_stopped(struct cli *cli, const struct cli_object *o)
{
    HRESOURCE resource = o->resource;
    DWORD r = DeleteClusterResource(resource);
    if (r != ERROR_INVALID_STATE || !cli_object_is(o, "Failed"))
        return r;
    if (OfflineClusterResource(resource) == ERROR_IO_PENDING)
        wait_for_state_silently(cli, o, "Offline", INFINITE);
    return DeleteClusterResource(resource);
}

static int verb_resource_delete(struct cli *cli, int argc, char **argv)
{
    bool forced = false;
    const char *name;
    const struct option options[] = {{.name = "--force", .is_given = &forced}, {0}};
    if (cli_take_name(cli, &argc, argv, options, ACCEPT_DASH, "RESOURCE", &name) != 0)
        return EXIT_USAGE;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, name);
    if (!o.handle)
        return EXIT_ERROR;
    /* The request is refused for an online resource, so a warning would be wrong. */
    const bool is_online = cli_object_is(&o, "Online");
    const int verdict = !is_online || cli->request.is_dry_run
                            ? preview_request(cli, &o, ClusportRequestDelete, NULL)
                            : REQUEST_GOES_ON;
    if (verdict == EXIT_DONE && is_online)
        cli_note(cli,
                 "an online resource cannot be deleted; first run: clusport resource offline %s",
                 shell_name(name, ""));
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    DWORD r = forced ? ClusportForceDeleteResource(o.resource) : delete_when_stopped(cli, &o);
    return r == ERROR_SUCCESS ? print_done(cli, "deleted", name)
                              : cli_fail(cli, r, "cannot delete resource '%s'", name);
}

/* Returns the names in `after` that are not in `before`, as one malloc'ed text. Releases
 * `after`. */
static char *added_names(const struct cli *cli, json_t *before, json_t *after)
{
    json_auto_t *added = or_exit(json_array());
    size_t i;
    json_t *name, *old = or_exit(json_object());
    json_array_foreach (before, i, name)
        json_object_set_new(old, json_string_value(name), json_true());
    json_array_foreach (after, i, name) {
        if (!json_object_get(old, json_string_value(name)))
            json_array_append(added, name);
    }
    json_decref(old);
    json_decref(after);
    return join_some(added, cli->json ? SIZE_MAX : FEW_NAMES);
}

/* Moves the resource to another group. Its dependents and providers move with it. */
static int verb_resource_move(struct cli *cli, int argc, char **argv)
{
    const char *name, *group_name = NULL;
    const struct option options[] = {{.name = "--group", .text = &group_name}, {0}};
    if (cli_take_name(cli, &argc, argv, options, ACCEPT_DASH, "RESOURCE", &name) != 0)
        return EXIT_USAGE;
    if (!group_name)
        return cli_usage(cli, "--group is missing");
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, name);
    if (!o.handle)
        return EXIT_ERROR;
    _cleanup_free_ char *what = formatted_text("cannot move resource '%s' to group", name);
    _cleanup_object_ struct cli_object group = cli_object_find(cli->cluster, CLI_GROUP, group_name);
    if (!group.handle)
        return cli_last_error(cli, what, group_name);
    const CLUSPORT_CHANGE change = {
        .dwKind = ClusportChangeGroup, .phOthers = &group.handle, .cOthers = 1};
    const int verdict = preview_change(cli, o.handle, change);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    json_t *before = cli_object_resource_names(&group);
    DWORD r = ChangeClusterResourceGroup(o.resource, group.group);
    char *moved =
        r == ERROR_SUCCESS ? added_names(cli, before, cli_object_resource_names(&group)) : NULL;
    json_decref(before);
    int exit_code = r == ERROR_SUCCESS ? print_done(cli, "moved", moved && *moved ? moved : name)
                                       : cli_fail(cli, r, "cannot move resource '%s' to group '%s'",
                                                  name, group_name);
    free(moved);
    return exit_code;
}

/* Replaces all dependencies, for `depend RESOURCE '([A] or [B])'`. */
static int set_expression(struct cli *cli, char **argv)
{
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    _cleanup_free_ WCHAR *expression = wide_from_text(argv[2]);
    const CLUSPORT_CHANGE change = {.dwKind = ClusportChangeDependencies,
                                    .pszExpression = expression};
    const int verdict = preview_change(cli, o.handle, change);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    json_auto_t *before = read_dependencies(&o);
    const DWORD r = SetClusterResourceDependencyExpression(o.resource, expression);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot make '%s' depend on '%s'", argv[1], argv[2]);
    json_auto_t *after = read_dependencies(&o);
    cli->has_changed |= !json_equal(before, after);
    return print_done_as(cli, "depends", argv[1], "depends on %s", argv[2]);
}

static bool is_resource(struct cli *cli, const char *name)
{
    _cleanup_object_ struct cli_object o = cli_object_find(cli->cluster, CLI_RESOURCE, name);
    return o.handle;
}

static int verb_resource_depend(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    const int exit_code = take_dependency_arguments(cli, CLI_RESOURCE, argc, argv, &a);
    if (exit_code != 0)
        return exit_code;
    if (is_dependency_expression(argv[2]) && !is_resource(cli, argv[2]))
        return set_expression(cli, argv);
    return add_object_dependency(cli, argv, a.may_exist);
}

static int verb_resource_fail(struct cli *cli, int argc, char **argv)
{
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    const int verdict = preview_plain_change(cli, o.handle, ClusportChangeFail);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    const DWORD r = FailClusterResource(o.resource);
    if (r != ERROR_SUCCESS && r != ERROR_IO_PENDING)
        return cli_fail(cli, r, "cannot fail resource '%s'", o.name);
    return print_done_as(cli, r == ERROR_IO_PENDING ? "pending" : "done", o.name,
                         "reported as failed");
}

static int verb_resource_cleanup(struct cli *cli, int argc, char **argv)
{
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    const int verdict = preview_plain_change(cli, o.handle, ClusportChangeCleanUp);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    const DWORD r = ClusportCleanUpResource(o.resource);
    print_request_warning(cli, r);
    return r == ERROR_SUCCESS ? print_done(cli, "cleaned up", o.name)
                              : cli_fail(cli, r, "cannot clean up the resource");
}

/* Returns an exit code. */
static int set_possible_owners(struct cli *cli, const struct cli_object *o, int count,
                               char **owners)
{
    const int verdict = preview_owners(cli, o, count, owners);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    const DWORD r = send_possible_owners(cli, o->resource, count, owners);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot set the possible owners of '%s'", o->name);
    _cleanup_free_ char *names = join_arguments(count, owners);
    return print_done_as(cli, "has these possible owners", o->name, "can run on %s", names);
}

static int verb_resource_owners(struct cli *cli, int argc, char **argv)
{
    struct verb_arguments a;
    if (take_owner_arguments(cli, CLI_RESOURCE, argc, argv, &a) != 0)
        return EXIT_USAGE;
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    if (a.count > 0)
        return set_possible_owners(cli, &o, a.count, a.items);
    json_auto_t *nodes = read_object_names(cli->cluster, CLUSTER_ENUM_NODE);
    if (!nodes)
        return cli_fail(cli, GetLastError(), "cannot set the possible owners of '%s'", o.name);
    _cleanup_free_ char **all = or_exit(calloc(json_array_size(nodes) + 1, sizeof(*all)));
    for (size_t i = 0; i < json_array_size(nodes); i++)
        all[i] = (char *)json_string_value(json_array_get(nodes, i));
    return set_possible_owners(cli, &o, (int)json_array_size(nodes), all);
}

static int verb_resource_maintenance(struct cli *cli, int argc, char **argv)
{
    const bool on = strcmp(argv[2], "on") == 0;
    if (!on && strcmp(argv[2], "off") != 0)
        return cli_usage(cli, "the mode must be on or off, not '%s'", argv[2]);
    _cleanup_object_ struct cli_object o = cli_object_open(cli, CLI_RESOURCE, argv[1]);
    if (!o.handle)
        return EXIT_ERROR;
    const int verdict = preview_plain_change(
        cli, o.handle, on ? ClusportChangeMaintenanceOn : ClusportChangeMaintenanceOff);
    if (verdict != REQUEST_GOES_ON)
        return verdict;
    CLUS_MAINTENANCE_MODE_INFO mode = {.InMaintenance = on};
    DWORD r = ClusterResourceControl(o.resource, NULL, CLUSCTL_RESOURCE_SET_MAINTENANCE_MODE, &mode,
                                     sizeof(mode), NULL, 0, NULL);
    return r == ERROR_SUCCESS
               ? print_done_as(cli, on ? "in maintenance" : "maintained no more", argv[1],
                               on ? "is in maintenance" : "is no longer in maintenance")
               : cli_fail(cli, r, "cannot change the maintenance mode of '%s'", argv[1]);
}

static const struct verb verbs[] = {
    {"list", "[--state STATE] [--group GROUP] [--type TYPE] [--object resource/NAME]",
     verb_resource_list, .opens_cluster = true},
    {"show", "RESOURCE [--all]", verb_resource_show, .opens_cluster = true},
    {"create", "RESOURCE --group GROUP --type TYPE [--or-update] [--force] [PROPERTY=VALUE...]",
     verb_resource_create, EFFECT_PREVIEWED, .tells_change = true},
    {"delete", "RESOURCE [--force]", verb_resource_delete, EFFECT_PREVIEWED},
    {"set", "RESOURCE [--common] PROPERTY=VALUE...", verb_resource_set, EFFECT_PREVIEWED,
     .tells_change = true},
    {"unset", "RESOURCE [--common] PROPERTY...", verb_resource_unset, EFFECT_PREVIEWED,
     .tells_change = true},
    {"rename", "RESOURCE NEW-NAME [--force]", verb_object_rename},
    {"move", "RESOURCE --group GROUP", verb_resource_move, EFFECT_PREVIEWED},
    {"depend", "RESOURCE PROVIDER|EXPRESSION [--or-update]", verb_resource_depend, EFFECT_PREVIEWED,
     .tells_change = true},
    {"undepend", "RESOURCE PROVIDER", verb_object_undepend, EFFECT_PREVIEWED, .tells_change = true},
    {"owners", "RESOURCE NODE...|--any", verb_resource_owners, EFFECT_PREVIEWED},
    {"online", "RESOURCE [--wait] [--timeout DURATION]", verb_object_online, EFFECT_PREVIEWED,
     .tells_change = true},
    {"offline", "RESOURCE [--wait] [--timeout DURATION]", verb_object_offline, EFFECT_PREVIEWED,
     .tells_change = true},
    {"restart", "RESOURCE [--wait] [--timeout DURATION]", verb_resource_restart, EFFECT_PREVIEWED},
    {"fail", "RESOURCE", verb_resource_fail, EFFECT_PREVIEWED},
    {"cleanup", "RESOURCE", verb_resource_cleanup, EFFECT_PREVIEWED},
    {"maintenance", "RESOURCE on|off", verb_resource_maintenance, EFFECT_PREVIEWED},
    {NULL},
};

const struct command command_resource = {
    .name = "resource",
    .summary = "manage resources",
    .help = "TYPE is a defined type (\"Physical Disk\", \"Generic Application\", ...) or the name\n"
            "of any installed agent (ocf:heartbeat:Dummy, systemd:nginx). `clusport type show\n"
            "TYPE` lists its properties; others are refused without --unchecked. Separate\n"
            "list items with spaces.\n"
            "\n"
            "--secret PROPERTY  prompt for the value, or read a line from standard input;\n"
            "                   command-line arguments are visible to all users\n"
            "--secret-file PROPERTY=PATH\n"
            "                   take a secret from a file, without its final line feed\n"
            "--common           select the properties of all types, such as RestartDelay;\n"
            "                   needed only if the name could mean a private property\n"
            "--or-update        accept an existing resource or dependency, set the given\n"
            "                   properties, and leave the others unchanged\n"
            "--force            do not warn about a name that looks like an existing one;\n"
            "                   with delete, delete a resource that could not be stopped\n"
            "--wait             wait until the resource reaches the state (exit code 124 on\n"
            "                   timeout, 3 if it has failed with no restarts left, or if a\n"
            "                   later request has overtaken this one)\n"
            "--reason           record a reason, which `clusport history` shows\n"
            "--dry-run          list what would start, stop and move, without doing it\n"
            "--safe             refuse a request that would also stop something else, or a\n"
            "                   setting that would stop, restart or move anything\n"
            "--accept-data-loss proceed even if the request may lose data\n"
            "\n"
            "Each action with --dry-run can stop or move resources. On Pacemaker, a changed\n"
            "parameter restarts the resource and its dependents at once.\n"
            "list: GROUP, TYPE and NAME may be patterns such as 'web-*'.\n"
            "depend: add a dependency on PROVIDER. EXPRESSION replaces all dependencies:\n"
            "with '([ip1] or [ip2])', either one is enough.\n"
            "owners: restrict the resource, and thus its group, to these nodes; --any: all.\n"
            "cleanup: clear the fail counts that `show` lists, so that the resource may run\n"
            "on those nodes again. A replica can then be promoted, even with old data.\n"
            "maintenance: keep the resource online without monitoring it, for example while\n"
            "its package is upgraded.\n"
            "start and stop are aliases for online and offline.",
    .verbs = verbs,
    .object_type = CLI_RESOURCE,
};
