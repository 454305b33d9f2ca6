/* SPDX-License-Identifier: MIT */
#include "cli/session/supervision.h"

#include "base/macro.h"
#include "cli/session/answer.h"
#include "cli/session/connection.h"
#include "cli/session/reconstruction.h"
#include "cli/text/diagnostics.h"

int cli_open_for_verb(struct cli *cli)
{
    const int exit_code = cli_open(cli);
    _cleanup_free_ char *doubt = exit_code == 0 ? fetch_doubt_about_states(cli->cluster) : NULL;
    if (doubt)
        cli_note(cli, "%s; states are the last known ones", doubt);
    return exit_code;
}

void warn_if_unsupervised(struct cli *cli)
{
    json_auto_t *journal = reconstruction() ? NULL : fetch_journal_status(cli->cluster);
    if (json_is_false(json_object_get(journal, "supervised")))
        cli_note(NULL, "warning: nothing is monitored now, so this is only what was last known; "
                       "'clusport status' says why");
}
