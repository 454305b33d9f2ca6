/* SPDX-License-Identifier: MIT */
#include "cli/watch/standby.h"

#include <string.h>

#include <clusport.h>

#include "base/macro.h"
#include "base/text.h"
#include "cli/session/answer.h"
#include "cli/text/diagnostics.h"
#include "cli/text/text.h"

constexpr DWORD ENDING_MS = 10000; /* to end a hook after its limit, and to close the port */

json_t *fetch_reader(HCLUSTER cluster, const char *name)
{
    json_auto_t *journals = fetch_journal_status(cluster);
    const json_t *readers = json_object_get(journals, "readers");
    for (size_t i = 0; i < json_array_size(readers); i++)
        if (text_equal(json_text_field(json_array_get(readers, i), "name"), name))
            return json_incref(json_array_get(readers, i));
    return NULL;
}

static bool has_reader_state(const json_t *reader, const char *state)
{
    return strcmp(json_text_field(reader, "state"), state) == 0;
}

/* A port that has the turn lacks a position too, until its snapshot has ended. */
static bool lacks_turn(HCHANGE port)
{
    CLUSPORT_POSITION position = {.cbSize = sizeof(position)};
    return ClusportGetPosition(port, &position) != ERROR_SUCCESS &&
           ClusportAcknowledge(port) == ERROR_SHARING_VIOLATION;
}

static void announce_standby(struct cli *cli, const json_t *reader)
{
    const long long pid = json_number_field(reader, "pid");
    const char *node = json_text_field(reader, "node");
    const bool is_reserved = has_reader_state(reader, "reserved");
    _cleanup_free_ char *holder = pid ? formatted_text("process %lld on %s", pid, node)
                                  : *node
                                      ? formatted_text("a program that is connected to %s", node)
                                      : formatted_text("another program");
    cli_note(cli, "standing by: %s %s the turn of --once-per-cluster '%s'%s", holder,
             is_reserved ? "had" : "has", json_text_field(reader, "name"),
             is_reserved ? ", and may still be working" : "");
}

json_t *standby_find_holder(struct cli *cli, struct standby *s, const char *name, HCHANGE port)
{
    json_auto_t *reader = lacks_turn(port) ? fetch_reader(cli->cluster, name) : NULL;
    /* The port may have got the turn meanwhile. */
    if (!reader || has_reader_state(reader, "free") || !lacks_turn(port))
        return NULL;
    if (!s->is_announced && wants_routine_notes())
        announce_standby(cli, reader);
    s->is_announced = true;
    return TAKE_PTR(reader);
}

/* The position does not show that a snapshot is handled. But a turn that lasts does, or else its
 * holder is retrying, and reports that failure itself. */
bool standby_is_relieved(struct standby *s, const json_t *reader, ULONGLONG revision,
                         DWORD limit_ms)
{
    const json_int_t turn =
        has_reader_state(reader, "held") ? json_number_field(reader, "turn") : 0;
    if (turn != s->turn) {
        s->turn = turn;
        s->proven = deadline_after(limit_ms + ENDING_MS);
    }
    return (revision != 0 && (ULONGLONG)json_number_field(reader, "revision") >= revision) ||
           (turn != 0 && deadline_left(&s->proven) == 0);
}

enum turn_standing standby_check_turn(struct cli *cli, const char *name, ULONGLONG turn)
{
    /* A node that is cut off still has the old holder in its state. */
    if (ClusportSync(cli->cluster, NULL) != ERROR_SUCCESS)
        return TURN_UNCONFIRMED;
    json_auto_t *reader = fetch_reader(cli->cluster, name);
    const ULONGLONG present = (ULONGLONG)json_number_field(reader, "turn");
    if (present != 0 && present != turn)
        return TURN_REPLACED;
    return present == turn && has_reader_state(reader, "held") ? TURN_CONFIRMED : TURN_UNCONFIRMED;
}
