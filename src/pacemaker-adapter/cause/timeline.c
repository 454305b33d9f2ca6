/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/timeline.h"

#include <stdio.h>
#include <string.h>

#include <crm/common/xml.h>

#include "pacemaker-adapter/cib/monitors.h"
#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"

/* The entries form segments, each of which begins with a whole CIB. So rebuilding applies few
 * patches, and forgetting none. A larger CIB gets a longer segment, which spreads its cost. */
#define SEGMENT_ENTRIES(cib_bytes) CLAMP((cib_bytes) / 512, 32, 256)
#define MAX_ENTRIES 4096
#define MAX_BYTES (16 << 20) /* two segments stay whatever their size */
#define MAX_REWRITE_MS 5000
/* A result that seems this much later than Corosync can explain comes from a node with a wrong
 * clock. */
#define MAX_DELAY_S 60

struct timeline {
    const struct cluster_timing *timing;
    struct timeline_entry ring[MAX_ENTRIES];
    uint64_t first, last;
    uint64_t next_whole; /* the entry that will begin the next segment */
    unsigned segment_count;
    size_t bytes;
};

/* ---- what a patch changes ---- */

static char *find_id_in_path(const char *path, const char *step)
{
    const char *from = strstr(path, step);
    from = from ? from + strlen(step) : NULL;
    const char *end = from ? strstr(from, "']") : NULL;
    return end ? g_strndup(from, (gsize)(end - from)) : NULL;
}

static bool is_listed_word(const char *word, const char *const *words)
{
    return word && g_strv_contains(words, word);
}

static bool is_probe_record(const xmlNode *record)
{
    return cib_has(record, "operation", "monitor") && cib_has(record, "interval", "0");
}

static bool has_found_stopped(const xmlNode *record)
{
    return is_probe_record(record) && cib_has(record, "rc-code", "7") &&
           cib_number(cib_attribute(record, "op-status"), CIB_STATUS_DONE) == CIB_STATUS_DONE;
}

/* Returns the exit code. Pacemaker takes the two for "degraded" as running and promoted. */
static int64_t read_plain_result(const xmlNode *record, int64_t fallback)
{
    const int64_t result = cib_number(cib_attribute(record, "rc-code"), fallback);
    return result == 190 ? 0 : result == 191 ? 8 : result;
}

static bool is_record_of_success(const xmlNode *record)
{
    const int64_t result = read_plain_result(record, -1);
    return result == 0 || result == 8;
}

bool timeline_is_failure(const xmlNode *record)
{
    const struct cib_key_field field =
        cib_record_parse_key(cib_attribute(record, "transition-key")).expected_field;
    g_autofree char *expected_text = g_strndup(field.text, (gsize)field.length);
    const int64_t expected = cib_number(expected_text, 0);
    const int64_t status = cib_number(cib_attribute(record, "op-status"), CIB_STATUS_DONE);
    const int64_t result = read_plain_result(record, expected);
    if (status != CIB_STATUS_DONE)
        return status != CIB_STATUS_PENDING && status != CIB_STATUS_CANCELLED;
    /* A probe may find the resource running, stopped or promoted. */
    return result != expected &&
           !(is_probe_record(record) && (result == 0 || result == 7 || result == 8));
}

/* Returns the result for struct timeline_operation. A migration is a start on its target. */
static const char *name_result(const xmlNode *record, bool has_failed)
{
    static const char *const names[] = {"start", "stop", "promote", "demote"};
    if (has_failed)
        return "fail";
    if (cib_number(cib_attribute(record, "op-status"), CIB_STATUS_DONE) != CIB_STATUS_DONE)
        return NULL;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        if (cib_has(record, "operation", names[i]))
            return names[i];
    return cib_has(record, "operation", "migrate_from") ? "start" : NULL;
}

static int64_t read_duration_ms(const xmlNode *record, const char *name)
{
    return CLAMP(cib_number(cib_attribute(record, name), 0), 0, INT32_MAX);
}

/* Sets the time from the beginning of a failed monitor until its result arrived, and how old the
 * failure can be. Pacemaker records a duration only for a monitor's first run, so a later one may
 * have taken up to its timeout. While Corosync waits for a lost node no result arrives, which the
 * date of its end shows in whole seconds. */
