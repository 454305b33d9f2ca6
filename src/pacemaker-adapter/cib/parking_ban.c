/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/cib/parking_ban.h"

#include <glib.h>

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
