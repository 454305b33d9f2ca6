/* SPDX-License-Identifier: MIT */
#include <sys/eventfd.h>

#include "base/macro.h"
#include "replication/corosync/backlog.h"
#include "replication/corosync/channel.h"
#include "support/test.h"

/* Tests the channel on a group of Corosync that the test plays. A part that was sent stays in `parts` until the test delivers it. */

#define PART (256u << 10)
#define WINDOW_PARTS 4
#define SELF 2

struct group {
    sd_event *loop;
    struct channel *channel;
    const struct group_events *events; /* NULL while the channel is not in the group */
    void *context;
    int fd, join_error, send_error;
    unsigned joins, drains, departures;
    struct buffer parts[32];
    size_t sent, delivered;
    struct buffer log; /* the messages that arrived: "NODE:LETTERxSIZE " */
};

static struct group the_group;

static int join_test_group(const char *name, const struct group_events *events, void *context,
                           struct group **ret)
{
    struct group *g = &the_group;
    assert_string_equal(name, "clusport");
    assert_null(g->events);
    g->joins++;
    if (g->join_error)
        return g->join_error;
    g->events = events;
    g->context = context;
    *ret = g;
    return 0;
}

static int fd_of_test_group(const struct group *g)
{
    return g->fd;
}

/* The descriptor is readable only when the test ends Corosync. */
static int dispatch_test_group(struct group *g)
{
    assert_return_code(eventfd_read(g->fd, &(eventfd_t){0}), errno);
    g->events->lost(g->context);
    return -ENOTCONN;
}

static int send_to_test_group(struct group *g, const struct iovec *parts, size_t count)
{
    if (g->send_error)
        return g->send_error;
    assert_in_range(g->sent, 0, ARRAY_SIZE(g->parts) - 1);
    struct buffer *part = &g->parts[g->sent++];
    for (size_t i = 0; i < count; i++)
        assert_int_equal(buffer_append(part, parts[i].iov_base, parts[i].iov_len), 0);
    assert_in_range(part->size, 4, GROUP_MAX_MESSAGE);
    return 0;
}

static uint32_t self_in_test_group(const struct group *)
{
    return SELF;
}

static int list_test_group(struct group *, struct group_node *, size_t max)
{
    return (int)max;
}

static void leave_test_group(struct group *g)
{
    if (!g)
        return;
    g->events = NULL;
    g->delivered = g->sent;
}

static void on_test_members(void *context, const uint32_t *, size_t count, const uint32_t *, size_t)
{
    struct group *g = context;
    g->departures += count == 0;
}

static uint8_t byte_of_message(char letter, size_t position)
{
    return (uint8_t)((size_t)letter + position % 251);
}

static void on_test_message(void *context, uint32_t node, const void *data, size_t size)
{
    struct group *g = context;
    const uint8_t *bytes = data;
    for (size_t i = 0; i < size; i += 1021)
        assert_int_equal(bytes[i], byte_of_message((char)bytes[0], i));
    buffer_printf(&g->log, "%u:%cx%zu ", node, size ? bytes[0] : '-', size);
}

static void on_test_drained(void *context)
{
    ((struct group *)context)->drains++;
}

static void announce_members(struct group *g)
{
    g->events->members(g->context, (const uint32_t[]){1, SELF, 3}, 3, NULL, 0);
}

static void await_counter(struct group *g, const unsigned *counter)
{
    for (const unsigned before = *counter; *counter == before;)
        assert_int_equal(sd_event_run(g->loop, 30000000), 1);
}

static void await_join(struct group *g)
{
    await_counter(g, &g->joins);
    announce_members(g);
}

static void send_letter(struct group *g, char letter, size_t size, bool is_bulk)
{
    struct buffer message = {0};
    assert_int_equal(buffer_reserve(&message, size), 0);
    for (message.size = 0; message.size < size; message.size++)
        message.data[message.size] = byte_of_message(letter, message.size);
    channel_send(g->channel, &message, is_bulk);
    assert_null(message.data);
}

static bool send_letter_now(struct group *g, uint8_t letter)
{
    return channel_send_now(g->channel, &(struct buffer){.data = &letter, .size = 1});
}

/* Delivers a copy of a part as if another node had sent it. */
static void deliver_from(struct group *g, uint32_t node, size_t part)
{
    g->events->message(g->context, node, g->parts[part].data, g->parts[part].size);
}

static void deliver_own(struct group *g, size_t count)
{
    for (; count > 0 && g->delivered < g->sent; count--)
        deliver_from(g, SELF, g->delivered++);
}

static void expect_messages(struct group *g, const char *expected)
{
    assert_int_equal(buffer_append(&g->log, "", 1), 0);
    assert_string_equal((char *)g->log.data, expected);
    buffer_clear(&g->log);
}

