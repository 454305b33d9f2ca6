/* SPDX-License-Identifier: MIT */
#include "cli/apply/requests.h"

#include "base/error.h"
#include "cli/apply/effects.h"
#include "cli/objects/control.h"
#include "cli/objects/object.h"
#include "cli/request_options.h"
#include "cli/requests/object_verbs.h"
#include "cli/requests/waiting.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

constexpr DWORD PENDING_PAUSE_MS = 100;

/* `done` is the error that says that there was nothing to do. Returns 0 or an exit code. */
static int judge_applied_request(const struct applying *a, DWORD r, DWORD done, const char *verb,
                                 const struct plan_object *o)
{
    print_request_warning(a->cli, r);
    if (r == ERROR_SUCCESS || r == ERROR_IO_PENDING || r == ERROR_RESOURCE_PROPERTIES_STORED) {
        a->cli->has_changed = true;
        return 0;
    }
    if (r == done || (o && is_leftover_gone(o, r)))
        return 0;
    if (o)
        cli_fail(a->cli, r, "cannot %s %s '%s'", verb, object_type_word(o->kind), o->name);
    else
        cli_fail(a->cli, r, "cannot %s", verb);
    a->cli->has_changed |= r == ERROR_TIMEOUT; /* it may still happen */
    return r == ERROR_TIMEOUT ? EXIT_TIMED_OUT : EXIT_ERROR;
}

static struct cli_object open_planned(const struct applying *a, const struct plan_object *o)
{
    return cli_object_open(a->cli, o->kind, o->name);
}

/* ---- configuration ---- */

int request_rename(const struct applying *a, const struct plan_object *o)
{
    _cleanup_object_ struct cli_object open =
        cli_object_find(a->cli->cluster, o->kind, o->present->name);
    _cleanup_free_ WCHAR *name = wide_from_text(o->name);
    const DWORD r = !open.handle ? GetLastError()
                    : o->group   ? SetClusterResourceName(open.resource, name)
                                 : SetClusterGroupName(open.group, name);
    return judge_applied_request(a, r, o->group ? ERROR_RESOURCE_NOT_FOUND : ERROR_GROUP_NOT_FOUND,
                                 "give its name to", o);
}

static int request_creation(const struct applying *a, const struct plan_object *o)
{
    _cleanup_free_ WCHAR *name = wide_from_text(o->name);
    if (!o->group) {
        _cleanup_object_ struct cli_object g = {.group = CreateClusterGroup(a->cli->cluster, name)};
        return judge_applied_request(a, g.handle ? ERROR_SUCCESS : GetLastError(),
                                     ERROR_OBJECT_ALREADY_EXISTS, "create", o);
    }
    _cleanup_free_ WCHAR *type = wide_from_text(o->wanted->type);
    _cleanup_object_ struct cli_object g = open_planned(a, o->group);
    if (!g.handle)
        return EXIT_ERROR;
    const DWORD r = ClusportCreateResource(g.group, name, type, o->common.list, o->common.list_size,
                                           o->own.list, o->own.list_size);
    return judge_applied_request(a, r, ERROR_OBJECT_ALREADY_EXISTS, "create", o);
}

static int request_property_list(const struct applying *a, const struct plan_object *o,
                                 const struct cli_object *open, DWORD code,
                                 const struct property_arguments *values)
{
    return judge_applied_request(a,
                                 send_control(open->handle, code, values->list, values->list_size),
                                 ERROR_SUCCESS, "change", o);
}

static int request_owners(const struct applying *a, const struct plan_object *o,
                          const struct cli_object *open)
{
    const int count = (int)o->owners.count;
    char **names = (char **)o->owners.items;
    if (o->group)
        return judge_applied_request(a, send_possible_owners(a->cli, open->resource, count, names),
                                     ERROR_SUCCESS, "set the owners of", o);
    _cleanup_(close_named_nodes) HNODE *nodes = open_named_nodes(a->cli, count, names);
    return nodes
               ? judge_applied_request(a, SetClusterGroupNodeList(open->group, (DWORD)count, nodes),
                                       ERROR_SUCCESS, "set the owners of", o)
               : EXIT_ERROR;
}

int request_settings(const struct applying *a, const struct plan_object *o)
{
    const bool has_common = o->common.list && (o->present || !o->group);
    const bool has_private = o->own.list && (!o->group || is_restart_deferred(o));
    if (!has_common && !has_private && !o->changes_owners)
        return 0;
    _cleanup_object_ struct cli_object open = open_planned(a, o);
    int exit_code = open.handle ? 0 : EXIT_ERROR;
    if (exit_code == 0 && has_common)
        exit_code = request_property_list(a, o, &open,
                                          o->group ? CLUSCTL_RESOURCE_SET_COMMON_PROPERTIES
                                                   : CLUSCTL_GROUP_SET_COMMON_PROPERTIES,
                                          &o->common);
    if (exit_code == 0 && has_private)
        exit_code = request_property_list(a, o, &open,
                                          o->group ? CLUSCTL_RESOURCE_SET_PRIVATE_PROPERTIES
                                                   : CLUSCTL_GROUP_SET_PRIVATE_PROPERTIES,
                                          &o->own);
    return exit_code == 0 && o->changes_owners ? request_owners(a, o, &open) : exit_code;
}

