/* SPDX-License-Identifier: MIT */
#include "cli/objects/group_details.h"

#include <stdlib.h>
#include <string.h>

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
