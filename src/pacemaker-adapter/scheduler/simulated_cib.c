/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/scheduler/simulated_cib.h"

#include <stdlib.h>
#include <string.h>

#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/xml.h"

#define OWN_ID "clusapi-simulated"
#define TRANSITION_KEY "1:1:0:00000000-0000-0000-0000-000000000000"

/* ---- elements ---- */

static void set_simulated_attribute(xmlNode *n, const char *name, const char *value)
{
    if (n && value && !xmlSetProp(n, (const xmlChar *)name, (const xmlChar *)value))
        abort();
}

static void set_simulated_number(xmlNode *n, const char *name, int64_t value)
{
    g_autofree char *text = g_strdup_printf("%" G_GINT64_FORMAT, value);
    set_simulated_attribute(n, name, text);
}

static xmlNode *add_simulated_element(xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = xmlNewChild(parent, NULL, (const xmlChar *)name, NULL);
    set_simulated_attribute(n, "id", id);
    return n;
}

/* An id of NULL matches all. */
static xmlNode *find_simulated_element(const xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = cib_first(parent, name);
    while (n && id && !cib_has(n, "id", id))
        n = cib_next(n, name);
    return n;
}

static xmlNode *ensure_simulated_element(xmlNode *parent, const char *name, const char *id)
{
    xmlNode *n = find_simulated_element(parent, name, id);
    return n ? n : add_simulated_element(parent, name, id);
}

static xmlNode *simulated_cib_status(const xmlDoc *copy)
{
    return cib_first(xmlDocGetRootElement(copy), "status");
}

static xmlNode *simulated_cib_section(const xmlDoc *copy, const char *name)
{
    return cib_first(cib_first(xmlDocGetRootElement(copy), "configuration"), name);
}

/* Pacemaker accepts a state with either the name or the id of its node. */
static xmlNode *find_simulated_state(const xmlDoc *copy, const char *id, const char *name)
{
    CIB_FOREACH (state, simulated_cib_status(copy), "node_state") {
        if (name && cib_has(state, "uname", name))
            return state;
    }
    return find_simulated_element(simulated_cib_status(copy), "node_state", id);
}

static xmlNode *histories_of(const xmlNode *node_state)
{
    return cib_first(cib_first(node_state, "lrm"), "lrm_resources");
}

xmlNode *simulated_cib_find_history(const xmlNode *node_state, const char *resource)
{
    return find_simulated_element(histories_of(node_state), "lrm_resource", resource);
}

/* ---- remote nodes ---- */

static void ban_remote_connection(xmlDoc *copy, const struct cib_node *n)
{
    xmlNode *constraints = simulated_cib_section(copy, "constraints");
    g_autofree char *ban_id = g_strconcat(OWN_ID "-ban-", n->name, NULL);
    g_autofree char *rule_id = g_strconcat(OWN_ID "-rule-", n->name, NULL);
    g_autofree char *expression_id = g_strconcat(OWN_ID "-expression-", n->name, NULL);
    if (!cib_find_primitive(simulated_cib_section(copy, "resources"), n->name))
        return; /* the connection was removed, and a ban of it would not be valid */
    xmlNode *ban = ensure_simulated_element(constraints, "rsc_location", ban_id);
    xmlNode *rule = ensure_simulated_element(ban, "rule", rule_id);
    xmlNode *everywhere = ensure_simulated_element(rule, "expression", expression_id);
    set_simulated_attribute(ban, "rsc", n->name);
    set_simulated_attribute(rule, "score", "-INFINITY");
    set_simulated_attribute(everywhere, "attribute", "#uname");
    set_simulated_attribute(everywhere, "operation", "defined");
}

/* A node whose connection only moves to another member keeps its resources meanwhile. */
bool simulated_cib_is_node_down(const struct cib_node *n)
{
    const struct cluster_state *s = n->in;
    if (n->kind != CIB_NODE_REMOTE || (n->online && !n->connecting))
        return !n->online;
    for (size_t i = 0; i < s->resource_count; i++)
        if (s->resources[i].owner == n)
            return n->unclean;
    return true;
}

