/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/run.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/quote.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/parts.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/plan/cleanup.h"
#include "pacemaker-adapter/plan/parking.h"
#include "pacemaker-adapter/plan/pause.h"
#include "pacemaker-adapter/plan/policy.h"
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/report/instance.h"

/* A request that stops resources only until its next stage spells the role like
 * "crm_resource --restart". Other tools write "Stopped", so the CIB shows when an administrator
 * disables such a resource meanwhile. */
#define INTERIM_STOP "stopped"

/* ---- online, offline ---- */

/* Returns whether the request names all resources of a <group>, clone or bundle. */
static bool names_whole_group(const struct plan *p, const char *id)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        if (r->part == CIB_PART_RESOURCE && strcmp(r->group, id) == 0 &&
            !plan_lists_resource(p, "objects", r))
            return false;
    }
    return true;
}

static bool is_role(const char *role, const char *name)
{
    return role && g_ascii_strcasecmp(role, name) == 0;
}

static bool has_role_stopped(const xmlNode *n)
{
    return is_role(cib_option_xml(n, META, "target-role"), "Stopped");
}

const char *plan_special_role(const xmlNode *n)
{
    const char *role = cib_option_xml(n, META, has_role_stopped(n) ? META_ROLE : "target-role");
    return is_role(role, "Started") ? NULL : role;
}

/* Notes the role that a failed request gives back. A group that was to be destroyed stays stopped,
 * because some of its members may be gone. */
static void remember_role(struct plan *p, const xmlNode *n, const char *given)
{
    const char *found = cib_option_xml(n, META, "target-role");
    if (g_strcmp0(found, given) == 0)
        found = NULL;
    if (is_role(found, "Stopped") || strcmp(plan_text(p, "command"), "destroy") == 0)
        found = "Stopped";
    if (!p->roles)
        p->roles = json_must(json_object());
    json_set_value(p->roles, cib_attribute(n, "id"), json_pack("s?", found));
}

/* Omits "Started", which is Pacemaker's default. If it were written, it would override the role of
 * the group, and tools that stop the group would not stop this resource. A special role is put
 * aside during a stop, or the next start would promote. */
static void set_role(struct plan *p, const xmlNode *n, const char *role)
{
    const char *given = cib_given_option(&p->edit, n, META, "target-role");
    const char *special = plan_special_role(n);
    const bool is_start = strcmp(role, "Started") == 0;
    xmlNode *changed = cib_edit_existing(&p->edit, n);
    if (strcmp(role, INTERIM_STOP) == 0)
        remember_role(p, n, given);
    if (is_start && special && g_strcmp0(special, given) != 0)
        role = special;
    else if (is_start && !is_role(given, "Stopped"))
        role = NULL;
    cib_edit_option(&p->edit, changed, META, "target-role", role);
    cib_edit_option(&p->edit, changed, META, META_ROLE, is_start ? NULL : special);
}

/* Sets the role on the parent, as administrators do, so that their tools still work. */
static void switch_whole(struct plan *p, const xmlNode *n, const char *role)
{
    set_role(p, n, role);
    CIB_FOREACH (inner, n, NULL) {
        if (!plan_is_resource(inner) || !cib_option_xml(inner, META, "target-role"))
            continue;
        /* A role that cannot be removed would override that of the parent. */
        const bool is_given = cib_given_option(&p->edit, inner, META, "target-role");
        switch_whole(p, inner, is_given || plan_special_role(inner) ? role : "Started");
    }
}

/* Prepares a stopped <group> for the start of some of its resources: each of the others gets its
 * own role "Stopped". */
static void divide_group(struct plan *p, const xmlNode *group)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        const xmlNode *n = cib_resource_xml(&p->edit, r->id);
        if (n && n->parent == group && !plan_lists_resource(p, "objects", r))
            set_role(p, n, "Stopped");
    }
    set_role(p, group, "Started");
}

