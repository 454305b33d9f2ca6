/* SPDX-License-Identifier: MIT */
#include <errno.h>

#include "journal/internal.h"

/* Reads the rows that no model holds in memory. */

#define SCAN_POINTER "journal_archive_scan"

/* SQLite calls this for each row of a scan. That takes half the time of returning each row to the
 * caller. */
static void sql_is_wanted(sqlite3_context *call, int, sqlite3_value **arguments)
{
    const struct journal_archive_scan *scan = sqlite3_value_pointer(arguments[0], SCAN_POINTER);
    const char *json = sqlite3_value_blob(arguments[1]);
    const size_t size = (size_t)sqlite3_value_bytes(arguments[1]);
    sqlite3_result_int(call, scan && json && scan->is_wanted(scan->context, json, size));
}

int journal_define_archive_filter(struct journal *j)
{
    return journal_errno(j->db, sqlite3_create_function(j->db, "is_wanted", 2, SQLITE_UTF8, NULL,
                                                        sql_is_wanted, NULL, NULL));
}

static int each_sound_row(struct journal *j, enum statement statement, journal_each_row each,
                          void *context)
{
    sqlite3_stmt *s = j->statements[statement];
    int result = SQLITE_DONE;
    int r = journal_bind_number(j, statement, 1, JOURNAL_ARCHIVE_TYPE);
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        r = journal_check_row(j, s, &(uint64_t){0});
        if (r == 0)
            r = each(context, (enum object_type)JOURNAL_ARCHIVE_TYPE,
                     (const char *)sqlite3_column_text(s, COLUMN_KEY),
                     (const char *)sqlite3_column_text(s, COLUMN_JSON),
                     (size_t)sqlite3_column_bytes(s, COLUMN_JSON));
        else if (r == -EUCLEAN)
            r = 0;
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

int journal_scan_archive(struct journal *j, const struct journal_archive_scan *scan)
{
    int r = journal_bind_text(j, STATEMENT_SCAN_ARCHIVE, 2, scan->first);
    if (r == 0)
        r = journal_bind_text(j, STATEMENT_SCAN_ARCHIVE, 3, scan->last);
    if (r == 0)
        r = journal_errno(j->db, sqlite3_bind_pointer(j->statements[STATEMENT_SCAN_ARCHIVE], 4,
                                                      (void *)scan, SCAN_POINTER, NULL));
    return r < 0 ? r : each_sound_row(j, STATEMENT_SCAN_ARCHIVE, scan->each, scan->context);
}

int journal_read_archive(struct journal *j, const char *key, journal_each_row each, void *context)
{
    int r = journal_bind_text(j, STATEMENT_GET_ARCHIVE, 2, key);
    return r < 0 ? r : each_sound_row(j, STATEMENT_GET_ARCHIVE, each, context);
}
