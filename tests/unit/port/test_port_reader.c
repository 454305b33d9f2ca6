/* SPDX-License-Identifier: MIT */
#include "base/error.h"
#include "history.h"
#include "port/reader.h"

/* A port's reader on a real feed, which is small, and a journal in memory that has everything. */

#define RING (64u << 10)
#define CLOSED 7 /* a handle that a test may close */

struct node {
    struct feed_writer *writer;
    struct feed *feed;
    struct buffer journal;
    uint64_t last;
};

static struct node here, other;
static struct port_reader reader;
static struct {
    unsigned count;
    uint64_t from;   /* of the last fetch */
    uint32_t number; /* of the last fetch */
    uint32_t error;  /* result of beginning a fetch */
} fetches;

static uint32_t fetch(struct port_reader *, uint64_t from, uint32_t number)
{
    fetches.count++;
    fetches.from = from;
    fetches.number = number;
    return fetches.error;
}

static void start_node(struct node *n)
{
    *n = (struct node){0};
    assert_int_equal(feed_writer_create(RING, &n->writer), 0);
    assert_int_equal(feed_open(feed_writer_fd(n->writer), -1, &n->feed), 0);
}

static void stop_node(struct node *n)
{
    feed_unref(n->feed);
    feed_writer_destroy(n->writer);
    buffer_fini(&n->journal);
}

static void start(size_t max_chunk)
{
    memset(&fetches, 0, sizeof(fetches));
    start_node(&here);
    start_node(&other);
    port_reader_init(&reader, here.feed, max_chunk, fetch);
    start_port(PORT_V1);
    add((struct port_registration){.v1_flags = HANDLE_CLOSE, .key = CLOSED, .owner = CLOSED});
    add((struct port_registration){.v1_flags = RESOURCE_STATE});
}

static int stop(void **state)
{
    port_reader_fini(&reader);
    stop_node(&here);
    stop_node(&other);
    return stop_port(state);
}

static void publish_kind(struct node *n, unsigned count, enum change_kind kind)
{
    for (unsigned i = 0; i < count; i++) {
        const size_t before = n->journal.size;
        n->last++;
        const struct change c = {.kind = kind,
                                 .revision = n->last,
                                 .transaction = n->last,
                                 .last = true,
                                 .object_id = "r",
                                 .name = "r"};
        assert_int_equal(change_encode(&c, &n->journal), 0);
        feed_publish(n->writer, n->journal.data + before, n->journal.size - before);
    }
}

static void publish(struct node *n, unsigned count)
{
    publish_kind(n, count, CHANGE_RESOURCE_STATE);
}

/* The journal's answer: records from..until; those before `kept` are gone. */
static bool answer(uint32_t number, uint64_t until, uint64_t kept)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    for (size_t at = 0; at < here.journal.size; at += change_size(here.journal.data + at)) {
        const uint8_t *record = here.journal.data + at;
        uint64_t revision = change_peek_revision(record);
        if (revision >= fetches.from && revision >= kept && revision <= until)
            buffer_append(&records, record, change_size(record));
    }
    return port_reader_fetched(&reader, number, 0, &records, kept);
}

