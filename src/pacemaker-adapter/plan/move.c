/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/move.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/error.h"
#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/migrations.h"
#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/plan/first_start.h"
#include "pacemaker-adapter/plan/new_group.h"
#include "pacemaker-adapter/plan/run.h"
#include "pacemaker-adapter/report/config.h"

#define TOKEN_DIGITS 15 /* hexadecimal ones that fit into a JSON integer */

/* ---- what keeps a group away from a node ---- */

/* Returns whether r moves with the group: it is one of its resources, or its anchor. */
static bool moves_along(const struct plan *p, const char *group, const struct cib_resource *r)
{
    return plan_contains(p, group, r) || (r->part == CIB_PART_ANCHOR && strcmp(r->id, group) == 0);
}

/* Returns whether other resources may make room or come along, which only a forecast can tell. */
static bool may_give_way(enum obstacle_kind kind)
{
    return kind == OBSTACLE_APART || kind == OBSTACLE_AWAY || kind == OBSTACLE_CAPACITY;
}

/* Returns the first obstacle for a part of the group, and that part. Constraints also count for
 * stopped resources. Other obstacles count only for a critical resource that runs. */
static struct obstacle find_obstacle_of_group(const struct plan *p, const char *group,
                                              const struct cib_node *to, bool is_certain,
                                              const struct cib_resource **ret)
{
    struct obstacle o = {0};
    RESOURCES_FOREACH (r, p->snapshot) {
        if (o.kind || !moves_along(p, group, r))
            continue;
        o = obstacle_on_node(p->snapshot->state, p->snapshot->tree, r, to);
        *ret = r;
        if ((o.kind != OBSTACLE_CONSTRAINT && o.kind != OBSTACLE_NO_OWNER &&
             (r->role == CIB_STOPPED || !r->is_critical)) ||
            (is_certain && may_give_way(o.kind)))
            o.kind = OBSTACLE_NONE;
    }
    return o;
}

/* Returns malloc'ed text that says what is in the way and what to do about it. */
static char *describe_obstacle(const struct obstacle *o, const struct cib_resource *r,
                               const struct cib_node *to)
{
    const char *subject = o->subject ? o->subject : "a rule", *name = to->name;
    switch (o->kind) {
    case OBSTACLE_DOWN:
        return text_format("%s is down", name);
    case OBSTACLE_STOPPING:
        return text_format("%s is shutting down", name);
    case OBSTACLE_PAUSED:
        return text_format("%s is paused; resume it first", name);
    case OBSTACLE_MAINTENANCE:
        return text_format("%s is in maintenance; turn that off first", name);
    case OBSTACLE_HEALTH:
        return text_format("%s is in bad health (%s)", name, subject);
    case OBSTACLE_CONSTRAINT: {
        const char *banned = o->resource ? o->resource : r->id,
                   *repair = obstacle_advise_safeguard(subject);
        if (obstacle_is_leftover(subject))
            return text_format(
                "constraint %s keeps %s away from %s; 'pcs constraint delete %s' removes it",
                subject, banned, name, shell_escaped(subject));
        return text_format("constraint %s keeps %s away from %s%s%s", subject, banned, name,
                           repair ? "; " : "", repair ? repair : "");
    }
    case OBSTACLE_NO_OWNER: {
        const char *shown = obstacle_resource_name(r);
        return text_format(
            "%s is not a possible owner of %s; 'clusport resource owners %s NODE...' "
            "changes that",
            name, shown, shell_escaped_name(shown));
    }
    case OBSTACLE_NOT_CHOSEN:
        return text_format("no constraint allows it on %s, which symmetric-cluster=false requires; "
                           "'pcs constraint location %s prefers %s=0' does",
                           name, shell_escaped(o->resource ? o->resource : r->group),
                           shell_escaped(name));
    case OBSTACLE_FAILURES: {
        _cleanup_free_ char *cleanup = cib_cleanup_command(r, obstacle_resource_name(r), name);
        return text_format("%s failed too often on %s; when the cause is gone, run '%s'", r->name,
                           name, cleanup);
    }
    case OBSTACLE_AGENT: {
        _cleanup_free_ char *cleanup = cib_cleanup_command(r, obstacle_resource_name(r), name);
        return text_format("%s cannot run on %s: %s; when the cause is gone, run '%s'", r->name,
                           name, subject, cleanup);
    }
    case OBSTACLE_APART:
        return text_format("%s must not run with %s, which is on %s", r->name, subject, name);
    case OBSTACLE_AWAY:
        return text_format("%s must run with %s, which is not on %s; move that", r->name, subject,
                           name);
    case OBSTACLE_CAPACITY:
        return text_format("%s has too little %s left", name, subject);
    case OBSTACLE_NONE:
    case OBSTACLE_KIND_COUNT:
        break;
    }
    return NULL;
}

