/* SPDX-License-Identifier: MIT */
#include "pacemaker-adapter/risk/votes.h"

#include <stdlib.h>
#include <string.h>

#include <glib.h>

/* If the choice is a list of ids, its first member counts. */
uint32_t votes_find_tie_breaker(const struct votes *v, const char *choice)
{
    g_auto(GStrv) ids = g_strsplit(choice, " ", 0);
    for (char **id = ids; *id; id++)
        for (const struct voter *n = v->voters; n < v->voters + v->count; n++)
            if (n->is_member && n->id == g_ascii_strtoull(*id, NULL, 10))
                return n->id;
    if (g_ascii_isdigit(*choice))
        return 0;
    uint32_t total = 0, lowest = UINT32_MAX, highest = 0;
    for (const struct voter *n = v->voters; n < v->voters + v->count; n++)
        total += n->is_member ? n->votes : 0;
    for (const struct voter *n = v->voters; n < v->voters + v->count; n++) {
        if (!n->is_member && total == v->expected)
            continue;
        lowest = MIN(lowest, n->id);
        highest = MAX(highest, n->id);
    }
    return strcmp(choice, "highest") == 0 ? highest : lowest;
}

char *votes_fingerprint(const struct votes *v)
{
    GString *text = g_string_new(NULL);
    g_string_printf(text, "%u %u %u %u %d %d %d %d", v->expected, v->needed, v->device_votes,
                    v->tie_breaker, v->has_device, v->is_two_node, v->is_last_man_standing,
                    v->can_start_incomplete);
    for (const struct voter *n = v->voters; n < v->voters + v->count; n++)
        g_string_append_printf(text, ", %u %u %d %d", n->id, n->votes, n->is_member,
                               n->has_device_vote);
    return g_string_free(text, FALSE);
}

char *votes_explain_loss(const struct votes *v, uint32_t node_id)
{
    uint32_t left = 0, device = v->device_votes;
    bool has_tie_breaker = false;
    for (const struct voter *n = v->voters; n < v->voters + v->count; n++) {
        if (!n->is_member || n->id == node_id)
            continue;
        left += n->votes;
        has_tie_breaker = has_tie_breaker || n->id == v->tie_breaker;
        if (!n->has_device_vote)
            device = 0;
    }
    left += device;
    const bool is_tie = v->tie_breaker && left == v->expected / 2;
    if (left >= v->needed || (is_tie && has_tie_breaker))
        return NULL;
    const char *addition = is_tie                     ? ", and the tie breaker would be gone"
                           : v->has_device && !device ? ", and the quorum device does not vote"
                                                      : "";
    return g_strdup_printf("quorum needs %u vote%s, but only %u would be left%s", v->needed,
                           v->needed == 1 ? "" : "s", left, addition);
}

/* Corosync does not report the votes of an absent node. */
static uint32_t assumed_votes(const struct voter *n)
{
    return n->is_member ? n->votes : 1;
}

static int compare_heavier_first(const void *a, const void *b)
{
    return (assumed_votes(a) < assumed_votes(b)) - (assumed_votes(a) > assumed_votes(b));
}

/* Returns how few nodes can have quorum. */
static unsigned count_smallest_quorum(const struct votes *v)
{
    struct votes sorted = *v;
    uint32_t sum = v->device_votes;
    qsort(sorted.voters, v->count, sizeof(*v->voters), compare_heavier_first);
    for (unsigned i = 0; i < v->count; i++) {
        sum += assumed_votes(&sorted.voters[i]);
        if (sum >= v->needed || (v->tie_breaker && 2 * sum == v->expected))
            return i + 1;
    }
    return v->count;
}

char *votes_explain_journal_limit(const struct votes *v)
{
    const unsigned fewest = count_smallest_quorum(v), last = v->tie_breaker ? 1 : 2;
    if (v->is_last_man_standing && 2 * last < v->count)
        return g_strdup_printf("with last_man_standing Pacemaker can continue on %u of %u nodes, "
                               "but programs get no events with fewer than %u",
                               last, v->count, (v->count + 1) / 2);
    if (2 * fewest < v->count)
        return g_strdup_printf("%u of %u nodes can have quorum, but ClusPort counts nodes, not "
                               "votes: programs get no events with fewer than %u",
                               fewest, v->count, (v->count + 1) / 2);
    if (2 * fewest == v->count && v->count > 0 && v->can_start_incomplete)
        return g_strdup_printf("after a power failure Pacemaker can start on %u of %u nodes, but "
                               "programs get no events until %u are up",
                               fewest, v->count, fewest + 1);
    return NULL;
}
