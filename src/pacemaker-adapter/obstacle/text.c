/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/obstacle/internal.h"

/* Says in words why a resource runs nowhere. */

/* ---- the obstacles on each node ---- */

/* The number of a sentence is that of an enum obstacle_kind, or one of these. */
#define SENTENCE_SHARED OBSTACLE_KIND_COUNT
#define SENTENCE_EXCLUSIVE (OBSTACLE_KIND_COUNT + 1)

struct node_obstacle {
    const struct cib_node *node;
    size_t sentence;
    char *subject;
};

static void add_unique_word(GPtrArray *words, const char *word)
{
    if (word && !g_ptr_array_find_with_equal_func(words, word, g_str_equal, NULL))
        g_ptr_array_add(words, (void *)word);
}

/* Appends "a", "a and b" or "a, b and c". */
static void append_list(GString *out, const GPtrArray *words)
{
    for (guint i = 0; i < words->len; i++)
        g_string_append_printf(out, "%s%s",
                               i == 0                ? ""
                               : i + 1 == words->len ? " and "
                                                     : ", ",
                               (const char *)words->pdata[i]);
}

/* In these sentences %n is the nodes, %i the nodes with "is" or "are", and %s the subjects. */
static const char *const sentences[] = {
    [OBSTACLE_DOWN] = "%i down",
    [OBSTACLE_STOPPING] = "%i shutting down",
    [OBSTACLE_PAUSED] = "%i paused",
    [OBSTACLE_MAINTENANCE] = "%i in maintenance",
    [OBSTACLE_HEALTH] = "%i in bad health (%s)",
    [OBSTACLE_CONSTRAINT] = "banned from %n by %s",
    [OBSTACLE_NO_OWNER] = "%i not among the possible owners",
    [OBSTACLE_NOT_CHOSEN] = "no constraint allows %n, which symmetric-cluster=false requires",
    [OBSTACLE_FAILURES] = "failed too often on %n",
    [OBSTACLE_AGENT] = "cannot run on %n: %s",
    [OBSTACLE_APART] = "must not run with %s, which is on %n",
    [OBSTACLE_AWAY] = "must run with %s, which is not on %n",
    [OBSTACLE_CAPACITY] = "too little %s on %n",
    [SENTENCE_SHARED] = "must not share %s, which rules out %n",
    [SENTENCE_EXCLUSIVE] = "resource-discovery=exclusive in %s rules out %n",
};

/* Appends a sentence for the nodes that have its obstacle, and marks them as done. A sentence that
 * says where another resource is holds for only one of these resources. */
static void append_sentence(GString *out, struct node_obstacle *first,
                            const struct node_obstacle *end)
{
    const size_t sentence = first->sentence;
    const bool has_one_subject = sentence == OBSTACLE_APART || sentence == OBSTACLE_AWAY;
    g_autoptr(GPtrArray) nodes = g_ptr_array_new(), subjects = g_ptr_array_new();
    for (struct node_obstacle *o = first; o < end; o++) {
        if (o->sentence != sentence ||
            (has_one_subject && g_strcmp0(o->subject, first->subject) != 0))
            continue;
        add_unique_word(nodes, o->node->name);
        add_unique_word(subjects, o->subject);
        o->sentence = OBSTACLE_NONE;
    }
    g_string_append(out, out->len > 0 ? "; " : "");
    for (const char *at = sentences[sentence]; *at; at++) {
        if (*at != '%') {
            g_string_append_c(out, *at);
            continue;
        }
        append_list(out, *++at == 's' ? subjects : nodes);
        if (*at == 'i')
            g_string_append(out, nodes->len > 1 ? " are" : " is");
    }
}

static struct node_obstacle word_obstacle(const struct cib_node *n, struct obstacle o)
{
    const char *role = o.is_promoted ? "the promoted instance of " : "";
    if (o.kind == OBSTACLE_APART && o.shared)
        return (struct node_obstacle){n, SENTENCE_SHARED,
                                      text_format("its %s with %s%s", o.shared, role, o.subject)};
    return (struct node_obstacle){n, o.is_exclusive ? SENTENCE_EXCLUSIVE : o.kind,
                                  o.subject ? text_format("%s%s", role, o.subject) : NULL};
}

/* Fence devices and guest nodes run only on nodes with Corosync. */
static bool is_candidate_node(const struct obstacle_search *s, const struct cib_node *n)
{
    if (s->node)
        return n == s->node;
    return n->kind == CIB_NODE_MEMBER || (!n->internal && !obstacle_needs_member(s->r));
}

/* Lists the obstacles on all nodes, or only on that of the search. Returns NULL if one node has
 * none. */
