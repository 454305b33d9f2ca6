/* SPDX-License-Identifier: MIT */
#include "journal/parts.h"

#include <errno.h>
#include <sys/random.h>

#include "journal/entries.h"
#include "journal/internal.h"

struct journal_copy {
    struct journal *j; /* has a read transaction, which is the snapshot */
    uint64_t id;
    uint32_t number; /* number of the next part */
    enum copy_part kind;
    bool has_row;      /* the current row of the statement did not fit into the last part */
    bool is_after_gap; /* the next part reports a gap before next_change */
    uint64_t after, revision;
    uint64_t first_change, next_change; /* revisions; both 0 if the journal has no change */
};

/* Makes the next part the first one of a copy with the rows after entry `after`, and the changes
 * from `first_change` on. */
static int export_start_over(struct journal_copy *c, uint64_t after, uint64_t first_change)
{
    struct journal *j = c->j;
    if (getrandom(&c->id, sizeof(c->id), 0) != sizeof(c->id))
        return -EIO;
    c->number = 0;
    c->kind = COPY_BEGIN;
    c->has_row = false;
    c->after = after;
    c->revision = after > 0 ? first_change - 1 : 0;
    c->first_change = c->next_change = first_change;
    return journal_bind_number(j, STATEMENT_ROWS_SINCE, 1, after > 0 ? after : (uint64_t)-1);
}

/* Begins the snapshot. The copy has only the newer rows and changes if this journal still has all
 * of them. */
static int export_begin(struct journal_copy *c, uint64_t after, uint64_t revision)
{
    struct journal *j = c->j;
    uint64_t applied = 0;

    int r = journal_run(j, STATEMENT_BEGIN_READ);
    if (r == 0)
        r = journal_check_objects(j);
    if (r == 0)
        r = journal_run_number(j, STATEMENT_GET_APPLIED, &applied);
    if (r < 0)
        return r;
    const bool lacks_nothing = after >= applied;
    const bool has_deleted = applied - after <= JOURNAL_KEEP_DELETED;
    const bool has_changes = revision <= j->span.last && revision + 1 >= j->span.first;
    return after > 0 && (lacks_nothing || (has_deleted && has_changes))
               ? export_start_over(c, after, revision + 1)
               : export_start_over(c, 0, j->span.first);
}

/* Starts a complete copy that begins after the damaged changes, as if the retention had removed
 * them. */
static int export_skip_damage(struct journal_copy *c)
{
    uint64_t first = 0;
    int r = journal_find_sound_changes(c->j, &first);
    if (r == 0 && first <= c->first_change) /* the next attempt would fail in the same way */
        r = -EUCLEAN;
    return r < 0 ? r : export_start_over(c, 0, first);
}

int journal_copy_open(const char *path, uint64_t after, uint64_t revision,
                      struct journal_copy **ret)
{
    const struct journal_options options = {.read_only = true};
    struct journal_copy *c = calloc(1, sizeof(*c));

    if (!c)
        return -ENOMEM;
    int r = journal_open(path, &options, &c->j, NULL);
    if (r == 0)
        r = export_begin(c, after, revision);
    if (r < 0)
        journal_copy_close(c);
    else
        *ret = c;
    return r;
}

void journal_copy_close(struct journal_copy *c)
{
    if (!c)
        return;
    journal_close(c->j);
    free(c);
}

static int copy_append_row(sqlite3_stmt *s, struct buffer *part)
{
    const void *key = sqlite3_column_text(s, 2), *json = sqlite3_column_text(s, 3);
    const size_t key_size = (size_t)sqlite3_column_bytes(s, 2);
    const size_t json_size = (size_t)sqlite3_column_bytes(s, 3);

    if (!key || (!json && sqlite3_column_type(s, 3) != SQLITE_NULL))
        return -ENOMEM;
    buffer_append_u64(part, (uint64_t)sqlite3_column_int64(s, 0));
    buffer_append_u32(part, (uint32_t)sqlite3_column_int(s, 1));
    buffer_append_u32(part, (uint32_t)key_size);
    buffer_append_u32(part, json ? (uint32_t)json_size : COPY_DELETED);
    buffer_append(part, key, key_size);
    if (json)
        buffer_append(part, json, json_size);
    return buffer_failed(part) ? -ENOMEM : 0;
}

