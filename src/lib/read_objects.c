/* SPDX-License-Identifier: MIT */
#include "lib/read_objects.h"

#include <stdio.h>

#include "base/error.h"
#include "base/text.h"
#include "lib/api.h"
#include "lib/given_selection.h"

#define MAX_READS 5 /* attempts to get all pages of an answer at one revision */

static_assert(ClusportPartRole + 1 == PART_STRING_END &&
                  ClusportPartFailure + 1 == PART_ANNOUNCED_COMMON,
              "the parts have the numbers of the API");

/* Each part has at least one byte, so the counts cannot claim more memory than the page justifies.
 * The room for the pointers is taken at once, so that the texts are copied only here. Unless
 * `reply` is NULL, it holds the table of the first page and becomes the answer's buffer, because
 * the page faults of a new one would cost more than the call. */
static uint32_t add_page_of_objects(const struct rpc_bytes *table, struct buffer *reply,
                                    size_t part_count, struct objects_answer *answer,
                                    uint32_t *ret_count)
{
    struct reader in = reader_over(table->data, table->size);
    uint64_t count = 0;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++) {
        const uint32_t of_type = reader_u32(&in);
        answer->counts[object_table_order[i]] += of_type;
        count += of_type;
    }
    if (in.failed || count > reader_left(&in) / part_count)
        return ERR_INVALID_DATA;
    *ret_count = (uint32_t)count;
    const size_t size = reader_left(&in), pointers = (count * part_count + 1) * sizeof(char *);
    if (!reply) {
        buffer_reserve(&answer->texts, size + pointers);
        return buffer_append(&answer->texts, in.data + in.at, size) < 0 ? ERR_NOT_ENOUGH_MEMORY
                                                                        : ERR_SUCCESS;
    }
    const size_t at = (size_t)(in.data + in.at - reply->data);
    if (buffer_reserve(reply, sizeof(CLUSPORT_OBJECTS) + pointers) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    memmove(reply->data + sizeof(CLUSPORT_OBJECTS), reply->data + at, size);
    reply->size = sizeof(CLUSPORT_OBJECTS) + size;
    buffer_fini(&answer->texts);
    answer->texts = *reply;
    *reply = (struct buffer){};
    return ERR_SUCCESS;
}

static uint32_t ask_for_page_of_objects(struct api_object *cluster, struct private_ReadObjectsEx *a,
                                        struct rpc_arena *arena, uint64_t *ret_generation)
{
    return session_call(cluster->session, &(struct session_call){.interface = &rpc_private,
                                                                 .op = &private_op_ReadObjectsEx,
                                                                 .args = a,
                                                                 .arena = arena,
                                                                 .ret_generation = ret_generation});
}