static void date_failed_monitor(const struct timeline_entry *e, const xmlNode *cib,
                                struct timeline_operation *o)
{
    const int64_t late_ms =
        o->age_s > 0 && o->age_s <= MAX_DELAY_S + e->stall_ms / 1000 ? o->age_s * 1000 : 0;
    const int64_t longest_ms =
        monitors_read_timeout_ms(cib, o->resource, o->interval_ms, e->time) + late_ms;
    const bool is_measured = o->duration_ms > 0;
    if (o->has_timed_out)
        o->duration_ms = MAX(o->duration_ms, longest_ms);
    else if (o->age_s > 1)
        o->duration_ms = MAX(o->duration_ms, late_ms);
    o->unnoticed_ms = MIN(o->interval_ms, UINT32_MAX) + (is_measured ? o->duration_ms : longest_ms);
}

static const xmlNode *find_node_state(const xmlNode *cib, const char *node)
{
    CIB_FOREACH (state, cib_first(cib, "status"), "node_state") {
        if (node && cib_has(state, "id", node))
            return state;
    }
    return NULL;
}

static bool has_monitor_succeeded(const xmlNode *cib, const xmlNode *failure, const char *resource,
                                  const char *node)
{
    const xmlNode *all = cib_first(cib_first(find_node_state(cib, node), "lrm"), "lrm_resources");
    CIB_FOREACH (history, all, "lrm_resource") {
        CIB_FOREACH (record, cib_has(history, "id", resource) ? history : NULL, "lrm_rsc_op") {
            if (cib_has(record, "interval", cib_attribute(failure, "interval")) &&
                is_record_of_success(record))
                return true;
        }
    }
    return false;
}

static void note_operation(struct timeline_entry *e, const xmlNode *cib, const xmlNode *record,
                           const char *resource, const char *node, bool is_new)
{
    static const char *const stops[] = {"stop", "demote", "migrate_to", NULL};
    static const char *const starts[] = {"start", "promote", NULL};
    const char *name = cib_attribute(record, "operation");
    const char *key = cib_attribute(record, "transition-key");
    const struct cib_transition_key parts = cib_record_parse_key(key);
    const bool has_failed = timeline_is_failure(record);
    const char *result = name_result(record, has_failed);
    if (!resource || !node ||
        !(result || is_listed_word(name, stops) || is_listed_word(name, starts) ||
          has_found_stopped(record)))
        return;
    struct timeline_operation o = {
        .kind = is_listed_word(name, stops) ? TIMELINE_STOP
                : has_failed                ? TIMELINE_FAILURE
                : has_found_stopped(record) ? TIMELINE_ABSENCE
                                            : TIMELINE_START,
        .resource = g_strndup(resource, strcspn(resource, ":")),
        .history = g_strdup(resource),
        .node = g_strdup(node),
        .transition = parts.controller
                          ? g_strdup_printf("%.*s:%s", parts.transition_field.length,
                                            parts.transition_field.text, parts.controller)
                          : NULL,
        .interval_ms = cib_number(cib_attribute(record, "interval"), 0),
        .duration_ms =
            read_duration_ms(record, "exec-time") + read_duration_ms(record, "queue-time"),
        .age_s =
            e->time - CLAMP(cib_number(cib_attribute(record, "last-rc-change"), 0), 0, e->time),
        .result = is_new ? result : NULL,
        .id = g_str_hash(key ? key : e->version),
        .is_pending = cib_number(cib_attribute(record, "op-status"), 0) == CIB_STATUS_PENDING,
        .has_failed = has_failed,
        .has_timed_out = cib_number(cib_attribute(record, "op-status"), 0) == CIB_STATUS_TIMEOUT,
        .is_migration = !has_failed && cib_has(record, "operation", "migrate_from"),
        .is_unanswered = has_failed && (cib_has(record, "call-id", "-1") ||
                                        cib_number(cib_attribute(record, "op-status"), 0) ==
                                            CIB_STATUS_NOT_CONNECTED)};
    if (has_failed && o.interval_ms > 0) {
        date_failed_monitor(e, cib, &o);
        o.has_found_stopped = cib_has(record, "rc-code", "7");
        o.is_first_run = !has_monitor_succeeded(cib, record, resource, node);
    }
    g_array_append_val(e->operations, o);
    e->is_input = e->is_input || has_failed;
}

/* This is only a first selection, which saves comparing whole CIBs. */
static bool is_shown_as_running(const xmlNode *cib, const char *resource, const char *node)
{
    const xmlNode *all = cib_first(cib_first(find_node_state(cib, node), "lrm"), "lrm_resources");
    CIB_FOREACH (history, all, "lrm_resource") {
        CIB_FOREACH (record, cib_has(history, "id", resource) ? history : NULL, "lrm_rsc_op") {
            if (!cib_has(record, "operation", "stop") && cib_has(record, "interval", "0") &&
                is_record_of_success(record))
                return true;
        }
    }
    return false;
}

