/* SPDX-License-Identifier: MIT */
#include <stdlib.h>

#include "base/error.h"
#include "history.h"
#include "port/reader.h"

/* A port's reader on a real feed, which is small, and a journal in memory that has everything. */

#define RING (64u << 10)
#define CLOSED 7 /* a handle that a test may close */

struct fixture {
    struct feed_writer *writer;
    struct feed *feed;
    struct buffer journal;
    uint64_t last;
    struct port *port;
    struct port_reader reader;
    unsigned fetches;
    uint64_t from; /* of the last fetch */
    uint32_t number;
};

static uint32_t fetch(struct port_reader *r, uint64_t from, uint32_t number)
{
    struct fixture *w = container_of(r, struct fixture, reader);
    w->fetches++;
    w->from = from;
    w->number = number;
    return 0;
}

static void start(struct fixture *w, size_t max_chunk)
{
    *w = (struct fixture){0};
    assert_int_equal(feed_writer_create(RING, &w->writer), 0);
    assert_int_equal(feed_open(feed_writer_fd(w->writer), -1, &w->feed), 0);
    port_reader_init(&w->reader, w->feed, max_chunk, fetch);
    w->port = make(PORT_V1, 1);
    const struct port_registration registrations[] = {
        {.v1_flags = HANDLE_CLOSE, .key = CLOSED, .owner = CLOSED, .from = 1},
        {.v1_flags = RESOURCE_STATE, .from = 1}};
    assert_int_equal(port_add(w->port, registrations, ARRAY_SIZE(registrations)), 0);
}

static void end(struct fixture *w)
{
    port_reader_fini(&w->reader);
    port_destroy(w->port);
    feed_unref(w->feed);
    feed_writer_destroy(w->writer);
    buffer_fini(&w->journal);
}

static void publish(struct fixture *w, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        size_t before = w->journal.size;
        struct change c = {.kind = CHANGE_RESOURCE_STATE,
                           .revision = ++w->last,
                           .transaction = w->last,
                           .object_id = "r",
                           .name = "r"};
        assert_int_equal(change_encode(&c, &w->journal), 0);
        feed_publish(w->writer, w->journal.data + before, w->journal.size - before);
    }
}

/* The journal's answer: records from..until; those before `kept` are gone. */
static bool answer(struct fixture *w, uint32_t number, uint64_t until, uint64_t kept)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    for (size_t at = 0; at < w->journal.size; at += change_size(w->journal.data + at)) {
        const uint8_t *record = w->journal.data + at;
        uint64_t revision = change_peek_revision(record);
        if (revision >= w->from && revision >= kept && revision <= until)
            buffer_append(&records, record, change_size(record));
    }
    return port_reader_fetched(&w->reader, number, 0, &records, kept);
}

static void expect_revisions(struct fixture *w, uint64_t from, uint64_t to)
{
    struct port_notification n;
    for (uint64_t r = from; r <= to; r++) {
        assert_int_equal(port_peek(w->port, &w->reader.source, &n), PORT_NOTIFICATION);
        assert_int_equal(n.change.revision, r);
        port_consume(w->port);
    }
}

static void expect_result(struct fixture *w, enum port_result result, uint32_t error)
{
    struct port_notification n;
    assert_int_equal(port_peek(w->port, &w->reader.source, &n), result);
    assert_int_equal(w->reader.error, error);
}

/* A close comes only when the port has everything from before it. */
static void expect_close(struct fixture *w)
{
    struct port_notification n;
    assert_int_equal(port_peek(w->port, &w->reader.source, &n), PORT_NOTIFICATION);
    assert_int_equal(n.v1_flag, HANDLE_CLOSE);
    port_consume(w->port);
}

static void the_feed_is_enough_for_a_fast_reader(void **state)
{
    (void)state;
    for (size_t max = CHANGE_ALIGNMENT; max <= 32u << 10; max *= 8) {
        struct fixture w;
        start(&w, max);
        expect_result(&w, PORT_EMPTY, 0);
        for (unsigned round = 1; round <= 40; round++) {
            publish(&w, 50);
            expect_revisions(&w, round * 50 - 49, round * 50);
            expect_result(&w, PORT_EMPTY, 0);
        }
        assert_int_equal(w.fetches, 0);
        assert_null(w.reader.records.data); /* a port that waits holds no memory */
        end(&w);
    }
}

