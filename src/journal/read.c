/* SPDX-License-Identifier: MIT */
#include "journal/internal.h"

#include <errno.h>
#include <string.h>

#include "base/text.h"

#define SCAN_SIZE (256u << 10)

uint64_t journal_first_revision(struct journal *j)
{
    if (j->options.read_only)
        journal_refresh(j);
    return j->span.first;
}

uint64_t journal_history(const struct journal *j)
{
    return j->seal.history;
}

uint64_t journal_last_revision(struct journal *j)
{
    if (j->options.read_only)
        journal_refresh(j);
    return j->span.last;
}

static bool has_form_of_change(const void *record, size_t size)
{
    struct change c;
    if (change_decode(record, size, &c) < 0)
        return false;
    const char *const texts[] = {c.object_id, c.parent_id, c.node_id, c.name, c.type_name};
    for (size_t i = 0; i < ARRAY_SIZE(texts); i++)
        if (!text_is_utf8(texts[i], strlen(texts[i])))
            return false;
    return true;
}

int journal_row_record(sqlite3_stmt *s, const void **ret, size_t *ret_size)
{
    const void *record = sqlite3_column_blob(s, 0);
    const size_t size = (size_t)sqlite3_column_bytes(s, 0);

    if (!record && size > 0)
        return -ENOMEM;
    if (size < CHANGE_HEAD_SIZE || change_size(record) != size)
        return -EUCLEAN;
    /* A change from before the checksums has only its revision and its form to show. */
    const uint64_t proof = (uint64_t)sqlite3_column_int64(s, 1);
    if (proof != journal_checksum_bytes(record, size) &&
        (proof != change_peek_revision(record) || !has_form_of_change(record, size)))
        return -EUCLEAN;
    *ret = record;
    *ret_size = size;
    return 0;
}

/* Appends the first sound change from revision `from` on, and those that follow it without a gap. Returns -EUCLEAN if it meets a
 * page that SQLite cannot read. */
static int read_sound_run(struct journal *j, uint64_t from, size_t max_bytes, struct buffer *out,
                          size_t *count)
{
    sqlite3_stmt *s = j->statements[STATEMENT_READ_CHANGES];
    const size_t start = out->size;
    int result = SQLITE_DONE;

    int r = journal_bind_number(j, STATEMENT_READ_CHANGES, 1, MIN(from, (uint64_t)INT64_MAX));
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        const void *record = NULL;
        size_t size = 0;
        const int found = journal_row_record(s, &record, &size);
        const uint64_t revision = found == 0 ? change_peek_revision(record) : 0;
        const size_t used = out->size - start;
        if (found == -ENOMEM) {
            r = found;
        } else if (*count > 0 &&
                   (revision != from || used >= max_bytes || size > max_bytes - used)) {
            break;
        } else if (found == 0 && revision >= from) {
            from = revision + 1;
            r = buffer_append(out, record, size);
            ++*count;
        }
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

int journal_read(struct journal *j, uint64_t from, size_t max_bytes, struct buffer *out,
                 size_t *ret_count)
{
    const size_t start = out->size;
    size_t count = 0;

    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : 0;
    if (r == 0 && j->options.read_only && !j->options.is_unchecked)
        r = journal_refresh(j);
    from = MAX(from, j->span.first);
    /* A later revision may be on a page that is sound. */
    for (uint64_t at = from; r == 0 && count == 0 && at <= j->span.last; at++) {
        r = read_sound_run(j, at, max_bytes, out, &count);
        if (r != -EUCLEAN)
            break;
        r = 0;
    }
    journal_end_snapshot(j, began);
    if (r < 0) {
        out->size = start;
        return r;
    }
    const uint64_t found = count > 0 ? change_peek_revision(out->data + start) : j->span.last + 1;
    j->skipped = j->span.last > 0 && found > from ? found - 1 : 0;
    *ret_count = count;
    return 0;
}

uint64_t journal_damaged_change(const struct journal *j)
{
    return j->skipped;
}

int journal_find_sound_changes(struct journal *j, uint64_t *ret_first)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    uint64_t first = j->span.first;
    for (uint64_t from = first; from > 0 && from <= j->span.last;) {
        size_t count = 0;
        buffer_clear(&records);
        int r = journal_read(j, from, SCAN_SIZE, &records, &count);
        if (r < 0)
            return r;
        if (count == 0)
            return journal_note_damage(j, "its last change is corrupt");
        if (j->skipped > 0)
            first = j->skipped + 1;
        from = change_peek_revision(records.data) + count;
    }
    *ret_first = first;
    return 0;
}

/* Loads the rows of the protocol, or all others up to the notes. */
static int load_types(struct journal *j, bool is_protocol, journal_each_row each, void *context)
{
    sqlite3_stmt *s = j->statements[STATEMENT_LOAD_OBJECTS];
    int result;

    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : journal_check_objects(j);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_LOAD_OBJECTS, 1,
                                is_protocol ? JOURNAL_PROTOCOL_TYPES : 0);
    if (r == 0)
        r = journal_bind_number(j, STATEMENT_LOAD_OBJECTS, 2,
                                is_protocol ? JOURNAL_PROTOCOL_TYPES : JOURNAL_NOTE_TYPE);
    while (r == 0 && (result = sqlite3_step(s)) != SQLITE_DONE) {
        if (result != SQLITE_ROW) {
            r = journal_errno(j->db, result);
            break;
        }
        const char *key = (const char *)sqlite3_column_text(s, 1);
        const char *json = (const char *)sqlite3_column_text(s, 2);
        if (!key || !json)
            r = -ENOMEM;
        else if (is_protocol || sqlite3_column_int(s, 0) != JOURNAL_PROTOCOL_TYPES)
            r = each(context, (enum object_type)sqlite3_column_int(s, 0), key, json,
                     (size_t)sqlite3_column_bytes(s, 2));
    }
    sqlite3_reset(s);
    journal_end_snapshot(j, began);
    return r;
}

int journal_load(struct journal *j, journal_each_row each, void *context)
{
    return load_types(j, false, each, context);
}

int journal_load_protocol(struct journal *j, journal_each_row each, void *context)
{
    return load_types(j, true, each, context);
}