static void note_erasure(struct timeline_entry *e, const xmlNode *cib, const char *resource,
                         const char *node)
{
    e->is_input = e->is_erasure = true;
    if (!is_shown_as_running(cib, resource, node))
        return;
    const struct timeline_operation o = {.kind = TIMELINE_ERASURE,
                                         .resource = g_strndup(resource, strcspn(resource, ":")),
                                         .history = g_strdup(resource),
                                         .node = g_strdup(node)};
    g_array_append_val(e->operations, o);
}

/* Up to 2.1.6 "in_ccm" is a boolean, later the time since when it is true. */
static bool is_shown_as_member(const xmlNode *cib, const char *node)
{
    const xmlNode *state = find_node_state(cib, node);
    const char *in_ccm = state ? cib_attribute(state, "in_ccm") : NULL;
    return cib_true(in_ccm, false) || cib_number(in_ccm, 0) > 0;
}

/* Returns whether the change creates a record, or gives it another result. */
static bool brings_result(const xmlNode *change)
{
    static const char *const decisive[] = {"call-id", "op-status", "transition-magic", NULL};
    CIB_FOREACH (a, cib_first(change, "change-list"), "change-attr") {
        if (is_listed_word(cib_attribute(a, "name"), decisive))
            return true;
    }
    return !cib_first(change, "change-list");
}

/* A node writes each result by itself. A patch with those of several resources restores old ones,
 * as after a partition. */
static void forget_old_results(const struct timeline_entry *e)
{
    struct timeline_operation *all = (void *)e->operations->data;
    bool has_several = false;
    for (guint i = 1; i < e->operations->len; i++)
        has_several = has_several || strcmp(all[i].history, all[0].history) != 0;
    for (guint i = 0; has_several && i < e->operations->len; i++)
        all[i].result = NULL;
}

static bool cancels_monitor(const xmlNode *change, const char *path)
{
    g_autofree char *record = find_id_in_path(path, "/lrm_rsc_op[@id='");
    /* A record's id ends with the interval, which is 0 for all but recurring operations. */
    return record && !g_str_has_suffix(record, "_0") && cib_has(change, "operation", "delete");
}

/* A node's whole history is rewritten after an election. It has only old results, so it is
 * skipped. */
static void note_history_change(struct timeline_entry *e, const xmlNode *cib, const xmlNode *change,
                                const char *path)
{
    g_autofree char *node = find_id_in_path(path, "/node_state[@id='");
    g_autofree char *resource = find_id_in_path(path, "/lrm_resource[@id='");
    const xmlNode *result = cib_first(change, "change-result");
    const xmlNode *created = cib_first(change, "lrm_resource");
    CIB_FOREACH (record, created ? created : result ? result : change, "lrm_rsc_op") {
        note_operation(e, cib, record, created ? cib_attribute(created, "id") : resource, node,
                       brings_result(change));
    }
    if (resource && node && cib_has(change, "operation", "delete"))
        note_erasure(e, cib, resource, node);
    else if (cib_has(change, "operation", "delete") && !e->wiped_node &&
             is_shown_as_member(cib, node))
        e->wiped_node = g_steal_pointer(&node);
}

/* Most patches also change counters of <cib>, and notes for debugging in <node_state>. */
static bool changes_only_bookkeeping(const xmlNode *change)
{
    static const char *const decisive[] = {"have-quorum", "in_ccm",   "crmd",
                                           "join",        "expected", NULL};
    const xmlNode *result = cib_first(cib_first(change, "change-result"), NULL);
    if (!cib_is(result, "cib") && !cib_is(result, "node_state"))
        return cib_first(change, "lrm");
    CIB_FOREACH (a, cib_first(change, "change-list"), "change-attr") {
        if (is_listed_word(cib_attribute(a, "name"), decisive))
            return false;
    }
    return true;
}

static char *format_cib_version(const xmlNode *n)
{
    return g_strdup_printf("%d.%d.%d", (int)cib_number(cib_attribute(n, "admin_epoch"), 0),
                           (int)cib_number(cib_attribute(n, "epoch"), 0),
                           (int)cib_number(cib_attribute(n, "num_updates"), 0));
}

/* ---- the entries ---- */

static char *format_element(const xmlNode *n)
{
    xmlBuffer *buffer = xmlBufferCreate();
    if (!buffer)
        abort();
    if (xmlNodeDump(buffer, n->doc, (xmlNode *)n, 0, 0) < 0)
        abort();
    char *text = g_strdup((const char *)xmlBufferContent(buffer));
    xmlBufferFree(buffer);
    return text;
}