static void a_slow_reader_goes_on_in_the_journal_and_returns(void **state)
{
    (void)state;
    struct fixture w;
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    expect_result(&w, PORT_UNAVAILABLE, 0); /* one fetch at a time */
    assert_int_equal(w.fetches, 1);
    assert_int_equal(w.from, 1);
    assert_false(answer(&w, w.number - 1, 10, 1)); /* the reader does not wait for this number */
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_true(answer(&w, w.number, 2000, 1));
    expect_revisions(&w, 1, 2000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.from, 2001);
    assert_true(answer(&w, w.number, 2999, 1));
    expect_revisions(&w, 2001, 3000); /* the last one is from the feed */
    expect_result(&w, PORT_EMPTY, 0);
    assert_int_equal(w.fetches, 2);
    end(&w);
}

static void what_the_journal_has_lost_is_counted(void **state)
{
    (void)state;
    struct fixture w;
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_true(answer(&w, w.number, 3000, 2500));
    expect_revisions(&w, 2500, 3000);
    assert_int_equal(w.port->lost, 2499);
    expect_result(&w, PORT_EMPTY, 0);
    end(&w);
}

static void a_failed_fetch_is_repeated_when_the_owner_says_so(void **state)
{
    (void)state;
    struct fixture w;
    _cleanup_(buffer_fini) struct buffer part = {0}; /* that was read before the error */
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    buffer_append(&part, w.journal.data, change_size(w.journal.data));
    assert_true(port_reader_fetched(&w.reader, w.number, ERR_IO_DEVICE, &part, 1000));
    expect_result(&w, PORT_UNAVAILABLE, ERR_IO_DEVICE);
    expect_result(&w, PORT_UNAVAILABLE, ERR_IO_DEVICE);
    assert_int_equal(w.fetches, 1);
    port_reader_retry(&w.reader);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.fetches, 2);
    assert_true(answer(&w, w.number, 3000, 1));
    expect_revisions(&w, 1, 3000);
    end(&w);
}

/* A peeked change is held when the feed overwrites it. */
static void a_peeked_change_outlives_the_ring(void **state)
{
    (void)state;
    struct fixture w;
    struct port_notification n;
    start(&w, 4096);
    publish(&w, 1);
    assert_int_equal(port_peek(w.port, &w.reader.source, &n), PORT_NOTIFICATION);
    publish(&w, 3000);
    expect_revisions(&w, 1, 1);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.from, 2);
    end(&w);
}

/* The journal is ahead of the feed. While the owner does not know yet whether a handle was closed
 * before the changes that are new to it, they are held back. */
