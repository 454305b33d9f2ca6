/* SPDX-License-Identifier: MIT */
#include "support/wire_peer.h"

#include "feed/feed.h"
#include "port/port_table.h"

#define GROUP_STATE 0x1000u
#define GROUP_DELETED 0x2000u
#define GROUP_ADDED 0x4000u
#define GROUP_PROPERTY 0x8000u
#define REGISTRY_VALUE 0x40u
#define RECONNECT 0x80000u

static int setup(void **state)
{
    const char *const args[] = {"--feed-size", "64K", NULL};
    return client_setup_with(state, args);
}

static void assert_event(struct client *client, struct rpc_context port, uint32_t flag,
                         const char *name)
{
    struct cmrp_GetNotify e = next_event(client, port);
    assert_int_equal(e.result, 0);
    assert_int_equal(e.filter, flag);
    assert_string_equal(e.name, name);
}

static void close_port(struct client *client, struct rpc_context port)
{
    EXPECT_OK(client, CloseNotify, .notify = port);
}

struct found {
    unsigned count;
    struct port_listing last;
};

static struct found list_ports(struct client *client)
{
    struct private_ListPorts a = PRIVATE_REPLY_OF(client, ListPorts);
    assert_int_equal(a.result, 0);
    struct reader r = reader_over(a.ports.data, a.ports.size);
    struct found f = {0};
    while (port_listing_next(&r, &f.last) == 1)
        f.count++;
    return f;
}

static void events_come_in_order_and_none_from_before(void **state)
{
    create_group(*state, "before");
    struct rpc_context port = create_port(*state, GROUP_ADDED | GROUP_DELETED, 11);
    struct rpc_context group = create_group(*state, "after");
    EXPECT_OK(*state, DeleteGroup, .group = group);
    struct cmrp_GetNotify e = next_event(*state, port);
    assert_int_equal(e.notify_key, 11);
    assert_int_equal(e.filter, GROUP_ADDED);
    assert_string_equal(e.name, "after");
    assert_event(*state, port, GROUP_DELETED, "after");
    close_port(*state, port);
}

struct waiter {
    struct client *client;
    struct rpc_context port;
    uint32_t result;
};

static void *wait_for_event(void *context)
{
    struct waiter *w = context;
    struct rpc_arena arena = {0};
    struct cmrp_GetNotify a = {.notify = w->port};
    uint32_t code = rpc_client_call(w->client->rpc, &rpc_cmrp, &cmrp_op_GetNotify, &a, &arena);
    w->result = code ? code : a.result;
    rpc_arena_fini(&arena);
    return NULL;
}

/* A client unblocks once, and cannot know whether its other thread's call has arrived. */
static void unblock_ends_the_wait_and_later_ones(void **state)
{
    struct waiter w = {.client = *state, .port = create_port(*state, GROUP_ADDED, 1)};
    pthread_t thread = start_pthread(wait_for_event, &w);
    WAIT_WHILE(list_ports(*state).last.port.waiting == 0);
    EXPECT_OK(*state, UnblockGetNotifyCall, .notify = w.port);
    join_pthread(thread);
    assert_int_equal(w.result, ERR_INVALID_FUNCTION);
    assert_int_equal(next_event(*state, w.port).result, ERR_INVALID_FUNCTION);
    close_port(*state, w.port);
}

static uint32_t begin_to_wait(struct peer *p, struct rpc_context port)
{
    return peer_begin(p, &rpc_cmrp, &cmrp_op_GetNotify, &(struct cmrp_GetNotify){.notify = port});
}

/* The client gives up the second of three calls with the PDU "orphaned". */
static void a_call_that_was_given_up_takes_no_event(void **state)
{
    struct peer p;
    struct cmrp_OpenCluster open = {0};
    struct cmrp_CreateNotify create = {0};
    peer_connect(&p, service_socket(((struct client *)*state)->service));
    PEER_CALL(&p, OpenCluster, &open);
    PEER_CALL(&p, CreateNotify, &create);
    struct cmrp_AddNotifyCluster add = {
        .notify = create.notify, .cluster = open.cluster, .filter = GROUP_ADDED};
    PEER_CALL(&p, AddNotifyCluster, &add);
    uint32_t calls[3];
    for (size_t i = 0; i < ARRAY_SIZE(calls); i++)
        calls[i] = begin_to_wait(&p, create.notify);
    const uint8_t orphaned[PDU_HEADER_SIZE] = {5,
                                               0,
                                               PDU_ORPHANED,
                                               PDU_FIRST | PDU_LAST,
                                               0x10,
                                               [8] = PDU_HEADER_SIZE,
                                               [12] = (uint8_t)calls[1]};
    peer_say(&p, orphaned, sizeof(orphaned));
    PEER_CALL(&p, OpenCluster, &open); /* its reply shows that the service has read the rest */
    for (size_t i = 0; i < ARRAY_SIZE(calls); i += 2) {
        create_group(*state, i ? "for the third" : "for the first");
        struct answer a = peer_hear(&p);
        assert_int_equal(a.call, calls[i]);
        buffer_fini(&a.stub);
    }
    begin_to_wait(&p, create.notify);
    const unsigned ports = list_ports(*state).count;
    peer_close(&p);
    WAIT_WHILE(list_ports(*state).count != ports - 1);
}

