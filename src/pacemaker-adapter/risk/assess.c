/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/assess.h"

#include <string.h>

#include "base/quote.h"
#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/risk/agents.h"
#include "pacemaker-adapter/risk/barred.h"
#include "pacemaker-adapter/risk/devices.h"
#include "pacemaker-adapter/risk/explain.h"
#include "pacemaker-adapter/risk/groups.h"
#include "pacemaker-adapter/risk/old_data.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

/* 1. If something that should run is missing, the scheduler runs without a loss. What it does not
 *    start is down.
 * 2. It runs for the loss of each node. Quorum and fencing, which it takes for granted, are checked
 *    beside it.
 * 3. If a group is lost and agents decide late, it runs again with their best decision (agents.h).
 * 4. Each group keeps the entry of its worst fate. */

#define MAX_TRANSITIONS 5
#define CHEAP_SIZE 2000 /* resources times nodes */

/* A later fate is worse. */
enum fate {
    FATE_UNAFFECTED,
    FATE_CONTINUES, /* other instances remain */
    FATE_MOVES,
    FATE_UNKNOWN,
    FATE_STOPS,    /* with the loss of a node on which it does not run */
    FATE_OLD_DATA, /* it would run, but without its latest writes */
    FATE_STAYS_DOWN,
    FATE_DOWN, /* without any loss */
};

struct forecast_entry {
    enum fate fate;
    json_t *json;
};

struct assessment {
    const struct risk_question *q;
    struct risk_view view;
    struct risk_group *groups;
    size_t group_count;
    struct forecast_entry *entries; /* one for each group */
    json_t *warnings;
};

/* The outcome of the loss of one node. */
struct outcome {
    const struct cib_node *lost;
    struct risk_view view;  /* the copy after its last transition */
    struct risk_view best;  /* the same after the agents' best decisions; empty without `doubts` */
    json_t *doubts;         /* reasons that name these decisions */
    char *no_quorum;        /* why quorum is lost, or NULL */
    json_t *no_fencing;     /* why the fencing that the scheduler waits for would fail */
    json_t *unsure_fencing; /* why it is unknown whether that fencing would work */
    json_t *displaced;      /* names of the groups on other nodes that stop */
};

#define GROUPS_FOREACH(g, a)                                                                       \
    for (const struct risk_group *g = (a)->groups; g && g < (a)->groups + (a)->group_count; g++)

bool risk_is_costly(const struct cluster_state *s)
{
    return s->resource_count * s->node_count > CHEAP_SIZE;
}

/* ---- simulations ---- */

static struct risk_view begin_simulation(const struct assessment *a, const xmlNode *cib)
{
    struct risk_view view = a->view;
    view.real = &a->view;
    view.state = NULL;
    view.cib = xmlDocGetRootElement(cib_copy_document(cib));
    if (!view.cib)
        abort();
    return view;
}

static void end_simulation(struct risk_view *view)
{
    cib_state_destroy((struct cluster_state *)view->state);
    xmlFreeDoc(view->cib ? view->cib->doc : NULL);
}

static bool do_all_survive(const struct assessment *a, const struct cluster_state *after,
                           const struct cib_node *lost)
{
    GROUPS_FOREACH (g, a) {
        if (risk_group_find_lost(g, after, lost))
            return false;
    }
    return true;
}

/* Returns whether stickiness can only strengthen the places that the scheduler has chosen. A
 * colocation that is optional or negative passes it on to other nodes, and capacity is handed out
 * in an order that depends on where resources run. */
static bool is_placement_stable(const struct risk_view *view)
{
    const char *strategy = obstacle_cluster_option(view->state, "placement-strategy");
    const xmlNode *constraints = cib_first(cib_first(view->cib, "configuration"), "constraints");
    CIB_FOREACH (c, constraints, "rsc_colocation") {
        if (cib_number(cib_attribute(c, "score"), 0) < CIB_INFINITY || cib_first(c, "resource_set"))
            return false;
    }
    return !strategy || strcmp(strategy, "default") == 0;
}

/* Returns whether the transition only starts resources that are no instances, and the next one
 * would leave them there. It might not if it has waited for a connection, or if the fencing frees a
 * missing resource. */
