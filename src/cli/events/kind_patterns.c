/* SPDX-License-Identifier: MIT */
#include "cli/events/kind_patterns.h"

#include <stdlib.h>
#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "cli/text/text.h"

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

bool kind_patterns_ask_for_currency(const char *kinds)
{
    _cleanup_free_ char *copy = or_exit(strdup(kinds));
    for (char *rest = copy; rest;)
        if (is_currency_pattern(strsep(&rest, ",")))
            return true;
    return false;
}

bool kind_patterns_ask_for_more_than_deletions(const char *kinds)
{
    _cleanup_free_ char *copy = or_exit(strdup(kinds));
    for (char *rest = copy; rest;)
        if (!strstr(strsep(&rest, ","), ".deleted"))
            return true;
    return false;
}

bool kind_patterns_are_known(const char *kinds)
{
    _cleanup_free_ char *copy = or_exit(strdup(kinds));
    for (char *rest = copy; rest;)
        if (!is_known_kind_pattern(strsep(&rest, ",")))
            return false;
    return true;
}