bool plan_is_managed(struct plan *p, const struct cib_resource *r)
{
    if (!r->managed && !r->blocked) {
        _cleanup_free_ char *reason =
            obstacle_explain_unmanaged(p->snapshot->state, p->snapshot->tree, r);
        cib_edit_refuse(&p->edit, ERR_INVALID_STATE, "Pacemaker leaves %s alone: %s",
                        obstacle_resource_name(r), reason ? reason : "it is unmanaged");
    }
    return !p->edit.code;
}

/* Cleans up earlier failures. Otherwise Pacemaker does not retry a failed resource, even if it was
 * stopped since. Each run stalls a controller for a second, so one run for all nodes is
 * preferred. */
static void clean_up_for_start(struct plan *p, const struct cib_resource *r)
{
    const struct cluster_state *s = p->snapshot->state;
    const bool is_stopped = r->condition == CIB_OFFLINE || plan_is_stopping(r);
    if (!is_stopped && r->condition != CIB_FAILED)
        return;
    for (size_t i = 0; i < s->node_count; i++)
        if (cleanup_is_needed(r, &s->nodes[i]))
            plan_add_tool(p, "--cleanup", r->id,
                          cleanup_reaches_all(p->snapshot, r) ? NULL : s->nodes[i].name);
}

void plan_clean_up_for_start(struct plan *p, const struct cib_resource *r)
{
    clean_up_for_start(p, r);
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part)
        clean_up_for_start(p, part);
}

static void prepare_start(struct plan *p, const struct cib_resource *r)
{
    plan_unpark(p, r);
    plan_clean_up_for_start(p, r);
}

/* Cleans up the failures of a clone's stopped instances, which the state does not list. With
 * on-fail=stop, one failure keeps all instances stopped. */
static void prepare_stopped_instances(struct plan *p, const xmlNode *parent)
{
    const struct cluster_state *s = p->snapshot->state;
    const struct cib_resource stopped = {.id = cib_attribute(parent, "id")};
    if (!cib_is(parent, "primitive")) {
        CIB_FOREACH (n, parent, NULL) {
            prepare_stopped_instances(p, n);
        }
        return;
    }
    for (size_t i = 0; stopped.id && i < s->node_count; i++) {
        bool is_listed = false;
        RESOURCES_FOREACH (r, p->snapshot) {
            is_listed = is_listed || (r->xml == parent && (!r->owner || r->owner == &s->nodes[i]));
        }
        if (!is_listed && cleanup_is_needed(&stopped, &s->nodes[i]))
            plan_add_tool(p, "--cleanup", stopped.id, s->nodes[i].name);
    }
}

/* Refuses to switch one instance of a clone or bundle, and names the command that comes closest.
 * `node` may be NULL. */
static void refuse_instance(struct plan *p, uint32_t code, const char *name, const xmlNode *clone,
                            const char *node, bool is_primary)
{
    const char *command = plan_text(p, "command"), *id = cib_attribute(clone, "id"),
               *whole = obstacle_element_name(clone);
    const bool is_start = strcmp(command, "online") == 0;
    g_autofree char *advice =
        is_start || !node
            ? g_strdup_printf("'clusport group %s %s' does that", is_start ? "online" : "offline",
                              shell_escaped_name(whole))
        : strcmp(command, "restart") == 0
            ? g_strdup_printf(
                  "'crm_resource --restart --resource %s --node %s' restarts it on one node",
                  shell_escaped(id), shell_escaped(node))
            : g_strdup_printf("'pcs resource ban %s %s' keeps it away from one node",
                              shell_escaped(id), shell_escaped(node));
    cib_edit_refuse(&p->edit, code, "%s is part of %s, which starts and stops as a whole. %s%s",
                    name, whole, advice, is_primary && !is_start ? OBSTACLE_SWITCH_CAUTION : "");
}

static bool has_stopped_part(const xmlNode *n)
{
    bool found = has_role_stopped(n);
    CIB_FOREACH (inner, n, NULL) {
        found = found || (plan_is_resource(inner) && has_stopped_part(inner));
    }
    return found;
}

