/* SPDX-License-Identifier: MIT */
#include "steps.h"
#include "support/test.h"

static void on_send(void *context, struct buffer *message)
{
    struct node *n = context;
    struct reader in = reader_over(message->data, message->size);
    assert_in_range(n->sent_count, 0, 255);
    if (reader_u32(&in) == MESSAGE_HELLO)
        return;
    n->sent[n->sent_count++] = *message;
    *message = (struct buffer){0};
}

static void on_write(void *context, const struct replica_write *w)
{
    struct node *n = context;
    assert_null(n->write);
    n->write = w;
}

static void on_commit(void *context, struct entry *e)
{
    struct node *n = context;
    assert_int_equal(e->number, n->published + 1);
    n->published = e->number;
    n->voters = e->head.voters;
    entries_free(e);
}

struct voters voters_of(size_t count)
{
    struct voters v = {.since = 1, .count = count};
    for (size_t i = 0; i < count; i++)
        v.items[i] = (struct voter){.node = (uint32_t)i + 1, .journal = i + 11, .format = 1};
    return v;
}

static void stop(struct node *n)
{
    replica_destroy(n->replica);
    for (size_t i = 0; i < n->sent_count; i++)
        buffer_fini(&n->sent[i]);
    *n = (struct node){0};
}

int node_setup(void **state)
{
    static struct node n;
    *state = &n;
    return 0;
}

int node_teardown(void **state)
{
    stop(*state);
    return 0;
}

static struct journal_summary on_summarize(void *)
{
    return (struct journal_summary){.applied = UINT64_MAX};
}

static struct change_mark on_last_change(const struct entry *)
{
    return (struct change_mark){0};
}

void start_with_disk(struct node *n, struct replica_disk *disk)
{
    static const struct replica_reader reader = {.summarize = on_summarize,
                                                 .last_change = on_last_change};
    const struct replica_host host = {.send = on_send,
                                      .write = on_write,
                                      .commit = on_commit,
                                      .reader = &reader,
                                      .release = {RELEASE(1, 8), RELEASE(1, 7)},
                                      .context = n};
    stop(n);
    n->published = disk->published;
    assert_int_equal(replica_create(&host, 1, disk, &n->replica), 0);
}

void start(struct node *n, size_t voters)
{
    struct replica_disk disk = {.journal = 11, .history = HISTORY};
    static const uint32_t configured[] = {1, 2, 3, 4};
    if (voters > 0) {
        disk.promised = disk.followed = EPOCH;
        disk.published = PUBLISHED;
        disk.head = (struct entry_head){.epoch = EPOCH, .format = 1, .voters = voters_of(voters)};
    }
    start_with_disk(n, &disk);
    replica_set_configured(n->replica, configured, voters > 0 ? 4 : 3);
}

void meet(struct node *n, const uint32_t *nodes)
{
    size_t count = 0;
    while (nodes[count])
        count++;
    assert_int_equal(replica_members(n->replica, nodes, count), 0);
    for (size_t i = 0; i < count; i++) /* these HELLOs claim nothing, so all are admitted */
        say(n, nodes[i], (struct message){.type = MESSAGE_HELLO, .keeps_leader = true});
}

bool hear_one(struct node *n)
{
    if (n->heard == n->sent_count)
        return false;
    const struct buffer *b = &n->sent[n->heard++];
    assert_int_equal(replica_message(n->replica, 1, b->data, b->size), 0);
    return true;
}

void hear_itself(struct node *n)
{
    while (hear_one(n))
        ;
}

void finish_write(struct node *n)
{
    assert_non_null(n->write);
    n->write = NULL;
    assert_int_equal(replica_written(n->replica, false), 0);
}

int tell(struct node *n, uint32_t from, struct message m)
{
    _cleanup_(buffer_fini) struct buffer b = {0};
    m.says_hello = true;
    assert_int_equal(message_encode(&m, &b), 0);
    return replica_message(n->replica, from, b.data, b.size);
}

void say(struct node *n, uint32_t from, struct message m)
{
    assert_int_equal(tell(n, from, m), 0);
}

struct message state_of(uint32_t node, uint64_t number, size_t voters)
{
    struct message m = {.type = MESSAGE_STATE,
                        .epoch = voters ? EPOCH : 0,
                        .followed = voters ? EPOCH : 0,
                        .number = number,
                        .journal = node + 10,
                        .history = voters ? HISTORY : HISTORY + node,
                        .format = 1,
                        .formed = voters > 0,
                        .can_lead = node == 1,
                        .voters = voters_of(voters ? voters : 3)};
    for (size_t i = 0; !voters && i < m.voters.count; i++)
        m.voters.items[i].journal = 0;
    return m;
}

void say_state(struct node *n, uint32_t from, uint64_t number, size_t voters)
{
    say(n, from, state_of(from, number, voters));
}

void say_promise(struct node *n, uint32_t from, uint64_t epoch)
{
    say(n, from, (struct message){.type = MESSAGE_PROMISE, .epoch = epoch});
}

void say_ack(struct node *n, uint32_t from, uint64_t epoch, uint64_t number)
{
    say(n, from, (struct message){.type = MESSAGE_ACK, .epoch = epoch, .number = number});
}

struct replica_info info_of(const struct node *n)
{
    struct replica_info info;
    replica_get_info(n->replica, &info);
    return info;
}

void begin_to_lead(struct node *n)
{
    hear_itself(n);
    const uint64_t epoch = n->write->promised;
    finish_write(n);
    say_promise(n, 2, epoch);
    hear_itself(n);
    assert_int_equal(n->write->followed, epoch);
    finish_write(n);
    hear_itself(n);
    assert_int_equal(info_of(n).epoch, epoch);
}

void write_entry(struct node *n)
{
    struct buffer batch = {0};
    buffer_append(&batch, "batch", 5);
    assert_true(replica_may_propose(n->replica));
    assert_int_equal(replica_propose(n->replica, &batch), 0);
    hear_itself(n);
    finish_write(n);
}
