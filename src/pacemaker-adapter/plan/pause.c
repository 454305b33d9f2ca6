/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/pause.h"

#include <stdio.h>
#include <string.h>

#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/parking_ban.h"
#include "pacemaker-adapter/obstacle/obstacle.h"

/* Pacemaker has no state for a node that keeps its groups and takes no others. For such a closed
 * node, a constraint bans every resource except those that its pattern lists: "!^$|^web$|^disk$".
 * So it also holds for resources that are created later. The adapters take a group out of the list
 * when it has left.
 *
 * Releases up to f1a4014b list the banned groups instead, in a constraint that only they extend.
 * They do not remove the pattern, so its rule holds only while the node has the attribute
 * CIB_CLOSED. */

#define PAUSED "clusapi-paused-"
#define OLD_LIST "clusapi-closed-"
#define EMPTY_LIST "!^$"

/* ---- the list ---- */

static char *list_entry(const char *id)
{
    g_autofree char *pattern = cib_pattern_of_id(id);
    return g_strconcat("|", pattern, NULL);
}

static bool is_listed(const char *list, const char *id)
{
    g_autofree char *entry = list_entry(id);
    return strstr(list, entry) != NULL;
}

static void add_to_list(GString *list, const char *id)
{
    g_autofree char *entry = list_entry(id);
    if (!strstr(list->str, entry))
        g_string_append(list, entry);
}

/* ---- the constraint ---- */

static bool is_pause_of(const xmlNode *constraint, const struct cib_node *node)
{
    return cib_id_has_prefix(constraint, PAUSED) && cib_attribute(constraint, "rsc-pattern") &&
           cib_has(cib_first(cib_first(constraint, "rule"), "expression"), "value", node->name);
}

static const xmlNode *find_pause(const xmlNode *constraints, const struct cib_node *node)
{
    CIB_FOREACH (n, constraints, "rsc_location") {
        if (is_pause_of(n, node) && *cib_attribute(n, "rsc-pattern") == '!')
            return n;
    }
    return NULL;
}

/* Adds a ban that holds while the node is closed, and returns its rule. */
static xmlNode *create_pause(struct plan *p, const struct cib_node *node, const char *pattern)
{
    xmlNode *n = cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_location",
                              PAUSED "%s", node->name);
    cib_edit_attribute(&p->edit, n, "rsc-pattern", pattern);
    xmlNode *rule = plan_add_ban_rule(p, n);
    plan_add_expression(p, rule, "#uname", "eq", node->name);
    plan_add_expression(p, rule, CIB_CLOSED, "eq", "true");
    return rule;
}

/* ---- counterweights ----
 *
 * If a banned resource would like to run with a kept one, Pacemaker subtracts the score of that
 * colocation from the kept one's score on the node, and may move it. A second constraint gives that
 * much back. A larger preference would draw the group back after a move. */

static bool has_optional_colocation(const xmlNode *n)
{
    const int64_t score = cib_number(cib_attribute(n, "score"), 0);
    bool found = score > 0 && score < CIB_INFINITY;
    CIB_FOREACH (inner, n, cib_is(n, "constraints") ? "rsc_colocation" : "resource_set") {
        found = found || has_optional_colocation(inner);
    }
    return found;
}

static void put_counterweight(struct plan *p, const struct cib_node *node, const char *id,
                              int weight)
{
    g_autofree char *entry = list_entry(id);
    const char *pattern = entry + strlen("|");
    const xmlNode *rule = NULL;
    char score[16];
    snprintf(score, sizeof(score), "%d", weight);
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (is_pause_of(n, node) && cib_has(n, "rsc-pattern", pattern))
            rule = cib_first(n, "rule");
    }
    if (rule ? !cib_has(rule, "score", score) : weight > 0)
        cib_edit_attribute(
            &p->edit, rule ? cib_edit_existing(&p->edit, rule) : create_pause(p, node, pattern),
            "score", score);
}

static void put_counterweights(struct plan *p, const struct cib_node *node, const char *list)
{
    json_auto_t *pulls = json_must(json_object());
    const bool may_pull = has_optional_colocation(plan_constraints(p));
    const char *last = "";
    RESOURCES_FOREACH (r, p->snapshot) {
        if (may_pull && r->wanted && strcmp(r->id, last) != 0 && !is_listed(list, r->group))
            obstacle_add_pulls(p->snapshot->state, p->snapshot->tree, r, pulls);
        last = r->id; /* the instances of a clone follow each other */
    }
    CIB_FOREACH (n, cib_first(p->edit.configuration, "resources"), NULL) {
        const char *id = cib_attribute(n, "id");
        if (id && is_listed(list, id))
            put_counterweight(p, node, id, (int)json_integer_value(json_object_get(pulls, id)));
    }
}

/* ---- what a closed node keeps ---- */

