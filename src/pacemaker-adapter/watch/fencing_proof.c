/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/fencing_proof.h"

#include <glib.h>
#include <libxml/parser.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/log.h"
#include "pacemaker-adapter/cib/xml.h"

#define LOOK_MS 500

struct proof {
    struct fencing_proofs *all;
    struct proof *next;
    char *id, *name; /* `name` is NULL until the CIB has the node */
    json_int_t number;
    bool is_marked, is_fenced;
    bool has_caught_up;          /* all events from before the command `mark` have been handled */
    guint timer, idle, catch_up; /* GLib sources, or 0 */
};

struct fencing_proofs {
    struct cluster_snapshot *snapshot;
    struct report_output *output;
    void (*changed)(void *context);
    void *context;
    struct fencer *fencer; /* NULL while not connected */
    struct proof *first;
    GHashTable *agents;     /* agent → whether it only isolates; asking it takes a second */
    GHashTable *unreadable; /* agents without metadata; a mark or a fencing asks them again */
};

static void report_proof(const struct proof *p)
{
    report_output_line(p->all->output, json_pack("{s:s, s:s, s:I, s:b, s:b}", "report", "fencing",
                                                 "node", p->id, "mark", p->number, "marked",
                                                 p->is_marked, "fenced", p->is_fenced));
}

/* ---- whether the fencing switches nodes off ---- */

/* Returns whether an agent only isolates nodes. Such an agent must admit them again when they
 * start, and cannot reset them. */
static bool agent_only_isolates(const struct fencing_proofs *all, const char *agent)
{
    void *known;
    if (g_hash_table_lookup_extended(all->agents, agent, NULL, &known))
        return GPOINTER_TO_INT(known);
    if (g_hash_table_contains(all->unreadable, agent))
        return true;
    bool is_automatic = false, resets = false;
    char *text = fencer_read_metadata(all->fencer, agent);
    xmlDoc *doc = text ? xmlReadMemory(text, (int)strlen(text), NULL, NULL,
                                       XML_PARSE_NONET | XML_PARSE_NOERROR | XML_PARSE_NOWARNING)
                       : NULL;
    free(text);
    if (!doc) {
        log_warning("fence_agent_unknown agent=%s reason=%s", log_quote(agent),
                    log_quote("its metadata cannot be read, so its fencing proves nothing"));
        g_hash_table_add(all->unreadable, g_strdup(agent));
        return true;
    }
    CIB_FOREACH (action, cib_first(xmlDocGetRootElement(doc), "actions"), "action") {
        const char *name = cib_attribute(action, "name");
        resets = resets || (name && strcmp(name, "reboot") == 0);
        is_automatic = is_automatic || (name && strcmp(name, "on") == 0 &&
                                        cib_true(cib_attribute(action, "automatic"), false));
    }
    xmlFreeDoc(doc);
    bool only_isolates = is_automatic && !resets;
    g_hash_table_insert(all->agents, g_strdup(agent), GINT_TO_POINTER(only_isolates));
    return only_isolates;
}

/* Devices can be in groups and clones. */
static const char *find_isolating_agent(const struct fencing_proofs *all, const xmlNode *parent)
{
    CIB_FOREACH (n, parent, NULL) {
        const char *class = cib_attribute(n, "class"), *agent = cib_attribute(n, "type");
        if (class && agent && strcmp(class, "stonith") == 0 && agent_only_isolates(all, agent))
            return agent;
        const char *inner = class ? NULL : find_isolating_agent(all, n);
        if (inner)
            return inner;
    }
    return NULL;
}

/* Returns false if the devices are unknown. */
static bool review_fence_devices(const struct fencing_proofs *all)
{
    const xmlNode *tree = all->snapshot->tree;
    char **known = &all->snapshot->external.isolating_agent;
    if (!tree || !all->fencer)
        return false;
    const char *agent =
        find_isolating_agent(all, cib_first(cib_first(tree, "configuration"), "resources"));
    if (g_strcmp0(agent, *known) != 0) {
        g_free(*known);
        *known = g_strdup(agent);
        all->changed(all->context);
    }
    return true;
}

/* The event does not name the device, so one device that only isolates spoils the proof of all. */
static bool devices_switch_off(const struct fencing_proofs *all)
{
    g_hash_table_remove_all(all->unreadable);
    return review_fence_devices(all) && !all->snapshot->external.isolating_agent;
}

static bool is_successful_fencing(const struct fencing_event *e)
{
    return e->has_succeeded && (strcmp(e->action, "off") == 0 || strcmp(e->action, "reboot") == 0);
}

/* ---- marking ---- */

static bool resolve_node_name(struct proof *p)
{
    const struct cluster_state *s = p->all->snapshot->state;
    for (size_t i = 0; !p->name && s && i < s->node_count; i++)
        if (s->nodes[i].kind == CIB_NODE_MEMBER && strcmp(s->nodes[i].id, p->id) == 0)
            p->name = g_strdup(s->nodes[i].name);
    return p->name;
}