static bool is_plain_recovery(const struct assessment *a, const struct transition *t)
{
    for (guint i = 0; i < t->actions->len; i++) {
        const struct transition_action *each =
            &g_array_index(t->actions, struct transition_action, i);
        if (each->resource &&
            (each->kind != ACTION_START || each->instance || strchr(each->resource, ':')))
            return false;
    }
    for (size_t i = 0; i < a->view.state->node_count; i++)
        if (a->view.state->nodes[i].kind != CIB_NODE_MEMBER)
            return false;
    GROUPS_FOREACH (g, a) {
        if (g->missing->len > 0)
            return false;
    }
    return is_placement_stable(&a->view);
}

/* One transition does not do everything: Pacemaker starts resources on a guest only when that is
 * back, for example. After a plain recovery, and after any loss in a large cluster, the next one is
 * computed only while something is missing. */
static bool follow_transitions(const struct assessment *a, struct risk_view *view,
                               const struct cib_node *lost)
{
    const int64_t now = a->view.state->now;
    for (int i = 0; i < MAX_TRANSITIONS; i++) {
        struct cluster_state *after = NULL;
        struct transition *t = a->q->schedule(view->cib->doc);
        if (!t)
            return false;
        cib_state_destroy((struct cluster_state *)TAKE_PTR(view->state));
        const bool goes_on = simulated_cib_apply(view->cib->doc, t, now);
        const bool may_suffice = lost && (risk_is_costly(a->view.state) || is_plain_recovery(a, t));
        transition_destroy(t);
        if (cib_state_create(view->cib, now, &after) < 0)
            return false;
        view->state = after;
        if (!goes_on || (may_suffice && do_all_survive(a, after, lost)))
            break;
    }
    return true;
}

static bool simulate_loss(const struct assessment *a, const xmlNode *base, struct outcome *o)
{
    o->view = begin_simulation(a, base);
    agents_assume_worst(a->view.state, o->lost, DEPARTURE_CRASH, o->view.cib->doc);
    simulated_cib_lose_node(o->view.cib->doc, a->view.state, o->lost, !o->no_quorum);
    if (!follow_transitions(a, &o->view, o->lost))
        return false;
    if (do_all_survive(a, o->view.state, o->lost))
        return true;
    o->best = begin_simulation(a, o->view.cib);
    agents_assume_best(a->view.state, o->view.state, o->lost, o->best.cib->doc, o->doubts);
    return json_array_size(o->doubts) == 0 || follow_transitions(a, &o->best, o->lost);
}

/* Returns the simulation that counts for a group: the one with the best decisions only if the group
 * needs them. */
static const struct risk_view *choose_simulation(const struct outcome *o,
                                                 const struct risk_group *g)
{
    return o->best.state && risk_group_find_lost(g, o->view.state, o->lost) ? &o->best : &o->view;
}

/* ---- fencing ---- */

static void add_failed_fencing(const struct assessment *a, const struct cib_node *n,
                               json_t *reasons)
{
    const char *error =
        json_string_value(json_object_get(a->q->snapshot->external.fencing_errors, n->name));
    if (!error)
        return;
    /* The node's return does not prove that its device works, so only a person can say that. */
    g_autofree char *remedy =
        n->unclean ? NULL
                   : g_strdup_printf("Repair and test the fence device. Once %s is up, "
                                     "'stonith_admin --cleanup --history %s' clears this warning.",
                                     n->name, shell_escaped(n->name));
    reason_add(reasons,
               (struct risk_reason){.kind = "fencing", .subject = n->name, .remedy = remedy},
               "the last fencing of %s failed%s%s", n->name, *error ? ": " : "", error);
}

/* The scheduler also waits for the fencing of nodes that are lost already. */
static void check_fencing(const struct assessment *a, struct outcome *o)
{
    const struct cluster_state *s = a->view.state;
    for (const struct cib_node *n = s->nodes; s->fencing && n < s->nodes + s->node_count; n++) {
        if (n->kind == CIB_NODE_GUEST || (n != o->lost && !n->unclean))
            continue;
        if (devices_can_fence(&a->view, n, o->lost, o->no_fencing, o->unsure_fencing) && n->unclean)
            add_failed_fencing(a, n, o->no_fencing);
    }
}

static bool waits_for_fencing(const struct assessment *a, const struct risk_group *g)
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
    return g_strcmp0(obstacle_cluster_option(a->view.state, "no-quorum-policy"), "ignore") != 0;
}

