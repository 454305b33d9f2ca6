/* SPDX-License-Identifier: MIT */
#include "cli/objects/parts.h"

#include <stdlib.h>
#include <strings.h>

#include "base/json_write.h"

CLUSPORT_OBJECTS *read_object_parts(HCLUSTER cluster, CLUSPORT_QUERY query)
{
    CLUSPORT_OBJECTS *objects = NULL;
    query.cbSize = sizeof(query);
    SetLastError(ClusportReadObjects(cluster, &query, &objects));
    return objects;
}

const char *known_part(const CLUSPORT_OBJECTS *objects, DWORD part, const char *text)
{
    if (objects->fQuorate)
        return text;
    if (part == ClusportPartState)
        return "Unknown";
    return part == ClusportPartOwner || part == ClusportPartGroup ? "" : text;
}

static enum listed_kind kind_of_format(DWORD format)
{
    switch (format) {
    case CLUSPROP_FORMAT_SZ:
    case CLUSPROP_FORMAT_EXPAND_SZ:
    case CLUSPROP_FORMAT_EXPANDED_SZ:
        return LISTED_TEXT;
    case CLUSPROP_FORMAT_MULTI_SZ:
        return LISTED_LIST;
    case CLUSPROP_FORMAT_DWORD:
    case CLUSPROP_FORMAT_WORD:
    case CLUSPROP_FORMAT_LONG:
    case CLUSPROP_FORMAT_ULARGE_INTEGER:
    case CLUSPROP_FORMAT_LARGE_INTEGER:
        return LISTED_NUMBER;
    default:
        return LISTED_BYTES;
    }
}

bool next_listed_property(const char **list, struct listed_property *ret)
{
    const char *at = *list;
    DWORD format = 0;
    if (!*at)
        return false;
    for (; *at != ':'; at++)
        format = format * 10 + (DWORD)(*at - '0');
    const char *items = next_listed(at);
    *ret = (struct listed_property){.name = at + 1,
                                    .format = format,
                                    .kind = kind_of_format(format),
                                    .value = *items == '=' ? items + 1 : "",
                                    .items = items};
    for (*list = items; **list == '=';)
        *list = next_listed(*list);
    return true;
}

int64_t listed_number(const struct listed_property *p)
{
    return (int64_t)strtoull(p->value, NULL, 10); /* this accepts a minus sign too */
}

void put_listed_value(struct buffer *json, const struct listed_property *p)
{
    if (p->kind == LISTED_NUMBER) {
        json_put_number(json, listed_number(p));
    } else if (p->kind == LISTED_LIST) {
        json_begin(json, '[');
        for (const char *item = p->items; *item == '='; item = next_listed(item))
            json_put_string(json, item + 1);
        json_end(json, ']');
    } else {
        json_put_string(json, p->value);
    }
}

const char *find_listed_text(const char *properties, const char *name)
{
    for (struct listed_property p; next_listed_property(&properties, &p);)
        if (p.kind == LISTED_TEXT && strcasecmp(p.name, name) == 0)
            return p.value;
    return NULL;
}