static bool has_lost_all_resources(const struct plan *p, const struct cib_node *node)
{
    /* While a controller is elected, the CIB alone may call a node offline that still runs its
     * resources. */
    const json_t *members = p->snapshot->external.members;
    return node->standby || (node->kind == CIB_NODE_MEMBER && !node->online && members &&
                             !json_object_get(members, node->id));
}

/* Returns whether a group has left the node. One that is wanted and runs nowhere else has not:
 * Pacemaker may be restarting it, or probing it after a cleanup. The other instances of a clone say
 * nothing about the one on this node. */
static bool has_left(const struct plan *p, const struct cib_group *g, const struct cib_node *node)
{
    const bool is_multiple = plan_is_multiple(g->xml);
    /* An anchor always runs. A clone has no instances that could be wanted while it is probed. */
    const char *role = cib_option_xml(g->xml, META, "target-role");
    const bool is_wanted = is_multiple ? !role || g_ascii_strcasecmp(role, "Stopped") != 0
                                       : g->wanted || g->has_anchor;
    return !plan_group_runs_on(p, g, node) &&
           (!is_wanted || (g->owner && !is_multiple) || has_lost_all_resources(p, node));
}

/* Returns the list for a node, for g_free(). `before` is its present list, or NULL if the node is
 * closed just now. */
static char *list_kept_resources(const struct plan *p, const struct cib_node *node,
                                 const char *before)
{
    const struct cluster_state *s = p->snapshot->state;
    GString *list = g_string_new(EMPTY_LIST);
    for (const struct cib_group *g = s->groups; g < s->groups + s->group_count; g++)
        if (g->xml && (before ? is_listed(before, g->id) && !has_left(p, g, node)
                              : plan_group_runs_on(p, g, node)))
            add_to_list(list, g->id);
    RESOURCES_FOREACH (r, p->snapshot) {
        const bool is_tied = r->is_joining || (r->in && r->in->has_anchor);
        /* A ban of a member would drive its anchor away. A node does not use a fence device that is
         * banned from it. A connection to a guest node must be where the guest is. */
        if (r->part == CIB_PART_CONNECTION || (is_tied && is_listed(list->str, r->group)))
            add_to_list(list, r->id);
        else if (r->xml && g_str_has_prefix(r->type, "stonith:"))
            add_to_list(list, cib_attribute(plan_outermost(r->xml), "id"));
    }
    return g_string_free(list, FALSE);
}

void plan_close_node(struct plan *p, const struct cib_node *node)
{
    const xmlNode *present = find_pause(plan_constraints(p), node);
    const char *before = cib_attribute(present, "rsc-pattern");
    g_autofree char *list = list_kept_resources(p, node, node->closed ? before : NULL);
    if (!present)
        create_pause(p, node, list);
    else if (strcmp(list, before) != 0)
        cib_edit_attribute(&p->edit, cib_edit_existing(&p->edit, present), "rsc-pattern", list);
    put_counterweights(p, node, list);
}

void plan_open_node(struct plan *p, const struct cib_node *node)
{
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (is_pause_of(n, node) ||
            (cib_id_has_prefix(n, OLD_LIST) && cib_has(n, "node", node->name)))
            cib_edit_remove(&p->edit, n);
    }
}

void plan_keep_on(struct plan *p, const struct cib_node *node, const char *id)
{
    const xmlNode *present = node && node->closed ? find_pause(plan_constraints(p), node) : NULL;
    xmlNode *n = present ? cib_edit_existing(&p->edit, present) : NULL;
    if (!n)
        return;
    const char *planned = cib_attribute(n, "rsc-pattern");
    g_autoptr(GString) list =
        g_string_new(planned ? planned : cib_attribute(present, "rsc-pattern"));
    add_to_list(list, id);
    cib_edit_attribute(&p->edit, n, "rsc-pattern", list->str);
}

void plan_note_owner(const struct cluster_snapshot *snapshot, json_t *in)
{
    const char *id = json_string_value(json_array_get(json_object_get(in, "objects"), 0));
    const bool is_restart = strcmp(json_text_field(in, "command"), "restart") == 0;
    const struct cib_object *o = id && is_restart ? cluster_snapshot_find(snapshot, id) : NULL;
    if (o && o->resource && o->resource->owner)
        json_set_text(in, "owner", o->resource->owner->id);
}

const xmlNode *pause_leftover(const struct cluster_snapshot *snapshot)
{
    const xmlNode *constraints =
        cib_first(cib_first(snapshot->tree, "configuration"), "constraints");
    const struct cluster_state *s = snapshot->state;
    CIB_FOREACH (n, constraints, "rsc_location") {
        bool is_left = cib_id_has_prefix(n, PAUSED) && !cib_is_parking_twin(n);
        for (size_t i = 0; i < s->node_count && is_left; i++)
            is_left = !s->nodes[i].closed || !is_pause_of(n, &s->nodes[i]);
        if (is_left)
            return n;
    }
    return NULL;
}
