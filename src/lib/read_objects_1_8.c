/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "base/text.h"
#include "change/progress.h"
#include "lib/api.h"
#include "lib/read_objects.h"

/* Answers ReadObjectsEx for a service of 1.8.0, which has only ReadObjects and refuses later parts.
 * This file goes when that release is no longer the previous one. */

/* ---- progress: a simpler form of model/progress.c, from all groups and resources ---- */

enum { ID, NAME, STATE, GROUP_ID, WANTED, STATUS, DETAIL, EXPRESSION, PROVIDERS, COLUMNS };
typedef const char *const *old_row;

struct old_table {
    CLUSPORT_OBJECTS *objects;
    struct map *by_id, *resources; /* the latter by name */
    struct map *visited;           /* the providers of one search, with their blockers */
};

static void old_table_fini(struct old_table *t)
{
    LocalFree(t->objects);
    map_destroy(t->by_id);
    map_destroy(t->resources);
    map_destroy(t->visited);
}

static uint32_t read_old_table(struct api_object *cluster, struct old_table *t)
{
    static const uint8_t parts[COLUMNS] = {PART_ID,
                                           PART_NAME,
                                           PART_STATE,
                                           PART_GROUP_ID,
                                           PART_PERSISTENT_STATE,
                                           PART_STATUS_INFORMATION,
                                           PART_DETAIL,
                                           PART_EXPRESSION,
                                           PART_PROVIDERS};
    const struct object_query q = {.types = 1u << OBJECT_GROUP | 1u << OBJECT_RESOURCE,
                                   .name = "",
                                   .parts = parts,
                                   .part_count = COLUMNS};
    if (!(t->by_id = map_create()) || !(t->resources = map_create()) ||
        !(t->visited = map_create()))
        return ERR_NOT_ENOUGH_MEMORY;
    const uint32_t error = read_objects(cluster, &q, NULL, &t->objects);
    for (size_t i = 0; error == 0 && i < t->objects->cObjects; i++) {
        old_row row = t->objects->ppszParts + i * COLUMNS;
        if (map_put(t->by_id, row[ID], (void *)row) < 0 ||
            (*row[GROUP_ID] && map_put(t->resources, row[NAME], (void *)row) < 0))
            return ERR_NOT_ENOUGH_MEMORY;
    }
    return error;
}

static bool old_row_has_bit(old_row row, uint64_t bits)
{
    return strtoull(row[STATUS], NULL, 10) & bits;
}

static bool has_old_row_failed(old_row row)
{
    return text_equal(row[STATE], "Failed") &&
           !old_row_has_bit(row, CLUSPORT_STATUS_RESTARTS | CLUSPORT_STATUS_BEING_CHECKED);
}

/* Returns the resource that keeps this one down. With an "or" all its providers must be down. */
static old_row find_old_blocker(const struct old_table *t, old_row r)
{
    static const char *const none[] = {NULL};
    if (has_old_row_failed(r) || (text_equal(r[STATE], "Offline") && *r[WANTED] == '0'))
        return r;
    old_row found = map_get(t->visited, r[ID]);
    if (found || text_equal(r[STATE], "Online"))
        return found == none ? NULL : found;
    bool has_hope = false;
    for (const char *name = r[PROVIDERS]; *name; name += strlen(name) + 1) {
        old_row provider = map_get(t->resources, name);
        old_row blocker = provider ? find_old_blocker(t, provider) : NULL;
        has_hope |= !blocker && *r[EXPRESSION];
        found = found ? found : blocker;
    }
    found = has_hope ? NULL : found;
    map_put(t->visited, r[ID], (void *)(found ? found : none)); /* a failure only costs time */
    return found;
}

static char *describe_old_blocker(const char *word, old_row r)
{
    const bool has_failed = text_equal(r[STATE], "Failed");
    return text_format("%s %s '%s' %s%s%s", word, *r[GROUP_ID] ? "resource" : "group", r[NAME],
                       has_failed ? "failed" : "was taken offline",
                       has_failed && *r[DETAIL] ? ": " : "", has_failed ? r[DETAIL] : "");
}

static char *describe_old_progress(const struct old_table *t, old_row o, bool to_online)
{
    const char *goal = to_online ? "Online" : "Offline";
    old_row failed = o, blocker;
    bool restarts = false, is_overtaken = to_online && !*o[GROUP_ID] && *o[WANTED] == '0';
    for (struct map_entry *e = map_first(t->resources); e; e = map_next(t->resources, e)) {
        old_row r = e->value;
        if (r != o && !text_equal(r[GROUP_ID], o[ID]))
            continue;
        if (old_row_has_bit(r, CLUSPORT_STATUS_BEING_CHECKED))
            return text_format(PROGRESS_CHECKING " resource '%s' is being checked", r[NAME]);
        restarts |= old_row_has_bit(r, CLUSPORT_STATUS_RESTARTS);
        failed = failed == o && has_old_row_failed(r) ? r : failed;
        is_overtaken |= (*r[WANTED] == '1') != to_online && !text_equal(o[STATE], "Pending") &&
                        strncmp(r[STATE], goal, strlen(goal)) != 0 &&
                        (r == o || !strchr(r[NAME], '@')); /* an instance may stay stopped */
    }
    if (text_equal(o[STATE], goal))
        return strdup(PROGRESS_REACHED);
    if (text_equal(o[STATE], "Failed") && !restarts)
        return describe_old_blocker(PROGRESS_FAILED, failed);
    if (is_overtaken)
        return text_format(PROGRESS_OVERTAKEN " overtaken by a later request to %s",
                           to_online ? "take it offline" : "bring it online");
    if (to_online && *o[GROUP_ID] && (blocker = find_old_blocker(t, o)))
        return describe_old_blocker(PROGRESS_BLOCKED, blocker);
    return strdup(PROGRESS_UNDER_WAY);
}