void simulated_cib_keep_remotes_down(xmlDoc *copy, const struct cluster_state *s)
{
    for (size_t i = 0; i < s->node_count; i++)
        if (s->nodes[i].kind == CIB_NODE_REMOTE && simulated_cib_is_node_down(&s->nodes[i]))
            ban_remote_connection(copy, &s->nodes[i]);
}

/* ---- the copy ---- */

/* A probe that found nothing matters only to a clone, whose promotion score counts where it was
 * probed. */
static bool is_empty_probe(const xmlNode *history, GHashTable *plain_ids)
{
    const xmlNode *op = cib_first(history, "lrm_rsc_op");
    const char *id = cib_attribute(history, "id");
    return op && id && g_hash_table_contains(plain_ids, id) && !cib_next(op, "lrm_rsc_op") &&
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
                cib_drop_element(op);
        }
        if (is_empty_probe(h, plain_ids))
            cib_drop_element(h);
    }
}

xmlDoc *simulated_cib_create(const xmlNode *cib, const struct cluster_state *s)
{
    xmlDoc *copy = cib_copy_document(cib);
    if (!copy)
        abort();

    g_autoptr(GHashTable) plain_ids = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->resource_count; i++)
        if (!s->resources[i].is_instance)
            g_hash_table_add(plain_ids, (void *)s->resources[i].id);
    CIB_FOREACH (state, simulated_cib_status(copy), "node_state") {
        trim_histories(histories_of(state), plain_ids);
    }
    xmlNode *set = add_simulated_element(simulated_cib_section(copy, "crm_config"),
                                         "cluster_property_set", OWN_ID);
    xmlNode *pair = add_simulated_element(set, "nvpair", OWN_ID "-probes");
    set_simulated_attribute(pair, "name", "enable-startup-probes");
    set_simulated_attribute(pair, "value", "false");

    /* ClusPort removes the constraint of a move when the move ends. */
    for (xmlNode *c = cib_first(simulated_cib_section(copy, "constraints"), NULL), *next; c;
         c = next) {
        next = cib_next(c, NULL);
        if (cib_id_has_prefix(c, CIB_MOVE))
            cib_drop_element(c);
    }
    simulated_cib_keep_remotes_down(copy, s);
    return copy;
}

/* ---- the loss ---- */

const struct cib_node *simulated_cib_host_of(const struct cib_node *n)
{
    const struct cluster_state *s = n->in;
    const struct cib_node *host = NULL;
    /* The container of a guest comes first. The connection of a bundle on a remote node is
     * elsewhere. */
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
    cib_drop_element(cib_first(node_state, "lrm"));
    cib_drop_element(cib_first(node_state, "transient_attributes"));
}

static void mark_member_down(xmlNode *node_state)
{
    set_simulated_attribute(node_state, "in_ccm", "false");
    set_simulated_attribute(node_state, "crmd", "offline");
    set_simulated_attribute(node_state, "join", "down");
}

/* A lost remote node ends up fenced, and its connection starts nowhere. */
static void lose_remote_node(xmlDoc *copy, const struct cib_node *n)
{
    CIB_FOREACH (state, simulated_cib_status(copy), "node_state") {
        cib_drop_element(simulated_cib_find_history(state, n->name));
    }
    ban_remote_connection(copy, n);
}

/* A rule can test "#is_dc". Which member wins the election is unknown. */
static void replace_lost_dc(xmlNode *root, const struct cluster_state *s,
                            const struct cib_node *lost)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (n != lost && n->kind == CIB_NODE_MEMBER && n->online &&
            cib_has(root, "dc-uuid", lost->id))
            set_simulated_attribute(root, "dc-uuid", n->id);
}

