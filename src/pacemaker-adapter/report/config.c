/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/report/text.h"

#include <inttypes.h>
#include <regex.h>
#include <stdio.h>
#include <string.h>

#include "pacemaker-adapter/cib/edit.h"
#include "pacemaker-adapter/cib/failures.h"
#include "pacemaker-adapter/cib/option.h"
#include "pacemaker-adapter/cib/parking_ban.h"
#include "pacemaker-adapter/properties/properties.h"
#include "pacemaker-adapter/report/altered.h"

/* ---- constraints as sentences ---- */

struct constraint_notes {
    const struct cluster_state *state;
    GHashTable *all;  /* XML id → GString */
    GHashTable *tags; /* id → <tag> */
    GHashTable *own;  /* XML ids of the anchors and of their members */
};

static void append_constraint_note(GHashTable *all, const char *id, const char *note)
{
    GString *notes = id ? g_hash_table_lookup(all, id) : NULL;
    if (notes)
        g_string_append_printf(notes, "; %s", note);
    else if (id)
        g_hash_table_insert(all, (void *)id, g_string_new(note));
}

/* The note of a tag goes to each resource in it. */
_printf_(4, 5) static void note_constraint(const struct constraint_notes *n, const char *id,
                                           bool only_own, const char *format, ...)
{
    if (!id)
        return;
    va_list args;
    va_start(args, format);
    g_autofree char *note = g_strdup_vprintf(format, args);
    va_end(args);
    if (!only_own || g_hash_table_contains(n->own, id))
        append_constraint_note(n->all, id, note);
    CIB_FOREACH (reference, g_hash_table_lookup(n->tags, id), "obj_ref") {
        const char *tagged = cib_attribute(reference, "id");
        if (tagged && (!only_own || g_hash_table_contains(n->own, tagged)))
            append_constraint_note(n->all, tagged, note);
    }
}

static void note_location(const struct constraint_notes *n, const char *resource, const char *node,
                          const xmlNode *from)
{
    const char *score = cib_attribute(from, "score");
    const bool is_for_promotion =
        cib_has_promoted_role(from) || cib_has_promoted_role(from->parent);
    score = score ? score : "INFINITY";
    note_constraint(n, resource, false, "%s%son %s (%s)", *score == '-' ? "not " : "",
                    is_for_promotion ? "promoted " : "", node, score);
}

/* Lists the nodes for which a rule holds. If it holds for none and has no date, it may test node
 * attributes, so the constraint's id is shown. ClusPort's own groups show it at any date, because
 * their files do not have it. */
static void read_location_rules(const struct constraint_notes *n, const xmlNode *c, const char *rsc)
{
    const struct cluster_state *s = n->state;
    bool any = false, has_date = false;
    CIB_FOREACH (rule, c, "rule") {
        for (size_t i = 0; i < s->node_count; i++) {
            const struct cib_subject about = {
                .now = s->now, .node_id = s->nodes[i].id, .node_name = s->nodes[i].name};
            const bool holds = cib_rule_holds(rule, &about);
            if (holds)
                note_location(n, rsc, s->nodes[i].name, rule);
            any = any || holds;
        }
        has_date = has_date || cib_rule_has_date(rule);
    }
    if (!any)
        note_constraint(n, rsc, has_date, "%s", cib_attribute(c, "id"));
}

/* `rsc` is the resource that the constraint places, or NULL. The resource on its other side gets a
 * note only in ClusPort's own groups: a clone may have thousands of dependents. */
static void read_constraint(const struct constraint_notes *n, const xmlNode *c, const char *rsc)
{
    const char *id = cib_attribute(c, "id");
    const char *score = cib_attribute(c, "score"), *node = cib_attribute(c, "node");
    const char *with = cib_attribute(c, "with-rsc"), *ticket = cib_attribute(c, "ticket");
    const char *first = cib_attribute(c, "first"), *then = cib_attribute(c, "then");
    const char *role = cib_attribute(c, "with-rsc-role");
    const char *action = cib_attribute(c, "first-action");
    const bool is_against = score && *score == '-';
    score = score ? score : "INFINITY";
    if (node) {
        note_location(n, rsc, node, c);
    } else if (cib_first(c, "rule") && cib_is(c, "rsc_location")) {
        read_location_rules(n, c, rsc);
    } else if (with && rsc) {
        note_constraint(n, rsc, false, "%s %s%s%s (%s)", is_against ? "not with" : "with",
                        role ? role : "", role ? " " : "", with, score);
        note_constraint(n, with, true, "%s is %swith it (%s)", rsc, is_against ? "not " : "",
                        score);
    } else if (first && then) {
        note_constraint(n, then, false, "after %s%s%s", action ? action : "", action ? " of " : "",
                        first);
        note_constraint(n, first, true, "before %s", then);
    } else if (ticket) {
        note_constraint(n, rsc, false, "needs ticket %s", ticket);
    } else {
        note_constraint(n, rsc, false, "%s", id);
    }
    CIB_FOREACH (set, c, "resource_set") {
        CIB_FOREACH (r, cib_resolve(set, NULL), "resource_ref") {
            note_constraint(n, cib_attribute(r, "id"), false, "%s", id);
        }
    }
}