static uint32_t code_of_obstacle(enum obstacle_kind kind)
{
    return kind == OBSTACLE_NONE                                ? ERR_SUCCESS
           : kind == OBSTACLE_DOWN || kind == OBSTACLE_STOPPING ? ERR_CLUSTER_NODE_DOWN
           : kind == OBSTACLE_PAUSED                            ? ERR_CLUSTER_NODE_PAUSED
                                                                : ERR_NODE_CANT_HOST_RESOURCE;
}

/* Returns the error that a move to the node would give, with its reason, or ERR_SUCCESS. */
static uint32_t check_move_to_node(const struct plan *p, const char *group,
                                   const struct cib_node *to, char **ret_reason)
{
    const struct cib_resource *r = NULL;
    struct obstacle o = to->closed ? (struct obstacle){.kind = OBSTACLE_PAUSED}
                                   : find_obstacle_of_group(p, group, to, true, &r);
    *ret_reason = describe_obstacle(&o, r, to);
    return code_of_obstacle(o.kind);
}

/* ---- the constraint ---- */

/* With the epoch, no later move has the same id, and all nodes plan the same id for this one. */
xmlNode *plan_add_move(struct plan *p, const char *name, const char *node, const char *score)
{
    xmlNode *n =
        cib_edit_new(&p->edit, cib_edit_section(&p->edit, "constraints"), "rsc_location",
                     CIB_MOVE "%" PRId64 ".%s", cib_version_of(p->snapshot->tree).epoch, name);
    cib_edit_attribute(&p->edit, n, "node", node);
    cib_edit_attribute(&p->edit, n, "score", score);
    p->move = p->edit.code ? NULL : strdup(cib_attribute(n, "id"));
    return n;
}

static void check_destination(struct plan *p, const struct cib_group *g, const struct cib_node *to)
{
    const struct cib_node *nodes = p->snapshot->state->nodes;
    _cleanup_free_ char *reason = NULL;
    uint32_t code = to ? check_move_to_node(p, g->id, to, &reason) : ERR_NODE_CANT_HOST_RESOURCE;
    for (size_t i = 0; !to && i < p->snapshot->state->node_count && code; i++) {
        if (&nodes[i] == config_shown_owner(p->snapshot->state, g) || nodes[i].internal)
            continue;
        free(TAKE_PTR(reason));
        code = check_move_to_node(p, g->id, &nodes[i], &reason);
    }
    if (code)
        cib_edit_refuse(&p->edit, code, "%s cannot move: %s", g->id,
                        reason ? reason : "there is no other node");
}

/* The CIB calls a resource active also when its start has failed. */
static bool is_really_running(const struct cib_resource *r)
{
    return r->role != CIB_STOPPED && r->condition != CIB_FAILED;
}

static bool is_move_of_group(const xmlNode *constraint, const char *group)
{
    const char *id = cib_attribute(constraint, "id");
    return id && g_str_has_prefix(id, CIB_MOVE) && cib_has(constraint, "rsc", group);
}

/* Returns the first constraint that moves the group, also for its first start, or NULL. */
static xmlNode *find_move_of_group(const xmlNode *constraints, const char *group)
{
    CIB_FOREACH (n, constraints, NULL) {
        if (is_move_of_group(n, group) ||
            (cib_id_has_prefix(n, FIRST_START) && cib_has(n, "rsc", group)))
            return n;
    }
    return NULL;
}

static bool needs_move(const struct plan *p, const struct cib_group *g, const struct cib_node *to)
{
    if (!to || to != g->owner || find_move_of_group(plan_constraints(p), g->id))
        return true;
    return config_is_unplaced(g) && !plan_is_anchor_online(p, g);
}

