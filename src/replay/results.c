/* SPDX-License-Identifier: MIT */
#include "replay/results.h"

#include <string.h>

#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"
#include "replay/clocks.h"
#include "replay/patch.h"

#define SECOND_MS 1000
#define LONGEST_MS INT32_MAX
#define RUNNING 0
#define NOT_RUNNING 7
#define RUNNING_PROMOTED 8

/* Within one second Pacemaker takes these steps in this order. */
enum phase { PROBE, DEMOTE, MIGRATE_TO, MIGRATE_FROM, STOP, START, PROMOTE, OTHER };

/* A record that the earlier CIB lacks. */
struct fresh_record {
    const xmlNode *node, *record;
    const xmlNode *before; /* the last operation of that history in the earlier CIB, or NULL */
    enum phase phase;
    int64_t second_ms, call;
    guint history; /* is equal for the records of one resource on one node */
};

struct search_for_results {
    const struct cluster_snapshot *earlier;
    int64_t since_ms, until_ms;
    GArray *fresh;
    GHashTable *ends; /* see find_free_time() */
    struct results results;
    const struct link *from, *to;
    const GArray *fencings;
};

static int64_t record_number(const xmlNode *record, const char *name)
{
    return cib_number(cib_attribute(record, name), 0);
}

static bool have_same_value(const xmlNode *a, const xmlNode *b, const char *name)
{
    return g_strcmp0(cib_attribute(a, name), cib_attribute(b, name)) == 0;
}

static bool is_record_pending(const xmlNode *record)
{
    return cib_has(record, "op-status", "-1");
}

static bool is_failure_copy(const xmlNode *record)
{
    return g_str_has_suffix(cib_attribute(record, "id"), "_last_failure_0");
}

static enum phase phase_of_record(const xmlNode *record)
{
    static const char *const names[] = {"monitor", "demote", "migrate_to", "migrate_from",
                                        "stop",    "start",  "promote"};
    for (size_t k = 0; record_number(record, "interval") == 0 && k < ARRAY_SIZE(names); k++)
        if (cib_has(record, "operation", names[k]))
            return (enum phase)k;
    return OTHER;
}

static const xmlNode *histories_of_node(const xmlNode *node)
{
    return cib_first(cib_first(node, "lrm"), "lrm_resources");
}

static bool has_histories(const xmlNode *node)
{
    return cib_first(histories_of_node(node), NULL);
}

/* ---- what is new ---- */

static bool is_same_result(const xmlNode *a, const xmlNode *b)
{
    return have_same_value(a, b, "call-id") && have_same_value(a, b, "transition-key") &&
           have_same_value(a, b, "rc-code") && have_same_value(a, b, "operation");
}

/* An election rewrites the histories, and may give a result another id. */
static bool has_result(const xmlNode *history, const xmlNode *record)
{
    CIB_FOREACH (old, history, "lrm_rsc_op") {
        if (is_same_result(old, record))
            return true;
    }
    return false;
}

static const xmlNode *find_last_operation(const xmlNode *history)
{
    const xmlNode *last = NULL;
    CIB_FOREACH (record, history, "lrm_rsc_op") {
        if (phase_of_record(record) != OTHER && !is_record_pending(record) &&
            (!last || record_number(record, "call-id") > record_number(last, "call-id")))
            last = record;
    }
    return last;
}