static const char *name_without_node(const struct cib_resource *r)
{
    return r->is_instance ? r->id : obstacle_resource_name(r);
}

/* Appends why a group would not survive, and returns the summary, or NULL if it would. The first
 * reason that concerns the whole group gives it. */
static char *explain_stay(const struct assessment *a, const struct outcome *o,
                          const struct risk_group *g, json_t *reasons)
{
    const struct risk_view *after = choose_simulation(o, g);
    const struct cib_resource *missing = risk_group_find_lost(g, after->state, o->lost);
    /* Instances that stay without quorum wait for a fencing that cannot happen. */
    const bool lacks_quorum = (missing || g->is_spread) && o->no_quorum && needs_quorum(a);
    char *summary = NULL;
    for (guint i = 0; i < g->members->len; i++) {
        const struct cib_resource *r = g->members->pdata[i];
        PRE(r);
        /* A second transition would start what ran on a node in maintenance, but nothing makes
         * Pacemaker compute one. */
        if (!r->managed && (missing || (r->owner->maintenance && !g->is_spread)))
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
        cib_true(obstacle_cluster_option(a->view.state, "shutdown-lock"), false))
        reason_add(reasons,
                   (struct risk_reason){.kind = "fencing",
                                        .remedy = "crm_attribute --name shutdown-lock --delete"},
                   "with shutdown-lock and without fencing, Pacemaker waits for a lost node");
    const struct risk_loss loss = {&a->view, after, &a->q->snapshot->external, o->lost};
    explain_other_nodes(&loss, g->members, g->is_promoted, reasons);
    if (json_array_size(reasons) == 0)
        reason_add(reasons, (struct risk_reason){.kind = "other"},
                   "Pacemaker's scheduler finds no node; 'crm_simulate --live-check --show-scores "
                   "--node-fail %s' shows its scores",
                   o->lost->name);
    if (summary)
        return summary;
    if (!risk_group_is_on(g, o->lost))
        return g_strdup_printf("%s depends on that node, although it runs on %s",
                               name_without_node(missing), missing->owner->name);
    if (g->is_promoted)
        return g_strdup_printf("no other instance of %s can be promoted", missing->id);
    return g_strdup_printf("%s can run nowhere else", name_without_node(missing));
}

/* Takes the reference to `json`, which has the fields that depend on the fate. */
static void keep_worse_entry(const struct assessment *a, const struct risk_group *g, enum fate fate,
                             json_t *json)
{
    static const char *const outcomes[] = {[FATE_CONTINUES] = "continues",
                                           [FATE_MOVES] = "moves",
                                           [FATE_UNKNOWN] = "unknown",
                                           [FATE_STOPS] = "stays-down",
                                           [FATE_STAYS_DOWN] = "stays-down",
                                           [FATE_OLD_DATA] = "old-data",
                                           [FATE_DOWN] = "down"};
    const struct cluster_snapshot *snapshot = a->q->snapshot;
    struct forecast_entry *entry = &a->entries[g - a->groups];
    json_set_text(json, "id", objects_group_id(snapshot->objects, snapshot->state, g->group));
    json_set_text(json, "outcome", outcomes[fate]);
    json_decref(fate > entry->fate ? entry->json : json);
    if (fate > entry->fate)
        *entry = (struct forecast_entry){fate, json};
}

