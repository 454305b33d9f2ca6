/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/obstacle/obstacle.h"

#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/obstacle/internal.h"

/* Finds what keeps a resource away from one node. */

/* After the exit codes 2 to 5 Pacemaker does not try that node again. After 6 it tries no node. */
enum { OCF_INVALID_PARAMETER = 2, OCF_NOT_INSTALLED = 5, OCF_NOT_CONFIGURED = 6 };

const char *obstacle_exit_text(int result)
{
    static const char *const texts[] = {[1] = "error",
                                        [2] = "wrong parameters",
                                        [3] = "the agent does not support this operation",
                                        [4] = "no permission",
                                        [5] = "not installed",
                                        [6] = "not configured",
                                        [7] = "not running",
                                        [8] = "promoted",
                                        [9] = "error in the primary"};
    return result > 0 && result < (int)ARRAY_SIZE(texts) ? texts[result] : "error";
}

/* ---- the node ---- */

static bool is_active_on(const struct cib_resource *r, const struct cib_node *n)
{
    bool found = false;
    for (size_t i = 0; i < r->node_count; i++)
        found = found || r->nodes[i] == n;
    return found;
}

/* A closed node keeps its groups, and takes fence devices. */
static bool is_closed_to_resource(const struct obstacle_search *s)
{
    const struct cib_resource *r = s->r;
    return s->node->closed && !is_active_on(r, s->node) && !obstacle_is_fence_device(r) &&
           !(r->in && r->in->owner == s->node);
}

/* Returns whether Pacemaker may still connect to a remote or guest node that is down. */
static bool may_connect(const struct obstacle_search *s)
{
    for (size_t i = 0; s->node->kind != CIB_NODE_MEMBER && i < s->state->resource_count; i++) {
        const struct cib_resource *r = &s->state->resources[i];
        if (r->part == CIB_PART_CONNECTION && strcmp(r->id, s->node->name) == 0)
            return r->wanted && r->managed;
    }
    return false;
}

struct obstacle obstacle_find_node_trouble(const struct obstacle_search *s)
{
    const struct cib_node *n = s->node;
    if (!n->online) /* a node that is joining or unclean is not online */
        return (struct obstacle){.kind = OBSTACLE_DOWN, .may_pass = may_connect(s)};
    if (n->stopping)
        return (struct obstacle){.kind = OBSTACLE_STOPPING};
    if (n->standby || is_closed_to_resource(s))
        return (struct obstacle){.kind = OBSTACLE_PAUSED};
    if (n->maintenance)
        return (struct obstacle){.kind = OBSTACLE_MAINTENANCE};
    return (struct obstacle){0};
}

/* ---- failures ---- */

/* Returns whether the name is the resource's id, perhaps with the number of an instance after
 * it. */
static bool is_name_of_resource(const struct cib_resource *r, const char *name)
{
    return name && g_str_has_prefix(name, r->id) && strchr(":", name[strlen(r->id)]);
}

static bool is_expired_failure(const struct obstacle_search *s, int64_t time)
{
    return s->r->failure_timeout_ms > 0 && time > 0 &&
           time <= s->state->now - s->r->failure_timeout_ms / 1000;
}

static struct obstacle find_hard_error_in(const struct obstacle_search *s,
                                          const xmlNode *node_state, int64_t first, int64_t last)
{
    CIB_FOREACH (h, cib_first(cib_first(node_state, "lrm"), "lrm_resources"), "lrm_resource") {
        if (!is_name_of_resource(s->r, cib_attribute(h, "id")))
            continue;
        CIB_FOREACH (op, h, "lrm_rsc_op") {
            const int64_t result = cib_number(cib_attribute(op, "rc-code"), 0);
            const char *reason = cib_attribute(op, "exit-reason");
            if (result < first || result > last)
                continue;
            return (struct obstacle){
                .kind = OBSTACLE_AGENT,
                .subject = reason && *reason ? reason : obstacle_exit_text((int)result),
                .resource = s->r->id,
                .may_pass =
                    is_expired_failure(s, cib_number(cib_attribute(op, "last-rc-change"), 0))};
        }
    }
    return (struct obstacle){0};
}

struct obstacle obstacle_find_failures(const struct obstacle_search *s)
{
    struct obstacle o =
        find_hard_error_in(s, s->node->state, OCF_INVALID_PARAMETER, OCF_NOT_INSTALLED);
    for (size_t i = 0; i < s->state->node_count && !o.kind; i++) {
        const struct cib_node *n = &s->state->nodes[i];
        if (n->online || s->state->fencing) /* otherwise Pacemaker ignores the node's history */
            o = find_hard_error_in(s, n->state, OCF_NOT_CONFIGURED, OCF_NOT_CONFIGURED);
    }
    const struct cib_failures f = cib_read_failures(s->node->state, s->r->id);
    if (!o.kind && f.count >= s->r->max_failures && !is_expired_failure(s, f.last_time))
        o = (struct obstacle){
            .kind = OBSTACLE_FAILURES, .subject = s->r->name, .resource = s->r->id};
    return o;
}

