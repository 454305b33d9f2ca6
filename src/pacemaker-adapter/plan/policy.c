/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/policy.h"

#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/option.h"

/* Writes the policies that decide where a group runs when no request moves it. */

#define APART "clusapi-apart-"

/* Writes a different stickiness for some hours of the day. */
static void write_failback(struct plan *p, xmlNode *anchor, const json_t *failback)
{
    const char *id = cib_attribute(anchor, "id"), *hours, *stickiness;
    if (!failback || p->edit.code)
        return;
    CIB_FOREACH (old, cib_resource_xml(&p->edit, id), NULL) {
        if (cib_id_has_prefix(old, CIB_FAILBACK))
            cib_edit_remove(&p->edit, old);
    }
    if (json_unpack((json_t *)failback, "{s:s, s:s}", "hours", &hours, "stickiness", &stickiness))
        return;
    xmlNode *set = cib_edit_new(&p->edit, anchor, META, CIB_FAILBACK "%s", id);
    /* The set overrides the others while its rule holds. */
    cib_edit_attribute(&p->edit, set, "score", "INFINITY");
    xmlNode *rule = cib_edit_new(&p->edit, set, "rule", CIB_FAILBACK "%s-rule", id);
    cib_edit_attribute(&p->edit, rule, "score", "0");
    xmlNode *date = cib_edit_new(&p->edit, rule, "date_expression", CIB_FAILBACK "%s-date", id);
    cib_edit_attribute(&p->edit, date, "operation", "date_spec");
    xmlNode *spec = cib_edit_new(&p->edit, date, "date_spec", CIB_FAILBACK "%s-hours", id);
    cib_edit_attribute(&p->edit, spec, "hours", hours);
    xmlNode *pair = cib_edit_new(&p->edit, set, "nvpair", CIB_FAILBACK "%s-stickiness", id);
    cib_edit_attribute(&p->edit, pair, "name", "resource-stickiness");
    cib_edit_attribute(&p->edit, pair, "value", stickiness);
}

/* Finds the constraint between two groups. They are always in the same order, because a cycle of
 * colocations has no effect. */
static const xmlNode *find_apart(const struct plan *p, const char *group, const char *other)
{
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        if (cib_id_has_prefix(n, APART) && cib_has(n, "rsc", group) &&
            cib_has(n, "with-rsc", other))
            return n;
    }
    return NULL;
}

static void keep_apart(struct plan *p, const char *a, const char *b)
{
    const char *group = strcmp(a, b) < 0 ? a : b, *other = group == a ? b : a;
    if (find_apart(p, group, other))
        return;
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_colocation",
                              APART "%s-%s", group, other);
    cib_edit_attribute(&p->edit, n, "rsc", group);
    cib_edit_attribute(&p->edit, n, "with-rsc", other);
    cib_edit_attribute(&p->edit, n, "score", APART_SCORE);
}

const char *policy_find_group_apart(const xmlNode *constraint, const char *group)
{
    if (!cib_id_has_prefix(constraint, APART))
        return NULL;
    if (cib_has(constraint, "rsc", group))
        return cib_attribute(constraint, "with-rsc");
    return cib_has(constraint, "with-rsc", group) ? cib_attribute(constraint, "rsc") : NULL;
}

/* Keeps the group apart from these groups and no others. */
static void write_groups_apart(struct plan *p, const char *id, const json_t *groups)
{
    json_auto_t *stay = json_object();
    const json_t *each;
    size_t i;
    if (!groups)
        return;
    json_array_foreach (groups, i, each) {
        const struct cib_object *o = plan_named(p, each);
        if (!o || !o->group || !o->group->has_anchor)
            continue;
        keep_apart(p, id, o->group->id);
        if (json_object_set_new(stay, o->group->id, json_true()) < 0)
            cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
    }
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        const char *other = policy_find_group_apart(old, id);
        if (other && !json_object_get(stay, other))
            cib_edit_remove(&p->edit, old);
    }
}

void plan_set_policies(struct plan *p, xmlNode *object)
{
    write_failback(p, object, json_object_get(p->in, "failback"));
    write_groups_apart(p, cib_attribute(object, "id"), json_object_get(p->in, "apart"));
}

/* ---- groups that failures do not move ---- */

/* Pacemaker leaves a resource that is not critical stopped where it failed, and its group in
 * place. */