/* Returns ERROR_CAN_NOT_COMPLETE if the cluster or the connection changes between two pages. */
static uint32_t read_pages_of_objects(struct api_object *cluster,
                                      struct private_ReadObjectsEx asked,
                                      struct objects_answer *ret)
{
    buffer_clear(&ret->texts);
    *ret = (struct objects_answer){.texts = ret->texts};
    if (buffer_append_zero(&ret->texts, sizeof(CLUSPORT_OBJECTS)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    for (uint64_t previous = 0, generation = 0;; previous = generation) {
        _cleanup_(buffer_fini) struct buffer reply = {};
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {.reply = &reply};
        struct private_ReadObjectsEx a = asked;
        uint32_t count = 0;
        uint32_t error = ask_for_page_of_objects(cluster, &a, &arena, &generation);
        if (error == 0 && asked.skipped > 0 &&
            (generation != previous || (uint64_t)a.revision != ret->revision))
            return ERR_CAN_NOT_COMPLETE;
        if (error == 0)
            error = add_page_of_objects(&a.table, asked.skipped == 0 ? arena.reply : NULL,
                                        asked.parts.size, ret, &count);
        ret->revision = (uint64_t)a.revision;
        if (error == 0)
            snprintf(ret->history, sizeof(ret->history), "%s",
                     session_history_of(cluster->session, generation));
        if (error == 0 && a.stale && *a.stale)
            snprintf(ret->stale, sizeof(ret->stale), "%s", a.stale);
        if (error != 0 || !a.has_more)
            return error;
        if (count == 0 || count > RPC_MAX_ENTRIES - asked.skipped)
            return ERR_INVALID_DATA;
        asked.skipped += count;
    }
}

static uint32_t read_queried_objects(struct api_object *cluster, const struct object_query *q,
                                     const struct selection *selection, struct objects_answer *ret)
{
    _cleanup_(buffer_fini) struct buffer wire = {0};
    if (selection_encode(selection, &wire) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const struct private_ReadObjectsEx asked = {
        .types = q->types,
        .name = (char *)q->name,
        .selection = {.data = wire.data, .size = (uint32_t)wire.size},
        .parts = {.data = (void *)q->parts, .size = (uint32_t)q->part_count}};
    uint32_t error = ERR_CAN_NOT_COMPLETE;
    for (unsigned i = 0; i < MAX_READS && error == ERR_CAN_NOT_COMPLETE; i++)
        error = read_pages_of_objects(cluster, asked, ret);
    if (error == 0 && strcmp(ret->stale, "behind") == 0) {
        _cleanup_(rpc_arena_fini) struct rpc_arena arena = {};
        if (object_ask(cluster, &private_op_FeedState, &(struct private_FeedState){}, &arena) == 0)
            error = read_pages_of_objects(cluster, asked, ret);
    }
    if (error == ERR_CAN_NOT_COMPLETE)
        reason_set(
            "the answer is very large, and the cluster keeps changing; select fewer objects");
    return error;
}

/* The memory has a place for the struct, the strings, and then the pointers. */
uint32_t hand_over_objects(const struct object_query *q, struct objects_answer *answer,
                           CLUSPORT_OBJECTS **ret)
{
    CLUSPORT_OBJECTS head = {.cbSize = sizeof(head),
                             .fQuorate = strcmp(answer->stale, "no-quorum") != 0,
                             .ullRevision = answer->revision,
                             .cbTexts = answer->texts.size - sizeof(head)};
    struct buffer *b = &answer->texts;
    memcpy(head.szStale, answer->stale, sizeof(head.szStale));
    memcpy(head.szHistory, answer->history, sizeof(head.szHistory));
    for (size_t type = 0; type < ARRAY_SIZE(answer->counts); type++)
        head.cObjects += head.cOfType[type] = answer->counts[type];
    if (buffer_align(b, sizeof(char *)) < 0 ||
        buffer_reserve(b, head.cObjects * q->part_count * sizeof(char *)) < 0)
        return ERR_NOT_ENOUGH_MEMORY;
    const char **parts = (void *)(b->data + b->size);
    char *texts = (char *)b->data + sizeof(head);
    head.pTexts = texts;
    head.ppszParts = parts;
    if (object_table_index(q, head.cObjects, texts, head.cbTexts, parts) < 0)
        return ERR_INVALID_DATA;
    memcpy(b->data, &head, sizeof(head));
    *ret = (void *)buffer_take(b, &(size_t){0});
    return ERR_SUCCESS;
}

bool take_object_query(const CLUSPORT_QUERY *given, uint8_t parts[MAX_QUERIED_PARTS],
                       struct object_query *ret)
{
    if (!given || given->cbSize < sizeof(*given) || !given->pdwParts ||
        given->cParts > MAX_QUERIED_PARTS)
        return false;
    for (size_t i = 0; i < given->cParts; i++)
        parts[i] = (uint8_t)MIN(given->pdwParts[i], (DWORD)UINT8_MAX);
    *ret = (struct object_query){.types = given->dwTypes,
                                 .name = given->pszName ? given->pszName : "",
                                 .parts = parts,
                                 .part_count = given->cParts};
    if (!object_query_is_valid(ret) || memchr(parts, PART_GROUP_ID, given->cParts) ||
        !text_is_utf8(ret->name, strlen(ret->name)))
        return false;
    const bool is_too_long = utf16_length(ret->name) >= RPC_MAX_STRING_UNITS;
    if (object_query_is_for_key(ret))
        return !given->pSelection && !is_too_long;
    if (given->pszName && (!*ret->name || is_too_long)) /* the wire cannot say these */
        *ret = (struct object_query){.name = "", .parts = parts, .part_count = given->cParts};
    return true;
}

/* ---- a selection with more patterns than the service compares ---- */

/* Returns the index of a part in the query, to whose `parts` it is added if necessary. */
static size_t require_queried_part(struct object_query *q, uint8_t *parts, enum object_part part)
{
    const uint8_t *found = memchr(parts, part, q->part_count);
    if (found)
        return (size_t)(found - parts);
    parts[q->part_count] = (uint8_t)part;
    return q->part_count++;
}

/* Reads all objects with the parts that a selection looks at, and keeps the selected ones. */
static uint32_t read_and_select_objects(struct api_object *cluster, const struct object_query *q,
                                        const struct selection *selection,
                                        struct objects_answer *ret)
{
    _cleanup_free_ CLUSPORT_OBJECTS *all = NULL;
    uint8_t parts[PART_LIST_END]; /* no part comes twice */
    struct object_query wide = *q;
    wide.parts = memcpy(parts, q->parts, q->part_count);
    const size_t id = require_queried_part(&wide, parts, PART_ID),
                 name = require_queried_part(&wide, parts, PART_NAME),
                 group_id = require_queried_part(&wide, parts, PART_GROUP_ID),
                 group = require_queried_part(&wide, parts, PART_GROUP),
                 type_name = require_queried_part(&wide, parts, PART_TYPE);
    const uint32_t error = read_objects(cluster, &wide, NULL, &all);
    if (error != 0)
        return error;
    ret->revision = all->ullRevision;
    memcpy(ret->stale, all->szStale, sizeof(ret->stale));
    memcpy(ret->history, all->szHistory, sizeof(ret->history));
    buffer_append_zero(&ret->texts, sizeof(*all));
    size_t at = 0;
    for (size_t i = 0; i < OBJECT_TABLE_TYPES; i++) {
        const enum object_type type = object_table_order[i];
        for (DWORD k = 0; k < all->cOfType[type]; k++, at += wide.part_count) {
            const char *const *row = all->ppszParts + at;
            const struct selection_object facts = {type,          row[id],    row[name],
                                                   row[group_id], row[group], row[type_name]};
            if (!selection_matches(selection, &facts))
                continue;
            const bool is_last = at + q->part_count == all->cObjects * wide.part_count;
            const char *end = is_last ? all->pTexts + all->cbTexts : row[q->part_count];
            buffer_append(&ret->texts, row[0], (size_t)(end - row[0]));
            ret->counts[type]++;
        }
    }
    return buffer_failed(&ret->texts) ? ERR_NOT_ENOUGH_MEMORY : ERR_SUCCESS;
}

uint32_t read_objects(struct api_object *cluster, const struct object_query *q,
                      const struct selection *selection, CLUSPORT_OBJECTS **ret)
{
    struct objects_answer answer = {0};
    struct pattern_total patterns = {};
    selection_count_patterns(selection, &patterns);
    uint32_t error = selection_allows_patterns(patterns)
                         ? read_queried_objects(cluster, q, selection, &answer)
                         : read_and_select_objects(cluster, q, selection, &answer);
    if (error == 0)
        error = hand_over_objects(q, &answer, ret);
    buffer_fini(&answer.texts);
    return error;
}

DWORD WINAPI ClusportReadObjects(HCLUSTER hCluster, const CLUSPORT_QUERY *pQuery,
                                 CLUSPORT_OBJECTS **ppObjects)
{
    API_CALL;
    _cleanup_(object_unrefp) struct api_object *cluster =
        object_acquire(hCluster, LIB_HANDLE_CLUSTER);
    _cleanup_(selection_destroyp) struct selection *selection = NULL;
    struct object_query q;
    uint8_t parts[MAX_QUERIED_PARTS];
    if (!cluster)
        return ERR_INVALID_HANDLE;
    if (!ppObjects || !take_object_query(pQuery, parts, &q))
        return ERR_INVALID_PARAMETER;
    for (size_t k = 0; k < q.part_count; k++)
        if (object_part_is_for_states(parts[k]))
            return ERR_INVALID_PARAMETER;
    const uint32_t error = selection_from_program(pQuery->pSelection, &selection);
    return error != 0 ? error : read_objects(cluster, &q, selection, ppObjects);
}
