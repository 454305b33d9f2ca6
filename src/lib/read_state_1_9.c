/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "base/error.h"
#include "base/text.h"
#include "event/event.h"
#include "lib/notify/port.h"
#include "lib/read_state.h"
#include "windows/last_error.h"

/* A service of 1.9.0 lacks the parts that only states have. Its snapshots have their values. So
 * this file reads the other parts and a snapshot, until both are of one revision. */

constexpr unsigned MAX_ATTEMPTS = 20;

struct old_state {
    CLUSPORT_OBJECTS *objects; /* the id, and then the older parts */
    size_t part_count;
    struct notify_snapshot snapshot;
    struct map *records; /* of the snapshot, by "KIND/ID" */
};

static void old_state_fini(struct old_state *s)
{
    free(s->objects);
    notify_snapshot_fini(&s->snapshot);
    map_destroy(s->records);
}

/* Returns the kind of the record that has a part of this type of object, or CHANGE_NONE. */
static enum change_kind kind_with_part(enum object_type type, enum object_part part)
{
    if (part == PART_ROLE)
        return type == OBJECT_RESOURCE ? CHANGE_RESOURCE_ROLE : CHANGE_NONE;
    if (part != PART_ANNOUNCED_COMMON && part != PART_ANNOUNCED_PRIVATE)
        return snapshot_object_kind(type);
    const char *suffix = part == PART_ANNOUNCED_COMMON ? ".common-property" : ".private-property";
    for (unsigned kind = CHANGE_NONE + 1; kind < CHANGE_KIND_COUNT; kind++) {
        const struct change_kind_info *info = change_kind_info(kind);
        if (info->object == type && strcmp(strchr(info->json, '.'), suffix) == 0)
            return kind;
    }
    return CHANGE_NONE;
}

