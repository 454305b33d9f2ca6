/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "fixture.h"

static int check(const struct buffer *record, uint64_t revision)
{
    struct change c;
    char name[32];

    snprintf(name, sizeof(name), "object-%llu", (unsigned long long)revision);
    if (change_decode(record->data, record->size, &c) < 0 || c.revision != revision ||
        c.time_ns != (int64_t)revision * 1000 || strcmp(c.name, name) != 0)
        return -1;
    for (size_t i = 0; i < c.new_value.size; i++)
        if (((const char *)c.new_value.data)[i] != 'a' + (int)(revision % 26))
            return -1;
    return 0;
}

/* Reads one record at a time. */
static enum feed_result next(const uint64_t *kinds)
{
    return feed_read(feed, &cursor, kinds, CHANGE_ALIGNMENT, &chunk);
}

static void expect_record(const uint64_t *kinds, uint64_t revision)
{
    assert_int_equal(next(kinds), FEED_RECORD);
    assert_int_equal(check(&chunk, revision), 0);
}

/* Checks each record of the chunk, and that the cursor is behind them. */
static void check_chunk(uint64_t revision)
{
    for (size_t at = 0, size; at < chunk.size; at += size, revision++) {
        size = change_size(chunk.data + at);
        assert_int_equal(check(&(struct buffer){.data = chunk.data + at, .size = size}, revision),
                         0);
    }
    assert_int_equal(cursor.revision, revision);
}

/* The set is valid until the next call. */
static const uint64_t *only(unsigned kind)
{
    static uint64_t kinds[(CHANGE_KIND_COUNT + 63) / 64];
    memset(kinds, 0, sizeof(kinds));
    kinds[kind / 64] = 1ull << kind % 64;
    return kinds;
}

/* ---- the ring ---- */

static void every_record_arrives_in_order(void **)
{
    start_feed(RING, 41);
    assert_int_equal(feed_head_revision(feed), 41);

    seek(42);
    assert_int_equal(next(NULL), FEED_EMPTY);
    /* Sizes that leave every possible rest at the ring's end, many laps. */
    for (uint64_t r = 42; r < 5000; r++) {
        publish(r, CHANGE_RESOURCE_STATE, r * 37 % 3000);
        assert_int_equal(feed_head_revision(feed), r);
        expect_record(NULL, r);
        assert_int_equal(next(NULL), FEED_EMPTY);
    }
}

static void a_reader_sees_only_its_kinds(void **)
{
    for (uint64_t r = 1; r <= 100; r++)
        publish(r, r % 10 ? CHANGE_NODE_STATE : CHANGE_GROUP_ADDED, 8);

    const uint64_t *kinds = only(CHANGE_GROUP_ADDED);
    seek(1);
    for (uint64_t r = 10; r <= 100; r += 10)
        expect_record(kinds, r);
    assert_int_equal(next(kinds), FEED_EMPTY);
    assert_int_equal(cursor.revision, 101);
}

/* Reads all records in chunks, each from a new cursor if `seeks` is set. A chunk may contain older records. */
static void read_chunks(uint64_t from, uint64_t to, size_t max, bool seeks)
{
    for (seek(from); from <= to; from = cursor.revision) {
        if (seeks)
            seek(from);
        assert_int_equal(feed_read(feed, &cursor, NULL, max, &chunk), FEED_RECORD);
        check_chunk(change_peek_revision(chunk.data));
        assert_in_range(from, change_peek_revision(chunk.data), cursor.revision - 1);
    }
    assert_int_equal(feed_read(feed, &cursor, NULL, max, &chunk), FEED_EMPTY);
    assert_int_equal(chunk.size, 0);
}

static void a_chunk_is_whole_records_in_order(void **)
{
    /* Word by word, and by one call; less than a record, and more than there is. */
    static const size_t sizes[] = {64, 1024, 4032, 4096, 16384, 2 * RING};
    start_feed(4 * RING, 0);
    uint64_t last = 0;

    for (unsigned lap = 0; lap < 20; lap++) {
        uint64_t first = last + 1;
        for (unsigned n = 0; n < 40; n++, last++)
            publish(last + 1, CHANGE_RESOURCE_STATE, last % 17 ? last * 37 % 700 : 6000);
        for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
            read_chunks(first, last, sizes[i], false);
            read_chunks(first + 7, last, sizes[i], true);
        }
    }
}

