/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/assess.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/risk/devices.h"
#include "pacemaker-adapter/risk/explain.h"
#include "pacemaker-adapter/risk/votes.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

#define MAX_TRANSITIONS 5
#define CHEAP_SIZE 2000 /* resources times nodes */

/* A group that runs now. */
struct running_group {
    const struct cib_group *group;
    GPtrArray *members; /* resources that run; of a promotable clone only the promoted ones */
    bool is_promoted;
    const struct cib_node *node; /* node with which it is lost */
};

struct assessment {
    const struct risk_question *q;
    struct risk_view view;
    GArray *groups;  /* struct running_group */
    json_t *entries; /* one for each of `groups`, or null */
    json_t *warnings;
};

/* The outcome of the loss of one node. */
struct outcome {
    const struct cib_node *lost;
    struct risk_view view; /* the copy after its last transition */
    char *no_quorum;       /* why quorum is lost, or NULL */
    json_t *no_fencing;    /* why the fencing that the scheduler waits for would fail */
};

#define GROUPS_FOREACH(g, a)                                                                       \
    for (const struct running_group *g = (const struct running_group *)(void *)(a)->groups->data;  \
         g && g < &g_array_index((a)->groups, struct running_group, (a)->groups->len); g++)

bool risk_is_costly(const struct cluster_state *s)
{
    return s->resource_count * s->node_count > CHEAP_SIZE;
}

/* ---- before the loss ---- */

/* Several instances of a clone or bundle do not fail over: the others go on. */
static bool has_other_instances(const struct running_group *g)
{
    const struct cib_resource *first = g->members->pdata[0];
    if (g->is_promoted || !first->is_instance)
        return false;
    return !cib_is(g->group->xml, "bundle") || g->members->len > 1 || first->role != CIB_STARTED;
}

static void clear_running_group(void *group)
{
    g_ptr_array_unref(((struct running_group *)group)->members);
}

static GArray *find_running_groups(const struct cluster_state *s)
{
    GArray *groups = g_array_new(FALSE, FALSE, sizeof(struct running_group));
    g_array_set_clear_func(groups, clear_running_group);
    for (const struct cib_group *group = s->groups; group < s->groups + s->group_count; group++) {
        struct running_group g = {.group = group, .members = g_ptr_array_new()};
        for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count;
             r++) {
            if (r->in != group || r->part != CIB_PART_RESOURCE || r->role == CIB_STOPPED ||
                !r->owner || r->orphan || g_str_has_prefix(r->type, "stonith:") ||
                (!r->wanted && r->managed))
                continue;
            if (r->role == CIB_PROMOTED && !g.is_promoted)
                g_ptr_array_set_size(g.members, 0);
            g.is_promoted = g.is_promoted || r->role == CIB_PROMOTED;
            if (!g.is_promoted || r->role == CIB_PROMOTED)
                g_ptr_array_add(g.members, (void *)r);
        }
        if (g.members->len == 0 || has_other_instances(&g)) {
            clear_running_group(&g);
            continue;
        }
        g.node = simulated_cib_host_of(((const struct cib_resource *)g.members->pdata[0])->owner);
        g_array_append_val(groups, g);
    }
    return groups;
}

/* ---- after the loss ---- */

/* Returns where a resource, or an instance like it, would run in the same role; or NULL. */
static const struct cib_node *find_successor(const struct outcome *o,
                                             const struct cib_resource *was)
{
    const struct cluster_state *s = o->view.state;
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++) {
        const bool is_same = was->xml && was->is_instance
                                 ? cib_has(r->xml, "id", cib_attribute(was->xml, "id"))
                                 : strcmp(r->id, was->id) == 0;
        if (is_same && r->role == was->role && r->owner && r->owner->online &&
            strcmp(simulated_cib_host_of(r->owner)->name, o->lost->name) != 0)
            return r->owner;
    }
    return NULL;
}

/* Returns the first member that would not run, or NULL. */
static const struct cib_resource *find_missing_member(const struct outcome *o,
                                                      const struct running_group *g)
{
    for (guint i = 0; i < g->members->len; i++)
        if (!find_successor(o, g->members->pdata[i]))
            return g->members->pdata[i];
    return NULL;
}

static bool do_all_survive(const struct assessment *a, const struct outcome *o)
{
    GROUPS_FOREACH(g, a)
    {
        if (find_missing_member(o, g))
            return false;
    }
    return true;
}

static void outcome_fini(struct outcome *o)
{
    cib_state_destroy((struct cluster_state *)o->view.state);
    g_free(o->no_quorum);
    json_decref(o->no_fencing);
}

/* One transition does not do everything: Pacemaker starts resources on a guest only when that is back, for example. In a large
 * cluster the next one is computed only while something is missing. */
