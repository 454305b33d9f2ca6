/* SPDX-License-Identifier: MIT */
#include "cli/objects/group_details.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "cli/objects/properties.h"
#include "cli/objects/reading.h"
#include "cli/text/text.h"

char *pacemaker_kind(HCLUSTER cluster, const char *group)
{
    json_t *properties =
        read_object_part(cluster, CLUSTER_OBJECT_TYPE_GROUP, group, ClusportPartPrivate);
    const char *kind = json_string_value(json_object_get(properties, PACEMAKER_KIND));
    char *copy = kind ? or_exit(strdup(kind)) : NULL;
    json_decref(properties);
    return copy;
}

bool runs_on_several_nodes(HCLUSTER cluster, const char *group)
{
    char *kind = pacemaker_kind(cluster, group);
    const bool does = kind && (strcmp(kind, "clone") == 0 || strcmp(kind, "bundle") == 0);
    free(kind);
    return does;
}

char *sort_group_items(HGROUP group, struct scoped_items *s)
{
    json_auto_t *own = group ? ask_formats(group, CLUSCTL_GROUP_GET_PRIVATE_PROPERTY_FMTS) : NULL;
    json_auto_t *common = json_object_size(own) > 0
                              ? ask_formats(group, CLUSCTL_GROUP_GET_COMMON_PROPERTY_FMTS)
                              : NULL;
    s->private_count = 0;
    for (int i = 0; i < s->count; i++) {
        char *item = s->items[i];
        const size_t length = strcspn(item, "=");
        const bool is_single_node =
            length == strlen(SINGLE_NODE) && strncasecmp(item, SINGLE_NODE, length) == 0;
        const char *value = item[length] ? item + length + 1 : "0";
        if (is_single_node && strcmp(value, "0") != 0 && strcmp(value, "1") != 0)
            return formatted_text(SINGLE_NODE " must be 0 or 1, not '%s'", value);
        if (is_single_node || (find_property_of(own, item) && !find_property_of(common, item))) {
            s->items[i] = s->items[s->private_count];
            s->items[s->private_count++] = item;
        }
    }
    return NULL;
}