/* A stopped instance of a wanted clone can start when failures are cleaned up. Nothing else can be
 * done for it alone. */
static void switch_stopped_instance(struct plan *p, const json_t *id, const char *role)
{
    const char *name = "";
    const struct cib_group *g =
        objects_find_stopped_instance(p->snapshot->objects, json_string_value(id), &name);
    const char *at = strrchr(name, '@');
    if (!g || !g->xml || !at) {
        cib_edit_refuse(&p->edit, ERR_RESOURCE_NOT_FOUND, "Pacemaker has no such resource now");
    } else if (strcmp(role, "Started") != 0 || has_stopped_part(g->xml)) {
        refuse_instance(p, ERR_RESOURCE_NOT_FOUND, name, g->xml, at + 1, false);
    } else {
        prepare_stopped_instances(p, g->xml);
        RESOURCES_FOREACH (r, p->snapshot) {
            if (r->in == g && r->on_fail == ON_FAIL_STOP)
                prepare_start(p, r);
        }
        if (json_array_size(p->tools) == 0)
            cib_edit_refuse(&p->edit, ERR_RESOURCE_NOT_FOUND,
                            "Pacemaker decides where %s runs, and no failure keeps it away; "
                            "'clusport resource show %s' shows its note",
                            obstacle_element_name(g->xml), shell_escaped_name(name));
    }
}

static void refuse_orphan(struct plan *p, const struct cib_resource *r)
{
    _cleanup_free_ char *reason =
        r->managed ? NULL : obstacle_explain_unmanaged(p->snapshot->state, p->snapshot->tree, r);
    if (r->failed)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is no longer configured; 'crm_resource --cleanup --resource %s' makes "
                        "Pacemaker probe it again",
                        r->id, shell_escaped(r->id));
    else if (reason)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED, "Pacemaker leaves %s alone: %s", r->id,
                        reason);
    else
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is no longer configured, so Pacemaker stops it", r->id);
}

/* An administrator may have stopped the anchor, because it has the group's name in Pacemaker. */
static void allow_start(struct plan *p, const xmlNode *member)
{
    const char *id = plan_anchor_of(p, member);
    const xmlNode *anchor = id ? cib_resource_xml(&p->edit, id) : NULL;
    if (anchor && has_role_stopped(anchor))
        set_role(p, anchor, "Started");
}

static void write_resource_role(struct plan *p, const struct cib_resource *r, const char *role)
{
    const xmlNode *n = cib_resource_xml(&p->edit, r->id);
    const xmlNode *top = n ? plan_outermost(n) : cib_resource_xml(&p->edit, r->group);
    if (!top || (!n && !plan_is_multiple(top))) {
        refuse_orphan(p, r);
    } else if (!plan_is_managed(p, r)) {
        return;
    } else if (!cib_is(top, "primitive") && names_whole_group(p, cib_attribute(top, "id"))) {
        switch_whole(p, top, role);
    } else if (plan_is_multiple(top)) {
        /* A failed instance of a wanted clone needs only the cleanup. */
        if (strcmp(role, "Started") != 0 || !r->wanted)
            refuse_instance(p, ERR_NOT_SUPPORTED, r->name, top, r->owner ? r->owner->name : NULL,
                            r->role == CIB_PROMOTED);
    } else {
        if (cib_is(top, "group") && strcmp(role, "Started") == 0 && has_role_stopped(top))
            divide_group(p, top);
        if (strcmp(role, "Started") == 0)
            allow_start(p, n);
        set_role(p, n, role);
    }
}

/* Returns the element of a group that is also one for Pacemaker (a <group>, clone or bundle), or
 * NULL. */
static const xmlNode *whole_named(const struct plan *p, const json_t *id)
{
    const struct cib_object *o = plan_named(p, id);
    const xmlNode *n = o && o->group ? cib_resource_xml(&p->edit, o->group->id) : NULL;
    return cib_is(n, "primitive") ? NULL : n;
}

