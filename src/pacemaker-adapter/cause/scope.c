/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/scope.h"

#include <string.h>

#include "pacemaker-adapter/cib/option.h"

static const xmlNode *find_scope_section(const struct scope *s, const char *name)
{
    return cib_first(cib_first(s->cib, "configuration"), name);
}

static bool is_resource_element(const xmlNode *n)
{
    return cib_is(n, "primitive") || cib_is(n, "group") || cib_is(n, "clone") ||
           cib_is(n, "master") || cib_is(n, "bundle") || cib_is(n, "template");
}

/* ---- the index ---- */

static void index_group(struct scope *s, const char *id, const char *group)
{
    if (!id || !group)
        return;
    char *key = g_strndup(id, strcspn(id, ":"));
    GPtrArray *groups = g_hash_table_lookup(s->groups, key);
    if (groups)
        g_free(key);
    else
        g_hash_table_insert(s->groups, key, groups = g_ptr_array_new());
    g_ptr_array_add(groups, (char *)group);
}

/* The state lists primitives, but no stopped instances of clones. */
static void index_nested_resources(struct scope *s, const xmlNode *n, const char *group)
{
    if (!is_resource_element(n))
        return;
    index_group(s, cib_attribute(n, "id"), group);
    index_group(s, cib_attribute(n, "template"), group);
    CIB_FOREACH (child, n, NULL) {
        index_nested_resources(s, child, group);
    }
}

static void free_group_list(void *list)
{
    g_ptr_array_unref(list);
}

void scope_index(struct scope *s)
{
    s->groups = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, free_group_list);
    SCOPE_FOREACH_RESOURCE (r, s) {
        index_group(s, r->id, r->group);
        index_group(s, cib_attribute(r->template_, "id"), r->group);
    }
    for (size_t i = 0; i < s->state->group_count; i++)
        index_nested_resources(s, s->state->groups[i].xml, s->state->groups[i].id);
    CIB_FOREACH (tag, find_scope_section(s, "tags"), "tag") {
        g_autoptr(GHashTable) set = g_hash_table_new(g_str_hash, g_str_equal);
        CIB_FOREACH (reference, tag, "obj_ref") {
            scope_add_named(s, cib_attribute(reference, "id"), set);
        }
        g_autoptr(GList) groups = g_hash_table_get_keys(set);
        for (const GList *g = groups; g; g = g->next)
            index_group(s, cib_attribute(tag, "id"), g->data);
    }
}

struct scope *scope_create(const struct timeline *t, struct moment moment)
{
    struct scope *s = g_new0(struct scope, 1);
    s->cib = timeline_rebuild(t, moment.position);
    if (!s->cib || cib_state_create(s->cib, moment.time, &s->state) < 0) {
        scope_destroy(s);
        return NULL;
    }
    scope_index(s);
    return s;
}

void scope_destroy(struct scope *s)
{
    if (!s)
        return;
    g_clear_pointer(&s->groups, g_hash_table_destroy);
    cib_state_destroy(s->state);
    timeline_free_cib(s->cib);
    g_free(s);
}

const struct cib_node *scope_find_node(const struct scope *s, const char *id)
{
    for (size_t i = 0; i < s->state->node_count; i++)
        if (g_strcmp0(s->state->nodes[i].id, id) == 0)
            return &s->state->nodes[i];
    return NULL;
}

const xmlNode *scope_find_parent(const xmlNode *element)
{
    return element->parent && element->parent->type == XML_ELEMENT_NODE ? element->parent : NULL;
}

const xmlNode *scope_find_constraint(const xmlNode *element)
{
    while (element && !cib_is(scope_find_parent(element), "constraints"))
        element = scope_find_parent(element);
    return element;
}

const xmlNode *scope_find_resource(const xmlNode *element)
{
    while (element && !is_resource_element(element))
        element = scope_find_parent(element);
    return element;
}

/* ---- sets of groups ---- */

void scope_add_named(const struct scope *s, const char *id, GHashTable *set)
{
    const GPtrArray *groups = id ? g_hash_table_lookup(s->groups, id) : NULL;
    for (guint i = 0; groups && i < groups->len; i++)
        g_hash_table_add(set, groups->pdata[i]);
}