static void expect_revisions(uint64_t from, uint64_t to)
{
    struct port_notification n;
    for (uint64_t r = from; r <= to; r++) {
        assert_int_equal(port_peek(port, &reader.source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.change.revision, r);
        port_consume(port);
    }
}

static void expect_result(enum port_result result, uint32_t error)
{
    struct port_notification n;
    assert_int_equal(port_peek(port, &reader.source, &n), result);
    assert_int_equal(reader.error, error);
}

/* Leaves the reader waiting for its first fetch. */
static void start_behind_the_feed(void)
{
    start(4096);
    publish(&here, 3000);
    expect_result(PORT_UNAVAILABLE, 0);
}

/* A close comes only when the port has everything from before it. */
static void expect_close(void)
{
    struct port_notification n;
    assert_int_equal(port_peek(port, &reader.source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.v1_flag, HANDLE_CLOSE);
    port_consume(port);
}

static void the_feed_is_enough_for_a_fast_reader(void **state)
{
    for (size_t max = CHANGE_ALIGNMENT; max <= 32u << 10; max *= 8) {
        start(max);
        expect_result(PORT_EMPTY, 0);
        for (unsigned round = 1; round <= 40; round++) {
            publish(&here, 50);
            expect_revisions(round * 50 - 49, round * 50);
            expect_result(PORT_EMPTY, 0);
        }
        assert_int_equal(fetches.count, 0);
        assert_null(reader.records.data); /* a port that waits holds no memory */
        stop(state);
    }
}

static void a_slow_reader_goes_on_in_the_journal_and_returns(void **)
{
    start_behind_the_feed();
    expect_result(PORT_UNAVAILABLE, 0); /* one fetch at a time */
    assert_int_equal(fetches.count, 1);
    assert_int_equal(fetches.from, 1);
    assert_false(answer(fetches.number - 1, 10, 1)); /* the reader does not wait for this number */
    expect_result(PORT_UNAVAILABLE, 0);
    assert_true(answer(fetches.number, 2000, 1));
    expect_revisions(1, 2000);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.from, 2001);
    assert_true(answer(fetches.number, 2999, 1));
    expect_revisions(2001, 3000); /* the last one is from the feed */
    expect_result(PORT_EMPTY, 0);
    assert_int_equal(fetches.count, 2);
}

static void what_the_journal_has_lost_is_counted(void **)
{
    start_behind_the_feed();
    assert_true(answer(fetches.number, 3000, 2500));
    expect_revisions(2500, 3000);
    assert_int_equal(port->lost, 2499);
    expect_result(PORT_EMPTY, 0);
}

static void a_failed_fetch_is_repeated_when_the_owner_says_so(void **)
{
    _cleanup_(buffer_fini) struct buffer part = {0}; /* that was read before the error */
    start_behind_the_feed();
    buffer_append(&part, here.journal.data, change_size(here.journal.data));
    assert_true(port_reader_fetched(&reader, fetches.number, ERR_IO_DEVICE, &part, 1000));
    expect_result(PORT_UNAVAILABLE, ERR_IO_DEVICE);
    expect_result(PORT_UNAVAILABLE, ERR_IO_DEVICE);
    assert_int_equal(fetches.count, 1);
    port_reader_retry(&reader);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.count, 2);
    assert_true(answer(fetches.number, 3000, 1));
    expect_revisions(1, 3000);
}

/* A peeked change is held when the feed overwrites it. */
static void a_peeked_change_outlives_the_ring(void **)
{
    struct port_notification n;
    start(4096);
    publish(&here, 1);
    assert_int_equal(port_peek(port, &reader.source, &n), PORT_NOTIFICATION);
    publish(&here, 3000);
    expect_revisions(1, 1);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.from, 2);
}

/* The journal is ahead of the feed. While the owner does not know yet whether a handle was closed
 * before the changes that are new to it, they are held back. */
static void unpublished_changes_are_held_back_on_request(void **)
{
    start_behind_the_feed();
    struct change c = {
        .kind = CHANGE_RESOURCE_STATE, .revision = 3001, .object_id = "r", .name = "r"};
    assert_int_equal(change_encode(&c, &here.journal), 0);
    assert_true(answer(fetches.number, 3001, 1));
    reader.published_only = true;
    expect_revisions(1, 3000);
    expect_result(PORT_UNAVAILABLE, 0);
    reader.published_only = false;
    expect_revisions(3001, 3001);
}

