/* SPDX-License-Identifier: MIT */
#include "port/reader.h"

#include <errno.h>

#include "base/error.h"
#include "base/macro.h"
#include "port/filter.h"

/* The reader copies a chunk of changes, and the next one when the last one is used up. So it keeps
 * the change that the port has peeked at, even if the feed is overrun or the service ends.
 *
 * A chunk of the feed needs no state. The owner fetches one from the journal:
 *
 *              fetch()              port_reader_fetched()
 *   FETCH_NONE ──────► FETCH_ASKED ──┬──► FETCH_HELD ────► used up: FETCH_NONE
 *        ▲                  │        └──► FETCH_FAILED
 *        └──────────────────┴──────────────────┘ port_reader_retry(), or another feed
 *
 * A port waits for at most one fetch. The result of an earlier one has an old number and is
 * ignored. */

static void port_reader_drop_chunk(struct port_reader *r)
{
    buffer_fini(&r->records);
    r->at = 0;
    r->next = 0;
}

/* Finds the next record of the chunk with a revision from `from` on. Returns false if the chunk is
 * used up. */
static bool port_reader_find_in_chunk(struct port_reader *r, uint64_t from, const uint64_t *kinds,
                                      const void **ret, size_t *ret_size)
{
    while (r->records.size - r->at >= CHANGE_ALIGNMENT) {
        const uint8_t *record = r->records.data + r->at;
        size_t size = change_size(record);
        if (size == 0 || size > r->records.size - r->at)
            break;
        uint64_t revision = change_peek_revision(record);
        if (revision >= from && filter_has_kind(kinds, change_peek_kind(record))) {
            *ret = record;
            *ret_size = size;
            return true;
        }
        r->at += size;
        r->passed = (struct change_stamp){revision, change_peek_time(record)};
        r->next = MAX(r->next, revision + 1);
        r->continuation = change_peek_last(record) ? 0 : revision + 1;
    }
    return false;
}

static enum port_source_result port_reader_result_at_end(const struct port_reader *r, uint64_t from)
{
    /* The feed's own head is an end, even if a recovery has cut its transaction. */
    const bool is_in_transaction =
        from == r->continuation && from > feed_head_revision(r->feed) + 1;
    return from < r->expected || is_in_transaction ? SOURCE_BEHIND : SOURCE_EMPTY;
}

/* Reads the next chunk of the feed and moves the cursor behind it. */
static enum feed_result port_reader_read_feed(struct port_reader *r, uint64_t from,
                                              const uint64_t *kinds)
{
    struct feed_cursor *c = &r->cursor;

    if (r->is_paused)
        return FEED_EMPTY;
    if (c->revision == 0 || c->revision > from) {
        int e = feed_seek(r->feed, from, c);
        if (e < 0) {
            c->revision = 0;
            return e == -ERANGE ? FEED_EMPTY : FEED_OVERRUN;
        }
    }
    c->revision = MAX(c->revision, from);
    r->at = 0;
    r->next = c->revision;
    return feed_read(r->feed, c, kinds, r->max_chunk, &r->records);
}

static enum port_source_result port_reader_next(struct port_source *source, uint64_t from,
                                                const uint64_t *kinds, const void **ret,
                                                size_t *ret_size, uint64_t *ret_next)
{
    struct port_reader *r = container_of(source, struct port_reader, source);
    const uint64_t asked = from;

    for (;;) {
        if (r->state == FETCH_HELD && r->first_kept > from) {
            *ret_next = r->first_kept;
            return SOURCE_LOST;
        }
        if (port_reader_find_in_chunk(r, from, kinds, ret, ret_size)) {
            bool published =
                r->state != FETCH_HELD || change_peek_revision(*ret) <= feed_head_revision(r->feed);
            return published || !r->published_only ? SOURCE_RECORD : SOURCE_PENDING;
        }
        from = MAX(from, r->next);

        if (r->state == FETCH_ASKED)
            return SOURCE_PENDING;
        if (r->state == FETCH_FAILED)
            return SOURCE_ERROR;
        if (r->state == FETCH_HELD) {
            /* An older service may answer from tables that are behind its feed, and an empty chunk
             * must not cause another fetch at once. */
            bool had_nothing = r->at == 0;
            port_reader_drop_chunk(r);
            r->state = FETCH_NONE;
            if (had_nothing) {
                *ret_next = from;
                return port_reader_result_at_end(r, from);
            }
        }

        enum feed_result found = port_reader_read_feed(r, from, kinds);
        if (found == FEED_RECORD)
            continue;
        from = MAX(from, r->cursor.revision);
        *ret_next = from;
        port_reader_drop_chunk(r); /* a waiting port does not need the memory */
        if (found == FEED_EMPTY)
            return port_reader_result_at_end(r, from);
        if (found == FEED_NO_MEMORY) {
            r->error = ERR_NOT_ENOUGH_MEMORY;
            return SOURCE_ERROR;
        }
        r->cursor.revision = 0;
        if (r->aside.is_set)
            *ret_next = feed_names_last_until(r->feed, from);
        if (*ret_next > asked) /* a loss must be reported from its first revision on */
            return SOURCE_SKIPPED;
        r->error = r->fetch(r, from, ++r->fetch_number);
        if (r->error != 0)
            return SOURCE_ERROR;
        r->fetched_from = from;
        r->state = FETCH_ASKED;
    }
}

