/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cause/operations.h"

#include <string.h>

#include "pacemaker-adapter/json_fields.h"

#define MIN_LATE_MS 1000 /* a busy node can take this long to run the agent and to report */

/* A history names a resource by its XML id, which the instances of an anonymous clone and the
 * replicas of a bundle share. They differ by their node. A stop ends when the state no longer has
 * the instance, so the ids are remembered. */
struct operations {
    /* "XML id", "XML id@id of a node" or "id of a hidden part@" → id in the reports */
    GHashTable *ids;
};

struct operations *operations_create(void)
{
    struct operations *all = g_new(struct operations, 1);
    all->ids = g_hash_table_new_full(g_str_hash, g_str_equal, g_free, g_free);
    return all;
}

void operations_destroy(struct operations *all)
{
    g_hash_table_destroy(all->ids);
    g_free(all);
}

static void note_resource_id(struct operations *all, const struct cib_resource *r, const char *id)
{
    for (const struct cib_resource *part = r->first_part; part; part = part->next_part) {
        g_hash_table_insert(all->ids, g_strconcat(part->id, "@", NULL), g_strdup(id));
    }
    if (!r->is_instance || strchr(r->id, ':')) {
        g_hash_table_insert(all->ids, g_strdup(r->id), g_strdup(id));
        return;
    }
    for (size_t i = 0; i < r->node_count; i++)
        g_hash_table_insert(all->ids, g_strconcat(r->id, "@", r->nodes[i]->id, NULL), g_strdup(id));
}

static gboolean is_gone(void *, void *id, void *gone)
{
    return g_hash_table_contains(gone, id);
}

void operations_note_state(struct operations *all, const struct cluster_snapshot *snapshot,
                           const json_t *report)
{
    g_autoptr(GHashTable) gone = g_hash_table_new(g_str_hash, g_str_equal);
    const json_t *each;
    size_t i;
    json_array_foreach (json_object_get(report, "gone"), i, each)
        g_hash_table_add(gone, (char *)json_string_value(each));
    if (g_hash_table_size(gone) > 0)
        g_hash_table_foreach_remove(all->ids, is_gone, gone);
    json_array_foreach (json_object_get(report, "resources"), i, each) {
        const struct cib_object *o = cluster_snapshot_find(snapshot, json_text_field(each, "id"));
        if (o && o->resource)
            note_resource_id(all, o->resource, o->id);
    }
}

/* Returns NULL for a resource that users do not see, not even as a part of another. */
static const char *find_resource_id(const struct operations *all,
                                    const struct timeline_operation *o)
{
    g_autofree char *on_node = g_strconcat(o->history, "@", o->node, NULL);
    const char *id = g_hash_table_lookup(all->ids, on_node);
    g_autofree char *as_part = g_strconcat(o->history, "@", NULL);
    if (!id && !o->is_migration) /* a replica stays where it is when its connection moves */
        id = g_hash_table_lookup(all->ids, as_part);
    return id ? id : g_hash_table_lookup(all->ids, o->history);
}

/* While Corosync waits for a lost node, no result arrives. The record that the operation is pending
 * then dates it better. If that was held up too, only its own date remains. */
static int64_t find_operation_end(const struct timeline *t, uint64_t number,
                                  const struct timeline_operation *o)
{
    const int64_t arrived_ms = timeline_get(t, number)->at_ms;
    for (const struct timeline_entry *e;
         !o->has_failed && (e = timeline_get(t, --number)) && !e->is_gap;) {
        TIMELINE_FOREACH_OPERATION (pending, e) {
            if (!pending->is_pending || pending->id != o->id)
                continue;
            const int64_t ended_ms = e->at_ms + o->duration_ms;
            if (ended_ms > arrived_ms + MIN_LATE_MS)
                return arrived_ms - CLAMP((o->age_s - 1) * 1000 - o->duration_ms, 0, e->stall_ms);
            return ended_ms < arrived_ms - MIN_LATE_MS ? ended_ms : arrived_ms;
        }
    }
    return arrived_ms;
}

/* Pacemaker ends a live migration with a stop on its source, where nothing runs by then. */
static bool is_end_of_migration(const struct timeline *t, uint64_t number,
                                const struct timeline_operation *o)
{
    for (const struct timeline_entry *e;
         strcmp(o->result, "stop") == 0 && (e = timeline_get(t, --number)) && !e->is_gap;) {
        TIMELINE_FOREACH_OPERATION (earlier, e) {
            if (earlier->result && strcmp(earlier->history, o->history) == 0)
                return earlier->is_migration && strcmp(earlier->node, o->node) != 0;
        }
    }
    return false;
}

json_t *operations_list(const struct operations *all, const struct timeline *t, uint64_t reported,
                        int64_t repeats_ms)
{
    json_t *list = json_must(json_array());
    uint64_t first = MAX(reported + 1, timeline_first(t));
    while (timeline_get(t, first - 1) && timeline_get(t, first - 1)->at_ms >= repeats_ms)
        first--;
    for (uint64_t n = first; n <= timeline_last(t); n++) {
        const struct timeline_entry *e = timeline_get(t, n);
        TIMELINE_FOREACH_OPERATION (o, e) {
            const char *resource = o->result ? find_resource_id(all, o) : NULL;
            if (resource && !is_end_of_migration(t, n, o) &&
                json_array_append_new(
                    list,
                    json_pack("{s:I, s:s, s:s, s:s, s:I, s:I, s:b, s:o*, s:o*, s:o*}", "id",
                              (json_int_t)o->id, "kind", o->result, "resource", resource, "node",
                              o->node, "ago_ms",
                              (json_int_t)(adapter_now_ms() - find_operation_end(t, n, o)),
                              "duration_ms", (json_int_t)o->duration_ms, "repeated", n <= reported,
                              "unanswered", o->is_unanswered ? json_true() : NULL, "migration",
                              o->is_migration ? json_true() : NULL, "timed_out",
                              o->has_timed_out ? json_true() : NULL)) < 0)
                abort();
        }
    }
    return list;
}