/* The journal is ahead of the feed, and its chunk ends after the first of two changes. */
static void test_the_middle_of_a_transaction_is_no_end(void **)
{
    const void *record;
    size_t size;
    uint64_t next;
    start_behind_the_feed();
    const size_t before = here.journal.size;
    struct change c = {.kind = CHANGE_RESOURCE_STATE, .transaction = 3001};
    for (c.revision = 3001; c.revision <= 3002; c.revision++, c.last = true)
        assert_int_equal(change_encode(&c, &here.journal), 0);
    assert_true(answer(fetches.number, 3001, 1));
    expect_revisions(1, 3001);
    struct port_source *s = &reader.source;
    assert_int_equal(s->methods->next(s, 3002, port->kinds, &record, &size, &next), SOURCE_BEHIND);
    feed_publish(here.writer, here.journal.data + before, here.journal.size - before);
    expect_revisions(3002, 3002);
    assert_int_equal(s->methods->next(s, 3003, port->kinds, &record, &size, &next), SOURCE_EMPTY);
}

/* A chunk that is held counts; then the port waits for what the other node is still to get. */
static void a_node_that_is_behind_is_waited_for(void **)
{
    start(32u << 10);
    publish(&here, 100);
    expect_revisions(1, 10); /* all 100 are in the chunk */
    publish(&other, 50);
    port_reader_set_feed(&reader, other.feed);
    expect_revisions(11, 100);
    expect_result(PORT_EMPTY, 0);
    publish(&other, 55);
    expect_revisions(101, 105);
}

static void a_close_waits_for_what_the_other_node_lacks(void **)
{
    start(CHANGE_ALIGNMENT);
    publish(&here, 100);
    expect_revisions(1, 10);
    publish(&other, 50);
    port_reader_set_feed(&reader, other.feed);
    port_handle_closed(port, CLOSED, port_reader_end(&reader));
    expect_revisions(11, 50);
    expect_result(PORT_EMPTY, 0);
    publish(&other, 49);
    expect_revisions(51, 99);
    expect_result(PORT_EMPTY, 0);
    publish(&other, 1);
    expect_revisions(100, 100);
    expect_close();
    expect_result(PORT_EMPTY, 0);
}

/* The revisions continue, but the feed is new: the port has another position in it. */
static void a_restarted_service_is_read_on(void **)
{
    start(4096);
    publish(&here, 100);
    expect_revisions(1, 100);
    expect_result(PORT_EMPTY, 0);
    feed_writer_begin(other.writer, 100);
    other.last = 100;
    port_reader_set_feed(&reader, other.feed);
    publish(&other, 50);
    expect_revisions(101, 150);
    expect_result(PORT_EMPTY, 0);
    assert_int_equal(fetches.count, 0);
}

static void a_new_history_is_reported_and_read(void **)
{
    struct port_notification n;
    uint64_t position;
    start(32u << 10);
    publish(&here, 100);
    expect_revisions(1, 10);
    assert_true(port_position(port, &position));
    assert_int_equal(position, 10);
    publish(&other, 50);
    port->report_lost = true;
    port_begin_history(port, 51);
    port_reader_begin_history(&reader, other.feed);
    assert_false(port_position(port, &position));
    assert_int_equal(port_peek(port, &reader.source, &n), PORT_NOTIFICATION);
    assert_true(n.new_history);
    port_consume(port);
    assert_true(port_position(port, &position));
    assert_int_equal(position, 50);
    expect_result(PORT_EMPTY, 0);
    publish(&other, 5);
    expect_revisions(51, 55);
    port_handle_closed(port, CLOSED, port_reader_end(&reader));
    expect_close(); /* it waits for nothing of the old one */
}

static void test_unwanted_changes_are_fetched_once(void **)
{
    start(4096);
    publish_kind(&here, 3000, CHANGE_GROUP_STATE);
    publish(&here, 1);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_true(answer(fetches.number, 1000, 1));
    assert_false(answer(fetches.number, 1000, 1));
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.from, 1001);
    assert_int_equal(port->revision, 1001);
    assert_true(answer(fetches.number, 2990, 1));
    expect_revisions(3001, 3001);
    publish_kind(&here, 10, CHANGE_GROUP_STATE);
    expect_result(PORT_EMPTY, 0);
    assert_int_equal(port->revision, 3012);
    assert_int_equal(port->lost, 0);
    assert_int_equal(fetches.count, 2);
}