static uint32_t read_old_snapshot(struct session *session, const struct state_query *q,
                                  struct old_state *s)
{
    struct snapshot_filter selected = {.selection = q->selection}, nodes = {};
    for (enum object_type type = OBJECT_CLUSTER; type <= OBJECT_NODE; type++)
        for (size_t k = 0; (q->objects.types >> type & 1) && k < q->objects.part_count; k++) {
            const enum change_kind kind = kind_with_part(type, q->parts[k]);
            if (object_part_is_for_states(q->parts[k]) && kind != CHANGE_NONE)
                kind_set_add(&selected.kinds, kind);
        }
    kind_set_add(&nodes.kinds, CHANGE_NODE_ADDED); /* a failure names its node */
    notify_snapshot_add_filter(&s->snapshot, &selected);
    notify_snapshot_add_filter(&s->snapshot, &nodes);
    const uint32_t error = notify_snapshot_read(session, &s->snapshot);
    if (error != 0)
        return error;
    if (!(s->records = map_create()))
        return ERR_NOT_ENOUGH_MEMORY;
    struct change c;
    for (size_t at = 0, start = 0; port_next_record(&s->snapshot.records, &at, &c); start = at) {
        _cleanup_free_ char *key = text_format("%u/%s", c.kind, c.object_id);
        if (!key || map_put(s->records, key, s->snapshot.records.data + start) == -ENOMEM)
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return ERR_SUCCESS;
}

static uint32_t read_older_parts(struct api_object *cluster, const struct state_query *q,
                                 struct old_state *s)
{
    uint8_t parts[MAX_QUERIED_PARTS + 1] = {PART_ID};
    struct object_query old = {
        .types = q->objects.types, .name = q->objects.name, .parts = parts, .part_count = 1};
    for (size_t k = 0; k < q->objects.part_count; k++)
        if (q->parts[k] != PART_ID && !object_part_is_for_states(q->parts[k]))
            parts[old.part_count++] = q->parts[k];
    s->part_count = old.part_count;
    return read_objects(cluster, &old, q->selection, &s->objects);
}

/* Leaves a lack of memory in `out`. */
static bool find_old_record(const struct old_state *s, enum change_kind kind, const char *id,
                            struct buffer *out, struct change *ret)
{
    _cleanup_free_ char *key = text_format("%u/%s", kind, id);
    const void *record = key ? map_get(s->records, key) : NULL;
    out->failed |= !key;
    return record && change_decode(record, change_size(record), ret) == 0;
}

static void put_old_failure(const struct old_state *s, const struct change *c, struct buffer *out)
{
    char id[EVENT_NODE_ID_SIZE];
    struct change node;
    const bool has_node =
        find_old_record(s, CHANGE_NODE_ADDED, event_failure_node_id(c, id), out, &node);
    object_table_put_failure(out, &c->failure.facts, has_node ? node.name : "");
}

static void put_old_properties(const struct change_value *list, struct buffer *out)
{
    _cleanup_(property_table_fini) struct property_table t = {};
    out->failed |= list->size > 0 && property_list_decode(list->data, list->size, &t) < 0;
    for (size_t i = 0; i < t.count; i++) {
        struct property p = t.items[i];
        if (p.size == 0)
            p.data = "";
        object_table_put_property(out, &p);
    }
}

static void put_part_of_snapshot(const struct old_state *s, enum object_type type, const char *id,
                                 enum object_part part, struct buffer *out)
{
    struct change c;
    const char *text = "";
    if (!find_old_record(s, kind_with_part(type, part), id, out, &c))
        text = "";
    else if (part == PART_PARENT_ID)
        text = c.parent_id;
    else if (part == PART_NODE_ID)
        text = c.node_id;
    else if (part == PART_ROLE)
        buffer_append(out, c.new_value.data, strnlen(c.new_value.data, c.new_value.size));
    else if (part == PART_FAILURE)
        put_old_failure(s, &c, out);
    else
        put_old_properties(&c.new_value, out);
    object_table_put_text(out, text);
}

static void put_old_object(const struct old_state *s, const struct state_query *q,
                           enum object_type type, size_t index, struct buffer *out)
{
    const CLUSPORT_OBJECTS *all = s->objects;
    const char *const *row = all->ppszParts + index * s->part_count;
    for (size_t k = 0, next = 1; k < q->objects.part_count; k++) {
        if (object_part_is_for_states(q->parts[k])) {
            put_part_of_snapshot(s, type, row[0], q->parts[k], out);
            continue;
        }
        const size_t at = q->parts[k] == PART_ID ? 0 : next++;
        const bool is_last = index + 1 == all->cObjects && at + 1 == s->part_count;
        const char *end = is_last ? all->pTexts + all->cbTexts : row[at + 1];
        buffer_append(out, row[at], (size_t)(end - row[at]));
    }
}

static uint32_t join_old_state(const struct old_state *s, const struct state_query *q,
                               CLUSPORT_OBJECTS **ret)
{
    struct objects_answer answer = {.revision = s->objects->ullRevision};
    memcpy(answer.history, s->objects->szHistory, sizeof(answer.history));
    memcpy(answer.stale, s->objects->szStale, sizeof(answer.stale));
    buffer_append_zero(&answer.texts, sizeof(CLUSPORT_OBJECTS));
    for (size_t i = 0, index = 0; i < OBJECT_TABLE_TYPES; i++) {
        const enum object_type type = object_table_order[i];
        answer.counts[type] = s->objects->cOfType[type];
        for (DWORD k = 0; k < answer.counts[type]; k++)
            put_old_object(s, q, type, index++, &answer.texts);
    }
    const uint32_t error = buffer_failed(&answer.texts)
                               ? ERR_NOT_ENOUGH_MEMORY
                               : hand_over_objects(&q->objects, &answer, ret);
    buffer_fini(&answer.texts);
    return error;
}

uint32_t read_state_of_1_9(struct api_object *cluster, const struct state_query *q,
                           CLUSPORT_OBJECTS **ret)
{
    for (unsigned i = 0; i < MAX_ATTEMPTS; i++) {
        _cleanup_(old_state_fini) struct old_state s = {};
        uint32_t error = read_older_parts(cluster, q, &s);
        if (error == 0)
            error = read_old_snapshot(cluster->session, q, &s);
        if (error != 0)
            return error;
        if (s.snapshot.next_revision == s.objects->ullRevision + 1)
            return join_old_state(&s, q, ret);
    }
    reason_set("the cluster keeps changing, and a service of 1.9.0 needs a pause to give its "
               "state; upgrade the service");
    return ERR_CAN_NOT_COMPLETE;
}