/* Marks the node. This runs at low priority, so all events from before the mark have been
 * handled. */
static gboolean on_proof_idle(void *proof)
{
    struct proof *p = proof;
    p->idle = 0;
    p->is_marked = true;
    report_proof(p);
    return G_SOURCE_REMOVE;
}

static gboolean on_proof_caught_up(void *proof)
{
    struct proof *p = proof;
    p->catch_up = 0;
    p->has_caught_up = true;
    return G_SOURCE_REMOVE;
}

static gboolean on_proof_timer(void *proof)
{
    struct proof *p = proof;
    if (p->is_marked) {
        p->timer = 0;
        return G_SOURCE_REMOVE;
    }
    if (p->idle || !p->all->fencer || !resolve_node_name(p) ||
        fencer_may_be_fencing(p->all->fencer, p->name))
        return G_SOURCE_CONTINUE;
    devices_switch_off(p->all); /* caches the agents' metadata before it is needed */
    p->idle = g_idle_add_full(G_PRIORITY_LOW, on_proof_idle, p, NULL);
    return G_SOURCE_CONTINUE;
}

static void check_proof_soon(struct proof *p)
{
    if (!p->timer && on_proof_timer(p))
        p->timer = g_timeout_add(LOOK_MS, on_proof_timer, p);
}

static void reset_proof(struct proof *p)
{
    if (p->idle)
        g_source_remove(p->idle);
    p->idle = 0;
    p->is_marked = p->is_fenced = p->has_caught_up = false;
    g_clear_handle_id(&p->catch_up, g_source_remove);
    p->catch_up = g_idle_add_full(G_PRIORITY_LOW, on_proof_caught_up, p, NULL);
    report_proof(p);
}

/* ---- from the other parts ---- */

static struct proof *find_proof(const struct fencing_proofs *all, const char *node)
{
    struct proof *p = all->first;
    while (p && strcmp(p->id, node) != 0)
        p = p->next;
    return p;
}

void fencing_proofs_mark(struct fencing_proofs *all, const char *node, json_int_t number)
{
    struct proof *p = find_proof(all, node);
    if (!p) {
        p = g_new0(struct proof, 1);
        *p = (struct proof){.all = all, .next = all->first, .id = g_strdup(node)};
        all->first = p;
    }
    p->number = number;
    reset_proof(p);
    check_proof_soon(p);
}

/* After a broken connection it is unknown which events were missed. */
void fencing_proofs_connected(struct fencing_proofs *all, struct fencer *fencer)
{
    all->fencer = fencer;
    for (struct proof *p = all->first; p; p = p->next) {
        if (!fencer)
            reset_proof(p);
        check_proof_soon(p);
    }
}

/* Pacemaker also acts on the administrator's confirmation. That is about the present, so it need
 * not wait for a device that is still at work. */
static void take_fencing(struct proof *p, const struct fencing_event *e)
{
    if (!e->is_manual && !(p->is_marked && devices_switch_off(p->all))) {
        report_output_line(p->all->output,
                           json_pack("{s:s, s:s, s:I}", "report", "fencing-unproven", "node", p->id,
                                     "mark", p->number));
        return;
    }
    /* The service drops a proof that arrives while the node is still a member, and heeds only
     * changes. So a confirmation replaces it. */
    if (p->is_fenced) {
        p->is_fenced = false;
        report_proof(p);
    }
    p->is_fenced = true;
    report_proof(p);
}

void fencing_proofs_event(struct fencing_proofs *all, const struct fencing_event *e)
{
    for (struct proof *p = all->first; p; p = p->next) {
        if (!p->has_caught_up || !p->name || strcasecmp(p->name, e->node) != 0)
            continue;
        if (p->is_fenced && !e->is_manual)
            continue;
        if (is_successful_fencing(e))
            take_fencing(p, e);
    }
}

void fencing_proofs_state(struct fencing_proofs *all)
{
    if (all->first)
        review_fence_devices(all);
}

struct fencing_proofs *fencing_proofs_create(struct cluster_snapshot *snapshot,
                                             struct report_output *output,
                                             void (*changed)(void *context), void *context)
{
    struct fencing_proofs *all = g_new0(struct fencing_proofs, 1);
    all->snapshot = snapshot;
    all->output = output;
    all->changed = changed;
    all->context = context;
    all->unreadable = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    all->agents = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    return all;
}

void fencing_proofs_destroy(struct fencing_proofs *all)
{
    if (!all)
        return;
    while (all->first) {
        struct proof *p = all->first;
        all->first = p->next;
        if (p->timer)
            g_source_remove(p->timer);
        if (p->idle)
            g_source_remove(p->idle);
        g_clear_handle_id(&p->catch_up, g_source_remove);
        g_free(p->name);
        g_free(p->id);
        g_free(p);
    }
    g_hash_table_destroy(all->agents);
    g_hash_table_destroy(all->unreadable);
    g_clear_pointer(&all->snapshot->external.isolating_agent, g_free);
    g_free(all);
}
