/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/parking.h"

#include "pacemaker-adapter/cib/parking_ban.h"
#include "pacemaker-adapter/plan/first_start.h"
#include "pacemaker-adapter/plan/joining.h"

static const xmlNode *find_parking_ban(const struct plan *p, const char *id)
{
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (cib_id_has_prefix(n, CIB_NEW) && cib_has(n, "rsc", id))
            return n;
    }
    return NULL;
}

static const xmlNode *find_parking_twin(const struct plan *p, const char *id)
{
    g_autofree char *pattern = cib_pattern_of_id(id);
    CIB_FOREACH (n, plan_constraints(p), "rsc_location") {
        if (cib_is_parking_twin(n) && cib_has(n, "rsc-pattern", pattern))
            return n;
    }
    return NULL;
}

static void add_parking_twin(struct plan *p, const char *id)
{
    g_autofree char *pattern = cib_pattern_of_id(id);
    xmlNode *twin = plan_add_score_everywhere(p, CIB_PARKING_TWIN, id, "-INFINITY");
    xmlUnsetProp(twin, (const xmlChar *)"rsc");
    cib_edit_attribute(&p->edit, twin, "rsc-pattern", pattern);
    cib_edit_attribute(&p->edit, twin, "resource-discovery", "never");
}

void plan_park(struct plan *p, const xmlNode *primitive)
{
    const char *id = cib_attribute(primitive, "id");
    if (p->edit.code)
        return;
    if (!find_parking_ban(p, id)) {
        xmlNode *ban = plan_add_score_everywhere(p, CIB_NEW, id, "-INFINITY");
        cib_edit_attribute(&p->edit, ban, "resource-discovery", "never");
    }
    if (cib_is(primitive->parent, "resources") && !find_parking_twin(p, id))
        add_parking_twin(p, id);
}

void plan_remove_parking_twin(struct plan *p, const char *id)
{
    const xmlNode *twin = find_parking_twin(p, id);
    if (twin)
        cib_edit_remove(&p->edit, twin);
}

static GHashTable *collect_patterns_of_primitives(const xmlNode *configuration)
{
    GHashTable *patterns = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    CIB_FOREACH (n, cib_first(configuration, "resources"), "primitive") {
        const char *id = cib_attribute(n, "id");
        if (id)
            g_hash_table_add(patterns, cib_pattern_of_id(id));
    }
    return patterns;
}

const xmlNode *parking_find_leftover(const struct cluster_snapshot *snapshot)
{
    const xmlNode *configuration = cib_first(snapshot->tree, "configuration");
    g_autoptr(GHashTable) patterns = NULL;
    CIB_FOREACH (n, cib_first(configuration, "constraints"), "rsc_location") {
        if (!cib_is_parking_twin(n))
            continue;
        if (!patterns)
            patterns = collect_patterns_of_primitives(configuration);
        if (!g_hash_table_contains(patterns, cib_attribute(n, "rsc-pattern")))
            return n;
    }
    return NULL;
}

void plan_unpark(struct plan *p, const struct cib_resource *r)
{
    const xmlNode *ban = find_parking_ban(p, r->id);
    if (plan_lists_resource(p, "incomplete", r))
        return;
    if (ban)
        cib_edit_remove(&p->edit, ban);
    plan_remove_parking_twin(p, r->id);
    joining_restore_ties(p, r);
    plan_first_start(p, r->in);
}

void plan_warn_of_incomplete(struct plan *p)
{
    const char *warning = plan_text(p, "warning");
    if (!*warning)
        return;
    if (p->warning)
        g_string_append_printf(p->warning, "; %s", warning);
    else
        p->warning = g_string_new(warning);
}

void plan_unpark_object(struct plan *p)
{
    const struct cib_object *o = plan_object(p, "object", OBJECT_RESOURCE);
    if (o && o->resource->wanted)
        plan_unpark(p, o->resource);
}