static void unpublished_changes_are_held_back_on_request(void **state)
{
    (void)state;
    struct fixture w;
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    struct change c = {
        .kind = CHANGE_RESOURCE_STATE, .revision = 3001, .object_id = "r", .name = "r"};
    assert_int_equal(change_encode(&c, &w.journal), 0);
    assert_true(answer(&w, w.number, 3001, 1));
    w.reader.published_only = true;
    expect_revisions(&w, 1, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    w.reader.published_only = false;
    expect_revisions(&w, 3001, 3001);
    end(&w);
}

/* A chunk that is held counts; then the port waits for what the other node is still to get. */
static void a_node_that_is_behind_is_waited_for(void **state)
{
    (void)state;
    struct fixture w, other;
    start(&w, 32u << 10);
    start(&other, 4096);
    publish(&w, 100);
    expect_revisions(&w, 1, 10); /* all 100 are in the chunk */
    publish(&other, 50);
    port_reader_set_feed(&w.reader, other.feed);
    expect_revisions(&w, 11, 100);
    expect_result(&w, PORT_EMPTY, 0);
    publish(&other, 55);
    expect_revisions(&w, 101, 105);
    end(&w);
    end(&other);
}

static void a_close_waits_for_what_the_other_node_lacks(void **state)
{
    (void)state;
    struct fixture w, other;
    start(&w, CHANGE_ALIGNMENT);
    start(&other, CHANGE_ALIGNMENT);
    publish(&w, 100);
    expect_revisions(&w, 1, 10);
    publish(&other, 50);
    port_reader_set_feed(&w.reader, other.feed);
    port_handle_closed(w.port, CLOSED, port_reader_end(&w.reader));
    expect_revisions(&w, 11, 50);
    expect_result(&w, PORT_EMPTY, 0);
    publish(&other, 49);
    expect_revisions(&w, 51, 99);
    expect_result(&w, PORT_EMPTY, 0);
    publish(&other, 1);
    expect_revisions(&w, 100, 100);
    expect_close(&w);
    expect_result(&w, PORT_EMPTY, 0);
    end(&w);
    end(&other);
}

/* The revisions continue, but the feed is new: the port has another position in it. */
static void a_restarted_service_is_read_on(void **state)
{
    (void)state;
    struct fixture w, after;
    start(&w, 4096);
    start(&after, 4096);
    publish(&w, 100);
    expect_revisions(&w, 1, 100);
    expect_result(&w, PORT_EMPTY, 0);
    feed_writer_begin(after.writer, 100);
    after.last = 100;
    port_reader_set_feed(&w.reader, after.feed);
    publish(&after, 50);
    expect_revisions(&w, 101, 150);
    expect_result(&w, PORT_EMPTY, 0);
    assert_int_equal(w.fetches, 0);
    end(&w);
    end(&after);
}

static void a_new_history_is_reported_and_read(void **state)
{
    (void)state;
    struct fixture w, other;
    struct port_notification n;
    uint64_t position;
    start(&w, 32u << 10);
    start(&other, 4096);
    publish(&w, 100);
    expect_revisions(&w, 1, 10);
    assert_true(port_position(w.port, &position));
    assert_int_equal(position, 10);
    publish(&other, 50);
    w.port->report_lost = true;
    port_begin_history(w.port, 51);
    port_reader_begin_history(&w.reader, other.feed);
    assert_false(port_position(w.port, &position));
    assert_int_equal(port_peek(w.port, &w.reader.source, &n), PORT_NOTIFICATION);
    assert_true(n.new_history);
    port_consume(w.port);
    assert_true(port_position(w.port, &position));
    assert_int_equal(position, 50);
    expect_result(&w, PORT_EMPTY, 0);
    publish(&other, 5);
    expect_revisions(&w, 51, 55);
    port_handle_closed(w.port, CLOSED, port_reader_end(&w.reader));
    expect_close(&w); /* it waits for nothing of the old one */
    end(&w);
    end(&other);
}

static void publish_unwanted(struct fixture *w, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        const size_t before = w->journal.size;
        const struct change c = {.kind = CHANGE_GROUP_STATE, .revision = ++w->last};
        assert_int_equal(change_encode(&c, &w->journal), 0);
        feed_publish(w->writer, w->journal.data + before, w->journal.size - before);
    }
}

static void test_unwanted_changes_are_fetched_once(void **state)
{
    struct fixture w;
    (void)state;
    start(&w, 4096);
    publish_unwanted(&w, 3000);
    publish(&w, 1);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_true(answer(&w, w.number, 1000, 1));
    assert_false(answer(&w, w.number, 1000, 1));
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.from, 1001);
    assert_int_equal(w.port->revision, 1001);
    assert_true(answer(&w, w.number, 2990, 1));
    expect_revisions(&w, 3001, 3001);
    publish_unwanted(&w, 10);
    expect_result(&w, PORT_EMPTY, 0);
    assert_int_equal(w.port->revision, 3012);
    assert_int_equal(w.port->lost, 0);
    assert_int_equal(w.fetches, 2);
    end(&w);
}

static void test_an_empty_answer_causes_no_fetch_at_once(void **state)
{
    struct fixture w;
    (void)state;
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_true(answer(&w, w.number, 0, 1));
    expect_result(&w, PORT_EMPTY, 0);
    assert_int_equal(w.fetches, 1);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.fetches, 2);
    assert_int_equal(w.from, 1);
    end(&w);
}