static void close_ends_the_wait(void **state)
{
    struct waiter w = {.client = *state, .port = create_port(*state, GROUP_ADDED, 1)};
    pthread_t thread = start_pthread(wait_for_event, &w);
    close_port(*state, w.port);
    join_pthread(thread);
    /* 259 when it waited already, 6 when it came too late. */
    assert_true(w.result == ERR_NO_MORE_ITEMS || w.result == ERR_INVALID_HANDLE);
}

static void one_object_is_watched_until_its_handle_is_closed(void **state)
{
    struct rpc_context one = create_group(*state, "one"), other = create_group(*state, "other");
    const struct rpc_context port = REPLY_OF(*state, CreateNotify).notify;
    EXPECT_OK(*state, AddNotifyGroup, .notify = port, .group = one, .filter = GROUP_PROPERTY,
              .notify_key = 5);
    EXPECT_OK(*state, SetGroupName, .group = other, .name = "another");
    EXPECT_OK(*state, SetGroupName, .group = one, .name = "first");
    assert_event(*state, port, GROUP_PROPERTY, "first");
    EXPECT_OK(*state, CloseGroup, .group = one);
    struct cmrp_OpenGroup open = REPLY_OF(*state, OpenGroup, .name = "first");
    EXPECT_OK(*state, SetGroupName, .group = open.group, .name = "unseen");
    EXPECT_OK(*state, AddNotifyCluster, .notify = port, .cluster = open_cluster(*state),
              .filter = GROUP_DELETED, .notify_key = 6);
    EXPECT_OK(*state, DeleteGroup, .group = other);
    assert_event(*state, port, GROUP_DELETED, "another");
    close_port(*state, port);
}

static void registration_again_tells_of_a_changed_state(void **state)
{
    const struct rpc_context node = open_node(*state);
    const struct rpc_context port = REPLY_OF(*state, CreateNotify).notify;
    struct cmrp_AddNotifyNode add = {.notify = port, .node = node, .filter = 1, .notify_key = 3};
    CALL(*state, AddNotifyNode, &add);
    for (uint32_t key = 4; key < 7; key++) {
        EXPECT_OK(*state, ReAddNotifyNode, .notify = port, .node = node, .filter = 1,
                  .notify_key = key, .state_sequence = add.state_sequence + 1);
        struct cmrp_GetNotify e = next_event(*state, port);
        assert_int_equal(e.filter, 1);
        assert_int_equal(e.notify_key, key);
        assert_int_equal(e.state_sequence, add.state_sequence);
    }
    close_port(*state, port);
}

/* A port is a queue: the state that a registration reports comes between earlier and later changes. */
static void a_changed_state_keeps_its_place_among_events(void **state)
{
    struct rpc_context port = create_port(*state, GROUP_ADDED, 1);
    struct rpc_context group = create_group(*state, "earlier");
    EXPECT_OK(*state, ReAddNotifyGroup, .notify = port, .group = group, .filter = GROUP_STATE,
              .notify_key = 2, .state_sequence = 77);
    create_group(*state, "later");
    struct cmrp_GetNotifyAsync a = REPLY_OF(*state, GetNotifyAsync, .notify = port);
    const struct rpc_notification expected[] = {
        {1, GROUP_ADDED, "earlier"}, {2, GROUP_STATE, "earlier"}, {1, GROUP_ADDED, "later"}};
    assert_int_equal(a.notifications.count, ARRAY_SIZE(expected));
    for (size_t i = 0; i < ARRAY_SIZE(expected); i++) {
        assert_int_equal(a.notifications.entries[i].key, expected[i].key);
        assert_int_equal(a.notifications.entries[i].filter, expected[i].filter);
        assert_string_equal(a.notifications.entries[i].name, expected[i].name);
    }
    close_port(*state, port);
}