static void write_group_role(struct plan *p, const xmlNode *group, const char *role)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!plan_contains(p, cib_attribute(group, "id"), r))
            continue;
        if (!plan_is_managed(p, r))
            return;
        if (strcmp(role, "Started") == 0)
            prepare_start(p, r);
        if (r->is_joining)
            set_role(p, r->xml, role);
    }
    if (plan_is_multiple(group) && !cib_is(group, "bundle") && strcmp(role, "Started") == 0)
        prepare_stopped_instances(p, group);
    switch_whole(p, group, role);
}

/* A clone that is stopped has no instances that could be named. */
static bool is_in_whole(const struct plan *p, const struct cib_object *o)
{
    const json_t *id;
    size_t i;
    bool found = false;
    json_array_foreach (json_object_get(p->in, "groups"), i, id) {
        const xmlNode *n = whole_named(p, id);
        found = found || (n && (!o || (o->resource && cib_has(n, "id", o->resource->group))));
    }
    return found;
}

static void switch_resources(struct plan *p, const char *role)
{
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(p->in, "groups"), i, id) {
        const xmlNode *whole = whole_named(p, id);
        if (whole)
            write_group_role(p, whole, role);
    }
    json_array_foreach (json_object_get(p->in, "objects"), i, id) {
        const struct cib_object *o = plan_named(p, id);
        if (is_in_whole(p, o))
            continue;
        if (!o || o->kind != OBJECT_RESOURCE) {
            switch_stopped_instance(p, id, role);
            continue;
        }
        write_resource_role(p, o->resource, role);
        if (p->edit.code)
            return;
        if (strcmp(role, "Started") == 0)
            prepare_start(p, o->resource);
    }
}

/* crm_resource cleans up one node after the other. Pacemaker would start a wanted resource on the
 * first one, and move it when a better one follows. So a resource with failures on several nodes is
 * kept stopped until all are cleaned up. Returns whether the request has such resources. */
static bool keep_stopped_for_cleanup(struct plan *p)
{
    json_auto_t *failures = config_failures(p->snapshot->tree);
    bool found = false;
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!r->wanted || r->role != CIB_STOPPED || r->is_instance || !r->xml ||
            json_object_size(json_object_get(failures, r->id)) < 2 ||
            !plan_lists_resource(p, "objects", r))
            continue;
        if (!found) { /* the start is planned again in the next stage */
            cib_edit_fini(&p->edit);
            cib_edit_begin(&p->edit, p->snapshot->tree);
            json_array_clear(p->tools);
        }
        set_role(p, r->xml, INTERIM_STOP);
        found = true;
    }
    return found;
}

void plan_bring_online(struct plan *p)
{
    switch_resources(p, "Started");
    if (p->stage == 0 && !p->edit.code && keep_stopped_for_cleanup(p)) {
        p->stage = 1;
        p->is_part = true;
    }
}

void plan_take_offline(struct plan *p)
{
    switch_resources(p, "Stopped");
}

/* Pacemaker stops nothing that a blocked resource needs, so the restart would wait for ever. */
static void check_blocked_dependents(struct plan *p)
{
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(p->in, "objects"), i, id) {
        const struct cib_object *o = plan_named(p, id);
        const struct cib_resource *blocked =
            o && o->resource
                ? obstacle_blocked_dependent(p->snapshot->state, p->snapshot->tree, o->resource)
                : NULL;
        if (!blocked)
            continue;
        if (obstacle_is_replica(p->snapshot->state, p->snapshot->tree, blocked))
            cib_edit_refuse(
                &p->edit, ERR_RESOURCE_FAILED,
                "%s must stop first, but is blocked; repair it; " OBSTACLE_REPLICA_CAUTION,
                obstacle_resource_name(blocked));
        else
            cib_edit_refuse(&p->edit, ERR_RESOURCE_FAILED,
                            "%s must stop first, but is blocked; when the cause is gone, 'clusport "
                            "resource online %s' ends that",
                            obstacle_resource_name(blocked),
                            shell_escaped_name(obstacle_resource_name(blocked)));
    }
}