void plan_move(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "group", OBJECT_GROUP);
    const struct cib_object *to =
        o && *plan_text(p, "node") ? plan_object(p, "node", OBJECT_NODE) : NULL;
    if (!o || p->edit.code)
        return;
    const struct cib_group *g = o->group;
    if (!plan_is_resource(plan_xml(p, o))) {
        bool has_promoted = false;
        RESOURCES_FOREACH (r, p->snapshot) {
            has_promoted = has_promoted || (r->in == g && r->role == CIB_PROMOTED);
        }
        /* pcs 0.11.5 moves no bundle. */
        cib_edit_refuse(
            &p->edit, ERR_NOT_SUPPORTED,
            has_promoted && !cib_is(cib_resource_xml(&p->edit, g->id), "bundle")
                ? "%s runs on several nodes; 'pcs resource move %s --promoted' moves the promoted "
                  "instance%s"
                : "%s runs on several nodes; 'pcs resource ban %s NODE' keeps it away from one%s",
            g->id, shell_escaped(g->id), has_promoted ? OBSTACLE_SWITCH_CAUTION : "");
        return;
    }
    const struct cib_node *from = config_shown_owner(p->snapshot->state, g);
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!from && r->in == g && cluster_snapshot_is_unprobed(p->snapshot, r)) {
            cib_edit_refuse(&p->edit, ERR_GROUP_NOT_ONLINE,
                            "Pacemaker has yet to probe %s; try again after that",
                            obstacle_resource_name(r));
            return;
        }
    }
    if (!from) {
        cib_edit_refuse(
            &p->edit, ERR_GROUP_NOT_ONLINE,
            "%s is stopped, and Pacemaker chooses a node when it starts; 'pcs constraint "
            "location %s prefers NODE' says which",
            g->id, shell_escaped(g->id));
        return;
    }
    if (p->stage > 0 || !needs_move(p, g, to ? to->node : NULL)) {
        plan_place_group(p, g);
        return;
    }
    check_destination(p, g, to ? to->node : NULL);
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!plan_contains(p, g->id, r))
            continue;
        if (!plan_is_managed(p, r))
            return;
        p->was_active += is_really_running(r);
    }
    p->moves_from = strdup(from->name);
    xmlNode *move =
        plan_add_move(p, g->id, to ? to->node->name : from->name, to ? "INFINITY" : "-INFINITY");
    cib_edit_attribute(&p->edit, move, "rsc", g->id);
    if (config_is_unplaced(g)) { /* its mark stays until the anchor has arrived */
        p->stage = 1;
        p->is_part = true;
    }
}

/* ---- whether the move would last ---- */

xmlDoc *plan_preview_move(const struct plan *p)
{
    xmlDoc *doc = cib_copy_document(p->snapshot->tree);
    const xmlNode *cib = xmlDocGetRootElement(doc);
    const xmlNode *move = cib_first(cib_first(p->edit.update, "constraints"), "rsc_location");
    xmlNode *into = cib_first(cib_first(cib, "configuration"), "constraints");
    xmlNode *added = cib && move ? xmlDocCopyNode((xmlNode *)move, doc, 1) : NULL;
    if (into && added) {
        /* This move replaces earlier ones, whose constraints would compete with it. */
        for (xmlNode *old; (old = find_move_of_group(into, cib_attribute(added, "rsc")));)
            cib_drop_element(old);
        xmlAddChild(into, added);
        return doc;
    }
    xmlFreeNode(added);
    xmlFreeDoc(doc);
    return NULL;
}

int64_t plan_move_token(const struct plan *p)
{
    const xmlNode *cib = p->snapshot->tree;
    const struct cib_version version = cib_version_of(cib);
    g_autofree char *text =
        g_strdup_printf("%s %s %" PRId64 " %" PRId64 " %" PRId64, json_text_field(p->in, "group"),
                        json_text_field(p->in, "node"), version.admin_epoch, version.epoch,
                        cib_number(cib_attribute(cib, "num_updates"), 0));
    g_autofree char *hex = g_compute_checksum_for_string(G_CHECKSUM_SHA256, text, -1);
    hex[TOKEN_DIGITS] = '\0';
    return g_ascii_strtoll(hex, NULL, 16) + 1;
}

bool plan_end_move_in(const struct plan *p, const xmlNode *cib)
{
    CIB_FOREACH (n, cib_first(cib_first(cib, "configuration"), "constraints"), NULL) {
        if (!cib_has(n, "id", p->move))
            continue;
        cib_drop_element(n);
        return true;
    }
    return false;
}

static int64_t location_score(const struct plan *p, const char *group, const char *node)
{
    int64_t score = 0;
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        if (cib_is(n, "rsc_location") && cib_has(n, "rsc", group) && cib_has(n, "node", node))
            score += cib_number(cib_attribute(n, "score"), 0);
    }
    return score;
}

/* Returns another group to which a colocation constraint ties this one, or NULL. */
static const char *find_partner(const struct plan *p, const char *group)
{
    CIB_FOREACH (n, plan_constraints(p), "rsc_colocation") {
        const char *own = cib_attribute(n, "rsc"), *with = cib_attribute(n, "with-rsc");
        if (cib_id_has_prefix(n, CIB_JOINING))
            continue;
        if (own && with && (strcmp(own, group) == 0 || strcmp(with, group) == 0) &&
            !plan_anchor_of(p, cib_resource_xml(&p->edit, own)))
            return strcmp(own, group) == 0 ? with : own;
    }
    return NULL;
}

