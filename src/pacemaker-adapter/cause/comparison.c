/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/comparison.h"

#include "base/quote.h"
#include "pacemaker-adapter/cause/finding.h"
#include "pacemaker-adapter/cib/rule.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/obstacle/obstacle.h"

/* ---- nodes ---- */

static void add_node_departure(struct comparison *c, const struct cib_node *n, bool is_shutdown)
{
    json_t *answer = cause_answer_create(CAUSE_STANDBY, "%s was %s", n->name,
                                         is_shutdown ? "shut down" : "put in standby");
    json_set_text(answer, "node", n->id);
    cause_answer_set_author(answer, c->author);
    bool has_replica = false;
    SCOPE_FOREACH_RESOURCE (r, c->before) {
        has_replica =
            has_replica || (r->awaits_promotion && r->owner && strcmp(r->owner->id, n->id) == 0);
    }
    if (!is_shutdown)
        cause_answer_set(answer, "advice", "%s takes no groups until 'clusport node resume %s'.%s",
                         n->name, shell_escaped_name(n->name),
                         has_replica ? OBSTACLE_RETURN_CAUTION : "");
    struct finding *f = finding_add(c, answer);
    f->forces_stop = true;
    scope_add_hosted(c->before, n->id, f->groups);
}

/* During an election nodes seem to leave and join for a moment. Only those that were reported as
 * down count. */
static void compare_node(struct comparison *c, const struct cib_node *old, const struct cib_node *n)
{
    const struct outage *o = outages_find(c->past->outages, n->id);
    if (n->internal)
        return;
    if (old->online && !n->online && n->kind != CIB_NODE_GUEST)
        finding_add_outage(c, n->id);
    else if (!old->stopping && n->stopping && n->kind == CIB_NODE_MEMBER)
        add_node_departure(c, n, true);
    else if (!old->standby && n->standby && !n->failed_resource)
        add_node_departure(c, n, false);
    else if (old->standby && !n->standby && n->online)
        finding_add_return(c, n, "was taken out of standby");
    else if (!old->online && n->online && ((o && !o->ended_ms) || finding_is_returning(c, n)))
        finding_add_return(c, n, "came back");
}

static bool differs_at_top(const struct comparison *c, const char *name)
{
    return g_strcmp0(cib_attribute(c->before->cib, name), cib_attribute(c->after->cib, name)) != 0;
}

/* A node that joins with a newer configuration replaces the whole CIB, and so brings its own last
 * quorum and DC. */
static bool is_cib_replaced(const struct comparison *c)
{
    return differs_at_top(c, "epoch") && differs_at_top(c, "dc-uuid");
}

static void compare_membership(struct comparison *c)
{
    const struct cluster_state *s = c->after->state;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const struct cib_node *old = scope_find_node(c->before, n->id);
        if (old)
            compare_node(c, old, n);
    }
    if (!c->before->state->has_quorum || s->has_quorum || is_cib_replaced(c))
        return;
    struct finding *f =
        finding_add(c, cause_answer_create(CAUSE_QUORUM_LOST, "the cluster lost quorum"));
    for (size_t i = 0; i < s->group_count; i++)
        g_hash_table_add(f->groups, (char *)s->groups[i].id);
}

/* ---- rules with dates ---- */

static bool holds_as_given(const xmlNode *, const void *holds)
{
    return *(const bool *)holds;
}

/* The dates decide a rule if its tests of nodes all hold, or if none does. */
static bool has_rule_turned(const struct comparison *c, const xmlNode *rule)
{
    static const bool outcomes[] = {true, false};
    for (size_t i = 0; i < ARRAY_SIZE(outcomes); i++) {
        struct cib_subject then = {.now = c->from.time,
                                   .node_id = "",
                                   .node_name = "",
                                   .node_holds = holds_as_given,
                                   .node = &outcomes[i]};
        struct cib_subject now = then;
        now.now = c->to.time;
        if (cib_rule_holds(rule, &then) != cib_rule_holds(rule, &now))
            return true;
    }
    return false;
}

static void add_turned_rule(struct comparison *c, const xmlNode *rule)
{
    const xmlNode *constraint = scope_find_constraint(rule), *resource = scope_find_resource(rule);
    const char *id = cib_attribute(constraint ? constraint : rule, "id");
    json_t *answer;
    if (constraint && cib_id_has_prefix(constraint, "cli-"))
        answer = cause_answer_create(CAUSE_TIME, "the lifetime of constraint %s ended", id);
    else
        answer = cause_answer_create(CAUSE_TIME, "a date or hour in %s %s%s%s was reached",
                                     constraint ? "constraint" : "rule", id ? id : "",
                                     resource ? " of " : "",
                                     resource ? obstacle_element_name(resource) : "");
    json_set_value(answer, "planned", json_true()); /* the administrator has chosen the time */
    scope_add_configured(c->after, rule, finding_add(c, answer)->groups);
}

static void add_turned_rules(struct comparison *c, const xmlNode *parent)
{
    CIB_FOREACH (n, parent, NULL) {
        if (!cib_is(n, "rule"))
            add_turned_rules(c, n);
        else if (cib_rule_has_date(n) && has_rule_turned(c, n))
            add_turned_rule(c, n);
    }
}

/* ---- the whole ---- */

struct comparison *comparison_create(const struct recollection *past, struct moment from,
                                     struct moment to)
{
    const struct timeline_entry *last = timeline_get(past->timeline, to.position);
    if (!last || (last->is_gap && from.position < to.position))
        return NULL;
    struct comparison *c = g_new(struct comparison, 1);
    *c = (struct comparison){.past = past,
                             .from = from,
                             .to = to,
                             .at_ms = last->at_ms,
                             .before = scope_create(past->timeline, from),
                             .after = scope_create(past->timeline, to),
                             .author =
                                 from.position < to.position ? json_incref(last->author) : NULL,
                             .findings = g_ptr_array_new_with_free_func(finding_destroy)};
    if (!c->before || !c->after) {
        comparison_destroy(c);
        return NULL;
    }
    findings_add_failed_operations(c);
    if (from.position < to.position) {
        findings_add_second_copies(c);
        findings_add_erased_failures(c);
        compare_membership(c);
        findings_add_edits(c);
    }
    if (from.time < to.time) {
        findings_add_expired_failures(c);
        add_turned_rules(c, cib_first(c->after->cib, "configuration"));
    }
    return c;
}

void comparison_destroy(struct comparison *c)
{
    if (!c)
        return;
    g_ptr_array_unref(c->findings);
    json_decref(c->author);
    scope_destroy(c->before);
    scope_destroy(c->after);
    g_free(c);
}
