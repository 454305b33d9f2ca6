/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/parking_ban.h"

#include <glib.h>
#include <string.h>

/* The pause of a node named "probes-1" has the same prefix, but allows probes. */
bool cib_is_parking_twin(const xmlNode *constraint)
{
    return cib_id_has_prefix(constraint, CIB_PARKING_TWIN) &&
           cib_attribute(constraint, "rsc-pattern") &&
           cib_has(constraint, "resource-discovery", "never");
}

char *cib_pattern_of_id(const char *id)
{
    GString *pattern = g_string_new("^");
    for (; *id; id++) {
        if (*id == '.')
            g_string_append(pattern, "[.]");
        else
            g_string_append_c(pattern, *id);
    }
    return g_string_free(g_string_append_c(pattern, '$'), FALSE);
}

/* Returns the next character of the id in a pattern, and moves behind it. Returns 0 at any other
 * part of a pattern. */
static char take_pattern_character(const char **at)
{
    const char c = **at;
    if (g_ascii_isalnum(c) || c == '-' || c == '_') {
        (*at)++;
        return c;
    }
    if (strncmp(*at, "[.]", strlen("[.]")) != 0)
        return 0;
    *at += strlen("[.]");
    return '.';
}

bool cib_is_pattern_of_one_id(const char *pattern)
{
    if (*pattern++ != '^')
        return false;
    while (take_pattern_character(&pattern))
        ;
    return strcmp(pattern, "$") == 0;
}

bool cib_pattern_names_id(const char *pattern, const char *id)
{
    pattern++;
    for (char c; (c = take_pattern_character(&pattern)); id++)
        if (c != *id)
            return false;
    return !*id;
}
