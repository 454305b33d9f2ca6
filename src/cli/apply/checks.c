/* SPDX-License-Identifier: MIT */
#include "cli/apply/checks.h"

#include "base/error.h"
#include "base/text.h"
#include "cli/apply/effects.h"
#include "cli/objects/last_error.h"
#include "cli/objects/object.h"
#include "cli/objects/type_definition.h"
#include "cli/session/answer.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* A preview sees the cluster as it is, without the plan's other steps. So it is asked only where
 * those cannot change whether the request is refused. */

/* Says which resources of the files a preview's actions count for. */
enum preview_use {
    USE_ALL,
    USE_FOR_STATE,   /* none: their starts and stops follow from the new dependencies */
    USE_FOR_RESTART, /* the same holds for restarts, except of those with a cause of their own */
};

static struct plan_object *find_previewed_restart(const struct plan *p, const json_t *action)
{
    return json_has_text(action, "action", "restart")
               ? plan_find_present(p, CLI_RESOURCE, json_text_field(action, "resource"))
               : NULL;
}

/* Returns whether a provider explains the restart. An administrator's order can cause one too. */
static bool follows_previewed_provider(const struct plan *p, const struct plan_object *r)
{
    for (size_t i = 0; r->present && i < r->present->providers.count; i++) {
        const struct plan_object *old =
            plan_find_present(p, CLI_RESOURCE, r->present->providers.items[i]);
        if (old && old->is_previewed)
            return true;
    }
    return false;
}

/* `r` is NULL for a resource outside the files' groups. */
static void add_other_action(struct plan *p, const char *action, struct plan_object *r,
                             const json_t *previewed)
{
    if (r)
        r->may_restart |= strcmp(action, "stop") != 0;
    json_push(p->other_actions,
              json_pack("{s:s, s:s, s:s}", "action", action, "resource",
                        r ? r->name : json_text_field(previewed, "resource"), "group",
                        r ? r->group->name : json_text_field(previewed, "group")));
}

static void keep_previewed_actions(struct plan *p, const json_t *preview, enum preview_use use)
{
    /* The request itself warns too. */
    if (p->cli->request.is_dry_run && *json_text_field(preview, "warning"))
        cli_note(p->cli, "warning: %s", json_text_field(preview, "warning"));
    JSON_FOREACH (action, json_object_get(preview, "actions")) {
        struct plan_object *r = find_previewed_restart(p, action);
        if (r && use == USE_FOR_RESTART)
            r->is_previewed = true;
    }
    JSON_FOREACH (action, json_object_get(preview, "actions")) {
        struct plan_object *r =
            plan_find_present(p, CLI_RESOURCE, json_text_field(action, "resource"));
        const bool is_restart = json_has_text(action, "action", "restart");
        /* By the time of the starts, a leftover is no longer a provider, and the stops are done. */
        if (r && (r->is_barred || (r->is_leftover && use == USE_FOR_STATE)) &&
            json_has_text(action, "action", "start"))
            continue;
        if (r && use == USE_FOR_RESTART && is_restart)
            r->restarts_itself |= is_reconfigured(r) || !follows_previewed_provider(p, r);
        else if (!r || (!r->stops && (!r->wanted || use != USE_FOR_STATE)))
            add_other_action(p, json_text_field(action, "action"), r, action);
    }
}

/* Takes the preview, which is NULL after the error. Returns 0 or an exit code. */
static int judge_planned_request(struct plan *p, json_t *preview, DWORD error, enum preview_use use,
                                 const char *what)
{
    json_auto_t *taken = preview;
    const json_t *refusal = json_object_get(taken, "refusal");
    if (refusal)
        return cli_fail(p->cli, 0, "cannot %s: %s", what, json_text_field(refusal, "reason"));
    if (taken) {
        keep_previewed_actions(p, taken, use);
        return 0;
    }
    if (error != ERROR_CAN_NOT_COMPLETE)
        return cli_fail(p->cli, error, "cannot %s", what);
    if (p->cli->request.is_safe)
        return cli_fail(p->cli, error, "--safe cannot predict what happens if it is to %s", what);
    cli_note(p->cli,
             "warning: the plan may lack restarts, stops and moves: there is no preview "
             "of the request to %s",
             what);
    return 0;
}

