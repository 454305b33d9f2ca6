/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/scheduler/transition.h"

#include <string.h>

#include "pacemaker-adapter/cib/xml.h"

/* The graph names operations. The summary also has words for two of them together. */
static const struct {
    const char *word;
    enum action_kind kind;
} words[] = {
    {"demote", ACTION_DEMOTE},      {"re-promote", ACTION_DEMOTE}, {"stop", ACTION_STOP},
    {"move", ACTION_STOP},          {"migrate", ACTION_STOP},      {"restart", ACTION_STOP},
    {"recover", ACTION_STOP},       {"start", ACTION_START},       {"move", ACTION_START},
    {"migrate", ACTION_START},      {"restart", ACTION_START},     {"recover", ACTION_START},
    {"migrate_from", ACTION_START}, {"promote", ACTION_PROMOTE},   {"re-promote", ACTION_PROMOTE},
};

/* Returns a copy of an attribute up to the first of the characters in `ends`, or NULL. */
static const char *keep_attribute(struct transition *t, const xmlNode *n, const char *name,
                                  const char *ends)
{
    const char *value = cib_attribute(n, name);
    return value ? g_string_chunk_insert_len(t->strings, value, (gssize)strcspn(value, ends))
                 : NULL;
}

static gint compare_parameter_names(gconstpointer a, gconstpointer b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Pacemaker restarts a resource whose history has another digest: the MD5 sum of an element with
 * the sorted parameters. */
static const char *keep_digest(struct transition *t, const xmlNode *attributes)
{
    static const char *const ignored[] = {"crm_feature_set",  "id", "on_node", "on_node_uuid",
                                          "pcmk_external_ip", NULL};
    g_autoptr(GPtrArray) names = g_ptr_array_new();
    g_autoptr(GString) text = g_string_new(" <parameters");
    for (const xmlAttr *a = attributes ? attributes->properties : NULL; a; a = a->next)
        if (!g_str_has_prefix((const char *)a->name, "CRM_meta_") &&
            !g_strv_contains(ignored, (const char *)a->name))
            g_ptr_array_add(names, (void *)a->name);
    g_ptr_array_sort(names, compare_parameter_names);
    for (guint i = 0; i < names->len; i++) {
        const char *name = names->pdata[i], *value = cib_attribute(attributes, name);
        g_autofree char *pair = g_markup_printf_escaped(" %s=\"%s\"", name, value ? value : "");
        g_string_append(text, pair);
    }
    g_string_append(text, "/>\n");
    g_autofree char *sum = g_compute_checksum_for_string(G_CHECKSUM_MD5, text->str, -1);
    return g_string_chunk_insert(t->strings, sum);
}

static void add_graph_action(struct transition *t, enum action_kind kind, const xmlNode *n)
{
    const xmlNode *primitive = cib_first(n, "primitive");
    const struct transition_action a = {.kind = kind,
                                        .node = keep_attribute(t, n, "on_node", ""),
                                        .node_id = keep_attribute(t, n, "on_node_uuid", ""),
                                        .resource = keep_attribute(t, primitive, "id", ""),
                                        .instance = keep_attribute(t, primitive, "long-id", ""),
                                        .class_ = keep_attribute(t, primitive, "class", ""),
                                        .provider = keep_attribute(t, primitive, "provider", ""),
                                        .agent = keep_attribute(t, primitive, "type", ""),
                                        .digest = keep_digest(t, cib_first(n, "attributes"))};
    if (a.node_id && (a.resource || kind <= ACTION_UNFENCE))
        g_array_append_val(t->actions, a);
}

static void read_graph_action(struct transition *t, const xmlNode *n)
{
    if (cib_has(n, "operation", "stonith")) {
        const bool is_on = cib_has(cib_first(n, "attributes"), "CRM_meta_stonith_action", "on");
        add_graph_action(t, is_on ? ACTION_UNFENCE : ACTION_FENCE, n);
    }
    for (size_t i = 0; i < ARRAY_SIZE(words); i++)
        if (cib_has(n, "operation", words[i].word))
            add_graph_action(t, words[i].kind, n);
}

static const xmlNode *action_of_synapse(const xmlNode *synapse)
{
    return cib_first(cib_first(synapse, "action_set"), NULL);
}

static const char *id_of_graph_action(const xmlNode *action)
{
    const char *id = cib_attribute(action, "id");
    return id ? id : "";
}

static bool are_inputs_in(GHashTable *ids, const xmlNode *synapse)
{
    CIB_FOREACH (trigger, cib_first(synapse, "inputs"), "trigger") {
        if (!g_hash_table_contains(ids, id_of_graph_action(cib_first(trigger, NULL))))
            return false;
    }
    return true;
}

/* Returns the ids of the actions that the controller can reach. The graph also has actions that
 * wait for one that it lacks, as for the stop of a group with an unmanaged member. */
static GHashTable *find_reachable_actions(const xmlNode *graph)
{
    GHashTable *ids = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GPtrArray) waiting = g_ptr_array_new();
    CIB_FOREACH (synapse, graph, "synapse") {
        g_ptr_array_add(waiting, (void *)synapse);
    }
    for (guint before = G_MAXUINT; waiting->len < before;) {
        before = waiting->len;
        for (guint i = before; i-- > 0;)
            if (are_inputs_in(ids, waiting->pdata[i])) {
                const xmlNode *action =
                    action_of_synapse(g_ptr_array_remove_index_fast(waiting, i));
                g_hash_table_add(ids, (void *)id_of_graph_action(action));
            }
    }
    return ids;
}

