/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/rehearsal.h"

#include <string.h>

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/obstacle/obstacle.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

int rehearsal_snapshot_report(struct cluster_snapshot *s, const xmlDoc *copy,
                              const struct cluster_snapshot *real, json_t **ret_report)
{
    int64_t until;
    *s = (struct cluster_snapshot){.tree = xmlDocGetRootElement(copy)};
    const int r = cib_state_create(s->tree, real->state->now, &s->state);
    if (r < 0)
        return r;
    s->external.cluster = g_strdup(real->external.cluster);
    s->external.is_quorate = real->external.is_quorate;
    s->last_primaries = json_incref(real->last_primaries);
    s->objects = objects_create();
    *ret_report = report_state(s->objects, s->state, s->tree, &s->external, 0, &until);
    return 0;
}

/* Only a report gives the objects their ids. */
int rehearsal_snapshot_init(struct cluster_snapshot *s, const xmlDoc *copy,
                            const struct cluster_snapshot *real)
{
    json_auto_t *report = NULL;
    return rehearsal_snapshot_report(s, copy, real, &report);
}

void rehearsal_snapshot_fini(struct cluster_snapshot *s)
{
    objects_destroy(s->objects);
    cib_state_destroy(s->state);
    json_decref(s->last_primaries);
    g_free(s->external.cluster);
    *s = (struct cluster_snapshot){0};
}

/* ---- cleanups ---- */

static void erase_fail_counts(xmlNode *state, const char *resource)
{
    CIB_FOREACH (set, cib_first(state, "transient_attributes"), "instance_attributes") {
        for (xmlNode *pair = cib_first(set, "nvpair"), *next; pair; pair = next) {
            const char *name = cib_attribute(pair, "name");
            next = cib_next(pair, "nvpair");
            if (cib_is_failure_of(cib_parse_failure_name(name), resource))
                cib_drop_element(pair);
        }
    }
}

static bool runs_well_on(const struct plan *p, const char *resource, const struct cib_node *n)
{
    RESOURCES_FOREACH (r, p->snapshot) {
        for (size_t i = 0; i < r->node_count; i++)
            if (r->nodes[i] == n && r->condition != CIB_FAILED && strcmp(r->id, resource) == 0)
                return true;
    }
    return false;
}

/* One cleanup on one node. */
struct rehearsed_cleanup {
    const struct plan *plan;
    const struct cib_node *node;
    xmlNode *state; /* the node's <node_state> in the copy */
    json_t *cleared;
};

static void note_cleared_failure(const struct rehearsed_cleanup *c, const char *resource)
{
    const xmlNode *xml = cib_resource_xml(&c->plan->edit, resource);
    json_auto_t *entry =
        json_must(json_pack("{s:s, s:s}", "resource", xml ? obstacle_element_name(xml) : resource,
                            "node", c->node->name));
    for (size_t i = 0; i < json_array_size(c->cleared); i++)
        if (json_equal(json_array_get(c->cleared, i), entry))
            return;
    if (json_array_append(c->cleared, entry) < 0)
        abort();
}

/* A simulated probe never finds a resource, so one that runs keeps its history. */
static void erase_failures(const struct rehearsed_cleanup *c, const char *resource)
{
    if (cleanup_finds_failure(c->plan->snapshot, resource, c->node))
        note_cleared_failure(c, resource);
    erase_fail_counts(c->state, resource);
    if (!runs_well_on(c->plan, resource, c->node))
        cib_drop_element(simulated_cib_find_history(c->state, resource));
}

static void erase_failures_within(const struct rehearsed_cleanup *c, const xmlNode *element)
{
    if (cib_is(element, "primitive") && cib_attribute(element, "id"))
        erase_failures(c, cib_attribute(element, "id"));
    CIB_FOREACH (inner, element, NULL) {
        if (plan_is_resource(inner))
            erase_failures_within(c, inner);
    }
}

/* crm_resource cleans up the whole <group> or clone of a resource. `node` is a name, or NULL for
 * all nodes. */
static void rehearse_cleanup(const struct plan *p, xmlNode *cib, const char *resource,
                             const char *node, json_t *cleared)
{
    const struct cluster_state *s = p->snapshot->state;
    const xmlNode *whole = plan_outermost(cib_resource_xml(&p->edit, resource));
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (!n->online || (node && strcmp(n->name, node) != 0))
            continue;
        CIB_FOREACH (state, cib_first(cib, "status"), "node_state") {
            if (!cib_has(state, "id", n->id))
                continue;
            const struct rehearsed_cleanup c = {p, n, state, cleared};
            erase_failures(&c, resource); /* a unique instance has no element */
            erase_failures_within(&c, whole);
        }
    }
}

/* ---- plans ---- */

static void rehearse_failure(const struct plan *p, xmlDoc *copy)
{
    const struct cib_resource *r = plan_named(p, json_object_get(p->in, "object"))->resource;
    simulated_cib_fail_resource(copy, r->nodes[0], r->id, p->snapshot->state->now);
}

/* pcs shuts the node down first, which empties it as a standby does. */
static void rehearse_eviction(const struct plan *p, xmlDoc *copy)
{
    const struct cib_node *n = plan_named(p, json_object_get(p->in, "node"))->node;
    if (n->online)
        simulated_cib_set_attribute(copy, n, "standby", "on");
}

static void rehearse_cleanups(const struct plan *p, xmlNode *cib, json_t *cleared)
{
    const json_t *run; /* crm_resource --cleanup --resource ID [--node NAME] */
    size_t i;
    json_array_foreach (p->tools, i, run) {
        rehearse_cleanup(p, cib, json_string_value(json_array_get(run, 3)),
                         json_string_value(json_array_get(run, 5)), cleared);
    }
}

/* Pacemaker forgets the failures of a resource that gets new parameters. The scheduler would only
 * plan that, and leave the starts and moves that follow to its next run. */
static void rehearse_forgotten_failures(const struct plan *p, xmlNode *cib, json_t *cleared)
{
    const json_t *part;
    size_t i;
    json_array_foreach (json_object_get(p->in, "parts"), i, part) {
        const struct cib_object *o = plan_named(p, json_object_get(part, "object"));
        if (o && o->resource && o->resource->managed &&
            json_is_true(json_object_get(part, "retry")) &&
            json_object_size(json_object_get(part, "parameters")) > 0)
            rehearse_cleanup(p, cib, o->resource->id, NULL, cleared);
    }
}

int rehearsal_apply(const struct plan *p, xmlDoc *copy, json_t *cleared)
{
    xmlNode *cib = xmlDocGetRootElement(copy);
    if (p->fails)
        rehearse_failure(p, copy);
    else if (p->evicts)
        rehearse_eviction(p, copy);
    else
        rehearse_cleanups(p, cib, cleared);
    rehearse_forgotten_failures(p, cib, cleared);
    return cib_apply_edit(cib, &p->edit);
}
