/* SPDX-License-Identifier: MIT */
#include "cli/session/supervision.h"

#include <string.h>

#include "base/macro.h"
#include "cli/session/answer.h"
#include "cli/session/connection.h"
#include "cli/session/reconstruction.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

char *describe_staleness(HCLUSTER cluster, const char *reason)
{
    static const char *const words[][2] = {
        {"no-quorum", "this node has no quorum or no ClusPort leader"},
        {"journal-failed", "this node cannot write its journal"},
        {"journal-stalled", "a write to the journal does not end"},
        {"corosync-waits", "Corosync is waiting"},
        {"checking", "some resources have yet to be checked"},
        {"behind", "this node has yet to get the latest changes"}};
    json_auto_t *journal = strcmp(reason, "corosync-waits") ? NULL : fetch_journal_status(cluster);
    const char *text = json_text_field(json_object_get(journal, "corosync_wait"), "text");
    for (size_t i = 0; !*text && i < ARRAY_SIZE(words); i++)
        if (strcmp(reason, words[i][0]) == 0)
            text = words[i][1];
    return or_exit(strdup(*text ? text : reason));
}

/* Returns the answer to a query for no objects, unless the states are the present ones. */
static CLUSPORT_OBJECTS *read_stale_answer(HCLUSTER cluster)
{
    const CLUSPORT_QUERY query = {
        .cbSize = sizeof(query), .pdwParts = (DWORD[]){ClusportPartId}, .cParts = 1};
    CLUSPORT_OBJECTS *none = NULL;
    if (ClusportReadObjects(cluster, &query, &none) == ERROR_SUCCESS && *none->szStale &&
        strcmp(none->szStale, "checking") != 0)
        return none;
    return LocalFree(none);
}

char *fetch_doubt_about_states(HCLUSTER cluster)
{
    CLUSPORT_OBJECTS *answer = read_stale_answer(cluster);
    char *doubt = answer ? describe_staleness(cluster, answer->szStale) : NULL;
    LocalFree(answer);
    return doubt;
}

void warn_of_stale_answer(struct cli *cli, const char *reason)
{
    if (!*reason || reconstruction())
        return;
    _cleanup_free_ char *doubt = describe_staleness(cli->cluster, reason);
    cli_note(cli, "%s; states are the last known ones", doubt);
}

/* Without quorum each command says what it cannot do. */
void warn_if_unsupervised(struct cli *cli)
{
    CLUSPORT_OBJECTS *answer = read_stale_answer(cli->cluster);
    if (answer && answer->fQuorate)
        warn_of_stale_answer(cli, answer->szStale);
    LocalFree(answer);
}

int cli_open_for_verb(struct cli *cli)
{
    const int exit_code = cli_open(cli);
    if (exit_code == 0)
        warn_if_unsupervised(cli);
    return exit_code;
}