void plan_interim_stop(struct plan *p)
{
    switch_resources(p, INTERIM_STOP);
    p->awaits_stop = true;
}

bool plan_keeps_interim_stop(struct plan *p)
{
    const json_t *id;
    size_t i;
    json_array_foreach (json_object_get(p->in, "objects"), i, id) {
        const struct cib_object *o = plan_named(p, id);
        const xmlNode *own = o && o->resource ? cib_resource_xml(&p->edit, o->resource->id) : NULL;
        const char *role = NULL;
        for (const xmlNode *n = own; n && !role && !cib_is(n, "resources"); n = n->parent)
            role = cib_option_xml(n, META, "target-role");
        if (own && g_strcmp0(role, INTERIM_STOP) != 0)
            cib_edit_refuse(&p->edit, ERR_CANCELLED, "%s was %s during the request, and stays so",
                            obstacle_resource_name(o->resource),
                            is_role(role, "Stopped") ? "disabled" : "enabled");
    }
    return !p->edit.code;
}

/* Returns the role that replaces the request's interim stop, or NULL if the element has none. */
static const json_t *find_role_to_restore(const struct plan *p, const xmlNode *n)
{
    if (g_strcmp0(cib_option_xml(n, META, "target-role"), INTERIM_STOP) != 0)
        return NULL;
    return json_object_get(json_object_get(p->in, "roles"), cib_attribute(n, "id"));
}

void plan_end_interim_stop(struct plan *p)
{
    const char *id;
    const json_t *found;
    json_object_foreach (json_object_get(p->in, "roles"), id, found) {
        const xmlNode *n = cib_resource_xml(&p->edit, id);
        if (!n || !find_role_to_restore(p, n))
            continue;
        xmlNode *changed = cib_edit_existing(&p->edit, n);
        cib_edit_option(&p->edit, changed, META, "target-role", json_string_value(found));
        if (!is_role(json_string_value(found), "Stopped"))
            cib_edit_option(&p->edit, changed, META, META_ROLE, NULL);
    }
}

bool plan_will_enable(const struct plan *p, const struct cib_resource *r)
{
    for (const xmlNode *n = r->xml; n && !cib_is(n, "resources"); n = n->parent) {
        const json_t *restored = find_role_to_restore(p, n);
        if (restored ? is_role(json_string_value(restored), "Stopped") : has_role_stopped(n))
            return false;
    }
    return true;
}

static void plan_restart(struct plan *p)
{
    if (p->stage == 0) {
        check_blocked_dependents(p);
        plan_interim_stop(p);
    } else if (plan_keeps_interim_stop(p)) {
        switch_resources(p, "Started");
    }
}

void plan_restart_in_place(struct plan *p)
{
    const struct cluster_state *s = p->snapshot->state;
    const struct cib_object *o =
        plan_named(p, json_array_get(json_object_get(p->in, "objects"), 0));
    plan_restart(p);
    for (size_t i = 0; p->stage > 0 && o && o->resource && i < s->node_count; i++) {
        if (!s->nodes[i].closed || strcmp(s->nodes[i].id, plan_text(p, "owner")) != 0)
            continue;
        plan_keep_on(p, &s->nodes[i], o->resource->group);
        /* The role "Stopped" is removed only by the next write. Until then an adapter would take
         * the group out of the list. */
        for (const xmlNode *n = cib_resource_xml(&p->edit, o->resource->id);
             n && !cib_is(n, "resources"); n = n->parent)
            if (cib_option_xml(n, META, "target-role"))
                cib_edit_option(&p->edit, cib_edit_existing(&p->edit, n), META, "target-role",
                                plan_special_role(n) ? plan_special_role(n) : "Started");
    }
}

