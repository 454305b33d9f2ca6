/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/watch/running.h"

#include <string.h>

#include "pacemaker-adapter/cib/inert.h"
#include "pacemaker-adapter/cib/monitors.h"
#include "pacemaker-adapter/cib/recovery.h"
#include "pacemaker-adapter/io/executor.h"
#include "pacemaker-adapter/report/config.h"
#include "pacemaker-adapter/report/report.h"
#include "pacemaker-adapter/watch/loss.h"

struct running_entry {
    struct running *running;
    char *name; /* name in Pacemaker's executor */
    char *start_key;
    /* number of the time from `running` to `ended`; a `lost` from an earlier one is outdated */
    int64_t stay;
    int64_t interval_ms, monitor_ms;
    int monitor_call;
    enum monitor_fate fate; /* the executor's last word on that monitor */
    bool is_seen;           /* the current pass over the CIB has found it */
    bool is_reported;       /* the service watches it */
    bool is_checked;        /* the agent has refuted a loss, and the service does not know yet */
    json_t *recovery;       /* the last report `recovery` */
    struct loss *loss;      /* NULL if nothing is gone */
};

struct running {
    const struct cluster_snapshot *snapshot;
    struct cib_connection *connection;
    struct report_output *output;
    struct executor *executor;
    GHashTable *entries; /* name → struct running_entry */
    /* During an update this maps names and configured ids to the struct cib_resource that runs
     * here. */
    GHashTable *here;
    bool is_outdated;
    bool is_patched; /* the CIB has changed, which may concern only other nodes */
    int64_t last_stay;
    guint idle;
};

static void running_entry_free(void *entry)
{
    struct running_entry *e = entry;
    g_free(e->name);
    g_free(e->start_key);
    json_decref(e->recovery);
    loss_destroy(e->loss);
    g_free(e);
}

/* ---- the resources of the state ---- */

static bool runs_here(const struct cluster_snapshot *snapshot, const struct cib_resource *r)
{
    for (size_t i = 0; i < r->node_count; i++)
        if (strcmp(r->nodes[i]->id, snapshot->external.local) == 0)
            return true;
    return false;
}

/* Only one instance of a clone runs here, unless the clone is unique. Then its history has the
 * instance's name. */
static void index_local_resources(struct running *r)
{
    const struct cluster_state *s = r->snapshot->state;
    r->here = g_hash_table_new(g_str_hash, g_str_equal);
    for (size_t i = 0; i < s->resource_count; i++) {
        const struct cib_resource *each = &s->resources[i];
        if (!each->xml || !runs_here(r->snapshot, each))
            continue;
        g_hash_table_insert(r->here, (void *)each->id, (void *)each);
        g_hash_table_insert(r->here, (void *)each->name, (void *)each);
    }
}

static const struct cib_resource *find_local_resource(struct running *r, const char *name)
{
    if (!r->here)
        index_local_resources(r);
    return g_hash_table_lookup(r->here, name);
}

static void forget_local_resources(struct running *r)
{
    g_clear_pointer(&r->here, g_hash_table_destroy);
}

/* ---- reports ---- */

static json_t *make_instance_report(const struct running_entry *e, const char *kind)
{
    return json_must(json_pack("{s:s, s:s}", "report", kind, "instance", e->name));
}

static void report_running(struct running_entry *e, const struct running_resource *found,
                           const struct cib_resource *configured)
{
    const struct cluster_snapshot *snapshot = e->running->snapshot;
    json_t *line = make_instance_report(e, "running");
    if (!e->is_reported)
        e->stay = ++e->running->last_stay;
    json_set_value(line, "stay", json_integer(e->stay));
    json_set_text(line, "resource",
                  objects_resource_id(snapshot->objects, snapshot->state, configured));
    json_set_text(line, "agent", configured->type);
    json_set_value(line, "start_began", json_integer(found->start_began));
    json_set_value(line, "start_ended", json_integer(found->start_ended));
    if (e->is_checked)
        json_set_value(line, "checked", json_true());
    config_put_parameters(line, configured);
    report_output_line(e->running->output, line);
    e->is_reported = true;
    e->is_checked = false;
}