/* Appends rows until the part is full. Returns 1 after the last row, else 0 or -errno. */
static int copy_append_rows(struct journal_copy *c, size_t max_size, struct buffer *part)
{
    sqlite3_stmt *s = c->j->statements[STATEMENT_ROWS_SINCE];
    const size_t start = part->size;

    for (;; c->has_row = false) {
        const int result = c->has_row ? SQLITE_ROW : sqlite3_step(s);
        if (result != SQLITE_ROW) {
            sqlite3_reset(s);
            return result == SQLITE_DONE ? 1 : journal_errno(c->j->db, result);
        }
        const size_t end = part->size;
        int r = copy_append_row(s, part);
        if (r < 0)
            return r;
        if (part->size > max_size && end > start) {
            part->size = end;
            c->has_row = true;
            return 0;
        }
    }
}

struct changes_part {
    struct journal_change_scan scan;
    uint64_t next;  /* revision of the next change */
    uint64_t found; /* revision of the last change that the scan has seen, or 0 */
    struct buffer *part;
    size_t max_size;
    struct buffer before; /* last change of the part */
};

static int copy_append_change(struct journal_change_scan *scan, const void *record, size_t size)
{
    struct changes_part *p = container_of(scan, struct changes_part, scan);
    const size_t end = p->part->size;

    p->found = record ? change_peek_revision(record) : 0;
    if (!record || p->found != p->next)
        return -EUCLEAN;
    int r = journal_pack_change(p->part, record, size, &p->before);
    if (r < 0)
        return r;
    if (p->part->size > p->max_size && p->before.size > 0) {
        p->part->size = end;
        return 1;
    }
    p->next++;
    buffer_clear(&p->before);
    return buffer_append(&p->before, record, size);
}

/* Appends changes until the part is full. Returns 1 after the last change, else 0 or -errno. */
static int copy_append_changes(struct journal_copy *c, size_t max_size, struct buffer *part)
{
    struct changes_part p = {.scan.each = copy_append_change,
                             .next = c->next_change,
                             .part = part,
                             .max_size = max_size};
    const int r = journal_scan_changes(c->j, p.next, &p.scan);

    buffer_fini(&p.before);
    c->next_change = p.next;
    if (p.found > p.next) {
        const int is_gap = journal_is_gap(c->j, p.next, p.found);
        if (is_gap <= 0)
            return is_gap < 0 ? is_gap : -EUCLEAN;
        c->is_after_gap = true;
        c->next_change = p.found;
        return 0;
    }
    if (r != 0)
        return MIN(r, 0);
    return c->j->span.last > 0 && p.next <= c->j->span.last ? -EUCLEAN : 1;
}

static int copy_append_end(struct journal_copy *c, struct buffer *part)
{
    uint64_t applied = 0;

    int r = journal_run_number(c->j, STATEMENT_GET_APPLIED, &applied);
    if (r < 0)
        return r;
    buffer_append_u64(part, applied);
    buffer_append_u64(part, journal_history(c->j));
    r = journal_run_bytes(c->j, STATEMENT_GET_APPLIED_HEAD, part);
    return r < 0 ? r : 1;
}

static int copy_append_part(struct journal_copy *c, size_t max_size, struct buffer *part)
{
    buffer_append_u64(part, c->id);
    buffer_append_u32(part, c->number);
    const enum copy_part kind = c->is_after_gap ? COPY_GAP : c->kind;
    buffer_append_u32(part, kind);
    switch (kind) {
    case COPY_GAP:
        c->is_after_gap = false;
        buffer_append_u64(part, c->next_change);
        return buffer_failed(part) ? -ENOMEM : 0;
    case COPY_BEGIN:
        buffer_append_u64(part, c->after);
        buffer_append_u64(part, c->revision);
        return buffer_failed(part) ? -ENOMEM : 1;
    case COPY_ROWS:
        return copy_append_rows(c, max_size, part);
    case COPY_CHANGES:
        return copy_append_changes(c, max_size, part);
    default:
        return copy_append_end(c, part);
    }
}

int journal_copy_next(struct journal_copy *c, size_t max_bytes, struct buffer *part)
{
    const size_t start = part->size;
    const size_t max_size = max_bytes < SIZE_MAX - start ? start + max_bytes : SIZE_MAX;

    while (c->kind != COPY_ENDED && part->size == start) {
        int r = copy_append_part(c, max_size, part);
        if (r < 0) {
            part->size = start;
            if (r != -EUCLEAN || c->kind != COPY_CHANGES || (r = export_skip_damage(c)) < 0)
                return r;
            continue;
        }
        if (r > 0)
            c->kind++;
        if (part->size == start + COPY_HEAD_SIZE) /* this part has no rows */
            part->size = start;
        else
            c->number++;
    }
    return 0;
}