static void read_graph(struct transition *t, const xmlNode *graph)
{
    g_autoptr(GHashTable) reachable = find_reachable_actions(graph);
    CIB_FOREACH (synapse, graph, "synapse") {
        if (are_inputs_in(reachable, synapse))
            read_graph_action(t, action_of_synapse(synapse));
    }
}

static void read_decision(struct transition *t, const xmlNode *n)
{
    const char *task = cib_attribute(n, "task");
    const char *resource = keep_attribute(t, n, "resource", ":");
    /* The name of a guest node is followed by that of its container. */
    const char *node = keep_attribute(t, n, "node", " ");
    if (task && node && g_str_has_prefix(task, "Fence") && strcmp(task, "Fence (on)") != 0)
        g_hash_table_insert(t->fenced, (void *)node, (void *)keep_attribute(t, n, "reason", ""));
    if (cib_attribute(n, "source") && cib_attribute(n, "dest")) {
        g_hash_table_add(t->left, (void *)keep_attribute(t, n, "source", " "));
        g_hash_table_add(t->entered, (void *)keep_attribute(t, n, "dest", " "));
    } else if (node && cib_has(n, "action", "stop")) {
        g_hash_table_add(t->left, (void *)node);
    }
    for (size_t i = 0; resource && i < ARRAY_SIZE(words); i++) {
        if (!cib_has(n, "action", words[i].word))
            continue;
        const bool is_stop = words[i].kind < ACTION_START;
        g_hash_table_add(is_stop ? t->stopping : t->starting, (void *)resource);
        if (is_stop)
            g_hash_table_add(
                t->stopping_on,
                g_strconcat(resource, "@", node ? node : cib_attribute(n, "source"), NULL));
    }
}

static gint compare_action_kinds(gconstpointer a, gconstpointer b)
{
    const struct transition_action *first = a, *second = b;
    return (int)first->kind - (int)second->kind;
}

struct transition *transition_parse(xmlDoc *graph, xmlDoc *summary)
{
    struct transition *t = graph || summary ? g_new(struct transition, 1) : NULL;
    if (t) {
        t->actions = g_array_new(FALSE, FALSE, sizeof(struct transition_action));
        t->stopping = g_hash_table_new(g_str_hash, g_str_equal);
        t->stopping_on = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
        t->starting = g_hash_table_new(g_str_hash, g_str_equal);
        t->left = g_hash_table_new(g_str_hash, g_str_equal);
        t->entered = g_hash_table_new(g_str_hash, g_str_equal);
        t->fenced = g_hash_table_new(g_str_hash, g_str_equal);
        t->strings = g_string_chunk_new(4096);
        read_graph(t, xmlDocGetRootElement(graph));
        g_array_sort(t->actions, compare_action_kinds);
        CIB_FOREACH (n, cib_first(xmlDocGetRootElement(summary), "actions"), NULL) {
            read_decision(t, n);
        }
    }
    xmlFreeDoc(graph);
    xmlFreeDoc(summary);
    return t;
}

void transition_destroy(struct transition *t)
{
    if (!t)
        return;
    g_array_unref(t->actions);
    g_hash_table_unref(t->stopping);
    g_hash_table_unref(t->stopping_on);
    g_hash_table_unref(t->starting);
    g_hash_table_unref(t->left);
    g_hash_table_unref(t->entered);
    g_hash_table_unref(t->fenced);
    g_string_chunk_free(t->strings);
    g_free(t);
}
