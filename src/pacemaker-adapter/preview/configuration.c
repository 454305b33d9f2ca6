/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/preview/configuration.h"

#include <string.h>

#include "base/error.h"
#include "pacemaker-adapter/cib/apply.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/preview/actions.h"
#include "pacemaker-adapter/preview/pushed_cib.h"
#include "pacemaker-adapter/preview/rehearsal.h"
#include "pacemaker-adapter/preview/unprobed.h"
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/scheduler/simulated_cib.h"

#define MAX_TRANSITIONS 4

/* ---- where a configuration leads ---- */

struct course {
    xmlDoc *cib;
    json_t *fenced;                  /* its keys are the names of the nodes that are fenced */
    struct cluster_snapshot settled; /* `cib` when Pacemaker has nothing left to do */
    struct placement *placement;
};

static void course_fini(struct course *c)
{
    placement_destroy(c->placement);
    rehearsal_snapshot_fini(&c->settled);
    json_decref(c->fenced);
    xmlFreeDoc(c->cib);
}

static void note_fenced_nodes(struct course *c, const struct transition *t)
{
    for (guint i = 0; i < t->actions->len; i++) {
        const struct transition_action *a = &g_array_index(t->actions, struct transition_action, i);
        if (a->kind == ACTION_FENCE && a->node)
            json_set_value(c->fenced, a->node, json_true());
    }
}

/* Carries out the scheduler's transitions in c->cib. Returns false if it gives no answer. */
static bool follow_course(const struct risk_question *q, struct course *c)
{
    const struct cluster_snapshot *real = q->snapshot;
    bool goes_on = true;
    c->fenced = json_must(json_object());
    simulated_cib_keep_remotes_down(c->cib, real->state);
    for (unsigned i = 0; goes_on && i < MAX_TRANSITIONS; i++) {
        struct transition *t = q->schedule(c->cib);
        if (!t)
            return false;
        note_fenced_nodes(c, t);
        goes_on = simulated_cib_apply(c->cib, t, real->state->now);
        transition_destroy(t);
    }
    if (rehearsal_snapshot_init(&c->settled, c->cib, real) < 0)
        return false;
    c->placement = placement_create(c->settled.state);
    return true;
}

/* Users see no node inside a bundle. */
static json_t *list_newly_fenced(const struct cluster_state *s, const struct course *with,
                                 const struct course *without)
{
    json_t *names = json_must(json_array());
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++)
        if (!n->internal && json_object_get(with->fenced, n->name) &&
            !json_object_get(without->fenced, n->name) &&
            json_array_append_new(names, json_string(n->name)) < 0)
            abort();
    return names;
}

/* ---- what the file changes ---- */

/* Returns a table from the XML id of each configured resource to one of its instances. */
static GHashTable *index_configured(const struct cluster_state *s)
{
    GHashTable *all = g_hash_table_new(g_str_hash, g_str_equal);
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->xml && r->in && r->part == CIB_PART_RESOURCE)
            g_hash_table_insert(all, (void *)cib_attribute(r->xml, "id"), (void *)r);
    return all;
}

static const struct cib_resource *find_pushed_counterpart(GHashTable *others,
                                                          const struct cib_resource *r)
{
    return g_hash_table_lookup(others, cib_attribute(r->xml, "id"));
}

static const struct cib_node *find_same_node(const struct cluster_state *s,
                                             const struct cib_node *n)
{
    for (size_t i = 0; n && i < s->node_count; i++)
        if (strcmp(s->nodes[i].name, n->name) == 0)
            return &s->nodes[i];
    return NULL;
}

/* Returns the names of the parameters that would differ on the node of `was`. */
static json_t *list_changed_parameters(const struct cib_resource *was,
                                       const struct cib_resource *now)
{
    const struct cib_node *n = config_node_of(was);
    json_auto_t *before = config_parameters(was, n);
    json_auto_t *after = config_parameters(now, find_same_node(now->state, n));
    json_t *names = json_must(json_array()), *value;
    const char *name;
    json_object_foreach (after, name, value) {
        if (!json_equal(value, json_object_get(before, name)) &&
            json_array_append_new(names, json_string(name)) < 0)
            abort();
    }
    json_object_foreach (before, name, value) {
        if (!json_object_get(after, name) && json_array_append_new(names, json_string(name)) < 0)
            abort();
    }
    return names;
}