static void version_2_watches_one_resource_type_or_all(void **state)
{
    const struct rpc_filter deleted = {.object_type = OBJECT_RESOURCE_TYPE, .flags = 1};
    const struct rpc_context cluster = open_cluster(*state);
    char *const names[] = {"other type", "watched type"};
    const struct rpc_context port = REPLY_OF(*state, CreateNotifyV2).notify;
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        EXPECT_OK(*state, CreateResourceType, .type_name = names[i], .display_name = "",
                  .dll_name = DUMMY);
    assert_int_equal(RESULT_OF(*state, AddNotifyResourceTypeV2, .notify = port, .filter = 1,
                               .type_name = "no type", .version = 2),
                     ERR_CLUSTER_RESOURCE_TYPE_NOT_FOUND);
    assert_int_equal(RESULT_OF(*state, AddNotifyResourceTypeV2, .notify = port, .filter = 0x40,
                               .type_name = names[1], .version = 2),
                     ERR_INVALID_PARAMETER);
    EXPECT_OK(*state, AddNotifyResourceTypeV2, .notify = port, .filter = 1, .notify_key = 1,
              .type_name = names[1], .version = 2);
    EXPECT_OK(*state, AddNotifyV2, .notify = port, .object = cluster, .filter = deleted,
              .notify_key = 2, .version = 2, .targeted = 1);
    for (size_t i = 0; i < ARRAY_SIZE(names); i++)
        EXPECT_OK(*state, DeleteResourceType, .type_name = names[i]);
    struct cmrp_GetNotifyV2 get = REPLY_OF(*state, GetNotifyV2, .notify = port);
    assert_int_equal(get.notifications.count, 3);
    for (uint32_t i = 0; i < 3; i++) {
        assert_int_equal(get.notifications.entries[i].key, i == 1 ? 1 : 2);
        assert_string_equal(get.notifications.entries[i].name, names[i > 0]);
    }
    close_port(*state, port);
}

static void version_2_takes_the_handle_of_the_filters_type(void **state)
{
    const struct rpc_filter deleted = {.object_type = OBJECT_GROUP, .flags = 1};
    const struct rpc_context watched = create_group(*state, "watched"),
                             other = create_group(*state, "not watched");
    struct cmrp_CreateGroupSet set = REPLY_OF(*state, CreateGroupSet, .name = "set");
    const struct rpc_context port = REPLY_OF(*state, CreateNotifyV2).notify;
    const struct {
        struct rpc_context object;
        uint32_t is_targeted, result;
    } cases[] = {{port, 1, ERR_INVALID_HANDLE},
                 {root_key(*state), 1, ERR_INVALID_HANDLE},
                 {open_cluster(*state), 1, ERR_INVALID_HANDLE},
                 {set.set, 1, ERR_CALL_NOT_IMPLEMENTED},
                 {watched, 1, 0}};
    for (size_t i = 0; i < ARRAY_SIZE(cases); i++)
        assert_int_equal(RESULT_OF(*state, AddNotifyV2, .notify = port, .object = cases[i].object,
                                   .filter = deleted, .version = 2,
                                   .targeted = cases[i].is_targeted),
                         cases[i].result);
    /* Without a target any handle stands for the cluster. */
    const struct rpc_context all = REPLY_OF(*state, CreateNotifyV2).notify;
    EXPECT_OK(*state, AddNotifyV2, .notify = all, .object = watched, .filter = deleted,
              .version = 2);
    assert_int_equal(RESULT_OF(*state, GetNotify, .notify = port), ERR_INVALID_HANDLE);
    EXPECT_OK(*state, DeleteGroup, .group = other);
    assert_string_equal(REPLY_OF(*state, GetNotifyV2, .notify = all).notifications.entries[0].name,
                        "not watched");
    close_port(*state, all);
    EXPECT_OK(*state, DeleteGroup, .group = watched);
    struct cmrp_GetNotifyV2 get = REPLY_OF(*state, GetNotifyV2, .notify = port);
    assert_int_equal(get.notifications.count, 1);
    assert_string_equal(get.notifications.entries[0].name, "watched");
    close_port(*state, port);
}