static void judge_group(const struct assessment *a, const struct outcome *o,
                        const struct risk_group *g)
{
    const struct risk_view *after = choose_simulation(o, g);
    json_auto_t *reasons = json_must(json_array());
    g_autofree char *summary = explain_stay(a, o, g, reasons);
    const struct risk_loss loss = {&a->view, after, &a->q->snapshot->external, o->lost};
    enum fate fate = risk_group_is_on(g, o->lost) ? FATE_STAYS_DOWN : FATE_STOPS;
    if (!summary) {
        summary = explain_old_data(&loss, g, reasons);
        fate = FATE_OLD_DATA;
    }
    /* Old data has no next node either: released services and commands take that for the sign of a
     * risk. */
    const struct cib_node *next =
        summary ? NULL : risk_find_successor(after->state, o->lost, g->members->pdata[0]);
    if (next && json_array_size(o->unsure_fencing) > 0 && waits_for_fencing(a, g)) {
        if (json_array_extend(reasons, o->unsure_fencing) < 0)
            abort();
        fate = FATE_UNKNOWN;
        summary = g_strdup("fencing may fail");
    } else if (next && after == &o->best) {
        if (json_array_extend(reasons, o->doubts) < 0)
            abort();
        fate = FATE_UNKNOWN;
        summary = g_strdup("an agent decides after the loss");
    } else if (next && g->is_spread) {
        fate = FATE_CONTINUES;
        summary = g_strdup_printf("continues with its other %sinstances",
                                  g->is_promoted ? "promoted " : "");
    } else if (next) {
        fate = FATE_MOVES;
        summary = g_strdup_printf(g->is_promoted ? "is promoted on %s" : "moves to %s", next->name);
    }
    if (next && g->is_promoted)
        explain_standbys(&loss, g, reasons, a->warnings);
    keep_worse_entry(
        a, g, fate,
        json_must(json_pack("{s:s, s:b, s:s?, s:s, s:O, s:O}", "node", o->lost->name, "promoted",
                            g->is_promoted, "would_run_on", next ? next->name : NULL, "summary",
                            summary, "would_stop", o->displaced, "reasons", reasons)));
}

static bool stops_elsewhere(const struct outcome *o, const struct risk_group *g)
{
    const struct cib_resource *missing =
        risk_group_find_lost(g, choose_simulation(o, g)->state, o->lost);
    return missing && !risk_group_is_on(g, o->lost) &&
           simulated_cib_host_of(missing->owner)->online;
}

/* Returns whether the group stops because something that it needs would not run. PRE:
 * stops_elsewhere(). */
static bool loses_prerequisite(const struct outcome *o, const struct risk_group *g)
{
    const struct risk_view *after = choose_simulation(o, g);
    const char *id = risk_group_find_lost(g, after->state, o->lost)->id;
    const xmlNode *own =
        cib_find_primitive(cib_first(cib_first(after->cib, "configuration"), "resources"), id);
    g_autoptr(GArray) needs = g_array_new(FALSE, FALSE, sizeof(struct obstacle_need));
    obstacle_add_need(after->state, after->cib, own, g->is_promoted, needs);
    obstacle_add_partners(after->state, after->cib, needs);
    NEEDS_FOREACH (need, needs) {
        if (need->needed_by)
            return true;
    }
    return false;
}

/* A group may stop elsewhere to make room for one that fails over, whose entry then names it. Any
 * other stop is a risk of its own. */
static void judge_loss(const struct assessment *a, const struct outcome *o)
{
    bool has_groups = false, has_failover = false;
    GROUPS_FOREACH (g, a) {
        const bool is_there =
            risk_group_is_on(g, o->lost) && a->entries[g - a->groups].fate != FATE_DOWN;
        has_groups = has_groups || is_there;
        has_failover = has_failover || (is_there && !g->is_spread);
        if (stops_elsewhere(o, g) &&
            json_array_append_new(o->displaced, json_string(obstacle_element_name(g->group->xml))) <
                0)
            abort();
    }
    const bool counts_stops = !has_failover || (o->no_quorum && needs_quorum(a));
    GROUPS_FOREACH (g, a) {
        if (a->entries[g - a->groups].fate < FATE_STAYS_DOWN &&
            (risk_group_is_on(g, o->lost) ||
             (stops_elsewhere(o, g) && (counts_stops || loses_prerequisite(o, g)))))
            judge_group(a, o, g);
    }
    /* Nothing stops, but Pacemaker would recover nothing until that node is fenced. */
    if (!has_groups && json_array_size(o->no_fencing) > 0)
        reason_add(a->warnings, (struct risk_reason){.kind = "fencing", .subject = o->lost->name},
                   "%s", json_text_field(json_array_get(o->no_fencing, 0), "text"));
    for (size_t i = 0; i < json_array_size(o->unsure_fencing); i++)
        reason_append(a->warnings, json_array_get(o->unsure_fencing, i));
}

