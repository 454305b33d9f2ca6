/* SPDX-License-Identifier: MIT */
#include "cli/objects/reading.h"

#include "base/macro.h"
#include "cli/objects/parts.h"
#include "cli/text/text.h"

#define MAX_KEYED_PARTS 16

/* These have the order of ClusterEnum(). */
static const struct readable_type {
    CLUSTER_OBJECT_TYPE type;
    DWORD enum_bit, not_found;
} readable_types[] = {
    {CLUSTER_OBJECT_TYPE_NODE, CLUSTER_ENUM_NODE, ERROR_CLUSTER_NODE_NOT_FOUND},
    {CLUSTER_OBJECT_TYPE_RESOURCE_TYPE, CLUSTER_ENUM_RESTYPE,
     ERROR_CLUSTER_RESOURCE_TYPE_NOT_FOUND},
    {CLUSTER_OBJECT_TYPE_RESOURCE, CLUSTER_ENUM_RESOURCE, ERROR_RESOURCE_NOT_FOUND},
    {CLUSTER_OBJECT_TYPE_GROUP, CLUSTER_ENUM_GROUP, ERROR_GROUP_NOT_FOUND},
    {CLUSTER_OBJECT_TYPE_NETWORK, CLUSTER_ENUM_NETWORK, ERROR_CLUSTER_NETWORK_NOT_FOUND},
    {CLUSTER_OBJECT_TYPE_NETWORK_INTERFACE, CLUSTER_ENUM_NETINTERFACE,
     ERROR_CLUSTER_NETINTERFACE_NOT_FOUND},
};

static json_t *listed_value_to_json(const struct listed_property *p)
{
    if (p->kind != LISTED_LIST)
        return or_exit(p->kind == LISTED_NUMBER ? json_integer(listed_number(p))
                                                : json_string(p->value));
    json_t *items = or_exit(json_array());
    for (const char *item = p->items; *item == '='; item = next_listed(item))
        json_push(items, json_string(item + 1));
    return items;
}

json_t *part_to_json(DWORD part, const char *text)
{
    if (part < ClusportPartResources)
        return or_exit(json_string(text));
    const bool has_properties = part >= ClusportPartCommon && part <= ClusportPartValue;
    json_t *all = or_exit(has_properties ? json_object() : json_array());
    if (json_is_array(all))
        for (; *text; text = next_listed(text))
            json_push(all, json_string(text));
    else
        for (struct listed_property p; next_listed_property(&text, &p);)
            json_put(all, p.name, listed_value_to_json(&p));
    return all;
}

static void add_property_digits(json_t *row, const char *key, const char *list)
{
    json_auto_t *digits = or_exit(json_object());
    for (struct listed_property p; next_listed_property(&list, &p);)
        if (p.format == CLUSPROP_FORMAT_ULARGE_INTEGER || p.format == CLUSPROP_FORMAT_LARGE_INTEGER)
            json_put(digits, p.name, json_string(p.value));
    if (json_object_size(digits) > 0)
        json_put(row, key, json_incref(digits));
}

static void add_keyed_part(json_t *row, const struct keyed_part *p, const char *text)
{
    json_auto_t *value = part_to_json(p->part, text);
    if (json_object_get(row, p->key))
        json_object_update(json_object_get(row, p->key), value);
    else
        json_put(row, p->key, json_incref(value));
    if (p->digits_key)
        add_property_digits(row, p->digits_key, text);
}

json_t *read_object_rows(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name,
                         const struct keyed_part *parts)
{
    DWORD wanted[MAX_KEYED_PARTS], count = 0;
    for (const struct keyed_part *p = parts; p->key; p++) {
        PRE(count < MAX_KEYED_PARTS);
        if (p->part)
            wanted[count++] = p->part;
    }
    _cleanup_parts_ CLUSPORT_OBJECTS *found =
        read_object_parts(cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(type),
                                                    .pszName = name,
                                                    .pdwParts = wanted,
                                                    .cParts = count});
    if (!found)
        return NULL;
    json_t *rows = or_exit(json_array());
    const char *const *text = found->ppszParts;
    for (DWORD i = 0; i < found->cObjects; i++) {
        json_t *row = or_exit(json_object());
        for (const struct keyed_part *p = parts; p->key; p++)
            if (p->part)
                add_keyed_part(row, p, known_part(found, p->part, *text++));
            else
                json_put(row, p->key, json_null());
        json_push(rows, row);
    }
    return rows;
}

json_t *read_object_row(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name,
                        const struct keyed_part *parts)
{
    json_auto_t *rows = read_object_rows(cluster, type, name, parts);
    for (size_t i = 0; rows && json_array_size(rows) == 0 && i < ARRAY_SIZE(readable_types); i++)
        if (readable_types[i].type == type)
            SetLastError(readable_types[i].not_found);
    return json_incref(json_array_get(rows, 0));
}

json_t *read_object_part(HCLUSTER cluster, CLUSTER_OBJECT_TYPE type, const char *name, DWORD part)
{
    json_auto_t *row = read_object_row(cluster, type, name, (struct keyed_part[]){{"", part}, {}});
    return json_incref(json_object_get(row, ""));
}

json_t *read_object_names(HCLUSTER cluster, DWORD types)
{
    json_auto_t *names = or_exit(json_array());
    for (size_t i = 0; i < ARRAY_SIZE(readable_types); i++) {
        if (!(types & readable_types[i].enum_bit))
            continue;
        _cleanup_parts_ CLUSPORT_OBJECTS *found = read_object_parts(
            cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(readable_types[i].type),
                                      .pdwParts = (DWORD[]){ClusportPartName},
                                      .cParts = 1});
        if (!found)
            return NULL;
        for (DWORD k = 0; k < found->cObjects; k++)
            json_push(names, json_string(found->ppszParts[k]));
    }
    return json_incref(names);
}