static void test_an_empty_answer_causes_no_fetch_at_once(void **)
{
    start_behind_the_feed();
    assert_true(answer(fetches.number, 0, 1));
    expect_result(PORT_EMPTY, 0);
    assert_int_equal(fetches.count, 1);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.count, 2);
    assert_int_equal(fetches.from, 1);
}

static void test_a_fetch_that_is_given_up_is_repeated(void **state)
{
    for (int way = 0; way < 3; way++) {
        start_behind_the_feed();
        if (way == 0)
            port_reader_retry(&reader);
        else if (way == 1)
            port_reader_set_feed(&reader, here.feed);
        else
            port_reader_begin_history(&reader, here.feed);
        assert_false(answer(fetches.number, 10, 1));
        expect_result(PORT_UNAVAILABLE, 0);
        assert_int_equal(fetches.count, 2);
        assert_true(port_reader_fetched(&reader, fetches.number, ERR_TIMEOUT, NULL, 0));
        expect_result(PORT_UNAVAILABLE, ERR_TIMEOUT);
        port_reader_retry(&reader);
        assert_int_equal(reader.error, 0);
        stop(state);
    }
}

static void test_a_fetch_that_cannot_begin_is_tried_again(void **)
{
    start(4096);
    fetches.error = ERR_NOT_ENOUGH_MEMORY;
    publish(&here, 3000);
    expect_result(PORT_UNAVAILABLE, ERR_NOT_ENOUGH_MEMORY);
    fetches.error = 0;
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.count, 2);
}

static void test_a_record_that_is_cut_short_is_not_read(void **)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    start_behind_the_feed();
    buffer_append(&records, here.journal.data,
                  3 * change_size(here.journal.data) - CHANGE_ALIGNMENT);
    assert_true(port_reader_fetched(&reader, fetches.number, 0, &records, 1));
    expect_revisions(1, 2);
    expect_result(PORT_UNAVAILABLE, 0);
    assert_int_equal(fetches.from, 3);
    assert_int_equal(port->lost, 0);
}

static void test_a_close_follows_the_last_expected_change(void **)
{
    start(4096);
    publish(&here, 1);
    reader.expected = 3;
    port_handle_closed(port, CLOSED, 5);
    expect_revisions(1, 1);
    expect_result(PORT_EMPTY, 0);
    publish(&here, 1);
    expect_revisions(2, 2);
    expect_close();
}

#define TEST(name) cmocka_unit_test_teardown(name, stop)

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_feed_is_enough_for_a_fast_reader),
        TEST(a_slow_reader_goes_on_in_the_journal_and_returns),
        TEST(what_the_journal_has_lost_is_counted),
        TEST(a_failed_fetch_is_repeated_when_the_owner_says_so),
        TEST(a_peeked_change_outlives_the_ring),
        TEST(unpublished_changes_are_held_back_on_request),
        TEST(test_the_middle_of_a_transaction_is_no_end),
        TEST(a_node_that_is_behind_is_waited_for),
        TEST(a_close_waits_for_what_the_other_node_lacks),
        TEST(a_restarted_service_is_read_on),
        TEST(a_new_history_is_reported_and_read),
        TEST(test_unwanted_changes_are_fetched_once),
        TEST(test_an_empty_answer_causes_no_fetch_at_once),
        cmocka_unit_test(test_a_fetch_that_is_given_up_is_repeated),
        TEST(test_a_fetch_that_cannot_begin_is_tried_again),
        TEST(test_a_record_that_is_cut_short_is_not_read),
        TEST(test_a_close_follows_the_last_expected_change),
    };
    return cmocka_run_group_tests_name("port-reader", tests, NULL, NULL);
}
