/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/joining.h"

#include <inttypes.h>
#include <stdlib.h>

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/version.h"
#include "pacemaker-adapter/plan/pause.h"

/* ---- a new member ---- */

static void order_joining_member(struct plan *p, const char *first, const char *id)
{
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *order =
        cib_edit_new(&p->edit, section, "rsc_order", CIB_JOINING "%s-after-%s", id, first);
    cib_edit_attribute(&p->edit, order, "first", first);
    cib_edit_attribute(&p->edit, order, "then", id);
}

/* A member inherits the parameters of its group, and would restart if it got them only there. */
static void copy_group_parameters(struct plan *p, xmlNode *member, const xmlNode *group)
{
    CIB_FOREACH (set, group, PARAMETERS) {
        CIB_FOREACH (pair, cib_resolve(set, NULL), "nvpair") {
            const char *name = cib_pair_field(pair, "name", NULL);
            const char *value = name ? cib_option_xml(group, PARAMETERS, name) : NULL;
            if (value && !cib_option_xml(member, PARAMETERS, name))
                cib_edit_option(&p->edit, member, PARAMETERS, name, value);
        }
    }
}

/* A node on which the group is not probed may lack the software that a probe needs. */
static void copy_discovery_limit(struct plan *p, const xmlNode *original, const char *id)
{
    static const char *const attributes[] = {"node", "score", "resource-discovery"};
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *copy = cib_edit_new(&p->edit, section, "rsc_location", CIB_JOINING "%s-%s", id,
                                 cib_attribute(original, "id"));
    cib_edit_attribute(&p->edit, copy, "rsc", id);
    for (size_t i = 0; i < ARRAY_SIZE(attributes); i++) {
        const char *value = cib_attribute(original, attributes[i]);
        if (value)
            cib_edit_attribute(&p->edit, copy, attributes[i], value);
    }
    CIB_FOREACH (rule, original, "rule") {
        xmlNode *reference = cib_edit_add(&p->edit, copy, "rule", NULL);
        cib_edit_attribute(&p->edit, reference, "id-ref",
                           cib_attribute(cib_resolve(rule, NULL), "id"));
    }
}

/* With symmetric-cluster=false, a primitive runs only where it has a score of its own. */
static void place_like_group(struct plan *p, const char *id, const char *group)
{
    plan_add_score_everywhere(p, CIB_JOINING, id, "0");
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (cib_has(n, "rsc", group) && cib_attribute(n, "resource-discovery"))
            copy_discovery_limit(p, n, id);
    }
}

static void follow_group(struct plan *p, const char *id, const struct cib_group *g)
{
    xmlNode *section = cib_edit_section(&p->edit, "constraints");
    xmlNode *with = cib_edit_new(&p->edit, section, "rsc_colocation", CIB_JOINING "%s-with", id);
    cib_edit_attribute(&p->edit, with, "rsc", id);
    cib_edit_attribute(&p->edit, with, "with-rsc", g->id);
    cib_edit_attribute(&p->edit, with, "score", "INFINITY");
    order_joining_member(p, g->id, id);
}

void joining_tie_to_group(struct plan *p, xmlNode *member, const struct cib_group *g)
{
    const char *id = cib_attribute(member, "id");
    cib_edit_option(&p->edit, member, META, CIB_JOINS, g->id);
    copy_group_parameters(p, member, g->xml);

    follow_group(p, id, g);
    RESOURCES_FOREACH (r, p->snapshot) {
        if (r->is_joining && r->in == g)
            order_joining_member(p, r->id, id);
    }
    place_like_group(p, id, g->id);
    plan_keep_on(p, g->owner, id);
}

void joining_restore_ties(struct plan *p, const struct cib_resource *r)
{
    if (!r->is_joining)
        return;
    CIB_FOREACH (n, plan_constraints(p), "rsc_colocation") {
        if (cib_has(n, "rsc", r->id) && cib_has(n, "with-rsc", r->in->id))
            return;
    }
    follow_group(p, r->id, r->in);
}

const xmlNode *joining_parent_of(const struct cib_resource *r, const xmlNode *xml)
{
    return r->is_joining ? r->in->xml : xml->parent;
}

/* ---- entering the group ---- */

static bool runs_steadily(const struct cib_resource *r)
{
    return r->condition == CIB_ONLINE && r->wanted && r->managed;
}