static void a_chunk_stays_good_when_the_ring_is_overrun(void **)
{
    uint64_t last = 0;

    seek(1);
    while (last < 40)
        publish(++last, CHANGE_NODE_STATE, 100);
    assert_int_equal(feed_read(feed, &cursor, NULL, 8192, &chunk), FEED_RECORD);
    while (last < 2000)
        publish(++last, CHANGE_NODE_STATE, 100);
    check_chunk(1);
    const uint64_t revision = cursor.revision;
    assert_in_range(revision, 8192 / 512, 40);
    assert_int_equal(feed_read(feed, &cursor, NULL, 8192, &chunk), FEED_OVERRUN);
    assert_int_equal(cursor.revision, revision); /* from there on in the journal: no gap */
    assert_int_equal(chunk.size, 0);
    assert_int_equal(feed_seek(feed, 1, &cursor), -ENODATA);
}

static void any_revision_still_held_is_found(void **)
{
    start_feed(RING, 1000);

    assert_int_equal(feed_seek(feed, 1000, &cursor), -ENODATA);
    seek(1001);
    assert_int_equal(feed_seek(feed, 1002, &cursor), -ERANGE);
    uint64_t last = 1000;
    for (; last < 6000; last++)
        publish(last + 1, CHANGE_RESOURCE_STATE, last * 13 % 500);

    uint64_t found = 0, first = 0;
    for (uint64_t r = 1001; r <= last; r++) {
        int e = feed_seek(feed, r, &cursor);
        if (e == -ENODATA) {
            assert_int_equal(found, 0); /* what is held is one chunk up to the head */
            continue;
        }
        assert_int_equal(e, 0);
        expect_record(NULL, r);
        if (!found++)
            first = r;
    }
    /* All but less than one stride of the index of what fits. */
    assert_true(found > RING / 640 - FEED_INDEX_STRIDE);
    assert_true(first > 1001);
    seek(last + 1);
    assert_int_equal(next(NULL), FEED_EMPTY);
    assert_int_equal(feed_seek(feed, last + 2, &cursor), -ERANGE);
}

static void a_record_too_big_for_the_ring_leaves_a_gap(void **)
{
    const uint64_t *nodes = only(CHANGE_NODE_STATE);

    publish(1, CHANGE_NODE_STATE, 10);
    publish(2, CHANGE_REGISTRY_VALUE, RING / 4);
    publish(3, CHANGE_NODE_STATE, 10);
    assert_int_equal(feed_head_revision(feed), 3);
    seek(1);
    assert_int_equal(next(NULL), FEED_RECORD);
    assert_int_equal(next(NULL), FEED_OVERRUN);
    assert_int_equal(cursor.revision, 2);
    /* After the journal gave it, and for those who do not want it. */
    seek(3);
    expect_record(NULL, 3);
    seek(2);
    expect_record(nodes, 3);
}

