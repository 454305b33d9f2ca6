/* SPDX-License-Identifier: MIT */
#include <endian.h>
#include <errno.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <xxhash.h>

#include "base/text.h"
#include "journal/entries.h"
#include "journal/internal.h"

/* SQLite does not notice a changed bit in the content of its file. So each change, object and entry
 * has a checksum in its row, and the seal, which is one row of the table `meta`, covers the rest.
 * Each node computes its own: none of this is sent to others. */

/* The stored seal consists of these little-endian numbers. */
enum { SEAL_FIRST, SEAL_LAST, SEAL_BYTES, SEAL_COMMITS, SEAL_OBJECTS, SEAL_CHECKSUM, SEAL_COUNT };

/* ---- checksums ---- */

uint64_t journal_checksum_bytes(const void *data, size_t size)
{
    return XXH3_64bits(data, size);
}

static uint64_t checksum_numbers(uint64_t a, uint64_t b, uint64_t c, uint64_t d)
{
    const uint64_t numbers[] = {htole64(a), htole64(b), htole64(c), htole64(d)};
    return journal_checksum_bytes(numbers, sizeof(numbers));
}

uint64_t journal_checksum_row(uint64_t type, const void *key, size_t key_size, const void *json,
                              size_t json_size, uint64_t entry)
{
    return checksum_numbers(type, journal_checksum_bytes(key, key_size),
                            journal_checksum_bytes(json, json_size), entry);
}

uint64_t journal_checksum_entry(const struct journal_entry *e)
{
    return checksum_numbers(e->number, journal_checksum_bytes(e->head, e->head_size),
                            journal_checksum_bytes(e->batch, e->batch_size), 0);
}

bool journal_has_checksum(sqlite3_stmt *s, int column, uint64_t checksum)
{
    return (uint64_t)sqlite3_column_int64(s, column) == checksum ||
           sqlite3_column_type(s, column) == SQLITE_NULL;
}

int journal_note_damage(struct journal *j, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    vsnprintf(j->damage, sizeof(j->damage), format, args);
    va_end(args);
    text_make_utf8(j->damage);
    return -EUCLEAN;
}

const char *journal_damage(const struct journal *j)
{
    return *j->damage ? j->damage : JOURNAL_UNREADABLE;
}

/* ---- objects ---- */

/* Names the object of the current row, as far as its damaged content allows. */
static int note_damaged_row(struct journal *j, sqlite3_stmt *s)
{
    static const char before_name[] = "\"name\":\"";
    const char *type = object_type_name((enum object_type)sqlite3_column_int(s, COLUMN_TYPE));
    const char *key = (const char *)sqlite3_column_text(s, COLUMN_KEY);
    const char *json = (const char *)sqlite3_column_text(s, COLUMN_JSON);
    const char *name = json ? strstr(json, before_name) : NULL;
    name = name ? name + strlen(before_name) : "";
    return journal_note_damage(j, "the %s '%.*s' (key %.100s) is corrupt", *type ? type : "object",
                               (int)MIN(strcspn(name, "\""), (size_t)100), name, key ? key : "");
}

int journal_check_row(struct journal *j, sqlite3_stmt *s, uint64_t *ret)
{
    /* One bit makes a text a blob with the same bytes, which no query by key would find. */
    const bool has_types = sqlite3_column_type(s, COLUMN_TYPE) == SQLITE_INTEGER &&
                           sqlite3_column_type(s, COLUMN_KEY) == SQLITE_TEXT &&
                           sqlite3_column_type(s, COLUMN_JSON) == SQLITE_TEXT;
    if (!has_types)
        return note_damaged_row(j, s);
    const void *key = sqlite3_column_text(s, COLUMN_KEY);
    const void *json = sqlite3_column_text(s, COLUMN_JSON);
    if (!key || !json)
        return -ENOMEM;
    *ret = journal_checksum_row((uint64_t)sqlite3_column_int64(s, COLUMN_TYPE), key,
                                (size_t)sqlite3_column_bytes(s, COLUMN_KEY), json,
                                (size_t)sqlite3_column_bytes(s, COLUMN_JSON),
                                (uint64_t)sqlite3_column_int64(s, COLUMN_ENTRY));
    return journal_has_checksum(s, COLUMN_CHECKSUM, *ret) ? 0 : note_damaged_row(j, s);
}