void timeline_free_cib(xmlNode *cib)
{
    free_xml(cib);
}

static xmlNode *parse_remembered(const char *text)
{
    xmlDoc *doc;
    return cib_parse(text, strlen(text), &doc) == 0 ? xmlDocGetRootElement(doc) : NULL;
}

static bool apply_remembered_patch(xmlNode *cib, const char *text)
{
    xmlNode *patch = parse_remembered(text);
    if (!patch)
        return false;
    xmlUnsetProp(patch, (const xmlChar *)"digest"); /* checking it would cost a copy of the CIB */
    const int r = xml_apply_patchset(cib, patch, FALSE);
    xmlFreeDoc(patch->doc);
    return r >= 0;
}

static void clear_timeline_operation(void *operation)
{
    const struct timeline_operation *o = operation;
    g_free(o->resource);
    g_free(o->history);
    g_free(o->node);
    g_free(o->transition);
}

static void drop_first_segment(struct timeline *t)
{
    do {
        const struct timeline_entry *e = &t->ring[t->first++ % MAX_ENTRIES];
        t->bytes -= strlen(e->text);
        g_free(e->text);
        g_free(e->version);
        g_free(e->wiped_node);
        json_decref(e->author);
        g_array_unref(e->operations);
    } while (t->first <= t->last && !t->ring[t->first % MAX_ENTRIES].is_whole);
    t->segment_count--;
}

/* Lets the last entry begin a segment. */
static void keep_whole_cib(struct timeline *t, const xmlNode *cib)
{
    struct timeline_entry *e = &t->ring[t->last % MAX_ENTRIES];
    t->bytes -= e->text ? strlen(e->text) : 0;
    g_free(e->text);
    e->text = format_element(cib);
    e->is_whole = true;
    t->bytes += strlen(e->text);
    t->next_whole = t->last + SEGMENT_ENTRIES(strlen(e->text));
    t->segment_count++;
}

static struct timeline_entry *append_timeline_entry(struct timeline *t, const xmlNode *version,
                                                    int64_t time)
{
    while (t->last + 1 - t->first == MAX_ENTRIES || (t->bytes > MAX_BYTES && t->segment_count > 2))
        drop_first_segment(t);
    struct timeline_entry *e = &t->ring[++t->last % MAX_ENTRIES];
    *e = (struct timeline_entry){.time = time,
                                 .at_ms = adapter_now_ms(),
                                 .stall_ms = timing_stall_ms(t->timing),
                                 .version = format_cib_version(version),
                                 .operations =
                                     g_array_new(FALSE, FALSE, sizeof(struct timeline_operation))};
    g_array_set_clear_func(e->operations, clear_timeline_operation);
    return e;
}

void timeline_add_cib(struct timeline *t, const xmlNode *cib, int64_t time)
{
    struct timeline_entry *e = append_timeline_entry(t, cib, time);
    e->is_gap = e->is_input = true;
    keep_whole_cib(t, cib);
}

/* After an election the DC deletes the history of each node, and rewrites it. The scheduler never
 * runs in between. */
static void note_rewritten_history(struct timeline *t, const char *path)
{
    g_autofree char *node = find_id_in_path(path, "/node_state[@id='");
    const int64_t since_ms = timeline_get(t, t->last)->at_ms - MAX_REWRITE_MS;
    for (uint64_t n = t->last - 1; node && n >= t->first; n--) {
        const struct timeline_entry *e = timeline_get(t, n);
        if (e->is_gap || e->at_ms < since_ms)
            return;
        if (g_strcmp0(e->wiped_node, node) != 0)
            continue;
        for (; n < t->last; n++)
            t->ring[n % MAX_ENTRIES].is_incomplete = true;
        return;
    }
}