static void collect_fresh_records(struct search_for_results *s, const xmlNode *node,
                                  const char *node_id)
{
    const xmlNode *old_histories =
        histories_of_node(patch_find_twin(cib_first(s->earlier->tree, "status"), node));
    const xmlNode *old = NULL;
    CIB_FOREACH (history, histories_of_node(node), "lrm_resource") {
        const char *id = cib_attribute(history, "id");
        const guint first = s->fresh->len;
        old = old ? cib_next(old, NULL) : NULL; /* their order seldom changes */
        old = id && cib_has(old, "id", id) ? old : patch_find_twin(old_histories, history);
        CIB_FOREACH (record, id ? history : NULL, "lrm_rsc_op") {
            if (!cib_attribute(record, "id") || has_result(old, record))
                continue;
            /* A clock may have been set between the transition and the failure that has caused the
             * next one. */
            const struct link *l =
                phase_of_record(record) == OTHER && is_failure_copy(record) ? s->to : s->from;
            const int64_t lead = l->lead + clocks_read_lead(l->clocks, node_id);
            const int64_t second =
                CLAMP(record_number(record, "last-rc-change"), 0, INT64_MAX / 2000);
            const struct fresh_record f = {.node = node,
                                           .record = record,
                                           .before = find_last_operation(old),
                                           .phase = phase_of_record(record),
                                           .second_ms = CLAMP((second - lead) * SECOND_MS,
                                                              s->since_ms / SECOND_MS * SECOND_MS,
                                                              s->until_ms),
                                           .call = record_number(record, "call-id"),
                                           .history = first};
            g_array_append_val(s->fresh, f);
        }
    }
}

/* ---- holes ---- */

/* Returns the run of the scheduler that has planned the operation, for g_free(); or NULL if a tool
 * has made up the record. */
static char *name_transition(const xmlNode *record)
{
    const struct cib_transition_key key =
        cib_record_parse_key(cib_attribute(record, "transition-key"));
    return key.controller && *key.controller != 'x'
               ? g_strdup_printf("%.*s:%s", key.transition_field.length, key.transition_field.text,
                                 key.controller)
               : NULL;
}

/* A probe needs an empty history, and a node renumbers its operations only after one. That would
 * have made a file. */
static bool has_replaced_history(const struct fresh_record *f)
{
    return f->before && f->phase != OTHER && !is_record_pending(f->record) && f->call >= 0 &&
           !is_failure_copy(f->record) &&
           (f->phase == PROBE || f->call < record_number(f->before, "call-id"));
}

/* Only the transition of the earlier file acts between two neighbours. Older ones may still bring
 * results. */
static bool shows_hole(const struct search_for_results *s)
{
    g_autoptr(GHashTable) known = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, NULL);
    unsigned new_count = 0;
    CIB_FOREACH (node, cib_first(s->earlier->tree, "status"), "node_state") {
        CIB_FOREACH (history, histories_of_node(node), "lrm_resource") {
            CIB_FOREACH (record, history, "lrm_rsc_op") {
                char *name = name_transition(record);
                if (name)
                    g_hash_table_add(known, name);
            }
        }
    }
    for (guint k = 0; k < s->fresh->len; k++) {
        const struct fresh_record *f = &g_array_index(s->fresh, struct fresh_record, k);
        char *name = name_transition(f->record);
        if (name && g_hash_table_add(known, name))
            new_count++;
        if (has_replaced_history(f))
            return true;
    }
    return new_count > 1;
}

/* ---- times ---- */

/* A result and its copy become neighbours. */
static int compare_fresh_records(const void *left, const void *right)
{
    const struct fresh_record *a = left, *b = right;
    const int64_t keys[][2] = {{a->second_ms, b->second_ms},
                               {a->phase, b->phase},
                               {a->call, b->call},
                               {a->history, b->history},
                               {is_failure_copy(a->record), is_failure_copy(b->record)}};
    for (size_t k = 0; k < ARRAY_SIZE(keys); k++)
        if (keys[k][0] != keys[k][1])
            return keys[k][0] > keys[k][1] ? 1 : -1;
    return 0;
}

/* Returns the id of the group or clone of a history, or its own. */
static const char *find_outermost(const struct search_for_results *s, const xmlNode *history,
                                  bool *ret_is_clone)
{
    const char *id = cib_attribute(history, "id");
    g_autofree char *plain = g_strndup(id, strcspn(id, ":"));
    const xmlNode *resources = cib_first(cib_first(s->earlier->tree, "configuration"), "resources");
    const xmlNode *outer = cib_find_primitive(resources, plain);
    while (outer && cib_parent_resource(outer))
        outer = cib_parent_resource(outer);
    *ret_is_clone = outer && !cib_is(outer, "primitive") && !cib_is(outer, "group");
    return cib_attribute(outer, "id") ? cib_attribute(outer, "id") : id;
}

