/* SPDX-License-Identifier: MIT */
#include <errno.h>
#include <string.h>

#include "base/array.h"
#include "journal/journal.h"

void journal_batch_fini(struct journal_batch *b)
{
    buffer_fini(&b->changes);
    for (size_t i = 0; i < b->row_count; i++) {
        free(b->rows[i].key);
        free(b->rows[i].json);
    }
    free(b->rows);
    *b = (struct journal_batch){0};
}

static int journal_batch_reserve_row(struct journal_batch *b)
{
    return ARRAY_RESERVE(b->rows, b->row_capacity, b->row_count + 1) ? 0 : -ENOMEM;
}

int journal_batch_put(struct journal_batch *b, enum object_type type, const char *key,
                      const char *json, size_t size)
{
    _cleanup_free_ char *key_copy = strdup(key);
    _cleanup_free_ char *json_copy = json ? strndup(json, size) : NULL;

    if (!key_copy || (json && !json_copy) || journal_batch_reserve_row(b) < 0)
        return -ENOMEM;
    b->rows[b->row_count++] =
        (struct journal_row){.type = type, .key = TAKE_PTR(key_copy), .json = TAKE_PTR(json_copy)};
    return 0;
}

/* An encoded batch has a head, the encoded changes, then each row: its type and sizes, key and
 * JSON. */
#define HEAD_SIZE 24
#define ROW_HEAD_SIZE 12
#define DELETED UINT32_MAX /* takes the place of the size of the JSON */

int journal_batch_encode(const struct journal_batch *b, struct buffer *out)
{
    const size_t start = out->size;

    if (buffer_failed(&b->changes))
        return -ENOMEM;
    if (b->changes.size > UINT32_MAX || b->row_count > UINT32_MAX)
        return -EMSGSIZE;
    buffer_reserve(out, HEAD_SIZE + b->changes.size);
    buffer_append_u64(out, b->first_revision);
    buffer_append_u64(out, b->last_revision);
    buffer_append_u32(out, (uint32_t)b->changes.size);
    buffer_append_u32(out, (uint32_t)b->row_count);
    buffer_append(out, b->changes.data, b->changes.size);
    for (size_t i = 0; i < b->row_count; i++) {
        const struct journal_row *row = &b->rows[i];
        const size_t key_size = strlen(row->key), json_size = row->json ? strlen(row->json) : 0;
        if (key_size >= DELETED || json_size >= DELETED) {
            out->size = start;
            return -EMSGSIZE;
        }
        buffer_append_u32(out, (uint32_t)row->type);
        buffer_append_u32(out, (uint32_t)key_size);
        buffer_append_u32(out, row->json ? (uint32_t)json_size : DELETED);
        buffer_append(out, row->key, key_size);
        if (row->json)
            buffer_append(out, row->json, json_size);
    }
    if (!buffer_failed(out))
        return 0;
    out->size = start;
    return -ENOMEM;
}

bool journal_batch_has_type(const void *data, size_t size, unsigned type)
{
    struct reader in = reader_over(data, size);
    reader_bytes(&in, 2 * sizeof(uint64_t));
    const size_t changes_size = reader_u32(&in);
    reader_bytes(&in, sizeof(uint32_t));
    reader_bytes(&in, changes_size);
    while (reader_left(&in) >= ROW_HEAD_SIZE) {
        if (reader_u32(&in) == type)
            return true;
        const uint32_t key_size = reader_u32(&in), json_size = reader_u32(&in);
        reader_bytes(&in, key_size);
        reader_bytes(&in, json_size == DELETED ? 0 : json_size);
    }
    return false;
}

/* Returns whether the records fill the block, and have the revisions of the batch. */
static bool are_changes_of_batch(const uint8_t *data, size_t size, uint64_t first, uint64_t last)
{
    uint64_t revision = first;

    if (size == 0)
        return first == 0 && last == 0;
    if (first == 0 || last < first || last > INT64_MAX)
        return false;
    for (size_t at = 0; at < size; revision++) {
        const size_t record = size - at < CHANGE_HEAD_SIZE ? 0 : change_size(data + at);
        if (record == 0 || record > size - at || change_peek_revision(data + at) != revision)
            return false;
        at += record;
    }
    return revision == last + 1;
}

static char *read_row_text(struct reader *in, size_t size)
{
    const uint8_t *data = reader_bytes(in, size);
    if (!data || memchr(data, 0, size)) {
        in->failed = true;
        return NULL;
    }
    return strndup((const char *)data, size);
}

static int read_batch_row(struct reader *in, struct journal_row *row)
{
    const uint32_t type = reader_u32(in), key_size = reader_u32(in), json_size = reader_u32(in);

    row->type = (enum object_type)type;
    row->key = read_row_text(in, key_size);
    row->json = json_size == DELETED ? NULL : read_row_text(in, json_size);
    if (in->failed || type > INT32_MAX)
        return -EBADMSG;
    return row->key && (row->json || json_size == DELETED) ? 0 : -ENOMEM;
}

static int journal_batch_read(struct reader *in, struct journal_batch *b)
{
    b->first_revision = reader_u64(in);
    b->last_revision = reader_u64(in);
    const size_t changes_size = reader_u32(in), count = reader_u32(in);
    const uint8_t *changes = reader_bytes(in, changes_size);
    if (!changes ||
        !are_changes_of_batch(changes, changes_size, b->first_revision, b->last_revision) ||
        count > reader_left(in) / ROW_HEAD_SIZE)
        return -EBADMSG;
    if (buffer_append(&b->changes, changes, changes_size) < 0)
        return -ENOMEM;
    if (count > 0 && !(b->rows = calloc(count, sizeof(*b->rows))))
        return -ENOMEM;
    b->row_capacity = count;
    while (b->row_count < count) {
        int r = read_batch_row(in, &b->rows[b->row_count++]);
        if (r < 0)
            return r;
    }
    return reader_left(in) > 0 ? -EBADMSG : 0;
}

int journal_batch_decode(const void *data, size_t size, struct journal_batch *ret)
{
    struct reader in = reader_over(data, size);
    struct journal_batch b = {0};

    int r = journal_batch_read(&in, &b);
    if (r < 0)
        journal_batch_fini(&b);
    else
        *ret = b;
    return r;
}