static int check_planned_change(struct plan *p, const struct cli_object *o, CLUSPORT_CHANGE change)
{
    DWORD error = ERROR_SUCCESS;
    _cleanup_free_ char *what =
        formatted_text("change %s '%s'", object_type_word(o->type), o->name);
    json_t *preview = fetch_change_preview(o->handle, change, &error);
    return judge_planned_request(p, preview, error, USE_ALL, what);
}

/* Returns whether a resource was starting or stopping when the plan was made, or is now. */
static bool is_group_in_motion(const struct plan *p, const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (r->is_up && !r->is_online)
            return true;
    json_auto_t *state = read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_GROUP,
                                          g->present->name, ClusportPartState);
    return state && strcmp(json_string_value(state), "Pending") == 0;
}

static bool is_planned_address(const struct plan_object *r)
{
    const char *type = r->wanted ? r->wanted->type : present_resource(r)->type;
    return text_equal(type, "IP Address") || text_equal(type, "ocf:heartbeat:IPaddr2") ||
           text_equal(type, "ocf:heartbeat:IPaddr");
}

/* The guard judges a preview without the plan's stops and changes. */
static bool may_free_an_address(const struct plan *p)
{
    PLAN_FOREACH (r, p->resources)
        if (r->present && is_planned_address(r) && (r->stops || r->own.list))
            return true;
    return false;
}

int plan_check_new_addresses(struct plan *p)
{
    if (may_free_an_address(p))
        return 0;
    PLAN_FOREACH (r, p->resources) {
        if (r->present || !r->starts || !is_planned_address(r))
            continue;
        DWORD error = ERROR_SUCCESS;
        _cleanup_object_ struct cli_object o = cli_object_find(p->cli->cluster, r->kind, r->name);
        json_auto_t *preview =
            o.handle ? fetch_preview(o.handle, ClusportRequestOnline, NULL, &error) : NULL;
        if (!preview && error == ERR_CLUSTER_IPADDR_IN_USE)
            return cli_fail(p->cli, error, "cannot start resource '%s'", r->name);
    }
    return 0;
}

static int check_planned_state(struct plan *p, const struct plan_object *planned,
                               const struct cli_object *o, CLUSPORT_REQUEST request)
{
    DWORD error = ERROR_SUCCESS;
    _cleanup_free_ char *what =
        formatted_text("%s %s '%s'", request == ClusportRequestOnline ? "start" : "stop",
                       object_type_word(o->type), o->name);
    json_t *preview = fetch_preview(o->handle, request, NULL, &error);
    if (!preview && is_leftover_gone(planned, error))
        return 0;
    if (!preview && error == ERR_CLUSTER_IPADDR_IN_USE && may_free_an_address(p))
        return 0;
    if (!preview && error == ERROR_INVALID_STATE) {
        /* The request waits for an earlier one, and its preview does not. */
        if (is_group_in_motion(p, planned->group ? planned->group : planned))
            return 0;
        preview = fetch_preview(o->handle, request, NULL, &error); /* the query lost the reason */
    }
    return judge_planned_request(p, preview, error, USE_FOR_STATE, what);
}

/* ---- objects ---- */

static int check_completeness(struct plan *p, const struct plan_object *r,
                              const struct property_arguments *all)
{
    _cleanup_free_ char *missing =
        r->wanted->is_unchecked ? NULL : ask_what_is_missing(p->cli, r->wanted->type, all);
    return missing ? cli_usage(p->cli, "'%s': %s", r->name, missing) : 0;
}