static void add_matching_groups(const struct scope *s, const char *pattern, GHashTable *set)
{
    const bool is_inverted = *pattern == '!';
    g_autoptr(GRegex) regex = g_regex_new(pattern + is_inverted, 0, 0, NULL);
    for (size_t i = 0; regex && i < s->state->group_count; i++)
        if (!g_regex_match(regex, s->state->groups[i].id, 0, NULL) == is_inverted)
            g_hash_table_add(set, (char *)s->state->groups[i].id);
}

static void add_constrained_groups(const struct scope *s, const xmlNode *constraint,
                                   GHashTable *set)
{
    static const char *const attributes[] = {"rsc", "with-rsc", "first", "then"};
    for (size_t i = 0; i < ARRAY_SIZE(attributes); i++)
        scope_add_named(s, cib_attribute(constraint, attributes[i]), set);
    if (cib_attribute(constraint, "rsc-pattern"))
        add_matching_groups(s, cib_attribute(constraint, "rsc-pattern"), set);
    CIB_FOREACH (resources, constraint, "resource_set") {
        CIB_FOREACH (reference, resources, "resource_ref") {
            scope_add_named(s, cib_attribute(reference, "id"), set);
        }
    }
}

void scope_add_configured(const struct scope *s, const xmlNode *element, GHashTable *set)
{
    add_constrained_groups(s, scope_find_constraint(element), set);
    scope_add_named(s, cib_attribute(scope_find_resource(element), "id"), set);
}

void scope_add_hosted(const struct scope *s, const char *node_id, GHashTable *set)
{
    SCOPE_FOREACH_RESOURCE (r, s) {
        for (size_t i = 0; i < r->node_count; i++)
            if (strcmp(r->nodes[i]->id, node_id) == 0)
                g_hash_table_add(set, (char *)r->group);
    }
}

static void add_groups_testing(const struct scope *s, const xmlNode *parent, const char *attribute,
                               GHashTable *set)
{
    CIB_FOREACH (n, parent, NULL) {
        if (cib_has(n, "attribute", attribute) || cib_has(n, "score-attribute", attribute) ||
            cib_has(n, "node-attribute", attribute))
            scope_add_configured(s, n, set);
        add_groups_testing(s, n, attribute, set);
    }
}

void scope_add_testing(const struct scope *s, const char *attribute, GHashTable *set)
{
    add_groups_testing(s, cib_first(s->cib, "configuration"), attribute, set);
}

void scope_add_located(const struct scope *s, GHashTable *set)
{
    CIB_FOREACH (constraint, find_scope_section(s, "constraints"), "rsc_location") {
        add_constrained_groups(s, constraint, set);
    }
}

/* ---- ties ---- */

struct tie_search {
    const struct scope *scope;
    const struct replay *replay; /* may be NULL */
    GHashTable *affected, *seen;
    GArray *chains; /* of struct tie, the shortest first */
};

static bool has_planned_stop(const struct replay *v, const struct cib_resource *r)
{
    g_autofree char *id = g_strndup(r->id, strcspn(r->id, ":"));
    return r->owner && replay_has_stop_on(v, id, r->owner->name);
}

/* An unpromoted instance does not count, because its neighbors may need the primary elsewhere. */
static bool stops_only_elsewhere(const struct tie_search *search, const char *clone,
                                 const struct cib_node *host)
{
    bool serves = false, stops = false;
    SCOPE_FOREACH_RESOURCE (r, search->scope) {
        if (!r->is_instance || r->part != CIB_PART_RESOURCE || strcmp(r->group, clone) != 0)
            continue;
        const bool has_stop = has_planned_stop(search->replay, r);
        if (r->owner == host &&
            (has_stop || r->condition != CIB_ONLINE || r->role == CIB_UNPROMOTED))
            return false;
        serves |= r->owner == host;
        stops |= has_stop;
    }
    return serves && stops;
}

