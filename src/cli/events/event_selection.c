/* SPDX-License-Identifier: MIT */
#include "cli/events/event_selection.h"

#include <stdlib.h>
#include <string.h>

#include "base/macro.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

static bool is_currency_pattern(const char *pattern)
{
    return strcmp(pattern, "port.current") == 0 || strcmp(pattern, "port.stale") == 0 ||
           strcmp(pattern, "port.*") == 0;
}

static bool is_known_kind_pattern(const char *pattern)
{
    const size_t length = strlen(pattern);
    const bool is_prefix = length > 0 && pattern[length - 1] == '*';
    CLUSPORT_KIND kind;
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        if (is_prefix ? strncmp(kind.pszName, pattern, length - 1) == 0
                      : strcmp(kind.pszName, pattern) == 0)
            return true;
    return is_currency_pattern(pattern);
}

bool selection_asks_for_currency(const char *kinds)
{
    _cleanup_free_ char *copy = or_exit(strdup(kinds));
    for (char *rest = copy; rest;)
        if (is_currency_pattern(strsep(&rest, ",")))
            return true;
    return false;
}

bool selection_has_known_kinds(const char *kinds)
{
    _cleanup_free_ char *copy = or_exit(strdup(kinds));
    for (char *rest = copy; rest;)
        if (!is_known_kind_pattern(strsep(&rest, ",")))
            return false;
    return true;
}

static bool is_object_of_type(const char *object, const char *type)
{
    const size_t length = strcspn(object, "/");
    return strlen(type) == length && strncmp(type, object, length) == 0;
}

bool selection_has_object_type(const char *object)
{
    CLUSPORT_KIND kind;
    for (DWORD i = 0; ClusportEnumKinds(i, &kind) == ERROR_SUCCESS; i++)
        if (is_object_of_type(object, kind.pszObject))
            return true;
    return false;
}

static bool is_event_about(const char *object, const CLUSPORT_NOTIFICATION *n)
{
    const char *slash = strchr(object, '/');
    if (!is_object_of_type(object, n->pszObject))
        return false;
    if (!slash)
        return true;
    _cleanup_free_ WCHAR *name = wide_from_text(slash + 1);
    return lstrcmpiW(name, n->pszName) == 0 ||
           (*n->pszObjectId && lstrcmpiW(name, n->pszObjectId) == 0);
}

bool selection_matches_event(const struct value_list *objects, const CLUSPORT_NOTIFICATION *n)
{
    if (objects->count == 0 || !n->ullRevision)
        return true;
    for (int i = 0; i < objects->count; i++)
        if (is_event_about(objects->items[i], n))
            return true;
    return false;
}