void simulated_cib_lose_node(xmlDoc *copy, const struct cluster_state *s, const struct cib_node *n,
                             bool keeps_quorum)
{
    for (const struct cib_node *each = s->nodes; each < s->nodes + s->node_count; each++) {
        xmlNode *state = find_simulated_state(copy, each->id, each->name);
        if (simulated_cib_host_of(each) != n)
            continue;
        cib_drop_element(cib_first(state, "transient_attributes"));
        if (each->kind == CIB_NODE_MEMBER)
            mark_member_down(state);
        else if (n->kind == CIB_NODE_REMOTE)
            forget_node_history(state);
    }
    if (n->kind == CIB_NODE_REMOTE)
        lose_remote_node(copy, n);
    replace_lost_dc(xmlDocGetRootElement(copy), s, n);
    if (!keeps_quorum) {
        set_simulated_attribute(xmlDocGetRootElement(copy), "have-quorum", "0");
        set_simulated_attribute(xmlDocGetRootElement(copy), "no-quorum-panic", "1");
    }
}

/* ---- attributes ---- */

static void set_transient_attribute(xmlNode *state, const char *node_id, const char *name,
                                    const char *value)
{
    static unsigned count; /* makes the ids unique */
    xmlNode *sets = ensure_simulated_element(state, "transient_attributes", NULL);
    CIB_FOREACH (set, sets, "instance_attributes") {
        CIB_FOREACH (pair, set, "nvpair") {
            if (!cib_has(pair, "name", name))
                continue;
            set_simulated_attribute(pair, "value", value);
            return;
        }
    }
    g_autofree char *set_id = g_strdup_printf(OWN_ID "-%u", ++count);
    g_autofree char *pair_id = g_strdup_printf(OWN_ID "-%u", ++count);
    xmlNode *pair = add_simulated_element(
        add_simulated_element(sets, "instance_attributes", set_id), "nvpair", pair_id);
    set_simulated_attribute(sets, "id", node_id);
    set_simulated_attribute(pair, "name", name);
    set_simulated_attribute(pair, "value", value);
}

void simulated_cib_set_attribute(xmlDoc *copy, const struct cib_node *n, const char *name,
                                 const char *value)
{
    set_transient_attribute(find_simulated_state(copy, n->id, n->name), n->id, name, value);
}

/* ---- transitions ---- */

static xmlNode *ensure_state_of_action(xmlDoc *copy, const struct transition_action *a)
{
    xmlNode *state = find_simulated_state(copy, a->node_id, a->node);
    if (!state)
        state = add_simulated_element(simulated_cib_status(copy), "node_state", a->node_id);
    set_simulated_attribute(state, "uname", a->node);
    return state;
}

static void record_simulated_fencing(xmlNode *state)
{
    forget_node_history(state);
    if (!cib_attribute(state, "join")) /* a remote or guest node has none */
        return;
    mark_member_down(state);
    set_simulated_attribute(state, "expected", "down");
}

static xmlNode *add_simulated_result(xmlNode *history, const char *operation, const char *node,
                                     int exit_code, int64_t now)
{
    const char *id = cib_attribute(history, "id");
    int64_t call = 1;
    CIB_FOREACH (op, history, "lrm_rsc_op") {
        call = MAX(call, CLAMP(cib_number(cib_attribute(op, "call-id"), 0), 0, INT32_MAX) + 1);
    }
    g_autofree char *entry = g_strdup_printf("%s_%s_0", id, exit_code ? "last_failure" : "last");
    g_autofree char *magic = g_strdup_printf("0:%d;" TRANSITION_KEY, exit_code);
    g_autofree char *key = g_strdup_printf("%s_%s_0", id, operation);
    cib_drop_element(find_simulated_element(history, "lrm_rsc_op", entry));
    xmlNode *op = add_simulated_element(history, "lrm_rsc_op", entry);
    set_simulated_attribute(op, "operation_key", key);
    set_simulated_attribute(op, "operation", operation);
    /* Without it Pacemaker 3 orders the history by time, and not by the numbers of the calls. */
    set_simulated_attribute(op, "on_node", node);
    set_simulated_attribute(op, "transition-key", TRANSITION_KEY);
    set_simulated_attribute(op, "transition-magic", magic);
    set_simulated_number(op, "call-id", call);
    set_simulated_number(op, "rc-code", exit_code);
    set_simulated_number(op, "op-status", 0);
    set_simulated_number(op, "interval", 0);
    set_simulated_number(op, "last-rc-change", now);
    return op;
}