static bool follow_transitions(const struct assessment *a, struct outcome *o, xmlDoc *copy)
{
    const int64_t now = a->view.state->now;
    for (int i = 0; i < MAX_TRANSITIONS; i++) {
        struct cluster_state *after = NULL;
        struct transition *t = a->q->schedule(copy);
        if (!t)
            return false;
        cib_state_destroy((struct cluster_state *)TAKE_PTR(o->view.state));
        const bool goes_on = simulated_cib_apply(copy, t, now);
        transition_destroy(t);
        if (cib_state_create(o->view.cib, now, &after) < 0)
            return false;
        o->view.state = after;
        if (!goes_on || (risk_is_costly(after) && do_all_survive(a, o)))
            break;
    }
    return true;
}

static void add_failed_fencing(const struct assessment *a, const struct cib_node *n,
                               json_t *reasons)
{
    const char *error =
        json_string_value(json_object_get(a->q->snapshot->external.fencing_errors, n->name));
    if (error)
        reason_add(reasons, (struct risk_reason){.kind = "fencing"},
                   "the last fencing of %s failed%s%s", n->name, *error ? ": " : "", error);
}

/* The scheduler also waits for the fencing of nodes that are lost already. */
static void check_fencing(const struct assessment *a, struct outcome *o)
{
    const struct cluster_state *s = a->view.state;
    for (const struct cib_node *n = s->nodes; s->fencing && n < s->nodes + s->node_count; n++) {
        if (n->kind == CIB_NODE_GUEST || (n != o->lost && !n->unclean))
            continue;
        if (devices_can_fence(&a->view, n, o->lost, o->no_fencing) && n->unclean)
            add_failed_fencing(a, n, o->no_fencing);
    }
}

static bool waits_for_fencing(const struct assessment *a, const struct running_group *g)
{
    for (guint i = 0; i < g->members->len; i++) {
        const char *requires =
            obstacle_read_meta(a->view.state, a->view.cib, g->members->pdata[i], "requires");
        if (g_strcmp0(requires, "nothing") != 0 && g_strcmp0(requires, "quorum") != 0)
            return true;
    }
    return g->group->has_anchor;
}

/* ---- the entries ---- */

static bool needs_quorum(const struct assessment *a)
{
    return g_strcmp0(obstacle_read_option(a->view.state, "no-quorum-policy"), "ignore") != 0;
}

/* Appends the reasons, and returns the summary. The first reason that concerns the whole group gives it. */
static char *explain_stay(const struct assessment *a, const struct outcome *o,
                          const struct running_group *g, json_t *reasons)
{
    const struct cib_resource *missing = find_missing_member(o, g);
    const bool lacks_quorum = missing && o->no_quorum && needs_quorum(a);
    char *summary = NULL;
    for (guint i = 0; i < g->members->len; i++) {
        const struct cib_resource *r = g->members->pdata[i];
        PRE(r);
        /* A second transition would start what ran on a node in maintenance, but nothing makes Pacemaker compute one. */
        if (!r->managed && (missing || r->owner->maintenance))
            reason_add_unmanaged(reasons, &a->view, r);
    }
    if (json_array_size(reasons) > 0)
        summary = g_strdup("Pacemaker does not manage it now");
    if (lacks_quorum) {
        reason_add(reasons, (struct risk_reason){.kind = "quorum"}, "%s", o->no_quorum);
        summary = summary ? summary : g_strdup("the cluster would lose its quorum");
    }
    if (json_array_size(o->no_fencing) > 0 && waits_for_fencing(a, g)) {
        if (json_array_extend(reasons, o->no_fencing) < 0)
            abort();
        summary = summary ? summary : g_strdup("fencing would fail");
    }
    if (!missing)
        return summary;
    if (!a->view.state->fencing &&
        cib_true(obstacle_read_option(a->view.state, "shutdown-lock"), false))
        reason_add(reasons,
                   (struct risk_reason){.kind = "fencing",
                                        .remedy = "crm_attribute --name shutdown-lock --delete"},
                   "with shutdown-lock and without fencing, Pacemaker waits for a lost node");
    const struct risk_loss loss = {&a->view, &o->view, &a->q->snapshot->external, o->lost};
    explain_other_nodes(&loss, g->members, g->is_promoted, reasons);
    if (json_array_size(reasons) == 0)
        reason_add(reasons, (struct risk_reason){.kind = "other"},
                   "Pacemaker's scheduler finds no node; 'crm_simulate --live-check --show-scores "
                   "--node-fail %s' shows its scores",
                   o->lost->name);
    if (summary)
        return summary;
    if (g->is_promoted)
        return g_strdup_printf("no other instance of %s can be promoted", missing->id);
    return g_strdup_printf("%s can run nowhere else", obstacle_resource_name(missing));
}