static void refuse_return(struct plan *p, const char *group, const char *from, const char *to)
{
    const char *partner = find_partner(p, group);
    if (location_score(p, group, to) > location_score(p, group, from))
        cib_edit_refuse(&p->edit, ERR_NODE_CANT_HOST_RESOURCE,
                        "%s would move back immediately, because it prefers %s; 'pcs constraint "
                        "location' changes that",
                        group, to);
    else if (partner)
        cib_edit_refuse(&p->edit, ERR_NODE_CANT_HOST_RESOURCE,
                        "%s would go to %s immediately, because of its colocation with %s; 'pcs "
                        "constraint colocation' shows it",
                        group, to, partner);
    else
        cib_edit_refuse(&p->edit, ERR_NODE_CANT_HOST_RESOURCE,
                        "%s would go to %s immediately, because nothing keeps it on %s; 'pcs %s "
                        "meta %s resource-stickiness=1' does",
                        group, to, from, plan_pcs_command(p, group), shell_escaped(group));
}

/* `now` is where the group would run, or "". */
static void refuse_arrival(struct plan *p, const char *group, const struct cib_node *to,
                           const char *now)
{
    const struct cib_resource *r = NULL;
    const struct obstacle o =
        to ? find_obstacle_of_group(p, group, to, false, &r) : (struct obstacle){0};
    _cleanup_free_ char *reason = to ? describe_obstacle(&o, r, to) : NULL;
    if (reason)
        cib_edit_refuse(&p->edit, ERR_NODE_CANT_HOST_RESOURCE, "%s cannot move: %s", group, reason);
    else
        cib_edit_refuse(&p->edit, ERR_NODE_CANT_HOST_RESOURCE,
                        "%s cannot move: Pacemaker would run it %s%s; 'crm_simulate --live-check "
                        "--show-scores' says why",
                        group, *now ? "on " : "nowhere", now);
}

bool plan_check_forecast(struct plan *p, const xmlDoc *after)
{
    const struct cib_object *o = plan_object(p, "group", OBJECT_GROUP);
    const struct cib_object *to =
        o && *plan_text(p, "node") ? plan_object(p, "node", OBJECT_NODE) : NULL;
    xmlNode *cib = xmlDocGetRootElement((xmlDoc *)after);
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    /* The tree may have been replaced during the forecast. */
    p->edit.configuration = cib_first(p->snapshot->tree, "configuration");
    if (!o || cib_state_create(cib, time(NULL), &s) < 0)
        return false;
    const bool is_first = plan_end_move_in(p, cib);
    const char *now = "";
    for (size_t i = 0; i < s->group_count; i++)
        if (strcmp(s->groups[i].id, o->group->id) == 0 && s->groups[i].owner)
            now = s->groups[i].owner->name;
    const bool is_there =
        to ? strcmp(now, to->node->name) == 0 : *now && strcmp(now, p->moves_from) != 0;
    if (is_first && is_there) {
        free(p->moves_to);
        p->moves_to = strdup(now);
        return true;
    }
    if (is_first)
        refuse_arrival(p, o->group->id, to ? to->node : NULL, now);
    else if (p->moves_to && strcmp(now, p->moves_to) != 0)
        refuse_return(p, o->group->id, p->moves_to, now);
    return false;
}

/* ---- the end of a move ---- */

bool plan_has_arrived(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "group", OBJECT_GROUP);
    const struct cib_object *to =
        o && *plan_text(p, "node") ? plan_object(p, "node", OBJECT_NODE) : NULL;
    const struct cib_node *owner = o ? o->group->owner : NULL;
    size_t active = 0;
    if (!owner || (to ? owner != to->node : strcmp(owner->name, p->moves_from) == 0))
        return false;
    if (config_is_unplaced(o->group))
        return plan_is_anchor_online(p, o->group);
    RESOURCES_FOREACH (r, p->snapshot) {
        if (!plan_contains(p, o->group->id, r))
            continue;
        if (r->condition == CIB_PENDING || (r->owner && r->owner != owner))
            return false;
        active += is_really_running(r);
    }
    return active >= p->was_active;
}

void plan_cancel(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "group", OBJECT_GROUP);
    CIB_FOREACH (n, o ? plan_constraints(p) : NULL, NULL) {
        if (is_move_of_group(n, o->group->id))
            cib_edit_remove(&p->edit, n);
    }
    if (p->edit.remove.size == 0 && !json_object_get(p->in, "has_cancelled"))
        cib_edit_refuse(&p->edit, ERR_INVALID_STATE, "the group is not moving");
}

void plan_drop_move(struct plan *p)
{
    CIB_FOREACH (n, plan_constraints(p), NULL) {
        if (cib_id_has_prefix(n, CIB_MOVE) && cib_has(n, "id", plan_text(p, "constraint")))
            cib_edit_remove(&p->edit, n);
    }
}
