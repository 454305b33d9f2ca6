/* SPDX-License-Identifier: MIT */
#include "dump.h"

#include <errno.h>

#include "journal/internal.h"

static const char applied[] = "SELECT key, value FROM meta "
                              "WHERE key IN ('applied', 'applied_head', 'history') ORDER BY key";
static const char rows[] = "SELECT 'row', type, key, entry, json FROM object ORDER BY type, key";
static const char changes[] = "SELECT 'change', revision, record FROM change "
                              "WHERE revision >= ?1 ORDER BY revision";

static const char digits[] = "0123456789abcdef";

static void dump_column(sqlite3_stmt *s, int column, struct buffer *out)
{
    const uint8_t *data = sqlite3_column_blob(s, column);
    const int size = sqlite3_column_bytes(s, column);

    if (sqlite3_column_type(s, column) != SQLITE_BLOB)
        buffer_append(out, data, (size_t)size);
    else
        for (int i = 0; i < size; i++)
            buffer_append(out, (char[]){digits[data[i] >> 4], digits[data[i] & 15]}, 2);
    buffer_append(out, column + 1 < sqlite3_column_count(s) ? " " : "\n", 1);
}

static int dump_query(struct journal *j, const char *sql, uint64_t from, struct buffer *out)
{
    sqlite3_stmt *s = NULL;
    int result = sqlite3_prepare_v2(j->db, sql, -1, &s, NULL);

    if (result == SQLITE_OK && sqlite3_bind_parameter_count(s) > 0)
        result = sqlite3_bind_int64(s, 1, (sqlite3_int64)from);
    while (result == SQLITE_OK && (result = sqlite3_step(s)) == SQLITE_ROW) {
        for (int column = 0; column < sqlite3_column_count(s); column++)
            dump_column(s, column, out);
        result = SQLITE_OK;
    }
    int r = journal_errno(j->db, result);
    sqlite3_finalize(s);
    return r;
}

int journal_dump(struct journal *j, uint64_t from, struct buffer *out)
{
    int r = journal_run(j, STATEMENT_BEGIN_READ);
    if (r < 0)
        return r;
    r = dump_query(j, applied, from, out);
    if (r == 0)
        r = dump_query(j, rows, from, out);
    if (r == 0)
        r = dump_query(j, changes, from, out);
    journal_run(j, STATEMENT_ROLLBACK);
    return r < 0 ? r : buffer_failed(out) ? -ENOMEM : 0;
}
