/* SPDX-License-Identifier: MIT */
#include "cli/serve/local_group.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/objects/parts.h"
#include "cli/session/answer.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

enum { NAME, STATE, OWNER, STATUS, ID, PRIVATE };
static const DWORD wanted_parts[] = {
    [NAME] = ClusportPartName,   [STATE] = ClusportPartState,
    [OWNER] = ClusportPartOwner, [STATUS] = ClusportPartStatusInformation,
    [ID] = ClusportPartId,       [PRIVATE] = ClusportPartPrivate};
#define MEMBER_PARTS (ID + 1)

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

static bool has_status_bit(const char *const *parts, unsigned long long bit)
{
    return strtoull(parts[STATUS], NULL, 10) & bit;
}

/* A resource stays Online until a monitor confirms its crash. The status counts it as down from the
 * start, unless it is unmanaged, and finds it in the same list. */
static char *explain_member_crash(HCLUSTER cluster, const char *const *parts)
{
    if (!has_status_bit(parts, CLUSPORT_STATUS_DEGRADED))
        return NULL;
    json_auto_t *forecast = fetch_brief_forecast(cluster);
    if (!forecast)
        return formatted_text("%s may have crashed", parts[NAME]);
    json_auto_t *crashed = json_index_by(json_object_get(forecast, "crashed"), "id");
    return json_is_set(json_object_get(crashed, parts[ID]), "managed")
               ? formatted_text("%s has crashed", parts[NAME])
               : NULL;
}

/* A clone of a group has several resources that are named RESOURCE@NODE, and needs them all. The
 * replicas of a bundle have no node of their own, so any one counts. */
static char *explain_instance_absence(HCLUSTER cluster, const char *node,
                                      const CLUSPORT_OBJECTS *members, bool wants_promoted)
{
    const char *wanted = wants_promoted ? "promoted" : "Online";
    bool has_any = false;
    for (size_t i = 0; i < members->cObjects; i++) {
        const char *const *parts = members->ppszParts + i * MEMBER_PARTS;
        const char *at = strrchr(parts[NAME], '@');
        const bool is_wanted = is_online_on_node(parts, node) &&
                               (!wants_promoted || has_status_bit(parts, CLUSPORT_STATUS_PROMOTED));
        _cleanup_free_ char *crash = is_wanted ? explain_member_crash(cluster, parts) : NULL;
        if (is_wanted && !crash)
            has_any = true;
        else if (at && strcmp(at + 1, node) == 0)
            return crash ? TAKE_PTR(crash) : formatted_text("%s is not %s", parts[NAME], wanted);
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
    const bool has_instances = lists_kind_with_instances(parts[PRIVATE]);
    if (!has_instances && q->wants_promoted)
        return formatted_text("%s is no promotable clone", parts[NAME]);
    if (!has_instances && !is_online_on_node(parts, node))
        return formatted_text("%s is %s%s%s", parts[NAME], parts[STATE],
                              *parts[OWNER] ? " on " : "", parts[OWNER]);

    const CLUSPORT_SELECTION selection = {.cbSize = sizeof(selection),
                                          .ppszGroups = (const char *[]){parts[ID], NULL}};
    _cleanup_parts_ CLUSPORT_OBJECTS *members = read_object_parts(
        cluster, (CLUSPORT_QUERY){.dwTypes = CLUSPORT_TYPE_BIT(CLUSTER_OBJECT_TYPE_RESOURCE),
                                  .pSelection = &selection,
                                  .pdwParts = wanted_parts,
                                  .cParts = MEMBER_PARTS});
    if (!members)
        return error_text(GetLastError());
    if (has_instances)
        return explain_instance_absence(cluster, node, members, q->wants_promoted);
    char *crash = NULL;
    for (size_t i = 0; i < members->cObjects && !crash; i++)
        crash = explain_member_crash(cluster, members->ppszParts + i * MEMBER_PARTS);
    return crash;
}
