/* SPDX-License-Identifier: MIT */
#include <strings.h>

#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/obstacle/internal.h"

/* Breaks ordering and colocation constraints into pairs, and finds those that can keep a resource
 * from starting. */

/* One side of a constraint: a <resource_set>, or the resource that an attribute names. */
struct tie_side {
    const xmlNode *set; /* NULL for an attribute */
    GPtrArray *elements;
    const char *role; /* role in a colocation, action in an order */
    bool is_sequential;
    guint from, to; /* range of the elements that take part */
};

struct tie_reader {
    const struct obstacle_search *search;
    const xmlNode *constraint;
    GArray *ties;
    bool is_optional; /* reads the colocations with a finite positive score instead */
};

static struct tie_side read_named_side(const struct tie_reader *t, const char *name,
                                       const char *role)
{
    struct tie_side side = {.elements = g_ptr_array_new(),
                            .role = cib_attribute(t->constraint, role)};
    obstacle_expand_name(t->search, cib_attribute(t->constraint, name), side.elements);
    side.to = side.elements->len;
    return side;
}

static struct tie_side read_set_side(const struct tie_reader *t, const xmlNode *set,
                                     const char *role)
{
    struct tie_side side = {.set = set,
                            .elements = g_ptr_array_new(),
                            .role = cib_attribute(set, role),
                            .is_sequential = cib_true(cib_attribute(set, "sequential"), true)};
    CIB_FOREACH (reference, set, "resource_ref") {
        obstacle_expand_name(t->search, cib_attribute(reference, "id"), side.elements);
    }
    side.to = side.elements->len;
    return side;
}

static struct tie_side narrow_side(struct tie_side side, guint from, guint to)
{
    side.from = from;
    side.to = MIN(to, side.elements->len);
    return side;
}

/* Other sets are tied only to one end of a sequential set. */
static struct tie_side first_of_side(struct tie_side side)
{
    return side.is_sequential ? narrow_side(side, 0, 1) : side;
}

static struct tie_side last_of_side(struct tie_side side)
{
    return side.is_sequential && side.to > 0 ? narrow_side(side, side.to - 1, side.to) : side;
}

static enum cib_role read_tie_role(const char *role)
{
    if (are_same_text(role, "Promoted") || are_same_text(role, "Master") ||
        are_same_text(role, "promote"))
        return CIB_PROMOTED;
    return are_same_text(role, "Unpromoted") || are_same_text(role, "Slave") ? CIB_UNPROMOTED
                                                                             : CIB_STARTED;
}

static bool has_roles(const struct obstacle_search *s, const xmlNode *element)
{
    return cib_is(element, "master") || cib_is(element, "bundle") ||
           cib_true(obstacle_meta(s, element, "promotable"), false);
}

/* The score of a colocation counts once for a whole group, so only its first member stands for
 * it. */
static bool stands_for(const struct cib_resource *r, const xmlNode *element)
{
    if (cib_first(element, "group"))
        element = cib_first(element, "group");
    return r->xml && (r->xml == element || r->xml == cib_first(element, "primitive"));
}

/* Adds a tie to each element of `other` if the resource is in `own`. */
static void add_ties(const struct tie_reader *t, struct tie_side own, struct tie_side other,
                     struct tie tie)
{
    const struct obstacle_search *s = t->search;
    bool is_own = false;
    for (guint i = own.from; i < own.to && !is_own; i++)
        is_own = t->is_optional ? stands_for(s->r, own.elements->pdata[i])
                                : obstacle_is_within(s, own.elements->pdata[i]);
    tie.role = read_tie_role(other.role);
    tie.constraint = cib_attribute(t->constraint, "id");
    for (guint i = other.from; is_own && i < other.to; i++) {
        tie.other = other.elements->pdata[i];
        if (!obstacle_is_within(s, tie.other) &&
            (tie.role == CIB_STARTED || has_roles(s, tie.other)))
            g_array_append_val(t->ties, tie);
    }
}

/* ---- orders ---- */

static bool is_mandatory(const xmlNode *order)
{
    const char *kind = cib_attribute(order, "kind"), *score = cib_attribute(order, "score");
    return kind ? strcmp(kind, "Mandatory") == 0 : !score || cib_number(score, 0) != 0;
}

/* A stop or demotion that does not happen holds nothing up. */
static void add_order(const struct tie_reader *t, struct tie_side first, struct tie_side then,
                      const xmlNode *choice)
{
    if ((!then.role || strcmp(then.role, "start") == 0) &&
        (!first.role || strcmp(first.role, "start") == 0 || strcmp(first.role, "promote") == 0))
        add_ties(t, then, first,
                 (struct tie){.kind = TIE_AFTER,
                              .choice = choice,
                              .is_symmetrical =
                                  cib_true(cib_attribute(t->constraint, "symmetrical"), true)});
}

