/* SPDX-License-Identifier: MIT */
#include "base/macro.h"
#include "journal/entries.h"
#include "replication/corosync/copy.h"
#include "support/test.h"
#include "unit/journal/fixture.h"

/* The leader's copies, from a real journal to others. The channel between them is the test's: it has a place for each part. */

#define MESSAGE 77
#define ENTRIES 30u /* more parts than may be on their way */
#define PATIENCE_USEC 60000000u

struct part {
    uint32_t node, number;
    struct buffer data;
};

static struct {
    sd_event *loop;
    struct copy *copy;
    struct part parts[256];
    size_t sent, taken;
    size_t stored; /* by the node that gets them */
    bool is_full;
} the;

bool channel_has_bulk(const struct channel *)
{
    return the.is_full;
}

void channel_send(struct channel *, struct buffer *message, bool is_bulk)
{
    struct reader in = reader_over(message->data, message->size);
    struct part *p = &the.parts[the.sent++];
    assert_true(is_bulk && the.sent < ARRAY_SIZE(the.parts));
    assert_int_equal(reader_u32(&in), MESSAGE);
    *p = (struct part){.node = reader_u32(&in), .number = reader_u32(&in)};
    assert_int_equal(copy_expand(in.data + in.at, reader_left(&in), &p->data), 0);
    buffer_fini(message);
    assert_true(the.sent <= the.stored + 16);
    the.is_full = true;
}

/* The next part, when there is one. The channel is drained again and again. */
static struct part *next_part(void)
{
    while (the.taken == the.sent) {
        the.is_full = false;
        copy_step(the.copy);
        assert_true(sd_event_run(the.loop, PATIENCE_USEC) > 0);
    }
    return &the.parts[the.taken++];
}

/* The node stores its copy, part by part. */
static void import_copy(const struct scratch *s, uint32_t node, uint32_t number)
{
    char path[160];
    int r = 0;
    snprintf(path, sizeof(path), "%s/%u-%u.db", s->folder, node, number);
    struct journal *j = open_journal(path, NULL);
    while (r == 0) {
        const struct part *p = next_part();
        assert_int_equal(p->node, node);
        assert_int_equal(p->number, number);
        r = journal_copy_import(j, p->data.data, p->data.size);
        the.stored = the.taken;
        copy_taken(the.copy, node);
    }
    assert_int_equal(r, 1);
    assert_changes(j, 1, 2 * ENTRIES);
    journal_close(j);
}

/* Parts come until so many are on their way. */
static size_t let_parts_pile_up(void)
{
    const size_t before = the.sent;
    size_t seen;
    do {
        seen = the.sent;
        the.is_full = false;
        copy_step(the.copy);
        while (the.sent == seen &&
               sd_event_run(the.loop, seen - before < 16 ? PATIENCE_USEC : 0) > 0)
            ;
    } while (the.sent > seen);
    the.taken = the.stored = the.sent;
    return the.sent - before;
}

static void nodes_get_their_copies_one_after_the_other(void **state)
{
    copy_ask(the.copy, 2, 5, 0, 0);
    copy_ask(the.copy, 3, 9, 0, 0);
    copy_ask(the.copy, 3, 10, 0, 0); /* instead */
    import_copy(*state, 2, 5);
    import_copy(*state, 3, 10);
    assert_int_equal(the.taken, the.sent);
}

static void a_node_that_asks_again_gets_a_new_copy(void **state)
{
    for (uint32_t number = 1; number <= 3; number++) {
        copy_ask(the.copy, 2, number, 0, 0);
        assert_int_equal(let_parts_pile_up(), 16);
    }
    copy_ask(the.copy, 2, 4, 0, 0);
    import_copy(*state, 2, 4);
}

static void only_the_node_that_gets_it_makes_room(void **)
{
    copy_ask(the.copy, 2, 1, 0, 0);
    const size_t first = let_parts_pile_up();
    the.stored = 0;
    for (int i = 0; i < 8; i++) {
        copy_taken(the.copy, 3);
        the.is_full = false;
        copy_step(the.copy);
        assert_int_equal(sd_event_run(the.loop, 20000), 0); /* nothing is on its way */
    }
    for (size_t i = 1; i <= 10; i++) {
        the.stored = i;
        copy_taken(the.copy, 2);
        next_part();
        assert_int_equal(the.taken, first + i);
    }
}

static void a_copy_ends_with_the_members(void **state)
{
    copy_ask(the.copy, 2, 1, 0, 0);
    copy_stop(the.copy); /* while it is being read */
    copy_ask(the.copy, 3, 1, 0, 0);
    assert_int_equal(let_parts_pile_up(), 16);
    copy_stop(the.copy);
    copy_taken(the.copy, 3); /* it was on its way */
    copy_ask(the.copy, 4, 1, 0, 0);
    import_copy(*state, 4, 1);
}

/* The nodes that wait get their turn, although the journal cannot be read for one. */
static void a_failed_copy_gives_way(void **state)
{
    const struct scratch *s = *state;
    const char *away = beside(s, ".away");
    assert_int_equal(rename(s->path, away), 0);
    copy_ask(the.copy, 2, 1, 0, 0);
    the.is_full = true;
    copy_ask(the.copy, 3, 1, 0, 0);
    assert_true(sd_event_run(the.loop, PATIENCE_USEC) > 0);
    assert_int_equal(rename(away, s->path), 0);
    assert_int_equal(next_part()->node, 3);

    /* A part whose size is wrong is refused. */
    _cleanup_(buffer_fini) struct buffer out = {0};
    uint8_t part[] = {1, 0, 0, 0, 0x28, 0xb5, 0x2f, 0xfd, 0x20, 1, 9, 0, 0, 'x'};
    assert_int_equal(copy_expand(part, sizeof(part) - 1, &out), -EBADMSG);
    assert_int_equal(copy_expand(part, 3, &out), -EBADMSG);
    for (int i = 0; i < 2; i++)
        assert_int_equal(copy_expand(part, sizeof(part), &out), 0);
    assert_true(out.size == 2 && out.data[1] == 'x');
    part[0] = 2;
    assert_int_equal(copy_expand(part, sizeof(part), &out), -EBADMSG);
}

static int set_up(void **state)
{
    scratch_setup(state);
    const struct scratch *s = *state;
    struct journal *j = open_journal(s->path, NULL);
    for (uint64_t n = 1; n <= ENTRIES; n++) {
        _cleanup_(journal_batch_fini) struct journal_batch b = {0};
        make_batch(&b, 2 * n - 1, 2, 150000);
        assert_int_equal(append_entry(j, n, "head", &b, (struct journal_write){0}), 0);
        assert_int_equal(apply_entries(j, n), 0);
    }
    journal_close(j);
    assert_true(sd_event_new(&the.loop) >= 0);
    return copy_create(the.loop, s->path, NULL, MESSAGE, NULL, NULL, &the.copy);
}

static int tear_down(void **state)
{
    copy_destroy(the.copy);
    sd_event_unref(the.loop);
    for (size_t i = 0; i < the.sent; i++)
        buffer_fini(&the.parts[i].data);
    the.sent = the.taken = the.stored = 0;
    the.is_full = false;
    return scratch_teardown(state);
}

#define CASE(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
    const struct CMUnitTest tests[] = {
        CASE(nodes_get_their_copies_one_after_the_other),
        CASE(a_node_that_asks_again_gets_a_new_copy),
        CASE(only_the_node_that_gets_it_makes_room),
        CASE(a_copy_ends_with_the_members),
        CASE(a_failed_copy_gives_way),
    };
    return cmocka_run_group_tests_name("replication-copy", tests, NULL, NULL);
}