static int64_t *find_end_of(const struct search_for_results *s, const char *group, const char *node)
{
    char *key = g_strconcat(group, "@", node, NULL);
    int64_t *end = g_hash_table_lookup(s->ends, key);
    if (end)
        g_free(key);
    else
        g_hash_table_insert(s->ends, key, end = g_new0(int64_t, 1));
    return end;
}

/* Records have whole seconds. The operations of a group follow each other, as do those of a clone
 * on one node, and its demotion and promotion. So each begins when the last has ended, if that is
 * within its second. Returns that beginning. */
static int64_t find_free_time(const struct search_for_results *s, const struct fresh_record *f,
                              int64_t duration_ms)
{
    bool is_clone;
    const char *group = find_outermost(s, f->record->parent, &is_clone);
    int64_t *own =
        find_end_of(s, group, is_clone || f->phase == PROBE ? cib_attribute(f->node, "id") : "");
    int64_t *role =
        find_end_of(s, group, f->phase == DEMOTE || f->phase == PROMOTE ? "role" : "none");
    const int64_t free_ms = MAX(MAX(*own, s->since_ms), f->phase == PROMOTE ? *role : 0);
    const int64_t began_ms = CLAMP(free_ms, f->second_ms, f->second_ms + SECOND_MS - 1);
    if (f->phase != PROBE && f->phase != OTHER)
        *own = *role = began_ms + duration_ms;
    return began_ms;
}

static void add_result(struct search_for_results *s, const struct fresh_record *f, struct result r)
{
    r.at_ms = MIN(r.at_ms, s->until_ms + SECOND_MS - 1);
    r.latest_ms = MAX(r.latest_ms, r.at_ms + SECOND_MS - 1);
    r.is_first = !f->before;
    r.record = f->record;
    r.is_probe = f->phase == PROBE;
    r.is_under_way = is_record_pending(f->record);
    g_array_append_val(s->results.all, r);
}

/* Returns the role in which the last operation of a history has left the resource. Accepts NULL. */
static enum cib_role role_after_record(const xmlNode *last)
{
    const enum phase phase = last ? phase_of_record(last) : STOP;
    const int64_t code = record_number(last, "rc-code");
    if (phase == STOP || phase == MIGRATE_TO || (phase == PROBE && code == NOT_RUNNING))
        return CIB_STOPPED;
    return phase == PROMOTE || (phase == PROBE && code == RUNNING_PROMOTED) ? CIB_PROMOTED
                                                                            : CIB_STARTED;
}

/* Pacemaker records a reload as a start, with other parameters but those that need a restart
 * unchanged. */
static bool is_reload(const struct fresh_record *f)
{
    return f->phase == START && cib_has(f->record, "rc-code", "0") &&
           role_after_record(f->before) != CIB_STOPPED &&
           cib_attribute(f->record, "op-restart-digest") &&
           have_same_value(f->before, f->record, "op-restart-digest") &&
           !have_same_value(f->before, f->record, "op-digest");
}

/* Begins an operation without a record before all others. It ends at `at_ms`, or at once for 0, and
 * by `latest_ms` in any case. */
static void prepend_inferred(struct search_for_results *s, struct result r)
{
    r.at_ms = MAX(r.at_ms, s->since_ms);
    r.kind = RESULT_RECORD;
    g_array_prepend_val(s->results.all, r);
    r.at_ms = s->since_ms;
    r.kind = RESULT_PENDING;
    g_array_prepend_val(s->results.all, r);
}

/* A restart begins its first start on a node when its stops there have ended. */
static int64_t find_end_of_stops(const struct search_for_results *s, const struct fresh_record *f,
                                 int64_t began_ms)
{
    bool is_clone;
    g_autofree char *node = g_strconcat("stops on ", cib_attribute(f->node, "id"), NULL);
    int64_t *end = find_end_of(s, find_outermost(s, f->record->parent, &is_clone), node);
    *end = *end ? *end : MIN(began_ms, s->until_ms);
    return *end;
}

