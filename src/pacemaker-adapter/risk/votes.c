/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/votes.h"

#include <string.h>

#include <glib.h>

#include "pacemaker-adapter/json_fields.h"

/* The object has "expected" and "needed" votes; "members" maps the id of each member to its votes. With a quorum device
 * "device" is its number of votes, and the keys of "supported" are the members that get them. "tie_breaker" is an id. */

static json_int_t read_vote_count(const json_t *o, const char *name)
{
    return json_integer_value(json_object_get(o, name));
}

static json_int_t read_number_after(const char *text, const char *label)
{
    const char *at = strstr(text, label);
    return at ? g_ascii_strtoll(at + strlen(label), NULL, 10) : 0;
}

/* A row is "ID VOTES [A,V,NMW] ADDRESS", where V means that the device votes for the member. The device has the id 0. */
static void read_member_row(json_t *votes, const char *row)
{
    char *after_id, *rest;
    const guint64 id = g_ascii_strtoull(row, &after_id, 10);
    const gint64 count = g_ascii_strtoll(after_id, &rest, 10);
    if (rest == after_id)
        return;
    g_autofree char *key = g_strdup_printf("%" G_GUINT64_FORMAT, id);
    if (id == 0)
        json_set_value(votes, "device", json_integer(count));
    else
        json_set_value(json_object_get(votes, "members"), key, json_integer(count));
    if (strstr(rest, ",V,"))
        json_set_value(json_object_get(votes, "supported"), key, json_true());
}

/* Returns the lowest or highest id of the members, and with `settings` of all configured nodes. */
static json_int_t find_outermost_id(json_t *members, const char *settings, bool is_highest)
{
    static const char label[] = ".nodeid (u32) = ";
    json_int_t found = is_highest ? 0 : G_MAXUINT32;
    for (void *i = json_object_iter(members); i; i = json_object_iter_next(members, i)) {
        const json_int_t id = g_ascii_strtoll(json_object_iter_key(i), NULL, 10);
        found = is_highest ? MAX(found, id) : MIN(found, id);
    }
    for (const char *at = settings; at && (at = strstr(at, label)); at++) {
        const json_int_t id = read_number_after(at, label);
        found = is_highest ? MAX(found, id) : MIN(found, id);
    }
    return found;
}

/* Returns the node whose half wins a tie. Of a list that is the first one that is a member. */
static json_int_t find_tie_breaker(const json_t *votes, const char *status, const char *settings)
{
    static const char label[] = "quorum.auto_tie_breaker_node (str) = ";
    json_t *members = json_object_get(votes, "members");
    const char *at = strstr(settings, label);
    at = at ? at + strlen(label) : "lowest";
    g_autofree char *choice = g_strndup(at, strcspn(at, "\n"));
    if (!g_ascii_isdigit(*choice)) {
        const bool is_complete =
            read_number_after(status, "\nTotal votes:") == read_vote_count(votes, "expected");
        return find_outermost_id(members, is_complete ? NULL : settings,
                                 strcmp(choice, "highest") == 0);
    }
    g_auto(GStrv) ids = g_strsplit(choice, " ", 0);
    for (char **id = ids; *id; id++)
        if (json_object_get(members, *id))
            return g_ascii_strtoll(*id, NULL, 10);
    return 0;
}

json_t *votes_parse(const char *status, const char *settings)
{
    const char *table = strstr(status, "\nMembership information");
    const json_int_t needed = read_number_after(status, "\nQuorum:");
    if (!table || needed <= 0)
        return NULL;
    json_t *votes = json_must(json_pack(
        "{s:I, s:I, s:{}, s:{}, s:b}", "expected", read_number_after(status, "\nExpected votes:"),
        "needed", needed, "members", "supported", "shrinks", !!strstr(status, " LastManStanding")));
    if (strstr(settings, "quorum.device.model "))
        json_set_value(votes, "device", json_integer(0));
    g_auto(GStrv) rows = g_strsplit(table, "\n", 0);
    for (char **row = rows; *row; row++)
        read_member_row(votes, *row);
    if (strstr(status, " AutoTieBreaker"))
        json_set_value(votes, "tie_breaker",
                       json_integer(find_tie_breaker(votes, status, settings)));
    return votes;
}

bool votes_change_silently(const json_t *votes)
{
    return json_object_get(votes, "device") || json_is_true(json_object_get(votes, "shrinks"));
}

char *votes_explain_loss(const json_t *votes, const char *node_id)
{
    json_t *members = json_object_get(votes, "members");
    const json_int_t needed = read_vote_count(votes, "needed"),
                     tie_breaker = read_vote_count(votes, "tie_breaker");
    json_int_t left = 0, device = read_vote_count(votes, "device");
    bool has_tie_breaker = false;
    for (void *i = json_object_iter(members); i; i = json_object_iter_next(members, i)) {
        const char *id = json_object_iter_key(i);
        if (strcmp(id, node_id) == 0)
            continue;
        left += json_integer_value(json_object_iter_value(i));
        has_tie_breaker = has_tie_breaker || g_ascii_strtoll(id, NULL, 10) == tie_breaker;
        if (!json_object_get(json_object_get(votes, "supported"), id))
            device = 0;
    }
    left += device;
    const bool is_tie = tie_breaker && left == read_vote_count(votes, "expected") / 2;
    if (left >= needed || (is_tie && has_tie_breaker))
        return NULL;
    const char *addition = is_tie ? ", and the tie breaker would be gone"
                           : json_object_get(votes, "device") && !device
                               ? ", and the quorum device does not vote"
                               : "";
    return g_strdup_printf("quorum needs %lld votes, but only %lld would be left%s",
                           (long long)needed, (long long)left, addition);
}