static char *explain_each_node(const struct obstacle_search *s, bool *ret_may_pass)
{
    const struct cluster_state *state = s->state;
    g_autofree struct node_obstacle *all = g_new0(struct node_obstacle, state->node_count + 1);
    g_autoptr(GString) out = g_string_new(NULL);
    struct obstacle_search each = *s;
    bool has_free_node = false, may_pass = false;
    size_t count = 0;
    for (size_t i = 0; i < state->node_count && !has_free_node; i++) {
        each.node = &state->nodes[i];
        if (!is_candidate_node(s, each.node))
            continue;
        struct obstacle o = obstacle_find(&each);
        o = o.kind ? o : obstacle_find_failures_with_parts(&each);
        has_free_node = !o.kind;
        may_pass = may_pass || o.may_pass;
        all[count++] = word_obstacle(each.node, o);
    }
    for (size_t k = OBSTACLE_DOWN; !has_free_node && k < ARRAY_SIZE(sentences); k++)
        for (size_t i = 0; i < count; i++)
            if (all[i].sentence == k)
                append_sentence(out, &all[i], &all[count]);
    for (size_t i = 0; i < count; i++)
        free(all[i].subject);
    *ret_may_pass = may_pass;
    return out->len > 0 ? strdup(out->str) : NULL;
}

/* ---- the whole cluster ---- */

static bool requires_only(const struct obstacle_search *s, const char *what)
{
    return are_same_text(obstacle_meta(s, obstacle_element_of(s, s->r), "requires"), what);
}

static char *explain_cluster_obstacle(const struct obstacle_search *s)
{
    if (s->state->stops_all)
        return strdup("the cluster's property stop-all-resources is set");
    if (!s->state->has_quorum && !requires_only(s, "nothing") &&
        !are_same_text(obstacle_cluster_option(s->state, "no-quorum-policy"), "ignore"))
        return strdup("the cluster has no quorum");
    if (s->state->fencing && !s->state->has_fence_device &&
        !cib_true(obstacle_cluster_option(s->state, "have-watchdog"), false))
        return strdup("Pacemaker starts nothing, because no fencing device is configured");
    return NULL;
}

const char *obstacle_find_ticket(const struct obstacle_search *s, const xmlNode **ret_state)
{
    const xmlNode *tickets = cib_first(cib_first(s->cib, "status"), "tickets");
    const char *in_standby = NULL; /* it must not hide one that is lost */
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), "rsc_ticket") {
        const char *ticket = cib_attribute(c, "ticket");
        const xmlNode *state = cib_first(tickets, "ticket_state");
        if (!ticket || !obstacle_is_constrained(s, c))
            continue;
        while (state && !cib_has(state, "id", ticket))
            state = cib_next(state, "ticket_state");
        if (!cib_true(cib_attribute(state, "granted"), false)) {
            *ret_state = state;
            return ticket;
        }
        if (!in_standby && cib_true(cib_attribute(state, "standby"), false)) {
            *ret_state = state;
            in_standby = ticket;
        }
    }
    return in_standby;
}

static char *obstacle_explain_ticket(const struct obstacle_search *s)
{
    const xmlNode *state = NULL;
    const char *ticket = obstacle_find_ticket(s, &state);
    const bool is_granted = cib_true(cib_attribute(state, "granted"), false);
    return ticket ? text_format("needs the ticket '%s', which is %s", ticket,
                                is_granted ? "in standby" : "not granted to this cluster")
                  : NULL;
}

/* With shutdown-lock, resources stay stopped while their node is shut down. */
char *obstacle_explain_shutdown_lock(const struct obstacle_search *s)
{
    const int64_t limit =
        cib_duration_ms(obstacle_cluster_option(s->state, "shutdown-lock-limit")) / 1000;
    const bool has_locks = cib_true(obstacle_cluster_option(s->state, "shutdown-lock"), false);
    for (size_t i = 0; has_locks && !s->r->is_instance && i < s->state->node_count; i++) {
        const struct cib_node *n = &s->state->nodes[i];
        CIB_FOREACH (h, cib_first(cib_first(n->state, "lrm"), "lrm_resources"), "lrm_resource") {
            const int64_t since = cib_number(cib_attribute(h, "shutdown-lock"), 0);
            if (!n->online && since > 0 && cib_has(h, "id", s->r->id) &&
                (limit == 0 || since >= s->state->now - limit))
                return text_format("shutdown-lock keeps it for %s, which is down", n->name);
        }
    }
    return NULL;
}

/* The instances of an anonymous clone share their id, and on-fail=stop stops them all. */
static char *explain_failed_instance(const struct obstacle_search *s)
{
    for (size_t i = 0; s->r->is_instance && i < s->state->resource_count; i++) {
        const struct cib_resource *other = &s->state->resources[i];
        if (other->on_fail == ON_FAIL_STOP && s->r->on_fail != ON_FAIL_STOP &&
            strcmp(other->id, s->r->id) == 0)
            return text_format("%s has failed, and on-fail=stop keeps all instances stopped",
                               other->name);
    }
    return NULL;
}