bool plan_has_stopped(struct plan *p)
{
    const json_t *id;
    size_t i;
    if (!plan_keeps_interim_stop(p))
        return false;
    json_array_foreach (json_object_get(p->in, "objects"), i, id) {
        const struct cib_object *o = plan_named(p, id);
        const struct cib_resource *r = o ? o->resource : NULL;
        if (!r)
            continue;
        if (r->blocked)
            cib_edit_refuse(&p->edit, ERR_RESOURCE_FAILED,
                            "one of its resources could not be stopped");
        else if (r->node_count > 0 &&
                 obstacle_blocked_dependent(p->snapshot->state, p->snapshot->tree, r))
            cib_edit_refuse(&p->edit, ERR_RESOURCE_FAILED,
                            "a resource that must stop first is blocked");
        if (r->blocked || r->node_count > 0 || r->condition == CIB_PENDING)
            return false;
    }
    return true;
}

/* ---- where groups run ---- */

static void prefer_node(struct plan *p, const char *group, const char *node, int score)
{
    char text[16];
    xmlNode *n = NULL;
    snprintf(text, sizeof(text), "%d", score);
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        if (cib_id_has_prefix(old, PREFER) && cib_has(old, "rsc", group) &&
            cib_has(old, "node", node))
            n = cib_edit_existing(&p->edit, old);
    }
    if (!n)
        n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_location",
                         PREFER "%s-%s", group, node);
    cib_edit_attribute(&p->edit, n, "rsc", group);
    cib_edit_attribute(&p->edit, n, "node", node);
    cib_edit_attribute(&p->edit, n, "score", text);
}

/* Spreads the scores widely, so that the stickiness of members does not outweigh the difference. */
static int preference_of(size_t rank, size_t count)
{
    return MAX(BEST_PREFERENCE - (int)(BEST_PREFERENCE * rank / count), 1);
}

void plan_prefer(struct plan *p)
{
    const struct cib_object *g = plan_object(p, "object", OBJECT_GROUP);
    const json_t *nodes = json_object_get(p->in, "nodes"), *id;
    const xmlNode *group = g ? plan_xml(p, g) : NULL;
    size_t i;
    if (!group)
        return;
    json_array_foreach (nodes, i, id) {
        const struct cib_object *o = plan_named(p, id);
        if (!o || o->kind != OBJECT_NODE) {
            cib_edit_refuse(&p->edit, ERR_CLUSTER_NODE_NOT_FOUND,
                            "a preferred owner does not exist");
            return;
        }
        prefer_node(p, g->group->id, o->node->name, preference_of(i, json_array_size(nodes)));
    }
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        const char *node = cib_attribute(old, "node");
        bool stays = !node || !cib_id_has_prefix(old, PREFER) || !cib_has(old, "rsc", g->group->id);
        json_array_foreach (nodes, i, id)
            stays = stays || strcmp(plan_named(p, id)->node->name, node) == 0;
        if (!stays)
            cib_edit_remove(&p->edit, old);
    }
}

/* Finds the resource and the node that a request names. Returns false after an error. */
static bool read_resource_and_node(struct plan *p, const struct cib_resource **ret,
                                   const char **ret_node)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    const struct cib_object *node = o ? plan_object(p, "node", OBJECT_NODE) : NULL;
    if (!node || !plan_xml(p, o))
        return false;
    *ret = o->resource;
    *ret_node = node->node->name;
    return true;
}

static void plan_exclude(struct plan *p)
{
    const struct cib_resource *r;
    const char *node;
    if (!read_resource_and_node(p, &r, &node))
        return;
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_location",
                              CIB_NOT_OWNER "%s-%s", r->id, node);
    cib_edit_attribute(&p->edit, n, "rsc", r->id);
    cib_edit_attribute(&p->edit, n, "node", node);
    cib_edit_attribute(&p->edit, n, "score", "-INFINITY");
}

