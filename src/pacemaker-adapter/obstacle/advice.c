/* SPDX-License-Identifier: MIT */
#include "base/quote.h"
#include "base/text.h"
#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/obstacle/internal.h"

/* Says how to remove an obstacle. Commands have a form that can be pasted into a shell. */

const char *obstacle_resource_name(const struct cib_resource *r)
{
    const bool has_own_name = strcmp(r->id, r->name) == 0 && !r->is_copy;
    const char *name = has_own_name ? cib_plain_meta(r->xml, "clusapi-name") : NULL;
    return name ? name : r->name;
}

bool obstacle_is_leftover(const char *constraint)
{
    return g_str_has_prefix(constraint, "cli-ban-") ||
           g_str_has_prefix(constraint, "cli-prefer-") || g_str_has_prefix(constraint, CIB_MOVE);
}

const char *obstacle_advise_safeguard(const char *constraint)
{
    return g_str_has_prefix(constraint, "drbd-fence-by-handler")
               ? "the data there is outdated: repair the replication, and DRBD lifts the ban after "
                 "the resync"
               : NULL;
}

/* Returns how many sets of an element have an option. One that gives it this value now is stored in
 * `deciding`. */
static unsigned count_sets_with(const struct obstacle_search *s, const xmlNode *owner,
                                const char *kind, const char *name, const char *value,
                                const xmlNode **deciding)
{
    unsigned count = 0;
    CIB_FOREACH (each, owner, kind) {
        const xmlNode *set = cib_resolve(each, NULL);
        CIB_FOREACH (pair, cib_pairs(set), "nvpair") {
            if (!are_same_text(cib_pair_field(pair, "name", NULL), name))
                continue;
            count++;
            if (are_same_text(cib_pair_field(pair, "value", NULL), value) &&
                cib_set_applies(set, s->state->now))
                *deciding = set;
        }
    }
    return count;
}

/* Returns the set that decides a meta attribute, if a value that crm_resource writes may not
 * replace it. Otherwise returns NULL. */
static const xmlNode *find_overriding_set(const struct obstacle_search *s, const char *name)
{
    const xmlNode *own = obstacle_element_of(s, s->r), *set = NULL;
    const char *value = obstacle_meta(s, own, name);
    count_sets_with(s, cib_template_of(own), META, name, value, &set);
    if (set)
        return cib_number(cib_attribute(set, "score"), 0) > 0 ? set : NULL;
    for (const xmlNode *n = own; !set && n && !cib_is(n, "resources"); n = n->parent)
        if (count_sets_with(s, n, META, name, value, &set) > 1 && set)
            return set;
    return NULL;
}

/* Returns the id of the element on which to change a meta attribute: the nearest one that has it. A
 * value from a template or from the defaults is overridden on the resource itself, because other
 * resources share it. */
static const char *find_owner_of_meta(const struct obstacle_search *s, const char *name)
{
    const xmlNode *own = obstacle_element_of(s, s->r);
    const char *value = obstacle_meta(s, own, name);
    for (const xmlNode *n = own; value && n && !cib_is(n, "resources"); n = n->parent)
        if (obstacle_option(s, n, "meta_attributes", name) == value)
            return cib_attribute(n, "id");
    return own ? cib_attribute(own, "id") : s->r->id;
}

static struct obstacle_advice advise_meta(const struct obstacle_search *s, const char *state,
                                          const char *name, const char *value)
{
    const xmlNode *set = find_overriding_set(s, name);
    if (set)
        return (struct obstacle_advice){
            .is_predicate = true,
            .text = text_format("is %s; change %s in the set %s with " CIB_EDITORS, state, name,
                                cib_attribute(set, "id"))};
    return (struct obstacle_advice){
        .is_predicate = true,
        .text = text_format("is %s", state),
        .command =
            text_format("crm_resource --resource %s --meta --set-parameter %s --parameter-value %s",
                        shell_escaped(find_owner_of_meta(s, name)), name, value)};
}

static bool is_node_absent(const struct cib_node *n)
{
    return !n->online || n->stopping;
}

static bool has_resource_of_group(const struct cib_node *n, const struct cib_group *g)
{
    for (const struct cib_resource *r = n->in->resources;
         r < n->in->resources + n->in->resource_count; r++)
        for (size_t i = 0; i < r->node_count; i++)
            if (r->nodes[i] == n && (!g || r->in == g))
                return true;
    return false;
}

/* Without fencing, Pacemaker does not show what an absent node has left running. */
const struct cib_node *obstacle_find_absent_host(const struct cluster_state *s,
                                                 const struct cib_group *g)
{
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const bool is_suspect = n->kind == CIB_NODE_MEMBER && (!g || !s->fencing);
        if (is_node_absent(n) && !n->internal && (is_suspect || has_resource_of_group(n, g)))
            return n;
    }
    return NULL;
}

/* Replaces the command by a sentence if `absent` is not NULL. */
static struct obstacle_advice defer_advice(struct obstacle_advice advice,
                                           const struct cib_node *absent)
{
    if (!absent || !advice.text)
        return advice;
    _cleanup_free_ char *text = advice.text;
    free(advice.command);
    return (struct obstacle_advice){
        .is_predicate = advice.is_predicate,
        .text = text_format("%s; end that only while Pacemaker runs on %s", text, absent->name)};
}