/* Pacemaker compares a pattern only with the ids of outermost elements. */
static void read_pattern_constraint(const struct constraint_notes *n, const xmlNode *c,
                                    const xmlNode *resources)
{
    const char *pattern = cib_attribute(c, "rsc-pattern");
    const bool is_negated = *pattern == '!';
    regex_t compiled;
    if (regcomp(&compiled, pattern + is_negated, REG_EXTENDED | REG_NOSUB) != 0)
        return;
    CIB_FOREACH (resource, resources, NULL) {
        const char *id = cib_attribute(resource, "id");
        if (id && (regexec(&compiled, id, 0, NULL, 0) == 0) != is_negated)
            read_constraint(n, c, id);
    }
    regfree(&compiled);
}

static void free_notes(void *notes)
{
    g_string_free(notes, TRUE);
}

GHashTable *config_constraints(const xmlNode *cib, const struct cluster_state *s)
{
    const xmlNode *configuration = cib_first(cib, "configuration");
    g_autoptr(GHashTable) tags = g_hash_table_new(g_str_hash, g_str_equal);
    g_autoptr(GHashTable) own = g_hash_table_new(g_str_hash, g_str_equal);
    const struct constraint_notes n = {
        .state = s,
        .all = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, free_notes),
        .tags = tags,
        .own = own};
    CIB_FOREACH (tag, cib_first(configuration, "tags"), "tag") {
        if (cib_attribute(tag, "id"))
            g_hash_table_insert(tags, (void *)cib_attribute(tag, "id"), tag);
    }
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->part == CIB_PART_ANCHOR || (r->in && r->in->has_anchor))
            g_hash_table_add(own, (void *)r->id);
    CIB_FOREACH (c, cib_first(configuration, "constraints"), NULL) {
        /* ClusPort's own constraints appear as owners, dependencies and groups. */
        if (!cib_attribute(c, "id") || cib_id_has_prefix(c, "clusapi-"))
            continue;
        if (cib_attribute(c, "rsc-pattern"))
            read_pattern_constraint(&n, c, cib_first(configuration, "resources"));
        else
            read_constraint(&n, c, cib_attribute(c, "rsc"));
    }
    return n.all;
}

/* ---- operations as sentences ---- */

static void append_operation_setting(GString *settings, const char *name, const char *value)
{
    g_string_append_printf(settings, " %s%s%s", name, value ? "=" : "", value ? value : "");
}

/* Returns whether the time limit of an operation is one that ClusPort could have written. The
 * start's is PendingTimeout itself. A monitor without DeadlockTimeout has the limit that its agent
 * advertises, which is unknown here. */
static bool has_shown_timeout(const xmlNode *primitive, const xmlNode *op)
{
    const int64_t ms = cib_duration_ms(cib_attribute(op, "timeout"));
    const char *deadlock = cib_plain_meta(primitive, COMMON_PREFIX "DeadlockTimeout");
    if (cib_has(op, "name", "monitor"))
        return !deadlock || ms == g_ascii_strtoll(deadlock, NULL, 10);
    return ms ==
           cib_duration_ms(cib_attribute(altered_find_operation(primitive, "start"), "timeout"));
}

/* Appends what no property shows of an operation. `is_shown` says that properties stand for its
 * interval and time limit. Parameters may be secret, so they appear without their values. */
static void append_operation_settings(GString *settings, const xmlNode *primitive,
                                      const xmlNode *op, bool is_shown)
{
    const bool is_monitor = cib_has(op, "name", "monitor");
    for (const xmlAttr *a = op->properties; a; a = a->next) {
        const char *name = (const char *)a->name;
        const bool is_property = strcmp(name, "interval") == 0 ||
                                 (is_monitor && strcmp(name, "enabled") == 0) ||
                                 (strcmp(name, "timeout") == 0 && has_shown_timeout(primitive, op));
        if (strcmp(name, "id") != 0 && strcmp(name, "name") != 0 && !(is_shown && is_property))
            append_operation_setting(settings, name, cib_attribute(op, name));
    }
    CIB_FOREACH (set, op, NULL) {
        const bool is_meta = cib_is(set, "meta_attributes");
        CIB_FOREACH (pair, cib_resolve(set, NULL), "nvpair") {
            const char *name = cib_pair_field(pair, "name", NULL);
            if (name && !(is_shown && is_monitor && strcmp(name, "OCF_CHECK_LEVEL") == 0))
                append_operation_setting(settings, name,
                                         is_meta ? cib_pair_field(pair, "value", NULL) : NULL);
        }
    }
}

char *config_describe_foreign_operations(const xmlNode *primitive)
{
    const bool is_member = cib_plain_meta(primitive, "clusapi-group");
    g_autoptr(GString) all = g_string_new(NULL);
    bool has_monitor = false;
    CIB_FOREACH (op, cib_resolve(cib_first(primitive, "operations"), NULL), "op") {
        const bool is_monitor = !has_monitor && cib_is_usual_operation(op, "monitor");
        const bool is_shown = is_member && (is_monitor || cib_has(op, "name", "start") ||
                                            cib_has(op, "name", "stop"));
        g_autoptr(GString) settings = g_string_new(NULL);
        has_monitor = has_monitor || is_monitor;
        append_operation_settings(settings, primitive, op, is_shown);
        if (settings->len > 0 && cib_attribute(op, "name"))
            g_string_append_printf(all, "%s%s:%s", all->len > 0 ? "; " : "",
                                   cib_attribute(op, "name"), settings->str);
    }
    return all->len > 0 ? g_strdup(all->str) : NULL;
}

/* ---- locations, parameters and settings ---- */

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