static bool can_enter_group(const struct cluster_snapshot *snapshot,
                            const struct cib_resource *member)
{
    if (!runs_steadily(member))
        return false;
    RESOURCES_FOREACH (r, snapshot) {
        if (r->in != member->in)
            continue;
        if (r->is_joining && r < member)
            return false;
        if (!r->is_joining && (!runs_steadily(r) || r->owner != member->owner))
            return false;
    }
    return true;
}

const struct cib_resource *joining_find_ready(const struct cluster_snapshot *snapshot)
{
    RESOURCES_FOREACH (r, snapshot) {
        if (r->is_joining && can_enter_group(snapshot, r))
            return r;
    }
    return NULL;
}

static xmlNode *add_patch_element(xmlNode *parent, const char *name)
{
    xmlNode *n = xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
    if (!n)
        abort();
    return n;
}

static void set_patch_text(xmlNode *n, const char *name, const char *value)
{
    if (!xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value))
        abort();
}

static void set_patch_number(xmlNode *n, const char *name, int64_t value)
{
    g_autofree char *text = g_strdup_printf("%" PRId64, value);
    set_patch_text(n, name, text);
}

/* The source has no num_updates, because a change of the status does not outdate the patch. */
static void add_patch_versions(xmlNode *diff, struct cib_version now)
{
    xmlNode *versions = add_patch_element(diff, "version");
    xmlNode *source = add_patch_element(versions, "source");
    set_patch_number(source, "admin_epoch", now.admin_epoch);
    set_patch_number(source, "epoch", now.epoch);
    xmlNode *target = add_patch_element(versions, "target");
    set_patch_number(target, "admin_epoch", now.admin_epoch);
    set_patch_number(target, "epoch", now.epoch + 1);
}

/* `element` is a child of a section of the configuration. */
static xmlNode *add_patch_change(xmlNode *diff, const char *operation, const xmlNode *element)
{
    g_autofree char *path =
        g_strdup_printf("/cib/configuration/%s/%s[@id='%s']", (const char *)element->parent->name,
                        (const char *)element->name, cib_attribute(element, "id"));
    xmlNode *change = add_patch_element(diff, "change");
    set_patch_text(change, "operation", operation);
    set_patch_text(change, "path", path);
    return change;
}

static xmlNode *find_joining_mark(const xmlNode *primitive)
{
    CIB_FOREACH (set, primitive, META) {
        CIB_FOREACH (pair, set, "nvpair") {
            if (cib_has(pair, "name", CIB_JOINS))
                return pair;
        }
    }
    return NULL;
}

static bool is_joining_tie(const xmlNode *constraint, const char *id)
{
    if (!cib_id_has_prefix(constraint, CIB_JOINING))
        return false;
    return cib_has(constraint, "rsc", id) || cib_has(constraint, "first", id) ||
           cib_has(constraint, "then", id);
}

xmlDoc *joining_create_patch(const struct cluster_snapshot *snapshot,
                             const struct cib_resource *member)
{
    static const char empty[] = "<diff format='2'/>";
    const xmlNode *configuration = cib_first(snapshot->tree, "configuration");
    const xmlNode *group = member->in->xml;
    xmlDoc *patch;
    if (cib_parse(empty, sizeof(empty) - 1, &patch) < 0)
        abort();
    xmlNode *diff = xmlDocGetRootElement(patch);
    add_patch_versions(diff, cib_version_of(snapshot->tree));
    CIB_FOREACH (n, cib_first(configuration, "constraints"), NULL) {
        if (is_joining_tie(n, member->id))
            add_patch_change(diff, "delete", n);
    }
    add_patch_change(diff, "delete", member->xml);

    int64_t end = 0; /* comments have positions too */
    for (const xmlNode *n = group->children; n; n = n->next)
        end++;
    xmlNode *creation = add_patch_change(diff, "create", group);
    set_patch_number(creation, "position", end);
    xmlNode *copy = xmlDocCopyNode((xmlNode *)member->xml, patch, 1);
    if (!copy)
        abort();
    cib_drop_element(find_joining_mark(copy));
    xmlAddChild(creation, copy);
    return patch;
}

const xmlNode *joining_find_leftover(const struct cluster_snapshot *snapshot)
{
    const xmlNode *configuration = cib_first(snapshot->tree, "configuration");
    RESOURCES_FOREACH (r, snapshot) {
        const bool is_inside = r->xml && cib_is(r->xml->parent, "group");
        const xmlNode *mark = is_inside ? find_joining_mark(r->xml) : NULL;
        if (!mark)
            continue;
        CIB_FOREACH (n, cib_first(configuration, "constraints"), NULL) {
            if (is_joining_tie(n, r->id))
                return n;
        }
        return mark;
    }
    return NULL;
}
