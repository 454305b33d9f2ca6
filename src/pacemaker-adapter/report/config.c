/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/report/text.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/parking_ban.h"

/* ---- constraints as sentences ---- */

static void note_constraint(GHashTable *all, const char *id, const char *format, ...)
    _printf_(3, 4);

static void note_constraint(GHashTable *all, const char *id, const char *format, ...)
{
    if (!id)
        return;
    GString *notes = g_hash_table_lookup(all, id);
    va_list args;
    va_start(args, format);
    g_autofree char *note = g_strdup_vprintf(format, args);
    va_end(args);
    if (!notes) {
        notes = g_string_new(note);
        g_hash_table_insert(all, (void *)id, notes);
    } else {
        g_string_append_printf(notes, "; %s", note);
    }
}

static void note_location(GHashTable *all, const char *resource, const char *node,
                          const xmlNode *from)
{
    const char *score = cib_attribute(from, "score");
    const bool is_for_promotion =
        cib_has_promoted_role(from) || cib_has_promoted_role(from->parent);
    score = score ? score : "INFINITY";
    note_constraint(all, resource, "%s%son %s (%s)", *score == '-' ? "not " : "",
                    is_for_promotion ? "promoted " : "", node, score);
}

/* Lists the nodes for which a rule holds. If it holds for none and has no date, it may test node
 * attributes, so the constraint's id is shown. */
static void read_location_rules(GHashTable *all, const xmlNode *c, const struct cluster_state *s)
{
    bool any = false;
    CIB_FOREACH (rule, c, "rule") {
        for (size_t i = 0; i < s->node_count; i++) {
            const struct cib_subject about = {
                .now = s->now, .node_id = s->nodes[i].id, .node_name = s->nodes[i].name};
            const bool holds = cib_rule_holds(rule, &about);
            if (holds)
                note_location(all, cib_attribute(c, "rsc"), s->nodes[i].name, rule);
            any = any || holds;
        }
        any = any || cib_rule_has_date(rule);
    }
    if (!any)
        note_constraint(all, cib_attribute(c, "rsc"), "%s", cib_attribute(c, "id"));
}

static void read_constraint(GHashTable *all, const xmlNode *c, const struct cluster_state *s)
{
    const char *id = cib_attribute(c, "id"), *rsc = cib_attribute(c, "rsc");
    const char *score = cib_attribute(c, "score"), *node = cib_attribute(c, "node");
    const char *with = cib_attribute(c, "with-rsc"), *ticket = cib_attribute(c, "ticket");
    const char *first = cib_attribute(c, "first"), *then = cib_attribute(c, "then");
    const char *role = cib_attribute(c, "with-rsc-role");
    const char *action = cib_attribute(c, "first-action");
    const bool is_against = score && *score == '-';
    score = score ? score : "INFINITY";
    if (!id || strncmp(id, "clusapi-", 8) == 0)
        return; /* ClusPort's own constraints appear as owners, dependencies and groups */
    if (node)
        note_location(all, rsc, node, c);
    else if (cib_first(c, "rule") && cib_is(c, "rsc_location"))
        read_location_rules(all, c, s);
    else if (with)
        note_constraint(all, rsc, "%s %s%s%s (%s)", is_against ? "not with" : "with",
                        role ? role : "", role ? " " : "", with, score);
    else if (first && then)
        note_constraint(all, then, "after %s%s%s", action ? action : "", action ? " of " : "",
                        first);
    else if (ticket)
        note_constraint(all, rsc, "needs ticket %s", ticket);
    else
        note_constraint(all, rsc, "%s", id);
    CIB_FOREACH (set, c, "resource_set") {
        CIB_FOREACH (r, set, "resource_ref") {
            note_constraint(all, cib_attribute(r, "id"), "%s", id);
        }
    }
}

static void free_notes(void *notes)
{
    g_string_free(notes, TRUE);
}

GHashTable *config_constraints(const xmlNode *cib, const struct cluster_state *s)
{
    const xmlNode *section = cib_first(cib_first(cib, "configuration"), "constraints");
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_notes);
    CIB_FOREACH (c, section, NULL) {
        read_constraint(all, c, s);
    }
    return all;
}