static void record_simulated_operation(xmlNode *state, const struct transition_action *a,
                                       const char *operation, int64_t now)
{
    const char *id = a->instance; /* an old history numbers all instances */
    if (!id || !simulated_cib_find_history(state, id))
        id = a->resource;
    xmlNode *lrm = ensure_simulated_element(state, "lrm", NULL);
    set_simulated_attribute(lrm, "id", cib_attribute(state, "id"));
    xmlNode *history = ensure_simulated_element(
        ensure_simulated_element(lrm, "lrm_resources", NULL), "lrm_resource", id);
    set_simulated_attribute(history, "class", a->class_);
    set_simulated_attribute(history, "provider", a->provider);
    set_simulated_attribute(history, "type", a->agent);
    xmlNode *op = add_simulated_result(history, operation, a->node, 0, now);
    set_simulated_attribute(op, "op-digest", a->digest);
}

void simulated_cib_fail_resource(xmlDoc *copy, const struct cib_node *n, const char *resource,
                                 int64_t now)
{
    xmlNode *state = find_simulated_state(copy, n->id, n->name);
    xmlNode *history = simulated_cib_find_history(state, resource);
    if (!history)
        return;
    add_simulated_result(history, "asyncmon", n->name, 1, now);
    /* Pacemaker sums up the counts of all operations, so a name of our own adds one. */
    g_autofree char *count = g_strdup_printf("fail-count-%s#simulated_0", resource);
    g_autofree char *last = g_strdup_printf("last-failure-%s#simulated_0", resource);
    g_autofree char *seconds = g_strdup_printf("%" G_GINT64_FORMAT, now);
    simulated_cib_set_attribute(copy, n, count, "1");
    simulated_cib_set_attribute(copy, n, last, seconds);
}

/* Returns a weight for the action. The weights of a restart in place sum up to 0. */
static int record_simulated_action(xmlNode *state, const struct transition_action *a, int64_t now)
{
    switch (a->kind) {
    case ACTION_FENCE:
        record_simulated_fencing(state);
        return 1;
    case ACTION_UNFENCE: /* a repetition would restart all that has started on the node */
        set_transient_attribute(state, a->node_id, "#node-unfenced", "1");
        break;
    case ACTION_DEMOTE:
        record_simulated_operation(state, a, "demote", now);
        return -2;
    case ACTION_STOP:
        record_simulated_operation(state, a, "stop", now);
        return -1;
    case ACTION_START:
        record_simulated_operation(state, a, "start", now);
        return 1;
    case ACTION_PROMOTE:
        record_simulated_operation(state, a, "promote", now);
        return 2;
    }
    return 0;
}

static gboolean is_net_change(gpointer, gpointer sum, gpointer)
{
    return sum != NULL;
}

bool simulated_cib_apply(xmlDoc *copy, const struct transition *t, int64_t now)
{
    g_autoptr(GHashTable) changes = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    for (guint i = 0; i < t->actions->len; i++) {
        const struct transition_action *a = &g_array_index(t->actions, struct transition_action, i);
        char *key = g_strconcat(a->node_id, " ", a->resource, NULL);
        const int sum = GPOINTER_TO_INT(g_hash_table_lookup(changes, key)) +
                        record_simulated_action(ensure_state_of_action(copy, a), a, now);
        g_hash_table_replace(changes, key, GINT_TO_POINTER(sum));
    }
    return g_hash_table_find(changes, is_net_change, NULL) != NULL;
}
