/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/error.h"
#include "base/macro.h"
#include "pacemaker-adapter/cib/footprint.h"
#include "pacemaker-adapter/cib/version.h"

const char *plan_text(struct plan *p, const char *field)
{
    const char *text = json_string_value(json_object_get(p->in, field));
    return text ? text : "";
}

const struct cib_object *plan_named(const struct plan *p, const json_t *id)
{
    return json_is_string(id) ? cluster_snapshot_find(p->snapshot, json_string_value(id)) : NULL;
}

const struct cib_object *plan_any(struct plan *p, const char *field)
{
    const struct cib_object *o = plan_named(p, json_object_get(p->in, field));
    if (!o)
        cib_edit_refuse(&p->edit, ERR_RESOURCE_NOT_FOUND, "the cluster has no object '%s'",
                        plan_text(p, field));
    return o;
}

const struct cib_object *plan_object(struct plan *p, const char *field, enum object_type kind)
{
    static const uint32_t codes[] = {[OBJECT_NODE] = ERR_CLUSTER_NODE_NOT_FOUND,
                                     [OBJECT_GROUP] = ERR_GROUP_NOT_FOUND,
                                     [OBJECT_RESOURCE] = ERR_RESOURCE_NOT_FOUND};
    static const char *const names[] = {
        [OBJECT_NODE] = "node", [OBJECT_GROUP] = "group", [OBJECT_RESOURCE] = "resource"};
    const struct cib_object *o = plan_named(p, json_object_get(p->in, field));
    if (o && o->kind == kind)
        return o;
    cib_edit_refuse(&p->edit, codes[kind], "the cluster has no %s %s", names[kind],
                    plan_text(p, field));
    return NULL;
}

bool plan_is_anchor(const xmlNode *n)
{
    return cib_has(n, "provider", "clusport") && cib_has(n, "type", "group");
}

bool plan_is_multiple(const xmlNode *n)
{
    return cib_is(n, "clone") || cib_is(n, "master") || cib_is(n, "bundle");
}

const char *plan_pcs_command(const struct plan *p, const char *id)
{
    return cib_has(cib_resource_xml(&p->edit, id), "class", "stonith") ? "stonith" : "resource";
}

const xmlNode *plan_outermost(const xmlNode *n)
{
    while (n && !cib_is(n->parent, "resources"))
        n = n->parent;
    return n;
}

const xmlNode *plan_xml(struct plan *p, const struct cib_object *o)
{
    const char *id = !o ? "" : o->kind == OBJECT_GROUP ? o->group->id : o->resource->id;
    const xmlNode *n = p->edit.code ? NULL : cib_resource_xml(&p->edit, id);
    if (!n)
        cib_edit_refuse(
            &p->edit, ERR_NOT_SUPPORTED,
            "%s has no entry of its own in the configuration; 'crm_mon' shows what it is part of",
            id);
    return n;
}

const xmlNode *plan_any_xml(struct plan *p, const char *field)
{
    const struct cib_object *o = plan_any(p, field);
    if (o && o->kind != OBJECT_GROUP && o->kind != OBJECT_RESOURCE)
        cib_edit_refuse(&p->edit, ERR_CLUSTER_INVALID_REQUEST, "%s is not a group or resource",
                        o->id);
    return p->edit.code ? NULL : plan_xml(p, o);
}

const char *plan_anchor_of(const struct plan *p, const xmlNode *member)
{
    if (objects_is_copy(p->snapshot->objects, member)) {
        RESOURCES_FOREACH (r, p->snapshot) {
            if (r->xml == member && r->in && !r->in->has_anchor)
                return NULL; /* it was copied without its constraints */
        }
    }
    return cib_option_xml(member, META, "clusapi-group");
}

bool plan_contains(const struct plan *p, const char *group, const struct cib_resource *r)
{
    const char *anchor = plan_anchor_of(p, cib_resource_xml(&p->edit, r->id));
    return r->part == CIB_PART_RESOURCE &&
           (strcmp(r->group, group) == 0 || (anchor && strcmp(anchor, group) == 0));
}

bool plan_group_runs_on(const struct plan *p, const struct cib_group *g,
                        const struct cib_node *node)
{
    bool found = g->owner == node;
    RESOURCES_FOREACH (r, p->snapshot) {
        for (size_t i = 0; i < r->node_count && !found; i++)
            found = r->nodes[i] == node && plan_contains(p, g->id, r);
    }
    return found;
}

bool plan_is_resource(const xmlNode *n)
{
    return cib_is(n, "primitive") || cib_is(n, "group");
}

const xmlNode *plan_constraints(const struct plan *p)
{
    return cib_first(p->edit.configuration, "constraints");
}

bool plan_is_start_order(const xmlNode *constraint)
{
    const char *id = cib_attribute(constraint, "id");
    return cib_is(constraint, "rsc_order") && id &&
           strncmp(id, PLAN_START, strlen(PLAN_START)) == 0;
}

