/* SPDX-License-Identifier: MIT */
#include "replay/step.h"

#include <inttypes.h>
#include <string.h>

#include "pacemaker-adapter/cib/xml.h"
#include "replay/patch.h"

#define ROUNDING_MS 999
#define LAST_CALL "2000000000"
/* an idle DC runs the scheduler within this time after a change and transition-delay */
#define REACTION_MS 3000
/* the same with an election */
#define ELECTION_MS 20000

static const xmlNode *present_status(const struct file_step *s)
{
    return cib_first(player_snapshot(s->player)->tree, "status");
}

static void set_record_value(xmlNode *record, const char *name, const char *value)
{
    if (!xmlSetProp(record, (const xmlChar *)name, (const xmlChar *)value))
        abort();
}

/* ---- what the scheduler has planned ---- */

/* Returns a copy of the record as it was at that result. */
static xmlNode *rebuild_record(const struct result *r)
{
    xmlNode *record = xmlCopyNode((xmlNode *)r->record, 2);
    const bool is_pending = r->kind == RESULT_PENDING;
    g_autofree char *own_key = g_strdup_printf("0:0:0:erased-at-%" PRId64, r->at_ms);
    const char *key = r->is_erased ? own_key : cib_attribute(r->record, "transition-key");
    if (!record)
        abort();
    if (!is_pending && !r->inferred)
        return record;
    const char *history = cib_attribute(r->record->parent, "id");
    const char *operation = r->inferred ? r->inferred : cib_attribute(r->record, "operation");
    g_autofree char *id = g_strconcat(history, "_last_0", NULL);
    g_autofree char *name = g_strconcat(history, "_", operation, "_0", NULL);
    g_autofree char *magic = g_strconcat(is_pending ? "-1:193;" : "0:0;", key, NULL);
    /* The halves of a migration have records of their own, which their results replace. */
    if (r->inferred || !g_str_has_prefix(operation, "migrate_"))
        set_record_value(record, "id", id);
    set_record_value(record, "operation", operation);
    set_record_value(record, "operation_key", name);
    set_record_value(record, "transition-magic", magic);
    set_record_value(record, "rc-code", is_pending ? "193" : "0");
    set_record_value(record, "op-status", is_pending ? "-1" : "0");
    set_record_value(record, "exec-time", "0");
    set_record_value(record, "exit-reason", "");
    if (r->is_erased) {
        g_autofree char *time = g_strdup_printf("%" PRId64, r->at_ms / 1000);
        set_record_value(record, "transition-key", key);
        set_record_value(record, "last-rc-change", time);
        set_record_value(record, "call-id", LAST_CALL);
    }
    if (is_pending)
        set_record_value(record, "call-id", "-1");
    return record;
}

/* Returns the twin of an element of the later CIB in the present one, and creates it without
 * children if there is none. */
static const xmlNode *reach_element(const struct file_step *s, const xmlNode *element,
                                    int64_t at_ms)
{
    if (element->parent->type == XML_DOCUMENT_NODE)
        return player_snapshot(s->player)->tree;
    const xmlNode *parent = reach_element(s, element->parent, at_ms);
    if (!parent || patch_find_twin(parent, element))
        return parent ? patch_find_twin(parent, element) : NULL;
    const struct replayed_change c = {patch_create(), at_ms, .is_silent = true};
    patch_add_child(c.patch, parent, element, false);
    return player_apply(s->player, &c) ? patch_find_twin(parent, element) : NULL;
}

/* A probe finds what may have happened at any time since the last monitor. */
static bool play_record(const struct file_step *s, const struct result *r)
{
    player_wait(s->player, r->at_ms);
    const xmlNode *history = reach_element(s, r->record->parent, r->at_ms);
    if (!history)
        return false;
    xmlNode *record = rebuild_record(r);
    const xmlNode *old = patch_find_twin(history, record);
    const struct replayed_change c = {patch_create(),
                                      r->at_ms,
                                      MIN(r->is_probe ? s->since_ms - ELECTION_MS : r->at_ms,
                                          r->is_first ? s->unprobed_ms : INT64_MAX),
                                      r->latest_ms,
                                      .is_inferred = r->inferred,
                                      .is_silent = r->is_silent};
    if (old)
        patch_add_attributes(c.patch, old, record);
    else
        patch_add_child(c.patch, history, record, false);
    xmlFreeNode(record);
    return player_apply(s->player, &c);
}