static char *explain_fencing(const struct obstacle_search *s)
{
    const struct cib_node *lost = obstacle_unfenced_node(s->state);
    if (!lost || obstacle_is_fence_device(s->r) || requires_only(s, "nothing") ||
        requires_only(s, "quorum"))
        return NULL;
    return text_format("waits until %s is fenced", lost->name);
}

/* ---- other resources ---- */

/* Without the ban, the probe of an incomplete resource would fence the nodes. */
static char *explain_stray_ban(const struct obstacle_search *s)
{
    const xmlNode *ban = obstacle_find_stray_ban(s);
    const char *id = cib_attribute(ban, "id");
    if (!ban)
        return NULL;
    return text_format("%s was meant for one new or incomplete resource, but bans all of %s; first "
                       "complete or delete that resource, then run 'crm configure delete %s'",
                       id, cib_attribute(ban, "rsc"), shell_escaped(id));
}

static bool is_hindered_everywhere(const struct obstacle_search *s, const xmlNode *element)
{
    bool is_hindered = true;
    for (size_t i = 0; i < s->state->node_count && is_hindered; i++)
        is_hindered =
            s->state->nodes[i].internal || obstacle_hinders(s, element, &s->state->nodes[i]);
    return is_hindered;
}

/* Names a resource with which this one must run, and which cannot run. That can be the anchor of
 * its group. */
static char *explain_hindered_partner(const struct obstacle_search *s)
{
    const struct cib_group *g = s->r->in;
    if (g && g->has_anchor && !g->owner && obstacle_is_switched_off(s, g->xml))
        return text_format("must run with '%s', which does not run", obstacle_element_name(g->xml));
    TIES_FOREACH (t, s) {
        const struct tie any_role = {.kind = TIE_WITH, .other = t->other, .role = CIB_STARTED};
        if (t->kind == TIE_WITH && obstacle_count_partners(s, &any_role, NULL) == 0 &&
            is_hindered_everywhere(s, t->other))
            return text_format("must run with '%s', which does not run",
                               obstacle_element_name(t->other));
    }
    return NULL;
}

/* Returns the node on which the other resource of an order must run, or NULL if any will do. */
static const struct cib_node *find_interleaved_node(const struct obstacle_search *s,
                                                    const struct tie *t)
{
    const xmlNode *top = obstacle_outermost(s->r->xml);
    const bool is_interleaved = s->r->is_instance && obstacle_has_instances(t->other) &&
                                t->role == CIB_STARTED &&
                                cib_true(obstacle_meta(s, top, "interleave"), false);
    return is_interleaved ? s->node : NULL;
}

static char *explain_order(const struct obstacle_search *s, const struct tie *t)
{
    const char *name = obstacle_element_name(t->other),
               *state = t->role == CIB_PROMOTED ? "promoted" : "online";
    const struct cib_node *node = find_interleaved_node(s, t);
    const int64_t count = (int64_t)obstacle_count_partners(s, t, node),
                  needed = obstacle_has_instances(t->other) && t->role == CIB_STARTED
                               ? cib_number(obstacle_meta(s, t->other, "clone-min"), 1)
                               : 1;
    if (needed > 1 && (int64_t)obstacle_count_partners(s, t, NULL) < needed)
        return text_format("waits until '%s' is online on %d nodes (clone-min)", name,
                           (int)MIN(needed, CIB_INFINITY));
    if (count > 0)
        return NULL;
    return text_format("waits until '%s' is %s%s%s", name, state, node ? " on " : "",
                       node ? node->name : "");
}

static char *explain_choice(const struct obstacle_search *s, const struct tie *one)
{
    g_autoptr(GString) names = g_string_new(NULL);
    TIES_FOREACH (t, s) {
        if (t->choice != one->choice)
            continue;
        if (obstacle_count_partners(s, t, NULL) > 0)
            return NULL;
        g_string_append_printf(names, "%s'%s'", names->len > 0 ? " or " : "",
                               obstacle_element_name(t->other));
    }
    return text_format("waits until %s is %s", names->str,
                       one->role == CIB_PROMOTED ? "promoted" : "online");
}

/* Names another resource that must run first, or on the same node, and does not run yet. */
static char *explain_awaited_partner(const struct obstacle_search *s)
{
    char *text = NULL;
    TIES_FOREACH (t, s) {
        if (text)
            break;
        if (t->kind == TIE_AFTER)
            text = t->choice ? explain_choice(s, t) : explain_order(s, t);
        else if (t->kind == TIE_WITH && obstacle_count_partners(s, t, NULL) == 0)
            text = text_format("waits until '%s' is %s, because it must run with it",
                               obstacle_element_name(t->other),
                               t->role == CIB_PROMOTED ? "promoted" : "online");
    }
    return text;
}