static void plan_allow(struct plan *p)
{
    const struct cib_resource *r;
    const char *node;
    if (!read_resource_and_node(p, &r, &node))
        return;
    const struct cib_subject about = {.now = p->snapshot->state->now, .node_name = node};
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        if (cib_has(n, "rsc", r->id) && cib_excludes(n, &about))
            cib_edit_remove(&p->edit, n);
    }
    if (p->edit.remove.size == 0)
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "a constraint of what %s belongs to keeps it away; 'pcs constraint "
                        "location' shows it",
                        obstacle_resource_name(r));
}

void plan_add_owner(struct plan *p)
{
    plan_allow(p);
    plan_write_owner_rule(p, true);
}

void plan_remove_owner(struct plan *p)
{
    plan_exclude(p);
    plan_write_owner_rule(p, false);
}

/* ---- failures ---- */

void plan_fail(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    if (!o)
        return;
    if (o->resource->node_count == 0) {
        cib_edit_refuse(&p->edit, ERR_RESOURCE_NOT_ONLINE, "%s is not online", o->resource->name);
        return;
    }
    p->fails = g_strdup(o->resource->id);
    p->failures = failure_mark_read(p->snapshot, p->fails);
    plan_add_tool(p, "--fail", o->resource->id, o->resource->nodes[0]->name);
}

static void check_owner_is_clean(struct plan *p, const struct cib_resource *r)
{
    if (r->owner && r->owner->unclean)
        cib_edit_refuse(&p->edit, ERR_INVALID_STATE,
                        "%s is on %s, which is not fenced yet; wait for that, or if it is off: "
                        "'stonith_admin --confirm %s'",
                        obstacle_resource_name(r), r->owner->name, shell_escaped(r->owner->name));
}

static void clean_up_everywhere(struct plan *p, const struct cib_resource *r)
{
    const struct cluster_state *s = p->snapshot->state;
    if (cleanup_reaches_all(p->snapshot, r)) {
        plan_add_tool(p, "--cleanup", r->id, NULL);
        return;
    }
    for (size_t i = 0; i < s->node_count; i++)
        if (cleanup_is_needed(r, &s->nodes[i]))
            plan_add_tool(p, "--cleanup", r->id, s->nodes[i].name);
}

/* The replicas of a bundle share the id of the resource inside. Each has its failures on a guest
 * node of its own, which is named after its connection. */
static void clean_up_inside(struct plan *p, const struct cib_resource *r, const char *guest)
{
    const struct cluster_state *s = p->snapshot->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (strcmp(n->name, guest) == 0 && cleanup_is_needed(r, n))
            plan_add_tool(p, "--cleanup", r->id, n->name);
        else if (strcmp(n->name, guest) != 0 && n->container)
            plan_spare_node(p, n);
    }
}

static void clean_up_failed_parts(struct plan *p, const struct cib_resource *r)
{
    const struct cluster_state *s = p->snapshot->state;
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part)
        for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
            if (cleanup_is_needed(part, n))
                clean_up_everywhere(p, part);
}

static char *copy_node_of_instance(const char *name)
{
    const char *at = strchr(name, '@');
    return at ? g_strdup(at + 1) : NULL;
}

void plan_cleanup(struct plan *p)
{
    const char *instance;
    p->must_clean_up = true;
    if (objects_find_stopped_instance(p->snapshot->objects, plan_text(p, "object"), &instance)) {
        g_autofree char *id = g_strndup(instance, strcspn(instance, "@"));
        p->named_node = copy_node_of_instance(instance);
        clean_up_everywhere(p, &(struct cib_resource){.id = id});
        return;
    }
    const struct cib_object *o = plan_any(p, "object");
    p->named_node = o && o->resource ? copy_node_of_instance(o->resource->name) : NULL;
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!o || (o->resource != r && !(o->group && plan_contains(p, o->group->id, r))))
            continue;
        const struct cib_resource *connection = cib_find_part(r, CIB_PART_CONNECTION);
        check_owner_is_clean(p, r);
        if (connection && o->resource == r)
            clean_up_inside(p, r, connection->id);
        else
            clean_up_everywhere(p, r);
        clean_up_failed_parts(p, r);
    }
}
