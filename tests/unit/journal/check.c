/* SPDX-License-Identifier: MIT */
#include "check.h"

#include <errno.h>
#include <string.h>

#include "change/change.h"
#include "journal/internal.h"

static int check_integrity(struct journal *j)
{
    sqlite3_stmt *s = NULL;
    int result = sqlite3_prepare_v2(j->db, "PRAGMA integrity_check(1)", -1, &s, NULL);
    if (result == SQLITE_OK)
        result = sqlite3_step(s);
    int r = journal_errno(j->db, result);
    if (result == SQLITE_ROW) {
        const char *text = (const char *)sqlite3_column_text(s, 0);
        r = !text ? -ENOMEM : strcmp(text, "ok") == 0 ? 0 : -EBADMSG;
    }
    sqlite3_finalize(s);
    return r;
}

/* Every record can be decoded, none is missing, and the stored total size is right. */
static int check_changes(struct journal *j)
{
    sqlite3_stmt *s = j->statements[STATEMENT_READ_CHANGES];
    uint64_t expected = 0, bytes = 0;
    int result;
    int r = journal_bind_number(j, STATEMENT_READ_CHANGES, 1, 0);

    if (r < 0)
        return r;
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        const void *record = sqlite3_column_blob(s, 0);
        const size_t size = (size_t)sqlite3_column_bytes(s, 0);
        struct change c = {0};
        r = change_decode(record, size, &c);
        if (r == 0 && (journal_row_record(s, &record, &(size_t){0}) < 0 ||
                       (expected > 0 && c.revision != expected)))
            r = -EBADMSG;
        expected = c.revision + 1;
        bytes += size;
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    if (r == 0)
        r = journal_check_objects(j);
    if (r == 0 && (j->span.bytes != bytes || (expected > 0 && j->span.last + 1 != expected)))
        r = -EBADMSG;
    return r;
}

int journal_check(struct journal *j)
{
    int r = journal_run(j, STATEMENT_BEGIN_READ); /* all queries see the same state of the file */
    if (r < 0)
        return r;
    r = check_integrity(j);
    if (r == 0)
        r = check_changes(j);
    journal_run(j, STATEMENT_ROLLBACK);
    return r;
}