void timeline_add_patch(struct timeline *t, const xmlNode *cib, const xmlNode *patch,
                        json_t *author, int64_t time)
{
    const xmlNode *versions = cib_first(patch, "version");
    g_autofree char *current = format_cib_version(cib);
    g_autofree char *source = format_cib_version(cib_first(versions, "source"));
    if (t->segment_count == 0 || strcmp(current, source) != 0)
        return;
    if (t->last >= t->next_whole)
        keep_whole_cib(t, cib);
    struct timeline_entry *e = append_timeline_entry(t, cib_first(versions, "target"), time);
    e->text = format_element(patch);
    t->bytes += strlen(e->text);
    CIB_FOREACH (change, patch, "change") {
        const char *path = cib_attribute(change, "path");
        if (!path)
            continue;
        if (g_str_has_prefix(path, "/cib/status/") && strstr(path, "']/lrm"))
            note_history_change(e, cib, change, path);
        else
            e->is_input = e->is_input || !changes_only_bookkeeping(change);
        if (cib_first(change, "lrm"))
            note_rewritten_history(t, path);
        e->is_attribute = e->is_attribute || strstr(path, "/transient_attributes");
        e->is_cancellation = e->is_cancellation || cancels_monitor(change, path);
        e->is_edit = e->is_edit || g_str_has_prefix(path, "/cib/configuration/resources") ||
                     g_str_has_prefix(path, "/cib/configuration/constraints");
        if (g_str_has_prefix(path, "/cib/configuration") && !e->author)
            e->author = json_incref(author);
    }
    forget_old_results(e);
}

uint64_t timeline_first(const struct timeline *t)
{
    return t->first;
}

uint64_t timeline_last(const struct timeline *t)
{
    return t->last;
}

const struct timeline_entry *timeline_get(const struct timeline *t, uint64_t number)
{
    return number >= t->first && number <= t->last ? &t->ring[number % MAX_ENTRIES] : NULL;
}

uint64_t timeline_find_proof_of_death(const struct timeline *t, uint64_t number,
                                      const struct timeline_operation *o)
{
    for (const struct timeline_entry *e;
         o->kind == TIMELINE_ERASURE && (e = timeline_get(t, ++number)) && !e->is_gap;) {
        TIMELINE_FOREACH_OPERATION (next, e) {
            if (strcmp(next->resource, o->resource) == 0 && strcmp(next->node, o->node) == 0)
                return next->kind == TIMELINE_ABSENCE ? number : 0;
        }
    }
    return 0;
}

static bool was_started(const struct timeline *t, const char *resource, uint64_t from, uint64_t to)
{
    for (uint64_t n = from; n <= to; n++) {
        TIMELINE_FOREACH_OPERATION (o, timeline_get(t, n)) {
            if (o->kind == TIMELINE_START && !o->is_pending && strcmp(o->resource, resource) == 0)
                return true;
        }
    }
    return false;
}

uint64_t timeline_find_death(const struct timeline *t, uint64_t last, uint64_t started_by)
{
    for (const struct timeline_entry *e; (e = timeline_get(t, last)) && !e->is_gap; last--) {
        TIMELINE_FOREACH_OPERATION (o, e) {
            if (timeline_find_proof_of_death(t, last, o) &&
                !was_started(t, o->resource, last, started_by))
                return last;
        }
    }
    return 0;
}

/* Pacemaker erases the record of a monitor when it cancels it. */
int64_t timeline_measure_unwatched_ms(const struct timeline *t, uint64_t number,
                                      const struct timeline_operation *o)
{
    const struct timeline_entry *failure = timeline_get(t, number), *last = failure;
    for (const struct timeline_entry *e; o->is_first_run && (e = timeline_get(t, --number));
         last = e) {
        TIMELINE_FOREACH_OPERATION (earlier, e) {
            if (strcmp(earlier->resource, o->resource) == 0 && strcmp(earlier->node, o->node) == 0)
                return earlier->kind == TIMELINE_ERASURE ? failure->at_ms - e->at_ms : 0;
        }
    }
    return failure ? failure->at_ms - last->at_ms : 0;
}

/* Pacemaker patches only trees that have its data at each element. Version 2 adds that to all that
 * libxml2 parses. */
static xmlNode *make_patchable(xmlNode *parsed)
{
    if (!parsed || (parsed->_private && parsed->doc->_private))
        return parsed;
    xmlNode *cib = copy_xml(parsed);
    xmlFreeDoc(parsed->doc);
    return cib;
}

xmlNode *timeline_rebuild(const struct timeline *t, uint64_t position)
{
    if (!timeline_get(t, position))
        return NULL;
    uint64_t from = position;
    while (!timeline_get(t, from)->is_whole)
        from--;
    xmlNode *cib = make_patchable(parse_remembered(timeline_get(t, from)->text));
    while (cib && from++ < position)
        if (!apply_remembered_patch(cib, timeline_get(t, from)->text))
            timeline_free_cib(TAKE_PTR(cib));
    return cib;
}

struct timeline *timeline_create(const struct cluster_timing *timing)
{
    struct timeline *t = g_new0(struct timeline, 1);
    t->timing = timing;
    t->first = 1;
    return t;
}

void timeline_destroy(struct timeline *t)
{
    while (t->segment_count > 0)
        drop_first_segment(t);
    g_free(t);
}
