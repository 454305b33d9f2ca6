/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "journal/internal.h"

/* Finds changes by their time. Times grow with the revisions until a clock is set back, so the
 * changes form runs that can be searched by halves. The table `meta` has a row for the first
 * revision of each run. A row too many does no harm, so a writer begins a run whenever it does not
 * know the time of the last change. The row 'has_runs' says that no run is missing. */

#define SCAN_SIZE (256u << 10)

static int journal_add_run(struct journal *j, uint64_t revision)
{
    return journal_run_with(j, STATEMENT_ADD_RUN, revision);
}

/* Notes the time of the next change. Returns whether it begins a run. */
static bool begins_run(struct journal_span *span, const void *record)
{
    const int64_t time_ns = change_peek_time(record);
    const bool begins = !span->has_last_ns || time_ns < span->last_ns;
    span->has_last_ns = true;
    span->last_ns = time_ns;
    return begins;
}

int journal_note_time(struct journal *j, struct journal_span *span, const void *record)
{
    if (!begins_run(span, record))
        return 0;
    /* An import has runs of its own, whose revisions may be lower. */
    const int r = j->import ? 0 : journal_run_with(j, STATEMENT_DROP_RUNS, span->first);
    return r < 0 ? r : journal_add_run(j, change_peek_revision(record));
}

static int store_found_runs(struct journal *j, const void *what, struct journal_span *)
{
    const struct buffer *found = what;
    struct reader in = reader_over(found->data, found->size);
    int r = 0;
    while (r == 0 && reader_left(&in) > 0)
        r = journal_add_run(j, reader_u64(&in));
    return r < 0 ? r : journal_execute(j, "INSERT OR IGNORE INTO meta VALUES('has_runs', 1)");
}

static int journal_has_runs(struct journal *j, uint64_t *ret)
{
    return journal_query_number(j, "SELECT count(*) FROM meta WHERE key = 'has_runs'", ret);
}

int journal_index_times(struct journal *j)
{
    _cleanup_(buffer_fini) struct buffer records = {0}, found = {0};
    struct journal_span seen = {0};
    uint64_t has_runs = 0;
    size_t count = 1;
    int r = journal_has_runs(j, &has_runs);
    if (r < 0 || has_runs)
        return r;
    for (uint64_t from = 1; r == 0 && count > 0;) {
        buffer_clear(&records);
        r = journal_read(j, from, SCAN_SIZE, &records, &count);
        for (size_t at = 0; at < records.size; at += change_size(records.data + at)) {
            from = change_peek_revision(records.data + at) + 1;
            if (begins_run(&seen, records.data + at))
                buffer_append_u64(&found, from - 1);
        }
    }
    if (r == 0 && buffer_failed(&found))
        r = -ENOMEM;
    return r < 0 ? r : journal_try_transaction(j, false, store_found_runs, &found);
}

/* Returns 1 if the change is known to be older than time_ns, otherwise 0 or -errno. A gap has the
 * time of the next change. */
static int is_change_older(struct journal *j, uint64_t revision, int64_t time_ns)
{
    _cleanup_(buffer_fini) struct buffer record = {0};
    size_t count = 0;
    const int r = journal_read(j, revision, 0, &record, &count);
    return r < 0 ? r
                 : count > 0 && journal_damaged_change(j) == 0 &&
                       change_peek_time(record.data) < time_ns;
}

/* Moves *older, the revision before a run, to the run's last change that is older than time_ns. */
static int search_run(struct journal *j, uint64_t last, int64_t time_ns, uint64_t *older)
{
    for (uint64_t at = last; *older < last; at = *older + (last - *older + 1) / 2) {
        const int r = is_change_older(j, at, time_ns);
        if (r < 0)
            return r;
        if (r > 0)
            *older = at;
        else
            last = at - 1;
    }
    return 0;
}

static int search_runs(struct journal *j, int64_t time_ns, uint64_t *ret)
{
    sqlite3_stmt *s = j->statements[STATEMENT_READ_RUNS];
    const uint64_t before = j->span.first - 1, last = j->span.last;
    uint64_t older = before;
    int r = 0;
    for (uint64_t end = before; r == 0 && older >= end && older < last;) {
        const int result = sqlite3_step(s);
        end = result == SQLITE_ROW ? MIN((uint64_t)sqlite3_column_int64(s, 0) - 1, last) : last;
        r = journal_errno(j->db, result);
        if (r == 0)
            r = search_run(j, end, time_ns, &older);
    }
    sqlite3_reset(s);
    if (r == 0)
        *ret = older == before ? 0 : older;
    return r;
}

int journal_find_time(struct journal *j, int64_t time_ns, uint64_t *ret)
{
    uint64_t has_runs = 0, older = 0;
    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : j->options.read_only ? journal_refresh(j) : 0;
    if (r == 0)
        r = journal_has_runs(j, &has_runs);
    if (r == 0 && has_runs && j->span.first > 0)
        r = search_runs(j, time_ns, &older);
    journal_end_snapshot(j, began);
    if (r == 0)
        *ret = older;
    return r;
}
