/* SPDX-License-Identifier: MIT */
#include "replay/failures.h"

#include <string.h>

#include "pacemaker-adapter/cause/timeline.h"
#include "pacemaker-adapter/cib/record.h"
#include "pacemaker-adapter/cib/xml.h"
#include "pacemaker-adapter/json_fields.h"
#include "pacemaker-adapter/report/text.h"
#include "replay/fencings.h"

static void add_recorded_failure(json_t *all, const struct cib_node *n, const xmlNode *record,
                                 int64_t time)
{
    const char *history = cib_attribute(record->parent, "id"), *group = NULL;
    g_autofree char *id = g_strndup(history, strcspn(history, ":"));
    for (const struct cib_resource *r = n->in->resources;
         r < n->in->resources + n->in->resource_count; r++)
        group = strcmp(r->id, id) == 0 || strcmp(r->id, history) == 0 ? r->group : group;
    struct cib_resource failed = {
        .xml = record->parent, /* a history names its agent as the configuration does */
        .failed_node = n};
    cib_record_read_failure(record, &failed);
    g_autofree char *text = text_of_failure(&failed);
    const bool fences =
        n->unclean && n->on_fail == ON_FAIL_FENCE && !g_strcmp0(n->failed_resource, id);
    json_auto_t *failure = json_must(json_pack("{s:s, s:I, s:s?, s:s, s:s, s:s+++}", "kind", "fail",
                                               "began", (json_int_t)time, "group", group,
                                               "resource", id, "node", n->name, "summary", id, ": ",
                                               text, fences ? "; that node is to be fenced" : ""));
    const int64_t duration_ms = cib_number(cib_attribute(record, "exec-time"), 0);
    json_set_value(failure, "duration_ms", json_integer(CLAMP(duration_ms, 0, INT32_MAX)));
    if (cib_has(record, "op-status", "2"))
        json_set_value(failure, "timed_out", json_true());
    if (!*text)
        return;
    failure_set_facts(failure, &failed);
    json_array_append(all, failure);
}

void failures_collect(json_t *all, const xmlNode *cib, int64_t since)
{
    _cleanup_(cib_state_destroyp) struct cluster_state *s = NULL;
    if (cib_state_create(cib, since, &s) < 0)
        return;
    for (const struct cib_node *n = s->nodes; n < s->nodes + s->node_count; n++) {
        CIB_FOREACH (history, cib_first(cib_first(n->state, "lrm"), "lrm_resources"),
                     "lrm_resource") {
            int64_t listed = -1; /* a failure and its copy have the same time */
            CIB_FOREACH (record, cib_attribute(history, "id") ? history : NULL, "lrm_rsc_op") {
                const int64_t time =
                    CLAMP(cib_number(cib_attribute(record, "last-rc-change"), 0), 0, UINT32_MAX);
                if (time >= since && time != listed && timeline_is_failure(record))
                    add_recorded_failure(all, n, record, listed = time);
            }
        }
    }
}

void failures_collect_fencings(json_t *all, const GArray *fencings, int64_t since, int64_t until)
{
    for (guint k = 0; k < fencings->len; k++) {
        const struct recorded_fencing *f = &g_array_index(fencings, struct recorded_fencing, k);
        const struct fencing_event *e = &f->event;
        const json_int_t time = f->ended_ms / 1000;
        g_autofree char *text = g_strdup_printf(
            e->has_succeeded
                ? "%s was fenced (%s)%s%s, at the request of %s on %s%s%s"
                : "one attempt to fence %s (%s)%s%s, at the request of %s on %s, failed%s%s",
            e->node, e->action, *e->executor ? " by " : "", e->executor, e->client, e->origin,
            *e->error ? ": " : "", e->error);
        if (time >= since && time <= until)
            json_array_append_new(
                all, json_must(json_pack("{s:s, s:I, s:s, s:s}", "kind", "fence", "began", time,
                                         "node", e->node, "summary", text)));
    }
}
