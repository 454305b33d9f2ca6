/* SPDX-License-Identifier: MIT */
#include "service/forgotten_engine.h"

#include <stdio.h>
#include <string.h>

#include "engine/unused_state.h"

#define COROSYNC_CONF "/etc/corosync/corosync.conf"
#define REMEDY                                                                                     \
    "add '--engine pacemaker' to CLUSPORTD_OPTIONS in /etc/default/clusportd and restart "         \
    "clusportd, or '--engine embedded' if this is intended"

/* Reads the file, because at a boot Corosync may not run yet. Only "nodelist" has such sections. */
static unsigned count_corosync_nodes(void)
{
    FILE *file = fopen(COROSYNC_CONF, "re");
    char line[1024], brace;
    unsigned count = 0;
    if (!file)
        return 0;
    while (fgets(line, sizeof(line), file))
        count += sscanf(line, " node %c", &brace) == 1 && brace == '{';
    fclose(file);
    return count;
}

const char *forgotten_engine_refusal(const struct options *o, const struct model *m)
{
    if (o->has_chosen_engine || strcmp(o->socket_path, DEFAULT_SOCKET) != 0 ||
        (model_cluster(m) && !is_unused_embedded_state(m)) || count_corosync_nodes() < 2)
        return NULL;
    return COROSYNC_CONF " has several nodes, but clusportd would manage this one alone; " REMEDY;
}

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
    return "Pacemaker runs on this machine, but clusportd does not follow it; " REMEDY;
}
