/* SPDX-License-Identifier: MIT */
#include "cli/check/recovery.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/shell_words.h"
#include "cli/objects/group_details.h"
#include "cli/objects/parts.h"
#include "cli/text/text.h"

/* This file follows the rule of the cluster's property WatchResources, which clusport-cluster(1)
 * describes. */

static bool is_in_selection(const struct buffer *words, const struct status_row *resource)
{
    const char *word = (const char *)words->data, *end = word + words->size;
    for (; word < end; word += strlen(word) + 1)
        if (strcasecmp(word, resource->name) == 0 || strcasecmp(word, resource->parent) == 0)
            return true;
    return false;
}

/* Maps the names of the groups to their kinds. One that was made through ClusPort has none. `only`
 * is the name of the only group that counts, or NULL. */
static json_t *read_group_kinds(HCLUSTER cluster, const char *only)
{
    static const DWORD parts[] = {ClusportPartName, ClusportPartPrivate};
    json_t *kinds = or_exit(json_object());
    _cleanup_parts_ CLUSPORT_OBJECTS *groups = read_object_parts(
        cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP),
                                  .pszName = only,
                                  .pdwParts = parts,
                                  .cParts = ARRAY_SIZE(parts)});
    for (size_t i = 0; groups && i < groups->cObjects; i++) {
        const char *const *group = groups->ppszParts + i * ARRAY_SIZE(parts);
        const char *kind = find_listed_text(group[1], PACEMAKER_KIND);
        if (kind)
            json_put(kinds, group[0], json_string(kind));
    }
    return kinds;
}

json_t *resources_without_recovery(HCLUSTER cluster, const struct cluster_status *status,
                                   const json_t *forecast, const char *group)
{
    const char *selection = status->watch_resources;
    json_t *names = or_exit(json_array());
    if (strcasecmp(selection, "all") == 0)
        return names;
    _cleanup_(buffer_fini) struct buffer words = {0};
    const bool is_default = shell_words_split(selection, &words) < 0 || words.size == 0;
    json_auto_t *kinds = read_group_kinds(cluster, group);
    json_auto_t *entries = json_index_by(json_object_get(forecast, "groups"), "name");
    STATUS_FOREACH (row, status->resources) {
        const char *own_group = row->parent;
        if ((group && strcmp(group, own_group) != 0) || strcmp(row->state, "Online") != 0 ||
            status_is_fence_device(row) ||
            json_is_set(json_object_get(entries, own_group), "promoted"))
            continue;
        const char *kind = json_text_field(kinds, own_group);
        if (strcmp(kind, "bundle") == 0) /* immediate recovery never applies to containers */
            continue;
        if (is_default ? *kind != '\0' : !is_in_selection(&words, row))
            json_push(names, json_string(row->name));
    }
    return names;
}
