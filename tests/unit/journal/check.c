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

struct change_check {
    struct journal_change_scan scan;
    uint64_t expected, bytes;
};

static int check_next_change(struct journal_change_scan *scan, const void *record, size_t size)
{
    struct change_check *seen = container_of(scan, struct change_check, scan);
    struct change c = {0};
    if (!record || change_decode(record, size, &c) < 0 ||
        (seen->expected > 0 && c.revision != seen->expected))
        return -EBADMSG;
    seen->expected = c.revision + 1;
    seen->bytes += size;
    return 0;
}

/* Every record can be decoded, none is missing, and the stored total size is right. */
static int check_changes(struct journal *j)
{
    struct change_check seen = {.scan.each = check_next_change};
    int r = journal_scan_changes(j, 0, &seen.scan);

    if (r == 0)
        r = journal_check_objects(j);
    if (r == 0 &&
        (j->span.bytes != seen.bytes || (seen.expected > 0 && j->span.last + 1 != seen.expected)))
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