/* ---- the page ---- */

static bool is_later_part(uint8_t part)
{
    return part == PART_TO_ONLINE || part == PART_TO_OFFLINE;
}

/* The object may be newer than the table. */
static void put_later_part(struct buffer *out, const struct old_table *t, const char *id,
                           uint8_t part, bool has_progress)
{
    old_row row = has_progress ? map_get(t->by_id, id) : NULL;
    _cleanup_free_ char *text = row ? describe_old_progress(t, row, part == PART_TO_ONLINE)
                                    : strdup(has_progress ? PROGRESS_UNDER_WAY : "");
    out->failed |= !text;
    object_table_put_text(out, text ? text : "");
}

/* Replaces the table, whose objects have their id and then the older parts that `a` asks for. */
static uint32_t add_later_parts(const struct object_query *old, const struct old_table *t,
                                struct private_ReadObjectsEx *a, struct rpc_arena *arena)
{
    _cleanup_(buffer_fini) struct buffer out = {};
    struct reader in = reader_over(a->table.data, a->table.size);
    uint32_t counts[OBJECT_TABLE_TYPES];
    size_t count = 0;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++)
        count += counts[i] = reader_u32(&in);
    if (in.failed || count > reader_left(&in))
        return ERR_INVALID_DATA;
    char *texts = (char *)a->table.data + in.at;
    _cleanup_free_ const char **parts = calloc(count * old->part_count + 1, sizeof(*parts));
    if (!parts)
        return ERR_NOT_ENOUGH_MEMORY;
    if (object_table_index(old, count, texts, reader_left(&in), parts) < 0)
        return ERR_INVALID_DATA;
    parts[count * old->part_count] = texts + reader_left(&in);
    buffer_append(&out, a->table.data, in.at);
    const char **row = parts;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++) {
        const enum object_type type = object_table_order[i];
        for (; counts[i] > 0; counts[i]--, row += old->part_count)
            for (size_t k = 0, next = 1; k < a->parts.size; k++) {
                const uint8_t part = ((const uint8_t *)a->parts.data)[k];
                const size_t at = part == PART_ID || is_later_part(part) ? 0 : next++;
                if (is_later_part(part))
                    put_later_part(&out, t, row[0], part,
                                   type == OBJECT_GROUP || type == OBJECT_RESOURCE);
                else
                    buffer_append(&out, row[at], (size_t)(row[at + 1] - row[at]));
            }
    }
    void *table = buffer_failed(&out) ? NULL : rpc_arena_alloc(arena, out.size);
    if (!table)
        return ERR_NOT_ENOUGH_MEMORY;
    a->table = (struct rpc_bytes){.data = memcpy(table, out.data, out.size), .size = out.size};
    return ERR_SUCCESS;
}

/* The page comes last, so its states are as new as the answer that calls them current. */
uint32_t read_page_of_1_8(struct api_object *cluster, struct private_ReadObjectsEx *a,
                          struct rpc_arena *arena, uint64_t *ret_generation)
{
    _cleanup_(old_table_fini) struct old_table t = {};
    struct private_FeedState state = {};
    uint8_t parts[MAX_QUERIED_PARTS + 1] = {PART_ID};
    struct object_query old = {.parts = parts, .part_count = 1};
    bool has_later = false;
    for (size_t k = 0; k < a->parts.size; k++) {
        const uint8_t part = ((const uint8_t *)a->parts.data)[k];
        has_later |= is_later_part(part);
        if (part != PART_ID && !is_later_part(part))
            parts[old.part_count++] = part;
    }
    struct private_ReadObjects page = {
        .types = a->types,
        .name = a->name,
        .selection = a->selection,
        .parts = has_later ? (struct rpc_bytes){.data = parts, .size = old.part_count} : a->parts,
        .skipped = a->skipped};
    uint32_t error = object_ask(cluster, &private_op_FeedState, &state, arena);
    if (error == 0 && has_later)
        error = read_old_table(cluster, &t);
    if (error == 0)
        error = session_call(cluster->session,
                             &(struct session_call){.interface = &rpc_private,
                                                    .op = &private_op_ReadObjects,
                                                    .args = &page,
                                                    .arena = arena,
                                                    .ret_generation = ret_generation});
    if (error != 0)
        return error;
    const char *obstacle = state.obstacle ? state.obstacle : "";
    const bool is_wait = !state.knows_states && (!*obstacle || text_equal(obstacle, "checking"));
    a->stale = (char *)(!page.quorate ? "no-quorum" : is_wait ? "corosync-waits" : obstacle);
    a->revision = page.revision;
    a->has_more = page.has_more;
    a->table = page.table;
    return has_later ? add_later_parts(&old, &t, a, arena) : ERR_SUCCESS;
}
