/* SPDX-License-Identifier: MIT */
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>

#include "base/macro.h"
#include "feed/layout.h"
#include "fixture.h"
#include "support/test.h"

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

/* One record at a time. */
static enum feed_result next(const struct feed *f, struct feed_cursor *c, const uint64_t *kinds,
                             struct buffer *record)
{
    return feed_read(f, c, kinds, CHANGE_ALIGNMENT, record);
}

/* ---- the ring ---- */

static void every_record_arrives_in_order(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    feed_writer_begin(w, 41);
    struct feed *f = open_reader(w);
    assert_int_equal(feed_head_revision(f), 41);

    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0};
    assert_int_equal(feed_seek(f, 42, &c), 0);
    assert_int_equal(next(f, &c, NULL, &record), FEED_EMPTY);
    /* Sizes that leave every possible rest at the ring's end, many laps. */
    for (uint64_t r = 42; r < 5000; r++) {
        publish(w, r, CHANGE_RESOURCE_STATE, r * 37 % 3000);
        assert_int_equal(feed_head_revision(f), r);
        assert_int_equal(next(f, &c, NULL, &record), FEED_RECORD);
        assert_int_equal(check(&record, r), 0);
        assert_int_equal(next(f, &c, NULL, &record), FEED_EMPTY);
    }
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_reader_sees_only_its_kinds(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    for (uint64_t r = 1; r <= 100; r++)
        publish(w, r, r % 10 ? CHANGE_NODE_STATE : CHANGE_GROUP_ADDED, 8);

    uint64_t kinds[(CHANGE_KIND_COUNT + 63) / 64] = {0};
    kinds[CHANGE_GROUP_ADDED / 64] |= 1ull << CHANGE_GROUP_ADDED % 64;
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0};
    assert_int_equal(feed_seek(f, 1, &c), 0);
    for (uint64_t r = 10; r <= 100; r += 10) {
        assert_int_equal(next(f, &c, kinds, &record), FEED_RECORD);
        assert_int_equal(check(&record, r), 0);
    }
    assert_int_equal(next(f, &c, kinds, &record), FEED_EMPTY);
    assert_int_equal(c.revision, 101);
    feed_unref(f);
    feed_writer_destroy(w);
}

/* Reads all records in chunks, each from a new cursor if `seek` is set. A chunk may contain older records. */
static void read_chunks(const struct feed *f, uint64_t from, uint64_t to, size_t max, bool seek)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0}, record = {0};
    struct feed_cursor c;

    assert_int_equal(feed_seek(f, from, &c), 0);
    while (from <= to) {
        if (seek)
            assert_int_equal(feed_seek(f, from, &c), 0);
        assert_int_equal(feed_read(f, &c, NULL, max, &chunk), FEED_RECORD);
        uint64_t revision = change_peek_revision(chunk.data);
        assert_true(revision <= from);
        for (size_t at = 0; at < chunk.size; at += record.size, revision++) {
            buffer_clear(&record);
            buffer_append(&record, chunk.data + at, change_size(chunk.data + at));
            assert_int_equal(check(&record, revision), 0);
        }
        assert_true(revision > from);
        assert_int_equal(c.revision, revision);
        from = revision;
    }
    assert_int_equal(feed_read(f, &c, NULL, max, &chunk), FEED_EMPTY);
    assert_int_equal(chunk.size, 0);
}

