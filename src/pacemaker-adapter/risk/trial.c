/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/trial.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h" /* before GLib, which replaces MIN and MAX */

#include <glib.h>

#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/xml.h"

#define OWN_ID "clusapi-trial"
#define TRANSITION_KEY "1:1:0:00000000-0000-0000-0000-000000000000"

/* ---- elements ---- */

static void set_trial_attribute(xmlNode *n, const char *name, const char *value)
{
    if (n && value && !xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value))
        abort();
}

static void set_trial_number(xmlNode *n, const char *name, int64_t value)
{
    g_autofree char *text = g_strdup_printf("%" G_GINT64_FORMAT, value);
    set_trial_attribute(n, name, text);
}

static xmlNode *add_trial_element(xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
    set_trial_attribute(n, "id", id);
    return n;
}

/* An id of NULL matches all. */
static xmlNode *find_trial_element(const xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = cib_first(parent, name);
    while (n && id && !cib_has(n, "id", id))
        n = cib_next(n, name);
    return n;
}

static xmlNode *ensure_trial_element(xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = find_trial_element(parent, name, id);
    return n ? n : add_trial_element(parent, name, id);
}

static void remove_trial_element(xmlNode *n)
{
    xmlUnlinkNode(n);
    xmlFreeNode(n);
}

static xmlNode *trial_status(const xmlDoc *trial)
{
    return cib_first(xmlDocGetRootElement(trial), "status");
}

static xmlNode *trial_section(const xmlDoc *trial, const char *name)
{
    return cib_first(cib_first(xmlDocGetRootElement(trial), "configuration"), name);
}

/* Pacemaker accepts a state with either the name or the id of its node. */
static xmlNode *find_trial_state(const xmlDoc *trial, const char *id, const char *name)
{
    CIB_FOREACH (state, trial_status(trial), "node_state") {
        if (name && cib_has(state, "uname", name))
            return state;
    }
    return find_trial_element(trial_status(trial), "node_state", id);
}

static xmlNode *histories_of(const xmlNode *node_state)
{
    return cib_first(cib_first(node_state, "lrm"), "lrm_resources");
}

/* ---- the copy ---- */

/* A probe that found nothing matters only to a clone, whose promotion score counts where it was probed. */
static bool is_empty_probe(const xmlNode *history, GHashTable *plain_ids)
{
    const xmlNode *op = cib_first(history, "lrm_rsc_op");
    const char *id = cib_attribute(history, "id");
    return id && g_hash_table_contains(plain_ids, id) && !cib_next(op, "lrm_rsc_op") &&
           cib_has(op, "rc-code", "7") && cib_has(op, "interval", "0") &&
           cib_has(op, "operation", "monitor") && !cib_attribute(history, "shutdown-lock");
}

/* An operation that is under way counts as not begun, so the scheduler plans it again. */
static void trim_histories(xmlNode *histories, GHashTable *plain_ids)
{
    for (xmlNode *h = cib_first(histories, NULL), *next; h; h = next) {
        next = cib_next(h, NULL);
        for (xmlNode *op = cib_first(h, NULL), *later; op; op = later) {
            later = cib_next(op, NULL);
            if (cib_has(op, "op-status", "-1"))
                remove_trial_element(op);
        }
        if (is_empty_probe(h, plain_ids))
            remove_trial_element(h);
    }
}

xmlDoc *trial_create(const xmlNode *cib, const struct cluster_state *s)
{
    xmlDoc *trial = xmlNewDoc((const xmlChar *)"1.0");
    xmlNode *root = trial ? xmlDocCopyNode((xmlNode *)cib, trial, 1) : NULL;
    if (!root)
        abort();
    xmlDocSetRootElement(trial, root);

    g_autoptr(GHashTable) plain_ids = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->resource_count; i++)
        if (!s->resources[i].is_instance)
            g_hash_table_add(plain_ids, (void *)s->resources[i].id);
    CIB_FOREACH (state, trial_status(trial), "node_state") {
        trim_histories(histories_of(state), plain_ids);
    }
    xmlNode *set =
        add_trial_element(trial_section(trial, "crm_config"), "cluster_property_set", OWN_ID);
    xmlNode *pair = add_trial_element(set, "nvpair", OWN_ID "-probes");
    set_trial_attribute(pair, "name", "enable-startup-probes");
    set_trial_attribute(pair, "value", "false");

    /* ClusPort removes the constraint of a move when the move ends. */
    for (xmlNode *c = cib_first(trial_section(trial, "constraints"), NULL), *next; c; c = next) {
        next = cib_next(c, NULL);
        if (cib_id_has_prefix(c, CIB_MOVE))
            remove_trial_element(c);
    }
    return trial;
}

