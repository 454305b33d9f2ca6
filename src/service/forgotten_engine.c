/* SPDX-License-Identifier: MIT */
#include "service/forgotten_engine.h"

#include <stdio.h>
#include <string.h>

#include "base/macro.h"
#include "base/text.h"
#include "engine/unused_state.h"
#include "journal/journal.h"
#include "service/state_folder.h"

#define READ_SIZE (256 << 10)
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

/* Returns whether the history is whole, and has never had a resource. */
static bool is_history_without_resources(const char *state_dir)
{
    _cleanup_free_ char *path = text_format("%s/" STATE_JOURNAL, state_dir), *error = NULL;
    struct journal *j = NULL;
    if (!path || journal_open(path, &(struct journal_options){.read_only = true}, &j, &error) < 0)
        return false;
    const uint64_t last = journal_last_revision(j);
    bool is_without = true;
    for (uint64_t next = 1; is_without && next <= last;) {
        _cleanup_(buffer_fini) struct buffer records = {};
        size_t count = 0;
        is_without = journal_read(j, next, READ_SIZE, &records, &count) == 0 && count > 0;
        for (size_t at = 0; is_without && at < records.size; at += change_size(records.data + at)) {
            struct change c;
            is_without =
                change_decode(records.data + at, change_size(records.data + at), &c) == 0 &&
                c.revision == next++ && c.kind != CHANGE_RESOURCE_ADDED;
        }
    }
    journal_close(j);
    return is_without;
}

const char *forgotten_engine_refusal(const struct options *o, const struct model *m)
{
    if (o->has_chosen_engine || strcmp(o->socket_path, DEFAULT_SOCKET) != 0 ||
        (model_cluster(m) && !is_unused_embedded_state(m)) || count_corosync_nodes() < 2 ||
        !is_history_without_resources(o->state_dir))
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