int request_dependencies(const struct applying *a, const struct plan_object *r,
                         bool (*keeps)(const struct plan_object *))
{
    _cleanup_object_ struct cli_object open = open_planned(a, r);
    _cleanup_free_ char *text = plan_expression(r, keeps);
    _cleanup_free_ WCHAR *expression = wide_from_text(text);
    if (!open.handle)
        return EXIT_ERROR;
    return judge_applied_request(a,
                                 SetClusterResourceDependencyExpression(open.resource, expression),
                                 ERROR_SUCCESS, "change the dependencies of", r);
}

static int request_single_creations(const struct applying *a, struct plan_list objects)
{
    PLAN_FOREACH (o, objects) {
        int exit_code = request_creation(a, o);
        if (exit_code == 0)
            exit_code = request_settings(a, o);
        if (exit_code == 0 && o->group && o->link_count > 0)
            exit_code = request_dependencies(a, o, NULL);
        if (exit_code != 0)
            return exit_code;
    }
    return 0;
}

static CLUSPORT_NEW_OBJECT describe_new_object(const struct plan_object *o)
{
    const size_t owner_count = o->changes_owners ? o->owners.count : 0;
    LPCWSTR *owners = or_exit(calloc(owner_count + 1, sizeof(*owners)));
    for (size_t i = 0; i < owner_count; i++)
        owners[i] = wide_from_text(o->owners.items[i]);
    _cleanup_free_ char *links = o->group && o->link_count > 0 ? plan_expression(o, NULL) : NULL;
    return (CLUSPORT_NEW_OBJECT){.lpszName = wide_from_text(o->name),
                                 .lpszGroup = wide_from_text(o->group ? o->group->name : NULL),
                                 .lpszType = wide_from_text(o->wanted->type),
                                 .lpCommon = o->common.list,
                                 .cbCommon = o->common.list_size,
                                 .lpPrivate = o->own.list,
                                 .cbPrivate = o->own.list_size,
                                 .lpszDependencies = wide_from_text(links),
                                 .plpszOwners = owners,
                                 .cOwners = (DWORD)owner_count};
}

static void free_new_object(const CLUSPORT_NEW_OBJECT *o)
{
    for (size_t i = 0; i < o->cOwners; i++)
        free((void *)o->plpszOwners[i]);
    free((void *)o->plpszOwners);
    free((void *)o->lpszName);
    free((void *)o->lpszGroup);
    free((void *)o->lpszType);
    free((void *)o->lpszDependencies);
}

/* On Pacemaker this is one write. It creates all or none, so single requests follow a refusal. They
 * skip what another run has created, work with release 1.9, and name the object that is refused. */
static int request_joint_creation(const struct applying *a, struct plan_list objects)
{
    _cleanup_free_ CLUSPORT_NEW_OBJECT *all = or_exit(calloc(objects.count, sizeof(*all)));
    for (size_t i = 0; i < objects.count; i++)
        all[i] = describe_new_object(objects.items[i]);
    const DWORD r = ClusportCreateObjects(a->cli->cluster, all, (DWORD)objects.count);
    for (size_t i = 0; i < objects.count; i++)
        free_new_object(&all[i]);
    const size_t half = objects.count / 2;
    if (r == ERROR_NOT_ENOUGH_QUOTA && half > 0) { /* they are too many for one write */
        const struct plan_list rest = {objects.items + half, objects.count - half};
        const int exit_code = request_joint_creation(a, (struct plan_list){objects.items, half});
        return exit_code != 0 ? exit_code : request_joint_creation(a, rest);
    }
    if (r != ERROR_SUCCESS && r != ERROR_TIMEOUT)
        return request_single_creations(a, objects);
    return judge_applied_request(a, r, ERROR_SUCCESS, "create the new objects", NULL);
}

int request_creations(const struct applying *a, struct plan_list objects)
{
    int exit_code = 0;
    for (size_t i = 0; i < objects.count && exit_code == 0; i += CLUSPORT_MAX_NEW_OBJECTS) {
        const size_t count = MIN(objects.count - i, (size_t)CLUSPORT_MAX_NEW_OBJECTS);
        exit_code = request_joint_creation(a, (struct plan_list){objects.items + i, count});
    }
    return exit_code;
}

int request_order(const struct applying *a, const struct plan_object *g,
                  const struct plan_object *earlier, bool adds)
{
    _cleanup_object_ struct cli_object later = open_planned(a, g);
    _cleanup_object_ struct cli_object first = open_planned(a, earlier);
    if (!later.handle || !first.handle)
        return EXIT_ERROR;
    return judge_applied_request(a,
                                 adds ? AddClusterGroupDependency(later.group, first.group)
                                      : RemoveClusterGroupDependency(later.group, first.group),
                                 adds ? ERROR_DEPENDENCY_ALREADY_EXISTS
                                      : ERROR_DEPENDENCY_NOT_FOUND,
                                 "change the order of", g);
}

