/* SPDX-License-Identifier: MIT */
#include "replay/fencings.h"

#include <time.h>

#define SPREAD_MS 3000    /* each node dates a fencing when it hears of its end */
#define MAX_ENTRIES 10000 /* the fencer keeps 500 */

/* Pacemaker has a detailed form and a brief one. Before 2.0.3 the date is that of ctime(), on a
 * line of its own. */
#define WORD "[!-~]{0,255}?"
#define CLIENT "(?<client>" WORD ")(\\.\\d+)?"
#define OUTCOME " (?<outcome>successful|failed)( \\((?<error>[ -~]{0,255}?)\\))?"
static const char entry_pattern[] =
    "(?<action>reboot|off) of (?<node>" WORD ")"
    "(" OUTCOME ": (delegate=(?<executor>a human|" WORD "), )?client=" CLIENT
    ", origin=(?<origin>" WORD "),\\s+[a-z-]+='"
    "|( by (?<executor>a human|" WORD "))? for " CLIENT "@(?<origin>" WORD ")( last)?" OUTCOME
    " at )"
    "((?<date>[\\d-]{10} [\\d:.]{8,18}) ?(?<zone>Z|[+-]\\d\\d:\\d\\d)?|(?<date>[A-Za-z\\d :]{24}))";

static const char *read_entry_field(const GMatchInfo *entry, const char *name)
{
    g_autofree char *value = g_match_info_fetch_named(entry, name);
    return g_intern_string(value ? value : "");
}

/* Returns the seconds since 1970, or 0. */
static int64_t read_entry_time(const GMatchInfo *entry)
{
    g_autofree char *text =
        g_strconcat(read_entry_field(entry, "date"), read_entry_field(entry, "zone"), NULL);
    g_autoptr(GDateTime) time = g_date_time_new_from_iso8601(text, NULL);
    struct tm local = {.tm_isdst = -1};
    if (time)
        return g_date_time_to_unix(time);
    return strptime(text, "%a %b %d %T %Y", &local) ? mktime(&local) : 0;
}

static void add_history_entry(GArray *all, const GMatchInfo *entry)
{
    const struct recorded_fencing f = {
        {.id = "",
         .node = read_entry_field(entry, "node"),
         .action = read_entry_field(entry, "action"),
         .executor = read_entry_field(entry, "executor"),
         .origin = read_entry_field(entry, "origin"),
         .client = read_entry_field(entry, "client"),
         .error = read_entry_field(entry, "error"),
         .has_succeeded = g_str_equal(read_entry_field(entry, "outcome"), "successful")},
        read_entry_time(entry) * 1000};
    guint place = 0;
    for (guint k = 0; k < all->len; k++) {
        const struct recorded_fencing *other = &g_array_index(all, struct recorded_fencing, k);
        if (other->event.node == f.event.node &&
            other->event.has_succeeded == f.event.has_succeeded &&
            llabs(other->ended_ms - f.ended_ms) <= SPREAD_MS)
            return;
        place += other->ended_ms <= f.ended_ms;
    }
    if (f.ended_ms > 0)
        g_array_insert_val(all, place, f);
}

GArray *fencings_read(const GPtrArray *texts)
{
    GArray *all = g_array_new(FALSE, FALSE, sizeof(struct recorded_fencing));
    g_autoptr(GRegex) pattern = g_regex_new(entry_pattern, G_REGEX_RAW | G_REGEX_DUPNAMES, 0, NULL);
    for (guint k = 0; k < texts->len; k++) {
        g_autoptr(GMatchInfo) entry = NULL;
        for (bool is_found = g_regex_match(pattern, texts->pdata[k], 0, &entry);
             is_found && all->len < MAX_ENTRIES; is_found = g_match_info_next(entry, NULL))
            add_history_entry(all, entry);
    }
    return all;
}

const struct recorded_fencing *fencings_find(const GArray *all, const char *node, int64_t since_ms,
                                             int64_t until_ms)
{
    for (guint k = 0; k < all->len; k++) {
        const struct recorded_fencing *f = &g_array_index(all, struct recorded_fencing, k);
        if (f->event.has_succeeded && f->ended_ms >= since_ms - SPREAD_MS &&
            f->ended_ms <= until_ms + SPREAD_MS && g_str_equal(f->event.node, node))
            return f;
    }
    return NULL;
}