static void read_order_set(const struct tie_reader *t, const struct tie_side *before,
                           struct tie_side set)
{
    for (guint i = 1; set.is_sequential && i < set.to; i++)
        add_order(t, narrow_side(set, i - 1, i), narrow_side(set, i, i + 1), NULL);
    if (!before)
        return;
    if (cib_true(cib_attribute(before->set, "require-all"), true))
        add_order(t, last_of_side(*before), first_of_side(set), NULL);
    else
        add_order(t, *before, set, before->set);
}

/* ---- colocations ---- */

static void add_colocation(const struct tie_reader *t, struct tie_side dependent,
                           struct tie_side primary, const char *score_text)
{
    const struct obstacle_search *s = t->search;
    const int64_t score = cib_number(score_text, 0);
    const char *influence = cib_attribute(t->constraint, "influence"),
               *shared = cib_attribute(t->constraint, "node-attribute");
    const bool is_finite = score > -CIB_INFINITY && score < CIB_INFINITY;
    if (t->is_optional ? !is_finite || score <= 0 : is_finite)
        return;
    struct tie tie = {
        .score = score,
        .kind = score > 0 ? TIE_WITH : TIE_APART,
        .shared = are_same_text(shared, "#uname") ? NULL : shared,
        .has_influence = cib_true(
            influence ? influence : obstacle_meta(s, obstacle_element_of(s, s->r), "critical"),
            true)};
    /* A constraint for one role of a promotable clone decides only about promotions. */
    if (read_tie_role(dependent.role) == CIB_STARTED)
        add_ties(t, dependent, primary, tie);
    tie.kind = TIE_AVOIDED;
    if (score < 0 && read_tie_role(primary.role) == CIB_STARTED)
        add_ties(t, primary, dependent, tie);
}

/* Within a set each resource follows the one before it, but a set follows the one after it. */
static void read_colocation_set(const struct tie_reader *t, const struct tie_side *before,
                                struct tie_side set)
{
    const char *score = cib_attribute(t->constraint, "score"),
               *own = cib_attribute(set.set, "score"), *inner = own ? own : score;
    const bool is_apart = cib_number(inner, 0) < 0;
    for (guint i = 1; set.is_sequential && i < set.to; i++) {
        const struct tie_side earlier = narrow_side(set, is_apart ? 0 : i - 1, i),
                              later = narrow_side(set, i, i + 1);
        if (!is_apart && cib_has(set.set, "ordering", "listed"))
            add_colocation(t, earlier, later, inner);
        else
            add_colocation(t, later, earlier, inner);
    }
    if (before)
        add_colocation(t, first_of_side(*before), last_of_side(set), score);
}

/* ---- both ---- */

static void read_tie_sets(const struct tie_reader *t, bool is_order)
{
    struct tie_side before = {0};
    CIB_FOREACH (each, t->constraint, "resource_set") {
        const struct tie_side set =
            read_set_side(t, cib_resolve(each, NULL), is_order ? "action" : "role");
        (is_order ? read_order_set : read_colocation_set)(t, before.elements ? &before : NULL, set);
        g_clear_pointer(&before.elements, g_ptr_array_unref);
        before = set;
    }
    g_clear_pointer(&before.elements, g_ptr_array_unref);
}

static void read_tie_pair(const struct tie_reader *t, bool is_order)
{
    struct tie_side own = is_order ? read_named_side(t, "then", "then-action")
                                   : read_named_side(t, "rsc", "rsc-role"),
                    other = is_order ? read_named_side(t, "first", "first-action")
                                     : read_named_side(t, "with-rsc", "with-rsc-role");
    if (is_order) {
        own.role = own.role ? own.role : other.role;
        add_order(t, other, own, NULL);
    } else {
        add_colocation(t, own, other, cib_attribute(t->constraint, "score"));
    }
    g_ptr_array_unref(own.elements);
    g_ptr_array_unref(other.elements);
}

static GArray *read_ties(const struct obstacle_search *s, bool is_optional)
{
    struct tie_reader t = {.search = s,
                           .is_optional = is_optional,
                           .ties = g_array_new(FALSE, FALSE, sizeof(struct tie))};
    CIB_FOREACH (c, cib_first(s->configuration, "constraints"), NULL) {
        const bool is_order = cib_is(c, "rsc_order");
        t.constraint = c;
        if (is_order ? is_optional || !is_mandatory(c) : !cib_is(c, "rsc_colocation"))
            continue;
        if (cib_first(c, "resource_set"))
            read_tie_sets(&t, is_order);
        else
            read_tie_pair(&t, is_order);
    }
    return t.ties;
}

GArray *obstacle_find_ties(const struct obstacle_search *s)
{
    return read_ties(s, false);
}

void obstacle_add_pulls(const struct cluster_state *state, const xmlNode *cib,
                        const struct cib_resource *r, json_t *pulls)
{
    struct obstacle_search s = obstacle_search_for(state, cib, r);
    g_autoptr(GArray) ties = read_ties(&s, true);
    s.ties = ties;
    TIES_FOREACH (t, &s) {
        const xmlNode *top = obstacle_outermost(t->other);
        const char *id = cib_attribute(top, "id");
        if (!id || !t->has_influence || obstacle_has_instances(top))
            continue;
        const int64_t sum = json_integer_value(json_object_get(pulls, id)) + t->score;
        json_set_value(pulls, id, json_integer(MIN(sum, CIB_INFINITY - 1)));
    }
}