static void port_reader_note_quorum(struct port_reader *r)
{
    r->quorum_losses = feed_quorum_losses(r->feed);
    r->lacks_quorum = !feed_has_quorum(r->feed);
}

bool port_reader_has_regained_quorum(struct port_reader *r)
{
    const uint32_t losses = r->quorum_losses;
    const bool was_lacking = r->lacks_quorum;
    port_reader_note_quorum(r);
    return !r->lacks_quorum && (was_lacking || r->quorum_losses != losses);
}

void port_reader_init(struct port_reader *r, struct feed *feed, size_t max_chunk,
                      uint32_t (*fetch)(struct port_reader *r, uint64_t from, uint32_t number))
{
    static const struct port_source_methods methods = {port_reader_next};

    *r = (struct port_reader){
        .source = {&methods}, .feed = feed_ref(feed), .max_chunk = max_chunk, .fetch = fetch};
    port_reader_note_quorum(r);
}

void port_reader_fini(struct port_reader *r)
{
    port_reader_end_detour(r, false);
    feed_unref(r->feed);
    r->feed = NULL;
}

bool port_reader_fetched(struct port_reader *r, uint32_t number, uint32_t error,
                         struct buffer *records, uint64_t first_kept)
{
    if (r->state != FETCH_ASKED || number != r->fetch_number)
        return false;
    r->error = error;
    r->state = error != 0 ? FETCH_FAILED : FETCH_HELD;
    if (error != 0)
        return true;
    port_reader_drop_chunk(r);
    r->records = *records;
    *records = (struct buffer){0};
    r->first_kept = first_kept;
    r->next = MAX(r->fetched_from, first_kept);
    return true;
}

void port_reader_retry(struct port_reader *r)
{
    if (r->state == FETCH_ASKED || r->state == FETCH_FAILED)
        r->state = FETCH_NONE;
    r->error = 0;
}

static void port_reader_rewind(struct port_reader *r)
{
    port_reader_drop_chunk(r);
    r->state = FETCH_NONE;
    r->continuation = 0;
}

void port_reader_begin_detour(struct port_reader *r)
{
    if (r->aside.is_set)
        return;
    r->aside = (struct port_chunk_aside){.is_set = true,
                                         .is_held = r->state == FETCH_HELD,
                                         .records = r->records,
                                         .at = r->at,
                                         .next = r->next,
                                         .first_kept = r->first_kept,
                                         .continuation = r->continuation};
    r->records = (struct buffer){0};
    port_reader_rewind(r);
}

void port_reader_end_detour(struct port_reader *r, bool keeps_chunk)
{
    port_reader_rewind(r);
    if (keeps_chunk) {
        r->state = r->aside.is_held ? FETCH_HELD : FETCH_NONE;
        r->records = r->aside.records;
        r->at = r->aside.at;
        r->next = r->aside.next;
        r->first_kept = r->aside.first_kept;
        r->continuation = r->aside.continuation;
    } else {
        buffer_fini(&r->aside.records);
    }
    r->aside = (struct port_chunk_aside){0};
}

uint64_t port_reader_end(const struct port_reader *r)
{
    return MAX(feed_head_revision(r->feed) + 1, r->expected);
}

int64_t port_find_change_time(const struct buffer *records, size_t at, uint64_t revision)
{
    for (size_t size; records->size - at >= CHANGE_ALIGNMENT; at += size) {
        const uint8_t *record = records->data + at;
        size = change_size(record);
        if (size == 0 || size > records->size - at || change_peek_revision(record) > revision)
            break;
        if (change_peek_revision(record) == revision)
            return change_peek_time(record);
    }
    return 0;
}

int64_t port_reader_time_in_feed(const struct port_reader *r, uint64_t revision)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    struct feed_cursor cursor;
    if (revision == 0 || feed_seek(r->feed, revision, &cursor) < 0 ||
        feed_read(r->feed, &cursor, NULL, CHANGE_HEAD_SIZE, &chunk) != FEED_RECORD)
        return 0;
    return port_find_change_time(&chunk, 0, revision);
}

int64_t port_reader_recall_time(struct port_reader *r, uint64_t revision)
{
    if (r->known.revision == revision)
        return r->known.time_ns;
    int64_t time_ns = r->passed.revision == revision
                          ? r->passed.time_ns
                          : port_find_change_time(&r->records, r->at, revision);
    if (time_ns == 0 && !r->is_paused)
        time_ns = port_reader_time_in_feed(r, revision);
    if (time_ns != 0)
        r->known = (struct change_stamp){revision, time_ns};
    return time_ns;
}

void port_reader_set_feed(struct port_reader *r, struct feed *feed)
{
    r->expected = port_reader_end(r);
    feed_unref(r->feed);
    r->feed = feed_ref(feed);
    r->cursor.revision = 0;
    port_reader_note_quorum(r);
    port_reader_retry(r);
}

void port_reader_begin_history(struct port_reader *r, struct feed *feed)
{
    port_reader_end_detour(r, false);
    port_reader_set_feed(r, feed);
    r->expected = 0;
    r->is_paused = false;
    r->passed = r->known = (struct change_stamp){};
}
