/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/config.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "base/quote.h"
#include "pacemaker-adapter/plan/copies.h"
#include "pacemaker-adapter/plan/joining.h"
#include "pacemaker-adapter/plan/move.h"
#include "pacemaker-adapter/plan/nested_disks.h"
#include "pacemaker-adapter/plan/new_group.h"
#include "pacemaker-adapter/plan/operation.h"
#include "pacemaker-adapter/plan/parking.h"
#include "pacemaker-adapter/plan/pause.h"
#include "pacemaker-adapter/plan/policy.h"
#include "pacemaker-adapter/plan/restore.h"
#include "pacemaker-adapter/plan/run.h"
#include "pacemaker-adapter/plan/value.h"
#include "pacemaker-adapter/report/instance.h"

/* A group made through ClusPort is an anchor, a primitive that is always started. Its members are
 * primitives that run where the anchor runs. So a group has an owner while it is offline, and a
 * resource that stops takes only its dependents with it. */

/* ---- constraints ---- */

static const xmlNode *next_order(const xmlNode *n, const char *first, const char *then)
{
    while (n && !(cib_is(n, "rsc_order") && cib_has(n, "first", first) && cib_has(n, "then", then)))
        n = cib_next(n, NULL);
    return n;
}

static void remove_orders(struct plan *p, const char *first, const char *then)
{
    for (const xmlNode *n = next_order(cib_first(plan_constraints(p), NULL), first, then); n;
         n = next_order(cib_next(n, NULL), first, then))
        cib_edit_remove(&p->edit, n);
}

static void set_order(struct plan *p, xmlNode *order, const char *first, const char *then)
{
    cib_edit_attribute(&p->edit, order, "first", first);
    cib_edit_attribute(&p->edit, order, "then", then);
}

/* Removes a reference. A set must not become empty, so the last reference takes its parent with
 * it. */
static void remove_reference(struct plan *p, const xmlNode *reference)
{
    while (!cib_next(reference, NULL) && cib_first(reference->parent, NULL) == reference &&
           cib_attribute(reference->parent, "id"))
        reference = reference->parent;
    cib_edit_remove(&p->edit, reference);
}

/* Returns whether the constraint lists alternative providers for this resource. */
static bool is_choice_of(const xmlNode *order, const char *id)
{
    const xmlNode *first = cib_first(order, "resource_set"),
                  *last = first ? cib_next(first, NULL) : NULL;
    return cib_is(order, "rsc_order") && last && cib_has(first, "require-all", "false") &&
           cib_has(cib_first(last, NULL), "id", id);
}

/* Returns whether the resource is alone in one of the two sets of a start order. */
static bool is_start_order_of(const xmlNode *order, const char *id)
{
    bool found = false;
    CIB_FOREACH (set, plan_is_start_order(order) ? order : NULL, NULL) {
        const xmlNode *only = cib_first(set, NULL);
        found = found || (cib_has(only, "id", id) && !cib_next(only, NULL));
    }
    return found;
}

/* Removes all references to an object, because the schema refuses constraints on objects that do
 * not exist. */
static void remove_references(struct plan *p, const xmlNode *within, const char *id)
{
    static const char *const attributes[] = {"rsc", "with-rsc", "first", "then"};
    CIB_FOREACH (n, within, NULL) {
        bool names = (cib_is(n, "resource_ref") || cib_is(n, "obj_ref")) && cib_has(n, "id", id);
        for (size_t i = 0; i < ARRAY_SIZE(attributes) && !names; i++)
            names = cib_has(n, attributes[i], id);
        if (is_choice_of(n, id) || is_start_order_of(n, id))
            cib_edit_remove(&p->edit, n);
        else if (names && cib_id_has_prefix(within, PLAN_NESTED)) /* the set has only one other */
            cib_edit_remove(&p->edit, within->parent);
        else if (names)
            remove_reference(p, n);
        else
            remove_references(p, n, id);
    }
}

/* ---- create ---- */