void plan_hold_member(struct plan *p, xmlNode *member, bool is_held)
{
    const char *id = cib_attribute(member, "id");
    const xmlNode *old = NULL;
    CIB_FOREACH (n, p->edit.code ? NULL : cib_resource_xml(&p->edit, id), NULL) {
        old = cib_id_has_prefix(n, CIB_HOLD) ? n : old;
    }
    if (old && !is_held)
        cib_edit_remove(&p->edit, old);
    if (old || !is_held)
        return;
    xmlNode *set = cib_edit_new(&p->edit, member, META, CIB_HOLD "%s", id);
    xmlNode *pair = cib_edit_new(&p->edit, set, "nvpair", CIB_HOLD "%s-critical", id);
    cib_edit_attribute(&p->edit, pair, "name", "critical");
    cib_edit_attribute(&p->edit, pair, "value", "false");
}

void plan_hold(struct plan *p)
{
    const struct cib_object *g = plan_object(p, "group", OBJECT_GROUP);
    const xmlNode *anchor = g ? plan_xml(p, g) : NULL;
    const char *node = *plan_text(p, "node") ? plan_text(p, "node") : NULL;
    if (!g || !plan_is_anchor(anchor))
        return;
    cib_edit_option(&p->edit, cib_edit_existing(&p->edit, anchor), META, META_HELD, node);
    CIB_FOREACH (n, cib_first(p->edit.configuration, "resources"), NULL) {
        const char *group = plan_anchor_of(p, n);
        if (group && strcmp(group, g->group->id) == 0)
            plan_hold_member(p, cib_edit_existing(&p->edit, n), node != NULL);
    }
}

/* ---- possible owners ---- */

static bool bans_resource_from(const struct plan *p, const xmlNode *constraint, const char *id,
                               const struct cib_node *node)
{
    const struct cib_subject about = {.now = p->snapshot->state->now, .node_name = node->name};
    return cib_has(constraint, "rsc", id) && !cib_id_has_prefix(constraint, CIB_NEW) &&
           cib_excludes(constraint, &about);
}

/* Returns whether ClusPort must keep the resource away from the node: its own constraint does, or
 * an administrator's that goes because it also bans the node `allowed`. That may be NULL. */
static bool is_no_owner(struct plan *p, const char *id, const struct cib_node *node,
                        const struct cib_node *allowed)
{
    bool found = false;
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        const bool is_removed = allowed && bans_resource_from(p, n, id, allowed);
        const bool bans = bans_resource_from(p, n, id, node);
        const xmlNode *rule = cib_first(n, "rule");
        if (is_removed && rule &&
            (cib_next(rule, "rule") || (bans && cib_first(rule, "date_expression"))))
            cib_edit_refuse(&p->edit, ERR_NOT_SUPPORTED,
                            "constraint %s keeps %s away from %s, and decides more than that; "
                            "change it with " CIB_EDITORS,
                            cib_attribute(n, "id"), id, allowed->name);
        found = found || (bans && (is_removed || cib_id_has_prefix(n, CIB_NOT_OWNER)));
    }
    return found;
}

/* Older releases read the rule too. They remove it to allow a node, so each excluded node also has
 * a constraint of its own. */
void plan_write_owner_rule(struct plan *p, bool allows)
{
    const struct cluster_state *s = p->snapshot->state;
    if (p->edit.code)
        return;
    const struct cib_resource *r = plan_object(p, "object", OBJECT_RESOURCE)->resource;
    const struct cib_node *named = plan_object(p, "node", OBJECT_NODE)->node;
    g_autoptr(GPtrArray) owners = g_ptr_array_new();
    bool is_limited = false;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const bool is_owner =
            n == named ? allows : !is_no_owner(p, r->id, n, allows ? named : NULL);
        if (is_owner && !n->internal)
            g_ptr_array_add(owners, (void *)n->name);
        is_limited = is_limited || (!is_owner && !n->internal);
    }
    CIB_FOREACH (old, plan_constraints(p), NULL) {
        if (cib_id_has_prefix(old, CIB_NOT_OWNER) && cib_has(old, "rsc", r->id) &&
            cib_first(old, "rule"))
            cib_edit_remove(&p->edit, old);
    }
    /* The resource of a bundle runs on nodes of its own. */
    if (!is_limited || cib_is(plan_outermost(r->xml), "bundle"))
        return;
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_location",
                              CIB_NOT_OWNER "%s-others", r->id);
    cib_edit_attribute(&p->edit, n, "rsc", r->id);
    xmlNode *rule = plan_add_ban_rule(p, n);
    for (guint i = 0; i < MAX(owners->len, 1);
         i++) /* a rule needs an expression, and no node is called "-" */
        plan_add_expression(p, rule, "#uname", "ne", owners->len ? owners->pdata[i] : "-");
}