static void report_recovery_if_new(struct running_entry *e, const struct cib_resource *configured)
{
    const struct cluster_snapshot *snapshot = e->running->snapshot;
    const char *obstacle = cib_recovery_obstacle(snapshot->state, configured, e->interval_ms);
    if (!obstacle && cib_recovery_could_move(snapshot->state, configured))
        obstacle = LOSS_COULD_MOVE;
    json_t *line = make_instance_report(e, "recovery");
    json_set_value(line, "own", json_boolean(configured->in && configured->in->has_anchor));
    json_set_text(line, "obstacle", obstacle);
    if (!json_equal(line, e->recovery))
        report_output_line(e->running->output, json_incref(line));
    json_decref(e->recovery);
    e->recovery = line;
}

static void report_ended(struct running_entry *e)
{
    if (e->is_reported)
        report_output_line(e->running->output, make_instance_report(e, "ended"));
    e->is_reported = e->is_checked = false;
    g_clear_pointer(&e->recovery, json_decref);
    g_clear_pointer(&e->loss, loss_destroy);
}

static bool is_sound_here(void *running, const char *name)
{
    const struct cib_resource *configured = find_local_resource(running, name);
    return configured && configured->condition != CIB_FAILED;
}

static void on_resource_found(void *running, const struct running_resource *found)
{
    struct running *r = running;
    const struct cib_resource *configured = find_local_resource(r, found->id);
    struct running_entry *e = g_hash_table_lookup(r->entries, found->id);
    if (!e) {
        e = g_new0(struct running_entry, 1);
        *e = (struct running_entry){.running = r, .name = g_strdup(found->id)};
        g_hash_table_insert(r->entries, e->name, e);
    }
    /* A promotion takes the start's place in the history. */
    if (*found->start_key && g_strcmp0(e->start_key, found->start_key) != 0) {
        report_ended(e);
        g_free(e->start_key);
        e->start_key = g_strdup(found->start_key);
    }
    const bool has_other_monitor = e->monitor_call != found->monitor_call;
    if (has_other_monitor)
        e->fate = MONITOR_SUCCEEDS;
    e->monitor_call = found->monitor_call;
    e->interval_ms = found->interval_ms;
    e->monitor_ms = found->monitor_ms;
    e->is_seen = true;
    /* With on-fail=ignore the resource stays online. */
    if (e->fate == MONITOR_FAILS ||
        (configured->has_response && configured->on_fail == ON_FAIL_IGNORE)) {
        report_ended(e);
        return;
    }
    /* A process that was not found after the start may be there by the first monitor. */
    if (!e->is_reported || e->is_checked || (has_other_monitor && found->monitor_call))
        report_running(e, found, configured);
    report_recovery_if_new(e, configured);
}

static gboolean report_if_ended(void *, void *entry, void *)
{
    struct running_entry *e = entry;
    if (!e->is_seen)
        report_ended(e);
    return !e->is_seen;
}

static void report_local_resources(struct running *r)
{
    GHashTableIter i;
    void *entry;
    r->is_outdated = false;
    g_hash_table_iter_init(&i, r->entries);
    while (g_hash_table_iter_next(&i, NULL, &entry))
        ((struct running_entry *)entry)->is_seen = false;
    monitors_find(r->snapshot->tree, r->snapshot->external.local, is_sound_here, on_resource_found,
                  r);
    g_hash_table_foreach_remove(r->entries, report_if_ended, NULL);
}

/* ---- losses ---- */

static gboolean on_running_idle(void *running)
{
    struct running *r = running;
    r->idle = 0;
    cib_connection_update(r->connection);
    running_update(r);
    return G_SOURCE_REMOVE;
}

/* Updates when the loop is idle, so that all messages that Pacemaker has sent by now are read
 * first. */
static void schedule_running_update(struct running *r)
{
    if (!r->idle)
        r->idle = g_idle_add(on_running_idle, r);
}

static void on_loss_wake(void *entry)
{
    schedule_running_update(((struct running_entry *)entry)->running);
}

static void on_loss_report(void *entry, const char *what)
{
    const struct running_entry *e = entry;
    json_t *line = make_instance_report(e, "loss");
    json_set_text(line, "what", what);
    report_output_line(e->running->output, line);
}

void running_lost(struct running *r, const char *instance, int64_t stay, const char *what,
                  const char *brief, bool wants_recovery)
{
    struct running_entry *e = g_hash_table_lookup(r->entries, instance);
    if (!e || !e->is_reported || e->stay != stay)
        return;
    loss_destroy(e->loss);
    e->loss = loss_create(what, brief, wants_recovery,
                          &(struct loss_events){on_loss_wake, on_loss_report, e});
    schedule_running_update(r);
}