/* No preview knows the new resource, but its whole group leaves a node that it excludes. */
static void foresee_move_for_owners(struct plan *p, const struct plan_object *new)
{
    PLAN_FOREACH (r, new->group->members) {
        bool may_stay = !r->is_up || r->stops;
        for (size_t i = 0; i < new->owners.count && !may_stay; i++)
            may_stay = strcmp(new->owners.items[i], r->node) == 0;
        if (!may_stay)
            add_other_action(p, "move", r, NULL);
    }
}

/* Returns the error of a creation with this name and the object's changed properties. */
static DWORD check_draft_of(const struct plan *p, const struct plan_object *o, const char *name,
                            bool has_properties)
{
    const struct property_arguments none = {};
    const struct property_arguments *common = has_properties ? &o->common : &none;
    const struct property_arguments *own = has_properties ? &o->own : &none;
    _cleanup_free_ WCHAR *wide = wide_from_text(name);
    _cleanup_free_ WCHAR *type = wide_from_text(o->wanted ? o->wanted->type : NULL);
    const DWORD r = ClusportCheckCreation(p->cli->cluster, wide, type, common->list,
                                          common->list_size, own->list, own->list_size);
    /* Another run may be faster, and a service of release 1.9 answers no read-only user. */
    return r == ERROR_OBJECT_ALREADY_EXISTS || r == ERROR_ACCESS_DENIED ? ERROR_SUCCESS : r;
}

static int check_new_object(struct plan *p, const struct plan_object *o)
{
    const DWORD r = check_draft_of(p, o, o->name, true);
    if (r != ERROR_SUCCESS)
        return cli_fail(p->cli, r, "cannot create %s '%s'", object_type_word(o->kind), o->name);
    if (o->group && o->changes_owners)
        foresee_move_for_owners(p, o);
    return o->group ? check_completeness(p, o, &o->own) : 0;
}

/* A read-only user gets no previews, but the same values would be refused for a new object. */
static int check_present_object_for_reader(struct plan *p, const struct plan_object *o)
{
    const DWORD r = o->common.list || o->own.list
                        ? check_draft_of(p, o, "clusport apply --dry-run", true)
                        : ERROR_SUCCESS;
    if (r != ERROR_SUCCESS)
        return cli_fail(p->cli, r, "cannot change %s '%s'", object_type_word(o->kind), o->name);
    return o->whole.list ? check_completeness(p, o, &o->whole) : 0;
}

/* The preview would not know of the group's changes, or of a predecessor that stops first, and it
 * would start all of the earlier groups. */
static bool can_preview_start(const struct plan_object *g)
{
    PLAN_FOREACH (r, g->members)
        if (r->details || !r->present || r->stops || r->is_late)
            return false;
    return !g->details && !g->follows_stopped;
}

static bool is_planned_disk(const struct plan_object *r)
{
    const char *type = r->wanted ? r->wanted->type : present_resource(r)->type;
    return text_equal(type, "Physical Disk") || text_equal(type, "ocf:heartbeat:Filesystem");
}

static bool is_starting_disk(const struct plan_object *r)
{
    return r->starts && r->group && is_planned_disk(r);
}

/* Whether another user holds a disk does not depend on the group's changes, so its start can always
 * be previewed, unless the plan changes the disk itself, stops a disk that may be that user, or may
 * first mount one above it. */
static bool can_preview_disk_start(const struct plan *p, const struct plan_object *r)
{
    if (!is_starting_disk(r) || r->own.list || r->changes_owners || r->group->follows_stopped)
        return false;
    const char *own = find_listed_text(r->present->private_list, "Directory");
    PLAN_FOREACH (other, p->resources) {
        if (other->stops && is_planned_disk(other))
            return false;
        if (other == r || !is_starting_disk(other))
            continue;
        if (!other->present || other->own.list)
            return false;
        const char *above = find_listed_text(other->present->private_list, "Directory");
        if (own && above && has_text_prefix(own, above))
            return false;
    }
    return true;
}

