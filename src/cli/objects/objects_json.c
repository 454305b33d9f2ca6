/* SPDX-License-Identifier: MIT */
#include "cli/objects/objects_json.h"

#include <stdio.h>

#include "base/json_write.h"
#include "base/quote.h"
#include "cli/objects/parts.h"
#include "cli/text/text.h"

/* An object has the fields of its events, under the same names, so that a program can apply the
 * events of /api/v1/events to it. */

enum state_column {
    COLUMN_ID,
    COLUMN_NAME,
    COLUMN_TYPE,
    COLUMN_GROUP,
    COLUMN_PARENT,
    COLUMN_OWNER,
    COLUMN_NODE,
    COLUMN_DETAIL,
    COLUMN_FAILURE,
    COLUMN_STATE,
    COLUMN_COMMON,
    COLUMN_PRIVATE,
    COLUMN_ROLE,
    STATE_COLUMNS,
};

static const DWORD state_parts[STATE_COLUMNS] = {
    [COLUMN_ID] = ClusportPartId,           [COLUMN_NAME] = ClusportPartName,
    [COLUMN_TYPE] = ClusportPartType,       [COLUMN_GROUP] = ClusportPartGroup,
    [COLUMN_PARENT] = ClusportPartParentId, [COLUMN_OWNER] = ClusportPartOwner,
    [COLUMN_NODE] = ClusportPartNodeId,     [COLUMN_DETAIL] = ClusportPartDetail,
    [COLUMN_FAILURE] = ClusportPartFailure, [COLUMN_STATE] = ClusportPartState,
    [COLUMN_COMMON] = ClusportPartCommon,   [COLUMN_PRIVATE] = ClusportPartPrivate,
    [COLUMN_ROLE] = ClusportPartRole,
};

/* The types are in the order of CLUSPORT_OBJECTS. */
static const struct state_type {
    CLUSTER_OBJECT_TYPE type;
    const char *name;
} state_types[] = {{CLUSTER_OBJECT_TYPE_CLUSTER, "cluster"},
                   {CLUSTER_OBJECT_TYPE_NODE, "node"},
                   {CLUSTER_OBJECT_TYPE_NETWORK, "network"},
                   {CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE, "netinterface"},
                   {CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, "resource-type"},
                   {CLUSTER_OBJECT_TYPE_GROUP, "group"},
                   {CLUSTER_OBJECT_TYPE_RESOURCE, "resource"}};

CLUSPORT_QUERY objects_json_query(const CLUSPORT_SELECTION *selection)
{
    CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                            .pSelection = selection,
                            .pdwParts = state_parts,
                            .cParts = STATE_COLUMNS};
    for (size_t i = 0; i < ARRAY_SIZE(state_types); i++)
        query.dwTypes |= CLUSPORT_TYPE_BIT(state_types[i].type);
    return query;
}

const char *objects_json_find_missing_type(const struct selection_options *o)
{
    static const char *const missing[] = {"registry", "quorum"};
    for (int i = 0; i < o->objects.count; i++)
        for (size_t k = 0; k < ARRAY_SIZE(missing); k++)
            if (strncmp(o->objects.items[i], missing[k], strlen(missing[k])) == 0)
                return missing[k];
    return NULL;
}

static inline void put_state_string(struct buffer *json, const char *key, const char *string)
{
    if (!*string)
        return;
    json_key(json, key);
    json_put_string(json, string);
}

static bool is_large_number(const struct listed_property *p)
{
    return p->format == CLUSPROP_FORMAT_ULARGE_INTEGER ||
           p->format == CLUSPROP_FORMAT_LARGE_INTEGER;
}

/* Neighbours mostly have the same common properties, except for the last one, which is the name.
 * This says where the document has the others of the previous object, for a copy. */
struct written_properties {
    const char *list; /* NULL before the first object */
    size_t list_size, json_at, json_size;
    bool has_large_numbers;
};

/* Returns whether the list, which ends before `end`, begins with the same properties. */
static bool begins_like(const char *list, const char *end, const struct written_properties *w)
{
    return w->list && (size_t)(end - list) > w->list_size &&
           memcmp(list, w->list, w->list_size) == 0 && list[w->list_size] != '=';
}

/* Appends the members for the properties of a part, and notes them in `previous`. Returns whether
 * any is a 64-bit number. */
static bool put_state_members(struct buffer *json, const char *const *part,
                              struct written_properties *previous)
{
    const char *list = part[0], *at = list;
    const size_t start = json->size;
    bool has_large_numbers = false;
    if (begins_like(list, part[1], previous) && buffer_reserve(json, previous->json_size) == 0) {
        buffer_append(json, json->data + previous->json_at, previous->json_size);
        has_large_numbers = previous->has_large_numbers;
        at += previous->list_size;
    }
    for (struct listed_property p; *at;) {
        *previous = (struct written_properties){list, (size_t)(at - list), start,
                                                json->size - start, has_large_numbers};
        next_listed_property(&at, &p);
        json_put_key(json, p.name);
        put_listed_value(json, &p);
        has_large_numbers |= is_large_number(&p);
    }
    return has_large_numbers;
}