static json_t *list_displaced_groups(const struct assessment *a, const struct outcome *o)
{
    json_t *names = json_must(json_array());
    GROUPS_FOREACH(g, a)
    {
        if (g->node != o->lost && g->node->online && find_missing_member(o, g) &&
            json_array_append_new(names, json_string(obstacle_element_name(g->group->xml))) < 0)
            abort();
    }
    return names;
}

static json_t *describe_fate(const struct assessment *a, const struct outcome *o,
                             const struct running_group *g, json_t *displaced)
{
    const struct cluster_snapshot *snapshot = a->q->snapshot;
    json_t *reasons = json_must(json_array());
    g_autofree char *summary = explain_stay(a, o, g, reasons);
    const struct cib_node *next = summary ? NULL : find_successor(o, g->members->pdata[0]);
    if (next)
        summary = g_strdup_printf(g->is_promoted ? "is promoted on %s" : "moves to %s", next->name);
    return json_must(json_pack("{s:s, s:s, s:b, s:s?, s:s, s:O, s:o}", "id",
                               objects_group_id(snapshot->objects, snapshot->state, g->group),
                               "node", o->lost->name, "promoted", g->is_promoted, "would_run_on",
                               next ? next->name : NULL, "summary", summary, "would_stop",
                               displaced, "reasons", reasons));
}

static bool assess_loss(const struct assessment *a, const xmlDoc *base, const struct cib_node *n)
{
    xmlDoc *copy = xmlCopyDoc((xmlDoc *)base, 1);
    struct outcome o = {.lost = n, .view = a->view, .no_fencing = json_must(json_array())};
    if (!copy)
        abort();
    o.view.state = NULL;
    o.view.cib = xmlDocGetRootElement(copy);
    if (a->q->votes)
        o.no_quorum = votes_explain_loss(
            a->q->votes, n->kind == CIB_NODE_MEMBER ? (uint32_t)cib_number(n->id, 0) : 0);
    check_fencing(a, &o);
    simulated_cib_lose_node(copy, a->view.state, n, !o.no_quorum);
    const bool is_known = follow_transitions(a, &o, copy);
    json_auto_t *displaced = is_known ? list_displaced_groups(a, &o) : NULL;
    for (guint i = 0; is_known && i < a->groups->len; i++) {
        const struct running_group *g = &g_array_index(a->groups, struct running_group, i);
        if (g->node == n &&
            json_array_set_new(a->entries, i, describe_fate(a, &o, g, displaced)) < 0)
            abort();
    }
    outcome_fini(&o);
    xmlFreeDoc(copy);
    return is_known;
}

static void add_cluster_warnings(const struct assessment *a)
{
    if (!a->view.state->fencing)
        reason_add(a->warnings, (struct risk_reason){.kind = "fencing"},
                   "fencing is off: what ran on a lost node may run twice, and destroy its data");
    else if (devices_can_race(&a->view))
        reason_add(a->warnings, (struct risk_reason){.kind = "fencing"},
                   "if their link fails, the two nodes may fence each other at the same moment; "
                   "set pcmk_delay_max on the fence devices");
    for (size_t i = 0; a->view.state->fencing && i < a->view.state->node_count; i++)
        add_failed_fencing(a, &a->view.state->nodes[i], a->warnings);
    if (!a->q->votes)
        reason_add(a->warnings, (struct risk_reason){.kind = "quorum"},
                   "Corosync does not report its votes, so the forecast assumes that quorum stays");
}

json_t *risk_assess(const struct risk_question *q)
{
    const struct cluster_state *s = q->snapshot->state;
    g_autoptr(GArray) groups = find_running_groups(s);
    json_auto_t *entries = json_must(json_array());
    json_auto_t *warnings = json_must(json_array());
    const struct assessment a = {
        q,
        {s, q->snapshot->tree, q->memory, q->editor, q->votes && q->votes->is_two_node},
        groups,
        entries,
        warnings};
    xmlDoc *base = simulated_cib_create(a.view.cib, s);
    bool is_known = true;
    add_cluster_warnings(&a);
    for (guint i = 0; i < groups->len; i++)
        if (json_array_append_new(entries, json_null()) < 0)
            abort();
    for (guint i = 0; is_known && i < groups->len; i++)
        if (json_is_null(json_array_get(entries, i)))
            is_known = assess_loss(&a, base, g_array_index(groups, struct running_group, i).node);
    xmlFreeDoc(base);
    return is_known ? json_must(json_pack("{s:O, s:O}", "groups", entries, "warnings", warnings))
                    : NULL;
}