static xmlNode *create_primitive(struct plan *p, xmlNode *parent, const char *agent)
{
    const char *name = plan_text(p, "name"), *type = strrchr(agent, ':');
    int class_size = (int)strcspn(agent, ":");
    xmlNode *n = cib_edit_new(&p->edit, parent, "primitive", "%s", name);
    if (!type || type[1] == '\0' || class_size == 0 || !*name || !*plan_text(p, "id")) {
        cib_edit_refuse(&p->edit, ERR_INVALID_PARAMETER,
                        "a resource needs an id, a name, and an agent like ocf:heartbeat:IPaddr2");
        return NULL;
    }
    plan_check_text(p, "the name", name);
    plan_check_text(p, "the agent", agent);
    char text[256];
    snprintf(text, sizeof(text), "%.*s", class_size, agent);
    cib_edit_attribute(&p->edit, n, "class", text);
    if (type > agent + class_size) {
        snprintf(text, sizeof(text), "%.*s", (int)(type - agent) - class_size - 1,
                 agent + class_size + 1);
        cib_edit_attribute(&p->edit, n, "provider", text);
    }
    cib_edit_attribute(&p->edit, n, "type", type + 1);
    cib_edit_option(&p->edit, n, META, "clusapi-id", plan_text(p, "id"));
    if (!p->edit.code && strcmp(cib_attribute(n, "id"), name) != 0)
        cib_edit_option(&p->edit, n, META, "clusapi-name", name);
    return n;
}

/* Ties a member to an anchor. If the member leaves another group, its constraints are reused. */
static void tie_to_anchor(struct plan *p, xmlNode *member, const char *anchor)
{
    const char *id = cib_attribute(member, "id"), *old = NULL;
    const xmlNode *with = cib_first(plan_constraints(p), NULL), *after = NULL;
    if (p->edit.code)
        return;
    old = plan_anchor_of(p, cib_resource_xml(&p->edit, id));
    while (with && !(old && cib_is(with, "rsc_colocation") && cib_has(with, "rsc", id) &&
                     cib_has(with, "with-rsc", old)))
        with = cib_next(with, NULL);
    if (old)
        after = next_order(cib_first(plan_constraints(p), NULL), old, id);
    cib_edit_option(&p->edit, member, META, "clusapi-group", anchor);
    plan_hold_member(p, member,
                     cib_option_xml(cib_resource_xml(&p->edit, anchor), META, META_HELD) != NULL);
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *n = with ? cib_edit_existing(&p->edit, with)
                      : cib_edit_new(&p->edit, section, "rsc_colocation", "clusapi-with-%s", id);
    cib_edit_attribute(&p->edit, n, "rsc", id);
    cib_edit_attribute(&p->edit, n, "with-rsc", anchor);
    cib_edit_attribute(&p->edit, n, "score", "INFINITY");
    n = after ? cib_edit_existing(&p->edit, after)
              : cib_edit_new(&p->edit, section, "rsc_order", "clusapi-after-%s", id);
    set_order(p, n, anchor, id);
}

/* Makes a resource a member of the request's group. */
static void join_group(struct plan *p, xmlNode *member, const char *anchor)
{
    if (p->edit.code)
        return;
    plan_keep_on(p, plan_object(p, "group", OBJECT_GROUP)->group->owner,
                 cib_attribute(member, "id"));
    tie_to_anchor(p, member, anchor);
}

/* The members of a deleted anchor still name its id, so they belong to a new one that has it. */
void plan_create_group(struct plan *p)
{
    xmlNode *section = cib_edit_section(&p->edit, "resources");
    xmlNode *n = create_primitive(p, section, "ocf:clusport:group");
    cib_edit_option(&p->edit, n, META, "clusapi-type", "group");
    cib_edit_option(&p->edit, n, META, "resource-stickiness", STICKINESS);
    bool is_empty = true;
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!r->xml || !r->deleted_anchor || !cib_has(n, "id", r->deleted_anchor))
            continue;
        tie_to_anchor(p, cib_edit_existing(&p->edit, r->xml), r->deleted_anchor);
        is_empty = false;
    }
    if (is_empty)
        plan_mark_new_group(p, n);
    plan_put_meta(p, n);
}

/* Only a group with an anchor can stay in place. Pacemaker moves other resources that fail too
 * often, even if they are not critical. */
static void check_restart_action(struct plan *p, const xmlNode *n)
{
    const json_t *action = json_object_get(json_object_get(p->in, "meta"), "clusapi-RestartAction");
    if (json_is_string(action) && strcmp(json_string_value(action), "2") != 0 &&
        !plan_anchor_of(p, n))
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "the group of %s was not created through ClusPort; on-fail=stop in its "
                        "monitor keeps it stopped after a failure. Add that with pcs or crmsh",
                        cib_attribute(n, "id"));
}