/* Appends a part with properties as an object; another part must follow it. Many readers of JSON
 * round 64-bit numbers, so `digits_key` gets those again as strings, unless it is NULL. */
static void put_state_properties(struct buffer *json, const char *key, const char *digits_key,
                                 const char *const *part, struct written_properties *previous)
{
    struct listed_property p;
    json_key(json, key);
    json_begin(json, '{');
    const bool has_large_numbers = put_state_members(json, part, previous);
    json_end(json, '}');
    if (!has_large_numbers || !digits_key)
        return;
    json_key(json, digits_key);
    json_begin(json, '{');
    for (const char *at = *part; next_listed_property(&at, &p);) {
        if (is_large_number(&p)) {
            json_put_key(json, p.name);
            json_put_string(json, p.value);
        }
    }
    json_end(json, '}');
}

static void put_state_object(struct buffer *json, const struct state_type *t,
                             const char *const *parts, struct written_properties *common)
{
    /* The events of an interface have only the ids of its network and its node. */
    const bool has_names = t->type != CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE;
    json_begin(json, '{');
    put_state_string(json, "object", t->name);
    put_state_string(json, "id", parts[COLUMN_ID]);
    put_state_string(json, "name", parts[COLUMN_NAME]);
    put_state_string(json, "type", parts[COLUMN_TYPE]);
    put_state_string(json, "group", has_names ? parts[COLUMN_GROUP] : "");
    put_state_string(json, "parent", parts[COLUMN_PARENT]);
    put_state_string(json, "owner", has_names ? parts[COLUMN_OWNER] : "");
    put_state_string(json, "node", parts[COLUMN_NODE]);
    put_state_string(json, "detail", parts[COLUMN_DETAIL]);
    if (*parts[COLUMN_FAILURE])
        put_state_properties(json, "failure", NULL, &parts[COLUMN_FAILURE],
                             &(struct written_properties){});
    put_state_string(json, "state", parts[COLUMN_STATE]);
    put_state_properties(json, "common", "common_digits", &parts[COLUMN_COMMON], common);
    put_state_properties(json, "properties", "properties_digits", &parts[COLUMN_PRIVATE],
                         &(struct written_properties){});
    put_state_string(json, "role", parts[COLUMN_ROLE]);
    json_end(json, '}');
}

static void put_state_head(struct buffer *json, const CLUSPORT_OBJECTS *state)
{
    char since[sizeof("18446744073709551615@") + sizeof(state->szHistory)];
    snprintf(since, sizeof(since), "%llu@%s", (unsigned long long)state->ullRevision,
             state->szHistory);
    json_key(json, "version");
    json_put_number(json, 1);
    json_key(json, "stale");
    json_put_flag(json, *state->szStale != '\0');
    put_state_string(json, "stale_reason", state->szStale);
    json_key(json, "revision");
    json_put_number(json, (int64_t)state->ullRevision);
    put_state_string(json, "since", since);
    if (state->ullTurn != 0) {
        json_key(json, "turn");
        json_put_number(json, (int64_t)state->ullTurn);
    }
}

/* Returns whether a terminal needs more escapes than JSON does. Most documents so save a copy. */
static bool has_control_characters(struct buffer *json)
{
    or_exit(buffer_append(json, "", 1) == 0 ? json : NULL);
    json->size--;
    return quote_for_terminal(NULL, 0, (const char *)json->data, "") != json->size;
}

char *objects_json_write(const CLUSPORT_OBJECTS *state, bool indents, size_t *ret_size)
{
    struct buffer json = {};
    struct written_properties common = {};
    const char *const *parts = state->ppszParts;
    json_begin(&json, '{');
    put_state_head(&json, state);
    json_key(&json, "objects");
    json_begin(&json, '[');
    for (const struct state_type *t = state_types; t < state_types + ARRAY_SIZE(state_types); t++)
        for (DWORD i = 0; i < state->cOfType[t->type]; i++, parts += STATE_COLUMNS)
            put_state_object(&json, t, parts, &common);
    json_end(&json, ']');
    json_end(&json, '}');

    if (indents || has_control_characters(&json)) {
        _cleanup_(buffer_fini) struct buffer compact = json;
        json = (struct buffer){.failed = compact.failed};
        json_append_printable(&json, compact.data, compact.size, indents);
    }
    or_exit(buffer_append(&json, "\n", sizeof("\n")) == 0 ? &json : NULL);
    if (ret_size)
        *ret_size = json.size - 1;
    return (char *)json.data;
}
