/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>

#include "base/clock.h"
#include "base/text.h"
#include "incident/internal.h"
#include "model/json_text.h"

/* When all nodes lose their power, nobody is left to record it. But each of them knows after its boot that it was not shut down,
 * and tells the leader. That names the cause for what ran there when the record ended, whether the report comes before the
 * engine's answer or after it. */

#define NOTE_POWER_LOSSES "power-losses" /* name of a node → time of its last report */

/* Returns whether the report is about the gap in which the incident began. An earlier or later loss has a record of its own. */
static bool is_loss_in_gap(const struct incidents *t, const struct incident *i, const char *name,
                           int64_t reported_ns)
{
    const struct node *n = model_node(t->model, name);
    const struct incident *outage = n ? map_get(t->latest, n->o.id) : NULL;
    return n && reported_ns > i->began_ns - i->gap_ms * NS_PER_MS + REPORT_MS * NS_PER_MS &&
           !(outage && outage->began_ms > i->began_ms + ELECTION_MS);
}

/* Returns the name of the node whose loss explains the incident, or NULL. A clone has no host if Pacemaker has forgotten all its
 * instances. */
static const char *find_lost_host(const struct incidents *t, const struct incident *i,
                                  json_t *losses)
{
    const char *host = i->is_outage ? i->name : i->promoted_from ? i->promoted_from : i->from;
    const char *name;
    const json_t *reported_ns;
    json_object_foreach(losses, name, reported_ns)
    {
        if ((!host || strcmp(host, name) == 0) &&
            is_loss_in_gap(t, i, name, json_integer_value(reported_ns)))
            return name;
    }
    return NULL;
}

static void join_same_loss(const struct incidents *t, struct incident *i)
{
    for (struct map_entry *e = map_first(t->latest); e; e = map_next(t->latest, e)) {
        const struct incident *other = e->value;
        if (other != i && !other->is_outage && is_same_text(other->key, i->key)) {
            i->cause_id = other->cause_id;
            return;
        }
    }
}

void power_loss_explain(struct incidents *t, struct incident *i)
{
    json_auto_t *losses = NULL;
    if (i->id == 0 || i->cause != CAUSE_UNKNOWN || i->gap_ms == 0)
        return;
    tracker_check(t, model_parse_note(t->model, NOTE_POWER_LOSSES, &losses));
    const char *node = find_lost_host(t, i, losses);
    if (!node)
        return;
    _cleanup_free_ char *summary = text_format("%s stopped running without a shutdown", node);
    _cleanup_free_ char *key = text_format("power loss before %" PRId64, i->began_ms);
    tracker_check(t, summary && key ? 0 : -ENOMEM);
    i->cause = CAUSE_NODE_LOST;
    i->is_row_outdated = true;
    tracker_set_string(t, &i->summary, summary);
    tracker_set_string(t, &i->key, key);
    if (!i->is_outage)
        join_same_loss(t, i);
    tracker_touch(t, i);
}

void incidents_note_power_loss(struct incidents *t, const char *node_name)
{
    json_auto_t *losses = NULL;
    tracker_check(t, model_parse_note(t->model, NOTE_POWER_LOSSES, &losses));
    if (!json_is_object(losses)) {
        json_decref(losses);
        losses = json_object();
    }
    if (json_object_set_new(losses, node_name, json_integer(model_time(t->model))) < 0) {
        model_fail(t->model);
        return;
    }
    model_record_json_note(t->model, NOTE_POWER_LOSSES, losses);
    for (struct map_entry *e = map_first(t->latest); e && t->resumed_in; e = map_next(t->latest, e))
        power_loss_explain(t, e->value);
}