static bool assess_loss(const struct assessment *a, const xmlNode *base, const struct cib_node *n)
{
    json_auto_t *doubts = json_must(json_array()), *no_fencing = json_must(json_array()),
                *unsure_fencing = json_must(json_array()), *displaced = json_must(json_array());
    const uint32_t id = n->kind == CIB_NODE_MEMBER ? (uint32_t)cib_number(n->id, 0) : 0;
    g_autofree char *no_quorum = a->q->votes ? votes_explain_loss(a->q->votes, id) : NULL;
    struct outcome o = {.lost = n,
                        .doubts = doubts,
                        .no_quorum = no_quorum,
                        .no_fencing = no_fencing,
                        .unsure_fencing = unsure_fencing,
                        .displaced = displaced};
    check_fencing(a, &o);
    const bool is_known = simulate_loss(a, base, &o);
    if (is_known)
        judge_loss(a, &o);
    end_simulation(&o.view);
    end_simulation(&o.best);
    return is_known;
}

/* ---- groups that are down ---- */

static void add_down_entry(const struct assessment *a, const struct risk_group *g,
                           const struct obstacle_need *stuck)
{
    const struct risk_loss loss = {&a->view, &a->view, &a->q->snapshot->external, NULL};
    g_autoptr(GPtrArray) members = g_ptr_array_new();
    g_autofree char *summary =
        g_strdup_printf(stuck->is_promoted ? "no instance of %s is promoted" : "%s does not run",
                        name_without_node(&stuck->resource));
    json_t *reasons = json_must(json_array());
    g_ptr_array_add(members, (void *)&stuck->resource);
    explain_other_nodes(&loss, members, stuck->is_promoted, reasons);
    const struct cluster_state *s = a->view.state;
    const json_t *last = json_object_get(a->q->snapshot->last_primaries, g->group->id);
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (json_object_get(last, n->name) && !n->internal)
            reason_add(reasons, (struct risk_reason){.kind = "replication", .node = n},
                       "the last primary ran there");
    json_t *entry = json_must(json_pack("{s:s, s:b, s:n, s:s, s:[], s:o}", "node", "", "promoted",
                                        stuck->is_promoted, "would_run_on", "summary", summary,
                                        "would_stop", "reasons", reasons));
    const struct cib_node *drained = risk_group_find_drained_node(g, &a->view);
    if (drained)
        json_set_text(entry, "drained_node", drained->name);
    keep_worse_entry(a, g, FATE_DOWN, entry);
}

static bool assess_missing(const struct assessment *a, const xmlNode *base)
{
    struct risk_view settled = {0};
    g_autoptr(GArray) later = NULL;
    bool is_known = true;
    for (size_t i = 0; i < a->group_count; i++) {
        struct risk_group *g = &a->groups[i];
        if (g->missing->len > 0 && !settled.cib) {
            settled = begin_simulation(a, base);
            is_known = follow_transitions(a, &settled, NULL);
        }
        const struct obstacle_need *stuck =
            is_known ? risk_group_find_stuck(g, &a->view, settled.state) : NULL;
        if (stuck && !later)
            later = risk_groups_find(&settled);
        if (stuck && !risk_group_adopt_design(g, later))
            add_down_entry(a, g, stuck);
    }
    end_simulation(&settled);
    return is_known;
}

/* ---- the whole cluster ---- */

/* A guest is lost with its host. A node that is lost already counts while groups wait for its
 * fencing. */
static bool can_be_lost(const struct assessment *a, const struct cib_node *n)
{
    GROUPS_FOREACH (g, a) {
        if (g->members->len > 0 &&
            ((n->online && n->kind != CIB_NODE_GUEST) || risk_group_is_on(g, n)))
            return true;
    }
    return false;
}

/* The scheduler takes such a resource for sound, and would promote a dead standby. */
static void add_overlooked_failures(const struct assessment *a)
{
    RESOURCES_FOREACH (r, a->q->snapshot) {
        if (r->is_failure_overlooked)
            reason_add(a->warnings,
                       (struct risk_reason){.kind = "failures",
                                            .subject = name_without_node(r),
                                            .node = r->failed_node,
                                            .group = r->in},
                       "%s has failed, but Pacemaker overlooks that because the clock was set back",
                       name_without_node(r));
    }
}