static void messages_of_any_size_arrive_whole(void **state)
{
    static const size_t sizes[] = {0, 1, PART, PART + 1, 5 * PART};
    struct group *g = *state;
    for (size_t i = 0; i < ARRAY_SIZE(sizes); i++)
        send_letter(g, (char)('a' + i), sizes[i], false);
    assert_true(send_letter_now(g, 'f'));
    assert_int_equal(g->sent, 1 + 1 + 1 + 2 + 5 + 1); /* only bulk messages have a window */
    assert_false(channel_has_bulk(g->channel));
    deliver_own(g, SIZE_MAX);
    expect_messages(g, "2:-x0 2:bx1 2:cx262144 2:dx262145 2:ex1310720 2:fx1 ");
    assert_int_equal(g->drains, 0);
}

/* A copy of the journal must not fill Corosync's queue, or commits would wait behind it. */
static void bulk_messages_leave_as_their_parts_come_back(void **state)
{
    struct group *g = *state;
    for (int round = 0; round < 2; round++) {
        const size_t first = g->sent;
        g->drains = 0;
        send_letter(g, 'a', PART + 1, false);
        send_letter(g, 'b', 5 * PART, true);
        send_letter(g, 'c', PART, true);
        assert_int_equal(g->sent - first, 2 + WINDOW_PARTS);
        deliver_own(g, 2);
        deliver_from(g, 3, first + 2);
        assert_int_equal(g->sent - first, 2 + WINDOW_PARTS);
        send_letter(g, 'd', PART + 1, false); /* it arrives between the parts of 'b' */
        assert_true(send_letter_now(g, 'e'));
        for (size_t back = 1; back <= 2; back++) {
            assert_true(channel_has_bulk(g->channel));
            deliver_own(g, 1);
            assert_int_equal(g->sent - first, 5 + WINDOW_PARTS + back);
        }
        assert_false(channel_has_bulk(g->channel));
        assert_int_equal(g->drains, 0); /* the window is still full */
        deliver_own(g, 1);
        assert_int_equal(g->drains, 1);
        deliver_own(g, SIZE_MAX);
        expect_messages(g, "2:ax262145 2:dx262145 2:ex1 2:bx1310720 2:cx262144 ");
    }
}

static void messages_wait_while_corosync_is_busy(void **state)
{
    struct group *g = *state;
    for (int round = 0; round < 2; round++) {
        g->drains = 0;
        send_letter(g, 'a', 1, true);
        g->send_error = -EAGAIN;
        assert_false(send_letter_now(g, 'x'));
        send_letter(g, 'd', 1, true);
        send_letter(g, 'b', 1, false);
        send_letter(g, 'c', 1, false);
        deliver_own(g, 1);
        assert_int_equal(g->drains, 0);
        assert_int_equal(sd_event_run(g->loop, 30000000), 1); /* an attempt in vain */
        g->send_error = 0;
        assert_false(send_letter_now(g, 'x')); /* it would overtake 'b' */
        assert_int_equal(sd_event_run(g->loop, 30000000), 1);
        deliver_own(g, SIZE_MAX);
        expect_messages(g, "2:ax1 2:bx1 2:cx1 2:dx1 ");
    }
    assert_int_equal(g->departures, 0);
}

static void incomplete_messages_are_dropped(void **state)
{
    struct group *g = *state;
    send_letter(g, 'a', 2 * PART + 1, false);
    send_letter(g, 'b', PART + 2, true);
    deliver_from(g, 1, 0);
    deliver_from(g, 3, 1); /* the first part of node 3 was missed */
    deliver_from(g, 3, 2);
    deliver_from(g, 1, 1);
    deliver_from(g, 1, 2);
    deliver_from(g, 1, 2);
    deliver_from(g, 4, 3); /* node 4 is no member */
    deliver_from(g, 4, 4);
    g->events->message(g->context, 1, "\3\0\0", 3);
    expect_messages(g, "1:ax524289 ");
    deliver_from(g, 3, 0);
    deliver_from(g, 3, 3);
    announce_members(g);
    deliver_from(g, 3, 2);
    deliver_from(g, 3, 4);
    expect_messages(g, "");
    deliver_from(g, 3, 3);
    deliver_from(g, 3, 3); /* the sender starts over */
    deliver_from(g, 3, 4);
    expect_messages(g, "3:bx262146 ");
}

/* The other nodes must not see a gap in the messages of a member. */
static void a_message_that_cannot_leave_ends_the_membership(void **state)
{
    struct group *g = *state;
    send_letter(g, 'a', 5 * PART, true);
    g->send_error = -EIO;
    send_letter(g, 'b', 1, false);
    g->send_error = 0;
    send_letter(g, 'c', 1, false);
    deliver_own(g, 1);
    assert_int_equal(g->sent, WINDOW_PARTS);
    await_join(g);
    assert_int_equal(g->departures, 1);
    assert_false(channel_has_bulk(g->channel));
    send_letter(g, 'd', WINDOW_PARTS * PART, true);
    assert_int_equal(g->sent, 2 * WINDOW_PARTS);
    deliver_own(g, SIZE_MAX);
    expect_messages(g, "2:dx1048576 ");
}