/* A plain resource needs only the instance on its own node. Another clone may need all of them. */
static bool is_spared_by_clone(const struct tie_search *search, const char *group,
                               const char *clone)
{
    bool is_spared = false;
    SCOPE_FOREACH_RESOURCE (r, search->scope) {
        if (!r->owner || r->role == CIB_STOPPED || strcmp(r->group, group) != 0)
            continue;
        if (r->is_instance || !stops_only_elsewhere(search, clone, r->owner))
            return false;
        is_spared = true;
    }
    return is_spared;
}

static void extend_chain(struct tie_search *search, struct tie chain, GHashTable *next,
                         const char *constraint)
{
    g_autoptr(GList) groups = g_hash_table_get_keys(next);
    for (const GList *g = groups; g; g = g->next) {
        if (!g_hash_table_contains(search->affected, g->data) ||
            g_hash_table_contains(search->seen, g->data) ||
            (search->replay && is_spared_by_clone(search, chain.root, g->data)))
            continue;
        g_hash_table_add(search->seen, g->data);
        const struct tie longer = {.group = chain.group ? chain.group : g->data,
                                   .constraint = chain.group ? chain.constraint : constraint,
                                   .root = g->data};
        g_array_append_val(search->chains, longer);
    }
}

/* A colocation pulls in both directions. An order disturbs only what comes later. */
static void extend_by_constraints(const struct scope *s, struct tie_search *search,
                                  struct tie chain)
{
    g_autoptr(GHashTable) tied = g_hash_table_new(g_str_hash, g_str_equal);
    CIB_FOREACH (constraint, find_scope_section(s, "constraints"), NULL) {
        if (!cib_is(constraint, "rsc_colocation") && !cib_is(constraint, "rsc_order"))
            continue;
        g_hash_table_remove_all(tied);
        scope_add_named(s, cib_attribute(constraint, "first"), tied);
        if (g_hash_table_contains(tied, chain.root))
            continue;
        add_constrained_groups(s, constraint, tied);
        if (g_hash_table_contains(tied, chain.root))
            extend_chain(search, chain, tied, cib_attribute(constraint, "id"));
    }
}

static void extend_by_guest_nodes(const struct scope *s, struct tie_search *search,
                                  struct tie chain)
{
    g_autoptr(GHashTable) hosts = g_hash_table_new(g_str_hash, g_str_equal);
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (strcmp(r->group, chain.root) != 0 || !r->owner || r->owner->kind != CIB_NODE_GUEST)
            continue;
        SCOPE_FOREACH_RESOURCE (host, s) {
            if (g_strcmp0(cib_plain_meta(host->xml, "remote-node"), r->owner->name) == 0)
                g_hash_table_add(hosts, (char *)host->group);
        }
    }
    extend_chain(search, chain, hosts, NULL);
}

struct tie scope_find_tie(const struct scope *s, const struct replay *v, const char *group,
                          GHashTable *affected, GHashTable *roots)
{
    g_autoptr(GHashTable) seen = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GArray) chains = g_array_new(FALSE, FALSE, sizeof(struct tie));
    struct tie_search search = {s, v, affected, seen, chains};
    const struct tie start = {.root = group};
    g_hash_table_add(seen, (char *)group);
    g_array_append_val(chains, start);
    for (guint i = 0; i < chains->len; i++) {
        const struct tie chain = g_array_index(chains, struct tie, i);
        if (chain.group && g_hash_table_contains(roots, chain.root))
            return chain;
        extend_by_guest_nodes(s, &search, chain);
        extend_by_constraints(s, &search, chain);
    }
    return (struct tie){0};
}

bool scope_needs_capacity(const struct scope *s, const char *group)
{
    const char *strategy =
        cib_option(find_scope_section(s, "crm_config"), "cluster_property_set",
                   "placement-strategy", NULL, &(struct cib_subject){.now = s->state->now});
    if (!strategy || strcmp(strategy, "default") == 0)
        return false;
    SCOPE_FOREACH_RESOURCE (r, s) {
        if (strcmp(r->group, group) == 0 &&
            (cib_first(r->xml, "utilization") || cib_first(r->template_, "utilization")))
            return true;
    }
    return false;
}