/* Names the member of a <group> before this one, if that does not run. */
static char *explain_predecessor(const struct obstacle_search *s)
{
    const struct tie t = {.kind = TIE_AFTER, .other = obstacle_predecessor(s), .role = CIB_STARTED};
    if (!t.other || obstacle_count_partners(s, &t, s->r->is_instance ? s->node : NULL) > 0)
        return NULL;
    return text_format("waits until '%s' is online", obstacle_element_name(t.other));
}

/* ---- all reasons ---- */

/* Certain obstacles come first, then what the resource waits for. */
static char *explain_absence_of(struct obstacle_search s, bool may_pass)
{
    static char *(*const obstacles[])(const struct obstacle_search *s) = {
        explain_cluster_obstacle, obstacle_explain_ticket, obstacle_explain_shutdown_lock,
        explain_failed_instance,  explain_stray_ban,       explain_hindered_partner};
    static char *(*const waits[])(const struct obstacle_search *s) = {
        explain_predecessor, explain_awaited_partner, explain_fencing};
    g_autoptr(GArray) ties = obstacle_find_ties(&s);
    char *text = NULL;
    bool nodes_may_pass = false;
    s.ties = ties;
    for (size_t i = 0; i < ARRAY_SIZE(obstacles) && !text; i++)
        text = obstacles[i](&s);
    _cleanup_free_ char *nodes = text ? NULL : explain_each_node(&s, &nodes_may_pass);
    if (nodes && !may_pass && !nodes_may_pass)
        return TAKE_PTR(nodes);
    for (size_t i = 0; i < ARRAY_SIZE(waits) && !text; i++)
        text = waits[i](&s);
    return text || !nodes ? text : text_format("waits for a node: %s", nodes);
}

/* Returns the node of an instance like "web@node1". */
static const struct cib_node *node_of_instance(const struct cluster_state *state, const char *name)
{
    const char *at = strrchr(name, '@');
    for (size_t i = 0; at && i < state->node_count; i++)
        if (strcmp(state->nodes[i].name, at + 1) == 0)
            return &state->nodes[i];
    return NULL;
}

/* Returns whether Pacemaker may move the resource's group to a node on which the resource can
 * run. */
static bool may_move_group(const struct obstacle_search *s)
{
    const struct cluster_state *state = s->state;
    if (!cib_true(obstacle_meta(s, s->r->xml, "critical"), true))
        return false;
    for (size_t i = 0; i < state->node_count; i++) {
        const struct cib_node *n = &state->nodes[i];
        bool is_free = n != s->node && !n->internal;
        for (size_t k = 0; k < state->resource_count && is_free; k++) {
            const struct cib_resource *r = &state->resources[k];
            if (r->in == s->r->in && r->xml && (r == s->r || r->role != CIB_STOPPED))
                is_free = !obstacle_hinders(s, r->xml, n);
        }
        if (is_free)
            return true;
    }
    return false;
}

char *obstacle_explain(const struct cluster_state *state, const xmlNode *cib,
                       const struct cib_resource *r)
{
    struct obstacle_search s = obstacle_search_for(state, cib, r);
    /* The running part of a group decides where the rest runs. */
    s.node = r->is_instance ? node_of_instance(state, r->name) : r->in ? r->in->owner : NULL;
    return explain_absence_of(s, s.node && !r->is_instance && may_move_group(&s));
}

char *obstacle_explain_instance(const struct cluster_state *state, const xmlNode *cib,
                                const struct cib_group *group, const char *id,
                                const struct cib_node *node)
{
    struct obstacle_search s = obstacle_search_for(state, cib, NULL);
    const xmlNode *xml = cib_find_primitive(group->xml, id);
    if (!xml)
        return NULL;
    const struct cib_resource r = obstacle_resource_of(&s, xml);
    const char *limit = obstacle_meta(&s, group->xml, "clone-max");
    int64_t active = 0;
    s.r = &r;
    s.node = node;
    if (!r.wanted)
        return group->wanted ? strdup("its target-role is Stopped") : NULL;
    if (!r.managed)
        return strdup("unmanaged");
    /* An instance that has to leave its node may come here. */
    for (size_t i = 0; limit && i < state->resource_count; i++) {
        const struct cib_resource *other = &state->resources[i];
        active += other->xml == xml && other->owner && !other->failed &&
                  !obstacle_hinders(&s, group->xml, other->owner);
    }
    if (limit && active >= cib_number(limit, CIB_INFINITY))
        return text_format("clone-max is %s, and that many instances run elsewhere", limit);
    return explain_absence_of(s, false);
}