static int compare_scores(const void *a, const void *b)
{
    const int64_t x = cib_number(cib_attribute(*(const xmlNode *const *)a, "score"), 0);
    const int64_t y = cib_number(cib_attribute(*(const xmlNode *const *)b, "score"), 0);
    return x < y ? 1 : x > y ? -1 : 0;
}

static void free_locations(void *locations)
{
    g_ptr_array_free(locations, TRUE);
}

GHashTable *config_locations(const xmlNode *cib)
{
    const xmlNode *section = cib_first(cib_first(cib, "configuration"), "constraints");
    GHashTable *all = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_locations);
    GHashTableIter i;
    void *locations;
    CIB_FOREACH (c, section, "rsc_location") {
        const char *rsc = cib_attribute(c, cib_is_parking_twin(c) ? "rsc-pattern" : "rsc");
        if (!rsc)
            continue;
        locations = g_hash_table_lookup(all, rsc);
        if (!locations) {
            locations = g_ptr_array_new();
            g_hash_table_insert(all, (void *)rsc, locations);
        }
        g_ptr_array_add(locations, (void *)c);
    }
    g_hash_table_iter_init(&i, all);
    while (g_hash_table_iter_next(&i, NULL, &locations))
        g_ptr_array_sort(locations, compare_scores);
    return all;
}

/* Adds the names of the options in all sets of an element to `names`, as its keys. Which value
 * counts is decided elsewhere. */
static void collect_names(json_t *names, const xmlNode *parent, const char *set)
{
    CIB_FOREACH (each, parent, set) {
        CIB_FOREACH (pair, cib_pairs(cib_resolve(each, NULL)), "nvpair") {
            const char *name = cib_pair_field(pair, "name", NULL);
            if (name)
                json_set_value(names, name, json_null());
        }
    }
}

static void put_if_set(json_t *values, const char *name, const char *value)
{
    if (value)
        json_set_text(values, name, value);
}

const struct cib_node *config_node_of(const struct cib_resource *r)
{
    return r->node_count > 0 ? r->nodes[r->node_count - 1] : NULL;
}

json_t *config_parameters(const struct cib_resource *r, const struct cib_node *n)
{
    json_auto_t *names = json_must(json_object());
    json_t *parameters = json_must(json_object()), *unused;
    const char *name;
    for (const xmlNode *each = r->xml; each; each = cib_parent_resource(each))
        collect_names(names, each, "instance_attributes");
    collect_names(names, r->template_, "instance_attributes");
    json_object_foreach (names, name, unused)
        put_if_set(parameters, name, cib_parameter(r, n, name));
    return parameters;
}

void config_put_parameters(json_t *o, const struct cib_resource *r)
{
    json_set_value(o, "parameters", config_parameters(r, config_node_of(r)));
}

json_t *config_failures(const xmlNode *cib)
{
    json_t *all = json_must(json_object());
    CIB_FOREACH (state, cib_first(cib, "status"), "node_state") {
        const char *node = cib_attribute(state, "id");
        CIB_FOREACH (set, cib_first(state, "transient_attributes"), "instance_attributes") {
            CIB_FOREACH (pair, set, "nvpair") {
                const struct cib_failure_name name =
                    cib_parse_failure_name(cib_attribute(pair, "name"));
                if (!node || name.kind != CIB_FAIL_COUNT)
                    continue;
                g_autofree char *id = g_strndup(name.resource, name.length);
                if (!json_object_get(all, id))
                    json_set_value(all, id, json_must(json_object()));
                json_t *nodes = json_object_get(all, id);
                json_set_value(
                    nodes, node,
                    json_must(json_integer(json_integer_value(json_object_get(nodes, node)) +
                                           cib_number(cib_attribute(pair, "value"), 0))));
            }
        }
    }
    return all;
}

