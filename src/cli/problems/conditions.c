/* SPDX-License-Identifier: MIT */
#include "cli/problems/roots.h"

/* This file puts each condition under the problem of its root. */

struct condition_rule {
    const char *kind;
    enum root_type root_type;
    const char *root_name;
    enum weight weight;
    const char *remedy;
};

static const struct condition_rule condition_rules[] = {
#define OF_NODE ROOT_NODE, NULL
#define OF_GROUP ROOT_GROUP, NULL
#define OF_CLUSTER(name) ROOT_CLUSTER, (name)
#define CONDITION(...) {__VA_ARGS__},
#include "cli/problems/conditions.def"
#undef CONDITION
};

static struct condition_rule find_condition_rule(const char *kind)
{
    for (size_t i = 0; i < ARRAY_SIZE(condition_rules); i++) {
        if (is_same_string(condition_rules[i].kind, kind))
            return condition_rules[i];
    }
    return (struct condition_rule){kind, OF_CLUSTER(kind), WEIGHT_WEAKNESS, ""};
}

static struct root root_of_condition(const struct condition *c)
{
    const struct condition_rule rule = find_condition_rule(c->kind);
    if (rule.root_type == ROOT_CLUSTER)
        return (struct root){ROOT_CLUSTER, rule.root_name};
    if (rule.root_type == ROOT_NODE && *c->node)
        return (struct root){ROOT_NODE, c->node};
    if (rule.root_type == ROOT_GROUP && *c->group)
        return (struct root){ROOT_GROUP, c->group};
    return (struct root){ROOT_CLUSTER, c->kind};
}

static void name_problem_by_condition(const struct cluster_view *v, struct problem *p,
                                      const struct condition *c)
{
    if (p->root.type == ROOT_CLUSTER)
        problem_set_cause(p, p->root.name, c->text);
    else if (is_same_string(c->kind, "health"))
        problem_set_cause(p, "node-health",
                          view_keep(v, join_two(c->node, " ", "is in bad health")));
    else
        problem_set_cause(p, c->kind, c->text);
}

/* The heaviest condition names a problem. An urgent one also goes before a lesser state, such as a
 * paused node. */
static bool outweighs_cause(const struct problem *p, unsigned weight)
{
    if (weight <= p->weights)
        return false;
    VECTOR_FOREACH (each, p->conditions) {
        if (each->condition.text == p->cause)
            return true;
    }
    return weight >= WEIGHT_FAULT;
}

struct problem *raise_condition(struct problem_list *list, struct condition c)
{
    const struct condition_rule rule = find_condition_rule(c.kind);
    struct problem *p = problem_raise(list, root_of_condition(&c), WEIGHT_NOTE);
    c.text = text_with_node(list->view, c.node, c.text);
    const bool has_cleanup = is_same_string(c.kind, "barred") && *c.remedy;
    if (!*c.remedy)
        c.remedy = rule.remedy;

    const char *lesser_cause = outweighs_cause(p, rule.weight) ? TAKE_PTR(p->cause) : NULL;
    name_problem_by_condition(list->view, p, &c);
    if (lesser_cause)
        problem_add_line(p, &p->why, lesser_cause);

    p->weights |= rule.weight;
    problem_add_line(p, &p->why, c.text);
    if (has_cleanup)
        problem_add_line(p, &p->advice, REPAIR_BEFORE_CLEANUP);
    problem_add_line(p, &p->advice, c.remedy);
    if (!*p->since)
        p->since = c.since;
    if (c.incident)
        problem_add_incident(p, c.incident);
    problem_add_condition(p, (struct rated_condition){c, rule.weight});
    return p;
}

/* A node that is down is the problem, whatever was last found there, and it is also why the
 * journal can spare no other. */
static bool is_covered_by_down_node(const struct cluster_view *v, const struct condition *c)
{
    if (is_same_string(c->kind, "journal"))
        return *v->down_node != '\0';
    if (v->staleness != STALE_NO || !has_node_state(v, c->node, "Down"))
        return false;
    const struct condition_rule rule = find_condition_rule(c->kind);
    return rule.root_type == ROOT_NODE || rule.weight == WEIGHT_NOTE;
}

/* A resource that is shown as failed on the barred node says the same, and so does a risk of its
 * group that has this reason. */
static bool is_covered_by_group(const struct cluster_view *v, const struct condition *c)
{
    const struct view_group *g = view_find_group(v, c->group);
    if (!g || !is_same_string(c->kind, "barred"))
        return false;
    MEMBER_FOREACH (r, g->row) {
        if (has_actual_state(r, "Failed") && is_same_string(member_node(v, r), c->node))
            return true;
    }
    if (g->row->is_at_risk != KNOWN_TRUE || g->row->down ||
        !is_same_string(trace_forecast(v, g).name, g->row->name))
        return false;
    VECTOR_FOREACH (reason, g->reasons) {
        if (reason->kind == OBSTACLE_FAILURES && is_same_string(reason->node, c->node))
            return true;
    }
    return false;
}

/* A group that is down or degraded has a problem with the same incident already. */
static bool is_covered_by_trouble(const struct cluster_view *v, const struct condition *c)
{
    const struct view_group *g = view_find_group(v, c->group);
    return c->incident && g && g->incident && g->incident->id == c->incident &&
           (g->health == HEALTH_DOWN || g->health == HEALTH_DEGRADED);
}

void raise_conditions(struct problem_list *list, bool are_roots)
{
    VECTOR_FOREACH (c, list->view->conditions) {
        const bool is_root =
            root_of_condition(c).type == ROOT_CLUSTER || is_same_string(c->kind, "health");
        if (is_root == are_roots && !is_covered_by_down_node(list->view, c) &&
            !is_covered_by_group(list->view, c) && !is_covered_by_trouble(list->view, c))
            raise_condition(list, *c);
    }
}
