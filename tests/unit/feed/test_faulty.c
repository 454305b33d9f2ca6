/* SPDX-License-Identifier: MIT */
/* A reader of a feed whose writer breaks the rules of feed/layout.h, and the resources of both sides. */
#include <fcntl.h>
#include <sys/mman.h>

#include "fixture.h"
#include "support/count.h"

#define RECORD 192 /* size of a record without a payload */
#define SEALS (F_SEAL_SHRINK | F_SEAL_GROW)

/* A writable copy of a feed with the revisions 1 to 3. */
struct forgery {
    int fd;
    struct feed_page *page;
    uint64_t *index;
    uint8_t *ring;
    struct feed *feed; /* NULL until it is opened */
};

static struct forgery forge(size_t extra_bytes, int seals)
{
    const size_t size = feed_map_size(RING);
    struct forgery f = {.fd = memfd_create("forgery", MFD_CLOEXEC | MFD_ALLOW_SEALING)};
    start_feed(RING, 0);
    for (uint64_t revision = 1; revision <= 3; revision++)
        publish(revision, CHANGE_GROUP_STATE, 0);
    assert_return_code(ftruncate(f.fd, (off_t)(size + extra_bytes)), errno);
    assert_return_code(fcntl(f.fd, F_ADD_SEALS, seals), errno);
    uint8_t *map = mmap(NULL, size, PROT_READ | PROT_WRITE, MAP_SHARED, f.fd, 0);
    assert_int_equal(pread(feed_writer_fd(writer), map, size, 0), size);
    tear_down(NULL);
    f.page = (void *)map;
    f.index = (void *)(map + FEED_PAGE);
    f.ring = map + feed_ring_offset(RING);
    assert_int_equal(f.page->head, 3 * RECORD);
    return f;
}

static struct forgery forge_and_open(void)
{
    struct forgery f = forge(0, SEALS);
    assert_int_equal(feed_open(f.fd, -1, &f.feed), 0);
    return f;
}

static void forgery_fini(struct forgery *f)
{
    feed_unref(f->feed);
    munmap(f->page, feed_map_size(RING));
    close(f->fd);
}

static void expect_refusal(struct forgery f)
{
    assert_int_equal(feed_open(f.fd, -1, &f.feed), -EBADMSG);
    forgery_fini(&f);
}

static void test_each_number_of_the_page_is_checked(void **)
{
    static const size_t fields[] = {offsetof(struct feed_page, magic),
                                    offsetof(struct feed_page, version),
                                    offsetof(struct feed_page, index_size)};
    for (size_t i = 0; i < ARRAY_SIZE(fields); i++) {
        const struct forgery f = forge(0, SEALS);
        ((uint8_t *)f.page)[fields[i]]++;
        expect_refusal(f);
    }
    expect_refusal(forge(FEED_PAGE, SEALS));
    expect_refusal(forge(0, F_SEAL_GROW));
    expect_refusal(forge(0, F_SEAL_SHRINK));
    const struct forgery odd = forge(CHANGE_ALIGNMENT, SEALS);
    odd.page->ring_size += CHANGE_ALIGNMENT;
    expect_refusal(odd);
}

static void test_an_empty_wake_word_is_refused(void **)
{
    _cleanup_(forgery_fini) struct forgery f = forge(0, SEALS);
    _cleanup_close_ int word = memfd_create("forgery", MFD_CLOEXEC | MFD_ALLOW_SEALING);
    assert_return_code(fcntl(word, F_ADD_SEALS, SEALS), errno);
    assert_int_equal(feed_open(f.fd, word, &f.feed), -EBADMSG);
    assert_int_equal(feed_open(f.fd, -1, &f.feed), 0);
    assert_int_equal(feed_ticket(f.feed), 0);
}

/* Reads from the start. Returns the result, and checks the revision at which the reader stops. */
static enum feed_result read_until(const struct forgery *f, uint64_t revision)
{
    struct feed_cursor c = {.revision = 1};
    enum feed_result r;
    while ((r = feed_read(f->feed, &c, NULL, RING, &chunk)) == FEED_RECORD)
        ;
    assert_int_equal(c.revision, revision);
    return r;
}

static void test_a_reader_stops_before_a_record_that_cannot_be(void **)
{
    static const struct feed_filler wrong[] = {
        {0}, /* neither a record nor a filler */
        {FEED_FILLER, 0},
        {FEED_FILLER, RECORD + 8},
        {FEED_FILLER, 2 * RECORD + CHANGE_ALIGNMENT},
    };
    for (size_t i = 0; i < ARRAY_SIZE(wrong); i++) {
        _cleanup_(forgery_fini) struct forgery f = forge_and_open();
        assert_int_equal(read_until(&f, 4), FEED_EMPTY);
        memcpy(f.ring + RECORD, &wrong[i], sizeof(wrong[i]));
        assert_int_equal(read_until(&f, 2), FEED_OVERRUN);
    }
}