void running_back(struct running *r, const char *instance)
{
    struct running_entry *e = g_hash_table_lookup(r->entries, instance);
    if (e)
        g_clear_pointer(&e->loss, loss_destroy);
    schedule_running_update(r); /* another loss may wait for its turn */
}

static void on_monitor_event(void *running, const char *name, int call, enum monitor_fate fate)
{
    struct running *r = running;
    struct running_entry *e = g_hash_table_lookup(r->entries, name);
    if (!e)
        return;
    if (call == e->monitor_call)
        e->fate = fate;
    else if (fate == MONITOR_FAILS) /* a less frequent monitor has told Pacemaker */
        g_clear_pointer(&e->loss, loss_destroy);
    r->is_outdated = true;
    schedule_running_update(r);
}

/* Returns whether the loss still stands. */
static bool advance_loss_of(struct running *r, struct running_entry *e)
{
    const struct cluster_snapshot *snapshot = r->snapshot;
    const struct cib_resource *resource = find_local_resource(r, e->name);
    const struct cib_node *node = resource ? resource->owner : NULL;
    if (!node)
        return true;
    const bool is_heard = e->interval_ms > 0 && executor_is_connected(r->executor);
    const bool is_staying = resource->wanted && resource->node_count == 1 && !node->stopping;
    const bool could_move = cib_recovery_could_move(snapshot->state, resource);
    /* The crash stays a problem until the monitor has had all its time, because a monitor can be
     * much slower when it fails. */
    const int64_t monitor_ms = could_move
                                   ? monitors_read_timeout_ms(snapshot->tree, resource->id,
                                                              e->interval_ms, snapshot->state->now)
                                   : e->monitor_ms;
    const struct loss_facts facts = {
        .instance = e->name,
        .node = node->name,
        .interval_ms = e->interval_ms,
        .monitor_ms = monitor_ms,
        .is_busy = e->fate != MONITOR_SUCCEEDS || resource->pending_operation,
        .may_be_busy = resource->managed && !is_heard,
        .is_recoverable = snapshot->external.cluster && snapshot->external.is_quorate &&
                          is_staying &&
                          !cib_recovery_obstacle(snapshot->state, resource, e->interval_ms),
        .could_move = could_move,
        .is_unit = g_str_has_prefix(resource->type, "systemd:")};
    return loss_advance(e->loss, &facts);
}

/* ---- following the CIB ---- */

void running_reread(struct running *r)
{
    r->is_outdated = true;
}

void running_touch(struct running *r, const xmlNode *patch)
{
    CIB_FOREACH (change, patch, "change") {
        r->is_patched = r->is_patched || !cib_change_is_inert(change, r->snapshot->tree);
    }
}

/* Returns whether the last change of the state may concern a resource that runs here, or did. */
static bool is_touched_here(const struct running *r)
{
    if (!r->snapshot->state->is_update)
        return true;
    RESOURCES_FOREACH (each, r->snapshot) {
        if ((!each->in || each->in->touched) &&
            (runs_here(r->snapshot, each) || g_hash_table_contains(r->entries, each->id)))
            return true;
    }
    return false;
}

void running_update(struct running *r)
{
    GHashTableIter i;
    void *entry;
    if (!r->snapshot->state || !r->snapshot->external.local)
        return;
    if (r->is_outdated || (r->is_patched && is_touched_here(r)))
        report_local_resources(r);
    r->is_patched = false;
    g_hash_table_iter_init(&i, r->entries);
    while (g_hash_table_iter_next(&i, NULL, &entry)) {
        struct running_entry *e = entry;
        if (e->loss && !advance_loss_of(r, e)) {
            g_clear_pointer(&e->loss, loss_destroy);
            e->is_checked = r->is_outdated = true;
        }
    }
    if (r->is_outdated)
        report_local_resources(r);
    forget_local_resources(r);
}

struct running *running_create(const struct cluster_snapshot *snapshot,
                               struct cib_connection *connection, struct report_output *output)
{
    struct running *r = g_new0(struct running, 1);
    *r = (struct running){.snapshot = snapshot, .connection = connection, .output = output};
    r->is_outdated = true;
    r->entries = g_hash_table_new_full(g_str_hash, g_str_equal, NULL, running_entry_free);
    r->executor = executor_create(on_monitor_event, r);
    return r;
}

void running_destroy(struct running *r)
{
    if (!r)
        return;
    g_clear_handle_id(&r->idle, g_source_remove);
    executor_destroy(r->executor);
    g_hash_table_destroy(r->entries);
    g_free(r);
}