static void add_deleted_anchors(const struct assessment *a)
{
    RESOURCES_FOREACH (r, a->q->snapshot) {
        const char *id = r->deleted_anchor;
        if (!id)
            continue;
        g_autofree char *remedy = g_strdup_printf(
            "'clusport group create %s' reunites its resources, which restarts them. If you no "
            "longer need them, take them offline and delete them.",
            shell_escaped_name(id));
        g_autoptr(GString) names = g_string_new(NULL);
        RESOURCES_FOREACH (member, a->q->snapshot) {
            if (g_strcmp0(member->deleted_anchor, id) == 0)
                g_string_append_printf(names, "%s%s", names->len > 0 ? ", " : "",
                                       obstacle_resource_name(member));
        }
        reason_add(a->warnings,
                   (struct risk_reason){.kind = "group-deleted", .subject = id, .remedy = remedy},
                   "the anchor of group %s was deleted, so nothing keeps its resources on one "
                   "node: %s",
                   id, names->str);
    }
}

/* Returns the ids of the resources that a colocation places. */
static GHashTable *list_colocated_resources(const xmlNode *cib)
{
    GHashTable *ids = g_hash_table_new(g_str_hash, g_str_equal);
    CIB_FOREACH (n, cib_first(cib_first(cib, "configuration"), "constraints"), "rsc_colocation") {
        if (cib_attribute(n, "rsc"))
            g_hash_table_add(ids, (char *)cib_attribute(n, "rsc"));
        CIB_FOREACH (set, n, "resource_set") {
            CIB_FOREACH (reference, set, "resource_ref") {
                if (cib_attribute(reference, "id"))
                    g_hash_table_add(ids, (char *)cib_attribute(reference, "id"));
            }
        }
    }
    return ids;
}

/* A member whose colocation was deleted is still shown in its group, wherever it runs. Another
 * colocation may be an administrator's replacement for ours. */
static void add_untied_members(const struct assessment *a)
{
    g_autoptr(GHashTable) colocated = list_colocated_resources(a->view.cib);
    RESOURCES_FOREACH (r, a->q->snapshot) {
        if (!r->xml || !r->in || !r->in->has_anchor || g_hash_table_contains(colocated, r->id))
            continue;
        const char *name = obstacle_resource_name(r), *group = r->in->id;
        g_autofree char *remedy = g_strdup_printf(
            "This ties it to the group again, which may move it: cibadmin --create --scope "
            "constraints --xml-text '<rsc_colocation id=\"clusapi-with-%s\" rsc=\"%s\" "
            "with-rsc=\"%s\" score=\"INFINITY\"/>'",
            r->id, r->id, group);
        const struct risk_reason reason = {
            .kind = "untied", .subject = r->id, .group = r->in, .remedy = remedy};
        if (r->owner && r->in->owner && r->owner != r->in->owner)
            reason_add(a->warnings, reason,
                       "%s runs on %s, and its group %s on %s: its colocation was deleted", name,
                       r->owner->name, group, r->in->owner->name);
        else
            reason_add(a->warnings, reason,
                       "the colocation of %s was deleted, so nothing keeps it on the node of its "
                       "group %s",
                       name, group);
    }
}

static void add_cluster_warnings(const struct assessment *a)
{
    if (!a->view.state->fencing)
        reason_add(a->warnings,
                   (struct risk_reason){.kind = "fencing", .subject = "fencing is off"},
                   "fencing is off: what ran on a lost node may run twice, and destroy its data");
    else if (devices_can_race(&a->view))
        reason_add(a->warnings,
                   (struct risk_reason){.kind = "fencing", .subject = "race", .is_hint = true},
                   "if their link fails, the two nodes may fence each other at the same moment; "
                   "set pcmk_delay_max on the fence devices");
    for (size_t i = 0; a->view.state->fencing && i < a->view.state->node_count; i++)
        add_failed_fencing(a, &a->view.state->nodes[i], a->warnings);
    if (!a->q->votes)
        reason_add(a->warnings, (struct risk_reason){.kind = "quorum"},
                   "Corosync does not report its votes, so the forecast assumes that quorum stays");
    for (unsigned i = 0; a->q->votes && a->q->votes->has_device && i < a->q->votes->count; i++)
        if (a->q->votes->voters[i].is_member && !a->q->votes->voters[i].has_device_vote)
            reason_add(a->warnings, (struct risk_reason){.kind = "quorum-device"},
                       "a vote of the quorum device is missing");
    /* Bad health is reported even if node-health-strategy tolerates it. */
    for (size_t i = 0; i < a->view.state->node_count; i++) {
        const struct cib_node *n = &a->view.state->nodes[i];
        g_autoptr(GPtrArray) found = config_list_bad_health(n);
        for (guint k = 0; n->online && !n->internal && k < found->len; k++) {
            const char *text = found->pdata[k]; /* as the subject, it makes a new color news */
            reason_add(a->warnings,
                       (struct risk_reason){.kind = "health", .subject = text, .node = n}, "%s",
                       text);
        }
    }
}