/* Returns the "changes" of the answer. It also names the changed, new and deleted resources in the
 * intent, because the actions leave out a fence device unless it is named. */
static json_t *list_changes(const struct cluster_snapshot *real,
                            const struct cluster_snapshot *file, struct request_intent *intent)
{
    g_autoptr(GHashTable) present = index_configured(real->state);
    g_autoptr(GHashTable) pushed = index_configured(file->state);
    json_t *changes = json_must(json_array());
    RESOURCES_FOREACH (was, real) {
        if (!was->xml || !was->in || was->part != CIB_PART_RESOURCE)
            continue;
        const struct cib_resource *now = find_pushed_counterpart(pushed, was);
        json_auto_t *names = now ? list_changed_parameters(was, now) : NULL;
        const char *group = obstacle_element_name(was->in->xml);
        if (!now || json_array_size(names) > 0 || now->wanted != was->wanted)
            json_set_value(intent->resources, was->name, json_true());
        if (json_array_size(names) > 0 && was->role != CIB_STOPPED &&
            json_array_append_new(
                changes, json_pack("{s:s, s:s, s:O}", "resource", obstacle_resource_name(was),
                                   "group", group ? group : was->group, "parameters", names)) < 0)
            abort();
    }
    RESOURCES_FOREACH (now, file) {
        if (now->xml && !find_pushed_counterpart(present, now))
            json_set_value(intent->resources, now->name, json_true());
    }
    return changes;
}

/* ---- what could no longer fail over ---- */

static bool is_group_at_risk(const json_t *entry)
{
    return entry && !*json_text_field(entry, "would_run_on");
}

/* Agents give their promotion scores only when they run, so the scheduler promotes no instance of a
 * clone that the file starts. */
static bool awaits_first_score(const json_t *entry, const json_t *earlier)
{
    return !earlier && json_is_true(json_object_get(entry, "promoted")) &&
           strcmp(json_text_field(entry, "outcome"), "down") == 0;
}

static json_t *index_by_field(const json_t *list, const char *field)
{
    json_t *index = json_must(json_object()), *each;
    size_t i;
    json_array_foreach (list, i, each) {
        json_set_value(index, json_text_field(each, field), json_incref(each));
    }
    return index;
}

static json_t *list_new_risks(const json_t *before, const json_t *after)
{
    json_auto_t *earlier = index_by_field(json_object_get(before, "groups"), "id");
    json_t *risks = json_must(json_array()), *entry;
    size_t i;
    json_array_foreach (json_object_get(after, "groups"), i, entry) {
        const json_t *old = json_object_get(earlier, json_text_field(entry, "id"));
        const bool is_known =
            is_group_at_risk(old) &&
            strcmp(json_text_field(old, "outcome"), json_text_field(entry, "outcome")) == 0;
        if (is_group_at_risk(entry) && !is_known && !awaits_first_score(entry, old) &&
            json_array_append(risks, entry) < 0)
            abort();
    }
    return risks;
}

static json_t *list_new_warnings(const json_t *before, const json_t *after)
{
    json_auto_t *earlier = index_by_field(json_object_get(before, "warnings"), "text");
    json_t *warnings = json_must(json_array()), *each;
    size_t i;
    json_array_foreach (json_object_get(after, "warnings"), i, each) {
        if (!json_object_get(earlier, json_text_field(each, "text")) &&
            json_array_append(warnings, each) < 0)
            abort();
    }
    return warnings;
}

static json_t *assess_course(const struct risk_question *q, const struct course *c)
{
    struct cluster_snapshot settled = *q->snapshot;
    struct risk_question about = *q;
    settled.tree = c->settled.tree;
    settled.state = c->settled.state;
    settled.objects = c->settled.objects;
    about.snapshot = &settled;
    return risk_assess(&about);
}

/* Returns the "groups" and "warnings" that only the file's forecast has, or NULL if that is
 * unknown. The second forecast costs as much as the first, and is often not needed. */