static void version_2_tells_ids_and_values(void **state)
{
    const struct rpc_context port = REPLY_OF(*state, CreateNotifyV2).notify;
    struct cmrp_AddNotifyV2 add = {.notify = port,
                                   .object = open_cluster(*state),
                                   .filter = {.object_type = OBJECT_CLUSTER, .flags = 4},
                                   .notify_key = 9,
                                   .version = 1};
    CALL(*state, AddNotifyV2, &add);
    assert_int_equal(add.result, ERR_INVALID_PARAMETER);
    add.version = 2;
    CALL(*state, AddNotifyV2, &add);
    assert_int_equal(add.result, 0);
    assert_int_equal(RESULT_OF(*state, AddNotifyCluster, .notify = port, .cluster = add.object,
                               .filter = GROUP_ADDED),
                     ERR_INVALID_HANDLE);
    struct cmrp_GetGroupId id = {.group = create_group(*state, "second version")};
    CALL(*state, GetGroupId, &id);
    struct cmrp_GetNotifyV2 get = REPLY_OF(*state, GetNotifyV2, .notify = port);
    assert_int_equal(get.result, 0);
    assert_int_equal(get.notifications.count, 1);
    const struct rpc_notification_v2 *n = &get.notifications.entries[0];
    assert_int_equal(n->key, 9);
    assert_int_equal(n->filter.object_type, OBJECT_CLUSTER);
    assert_int_equal(n->filter.flags, 4);
    assert_string_equal(n->object_id, id.id);
    assert_string_equal(n->name, "second version");
    assert_int_equal(n->buffer.size, 4);
    close_port(*state, port);
}

/* Makes that many changes of the key, with values of this size. */
static void set_values(struct client *client, struct rpc_context key, unsigned count, size_t size)
{
    static uint32_t data[1500];
    char name[16];
    for (unsigned i = 0; i < count; i++) {
        snprintf(name, sizeof(name), "v%u", ++data[0] % 10);
        assert_int_equal(set_binary(client, key, name, data, size), 0);
    }
}

/* The ring holds a few of these changes; the journal has the others. */
static void slow_reader_misses_nothing(void **state)
{
    enum { COUNT = 200, SIZE = 2000 };
    const struct rpc_context key = create_key(*state, "slow");
    struct rpc_context port = create_port(*state, REGISTRY_VALUE | 0x80, 1);
    set_values(*state, key, COUNT, SIZE);
    unsigned got = 0;
    while (got < COUNT) {
        struct cmrp_GetNotifyAsync a = REPLY_OF(*state, GetNotifyAsync, .notify = port);
        assert_int_equal(a.result, 0);
        for (uint32_t i = 0; i < a.notifications.count; i++) {
            assert_int_equal(a.notifications.entries[i].filter, REGISTRY_VALUE);
            assert_string_equal(a.notifications.entries[i].name, "slow");
        }
        got += a.notifications.count;
    }
    assert_int_equal(got, COUNT);
    close_port(*state, port);
}

/* The service opens the journal when the first reader is behind its memory. */
static void an_unreadable_journal_is_an_error_and_no_loss(void **state)
{
    enum { COUNT = 100, SIZE = 2000 };
    struct client client =
        client_of(service_start((const char *const[]){"--feed-size", "64K", NULL}));
    _cleanup_free_ char *journal =
        text_format("%s/state/clusport.db", service_folder(client.service));
    _cleanup_free_ char *away = text_format("%s/state/away", service_folder(client.service));
    const struct rpc_context key = create_key(&client, "slow");
    struct rpc_context port = create_port(&client, REGISTRY_VALUE | 0x80, 1);
    set_values(&client, key, COUNT, SIZE);
    assert_int_equal(rename(journal, away), 0);
    for (int i = 0; i < 2; i++)
        assert_int_equal(next_event(&client, port).result, ERR_IO_DEVICE);
    assert_int_equal(rename(away, journal), 0);
    for (uint32_t i = 0; i < COUNT; i++)
        assert_event(&client, port, REGISTRY_VALUE, "slow");
    client_stop(&client);
}

/* Skipping changes that no registration asks for is no loss. */
static void unwanted_changes_are_not_lost(void **state)
{
    enum { COUNT = 60, LONG = 6000 };
    const struct rpc_context key = create_key(*state, "unwanted");
    struct rpc_context port = create_port(*state, GROUP_ADDED | RECONNECT, 1);
    set_values(*state, key, COUNT, 100);
    set_values(*state, key, 1, LONG);
    create_group(*state, "wanted");
    assert_event(*state, port, GROUP_ADDED, "wanted");
    set_values(*state, key, 1, LONG);
    create_group(*state, "wanted too");
    assert_event(*state, port, GROUP_ADDED, "wanted too");
    close_port(*state, port);
}