static void test_a_fetch_that_is_given_up_is_repeated(void **state)
{
    (void)state;
    for (int way = 0; way < 3; way++) {
        struct fixture w;
        start(&w, 4096);
        publish(&w, 3000);
        expect_result(&w, PORT_UNAVAILABLE, 0);
        if (way == 0)
            port_reader_retry(&w.reader);
        else if (way == 1)
            port_reader_set_feed(&w.reader, w.feed);
        else
            port_reader_begin_history(&w.reader, w.feed);
        assert_false(answer(&w, w.number, 10, 1));
        expect_result(&w, PORT_UNAVAILABLE, 0);
        assert_int_equal(w.fetches, 2);
        assert_true(port_reader_fetched(&w.reader, w.number, ERR_TIMEOUT, NULL, 0));
        expect_result(&w, PORT_UNAVAILABLE, ERR_TIMEOUT);
        port_reader_retry(&w.reader);
        assert_int_equal(w.reader.error, 0);
        end(&w);
    }
}

static uint32_t refuse_fetch(struct port_reader *r, uint64_t from, uint32_t number)
{
    fetch(r, from, number);
    return ERR_NOT_ENOUGH_MEMORY;
}

static void test_a_fetch_that_cannot_begin_is_tried_again(void **state)
{
    struct fixture w;
    (void)state;
    start(&w, 4096);
    w.reader.fetch = refuse_fetch;
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, ERR_NOT_ENOUGH_MEMORY);
    w.reader.fetch = fetch;
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.fetches, 2);
    end(&w);
}

static void test_a_record_that_is_cut_short_is_not_read(void **state)
{
    _cleanup_(buffer_fini) struct buffer records = {0};
    struct fixture w;
    (void)state;
    start(&w, 4096);
    publish(&w, 3000);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    buffer_append(&records, w.journal.data, 3 * change_size(w.journal.data) - CHANGE_ALIGNMENT);
    assert_true(port_reader_fetched(&w.reader, w.number, 0, &records, 1));
    expect_revisions(&w, 1, 2);
    expect_result(&w, PORT_UNAVAILABLE, 0);
    assert_int_equal(w.from, 3);
    assert_int_equal(w.port->lost, 0);
    end(&w);
}

static void test_a_close_follows_the_last_expected_change(void **state)
{
    struct fixture w;
    (void)state;
    start(&w, 4096);
    publish(&w, 1);
    w.reader.expected = 3;
    port_handle_closed(w.port, CLOSED, 5);
    expect_revisions(&w, 1, 1);
    expect_result(&w, PORT_EMPTY, 0);
    publish(&w, 1);
    expect_revisions(&w, 2, 2);
    expect_close(&w);
    end(&w);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_feed_is_enough_for_a_fast_reader),
        cmocka_unit_test(a_slow_reader_goes_on_in_the_journal_and_returns),
        cmocka_unit_test(what_the_journal_has_lost_is_counted),
        cmocka_unit_test(a_failed_fetch_is_repeated_when_the_owner_says_so),
        cmocka_unit_test(a_peeked_change_outlives_the_ring),
        cmocka_unit_test(unpublished_changes_are_held_back_on_request),
        cmocka_unit_test(a_node_that_is_behind_is_waited_for),
        cmocka_unit_test(a_close_waits_for_what_the_other_node_lacks),
        cmocka_unit_test(a_restarted_service_is_read_on),
        cmocka_unit_test(a_new_history_is_reported_and_read),
        cmocka_unit_test(test_unwanted_changes_are_fetched_once),
        cmocka_unit_test(test_an_empty_answer_causes_no_fetch_at_once),
        cmocka_unit_test(test_a_fetch_that_is_given_up_is_repeated),
        cmocka_unit_test(test_a_fetch_that_cannot_begin_is_tried_again),
        cmocka_unit_test(test_a_record_that_is_cut_short_is_not_read),
        cmocka_unit_test(test_a_close_follows_the_last_expected_change),
    };
    return cmocka_run_group_tests_name("port-reader", tests, NULL, NULL);
}