/* A history keeps only its last operation, so a start hides the stop before it, and a promotion a
 * start or demotion. Resources stop in the reverse order of their start. */
static void infer_hidden_operation(struct search_for_results *s, const struct fresh_record *f,
                                   int64_t began_ms)
{
    const enum cib_role role = role_after_record(f->before);
    const bool has_restarted = f->phase == START && role != CIB_STOPPED;
    if (has_restarted || (f->phase == PROMOTE && role == CIB_PROMOTED))
        prepend_inferred(
            s, (struct result){.at_ms = has_restarted ? find_end_of_stops(s, f, began_ms) : 0,
                               .latest_ms = began_ms + SECOND_MS,
                               .record = f->record,
                               .inferred = has_restarted ? "stop" : "demote"});
    else if (f->phase == PROMOTE && role == CIB_STOPPED)
        add_result(s, f, (struct result){RESULT_RECORD, began_ms, .inferred = "start"});
}

/* Returns the time of the result. */
static int64_t date_fresh_record(struct search_for_results *s, const struct fresh_record *f,
                                 bool has_copy)
{
    const bool is_pending = is_record_pending(f->record);
    const int64_t duration_ms =
        is_pending ? 0 : CLAMP(record_number(f->record, "exec-time"), 0, LONGEST_MS);
    const int64_t began_ms = find_free_time(s, f, duration_ms);
    /* A failure that is recorded only as such has replaced nothing. */
    const bool is_last = !is_failure_copy(f->record);
    if (is_last)
        infer_hidden_operation(s, f, began_ms);
    if (is_last && f->phase != PROBE && f->phase != OTHER && !is_pending)
        add_result(s, f, (struct result){RESULT_PENDING, began_ms});
    add_result(s, f, (struct result){RESULT_RECORD, began_ms + duration_ms, .is_silent = has_copy});
    return began_ms + duration_ms;
}

static void date_fresh_records(struct search_for_results *s)
{
    const struct fresh_record *all = (const void *)s->fresh->data;
    g_array_sort(s->fresh, compare_fresh_records);
    for (guint k = 0; k < s->fresh->len; k++) {
        const struct fresh_record *f = &all[k], *next = k + 1 < s->fresh->len ? f + 1 : NULL;
        if (is_reload(f))
            continue; /* it would look like a demotion until the next monitor */
        const bool has_copy = next && next->record->parent == f->record->parent &&
                              is_same_result(next->record, f->record);
        const int64_t at_ms = date_fresh_record(s, f, has_copy);
        if (has_copy)
            add_result(s, &all[++k], (struct result){RESULT_RECORD, at_ms});
    }
}

static int compare_results(const void *left, const void *right)
{
    const struct result *a = left, *b = right;
    return (a->at_ms > b->at_ms) - (a->at_ms < b->at_ms);
}

/* ---- nodes that go ---- */

/* Returns whether the result begins a start or promotion for which the scheduler has had to wait
 * until the node was off. */
static bool needs_fencing(const struct search_for_results *s, const struct result *r,
                          const struct cib_node *n)
{
    const enum phase phase = r->record ? phase_of_record(r->record) : OTHER;
    const char *id = r->record ? cib_attribute(r->record->parent, "id") : NULL;
    if (phase != START && phase != PROMOTE)
        return false;
    RESOURCES_FOREACH (each, s->earlier) {
        if (each->owner == n && strcmp(each->id, id) == 0 &&
            !g_str_has_prefix(each->type, "stonith:") &&
            (each->is_instance ? each->role == CIB_PROMOTED && phase == PROMOTE : true))
            return true;
    }
    return false;
}

/* Adds a result in the order of time, but at `limit` at the latest. */
static void insert_result(GArray *all, struct result r, guint limit)
{
    while (limit > 0 && g_array_index(all, struct result, limit - 1).at_ms > r.at_ms)
        limit--;
    g_array_insert_val(all, limit, r);
}