static void a_chunk_ends_before_a_gap(void **)
{
    const uint64_t *nodes = only(CHANGE_NODE_STATE);

    for (uint64_t r = 1; r <= 6; r++)
        publish(r, r == 4 ? CHANGE_REGISTRY_VALUE : CHANGE_NODE_STATE, r == 4 ? RING : 10);
    seek(1);
    assert_int_equal(feed_read(feed, &cursor, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(cursor.revision, 4);
    assert_int_equal(feed_read(feed, &cursor, NULL, RING, &chunk), FEED_OVERRUN);
    assert_int_equal(cursor.revision, 4);

    seek(1);
    assert_int_equal(feed_read(feed, &cursor, nodes, RING, &chunk), FEED_RECORD);
    assert_int_equal(cursor.revision, 4);
    assert_int_equal(feed_read(feed, &cursor, nodes, RING, &chunk), FEED_RECORD);
    assert_int_equal(change_peek_revision(chunk.data), 5);
    assert_int_equal(cursor.revision, 7);
}

static void a_batch_may_be_bigger_than_the_ring(void **)
{
    _cleanup_(buffer_fini) struct buffer batch = {0};
    seek(1);
    for (uint64_t r = 1; r <= 1000; r++)
        append(&batch, r, CHANGE_NODE_STATE, 200);
    assert_true(batch.size > 3 * RING);
    feed_publish(writer, batch.data, batch.size);
    assert_int_equal(feed_head_revision(feed), 1000);
    assert_int_equal(next(NULL), FEED_OVERRUN);
    assert_int_equal(cursor.revision, 1);
    seek(990);
    for (uint64_t r = 990; r <= 1000; r++)
        expect_record(NULL, r);
    assert_int_equal(next(NULL), FEED_EMPTY);
}

/* Gives the writer the changes from..to of the transaction first..last. */
static void publish_part(uint64_t from, uint64_t to, uint64_t first, uint64_t last)
{
    _cleanup_(buffer_fini) struct buffer part = {0};
    for (uint64_t r = from; r <= to; r++) {
        const size_t at = part.size;
        append(&part, r, CHANGE_NODE_STATE, 200);
        if (r >= first)
            change_put_revision(part.data + at, r, first, r == last);
    }
    feed_publish_chunk(writer, part.data, part.size);
}

static void a_transaction_appears_with_its_last_change(void **)
{
    seek(1);
    publish_part(1, 3, 2, 6);
    const uint32_t ticket = feed_ticket(feed);
    publish_part(4, 5, 2, 6);
    assert_int_equal(feed_ticket(feed), ticket);
    assert_int_equal(feed_head_revision(feed), 1);
    assert_int_equal(feed_seek(feed, 3, &(struct feed_cursor){0}), -ERANGE);
    expect_record(NULL, 1);
    assert_int_equal(next(NULL), FEED_EMPTY);

    publish_part(6, 6, 2, 6);
    assert_int_not_equal(feed_ticket(feed), ticket);
    for (uint64_t r = 2; r <= 6; r++)
        expect_record(NULL, r);
    assert_int_equal(next(NULL), FEED_EMPTY);
}

static void an_unfinished_transaction_may_overrun_the_ring(void **)
{
    struct feed_cursor behind;
    publish(1, CHANGE_NODE_STATE, 200);
    assert_int_equal(feed_seek(feed, 1, &behind), 0);
    seek(2);
    for (uint64_t r = 2; r < 1000; r++) {
        publish_part(r, r, 2, 1000);
        assert_int_equal(next(NULL), FEED_EMPTY);
    }
    assert_int_equal(feed_read(feed, &behind, NULL, RING, &chunk), FEED_OVERRUN);
    assert_int_equal(feed_seek(feed, 1, &behind), -ENODATA);
    publish_part(1000, 1000, 2, 1000);
    assert_int_equal(feed_head_revision(feed), 1000);
    assert_int_equal(next(NULL), FEED_OVERRUN);
    assert_int_equal(cursor.revision, 2);
}

static void nobody_else_can_write_or_shrink_it(void **)
{
    int fd = feed_writer_fd(writer);
    assert_ptr_equal(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0), MAP_FAILED);
    assert_int_equal(write(fd, "x", 1), -1);
    assert_int_equal(ftruncate(fd, 0), -1);
    void *map = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(map, MAP_FAILED);
    assert_int_equal(mprotect(map, 4096, PROT_READ | PROT_WRITE), -1);
    munmap(map, 4096);
}

static void what_is_no_feed_is_refused(void **)
{
    struct feed *f = NULL;
    struct feed_writer *w = NULL;
    _cleanup_close_ int plain = memfd_create("plain", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    assert_int_equal(ftruncate(plain, 1 << 20), 0);
    assert_int_equal(feed_open(plain, -1, &f), -EBADMSG);
    assert_int_equal(fcntl(plain, F_ADD_SEALS, F_SEAL_GROW | F_SEAL_SHRINK), 0);
    assert_int_equal(feed_open(plain, -1, &f), -EBADMSG);
    assert_int_equal(feed_open(-1, -1, &f), -EBADMSG);
    assert_null(f);
    assert_int_equal(feed_writer_create(RING + 1, &w), -EINVAL);
    assert_int_equal(feed_writer_create(RING / 2, &w), -EINVAL);
    assert_null(w);
    feed_writer_destroy(NULL);
    feed_unref(NULL);
}

/* ---- a writer that never waits ---- */

#define RACE_RECORDS 60000

/* Checks that the records of a chunk are whole and in order. */
static int race_check(const struct buffer *records, uint64_t *expected, uint64_t *count)
{
    for (size_t at = 0, size; at < records->size; at += size) {
        size = change_size(records->data + at);
        const struct buffer record = {.data = records->data + at, .size = size};
        uint64_t revision = change_peek_revision(record.data);
        if (size == 0 || check(&record, revision) < 0 || revision > *expected)
            return 1;
        if (revision == *expected) {
            ++*expected;
            ++*count;
        }
    }
    return 0;
}

/* Reads up to the last record, and checks that all are whole and in order. Returns 0 if they are. */
static int race_read(struct feed *f, uint64_t *count)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    struct feed_cursor c;
    uint64_t expected = 1;

    if (feed_seek(f, 1, &c) < 0)
        expected = 0;
    while (expected <= RACE_RECORDS) {
        uint32_t ticket = feed_ticket(f);
        size_t max = CHANGE_ALIGNMENT << expected % 9; /* word by word, and by one call */
        enum feed_result r = expected ? feed_read(f, &c, NULL, max, &records) : FEED_OVERRUN;
        if (r == FEED_RECORD) {
            if (race_check(&records, &expected, count) != 0)
                return 1;
        } else if (r == FEED_EMPTY) {
            feed_wait(f, ticket, UINT32_MAX, NULL);
        } else {
            if (expected && c.revision != expected)
                return 2;
            expected = feed_head_revision(f) + 1;
            if (expected > RACE_RECORDS)
                break;
            if (feed_seek(f, expected, &c) < 0)
                expected = 0;
        }
    }
    return 0;
}

static void race_write(void)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    for (uint64_t r = 1; r <= RACE_RECORDS;) {
        buffer_clear(&b);
        for (uint64_t n = r % 7 + 1; n > 0 && r <= RACE_RECORDS; n--, r++)
            append(&b, r, CHANGE_RESOURCE_STATE, r * 31 % 900);
        feed_publish(writer, b.data, b.size);
    }
}