void plan_create_resource(struct plan *p)
{
    const struct cib_object *g = plan_object(p, "group", OBJECT_GROUP);
    const xmlNode *group = g ? plan_xml(p, g) : NULL;
    if (!group)
        return;
    if (!plan_is_anchor(group) && !cib_is(group, "group")) {
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is a %s of Pacemaker, which holds nothing else; create a group first",
                        g->group->id, (const char *)group->name);
        return;
    }
    xmlNode *section = cib_edit_section(&p->edit, "resources");
    xmlNode *n = create_primitive(p, section, plan_text(p, "agent"));
    cib_edit_option(&p->edit, n, META, "target-role", "Stopped");
    plan_put_parameters(p, n);
    plan_put_meta(p, n);
    plan_put_operations(p, n);
    if (p->edit.code)
        return;
    if (plan_is_anchor(group))
        join_group(p, n, g->group->id);
    else
        joining_tie_to_group(p, n, g->group);
    check_restart_action(p, n);
    plan_park(p, n);
}

/* ---- delete ---- */

static bool has_members(struct plan *p, const char *anchor)
{
    CIB_FOREACH (n, cib_first(p->edit.configuration, "resources"), NULL) {
        const char *group = plan_anchor_of(p, n);
        if (group && strcmp(group, anchor) == 0)
            return true;
    }
    return false;
}

static const xmlNode *next_resource(const xmlNode *n)
{
    while (n && !plan_is_resource(n))
        n = cib_next(n, NULL);
    return n;
}

/* Returns whether an element is deleted with a resource or group: it is inside it, inside a member,
 * or inside a constraint of one of them. */
static bool is_deleted_with(const struct plan *p, const xmlNode *n, const char *id)
{
    for (; n != p->edit.configuration; n = n->parent) {
        const char *resource = cib_attribute(n, "rsc");
        const xmlNode *own = resource ? cib_resource_xml(&p->edit, resource) : n;
        if (cib_has(own, "id", id) || g_strcmp0(plan_anchor_of(p, own), id) == 0)
            return true;
    }
    return false;
}

/* Refuses to delete sets, operations or rules that stay in use by an id-ref below `within`. */
static void check_references(struct plan *p, const xmlNode *within, const char *id)
{
    CIB_FOREACH (n, within, NULL) {
        const xmlNode *target = cib_resolve(n, NULL);
        if (target != n && is_deleted_with(p, target, id) && !is_deleted_with(p, n, id))
            cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                            "%s uses %s of %s by id-ref; give it a copy first, with " CIB_EDITORS,
                            cib_attribute(within, "id"), cib_attribute(target, "id"), id);
        check_references(p, n, id);
    }
}

static void remove_resource(struct plan *p, const xmlNode *n)
{
    check_references(p, p->edit.configuration, cib_attribute(n, "id"));
    remove_references(p, p->edit.configuration, cib_attribute(n, "id"));
    plan_detach_copies_of(p, n);
    plan_remove_parking_twin(p, cib_attribute(n, "id"));
    cib_edit_remove(&p->edit, n);
}

void plan_delete(struct plan *p)
{
    const char *instance;
    const struct cib_group *clone =
        objects_find_stopped_instance(p->snapshot->objects, plan_text(p, "object"), &instance);
    if (clone) {
        g_autofree char *id = g_strndup(instance, strcspn(instance, "@"));
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is part of a clone; 'pcs %s delete %s' deletes it on all nodes",
                        instance, plan_pcs_command(p, id), shell_escaped(id));
        return;
    }
    const struct cib_object *o = plan_any(p, "object");
    const xmlNode *n = plan_any_xml(p, "object");
    if (!n)
        return;
    const char *id = cib_attribute(n, "id");
    if (plan_is_multiple(plan_outermost(n))) {
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s runs on several nodes; 'pcs %s delete %s' deletes it on all", id,
                        plan_pcs_command(p, id), shell_escaped(id));
        return;
    }
    if (o->kind == OBJECT_GROUP && (!plan_is_anchor(n) || has_members(p, id))) {
        cib_edit_refuse(&p->edit, ERR_DIR_NOT_EMPTY,
                        "group %s still has resources; delete them first", id);
        return;
    }
    /* A <group> must not be empty, so it is deleted with its last resource. */
    const xmlNode *first = next_resource(cib_first(n->parent, NULL));
    if (cib_is(n->parent, "group") && first == n && !next_resource(cib_next(n, NULL))) {
        remove_references(p, p->edit.configuration, id);
        n = n->parent;
    }
    remove_resource(p, n);
}