static bool has_previewable_start(const struct plan *p, const struct plan_object *o)
{
    const struct plan_object *g = o->group ? o->group : o;
    if (!o->starts || !can_preview_start(g))
        return can_preview_disk_start(p, o);
    return starts_as_a_whole(g) == (o == g);
}

static int check_present_object(struct plan *p, const struct plan_object *o)
{
    if (p->present.types.is_reader)
        return check_present_object_for_reader(p, o);
    _cleanup_object_ struct cli_object open =
        cli_object_find(p->cli->cluster, o->kind, o->present->name);
    if (!open.handle)
        return is_leftover_gone(o, GetLastError()) ? 0
                                                   : cli_last_error(p->cli, "cannot open", o->name);
    int exit_code = 0;
    const struct property_arguments own =
        o->group && !is_restart_deferred(o) ? (struct property_arguments){} : o->own;
    if (o->common.list || own.list)
        exit_code = check_planned_change(p, &open,
                                         (CLUSPORT_CHANGE){.dwKind = ClusportChangeProperties,
                                                           .lpCommon = o->common.list,
                                                           .cbCommon = o->common.list_size,
                                                           .lpPrivate = own.list,
                                                           .cbPrivate = own.list_size});
    if (exit_code == 0 && o->changes_owners) {
        _cleanup_(close_named_nodes) HNODE *nodes =
            open_named_nodes(p->cli, (int)o->owners.count, (char **)o->owners.items);
        const CLUSPORT_CHANGE change = {.dwKind = ClusportChangeOwners,
                                        .phOthers = (HANDLE *)nodes,
                                        .cOthers = (DWORD)o->owners.count};
        exit_code = nodes ? check_planned_change(p, &open, change) : EXIT_ERROR;
    }
    /* The service checks a running resource itself, in the preview of the parameters. */
    if (exit_code == 0 && o->whole.list && !o->is_up)
        exit_code = check_completeness(p, o, &o->whole);
    if (exit_code == 0 && o->stops && !(o->group && o->group->stops))
        exit_code = check_planned_state(p, o, &open, ClusportRequestOffline);
    if (exit_code == 0 && has_previewable_start(p, o))
        exit_code = check_planned_state(p, o, &open, ClusportRequestOnline);
    return exit_code;
}

static int check_planned_objects(struct plan *p, struct plan_list all)
{
    PLAN_FOREACH (o, all) {
        const bool has_request = o->common.list || o->own.list || o->whole.list ||
                                 o->changes_owners || o->starts || o->stops;
        complain_about(plan_place(o));
        const DWORD r = is_renamed(o) ? check_draft_of(p, o, o->name, false) : ERROR_SUCCESS;
        if (r != ERROR_SUCCESS)
            return cli_fail(p->cli, r, "cannot rename %s '%s'", object_type_word(o->kind),
                            o->present->name);
        const int exit_code = !o->present   ? check_new_object(p, o)
                              : has_request ? check_present_object(p, o)
                                            : 0;
        if (exit_code != 0)
            return exit_code;
    }
    return 0;
}

/* ---- starts ---- */

/* No preview knows a start after other steps, but what bars every start in a group is known now. */

static size_t count_nodes_that_are(const json_t *nodes, const char *state)
{
    size_t count = 0;
    JSON_FOREACH (node, nodes)
        count += json_has_text(node, "state", state);
    return count;
}

static int check_start_beside_paused_node(struct plan *p, const struct plan_object *r,
                                          const json_t *nodes)
{
    if (!r->group->present)
        return count_nodes_that_are(nodes, "Up") > 0
                   ? 0
                   : cli_fail(p->cli, 0,
                              "cannot start resource '%s' on a paused node; `clusport node resume "
                              "NODE` ends that",
                              r->name);
    _cleanup_object_ struct cli_object g =
        cli_object_open(p->cli, CLI_GROUP, r->group->present->name);
    if (!g.handle)
        return EXIT_ERROR;
    DWORD error = ERROR_SUCCESS;
    json_auto_t *preview = fetch_preview(g.handle, ClusportRequestOnline, NULL, &error);
    return !preview && error == ERROR_SHARING_PAUSED
               ? cli_fail(p->cli, error, "cannot start resource '%s'", r->name)
               : 0;
}