void plan_put_reference(struct plan *p, xmlNode *set, const char *id)
{
    xmlNode *n = set ? xmlNewChild(set, NULL, (const xmlChar *)"resource_ref", NULL) : NULL;
    cib_edit_attribute(&p->edit, n, "id", id);
}

xmlNode *plan_add_ban_rule(struct plan *p, xmlNode *location)
{
    xmlNode *rule =
        cib_edit_new(&p->edit, location, "rule", "%s-rule", cib_attribute(location, "id"));
    cib_edit_attribute(&p->edit, rule, "score", "-INFINITY");
    return rule;
}

void plan_add_expression(struct plan *p, xmlNode *rule, const char *attribute,
                         const char *operation, const char *value)
{
    xmlNode *n =
        cib_edit_new(&p->edit, rule, "expression", "%s-%s", cib_attribute(rule, "id"), value);
    cib_edit_attribute(&p->edit, n, "attribute", attribute);
    cib_edit_attribute(&p->edit, n, "operation", operation);
    cib_edit_attribute(&p->edit, n, "value", value);
}

bool plan_is_stopping(const struct cib_resource *r)
{
    return r->pending_operation && strcmp(r->pending_operation, "stop") == 0;
}

xmlNode *plan_add_score_everywhere(struct plan *p, const char *prefix, const char *id,
                                   const char *score)
{
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *location = cib_edit_new(&p->edit, section, "rsc_location", "%s%s", prefix, id);
    cib_edit_attribute(&p->edit, location, "rsc", id);
    xmlNode *rule = cib_edit_new(&p->edit, location, "rule", "%s%s-rule", prefix, id);
    cib_edit_attribute(&p->edit, rule, "score", score);
    xmlNode *nodes = cib_edit_new(&p->edit, rule, "expression", "%s%s-nodes", prefix, id);
    cib_edit_attribute(&p->edit, nodes, "attribute", "#uname");
    cib_edit_attribute(&p->edit, nodes, "operation", "defined");
    return location;
}

bool plan_lists_resource(const struct plan *p, const char *field, const struct cib_resource *r)
{
    const json_t *ids = json_object_get(p->in, field);
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const struct cib_object *o = plan_named(p, json_array_get(ids, i));
        if (o && o->resource == r)
            return true;
    }
    return false;
}

void plan_add_tool(struct plan *p, const char *action, const char *resource, const char *node)
{
    if (!p->tools)
        p->tools = json_array();
    json_t *run = json_pack("[s, s, s, s, s*, s*]", "crm_resource", action, "--resource", resource,
                            node ? "--node" : NULL, node);
    size_t i;
    const json_t *other;
    json_array_foreach (p->tools, i, other) {
        if (json_equal(other, run)) { /* another instance of the same clone */
            json_decref(run);
            return;
        }
    }
    if (json_array_append_new(p->tools, run) < 0)
        cib_edit_refuse(&p->edit, ERR_NOT_ENOUGH_MEMORY, "the adapter is out of memory");
}

void plan_spare_node(struct plan *p, const struct cib_node *n)
{
    if (!p->spared)
        p->spared = json_must(json_object());
    json_set_value(p->spared, n->name, json_true());
}

const char *plan_next_cleanup(const struct plan *p)
{
    const json_t *run = json_array_get(p->tools, 0);
    const bool erases = strcmp(json_string_value(json_array_get(run, 1)), "--cleanup") == 0;
    return erases ? json_string_value(json_array_get(run, 3)) : NULL;
}

bool plan_prepares_start(const struct plan *p)
{
    return json_array_size(p->tools) > 0 && !p->must_clean_up && !p->fails && !p->evicts;
}

/* Without quorum Pacemaker would change only this node's copy of the configuration, and replace it
 * with the other nodes' later. */
bool plan_has_quorum(struct plan *p)
{
    if (!p->snapshot->external.cluster || p->snapshot->external.is_quorate)
        return true;
    cib_edit_refuse(&p->edit, ERR_CLUSTER_NODE_NOT_READY,
                    "this node has no quorum; 'corosync-quorumtool' shows which nodes are missing");
    return false;
}

bool plan_may_complete_write(struct plan *p)
{
    const int64_t digest = footprint_digest_removal(&p->edit, p->snapshot->tree);
    if (digest != 0 && digest != p->removal_digest)
        cib_edit_refuse(&p->edit, ERR_RPC_S_CALL_FAILED,
                        "another program has changed the same settings during the request");
    return plan_has_quorum(p) && !p->edit.code;
}

/* Pacemaker keeps both numbers in an int. */
int64_t plan_configuration_token(const struct cluster_snapshot *snapshot)
{
    const struct cib_version v = cib_version_of(snapshot->tree);
    return ((v.admin_epoch & INT32_MAX) << 31 | (v.epoch & INT32_MAX)) + 1;
}

void plan_fini(struct plan *p)
{
    cib_edit_fini(&p->edit);
    json_decref(p->tools);
    json_decref(p->roles);
    if (p->warning)
        g_string_free(p->warning, TRUE);
    json_decref(p->spared);
    g_free(p->named_node);
    g_free(p->fails);
    free(p->move);
    free(p->moves_from);
    free(p->moves_to);
}