const xmlNode *obstacle_predecessor(const struct obstacle_search *s)
{
    const xmlNode *own = s->r->xml, *group = own ? own->parent : NULL, *before = NULL;
    if (!cib_is(group, "group") || !cib_true(obstacle_meta(s, group, "ordered"), true))
        return NULL;
    for (const xmlNode *n = cib_first(group, "primitive"); n && n != own;
         n = cib_next(n, "primitive"))
        before = n;
    return before;
}

/* ---- the other resource ---- */

/* Returns the <primitive> that stands for an element. A group runs when its last member does, but
 * an order does not wait for members that are switched off, and the first member is enough to keep
 * a resource away. */
static const xmlNode *find_last_primitive(const struct obstacle_search *s, const struct tie *t,
                                          const xmlNode *element)
{
    const xmlNode *last = cib_is(element, "primitive") ? element : NULL;
    CIB_FOREACH (n, last ? NULL : element, NULL) {
        const xmlNode *found = find_last_primitive(s, t, n);
        if (found && (!last || t->kind == TIE_WITH ||
                      (t->kind == TIE_AFTER && !obstacle_is_switched_off(s, found))))
            last = found;
    }
    return last;
}

static bool is_same_place(const struct tie *t, const struct cib_node *a, const struct cib_node *b)
{
    if (!t->shared || !a)
        return a == b;
    const char *x = cib_node_attribute(a, t->shared), *y = cib_node_attribute(b, t->shared);
    return x && y ? strcasecmp(x, y) == 0 : x == y;
}

size_t obstacle_count_partners(const struct obstacle_search *s, const struct tie *t,
                               const struct cib_node *n)
{
    const xmlNode *last = find_last_primitive(s, t, t->other);
    size_t count = 0;
    for (size_t i = 0; i < s->state->resource_count; i++) {
        const struct cib_resource *r = &s->state->resources[i];
        if (r->role == CIB_STOPPED || (t->role != CIB_STARTED && r->role != t->role))
            continue;
        if (r->condition == CIB_FAILED && (t->kind == TIE_AFTER || t->kind == TIE_WITH))
            continue;
        if (last ? obstacle_element_of(s, r) != last
                 : r->part != CIB_PART_RESOURCE || !cib_has(t->other, "id", r->group))
            continue;
        bool is_there = !n || is_same_place(t, r->owner, n);
        for (size_t k = 0; k < r->node_count && !is_there; k++)
            is_there = is_same_place(t, r->nodes[k], n);
        count += is_there;
    }
    return count;
}

/* ---- the order of stops ---- */

/* Returns whether `provider` stops only after the resource of the search, directly or through other
 * active resources. */
static bool stops_before(struct obstacle_search s, const struct cib_resource *provider,
                         bool *is_seen)
{
    g_autoptr(GArray) ties = obstacle_find_ties(&s);
    const xmlNode *before = obstacle_predecessor(&s);
    s.ties = ties;
    for (size_t i = 0; i < s.state->resource_count; i++) {
        const struct cib_resource *r = &s.state->resources[i];
        const struct obstacle_search other = obstacle_search_for(s.state, s.cib, r);
        if (is_seen[i] || r->role == CIB_STOPPED || !r->xml)
            continue;
        /* Instances of clones may be tied only on their own node. */
        if (r->is_instance && s.r->is_instance && r->owner != s.r->owner)
            continue;
        is_seen[i] = r->xml == before;
        TIES_FOREACH (t, &s) {
            is_seen[i] = is_seen[i] ||
                         (t->is_symmetrical && !t->choice && obstacle_is_within(&other, t->other));
        }
        if (is_seen[i] && (r == provider || stops_before(other, provider, is_seen)))
            return true;
    }
    return false;
}

static bool is_blocked_by_failure(const struct cib_resource *r)
{
    return r->blocked && r->failed;
}

static bool is_active_unmanaged(const struct cib_resource *r)
{
    return !r->managed && r->role != CIB_STOPPED && r->xml;
}

static const struct cib_resource *find_dependent(const struct cluster_state *s, const xmlNode *cib,
                                                 const struct cib_resource *r,
                                                 bool (*counts)(const struct cib_resource *))
{
    g_autofree bool *is_seen = g_new0(bool, s->resource_count);
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *other = &s->resources[i];
        if (counts(other) && other != r &&
            stops_before(obstacle_search_for(s, cib, other), r, is_seen))
            return other;
    }
    return NULL;
}

const struct cib_resource *obstacle_blocked_dependent(const struct cluster_state *s,
                                                      const xmlNode *cib,
                                                      const struct cib_resource *r)
{
    return find_dependent(s, cib, r, is_blocked_by_failure);
}

const struct cib_resource *obstacle_unmanaged_dependent(const struct cluster_state *s,
                                                        const xmlNode *cib,
                                                        const struct cib_resource *r)
{
    return find_dependent(s, cib, r, is_active_unmanaged);
}