static const struct plan_object *find_planned_start(struct plan_list resources)
{
    PLAN_FOREACH (r, resources)
        if (r->starts && !r->is_up)
            return r;
    return NULL;
}

static int check_planned_starts(struct plan *p)
{
    const struct plan_object *r = find_planned_start(p->resources);
    if (!r)
        return 0;
    json_auto_t *settings =
        read_object_part(p->cli->cluster, CLUSTER_OBJECT_TYPE_CLUSTER, NULL, ClusportPartPrivate);
    if (json_has_text(settings, "Pacemaker.maintenance-mode", "true"))
        return cli_fail(p->cli, 0,
                        "cannot start resource '%s': the cluster is in maintenance mode; `clusport "
                        "cluster maintenance off` ends that",
                        r->name);
    json_auto_t *nodes =
        read_object_rows(p->cli->cluster, CLUSTER_OBJECT_TYPE_NODE, NULL,
                         (const struct keyed_part[]){{"state", ClusportPartState}, {}});
    int exit_code = 0;
    PLAN_FOREACH (g, p->groups)
        if (exit_code == 0 && count_nodes_that_are(nodes, "Paused") > 0 &&
            (r = find_planned_start(g->members)))
            exit_code = check_start_beside_paused_node(p, r, nodes);
    return exit_code;
}

/* ---- parameters ---- */

/* Pacemaker restarts a provider even beneath a resource in maintenance, as its preview has said. */
static void warn_of_deferred_restarts(const struct plan *p)
{
    json_auto_t *names = or_exit(json_array());
    PLAN_FOREACH (r, p->resources)
        if (r->own.list && is_restart_deferred(r) && !r->may_restart)
            json_push(names, json_string(r->name));
    _cleanup_free_ char *some = join_some(names, FEW_NAMES);
    if (json_array_size(names) > 0)
        cli_note(
            p->cli,
            "warning: these are in maintenance or unmanaged, or such a resource depends on them, "
            "so they keep running with their old properties; run `clusport apply` again after the "
            "maintenance: %s",
            some);
}

static int check_planned_parameters(struct plan *p)
{
    _cleanup_free_ CLUSPORT_PARAMETERS *parts =
        or_exit(calloc(p->resources.count + 1, sizeof(*parts)));
    DWORD count = 0;
    PLAN_FOREACH (r, p->resources)
        if (is_reconfigured(r))
            parts[count++] = (CLUSPORT_PARAMETERS){r->present->name, r->own.list, r->own.list_size};
    if (count == 0 || p->present.types.is_reader)
        return 0;
    char *text = NULL;
    const DWORD r = ClusportPreviewReconfigure(p->cli->cluster, parts, count, &text);
    json_t *preview = r == ERROR_SUCCESS ? or_exit(json_loads(text, 0, NULL)) : NULL;
    const int exit_code =
        judge_planned_request(p, preview, r, USE_FOR_RESTART, "change the private properties");
    LocalFree(text);
    PLAN_FOREACH (each, p->resources)
        each->may_restart |= r != ERROR_SUCCESS && is_reconfigured(each);
    return exit_code;
}

int plan_check(struct plan *p)
{
    int exit_code = check_planned_objects(p, p->groups);
    if (exit_code == 0)
        exit_code = check_planned_objects(p, p->resources);
    complain_about(NO_PLACE);
    if (exit_code == 0)
        exit_code = check_planned_starts(p);
    warn_of_deferred_restarts(p);
    return exit_code ? exit_code : check_planned_parameters(p);
}