static bool hosts_managed_resource(const struct file_step *s, const struct cib_node *n)
{
    RESOURCES_FOREACH (r, player_snapshot(s->player)) {
        if (r->owner == n && r->managed && r->node_count > 0)
            return true;
    }
    return false;
}

/* The DC marks a node as down that has left or is fenced. */
static bool play_end_of_node(const struct file_step *s, const struct result *r, bool erases_history)
{
    static const char *const down[][2] = {
        {"in_ccm", "false"}, {"crmd", "offline"}, {"join", "down"}, {"expected", "down"}};
    player_wait(s->player, r->at_ms);
    const struct cib_object *o = cluster_snapshot_find(player_snapshot(s->player), r->node_id);
    const struct cib_node *n = o ? o->node : NULL;
    /* One that leaves resources behind was lost during its shutdown. */
    if (!n || !n->state || (!erases_history && hosts_managed_resource(s, n)))
        return true;
    xmlNode *node = xmlCopyNode((xmlNode *)n->state, 2);
    struct replayed_change c = {patch_create(), r->at_ms, s->since_ms, r->latest_ms};
    for (size_t k = 0; k < ARRAY_SIZE(down); k++)
        if (cib_attribute(node, down[k][0]))
            set_record_value(node, down[k][0], down[k][1]);
    (erases_history ? patch_add_differences : patch_add_attributes)(c.patch, n->state, node);
    xmlFreeNode(node);
    /* Its attributes go with it. Otherwise it would still be shutting down when it returns. */
    if (!erases_history && cib_first(n->state, "transient_attributes"))
        patch_add_deletion(c.patch, cib_first(n->state, "transient_attributes"));
    /* The fencer records only the end. A member is off before that, for as long as its loss can go
     * without a file. */
    if (r->fencing && !n->unclean) {
        c.earliest_ms = MAX(s->since_ms, step_find_earliest_loss(s) - (s->until_ms - r->at_ms));
        player_expect_fencing(s->player, &r->fencing->event);
    }
    const char *name = g_intern_string(n->name);
    const bool is_awaited = n->unclean;
    if (r->kind == RESULT_FENCING && is_awaited)
        player_fence(s->player, name, r->fencing ? &r->fencing->event : NULL, r->began_ms,
                     r->at_ms);
    if (!player_apply(s->player, &c))
        return false;
    if (r->fencing && !is_awaited)
        player_fence(s->player, name, &r->fencing->event, player_now_ms(s->player),
                     player_now_ms(s->player));
    return true;
}

/* Returns the deletion of the records of monitors that the transition has cancelled. It does that
 * before all else. */
static xmlNode *find_cancellations(const struct file_step *s)
{
    xmlNode *patch = patch_create();
    CIB_FOREACH (node, present_status(s), "node_state") {
        const xmlNode *later =
            cib_first(cib_first(patch_find_twin(cib_first(s->later, "status"), node), "lrm"),
                      "lrm_resources");
        CIB_FOREACH (history, cib_first(cib_first(node, "lrm"), "lrm_resources"), "lrm_resource") {
            const xmlNode *twin = patch_find_twin(later, history);
            CIB_FOREACH (record, twin ? history : NULL, "lrm_rsc_op") {
                if (cib_attribute(record, "id") && !cib_has(record, "interval", "0") &&
                    !strstr(cib_attribute(record, "id"), "_last_failure_") &&
                    !patch_find_twin(twin, record))
                    patch_add_deletion(patch, record);
            }
        }
    }
    return patch;
}

bool step_play_results(const struct file_step *s)
{
    const struct replayed_change c = {find_cancellations(s), s->since_ms, s->since_ms, s->until_ms};
    if (patch_is_empty(c.patch))
        xmlFreeDoc(c.patch->doc);
    else if (!player_apply(s->player, &c))
        return false;
    for (guint k = 0; k < s->results.all->len; k++) {
        const struct result *r = &g_array_index(s->results.all, struct result, k);
        if (!(r->record ? play_record(s, r) : play_end_of_node(s, r, r->kind == RESULT_FENCING)))
            return false;
    }
    return true;
}

void step_play_departures(const struct file_step *s)
{
    for (guint k = 0; k < s->results.all->len; k++) {
        const struct result *r = &g_array_index(s->results.all, struct result, k);
        if (r->kind == RESULT_DEPARTURE && !play_end_of_node(s, r, true))
            return;
    }
}

/* ---- what has made the scheduler run again ---- */