static json_t *compare_forecasts(const struct risk_question *q, const struct course *with,
                                 const struct course *without)
{
    json_auto_t *after = assess_course(q, with), *before = NULL;
    if (!after)
        return NULL;
    bool has_findings = json_array_size(json_object_get(after, "warnings")) > 0;
    const json_t *entry;
    size_t i;
    json_array_foreach (json_object_get(after, "groups"), i, entry) {
        has_findings = has_findings || is_group_at_risk(entry);
    }
    if (has_findings && !(before = assess_course(q, without)))
        return NULL;
    return json_must(json_pack("{s:o, s:o}", "groups", list_new_risks(before, after), "warnings",
                               list_new_warnings(before, after)));
}

/* ---- the answer ---- */

static json_t *refuse_configuration(uint32_t code, const char *reason)
{
    return json_must(json_pack("{s:I, s:s}", "code", (json_int_t)code, "reason", reason));
}

static json_t *describe_push(const struct risk_question *q, const struct cluster_snapshot *file,
                             const struct course *with, const struct course *without)
{
    const struct cluster_snapshot *real = q->snapshot;
    struct placement *before = placement_create(real->state);
    struct request_intent intent;
    json_auto_t *nothing = json_must(json_object());
    request_intent_init(&intent, real, nothing);
    intent.replicas = json_object_get(q->memory, "replicas");
    json_t *changes = list_changes(real, file, &intent);
    placement_keep_names(with->placement, before);
    json_t *result = json_must(
        json_pack("{s:o, s:o, s:o, s:o*}", "actions",
                  preview_list_actions(&intent, before, NULL, with->placement, without->placement),
                  "fenced", list_newly_fenced(real->state, with, without), "changes", changes,
                  "forecast", compare_forecasts(q, with, without)));
    request_intent_fini(&intent);
    placement_destroy(before);
    return result;
}

/* The scheduler validates the file before anything else reads it. */
static json_t *preview_pushed_cib(const struct risk_question *q, const struct pushed_cib *pushed)
{
    _cleanup_(course_fini) struct course without = {.cib = cib_copy_document(q->snapshot->tree)};
    _cleanup_(course_fini) struct course with = {
        .cib = cib_copy_document(xmlDocGetRootElement(pushed->doc))};
    _cleanup_(rehearsal_snapshot_fini) struct cluster_snapshot file = {};
    json_t *state = NULL;
    if (!without.cib || !with.cib)
        abort();
    if (!follow_course(q, &without))
        return refuse_configuration(ERR_CAN_NOT_COMPLETE,
                                    "Pacemaker's scheduler gave no answer; 'crm_simulate "
                                    "--live-check --simulate' may say why");
    if (!follow_course(q, &with) ||
        rehearsal_snapshot_report(&file, pushed->doc, q->snapshot, &state) < 0)
        return refuse_configuration(ERR_INVALID_DATA,
                                    "Pacemaker's scheduler does not accept the file, or not in "
                                    "time; 'crm_verify --verbose --xml-file FILE' may say why");
    json_t *result = describe_push(q, &file, &with, &without);
    json_set_value(result, "state", state);
    json_set_value(result, "outdated", json_boolean(pushed->is_outdated));
    return json_must(
        json_pack("{s:i, s:s, s:o}", "code", ERR_SUCCESS, "reason", "", "result", result));
}

json_t *configuration_preview(const struct risk_question *q, const char *text, size_t size)
{
    const struct pushed_cib pushed = pushed_cib_create(q->snapshot->tree, text, size);
    if (!pushed.doc)
        return refuse_configuration(ERR_INVALID_DATA, pushed.refusal);
    const char *unprobed = unprobed_find_affected(&(struct plan){.snapshot = q->snapshot}, true);
    g_autofree char *incomplete =
        unprobed ? g_strdup_printf("Pacemaker has yet to probe %s; try again", unprobed) : NULL;
    json_t *answer = incomplete ? refuse_configuration(ERR_CAN_NOT_COMPLETE, incomplete)
                                : preview_pushed_cib(q, &pushed);
    xmlFreeDoc(pushed.doc);
    return answer;
}