/* All other nodes would take it for a damaged message, and leave the group. */
static void a_message_that_lacked_memory_is_not_sent(void **state)
{
    struct group *g = *state;
    channel_send(g->channel, &(struct buffer){.failed = true}, false);
    assert_int_equal(g->sent, 0);
    await_join(g);
    assert_int_equal(g->departures, 1);
}

static void the_channel_joins_again_while_it_is_on(void **state)
{
    struct group *g = *state;
    assert_int_equal(channel_self(g->channel), SELF);
    assert_int_equal(channel_configured(g->channel, NULL, 7), 7);
    assert_return_code(eventfd_write(g->fd, 1), errno);
    await_counter(g, &g->departures);
    assert_int_equal(channel_configured(g->channel, NULL, 7), -ENOTCONN);
    assert_false(send_letter_now(g, 'x'));
    send_letter(g, 'x', 1, false);
    g->join_error = -ECONNREFUSED;
    await_counter(g, &g->joins);
    g->join_error = 0;
    await_join(g);
    assert_int_equal(g->departures, 1);
    channel_set_on(g->channel, true);
    assert_int_equal(sd_event_run(g->loop, 1000), 0);
    channel_set_on(g->channel, false);
    await_counter(g, &g->departures);
    assert_null(g->events);
    channel_set_on(g->channel, true);
    await_join(g);
    send_letter(g, 'a', 1, false);
    deliver_own(g, SIZE_MAX);
    expect_messages(g, "2:ax1 ");
}

static int set_up_channel(void **state)
{
    static const struct group_methods methods = {.version = GROUP_VERSION,
                                                 .join = join_test_group,
                                                 .fd = fd_of_test_group,
                                                 .dispatch = dispatch_test_group,
                                                 .send = send_to_test_group,
                                                 .self = self_in_test_group,
                                                 .configured = list_test_group,
                                                 .leave = leave_test_group};
    struct group *g = *state = &the_group;
    const struct channel_events events = {.members = on_test_members,
                                          .message = on_test_message,
                                          .drained = on_test_drained,
                                          .context = g};
    *g = (struct group){.fd = eventfd(0, EFD_CLOEXEC)};
    assert_true(sd_event_new(&g->loop) >= 0);
    assert_int_equal(channel_create(g->loop, &methods, &events, &g->channel), 0);
    await_join(g);
    return 0;
}

static int tear_down_channel(void **state)
{
    struct group *g = *state;
    channel_destroy(g->channel);
    assert_null(g->events);
    sd_event_unref(g->loop);
    close(g->fd);
    for (size_t i = 0; i < g->sent; i++)
        buffer_fini(&g->parts[i]);
    buffer_fini(&g->log);
    return 0;
}

/* Node 1 sends this much, as copies of part 0. */
static void flood_group(struct group *g, size_t size)
{
    for (size_t i = 0; i < size / PART; i++)
        deliver_from(g, 1, 0);
    buffer_clear(&g->log);
}

static void a_member_that_does_not_read_stops_the_senders(void **state)
{
    struct group *g = *state;
    send_letter(g, 'a', PART, false);
    flood_group(g, BACKLOG_FULL);
    const size_t sent = g->sent;
    assert_int_equal(sent, 1 + BACKLOG_FULL / BACKLOG_RECEIPT);
    announce_members(g);
    send_letter(g, 'b', 1, false);
    assert_int_equal(g->sent, sent);
    deliver_from(g, 3, 1); /* a receipt */
    send_letter(g, 'c', 1, false);
    deliver_own(g, SIZE_MAX);
    expect_messages(g, "2:ax262144 2:bx1 2:cx1 ");
}

static void a_large_backlog_slows_the_senders_down(void **)
{
    struct backlog b = {0};
    backlog_set_members(&b, (const uint32_t[]){1, 2}, 2);
    backlog_note_delivery(&b, 1, BACKLOG_SLOW);
    assert_true(backlog_admit(&b, 0, BACKLOG_SLOW_RATE, 0));
    assert_false(backlog_admit(&b, 0, 1, 900000));
    assert_true(backlog_admit(&b, 0, BACKLOG_SLOW_RATE, 1100000));
    backlog_set_members(&b, (const uint32_t[]){1}, 1);
    assert_true(backlog_admit(&b, 0, 1, 1100000));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up_channel, tear_down_channel)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(messages_of_any_size_arrive_whole),
        TEST(bulk_messages_leave_as_their_parts_come_back),
        TEST(messages_wait_while_corosync_is_busy),
        TEST(a_member_that_does_not_read_stops_the_senders),
        cmocka_unit_test(a_large_backlog_slows_the_senders_down),
        TEST(incomplete_messages_are_dropped),
        TEST(a_message_that_cannot_leave_ends_the_membership),
        TEST(a_message_that_lacked_memory_is_not_sent),
        TEST(the_channel_joins_again_while_it_is_on),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