static void append_id_if(json_t *ids, const char *id, bool applies)
{
    if (applies && json_array_append_new(ids, json_string(id)) < 0)
        abort();
}

/* Returns NULL if there are none. */
static json_t *build_cluster_notes(const struct assessment *a)
{
    g_autofree char *limit = a->q->votes ? votes_explain_journal_limit(a->q->votes) : NULL;
    const char *agent = a->q->snapshot->external.isolating_agent;
    json_auto_t *notes = json_must(json_array());
    if (limit)
        reason_add(notes, (struct risk_reason){.kind = "journal"}, "%s", limit);
    if (agent && a->view.state->fencing && a->q->votes && a->q->votes->count == 2)
        reason_add(
            notes, (struct risk_reason){.kind = "journal", .subject = agent},
            "%s may leave a fenced node running, so after a failover programs get no events "
            "until that node returns, or you confirm that it is off; a third node avoids this",
            agent);
    barred_add_notes(&a->view, notes);
    return json_array_size(notes) > 0 ? json_incref(notes) : NULL;
}

static json_t *build_assessment(const struct assessment *a, json_t *entries)
{
    const struct cluster_snapshot *s = a->q->snapshot;
    json_t *stopped = json_must(json_array()), *unpromoted = json_must(json_array()),
           *complete = json_must(json_array());
    GROUPS_FOREACH (g, a) {
        const char *id = objects_group_id(s->objects, s->state, g->group);
        append_id_if(stopped, id, g->is_stopped_by_design);
        append_id_if(unpromoted, id, g->is_unpromoted_by_design);
        append_id_if(complete, id, g->is_complete);
    }
    return json_must(json_pack("{s:O, s:O, s:o, s:o, s:o, s:o*}", "groups", entries, "warnings",
                               a->warnings, "stopped_by_design", stopped, "unpromoted_by_design",
                               unpromoted, "complete_clones", complete, "notes",
                               build_cluster_notes(a)));
}

json_t *risk_assess(const struct risk_question *q)
{
    const struct cluster_state *s = q->snapshot->state;
    const struct risk_view view = {.state = s,
                                   .cib = q->snapshot->tree,
                                   .memory = q->memory,
                                   .fencer_answers = q->fencer_answers,
                                   .editor = q->editor,
                                   .is_two_node = q->votes && q->votes->is_two_node};
    g_autoptr(GArray) groups = risk_groups_find(&view);
    g_autofree struct forecast_entry *worst = g_new0(struct forecast_entry, groups->len + 1);
    json_auto_t *entries = json_must(json_array()), *warnings = json_must(json_array());
    const struct assessment a = {q, view, (void *)groups->data, groups->len, worst, warnings};
    g_autoptr(GPtrArray) losses = g_ptr_array_new();
    for (size_t i = 0; i < s->node_count; i++)
        if (can_be_lost(&a, &s->nodes[i]))
            g_ptr_array_add(losses, &s->nodes[i]);
    add_cluster_warnings(&a);
    add_overlooked_failures(&a);
    add_deleted_anchors(&a);
    add_untied_members(&a);
    old_data_add_warnings(q->memory, q->snapshot, warnings);

    xmlDoc *base = simulated_cib_create(view.cib, s);
    bool is_known = assess_missing(&a, xmlDocGetRootElement(base));
    for (guint i = 0; is_known && i < losses->len; i++) {
        if (q->progress)
            q->progress(i, losses->len);
        is_known = assess_loss(&a, xmlDocGetRootElement(base), losses->pdata[i]);
    }
    for (guint i = 0; i < groups->len; i++)
        if (worst[i].json && json_array_append_new(entries, worst[i].json) < 0)
            abort();
    xmlFreeDoc(base);
    return is_known ? build_assessment(&a, entries) : NULL;
}
