/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/obstacle/internal.h"
#include "pacemaker-adapter/obstacle/memo.h"

/* Tells a resource that the administrator keeps stopped from one that is down. */

static bool has_date_expression(const xmlNode *parent)
{
    CIB_FOREACH (n, parent, NULL) {
        if (cib_is(n, "date_expression") || cib_first(cib_resolve(n, NULL), "date_expression") ||
            has_date_expression(n))
            return true;
    }
    return false;
}

/* An id of NULL matches each location of the resource. The lifetime of a ban is no schedule. */
static bool has_time_rule(const struct obstacle_search *s, const char *id)
{
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), "rsc_location") {
        const char *own = cib_attribute(c, "id");
        if (own && (id ? strcmp(own, id) == 0 : obstacle_is_constrained(s, c)) &&
            !obstacle_is_leftover(own) && has_date_expression(c))
            return true;
    }
    return false;
}

/* A rule can have a date and yet hold for another reason, as in "no ping, or at night". */
static bool is_banned_at_all_times(struct obstacle_search s, const char *id)
{
    s.ignores_dates = true;
    const struct obstacle ban = obstacle_find_ban(&s);
    return ban.kind == OBSTACLE_CONSTRAINT && g_strcmp0(ban.subject, id) == 0;
}

/* It is a design if only time rules and maintenance keep the resource away from the node. */
static enum obstacle_design find_design_of_node(const struct obstacle_search *s,
                                                const struct obstacle_need *need)
{
    g_autoptr(GArray) obstacles = obstacle_list_own(s->state, s->cib, need, s->node);
    enum obstacle_design design = DESIGN_NONE;
    for (guint i = 0; i < obstacles->len; i++) {
        const struct obstacle *o = &g_array_index(obstacles, struct obstacle, i);
        if (o->kind != OBSTACLE_MAINTENANCE &&
            !(o->kind == OBSTACLE_CONSTRAINT && has_time_rule(s, o->subject) &&
              !is_banned_at_all_times(*s, o->subject)) &&
            !(o->kind == OBSTACLE_NOT_CHOSEN && has_time_rule(s, NULL)))
            return DESIGN_NONE;
        design = MAX(design, o->kind == OBSTACLE_MAINTENANCE ? DESIGN_SUSPENDED : DESIGN_INTENDED);
    }
    return design;
}

/* A resource that has failed where it was allowed to run is down, whatever closes the other
 * nodes. */
static enum obstacle_design find_design_of_nodes(struct obstacle_search s,
                                                 const struct obstacle_need *need)
{
    enum obstacle_design design = DESIGN_NONE;
    for (s.node = s.state->nodes; s.node < s.state->nodes + s.state->node_count; s.node++) {
        if (s.node->internal)
            continue;
        if (obstacle_find_failures_with_parts(&s).kind && !obstacle_find_ban(&s).kind)
            return DESIGN_NONE;
        const enum obstacle_design own = find_design_of_node(&s, need);
        design = MAX(design, own);
    }
    return design;
}

static bool is_kept_unpromoted(const struct obstacle_search *s)
{
    for (size_t i = 0; i < s->state->resource_count; i++)
        if (s->state->resources[i].xml == s->r->xml)
            return !s->state->resources[i].awaits_promotion;
    return false;
}

/* crm_ticket, which booth calls too, writes last-granted, and leaves it when the ticket is
 * revoked. */
static bool was_ticket_held(const xmlNode *state)
{
    return cib_attribute(state, "last-granted") || cib_true(cib_attribute(state, "granted"), false);
}

const char *obstacle_withdrawn_ticket(const struct cluster_state *state, const xmlNode *cib,
                                      const struct obstacle_need *need, bool *ret_is_in_standby)
{
    struct role_memo once = {0};
    struct role_memo *m = need->memo ? &need->memo->roles[need->is_promoted] : &once;
    if (!m->knows_ticket) {
        struct obstacle_search s = obstacle_search_for(state, cib, &need->resource);
        const xmlNode *ticket = NULL;
        s.is_for_promotion = need->is_promoted;
        const char *name = obstacle_find_ticket(&s, &ticket);
        m->is_ticket_in_standby = cib_true(cib_attribute(ticket, "granted"), false);
        m->withdrawn_ticket = was_ticket_held(ticket) ? name : NULL;
        m->knows_ticket = true;
    }
    *ret_is_in_standby = m->is_ticket_in_standby;
    return m->withdrawn_ticket;
}

enum obstacle_design obstacle_find_design(const struct cluster_state *state, const xmlNode *cib,
                                          const struct obstacle_need *need)
{
    const struct cib_resource *r = &need->resource;
    struct obstacle_search s = obstacle_search_for(state, cib, r);
    s.is_for_promotion = need->is_promoted;
    const xmlNode *ticket = NULL;
    const bool is_other_site = obstacle_find_ticket(&s, &ticket) && !was_ticket_held(ticket);
    _cleanup_free_ char *lock = obstacle_explain_shutdown_lock(&s);
    if (!r->wanted || is_other_site || lock || (need->is_promoted && is_kept_unpromoted(&s)))
        return DESIGN_INTENDED;
    if (r->in && r->in->has_anchor && obstacle_is_switched_off(&s, r->in->xml))
        return DESIGN_INTENDED;
    if (r->is_instance && r->xml && cib_number(obstacle_meta(&s, r->xml, "clone-max"), 1) == 0)
        return DESIGN_INTENDED;
    const enum obstacle_design design = find_design_of_nodes(s, need);
    const bool is_suspended = (!r->managed && !r->blocked) || state->stops_all;
    return design == DESIGN_NONE && is_suspended ? DESIGN_SUSPENDED : design;
}