struct obstacle obstacle_find_failures_with_parts(const struct obstacle_search *s)
{
    struct obstacle o = obstacle_find_failures(s);
    struct obstacle_search of_part = *s;
    for (const struct cib_resource *part = s->r->first_part; part; part = part->next_part) {
        of_part.r = part;
        o = o.kind ? o : obstacle_find_failures(&of_part);
    }
    return o;
}

/* ---- other resources ---- */

typedef struct obstacle obstacle_finder(const struct obstacle_search *s);

/* Returns the first obstacle that is certain, or else the first one. */
static struct obstacle run_finders(const struct obstacle_search *s, obstacle_finder *const *finders)
{
    struct obstacle first = {0};
    for (; *finders; finders++) {
        const struct obstacle o = (*finders)(s);
        if (o.kind && !o.may_pass)
            return o;
        first = first.kind ? first : o;
    }
    return first;
}

static struct obstacle find_own_obstacle(const struct obstacle_search *s)
{
    static obstacle_finder *const finders[] = {obstacle_find_node_trouble, obstacle_find_ban,
                                               obstacle_find_failures, NULL};
    return run_finders(s, finders);
}

static bool is_kept_from_node(const struct obstacle_search *s, const struct cib_resource *r,
                              const struct cib_node *n)
{
    struct obstacle_search other = obstacle_search_for(s->state, s->cib, r);
    other.node = n;
    if (!r->managed)
        return !is_active_on(r, n);
    const struct obstacle o = find_own_obstacle(&other);
    return !r->wanted || (o.kind && !o.may_pass);
}

bool obstacle_hinders(const struct obstacle_search *s, const xmlNode *element,
                      const struct cib_node *n)
{
    if (cib_is(element, "primitive")) {
        const struct cib_resource r = obstacle_resource_of(s, element);
        return is_kept_from_node(s, &r, n);
    }
    bool found = false;
    CIB_FOREACH (part, element, NULL) {
        found = found || obstacle_hinders(s, part, n);
    }
    return found;
}

static struct obstacle check_tie(const struct obstacle_search *s, const struct tie *t)
{
    if (t->kind == TIE_AFTER ||
        (obstacle_count_partners(s, t, s->node) > 0) == (t->kind == TIE_WITH))
        return (struct obstacle){0};
    struct obstacle o = {.kind = t->kind == TIE_WITH ? OBSTACLE_AWAY : OBSTACLE_APART,
                         .subject = obstacle_element_name(t->other),
                         .is_promoted = t->role == CIB_PROMOTED,
                         .shared = t->shared,
                         .colocation = t->constraint};
    const bool is_hindered = !t->shared && obstacle_hinders(s, t->other, s->node);
    /* A partner that runs comes along only if the resource has influence on it. One that avoids the
     * resource gives way. */
    if (t->kind == TIE_WITH)
        o.may_pass = !is_hindered && (t->has_influence || obstacle_count_partners(s, t, NULL) == 0);
    else
        o.may_pass = is_hindered || t->kind == TIE_AVOIDED;
    return o;
}

static struct obstacle find_colocation_obstacle(const struct obstacle_search *s)
{
    struct obstacle found = {0};
    TIES_FOREACH (t, s) {
        const struct obstacle o = check_tie(s, t);
        if (o.kind && (!found.kind || (found.may_pass && !o.may_pass)))
            found = o;
    }
    return found;
}

/* ---- capacity ---- */

static int64_t read_use(const struct obstacle_search *s, const struct cib_resource *r,
                        const char *name)
{
    const xmlNode *const from[] = {r->xml, r->template_};
    const char *value = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(from) && !value; i++)
        value = obstacle_option(s, from[i], "utilization", name);
    return CLAMP(cib_number(value, 0), 0, INT32_MAX);
}

static int64_t read_priority(const struct obstacle_search *s, const struct cib_resource *r)
{
    return cib_number(obstacle_meta(s, obstacle_outermost(r->xml), "priority"), 0);
}

