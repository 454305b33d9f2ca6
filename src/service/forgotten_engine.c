/* SPDX-License-Identifier: MIT */
#include "service/forgotten_engine.h"

#include <stdio.h>
#include <string.h>

/* Looks for the socket of pacemakerd, which is abstract or in /run. The process list would also
 * show the nodes in containers. */
static bool is_pacemaker_listening(void)
{
    FILE *sockets = fopen("/proc/net/unix", "re");
    char line[256];
    bool is_found = false;
    if (!sockets)
        return false;
    while (!is_found && fgets(line, sizeof(line), sockets))
        is_found = strstr(line, " @pacemakerd") || strstr(line, "/run/pacemakerd\n");
    fclose(sockets);
    return is_found;
}

const char *forgotten_engine_warning(const struct options *o)
{
    if (o->has_chosen_engine || o->is_replayed || !is_pacemaker_listening())
        return NULL;
    return "Pacemaker runs on this machine, but clusportd does not follow it; add '--engine "
           "pacemaker' to CLUSPORTD_OPTIONS in "
           "/etc/default/clusportd and restart clusportd, or '--engine embedded' if this is "
           "intended";
}