/* Without the name of a set, crm_attribute deletes nothing if several sets have the option. */
static struct obstacle_advice advise_cluster_maintenance(const struct obstacle_search *s)
{
    const char *name = "maintenance-mode";
    const xmlNode *set = NULL;
    const unsigned count =
        count_sets_with(s, cib_first(s->configuration, "crm_config"), "cluster_property_set", name,
                        obstacle_cluster_option(s->state, name), &set);
    const bool names_set = set && count > 1;
    return (struct obstacle_advice){
        .text = strdup("the whole cluster is in maintenance mode"),
        .command = text_format(
            "crm_attribute %s%s%s--name %s --delete", names_set ? "--set-name " : "",
            names_set ? shell_escaped(cib_attribute(set, "id")) : "", names_set ? " " : "", name)};
}

struct obstacle_advice obstacle_advise_node(const struct cluster_state *state, const xmlNode *cib,
                                            const struct cib_node *n)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, NULL);
    const bool is_transient = obstacle_option(&s, cib_first(n->state, "transient_attributes"),
                                              "instance_attributes", "maintenance");
    if (cib_true(cib_node_attribute(n, "maintenance"), false)) {
        const struct obstacle_advice advice = {
            .text = text_format("%s is in maintenance", n->name),
            .command =
                text_format("crm_attribute --node %s --name maintenance %s--delete",
                            shell_escaped(n->name), is_transient ? "--lifetime reboot " : "")};
        return defer_advice(advice, is_node_absent(n) ? n : NULL);
    }
    /* A remote node is in maintenance while its connection is unmanaged. */
    for (size_t i = 0; i < state->resource_count; i++) {
        const struct cib_resource *r = &state->resources[i];
        if (r->part != CIB_PART_CONNECTION || strcmp(r->id, n->name) != 0)
            continue;
        struct cib_resource connection = *r;
        if (n->kind == CIB_NODE_REMOTE || (r->node_count > 0 && r->nodes[0] == n))
            connection.node_count = 0;
        struct obstacle_advice advice = obstacle_advise_unmanaged(state, cib, &connection);
        _cleanup_free_ char *why = advice.text;
        advice.text = why ? text_format("the connection to %s is not managed: %s%s", n->name,
                                        advice.is_predicate ? "it " : "", why)
                          : NULL;
        advice.is_predicate = false;
        return advice;
    }
    return (struct obstacle_advice){0};
}

static struct obstacle_advice advise_unmanaged_resource(const struct cluster_state *state,
                                                        const xmlNode *cib,
                                                        const struct cib_resource *r)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, r);
    if (r->orphan) {
        const char *option = obstacle_cluster_option(state, "stop-removed-resources")
                                 ? "stop-removed-resources"
                                 : "stop-orphan-resources";
        if (!cib_true(obstacle_cluster_option(state, option), true))
            return (struct obstacle_advice){
                .is_predicate = true,
                .text = strdup("is no longer configured"),
                .command = text_format("crm_attribute --name %s --delete", option),
                .effect = "has Pacemaker stop all such resources"};
    }
    /* The API has a maintenance mode only for resources that are online. */
    if (r->maintenance && r->condition == CIB_ONLINE && !r->is_instance && r->xml)
        return (struct obstacle_advice){
            .is_predicate = true,
            .text = strdup("is in maintenance"),
            .command = text_format("clusport resource maintenance %s off",
                                   shell_escaped_name(obstacle_resource_name(r)))};
    if (cib_true(obstacle_meta(&s, obstacle_element_of(&s, r), "maintenance"), false))
        return advise_meta(&s, "in maintenance", "maintenance", "false");
    return advise_meta(&s, "unmanaged", "is-managed", "true");
}

struct obstacle_advice obstacle_advise_unmanaged(const struct cluster_state *state,
                                                 const xmlNode *cib, const struct cib_resource *r)
{
    const struct obstacle_search s = obstacle_search_for(state, cib, r);
    if (state->maintenance)
        return defer_advice(advise_cluster_maintenance(&s), obstacle_find_absent_host(state, NULL));
    for (size_t i = 0; i < r->node_count; i++)
        if (r->nodes[i]->maintenance && !r->nodes[i]->internal)
            return obstacle_advise_node(state, cib, r->nodes[i]);
    return defer_advice(advise_unmanaged_resource(state, cib, r),
                        obstacle_find_absent_host(state, r->in));
}

char *obstacle_explain_unmanaged(const struct cluster_state *state, const xmlNode *cib,
                                 const struct cib_resource *r)
{
    const struct obstacle_advice advice = obstacle_advise_unmanaged(state, cib, r);
    _cleanup_free_ char *text = advice.text;
    _cleanup_free_ char *command = advice.command;
    const char *subject = advice.is_predicate ? "it " : "";
    if (!text || !command)
        return text ? text_format("%s%s", subject, text) : NULL;
    return text_format("%s%s; '%s' %s", subject, text, command,
                       advice.effect ? advice.effect : "ends that");
}
