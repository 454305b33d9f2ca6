/* SPDX-License-Identifier: MIT */
#include "cli/serve/local_group.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/objects/parts.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

enum { NAME, STATE, OWNER, STATUS, ID, PRIVATE };
static const DWORD wanted_parts[] = {
    [NAME] = ClusportPartName,   [STATE] = ClusportPartState,
    [OWNER] = ClusportPartOwner, [STATUS] = ClusportPartStatusInformation,
    [ID] = ClusportPartId,       [PRIVATE] = ClusportPartPrivate};
#define INSTANCE_PARTS (STATUS + 1)

static bool is_online_on_node(const char *const *parts, const char *node)
{
    return strcmp(parts[STATE], "Online") == 0 && strcmp(parts[OWNER], node) == 0;
}

static bool lists_kind_with_instances(const char *properties)
{
    for (struct listed_property p; next_listed_property(&properties, &p);)
        if (strcmp(p.name, "Pacemaker.kind") == 0)
            return strcmp(p.value, "clone") == 0 || strcmp(p.value, "bundle") == 0;
    return false;
}

/* A clone of a group has several resources that are named RESOURCE@NODE, and needs them all. The
 * replicas of a bundle have no node of their own, so any one counts. */
static char *explain_instance_absence(HCLUSTER cluster, const char *node, const char *group_id,
                                      bool wants_promoted)
{
    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection),
                                          .ppszGroups = (const char *[]){group_id, NULL}};
    _cleanup_parts_ CLUSPORT_OBJECTS *all = read_object_parts(
        cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = &selection,
                                  .pdwParts = wanted_parts,
                                  .cParts = INSTANCE_PARTS});
    if (!all)
        return error_text(GetLastError());
    const char *wanted = wants_promoted ? "promoted" : "Online";
    bool has_any = false;
    for (size_t i = 0; i < all->cObjects; i++) {
        const char *const *parts = all->ppszParts + i * INSTANCE_PARTS;
        const char *at = strrchr(parts[NAME], '@');
        if (is_online_on_node(parts, node) &&
            (!wants_promoted || strtoull(parts[STATUS], NULL, 10) & CLUSPORT_STATUS_PROMOTED))
            has_any = true;
        else if (at && strcmp(at + 1, node) == 0)
            return formatted_text("%s is not %s", parts[NAME], wanted);
    }
    return has_any ? NULL : formatted_text("no instance is %s on %s", wanted, node);
}

char *explain_group_absence(HCLUSTER cluster, const char *node, const struct group_question *q)
{
    _cleanup_parts_ CLUSPORT_OBJECTS *found = read_object_parts(
        cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_GROUP),
                                  .pszName = q->group,
                                  .pdwParts = wanted_parts,
                                  .cParts = ARRAY_SIZE(wanted_parts)});
    if (!found)
        return error_text(GetLastError());
    if (found->cObjects == 0)
        return or_exit(strdup("there is no such group"));
    const char *const *parts = found->ppszParts;
    if (lists_kind_with_instances(parts[PRIVATE]))
        return explain_instance_absence(cluster, node, parts[ID], q->wants_promoted);
    if (q->wants_promoted)
        return formatted_text("%s is no promotable clone", parts[NAME]);
    return is_online_on_node(parts, node)
               ? NULL
               : formatted_text("%s is %s%s%s", parts[NAME], parts[STATE],
                                *parts[OWNER] ? " on " : "", parts[OWNER]);
}
