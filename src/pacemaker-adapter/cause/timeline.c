/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/timeline.h"

#include <stdio.h>
#include <string.h>

#include <crm/common/xml.h>

#include "pacemaker-adapter/cib/xml.h"

/* An entry beyond these limits is applied to the base when the next one arrives. */
#define MAX_ENTRIES 4096
#define MAX_BYTES (8 << 20)
#define MAX_AGE_SECONDS 3600
#define MIN_ENTRIES 64 /* these stay whatever their age and size */

enum { STATUS_PENDING = -1, STATUS_DONE = 0, STATUS_CANCELLED = 1 };

struct timeline {
    xmlNode *base; /* the CIB before the first entry; NULL if it is unknown */
    struct timeline_entry ring[MAX_ENTRIES];
    uint64_t first, last;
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

static bool is_one_of(const char *word, const char *const *words)
{
    return word && g_strv_contains(words, word);
}

static bool has_operation_failed(const xmlNode *record, int64_t expected)
{
    const int64_t status = cib_number(cib_attribute(record, "op-status"), STATUS_DONE);
    const int64_t result = cib_number(cib_attribute(record, "rc-code"), expected);
    const bool is_probe =
        cib_has(record, "operation", "monitor") && cib_has(record, "interval", "0");
    if (status != STATUS_DONE)
        return status != STATUS_PENDING && status != STATUS_CANCELLED;
    /* A probe may find the resource running, stopped or promoted. */
    return result != expected && !(is_probe && (result == 0 || result == 7 || result == 8));
}

static void note_operation(struct timeline_entry *e, const xmlNode *record, const char *resource,
                           const char *node)
{
    static const char *const stops[] = {"stop", "demote", "migrate_to", NULL};
    static const char *const starts[] = {"start", "promote", NULL};
    const char *name = cib_attribute(record, "operation");
    const char *key = cib_attribute(record, "transition-key");
    /* The key has the action, the transition, the expected result and the controller. */
    g_auto(GStrv) parts = g_strsplit(key ? key : "", ":", 4);
    const bool has_key = g_strv_length(parts) == 4;
    const bool has_failed = has_operation_failed(record, has_key ? cib_number(parts[2], 0) : 0);
    if (!resource || !node || !(has_failed || is_one_of(name, stops) || is_one_of(name, starts)))
        return;
    const struct timeline_operation o = {
        .kind = is_one_of(name, stops) ? TIMELINE_STOP
                : has_failed           ? TIMELINE_FAILURE
                                       : TIMELINE_START,
        .resource = g_strndup(resource, strcspn(resource, ":")),
        .node = g_strdup(node),
        .transition = has_key ? g_strconcat(parts[1], ":", parts[3], NULL) : NULL,
        .interval_ms = cib_number(cib_attribute(record, "interval"), 0),
        .is_pending = cib_number(cib_attribute(record, "op-status"), 0) == STATUS_PENDING,
        .has_failed = has_failed};
    g_array_append_val(e->operations, o);
    e->is_input = e->is_input || has_failed;
}

/* A node's whole history is written anew after an election. It has only old results, so it is skipped. */
static void note_history_change(struct timeline_entry *e, const xmlNode *change, const char *path)
{
    g_autofree char *node = find_id_in_path(path, "/node_state[@id='");
    g_autofree char *resource = find_id_in_path(path, "/lrm_resource[@id='");
    const xmlNode *result = cib_first(change, "change-result");
    const xmlNode *created = cib_first(change, "lrm_resource");
    CIB_FOREACH (record, created ? created : result ? result : change, "lrm_rsc_op") {
        note_operation(e, record, created ? cib_attribute(created, "id") : resource, node);
    }
    e->is_input = e->is_input || (resource && cib_has(change, "operation", "delete"));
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
        if (is_one_of(cib_attribute(a, "name"), decisive))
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
    xmlBufferSetAllocationScheme(buffer, XML_BUFFER_ALLOC_DOUBLEIT);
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

/* Takes `cib`, and returns it as it is after the entry. NULL stands for an unknown CIB. */
static xmlNode *apply_timeline_entry(xmlNode *cib, const struct timeline_entry *e)
{
    xmlDoc *doc = NULL;
    xmlNode *root =
        cib_parse(e->text, strlen(e->text), &doc) == 0 ? xmlDocGetRootElement(doc) : NULL;
    if (root && !e->is_gap) /* checking a digest would cost a copy of the CIB */
        xmlUnsetProp(root, (const xmlChar *)"digest");
    if (!root || e->is_gap || (cib && xml_apply_patchset(cib, root, FALSE) < 0)) {
        timeline_free_cib(cib);
        cib = root && e->is_gap ? copy_xml(root) : NULL;
    }
    xmlFreeDoc(doc);
    return cib;
}

static void clear_timeline_operation(void *operation)
{
    const struct timeline_operation *o = operation;
    g_free(o->resource);
    g_free(o->node);
    g_free(o->transition);
}

static void drop_first_entry(struct timeline *t)
{
    const struct timeline_entry *e = &t->ring[t->first++ % MAX_ENTRIES];
    t->bytes -= strlen(e->text);
    g_free(e->text);
    g_free(e->version);
    json_decref(e->author);
    g_array_unref(e->operations);
}

static bool must_drop_entry(const struct timeline *t, int64_t time)
{
    const uint64_t count = t->last + 1 - t->first;
    return count == MAX_ENTRIES ||
           (count > MIN_ENTRIES &&
            (t->bytes > MAX_BYTES || timeline_get(t, t->first)->time < time - MAX_AGE_SECONDS));
}

static struct timeline_entry *append_timeline_entry(struct timeline *t, const xmlNode *content,
                                                    const xmlNode *version, int64_t time)
{
    /* Two at most leave for each new one, so that no patch waits for a long cleanup. */
    for (int i = 0; i < 2 && must_drop_entry(t, time); i++) {
        t->base = apply_timeline_entry(t->base, timeline_get(t, t->first));
        drop_first_entry(t);
    }
    struct timeline_entry *e = &t->ring[++t->last % MAX_ENTRIES];
    *e = (struct timeline_entry){.time = time,
                                 .at_ms = adapter_now_ms(),
                                 .text = format_element(content),
                                 .version = format_cib_version(version),
                                 .operations =
                                     g_array_new(FALSE, FALSE, sizeof(struct timeline_operation))};
    g_array_set_clear_func(e->operations, clear_timeline_operation);
    t->bytes += strlen(e->text);
    return e;
}

void timeline_add_cib(struct timeline *t, const xmlNode *cib, int64_t time)
{
    struct timeline_entry *e = append_timeline_entry(t, cib, cib, time);
    e->is_gap = e->is_input = true;
    /* Whole CIBs are large, so a series of them must not wait for MIN_ENTRIES. */
    while (t->bytes > MAX_BYTES && t->first < t->last) {
        timeline_free_cib(TAKE_PTR(t->base));
        drop_first_entry(t);
    }
}

void timeline_add_patch(struct timeline *t, const xmlNode *cib, const xmlNode *patch,
                        json_t *author, int64_t time)
{
    const xmlNode *versions = cib_first(patch, "version");
    g_autofree char *current = format_cib_version(cib);
    g_autofree char *source = format_cib_version(cib_first(versions, "source"));
    if (strcmp(current, source) != 0)
        return;
    struct timeline_entry *e = append_timeline_entry(t, patch, cib_first(versions, "target"), time);
    CIB_FOREACH (change, patch, "change") {
        const char *path = cib_attribute(change, "path");
        if (!path)
            continue;
        if (g_str_has_prefix(path, "/cib/status/") && strstr(path, "']/lrm"))
            note_history_change(e, change, path);
        else
            e->is_input = e->is_input || !changes_only_bookkeeping(change);
        if (g_str_has_prefix(path, "/cib/configuration") && !e->author)
            e->author = json_incref(author);
    }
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

xmlNode *timeline_rebuild(const struct timeline *t, uint64_t position)
{
    if (!timeline_get(t, position))
        return NULL;
    uint64_t from = position;
    while (from > t->first && !timeline_get(t, from)->is_gap)
        from--;
    xmlNode *cib = t->base && !timeline_get(t, from)->is_gap ? copy_xml(t->base) : NULL;
    for (; from <= position; from++)
        cib = apply_timeline_entry(cib, timeline_get(t, from));
    return cib;
}

struct timeline *timeline_create(void)
{
    struct timeline *t = g_new0(struct timeline, 1);
    t->first = 1;
    return t;
}

void timeline_destroy(struct timeline *t)
{
    while (t->first <= t->last)
        drop_first_entry(t);
    timeline_free_cib(t->base);
    g_free(t);
}