/* Stops the group, then deletes its members one at a time, and the anchor last. */
void plan_destroy(struct plan *p)
{
    const struct cib_object *g = plan_object(p, "group", OBJECT_GROUP);
    const xmlNode *gone = g ? plan_xml(p, g) : NULL;
    if (!gone)
        return;
    if (!plan_is_anchor(gone)) {
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s was not created through ClusPort; 'pcs %s delete %s' deletes it",
                        g->group->id, plan_pcs_command(p, g->group->id),
                        shell_escaped(g->group->id));
        return;
    }
    if (p->stage == 0) {
        check_references(p, p->edit.configuration, g->group->id);
        plan_interim_stop(p);
        return;
    }
    if (!plan_keeps_interim_stop(p))
        return;
    CIB_FOREACH (n, cib_first(p->edit.configuration, "resources"), NULL) {
        const char *group = plan_anchor_of(p, n);
        if (group && strcmp(group, g->group->id) == 0) {
            gone = n;
            p->is_part = true;
        }
    }
    remove_resource(p, gone);
}

/* ---- dependencies ---- */

/* Finds the dependent and the provider that a request names. Returns false after an error. */
static bool read_dependent_and_provider(struct plan *p, const xmlNode **ret_a,
                                        const xmlNode **ret_b)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    const struct cib_object *on = o ? plan_object(p, "on", OBJECT_RESOURCE) : NULL;
    const xmlNode *a = on ? plan_xml(p, o) : NULL, *b = a ? plan_xml(p, on) : NULL;
    if (!b)
        return false;
    const char *group = plan_anchor_of(p, a), *other = plan_anchor_of(p, b);
    *ret_a = a;
    *ret_b = b;
    if (group && other && strcmp(group, other) == 0 && a != b)
        return true;
    const xmlNode *parent = joining_parent_of(o->resource, a);
    const bool share_group =
        parent == joining_parent_of(on->resource, b) && cib_is(parent, "group");
    if (share_group &&
        cib_has(a, "class", "stonith")) /* pcs 0.12 adds no fence device to a group. */
        cib_edit_refuse(
            &p->edit, ERR_NOT_SUPPORTED,
            "in Pacemaker's group %s each resource needs the one before it; " CIB_EDITORS
            " changes their order",
            cib_attribute(parent, "id"));
    else if (share_group)
        cib_edit_refuse(
            &p->edit, ERR_NOT_SUPPORTED,
            "in Pacemaker's group %s each resource needs the one before it; 'pcs resource "
            "group add %s %s %s %s' changes their order",
            cib_attribute(parent, "id"), cib_attribute(parent, "id"), cib_attribute(a, "id"),
            strcmp(plan_text(p, "command"), "undepend") == 0 ? "--before" : "--after",
            cib_attribute(b, "id"));
    else
        cib_edit_refuse(&p->edit, ERR_DEPENDENCY_NOT_ALLOWED,
                        "%s and %s are not in the same group; 'pcs constraint order' can tie them",
                        cib_attribute(a, "id"), cib_attribute(b, "id"));
    return false;
}

void plan_depend(struct plan *p)
{
    const xmlNode *a, *b;
    if (!read_dependent_and_provider(p, &a, &b))
        return;
    if (next_order(cib_first(plan_constraints(p), NULL), cib_attribute(b, "id"),
                   cib_attribute(a, "id")))
        cib_edit_refuse(&p->edit, ERR_DEPENDENCY_ALREADY_EXISTS, "%s already depends on %s",
                        cib_attribute(a, "id"), cib_attribute(b, "id"));
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_order",
                              "clusapi-dep-%s-%s", cib_attribute(a, "id"), cib_attribute(b, "id"));
    set_order(p, n, cib_attribute(b, "id"), cib_attribute(a, "id"));
}

