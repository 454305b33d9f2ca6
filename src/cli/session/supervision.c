/* SPDX-License-Identifier: MIT */
#include "cli/session/supervision.h"

#include "cli/session/answer.h"
#include "cli/session/reconstruction.h"
#include "cli/text/diagnostics.h"

void warn_if_unsupervised(struct cli *cli)
{
    json_auto_t *journal = reconstruction() ? NULL : fetch_journal_status(cli->cluster);
    if (json_is_false(json_object_get(journal, "supervised")))
        cli_note(NULL, "warning: nothing is monitored now, so this is only what was last known; "
                       "'clusport status' says why");
}
