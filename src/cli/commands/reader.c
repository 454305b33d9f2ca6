/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include <clusport.h>
#include <jansson.h>

#include "base/macro.h"
#include "base/text.h"
#include "cli/cli.h"
#include "cli/commands.h"
#include "cli/session/answer.h"
#include "cli/text/diagnostics.h"
#include "cli/text/output.h"
#include "cli/text/text.h"
#include "cli/text/utf8.h"

/* Reads the readers as this node knows them into a new array. Returns an exit code. */
static int read_named_readers(struct cli *cli, json_t **ret)
{
    json_auto_t *status = fetch_journal_status(cli->cluster);
    if (!json_is_object(status))
        return cli_fail(cli, 0, "cannot list the readers; 'clusport status' says what is wrong");
    *ret = json_incref(json_object_get(status, "readers")) ?: or_exit(json_array());
    return EXIT_DONE;
}

static int verb_reader_list(struct cli *cli, int, char **)
{
    json_auto_t *readers = NULL;
    ULONGLONG head;
    const int exit_code = read_named_readers(cli, &readers);
    if (exit_code != EXIT_DONE)
        return exit_code;
    const DWORD r = ClusportGetRevision(cli->cluster, &head);
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot list the readers");
    JSON_FOREACH (reader, readers) {
        const json_int_t position = json_integer_value(json_object_get(reader, "revision"));
        json_put(reader, "lag", json_integer(MAX((json_int_t)head - position, (json_int_t)0)));
    }
    return print_list(cli, "readers", json_incref(readers),
                      (struct column[]){{"READER", "name"},
                                        {"STATE", "state"},
                                        {"NODE", "node"},
                                        {"PID", "pid"},
                                        {"POSITION", "revision"},
                                        {"LAG", "lag"},
                                        {}});
}

static bool has_named_reader(const json_t *readers, const char *name)
{
    JSON_FOREACH (reader, readers) {
        if (text_equal(json_text_field(reader, "name"), name))
            return true;
    }
    return false;
}

/* Only its holder can delete a reader. So the leader refuses the claim while a program has it. */
static int forget_named_reader(struct cli *cli, const char *name)
{
    _cleanup_free_ WCHAR *wide = wide_from_text(name);
    DWORD r = ClusportClaimReader(cli->cluster, wide, 0, &(ULONGLONG){});
    if (r == ERROR_SUCCESS)
        r = ClusportEndReader(cli->cluster, wide, TRUE);
    return r == ERROR_SUCCESS ? print_done(cli, "forgotten", name)
                              : cli_fail(cli, r, "cannot forget the reader '%s'", name);
}

static int verb_reader_forget(struct cli *cli, int, char **argv)
{
    json_auto_t *readers = NULL;
    require_utf8(1, argv + 1);
    /* A claim would create an unknown reader. Another node may have just created this one. */
    const DWORD r = ClusportSync(cli->cluster, &(ULONGLONG){});
    if (r != ERROR_SUCCESS)
        return cli_fail(cli, r, "cannot forget the reader '%s'", argv[1]);
    const int exit_code = read_named_readers(cli, &readers);
    if (exit_code != EXIT_DONE)
        return exit_code;
    return has_named_reader(readers, argv[1])
               ? forget_named_reader(cli, argv[1])
               : cli_fail(cli, 0, "there is no reader '%s'; 'clusport reader list' shows them",
                          argv[1]);
}

static const struct verb verbs[] = {
    {"list", "", verb_reader_list},
    {"forget", "NAME", verb_reader_forget},
    {NULL},
};

const struct command command_reader = {
    .name = "reader",
    .summary = "list or forget the names under which watches take turns",
    .help = "The cluster keeps a position for each name, also after its last watch has ended.\n"
            "LAG is the number of changes since then. 'forget' deletes a name that no program\n"
            "holds; its next watch then starts as a new one.",
    .verbs = verbs,
};