/* The DC waits for the operations and fencings that are under way before it runs the scheduler
 * again. */
static int64_t find_earliest_change(const struct file_step *s, int64_t reaction_ms)
{
    const struct cluster_state *state = player_snapshot(s->player)->state;
    const GArray *results = s->results.all;
    const int64_t idle_ms = s->until_ms - reaction_ms - s->timing->reaction_ms;
    bool was_busy = false;
    for (guint k = 0; k < results->len; k++) {
        const struct result *r = &g_array_index(results, struct result, k);
        was_busy |= r->at_ms >= idle_ms || r->is_under_way;
    }
    for (size_t k = 0; k < state->node_count; k++)
        was_busy |= state->nodes[k].unclean;
    return s->is_opening ? idle_ms : was_busy ? s->since_ms : MAX(idle_ms, s->since_ms);
}

int64_t step_find_earliest_loss(const struct file_step *s)
{
    return find_earliest_change(s, MAX(ELECTION_MS, REACTION_MS + s->timing->device_ms)) -
           s->most_silence_ms;
}

static bool is_member_state(const xmlNode *node)
{
    const char *in_ccm = cib_attribute(node, "in_ccm");
    return cib_true(in_ccm, false) || cib_number(in_ccm, 0) > 0;
}

static bool is_running_state(const xmlNode *node)
{
    return is_member_state(node) &&
           (cib_has(node, "crmd", "online") || cib_number(cib_attribute(node, "crmd"), 0) > 0);
}

static bool has_any_history(const xmlNode *node)
{
    return cib_first(cib_first(cib_first(node, "lrm"), "lrm_resources"), NULL);
}

/* Takes the patch. */
static bool play_cause(const struct file_step *s, struct replayed_change c)
{
    if (patch_is_empty(c.patch) && !c.head) {
        xmlFreeDoc(c.patch->doc);
        return true;
    }
    c.at_ms = MAX(s->until_ms, player_now_ms(s->player) + 1);
    c.latest_ms = s->until_ms + ROUNDING_MS;
    return player_apply(s->player, &c);
}

/* A node that returns loses its history with that, or its resources would seem to be back. Corosync
 * has been waiting for a lost node, unless a fencing on request has told Pacemaker first. */
static bool play_memberships(const struct file_step *s, int64_t earliest_ms, int64_t lost_ms)
{
    struct replayed_change c = {patch_create(), .earliest_ms = earliest_ms};
    CIB_FOREACH (node, cib_first(s->later, "status"), "node_state") {
        const xmlNode *old = patch_find_twin(present_status(s), node);
        if (!old)
            continue;
        patch_add_attributes(c.patch, old, node);
        if (has_any_history(old) && !has_any_history(node))
            patch_add_deletion(c.patch, cib_first(old, "lrm"));
        if (is_running_state(old) && !is_running_state(node))
            c.earliest_ms = lost_ms;
        if (is_member_state(old) && !is_member_state(node) && cib_has(node, "expected", "member"))
            c.silence_ms = s->timing->membership_ms;
    }
    return play_cause(s, c);
}

static bool play_other_changes(const struct file_step *s, int64_t earliest_ms)
{
    g_autoptr(GPtrArray) patches = g_ptr_array_new();
    bool fits = true;
    patch_list_differences(patches, present_status(s), cib_first(s->later, "status"));
    for (guint k = 0; k < patches->len; k++) {
        xmlNode *patch = patches->pdata[k];
        if (fits)
            fits = play_cause(s, (struct replayed_change){patch, .earliest_ms = earliest_ms});
        else
            xmlFreeDoc(patch->doc);
    }
    return fits;
}

bool step_play_causes(const struct file_step *s)
{
    const xmlNode *old = cib_first(player_snapshot(s->player)->tree, "configuration");
    const xmlNode *new = cib_first(s->later, "configuration");
    const int64_t earliest_ms = find_earliest_change(s, s->has_new_dc ? ELECTION_MS : REACTION_MS);
    const int64_t lost_ms = step_find_earliest_loss(s);
    struct replayed_change c = {patch_create(), .earliest_ms = earliest_ms, .head = s->later,
                                .has_author = s->has_one_author};
    patch_add_differences(c.patch, old, new);
    if (patch_is_empty(c.patch) && patch_has_same_head(old->parent, s->later))
        c.head = NULL;
    return play_cause(s, c) && play_memberships(s, earliest_ms, lost_ms) &&
           play_other_changes(s, earliest_ms);
}
