/* SPDX-License-Identifier: MIT */
#include "replay/opening.h"

#include "pacemaker-adapter/cause/timeline.h"
#include "pacemaker-adapter/cib/state.h"
#include "pacemaker-adapter/cib/xml.h"

#define RECENT_S 600 /* Pacemaker ignores an older failure, or is blocked by it */

struct rewinding {
    GPtrArray *removed; /* elements */
    int64_t time, first_time;
    bool has_edits;
};

static bool hosts_resource(const struct cluster_state *s, const struct cib_node *n)
{
    for (const struct cib_resource *r = s->resources; r < s->resources + s->resource_count; r++)
        if (r->owner == n && r->managed)
            return true;
    return false;
}

static void rewind_attributes(struct rewinding *w, const xmlNode *parent)
{
    CIB_FOREACH (set, parent, "instance_attributes") {
        CIB_FOREACH (pair, set, "nvpair") {
            if (cib_has(pair, "name", "standby") || cib_has(pair, "name", "shutdown"))
                g_ptr_array_add(w->removed, pair);
        }
    }
}

/* The record of the monitor's earlier success is still there. */
static void rewind_failure(struct rewinding *w, const xmlNode *history)
{
    xmlNode *failure = NULL;
    int64_t last_call = 0;
    CIB_FOREACH (record, history, "lrm_rsc_op") {
        const char *id = cib_attribute(record, "id");
        if (cib_has(record, "interval", "0"))
            last_call = MAX(last_call, cib_number(cib_attribute(record, "call-id"), 0));
        else if (id && g_str_has_suffix(id, "_last_failure_0"))
            failure = record;
    }
    const int64_t time = cib_number(cib_attribute(failure, "last-rc-change"), 0);
    if (!failure || cib_number(cib_attribute(failure, "call-id"), 0) < last_call ||
        time < w->time - RECENT_S)
        return;
    /* If the monitor has succeeded again, something else has made the scheduler run. */
    CIB_FOREACH (record, history, "lrm_rsc_op") {
        if (g_strcmp0(cib_attribute(record, "call-id"), cib_attribute(failure, "call-id")) == 0 &&
            cib_number(cib_attribute(record, "last-rc-change"), 0) > time)
            return;
    }
    g_ptr_array_add(w->removed, failure);
    w->first_time = MIN(w->first_time, time);
}

static void rewind_element(struct rewinding *w, xmlNode *element, const char *const values[][2])
{
    for (size_t k = 0; values[k][0]; k++)
        if (!xmlSetProp(element, (const xmlChar *)values[k][0], (const xmlChar *)values[k][1]))
            abort();
    w->has_edits = true;
}

/* A failed stop or demotion is under way again. Its copy stands for the start or promotion whose
 * record it has replaced. */
static void rewind_failed_stop(struct rewinding *w, const xmlNode *history)
{
    int64_t last_call = 0;
    CIB_FOREACH (record, history, "lrm_rsc_op")
        last_call = MAX(last_call, cib_number(cib_attribute(record, "call-id"), 0));
    CIB_FOREACH (record, history, "lrm_rsc_op") {
        const char *before = cib_has(record, "operation", "stop")     ? "start"
                             : cib_has(record, "operation", "demote") ? "promote"
                                                                      : NULL;
        const char *const success[][2] = {
            {"operation", before}, {"rc-code", "0"}, {"op-status", "0"}, {"call-id", "1"}, {NULL}};
        const char *const pending[][2] = {
            {"rc-code", "193"}, {"op-status", "-1"}, {"call-id", "-1"}, {NULL}};
        const char *id = cib_attribute(record, "id");
        const int64_t time = cib_number(cib_attribute(record, "last-rc-change"), 0);
        if (!before || !timeline_is_failure(record) ||
            cib_number(cib_attribute(record, "call-id"), 0) < last_call ||
            time < w->time - RECENT_S)
            continue;
        rewind_element(w, record, id && g_str_has_suffix(id, "_last_0") ? pending : success);
        w->first_time = MIN(w->first_time, time);
    }
}

static void rewind_loss(struct rewinding *w, const struct cib_node *n)
{
    static const char *const up[][2] = {
        {"in_ccm", "true"}, {"crmd", "online"}, {"join", "member"}, {NULL}};
    if (n->kind == CIB_NODE_MEMBER && n->unclean && !n->failed_resource &&
        cib_has(n->state, "expected", "member"))
        rewind_element(w, (xmlNode *)n->state, up);
}

xmlDoc *opening_rewind(const xmlNode *cib, int64_t *time)
{
    g_autoptr(GPtrArray) removed = g_ptr_array_new();
    struct rewinding w = {removed, *time, *time};
    struct cluster_state *s;
    xmlDoc *doc = xmlCopyDoc(cib->doc, 1);
    if (!doc || cib_state_create(xmlDocGetRootElement(doc), *time, &s) < 0)
        abort();
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        if (!hosts_resource(s, n))
            continue;
        rewind_loss(&w, n);
        rewind_attributes(&w, n->xml);
        rewind_attributes(&w, cib_first(n->state, "transient_attributes"));
        CIB_FOREACH (history, cib_first(cib_first(n->state, "lrm"), "lrm_resources"),
                     "lrm_resource") {
            rewind_failure(&w, history);
            rewind_failed_stop(&w, history);
        }
    }
    cib_state_destroy(s);
    for (guint k = 0; k < removed->len; k++) {
        xmlUnlinkNode(removed->pdata[k]);
        xmlFreeNode(removed->pdata[k]);
    }
    if (w.has_edits || removed->len > 0) {
        *time = w.first_time - 1;
        return doc;
    }
    xmlFreeDoc(doc);
    return NULL;
}
