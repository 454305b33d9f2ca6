/* SPDX-License-Identifier: MIT */
#include "journal/internal.h"

#include <errno.h>
#include <stdio.h>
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

/* Returns 0, -ENOMEM, or -EUCLEAN if the record is damaged. */
static int check_record(const void *record, size_t size, uint64_t proof)
{
    if (!record && size > 0)
        return -ENOMEM;
    if (size < CHANGE_HEAD_SIZE || change_size(record) != size)
        return -EUCLEAN;
    /* A change from before the checksums has only its revision and its form to show. */
    return proof == journal_checksum_bytes(record, size) ||
                   (proof == change_peek_revision(record) && has_form_of_change(record, size))
               ? 0
               : -EUCLEAN;
}

/* SQLite calls this for each row of a scan. That takes less time than returning each row to the
 * caller. */
static void sql_ends_scan(sqlite3_context *call, int, sqlite3_value **arguments)
{
    struct journal_change_scan *scan = ((struct journal *)sqlite3_user_data(call))->scan;
    const void *record = sqlite3_value_blob(arguments[0]);
    const size_t size = (size_t)sqlite3_value_bytes(arguments[0]);
    const int r = check_record(record, size, (uint64_t)sqlite3_value_int64(arguments[1]));

    scan->result = r == -ENOMEM ? r : scan->each(scan, r == 0 ? record : NULL, size);
    sqlite3_result_int(call, scan->result != 0);
}

int journal_define_change_scan(struct journal *j)
{
    return journal_errno(j->db, sqlite3_create_function(j->db, "ends_scan", 2,
                                                        SQLITE_UTF8 | SQLITE_DIRECTONLY, j,
                                                        sql_ends_scan, NULL, NULL));
}

int journal_scan_changes(struct journal *j, uint64_t from, struct journal_change_scan *scan)
{
    scan->result = 0;
    j->scan = scan;
    int r = journal_bind_number(j, STATEMENT_SCAN_CHANGES, 1, MIN(from, (uint64_t)INT64_MAX));
    if (r == 0)
        r = journal_run(j, STATEMENT_SCAN_CHANGES);
    j->scan = NULL;
    return r < 0 ? r : scan->result;
}

/* The first sound change from a revision on, and those that follow it without a gap. */
struct sound_run {
    struct journal_change_scan scan;
    uint64_t next;
    size_t count, room;
    struct buffer *out;
};

static int extend_sound_run(struct journal_change_scan *scan, const void *record, size_t size)
{
    struct sound_run *run = container_of(scan, struct sound_run, scan);
    const uint64_t revision = record ? change_peek_revision(record) : 0;

    if (run->count > 0 && (revision != run->next || size > run->room))
        return 1;
    if (!record || revision < run->next)
        return 0;
    run->next = revision + 1;
    run->count++;
    run->room -= MIN(size, run->room);
    return buffer_append(run->out, record, size);
}

int journal_read(struct journal *j, uint64_t from, size_t max_bytes, struct buffer *out,
                 size_t *ret_count)
{
    const size_t start = out->size;
    struct sound_run run = {.scan.each = extend_sound_run, .room = max_bytes, .out = out};

    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : 0;
    if (r == 0 && j->options.read_only && !j->options.is_unchecked)
        r = journal_refresh(j);
    from = MAX(from, j->span.first);
    /* A later revision may be on a page that is sound. */
    for (uint64_t at = from; r == 0 && run.count == 0 && at <= j->span.last; at++) {
        run.next = at;
        r = journal_scan_changes(j, at, &run.scan);
        if (r != -EUCLEAN)
            break;
        r = 0;
    }
    if (r >= 0) {
        const uint64_t found =
            run.count > 0 ? change_peek_revision(out->data + start) : j->span.last + 1;
        j->skipped = j->span.last > 0 && found > from ? found - 1 : 0;
        r = j->skipped > 0 ? journal_is_gap(j, from, found) : 0;
    }
    journal_end_snapshot(j, began);
    if (r < 0) {
        out->size = start;
        return r;
    }
    j->has_skipped_gap = r > 0;
    *ret_count = run.count;
    return 0;
}

uint64_t journal_skipped_change(const struct journal *j)
{
    return j->skipped;
}

uint64_t journal_damaged_change(const struct journal *j)
{
    return j->has_skipped_gap ? 0 : j->skipped;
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
        if (journal_damaged_change(j) > 0)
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

int journal_count_objects(struct journal *j, enum object_type type, uint64_t *ret)
{
    char sql[128];
    snprintf(sql, sizeof(sql), "SELECT count(*) FROM object WHERE type = %d AND key > ''%s", type,
             type == OBJECT_REGISTRY ? " AND key || '\\' NOT LIKE 'ClusPort\\%'" : "");
    return journal_query_number(j, sql, ret);
}

int journal_load_protocol(struct journal *j, journal_each_row each, void *context)
{
    return load_types(j, true, each, context);
}
