/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/plan/defeated.h"

#include <string.h>

#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/plan/policy.h"

static GString *begin_further_warning(struct plan *p)
{
    p->warning = p->warning ? g_string_append(p->warning, "; ") : g_string_new(NULL);
    return p->warning;
}

/* Returns the new value of a common property, or NULL if the request keeps or resets it. */
static const char *find_changed_value(const struct plan *p, const char *name)
{
    return json_string_value(json_object_get(json_object_get(p->in, "common"), name));
}

static const char *find_resource_default(const struct plan *p, const xmlNode *n, const char *name)
{
    const struct cib_subject about = cib_edit_subject(n);
    return cib_option(cib_first(p->edit.configuration, "rsc_defaults"), META, name, NULL, &about);
}

/* Returns the stickiness that the members add to their anchor. An empty group will get one. */
static int64_t sum_member_stickiness(const struct plan *p, const struct cib_group *g)
{
    static const char name[] = "resource-stickiness";
    int64_t sum = 0;
    bool is_empty = true;
    RESOURCES_FOREACH (r, p->snapshot) {
        if (r->in != g || r->part != CIB_PART_RESOURCE || !r->xml)
            continue;
        const char *own = cib_option_xml(r->xml, META, name);
        const int64_t score = cib_number(own ? own : find_resource_default(p, r->xml, name), 0);
        sum += r->is_critical ? CLAMP(score, -CIB_INFINITY, CIB_INFINITY) : 0;
        is_empty = false;
    }
    return is_empty ? cib_number(find_resource_default(p, g->xml, name), 0) : sum;
}

static void warn_of_sticky_members(struct plan *p, const struct cib_group *g)
{
    const json_t *nodes = json_object_get(p->in, "nodes");
    const char *type = nodes ? cib_plain_meta(g->xml, COMMON_PREFIX "AutoFailbackType")
                             : find_changed_value(p, "AutoFailbackType");
    if (g_strcmp0(type, "1") != 0)
        return;
    int64_t owners = (int64_t)json_array_size(nodes);
    CIB_FOREACH (n, nodes ? NULL : plan_constraints(p), "rsc_location") {
        owners += cib_id_has_prefix(n, PREFER) && cib_has(n, "rsc", g->id);
    }
    if (sum_member_stickiness(p, g) >= BEST_PREFERENCE / MAX(owners, 1))
        g_string_append(begin_further_warning(p),
                        "AutoFailbackType has no effect while the resource-stickiness of the "
                        "group's resources outweighs its preferred owners: set "
                        "Pacemaker.resource-stickiness=0 on each");
}

static void warn_of_idle_priority(struct plan *p)
{
    const json_t *priority = json_object_get(json_object_get(p->in, "meta"), "priority");
    if (!find_changed_value(p, "Priority") || !json_is_string(priority))
        return;
    const char *strategy = cib_option(cib_first(p->edit.configuration, "crm_config"),
                                      "cluster_property_set", "placement-strategy", NULL,
                                      &(struct cib_subject){.now = p->snapshot->state->now});
    if (!strategy || strcmp(strategy, "default") == 0)
        g_string_append(begin_further_warning(p),
                        "Priority neither orders nor prevents starts while Pacemaker has no "
                        "placement-strategy that limits capacity: use a dependency between groups");
}

static const char *find_monitor_on_fail(const struct plan *p, const xmlNode *n)
{
    CIB_FOREACH (op, cib_resolve(cib_first(n, "operations"), NULL), "op") {
        if (cib_is_usual_operation(op, "monitor") && cib_attribute(op, "on-fail"))
            return cib_attribute(op, "on-fail");
    }
    struct cib_subject about = cib_edit_subject(n);
    about.operation = "monitor";
    return cib_option(cib_first(p->edit.configuration, "op_defaults"), META, "on-fail", NULL,
                      &about);
}

static void warn_of_defeated_restarts(struct plan *p, const xmlNode *n)
{
    const char *action = find_changed_value(p, "RestartAction");
    if (!find_changed_value(p, "RestartThreshold") && (!action || strcmp(action, "0") == 0))
        return;
    const char *on_fail = find_monitor_on_fail(p, n);
    if (on_fail && strcmp(on_fail, "restart") != 0)
        g_string_append_printf(begin_further_warning(p),
                               "RestartAction and RestartThreshold have no effect with on-fail=%s: "
                               "give the monitor on-fail=restart with pcs or crmsh",
                               on_fail);
    if (g_strcmp0(action, "2") == 0 && !cib_true(find_resource_default(p, n, "critical"), true))
        g_string_append(begin_further_warning(p),
                        "RestartAction=2 has no effect with the cluster's default critical=false: "
                        "set Pacemaker.critical=true");
}

void plan_warn_of_defeated(struct plan *p)
{
    const struct cib_object *o = plan_named(p, json_object_get(p->in, "object"));
    const xmlNode *resource = o && o->resource ? o->resource->xml : NULL;
    if (p->edit.code)
        return;
    if (strcmp(plan_text(p, "command"), "create-resource") == 0)
        resource = cib_first(cib_first(p->edit.update, "resources"), "primitive");
    if (resource) {
        warn_of_defeated_restarts(p, resource);
    } else if (o && o->group && o->group->has_anchor) {
        warn_of_sticky_members(p, o->group);
        warn_of_idle_priority(p);
    }
}