void plan_undepend(struct plan *p)
{
    const xmlNode *a, *b;
    if (!read_dependent_and_provider(p, &a, &b))
        return;
    remove_orders(p, cib_attribute(b, "id"), cib_attribute(a, "id"));
    if (p->edit.remove.size == 0)
        cib_edit_refuse(
            &p->edit, ERR_DEPENDENCY_NOT_FOUND,
            "no constraint of its own says that %s needs %s; 'pcs constraint order' shows "
            "those that name several resources",
            cib_attribute(a, "id"), cib_attribute(b, "id"));
}

/* Returns the XML id of a provider, which must be in the same group. Otherwise it sets the error
 * and returns NULL. */
static const char *provider_named(struct plan *p, const json_t *id, const char *group)
{
    const struct cib_object *o = plan_named(p, id);
    const char *own = o && o->kind == OBJECT_RESOURCE ? o->resource->id : NULL;
    const char *other = plan_anchor_of(p, cib_resource_xml(&p->edit, own));
    if (other && strcmp(other, group) == 0)
        return own;
    cib_edit_refuse(&p->edit, ERR_DEPENDENCY_NOT_ALLOWED,
                    "%s is not in the same group; 'pcs constraint order' can tie them",
                    own ? own : "one of them");
    return NULL;
}

static void put_choice(struct plan *p, const char *id, const json_t *providers, const char *group)
{
    const json_t *each;
    size_t i;
    xmlNode *order = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_order",
                                  "clusapi-dep-%s-any", id);
    xmlNode *first = cib_edit_new(&p->edit, order, "resource_set", "clusapi-dep-%s-of", id);
    cib_edit_attribute(&p->edit, first, "sequential", "false");
    cib_edit_attribute(&p->edit, first, "require-all", "false");
    json_array_foreach (providers, i, each) {
        const char *provider = provider_named(p, each, group);
        if (provider)
            plan_put_reference(p, first, provider);
    }
    xmlNode *last = cib_edit_new(&p->edit, order, "resource_set", "clusapi-dep-%s-then", id);
    plan_put_reference(p, last, id);
}

void plan_set_dependencies(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    const xmlNode *n = o ? plan_xml(p, o) : NULL;
    const char *group = n ? plan_anchor_of(p, n) : NULL, *id = n ? cib_attribute(n, "id") : NULL;
    const json_t *each;
    size_t i;
    if (!group) {
        cib_edit_refuse(
            &p->edit, ERR_NOT_SUPPORTED,
            "its group was not created through ClusPort; 'pcs constraint order' ties resources");
        return;
    }
    json_auto_t *stay = json_object();
    json_array_foreach (json_object_get(p->in, "on"), i, each) {
        if (json_is_array(each)) {
            put_choice(p, id, each, group);
            continue;
        }
        const char *on = provider_named(p, each, group);
        if (!on)
            return;
        json_object_set_new(stay, on, json_true());
        if (next_order(cib_first(plan_constraints(p), NULL), on, id))
            continue;
        xmlNode *order = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"),
                                      "rsc_order", "clusapi-dep-%s-%s", id, on);
        set_order(p, order, on, id);
    }
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        const char *first = cib_has(old, "then", id) ? cib_attribute(old, "first") : NULL;
        const char *other = first ? plan_anchor_of(p, cib_resource_xml(&p->edit, first)) : NULL;
        bool is_single = cib_is(old, "rsc_order") && other && strcmp(other, group) == 0 &&
                         !json_object_get(stay, first);
        if (is_single || is_choice_of(old, id))
            cib_edit_remove(&p->edit, old);
    }
}

/* ---- changes ---- */

void plan_rename(struct plan *p)
{
    const xmlNode *n = plan_any_xml(p, "object");
    if (!*plan_text(p, "name"))
        cib_edit_refuse(&p->edit, ERR_INVALID_NAME, "the new name is empty");
    plan_check_text(p, "the name", plan_text(p, "name"));
    if (n && plan_is_multiple(plan_outermost(n)) && n != plan_outermost(n))
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s runs on several nodes, and its names are derived from theirs",
                        cib_attribute(n, "id"));
    if (!p->edit.code)
        cib_edit_option(&p->edit, cib_edit_existing(&p->edit, n), META, "clusapi-name",
                        plan_text(p, "name"));
    plan_detach_copy(p, n);
}

