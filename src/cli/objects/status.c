/* SPDX-License-Identifier: MIT */
#include "cli/objects/status.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/array.h"
#include "base/map.h"
#include "base/secret_name.h"
#include "base/secret_value.h"
#include "cli/objects/reading.h"
#include "cli/text/text.h"

struct cluster_status *status_create(void)
{
    struct cluster_status *s = or_exit(calloc(1, sizeof(*s)));
    s->cluster = s->warning = s->stale_reason = "";
    s->kept = or_exit(json_array());
    return s;
}

struct status_row *status_add_row(struct status_rows *rows)
{
    if (!ARRAY_RESERVE(rows->items, rows->capacity, rows->count + 1))
        or_exit(NULL);
    rows->items[rows->count] = (struct status_row){.health = "unknown"};
    return &rows->items[rows->count++];
}

void status_link_members(struct cluster_status *s)
{
    _cleanup_(map_destroyp) struct map *by_name = or_exit(map_create());
    struct status_row *group = NULL;
    STATUS_FOREACH (each, s->groups) {
        if (map_put(by_name, each->name, each) == -ENOMEM)
            or_exit(NULL);
    }
    for (size_t i = s->resources.count; i > 0; i--) {
        struct status_row *resource = &s->resources.items[i - 1];
        if (!group || strcmp(group->name, resource->parent) != 0)
            group = map_get(by_name, resource->parent);
        if (group) {
            resource->member = group->member;
            group->member = resource;
        }
    }
}

const char *status_keep(struct cluster_status *s, json_t *string)
{
    json_push(s->kept, string);
    return json_string_value(string);
}

void status_free(struct cluster_status *s)
{
    if (!s)
        return;
    free(s->nodes.items);
    free(s->networks.items);
    free(s->interfaces.items);
    free(s->groups.items);
    free(s->resources.items);
    json_decref(s->journals);
    json_decref(s->readers);
    json_decref(s->silence);
    json_decref(s->forecast);
    json_decref(s->node_properties);
    json_decref(s->history);
    json_decref(s->problems);
    json_decref(s->kept);
    LocalFree(s->objects);
    free(s);
}

bool status_is_fence_device(const struct status_row *resource)
{
    return strncmp(resource->type, "stonith:", strlen("stonith:")) == 0;
}

const char *status_actual_state(const struct status_row *row)
{
    return row->actual_state ? row->actual_state : row->state;
}

/* ---- from the service ---- */

enum { NAME, ID, STATE, DETAIL, OWNER, PARENT, TYPE, WANTED, INFORMATION, LAST_CHECK, PART_COUNT };

static const DWORD status_parts[PART_COUNT] = {
    [NAME] = ClusportPartName,
    [ID] = ClusportPartId,
    [STATE] = ClusportPartState,
    [DETAIL] = ClusportPartDetail,
    [OWNER] = ClusportPartOwner,
    [PARENT] = ClusportPartGroup,
    [TYPE] = ClusportPartType,
    [WANTED] = ClusportPartPersistentState,
    [INFORMATION] = ClusportPartStatusInformation,
    [LAST_CHECK] = ClusportPartLastCheck,
};

/* Returns 0 for "". strtoull() would take a twentieth of the time of a large status. */
static uint64_t number_of_part(const char *digits)
{
    uint64_t number = 0;
    for (; *digits >= '0' && *digits <= '9'; digits++)
        number = number * 10 + (uint64_t)(*digits - '0');
    return number;
}

/* Adds `count` rows. Returns where the parts of the next object begin. */
static const char *const *fill_status_rows(struct status_rows *rows, const char *const *parts,
                                           size_t count)
{
    if (count > 0 && !ARRAY_RESERVE(rows->items, rows->capacity, count))
        or_exit(NULL);
    for (; count > 0; count--, parts += PART_COUNT) {
        struct status_row *row = status_add_row(rows);
        row->name = parts[NAME];
        row->id = parts[ID];
        row->state = parts[STATE];
        row->detail = parts[DETAIL];
        row->owner = parts[OWNER];
        row->parent = parts[PARENT];
        row->type = parts[TYPE];
        row->is_wanted = *parts[WANTED] ? known_as(*parts[WANTED] != '0') : NOT_KNOWN;
        row->status_information = number_of_part(parts[INFORMATION]);
        row->last_check_ms = number_of_part(parts[LAST_CHECK]);
    }
    return parts;
}

struct cluster_status *status_read_objects(HCLUSTER cluster, DWORD *ret_error)
{
    _cleanup_status_ struct cluster_status *s = status_create();
    const struct {
        CLUSTER_OBJECT_TYPE type;
        struct status_rows *rows;
    } types[] = {{CLUSTER_OBJECT_TYPE_NODE, &s->nodes},
                 {CLUSTER_OBJECT_TYPE_NETWORK, &s->networks},
                 {CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE, &s->interfaces},
                 {CLUSTER_OBJECT_TYPE_GROUP, &s->groups},
                 {CLUSTER_OBJECT_TYPE_RESOURCE, &s->resources}};
    CLUSPORT_QUERY query = {.cbSize = sizeof(query),
                            .dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_CLUSTER),
                            .pdwParts = status_parts,
                            .cParts = PART_COUNT};
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        query.dwTypes |= CLUSPORT_TYPE_BIT(types[i].type);
    *ret_error = ClusportReadObjects(cluster, &query, &s->objects);
    if (*ret_error != ERROR_SUCCESS)
        return NULL;
    const char *const *parts = s->objects->ppszParts;
    s->revision = s->objects->ullRevision;
    s->stale_reason = s->objects->szStale;
    for (DWORD i = 0; i < s->objects->cOfType[CLUSTER_OBJECT_TYPE_CLUSTER]; i++) {
        s->cluster = parts[NAME];
        s->warning = parts[DETAIL];
        parts += PART_COUNT;
    }
    for (size_t i = 0; i < ARRAY_SIZE(types); i++)
        parts = fill_status_rows(types[i].rows, parts, s->objects->cOfType[types[i].type]);
    status_link_members(s);
    return TAKE_PTR(s);
}

static bool value_has_password(const json_t *value)
{
    JSON_FOREACH (item, value)
        if (value_has_password(item))
            return true;
    return json_is_string(value) && secret_is_in_value(json_string_value(value));
}

/* The web server passes the status on, to users with fewer rights than its own. */
static json_t *empty_secret_properties(json_t *properties)
{
    const char *name;
    json_t *value;
    json_object_foreach (properties, name, value)
        if (name_is_secret(name) || value_has_password(value))
            json_put(properties, name, json_string(""));
    return properties;
}

void status_read_node_properties(struct cluster_status *s, HCLUSTER cluster)
{
    static const struct keyed_part parts[] = {
        {"id", ClusportPartId}, {"properties", ClusportPartPrivate}, {}};
    json_auto_t *nodes = read_object_rows(cluster, CLUSTER_OBJECT_TYPE_NODE, NULL, parts);
    s->node_properties = or_exit(json_object());
    JSON_FOREACH (node, nodes)
        json_put(s->node_properties, json_text_field(node, "id"),
                 json_incref(empty_secret_properties(json_object_get(node, "properties"))));
}