/* Omits the attributes that the node's state already expresses. */
json_t *config_node_settings(const struct cib_node *n)
{
    static const char *const internal[] = {"#",       "fail-count-", "last-failure-",  "shutdown",
                                           "standby", "maintenance", "probe_complete", "terminate",
                                           "master-", "clusapi-"};
    json_auto_t *names = json_must(json_object());
    json_t *settings = json_must(json_object()), *unused;
    const char *name;
    collect_names(names, cib_first(n->state, "transient_attributes"), "instance_attributes");
    collect_names(names, n->xml, "instance_attributes");
    json_object_foreach (names, name, unused) {
        bool is_internal = false;
        for (size_t k = 0; k < G_N_ELEMENTS(internal) && !is_internal; k++)
            is_internal = g_str_has_prefix(name, internal[k]);
        put_if_set(settings, name, is_internal ? NULL : cib_node_attribute(n, name));
    }
    return settings;
}

GPtrArray *config_list_bad_health(const struct cib_node *n)
{
    GPtrArray *found = g_ptr_array_new_with_free_func(g_free);
    const xmlNode *const from[] = {cib_first(n->state, "transient_attributes"), n->xml};
    for (size_t i = 0; i < G_N_ELEMENTS(from); i++) {
        CIB_FOREACH (set, from[i], "instance_attributes") {
            CIB_FOREACH (pair, set, "nvpair") {
                const char *name = cib_attribute(pair, "name");
                if (!name || !g_str_has_prefix(name, "#health") ||
                    (!cib_has(pair, "value", "red") && !cib_has(pair, "value", "yellow")))
                    continue;
                g_ptr_array_add(found,
                                g_strdup_printf("%s is %s", name, cib_attribute(pair, "value")));
            }
        }
    }
    return found;
}

void config_note_health(GString *notes, const struct cib_node *n)
{
    g_autoptr(GPtrArray) found = config_list_bad_health(n);
    for (guint i = 0; i < found->len; i++)
        add_note(notes, found->pdata[i]);
}

json_t *config_cluster_settings(const xmlNode *cib, int64_t now)
{
    /* Pacemaker writes these itself. */
    static const char *const internal[] = {"cluster-infrastructure", "cluster-name", "dc-version",
                                           "have-watchdog", "last-lrm-refresh"};
    json_auto_t *names = json_must(json_object());
    json_t *settings = json_must(json_object()), *unused;
    const xmlNode *config = cib_first(cib_first(cib, "configuration"), "crm_config");
    const char *name;
    collect_names(names, config, "cluster_property_set");
    for (size_t i = 0; i < G_N_ELEMENTS(internal); i++)
        json_object_del(names, internal[i]);
    json_object_foreach (names, name, unused) {
        put_if_set(settings, name,
                   cib_option(config, "cluster_property_set", name, NULL,
                              &(struct cib_subject){.now = now}));
    }
    return settings;
}

const char *config_cluster_name(const xmlNode *cib)
{
    const xmlNode *config = cib_first(cib_first(cib, "configuration"), "crm_config");
    CIB_FOREACH (set, config, "cluster_property_set") {
        CIB_FOREACH (pair, set, "nvpair") {
            const char *value = cib_attribute(pair, "value");
            if (value && cib_has(pair, "name", "cluster-name"))
                return value;
        }
    }
    return "";
}

const xmlNode *config_find_new_group_mark(const struct cib_group *g)
{
    CIB_FOREACH (set, g->has_anchor ? g->xml : NULL, "meta_attributes") {
        CIB_FOREACH (pair, set, "nvpair") {
            if (cib_has(pair, "name", CIB_CREATED_ON))
                return pair;
        }
    }
    return NULL;
}

bool config_is_unplaced(const struct cib_group *g)
{
    return g->condition == CIB_OFFLINE && config_find_new_group_mark(g);
}

const struct cib_node *config_shown_owner(const struct cluster_state *s, const struct cib_group *g)
{
    if (!config_is_unplaced(g))
        return g->owner;
    const xmlNode *mark = config_find_new_group_mark(g);
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        const bool is_up = n->online && !n->unclean;
        const bool is_paused = n->standby || n->closed || n->maintenance;
        if (is_up && !is_paused && cib_has(mark, "value", n->name))
            return n;
    }
    return g->owner;
}