/* Unlike with attributes, the scheduler takes a transient value only if none is configured. */
static int64_t read_capacity(const struct obstacle_search *s, const char *name)
{
    const xmlNode *const from[] = {s->node->xml, cib_first(s->node->state, "transient_attributes")};
    const char *value = NULL;
    for (size_t i = 0; i < ARRAY_SIZE(from) && !value; i++)
        value = obstacle_option(s, from[i], "utilization", name);
    return CLAMP(cib_number(value, 0), 0, INT32_MAX);
}

/* Resources with a lower priority make room, and so do those that leave the node. */
static struct obstacle check_capacity(const struct obstacle_search *s, const char *name)
{
    const int64_t need = read_use(s, s->r, name);
    int64_t left = read_capacity(s, name), freed = 0;
    for (size_t i = 0; need > 0 && i < s->state->resource_count; i++) {
        const struct cib_resource *other = &s->state->resources[i];
        const int64_t use =
            other != s->r && is_active_on(other, s->node) ? read_use(s, other, name) : 0;
        left -= use;
        if (use > 0 && (read_priority(s, other) < read_priority(s, s->r) ||
                        is_kept_from_node(s, other, s->node)))
            freed += use;
    }
    return (struct obstacle){.kind = need > left ? OBSTACLE_CAPACITY : OBSTACLE_NONE,
                             .subject = name,
                             .may_pass = need <= left + freed};
}

static struct obstacle find_lack_of_room(const struct obstacle_search *s)
{
    const char *strategy = obstacle_cluster_option(s->state, "placement-strategy");
    const xmlNode *const from[] = {s->r->xml, s->r->template_};
    for (size_t i = 0; strategy && strcmp(strategy, "default") != 0 && i < ARRAY_SIZE(from); i++) {
        CIB_FOREACH (set, from[i], "utilization") {
            CIB_FOREACH (pair, cib_resolve(set, NULL), "nvpair") {
                const struct obstacle o = check_capacity(s, cib_pair_field(pair, "name", NULL));
                if (o.kind)
                    return o;
            }
        }
    }
    return (struct obstacle){0};
}

/* Returns an obstacle if the node has as many instances of a clone, or replicas of a bundle, as it
 * may have. */
static struct obstacle find_too_many_instances(const struct obstacle_search *s)
{
    const xmlNode *top = obstacle_outermost(obstacle_element_of(s, s->r));
    const bool is_bundle = cib_is(top, "bundle");
    const char *limit = is_bundle ? NULL : obstacle_meta(s, top, "clone-node-max");
    int64_t count = 0;
    CIB_FOREACH (container, is_bundle ? top : NULL, NULL) {
        limit = limit ? limit : cib_attribute(container, "replicas-per-host");
    }
    for (size_t i = 0; s->r->is_instance && i < s->state->resource_count; i++) {
        const struct cib_resource *other = &s->state->resources[i];
        count += other->in == s->r->in && other->part == CIB_PART_RESOURCE &&
                 other->xml == s->r->xml && other->owner == s->node;
    }
    if (count == 0 || count < cib_number(limit, 1))
        return (struct obstacle){0};
    return (struct obstacle){.kind = OBSTACLE_CAPACITY,
                             .subject = is_bundle ? "capacity for replicas (replicas-per-host)"
                                                  : "capacity for instances (clone-node-max)"};
}

static struct obstacle find_obstacle_among_others(const struct obstacle_search *s)
{
    static obstacle_finder *const finders[] = {find_colocation_obstacle, find_lack_of_room,
                                               find_too_many_instances, NULL};
    return run_finders(s, finders);
}

struct obstacle obstacle_find(const struct obstacle_search *s)
{
    static obstacle_finder *const finders[] = {find_own_obstacle, find_obstacle_among_others, NULL};
    return run_finders(s, finders);
}

struct obstacle obstacle_among_others(const struct cluster_state *state, const xmlNode *cib,
                                      const struct cib_resource *r, const struct cib_node *n)
{
    struct obstacle_search s = obstacle_search_for(state, cib, r);
    g_autoptr(GArray) ties = obstacle_find_ties(&s);
    s.node = n;
    s.ties = ties;
    return find_obstacle_among_others(&s);
}

struct obstacle obstacle_on_node(const struct cluster_state *state, const xmlNode *cib,
                                 const struct cib_resource *r, const struct cib_node *n)
{
    struct obstacle_search s = obstacle_search_for(state, cib, r);
    s.node = n;
    const struct obstacle own = find_own_obstacle(&s);
    return own.kind ? own : obstacle_among_others(state, cib, r, n);
}

const struct cib_node *obstacle_unfenced_node(const struct cluster_state *state)
{
    for (size_t i = 0; state->fencing && i < state->node_count; i++)
        if (state->nodes[i].unclean && !state->nodes[i].internal)
            return &state->nodes[i];
    return NULL;
}