static bool has_something_to_set(const json_t *request)
{
    static const char *const fields[] = {"parameters", "meta",  "operations",
                                         "failback",   "apart", "restore"};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++)
        if (json_object_get(request, fields[i]))
            return true;
    return false;
}

void plan_set(struct plan *p)
{
    const xmlNode *n = has_something_to_set(p->in) ? plan_any_xml(p, "object") : NULL;
    if (!n)
        return;
    if (!cib_is(n, "primitive") &&
        (json_object_get(p->in, "parameters") || json_object_get(p->in, "operations"))) {
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is a %s; set parameters and timeouts on its resources",
                        cib_attribute(n, "id"), (const char *)n->name);
        return;
    }
    check_restart_action(p, n);
    xmlNode *u = cib_edit_existing(&p->edit, n);
    if (json_is_true(json_object_get(p->in, "park")))
        plan_park(p, n);
    if (json_is_true(json_object_get(p->in, "unpark")))
        plan_unpark_object(p);
    plan_restore(p, n, u);
    plan_put_parameters(p, u);
    plan_put_meta(p, u);
    plan_put_operations(p, u);
    plan_set_policies(p, u);
}

/* Returns whether a constraint with alternatives names the resource, on either side. */
static bool is_tied_by(const xmlNode *order, const char *id)
{
    bool found = false;
    CIB_FOREACH (set, order, NULL) {
        CIB_FOREACH (reference, set, NULL) {
            found = found || cib_has(reference, "id", id);
        }
    }
    return found && cib_has(cib_first(order, NULL), "require-all", "false");
}

static void move_member(struct plan *p, const xmlNode *n, const char *from, const char *to);

static void move_tied_members(struct plan *p, const xmlNode *order, const char *from,
                              const char *to)
{
    CIB_FOREACH (set, order, NULL) {
        CIB_FOREACH (reference, set, NULL) {
            const xmlNode *tied = cib_resource_xml(&p->edit, cib_attribute(reference, "id"));
            if (tied)
                move_member(p, tied, from, to);
        }
    }
}

/* Moves a member together with those that dependencies tie it to, because they must be in one
 * group. */
static void move_member(struct plan *p, const xmlNode *n, const char *from, const char *to)
{
    const char *id = cib_attribute(n, "id"), *old = plan_anchor_of(p, n);
    xmlNode *u = cib_edit_existing(&p->edit, n);
    const char *now = cib_option_xml(u, META, "clusapi-group");
    if (p->edit.code || (now && strcmp(now, to) == 0) || (from && !(old && strcmp(old, from) == 0)))
        return;
    join_group(p, u, to);
    CIB_FOREACH (order, plan_constraints(p), NULL) {
        if (from && is_tied_by(order, id))
            move_tied_members(p, order, from, to);
        const char *first = cib_attribute(order, "first"), *then = cib_attribute(order, "then");
        if (!from || !first || !then || strcmp(first, from) == 0)
            continue;
        const char *other = strcmp(first, id) == 0 ? then : strcmp(then, id) == 0 ? first : NULL;
        const xmlNode *tied = cib_resource_xml(&p->edit, other);
        if (tied)
            move_member(p, tied, from, to);
    }
}

void plan_change_group(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    const struct cib_object *g = o ? plan_object(p, "group", OBJECT_GROUP) : NULL;
    const xmlNode *n = g ? plan_xml(p, o) : NULL, *to = n ? plan_xml(p, g) : NULL;
    if (!to)
        return;
    const xmlNode *from = o->resource->is_joining ? o->resource->in->xml : plan_outermost(n);
    if (n != from || !plan_is_anchor(to)) {
        const xmlNode *by_hand = plan_is_anchor(to) ? from : to;
        cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                        "%s is a %s of Pacemaker; %s what belongs to it",
                        cib_attribute(by_hand, "id"), (const char *)by_hand->name,
                        cib_has(n, "class", "stonith")
                            ? CIB_EDITORS " changes"
                            : "'pcs resource group add' and 'pcs resource group remove' change");
        return;
    }
    if (*plan_text(p, "node")) /* the anchor comes to a resource that runs, so that it stays */
        plan_move(p);
    /* The group gets its owner while it is offline, or the history would show a failover. */
    if (p->move || p->edit.remove.size > 0) {
        p->stage = 1;
        p->is_part = true;
        return;
    }
    move_member(p, n, plan_anchor_of(p, n), g->group->id);
}