/* The second registration is notified of the change that the first one was notified of, though the service
 * keeps it no longer. */
static void told_to_one_is_told_to_both(void **state)
{
    enum { COUNT = 300, SIZE = 2000 };
    struct client *client = *state;
    const struct rpc_context key = create_key(client, "fast");
    struct rpc_context port = create_port(client, GROUP_ADDED | REGISTRY_VALUE | 0x80, 1);
    EXPECT_OK(client, AddNotifyCluster, .notify = port, .cluster = open_cluster(client),
              .filter = GROUP_ADDED | REGISTRY_VALUE | 0x80, .notify_key = 2);
    create_group(client, "told");
    for (uint32_t notify_key = 1; notify_key <= 2; notify_key++) {
        struct cmrp_GetNotify e = next_event(client, port);
        assert_int_equal(e.notify_key, notify_key);
        assert_int_equal(e.filter, GROUP_ADDED);
        assert_string_equal(e.name, "told");
        set_values(client, key, COUNT, SIZE);
    }
    /* The rest is lost, up to what is kept. */
    for (uint32_t notify_key = 1; notify_key <= 2; notify_key++) {
        struct cmrp_GetNotify e = next_event(client, port);
        assert_int_equal(e.notify_key, notify_key);
        assert_int_equal(e.filter, RECONNECT);
    }
    assert_event(client, port, REGISTRY_VALUE, "fast");
    close_port(client, port);
}

static void a_port_for_one_object_learns_of_a_loss(void **state)
{
    enum { COUNT = 300, SIZE = 2000 };
    const struct rpc_context key = create_key(*state, "alone");
    const struct rpc_context port = REPLY_OF(*state, CreateNotify).notify;
    EXPECT_OK(*state, AddNotifyKey, .notify = port, .key = key, .notify_key = 7,
              .filter = REGISTRY_VALUE);
    set_values(*state, key, COUNT, SIZE);
    struct cmrp_GetNotify e = next_event(*state, port);
    assert_int_equal(e.filter, RECONNECT);
    assert_int_equal(e.notify_key, 7);
    assert_event(*state, port, REGISTRY_VALUE, "alone");
    close_port(*state, port);
}

static int setup_forgetful(void **state)
{
    return client_setup_with(
        state, (const char *const[]){"--feed-size", "64K", "--keep-changes", "50", NULL});
}

/* ---- the private interface ---- */

static void feed_journal_and_snapshot_agree(void **state)
{
    struct client *client = *state;
    create_group(client, "witness");
    struct private_OpenFeed open = {0};
    int fd = -1;
    assert_int_equal(rpc_client_call_fd(client->rpc, &rpc_private, &private_op_OpenFeed, &open,
                                        &client->arena, &fd),
                     0);
    assert_int_equal(open.result, 0);
    struct feed *feed = NULL;
    assert_int_equal(feed_open(fd, -1, &feed), 0);
    close(fd);
    assert_int_equal(feed_head_revision(feed), open.head_revision);
    assert_int_equal(PRIVATE_REPLY_OF(client, SnapshotForFilters).revision, open.head_revision);
    struct private_ReadJournal read = {.from = open.head_revision, .max_bytes = 1};
    CALL_PRIVATE(client, ReadJournal, &read);
    assert_int_equal(read.result, 0);
    assert_int_equal(read.first_kept, 1);
    assert_int_equal(change_peek_revision(read.changes.data), open.head_revision);
    struct feed_cursor cursor;
    struct buffer record = {0};
    assert_int_equal(feed_seek(feed, (uint64_t)open.head_revision, &cursor), 0);
    assert_int_equal(feed_read(feed, &cursor, NULL, CHANGE_ALIGNMENT, &record), FEED_RECORD);
    assert_int_equal(record.size, read.changes.size);
    assert_memory_equal(record.data, read.changes.data, record.size);
    buffer_fini(&record);
    feed_unref(feed);
    struct private_ServiceInfo info = PRIVATE_REPLY_OF(client, ServiceInfo);
    assert_int_equal(info.pid, service_pid(client->service));
    assert_int_equal(info.first_revision, 1);
    assert_int_equal(info.last_revision, open.head_revision);
    assert_string_equal(info.node_name, "node1");
}