static void test_a_reader_skips_no_revision(void **)
{
    _cleanup_(forgery_fini) struct forgery f = forge_and_open();
    change_put_revision(f.ring + RECORD, 3, 3, true);
    assert_int_equal(read_until(&f, 2), FEED_OVERRUN);
    f.page->head -= 8;
    assert_int_equal(read_until(&f, 1), FEED_OVERRUN);
}

static void test_a_reader_is_overrun_by_the_first_reserved_byte(void **)
{
    _cleanup_(forgery_fini) struct forgery f = forge_and_open();
    assert_int_equal(f.page->reserved, f.page->head);
    f.page->reserved = RING;
    assert_int_equal(feed_seek(f.feed, 2, &cursor), 0);
    assert_int_equal(read_until(&f, 4), FEED_EMPTY);
    f.page->reserved++;
    assert_int_equal(feed_seek(f.feed, 2, &cursor), -ENODATA);
    assert_int_equal(read_until(&f, 1), FEED_OVERRUN);
}

static void test_a_wrong_index_finds_nothing(void **)
{
    _cleanup_(forgery_fini) struct forgery f = forge_and_open();
    const uint64_t positions[] = {8, CHANGE_ALIGNMENT, 3 * RECORD, FEED_NO_POSITION};
    assert_int_equal(f.index[1], FEED_NO_POSITION);
    memcpy(f.ring + 3 * RECORD, f.ring, RECORD); /* not published yet */
    for (size_t i = 0; i < ARRAY_SIZE(positions); i++) {
        f.index[0] = positions[i];
        assert_int_equal(feed_seek(f.feed, 2, &cursor), -ENODATA);
    }
}

static void test_a_large_chunk_needs_no_descriptor(void **)
{
    _cleanup_(buffer_fini) struct buffer record = {0};
    start_feed(RING, 0);
    seek(1);
    append(&record, 1, CHANGE_GROUP_STATE, RING / 4 - RECORD); /* the largest that the ring takes */
    feed_publish(writer, record.data, record.size);
    assert_return_code(close(feed->fd.number), errno); /* as a program that calls closefrom() */
    assert_int_equal(feed_read(feed, &cursor, NULL, RING, &chunk), FEED_RECORD);
    assert_int_equal(chunk.size, RING / 4);
    assert_memory_equal(chunk.data, record.data, record.size);
}

/* Returns the number of descriptors, and of mappings of shared memory. */
static size_t count_resources(void)
{
    char line[512];
    size_t count = count_descriptors();
    FILE *maps = fopen("/proc/self/maps", "re");
    while (fgets(line, sizeof(line), maps))
        count += strstr(line, "/memfd:") != NULL;
    fclose(maps);
    return count;
}

static void test_no_descriptor_or_mapping_is_left(void **)
{
    const size_t before = count_resources();
    struct feed_wake_word *words[3];
    struct feed *f = NULL;
    assert_int_equal(feed_writer_create(RING, &writer), 0);
    for (uint32_t user = 0; user < ARRAY_SIZE(words); user++)
        assert_int_equal(feed_wake_word_open(writer, user, &words[user]), 0);
    feed_wake_word_close(words[0]);
    feed_wake_word_close(words[1]);
    assert_int_equal(count_resources(), before + 4);
    assert_int_equal(try_to_open(&f), 0);
    feed_unref(feed_ref(f));
    assert_int_equal(feed_head_revision(f), 0);
    feed_unref(f);
    feed_writer_destroy(TAKE_PTR(writer));
    const struct forgery wrong = forge(0, SEALS);
    assert_int_equal(feed_open(wrong.fd, STDOUT_FILENO, &f), -EBADMSG);
    wrong.page->magic++;
    expect_refusal(wrong);
    assert_int_equal(count_resources(), before);
}

#define TEST(name) cmocka_unit_test_teardown(name, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_each_number_of_the_page_is_checked),
        TEST(test_an_empty_wake_word_is_refused),
        TEST(test_a_reader_stops_before_a_record_that_cannot_be),
        TEST(test_a_reader_skips_no_revision),
        TEST(test_a_reader_is_overrun_by_the_first_reserved_byte),
        TEST(test_a_wrong_index_finds_nothing),
        TEST(test_a_large_chunk_needs_no_descriptor),
        TEST(test_no_descriptor_or_mapping_is_left),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