/* Returns whether the node was fenced, which erases its history. Without the fencer's record, an
 * unclean node was if Pacemaker no longer expects it, or has started its resources elsewhere. That
 * has taken as long as the files and its timeout allow. */
static bool add_fencing(struct search_for_results *s, const struct cib_node *n, const xmlNode *node)
{
    GArray *all = s->results.all;
    const struct cluster_timing *timing = objects_timing(s->earlier->objects);
    const bool is_erased = !has_histories(node) && (n->unclean || has_histories(n->state));
    struct result r = {RESULT_FENCING, .node_id = g_intern_string(n->id),
                       .fencing = fencings_find(s->fencings, n->name, s->since_ms, s->until_ms)};
    guint first = 0;
    if (!node || n->kind == CIB_NODE_GUEST ||
        !(r.fencing || (n->unclean && s->earlier->state->fencing)))
        return false;
    while (first < all->len && !needs_fencing(s, &g_array_index(all, struct result, first), n))
        first++;
    if (n->unclean && first < all->len)
        r.at_ms = g_array_index(all, struct result, first).at_ms;
    else if (is_erased && (r.fencing || cib_has(node, "expected", "down")))
        r.at_ms = s->until_ms;
    else
        return false;
    if (r.fencing)
        r.at_ms = MIN(r.at_ms, r.fencing->ended_ms);
    else if (first == all->len)
        r.at_ms = MIN(r.at_ms, s->since_ms + timing->fencing_ms + timing_stall_ms(timing));
    r.began_ms = s->since_ms;
    for (const struct recorded_fencing *f = (const void *)s->fencings->data;
         r.fencing && f < r.fencing; f++)
        if (f->event.node == r.fencing->event.node)
            r.began_ms = MAX(r.began_ms, MIN(f->ended_ms + 1, r.at_ms));
    r.latest_ms = r.at_ms + SECOND_MS - 1;
    insert_result(all, r, first);
    return true;
}

/* Returns the time by which the resource has stopped, or has been demoted: when another node has
 * taken over. */
static int64_t find_takeover(const struct search_for_results *s, const struct cib_resource *hosted)
{
    const enum phase phase = hosted->role == CIB_PROMOTED ? PROMOTE : START;
    for (guint k = 0; k < s->results.all->len && (phase == PROMOTE || !hosted->is_instance); k++) {
        const struct result *r = &g_array_index(s->results.all, struct result, k);
        if (r->record && !r->is_erased && phase_of_record(r->record) == phase &&
            cib_has(r->record->parent, "id", hosted->id))
            return r->latest_ms;
    }
    return s->until_ms;
}

/* Returns whether the resources of a sound node have started elsewhere, and its history is gone.
 * The file that shows its loss is missing then, or the records of their stops are. */
static bool is_replaced_unseen(const struct search_for_results *s, const struct cib_node *n,
                               const xmlNode *node)
{
    if (!n->online || n->unclean || n->stopping || !cib_has(node, "expected", "down"))
        return false;
    for (guint k = 0; !has_histories(node) && k < s->results.all->len; k++)
        if (needs_fencing(s, &g_array_index(s->results.all, struct result, k), n))
            return true;
    return false;
}

/* The scheduler has run at some time within the second of its file, so what it has planned is not
 * over when that second begins. It ends with that second, unless something else is known first. */
static int64_t estimate_end_of_erased(const struct search_for_results *s)
{
    int64_t end_ms = MIN((s->since_ms / SECOND_MS + 1) * SECOND_MS, s->until_ms);
    for (guint k = 0; k < s->results.all->len; k++) {
        const struct result *r = &g_array_index(s->results.all, struct result, k);
        if (!r->is_erased)
            end_ms = MIN(end_ms, r->at_ms);
    }
    return end_ms;
}