int request_parameters(const struct applying *a, struct plan_list resources)
{
    _cleanup_free_ CLUSPORT_PARAMETERS *parts =
        or_exit(calloc(resources.count + 1, sizeof(*parts)));
    DWORD count = 0;
    PLAN_FOREACH (r, resources)
        parts[count++] = (CLUSPORT_PARAMETERS){r->name, r->own.list, r->own.list_size};
    return count == 0 ? 0
                      : judge_applied_request(a, ClusportReconfigure(a->cli->cluster, parts, count),
                                              ERROR_SUCCESS, "change the private properties", NULL);
}

/* ---- states ---- */

/* The plan has its own steps for the groups that this one starts after. A node of release 1.9 can
 * only start them along, with all their resources. */
static DWORD send_planned_start(const struct plan_object *o, const struct cli_object *open)
{
    const CLUSPORT_CHANGE start = {sizeof(start), ClusportChangeOnline};
    const DWORD r = ClusportRequest(open->handle, &start, CLUSPORT_NO_OTHER_GROUPS, NULL);
    /* The plan has stopped this address only to restart it, so it makes no new pair. */
    if (r == ERR_CLUSTER_IPADDR_IN_USE && o->is_held && !o->own.list)
        return ClusportRequest(open->handle, &start,
                               CLUSPORT_NO_OTHER_GROUPS | CLUSPORT_ACCEPT_DATA_LOSS, NULL);
    if (r != ERR_CLUSTER_INCOMPATIBLE_VERSIONS || (o->group ? o->group : o)->follows_stopped)
        return r;
    return o->group ? OnlineClusterResource(open->resource) : OnlineClusterGroup(open->group, NULL);
}

static DWORD send_planned_state(const struct plan_object *o, const struct cli_object *open,
                                bool is_online)
{
    if (is_online)
        return send_planned_start(o, open);
    return o->group ? OfflineClusterResource(open->resource) : OfflineClusterGroup(open->group);
}

/* A start is refused while anything that it needs is stopping, perhaps for a run that was killed.
 * The stop may end between the refusal and the query, so one more attempt follows. */
static int request_state(const struct applying *a, const struct plan_object *o, bool is_online)
{
    _cleanup_object_ struct cli_object open = cli_object_find(a->cli->cluster, o->kind, o->name);
    DWORD r = open.handle ? send_planned_state(o, &open, is_online) : GetLastError();
    for (bool is_pending = true; r == ERROR_INVALID_STATE && is_pending;) {
        json_auto_t *state = read_object_part(a->cli->cluster, CLUSTER_OBJECT_TYPE_GROUP,
                                              (o->group ? o->group : o)->name, ClusportPartState);
        is_pending = state && strcmp(json_string_value(state), "Pending") == 0;
        if (is_pending && deadline_left(a->deadline) == 0)
            return report_unfinished_request(a->cli, o->name);
        if (is_pending)
            Sleep(PENDING_PAUSE_MS);
        r = send_planned_state(o, &open, is_online);
    }
    return judge_applied_request(a, r, ERROR_SUCCESS, is_online ? "start" : "stop", o);
}

/* On Pacemaker a group is wanted only while one of its resources is. */
static bool stays_wanted_throughout(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (is_wanted_now(r) && !r->stops && !r->is_barred && !r->is_held)
            return is_wanted_now(g);
    return false;
}

/* A request for a resource would start its group again, if somebody has just stopped that. */
int request_start(const struct applying *a, const struct plan_object *o)
{
    json_auto_t *wanted = o->group && stays_wanted_throughout(o->group)
                              ? read_object_part(a->cli->cluster, CLUSTER_OBJECT_TYPE_GROUP,
                                                 o->group->name, ClusportPartPersistentState)
                              : NULL;
    if (!wanted || strcmp(json_string_value(wanted), "0") != 0)
        return request_state(a, o, true);
    cli_fail(a->cli, 0, "'%s' is not started: group '%s' has just been taken offline", o->name,
             o->group->name);
    return EXIT_FALSE;
}

int request_stop(const struct applying *a, const struct plan_object *o)
{
    return request_state(a, o, false);
}

int await_planned_state(const struct applying *a, const struct plan_object *o, bool is_online)
{
    const struct target t = {.type = o->kind,
                             .name = o->name,
                             .goal = is_online ? ClusportGoalOnline : ClusportGoalOffline,
                             .state = is_online ? "Online" : "Offline",
                             .may_be_gone = o->is_leftover};
    return wait_for_target(a->cli, &t, deadline_left(a->deadline));
}

/* Pacemaker removes some groups with their last resource. */
int request_deletion(const struct applying *a, const struct plan_object *o)
{
    _cleanup_object_ struct cli_object open = cli_object_find(a->cli->cluster, o->kind, o->name);
    const DWORD r = !open.handle ? GetLastError()
                    : o->group   ? DeleteClusterResource(open.resource)
                                 : DeleteClusterGroup(open.group);
    return judge_applied_request(a, r, ERROR_SUCCESS, "delete", o);
}