static void a_chunk_is_whole_records_in_order(void **state)
{
    (void)state;
    /* Word by word, and by one call; less than a record, and more than there is. */
    static const size_t sizes[] = {64, 1024, 4032, 4096, 16384, 2 * RING};
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(4 * RING, &w), 0);
    struct feed *f = open_reader(w);
    uint64_t last = 0;

    for (unsigned lap = 0; lap < 20; lap++) {
        uint64_t first = last + 1;
        for (unsigned n = 0; n < 40; n++, last++)
            publish(w, last + 1, CHANGE_RESOURCE_STATE, last % 17 ? last * 37 % 700 : 6000);
        for (size_t i = 0; i < ARRAY_SIZE(sizes); i++) {
            read_chunks(f, first, last, sizes[i], false);
            read_chunks(f, first + 7, last, sizes[i], true);
        }
    }
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_chunk_stays_good_when_the_ring_is_overrun(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer chunk = {0}, record = {0};
    uint64_t last = 0, revision = 1;

    assert_int_equal(feed_seek(f, 1, &c), 0);
    while (last < 40)
        publish(w, ++last, CHANGE_NODE_STATE, 100);
    assert_int_equal(feed_read(f, &c, NULL, 8192, &chunk), FEED_RECORD);
    while (last < 2000)
        publish(w, ++last, CHANGE_NODE_STATE, 100);
    for (size_t at = 0; at < chunk.size; at += record.size, revision++) {
        buffer_clear(&record);
        buffer_append(&record, chunk.data + at, change_size(chunk.data + at));
        assert_int_equal(check(&record, revision), 0);
    }
    assert_in_range(revision, 8192 / 512, 40);
    assert_int_equal(c.revision, revision);
    assert_int_equal(feed_read(f, &c, NULL, 8192, &chunk), FEED_OVERRUN);
    assert_int_equal(c.revision, revision); /* from there on in the journal: no gap */
    assert_int_equal(chunk.size, 0);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void any_revision_still_held_is_found(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    feed_writer_begin(w, 1000);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0};

    assert_int_equal(feed_seek(f, 1000, &c), -ENODATA);
    assert_int_equal(feed_seek(f, 1001, &c), 0);
    assert_int_equal(feed_seek(f, 1002, &c), -ERANGE);
    uint64_t last = 1000;
    for (; last < 6000; last++)
        publish(w, last + 1, CHANGE_RESOURCE_STATE, last * 13 % 500);

    uint64_t found = 0, first = 0;
    for (uint64_t r = 1001; r <= last; r++) {
        int e = feed_seek(f, r, &c);
        if (e == -ENODATA) {
            assert_int_equal(found, 0); /* what is held is one chunk up to the head */
            continue;
        }
        assert_int_equal(e, 0);
        assert_int_equal(next(f, &c, NULL, &record), FEED_RECORD);
        assert_int_equal(check(&record, r), 0);
        if (!found++)
            first = r;
    }
    /* All but less than one stride of the index of what fits. */
    assert_true(found > RING / 640 - FEED_INDEX_STRIDE);
    assert_true(first > 1001);
    assert_int_equal(feed_seek(f, last + 1, &c), 0);
    assert_int_equal(next(f, &c, NULL, &record), FEED_EMPTY);
    assert_int_equal(feed_seek(f, last + 2, &c), -ERANGE);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_slow_reader_learns_that_it_was_overrun(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0};
    assert_int_equal(feed_seek(f, 1, &c), 0);
    for (uint64_t r = 1; r <= 1000; r++)
        publish(w, r, CHANGE_NODE_STATE, 100);
    assert_int_equal(next(f, &c, NULL, &record), FEED_OVERRUN);
    assert_int_equal(c.revision, 1);
    assert_int_equal(feed_seek(f, 1, &c), -ENODATA);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_record_too_big_for_the_ring_leaves_a_gap(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0};
    uint64_t nodes[(CHANGE_KIND_COUNT + 63) / 64] = {0};
    nodes[CHANGE_NODE_STATE / 64] |= 1ull << CHANGE_NODE_STATE % 64;

    publish(w, 1, CHANGE_NODE_STATE, 10);
    publish(w, 2, CHANGE_REGISTRY_VALUE, RING / 4);
    publish(w, 3, CHANGE_NODE_STATE, 10);
    assert_int_equal(feed_head_revision(f), 3);
    assert_int_equal(feed_seek(f, 1, &c), 0);
    assert_int_equal(next(f, &c, NULL, &record), FEED_RECORD);
    assert_int_equal(next(f, &c, NULL, &record), FEED_OVERRUN);
    assert_int_equal(c.revision, 2);
    /* After the journal gave it, and for those who do not want it. */
    assert_int_equal(feed_seek(f, 3, &c), 0);
    assert_int_equal(next(f, &c, NULL, &record), FEED_RECORD);
    assert_int_equal(check(&record, 3), 0);
    assert_int_equal(feed_seek(f, 2, &c), 0);
    assert_int_equal(next(f, &c, nodes, &record), FEED_RECORD);
    assert_int_equal(check(&record, 3), 0);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_chunk_ends_before_a_gap(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    uint64_t nodes[(CHANGE_KIND_COUNT + 63) / 64] = {0};
    nodes[CHANGE_NODE_STATE / 64] |= 1ull << CHANGE_NODE_STATE % 64;

    for (uint64_t r = 1; r <= 6; r++)
        publish(w, r, r == 4 ? CHANGE_REGISTRY_VALUE : CHANGE_NODE_STATE, r == 4 ? RING : 10);
    assert_int_equal(feed_seek(f, 1, &c), 0);
    assert_int_equal(feed_read(f, &c, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(c.revision, 4);
    assert_int_equal(feed_read(f, &c, NULL, RING, &chunk), FEED_OVERRUN);
    assert_int_equal(c.revision, 4);

    assert_int_equal(feed_seek(f, 1, &c), 0);
    assert_int_equal(feed_read(f, &c, nodes, RING, &chunk), FEED_RECORD);
    assert_int_equal(c.revision, 4);
    assert_int_equal(feed_read(f, &c, nodes, RING, &chunk), FEED_RECORD);
    assert_int_equal(change_peek_revision(chunk.data), 5);
    assert_int_equal(c.revision, 7);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_batch_may_be_bigger_than_the_ring(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    struct feed_cursor c;
    _cleanup_(buffer_fini) struct buffer record = {0}, batch = {0};
    assert_int_equal(feed_seek(f, 1, &c), 0);
    for (uint64_t r = 1; r <= 1000; r++)
        append(&batch, r, CHANGE_NODE_STATE, 200);
    assert_true(batch.size > 3 * RING);
    feed_publish(w, batch.data, batch.size);
    assert_int_equal(feed_head_revision(f), 1000);
    assert_int_equal(next(f, &c, NULL, &record), FEED_OVERRUN);
    assert_int_equal(feed_seek(f, 990, &c), 0);
    for (uint64_t r = 990; r <= 1000; r++) {
        assert_int_equal(next(f, &c, NULL, &record), FEED_RECORD);
        assert_int_equal(check(&record, r), 0);
    }
    assert_int_equal(next(f, &c, NULL, &record), FEED_EMPTY);
    feed_unref(f);
    feed_writer_destroy(w);
}

static void nobody_else_can_write_or_shrink_it(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    int fd = feed_writer_fd(w);
    assert_ptr_equal(mmap(NULL, 4096, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0), MAP_FAILED);
    assert_int_equal(write(fd, "x", 1), -1);
    assert_int_equal(ftruncate(fd, 0), -1);
    void *map = mmap(NULL, 4096, PROT_READ, MAP_SHARED, fd, 0);
    assert_ptr_not_equal(map, MAP_FAILED);
    assert_int_equal(mprotect(map, 4096, PROT_READ | PROT_WRITE), -1);
    munmap(map, 4096);
    feed_writer_destroy(w);
}

static void what_is_no_feed_is_refused(void **state)
{
    (void)state;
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

struct race {
    uint64_t read, overruns;
};

/* Checks that the records of a chunk are whole and in order. */
static int race_check(const struct buffer *chunk, uint64_t *expected, struct race *ret)
{
    for (size_t at = 0, size; at < chunk->size; at += size) {
        size = change_size(chunk->data + at);
        const struct buffer record = {.data = chunk->data + at, .size = size};
        uint64_t revision = change_peek_revision(record.data);
        if (size == 0 || check(&record, revision) < 0 || revision > *expected)
            return 1;
        if (revision == *expected) {
            ++*expected;
            ret->read++;
        }
    }
    return 0;
}

/* Reads up to the last record, and checks that all are whole and in order. Returns 0 if they are. */
static int race_read(struct feed *f, struct race *ret)
{
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    struct feed_cursor c;
    uint64_t expected = 1;

    if (feed_seek(f, 1, &c) < 0)
        expected = 0;
    while (expected <= RACE_RECORDS) {
        uint32_t ticket = feed_ticket(f);
        size_t max = CHANGE_ALIGNMENT << expected % 9; /* word by word, and by one call */
        enum feed_result r = expected ? feed_read(f, &c, NULL, max, &chunk) : FEED_OVERRUN;
        if (r == FEED_RECORD) {
            if (race_check(&chunk, &expected, ret) != 0)
                return 1;
        } else if (r == FEED_EMPTY) {
            feed_wait(f, ticket, UINT32_MAX, NULL);
        } else {
            if (expected && c.revision != expected)
                return 2;
            ret->overruns++;
            expected = feed_head_revision(f) + 1;
            if (expected > RACE_RECORDS)
                break;
            if (feed_seek(f, expected, &c) < 0)
                expected = 0;
        }
    }
    return 0;
}

static void race_write(struct feed_writer *w)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    for (uint64_t r = 1; r <= RACE_RECORDS;) {
        buffer_clear(&b);
        for (uint64_t n = r % 7 + 1; n > 0 && r <= RACE_RECORDS; n--, r++)
            append(&b, r, CHANGE_RESOURCE_STATE, r * 31 % 900);
        feed_publish(w, b.data, b.size);
    }
}

static void processes_read_beside_a_fast_writer(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed_wake_word *word;
    assert_int_equal(feed_wake_word_open(w, USER, &word), 0);
    pid_t readers[3];
    int ready[2];
    assert_int_equal(pipe(ready), 0);
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        readers[i] = fork();
        if (readers[i] == 0) {
            prctl(PR_SET_PDEATHSIG, SIGKILL);
            struct feed *f = NULL;
            struct race result = {0};
            if (try_to_open(w, &f) < 0 || write(ready[1], "r", 1) != 1)
                _exit(9);
            int r = race_read(f, &result);
            _exit(r ? r : result.read == 0 ? 8 : 0);
        }
    }
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        char c;
        assert_int_equal(read(ready[0], &c, 1), 1);
    }
    race_write(w);
    for (size_t i = 0; i < ARRAY_SIZE(readers); i++) {
        int status = 0;
        assert_int_equal(waitpid(readers[i], &status, 0), readers[i]);
        assert_true(WIFEXITED(status));
        assert_int_equal(WEXITSTATUS(status), 0);
    }
    close(ready[0]);
    close(ready[1]);
    feed_writer_destroy(w);
}

static void *race_thread(void *f)
{
    struct race result = {0};
    int r = race_read(f, &result);
    return (void *)(intptr_t)r;
}

static void threads_share_one_mapping(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    pthread_t threads[2];
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++)
        assert_int_equal(pthread_create(&threads[i], NULL, race_thread, f), 0);
    race_write(w);
    for (size_t i = 0; i < ARRAY_SIZE(threads); i++) {
        void *r = NULL;
        pthread_join(threads[i], &r);
        assert_null(r);
    }
    feed_unref(f);
    feed_writer_destroy(w);
}

static void a_chunk_is_returned_only_with_a_wanted_kind(void **state)
{
    (void)state;
    struct feed_writer *w;
    assert_int_equal(feed_writer_create(RING, &w), 0);
    struct feed *f = open_reader(w);
    _cleanup_(buffer_fini) struct buffer chunk = {0};
    for (unsigned published = 1; published < CHANGE_KIND_COUNT; published++) {
        publish(w, published, published, 8);
        for (unsigned wanted = 1; wanted < CHANGE_KIND_COUNT; wanted++) {
            uint64_t kinds[(CHANGE_KIND_COUNT + 63) / 64] = {0};
            struct feed_cursor c;
            kinds[wanted / 64] = 1ull << wanted % 64;
            assert_int_equal(feed_seek(f, published, &c), 0);
            assert_int_equal(feed_read(f, &c, kinds, RING, &chunk),
                             wanted == published ? FEED_RECORD : FEED_EMPTY);
            assert_int_equal(c.revision, published + 1);
        }
    }
    feed_unref(f);
    feed_writer_destroy(w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(every_record_arrives_in_order),
        cmocka_unit_test(a_reader_sees_only_its_kinds),
        cmocka_unit_test(a_chunk_is_returned_only_with_a_wanted_kind),
        cmocka_unit_test(a_chunk_is_whole_records_in_order),
        cmocka_unit_test(a_chunk_stays_good_when_the_ring_is_overrun),
        cmocka_unit_test(any_revision_still_held_is_found),
        cmocka_unit_test(a_slow_reader_learns_that_it_was_overrun),
        cmocka_unit_test(a_record_too_big_for_the_ring_leaves_a_gap),
        cmocka_unit_test(a_chunk_ends_before_a_gap),
        cmocka_unit_test(a_batch_may_be_bigger_than_the_ring),
        cmocka_unit_test(nobody_else_can_write_or_shrink_it),
        cmocka_unit_test(what_is_no_feed_is_refused),
        cmocka_unit_test(processes_read_beside_a_fast_writer),
        cmocka_unit_test(threads_share_one_mapping),
    };
    return cmocka_run_group_tests_name("feed", tests, NULL, NULL);
}