/* ---- the loss ---- */

const struct cib_node *trial_host_of(const struct cib_node *n)
{
    const struct cluster_state *s = n->in;
    const struct cib_node *host = NULL;
    /* The container of a guest comes first. The connection of a bundle on a remote node is elsewhere. */
    for (size_t i = 0; n->kind == CIB_NODE_GUEST && i < s->resource_count; i++) {
        const struct cib_resource *r = &s->resources[i];
        if (r->part == CIB_PART_CONNECTION ? !host && strcmp(r->id, n->name) == 0
            : n->internal
                ? r->node_count > 0 && r->nodes[0] == n
                : r->xml && g_strcmp0(cib_plain_meta(r->xml, "remote-node"), n->name) == 0)
            host = r->owner;
    }
    return host ? host : n;
}

static void forget_node_history(xmlNode *node_state)
{
    remove_trial_element(cib_first(node_state, "lrm"));
    remove_trial_element(cib_first(node_state, "transient_attributes"));
}

static void mark_member_down(xmlNode *node_state)
{
    set_trial_attribute(node_state, "in_ccm", "false");
    set_trial_attribute(node_state, "crmd", "offline");
    set_trial_attribute(node_state, "join", "down");
}

/* A lost remote node ends up fenced, and its connection starts nowhere. */
static void lose_remote_node(xmlDoc *trial, const struct cib_node *n)
{
    CIB_FOREACH (state, trial_status(trial), "node_state") {
        remove_trial_element(find_trial_element(histories_of(state), "lrm_resource", n->name));
    }
    xmlNode *ban =
        add_trial_element(trial_section(trial, "constraints"), "rsc_location", OWN_ID "-ban");
    xmlNode *rule = add_trial_element(ban, "rule", OWN_ID "-rule");
    xmlNode *everywhere = add_trial_element(rule, "expression", OWN_ID "-expression");
    set_trial_attribute(ban, "rsc", n->name);
    set_trial_attribute(rule, "score", "-INFINITY");
    set_trial_attribute(everywhere, "attribute", "#uname");
    set_trial_attribute(everywhere, "operation", "defined");
}

/* A rule can test "#is_dc". Which member wins the election is unknown. */
static void replace_lost_dc(xmlNode *root, const struct cluster_state *s,
                            const struct cib_node *lost)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (n != lost && n->kind == CIB_NODE_MEMBER && n->online &&
            cib_has(root, "dc-uuid", lost->id))
            set_trial_attribute(root, "dc-uuid", n->id);
}

void trial_lose_node(xmlDoc *trial, const struct cluster_state *s, const struct cib_node *n,
                     bool keeps_quorum)
{
    for (const struct cib_node *each = s->nodes; each < s->nodes + s->node_count; each++) {
        xmlNode *state = find_trial_state(trial, each->id, each->name);
        if (trial_host_of(each) != n)
            continue;
        remove_trial_element(cib_first(state, "transient_attributes"));
        if (each->kind == CIB_NODE_MEMBER)
            mark_member_down(state);
        else if (n->kind == CIB_NODE_REMOTE)
            forget_node_history(state);
    }
    if (n->kind == CIB_NODE_REMOTE)
        lose_remote_node(trial, n);
    replace_lost_dc(xmlDocGetRootElement(trial), s, n);
    if (!keeps_quorum) {
        set_trial_attribute(xmlDocGetRootElement(trial), "have-quorum", "0");
        set_trial_attribute(xmlDocGetRootElement(trial), "no-quorum-panic", "1");
    }
}

/* ---- transitions ---- */

static xmlNode *find_state_of_action(xmlDoc *trial, const xmlNode *action)
{
    const char *id = cib_attribute(action, "on_node_uuid");
    if (!id)
        return NULL;
    xmlNode *state = find_trial_state(trial, id, cib_attribute(action, "on_node"));
    if (!state)
        state = add_trial_element(trial_status(trial), "node_state", id);
    set_trial_attribute(state, "uname", cib_attribute(action, "on_node"));
    return state;
}