/* Checks the rows of a statement, and adds their checksums to *sum. */
static int sum_rows(struct journal *j, enum statement statement, uint64_t *sum)
{
    sqlite3_stmt *s = j->statements[statement];
    int result = SQLITE_DONE, r = 0;
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        uint64_t checksum = 0;
        r = journal_check_row(j, s, &checksum);
        *sum += checksum;
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

static int sum_deleted(struct journal *j, uint64_t up_to_entry, uint64_t *sum)
{
    int r = journal_bind_number(j, STATEMENT_CHECK_DELETED, 1, up_to_entry);
    return r < 0 ? r : sum_rows(j, STATEMENT_CHECK_DELETED, sum);
}

static int sum_objects(struct journal *j, uint64_t *sum)
{
    *sum = 0;
    int r = sum_rows(j, STATEMENT_CHECK_OBJECTS, sum);
    return r < 0 ? r : sum_deleted(j, INT64_MAX, sum);
}

int journal_check_objects(struct journal *j)
{
    uint64_t sum = 0;
    int r = journal_refresh(j);
    if (r == 0)
        r = sum_objects(j, &sum);
    if (r == 0 && sum != j->seal.objects && !j->is_unsealed)
        r = journal_note_damage(j, "objects are missing, or older than its last change");
    return r;
}

int journal_seal_objects(struct journal *j)
{
    return sum_objects(j, &j->next_seal.objects);
}

int journal_unseal_deleted(struct journal *j, uint64_t up_to_entry)
{
    uint64_t sum = 0;
    int r = sum_deleted(j, up_to_entry, &sum);
    j->next_seal.objects -= sum;
    return r;
}

/* Returns -EUCLEAN if the walk ends at a page that SQLite cannot read. */
static int salvage_rows(struct journal *j, enum statement statement,
                        const struct journal_salvage *to)
{
    sqlite3_stmt *s = j->statements[statement];
    int result = SQLITE_DONE, r = 0;
    while (r == 0 && (result = sqlite3_step(s)) == SQLITE_ROW) {
        const int type = sqlite3_column_int(s, COLUMN_TYPE);
        r = journal_check_row(j, s, &(uint64_t){0});
        if (r == -EUCLEAN)
            r = to->damaged(to->context, j->damage);
        else if (r == 0 && type != JOURNAL_PROTOCOL_TYPES)
            r = to->sound(to->context, (enum object_type)type,
                          (const char *)sqlite3_column_text(s, COLUMN_KEY),
                          (const char *)sqlite3_column_text(s, COLUMN_JSON),
                          (size_t)sqlite3_column_bytes(s, COLUMN_JSON));
    }
    if (r == 0)
        r = journal_errno(j->db, result);
    sqlite3_reset(s);
    return r;
}

int journal_salvage_objects(struct journal *j, const struct journal_salvage *to)
{
    int r = salvage_rows(j, STATEMENT_CHECK_OBJECTS, to);
    if (r != -EUCLEAN)
        return r;
    r = salvage_rows(j, STATEMENT_CHECK_BACKWARDS, to);
    return r < 0 && r != -EUCLEAN
               ? r
               : to->damaged(to->context, "the objects in a part of the file cannot be read");
}

/* ---- the seal ---- */

static int read_place(struct journal *j, struct journal_seal *seal)
{
    _cleanup_(journal_place_fini) struct journal_place p = {0};
    int r = journal_get_place(j, &p);
    if (r < 0)
        return r;
    seal->id = p.journal;
    seal->history = p.history;
    seal->place =
        checksum_numbers(checksum_numbers(p.journal, p.history, p.promised, p.followed), p.applied,
                         p.last, journal_checksum_bytes(p.applied_head.data, p.applied_head.size));
    return 0;
}

int journal_seal_place(struct journal *j)
{
    return read_place(j, &j->next_seal);
}

static uint64_t checksum_seal(const struct journal_span *span, const struct journal_seal *seal)
{
    return checksum_numbers(checksum_numbers(span->first, span->last, span->bytes, 0),
                            seal->commits, seal->objects, seal->place);
}

int journal_store_seal(struct journal *j, const struct journal_span *span)
{
    struct journal_seal *seal = &j->next_seal;
    seal->commits++;
    const uint64_t stored[SEAL_COUNT] = {[SEAL_FIRST] = htole64(span->first),
                                         [SEAL_LAST] = htole64(span->last),
                                         [SEAL_BYTES] = htole64(span->bytes),
                                         [SEAL_COMMITS] = htole64(seal->commits),
                                         [SEAL_OBJECTS] = htole64(seal->objects),
                                         [SEAL_CHECKSUM] = htole64(checksum_seal(span, seal))};
    int r = journal_bind_bytes(j, STATEMENT_SET_SEAL, 1, stored, sizeof(stored));
    return r < 0 ? r : journal_run(j, STATEMENT_SET_SEAL);
}

static int read_seal(struct journal *j, struct journal_span *span, struct journal_seal *seal)
{
    _cleanup_(buffer_fini) struct buffer stored = {0};
    int r = journal_run_bytes(j, STATEMENT_GET_SEAL, &stored);
    if (r < 0)
        return r;
    struct reader in = reader_over(stored.data, stored.size);
    span->first = reader_u64(&in);
    span->last = reader_u64(&in);
    span->bytes = reader_u64(&in);
    seal->commits = reader_u64(&in);
    seal->objects = reader_u64(&in);
    return reader_u64(&in) == checksum_seal(span, seal) && !in.failed
               ? 0
               : journal_note_damage(j, "its history, its last revision or its place in the "
                                        "cluster is corrupt");
}

static int read_revisions(struct journal *j, struct journal_span *span)
{
    int r = journal_query_number(j, "SELECT min(revision) FROM change", &span->first);
    return r < 0 ? r : journal_query_number(j, "SELECT max(revision) FROM change", &span->last);
}

int journal_refresh(struct journal *j)
{
    struct journal_span span = {0};
    struct journal_seal seal = {0};
    const int began = journal_begin_snapshot(j);
    int r = began < 0 ? began : read_place(j, &seal);
    if (r == 0)
        r = j->is_unsealed ? read_revisions(j, &span) : read_seal(j, &span, &seal);
    journal_end_snapshot(j, began);
    if (r < 0)
        return r;
    j->span = span;
    j->seal = seal;
    return 0;
}

int journal_guess_span(struct journal *j)
{
    int r = journal_refresh(j);
    if (r == -EUCLEAN)
        r = read_revisions(j, &j->span);
    return r == -EUCLEAN ? 0 : r;
}

static void on_sql_row_checksum(sqlite3_context *call, int, sqlite3_value **values)
{
    const void *key = sqlite3_value_text(values[COLUMN_KEY]);
    const void *json = sqlite3_value_text(values[COLUMN_JSON]);
    if (!key || !json) {
        sqlite3_result_error_nomem(call);
        return;
    }
    sqlite3_result_int64(call, (sqlite3_int64)journal_checksum_row(
                                   (uint64_t)sqlite3_value_int64(values[COLUMN_TYPE]), key,
                                   (size_t)sqlite3_value_bytes(values[COLUMN_KEY]), json,
                                   (size_t)sqlite3_value_bytes(values[COLUMN_JSON]),
                                   (uint64_t)sqlite3_value_int64(values[COLUMN_ENTRY])));
}

int journal_seal_all(struct journal *j, const void *, struct journal_span *span)
{
    int r = journal_errno(j->db, sqlite3_create_function(j->db, "row_checksum", 4, SQLITE_UTF8,
                                                         NULL, on_sql_row_checksum, NULL, NULL));
    if (r == 0)
        r = journal_execute(j, "UPDATE object SET checksum = row_checksum(type, key, json, entry)");
    if (r == 0)
        r = journal_seal_objects(j);
    if (r == 0)
        r = journal_seal_place(j);
    return r < 0 ? r : read_revisions(j, span);
}
