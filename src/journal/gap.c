/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <inttypes.h>

#include "base/text.h"
#include "journal/internal.h"

/* A gap is a range of revisions that a restore has left out. The table `meta` has a row for each,
 * which tells it from damage: the key has the revision after the gap, and the value is its first
 * one. Without that row it counts as damaged changes, which readers report as lost too. */

#define GAP_KEY "'gap %020" PRIu64 "'"

int journal_note_gap(struct journal *j, uint64_t first, uint64_t next)
{
    _cleanup_free_ char *sql =
        text_format("INSERT OR REPLACE INTO meta VALUES(" GAP_KEY ", %" PRIu64 ")", next, first);
    return sql ? journal_execute(j, sql) : -ENOMEM;
}

static int store_batch_after_gap(struct journal *j, const void *what, struct journal_span *span)
{
    const struct journal_batch *b = what;
    const int r = journal_note_gap(j, span->last + 1, b->first_revision);
    return r < 0 ? r : journal_store(j, b, 0, span);
}

int journal_commit_after_gap(struct journal *j, const struct journal_batch *b)
{
    PRE(!j->options.read_only && b->changes.size > 0 && b->first_revision > j->span.last + 1);
    return journal_transact(j, true, store_batch_after_gap, b);
}

int journal_is_gap(struct journal *j, uint64_t from, uint64_t next)
{
    uint64_t first = 0;
    _cleanup_free_ char *sql = text_format("SELECT value FROM meta WHERE key = " GAP_KEY, next);
    const int r = sql ? journal_query_number(j, sql, &first) : -ENOMEM;
    if (r == -ENODATA || r == -EUCLEAN)
        return 0;
    return r < 0 ? r : first <= from;
}

int journal_find_last_gap(struct journal *j, uint64_t *ret_next)
{
    return journal_query_number(j, "SELECT substr(max(key), 5) FROM meta WHERE key GLOB 'gap *'",
                                ret_next);
}