static void record_trial_fencing(xmlNode *state)
{
    forget_node_history(state);
    if (!cib_attribute(state, "join")) /* a remote or guest node has none */
        return;
    mark_member_down(state);
    set_trial_attribute(state, "expected", "down");
}

/* The entry has no digest of the parameters, so the next transition restarts the resource. That changes no placement. */
static void record_trial_operation(xmlNode *state, const xmlNode *primitive, const char *operation,
                                   int64_t now)
{
    static const char *const agent[] = {"class", "provider", "type"};
    const char *id = cib_attribute(primitive, "long-id"); /* an old history numbers all instances */
    if (!id || !find_trial_element(histories_of(state), "lrm_resource", id))
        id = cib_attribute(primitive, "id");
    xmlNode *lrm = ensure_trial_element(state, "lrm", NULL);
    set_trial_attribute(lrm, "id", cib_attribute(state, "id"));
    xmlNode *history =
        ensure_trial_element(ensure_trial_element(lrm, "lrm_resources", NULL), "lrm_resource", id);
    int64_t call = 1;
    for (size_t i = 0; i < ARRAY_SIZE(agent); i++)
        set_trial_attribute(history, agent[i], cib_attribute(primitive, agent[i]));
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        call = MAX(call, CLAMP(cib_number(cib_attribute(op, "call-id"), 0), 0, INT32_MAX) + 1);
    }
    g_autofree char *entry = g_strdup_printf("%s_trial_%" G_GINT64_FORMAT, id, call);
    g_autofree char *key = g_strdup_printf("%s_%s_0", id, operation);
    xmlNode *op = add_trial_element(history, "lrm_rsc_op", entry);
    set_trial_attribute(op, "operation_key", key);
    set_trial_attribute(op, "operation", operation);
    set_trial_attribute(op, "transition-key", TRANSITION_KEY);
    set_trial_attribute(op, "transition-magic", "0:0;" TRANSITION_KEY);
    set_trial_number(op, "call-id", call);
    set_trial_number(op, "rc-code", 0);
    set_trial_number(op, "op-status", 0);
    set_trial_number(op, "interval", 0);
    set_trial_number(op, "last-rc-change", now);
}

/* The graph is not sorted, but on one node these always happen in this order. A migration ends with a stop on its source. */
static const struct {
    const char *action, *recorded;
    int change; /* a restart in place sums up to 0 */
} steps[] = {{"stonith", NULL, 1},  {"demote", "demote", -2},     {"stop", "stop", -1},
             {"start", "start", 1}, {"migrate_from", "start", 1}, {"promote", "promote", 2}};

static void count_change(GHashTable *changes, const xmlNode *action, int change)
{
    const char *id = cib_attribute(cib_first(action, "primitive"), "id");
    char *key = g_strconcat(cib_attribute(action, "on_node_uuid"), " ", id, NULL);
    const int sum = GPOINTER_TO_INT(g_hash_table_lookup(changes, key)) + change;
    g_hash_table_replace(changes, key, GINT_TO_POINTER(sum));
}

static gboolean is_net_change(gpointer key, gpointer sum, gpointer context)
{
    (void)key, (void)context;
    return sum != NULL;
}

bool trial_apply_transition(xmlDoc *trial, const xmlNode *graph, int64_t now)
{
    g_autoptr(GHashTable) changes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++) {
        CIB_FOREACH (synapse, graph, "synapse") {
            const xmlNode *action = cib_first(cib_first(synapse, "action_set"), NULL);
            const xmlNode *primitive = cib_first(action, "primitive");
            if (!cib_has(action, "operation", steps[i].action) ||
                (steps[i].recorded && !cib_attribute(primitive, "id")))
                continue;
            xmlNode *state = find_state_of_action(trial, action);
            if (!state)
                continue;
            if (steps[i].recorded)
                record_trial_operation(state, primitive, steps[i].recorded, now);
            else
                record_trial_fencing(state);
            count_change(changes, action, steps[i].change);
        }
    }
    return g_hash_table_find(changes, is_net_change, NULL) != NULL;
}