static void add_erased_stop(struct search_for_results *s, const struct cib_resource *hosted,
                            const xmlNode *history)
{
    struct result r = {.at_ms = estimate_end_of_erased(s),
                       .latest_ms = find_takeover(s, hosted),
                       .record = find_last_operation(history),
                       .inferred = "stop",
                       .is_erased = true};
    if (!r.record)
        return;
    prepend_inferred(s, r);
    r.inferred = "demote";
    if (hosted->role == CIB_PROMOTED)
        prepend_inferred(s, r);
}

/* A node leaves when its own operations have ended, and the DC when all have. */
static void add_departure(struct search_for_results *s, const struct cib_node *n)
{
    GArray *all = s->results.all;
    struct result r = {RESULT_DEPARTURE, s->since_ms, s->since_ms + SECOND_MS,
                       .node_id = g_intern_string(n->id)};
    for (guint k = 0; k < all->len; k++) {
        const struct result *e = &g_array_index(all, struct result, k);
        if (!e->record || phase_of_record(e->record) == OTHER)
            continue;
        const xmlNode *host = e->record->parent->parent->parent->parent;
        if (r.node_id == s->from->input->dc || cib_has(host, "id", n->id))
            r.at_ms = MAX(r.at_ms, e->at_ms);
        r.latest_ms = MAX(r.latest_ms, e->latest_ms);
    }
    insert_result(all, r, all->len);
}

/* Pacemaker erases the history of a deleted resource when it has stopped it. The end of a shutdown
 * makes no file, and the node's return erases all its histories. */
static void add_erased_stops(struct search_for_results *s, const struct cib_node *n,
                             const xmlNode *node)
{
    const struct input_node *later = input_find_node(s->to->input, g_intern_string(n->id));
    if (!n->online || n->unclean)
        return;
    const bool has_left = n->stopping && n->kind == CIB_NODE_MEMBER &&
                          (!later || (later->is_dismissed && !cib_has(node, "join", "member")) ||
                           !(later->has_history || later->is_stopping));
    RESOURCES_FOREACH (r, s->earlier) {
        CIB_FOREACH (history,
                     r->owner == n && r->managed && (has_left || r->orphan)
                         ? histories_of_node(n->state)
                         : NULL,
                     "lrm_resource") {
            if (cib_has(history, "id", r->id) && !patch_find_twin(histories_of_node(node), history))
                add_erased_stop(s, r, history);
        }
    }
    if (has_left)
        add_departure(s, n);
}

struct results results_find(const struct cluster_snapshot *earlier, const xmlNode *later,
                            const struct sequence *sequence, guint index, int64_t since_ms)
{
    g_autoptr(GArray) fresh = g_array_new(FALSE, FALSE, sizeof(struct fresh_record));
    g_autoptr(GHashTable) ends = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    const struct link *to = sequence_at(sequence, index);
    struct search_for_results s = {.earlier = earlier,
                                   .since_ms = since_ms,
                                   .until_ms =
                                       MAX(to->input->time, since_ms / SECOND_MS) * SECOND_MS,
                                   .fresh = fresh,
                                   .ends = ends,
                                   .results.all = g_array_new(FALSE, FALSE, sizeof(struct result)),
                                   .from = index > 0 ? to - 1 : to,
                                   .to = to,
                                   .fencings = sequence->fencings};
    CIB_FOREACH (node, cib_first(later, "status"), "node_state") {
        const char *id = g_intern_string(cib_attribute(node, "id"));
        if (id)
            collect_fresh_records(&s, node, id);
    }
    s.results.has_hole = fresh->len > 0 && shows_hole(&s);
    if (s.results.has_hole)
        return s.results;
    date_fresh_records(&s);
    g_array_sort(s.results.all, compare_results);
    for (size_t k = 0; k < earlier->state->node_count; k++) {
        const struct cib_node *n = &earlier->state->nodes[k];
        const xmlNode *node =
            n->state ? patch_find_twin(cib_first(later, "status"), n->state) : NULL;
        s.results.has_hole |= is_replaced_unseen(&s, n, node);
        if (!add_fencing(&s, n, node))
            add_erased_stops(&s, n, node);
    }
    return s.results;
}