/* Reads one change from the journal, and returns its revision. */
static int64_t read_one_change(struct client *client, int64_t from)
{
    const struct private_ReadJournal read =
        PRIVATE_REPLY_OF(client, ReadJournal, .from = from, .max_bytes = 1);
    assert_int_equal(read.result, 0);
    assert_int_equal(read.changes.size, change_size(read.changes.data));
    assert_int_equal(change_peek_revision(read.changes.data), MAX(from, read.first_kept));
    return (int64_t)change_peek_revision(read.changes.data);
}

static void create_many_groups(struct client *client, const char *prefix, unsigned count)
{
    for (unsigned i = 0; i < count; i++) {
        char name[32];
        snprintf(name, sizeof(name), "%s%u", prefix, i);
        create_group(client, name);
    }
}

/* The service reads the next chunk before it is asked for. The journal keeps 50 changes. */
static void a_chunk_that_was_read_ahead_changes_no_answer(void **state)
{
    create_many_groups(*state, "early", 20);
    const int64_t first = PRIVATE_REPLY_OF(*state, ServiceInfo).last_revision - 15;
    static const int64_t steps[] = {0, 1, 2, 2, 8, 3, 9, 10};
    for (size_t i = 0; i < ARRAY_SIZE(steps); i++)
        assert_int_equal(read_one_change(*state, first + steps[i]), first + steps[i]);
    create_many_groups(*state, "late", 50);
    assert_true(read_one_change(*state, first + 11) > first + 15);
}

static void ports_are_listed_with_their_owners(void **state)
{
    unsigned before = list_ports(*state).count;
    struct rpc_context port = create_port(*state, GROUP_ADDED, 1);
    create_group(*state, "counted");
    assert_event(*state, port, GROUP_ADDED, "counted");
    struct found f = list_ports(*state);
    assert_int_equal(f.count, before + 1);
    assert_int_equal(f.last.pid, getpid());
    assert_int_equal(f.last.port.delivered, 1);
    assert_int_equal(f.last.port.registrations, 1);
    close_port(*state, port);
    assert_int_equal(list_ports(*state).count, before);
}

/* The end of one port leaves all others as they are, whether it was made before or after them. */
static void ports_end_in_any_order(void **state)
{
    static const unsigned orders[][3] = {{0, 1, 2}, {0, 2, 1}, {1, 0, 2},
                                         {1, 2, 0}, {2, 0, 1}, {2, 1, 0}};
    const unsigned before = list_ports(*state).count;
    for (size_t i = 0; i < ARRAY_SIZE(orders); i++) {
        struct rpc_context ports[3];
        for (size_t k = 0; k < 3; k++)
            ports[k] = create_port(*state, GROUP_ADDED, 1);
        for (unsigned k = 0; k < 3; k++) {
            assert_int_equal(list_ports(*state).count, before + 3 - k);
            close_port(*state, ports[orders[i][k]]);
        }
        assert_int_equal(list_ports(*state).count, before);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(feed_journal_and_snapshot_agree),
        cmocka_unit_test(events_come_in_order_and_none_from_before),
        cmocka_unit_test(unblock_ends_the_wait_and_later_ones),
        cmocka_unit_test(a_call_that_was_given_up_takes_no_event),
        cmocka_unit_test(close_ends_the_wait),
        cmocka_unit_test(one_object_is_watched_until_its_handle_is_closed),
        cmocka_unit_test(registration_again_tells_of_a_changed_state),
        cmocka_unit_test(a_changed_state_keeps_its_place_among_events),
        cmocka_unit_test(version_2_watches_one_resource_type_or_all),
        cmocka_unit_test(version_2_takes_the_handle_of_the_filters_type),
        cmocka_unit_test(version_2_tells_ids_and_values),
        cmocka_unit_test(slow_reader_misses_nothing),
        cmocka_unit_test(an_unreadable_journal_is_an_error_and_no_loss),
        cmocka_unit_test(unwanted_changes_are_not_lost),
        cmocka_unit_test(ports_are_listed_with_their_owners),
        cmocka_unit_test(ports_end_in_any_order),
    };
    const struct CMUnitTest forgetful[] = {
        cmocka_unit_test(a_chunk_that_was_read_ahead_changes_no_answer),
        cmocka_unit_test(told_to_one_is_told_to_both),
        cmocka_unit_test(a_port_for_one_object_learns_of_a_loss),
    };
    return cmocka_run_group_tests(tests, setup, client_teardown) |
           cmocka_run_group_tests(forgetful, setup_forgetful, client_teardown);
}