static void processes_read_beside_a_fast_writer(void **)
{
    pid_t readers[3];
    int ready[2];
    assert_int_equal(pipe(ready), 0);
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        readers[i] = fork();
        if (readers[i] == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            struct feed *f = NULL;
            uint64_t count = 0;
            if (try_to_open(&f) < 0 || write(ready[1], "r", 1) != 1)
                _exit(9);
            int r = race_read(f, &count);
            _exit(r ? r : count == 0 ? 8 : 0);
        }
    }
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        char c;
        assert_int_equal(read(ready[0], &c, 1), 1);
    }
    race_write();
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        int status = 0;
        assert_int_equal(waitpid(readers[i], &status, 0), readers[i]);
        assert_int_equal(status, 0);
    }
    close(ready[0]);
    close(ready[1]);
}

static void *race_thread(void *f)
{
    return (void *)(intptr_t)race_read(f, &(uint64_t){0});
}

static void threads_share_one_mapping(void **)
{
    pthread_t threads[2];
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, race_thread, feed), 0);
    race_write();
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++) {
        void *r = NULL;
        pthread_join(threads[i], &r);
        assert_null(r);
    }
}

static void a_chunk_is_returned_only_with_a_wanted_kind(void **)
{
    for (unsigned published = 1; published < CHANGE_KIND_COUNT; published++) {
        publish(published, published, 8);
        for (unsigned wanted = 1; wanted < CHANGE_KIND_COUNT; wanted++) {
            const uint64_t *kinds = only(wanted);
            seek(published);
            assert_int_equal(feed_read(feed, &cursor, kinds, RING, &chunk),
                             wanted == published ? FEED_RECORD : FEED_EMPTY);
            assert_int_equal(cursor.revision, published + 1);
        }
    }
}

static void ends_of_names_are_known_beyond_the_ring(void **)
{
    const uint64_t deletion = 7 * FEED_MARK_BLOCK + 9, last = 12 * FEED_MARK_BLOCK + 3;
    start_feed(RING, 1000);
    for (uint64_t revision = 1001; revision <= last; revision++)
        publish(revision,
                revision == deletion ? CHANGE_GROUP_DELETED : CHANGE_GROUP_COMMON_PROPERTY, 0);
    assert_int_equal(feed_seek(feed, deletion, &cursor), -ENODATA);
    assert_int_equal(feed_names_last_until(feed, 1000), 1000); /* the feed has not seen it */
    assert_int_equal(feed_names_last_until(feed, 1001), 7 * FEED_MARK_BLOCK);
    assert_int_equal(feed_names_last_until(feed, deletion), deletion);
    assert_int_equal(feed_names_last_until(feed, 8 * FEED_MARK_BLOCK), last + 1);
    assert_int_equal(feed_names_last_until(feed, last + 5), last + 5);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        FEED_TEST(every_record_arrives_in_order),
        FEED_TEST(a_reader_sees_only_its_kinds),
        FEED_TEST(a_chunk_is_returned_only_with_a_wanted_kind),
        FEED_TEST(a_chunk_is_whole_records_in_order),
        FEED_TEST(a_chunk_stays_good_when_the_ring_is_overrun),
        FEED_TEST(any_revision_still_held_is_found),
        FEED_TEST(ends_of_names_are_known_beyond_the_ring),
        FEED_TEST(a_record_too_big_for_the_ring_leaves_a_gap),
        FEED_TEST(a_chunk_ends_before_a_gap),
        FEED_TEST(a_batch_may_be_bigger_than_the_ring),
        FEED_TEST(a_transaction_appears_with_its_last_change),
        FEED_TEST(an_unfinished_transaction_may_overrun_the_ring),
        FEED_TEST(nobody_else_can_write_or_shrink_it),
        FEED_TEST(what_is_no_feed_is_refused),
        FEED_TEST(processes_read_beside_a_fast_writer),
        FEED_TEST(threads_share_one_mapping),
    };
    return cmocka_run_group_tests_name("feed", tests, NULL, NULL);
}
